//! The parts of a report about its session, besides the runs.

use confine::protection::{Kind, Protection};
use confine::{Mode, Sandbox, children};
use protocol::Clock;
use reports::sandbox::Protection as Reported;

use crate::build::Harness;
use crate::plan::Base;
use crate::plan::submission::Source;

/// This command, as reports name it.
pub fn tool() -> reports::Tool {
    reports::Tool {
        name: "grader".to_owned(),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        commit: crate::cli::commit().map(str::to_owned),
    }
}

/// How far runs of this submission are confined on this clock, as reports say it.
pub fn confinement(harness: &Harness, clock: Clock) -> reports::Sandbox {
    let mut sandbox = sandbox(&harness.sandbox, harness.may_run_before_main());
    sandbox.isolation = harness.isolation;
    if clock == Clock::Real || !harness.can_do_without_clocks() {
        let clocks = Kind::Clocks.to_string();
        sandbox.protections.retain(|protection| protection.name != clocks);
    }
    if harness.program().shares_network()
        && let (Err(why), Mode::Auto) = (harness.sandbox.own_network(), harness.sandbox.mode())
    {
        let name = Kind::Network.to_string();
        let why = format!("runs use the machine's, one at a time, since {why}");
        for protection in sandbox.protections.iter_mut().filter(|found| found.name == name) {
            *protection = Reported::new(&name, Err(&why));
        }
    }
    sandbox
}

/// How far runs are confined, if the submission may have code that runs before `main`, or not.
pub fn sandbox(sandbox: &Sandbox, may_run_before_main: bool) -> reports::Sandbox {
    let of_process = |Protection { kind, standing }| {
        let name = kind.to_string();
        if kind == Kind::Clocks && may_run_before_main && standing.is_ok() {
            let why = "the course accepts code that can read them before `main`";
            return Reported::new(name, Err(why));
        }
        Reported::new(name, standing)
    };
    let orphans = if children::adopts_orphans() {
        Ok("its process group is killed, and so are adopted orphans".to_owned())
    } else {
        Err("orphaned processes cannot be adopted")
    };
    let watched = if cfg!(target_os = "linux") {
        Ok("checked from time to time".to_owned())
    } else {
        Err("this system does not report their use")
    };
    let of_run =
        [Reported::new("nothing left running", orphans), Reported::new("memory and disk", watched)];
    let protections = sandbox.protections().into_iter().map(of_process).chain(of_run);
    reports::Sandbox {
        mode: sandbox.mode().to_string(),
        isolation: None,
        protections: protections.collect(),
    }
}

/// Name and path of the submission, as reports give them.
pub fn submission(source: &Source, harness: &Harness, base: &Base) -> reports::SubmissionInfo {
    let reference = base.toolkit().ok().and_then(|toolkit| toolkit.reference());
    let reference = reference.is_some_and(|reference| reference == source.path());
    reports::SubmissionInfo {
        name: harness.catalogue.submission.clone(),
        path: (!reference).then(|| source.path().to_string_lossy().into_owned()),
    }
}
