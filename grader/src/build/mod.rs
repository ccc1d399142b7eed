//! From a submission to the program that runs its tests.
//!
//! | module | what |
//! | --- | --- |
//! | [`prebuilt`] | the libraries that submissions are linked to, built once by `cargo` |
//! | `extra_libraries` | libraries that a course adds to them |
//! | `course` | compiles a course's own labs and tests, and links a judge with them |
//! | `changes` | a course's scenarios and limits, applied to the suites |
//! | [`manifest`] | reads a submission's `Cargo.toml` |
//! | [`sources`] | the files of a submission that are taken |
//! | [`rust`] | compiles a submission in Rust, links it, and keeps the program |
//! | `rustc` | one call of the compiler |
//! | `code` | references in compiled code, and where they were written |
//! | `locks` | locks in it that the runtime does not see, for the suite `weather` |
//! | `cargo` | one call of cargo |
//! | `memo` | cargo's last answer, while it holds |
//! | `diagnosis` | messages of the compiler |
//! | [`go`] | from a Go package to a program with its tests, and to what judges it |
//! | `libraries` | the libraries that the compiler of a submission may read |
//! | `cache` | folders that are kept while somebody uses them |
//! | [`exploration`] | the suite that explores |
//! | `style_check` | runs the toolchain's formatter and linter, for the suite `style` |
//! | `list` | asks a program for its suites and tests |
//! | [`servers`] | servers in other languages: builds them, and talks to one |
//! | [`trial`] | tries a known-good submission before a failure is blamed on a student |

mod cache;
pub(crate) mod cargo;
mod changes;
mod code;
mod course;
mod diagnosis;
pub(crate) mod exploration;
mod extra_libraries;
pub(crate) mod go;
mod libraries;
mod list;
mod locks;
pub(crate) mod manifest;
mod memo;
pub(crate) mod prebuilt;
pub(crate) mod rust;
mod rustc;
pub(crate) mod servers;
pub(crate) mod sources;
mod style_check;
pub(crate) mod trial;

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

use confine::{Limits, Placed, Sandbox, children};
use protocol::{Catalogue, Isolation, Request, SuiteInfo, harmless};
use runner::{Judge, Program};
use sha2::{Digest, Sha256};
use tempfile::TempDir;
use xxhash_rust::xxh3::xxh3_64;

use crate::exit::{Result, SETUP, Stop};
use crate::lab::RAFT;
use crate::machine;
use crate::package::{NoPackage, Package};
use crate::plan::command::Servers;
use crate::plan::submission::Source;
use crate::plan::{Base, embedded};
use crate::settings::BuildSettings;
use crate::signals::Interrupt;
use go::GoBuilder;
use prebuilt::{BuildFor, Prebuilt};
use rust::{Programs, RustBuilder};
use servers::Ready;
use sources::Sources;

/// Limits for each process of a tool that builds a submission in another language than Rust.
const TOOL_LIMITS: Limits = Limits {
    address_bytes: Some(16 << 30),
    processes: Some(1000),
    file_bytes: Some(1 << 30),
    open_files: Some(1024),
    cpu_s: Some(600),
};

/// Gives the ids of the suites of a catalogue that will be run. Of a whole course in Go, only their
/// labs are built.
pub(crate) type Wanted<'a> = &'a dyn Fn(&Catalogue) -> Vec<String>;

/// The runs that a submission is built for.
#[derive(Clone, Copy)]
pub(crate) struct Needs<'a> {
    /// Their suites.
    pub(crate) suites: Wanted<'a>,
    /// How they are hosted. Runs in one process need a second program.
    pub(crate) isolation: Isolation,
}

impl Needs<'_> {
    /// Runs of all suites, hosted so.
    pub(crate) fn all(isolation: Isolation) -> Self {
        Self { suites: &all, isolation }
    }
}

/// The ids of all suites.
pub(crate) fn all(catalogue: &Catalogue) -> Vec<String> {
    catalogue.suites.iter().map(|suite| suite.id.clone()).collect()
}

/// A submission that is built, and what judges it.
#[derive(Debug)]
pub(crate) struct Harness {
    /// The program that makes its runs.
    program: Program,
    /// The harnesses of a whole course's labs, which make the runs of their own tests.
    parts: Vec<Harness>,
    /// The files that this is started from. They are gone when it is dropped.
    files: (Vec<Placed>, Option<TempDir>),
    /// The sandbox that confines its processes.
    pub(crate) sandbox: Sandbox,
    /// How its runs are hosted; none where there is no choice.
    pub(crate) isolation: Option<Isolation>,
    /// The suites and tests for the submission.
    pub(crate) catalogue: Catalogue,
    /// A hash of the course's own labs, scenarios and limits, if it has any.
    course: Option<String>,
    /// Remarks on what it was built from, for reports.
    pub(crate) notes: Vec<String>,
    /// Why labs of a whole course in Go do not build, while others do. Their tests fail.
    pub(crate) unbuilt: Vec<Stop>,
    /// Wall time that went into building the toolkit first, which is not the submission's.
    pub(crate) toolkit_time: Duration,
}

impl Harness {
    /// Whether the submission's servers need no clock but the simulated one. Those in other
    /// languages do, and labs in Go share a process with their tests.
    pub(crate) fn can_do_without_clocks(&self) -> bool {
        let Program { command, judge, .. } = &self.program;
        command.is_none()
            && self.isolation != Some(Isolation::None)
            && judge.as_ref().is_none_or(|judge| judge.obeys)
    }

    /// Whether the submission may have code that runs before `main`.
    pub(crate) fn may_run_before_main(&self) -> bool {
        self.program.judge.as_ref().is_some_and(|judge| judge.anew)
    }

    /// That of the executable `program`, which is asked for its suites.
    fn of(program: &Path, sandbox: &Sandbox, interrupt: &Interrupt) -> Result<Self> {
        let placed = place(program, sandbox)?;
        adopt_orphans();
        let catalogue = with_exploration(list::ask(placed.path(), sandbox, interrupt)?);
        let sources = catalogue.sources.clone();
        Ok(Self {
            program: Program { sources, ..Program::confined(placed.path(), sandbox) },
            parts: Vec::new(),
            files: (vec![placed], None),
            sandbox: sandbox.clone(),
            isolation: None,
            catalogue,
            course: None,
            unbuilt: Vec::new(),
            notes: Vec::new(),
            toolkit_time: Duration::ZERO,
        })
    }

    /// That of `program`, which `builder` has made, and of its judge.
    fn built(program: &Path, builder: &RustBuilder<'_>) -> Result<Self> {
        let RustBuilder { sandbox, interrupt, prebuilt, .. } = builder;
        let placed = place(program, sandbox)?;
        let judge = place(&prebuilt.judge, sandbox)?;
        adopt_orphans();
        let catalogue = list::ask_both(judge.path(), placed.path(), sandbox, interrupt)?;
        let catalogue = with_exploration(catalogue);
        changes::check_labs(&catalogue, builder.settings)?;
        let locks = rust::locks_of(program).map_err(|error| {
            let program = program.display();
            machine::fault(format_args!("cannot read the files beside {program}"), error)
        })?;
        let path = judge.path().to_owned();
        let anew = builder.settings.may_run_before_main();
        let how = Some(Judge { path, locks, anew, obeys: true });
        Ok(Self {
            program: Program { judge: how, ..Program::confined(placed.path(), sandbox) },
            parts: Vec::new(),
            files: (vec![placed, judge], None),
            sandbox: (*sandbox).clone(),
            isolation: Some(Isolation::Full),
            catalogue,
            course: None,
            unbuilt: Vec::new(),
            notes: Vec::new(),
            toolkit_time: prebuilt.time,
        })
    }

    /// Creates the harness for a submission's `programs`, for runs with this isolation.
    fn hosted(
        programs: &Programs,
        isolation: Isolation,
        builder: &RustBuilder<'_>,
    ) -> Result<Self> {
        let mut harness = Self::built(&programs.node, builder)?;
        if let Some(joined) = &programs.joined {
            let placed = place(joined, builder.sandbox)?;
            harness.program.joined = Some(placed.path().to_owned());
            harness.files.0.push(placed);
        }
        Self { isolation: Some(isolation), ..harness }.changed(builder.settings)
    }

    /// Applies the course's scenarios and limits.
    fn changed(mut self, settings: &BuildSettings) -> Result<Self> {
        self.program.adjustments = Arc::new(changes::apply(&mut self.catalogue, settings)?);
        self.course = course_terms(settings)?;
        Ok(self)
    }

    /// Returns the command that measures the runtime with this submission: a program and its first
    /// arguments.
    pub(crate) fn bench(&self) -> Command {
        let Program { path, judge, .. } = &self.program;
        let mut command = Command::new(judge.as_ref().map_or(path, |judge| &judge.path));
        command.arg("bench").arg("--node").arg(path);
        command
    }

    /// All that its runs are made with, each under its name: the same on every machine that has it.
    pub(crate) fn made_with(&self, source: &Source) -> Result<BTreeMap<String, String>> {
        let submission = match source {
            Source::Package(_) | Source::Go(_) | Source::Command(_) => digest(Ok(source)),
            Source::Harness(_) => {
                let program = &self.program.path;
                let content = std::fs::read(program).map_err(|error| {
                    machine::fault(format_args!("cannot read {}", program.display()), error)
                })?;
                format!("{:016x}", xxh3_64(&content))
            }
        };
        let made_with =
            [("the submission's content", submission), ("the toolkit", embedded::name())];
        let shared = self.isolation.filter(|it| *it != Isolation::Full);
        let all = made_with.into_iter().chain(shared.map(|it| ("--isolation", it.to_string())));
        let all = all.chain(self.course.clone().map(|course| (COURSE, course)));
        Ok(all.map(|(name, content)| (name.to_owned(), content)).collect())
    }

    /// The same, where each server is told everything twice after each run, and must answer the
    /// same. Points depend on it, and so does a replay.
    pub(crate) fn checking_determinism(mut self) -> Self {
        if let Some(command) = &mut self.program.command {
            command.check_determinism = true;
        }
        self
    }

    /// Returns the program that makes its runs.
    pub(crate) fn program(&self) -> Program {
        self.program.clone()
    }

    /// Returns the programs that make the runs of some tests in its place, by the tests' ids.
    pub(crate) fn programs(&self) -> BTreeMap<String, Program> {
        let of = |part: &Self| {
            let tests = part.catalogue.suites.iter().flat_map(|suite| &suite.tests);
            tests.map(|test| (test.id.clone(), part.program())).collect::<Vec<_>>()
        };
        self.parts.iter().flat_map(of).collect()
    }
}

/// A hash of all that is taken of the submission `source`; or of why nothing is.
pub(crate) fn digest(source: Result<&Source, &NoPackage>) -> String {
    let mut hash = Sha256::new();
    let mut add = |text: &[u8]| {
        hash.update((text.len() as u64).to_le_bytes());
        hash.update(text);
    };
    match source {
        Err(NoPackage(why)) => add(why.as_bytes()),
        Ok(Source::Go(package)) => go::hash(package, &mut hash),
        Ok(Source::Command(servers)) => servers.content().iter().for_each(|part| add(part)),
        Ok(source) => match Sources::read(source.path()) {
            Err(refusals) => refusals.iter().for_each(|one| add(one.to_string().as_bytes())),
            Ok(sources) => {
                for (file, text) in &sources.files {
                    add(file.as_os_str().as_encoded_bytes());
                    add(text.as_bytes());
                }
                add(sources.rustfmt.unwrap_or_default().as_bytes());
            }
        },
    }
    let mut text = String::new();
    for byte in &hash.finalize()[..16] {
        // Writing to a string cannot fail.
        let _ = write!(text, "{byte:02x}");
    }
    text
}

/// The name under which results say which labs, scenarios and limits of its own a course had.
const COURSE: &str = "the course's own tests";

/// A hash of those, if it has any.
fn course_terms(settings: &BuildSettings) -> Result<Option<String>> {
    let mut hash = course::digest(&settings.labs)?;
    hash.update(format!("{:?}", settings.changes));
    Ok(settings.has_course().then(|| cache::short_name(hash)))
}

/// Adds the suite that explores, whose scenarios the grader itself draws.
fn with_exploration(mut catalogue: Catalogue) -> Catalogue {
    catalogue.suites.push(exploration::suite(&catalogue));
    catalogue
}

/// From here on, what a submission leaves behind comes to us. The compiler's own servers do not:
/// they are meant to stay.
fn adopt_orphans() {
    let _ = children::adopt_orphans();
}

/// Puts `program` where runs can start it.
fn place(program: &Path, sandbox: &Sandbox) -> Result<Placed> {
    sandbox.place(program).map_err(|error| {
        let program = program.display();
        machine::fault(
            format_args!("cannot copy {program} to a place where its user can run it"),
            error,
        )
    })
}

/// A request for one run of `test` outside of a session.
fn request(test: &str) -> Result<Request> {
    let nonce = runner::secret::nonce()
        .map_err(|error| Stop::new(SETUP, format!("cannot draw a nonce: {error}")))?;
    Ok(Request::new(test, 0, nonce))
}

/// Builds the submission, unless a harness is given, and asks it for its tests. If that fails in a
/// way that points at the machine, a [trial] decides who is to blame.
pub(crate) fn harness(source: &Source, base: &Base, interrupt: &Interrupt) -> Result<Harness> {
    harness_for(source, Needs::all(Isolation::Full), base, interrupt)
}

/// Like [`harness`], for the runs that `needs` names.
pub(crate) fn harness_for(
    source: &Source,
    needs: Needs<'_>,
    base: &Base,
    interrupt: &Interrupt,
) -> Result<Harness> {
    build(source, needs, base, interrupt).map_err(|stop| {
        if !trial::is_suspect(&stop, source) {
            return stop;
        }
        trial::blame(stop, |output| trial::of(source, output, base, interrupt))
    })
}

/// Like [`harness_for`], where a failure would cost points: then the [trial] is always made.
pub(crate) fn harness_for_points(
    source: &Source,
    needs: Needs<'_>,
    base: &Base,
    interrupt: &Interrupt,
) -> Result<Harness> {
    build(source, needs, base, interrupt)
        .map_err(|stop| trial::blame(stop, |output| trial::of(source, output, base, interrupt)))
}

fn build(source: &Source, needs: Needs<'_>, base: &Base, interrupt: &Interrupt) -> Result<Harness> {
    match source {
        Source::Harness(program) => {
            let isolation = Some(needs.isolation).filter(|it| *it != Isolation::Full);
            Harness { isolation, ..Harness::of(program, &base.sandbox, interrupt)? }
                .changed(&base.settings.build)
        }
        Source::Command(servers) => {
            with_builder(BuildFor::Submissions(&[]), base, interrupt, |builder| {
                builder.judge_of(servers)
            })
        }
        Source::Go(package) => {
            GoBuilder::new(base, package.race, interrupt, true)?.harness(package, needs.suites)
        }
        Source::Package(package) if is_reference(package, base)? => {
            with_builder(BuildFor::Reference, base, interrupt, |builder| {
                Harness::hosted(&builder.reference(needs.isolation)?, needs.isolation, builder)
            })
        }
        Source::Package(package) => {
            with_builder(BuildFor::Submissions(&[]), base, interrupt, |builder| {
                builder.harness(package, needs.isolation)
            })
        }
    }
}

/// Whether these are the toolkit's own solutions.
pub(crate) fn is_reference(package: &Package, base: &Base) -> Result<bool> {
    Ok(base.toolkit()?.reference().as_ref() == Some(&package.path))
}

/// Checks the style of a submission.
pub(crate) fn look(
    package: &Package,
    base: &Base,
    interrupt: &Interrupt,
) -> Result<style::Findings> {
    with_builder(BuildFor::Submissions(&[]), base, interrupt, |builder| builder.look(package))
}

/// Does something for which the suites must be built.
pub(crate) fn with_builder<T>(
    whose: BuildFor<'_>,
    base: &Base,
    interrupt: &Interrupt,
    work: impl FnOnce(&RustBuilder<'_>) -> Result<T>,
) -> Result<T> {
    let toolkit = base.toolkit()?;
    let settings = &base.settings.build;
    let prebuilt = Prebuilt::build(whose, &toolkit, settings, interrupt)?;
    let sandbox = &base.sandbox;
    work(&RustBuilder {
        toolkit: &toolkit,
        prebuilt: &prebuilt,
        sandbox,
        settings,
        interrupt,
        shows: true,
    })
}

impl RustBuilder<'_> {
    /// The submission in `package`, built, and its suites: those that run it, and the one that only
    /// reads its sources.
    pub(crate) fn harness(&self, package: &Package, isolation: Isolation) -> Result<Harness> {
        let mut harness = Harness::hosted(&self.programs(package, isolation)?, isolation, self)?;
        harness.catalogue.suites.push(style::suite::info(style::Rule::default_points));
        Ok(harness)
    }

    /// The judge of `servers` that a command starts, and the suites of Raft.
    pub(crate) fn judge_of(&self, servers: &Servers) -> Result<Harness> {
        // Those of a whole class would fill a disk.
        let kept = self.shows.then(|| self.toolkit.target().join("grader/servers"));
        let Ready { command, reads, stage } =
            servers::prepare(servers, kept.as_deref(), self.sandbox, self.interrupt)?;
        let placed = place(&self.prebuilt.judge, self.sandbox)?;
        adopt_orphans();
        let mut catalogue = list::alone(placed.path(), self.sandbox, self.interrupt)?;
        changes::check_labs(&catalogue, self.settings)?;
        for suite in &mut catalogue.suites {
            let is_named = servers.implements.iter().any(|kind| suite.tests_kind(kind));
            suite.implemented = suite.needs.is_none() || suite.tests_kind(RAFT) || is_named;
        }
        let style = style::suite::info(style::Rule::default_points);
        catalogue.suites.push(SuiteInfo { implemented: false, ..style });
        let name = servers.folder.file_name().unwrap_or(servers.folder.as_os_str());
        catalogue.submission = harmless::line(&name.to_string_lossy());
        let program = Program::confined(placed.path(), self.sandbox);
        let harness = Harness {
            program: Program { sources: reads, command: Some(command), ..program },
            parts: Vec::new(),
            files: (vec![placed], stage),
            sandbox: self.sandbox.clone(),
            isolation: None,
            catalogue: with_exploration(catalogue),
            course: None,
            unbuilt: Vec::new(),
            notes: servers::not_apart(self.sandbox).into_iter().collect(),
            toolkit_time: self.prebuilt.time,
        };
        servers::greet(&harness.program(), &servers.command, self.interrupt)?;
        harness.changed(self.settings)
    }

    /// The suites that submissions are graded by.
    pub(crate) fn suites(&self) -> Result<Catalogue> {
        let judge = place(&self.prebuilt.judge, self.sandbox)?;
        let catalogue = list::alone(judge.path(), self.sandbox, self.interrupt)?;
        let mut catalogue = with_exploration(catalogue);
        changes::check_labs(&catalogue, self.settings)?;
        changes::apply(&mut catalogue, self.settings)?;
        catalogue.suites.push(style::suite::info(style::Rule::default_points));
        Ok(catalogue)
    }
}

/// Builds the command `mapreduce` and returns its executable.
pub(crate) fn mapreduce(base: &Base, interrupt: &Interrupt) -> Result<PathBuf> {
    let toolkit = base.toolkit()?;
    if !toolkit.package("mapreduce").is_dir() {
        let message = "only a clone of the toolkit has the command `mapreduce`; name one with \
                       --toolkit, or an executable with --mapreduce";
        return Err(Stop::new(SETUP, message));
    }
    cargo::build_command("mapreduce", &toolkit, interrupt)
}
