//! The servers of a submission, each in a process of its own.
//!
//! This process is then the *judge*: it links no code of the submission, or at least runs none. In
//! place of a submission, the suites get one whose objects are [nodes](::node).
//!
//! | module | what |
//! | --- | --- |
//! | `node` | one node: the events for it, how it gets them, and what it does |
//! | `affinity` | the processor core that all of them share |

pub(crate) mod affinity;
mod node;

use std::hash::{DefaultHasher, Hasher};
use std::io;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};

use ::node::spawner::Spawner;
use confine::Seal;
use labapi::Submission;
use labapi::host::Launch;
use labkit::bookkeeping::Lock;
use labrt::waits::Thread;
use labrt::world::Busy;
use protocol::node::{Object, Start, VERSION};
use protocol::{Cause, Clock, NodeProgram, Policy};

use self::node::{Common, Node};

/// All nodes of one run.
pub(crate) struct Nodes {
    common: Arc<Common>,
    settings: Settings,
    /// How many were begun.
    begun: AtomicU64,
    all: Lock<Vec<Weak<Node>>>,
}

/// Settings that nodes get, apart from what they host.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Settings {
    /// The run's seed.
    pub(crate) seed: u64,
    pub(crate) clock: Clock,
    pub(crate) policy: Policy,
    pub(crate) verbosity: u8,
    /// Whether the lines of their logs are wanted.
    pub(crate) logs: bool,
}

impl Nodes {
    /// Starts `program` in this role: the nodes of this run will come from it, and must not know
    /// the `secret`.
    ///
    /// # Errors
    /// When it cannot be started.
    pub(crate) fn of(
        program: &NodeProgram,
        role: &str,
        settings: Settings,
        secret: &str,
    ) -> io::Result<Arc<Self>> {
        let spawner = Spawner::start(program, role, settings.clock)?;
        let mut hasher = DefaultHasher::new();
        hasher.write(secret.as_bytes());
        let (busy, cause) = Default::default();
        let common = Arc::new(Common { spawner, secret: hasher, busy, cause });
        Ok(Arc::new(Self { common, settings, begun: AtomicU64::new(0), all: Lock::default() }))
    }

    /// Nodes that come from `program` and are not confined, to be measured.
    ///
    /// # Errors
    /// As [`of`](Self::of).
    pub(crate) fn measured(program: &Path, role: &str, seed: u64) -> io::Result<Arc<Self>> {
        let seal = serde_json::to_string(&Seal::default())?;
        if let Some(core) = affinity::here() {
            affinity::take(core);
        }
        let program = NodeProgram { path: program.to_owned(), seal, locks: None, anew: false };
        let (clock, policy) = (Clock::Sim, Policy::default());
        let settings = Settings { seed, clock, policy, verbosity: 0, logs: false };
        Self::of(&program, role, settings, "")
    }

    /// A submission all of whose objects are nodes.
    pub(crate) fn submission(self: &Arc<Self>) -> Submission {
        let nodes = Arc::clone(self);
        Submission::remote(Arc::new(move |launch| {
            let node = Node::begin(&nodes.common, nodes.start(&launch), launch);
            let mut all = nodes.all.lock();
            all.retain(|node| node.strong_count() > 0);
            all.push(Arc::downgrade(&node));
            drop(all);
            node.await_ready();
            node
        }))
    }

    fn living(&self) -> Vec<Arc<Node>> {
        self.all.lock().iter().filter_map(Weak::upgrade).filter(|node| node.lives()).collect()
    }

    /// Returns what the threads of each living node are doing, while the world stands still or is
    /// over.
    pub(crate) fn threads(&self) -> Vec<Vec<Thread>> {
        self.living().iter().map(|node| node.threads()).collect()
    }

    /// Their threads that look again and again instead of waiting, one of each name.
    pub(crate) fn busy(&self) -> Vec<Busy> {
        self.common.busy.lock().clone()
    }

    /// Why the run was ended for want of a node, if it was.
    pub(crate) fn cause(&self) -> Option<Cause> {
        self.common.cause.get().copied()
    }

    /// Ends them all, and waits until they have ended.
    pub(crate) fn stop(&self) {
        self.common.spawner.stop();
        for node in self.living() {
            node.printed.pass_on();
        }
    }

    /// How a new node is to begin.
    fn start(&self, launch: &Launch) -> Start {
        let object = Object {
            kind: launch.kind.clone(),
            init: launch.init.clone().into(),
            peers: launch.peers.len(),
            saved: launch.storage.load().to_vec().into(),
        };
        let Settings { seed, clock, policy, verbosity, logs } = self.settings;
        let number = self.begun.fetch_add(1, Ordering::Relaxed);
        let seed = mix(seed, number);
        let name = launch.name.to_string();
        Start { version: VERSION, name, clock, seed, policy, verbosity, logs, object }
    }
}

/// A seed for the node of this number: the output function of `SplitMix64` over both.
fn mix(seed: u64, number: u64) -> u64 {
    let mut mixed = seed.wrapping_add(number.wrapping_add(1).wrapping_mul(0x9e37_79b9_7f4a_7c15));
    mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    mixed ^ (mixed >> 31)
}
