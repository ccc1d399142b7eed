//! One run, as the grader asks for it.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use crate::probe::Probe;
use crate::{Limits, Locks, PROTOCOL};

/// Which clock a run is on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Clock {
    /// Virtual time: sleeping costs nothing, the same seed gives the same run.
    Sim,
    /// Wall time on real threads.
    Real,
}

/// The policy for which thread runs next in a simulated world.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase", tag = "name")]
pub enum Policy {
    /// In order of becoming ready; no delays.
    Fifo,
    /// Uniformly at random; at one point of choice in `delay_one_in` the thread is also delayed, by
    /// 10 µs to 10 ms of virtual time.
    Random {
        /// Mean number of points of choice between two delays; 0 for no delays.
        delay_one_in: u32,
    },
    /// Probabilistic concurrency testing: random priorities, lowered at `depth` random points of
    /// the first `length` steps.
    Pct {
        /// Number of priority changes.
        depth: u32,
        /// Number of steps over which they are spread.
        length: u64,
    },
}

impl Default for Policy {
    fn default() -> Self {
        Self::Random { delay_one_in: 40 }
    }
}

/// Request for one run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Request {
    /// [`PROTOCOL`] of the sender.
    pub protocol: u32,
    /// A secret of this run, to be echoed in its record.
    pub nonce: String,
    /// Full id of the test: `part2/consensus-no-failure`; `explore` for a scenario.
    pub test: String,
    /// Seed of every random choice of the run.
    pub seed: u64,
    /// The clock in use.
    pub clock: Clock,
    /// The scheduling policy; ignored on the real clock.
    pub policy: Policy,
    /// Verbosity: 0 nothing, 1 info, 2 debug, 3–10 trace of the submission, 11 and more also the
    /// network.
    pub vlevel: u8,
    /// Where to write the full trace of events; none when absent.
    pub trace: Option<PathBuf>,
    /// The scenario that is played, in words that `scenario` reads; none for a test in code.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scenario: Option<String>,
    /// Order that confines the process of the run, which obeys it before anything else; none where
    /// something else has done so, or nothing does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order: Option<String>,
    /// The processor core that all processes of the run share, as the system counts; none where
    /// each has what it gets.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub core: Option<u32>,
    /// File with the [`Schedule`](crate::Schedule) of the run's processes, which is written anew
    /// several times a second; none for a run that has only its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub schedule: Option<PathBuf>,
    /// Program that hosts the submission's code; none where that runs in the process of the run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<NodeProgram>,
    /// Command whose processes are the submission's servers and speak JSON lines; none where the
    /// submission is a program of Rust's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub command: Option<NodeCommand>,
    /// Locks that were found in the submission's code, where it is linked into the judge: see
    /// [`NodeProgram::locks`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub locks: Option<Locks>,
    /// Limits that replace the test's own where given.
    pub limits: Limits,
    /// Values for the [named limits](crate::NamedLimit) of the test.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub named_limits: BTreeMap<String, f64>,
    /// The probe that `grader replay --why` applies to this run; none for an ordinary run.
    #[doc(hidden)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub probe: Option<Probe>,
}

impl Request {
    /// A quiet run of `test` on the simulated clock, with the test's own limits.
    pub fn new(test: impl Into<String>, seed: u64, nonce: impl Into<String>) -> Self {
        Self {
            protocol: PROTOCOL,
            nonce: nonce.into(),
            test: test.into(),
            seed,
            clock: Clock::Sim,
            policy: Policy::default(),
            vlevel: 0,
            trace: None,
            scenario: None,
            order: None,
            core: None,
            schedule: None,
            node: None,
            command: None,
            locks: None,
            limits: Limits::default(),
            named_limits: BTreeMap::new(),
            probe: None,
        }
    }
}

/// The program whose processes host a submission's servers, or its coordinator and workers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeProgram {
    /// Path of the executable.
    pub path: PathBuf,
    /// The seal that keeps its processes from each other, as the program itself understands it.
    pub seal: String,
    /// Locks in the submission's code that the runtime does not see. None where nobody but the
    /// program itself has looked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub locks: Option<Locks>,
    /// Whether each of its processes that hosts a server is started anew, from one that has none of
    /// its code. Else they are split off from one that has, before any of that runs; which holds
    /// only of code that cannot run before `main`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub anew: bool,
}

/// Instructions for a process that is a whole solution. They stand in
/// [`ROLE_MARKER`](crate::ROLE_MARKER), as JSON.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Role {
    /// The kind of its contract.
    pub kind: String,
    /// See [`Request::vlevel`].
    pub vlevel: u8,
    /// The role's instructions, in its lab's format.
    pub instructions: String,
}

/// A command whose processes host one server each.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct NodeCommand {
    /// Path of the executable.
    pub program: PathBuf,
    /// Its arguments.
    pub arguments: Vec<String>,
    /// The folder that it is started in, with the submission's files.
    pub folder: PathBuf,
    /// The seal that keeps its processes from each other, as the harness itself understands it;
    /// empty where nothing does.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub seal: String,
    /// Whether its servers are told all events a second time after each run, to see if they answer
    /// the same. Else that happens after a run that fails.
    #[serde(default, rename = "retold", skip_serializing_if = "std::ops::Not::not")]
    pub check_determinism: bool,
    /// Kinds of the contracts that its servers implement.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub implements: Vec<String>,
}

/// The test `conversation:ID` runs the test `ID`, and judges only whether the servers of a
/// [`NodeCommand`] keep to their protocol. The trace gets all lines that were exchanged.
pub const CONVERSATION: &str = "conversation";

/// The test `examples:ID` runs the test `ID` without a submission. The trace gets a JSON object
/// with example lines for each kind of contract that the test has started.
pub const EXAMPLES: &str = "examples";

/// The test `greeting:ID` is a [`CONVERSATION`] that ends when a server has answered one event.
pub const GREETING: &str = "greeting";
