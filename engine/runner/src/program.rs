//! Which process to start.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::Command;
use std::sync::Arc;

use confine::{Job, Rules, Sandbox, Seal};
use protocol::{Locks, NodeCommand, NodeProgram};

use crate::Observer;
use crate::fork_server::ForkServers;

/// A harness binary without a submission.
#[derive(Clone, Debug)]
pub struct Judge {
    /// The file to execute.
    pub path: PathBuf,
    /// Locks that were found in the submission's code when it was compiled: see
    /// [`NodeProgram::locks`].
    pub locks: Locks,
    /// Whether the submission may have code that runs before `main`: see [`NodeProgram::anew`].
    pub anew: bool,
    /// Whether it confines itself, as it is ordered; else the launcher confines it.
    pub obeys: bool,
}

/// A program with a submission inside, and how to start it.
#[derive(Clone, Debug)]
pub struct Program {
    /// The file to execute.
    pub path: PathBuf,
    /// Binary that judges the program's runs; the submission's processes are started from `path`.
    /// None where `path` is a harness binary that does both.
    pub judge: Option<Judge>,
    /// The judge with the submission linked in, for runs in one process.
    pub joined: Option<PathBuf>,
    /// The course's changes to tests, by full test id.
    pub adjustments: Arc<BTreeMap<String, Adjustment>>,
    /// Command whose processes are the submission's servers; none where they are processes of
    /// `path`.
    pub command: Option<NodeCommand>,
    /// Arguments of the program.
    pub args: Vec<OsString>,
    /// Variables that are added to its environment.
    pub env: Vec<(OsString, OsString)>,
    /// Folders with the submission's source, which its runs may read.
    pub sources: Vec<PathBuf>,
    /// Sandbox that confines its runs. They then have no environment but what is added; without a
    /// sandbox, they have ours as well, and may do what we may.
    pub sandbox: Option<Sandbox>,
    /// Whether its runs may use a network: each one of its own, or else
    /// [the machine's](Self::shares_network).
    pub network: bool,
    /// Folders with further programs that its runs may start; none if they start no others. A run
    /// that does has its folder at `/tmp`, where the machine can mount it there.
    pub starts: Option<Vec<PathBuf>>,
    /// What checks its runs and writes their traces, where a course's own tests make them.
    pub observer: Option<Arc<dyn Observer>>,
    /// The processes from which its runs are forked, where its judge obeys.
    pub fork_servers: ForkServers,
}

/// A course's changes to one test.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Adjustment {
    /// See [`Request::scenario`](protocol::Request::scenario).
    pub scenario: Option<String>,
    /// See [`Request::named_limits`](protocol::Request::named_limits).
    pub limits: BTreeMap<String, f64>,
}

impl Program {
    /// The harness binary at `path`, with our environment and our rights.
    pub fn new(path: impl Into<PathBuf>) -> Self {
        Self {
            path: path.into(),
            judge: None,
            joined: None,
            adjustments: Arc::default(),
            command: None,
            args: vec!["run".into()],
            env: Vec::new(),
            sources: Vec::new(),
            sandbox: None,
            network: false,
            starts: None,
            observer: None,
            fork_servers: ForkServers::default(),
        }
    }

    /// The harness binary at `path`, [placed](Sandbox::place) where `sandbox` can start it.
    pub fn confined(path: impl Into<PathBuf>, sandbox: &Sandbox) -> Self {
        Self { sandbox: Some(sandbox.clone()), ..Self::new(path) }
    }

    /// Whether its runs use the machine's network. They are then made one at a time, since they
    /// would take each other's ports.
    pub fn shares_network(&self) -> bool {
        self.network && self.sandbox.as_ref().is_none_or(|sandbox| sandbox.own_network().is_err())
    }

    /// The program that makes a run in one process, where that is another one.
    pub(crate) fn in_one_process(&self) -> Option<Self> {
        let (path, judge) = (self.joined.clone()?, self.judge.clone()?);
        // Code that runs before `main` would run before the judge has confined itself.
        let judge = Judge { path: path.clone(), obeys: judge.obeys && !judge.anew, ..judge };
        Some(Self { path, judge: Some(judge), ..self.clone() })
    }

    /// A job for one run; none where runs are not confined.
    pub(crate) fn job(&self) -> io::Result<Option<Arc<Job>>> {
        self.sandbox.as_ref().map(|it| it.job().map(Arc::new)).transpose()
    }

    /// The same as host of a submission's processes.
    pub(crate) fn node(&self) -> io::Result<NodeProgram> {
        let seal = self.sandbox.as_ref().map(Seal::of).unwrap_or_default();
        let (path, seal) = (self.path.clone(), serde_json::to_string(&seal)?);
        let locks = self.judge.as_ref().map(|judge| judge.locks.clone());
        let anew = self.judge.as_ref().is_some_and(|judge| judge.anew);
        Ok(NodeProgram { path, seal, locks, anew })
    }

    /// The command whose processes are the submission's servers, with what seals each of them.
    pub(crate) fn servers(&self) -> io::Result<Option<NodeCommand>> {
        let Some(command) = &self.command else { return Ok(None) };
        let seal = self.sandbox.as_ref().map(Seal::of).filter(|seal| *seal != Seal::default());
        let seal = seal.map(|seal| serde_json::to_string(&(seal, &self.sources)));
        Ok(Some(NodeCommand { seal: seal.transpose()?.unwrap_or_default(), ..command.clone() }))
    }

    /// The command that starts a run: in a process group of its own. The order that comes along,
    /// if any, belongs into its request.
    pub(crate) fn command(&self, job: Option<&Job>, rules: &Rules) -> (Command, Option<String>) {
        let obeys = self.judge.as_ref().is_some_and(|judge| judge.obeys);
        let program = self.judge.as_ref().map_or(&self.path, |judge| &judge.path);
        let (mut command, order) = match job {
            Some(job) if obeys => job.command_of_ours(program, rules),
            Some(job) => (job.command(program, rules), None),
            None => {
                let mut command = Command::new(program);
                command.env_remove(protocol::debugging::MARKER);
                command.envs(rules.environment.iter().map(|(name, value)| (name, value)));
                (command, None)
            }
        };
        command.args(&self.args).process_group(0);
        (command, order)
    }
}
