//! Runs each server of a submission in a separate process.
//!
//! The current process is then the *judge*, and runs no code of the submission. The suites get a
//! proxy submission whose objects are [nodes](node).

pub(crate) mod affinity;

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use confine::Seal;
use labapi::Submission;
use labapi::host::Launch;
use labkit::bookkeeping::Lock;
use labrt::host;
use labrt::waits::{self, Thread};
use labrt::world::{self, Busy};
use node::proxy::{Node, SharedState};
use node::spawner::Spawner;
use protocol::node::{Object, Start, VERSION};
use protocol::{Cause, Clock, NodeProgram, Policy};

/// Maximum simulated time between the creation of a failure and the end of the failed test.
const MAX_DROP_TIME: Duration = Duration::from_millis(100);

/// All node processes of one run.
pub(crate) struct Nodes {
    common: Arc<SharedState>,
    settings: Settings,
    /// Number of nodes that have been started so far.
    started_count: AtomicU64,
    /// The state that `current_threads` saw last, and the time of that call.
    latest_threads: Lock<Option<(Duration, RunThreads)>>,
}

/// The threads of all processes of a run, at one moment.
pub(crate) struct RunThreads {
    pub(crate) nodes: Vec<Vec<Thread>>,
    pub(crate) judge: Vec<Thread>,
}

/// Settings that all nodes of a run share.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Settings {
    /// The run's seed.
    pub(crate) seed: u64,
    pub(crate) clock: Clock,
    pub(crate) policy: Policy,
    pub(crate) verbosity: u8,
    /// Whether the nodes send their log lines to the judge.
    pub(crate) forwards_logs: bool,
}

impl Nodes {
    /// Starts `program` in the given `role`. The nodes of this run are forked from that process.
    /// The nodes must not learn `secret`.
    ///
    /// # Errors
    /// Returns an error if the program cannot be started.
    pub(crate) fn spawn(
        program: &NodeProgram,
        role: &str,
        settings: Settings,
        secret: &str,
    ) -> io::Result<Arc<Self>> {
        let spawner = Spawner::start(program, role, settings.clock)?;
        Ok(Arc::new(Self {
            common: Arc::new(SharedState::new(spawner, secret)),
            settings,
            started_count: AtomicU64::new(0),
            latest_threads: Lock::default(),
        }))
    }

    /// Starts `program` for a benchmark, with nodes that are not sandboxed.
    ///
    /// # Errors
    /// Returns an error if the program cannot be started.
    pub(crate) fn for_benchmark(program: &Path, role: &str, seed: u64) -> io::Result<Arc<Self>> {
        let seal = serde_json::to_string(&Seal::default())?;
        affinity::pin_to_current_core();
        let program = NodeProgram { path: program.to_owned(), seal, locks: None, anew: false };
        let (clock, policy) = (Clock::Sim, Policy::default());
        let settings = Settings { seed, clock, policy, verbosity: 0, forwards_logs: false };
        Self::spawn(&program, role, settings, "")
    }

    /// Returns a proxy submission that starts a new node for each of its objects.
    pub(crate) fn submission(self: &Arc<Self>) -> Submission {
        let nodes = Arc::clone(self);
        Submission::remote(Arc::new(move |launch| {
            let node = Node::spawn(&nodes.common, nodes.start_message(&launch), launch);
            node.await_ready();
            node
        }))
    }

    /// Returns the threads of each running node. Call this from a thread of the test.
    pub(crate) fn current_threads(&self) -> Vec<Vec<Thread>> {
        let mut judge = waits::here();
        let nodes = host::run_frozen(|| self.common.threads(&mut judge));
        let threads = RunThreads { nodes: nodes.clone(), judge };
        *self.latest_threads.lock() = Some((world::elapsed(), threads));
        nodes
    }

    /// Returns the threads of a run that has ended at the time `end`, with `judge` as the judge's
    /// threads.
    ///
    /// A test that returns a failure drops its servers, which ends the nodes. The result is then
    /// the state that the test saw when it created the failure, if the test has asked for it.
    pub(crate) fn final_threads(&self, mut judge: Vec<Thread>, end: Duration) -> RunThreads {
        let nodes = self.common.threads(&mut judge);
        let latest = self.latest_threads.lock().take();
        match latest {
            Some((time, threads)) if nodes.is_empty() && end <= time + MAX_DROP_TIME => threads,
            _ => RunThreads { nodes, judge },
        }
    }

    /// Returns the busy-waiting threads that the nodes have reported, at most one per thread name.
    pub(crate) fn busy_threads(&self) -> Vec<Busy> {
        self.common.busy_threads()
    }

    /// Returns the cause of the failure, if the run was ended because a node could not start or its
    /// exit status could not be read.
    pub(crate) fn loss_cause(&self) -> Option<Cause> {
        self.common.loss_cause()
    }

    /// Terminates all nodes and waits until they have exited.
    pub(crate) fn stop(&self) {
        self.common.stop_nodes();
    }

    /// Builds the `Start` message for a new node. Each node gets a different seed.
    fn start_message(&self, launch: &Launch) -> Start {
        let object = Object {
            kind: launch.kind.clone(),
            init: launch.init.clone().into(),
            peers: launch.peers.len(),
            saved: launch.storage.load().to_vec().into(),
        };
        let Settings { seed, clock, policy, verbosity, forwards_logs } = self.settings;
        let number = self.started_count.fetch_add(1, Ordering::Relaxed);
        let seed = derive_seed(seed, number);
        let name = launch.name.to_string();
        Start {
            version: VERSION,
            name,
            clock,
            seed,
            policy,
            verbosity,
            logs: forwards_logs,
            object,
        }
    }
}

/// Derives the seed of the node `number` from the run's `seed`, using the output function of
/// `SplitMix64`.
fn derive_seed(seed: u64, number: u64) -> u64 {
    let mut mixed = seed.wrapping_add(number.wrapping_add(1).wrapping_mul(0x9e37_79b9_7f4a_7c15));
    mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    mixed ^ (mixed >> 31)
}
