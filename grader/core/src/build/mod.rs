//! From a submission to the program that runs its tests.
//!
//! | module | what |
//! | --- | --- |
//! | [`backends`] | the builder of each kind of submission |
//! | [`artifacts`] | the judge and the libraries, each built when it is first needed |
//! | [`packaged`] | the judge and the libraries that a prebuilt `grader` brings |
//! | [`compiler`] | the toolchain that builds libraries and submissions |
//! | [`prebuilt`] | the libraries that submissions are linked to, built once by `cargo` |
//! | [`features`] | the labs and libraries that are built of them |
//! | `extra_libraries` | libraries that a course adds to them |
//! | `course` | compiles a course's own labs and tests, and links a judge with them |
//! | `changes` | a course's scenarios and limits, applied to the suites |
//! | [`manifest`] | reads a submission's `Cargo.toml` |
//! | `allowed` | whether it may have a dependency, and what it can write instead |
//! | [`sources`] | the files of a submission that are taken |
//! | [`rust`] | builds the programs of a submission in Rust, and keeps them |
//! | `stage` | compiles and links one of them |
//! | `incremental` | keeps the compiler's work on a person's own package |
//! | `rustc` | one call of the compiler |
//! | [`rustdoc`] | the documentation of the toolkit's crates |
//! | `code` | references in compiled code, and where they were written |
//! | `locks` | locks in it that the runtime does not see |
//! | [`lock_rules`] | the labs that care about such locks |
//! | `cargo` | one call of cargo |
//! | `memo` | cargo's last answer, while it holds |
//! | `libraries` | the libraries that the compiler of a submission may read |
//! | [`exploration`] | the suite that explores |
//! | [`go`] | scenarios for a lab in Go |
//! | `style_check` | runs the toolchain's formatter and linter, for the suite `style` |
//! | `list` | asks a program for its suites and tests |
//! | [`servers`] | servers in other languages: builds them, and talks to one |
//! | `starts` | lets those in Python and Java start faster |
//! | [`trial`] | tries a known-good submission before a failure is blamed on a student |

mod allowed;
pub mod artifacts;
pub mod backends;
pub mod cargo;
mod changes;
mod code;
pub mod compiler;
mod course;
pub mod exploration;
mod extra_libraries;
pub mod features;
pub mod go;
mod incremental;
mod libraries;
mod list;
pub mod lock_rules;
mod locks;
pub mod manifest;
mod memo;
pub mod packaged;
pub mod prebuilt;
pub mod rust;
mod rustc;
pub mod rustdoc;
pub mod servers;
pub mod sources;
mod stage;
mod starts;
mod style_check;
pub mod trial;

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

pub use backend::harness::{Harness, Needs};
use backend::harness::{TOOL_LIMITS, adopt_orphans, place, request};
use backend::{cache, diagnosis};
use confine::Sandbox;
use protocol::{Catalogue, Isolation, SuiteInfo, harmless};
use reports::remarks::{Note, Subject};
use runner::{Judge, Program};
use serde_json::json;
use sha2::{Digest, Sha256};

use crate::exit::{Result, SETUP, Stop, USAGE};
use crate::package::{NoPackage, Package};
use crate::plan::command::Servers;
use crate::plan::select::Selection;
use crate::plan::submission::Source;
use crate::plan::{Base, embedded};
use crate::settings::BuildSettings;
use crate::signals::Interrupt;
use artifacts::Artifacts;
use backends::{Builder, Tools};
use features::Wanted;
use prebuilt::BuildFor;
use rust::{Programs, RustBuilder};
use servers::Ready;

/// The harness of the executable `program`, which is asked for its suites.
fn given(program: &Path, sandbox: &Sandbox, interrupt: &Interrupt) -> Result<Harness> {
    let placed = place(program, sandbox)?;
    adopt_orphans();
    let catalogue = with_exploration(list::ask(placed.path(), sandbox, interrupt)?);
    let sources = catalogue.sources.clone();
    let program = Program { sources, ..Program::confined(placed.path(), sandbox) };
    Ok(Harness::new(program, (vec![placed], None), sandbox, catalogue))
}

/// Applies the course's scenarios and limits to `harness`.
fn changed(mut harness: Harness, settings: &BuildSettings) -> Result<Harness> {
    harness.program.adjustments = Arc::new(changes::apply(&mut harness.catalogue, settings)?);
    harness.course = course_terms(settings)?;
    Ok(harness)
}

/// All that the runs of `harness` are made with, by name: the same on every machine that has it.
pub(crate) fn made_with(harness: &Harness, source: &Source) -> BTreeMap<String, String> {
    let made_with =
        [("the submission's content", digest(Ok(source))), ("the toolkit", embedded::name())];
    let shared = harness.isolation.filter(|it| *it != Isolation::Full);
    let all = made_with.into_iter().chain(shared.map(|it| ("--isolation", it.to_string())));
    let all = all.chain(harness.course.clone().map(|course| (COURSE, course)));
    all.map(|(name, content)| (name.to_owned(), content)).collect()
}

/// A hash of all that is taken of the submission `source`, or of the reason why there is none.
pub fn digest(source: Result<&Source, &NoPackage>) -> String {
    digest_by(|hash| match source {
        Ok(source) => source.hash(hash),
        Err(NoPackage(why)) => backend::interface::add(hash, why),
    })
}

/// The digest of all that `fill` adds to a hash.
pub fn digest_by(fill: impl FnOnce(&mut Sha256)) -> String {
    let mut hash = Sha256::new();
    fill(&mut hash);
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
    for (id, change) in settings.changes.iter().filter(|(_, change)| !change.is_own) {
        let limits: Vec<_> = change.limits.iter().map(|(name, amount)| (name, amount.0)).collect();
        let scenario = change.scenario.as_ref().map(ToString::to_string);
        hash.update(json!([id, scenario, change.description, limits]).to_string());
    }
    Ok(settings.has_course().then(|| cache::short_name(hash)))
}

/// Adds the suite that explores, whose scenarios the grader itself draws.
fn with_exploration(mut catalogue: Catalogue) -> Catalogue {
    catalogue.suites.push(exploration::suite(&catalogue));
    catalogue
}

/// Builds the submission, unless a harness is given, and asks it for its tests. If that fails in a
/// way that points at the machine, a [trial] decides who is to blame.
pub fn harness(source: &Source, base: &Base, interrupt: &Interrupt) -> Result<Harness> {
    let all = Selection::default();
    harness_with(source, Needs::all(Isolation::Full), &all, base, interrupt, |_| true)
}

/// Like [`harness`], for the runs that `needs` names, and with the suites of all labs.
pub fn harness_for(
    source: &Source,
    needs: Needs<'_>,
    base: &Base,
    interrupt: &Interrupt,
) -> Result<Harness> {
    build_or_blame(Tools::new(base, interrupt), source, needs)
}

/// Like [`harness_for`], but builds only the labs of `source`, if their catalogue `is_enough` for
/// the command. Of the reference solutions, it builds those that `selection` names.
pub fn harness_with(
    source: &Source,
    needs: Needs<'_>,
    selection: &Selection,
    base: &Base,
    interrupt: &Interrupt,
    is_enough: impl Fn(&Catalogue) -> bool,
) -> Result<Harness> {
    let settings = &base.settings.build;
    let built = match source.package() {
        Some(package) if is_reference(package, base)? => {
            let labs = selection.labs().filter(|_| !settings.has_course());
            labs.map(|labs| reference(Some(&features::of_labs(&labs)), needs, base, interrupt))
        }
        _ => features::wanted(source, settings).map(|wanted| {
            with_builder(BuildFor::One(&wanted), base, interrupt, |builder| {
                let shared = Some(&Builder::Rust(RustBuilder { ..*builder }));
                build_or_blame(Tools { base, interrupt, shared }, source, needs)
            })
        }),
    };
    match built {
        Some(Ok(harness)) if is_enough(&harness.catalogue) => Ok(harness),
        // With that code, the course's settings may have named another lab's suite.
        Some(Err(stop)) if stop.code != USAGE => Err(stop),
        _ => harness_for(source, needs, base, interrupt),
    }
}

/// Builds the reference solutions with at least the features `wanted`, or else of all labs.
fn reference(
    wanted: Option<&Wanted>,
    needs: Needs<'_>,
    base: &Base,
    interrupt: &Interrupt,
) -> Result<Harness> {
    with_builder(BuildFor::Reference(wanted), base, interrupt, |builder| {
        builder.hosted(&builder.reference(needs.isolation)?, needs.isolation)
    })
}

/// Lets `check` refuse a mistyped name before the Rust package `source` is built. That is possible
/// where the judge is packaged.
pub fn check_names(
    source: &Source,
    base: &Base,
    interrupt: &Interrupt,
    check: impl FnOnce(&Catalogue) -> Result<()>,
) -> Result<()> {
    if source.package().is_none() {
        return Ok(());
    }
    with_builder(BuildFor::Submissions(&[]), base, interrupt, |builder| {
        if builder.artifacts.is_packaged() { check(&builder.suites()?) } else { Ok(()) }
    })
}

/// Whether the suites should be built now that isolated runs would lose the time `lost` without
/// them.
pub fn suites_pay_after(lost: Duration, base: &Base, interrupt: &Interrupt) -> Result<bool> {
    with_builder(BuildFor::Submissions(&[]), base, interrupt, |builder| {
        builder.artifacts.suites_pay_after(lost)
    })
}

fn build_or_blame(tools: Tools<'_>, source: &Source, needs: Needs<'_>) -> Result<Harness> {
    tools.build(source, needs).map_err(|stop| {
        if !trial::is_suspect(&stop, source) {
            return stop;
        }
        trial::blame(stop, |output| tools.trial(source, output))
    })
}

/// Like [`harness_for`], where a failure would cost points: then the [trial] is always made.
pub fn harness_for_points(
    source: &Source,
    needs: Needs<'_>,
    base: &Base,
    interrupt: &Interrupt,
) -> Result<Harness> {
    for_points(&Tools::new(base, interrupt), source, needs)
}

/// Builds a submission. A failure is blamed on it only if it repeats, and the machine passes the
/// [trial].
pub fn for_points(tools: &Tools<'_>, source: &Source, needs: Needs<'_>) -> Result<Harness> {
    let first = match tools.build(source, needs) {
        Err(stop) => stop,
        built => return built,
    };
    let is_own = first.defect().is_some();
    // The trial comes between the builds, so that one shortage cannot hit both and miss the trial.
    let blamed = trial::blame(first, |output| tools.trial(source, output));
    if !is_own {
        return Err(blamed);
    }
    tools.build(source, needs).map_err(|again| {
        if again.defect().is_some() && blamed.defect().is_none() { blamed } else { again }
    })
}

/// Whether these are the toolkit's own solutions.
pub fn is_reference(package: &Package, base: &Base) -> Result<bool> {
    Ok(base.toolkit()?.reference().as_ref() == Some(&package.path))
}

/// Checks the style of a submission.
pub fn look(package: &Package, base: &Base, interrupt: &Interrupt) -> Result<style::Findings> {
    let wanted = features::wanted(&Source::Package(package.clone()), &base.settings.build);
    with_builder(BuildFor::One(&wanted.unwrap_or_default()), base, interrupt, |builder| {
        builder.look(package)
    })
}

/// Does `work` with a builder that shows its progress.
pub fn with_builder<T>(
    whose: BuildFor<'_>,
    base: &Base,
    interrupt: &Interrupt,
    work: impl FnOnce(&RustBuilder<'_>) -> Result<T>,
) -> Result<T> {
    let toolkit = base.toolkit()?;
    let artifacts = Artifacts::new(whose, &toolkit, &base.settings.build, interrupt);
    work(&RustBuilder { shows: true, ..RustBuilder::quiet(&artifacts, base) })
}

impl RustBuilder<'_> {
    /// The harness of a `program` that it has made, and of its judge.
    fn built(&self, program: &Path) -> Result<Harness> {
        let Self { sandbox, interrupt, artifacts, settings, .. } = self;
        let placed = place(program, sandbox)?;
        let judge = place(artifacts.judge()?, sandbox)?;
        adopt_orphans();
        let catalogue = list::ask_both(judge.path(), placed.path(), sandbox, interrupt)?;
        let catalogue = with_exploration(catalogue);
        changes::check_labs(&catalogue, settings)?;
        let locks = rust::locks_of(program)?;
        let (path, anew) = (judge.path().to_owned(), settings.may_run_before_main());
        let how = Some(Judge { path, locks, anew, obeys: true });
        let program = Program { judge: how, ..Program::confined(placed.path(), sandbox) };
        let harness = Harness::new(program, (vec![placed, judge], None), sandbox, catalogue);
        Ok(Harness { isolation: Some(Isolation::Full), toolkit_time: artifacts.time(), ..harness })
    }

    /// Creates the harness for a submission's `programs`, for runs with this isolation.
    fn hosted(&self, programs: &Programs, isolation: Isolation) -> Result<Harness> {
        let mut harness = self.built(&programs.node)?;
        if let Some(joined) = &programs.joined {
            let placed = place(joined, self.sandbox)?;
            harness.program.joined = Some(placed.path().to_owned());
            harness.files.0.push(placed);
        }
        changed(Harness { isolation: Some(isolation), ..harness }, self.settings)
    }

    /// The judge of `servers` that a command starts, and the suites that they implement.
    pub(crate) fn judge_of(&self, servers: &Servers) -> Result<Harness> {
        // Those of a whole class would fill a disk.
        let kept = self.shows.then(|| self.toolkit.target().join("grader/servers"));
        let Ready { command, reads, stage, notes } =
            servers::prepare(servers, kept.as_deref(), self)?;
        let placed = place(self.artifacts.judge()?, self.sandbox)?;
        adopt_orphans();
        let mut catalogue = list::alone(placed.path(), self.sandbox, self.interrupt)?;
        changes::check_labs(&catalogue, self.settings)?;
        for suite in &mut catalogue.suites {
            let is_named = servers.implements.iter().any(|kind| suite.tests_kind(kind));
            suite.implemented = suite.needs.is_none() || (is_named && servers::can_run(suite));
        }
        let style = style::suite::info(style::Rule::default_points);
        catalogue.suites.push(SuiteInfo { implemented: false, ..style });
        let name = servers.folder.file_name().unwrap_or(servers.folder.as_os_str());
        catalogue.submission = harmless::line(&name.to_string_lossy());
        let program = Program::confined(placed.path(), self.sandbox);
        // It has no code of the submission, so it needs no launcher.
        let (path, locks) = (program.path.clone(), protocol::Locks::default());
        let judge = Some(Judge { path, locks, anew: false, obeys: true });
        let program = Program { sources: reads, command: Some(command), judge, ..program };
        let mut harness = Harness {
            notes: servers::not_apart(self.sandbox).into_iter().chain(notes.clone()).collect(),
            subjects: notes.iter().map(|note| Note::new(note, Subject::Files)).collect(),
            toolkit_time: self.artifacts.time(),
            ..Harness::new(
                program,
                (vec![placed], stage),
                self.sandbox,
                with_exploration(catalogue),
            )
        };
        let greeting = servers::greet(&harness, servers, self);
        if !starts::shorten(&mut harness, servers, greeting.is_ok(), kept.as_deref(), self)? {
            greeting.map_err(|stop| servers::noted(stop, &notes))?;
        }
        changed(harness, self.settings)
    }

    /// The full ids of the tests in each of the course's crates, by the name of its package.
    pub fn tests_by_crate(&self) -> Result<BTreeMap<String, Vec<String>>> {
        if self.settings.labs.is_empty() {
            return Ok(BTreeMap::new());
        }
        course::tests_by_crate(self.artifacts.judge()?)
    }

    /// The suites that submissions are graded by.
    pub fn suites(&self) -> Result<Catalogue> {
        let judge = place(self.artifacts.judge()?, self.sandbox)?;
        let catalogue = list::alone(judge.path(), self.sandbox, self.interrupt)?;
        let mut catalogue = with_exploration(catalogue);
        changes::check_labs(&catalogue, self.settings)?;
        changes::apply(&mut catalogue, self.settings)?;
        catalogue.suites.push(style::suite::info(style::Rule::default_points));
        Ok(catalogue)
    }
}

/// Builds the command `mapreduce` and returns its executable.
pub fn mapreduce(base: &Base, interrupt: &Interrupt) -> Result<PathBuf> {
    let toolkit = base.toolkit()?;
    if !toolkit.package("mapreduce").is_dir() {
        let message = "only a clone of the toolkit has the command `mapreduce`; name one with \
                       --toolkit, or an executable with --mapreduce";
        return Err(Stop::new(SETUP, message));
    }
    cargo::build_command("mapreduce", &toolkit, interrupt)
}
