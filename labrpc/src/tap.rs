//! Defines *taps*, which are hooks that let a test observe the calls of a client end or a server.
//!
//! A tap sees messages in their encoded form, and runs on the thread that sends or handles the
//! message. A tap must not block on anything that the `labrt` scheduler manages. A tap may stop the
//! simulation.

use serde::Deserialize;

use crate::{Answer, RpcError, codec};

/// A hook that observes the calls made through a client end.
///
/// ```
/// use std::sync::Arc;
/// use std::sync::atomic::{AtomicU32, Ordering};
///
/// /// Counts RequestVote calls, whether or not they arrive.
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
    /// Called when `request` is sent to `method`, before the network decides whether to deliver it.
    /// `call` is the ID of the call in the trace.
    fn sent(&self, call: u32, method: &str, request: &[u8]);

    /// Called when a call has finished, before the caller receives `answer`. Does nothing by
    /// default.
    ///
    /// Every network fault is reported as [`RpcError::Failed`], regardless of its cause. A one-way
    /// message has no reply, so it is reported with the same error as soon as it is sent.
    fn returned(&self, call: u32, answer: Result<&[u8], &RpcError>) {
        let _ = (call, answer);
    }

    /// Called when a [held or duplicated](crate::intercept) `request` is about to be delivered. The
    /// delivery gets the new ID `call`, for which `returned` is never called. Does nothing by
    /// default.
    fn copied(&self, call: u32, method: &str, request: &[u8]) {
        let _ = (call, method, request);
    }
}

/// A hook that observes the calls that a server handles.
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
    /// Wraps the handling of `request`, which has arrived for `method`.
    ///
    /// An implementation must call `handle` once to run the handler, and return its result. The
    /// reply is sent only after this method returns, and the network may still lose it.
    ///
    /// # Errors
    /// Returns any error from the handler.
    fn around(
        &self,
        call: u32,
        method: &str,
        request: &[u8],
        handle: &dyn Fn() -> Answer,
    ) -> Answer;
}

/// Decodes `message` as a `T`, which may borrow from the message. Returns `None` if the bytes are
/// not a valid encoding of a `T`.
pub fn decode<'a, T: Deserialize<'a>>(message: &'a [u8]) -> Option<T> {
    codec::decode(message).ok()
}
