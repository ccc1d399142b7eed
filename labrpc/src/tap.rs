//! Listening in: what a test driver may see of the calls of an end and of a server.
//!
//! A tap sees encoded messages, as they really travel. It runs on the thread of the call, must not
//! wait for anything that the scheduler knows, and may end the world.

use serde::Deserialize;

use crate::{Answer, RpcError, codec};

/// Listens at a client end.
///
/// ```
/// use std::sync::Arc;
/// use std::sync::atomic::{AtomicU32, Ordering};
///
/// /// Counts calls for votes, whether or not they arrive.
/// #[derive(Default)]
/// struct Votes(AtomicU32);
///
/// impl labrpc::tap::SendTap for Votes {
///     fn sent(&self, _call: u32, method: &str, _request: &[u8]) {
///         self.0.fetch_add((method == "Raft.RequestVote").into(), Ordering::Relaxed);
///     }
/// }
///
/// # let network = labrpc::Network::new();
/// # network.long_delays(false);
/// let votes = Arc::new(Votes::default());
/// let end = network.make_end("0 to 1").tapped(votes.clone());
/// assert!(end.call::<_, bool>("Raft.RequestVote", &7_u64).is_err());
/// assert_eq!(votes.0.load(Ordering::Relaxed), 1);
/// ```
pub trait SendTap: Send + Sync {
    /// `request` leaves for `method`; whether it arrives is not decided yet. `call` is the number
    /// under which the trace knows the call.
    fn sent(&self, call: u32, method: &str, request: &[u8]);

    /// The call is over, with this answer; its caller has not seen it yet. Nothing by default.
    ///
    /// A call that fails brings [`RpcError::Failed`], whatever became of it.
    fn returned(&self, call: u32, answer: Result<&[u8], &RpcError>) {
        let _ = (call, answer);
    }

    /// A `request` that was sent earlier is about to arrive as the new call `call`, since it was
    /// [held or duplicated](crate::intercept). That call never returns. Nothing by default.
    fn copied(&self, call: u32, method: &str, request: &[u8]) {
        let _ = (call, method, request);
    }
}

/// Listens at a server.
///
/// ```
/// use labrpc::tap::{HandleTap, decode};
/// use labrpc::{Answer, Server, Service};
///
/// /// Checks that no reply has a lower term than its request.
/// struct Terms;
///
/// impl HandleTap for Terms {
///     fn around(&self, _: u32, _: &str, request: &[u8], handle: &dyn Fn() -> Answer) -> Answer {
///         let reply = handle()?;
///         assert!(decode::<u64>(&reply) >= decode::<u64>(request));
///         Ok(reply)
///     }
/// }
///
/// let raft = Service::new("Raft").method("Heartbeat", |term: u64| term.max(3));
/// let server = Server::new().service(raft).tapped(std::sync::Arc::new(Terms));
/// assert_eq!(decode(&server.handle("Raft.Heartbeat", &[2]).unwrap()), Some(3_u64));
/// ```
pub trait HandleTap: Send + Sync {
    /// `request` has come for `method`. Runs its handler by calling `handle`, once, and returns
    /// what that answers. Nobody sees the answer before this returns, and it may still get lost
    /// afterwards.
    ///
    /// # Errors
    /// Those of the handler.
    fn around(
        &self,
        call: u32,
        method: &str,
        request: &[u8],
        handle: &dyn Fn() -> Answer,
    ) -> Answer;
}

/// The `T` that an encoded message holds; `None` when it is something else. `T` may borrow from it.
pub fn decode<'a, T: Deserialize<'a>>(message: &'a [u8]) -> Option<T> {
    codec::decode(message).ok()
}
