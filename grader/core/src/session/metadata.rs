//! Builds the session metadata for a report: the tool version, the sandbox and the submission.

use std::path::Path;

use confine::protection::{Kind, Protection};
use confine::{Mode, Sandbox, children};
use jiff::Timestamp;
use protocol::{Clock, Policy};
use reports::Protection as Reported;

use crate::build::Harness;
use crate::files::absolute;
use crate::plan::BaseConfig;
use crate::plan::submission::Source;

/// Returns the name, version and commit of `grader`, for a report.
pub fn tool_info() -> reports::Tool {
    reports::Tool {
        name: "grader".to_owned(),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        commit: crate::cli::commit().map(str::to_owned),
    }
}

/// Returns the report section that lists the sandbox protections for runs of `harness` on `clock`.
pub fn harness_sandbox_info(harness: &Harness, clock: Clock) -> reports::Sandbox {
    let mut sandbox = sandbox_info(&harness.sandbox, harness.may_run_before_main());
    sandbox.isolation = harness.simulated_isolation();
    if clock == Clock::Real || !harness.can_do_without_clocks() {
        let clocks = Kind::Clocks.to_string();
        sandbox.protections.retain(|protection| protection.name != clocks);
    }
    if harness.program().shares_network()
        && let (Err(reason), Mode::Auto) = (harness.sandbox.own_network(), harness.sandbox.mode())
    {
        let name = Kind::Network.to_string();
        let reason = format!(
            "the runs use the machine's network and execute one at a time, because {reason}"
        );
        for protection in sandbox.protections.iter_mut().filter(|entry| entry.name == name) {
            *protection = Reported::new(&name, Err(&reason));
        }
    }
    sandbox
}

/// Returns the report section that lists the protections of `sandbox`. `may_run_before_main`
/// specifies whether the submission may contain code that runs before `main`.
pub fn sandbox_info(sandbox: &Sandbox, may_run_before_main: bool) -> reports::Sandbox {
    let to_reported = |Protection { kind, status: standing }| {
        let name = kind.to_string();
        if kind == Kind::Clocks && may_run_before_main && standing.is_ok() {
            let reason = "the course's settings allow code that can read the system clocks before \
                          `main` starts";
            return Reported::new(name, Err(reason));
        }
        if kind == Kind::Files {
            return Reported::new(name, sandbox.protects_builds().and(standing));
        }
        Reported::new(name, standing)
    };
    let orphan_cleanup = if children::adopts_orphans() {
        Ok("after a run, the grader kills the run's process group and all orphaned processes"
            .to_owned())
    } else {
        Err("the grader cannot track orphaned processes on this system")
    };
    let usage_monitoring: Result<_, &str> =
        Ok("the grader periodically checks how much memory and disk space a run uses".to_owned());
    let run_protections = [
        Reported::new("nothing left running", orphan_cleanup),
        Reported::new("memory and disk", usage_monitoring),
    ];
    let protections = sandbox.protections().into_iter().map(to_reported).chain(run_protections);
    reports::Sandbox {
        mode: sandbox.mode().to_string(),
        isolation: None,
        protections: protections.collect(),
    }
}

/// Returns the name and path of the submission, for a report. The path is omitted for the toolkit's
/// reference solution.
pub fn submission_info(
    source: &Source,
    harness: &Harness,
    base: &BaseConfig,
) -> reports::SubmissionInfo {
    reports::SubmissionInfo {
        name: harness.catalogue.submission.clone(),
        path: base.reported_path(source).map(|path| path.to_string_lossy().into_owned()),
    }
}

/// Returns the metadata for the report on a submission that cannot be tested. `path` is the path of
/// the submission, as the user specified it.
pub fn without_runs(path: &Path) -> reports::Session {
    let path = path.canonicalize().unwrap_or_else(|_| absolute(path));
    let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
    reports::Session {
        tool: tool_info(),
        seed: 0,
        clock: Clock::Sim,
        policy: Policy::default(),
        submission: reports::SubmissionInfo {
            name,
            path: Some(path.to_string_lossy().into_owned()),
        },
        started: Timestamp::now(),
        logs: None,
        sandbox: None,
        denies_warnings: false,
        notes: Vec::new(),
    }
}
