//! Defines the errors that an RPC can return.

use std::any::type_name;
use std::error::Error;
use std::fmt;
use std::panic::Location;

use labrt::diagnosis::{self, Clue};
use protocol::hint::Part;

use crate::codec::CodecError;

/// The reason why an RPC did not return a reply.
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
///     Err(RpcError::NoMethod(message) | RpcError::Codec(message)) => message,
/// };
/// assert_eq!(
///     call("Raft.Vote"),
///     "server \"1\" has no method \"Raft.Vote\". Registered RPC methods: Raft.Term"
/// );
/// assert!(call("Raft.Term").starts_with("cannot decode the reply of the RPC `Raft.Term` as "));
/// network.delete_server("1");
/// assert_eq!(call("Raft.Term"), "try again");
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RpcError {
    /// No reply arrived. Possible causes are a lost request or reply, a disabled or unconnected
    /// client end, and a server that was removed. The caller cannot know whether the handler has
    /// run.
    Failed,
    /// The server is running, but has no such service or method. The error message lists the
    /// server's methods. This error is also returned if a method needs the sender's ID, but the
    /// client end has no ID.
    NoMethod(String),
    /// The arguments or the reply could not be encoded, or could not be decoded as the expected
    /// type. The error message includes the method and the type.
    Codec(String),
}

impl fmt::Display for RpcError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Failed => "the RPC failed, because no reply arrived",
            Self::NoMethod(message) | Self::Codec(message) => message,
        })
    }
}

impl Error for RpcError {}

/// Identifies the message of a call that an encoding error refers to.
#[derive(Clone, Copy, Debug)]
pub(crate) enum MessageKind {
    Arguments,
    Reply,
}

impl MessageKind {
    fn noun(self) -> &'static str {
        match self {
            Self::Arguments => "arguments",
            Self::Reply => "reply",
        }
    }
}

impl RpcError {
    /// Returns `true` if the error is caused by a programming mistake, and not by a network fault.
    #[doc(hidden)]
    pub fn is_mistake(&self) -> bool {
        *self != Self::Failed
    }

    /// Records a wrong method name or type as a hint for diagnosing a later test failure. The hint
    /// is needed because most callers treat every error as a lost message. `place` is the source
    /// location of the call, if known.
    #[doc(hidden)]
    pub fn keep_as_clue(&self, place: Option<&Location<'_>>) {
        let suspect = match self {
            Self::Failed => return,
            Self::NoMethod(_) => "the method name",
            Self::Codec(_) => "the argument and reply types",
        };
        if place.is_none_or(diagnosis::is_submissions) {
            let location_suffix = place.map_or_default(|place| format!(" at {place}"));
            let hint = Part::RpcCalls.advise(format!("{suspect} in the call and in its handler"));
            let fact = format!("an RPC failed{location_suffix}: {self}");
            diagnosis::add_clue(Clue::with_hint(fact, &hint));
        }
    }

    /// Creates the error for a value of type `T` that cannot be encoded.
    #[cold]
    pub(crate) fn not_encodable<T: ?Sized>(
        method: &str,
        kind: MessageKind,
        cause: CodecError,
    ) -> Self {
        Self::Codec(format!(
            "cannot encode the {} of the RPC `{method}` (type `{}`): {cause}",
            kind.noun(),
            type_name::<T>(),
        ))
    }

    /// Creates the error for bytes that cannot be decoded as a `T`.
    #[cold]
    pub(crate) fn not_decodable<T>(method: &str, kind: MessageKind, cause: CodecError) -> Self {
        Self::Codec(format!(
            "cannot decode the {} of the RPC `{method}` as the type `{}`: {cause}",
            kind.noun(),
            type_name::<T>(),
        ))
    }
}
