//! Implements `RaftInternals`, which lets unit tests build a server in a given state, without peers
//! or threads.

use contracts::raft::{
    self, AppendEntriesArgs, AppendEntriesReply, Persister, RaftInternals, RequestVoteArgs,
    RequestVoteReply, ServerId,
};
use labrt::time::{Duration, Instant};

use crate::leader::Follower;
use crate::log::Log;
use crate::persistence::Saved;
use crate::rules::{PAPER_RULES, Rules};
use crate::server::Server;
use crate::state::{Role, State};

impl Server {
    /// Like [`RaftInternals::build`], but the server follows `rules`.
    pub(crate) fn build_with(rules: &'static Rules, initial: raft::State) -> Self {
        let saved = Saved {
            term: initial.current_term,
            voted_for: initial.voted_for,
            log: Log(initial.log),
            ..Saved::default()
        };
        let others = initial.followers.iter().map(|follower| follower.id);
        let mut state = State::new(rules, initial.me, others, saved);
        (state.commit_index, state.last_applied) = (initial.commit_index, initial.last_applied);
        let now = Instant::now();
        let from_api_follower = |follower: &raft::Follower| {
            Follower::new(follower.id, follower.next_index, follower.match_index, now)
        };
        state.followers = initial.followers.iter().map(from_api_follower).collect();
        state.role = match initial.role {
            raft::Role::Follower => Role::Follower,
            raft::Role::Candidate => Role::Candidate {
                votes: vec![initial.me],
                unanswered: state.peer_ids().collect(),
                next_request: now,
            },
            raft::Role::Leader => Role::Leader,
        };
        Self::new(state, Vec::new(), Persister::new())
    }
}

impl RaftInternals for Server {
    fn build(state: raft::State) -> Self {
        Self::build_with(&PAPER_RULES, state)
    }

    fn state(&self) -> raft::State {
        let state = self.state.lock();
        let to_api_follower = |follower: &Follower| {
            // If the server is not the leader, report the initial `next_index` and `match_index` of
            // a new leader.
            let (next_index, match_index) = if state.is_leader() {
                (follower.next_index, follower.match_index)
            } else {
                (state.persistent.log.last_index() + 1, 0)
            };
            raft::Follower { id: follower.id, next_index, match_index }
        };
        raft::State {
            me: state.me,
            role: match state.role {
                Role::Follower => raft::Role::Follower,
                Role::Candidate { .. } => raft::Role::Candidate,
                Role::Leader => raft::Role::Leader,
            },
            current_term: state.persistent.term,
            voted_for: state.persistent.voted_for,
            log: state.persistent.log.0.clone(),
            commit_index: state.commit_index,
            last_applied: state.last_applied,
            followers: state.followers.iter().map(to_api_follower).collect(),
        }
    }

    fn election_timer(&self) -> Duration {
        self.state.lock().election_deadline.saturating_duration_since(Instant::now())
    }

    fn request_vote(&self, args: RequestVoteArgs) -> RequestVoteReply {
        self.with_state(|state| state.request_vote(&args))
    }

    fn append_entries(&self, args: AppendEntriesArgs) -> AppendEntriesReply {
        self.with_state(|state| state.append_entries(args))
    }

    fn start_election(&self) -> RequestVoteArgs {
        self.with_state(State::start_election)
    }

    fn handle_vote_reply(&self, from: ServerId, args: RequestVoteArgs, reply: RequestVoteReply) {
        self.with_state(|state| state.handle_vote_reply(from, &args, &reply));
    }

    fn handle_append_reply(
        &self,
        from: ServerId,
        args: AppendEntriesArgs,
        reply: AppendEntriesReply,
    ) {
        self.with_state(|state| state.handle_append_reply(from, &args, &reply));
    }

    fn update_commit_index(&self) {
        self.with_state(|state| {
            if state.is_leader() {
                state.advance_commit();
            }
        });
    }
}
