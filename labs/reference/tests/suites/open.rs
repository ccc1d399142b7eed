//! Tests when the checkers may query the state of a server that exposes its internals
//! (`RaftInternals`).

use std::sync::Arc;

use contracts::Submission;
use contracts::raft::{
    AppendEntriesArgs, AppendEntriesReply, Command, Config, Raft, RaftInternals, RequestVoteArgs,
    RequestVoteReply, ServerId, Started, State, Term,
};
use labrpc::Service;
use labrt::sync::atomic::{AtomicBool, Ordering};
use labrt::thread;
use labrt::time::Duration;
use labrt::world;

use crate::common::{self, find_test};

/// A correct Raft whose `RaftInternals::state` is slow, and panics if the server was killed.
struct SlowStateRaft {
    server: Arc<raft::Server>,
    killed: AtomicBool,
}

impl Raft for SlowStateRaft {
    fn make(config: Config) -> Arc<Self> {
        Arc::new(Self { server: raft::Server::make(config), killed: AtomicBool::new(false) })
    }

    fn start(&self, command: Command) -> Option<Started> {
        Raft::start(&*self.server, command)
    }

    fn state(&self) -> (Term, bool) {
        Raft::state(&*self.server)
    }

    fn kill(&self) {
        self.killed.store(true, Ordering::SeqCst);
        self.server.kill();
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        Arc::clone(&self.server).services()
    }
}

impl RaftInternals for SlowStateRaft {
    fn state(&self) -> State {
        thread::sleep(Duration::from_millis(20));
        assert!(!self.killed.load(Ordering::SeqCst), "asked after it was killed");
        RaftInternals::state(&*self.server)
    }

    fn build(_: State) -> Self {
        unreachable!("only p2unit builds")
    }

    fn election_timer(&self) -> Duration {
        self.server.election_timer()
    }

    fn request_vote(&self, args: RequestVoteArgs) -> RequestVoteReply {
        self.server.request_vote(args)
    }

    fn append_entries(&self, args: AppendEntriesArgs) -> AppendEntriesReply {
        self.server.append_entries(args)
    }

    fn start_election(&self) -> RequestVoteArgs {
        self.server.start_election()
    }

    fn handle_vote_reply(&self, from: ServerId, args: RequestVoteArgs, reply: RequestVoteReply) {
        self.server.handle_vote_reply(from, args, reply);
    }

    fn handle_append_reply(
        &self,
        from: ServerId,
        args: AppendEntriesArgs,
        reply: AppendEntriesReply,
    ) {
        self.server.handle_append_reply(from, args, reply);
    }

    fn update_commit_index(&self) {
        self.server.update_commit_index();
    }
}

#[test]
fn checkers_never_query_the_state_of_a_killed_server() {
    for course_name in ["TestRestartsInElectionsPlus", "TestBasicPersistencePart3"] {
        for seed in 0..10 {
            let submission = Submission::new("shy").open_raft::<SlowStateRaft>();
            let config = world::Config::sim(seed);
            let run = common::run(find_test(course_name), submission, config);
            assert_eq!(run.result, Ok(()), "{course_name} with seed {seed}");
        }
    }
}
