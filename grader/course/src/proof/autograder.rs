//! The proof for an autograder. It is made with the autograder, which gets no reference.

use std::time::Duration;

use protocol::Catalogue;

use super::controls::{self, Control};
use super::{Proof, verdict};
use crate::build::sources::Sources;
use crate::cli::TestArgs;
use crate::exit::{Defect, MACHINE, Result, Stop};
use crate::lab::Labs;
use crate::plan::marking::Marking;
use crate::plan::submission::Source;
use crate::plan::{Base, TestPlan};
use crate::settings::Settings;
use crate::signals::Interrupt;
use crate::workers::environment::Environment;
use crate::{build, machine, terminal};

/// Wall time for the tests of a submission in an autograder whose settings name none.
const AUTOGRADER_TIME: Duration = Duration::from_mins(10);

/// Refuses the `settings` of an autograder with which it could grade nobody, and makes the proof
/// under them. Returns the autograder's plan.
pub fn check(
    environment: &Environment<'_>,
    catalogue: &Catalogue,
    settings: &Settings,
) -> Result<TestPlan> {
    let mut tests = TestPlan::new(TestArgs::default(), settings)?;
    tests.selection.whole_labs = true;
    tests.check_whole()?;
    tests.world.limits.check(catalogue)?;
    let marking = Marking::new(settings)?;
    marking.check(catalogue)?;
    marking.check_count(tests.count)?;
    let time = settings.session_time.map_or(AUTOGRADER_TIME, |time| time.0);
    Proof { environment, catalogue, tests: &tests, scheme: &marking.scheme, time }.check()?;
    Ok(tests)
}

/// Returns `stop`, unless it blames the build of `source` and the starter of the course's lab does
/// not build either. Loose files are laid over that starter, so its mistake would be everybody's.
pub fn blame(stop: Stop, source: &Source, base: &Base, interrupt: &Interrupt) -> Stop {
    let is_suspect = stop.defect().is_some_and(Defect::is_of_build)
        && source.package().is_some()
        && base.settings.starter.is_none();
    let Some(sources) = is_suspect.then(|| Sources::read(source.path()).ok()).flatten() else {
        return stop;
    };
    let uses = |name: &str| sources.manifest.dependencies.iter().any(|it| it.package == name);
    let is_used = |labs: &Labs| labs.each().flat_map(|lab| &lab.crates).any(|own| uses(&own.name));
    let build = |labs| with_starter(labs, base, interrupt, |_, _| Ok(()));
    Labs::singly().filter(is_used).try_for_each(build).err().unwrap_or(stop)
}

/// Refuses the starter of a course's lab that does not build, or implements nothing of the lab. A
/// machine that cannot build gets a warning, since it can still write the starter.
pub fn check_starter(labs: Labs, base: &Base) -> Result<()> {
    match with_starter(labs, base, &Interrupt::listen()?, verdict::judge_calls) {
        Err(stop) if stop.code == MACHINE => {
            terminal::warn(&format!("the starter is not checked: {}", stop.message));
            Ok(())
        }
        checked => checked,
    }
}

/// Builds the starter of a course's lab, and lets `judge` see its suites. Ours are not built.
fn with_starter(
    labs: Labs,
    base: &Base,
    interrupt: &Interrupt,
    judge: fn(&Control, &Catalogue) -> Result<()>,
) -> Result<()> {
    let stage = tempfile::tempdir().map_err(|error| machine::fault("cannot build", error))?;
    let Some(starter) = controls::starter_of(labs, stage.path())? else { return Ok(()) };
    let built = build::harness(&starter.source, base, interrupt);
    judge(&starter, &built.map_err(|stop| verdict::unbuilt(&starter, stop))?.catalogue)
}
