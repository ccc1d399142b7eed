//! A class as a page, for its instructors: how the points are spread, and what most submissions
//! have trouble with. Everything leads to the page of the submission that it is about.

mod links;
mod questions;

use std::path::Path;

use serde::Serialize;

use super::bundle::{self, Bundle};
use super::head::{Badge, Count, FailedTests, Head, Remark, Written};
use crate::account::words;
use crate::class::survey::{Common, Survey};
use crate::class::{
    Class, FlakyTest, ListedHandIn, Row, Status, TestCounts, confinements, held_statuses, scores,
    statuses,
};
use crate::score::Score;
use crate::units::{count, percent, plural};
use links::{Link, Links};
use questions::Form;

/// The parts into which the points are divided, below all of them.
const STEPS: usize = 10;

/// Data for the template.
#[derive(Serialize)]
struct Page {
    title: String,
    head: Head,
    form: Option<Form>,
    /// Submissions by their points, the best first.
    points: Vec<Entry>,
    tests: Vec<Entry>,
    failures: Vec<Entry>,
    /// Submissions with flaky tests, and these tests.
    flaky: Vec<Link>,
    /// Submissions about which there is something to know, and what.
    remarkable: Vec<Link>,
    submissions: Vec<Scored>,
    explained: Vec<Explained>,
    written: Written,
    bundle: Bundle,
}

/// Something that submissions have in common.
#[derive(Serialize)]
struct Entry {
    name: String,
    note: String,
    /// How many have it, in words.
    many: String,
    /// The part of the class, in hundredths.
    part: f64,
    submissions: Vec<Link>,
}

/// A submission with its points, and how many of its tests passed, are flaky, failed, and neither.
#[derive(Serialize)]
struct Scored {
    submission: Link,
    numbers: [String; 5],
}

/// A submission with every hand-in of its student or team.
#[derive(Serialize)]
struct Explained {
    submission: Link,
    /// Sentences on its penalty, its grace days and what was chosen.
    remarks: Vec<String>,
    hand_ins: Vec<HandIn>,
}

#[derive(Serialize)]
struct HandIn {
    what: Link,
    when: String,
    worth: String,
    verdict: String,
    counts: bool,
}

/// The class as a page for the folder of the class's reports. It links only each row's
/// `report.html`, and looks at no file.
pub fn render(class: &Class, survey: &Survey) -> String {
    page(class, survey, &Links::default())
}

/// The class as a page for `folder`, the absolute path of the class's reports. It links the reports
/// and the students' files that exist now.
pub fn render_in(folder: &Path, class: &Class, survey: &Survey) -> String {
    page(class, survey, &Links::from_folder(folder))
}

fn page(class: &Class, survey: &Survey, links: &Links) -> String {
    let head = head(class, survey);
    let rows = &class.submissions;
    let has_flaky = rows.iter().filter(|row| !row.flaky.is_empty());
    // Which commit or attempt counts is routine, and stands with the hand-ins.
    let is_routine = |row: &Row| {
        row.reason.as_ref().is_none_or(|reason| {
            !row.hand_ins.is_empty()
                && row.handed_in.repaired.is_empty()
                && *reason == row.handed_in.notes.join("; ")
        })
    };
    let remarkable = rows.iter().filter(|row| !is_routine(row));
    let page = Page {
        title: head.title(),
        head,
        form: Form::of(class, links),
        points: points(rows, links),
        tests: survey.tests.iter().map(|common| entry(common, rows, links)).collect(),
        failures: survey.failures.iter().map(|common| entry(common, rows, links)).collect(),
        flaky: has_flaky.map(|row| links.row(row, &flaky(&row.flaky))).collect(),
        remarkable: remarkable
            .map(|row| links.row(row, row.reason.as_deref().unwrap_or_default()))
            .collect(),
        submissions: class
            .rows_by_urgency()
            .into_iter()
            .map(|row| Scored::new(row, links))
            .collect(),
        explained: rows
            .iter()
            .filter(|row| !row.hand_ins.is_empty())
            .map(|row| Explained::new(row, links))
            .collect(),
        written: Written::new(&class.tool, &class.schema),
        bundle: Bundle::of(&bundle::CLASS),
    };
    super::fill("class.html", page)
}

fn head(class: &Class, survey: &Survey) -> Head {
    let rows = &class.submissions;
    let mut facts =
        vec![("seed", class.seed.to_string()), ("runs of each test", count(class.count))];
    if let Some([least, median, most]) = scores(rows) {
        facts.insert(0, ("points", format!("{least}/{median}/{most} (min/median/max)")));
    }
    facts.extend(held_statuses(rows).map(|held| ("of those under review", held)));
    let mut remarks = vec![Remark::new(
        false,
        "This page is for instructors: it shows hidden tests, and so do the pages it links to.",
    )];
    remarks.extend(confinements(rows).iter().map(|line| Remark::new(true, line)));
    let submissions = |many| plural(many, "submission");
    if class.waiting > 0 {
        let waiting = format!("Still to be graded: {}", submissions(class.waiting));
        remarks.insert(0, Remark::new(true, &waiting));
    }
    if survey.unread > 0 {
        let unread = format!("Reports that cannot be read: {}", submissions(survey.unread));
        remarks.insert(0, Remark::new(true, &unread));
    }
    Head {
        brand: "class report",
        subject: class.suites().into_iter().map(words).collect::<Vec<_>>().join(", "),
        headline: statuses(rows),
        verdict: Badge { class: "none", symbol: "", word: "" },
        failed: FailedTests::default(),
        counts: counts(rows),
        facts,
        remarks,
    }
}

fn counts(rows: &[Row]) -> Vec<Count> {
    let all = [
        (Status::Review, Badge::unknown("under review")),
        (Status::Graded, Badge::pass("graded")),
        (Status::OutOfTime, Badge::unknown("out of time")),
        (Status::DoesNotBuild, Badge::fail("not built")),
        (Status::NoSubmission, Badge::none("no submission")),
        (Status::NoTests, Badge::fail("no tests")),
    ];
    let many = |status| rows.iter().filter(|row| row.status == status).count() as u64;
    let some = all.into_iter().filter(|(status, _)| many(*status) > 0);
    some.map(|(status, verdict)| Count {
        text: format!("{} {}", count(many(status)), verdict.word),
        verdict,
    })
    .collect()
}

/// How many submissions have all points, 90 % of them, and so on.
fn points(rows: &[Row], links: &Links) -> Vec<Entry> {
    let name = |step| match step {
        STEPS => "all points".to_owned(),
        0 => format!("under {}", percent(1.0 / STEPS as f64)),
        _ => format!("from {}", percent(step as f64 / STEPS as f64)),
    };
    let entry = |at| {
        let those = rows.iter().filter(|row| step(row.score) == at);
        Entry::new(name(at), "", those.map(|row| links.scored_row(row)).collect(), rows.len())
    };
    (0..=STEPS).rev().map(entry).collect()
}

/// The step that a score has reached. Points that were set by hand may be any number.
fn step(Score { points, of }: Score) -> usize {
    // The cast rounds down, and makes 0 of what is negative.
    ((points / of * STEPS as f64) as usize).min(STEPS)
}

fn entry(common: &Common, rows: &[Row], links: &Links) -> Entry {
    let links = common.affected.iter().map(|case| {
        let note = format!("{} failed", plural(case.failed, "run"));
        links.row(&rows[case.row], &note).at_test(&case.test)
    });
    Entry::new(words(&common.what), &common.note, links.collect(), rows.len())
}

/// `part2/re-election 12 %, part2/backup 5 %`
fn flaky(tests: &[FlakyTest]) -> String {
    let told = tests.iter().map(|flaky| format!("{} {}", flaky.test, percent(flaky.failure_rate)));
    told.collect::<Vec<_>>().join(", ")
}

impl Entry {
    fn new(name: String, note: &str, submissions: Vec<Link>, all: usize) -> Self {
        let many = submissions.len();
        Self {
            name,
            note: words(note),
            many: format!("{} of {}", count(many as u64), count(all as u64)),
            part: many as f64 * 100.0 / all.max(1) as f64,
            submissions,
        }
    }
}

impl Explained {
    fn new(row: &Row, links: &Links) -> Self {
        let hand_in = |listed: &ListedHandIn| HandIn {
            what: links.titled_report(&listed.what, listed.report.as_deref()),
            when: words(&listed.when()),
            worth: listed.worth(),
            verdict: words(&listed.verdict()),
            counts: listed.counts,
        };
        let remarks = row.reason.iter().cloned().chain(row.grace.map(|days| days.to_string()));
        Self {
            submission: links.scored_row(row),
            remarks: remarks.map(|remark| words(&remark)).collect(),
            hand_ins: row.hand_ins.iter().map(hand_in).collect(),
        }
    }
}

impl Scored {
    fn new(row: &Row, links: &Links) -> Self {
        let TestCounts { pass, flaky, fail, not_implemented, undetermined } = row.tests;
        let tests = [pass, flaky, fail, not_implemented + undetermined].map(count);
        let [pass, flaky, fail, other] = tests;
        let numbers = [row.score.points.to_string(), pass, flaky, fail, other];
        let statuses = [row.status].into_iter().chain(row.provisional);
        let statuses = statuses.filter(|status| *status != Status::Graded);
        let note = statuses.map(|status| status.to_string()).collect::<Vec<_>>().join(", ");
        Self { submission: links.row(row, &note), numbers }
    }
}
