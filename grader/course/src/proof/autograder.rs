//! Checks the course's reference and starter for an autograder. The check runs when the autograder
//! is generated, because the autograder itself does not contain the reference solution.

use protocol::Catalogue;

use super::controls::{self, Control};
use super::{Proof, verdict};
use crate::build::sources::Sources;
use crate::cli::TestArgs;
use crate::exit::{Defect, MACHINE, Result, Stop};
use crate::grading_time::{Estimate, Platform};
use crate::lab::Labs;
use crate::language::Language;
use crate::plan::scoring::ScoringRules;
use crate::plan::select::Coverage;
use crate::plan::submission::Source;
use crate::plan::{BaseConfig, TestPlan};
use crate::settings::Settings;
use crate::signals::Interrupt;
use crate::workers::DEFAULT_SUBMISSION_TIME;
use crate::workers::environment::{Builder, Environment};
use crate::{build, machine, terminal};

/// Validates the `settings` of an autograder, and checks the course's reference and starter under
/// those settings. Returns the autograder's test plan.
///
/// Warns if a correct solution in `language` may be too slow for `platform`. `language` is `None`
/// for Rust and for a Go course. `platform` is `None` for a CI workflow.
pub fn check_settings(
    environment: &Environment<'_>,
    catalogue: &Catalogue,
    settings: &Settings,
    platform: Option<Platform>,
    language: Option<&Language>,
) -> Result<TestPlan> {
    if platform.is_some() {
        settings.late.reject_grace_days()?;
    }
    let mut tests = TestPlan::new(TestArgs::default(), settings)?;
    tests.selection.coverage = Coverage::ForPoints;
    tests.reject_fail_fast()?;
    tests.environment.limits.check(catalogue)?;
    let scoring = ScoringRules::new(settings)?;
    scoring.check(catalogue)?;
    scoring.check_run_count(tests.count)?;
    let time_limit = platform.map(|platform| platform.session_time);
    let time_limit = time_limit.or(settings.session_time.map(|time| time.0));
    if let Some(time_limit) = time_limit {
        tests.check_time_limit(catalogue, time_limit, "session-time")?;
    }
    let time_limit = time_limit.unwrap_or(DEFAULT_SUBMISSION_TIME);
    let proof =
        Proof { environment, catalogue, tests: &tests, scheme: &scoring.scheme, time_limit };
    let measured = proof.check_and_measure()?;
    if let Some(platform) = platform {
        let mut suites = tests.selection.apply(catalogue)?;
        if matches!(environment.builder, Builder::Go(_)) {
            // Do not estimate a Go course's suite from the toolkit's own measurements. The suite
            // may have the same ID as a suite of the toolkit, but contain different tests.
            suites.retain(|suite| measured.contains_key(&suite.id));
        }
        let exploration = tests.exploration_limit(catalogue);
        let clock = tests.environment.clock;
        let estimate = Estimate::new(&suites, catalogue, clock, exploration, language, &measured);
        let time_warning = estimate.warning(tests.count, scoring.scheme.flaky, platform);
        let warnings = [time_warning, platform.timeout_warning()];
        warnings.iter().flatten().for_each(|warning| terminal::warn(warning));
    }
    Ok(tests)
}

/// Decides whether the course is at fault for `stop`, the error from building `source`. If the
/// starter of the course's lab does not build either, returns the starter's error. Otherwise
/// returns `stop`.
///
/// If a student uploads source files without a package, the files are combined with that starter. A
/// broken starter would therefore fail all such submissions.
pub fn attribute_build_error(
    stop: Stop,
    source: &Source,
    base: &BaseConfig,
    interrupt: &Interrupt,
) -> Stop {
    let is_suspect = stop.defect().is_some_and(Defect::is_of_build)
        && source.package().is_some()
        && base.settings.starter.is_none();
    let Some(sources) = is_suspect.then(|| Sources::read(source.path()).ok()).flatten() else {
        return stop;
    };
    let uses = |name: &str| {
        sources.manifest.dependencies.iter().any(|dependency| dependency.package == name)
    };
    let is_used = |labs: &Labs| {
        labs.iter().flat_map(|lab| &lab.crates).any(|lab_crate| uses(&lab_crate.name))
    };
    let build = |labs| build_starter(labs, base, interrupt, |_, _| Ok(()));
    Labs::single_labs().filter(is_used).try_for_each(build).err().unwrap_or(stop)
}

/// Returns an error if the starter of a course-defined lab does not build, or implements nothing of
/// the lab. If this machine cannot build at all, prints only a warning, because the starter can
/// still be generated.
pub fn check_starter(labs: Labs, base: &BaseConfig) -> Result<()> {
    match build_starter(labs, base, &Interrupt::listen()?, verdict::check_starter_implements_lab) {
        Err(stop) if stop.code == MACHINE => {
            terminal::warn(&format!(
                "cannot check on this machine whether the starter code builds: {}",
                stop.message
            ));
            Ok(())
        }
        result => result,
    }
}

/// Builds the starter of a course-defined lab, and passes its test catalogue to `validate`. Does
/// nothing for the toolkit's own labs.
fn build_starter(
    labs: Labs,
    base: &BaseConfig,
    interrupt: &Interrupt,
    validate: fn(&Control, &Catalogue) -> Result<()>,
) -> Result<()> {
    let temp_dir = tempfile::tempdir().map_err(|error| {
        machine::fault("cannot create a temporary folder to build the starter code", error)
    })?;
    let Some(starter) = controls::generate_starter(labs, temp_dir.path())? else { return Ok(()) };
    let built = build::harness(&starter.source, base, interrupt);
    validate(&starter, &built.map_err(|stop| verdict::build_error(&starter, stop))?.catalogue)
}
