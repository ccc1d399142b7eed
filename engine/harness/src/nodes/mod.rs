//! The servers of a submission, each in a process of its own.
//!
//! This process is then the *judge*: it links no code of the submission, or at least runs none. In
//! place of a submission, the suites get stand-ins, which pass each call on to a [node](::node),
//! and each message of a node to the network.
//!
//! | module | what |
//! | --- | --- |
//! | `template` | the process from which nodes are split off |
//! | `node` | one node: the events for it, how it gets them, and what it does |
//! | `output_reader` | its reports and its output, in the order in which they come |
//! | `server` | the stand-in for a Raft server |
//! | `bank` | the stand-in for a bank |
//! | `weather` | the stand-in for a weather aggregator |
//! | `stand_in` | common parts of the stand-ins |
//! | `affinity` | the processor core that all of them share |

pub(crate) mod affinity;
mod bank;
mod node;
pub(crate) mod output_reader;
mod server;
mod stand_in;
pub(crate) mod template;
mod weather;

use std::hash::{DefaultHasher, Hash, Hasher};
use std::io;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use confine::Seal;
use contracts::Submission;
use labrt::waits::Thread;
use labrt::world::Busy;
use node_protocol::{Clock, Object, Policy, Start, VERSION};
use protocol::NodeProgram;

use node::Node;
use template::{Life, Template};

/// The most busy threads that a run tells of.
const MOST_BUSY: usize = 20;

/// All nodes of one run.
pub(crate) struct Nodes {
    template: Template,
    settings: Settings,
    /// Has taken in what no node may know.
    secret: DefaultHasher,
    /// How many were begun.
    begun: AtomicU64,
    living: Mutex<Vec<Arc<Node>>>,
    busy: Mutex<Vec<Busy>>,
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
        let template = Template::start(program, role, settings.clock)?;
        let mut hasher = DefaultHasher::new();
        hasher.write(secret.as_bytes());
        let (begun, living, busy) = (AtomicU64::new(0), Mutex::default(), Mutex::default());
        Ok(Arc::new(Self { template, settings, secret: hasher, begun, living, busy }))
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
        let (clock, policy) = (Clock::Simulated, Policy::Random(40));
        let settings = Settings { seed, clock, policy, verbosity: 0, logs: false };
        Self::of(&program, role, settings, "")
    }

    /// What this life must not know.
    fn secret(&self, life: Life) -> DefaultHasher {
        let mut secret = self.secret.clone();
        life.hash(&mut secret);
        secret
    }

    /// A submission all of whose objects are nodes.
    pub(crate) fn submission(self: &Arc<Self>) -> Submission {
        let [servers, bare, banks, aggregators] = [(); 4].map(|()| Arc::clone(self));
        Submission::new("nodes")
            .raft_from(move |config| server::make(&servers, config))
            .raft_internals_from(move |state| server::build(&bare, state))
            .bank_from(move || bank::make(&banks))
            .weather_from(move |solution, k, period, get_weather_data| {
                weather::host(&aggregators, solution, k, period, get_weather_data)
            })
    }

    fn living(&self) -> MutexGuard<'_, Vec<Arc<Node>>> {
        self.living.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns what the threads of each living node are doing, while the world stands still or is
    /// over.
    pub(crate) fn threads(&self) -> Vec<Vec<Thread>> {
        self.living().iter().map(|node| node.threads()).collect()
    }

    fn hear_of(&self, thread: Busy) {
        let mut busy = self.busy.lock().unwrap_or_else(PoisonError::into_inner);
        if busy.len() < MOST_BUSY && !busy.iter().any(|known| known.thread == thread.thread) {
            busy.push(thread);
        }
    }

    /// Their threads that look again and again instead of waiting, one of each name.
    pub(crate) fn busy(&self) -> Vec<Busy> {
        self.busy.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Ends them all, and waits until they have ended.
    pub(crate) fn stop(&self) {
        self.template.stop();
        for node in self.living().iter() {
            node.printed.pass_on();
        }
    }

    /// How a new node is to begin.
    fn start(&self, name: &str, object: Object) -> Start {
        let Settings { seed, clock, policy, verbosity, logs } = self.settings;
        let number = self.begun.fetch_add(1, Ordering::Relaxed);
        let seed = mix(seed, number);
        let name = name.to_owned();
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
