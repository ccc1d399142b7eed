//! What every backend makes of a submission: a program that makes its runs, and its tests.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use confine::{Limits, Placed, Sandbox, children};
use protocol::{Catalogue, Isolation, Request};
use reports::remarks::Note;
use runner::Program;
use tempfile::TempDir;

use crate::exit::{Result, SETUP, Stop};
use crate::machine;

/// Limits for each process of a tool that builds a submission in another language than Rust.
pub const TOOL_LIMITS: Limits = Limits {
    address_bytes: Some(16 << 30),
    processes: Some(1000),
    file_bytes: Some(1 << 30),
    open_files: Some(1024),
    cpu_s: Some(600),
};

/// Gives the ids of the suites of a catalogue that will be run. Of a whole course in Go, only their
/// labs are built.
pub type Wanted<'a> = &'a dyn Fn(&Catalogue) -> Vec<String>;

/// The runs that a submission is built for.
#[derive(Clone, Copy)]
pub struct Needs<'a> {
    /// Their suites.
    pub suites: Wanted<'a>,
    /// How they are hosted. Runs in one process need a second program.
    pub isolation: Isolation,
}

impl Needs<'_> {
    /// Runs of all suites, hosted so.
    pub fn all(isolation: Isolation) -> Self {
        Self { suites: &all, isolation }
    }
}

/// The ids of all suites.
pub fn all(catalogue: &Catalogue) -> Vec<String> {
    catalogue.suites.iter().map(|suite| suite.id.clone()).collect()
}

/// A submission that is built, and what judges it.
#[derive(Debug)]
pub struct Harness {
    /// The program that makes its runs.
    pub program: Program,
    /// The harnesses that make the runs of their own tests: those of a whole course's labs in Go,
    /// and the one that plays scenarios.
    pub parts: Vec<Harness>,
    /// The files that this is started from. They are gone when it is dropped.
    pub files: (Vec<Placed>, Option<TempDir>),
    /// The sandbox that confines its processes.
    pub sandbox: Sandbox,
    /// How its runs are hosted; none where there is no choice.
    pub isolation: Option<Isolation>,
    /// The suites and tests for the submission.
    pub catalogue: Catalogue,
    /// A hash of the course's own labs, scenarios and limits, if it has any.
    pub course: Option<String>,
    /// Remarks on what it was built from, for reports.
    pub notes: Vec<String>,
    /// The subjects of those remarks that are not about the session as a whole.
    pub subjects: Vec<Note>,
    /// Why labs of a whole course in Go do not build, while others do. Their tests fail.
    pub unbuilt: Vec<Stop>,
    /// Wall time that went into building the toolkit first, which is not the submission's.
    pub toolkit_time: Duration,
}

impl Harness {
    /// Creates the harness whose `program` is started from `files` and has the tests of
    /// `catalogue`.
    pub fn new(
        program: Program,
        files: (Vec<Placed>, Option<TempDir>),
        sandbox: &Sandbox,
        catalogue: Catalogue,
    ) -> Self {
        Self {
            program,
            parts: Vec::new(),
            files,
            sandbox: sandbox.clone(),
            isolation: None,
            catalogue,
            course: None,
            notes: Vec::new(),
            subjects: Vec::new(),
            unbuilt: Vec::new(),
            toolkit_time: Duration::ZERO,
        }
    }

    /// Whether the submission's servers need no clock but the simulated one. Those in other
    /// languages do, and labs in Go share a process with their tests.
    pub fn can_do_without_clocks(&self) -> bool {
        let Program { command, judge, .. } = &self.program;
        command.is_none()
            && self.isolation != Some(Isolation::None)
            && judge.as_ref().is_none_or(|judge| judge.obeys)
    }

    /// Whether the submission may have code that runs before `main`.
    pub fn may_run_before_main(&self) -> bool {
        self.program.judge.as_ref().is_some_and(|judge| judge.anew)
    }

    /// Returns the command that measures the runtime with this submission: a program and its first
    /// arguments.
    pub fn bench(&self) -> Command {
        let Program { path, judge, joined, .. } = &self.program;
        let judge = joined.as_ref().or(judge.as_ref().map(|judge| &judge.path));
        let mut command = Command::new(judge.unwrap_or(path));
        command.arg("bench").arg("--node").arg(path);
        command
    }

    /// The same, where each server is told everything twice after each run, and must answer the
    /// same. Points depend on it, and so does a replay.
    #[must_use]
    pub fn checking_determinism(mut self) -> Self {
        if let Some(command) = &mut self.program.command {
            command.check_determinism = true;
        }
        self
    }

    /// Returns the program that makes its runs.
    pub fn program(&self) -> Program {
        self.program.clone()
    }

    /// Returns the programs that make the runs of some tests in its place, by the tests' ids.
    pub fn programs(&self) -> BTreeMap<String, Program> {
        let of = |part: &Self| {
            let tests = part.catalogue.suites.iter().flat_map(|suite| &suite.tests);
            tests.map(|test| (test.id.clone(), part.program())).collect::<Vec<_>>()
        };
        self.parts.iter().flat_map(of).collect()
    }
}

/// From here on, what a submission leaves behind comes to us. The compiler's own servers do not:
/// they are meant to stay.
pub fn adopt_orphans() {
    let _ = children::adopt_orphans();
}

/// Puts `program` where runs can start it.
pub fn place(program: &Path, sandbox: &Sandbox) -> Result<Placed> {
    sandbox.place(program).map_err(|error| {
        let program = program.display();
        machine::fault(
            format_args!("cannot copy {program} to a place where its user can run it"),
            error,
        )
    })
}

/// A request for one run of `test` outside of a session.
pub fn request(test: &str) -> Result<Request> {
    let nonce = runner::secret::nonce()
        .map_err(|error| Stop::new(SETUP, format!("cannot draw a nonce: {error}")))?;
    Ok(Request::new(test, 0, nonce))
}
