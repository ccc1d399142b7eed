//! Runs each server of a submission in a separate process.
//!
//! The current process is then the *judge*, and runs no code of the submission. The suites get a
//! proxy submission whose objects are [nodes](node).

pub(crate) mod affinity;

use std::io;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};

use confine::Seal;
use labapi::Submission;
use labapi::host::Launch;
use labkit::bookkeeping::Lock;
use labrt::waits::Thread;
use labrt::world::Busy;
use node::proxy::{Node, SharedState};
use node::spawner::Spawner;
use protocol::node::{Object, Start, VERSION};
use protocol::{Cause, Clock, NodeProgram, Policy};

/// All node processes of one run.
pub(crate) struct Nodes {
    common: Arc<SharedState>,
    settings: Settings,
    /// Number of nodes that have been started so far.
    started_count: AtomicU64,
    handles: Lock<Vec<Weak<Node>>>,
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
            handles: Lock::default(),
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
            let mut handles = nodes.handles.lock();
            handles.retain(|node| node.strong_count() > 0);
            handles.push(Arc::downgrade(&node));
            drop(handles);
            node.await_ready();
            node
        }))
    }

    fn running_nodes(&self) -> Vec<Arc<Node>> {
        self.handles
            .lock()
            .iter()
            .filter_map(Weak::upgrade)
            .filter(|node| node.is_running())
            .collect()
    }

    /// Returns the state of the threads of each running node. Call this only while the simulation
    /// is paused or after it has ended.
    pub(crate) fn threads(&self) -> Vec<Vec<Thread>> {
        self.running_nodes().iter().map(|node| node.threads()).collect()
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
        for node in self.running_nodes() {
            node.forward_printed_text();
        }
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
