//! The pages on one submission of a class, which begin with its student and its points.

use serde::Serialize;

use super::bundle::{self, Bundle};
use super::head::{Badge, Head, Remark};
use super::timelines::Timelines;
use super::view::{Page, all_words};
use super::{fill, report_page};
use crate::account::words;
use crate::class::Status;
use crate::model::Report;

/// Lines of a compiler's output that a page shows.
const MOST_LINES: usize = 2_000;

/// The first lines of a report on a submission of a class.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Heading {
    /// Id of the submission.
    pub id: String,
    /// Name of its student, if it is known.
    pub name: Option<String>,
    /// The points that count: `18 of 20 points`.
    pub points: String,
    /// How far its grading came.
    pub status: Status,
    /// Reasons for the points, a line each.
    pub reasons: Vec<String>,
}

/// Data for the template of [`ungraded`].
#[derive(Serialize)]
struct UngradedPage {
    title: String,
    head: Head,
    details: String,
    bundle: Bundle,
}

impl Heading {
    /// Puts the student, the points and their reasons at the top of `head`.
    fn lead(&self, head: &mut Head, rest: &str) {
        let id = &self.id;
        head.subject =
            words(&self.name.as_ref().map_or(id.clone(), |name| format!("{name} ({id})")));
        head.headline = format!("{}; {rest}", self.points);
        head.facts.retain(|(name, _)| *name != "score");
        let is_bad = self.status != Status::Graded;
        let reasons = self.reasons.iter().map(|reason| Remark::new(is_bad, reason));
        let own = std::mem::replace(&mut head.remarks, reasons.collect());
        let is_said = |remark: &Remark| {
            let said = remark.text().split_once(" points count: ").map_or(remark.text(), |it| it.1);
            self.reasons.iter().any(|reason| reason.contains(said))
        };
        head.remarks.extend(own.into_iter().filter(|remark| !is_said(remark)));
    }
}

/// The page on a submission whose tests were run.
pub fn graded(heading: &Heading, report: &Report, timelines: &Timelines) -> String {
    let mut page = Page::of(report, timelines);
    let review = if heading.status == Status::Review { "under review; " } else { "" };
    let verdicts = format!("{review}{}", page.head.headline);
    heading.lead(&mut page.head, &verdicts);
    report_page(page, report)
}

/// The page on a submission without a report; `details` is what a compiler said.
pub fn ungraded(heading: &Heading, details: &str) -> String {
    let mut head = Head {
        brand: "report",
        subject: String::new(),
        headline: String::new(),
        verdict: Badge::fail("fail"),
        failed: super::head::FailedTests::default(),
        counts: Vec::new(),
        facts: Vec::new(),
        remarks: Vec::new(),
    };
    let under = if heading.status == Status::Review { "under " } else { "" };
    heading.lead(&mut head, &format!("{under}{}", heading.status));
    let lines: Vec<String> = details.lines().map(str::to_owned).collect();
    let mut shown = all_words(&lines, MOST_LINES);
    if lines.len() > MOST_LINES {
        shown.push(format!("… and {} more lines", lines.len() - MOST_LINES));
    }
    let (title, bundle) = (head.title(), Bundle::of(&bundle::CLASS));
    fill("ungraded.html", UngradedPage { title, head, details: shown.join("\n"), bundle })
}
