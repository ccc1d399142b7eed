//! Judges the reports on a course's references and starters, and says what is wrong.

use std::collections::BTreeSet;
use std::fmt::Write;

use protocol::{Catalogue, SuiteInfo, SuiteKind};
use reports::Report;
use reports::model::TestReport;
use reports::remarks::listed;
use reports::units::plural;

use super::Proof;
use super::controls::{Control, Role};
use super::culprit::shown;
use crate::exit::{AUDIT_FAILED, Result, Stop};
use crate::lab;

/// Most failed tests that are described.
const TESTS_SHOWN: usize = 5;

impl Proof<'_> {
    /// Refuses a marked `report` in which `reference` has lost points or exceeded a limit.
    pub(super) fn judge_reference(&self, reference: &Control, report: &Report) -> Result<()> {
        let (folder, settings) = (shown(&reference.folder), self.settings_file());
        let failed: Vec<&TestReport> = report.tests().filter(|test| !is_passed(test)).collect();
        // Tests that were not reached say nothing of the cause.
        let (seen, unseen): (Vec<_>, Vec<_>) =
            failed.into_iter().partition(|test| !test.failures.is_empty());
        let failed = if seen.is_empty() { unseen } else { seen };
        let ids: Vec<&str> = failed.iter().map(|test| test.id.as_str()).collect();
        if let Some(all) = listed(&ids) {
            let message = format!(
                "its reference in {folder} does not pass {all}; correct {} or the reference, or {}",
                self.culprit(failed[0]),
                self.how_to_excuse(ids[0])
            );
            let details = failed.into_iter().take(TESTS_SHOWN).map(describe).collect();
            return Err(failure(&message).with_details(details));
        }
        match report.overruns().first() {
            None => Ok(()),
            Some(overrun) => Err(failure(&format!(
                "its reference in {folder} is too slow: {overrun}; raise `suite-time-limit` in \
                 {settings}"
            ))),
        }
    }

    /// The error for a `reference` whose report [`is_unfinished`].
    pub(super) fn out_of_time(&self, reference: &Control) -> Stop {
        failure(&format!(
            "its reference in {} has not finished the tests after {}; lower `count`, or raise the \
             time for a submission, in {}",
            shown(&reference.folder),
            humantime::format_duration(self.time),
            self.settings_file()
        ))
    }

    /// Refuses `suites` that have a reference among `controls`, but that none of them implements.
    /// `passed` has the ids of those that one has passed.
    pub(super) fn judge_coverage(
        &self,
        controls: &[Control],
        suites: &[SuiteInfo],
        passed: &BTreeSet<String>,
    ) -> Result<()> {
        let open =
            suites.iter().filter(|it| it.kind == SuiteKind::Runs && !passed.contains(&it.id));
        for suite in open {
            let is_meant = |it: &&Control| it.role == Role::Reference && it.is_for(suite);
            if let Some(reference) = controls.iter().find(is_meant) {
                return Err(failure(&format!(
                    "its reference in {} does not implement what {} tests; complete it, or {}",
                    shown(&reference.folder),
                    suite.id,
                    self.how_to_excuse(&suite.id)
                )));
            }
        }
        Ok(())
    }

    fn how_to_excuse(&self, id: &str) -> String {
        format!("add {id:?} to `excused` below [proof] in {}", self.settings_file())
    }
}

/// Whether the time for a marked `report` ran out before a failure cost any points.
pub(super) fn is_unfinished(report: &Report) -> bool {
    report.interrupted && report.tests().all(|test| is_passed(test) || test.failures.is_empty())
}

/// Whether a marked `test` has earned all of its points, without an error of the suite in any run.
fn is_passed(test: &TestReport) -> bool {
    let has_all = match test.score.map(reports::score::Score::rounded) {
        Some(score) if score.of > 0.0 => score.points >= score.of,
        _ => test.is_passed(),
    };
    has_all && (test.errors == 0 || test.lacks_verdicts())
}

/// The lines that say how `test` has failed, and how to see it again.
fn describe(test: &TestReport) -> String {
    let Some(failure) = test.failures.first() else {
        let why = if test.is_passed() { "its points are withheld" } else { test.words() };
        return format!("{}: {why}\n", test.id);
    };
    let runs = plural(test.runs + test.errors, "run");
    let mut text = format!("{}, in {} of {runs}: {}\n", test.id, failure.runs, failure.message);
    for (label, value) in [("step", &failure.step), ("at", &failure.location)] {
        if let Some(value) = value {
            // Writing to a string cannot fail.
            let _ = writeln!(text, "  {label}: {value}");
        }
    }
    text + &format!("  replay: {}\n", failure.replay)
}

/// Refuses a marked `report` in which `starter` has earned all points.
pub(super) fn judge_starter(starter: &Control, report: &Report) -> Result<()> {
    if !report.tests().all(TestReport::is_passed) || report.interrupted {
        return Ok(());
    }
    let ids: Vec<&str> = report.tests().map(|test| test.id.as_str()).collect();
    Err(failure(&format!(
        "its untouched starter in {} passes all tests ({}); take the solution out of it, or add a \
         test that it fails",
        shown(&starter.folder),
        listed(&ids).unwrap_or_default()
    )))
}

/// The error for a `control` that has not been built because of `stop`. A fault of the machine
/// stays one.
pub(super) fn unbuilt(control: &Control, stop: Stop) -> Stop {
    if stop.defect().is_none() {
        return stop;
    }
    let message = match control.lab.and_then(|lab| lab.folder.as_ref()) {
        // The package that was built is a temporary one, so its path would help nobody.
        Some(lab) if control.role == Role::Starter => format!(
            "its untouched starter does not build: {}; correct {}, or [starter] in {}",
            stop.mistakes.first().map_or(&stop.message, |mistake| &mistake.what),
            shown(&control.folder),
            shown(&lab.join(lab::FILE))
        ),
        _ => {
            let (role, folder) = (control.role.name(), shown(&control.folder));
            format!("its {role} in {folder} cannot be graded: {}", stop.message)
        }
    };
    failure(&message).with_details(stop.details)
}

/// Refuses the `starter` of a course's own lab if its `catalogue` has nothing of that lab. The
/// files of a correct student would then earn nothing in it.
pub(super) fn judge_calls(starter: &Control, catalogue: &Catalogue) -> Result<()> {
    let Some((lab, folder)) = starter.lab.and_then(|lab| Some((lab, lab.folder.as_ref()?))) else {
        return Ok(());
    };
    if catalogue.suites.iter().any(|suite| lab.has(suite) && suite.implemented) {
        return Ok(());
    }
    Err(failure(&format!(
        "its untouched starter implements no contract of the lab; correct `calls` in {}",
        shown(&folder.join(lab::FILE))
    )))
}

/// The line that says what `controls` have shown.
pub(super) fn success(controls: &[Control]) -> String {
    let has = |role| controls.iter().any(|control| control.role == role);
    let shown = match (has(Role::Reference), has(Role::Starter)) {
        (true, true) => "reference passes, and its starter builds and earns less",
        (true, false) => "reference passes; no starter is named below [proof], so none was tried",
        (false, _) => "starter builds and does not earn all points",
    };
    format!("the course's {shown}\n")
}

/// Whether `stop` says that the proof has failed, and not that it could not be made.
pub(super) fn is_failure(stop: &Stop) -> bool {
    stop.code == AUDIT_FAILED
}

fn failure(why: &str) -> Stop {
    let message = format!("the course cannot grade anybody: {why}");
    Stop { code: AUDIT_FAILED, ..Stop::of_course(message) }
}
