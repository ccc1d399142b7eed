//! Makes calls to other servers. Each call blocks a separate thread, and its result reaches the
//! event loop as an event.

use contracts::raft::{
    APPEND_ENTRIES, AppendEntriesArgs, LogIndex, REQUEST_VOTE, RequestVoteArgs, ServerId,
};
use labrpc::ClientEnd;
use labrt::channel::Sender;
use labrt::thread;

use crate::event::{Event, SentAppend};
use crate::timing::MAX_OUTSTANDING_CALLS;

/// Sends RPCs to the other servers, and counts the unanswered calls.
#[derive(Debug)]
pub(crate) struct RpcClient {
    peers: Vec<ClientEnd>,
    /// Number of unanswered calls to each server.
    outstanding_calls: Vec<usize>,
    inbox: Sender<Event>,
}

impl RpcClient {
    /// Creates a client that sends the result of each call to `inbox`.
    pub(crate) fn new(peers: Vec<ClientEnd>, inbox: Sender<Event>) -> Self {
        Self { outstanding_calls: vec![0; peers.len()], peers, inbox }
    }

    /// Returns the number of servers in the cluster.
    pub(crate) fn server_count(&self) -> usize {
        self.peers.len()
    }

    /// Returns whether another call to `peer` may start. The limit prevents threads from piling up
    /// for a server that never replies.
    pub(crate) fn may_call(&self, peer: ServerId) -> bool {
        self.outstanding_calls[peer] < MAX_OUTSTANDING_CALLS
    }

    /// Records that a call to `peer` has finished, with or without a reply.
    pub(crate) fn end_call(&mut self, peer: ServerId) {
        self.outstanding_calls[peer] -= 1;
    }

    /// Starts a RequestVote call to `peer`.
    pub(crate) fn request_vote(&mut self, peer: ServerId, args: RequestVoteArgs) {
        self.spawn(peer, move |end| {
            let reply = end.call(REQUEST_VOTE, &args).ok();
            Event::VoteReply { from: peer, term: args.term, reply }
        });
    }

    /// Starts an AppendEntries call to `peer`.
    pub(crate) fn append_entries(&mut self, peer: ServerId, args: AppendEntriesArgs) {
        let (term, prev_index) = (args.term, args.prev_log_index);
        let request = SentAppend {
            term,
            prev_index,
            last_index: prev_index + args.entries.len() as LogIndex,
        };
        self.spawn(peer, move |end| {
            let reply = end.call(APPEND_ENTRIES, &args).ok();
            Event::AppendReply { from: peer, request, reply }
        });
    }

    fn spawn(&mut self, peer: ServerId, call: impl FnOnce(&ClientEnd) -> Event + Send + 'static) {
        self.outstanding_calls[peer] += 1;
        let (end, inbox) = (self.peers[peer].clone(), self.inbox.clone());
        thread::Builder::new().name("call").spawn(move || {
            // Ignore the error, which only means that the server was killed during the call.
            let _ = inbox.send(call(&end));
        });
    }
}
