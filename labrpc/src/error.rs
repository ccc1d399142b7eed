//! Why a call failed.

use std::any::type_name;
use std::panic::Location;

use labrt::diagnosis::{self, Clue};

/// Why a call has no reply to give.
///
/// ```
/// # use labrpc::{Network, RpcError, Server, Service};
/// # let network = Network::new();
/// # let end = network.make_end("0 to 1");
/// # let raft = Service::new("Raft").method("Term", |(): ()| 3_u64);
/// # network.add_server("1", Server::new().service(raft));
/// # network.connect("0 to 1", "1");
/// # network.enable("0 to 1", true);
/// # network.long_delays(false);
/// let call = |method| match end.call::<_, String>(method, &()) {
///     Ok(reply) => reply,
///     Err(RpcError::Failed) => "try again".into(),
///     Err(RpcError::NoMethod(why) | RpcError::Codec(why)) => why,
/// };
/// assert_eq!(call("Raft.Vote"), "server \"1\" has no method \"Raft.Vote\"; it has Raft.Term");
/// assert!(call("Raft.Term").starts_with("Raft.Term: reply cannot be decoded as "));
/// network.delete_server("1");
/// assert_eq!(call("Raft.Term"), "try again");
/// ```
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RpcError {
    /// No reply came. The request or the reply was lost, the end is disabled or leads nowhere, or
    /// the server went away. The caller cannot know whether the handler has run.
    #[error("the call failed: no reply")]
    Failed,
    /// The server is there but has no such service or method; the text names what it has.
    #[error("{0}")]
    NoMethod(String),
    /// Arguments or reply could not be encoded, or not be decoded as the type asked for; the text
    /// names the method and the type.
    #[error("{0}")]
    Codec(String),
}

/// Which of a call's two messages.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Message {
    Arguments,
    Reply,
}

impl Message {
    fn noun(self) -> &'static str {
        match self {
            Self::Arguments => "arguments",
            Self::Reply => "reply",
        }
    }
}

impl RpcError {
    /// Whether the sender has made a mistake, and the network has not.
    #[doc(hidden)]
    pub fn is_mistake(&self) -> bool {
        *self != Self::Failed
    }

    /// Keeps a mistake as a clue to a later failure, since most callers take every error for a lost
    /// message. `place` is that of the call, if it is known.
    #[doc(hidden)]
    pub fn keep_as_clue(&self, place: Option<&Location<'_>>) {
        let what = match self {
            Self::Failed => return,
            Self::NoMethod(_) => "the method's name",
            Self::Codec(_) => "the types",
        };
        if place.is_none_or(diagnosis::is_submissions) {
            let at = place.map(|place| format!(" at {place}")).unwrap_or_default();
            let code = format!("{what} in the call{at}, and where its handler is registered");
            diagnosis::add_clue(Clue::new(format!("an RPC failed: {self}"), code));
        }
    }

    /// A value of type `T` that cannot be encoded.
    pub(crate) fn not_encodable<T: ?Sized>(
        method: &str,
        message: Message,
        why: &postcard::Error,
    ) -> Self {
        Self::Codec(format!(
            "{method}: {} of type {} cannot be encoded: {why}",
            message.noun(),
            type_name::<T>(),
        ))
    }

    /// Bytes that are no `T`.
    pub(crate) fn not_decodable<T>(method: &str, message: Message, why: &postcard::Error) -> Self {
        Self::Codec(format!(
            "{method}: {} cannot be decoded as {}: {why}",
            message.noun(),
            type_name::<T>(),
        ))
    }
}
