//! Checks the reports of a course's references and starters, and creates the error messages if a
//! result is not as expected.

use std::collections::BTreeSet;
use std::fmt::Write;

use protocol::{Catalogue, SuiteInfo, SuiteKind};
use reports::model::TestReport;
use reports::remarks::listed;
use reports::units::plural;
use reports::{Report, TestVerdict};

use super::Proof;
use super::controls::{Control, Role};
use super::test_origin::display_path;
use crate::exit::{AUDIT_FAILED, Result, Stop};
use crate::lab;

/// Maximum number of failed tests that an error message describes in detail.
const MAX_TESTS_SHOWN: usize = 5;

impl Proof<'_> {
    /// Returns an error if `reference` lost points or exceeded a time limit. `report` must already
    /// be scored.
    pub(super) fn check_reference(&self, reference: &Control, report: &Report) -> Result<()> {
        let (folder, settings) = (display_path(&reference.folder), self.settings_file());
        let failed: Vec<&TestReport> = report.tests().filter(|test| !is_passed(test)).collect();
        // Prefer tests with a recorded failure, because a test that was never reached does not show
        // the cause.
        let (with_failures, without_failures): (Vec<_>, Vec<_>) =
            failed.into_iter().partition(|test| !test.failures.is_empty());
        let failed = if with_failures.is_empty() { without_failures } else { with_failures };
        let ids: Vec<&str> = failed.iter().map(|test| test.id.as_str()).collect();
        if let Some(test_list) = listed(&ids) {
            let message = format!(
                "the reference solution in `{folder}` does not pass {test_list}. Fix the reference \
                 solution, or fix the test (see {}). If the reference solution need not pass the \
                 test, {}",
                self.describe_origin(failed[0]),
                self.how_to_excuse(ids[0])
            );
            let details = failed.into_iter().take(MAX_TESTS_SHOWN).map(describe_failure).collect();
            return Err(proof_failure(&message).with_details(details));
        }
        match report.overruns().first() {
            None => Ok(()),
            Some(overrun) => Err(proof_failure(&format!(
                "the reference solution in `{folder}` is too slow: {overrun}. Raise \
                 `suite-time-limit` in `{settings}`"
            ))),
        }
    }

    /// Returns the error for a `reference` solution that ran out of time. See [`is_unfinished`].
    pub(super) fn timeout_error(&self, reference: &Control) -> Stop {
        proof_failure(&format!(
            "the reference solution in `{}` did not finish the tests within {}. In `{}`, lower \
             `count` or raise the time limit (`submission-time` for `grader class`, `session-time` \
             for an autograder). For `grader audit`, lower `--variants-count` instead",
            display_path(&reference.folder),
            grader_base::duration::format(self.time_limit),
            self.settings_file()
        ))
    }

    /// Returns an error if a reference solution in `controls` should pass one of `suites`, but no
    /// reference solution implements that suite. `passed` contains the IDs of the suites that a
    /// reference solution has passed.
    pub(super) fn check_coverage(
        &self,
        controls: &[Control],
        suites: &[SuiteInfo],
        passed: &BTreeSet<String>,
    ) -> Result<()> {
        let uncovered = suites
            .iter()
            .filter(|suite| suite.kind == SuiteKind::Runs && !passed.contains(&suite.id));
        for suite in uncovered {
            let is_its_reference =
                |control: &&Control| control.role == Role::Reference && control.is_graded_by(suite);
            if let Some(reference) = controls.iter().find(is_its_reference) {
                return Err(proof_failure(&format!(
                    "the reference solution in `{}` does not implement the API that the suite `{}` \
                     tests. Complete the reference solution, or {}",
                    display_path(&reference.folder),
                    suite.id,
                    self.how_to_excuse(&suite.id)
                )));
            }
        }
        Ok(())
    }

    fn how_to_excuse(&self, id: &str) -> String {
        format!("add {id:?} to the list `excused` under `[proof]` in `{}`", self.settings_file())
    }
}

/// Returns whether the tests stopped before all runs had finished, and no failure had cost points
/// until then. `report` must already be scored.
pub(super) fn is_unfinished(report: &Report) -> bool {
    report.interrupted && report.tests().all(|test| is_passed(test) || test.failures.is_empty())
}

/// Returns whether the scored `test` earned full points, and none of its runs hit an error in the
/// suite itself.
fn is_passed(test: &TestReport) -> bool {
    let has_full_points = match test.score.map(reports::score::Score::rounded) {
        Some(score) if score.of > 0.0 => score.points >= score.of,
        _ => passed_all_runs(test),
    };
    has_full_points && (test.errors == 0 || test.lacks_verdicts())
}

/// Returns whether all planned runs of `test` are scored as passed.
fn passed_all_runs(test: &TestReport) -> bool {
    test.scored_verdict() == TestVerdict::Pass && test.missing_runs() == 0
}

/// Returns lines of text that describe how `test` failed and how to replay the failure.
fn describe_failure(test: &TestReport) -> String {
    let Some(failure) = test.failures.first() else {
        let reason = if passed_all_runs(test) {
            "the test passed, but did not earn full points"
        } else {
            test.words()
        };
        return format!("{}: {reason}\n", test.id);
    };
    let runs = plural(test.runs + test.errors, "run");
    let mut text =
        format!("{} failed in {} of {runs}: {}\n", test.id, failure.runs, failure.full_message());
    for (label, value) in [("step", &failure.step), ("at", &failure.location)] {
        if let Some(value) = value {
            // Writing to a string cannot fail.
            let _ = writeln!(text, "  {label}: {value}");
        }
    }
    text + &format!("  replay: {}\n", failure.replay)
}

/// Returns an error if `starter` passed all tests in `report`, and thus earned full points.
pub(super) fn check_starter_fails(starter: &Control, report: &Report) -> Result<()> {
    if !report.tests().all(TestReport::is_passed) || report.interrupted {
        return Ok(());
    }
    let ids: Vec<&str> = report.tests().map(|test| test.id.as_str()).collect();
    Err(proof_failure(&format!(
        "the unmodified starter code in `{}` passes all tests ({}). Remove the solution from the \
         starter code, or add a test that the starter code fails",
        display_path(&starter.folder),
        listed(&ids).unwrap_or_default()
    )))
}

/// Converts `stop`, the build error of a reference or starter, into an error that blames the
/// course. An error that is not caused by the code, such as a machine fault, is returned unchanged.
pub(super) fn build_error(control: &Control, stop: Stop) -> Stop {
    if stop.defect().is_none() {
        return stop;
    }
    let message = match control.lab.and_then(|lab| lab.folder.as_ref()) {
        // Point to the lab's starter files, because the package that was built is in a temporary
        // folder.
        Some(lab) if control.role == Role::Starter => format!(
            "the unmodified starter code does not build: {}. Fix the code in `{}`, or the \
             `[starter]` section of `{}`",
            stop.mistakes.first().map_or(&stop.message, |mistake| &mistake.what),
            display_path(&control.folder),
            display_path(&lab.join(lab::LAB_FILE))
        ),
        _ => {
            let (role, folder) = (control.role.name(), display_path(&control.folder));
            format!("the course's {role} in `{folder}` cannot be graded: {}", stop.message)
        }
    };
    proof_failure(&message).with_details(stop.details)
}

/// Returns an error if `starter` belongs to a lab that the course defines, but implements none of
/// that lab's suites according to `catalogue`. A student's correct files would earn no points when
/// combined with such a starter.
pub(super) fn check_starter_implements_lab(starter: &Control, catalogue: &Catalogue) -> Result<()> {
    let Some((lab, folder)) = starter.lab.and_then(|lab| Some((lab, lab.folder.as_ref()?))) else {
        return Ok(());
    };
    if catalogue.suites.iter().any(|suite| lab.has_suite(suite) && suite.implemented) {
        return Ok(());
    }
    Err(proof_failure(&format!(
        "the unmodified starter code does not implement any of the lab's traits. Fix `calls` under \
         `[starter]` in `{}`",
        display_path(&folder.join(lab::LAB_FILE))
    )))
}

/// Returns the message that is printed when the references and starters in `controls` have passed
/// the check.
pub(super) fn success_message(controls: &[Control]) -> String {
    let has = |role| controls.iter().any(|control| control.role == role);
    let summary = match (has(Role::Reference), has(Role::Starter)) {
        (true, true) => {
            "The reference solution passes the tests. The starter code builds, and does not earn \
             full points"
        }
        (true, false) => {
            "The reference solution passes the tests. No starter code was checked, because \
             `starter` is not set under `[proof]`"
        }
        (false, _) => "The starter code builds, and does not earn full points",
    };
    format!("checked the course's setup. {summary}\n")
}

/// Returns whether `stop` means that the course failed the check, as opposed to an error that
/// prevented the check.
pub(super) fn is_failure(stop: &Stop) -> bool {
    stop.code == AUDIT_FAILED
}

fn proof_failure(reason: &str) -> Stop {
    let message = format!("no student can be graded until the course's setup is fixed: {reason}");
    Stop { code: AUDIT_FAILED, ..Stop::of_course(message) }
}
