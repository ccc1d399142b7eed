//! Sends RPC replies as separate one-way messages. Each reply includes the request that it answers.

use std::sync::Arc;

use contracts::raft::{AppendEntriesArgs, LogIndex, RequestVoteArgs, SERVICE};
use labrpc::Service;

use crate::server::Server;

/// Handlers for one-way messages. The caller must not hold the server's lock.
impl Server {
    /// Returns the service that handles RequestVote, AppendEntries, and the replies to both.
    pub(crate) fn one_way_service(self: &Arc<Self>) -> Service {
        let [voter, candidate, follower, leader] = [(); 4].map(|()| Arc::clone(self));
        Service::new(SERVICE)
            .method("RequestVote", move |args| voter.answer_ballot(&args))
            .method("Voted", move |(from, args, reply)| {
                candidate.lock().handle_vote_reply(from, &args, &reply);
            })
            .method("AppendEntries", move |args| follower.answer_append(args))
            .method("Appended", move |(from, args, reply)| {
                leader.lock().handle_append_reply(from, &args, &reply);
            })
    }

    fn answer_ballot(&self, args: &RequestVoteArgs) {
        let mut state = self.lock();
        let response = (state.me, args, state.request_vote(args));
        drop(state);
        self.peers[args.candidate_id].send("Raft.Voted", &response);
    }

    fn answer_append(&self, args: AppendEntriesArgs) {
        let mut echoed_args = AppendEntriesArgs { entries: Vec::new(), ..args };
        let entry_count = args.entries.len() as LogIndex;
        let mut state = self.lock();
        let (me, reply) = (state.me, state.append_entries(args));
        drop(state);
        // The reply does not repeat the entries. On success, the echoed request looks like a
        // heartbeat that follows the last entry, so the leader computes the right match index.
        if reply.success {
            echoed_args.prev_log_index += entry_count;
        }
        self.peers[echoed_args.leader_id].send("Raft.Appended", &(me, &echoed_args, reply));
    }
}
