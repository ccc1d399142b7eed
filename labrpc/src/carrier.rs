//! The carrier of calls from a client end that leads out of this process.

use crate::Answer;

/// Carries encoded requests to a server that lives elsewhere, and replies back.
///
/// ```
/// use labrpc::{Answer, Carrier, ClientEnd, Server, Service};
///
/// /// Stands for a socket, and for the server at its other end.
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
    /// As [`ClientEnd::call`](crate::ClientEnd::call).
    fn carry(&self, method: &str, request: Vec<u8>) -> Answer;

    /// Sends `request` to `method` one way, and returns at once. A carrier that cannot do that
    /// returns the request, as the default does. It is then [carried](Self::carry) by a new thread.
    fn post(&self, method: &str, request: Vec<u8>) -> Option<Vec<u8>> {
        let _ = method;
        Some(request)
    }
}
