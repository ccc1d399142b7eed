//! Template data for the audit results of a faulty solution.

use serde::Serialize;

use super::super::head::Badge;
use super::super::rate::RateView;
use super::rerun::rerun_command;
use crate::audit::{Audit, Bug, BugStatus, Detection, Explored, TestDetection};
use crate::plain_text::sanitize_line;
use crate::units::{count, duration, plural};

#[derive(Serialize)]
pub(super) struct BugView {
    id: String,
    name: String,
    verdict: Badge,
    is_lapse: bool,
    title: String,
    /// The full description of the bug's status. The badge shows a shorter form.
    status: String,
    reason: Option<String>,
    breaks: String,
    origin: String,
    note: Option<String>,
    seen: Option<DetectionView>,
    groups: Vec<GroupRow>,
    tests: Vec<TestRow>,
    /// A sentence with the number of tests that are omitted from `tests` because they did not
    /// detect the bug.
    others: Option<String>,
    explored: Option<String>,
    again: String,
}

/// Formatted figures on how reliably and how quickly a set of tests detects a bug.
#[derive(Serialize)]
struct DetectionView {
    rate: RateView,
    often: String,
    runs: String,
    found_in: String,
}

/// The combined detection result of a group of suites or tests for one bug.
#[derive(Serialize)]
struct GroupRow {
    what: &'static str,
    ids: Vec<String>,
    seen: Option<DetectionView>,
}

/// The result of one test that detected the bug or is meant to detect it.
#[derive(Serialize)]
struct TestRow {
    id: String,
    is_meant: bool,
    seen: Option<DetectionView>,
    message: Option<String>,
}

/// Returns the ID of the HTML element that describes `bug`.
pub(super) fn element_id(bug: &Bug) -> String {
    sanitize_line(&format!("bug-{}/{}", bug.about.lab, bug.about.name))
}

pub(super) fn status_badge(status: BugStatus) -> Badge {
    match status {
        BugStatus::Caught => Badge::pass("caught"),
        BugStatus::Explored => Badge::pass("explored"),
        BugStatus::NotExplored => Badge::unknown("not explored"),
        BugStatus::Elsewhere => Badge::flaky("elsewhere"),
        BugStatus::Seldom => Badge::flaky("too seldom"),
        BugStatus::Missed => Badge::fail("missed"),
        BugStatus::Broken => Badge::fail("broken"),
    }
}

impl BugView {
    pub(super) fn from_bug(bug: &Bug, audit: &Audit) -> Self {
        let about = &bug.about;
        let tests = relevant_tests(bug);
        let others = bug.by_test.len() - tests.len();
        Self {
            id: element_id(bug),
            name: sanitize_line(&about.name),
            verdict: status_badge(bug.status),
            is_lapse: bug.status.fails_audit(),
            title: sanitize_line(&about.title),
            status: bug.status.to_string(),
            reason: bug.reason.as_deref().map(sanitize_line),
            breaks: sanitize_line(&about.breaks),
            origin: sanitize_line(&about.origin),
            note: about.note.as_deref().map(sanitize_line),
            seen: bug.together.map(DetectionView::from_detection),
            groups: group_rows(bug),
            tests: tests.into_iter().map(|test| self::test_row(test, bug)).collect(),
            others: (others > 0).then(|| {
                format!("{} did not detect this bug.", plural(others as u64, "other test"))
            }),
            explored: exploration_text(bug),
            again: rerun_command(
                &about.lab,
                &about.name,
                &format!("--count {}", audit.count),
                audit,
            ),
        }
    }
}

impl DetectionView {
    fn from_detection(detection: Detection) -> Self {
        let dash = || "–".to_owned();
        Self {
            rate: detection.rate.into(),
            often: format!(
                "{} of {}",
                count(detection.caught),
                plural(detection.iterations, "iteration")
            ),
            runs: detection.runs_99.map_or_else(dash, count),
            found_in: detection.found_in_s.map_or_else(dash, duration),
        }
    }
}

fn group_rows(bug: &Bug) -> Vec<GroupRow> {
    if bug.status == BugStatus::Broken {
        return Vec::new();
    }
    let groups = [
        ("expected suites", &bug.about.suites, bug.together),
        ("expected tests", &bug.about.tests, bug.meant),
    ];
    let nonempty_groups = groups.into_iter().filter(|(_, ids, _)| !ids.is_empty());
    nonempty_groups
        .map(|(what, ids, detection)| GroupRow {
            what,
            ids: ids.iter().map(|id| sanitize_line(id)).collect(),
            seen: detection.map(DetectionView::from_detection),
        })
        .collect()
}

/// Returns the tests that are meant to catch `bug` or that detected it, highest detection rate
/// first.
fn relevant_tests(bug: &Bug) -> Vec<&TestDetection> {
    let is_meant = |test: &TestDetection| bug.about.tests.contains(&test.test);
    let rate = |test: &TestDetection| test.detection.map_or(0.0, |detection| detection.rate.point);
    let tests = bug.by_test.iter().filter(|test| is_meant(test) || rate(test) > 0.0);
    let mut tests: Vec<_> = tests.collect();
    tests.sort_by(|a, b| rate(b).total_cmp(&rate(a)).then(is_meant(b).cmp(&is_meant(a))));
    tests
}

fn test_row(result: &TestDetection, bug: &Bug) -> TestRow {
    TestRow {
        id: sanitize_line(&result.test),
        is_meant: bug.about.tests.contains(&result.test),
        seen: result.detection.map(DetectionView::from_detection),
        message: result.message.as_deref().map(sanitize_line),
    }
}

/// Describes the result of searching for `bug` with random scenarios (exploration). If no
/// exploration was run, returns a hint to run one, or `None` if exploration is not expected to find
/// the bug.
fn exploration_text(bug: &Bug) -> Option<String> {
    let Some(Explored { runs, wall_s, found, message }) = &bug.explored else {
        let hint = "Exploration (random scenarios) should find this bug. Run the audit with \
                    `--explore 60s` to check.";
        return bug.about.explore.then(|| hint.to_owned());
    };
    let prefix = if bug.status == BugStatus::Explored {
        "This bug needs exploration (random scenarios)"
    } else {
        "This bug was also explored with random scenarios"
    };
    let time = duration(*wall_s);
    Some(sanitize_line(&match found {
        Some(run) => {
            let message = message.as_deref().unwrap_or_default();
            format!(
                "{prefix}. Exploration found the bug in run {}, after {time}: {message}",
                count(run + 1)
            )
        }
        None => {
            format!("Exploration did not find this bug in {} ({time}).", plural(*runs, "run"))
        }
    }))
}
