//! Removes hidden tests and machine-specific paths from a report before it is shown to students.

use crate::model::{Report, SuiteReport, TestReport, Totals};
use crate::remarks::Subject;
use crate::sample::{micros_to_seconds, seconds_to_micros};
use crate::score::Score;
use crate::second_opinion::dispute_row;
use crate::unchecked_raft::unchecked_raft_row;
use crate::verdict::TestVerdict;
use crate::{plain_text, replay, stand_in};

/// Returns a copy of `report` without the tests for whose full ID `hidden` returns true.
///
/// Data that could reveal the results of these tests is also removed. This includes their share of
/// the points and totals, related notes, and the iteration times of their suites.
#[must_use]
pub fn without(report: &Report, hidden: impl Fn(&str) -> bool) -> Report {
    if !report.tests().any(|test| hidden(&test.id)) {
        return report.clone();
    }
    let is_fully_visible = |id: &String| {
        let suite = report.suites.iter().find(|suite| suite.id == *id);
        suite.is_none_or(|suite| suite.tests.iter().all(|test| !hidden(&test.id)))
    };
    let mut iterations = report.iterations.clone();
    iterations.retain(|group| group.suites.iter().all(is_fully_visible));
    let suites = report.suites.iter().map(|suite| visible_suite(suite, &hidden));
    let suites: Vec<SuiteReport> = suites.filter(|suite| !suite.tests.is_empty()).collect();
    let mut notes = report.notes.clone();
    // A build error may belong to a lab whose tests are all hidden.
    notes.retain(|note| {
        !note.is_in_build_error && !reveals_hidden_test(&note.subject, report, &hidden)
    });
    let mut marks = report.score.clone();
    if let Some(marks) = &mut marks {
        let scores = suites.iter().flat_map(|suite| &suite.tests).filter_map(|test| test.score);
        let sum: Score = scores.sum();
        // The sum can be negative. A failure in a visible test can deduct points that were earned
        // in hidden tests.
        marks.score = Score { points: sum.points.max(0.0), ..sum }.rounded();
        marks.partial = true;
        if let Some(adjusted) = &mut marks.adjusted {
            adjusted.points = None;
        }
    }
    Report {
        totals: recompute_totals(&suites, report.totals.wall_s),
        suites,
        iterations,
        notes,
        score: marks,
        ..report.clone()
    }
}

/// Returns the version of `report` for a CI job that students can read. The hidden tests are
/// removed. If one of them did not pass, a failed test without details takes their place, so that
/// the report does not look like a pass. If all tests are hidden and passed, that test passes.
#[must_use]
pub fn for_public_job(report: &Report, hidden: impl Fn(&str) -> bool) -> Report {
    let mut visible_report = without(report, &hidden);
    let has_failed = |test: &TestReport| test.failed > 0 || test.is_absent();
    let looks_passed = !report.interrupted && visible_report.tests().all(TestReport::is_passed);
    // A failure of the whole session counts against the hidden tests only if it is not shown.
    let shows_session_failure = !visible_report.overruns().is_empty()
        || !visible_report.denied_session_warnings().is_empty();
    let is_passed = report.verdict() == TestVerdict::Pass
        || (shows_session_failure && report.tests().all(TestReport::is_passed));
    if report.tests().any(|test| hidden(&test.id) && has_failed(test))
        || (looks_passed && (!is_passed || visible_report.suites.is_empty()))
    {
        let suite = stand_in::for_hidden_tests(is_passed);
        visible_report.totals.add_test(&suite.tests[0]);
        visible_report.suites.push(suite);
    }
    visible_report.omits_hidden_tests = true;
    visible_report.add_note(
        "hidden tests are also graded, but their results are not shown here",
        Subject::Session,
    );
    visible_report
}

/// The name and the text of the single row that replaces all hidden tests, on course platforms that
/// cannot hide rows.
pub(crate) const HIDDEN_ROW: (&str, &str) =
    ("hidden tests", "This row shows the total points for all hidden tests.");

/// Returns the name and the text of each extra row, for course platforms that cannot hide rows.
/// These rows are worth no points. They report exceeded time limits and tests whose results the
/// course staff should review. They do not reveal hidden tests.
pub(crate) fn remark_rows(report: &Report, hidden: &dyn Fn(&str) -> bool) -> Vec<(String, String)> {
    let visible_report = without(report, hidden);
    let disputes = dispute_row(report).map(|(name, full_text)| {
        let mut text = dispute_row(&visible_report).map_or_default(|(_, text)| text);
        if text != full_text {
            text.insert_str(0, "The course staff must review the result of a hidden test. ");
        }
        (name, text)
    });
    let deadline_notes: Vec<&str> = report.notes_about(Subject::Deadline).collect();
    let deadline = (!deadline_notes.is_empty())
        .then(|| ("incomplete grading".to_owned(), deadline_notes.join("\n")));
    let overruns = plain_text::describe_overruns(&visible_report);
    let unchecked_raft = unchecked_raft_row(&visible_report);
    overruns.into_iter().chain(disputes).chain(unchecked_raft).chain(deadline).collect()
}

/// Returns whether a note about `subject` could reveal information about a hidden test. The caller
/// must ensure that `report` has at least one hidden test.
fn reveals_hidden_test(subject: &Subject, report: &Report, hidden: impl Fn(&str) -> bool) -> bool {
    match subject {
        Subject::Session | Subject::Warning | Subject::Files | Subject::Deadline => false,
        Subject::Runs => true,
        Subject::Tests(ids) => ids.iter().any(|id| hidden(id)),
        Subject::Suites(ids) => report.suites.iter().any(|suite| {
            ids.contains(&suite.id) && suite.tests.iter().all(|test| hidden(&test.id))
        }),
    }
}

/// Adapts `report` for a reader on another machine. Log paths are removed, and replay commands are
/// rewritten to work in the submission's folder.
#[must_use]
pub fn elsewhere(mut report: Report) -> Report {
    let tests = report.suites.iter_mut().flat_map(|suite| &mut suite.tests);
    for failure in tests.flat_map(|test| &mut test.failures) {
        if !failure.replay.is_empty() {
            failure.replay = replay::elsewhere(&failure.replay);
        }
        (failure.log, failure.folder) = (None, None);
    }
    let tests = report.suites.iter_mut().flat_map(|suite| &mut suite.tests);
    for line in
        tests.flat_map(|test| &mut test.warnings).filter_map(|warning| warning.replay.as_mut())
    {
        *line = replay::elsewhere(line);
    }
    report.logs = None;
    report
}

fn visible_suite(suite: &SuiteReport, hidden: impl Fn(&str) -> bool) -> SuiteReport {
    let tests: Vec<TestReport> =
        suite.tests.iter().filter(|test| !hidden(&test.id)).cloned().collect();
    let medians = tests.iter().map(|test| test.virtual_s.map(|spread| spread.median));
    let iteration_s =
        medians.sum::<Option<f64>>().map(|sum| micros_to_seconds(seconds_to_micros(sum)));
    let slow = iteration_s.is_some_and(|iteration_s| iteration_s > suite.budget_s);
    SuiteReport { iteration_s, slow, tests, ..suite.clone() }
}

/// Recomputes the totals from the remaining `suites`. The times are extrapolated from the sampled
/// runs, because a report stores only a sample if there are very many runs.
fn recompute_totals(suites: &[SuiteReport], wall_s: f64) -> Totals {
    let mut totals = Totals { wall_s, ..Totals::default() };
    for (suite, test) in
        suites.iter().flat_map(|suite| suite.tests.iter().map(move |test| (suite, test)))
    {
        totals.add_test(test);
        let runs = test.sampled_runs.len();
        let scale = if runs == 0 { 0.0 } else { test.runs as f64 / runs as f64 };
        let cpu_s = test.sampled_runs.iter().filter_map(|run| run.cpu_s);
        totals.cpu_s += scale * cpu_s.sum::<f64>();
        if suite.clock.is_none() {
            let virtual_s = test.sampled_runs.iter().filter_map(|run| run.virtual_s);
            totals.virtual_s += scale * virtual_s.sum::<f64>();
        }
    }
    totals.cpu_s = micros_to_seconds(seconds_to_micros(totals.cpu_s));
    totals.virtual_s = micros_to_seconds(seconds_to_micros(totals.virtual_s));
    totals
}
