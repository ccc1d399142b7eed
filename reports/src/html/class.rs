//! Renders the instructors' overview page for a class. The page shows the grades, the
//! distribution of points and the most common failures, with links to the submissions' reports.

mod links;
mod questions;

use std::path::Path;

use serde::Serialize;

use super::bundle::{self, Bundle};
use super::head::{Badge, FailedTests, Footer, Header, Remark, VerdictCount};
use crate::class::survey::{Common, Survey};
use crate::class::{
    Class, FlakyTest, ListedHandIn, Row, RulingOption, SharedRemarks, Status,
    review_status_summary, sandbox_warnings, score_spread, status_summary,
};
use crate::plain_text::sanitize_line;
use crate::score::Score;
use crate::units::{count, percent, plural};
use links::{Link, LinkBuilder};
use questions::QuestionForm;

/// Number of equal buckets in the histogram of points. Full scores get one additional bucket.
const SCORE_BUCKETS: usize = 10;

/// Data for the template `class.html`.
#[derive(Serialize)]
struct ClassPage {
    title: String,
    head: Header,
    form: Option<QuestionForm>,
    /// The histogram of points: the submissions grouped by score, highest score first.
    points: Vec<SubmissionGroup>,
    tests: Vec<SubmissionGroup>,
    failures: Vec<SubmissionGroup>,
    /// Links to the submissions that have flaky tests. Each link's note lists these tests.
    flaky: Vec<Link>,
    /// Links to the submissions that have a remark for the instructor. Each link's note is the
    /// remark.
    remarkable: Vec<Link>,
    /// The headings for [`ScoreRow::numbers`].
    columns: Vec<&'static str>,
    submissions: Vec<ScoreRow>,
    explained: Vec<UploadHistory>,
    written: Footer,
    bundle: Bundle,
}

/// A group of submissions that share a score range, a failed test or a failure.
#[derive(Serialize)]
struct SubmissionGroup {
    name: String,
    note: String,
    /// The size of the group as text, for example `3 of 40`.
    many: String,
    /// The size of the group, as a percentage of all submissions.
    part: f64,
    submissions: Vec<Link>,
}

/// A row in the table of all submissions. `numbers` contains one cell for each [`Column`].
#[derive(Serialize)]
struct ScoreRow {
    submission: Link,
    status: String,
    numbers: Vec<String>,
}

/// The heading of a column in the table of all submissions, and a function that formats its cells.
type Column = (&'static str, fn(&Row) -> String);

/// A submission, with a list of all uploads by its student or team.
#[derive(Serialize)]
struct UploadHistory {
    submission: Link,
    /// Sentences about the submission's penalty, its grace days, and which upload was chosen.
    remarks: Vec<String>,
    hand_ins: Vec<UploadView>,
}

#[derive(Serialize)]
struct UploadView {
    what: Link,
    when: String,
    worth: String,
    verdict: String,
    counts: bool,
    options: Vec<RulingOption>,
}

/// Renders the overview page of a class, to be stored in the folder of the class's reports. The
/// page links only to each submission's `report.html`. This function does not access the file
/// system.
pub fn render(class: &Class, survey: &Survey) -> String {
    render_page(class, survey, &LinkBuilder::default())
}

/// Renders the overview page of a class, to be stored in `folder`, the absolute path of the class's
/// reports. The page links to the reports and student files that currently exist.
pub fn render_in(folder: &Path, class: &Class, survey: &Survey) -> String {
    render_page(class, survey, &LinkBuilder::from_folder(folder))
}

fn render_page(class: &Class, survey: &Survey, links: &LinkBuilder) -> String {
    let rows = &class.submissions;
    let shared = SharedRemarks::new(rows);
    let mut head = class_header(class, survey);
    head.remarks.extend(shared.lines().map(|line| Remark::new(false, &line)));
    let flaky_rows = rows.iter().filter(|row| !row.flaky.is_empty());
    let columns = score_columns(class);
    let page = ClassPage {
        title: head.title(),
        head,
        form: QuestionForm::from_class(class, links),
        points: score_histogram(rows, links),
        tests: survey.tests.iter().map(|common| affected_group(common, rows, links)).collect(),
        failures: survey
            .failures
            .iter()
            .map(|common| affected_group(common, rows, links))
            .collect(),
        flaky: flaky_rows.map(|row| links.row_link(row, &format_flaky_tests(&row.flaky))).collect(),
        remarkable: rows
            .iter()
            .filter_map(|row| Some(links.row_link(row, &remark_without_notes(row, &shared)?)))
            .collect(),
        columns: columns.iter().map(|(heading, _)| *heading).collect(),
        submissions: class
            .rows_by_urgency()
            .into_iter()
            .map(|row| ScoreRow::new(row, &columns, links))
            .collect(),
        explained: rows
            .iter()
            .filter(|row| !row.hand_ins.is_empty())
            .map(|row| UploadHistory::new(row, &shared, links))
            .collect(),
        written: Footer::new(&class.tool, &class.schema),
        bundle: Bundle::from_assets(&bundle::CLASS_ASSETS),
    };
    super::render_template("class.html", page)
}

/// Returns the columns of the table of all submissions. Late days and grace days are included only
/// if the class has them.
fn score_columns(class: &Class) -> Vec<Column> {
    fn days(number: Option<u64>) -> String {
        number.map_or_default(count)
    }
    let rows = &class.submissions;
    let mut columns: Vec<Column> = vec![("points", |row| row.score.points.to_string())];
    // The summary has a time zone only if the class has a deadline.
    if class.time_zone.is_some() || rows.iter().any(|row| row.days_late.is_some()) {
        columns.push(("days late", |row| days(row.days_late)));
    }
    if rows.iter().any(|row| row.grace.is_some()) {
        columns.push(("grace days used", |row| days(row.grace.map(|grace| grace.used))));
        columns.push(("grace days left", |row| days(row.grace.map(|grace| grace.left))));
    }
    columns.push(("tests passed", |row| count(row.tests.pass)));
    columns.push(("flaky", |row| count(row.tests.flaky)));
    columns.push(("failed", |row| count(row.tests.fail)));
    columns.push(("other", |row| count(row.tests.not_implemented + row.tests.undetermined)));
    columns
}

/// Returns the explanation of the points in `row`, or `None` if there is nothing to show.
///
/// Routine notes about the upload are removed from the explanation, because the list of uploads
/// already shows them. The notes stay if the staff repaired the work, or if the row has no list of
/// uploads.
fn remark_without_notes(row: &Row, shared: &SharedRemarks<'_>) -> Option<String> {
    let mut remarks = shared.other_remarks(row);
    if !row.hand_ins.is_empty() && row.handed_in.repaired.is_empty() {
        remarks.retain(|remark| row.handed_in.notes.iter().all(|note| note != remark));
    }
    (!remarks.is_empty()).then(|| remarks.join("; "))
}

fn class_header(class: &Class, survey: &Survey) -> Header {
    let rows = &class.submissions;
    let mut facts = vec![("seed", class.seed.to_string()), ("runs per test", count(class.count))];
    if let Some([min, median, max]) = score_spread(rows) {
        facts.insert(0, ("points", format!("{min}/{median}/{max} (min/median/max)")));
    }
    facts.extend(
        review_status_summary(rows)
            .map(|text| ("provisional status of the submissions under review", text)),
    );
    let mut remarks = vec![Remark::new(
        false,
        "This page is for instructors only. This page and the linked reports show hidden tests.",
    )];
    remarks.extend(sandbox_warnings(rows).iter().map(|line| Remark::new(true, line)));
    let submissions = |number| plural(number, "submission");
    if class.waiting > 0 {
        let waiting = format!("Still to be graded: {}", submissions(class.waiting));
        remarks.insert(0, Remark::new(true, &waiting));
    }
    if survey.unread > 0 {
        let unread = format!("The reports of {} could not be read.", submissions(survey.unread));
        remarks.insert(0, Remark::new(true, &unread));
    }
    Header {
        brand: "class report",
        subject: class.suites().into_iter().map(sanitize_line).collect::<Vec<_>>().join(", "),
        headline: status_summary(rows),
        verdict: Badge { class: "none", symbol: "", word: "" },
        failed: FailedTests::default(),
        counts: status_counts(rows),
        facts,
        remarks,
    }
}

fn status_counts(rows: &[Row]) -> Vec<VerdictCount> {
    let badges = [
        (Status::Review, Badge::unknown("under review")),
        (Status::Graded, Badge::pass("graded")),
        (Status::OutOfTime, Badge::unknown("out of time")),
        (Status::DoesNotBuild, Badge::fail("not built")),
        (Status::NoSubmission, Badge::none("no submission")),
        (Status::Unreadable, Badge::fail("unreadable")),
        (Status::NoTests, Badge::fail("no tests")),
    ];
    let rows_with = |status| rows.iter().filter(|row| row.status == status).count() as u64;
    let used_badges = badges.into_iter().filter(|(status, _)| rows_with(*status) > 0);
    used_badges
        .map(|(status, verdict)| VerdictCount {
            text: format!("{} {}", count(rows_with(status)), verdict.word),
            status: status.to_string(),
            verdict,
        })
        .collect()
}

/// Groups the submissions by score: full points, at least 90 %, at least 80 %, and so on.
fn score_histogram(rows: &[Row], links: &LinkBuilder) -> Vec<SubmissionGroup> {
    let name = |bucket| match bucket {
        SCORE_BUCKETS => "full points".to_owned(),
        0 => format!("under {}", percent(1.0 / SCORE_BUCKETS as f64)),
        _ => format!("from {}", percent(bucket as f64 / SCORE_BUCKETS as f64)),
    };
    let entry = |bucket| {
        let bucket_rows = rows.iter().filter(|row| score_bucket(row.score) == bucket);
        SubmissionGroup::new(
            name(bucket),
            "",
            bucket_rows.map(|row| links.scored_row_link(row)).collect(),
            rows.len(),
        )
    };
    (0..=SCORE_BUCKETS).rev().map(entry).collect()
}

/// Returns the index of the histogram bucket for a score. The index is clamped, because manually
/// set points can be any number.
fn score_bucket(Score { points, of }: Score) -> usize {
    // The cast to `usize` rounds down, and converts a negative value to 0.
    ((points / of * SCORE_BUCKETS as f64) as usize).min(SCORE_BUCKETS)
}

fn affected_group(common: &Common, rows: &[Row], links: &LinkBuilder) -> SubmissionGroup {
    let links = common.affected.iter().map(|case| {
        let note = format!("{} failed", plural(case.failed, "run"));
        links.row_link(&rows[case.row], &note).at_test(&case.test)
    });
    SubmissionGroup::new(sanitize_line(&common.what), &common.note, links.collect(), rows.len())
}

/// Formats flaky tests with their failure rates, for example
/// `part2/re-election 12 %, part2/backup 5 %`.
fn format_flaky_tests(tests: &[FlakyTest]) -> String {
    let descriptions =
        tests.iter().map(|flaky| format!("{} {}", flaky.test, percent(flaky.failure_rate)));
    descriptions.collect::<Vec<_>>().join(", ")
}

impl SubmissionGroup {
    fn new(name: String, note: &str, submissions: Vec<Link>, total: usize) -> Self {
        let size = submissions.len();
        Self {
            name,
            note: sanitize_line(note),
            many: format!("{} of {}", count(size as u64), count(total as u64)),
            part: size as f64 * 100.0 / total.max(1) as f64,
            submissions,
        }
    }
}

impl UploadHistory {
    fn new(row: &Row, shared: &SharedRemarks<'_>, links: &LinkBuilder) -> Self {
        let hand_in = |listed: &ListedHandIn| UploadView {
            what: links.titled_report_link(&listed.what, listed.report.as_deref()),
            when: sanitize_line(&listed.describe_time()),
            worth: listed.describe_points(),
            verdict: sanitize_line(&listed.describe_decision()),
            counts: listed.counts,
            options: listed.options.clone(),
        };
        let reason = Some(shared.other_remarks(row).join("; ")).filter(|text| !text.is_empty());
        let remarks = reason.into_iter().chain(row.grace.map(|days| days.to_string()));
        Self {
            submission: links.scored_row_link(row),
            remarks: remarks.map(|remark| sanitize_line(&remark)).collect(),
            hand_ins: row.hand_ins.iter().map(hand_in).collect(),
        }
    }
}

impl ScoreRow {
    fn new(row: &Row, columns: &[Column], links: &LinkBuilder) -> Self {
        let numbers = columns.iter().map(|(_, cell)| cell(row)).collect();
        let statuses = [row.status].into_iter().chain(row.provisional);
        let statuses = statuses.filter(|status| *status != Status::Graded);
        let note = statuses.map(|status| status.to_string()).collect::<Vec<_>>().join(", ");
        Self { submission: links.row_link(row, &note), status: row.status.to_string(), numbers }
    }
}
