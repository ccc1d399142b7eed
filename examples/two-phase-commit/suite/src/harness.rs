//! Connects a cluster to the checker, and provides the steps that the tests and the scenarios
//! share.

use std::sync::Arc;

use labkit::bookkeeping::Lock;
use labkit::cluster::{Objects, ServerId, Topology};
use labkit::expect::equal;
use labkit::player::{Player, Workload};
use labkit::{Cluster, Context, Limit, Result, Scenario};
use labrt::rand::rng;
use labrt::thread::sleep;
use labrt::time::{Duration, Instant};
use rand::RngExt;
use two_phase_commit_api::{COORDINATOR, Call, Decision, TwoPhaseCommit, Txn, Vote};

use crate::checker::Checker;

/// Time limit for deciding a transaction on a healthy network. The limit is generous, because an
/// RPC that was sent before the network healed can take 7 s to fail.
pub const DECIDE: Limit =
    Limit::new("decide-s", 15.0, "maximum seconds to decide a transaction on a healthy network");
const CALL_TIMEOUT: Duration = Duration::from_secs(1);

pub struct Harness {
    pub cluster: Cluster<Objects<TwoPhaseCommit>>,
    checker: Arc<Lock<Checker>>,
}

impl Harness {
    pub fn new(ctx: &Context, servers: usize) -> Result<Self> {
        let checker = Arc::new(Lock::new(Checker::new(servers)));
        let (on_start, on_event) = (Arc::clone(&checker), Arc::clone(&checker));
        let init = move |server| {
            on_start.lock().record_start(server);
            server
        };
        let check = move |server, event| on_event.lock().observe(server, event);
        let topology = Topology::new().group("coordinator", 1).group("participants", servers - 1);
        let cluster = Cluster::with_topology(ctx, &topology, || Objects::new(init, check))?;
        Ok(Self { cluster, checker })
    }

    /// Starts a transaction and returns its ID. `votes` contains the votes of servers 1, 2 and so
    /// on.
    pub fn begin(&self, votes: &[Vote]) -> Txn {
        let has_begun = self.cluster.is_running(COORDINATOR);
        let txn = self.checker.lock().add(votes, has_begun);
        for (server, &vote) in (1..).zip(votes) {
            self.cluster.call(server, &Call::Execute(txn, vote), CALL_TIMEOUT);
        }
        self.cluster.call(COORDINATOR, &Call::Begin(txn), CALL_TIMEOUT);
        txn
    }

    /// Runs a transaction, and checks that it commits if all `votes` are yes and aborts otherwise.
    /// Also waits until all earlier transactions are decided.
    pub fn transact(&self, votes: &[Vote]) -> Result {
        let txn = self.begin(votes);
        self.settle()?;
        self.expect(txn, if votes.contains(&Vote::No) { Decision::Abort } else { Decision::Commit })
    }

    pub fn expect(&self, txn: Txn, decision: Decision) -> Result {
        let actual = self.checker.lock().decision(txn);
        equal(&format!("the decision for transaction {txn}"), actual, Some(decision))
    }

    /// Waits until every server has emitted all decisions that are required of it. Fails if the
    /// time limit `DECIDE` expires first.
    pub fn settle(&self) -> Result {
        let (start, limit) = (Instant::now(), DECIDE.time());
        loop {
            let Some((server, txn)) = self.checker.lock().undecided() else { return Ok(()) };
            if start.elapsed() > limit {
                let problem =
                    format!("server {server} did not emit a decision for transaction {txn}");
                return Err(self.cluster.ctx().overdue(format!("{problem} within {limit:?}")));
            }
            sleep(Duration::from_millis(10));
        }
    }

    /// Returns a random vote for each participant. Most votes are yes, so that many transactions
    /// commit. Commits matter most, because only a decision to commit can be lost.
    pub fn random_votes(&self) -> Vec<Vote> {
        let vote = |_| if rng().random_bool(0.9) { Vote::Yes } else { Vote::No };
        (1..self.cluster.size()).map(vote).collect()
    }
}

impl Workload for &Harness {
    fn submit(&mut self, servers: &[ServerId], count: u32) -> String {
        if !servers.contains(&COORDINATOR) {
            return ": skipped, because the coordinator is down, paused, or not a target of this \
                    action"
                .into();
        }
        let txns: Vec<Txn> = (0..count).map(|_| self.begin(&self.random_votes())).collect();
        format!(": transactions {txns:?}")
    }

    fn leader(&self) -> Option<ServerId> {
        self.cluster.is_running(COORDINATOR).then_some(COORDINATOR)
    }
}

/// Runs a fault scenario. Afterwards, all transactions of the scenario must be decided, and a new
/// transaction must commit.
pub fn play(ctx: &Context, scenario: &Scenario) -> Result {
    let harness = Harness::new(ctx, scenario.servers)?;
    Player::new(&harness.cluster, &harness).play_and_heal(scenario)?;
    harness.transact(&vec![Vote::Yes; scenario.servers - 1])
}
