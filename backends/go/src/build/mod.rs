//! From a Go package to a program with its own tests, or the course's, and to what judges it.
//!
//! ```text
//! package ─► lab ─► refusals? ─► stage ─► fetch ─► compile ─► layout
//! ```
//!
//! | module | what |
//! | --- | --- |
//! | `toolchain` | finds Go |
//! | `versions` | the versions that are supported |
//! | `install` | downloads one |
//! | `servers` | the Go that builds a server |
//! | `lab` | the files that a package is built from, the course's among them |
//! | `reader` | finds these files, and says which of two counts |
//! | `module` | its `go.mod` |
//! | `imports` | import paths, and the folders that they mean |
//! | `home` | the places of its folders in import paths and in a run |
//! | `data` | the files that its tests read |
//! | `variables` | the environment variables that it reads |
//! | `refusals` | what a submission may not have in it |
//! | `suites` | the suites, by the names of the tests |
//! | `labs` | a whole course: several labs in one catalogue |
//! | `carried` | what an autograder needs besides the course's folder |
//! | `script`, `shell/` | Go tests for a test script, and their interpreter of bash |
//! | `stage` | the sources as `go` gets them |
//! | `loops` | makes their loops count on the seeded clock |
//! | `spins` | finds the rounds of loops that change nothing |
//! | `shapes`, `hooks` | recognises servers, clients and the network, and has them recorded |
//! | `histories` | has a history recorded that is not linearizable |
//! | `raft_interface` | recognises the interface of a course's Raft |
//! | `player` | builds that Raft with the player of scenarios |
//! | `dependencies` | makes loops count in copies of other modules |
//! | `redirect` | makes the sources call our `runtime.Caller` and `log.Fatal` |
//! | `fetch` | downloads the modules that it needs |
//! | `compile` | builds its test binary, programs and plugins |
//! | `layout` | puts them where runs reach them |
//! | `network` | the network that its runs get |
//! | `command` | one call of `go` |
//! | `library` | Go's standard library, compiled once |
//! | `errors` | what it says of a package that does not build |
//! | `hidden` | takes hidden tests out of those errors |
//! | `cgo` | the packages that do not work without C |
//! | `runtime` | changes Go's runtime, so that a run follows from its seed |
//! | `judge` | the program that judges runs |
//! | `sample` | a known-good lab, with which the machine is tried |
//! | `harness/` | the part in Go: it judges a run, and runs the test in another process |

/// The text of a file in `backends/go`.
macro_rules! go_source {
    ($path:literal) => {
        include_str!(concat!("../../", $path))
    };
}

pub mod carried;
mod cgo;
mod command;
mod compile;
mod data;
mod dependencies;
mod errors;
mod fetch;
mod hidden;
mod histories;
mod home;
mod hooks;
mod imports;
pub mod install;
mod judge;
mod lab;
mod labs;
mod layout;
pub mod library;
mod loops;
mod module;
pub mod network;
mod player;
mod raft_interface;
mod reader;
mod redirect;
mod refusals;
mod runtime;
mod sample;
mod script;
pub mod servers;
mod shapes;
mod spins;
mod stage;
mod suites;
pub mod toolchain;
pub mod variables;
mod versions;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fmt::Write;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, Once, PoisonError};
use std::time::Instant;

use backend::work;
use protocol::Catalogue;
use regex_lite::Regex;
use reports::remarks::{Note, Subject};
use runner::Program;
use sha2::{Digest, Sha256};
use tempfile::TempDir;

use crate::cache::{prune, short_name};
use crate::diagnosis::CompileError;
use crate::exit::{Defect, NO_TESTS, Result, Stop};
use crate::harness::{Harness, Wanted, adopt_orphans};
use crate::machine;
use crate::plan::course::Course;
use crate::plan::package::GoPackage;
use crate::refusal::refused;
use crate::settings::Base;
use crate::settings::{Disputes, GoClock, Violations};
use crate::signals::Interrupt;
use crate::terminal::{self, Activity};
use lab::Lab;
use network::Network;
use runtime::Runtime;
use toolchain::Toolchain;

/// The patched runtime keeps its descriptors just below this number.
const OPEN_FILES: u64 = 1024;

/// All that is needed to build Go packages.
pub struct GoBuilder<'a> {
    /// The toolchain.
    toolchain: Toolchain,
    /// The runtime for submissions, where it is not the toolchain's own.
    runtime: Option<Runtime>,
    /// Whether submissions are built with the race detector.
    race: bool,
    /// Our folder for all that is made.
    target: PathBuf,
    /// Settings and sandbox.
    base: Base,
    /// When to stop.
    interrupt: &'a Interrupt,
    /// Whether to show what is being done.
    shows: bool,
    /// The packages in which [`check_course`](Self::check_course) has found nothing wrong.
    checked: Mutex<Vec<PathBuf>>,
    /// Patterns for the ids of the tests that no error may quote.
    hidden: Vec<Regex>,
}

/// A remark for reports.
const RACES: &str = "built with the race detector: the simulated clock is synctest, and a seed \
                     does not fix a run";

impl<'a> GoBuilder<'a> {
    /// One that builds with the toolchain that `base` means, and the race detector if `race` or the
    /// settings say so.
    ///
    /// # Errors
    /// When there is none, or not one for the clock that is wanted.
    pub fn new(base: Base, race: bool, interrupt: &'a Interrupt, shows: bool) -> Result<Self> {
        let toolchain = Toolchain::find(base.settings.toolchain.as_deref())?;
        let race = race || base.settings.race;
        // The detector has threads and a memory of its own, which follow from no seed.
        let clock = if race { Some(GoClock::Synctest) } else { base.settings.clock };
        let runtime = Runtime::of(&toolchain, clock)?;
        let target = base.target.clone();
        let checked = Mutex::default();
        Ok(Self {
            toolchain,
            runtime,
            race,
            target,
            base,
            interrupt,
            shows,
            checked,
            hidden: Vec::new(),
        })
    }

    /// Returns a builder whose errors quote no test with an id that matches one of `hidden`.
    #[doc(hidden)]
    #[must_use]
    pub fn hiding(self, hidden: Vec<Regex>) -> Self {
        Self { hidden, ..self }
    }

    /// The program of `package` with its tests, and the judge. Of a whole course, those of the labs
    /// with `wanted` suites.
    pub fn harness(&self, package: &GoPackage, wanted: Wanted<'_>) -> Result<Harness> {
        if !package.labs.is_empty() {
            return self.harness_of_labs(package, wanted);
        }
        let lab = Lab::read(package).map_err(|why| unreadable(&package.folder, &why))?;
        let catalogue = self.catalogue(&lab)?;
        let mut harness = self.harness_of(lab, package, catalogue)?;
        harness.notes.extend(package.remarks());
        Ok(harness)
    }

    /// The line that shows that `name` is being built, followed by a `purpose`.
    fn activity(&self, name: &str, purpose: &str) -> Activity {
        if self.shows {
            Activity::new(format!("building `{name}`{purpose}"))
        } else {
            Activity::unseen()
        }
    }

    /// The harness of a `lab` that was read from `package`, and whose tests are in `catalogue`.
    fn harness_of(
        &self,
        mut lab: Lab,
        package: &GoPackage,
        catalogue: Catalogue,
    ) -> Result<Harness> {
        let folder = &package.folder;
        let name = folder.file_name().unwrap_or_default().to_string_lossy();
        // A script's tests share no process with the submission.
        let is_free = self.base.allow_unsafe || !lab.scripted.is_empty();
        let has_course = package.course.is_some();
        if !is_free && !has_course {
            lab.notes.extend(refusals::warning(&lab));
        }
        let refusals = if !is_free && has_course { refusals::of(&lab) } else { Vec::new() };
        if !refusals.is_empty() {
            return Err(refused(&name, folder, &refusals).with_remedy(refusals::REMEDY));
        }
        let assembly = refusals::of_assembly(&lab);
        if !assembly.is_empty() && !self.base.allow_unsafe {
            return Err(refused(&name, folder, &assembly));
        }
        if let Some(interface) = lab.played.clone() {
            player::add(&mut lab, &interface);
        }
        let mut activity =
            self.activity(&name, if lab.played.is_some() { " for scenarios" } else { "" });
        let start = Instant::now();
        if let Some(course) = package.course.as_ref().filter(|_| lab.is_replaced) {
            self.check_course(course, &mut activity)?;
        }
        if catalogue.suites.is_empty() {
            let folder = folder.display();
            return Err(no_tests(
                package,
                format!(
                    "there are no tests in {folder}: a test is a function `TestName` in a file \
                 `name_test.go`, or a script with `go build` that prints `--- NAME test: PASS`"
                ),
            ));
        }
        let judge = self.judge(&mut activity)?;
        let toolkit_time = start.elapsed();
        activity.at("compiling");
        let flags = &self.base.settings.flags;
        Ok(Harness { toolkit_time, ..self.assemble(lab, folder, catalogue, flags, &judge)? })
    }

    /// Compiles `lab`, whose package lies in `folder` and whose tests get `flags`, and puts it
    /// together with the `judge`.
    fn assemble(
        &self,
        lab: Lab,
        folder: &Path,
        catalogue: Catalogue,
        flags: &[String],
        judge: &Path,
    ) -> Result<Harness> {
        if self.runtime.is_some() {
            machine::check_files(OPEN_FILES)?;
        }
        let network = Network::of(&lab, &self.base.sandbox)?;
        let stage = match self.build(&lab, folder, &catalogue, judge) {
            Err(stop) if stop.defect().is_some() => {
                let failure = self.cgo(&lab, judge)?.excuse(&stop).ok_or(stop)?;
                return Ok(Harness { catalogue, ..self.failing(&failure, judge)? });
            }
            built => built?,
        };
        let cgo = self.cgo(&lab, judge)?;
        adopt_orphans();
        let (program, placed) =
            self.program(&lab, &catalogue, flags, cgo.obstacle(), (stage.path(), judge))?;
        let untried = runtime::remark_on_untried(&self.toolchain, self.runtime.is_some());
        let notes = cgo.note().into_iter().chain(lab.notes).chain(network.note).chain(untried);
        let notes = notes.chain(self.race.then(|| RACES.to_owned())).collect();
        let program = Program { network: network.is_allowed, ..program };
        let files = (placed, Some(stage));
        let subjects = lab.on_files.iter().map(|note| Note::new(note, Subject::Files)).collect();
        Ok(Harness {
            notes,
            subjects,
            ..Harness::new(program, files, &self.base.sandbox, catalogue)
        })
    }

    /// Seconds to compile `package` after a change, which `number` makes another than the last.
    pub fn build_s(&self, package: &GoPackage, number: usize) -> Result<f64> {
        let package = package.labs.first().unwrap_or(package);
        let mut lab = Lab::read(package).map_err(Stop::usage)?;
        for file in lab.files.values_mut() {
            let _ = write!(file.text, "\n// {number}, {}\n", std::process::id());
        }
        let judge = self.judge(&mut Activity::unseen())?;
        let start = Instant::now();
        self.build(&lab, &package.folder, &labs::catalogue(&lab, &BTreeMap::new())?, &judge)?;
        Ok(start.elapsed().as_secs_f64())
    }

    /// The suites of the course's own tests. The staff gets a warning if Go is not a tested one,
    /// since they do not read each student's report.
    pub fn suites(&self, course: &Course) -> Result<Catalogue> {
        static WARNED: Once = Once::new();
        if let Some(remark) = runtime::remark_on_untried(&self.toolchain, self.runtime.is_some()) {
            WARNED.call_once(|| terminal::warn(&remark));
        }
        course.each().iter().try_for_each(|lab| self.check_course(lab, &mut Activity::unseen()))?;
        if course.labs.is_empty() {
            self.catalogue(&lab_of(course)?)
        } else {
            self.suites_of_labs(course)
        }
    }

    /// Refuses a course's files that make a whole package without a submission, as a handout does
    /// with its skeleton. They would count in place of what students have written. Warns about
    /// single files that seem to be left over from the skeleton.
    fn check_course(&self, course: &Course, activity: &mut Activity) -> Result<()> {
        let checked = || self.checked.lock().unwrap_or_else(PoisonError::into_inner);
        if checked().contains(&course.package) {
            return Ok(());
        }
        let lab = lab_of(course)?;
        let stage = self.stage()?;
        let judge = self.judge(activity)?;
        activity.at("compiling the course's tests");
        let mut answer = self.compile(&lab, stage.path(), &judge)?;
        answer.errors = errors::plain(&answer.errors, true);
        let found = errors::of_course(&answer.errors, &lab, course);
        if let Some(why) = found.or_else(|| lab.is_complete(&answer.errors, course)) {
            let folder = course.folder.display();
            return Err(Stop::usage(format!("the course's tests in {folder} {why}")));
        }
        if answer.is_ok || errors::are_of_a_skeleton(&answer.errors) {
            return Err(Stop::usage(format!(
                "the folder with the course's tests, {}, also has what students write, and that \
                 would replace their work; {}",
                course.folder.display(),
                course.remedy_for_skeleton(&course.package)
            )));
        }
        for file in course.skeletons().keys() {
            terminal::warn(&format!(
                "{} asks for code, but replaces each student's file of that name; if students \
                 write it, take it out of that folder",
                course.folder.join(file).display()
            ));
        }
        checked().push(course.package.clone());
        Ok(())
    }

    /// All that a result depends on besides submission, plan and seed, in words.
    pub fn terms(&self, course: &Course) -> Result<Vec<(&'static str, String)>> {
        let mut hash = Sha256::new();
        for one in course.each() {
            let lab = lab_of(&one)?;
            lab.hash_of(&lab.package, &mut hash);
            lab.programs.iter().for_each(|program| lab.hash_of(&program.package, &mut hash));
            lab.data.files.iter().for_each(|(path, bytes)| lab::add(&mut hash, path, bytes));
        }
        let settings = &self.base.settings;
        Ok(vec![
            ("sandbox", self.base.sandbox.mode().to_string()),
            ("build.allow-unsafe", self.base.allow_unsafe.to_string()),
            ("go.race", self.race.to_string()),
            ("go.flags", settings.flags.join(" ")),
            ("go.violations", (settings.violations == Violations::Fail).to_string()),
            ("go.disputes", (settings.disputes == Disputes::Simulated).to_string()),
            ("go.suites", format!("{:?}", settings.suites)),
            ("the simulated date", self.base.date.to_string()),
            ("compiler", self.toolchain.version.clone()),
            ("the judge", self.key()),
            ("the course's tests", short_name(hash)),
        ])
    }

    fn catalogue(&self, lab: &Lab) -> Result<Catalogue> {
        labs::catalogue(lab, &self.base.settings.suites)
    }

    /// The folder with all programs.
    fn programs(&self) -> Result<PathBuf> {
        let all = self.target.join("programs");
        std::fs::create_dir_all(&all).map_err(|error| self.failed(&error))?;
        Ok(all)
    }

    /// The build cache that all packages share. Only Go's own tools write to it.
    fn shared_cache(&self) -> PathBuf {
        self.target.join("go/build")
    }

    /// A new folder among them, in which something is built.
    fn stage(&self) -> Result<TempDir> {
        let all = self.programs()?;
        prune(&all);
        let stage = tempfile::Builder::new().prefix("building-").tempdir_in(&all);
        stage.map_err(|error| self.failed(&error))
    }

    /// The arguments of `go` with which a program gets the runtime for submissions, whose files are
    /// in `folder`.
    fn on_runtime(&self, folder: &Path, stage: &Path) -> Result<Vec<OsString>> {
        let Some(runtime) = &self.runtime else { return Ok(Vec::new()) };
        let arguments = runtime.arguments(&self.toolchain, folder, stage);
        arguments.map(Vec::from).map_err(|error| self.failed(&error))
    }

    /// The end of a command that cannot write where it builds.
    fn failed(&self, error: &io::Error) -> Stop {
        machine::fault(format_args!("cannot build in {}", self.target.display()), error)
    }

    /// Compiles `lab`, whose package lies in `folder`, and returns the folder with its executables.
    fn build(
        &self,
        lab: &Lab,
        folder: &Path,
        catalogue: &Catalogue,
        judge: &Path,
    ) -> Result<TempDir> {
        let stage = self.stage()?;
        let answer = self.compile(lab, stage.path(), judge)?;
        if answer.is_ok {
            return Ok(stage);
        }
        let newer = lab.settings.language().and_then(|it| self.toolchain.remark_on_newer(&it));
        if let Some(newer) = newer.as_ref().filter(|_| errors::need_newer_go(&answer.errors, lab)) {
            return Err(machine::fault("the lab's modules need a newer Go", newer));
        }
        let lines = errors::plain(&answer.errors, lab.has_course);
        let diagnosis = errors::read(&hidden::redact(lines, lab, catalogue, &self.hidden));
        let stop = does_not_build(folder, CompileError::Errors(diagnosis)).with_notes(&lab.notes);
        let stop = stop.with_notes(newer.as_slice());
        Err(Stop { on_files: lab.on_files.clone().into(), ..stop })
    }
}

/// The lab that has nothing but the course's files.
fn lab_of(course: &Course) -> Result<Lab> {
    let (folder, course) = (PathBuf::new(), Some(course.clone()));
    let nothing = GoPackage::new(folder, None, course);
    Lab::read(&nothing).map_err(Stop::usage)
}

/// Adds to `hash` all that is taken of the submission `package`; all its files if it is refused.
pub fn hash(package: &GoPackage, hash: &mut Sha256) {
    if !package.labs.is_empty() {
        return package.labs.iter().for_each(|lab| self::hash(lab, hash));
    }
    if let Ok(lab) = Lab::read(package) {
        return lab.hash(hash);
    }
    let folder = package.root.as_ref().unwrap_or(&package.folder);
    work::Files::read(folder, work::Rules::default()).add_to(hash);
}

/// Like [`hash`], as version 1.1 did it. Classes of that time know their submissions by it.
pub(crate) fn former_hash(package: &GoPackage, hash: &mut Sha256) {
    for package in package.labs.iter().chain(package.labs.is_empty().then_some(package)) {
        match Lab::read_as_before(package) {
            Ok(lab) => lab.hash(hash),
            Err(why) => hash.update(format!("{why:#}")),
        }
    }
}

/// The end of a command that finds no tests for `package`. That is the submission's fault only
/// where its own tests count.
fn no_tests(package: &GoPackage, message: String) -> Stop {
    let message = [vec![message], package.remarks()].concat().join("; ");
    match package.course {
        Some(_) => Stop::new(NO_TESTS, message),
        None => Stop::of_submission(Defect::NoTests, message),
    }
}

/// The end of a command whose submission in `folder` cannot be read.
fn unreadable(folder: &Path, why: &anyhow::Error) -> Stop {
    does_not_build(folder, CompileError::Other(format!("{why:#}")))
}

/// The end of a command whose submission does not compile.
fn does_not_build(folder: &Path, compile_error: CompileError) -> Stop {
    let (why, details) = compile_error.told();
    let mistakes = match compile_error {
        CompileError::Errors(diagnosis) => diagnosis.mistakes_in(folder),
        CompileError::Other(_) => Vec::new(),
    };
    let stop = Stop::unbuilt(format_args!("the Go package in {}", folder.display()), &why);
    stop.with_details(details).with_mistakes(mistakes)
}
