//! Defines `Harness`, the result of building a submission with any backend. It consists of a
//! program that executes runs and a catalogue of tests.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use confine::{Limits, PlacedProgram, Sandbox, children};
use protocol::{Catalogue, Isolation, Request};
use reports::remarks::Note;
use runner::Program;
use tempfile::TempDir;

use crate::exit::{Result, SETUP, Stop};
use crate::{cache, machine};

/// Resource limits for each process of a build tool, for submissions in languages other than Rust.
pub const TOOL_LIMITS: Limits = Limits {
    address_bytes: Some(16 << 30),
    processes: Some(1000),
    file_bytes: Some(1 << 30),
    open_files: Some(1024),
    cpu_s: Some(600),
};

/// A callback that selects the suites to run from a catalogue and returns their IDs. If a Go
/// submission covers a whole course, only the labs of the selected suites are built.
pub type Wanted<'a> = &'a dyn Fn(&Catalogue) -> Vec<String>;

/// Describes the runs that a submission must be built for.
#[derive(Clone, Copy)]
pub struct Needs<'a> {
    /// Callback that selects the suites that will be run.
    pub suites: Wanted<'a>,
    /// The process isolation of the runs. Isolated runs and runs in one process need different
    /// programs.
    pub isolation: Isolation,
}

impl Needs<'_> {
    /// Creates a value that requests all suites, with the given `isolation`.
    pub fn all(isolation: Isolation) -> Self {
        Self { suites: &all, isolation }
    }
}

/// Returns the IDs of all suites in `catalogue`.
pub(crate) fn all(catalogue: &Catalogue) -> Vec<String> {
    catalogue.suites.iter().map(|suite| suite.id.clone()).collect()
}

/// A built submission, together with its judge and its list of tests.
#[derive(Debug)]
pub struct Harness {
    /// The program that executes the test runs of the submission.
    pub program: Program,
    /// Additional harnesses, each of which runs its own subset of the tests. A Go submission has
    /// one for each lab if it covers a whole course, and one for running scenarios.
    pub parts: Vec<Harness>,
    /// The executable files and the temporary folder that runs are started from. They are deleted
    /// when the harness is dropped.
    pub files: (Vec<PlacedProgram>, Option<TempDir>),
    /// The sandbox in which the processes of the harness run.
    pub sandbox: Sandbox,
    /// The process isolation of the runs, or `None` if the backend offers no choice.
    pub isolation: Option<Isolation>,
    /// Whether the servers may share state, such as a static variable, if they run in one process.
    /// The isolation `auto` then isolates the first run of each test.
    pub may_share_state: bool,
    /// The suites and tests for the submission.
    pub catalogue: Catalogue,
    /// A hash of the course's own labs, scenarios and limits, or `None` if the course defines none.
    pub course: Option<String>,
    /// Notes about the inputs of the build, which are included in reports.
    pub notes: Vec<Note>,
    /// The environment variables that a Go submission reads by name.
    pub read_variables: Vec<String>,
    /// Notes that list the submission's or the course's tests that are not in the catalogue.
    pub ungraded_test_notes: Vec<String>,
    /// Build errors of individual labs, for a Go submission that covers a whole course and builds
    /// only in part. The tests of these labs fail.
    pub unbuilt: Vec<Stop>,
    /// Wall-clock time that was spent on building the toolkit. It is not counted as build time of
    /// the submission.
    pub toolkit_time: Duration,
}

impl Harness {
    /// Creates a harness that runs the tests in `catalogue` with `program`. The harness takes
    /// ownership of `files`, from which the program is started.
    pub fn new(
        program: Program,
        files: (Vec<PlacedProgram>, Option<TempDir>),
        sandbox: &Sandbox,
        catalogue: Catalogue,
    ) -> Self {
        Self {
            program,
            parts: Vec::new(),
            files,
            sandbox: sandbox.clone(),
            isolation: None,
            may_share_state: true,
            catalogue,
            course: None,
            notes: Vec::new(),
            read_variables: Vec::new(),
            ungraded_test_notes: Vec::new(),
            unbuilt: Vec::new(),
            toolkit_time: Duration::ZERO,
        }
    }

    /// Returns the isolation of the runs, but `none` instead of `auto` if no run on the simulated
    /// clock needs to be isolated.
    pub fn simulated_isolation(&self) -> Option<Isolation> {
        match self.isolation {
            Some(Isolation::Auto) if !self.may_share_state => Some(Isolation::None),
            isolation => isolation,
        }
    }

    /// Returns whether the submission's servers can run without access to the system clocks.
    /// Returns `false` for servers in languages other than Rust. Also returns `false` if the
    /// submission shares a process with its tests, as labs in Go do.
    pub fn can_do_without_clocks(&self) -> bool {
        let Program { command, judge, .. } = &self.program;
        command.is_none()
            && self.simulated_isolation() != Some(Isolation::None)
            && judge.as_ref().is_none_or(|judge| judge.confines_itself)
    }

    /// Returns whether the submission may contain code that runs before `main`.
    pub fn may_run_before_main(&self) -> bool {
        self.program.judge.as_ref().is_some_and(|judge| judge.anew)
    }

    /// Returns the command that benchmarks the runtime with this submission. The caller can append
    /// more arguments.
    pub fn bench(&self) -> Command {
        let Program { path, judge, linked_judge: joined, .. } = &self.program;
        let judge = joined.as_ref().or(judge.as_ref().map(|judge| &judge.path));
        let mut command = Command::new(judge.unwrap_or(path));
        command.arg("bench").arg("--node").arg(path);
        command
    }

    /// Enables the determinism check for JSON-lines servers. After each run on the simulated clock,
    /// every server receives all of its events a second time and must give the same responses.
    /// Grades and replays rely on this determinism.
    #[must_use]
    pub fn checking_determinism(mut self) -> Self {
        if let Some(command) = &mut self.program.command {
            command.check_determinism = true;
        }
        self
    }

    /// Adds the program of `linked` for runs in one process. `linked` must have been built from the
    /// same submission.
    #[must_use]
    pub fn with_single_process_program(mut self, linked: Self) -> Self {
        self.program.linked_judge = linked.program.linked_judge;
        self.files.0.extend(linked.files.0);
        self
    }

    /// Returns the program that executes the test runs of the submission.
    pub fn program(&self) -> Program {
        self.program.clone()
    }

    /// Returns the program for each test that one of the `parts` runs, keyed by test ID. The main
    /// program runs all other tests.
    pub fn programs(&self) -> BTreeMap<String, Program> {
        let programs_of_part = |part: &Self| {
            let tests = part.catalogue.suites.iter().flat_map(|suite| &suite.tests);
            tests.map(|test| (test.id.clone(), part.program())).collect::<Vec<_>>()
        };
        self.parts.iter().flat_map(programs_of_part).collect()
    }
}

/// Makes this process adopt each descendant that loses its parent from now on, such as a process
/// that a submission leaves running. Compiler servers that were started earlier are not adopted,
/// because they should keep running.
pub fn adopt_orphans() {
    let _ = children::adopt_orphans();
}

/// Makes `program` available at a path from which sandboxed runs can execute it. A cached
/// program is checked for damage whenever a run fails.
pub fn place(program: &Path, sandbox: &Sandbox) -> Result<PlacedProgram> {
    let guard = cache::track_program(program);
    sandbox.place(program).map(|placed| placed.with_guard(guard)).map_err(|error| {
        let program = program.display();
        machine::fault(
            format_args!(
                "cannot copy the program `{program}` to a folder where the sandbox's user can run \
                 it"
            ),
            error,
        )
    })
}

/// Creates a request for a single run of `test` that is not part of a session.
pub fn request(test: &str) -> Result<Request> {
    let nonce = runner::secret::nonce().map_err(|error| {
        Stop::new(SETUP, format!("cannot generate a random token for the test run: {error}"))
    })?;
    Ok(Request::new(test, 0, nonce))
}
