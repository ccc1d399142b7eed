//! Builds a Go package into a test binary, with the package's tests or the course's tests. Also
//! builds the judge that runs this binary.
//!
//! ```text
//! package ─► lab ─► inspection ─► refusals? ─► stage ─► fetch ─► compile ─► layout
//! ```
//!
//! | module | purpose |
//! | --- | --- |
//! | `toolchain` | finds the Go toolchain |
//! | `versions` | lists the supported Go versions |
//! | `install` | downloads a supported Go version |
//! | `servers` | selects the Go toolchain for servers that speak JSON lines |
//! | `lab` | defines `Lab`, which contains all input files of a build |
//! | `reader` | reads a `Lab`, and chooses between course files and submitted files |
//! | `module` | parses and rewrites `go.mod` |
//! | `imports` | converts between import paths and folders |
//! | `base_folder` | maps a lab's folders to import paths and to paths in a run |
//! | `data` | collects the data files that tests read |
//! | `inspection`, `inspector/` | find tests and servers with Go's parser, and compute the edits |
//! | `refusals` | finds forbidden code in a submission |
//! | `suites` | groups tests into suites by their names |
//! | `multi_lab` | combines several labs of a course into one catalogue |
//! | `course_check` | validates a course's files without a submission |
//! | `fingerprint` | identifies the files and settings that a stored result depends on |
//! | `carried` | collects the files that an offline autograder needs |
//! | `script`, `shell/` | generate Go tests from a test script, and interpret bash |
//! | `stage` | writes the instrumented sources to a build folder |
//! | `raft_interface` | describes the interface of a course's Raft |
//! | `player` | builds the test binary that runs scenarios on a Raft |
//! | `dependencies` | instruments the loops in copies of third-party modules |
//! | `fetch` | downloads third-party modules |
//! | `compile` | compiles the test binary, programs and plugins |
//! | `test_list` | compares the listed tests with the tests that `go test` compiles |
//! | `layout` | makes the built files accessible to runs |
//! | `network` | decides whether runs get network access |
//! | `command` | runs `go` in the sandbox |
//! | `library` | precompiles Go's standard library |
//! | `errors` | parses compiler errors |
//! | `hidden_tests` | removes hidden tests from compiler errors |
//! | `cgo` | finds packages that need cgo |
//! | `runtime` | patches Go's runtime, so that the seed determines a run |
//! | `judge` | builds the judge and the inspector |
//! | `sample` | checks the machine with a known-good lab |
//! | `judge/` | the judge's Go code, which runs a test in a subprocess and decides the verdict |

/// Includes a file as a string. The path is relative to `grader/go`.
macro_rules! go_source {
    ($path:literal) => {
        include_str!(concat!("../../", $path))
    };
}

mod base_folder;
pub mod carried;
mod cgo;
mod command;
mod compile;
mod course_check;
mod data;
mod dependencies;
mod errors;
mod fetch;
mod fingerprint;
mod hidden_tests;
mod imports;
mod inspection;
pub mod install;
mod judge;
mod lab;
mod layout;
pub mod library;
mod module;
mod multi_lab;
pub mod network;
mod player;
mod raft_interface;
mod reader;
mod refusals;
mod runtime;
mod sample;
mod script;
pub mod servers;
mod stage;
mod suites;
mod test_list;
pub mod toolchain;
mod versions;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fmt::Write;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::time::{Duration, Instant};

use protocol::Catalogue;
use regex_lite::Regex;
use reports::remarks::{Note, Subject};
use runner::Program;
use tempfile::TempDir;

use crate::cache;
use crate::diagnosis::CompileError;
use crate::exit::{Defect, NO_TESTS, Result, Stop};
use crate::harness::{Harness, Wanted, adopt_orphans};
use crate::machine;
use crate::plan::package::GoPackage;
use crate::refusal::refused;
use crate::settings::{Base, GoClock};
use crate::signals::Interrupt;
use crate::terminal::Activity;
pub(crate) use fingerprint::is_rejected;
pub use fingerprint::{hash, hash_as_version_1_1};
use lab::Lab;
use network::NetworkAccess;
use runtime::PatchedRuntime;
use toolchain::Toolchain;

/// Minimum limit on open files that a run needs. The patched Go runtime uses the file descriptors
/// just below this number.
const MIN_OPEN_FILES: u64 = 1024;

/// Builds Go packages. It contains the toolchain and the settings that all builds share.
pub struct GoBuilder<'a> {
    toolchain: Toolchain,
    /// The patched Go runtime for submissions, or `None` if they use the unmodified runtime.
    patched_runtime: Option<PatchedRuntime>,
    /// Whether submissions are built with the race detector.
    detects_races: bool,
    /// The folder for all build output and caches.
    target_folder: PathBuf,
    /// The Go settings and the sandbox for builds.
    base: Base,
    /// Reports whether a signal has interrupted the command.
    interrupt: &'a Interrupt,
    /// Whether to show build progress in the terminal. Executables are cached only if this is set.
    shows_progress: bool,
    /// The course packages that have already passed [`check_course`](Self::check_course).
    checked_packages: Mutex<Vec<PathBuf>>,
    /// Patterns that match the IDs of hidden tests. Compiler errors must not quote these tests.
    hidden_tests: Vec<Regex>,
}

/// The note that is added to reports if the race detector is enabled.
const RACE_DETECTOR_NOTE: &str = "the tests were built with Go's race detector, so simulated runs \
    use the `synctest` clock. The same seed may give different runs";

impl<'a> GoBuilder<'a> {
    /// Creates a builder for the Go toolchain that the settings in `base` select. The race detector
    /// is enabled if `race` is true or the settings enable it.
    ///
    /// # Errors
    /// Fails if there is no Go toolchain, or if the toolchain does not support the requested clock.
    pub fn new(
        base: Base,
        race: bool,
        interrupt: &'a Interrupt,
        shows_progress: bool,
    ) -> Result<Self> {
        let toolchain = Toolchain::find(base.settings.toolchain.as_deref())?;
        let detects_races = race || base.settings.race;
        // Use the `synctest` clock with the race detector. The seeded runtime cannot make the
        // detector's threads and memory deterministic.
        let clock = if detects_races { Some(GoClock::Synctest) } else { base.settings.clock };
        let patched_runtime = PatchedRuntime::for_toolchain(&toolchain, clock)?;
        let target_folder = base.target.clone();
        let checked_packages = Mutex::default();
        Ok(Self {
            toolchain,
            patched_runtime,
            detects_races,
            target_folder,
            base,
            interrupt,
            shows_progress,
            checked_packages,
            hidden_tests: Vec::new(),
        })
    }

    /// Returns a builder whose compiler errors do not quote any test whose ID matches a pattern in
    /// `hidden_tests`.
    #[must_use]
    pub fn hiding(self, hidden_tests: Vec<Regex>) -> Self {
        Self { hidden_tests, ..self }
    }

    /// Builds the test binary of `package` and the judge. If `package` consists of several labs,
    /// builds only the labs that have a suite in `wanted`.
    pub fn harness(&self, package: &GoPackage, wanted: Wanted<'_>) -> Result<Harness> {
        if !package.labs.is_empty() {
            return self.build_multi_lab_harness(package, wanted);
        }
        let lab = Lab::read(package).map_err(|error| unreadable_error(&package.folder, &error))?;
        // Fail before the judge is built, which takes a minute the first time.
        if !lab.files.keys().any(|file| lab.is_package_test_file(file)) {
            return Err(no_tests_error(package, no_tests_message(&package.folder)));
        }
        let toolkit_time = self.prepare_tools(&package.folder)?;
        let lab = self.inspect_lab(lab, false)?;
        let catalogue = self.catalogue(&lab)?;
        let harness = self.build_lab_harness(lab, package, catalogue)?;
        Ok(Harness {
            ungraded_test_notes: package.ungraded_test_notes(),
            toolkit_time: toolkit_time + harness.toolkit_time,
            ..harness
        })
    }

    /// Builds the judge and the inspector unless they are cached, and returns the time that this
    /// took. The progress line shows the name of `folder`.
    fn prepare_tools(&self, folder: &Path) -> Result<Duration> {
        let start = Instant::now();
        let name = folder.file_name().unwrap_or_default().to_string_lossy();
        self.ensure_judge(&mut self.start_activity(&name, ""))?;
        Ok(start.elapsed())
    }

    /// Reads and inspects the lab of `package`.
    fn read_lab(&self, package: &GoPackage) -> Result<Lab> {
        let lab = Lab::read(package).map_err(|error| unreadable_error(&package.folder, &error))?;
        self.inspect_lab(lab, false)
    }

    /// Starts a progress line that says "building `name`", followed by `purpose`. The line is
    /// invisible if progress output is disabled.
    fn start_activity(&self, name: &str, purpose: &str) -> Activity {
        if self.shows_progress {
            Activity::new(format!("building `{name}`{purpose}"))
        } else {
            Activity::unseen()
        }
    }

    /// Checks `lab` for forbidden code, and builds its harness. `lab` was read from `package` and
    /// inspected, and `catalogue` lists its tests.
    fn build_lab_harness(
        &self,
        mut lab: Lab,
        package: &GoPackage,
        catalogue: Catalogue,
    ) -> Result<Harness> {
        let folder = &package.folder;
        let name = folder.file_name().unwrap_or_default().to_string_lossy();
        // Allow unsafe code if the lab's tests are scripts, because a script does not run in the
        // submission's process.
        let allows_unsafe = self.base.allow_unsafe || !lab.script_tests.is_empty();
        let has_course = package.course.is_some();
        if !allows_unsafe && !has_course {
            lab.notes.extend(refusals::forbidden_code_warning(&lab));
        }
        let refusals = if !allows_unsafe && has_course {
            refusals::check_submission(&lab)
        } else {
            Vec::new()
        };
        if !refusals.is_empty() {
            return Err(
                refused(&name, folder, &refusals).with_remedy(refusals::ALLOW_UNSAFE_ADVICE)
            );
        }
        let assembly_refusals = refusals::check_assembly(&lab);
        if !assembly_refusals.is_empty() && !self.base.allow_unsafe {
            return Err(refused(&name, folder, &assembly_refusals));
        }
        if has_course && !allows_unsafe {
            let helper_refusals = refusals::check_test_helpers(&lab);
            if !helper_refusals.is_empty() {
                return Err(refused(&name, folder, &helper_refusals));
            }
        }
        let is_for_scenarios = lab.inspection.raft_interface.is_some();
        let mut activity =
            self.start_activity(&name, if is_for_scenarios { " for scenarios" } else { "" });
        let start = Instant::now();
        if let Some(course) = package.course.as_ref().filter(|_| lab.has_replaced_source) {
            self.check_course(course, &mut activity)?;
        }
        if catalogue.suites.is_empty() {
            return Err(no_tests_error(package, no_tests_message(folder)));
        }
        let judge = self.ensure_judge(&mut activity)?;
        let toolkit_time = start.elapsed();
        activity.at("compiling");
        let flags = &self.base.settings.flags;
        Ok(Harness {
            toolkit_time,
            ..self.assemble_harness(lab, folder, catalogue, flags, &judge)?
        })
    }

    /// Compiles `lab`, and combines its test binary with the judge into a `Harness`. `folder` is
    /// the folder of the lab's package, and `flags` are passed to the tests.
    fn assemble_harness(
        &self,
        lab: Lab,
        folder: &Path,
        catalogue: Catalogue,
        flags: &[String],
        judge: &Path,
    ) -> Result<Harness> {
        if self.patched_runtime.is_some() {
            machine::check_files(MIN_OPEN_FILES)?;
        }
        let network = NetworkAccess::for_lab(&lab, &self.base.sandbox)?;
        let stage = match self.build(&lab, folder, &catalogue, judge) {
            Err(stop) if stop.defect().is_some() => {
                let failure =
                    self.find_cgo_packages(&lab, judge)?.undetermined_failure(&stop).ok_or(stop)?;
                return Ok(Harness { catalogue, ..self.failing_harness(&failure, judge)? });
            }
            result => result?,
        };
        let cgo = self.find_cgo_packages(&lab, judge)?;
        adopt_orphans();
        let (program, placed_files) = self.lab_program(
            &lab,
            &catalogue,
            flags,
            cgo.needs_cgo_message(),
            (stage.path(), judge),
        )?;
        let version_note =
            runtime::untested_version_note(&self.toolchain, self.patched_runtime.is_some());
        let race_note = self.detects_races.then(|| RACE_DETECTOR_NOTE.to_owned());
        let session_note = |text: String| Note::new(&text, Subject::Session);
        let mut notes = Vec::from_iter(cgo.note().map(session_note));
        notes.extend(lab.unused_file_notes.iter().map(|text| Note::new(text, Subject::Files)));
        let other_notes = lab.notes.into_iter().chain(network.note).chain(version_note);
        notes.extend(other_notes.chain(race_note).map(session_note));
        let program = Program { network: network.is_allowed, ..program };
        let files = (placed_files, Some(stage));
        let harness = Harness::new(program, files, &self.base.sandbox, catalogue);
        Ok(Harness { notes, read_variables: lab.inspection.variables, ..harness })
    }

    /// Returns the time, in seconds, that it takes to recompile `package` after a source change.
    /// `number` is appended to each source file in a comment, so that each call compiles different
    /// sources.
    pub fn build_s(&self, package: &GoPackage, number: usize) -> Result<f64> {
        let package = package.labs.first().unwrap_or(package);
        let mut lab = Lab::read(package).map_err(Stop::usage)?;
        for file in lab.files.values_mut() {
            let _ = write!(file.text, "\n// {number}, {}\n", std::process::id());
        }
        let judge = self.ensure_judge(&mut Activity::unseen())?;
        let start = Instant::now();
        let lab = self.inspect_lab(lab, false)?;
        self.build(
            &lab,
            &package.folder,
            &multi_lab::lab_catalogue(&lab, &BTreeMap::new())?,
            &judge,
        )?;
        Ok(start.elapsed().as_secs_f64())
    }

    fn catalogue(&self, lab: &Lab) -> Result<Catalogue> {
        multi_lab::lab_catalogue(lab, &self.base.settings.suites)
    }

    /// Creates the folder that contains all built programs, and returns its path.
    fn programs_folder(&self) -> Result<PathBuf> {
        let folder = self.target_folder.join("programs");
        std::fs::create_dir_all(&folder).map_err(|error| self.build_folder_error(&error))?;
        Ok(folder)
    }

    /// Returns the path of the Go build cache that all packages share. Only Go's own tools write to
    /// this cache.
    fn shared_cache(&self) -> PathBuf {
        let folder = self.target_folder.join("go/build");
        cache::hold_until_exit(&folder);
        cache::track_go_cache(&folder);
        folder
    }

    /// Creates a temporary build folder inside the folder of built programs.
    fn create_stage(&self) -> Result<TempDir> {
        let stage = cache::temp_folder(&self.programs_folder()?, "building");
        stage.map_err(|error| self.build_folder_error(&error))
    }

    /// Returns the `go` arguments that build a program with the patched runtime, whose files are in
    /// `folder`. Returns no arguments if the patched runtime is not used.
    fn runtime_arguments(&self, folder: &Path, stage: &Path) -> Result<Vec<OsString>> {
        let Some(runtime) = &self.patched_runtime else { return Ok(Vec::new()) };
        let arguments = runtime.build_arguments(&self.toolchain, folder, stage);
        arguments.map(Vec::from).map_err(|error| self.build_folder_error(&error))
    }

    /// Converts an I/O error in the build folder to an error that blames the machine.
    fn build_folder_error(&self, error: &io::Error) -> Stop {
        cache::explain(machine::fault(
            format_args!("cannot use the build folder `{}`", self.target_folder.display()),
            error,
        ))
    }

    /// Compiles `lab`, and returns the temporary folder that contains its executables. Error
    /// messages refer to the package by `folder`.
    fn build(
        &self,
        lab: &Lab,
        folder: &Path,
        catalogue: &Catalogue,
        judge: &Path,
    ) -> Result<TempDir> {
        let stage = self.create_stage()?;
        let outcome = self.compile(lab, stage.path(), judge)?;
        if outcome.is_ok {
            return Ok(stage);
        }
        let newer_go_note = lab
            .go_mod
            .language_version()
            .and_then(|version| self.toolchain.newer_version_note(&version));
        if let Some(note) =
            newer_go_note.as_ref().filter(|_| errors::need_newer_go(&outcome.errors, lab))
        {
            return Err(machine::fault("the lab's modules need a newer Go version", note));
        }
        let lines = errors::normalize(&outcome.errors, lab.has_course);
        let diagnosis =
            errors::parse(&hidden_tests::redact(lines, lab, catalogue, &self.hidden_tests));
        let stop = build_error(folder, CompileError::Errors(diagnosis))
            .with_notes(&lab.unused_file_notes)
            .with_notes(&lab.notes);
        let stop = stop.with_notes(newer_go_note.as_slice());
        Err(Stop { on_files: lab.unused_file_notes.clone().into(), ..stop })
    }
}

fn no_tests_message(folder: &Path) -> String {
    format!(
        "there are no tests in `{}`. A test is a function like `TestName` in a `*_test.go` file, \
         or a script that runs `go build` and prints `--- NAME test: PASS`",
        folder.display()
    )
}

/// Returns the error for a `package` without tests. The error blames the submission only if the
/// submission's own tests are used.
fn no_tests_error(package: &GoPackage, message: String) -> Stop {
    let message = [vec![message], package.ungraded_test_notes()].concat().join(". Note: ");
    match package.course {
        Some(_) => Stop::new(NO_TESTS, message),
        None => Stop::of_submission(Defect::NoTests, message),
    }
}

/// Returns the build error for a submission in `folder` that cannot be read.
fn unreadable_error(folder: &Path, error: &anyhow::Error) -> Stop {
    build_error(folder, CompileError::Other(format!("{error:#}")))
}

/// Returns the error for a submission in `folder` that does not compile.
fn build_error(folder: &Path, compile_error: CompileError) -> Stop {
    let (reason, details) = compile_error.summary_and_errors();
    let mistakes = match compile_error {
        CompileError::Errors(diagnosis) => diagnosis.mistakes_in(folder),
        CompileError::Other(_) => Vec::new(),
    };
    let stop = Stop::unbuilt(format_args!("the Go package in `{}`", folder.display()), &reason);
    stop.with_details(details).with_mistakes(mistakes)
}
