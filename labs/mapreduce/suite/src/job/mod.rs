//! Where a job is done: its folder and its processes.
//!
//! | module | what |
//! | --- | --- |
//! | `wait` | how one waits for a job, and what must not happen meanwhile |
//! | `waits` | where its processes wait, when something does not come |

mod wait;
mod waits;

use std::fs;
use std::hash::RandomState;
use std::os::unix::fs::FileTypeExt;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use labkit::{Context, Failure, Limit};
use labrt::time::{Duration, Instant};
use mapreduce_api::process::hold::{Hold, Stop};
use mapreduce_api::process::look::DumpFolder;
use mapreduce_api::process::{CoordinatorConfig, Part, Place, Role};
use tempfile::TempDir;

use super::app::App;
use super::peer::connection;
use super::probe::{Act, Entry, Gates, Journal, Keyed, Of, Plan, Probe};
use super::process::Process;
use super::server;

/// The course's number of reduce tasks.
pub(super) const REDUCES: u32 = 10;
/// The course's time after which a task is handed out again.
pub(super) const REISSUE: Duration = Duration::from_secs(10);
/// Longer than any call is held up: no task is handed out again.
pub(super) const LATE_REISSUE: Duration = Duration::from_mins(1);
/// How long a job may take in which nothing crashes.
pub(super) const JOB: Limit = Limit::new("job-s", 60.0, "seconds for a job");
/// How long a coordinator may take until workers can be started, and how long what should happen at
/// once may take on a busy machine.
pub(super) const SOON: Limit = Limit::new("soon-s", 10.0, "seconds for what should happen at once");

/// The longest path that a Unix-domain socket can have on any system, less what stands behind the
/// folder.
const MOST_PATH_BYTES: usize = 90;

/// The folder and the processes of one test. All of it is gone when this is dropped.
pub(super) struct TestJob<'a> {
    // In this order: nobody is left to write when the folder goes.
    pub(super) coordinator: Option<Process>,
    pub(super) workers: Vec<Process>,
    pub(super) ctx: &'a Context,
    pub(super) reissue_after: Duration,
    inputs: Vec<(String, String)>,
    journal: Journal,
    gates: Gates,
    /// Those of all probes.
    keys: RandomState,
    /// Workers so far.
    started: u32,
    /// When workers are held up while they write a file.
    pub(super) hold: Option<Hold>,
    /// Where processes say what their threads wait for.
    look: DumpFolder,
    folder: TempDir,
    /// Since when the coordinator is alone with a job.
    deserted: Option<Instant>,
}

impl<'a> TestJob<'a> {
    pub(super) fn new(ctx: &'a Context) -> Result<Self, Failure> {
        let folder = short_folder()
            .map_err(|error| ctx.failure(format!("cannot make a temporary folder: {error}")))?;
        let job = Self {
            coordinator: None,
            workers: Vec::new(),
            ctx,
            reissue_after: REISSUE,
            inputs: Vec::new(),
            journal: Journal::default(),
            gates: Gates::default(),
            keys: RandomState::new(),
            started: 0,
            hold: None,
            look: DumpFolder { folder: folder.path().to_owned() },
            folder,
            deserted: None,
        };
        for part in ["in", "out"] {
            job.own(fs::create_dir(job.path(part)))?;
        }
        Ok(job)
    }

    /// A place in the test's own folder.
    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// The folder of the job.
    pub(super) fn out(&self) -> PathBuf {
        self.path("out")
    }

    pub(super) fn socket(&self) -> PathBuf {
        self.path("socket")
    }

    /// Turns the error of something that the test itself needs into a failure.
    pub(super) fn own<T>(&self, result: std::io::Result<T>) -> Result<T, Failure> {
        result.map_err(|error| self.ctx.failure(format!("the test itself cannot go on: {error}")))
    }

    /// Adds an input file.
    pub(super) fn input(&mut self, name: &str, text: &str) -> Result<(), Failure> {
        let path = self.path("in").join(name);
        self.own(fs::write(&path, text))?;
        self.inputs.push((path.to_string_lossy().into_owned(), text.to_owned()));
        Ok(())
    }

    /// The input files.
    pub(super) fn files(&self) -> Vec<PathBuf> {
        self.inputs.iter().map(|(path, _)| path.into()).collect()
    }

    /// The events in the job's calls so far.
    pub(super) fn journal(&self) -> Vec<Entry> {
        self.journal.read()
    }

    /// A probe that counts words, and does nothing but to write the journal.
    pub(super) fn plan(&self) -> Plan {
        Plan {
            journal: self.journal.clone(),
            app: Keyed { of: Of::WordCount, keys: self.keys.clone(), value_bytes: 0 },
            in_map: Vec::new(),
            in_reduce: Vec::new(),
        }
    }

    /// An act that waits until the gate of this name is [open](Self::open), in calls for the same
    /// name; only in the first of them if `first`.
    pub(super) fn gate(&self, name: &str, first: bool) -> Act {
        Act::Gate { gates: self.gates.clone(), name: name.into(), first }
    }

    /// Opens the gate of this name.
    pub(super) fn open(&self, gate: &str) {
        self.gates.open(gate);
    }

    /// From now on workers are started that are held up in the first write to a file after a map of
    /// the file `after`, or a reduce of that key. The first that gets there is held up at the stops
    /// of the first plan, one file after the other, and so on.
    pub(super) fn hold_up(&mut self, after: &str, plans: &[&[Stop]]) -> Hold {
        let plans = plans.iter().map(|plan| plan.to_vec()).collect();
        let hold = Hold { folder: self.folder.path().to_owned(), after: after.into(), plans };
        self.hold.insert(hold).clone()
    }

    /// The configuration of a coordinator of this job.
    pub(super) fn config(&self) -> CoordinatorConfig {
        CoordinatorConfig {
            files: self.files(),
            reduces: REDUCES,
            folder: self.out(),
            socket: self.socket(),
            reissue_after: self.reissue_after,
            ready: self.path("ready"),
        }
    }

    /// Starts a coordinator's process.
    pub(super) fn new_coordinator(
        &self,
        name: &str,
        config: CoordinatorConfig,
    ) -> Result<Process, Failure> {
        self.start(name, Role::Coordinator(config), Stdio::null())
    }

    /// Starts a worker's process. No file that it writes can become longer than `disk_bytes`, if
    /// that is given.
    pub(super) fn new_worker(
        &self,
        name: &str,
        app: &App,
        disk_bytes: Option<u64>,
    ) -> Result<Process, Failure> {
        let (folder, socket) = (self.out(), self.socket());
        let credit = matches!(app, App::Credit);
        let hold = self.hold.clone();
        let role = Role::Worker(Place { credit, folder, socket, disk_bytes, hold });
        let App::Probe(plan) = app else { return self.start(name, role, Stdio::null()) };
        let probe = Probe::new(plan.clone(), self.inputs.clone());
        let probe = probe.map_err(|error| self.ctx.failure(error.to_string()))?;
        let (ours, theirs) = self.own(connection())?;
        let process = self.start(name, role, theirs.into())?;
        self.own(server::serve(self.ctx, name, process.handle(), probe, ours))?;
        Ok(process)
    }

    fn start(&self, name: &str, role: Role, stdin: Stdio) -> Result<Process, Failure> {
        let part = Part { look: self.look.clone(), role };
        self.own(Process::start(name.into(), self.ctx, &part, stdin))
    }

    /// Starts the coordinator and waits until workers can be started.
    pub(super) fn start_coordinator(&mut self) -> Result<(), Failure> {
        let ready = self.path("ready");
        // Another coordinator may have been here.
        let _ = fs::remove_file(&ready);
        self.coordinator = Some(self.new_coordinator("coordinator", self.config())?);
        self.wait_for("`make` to return", SOON.time(), |_| Ok(ready.exists().then_some(())))?;
        let listens = fs::metadata(self.socket()).is_ok_and(|of| of.file_type().is_socket());
        if !listens {
            let what = "`make` has returned, but there is no socket where workers are to connect";
            return Err(self.failure(what));
        }
        Ok(())
    }

    /// Starts a worker.
    pub(super) fn start_worker(&mut self, app: &App) -> Result<(), Failure> {
        self.started += 1;
        let worker = self.new_worker(&format!("worker {}", self.started), app, None)?;
        self.workers.push(worker);
        self.ctx.set_servers(self.workers.len() as u32 + 1);
        Ok(())
    }

    /// Starts a worker in the place of one that crashed or went, if there is one.
    pub(super) fn replace_worker(&mut self, app: &App) -> Result<bool, Failure> {
        let gone = |worker: &mut Process| {
            worker.end().is_some_and(|end| end.status.success() || end.planned)
        };
        let Some(place) = self.workers.iter_mut().position(gone) else { return Ok(false) };
        self.workers.remove(place);
        self.start_worker(app)?;
        Ok(true)
    }

    /// All processes, the coordinator first.
    pub(super) fn processes(&mut self) -> impl Iterator<Item = &mut Process> {
        self.coordinator.iter_mut().chain(&mut self.workers)
    }

    /// Starts coordinator and workers.
    pub(super) fn start_job(&mut self, workers: usize, app: &App) -> Result<(), Failure> {
        self.start_coordinator()?;
        for _ in 0..workers {
            self.start_worker(app)?;
        }
        Ok(())
    }
}

/// A new folder in which a socket can be.
fn short_folder() -> std::io::Result<TempDir> {
    let usual = std::env::temp_dir();
    let folder = if usual.as_os_str().len() > MOST_PATH_BYTES { Path::new("/tmp") } else { &usual };
    tempfile::Builder::new().prefix("mr-").tempdir_in(folder)
}
