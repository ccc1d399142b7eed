//! The view from inside: a server in a given state, without peers and threads.

use contracts::raft::{
    self, AppendEntriesArgs, AppendEntriesReply, Persister, RaftInternals, RequestVoteArgs,
    RequestVoteReply, ServerId,
};
use labrt::time::{Duration, Instant};

use crate::leader::Follower;
use crate::log::Log;
use crate::rules::{PAPER, Rules};
use crate::saved::Saved;
use crate::server::Server;
use crate::state::{Role, State};

impl Server {
    /// [`RaftInternals::build`], for a server that follows `rules`.
    pub(crate) fn build_with(rules: &'static Rules, given: raft::State) -> Self {
        let saved = Saved {
            term: given.current_term,
            voted_for: given.voted_for,
            log: Log(given.log),
            ..Saved::default()
        };
        let others = given.followers.iter().map(|follower| follower.id);
        let mut state = State::new(rules, given.me, others, saved);
        (state.commit_index, state.last_applied) = (given.commit_index, given.last_applied);
        let now = Instant::now();
        let view = |f: &raft::Follower| Follower::new(f.id, f.next_index, f.match_index, now);
        state.followers = given.followers.iter().map(view).collect();
        state.role = match given.role {
            raft::Role::Follower => Role::Follower,
            raft::Role::Candidate => Role::Candidate {
                votes: vec![given.me],
                unanswered: state.others().collect(),
                asks: now,
            },
            raft::Role::Leader => Role::Leader,
        };
        Self::new(state, Vec::new(), Persister::new())
    }
}

impl RaftInternals for Server {
    fn build(state: raft::State) -> Self {
        Self::build_with(&PAPER, state)
    }

    fn state(&self) -> raft::State {
        let state = self.state.lock();
        let view = |f: &Follower| {
            // Who does not lead answers with what it would begin with.
            let (next_index, match_index) = if state.is_leader() {
                (f.next, f.matched)
            } else {
                (state.saved.log.last_index() + 1, 0)
            };
            raft::Follower { id: f.id, next_index, match_index }
        };
        raft::State {
            me: state.me,
            role: match state.role {
                Role::Follower => raft::Role::Follower,
                Role::Candidate { .. } => raft::Role::Candidate,
                Role::Leader => raft::Role::Leader,
            },
            current_term: state.saved.term,
            voted_for: state.saved.voted_for,
            log: state.saved.log.0.clone(),
            commit_index: state.commit_index,
            last_applied: state.last_applied,
            followers: state.followers.iter().map(view).collect(),
        }
    }

    fn election_timer(&self) -> Duration {
        self.state.lock().election.saturating_duration_since(Instant::now())
    }

    fn request_vote(&self, args: RequestVoteArgs) -> RequestVoteReply {
        self.enter(|state| state.request_vote(&args))
    }

    fn append_entries(&self, args: AppendEntriesArgs) -> AppendEntriesReply {
        self.enter(|state| state.append_entries(args))
    }

    fn start_election(&self) -> RequestVoteArgs {
        self.enter(State::stand)
    }

    fn handle_vote_reply(&self, from: ServerId, args: RequestVoteArgs, reply: RequestVoteReply) {
        self.enter(|state| state.handle_vote_reply(from, &args, &reply));
    }

    fn handle_append_reply(
        &self,
        from: ServerId,
        args: AppendEntriesArgs,
        reply: AppendEntriesReply,
    ) {
        self.enter(|state| state.handle_append_reply(from, &args, &reply));
    }

    fn update_commit_index(&self) {
        self.enter(|state| {
            if state.is_leader() {
                state.advance_commit();
            }
        });
    }
}
