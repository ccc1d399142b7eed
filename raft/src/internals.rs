//! Implements the white-box test interface, which builds a server in a given state without peers or
//! threads.

use contracts::raft::{
    self, AppendEntriesArgs, AppendEntriesReply, Follower, Persister, RaftInternals,
    RequestVoteArgs, RequestVoteReply, ServerId,
};
use labrt::time::{Duration, Instant};

use crate::persist::Persistent;
use crate::progress::Progress;
use crate::role::Role;
use crate::server::Server;
use crate::state::State;

impl RaftInternals for Server {
    fn build(initial: raft::State) -> Self {
        Self::new(State::from(initial), Vec::new())
    }

    fn state(&self) -> raft::State {
        self.lock().to_contract_state()
    }

    fn election_timer(&self) -> Duration {
        self.lock().timer.remaining()
    }

    fn request_vote(&self, args: RequestVoteArgs) -> RequestVoteReply {
        self.lock().request_vote(&args)
    }

    fn append_entries(&self, args: AppendEntriesArgs) -> AppendEntriesReply {
        self.lock().append_entries(args)
    }

    fn start_election(&self) -> RequestVoteArgs {
        self.lock().start_election()
    }

    fn handle_vote_reply(&self, from: ServerId, args: RequestVoteArgs, reply: RequestVoteReply) {
        self.lock().handle_vote_reply(from, &args, &reply);
    }

    fn handle_append_reply(
        &self,
        from: ServerId,
        args: AppendEntriesArgs,
        reply: AppendEntriesReply,
    ) {
        self.lock().handle_append_reply(from, &args, &reply);
    }

    fn update_commit_index(&self) {
        self.lock().update_commit_index();
    }
}

impl From<raft::State> for State {
    fn from(initial: raft::State) -> Self {
        let mut stable = Persistent::restore(Persister::new());
        if initial.current_term > 0 {
            stable.enter_term(initial.current_term);
        }
        if let Some(candidate) = initial.voted_for {
            stable.vote_for(candidate);
        }
        for entry in initial.log {
            stable.append(entry);
        }
        let now = Instant::now();
        let progress = |f: &Follower| Progress::new(f.id, f.next_index, f.match_index, now);
        let others = initial.followers.iter().map(|f| f.id).collect();
        let mut state = Self::new(initial.me, others, stable);
        state.commit_index = initial.commit_index;
        state.last_applied = initial.last_applied;
        state.role = match initial.role {
            raft::Role::Follower => Role::Follower,
            raft::Role::Candidate => Role::candidate(state.me, &state.others),
            raft::Role::Leader => {
                Role::Leader { followers: initial.followers.iter().map(progress).collect() }
            }
        };
        state
    }
}

impl State {
    /// Converts the state to the `State` type of the lab's API.
    ///
    /// Only a leader tracks its followers. For other roles, the follower indices are the values
    /// that a new leader would start with.
    pub(crate) fn to_contract_state(&self) -> raft::State {
        let initial_follower = |id: &ServerId| Follower {
            id: *id,
            next_index: self.log().last_index() + 1,
            match_index: 0,
        };
        let (role, followers) = match &self.role {
            Role::Follower => (raft::Role::Follower, None),
            Role::Candidate { .. } => (raft::Role::Candidate, None),
            Role::Leader { followers } => (raft::Role::Leader, Some(followers)),
        };
        raft::State {
            me: self.me,
            role,
            current_term: self.current_term(),
            voted_for: self.stable.voted_for(),
            log: self.log().entries().to_vec(),
            commit_index: self.commit_index,
            last_applied: self.last_applied,
            followers: match followers {
                Some(followers) => followers.iter().map(Follower::from).collect(),
                None => self.others.iter().map(initial_follower).collect(),
            },
        }
    }
}
