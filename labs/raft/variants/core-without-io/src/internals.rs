//! Gives the white-box suite direct access to the core. The actions that the core queues are not
//! executed.

use contracts::raft::{
    self, AppendEntriesArgs, AppendEntriesReply, Follower, Persister, RaftInternals,
    RequestVoteArgs, RequestVoteReply, ServerId,
};
use labrt::time::Duration;

use crate::core::{Core, Role};
use crate::durable::DurableState;
use crate::message::{Action, Request};
use crate::progress::Progress;
use crate::server::Server;
use crate::shell::Shell;

/// Random seed of the servers in white-box tests. A fixed seed is enough, because these servers
/// never compete in an election.
const SEED: u64 = 0;

impl RaftInternals for Server {
    fn build(state: raft::State) -> Self {
        let (shell, _unused_batches) =
            Shell::new(core_from_state(state), Persister::new(), Vec::new());
        Self { shell }
    }

    fn state(&self) -> raft::State {
        self.with_core(|core| to_contract_state(core))
    }

    fn election_timer(&self) -> Duration {
        self.with_core(|core| core.next_election_at.saturating_sub(core.now))
    }

    fn request_vote(&self, args: RequestVoteArgs) -> RequestVoteReply {
        self.with_core(|core| core.request_vote(&args))
    }

    fn append_entries(&self, args: AppendEntriesArgs) -> AppendEntriesReply {
        self.with_core(|core| core.append_entries(&args))
    }

    fn start_election(&self) -> RequestVoteArgs {
        self.with_core(|core| {
            core.start_election();
            let request = core.take_actions().into_iter().find_map(|action| match action {
                Action::Send(_, Request::Vote(request)) => Some(request),
                _ => None,
            });
            request.expect("a candidate asks the other servers")
        })
    }

    fn handle_vote_reply(&self, from: ServerId, args: RequestVoteArgs, reply: RequestVoteReply) {
        self.with_core(|core| core.handle_vote_reply(from, &args, &reply));
    }

    fn handle_append_reply(
        &self,
        from: ServerId,
        args: AppendEntriesArgs,
        reply: AppendEntriesReply,
    ) {
        self.with_core(|core| core.handle_append_reply(from, &args, &reply));
    }

    fn update_commit_index(&self) {
        self.with_core(Core::advance_commit);
    }
}

impl Server {
    /// Sets the core's clock to the current time, and calls `function` on the core.
    fn with_core<T>(&self, function: impl FnOnce(&mut Core) -> T) -> T {
        let now = self.shell.now();
        let result = self.shell.with_core(|raft_core| {
            raft_core.now = now;
            function(raft_core)
        });
        result.expect("nobody looks into a killed server")
    }
}

/// Creates a core with exactly the given state.
fn core_from_state(state: raft::State) -> Core {
    let raft::State { me, role, current_term, voted_for, log, followers, .. } = state;
    let others = followers.iter().map(|follower| follower.id).collect();
    let mut core = Core::new(me, others, DurableState::new(current_term, voted_for, log), SEED);
    core.commit_index = state.commit_index;
    core.last_applied = state.last_applied;
    let progress = |follower: &Follower| {
        (follower.id, Progress::create(follower.next_index, follower.match_index, Duration::ZERO))
    };
    core.role = match role {
        raft::Role::Follower => Role::Follower,
        raft::Role::Candidate => Role::Candidate { votes: [me].into() },
        raft::Role::Leader => Role::Leader { followers: followers.iter().map(progress).collect() },
    };
    core
}

/// Converts the state of `core` to `raft::State`. A follower or candidate does not track the logs
/// of its peers, so it reports the initial values for them.
fn to_contract_state(core: &Core) -> raft::State {
    let initial_progress = Progress::create(core.durable.last_index() + 1, 0, Duration::ZERO);
    let (role, followers) = match &core.role {
        Role::Follower => (raft::Role::Follower, None),
        Role::Candidate { .. } => (raft::Role::Candidate, None),
        Role::Leader { followers } => (raft::Role::Leader, Some(followers)),
    };
    let progress =
        |id: &ServerId| followers.map_or(&initial_progress, |by_id| &by_id[id]).to_follower(*id);
    raft::State {
        me: core.me,
        role,
        current_term: core.durable.term(),
        voted_for: core.durable.voted_for(),
        log: core.durable.entries().to_vec(),
        commit_index: core.commit_index,
        last_applied: core.last_applied,
        followers: core.others.iter().map(progress).collect(),
    }
}
