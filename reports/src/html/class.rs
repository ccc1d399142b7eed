//! A class as a page, for its instructors: how the points are spread, and what most submissions
//! have trouble with. Everything leads to the page of the submission that it is about.

use protocol::harmless;
use serde::Serialize;

use super::bundle::{self, Bundle};
use super::head::{Badge, Count, FailedTests, Head, Remark, Written};
use crate::account::words;
use crate::class::survey::{Common, Survey};
use crate::class::{
    Class, FlakyTest, Question, Row, Status, TestCounts, confinements, scores, statuses,
};
use crate::score::Score;
use crate::units::{count, percent, plural};

/// The parts into which the points are divided, below all of them.
const STEPS: usize = 10;

/// Data for the template.
#[derive(Serialize)]
struct Page {
    title: String,
    head: Head,
    questions: Vec<Asked>,
    /// Submissions by their points, the best first.
    points: Vec<Entry>,
    tests: Vec<Entry>,
    failures: Vec<Entry>,
    /// Submissions with flaky tests, and these tests.
    flaky: Vec<Link>,
    /// Submissions about which there is something to know, and what.
    remarkable: Vec<Link>,
    submissions: Vec<Scored>,
    written: Written,
    bundle: Bundle,
}

/// A question, with the submissions that wait for it, and each answer's meaning and command.
#[derive(Serialize)]
struct Asked {
    submissions: Vec<Link>,
    text: String,
    answers: Vec<[String; 2]>,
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

/// A link to the page of a submission.
#[derive(Serialize)]
struct Link {
    name: String,
    /// The page, relative to this one.
    page: String,
    /// The test that it leads to.
    test: Option<String>,
    note: String,
}

/// A submission with its points, and how many of its tests passed, are flaky, failed, and neither.
#[derive(Serialize)]
struct Scored {
    submission: Link,
    numbers: [String; 5],
}

/// The class as a page, which lies in the folder of the class's reports.
pub fn render(class: &Class, survey: &Survey) -> String {
    let head = head(class, survey);
    let rows = &class.submissions;
    let has_flaky = rows.iter().filter(|row| !row.flaky.is_empty());
    let remarkable = rows.iter().filter(|row| row.reason.is_some());
    let page = Page {
        title: head.title(),
        head,
        questions: class.questions().into_iter().map(Asked::new).collect(),
        points: points(rows),
        tests: survey.tests.iter().map(|common| entry(common, rows)).collect(),
        failures: survey.failures.iter().map(|common| entry(common, rows)).collect(),
        flaky: has_flaky.map(|row| Link::new(row, &flaky(&row.flaky))).collect(),
        remarkable: remarkable
            .map(|row| Link::new(row, row.reason.as_deref().unwrap_or_default()))
            .collect(),
        submissions: class.rows_by_urgency().into_iter().map(Scored::new).collect(),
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
fn points(rows: &[Row]) -> Vec<Entry> {
    let name = |step| match step {
        STEPS => "all points".to_owned(),
        0 => format!("under {}", percent(1.0 / STEPS as f64)),
        _ => format!("from {}", percent(step as f64 / STEPS as f64)),
    };
    let entry = |at| {
        let those = rows.iter().filter(|row| step(row.score) == at);
        let links = those.map(|row| {
            let Score { points, of } = row.score;
            Link::new(row, &format!("{points} of {of}"))
        });
        Entry::new(name(at), "", links.collect(), rows.len())
    };
    (0..=STEPS).rev().map(entry).collect()
}

/// The step that a score has reached. Points that were set by hand may be any number.
fn step(Score { points, of }: Score) -> usize {
    // The cast rounds down, and makes 0 of what is negative.
    ((points / of * STEPS as f64) as usize).min(STEPS)
}

fn entry(common: &Common, rows: &[Row]) -> Entry {
    let links = common.affected.iter().map(|case| Link {
        test: Some(words(&case.test)),
        ..Link::new(&rows[case.row], &format!("{} failed", plural(case.failed, "run")))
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

impl Asked {
    fn new((question, rows): (&Question, Vec<&Row>)) -> Self {
        let link = |row: &Row| {
            let Score { points, of } = row.score;
            Link::new(row, &format!("provisionally {points} of {of}"))
        };
        Self {
            submissions: rows.into_iter().map(link).collect(),
            text: words(&question.text),
            answers: question
                .answers
                .iter()
                .map(|it| [words(&it.meaning), harmless::line(&it.line)])
                .collect(),
        }
    }
}

impl Scored {
    fn new(row: &Row) -> Self {
        let TestCounts { pass, flaky, fail, not_implemented, undetermined } = row.tests;
        let tests = [pass, flaky, fail, not_implemented + undetermined].map(count);
        let [pass, flaky, fail, other] = tests;
        let numbers = [row.score.points.to_string(), pass, flaky, fail, other];
        let status = match row.status {
            Status::Graded => String::new(),
            other => other.to_string(),
        };
        Self { submission: Link::new(row, &status), numbers }
    }
}

impl Link {
    /// A link to all that is known of a submission. Without a run there is a text only.
    fn new(row: &Row, note: &str) -> Self {
        let file = "report.html";
        let owner = row.name.as_ref().map_or_else(String::new, |name| format!(" ({name})"));
        Self {
            name: words(&format!("{}{owner}", row.id)),
            page: format!("{}/{file}", row.reports),
            test: None,
            note: words(note),
        }
    }
}
