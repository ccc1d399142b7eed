//! A report without the tests that its reader is not to see.

use crate::model::{Report, SuiteReport, TestReport, Totals};
use crate::remarks::Subject;
use crate::sample::{micros, seconds};
use crate::score::Score;
use crate::second_opinion::for_staff;
use crate::{account, replay};

/// `report` without the tests whose full ids are `hidden`, and without all that tells of them:
/// points, sums, notes, and how long suites took of which they are a part.
#[must_use]
pub fn without(report: &Report, hidden: impl Fn(&str) -> bool) -> Report {
    if !report.tests().any(|test| hidden(&test.id)) {
        return report.clone();
    }
    let is_whole = |id: &String| {
        let suite = report.suites.iter().find(|suite| suite.id == *id);
        suite.is_none_or(|suite| suite.tests.iter().all(|test| !hidden(&test.id)))
    };
    let mut iterations = report.iterations.clone();
    iterations.retain(|all| all.suites.iter().all(is_whole));
    let suites = report.suites.iter().map(|suite| visible(suite, &hidden));
    let suites: Vec<SuiteReport> = suites.filter(|suite| !suite.tests.is_empty()).collect();
    let mut notes = report.notes.clone();
    notes.retain(|note| !tells_of_hidden(&report.subject(note), report, &hidden));
    let mut subjects = report.subjects.clone();
    subjects.retain(|note| notes.contains(&note.text));
    let mut marks = report.score.clone();
    if let Some(marks) = &mut marks {
        let scores = suites.iter().flat_map(|suite| &suite.tests).filter_map(|test| test.score);
        marks.score = scores.sum::<Score>().rounded();
        marks.partial = true;
        if let Some(adjusted) = &mut marks.adjusted {
            adjusted.points = None;
        }
    }
    Report {
        totals: totals(&suites, report.totals.wall_s),
        suites,
        iterations,
        notes,
        subjects,
        score: marks,
        ..report.clone()
    }
}

/// The name and the text of the row that stands for all hidden tests, on a platform that shows
/// every row.
pub(crate) const HIDDEN_ROW: (&str, &str) =
    ("hidden tests", "The points for all hidden tests together.");

/// The names and texts of such a platform's rows without points.
pub(crate) fn remark_rows(report: &Report, hidden: &dyn Fn(&str) -> bool) -> Vec<(String, String)> {
    let shown = without(report, hidden);
    let disputes = for_staff(report).map(|(name, all)| {
        let mut text = for_staff(&shown).map(|(_, text)| text).unwrap_or_default();
        if text != all {
            text.insert_str(0, "A hidden test needs a review. ");
        }
        (name, text)
    });
    account::overruns(&shown).into_iter().chain(disputes).collect()
}

/// Whether a note on `subject` may tell of a test of `report` that is `hidden`, as some are.
fn tells_of_hidden(subject: &Subject, report: &Report, hidden: impl Fn(&str) -> bool) -> bool {
    match subject {
        Subject::Session | Subject::Warning | Subject::Files => false,
        Subject::Runs => true,
        Subject::Tests(ids) => ids.iter().any(|id| hidden(id)),
        Subject::Suites(ids) => report.suites.iter().any(|suite| {
            ids.contains(&suite.id) && suite.tests.iter().all(|test| hidden(&test.id))
        }),
    }
}

/// `report` for somebody on another machine: the lines that repeat failures are for the folder of
/// the submission there, and logs are not to be had.
#[must_use]
pub fn elsewhere(mut report: Report) -> Report {
    let tests = report.suites.iter_mut().flat_map(|suite| &mut suite.tests);
    for failure in tests.flat_map(|test| &mut test.failures) {
        if !failure.replay.is_empty() {
            failure.replay = replay::elsewhere(&failure.replay);
        }
        failure.log = None;
    }
    let tests = report.suites.iter_mut().flat_map(|suite| &mut suite.tests);
    for line in tests.flat_map(|test| &mut test.warnings).filter_map(|it| it.replay.as_mut()) {
        *line = replay::elsewhere(line);
    }
    report.logs = None;
    report
}

fn visible(suite: &SuiteReport, hidden: impl Fn(&str) -> bool) -> SuiteReport {
    let tests: Vec<TestReport> =
        suite.tests.iter().filter(|test| !hidden(&test.id)).cloned().collect();
    let medians = tests.iter().map(|test| test.virtual_s.map(|spread| spread.median));
    let iteration_s = medians.sum::<Option<f64>>().map(|sum| seconds(micros(sum)));
    let slow = iteration_s.is_some_and(|iteration_s| iteration_s > suite.budget_s);
    SuiteReport { iteration_s, slow, tests, ..suite.clone() }
}

/// The sums of what is left. Of very many runs only a sample is known, from which times are
/// reckoned.
fn totals(suites: &[SuiteReport], wall_s: f64) -> Totals {
    let mut totals = Totals { wall_s, ..Totals::default() };
    for (suite, test) in
        suites.iter().flat_map(|suite| suite.tests.iter().map(move |test| (suite, test)))
    {
        totals.count(test);
        let runs = test.sampled_runs.len();
        let part = if runs == 0 { 0.0 } else { test.runs as f64 / runs as f64 };
        let cpu_s = test.sampled_runs.iter().filter_map(|run| run.cpu_s);
        totals.cpu_s += part * cpu_s.sum::<f64>();
        if suite.clock.is_none() {
            let virtual_s = test.sampled_runs.iter().filter_map(|run| run.virtual_s);
            totals.virtual_s += part * virtual_s.sum::<f64>();
        }
    }
    totals.cpu_s = seconds(micros(totals.cpu_s));
    totals.virtual_s = seconds(micros(totals.virtual_s));
    totals
}
