//! Sends the messages of the `raft` library to other servers.

use contracts::raft::ServerId;
use labrpc::ClientEnd;
use labrt::channel::Sender;
use labrt::thread;
use raft::eraftpb::Message;

use crate::event::Event;
use crate::timing::MAX_OUTSTANDING_CALLS;
use crate::wire::{
    EncodedMessage, QUALIFIED_METHOD_NAME, decode_messages, encode_message, to_server_id,
};

/// The RPC endpoint of each server, and the number of outstanding calls to each server.
#[derive(Debug)]
pub(crate) struct Peers {
    ends: Vec<ClientEnd>,
    outstanding_calls: Vec<usize>,
    inbox: Sender<Event>,
}

impl Peers {
    /// Creates a sender that makes calls through `ends`, and reports their results to `inbox`.
    pub(crate) fn new(ends: Vec<ClientEnd>, inbox: Sender<Event>) -> Self {
        Self { outstanding_calls: vec![0; ends.len()], ends, inbox }
    }

    /// Sends `message` in a separate call on a new thread. Drops the message if the peer already
    /// has too many outstanding calls, so that threads do not pile up for a dead server. The
    /// library resends lost messages.
    pub(crate) fn send(&mut self, message: &Message) {
        let peer = to_server_id(message.to);
        if self.outstanding_calls[peer] == MAX_OUTSTANDING_CALLS {
            return;
        }
        self.outstanding_calls[peer] += 1;
        let (end, inbox, packet) =
            (self.ends[peer].clone(), self.inbox.clone(), encode_message(message));
        thread::Builder::new().name("call").spawn(move || {
            let event = match end.call::<_, Vec<EncodedMessage>>(QUALIFIED_METHOD_NAME, &packet) {
                Ok(responses) => Event::CallSucceeded(peer, decode_messages(&responses)),
                Err(_) => Event::CallFailed(peer),
            };
            // Ignore the error, which only means that the server has been killed.
            let _ = inbox.send(event);
        });
    }

    /// Records that a call to `peer` has finished.
    pub(crate) fn end_call(&mut self, peer: ServerId) {
        self.outstanding_calls[peer] -= 1;
    }
}
