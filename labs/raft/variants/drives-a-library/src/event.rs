//! The events that the event loop of a server handles.

use contracts::raft::{Command, ServerId, Started};
use labrt::channel::Sender;
use raft::eraftpb::Message;

/// An input to the event loop. An event that needs a response contains a channel for it. If the
/// event loop drops the channel, the caller gets no response.
#[derive(Debug)]
pub(crate) enum Event {
    /// A client submitted a command for replication.
    Proposal(Command, Sender<Option<Started>>),
    /// Another server sent a message, and waits for the response messages.
    PeerRequest(Message, Sender<Vec<Message>>),
    /// A call to the given server returned these response messages.
    CallSucceeded(ServerId, Vec<Message>),
    /// A call to the given server failed.
    CallFailed(ServerId),
    /// The server was killed, so the event loop must exit.
    Killed,
}
