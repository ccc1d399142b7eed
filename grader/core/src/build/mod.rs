//! Builds the harness, which is the program that runs a submission's tests.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`backends`] | selects the builder for each kind of submission |
//! | [`builder`] | holds the toolkit, the sandbox and the settings that a build needs |
//! | [`artifacts`] | builds the judge and the libraries on first use, once, with `cargo` |
//! | [`packaged`] | unpacks the judge and the libraries that ship with a prebuilt `grader` |
//! | [`compiler`] | finds the toolchain that builds libraries and submissions |
//! | [`prebuilt`] | describes the compiled libraries that submissions link to |
//! | `lock_file` | finds the compiled dependencies of a package in `Cargo.lock` |
//! | `names` | lists the names of the toolkit's packages |
//! | [`features`] | selects the labs and libraries to build |
//! | `extra_libraries` | handles the additional libraries that a course allows |
//! | `course` | compiles a course's own labs and tests, and links a judge with them |
//! | `changes` | applies a course's scenarios and limits to the suites |
//! | [`manifest`] | reads a submission's `Cargo.toml` |
//! | `allowed` | checks a submission's dependencies and suggests replacements |
//! | [`sources`] | collects the source files of a submission |
//! | [`rust`] | builds and caches the programs of a Rust submission |
//! | `stage` | compiles a Rust submission, and links its programs |
//! | `incremental` | caches incremental compilation data for the user's own package |
//! | `rustc` | runs the compiler |
//! | [`rustdoc`] | builds the documentation of the toolkit's crates |
//! | `code` | finds symbol references in compiled code, with their source locations |
//! | `locks` | finds locks in compiled code that the runtime cannot observe |
//! | [`lock_rules`] | specifies the labs for which such locks matter |
//! | `statics` | finds static variables in a compiled library |
//! | `cargo` | runs cargo |
//! | `cargo_memo` | caches the result of the last cargo build until its inputs change |
//! | `libraries` | lists the libraries that the compiler may read for a submission |
//! | [`exploration`] | defines the exploration suite |
//! | [`go`] | adds scenarios to a lab in Go |
//! | `style_check` | runs the toolchain's formatter and linter for the suite `style` |
//! | `list` | queries a program for its suites and tests |
//! | [`servers`] | copies and builds servers in other languages |
//! | [`conversation`] | exchanges sample messages with such a server, and checks that it responds |
//! | `starts` | speeds up the startup of Python and Java servers |
//! | [`trial`] | tries a known-good submission before a failure is blamed on a student |
//! | `test_setup` | collects the tests, limits and locks that `cargo test` needs |
//!
//! The build cache, which stores what these modules build, is the module [`grader_base::cache`].

mod allowed;
pub mod artifacts;
pub mod backends;
pub mod builder;
pub mod cargo;
mod cargo_memo;
mod changes;
mod code;
pub mod compiler;
pub mod conversation;
mod course;
pub mod exploration;
mod extra_libraries;
pub mod features;
pub mod go;
mod incremental;
mod libraries;
mod list;
mod lock_file;
pub mod lock_rules;
mod locks;
pub mod manifest;
mod names;
pub mod packaged;
pub mod prebuilt;
pub mod rust;
mod rustc;
pub mod rustdoc;
pub mod servers;
pub mod sources;
mod stage;
mod starts;
mod statics;
mod style_check;
mod test_setup;
pub mod trial;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use confine::{PlacedProgram, Sandbox};
pub use grader_base::harness::{Harness, Needs};
use grader_base::harness::{adopt_orphans, place};
use grader_base::{cache, diagnosis};
use protocol::{Catalogue, Isolation, Locks, SuiteInfo, harmless};
use reports::remarks::{Note, Subject};
use runner::{Judge, Program};
use serde_json::json;
use sha2::{Digest, Sha256};

use crate::embedded;
use crate::exit::{Result, SETUP, Stop, USAGE};
use crate::lab::Labs;
use crate::package::Package;
use crate::plan::BaseConfig;
use crate::plan::command::ServerSpec;
use crate::plan::select::Selection;
use crate::plan::submission::Source;
use crate::settings::BuildSettings;
use crate::signals::Interrupt;
use artifacts::{Artifacts, BuildFor};
use backends::{BuildContext, Builder};
use builder::RustBuilder;
use features::FeatureSet;
use rust::{BuiltProgram, Host, SubmissionBuild};
use servers::PreparedServers;

/// Creates a harness from the prebuilt executable `program`, and queries the executable for its
/// suites.
fn harness_from_executable(
    program: &Path,
    sandbox: &Sandbox,
    interrupt: &Interrupt,
) -> Result<Harness> {
    let executable = place(program, sandbox)?;
    adopt_orphans();
    let catalogue = with_exploration(list::query_harness(executable.path(), sandbox, interrupt)?);
    let program = Program::confined(executable.path(), sandbox);
    Ok(Harness::new(program, (vec![executable], None), sandbox, catalogue))
}

/// Makes a submission's `program` available to sandboxed runs. The program cannot be evicted from
/// the cache until the returned value is dropped.
fn place_cached(program: &Path, sandbox: &Sandbox) -> Result<PlacedProgram> {
    let hold = cache::hold(program.parent().unwrap_or(program));
    Ok(place(program, sandbox)?.with_lock(hold.into_lock()))
}

/// Applies the course's scenarios and limits to `harness`.
fn apply_course_changes(mut harness: Harness, settings: &BuildSettings) -> Result<Harness> {
    harness.program.adjustments = Arc::new(changes::apply(&mut harness.catalogue, settings)?);
    harness.course = course_hash(settings)?;
    Ok(harness)
}

/// Returns the inputs that affect the results of `harness`, such as a hash of the submission. Each
/// key is a descriptive name. The values do not depend on the machine.
pub(crate) fn run_inputs(harness: &Harness, source: &Source) -> BTreeMap<String, String> {
    let base_inputs =
        [("the submission's content", digest(source)), ("the toolkit", embedded::folder_name())];
    let isolation = harness.isolation.filter(|level| *level != Isolation::Full);
    let inputs =
        base_inputs.into_iter().chain(isolation.map(|level| ("--isolation", level.to_string())));
    let inputs = inputs.chain(harness.course.clone().map(|course| (COURSE_INPUT_NAME, course)));
    inputs.map(|(name, content)| (name.to_owned(), content)).collect()
}

/// Returns a hash of the submission's files that are used for grading.
pub fn digest(source: &Source) -> String {
    digest_by(|hash| source.hash(hash))
}

/// Calls `fill` with a new SHA-256 hasher, and returns the first 16 bytes of the hash in
/// hexadecimal.
pub fn digest_by(fill: impl FnOnce(&mut Sha256)) -> String {
    let mut hash = Sha256::new();
    fill(&mut hash);
    let digest = hash.finalize();
    format!("{:032x}", u128::from_be_bytes(std::array::from_fn(|index| digest[index])))
}

/// The key under which results record the hash of a course's custom labs, scenarios and limits.
const COURSE_INPUT_NAME: &str = "the course's own tests";

/// Returns a hash of the course's custom labs, scenarios and limits, or `None` if the course has no
/// such customizations.
fn course_hash(settings: &BuildSettings) -> Result<Option<String>> {
    let mut hash = course::digest(&settings.labs)?;
    for (id, change) in settings.changes.iter().filter(|(_, change)| !change.is_from_submission) {
        let limits: Vec<_> = change.limits.iter().map(|(name, amount)| (name, amount.0)).collect();
        let scenario = change.scenario.as_ref().map(ToString::to_string);
        hash.update(json!([id, scenario, change.description, limits]).to_string());
    }
    Ok(settings.has_course_definitions().then(|| cache::short_name(hash)))
}

/// Returns a hash of the tests and limits that `settings` define, or `None` if they define none.
pub fn settings_hash(settings: &crate::settings::Settings) -> Result<Option<String>> {
    let mut limits = crate::plan::limits::LimitRules::new(protocol::Limits::default(), settings);
    limits.set_suite_time_limit(settings.suite_time_limit);
    let text = course_hash(&settings.build)?.unwrap_or_default() + &limits.to_string();
    Ok((!text.is_empty()).then(|| digest_by(|hash| grader_base::interface::add(hash, &text))))
}

/// Adds the exploration suite to `catalogue`. The grader itself generates the random scenarios of
/// this suite.
fn with_exploration(mut catalogue: Catalogue) -> Catalogue {
    catalogue.suites.push(exploration::suite_for_lab(Labs::default_to_explore(), &catalogue));
    catalogue
}

/// Builds the submission, unless `source` is a prebuilt harness, and lists its tests. If a build
/// failure suggests a problem with the machine, the function also builds a known-good submission (a
/// [trial]). That build shows whether the submission or the machine is at fault.
pub fn harness(source: &Source, base: &BaseConfig, interrupt: &Interrupt) -> Result<Harness> {
    let all_tests = Selection::default();
    minimal_harness(source, Needs::all(Isolation::Full), &all_tests, base, interrupt, |_| true)
}

/// Builds the submission like [`harness`], for the kinds of runs that `needs` specifies. The
/// harness includes the suites of all labs.
pub fn harness_for(
    source: &Source,
    needs: Needs<'_>,
    base: &BaseConfig,
    interrupt: &Interrupt,
) -> Result<Harness> {
    build_or_blame(BuildContext::new(base, interrupt), source, needs)
}

/// Builds the submission like [`harness_for`], but first tries to build only the labs that `source`
/// uses. Falls back to all labs if `is_enough` rejects the resulting catalogue.
///
/// For the reference solutions, the first attempt builds only the labs that `selection` specifies.
pub fn minimal_harness(
    source: &Source,
    needs: Needs<'_>,
    selection: &Selection,
    base: &BaseConfig,
    interrupt: &Interrupt,
    is_enough: impl Fn(&Catalogue) -> bool,
) -> Result<Harness> {
    let settings = &base.settings.build;
    let partial_build = match source.package() {
        Some(package) if is_reference(package, base)? => {
            let labs = selection.labs().filter(|_| !settings.has_course_definitions());
            labs.map(|labs| {
                build_reference(Some(&features::for_labs(&labs)), needs, base, interrupt)
            })
        }
        _ => features::required_by(source, settings).map(|feature_set| {
            with_builder(BuildFor::OneSubmission(&feature_set), base, interrupt, |builder| {
                let shared_builder = Some(&Builder::Rust(RustBuilder { ..*builder }));
                build_or_blame(BuildContext { base, interrupt, shared_builder }, source, needs)
            })
        }),
    };
    match partial_build {
        Some(Ok(harness)) if is_enough(&harness.catalogue) => Ok(harness),
        // A usage error falls through to the full build, because the course's settings may refer to
        // a suite of a lab that was not built.
        Some(Err(stop)) if stop.code != USAGE => Err(stop),
        _ => harness_for(source, needs, base, interrupt),
    }
}

/// Builds the reference solutions with at least the features in `wanted`. If `wanted` is `None`,
/// builds the solutions of all labs.
fn build_reference(
    wanted: Option<&FeatureSet>,
    needs: Needs<'_>,
    base: &BaseConfig,
    interrupt: &Interrupt,
) -> Result<Harness> {
    with_builder(BuildFor::Reference(wanted), base, interrupt, |builder| {
        let submission = builder.prepare_reference(first_host(needs.isolation))?;
        builder.harness_for_submission(&submission, needs.isolation)
    })
}

/// Calls `check` with the catalogue of tests before the Rust package `source` is built, so that a
/// mistyped name is rejected early. Does nothing unless a prebuilt judge ships with `grader`.
pub fn check_names(
    source: &Source,
    base: &BaseConfig,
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

/// Returns whether building the suites has become worthwhile. That build allows single-process
/// runs, which are faster than isolated runs. `lost` is the extra time that isolated runs would
/// take in this session. The function adds `lost` to a total that is stored across sessions.
pub fn should_build_suites(
    lost: Duration,
    base: &BaseConfig,
    interrupt: &Interrupt,
) -> Result<bool> {
    with_builder(BuildFor::Submissions(&[]), base, interrupt, |builder| {
        builder.artifacts.should_build_suites(lost)
    })
}

fn build_or_blame(tools: BuildContext<'_>, source: &Source, needs: Needs<'_>) -> Result<Harness> {
    tools.build(source, needs).map_err(|stop| {
        if !trial::may_be_machine_fault(&stop, source) {
            return stop;
        }
        trial::blame(stop, |output| tools.trial(source, output))
    })
}

/// Builds a submission for grading. A failed build would cost points. Even an ordinary compiler
/// error is therefore blamed on the submission only if a second build also fails and the machine
/// can build a known-good submission (a [trial]).
pub fn build_for_points(
    tools: &BuildContext<'_>,
    source: &Source,
    needs: Needs<'_>,
) -> Result<Harness> {
    let first_error = match tools.build(source, needs) {
        Err(stop) => stop,
        result => return result,
    };
    let is_submission_fault = first_error.defect().is_some();
    // Build the known-good submission between the two builds of the student's submission. If a
    // temporary resource shortage breaks both of the student's builds, the shortage then also
    // breaks the known-good build.
    let blamed_error = trial::blame(first_error, |output| tools.trial(source, output));
    if !is_submission_fault {
        return Err(blamed_error);
    }
    tools.build(source, needs).map_err(|second_error| {
        if second_error.defect().is_some() && blamed_error.defect().is_none() {
            blamed_error
        } else {
            second_error
        }
    })
}

/// Returns whether `package` contains the toolkit's reference solutions.
pub fn is_reference(package: &Package, base: &BaseConfig) -> Result<bool> {
    Ok(base.toolkit()?.reference_folder().as_ref() == Some(&package.path))
}

/// Checks the style of a submission.
pub fn check_style(
    package: &Package,
    base: &BaseConfig,
    interrupt: &Interrupt,
) -> Result<style::Findings> {
    let wanted = features::required_by(&Source::Package(package.clone()), &base.settings.build);
    with_builder(BuildFor::OneSubmission(&wanted.unwrap_or_default()), base, interrupt, |builder| {
        builder.check_style(package)
    })
}

/// Calls `work` with a `RustBuilder` that displays its progress.
pub fn with_builder<T>(
    build_for: BuildFor<'_>,
    base: &BaseConfig,
    interrupt: &Interrupt,
    work: impl FnOnce(&RustBuilder<'_>) -> Result<T>,
) -> Result<T> {
    let toolkit = base.toolkit()?;
    let artifacts = Artifacts::new(build_for, &toolkit, &base.settings.build, interrupt);
    work(&RustBuilder { show_progress: true, ..RustBuilder::quiet(&artifacts, base) })
        .inspect_err(|_| cache::restart_if_damaged())
}

/// Returns the host of the program that every session with `isolation` needs.
fn first_host(isolation: Isolation) -> Host {
    if isolation == Isolation::Full { Host::Node } else { Host::Judge }
}

impl RustBuilder<'_> {
    /// Creates the harness that combines the judge with the node executable `node`. `locks` is the
    /// result of the search for locks in that executable.
    fn isolated_harness(&self, node: &Path, locks: Locks) -> Result<Harness> {
        let Self { sandbox, interrupt, artifacts, settings, .. } = self;
        let executable = place_cached(node, sandbox)?;
        let judge = place(artifacts.judge()?, sandbox)?;
        adopt_orphans();
        let catalogue =
            list::query_judge_and_node(judge.path(), executable.path(), sandbox, interrupt)?;
        let (path, anew) = (judge.path().to_owned(), settings.may_run_before_main());
        let judge_config = Some(Judge { path, locks, anew, confines_itself: true });
        let program =
            Program { judge: judge_config, ..Program::confined(executable.path(), sandbox) };
        let files = (vec![executable, judge], None);
        Ok(Harness::new(program, files, sandbox, with_exploration(catalogue)))
    }

    /// Creates the harness whose only program is `linked`, which contains the judge and the
    /// submission. If a run is isolated, the judge starts this program again as a node.
    fn linked_harness(&self, linked: &BuiltProgram) -> Result<Harness> {
        let Self { sandbox, interrupt, settings, .. } = self;
        let executable = place_cached(&linked.path, sandbox)?;
        adopt_orphans();
        let mut catalogue =
            list::query_linked(executable.path(), &linked.path, sandbox, interrupt)?;
        // Unsafe code and a course's additional libraries can share state in ways that the search
        // for statics does not find.
        let may_share_state = std::mem::take(&mut catalogue.captures_state)
            || settings.allow_unsafe
            || !settings.dependencies.is_empty()
            || linked.has_statics()?;
        let (path, anew) = (executable.path().to_owned(), settings.may_run_before_main());
        // Code that runs before `main` would run before the judge could confine itself.
        let judge =
            Judge { path: path.clone(), locks: linked.locks.clone(), anew, confines_itself: !anew };
        let program = Program {
            judge: Some(judge),
            linked_judge: Some(path.clone()),
            ..Program::confined(path, sandbox)
        };
        let files = (vec![executable], None);
        let harness = Harness::new(program, files, sandbox, with_exploration(catalogue));
        Ok(Harness { may_share_state, ..harness })
    }

    /// Builds `package` and adds the style suite, which only reads the source code.
    ///
    /// The isolation `auto` becomes `full` if the suites would first have to be built for
    /// single-process runs. Isolated runs do not need that build.
    fn harness_for_package(&self, package: &Package, isolation: Isolation) -> Result<Harness> {
        let would_wait = isolation == Isolation::Auto && self.artifacts.lacks_suites()?;
        let isolation = if would_wait { Isolation::Full } else { isolation };
        let submission = self.prepare_package(package, first_host(isolation))?;
        let mut harness = self.harness_for_submission(&submission, isolation)?;
        harness.catalogue.suites.push(style::suite::info(style::Rule::default_points));
        Ok(harness)
    }

    /// Builds the programs of `submission` that runs with `isolation` need, and returns their
    /// harness.
    ///
    /// Isolated runs on the simulated clock always use the node executable. Memory addresses, and
    /// thus the order of some hash maps, are then the same as in a graded run.
    fn harness_for_submission(
        &self,
        submission: &SubmissionBuild<'_>,
        isolation: Isolation,
    ) -> Result<Harness> {
        let isolated_harness = || {
            let node = submission.program(Host::Node)?;
            self.isolated_harness(&node.path, node.locks.clone())
        };
        let harness = if isolation == Isolation::Full {
            isolated_harness()?
        } else {
            let linked = self.linked_harness(&submission.program(Host::Judge)?)?;
            if isolation == Isolation::Auto && linked.may_share_state {
                isolated_harness()?.with_single_process_program(linked)
            } else {
                linked
            }
        };
        changes::check_labs(&harness.catalogue, self.settings)?;
        let (isolation, toolkit_time) = (Some(isolation), self.artifacts.build_time());
        apply_course_changes(Harness { isolation, toolkit_time, ..harness }, self.settings)
    }

    /// Creates the harness for `servers`, which are started by a command. The catalogue marks the
    /// suites that the servers implement.
    pub(crate) fn harness_for_servers(&self, servers: &ServerSpec) -> Result<Harness> {
        // Cache the built servers only for a single submission, because the servers of a whole
        // class would fill the disk.
        let cache_dir = self.show_progress.then(|| self.toolkit.cache_root().join("servers"));
        let PreparedServers { command, readable_folders, staging_dir, notes } =
            servers::prepare(servers, cache_dir.as_deref(), self)?;
        let executable = place(self.artifacts.judge()?, self.sandbox)?;
        adopt_orphans();
        let mut catalogue = list::query_judge(executable.path(), self.sandbox, self.interrupt)?;
        changes::check_labs(&catalogue, self.settings)?;
        for suite in &mut catalogue.suites {
            let is_declared = servers.implements.iter().any(|kind| suite.tests_kind(kind));
            suite.implemented =
                suite.needs.is_none() || (is_declared && conversation::can_run(suite));
        }
        let style = style::suite::info(style::Rule::default_points);
        catalogue.suites.push(SuiteInfo { implemented: false, ..style });
        let name = servers.folder.file_name().unwrap_or(servers.folder.as_os_str());
        catalogue.submission = harmless::line(&name.to_string_lossy());
        let program = Program::confined(executable.path(), self.sandbox);
        // The judge contains no code of the submission, so it can confine itself and needs no
        // launcher.
        let (path, locks) = (program.path.clone(), Locks::default());
        let judge = Some(Judge { path, locks, anew: false, confines_itself: true });
        let program =
            Program { sources: readable_folders, command: Some(command), judge, ..program };
        let mut harness = Harness {
            notes: servers::isolation_warning(self.sandbox)
                .map(|text| Note::new(&text, Subject::Session))
                .into_iter()
                .chain(notes.iter().map(|text| Note::new(text, Subject::Files)))
                .collect(),
            toolkit_time: self.artifacts.build_time(),
            ..Harness::new(
                program,
                (vec![executable], staging_dir),
                self.sandbox,
                with_exploration(catalogue),
            )
        };
        let greeting = conversation::check_server_starts(&harness, servers, self);
        if !starts::speed_up_startup(
            &mut harness,
            servers,
            greeting.is_ok(),
            cache_dir.as_deref(),
            self,
        )? {
            greeting.map_err(|stop| servers::with_file_notes(stop, &notes))?;
        }
        apply_course_changes(harness, self.settings)
    }

    /// Returns the full IDs of the tests in each of the course's crates, keyed by package name.
    pub fn tests_by_crate(&self) -> Result<BTreeMap<String, Vec<String>>> {
        if self.settings.labs.is_empty() {
            return Ok(BTreeMap::new());
        }
        course::tests_by_crate(self.artifacts.judge()?)
    }

    /// Returns the catalogue of the suites that submissions are graded with.
    pub fn suites(&self) -> Result<Catalogue> {
        let judge = place(self.artifacts.judge()?, self.sandbox)?;
        let catalogue = list::query_judge(judge.path(), self.sandbox, self.interrupt)?;
        let mut catalogue = with_exploration(catalogue);
        changes::check_labs(&catalogue, self.settings)?;
        changes::apply(&mut catalogue, self.settings)?;
        catalogue.suites.push(style::suite::info(style::Rule::default_points));
        Ok(catalogue)
    }
}

/// Builds the command `mapreduce` and returns the path of its executable.
pub fn mapreduce(base: &BaseConfig, interrupt: &Interrupt) -> Result<PathBuf> {
    let toolkit = base.toolkit()?;
    if !toolkit.package_folder("mapreduce").is_dir() {
        let message = "the `mapreduce` command can be built only from a clone of the toolkit's \
                       repository. Pass the folder of a clone with `--toolkit`, or pass a \
                       `mapreduce` executable with `--mapreduce`";
        return Err(Stop::new(SETUP, message));
    }
    cargo::build_command("mapreduce", &toolkit, interrupt)
}
