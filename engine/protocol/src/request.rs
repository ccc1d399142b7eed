//! Defines the request with which the grader starts one run.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use crate::probe::Probe;
use crate::{Clock, Limits, Locks, PROTOCOL, Policy};

/// The parameters of one run, which the grader sends to the harness.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Request {
    /// The [`PROTOCOL`] version of the sender.
    pub protocol: u32,
    /// A secret value that is specific to this run. The run's record must echo it.
    pub nonce: String,
    /// Full ID of the test, such as `part2/consensus-no-failure`, or `explore` for a scenario.
    pub test: String,
    /// The seed for all random choices in the run.
    pub seed: u64,
    /// The clock that the run uses.
    pub clock: Clock,
    /// The scheduling policy. It is ignored on the real clock.
    pub policy: Policy,
    /// The log verbosity. 0 is silent, 1 is info, 2 is debug, and 3 to 10 is trace level for the
    /// submission. 11 and above also logs the network.
    pub vlevel: u8,
    /// The file to write the full event trace to, or `None` to write no trace.
    pub trace: Option<PathBuf>,
    /// The scenario to execute, in the text format that the `scenario` crate parses. `None` for a
    /// test that is written in code.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scenario: Option<String>,
    /// The serialized sandbox rules that the run's process applies to itself before doing anything
    /// else. `None` if the process is already sandboxed or runs without a sandbox.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order: Option<String>,
    /// The OS index of the CPU core that all processes of the run share, or `None` if they are not
    /// pinned to a core.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub core: Option<u32>,
    /// The file with the [`Schedule`](crate::Schedule) of the run's processes, which is rewritten
    /// several times per second. `None` if the run does not need these statistics, for example
    /// because it uses the simulated clock. The run's lost time is published in the same folder.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub schedule: Option<PathBuf>,
    /// The program that hosts the submission's code. `None` if that code runs in the harness
    /// process, or if `command` starts the servers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<NodeProgram>,
    /// The command that starts the submission's servers if they speak the JSON lines protocol.
    /// `None` for other submissions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub command: Option<NodeCommand>,
    /// The locks that were found in the submission's code, if that code is linked into the judge.
    /// See [`NodeProgram::locks`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub locks: Option<Locks>,
    /// Overrides for the test's own limits. Unset fields keep the test's values.
    pub limits: Limits,
    /// Values for the [named limits](crate::NamedLimit) of the test.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub named_limits: BTreeMap<String, f64>,
    /// An instruction from `grader replay --why` to change this run or to trace it in more detail.
    /// `None` for a normal run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub probe: Option<Probe>,
    /// Whether a warning about the submission fails the run. The crate `runner` applies this rule
    /// to the finished run, so the field is not sent to the harness.
    #[serde(skip)]
    pub denies_warnings: bool,
}

impl Request {
    /// Creates a request to run `test` on the simulated clock, without logging and with the test's
    /// own limits.
    pub fn new(test: impl Into<String>, seed: u64, nonce: impl Into<String>) -> Self {
        Self {
            protocol: PROTOCOL,
            nonce: nonce.into(),
            test: test.into(),
            seed,
            clock: Clock::Sim,
            ..Self::default()
        }
    }

    /// Encodes the request as one line of JSON.
    ///
    /// # Errors
    /// Fails if a path is not valid UTF-8.
    #[inline(never)]
    pub fn to_line(&self) -> serde_json::Result<Vec<u8>> {
        crate::json_line(self)
    }

    /// Decodes a request.
    ///
    /// # Errors
    /// Fails if `json` is not a request.
    #[inline(never)]
    pub fn from_json(json: &[u8]) -> serde_json::Result<Self> {
        serde_json::from_slice(json)
    }
}

/// The program whose processes host a submission's servers, or its MapReduce coordinator and
/// workers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeProgram {
    /// Path of the executable.
    pub path: PathBuf,
    /// The serialized sandbox settings (`confine::Seal`) that isolate the program's processes from
    /// each other. The program itself parses this string.
    pub seal: String,
    /// The locks in the submission's code that the runtime cannot observe, such as
    /// `std::sync::Mutex`. `None` if the code was not scanned in advance.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub locks: Option<Locks>,
    /// Whether each server process is started afresh from a parent that contains none of the
    /// submission's code.
    ///
    /// Otherwise, server processes are forked from a parent that has loaded that code but has not
    /// run it. Forking is only safe if the submission cannot run code before `main`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub anew: bool,
}

/// The instructions for a subprocess that runs a complete solution. They are passed as JSON in the
/// environment variable [`ROLE_MARKER`](crate::ROLE_MARKER).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Role {
    /// The kind of the contract that the process implements.
    pub kind: String,
    /// The log verbosity, with the same levels as [`Request::vlevel`].
    pub vlevel: u8,
    /// The instructions for the role, in a format that the lab defines.
    pub instructions: String,
}

/// The command that starts one server process of a submission which speaks the JSON lines protocol.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct NodeCommand {
    /// Path of the executable.
    pub program: PathBuf,
    /// The command-line arguments for the executable.
    pub arguments: Vec<String>,
    /// The working directory of the command, which contains the submission's files.
    pub folder: PathBuf,
    /// The serialized sandbox settings that isolate the server processes from each other. The
    /// harness parses this string. It is empty if the processes are not sandboxed.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub seal: String,
    /// Whether to replay all events to the servers after every simulated run, to check that the
    /// servers give the same responses. If `false`, this check happens only after a failed
    /// simulated run.
    #[serde(default, rename = "retold", skip_serializing_if = "std::ops::Not::not")]
    pub check_determinism: bool,
    /// The kinds of the contracts that the command's servers implement.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub implements: Vec<String>,
}

/// Prefix of the test ID `conversation:ID`, which runs the test `ID` but only checks that the
/// servers of a [`NodeCommand`] follow the line protocol. All exchanged lines are written to the
/// trace.
pub const CONVERSATION: &str = "conversation";

/// Prefix of the test ID `examples:ID`, which runs the test `ID` without a submission. For each
/// kind of contract that the test starts, a JSON object with example protocol lines is written to
/// the trace.
pub const EXAMPLES: &str = "examples";

/// Prefix of the test ID `greeting:ID`, which works like [`CONVERSATION`] but stops as soon as a
/// server has responded to one event.
pub const GREETING: &str = "greeting";
