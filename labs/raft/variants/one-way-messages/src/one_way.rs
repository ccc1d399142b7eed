//! Answers that travel as messages of their own. Each repeats the request that it answers.

use std::sync::Arc;

use contracts::raft::{AppendEntriesArgs, LogIndex, RequestVoteArgs, SERVICE};
use labrpc::Service;

use crate::server::Server;

/// Excludes the lock.
impl Server {
    /// The methods for votes and entries, and for their answers.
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
        let answer = (state.me, args, state.request_vote(args));
        drop(state);
        self.peers[args.candidate_id].send("Raft.Voted", &answer);
    }

    fn answer_append(&self, args: AppendEntriesArgs) {
        let mut asked = AppendEntriesArgs { entries: Vec::new(), ..args };
        let count = args.entries.len() as LogIndex;
        let mut state = self.lock();
        let (me, reply) = (state.me, state.append_entries(args));
        drop(state);
        // The entries do not travel back: a success is that of a heartbeat after the last of them.
        if reply.success {
            asked.prev_log_index += count;
        }
        self.peers[asked.leader_id].send("Raft.Appended", &(me, &asked, reply));
    }
}
