//! Leader election: requesting, granting and counting votes (§5.2, §5.4.1).
//!
//! In this code, a *ballot* is a RequestVote request.

use contracts::raft::{RequestVoteArgs, RequestVoteReply, ServerId};

use super::State;

impl State {
    /// Makes this server a candidate after its election timer has expired. Returns the RequestVote
    /// request to send to all other servers (§5.2).
    ///
    /// Also restart the election timer here. If this election has no winner, the next election
    /// needs a new deadline. In a cluster of one server, the candidate's own vote is already a
    /// majority.
    pub(super) fn start_election(&mut self) -> RequestVoteArgs {
        todo!("start an election")
    }

    /// Handles a candidate's request for this server's vote (Figure 2, "RequestVote RPC").
    ///
    /// 1. If the request has a later term, enter that term first
    ///    ([`observe_term`](State::observe_term)).
    /// 2. Refuse the vote if the candidate's term is earlier than the current term (§5.1).
    /// 3. Vote for at most one candidate per term, first come, first served. You may *repeat* the
    ///    vote for the same candidate, because the first reply may have been lost (§5.2).
    /// 4. Refuse the vote if the candidate's log is less up-to-date than this server's log
    ///    (§5.4.1). The log with the later *last term* is more up-to-date. If the last terms are
    ///    equal, the longer log is more up-to-date. Only this rule prevents the loss of committed
    ///    entries.
    ///
    /// When you grant a vote, save it before replying, and restart the election timer. Do not
    /// restart the timer when you refuse. Otherwise, a server that cannot win could prevent the
    /// other servers from starting an election.
    pub(super) fn request_vote(&mut self, args: RequestVoteArgs) -> RequestVoteReply {
        todo!("answer RequestVote")
    }

    /// Handles `reply`, which server `from` sent in response to the RequestVote request `args`
    /// (§5.2).
    ///
    /// The reply may be stale, because this server may have changed its term, or won or lost the
    /// election. Count a vote only if the request is from the current term and this server is still
    /// a candidate. Count each voter only once. With votes from a majority of the *whole* cluster,
    /// the candidate becomes the leader.
    ///
    /// A new leader must not append the blank (no-op) entry of §8. That entry is correct in Raft,
    /// but the courses' tests expect the first command at index 1.
    pub(super) fn handle_vote_reply(
        &mut self,
        from: ServerId,
        args: RequestVoteArgs,
        reply: RequestVoteReply,
    ) {
        todo!("handle a reply to RequestVote, and count the vote")
    }
}

/// Your own unit tests for individual handlers. Run them with `cargo test --lib`. They do not
/// affect your grade.
#[cfg(test)]
mod tests {
    use contracts::raft::{self, Follower, RaftInternals, RequestVoteArgs, Role};

    use super::super::Server;

    /// Builds server 0 of a three-server cluster, as a follower in term 1 with an empty log.
    fn follower() -> Server {
        let peer = |id| Follower {
            id,
            // Only a leader uses `next_index` and `match_index`.
            next_index: 1,
            match_index: 0,
        };
        Server::build(raft::State {
            me: 0,
            role: Role::Follower,
            current_term: 1,
            voted_for: None,
            log: Vec::new(),
            commit_index: 0,
            last_applied: 0,
            followers: vec![peer(1), peer(2)],
        })
    }

    #[test]
    #[ignore = "remove this line when `request_vote` is written"]
    fn only_the_first_candidate_of_a_term_gets_the_vote() {
        let server = follower();
        let ballot = |candidate_id| RequestVoteArgs {
            term: 2,
            candidate_id,
            last_log_index: 0,
            last_log_term: 0,
        };
        assert!(server.request_vote(ballot(1)).vote_granted);
        assert!(!server.request_vote(ballot(2)).vote_granted);
        assert_eq!(server.state().voted_for, Some(1));
    }
}
