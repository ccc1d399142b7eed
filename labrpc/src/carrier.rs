//! Defines the transport interface for calls to a server in another process.

use crate::Answer;

/// A transport that sends encoded requests to a server outside this process, and returns the
/// replies.
///
/// ```
/// use labrpc::{Answer, Carrier, ClientEnd, Server, Service};
///
/// /// Represents a socket and the server at its other end.
/// struct Wire(Server);
///
/// impl Carrier for Wire {
///     fn carry(&self, method: &str, request: Vec<u8>) -> Answer {
///         self.0.handle(method, &request)
///     }
/// }
///
/// let raft = Service::new("Raft").method("Term", |(): ()| 3_u64);
/// let end = ClientEnd::over("0 to 1", std::sync::Arc::new(Wire(Server::new().service(raft))));
/// assert_eq!(end.call("Raft.Term", &()), Ok(3_u64));
/// ```
pub trait Carrier: Send + Sync {
    /// Sends `request` to `method`, and waits for the encoded reply.
    ///
    /// # Errors
    /// Returns the same errors as [`ClientEnd::call`](crate::ClientEnd::call).
    fn carry(&self, method: &str, request: Vec<u8>) -> Answer;

    /// Sends `request` to `method` as a one-way message, and returns `None` without waiting.
    ///
    /// A carrier that does not support one-way messages returns `Some(request)`, which is the
    /// default. The caller then passes the request to [`carry`](Self::carry) on a new thread.
    fn post(&self, method: &str, request: Vec<u8>) -> Option<Vec<u8>> {
        let _ = method;
        Some(request)
    }
}
