//! Describes the program that executes a run, and builds the command that starts it.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::Command;
use std::sync::Arc;

use confine::{Job, Rules, Sandbox, Seal};
use protocol::{Clock, Locks, NodeCommand, NodeProgram};

use crate::fork_server::ForkServers;
use crate::{Allowance, Observer, Workers};

/// A harness binary that runs tests and does not contain the submission's code.
#[derive(Clone, Debug)]
pub struct Judge {
    /// Path of the judge's executable.
    pub path: PathBuf,
    /// The locks in the submission's code that the runtime cannot see, such as `std::sync::Mutex`.
    /// They are found during the build. See [`NodeProgram::locks`].
    pub locks: Locks,
    /// Whether the submission may have code that runs before `main`. If so, each node process must
    /// be started from the executable instead of being forked. See [`NodeProgram::anew`].
    pub anew: bool,
    /// Whether the judge applies the sandbox configuration to itself. Otherwise, the launcher
    /// confines the judge.
    pub confines_itself: bool,
}

/// A program that contains a submission, and the settings for starting it.
#[derive(Clone, Debug, Default)]
pub struct Program {
    /// Path of the executable that contains the submission.
    pub path: PathBuf,
    /// A separate binary that runs the tests and starts the submission's processes from `path`.
    /// `None` if `path` is a harness binary that contains both the tests and the submission.
    pub judge: Option<Judge>,
    /// Path of a judge binary that has the submission linked in. It is used for single-process
    /// runs.
    pub linked_judge: Option<PathBuf>,
    /// The course's changes to individual tests, keyed by full test ID.
    pub adjustments: Arc<BTreeMap<String, Adjustment>>,
    /// The command that starts one of the submission's servers. `None` if the servers are started
    /// from `path`.
    pub command: Option<NodeCommand>,
    /// Command-line arguments of the program.
    pub args: Vec<OsString>,
    /// Additional environment variables for the program.
    pub env: Vec<(OsString, OsString)>,
    /// Folders that contain the submission's source code. Runs may read these folders.
    pub sources: Vec<PathBuf>,
    /// The sandbox that confines the runs. A sandboxed run gets only the environment variables that
    /// are added explicitly. Without a sandbox, a run inherits the environment and the permissions
    /// of this process.
    pub sandbox: Option<Sandbox>,
    /// Whether runs may use a network. Each run gets a private network if possible, and otherwise
    /// uses [the machine's network](Self::shares_network).
    pub network: bool,
    /// Folders with additional programs that runs may start, or `None` if runs start no other
    /// programs. If this is set, a run's temporary folder is mounted at `/tmp` on machines that
    /// allow it.
    pub program_folders: Option<Vec<PathBuf>>,
    /// The observer that checks runs and writes their traces, if the runs execute a course's own
    /// tests.
    pub observer: Option<Arc<dyn Observer>>,
    /// The fork servers that create the processes of runs. They are used only if the judge confines
    /// itself.
    pub fork_servers: ForkServers,
    /// The workers that execute simulated single-process runs. Set this only for the user's own
    /// code. With `None`, each run has its own process.
    pub workers: Option<Workers>,
}

/// The settings that a course overrides for one test.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Adjustment {
    /// The scenario that the test plays. See [`Request::scenario`](protocol::Request::scenario).
    pub scenario: Option<String>,
    /// Values for the test's named limits. See
    /// [`Request::named_limits`](protocol::Request::named_limits).
    pub limits: BTreeMap<String, f64>,
}

impl Program {
    /// Returns whether a run of this program on `clock` starts processes on the real clock, and
    /// records their events in a trace. Labs in Go are recorded in a different way.
    pub fn traces_processes(&self, clock: Clock, allowance: &Allowance) -> bool {
        clock == Clock::Real && allowance.processes && !self.has_go_judge()
    }

    /// Returns whether the judge is written in Go. Only such a judge has an observer, or starts
    /// other programs.
    pub(crate) fn has_go_judge(&self) -> bool {
        self.observer.is_some() || self.program_folders.is_some()
    }

    /// Creates a `Program` for the harness binary at `path`, without a sandbox. Its runs inherit
    /// the environment and the permissions of this process.
    pub fn new(path: impl Into<PathBuf>) -> Self {
        Self { path: path.into(), args: vec!["run".into()], ..Self::default() }
    }

    /// Creates a `Program` for the harness binary at `path`, whose runs are confined by `sandbox`.
    /// The binary must be [placed](Sandbox::place) where the sandbox can execute it.
    pub fn confined(path: impl Into<PathBuf>, sandbox: &Sandbox) -> Self {
        Self { sandbox: Some(sandbox.clone()), ..Self::new(path) }
    }

    /// Returns whether runs use the machine's network. Such runs execute one at a time, because
    /// they would compete for the same ports.
    pub fn shares_network(&self) -> bool {
        self.network && self.sandbox.as_ref().is_none_or(|sandbox| sandbox.own_network().is_err())
    }

    /// Returns the variant of this program for single-process runs, or `None` if there is no
    /// separate binary for such runs.
    pub(crate) fn single_process_variant(&self) -> Option<Self> {
        let path = self.linked_judge.clone()?;
        let judge = self.judge.clone()?;
        // If the submission may have code that runs before `main`, let the launcher confine the
        // judge. That code would run before the judge could confine itself.
        let judge = Judge {
            path: path.clone(),
            confines_itself: judge.confines_itself && !judge.anew,
            ..judge
        };
        Some(Self { path, judge: Some(judge), ..self.clone() })
    }

    /// Returns the mechanisms with which the processes of a run isolate themselves.
    pub(crate) fn seal(&self) -> Seal {
        self.sandbox.as_ref().map_or_default(Seal::from_sandbox)
    }

    /// Returns the settings with which the judge starts this program as a node, which hosts the
    /// submission's code.
    pub(crate) fn node_program(&self) -> io::Result<NodeProgram> {
        Ok(NodeProgram {
            path: self.path.clone(),
            seal: serde_json::to_string(&self.seal())?,
            locks: self.judge.as_ref().map(|judge| judge.locks.clone()),
            anew: self.judge.as_ref().is_some_and(|judge| judge.anew),
        })
    }

    /// Returns the command that starts the submission's servers, including the settings that
    /// isolate each server. Returns `None` if the program has no such command.
    pub(crate) fn server_command(&self) -> io::Result<Option<NodeCommand>> {
        let Some(command) = &self.command else { return Ok(None) };
        let seal = Some(self.seal()).filter(|seal| *seal != Seal::default());
        let seal = seal.map(|seal| serde_json::to_string(&(seal, &self.sources)));
        Ok(Some(NodeCommand { seal: seal.transpose()?.unwrap_or_default(), ..command.clone() }))
    }

    /// Returns the command that starts a run in a new process group. If a sandbox configuration is
    /// also returned, the caller must put it in the run's request.
    pub(crate) fn build_command(
        &self,
        job: Option<&Job>,
        rules: &Rules,
    ) -> (Command, Option<String>) {
        let confines_itself = self.judge.as_ref().is_some_and(|judge| judge.confines_itself);
        let program = self.judge.as_ref().map_or(&self.path, |judge| &judge.path);
        let (mut command, sandbox_config) = match job {
            Some(job) if confines_itself => job.trusted_command(program, rules),
            Some(job) => (job.command(program, rules), None),
            None => {
                let mut command = Command::new(program);
                command.env_remove(protocol::debugging::MARKER);
                command.envs(rules.environment.iter().map(|(name, value)| (name, value)));
                (command, None)
            }
        };
        command.args(&self.args).process_group(0);
        (command, sandbox_config)
    }
}
