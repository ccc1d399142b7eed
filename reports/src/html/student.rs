//! Renders the HTML page for one submission of a class. The page starts with the student, the
//! points and the graded version. Technical details such as the seed are at the end.

use serde::Serialize;

use super::bundle::{self, Bundle};
use super::failure::sanitize_lines;
use super::head::{Badge, Header, Remark};
use super::timelines::Timelines;
use super::view::ReportView;
use super::{render_report_page, render_template};
use crate::class::Status;
use crate::model::Report;
use crate::plain_text::sanitize_line;
use crate::score::Adjusted;

/// Maximum number of lines of compiler output that a page shows.
const MAX_COMPILER_LINES: usize = 2_000;

/// The student, points and status that are shown at the top of a submission's report.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Heading {
    /// ID of the submission.
    pub id: String,
    /// Name of the student, if known.
    pub name: Option<String>,
    /// The awarded points as text, for example `18 of 20 points`.
    pub points: String,
    /// The grading status of the submission.
    pub status: Status,
    /// Explanations of the awarded points, one line each.
    pub reasons: Vec<String>,
}

/// Template data for the page that [`ungraded`] renders.
#[derive(Serialize)]
struct UngradedPage {
    title: String,
    head: Header,
    version: Option<String>,
    details: String,
    bundle: Bundle,
}

impl Heading {
    fn mentions(&self, text: &str) -> bool {
        self.reasons.iter().any(|reason| reason.contains(text))
    }

    /// Writes the student, the points and the explanations of the points into the page header
    /// `head`. `summary` follows the points in the headline. `adjusted` is the course's adjustment
    /// of the points, which the header should mention only once.
    fn apply_to_header(&self, head: &mut Header, summary: &str, adjusted: Option<&Adjusted>) {
        let id = &self.id;
        head.subject =
            sanitize_line(&self.name.as_ref().map_or(id.clone(), |name| format!("{name} ({id})")));
        head.headline = format!("{}; {summary}", self.points);
        head.facts.retain(|(name, _)| *name != "score");
        let is_bad = self.status != Status::Graded;
        let reasons = self.reasons.iter().map(|reason| Remark::new(is_bad, reason));
        let report_remarks = std::mem::replace(&mut head.remarks, reasons.collect());
        let is_duplicate = |remark: &Remark| {
            let text = match adjusted {
                Some(adjusted) if remark.text() == sanitize_line(&adjusted.to_string()) => {
                    &adjusted.why
                }
                _ => remark.text(),
            };
            text.split("; ").all(|part| self.mentions(part))
        };
        head.remarks.extend(report_remarks.into_iter().filter(|remark| !is_duplicate(remark)));
    }
}

/// Renders the HTML page for a submission whose tests were run. `version` is a line that says which
/// upload or commit was graded. The page shows it below the points.
pub fn graded(
    heading: &Heading,
    version: Option<&str>,
    report: &Report,
    timelines: &Timelines,
) -> String {
    let mut page = ReportView::from_report(report, timelines);
    let review = if heading.status == Status::Review { "under review; " } else { "" };
    let verdicts = format!("{review}{}", page.head.headline);
    let adjusted = report.score.as_ref().and_then(|score| score.adjusted.as_ref());
    heading.apply_to_header(&mut page.head, &verdicts, adjusted);
    page.version = version.map(sanitize_line);
    page.notes.retain(|note| !heading.mentions(note.text()));
    render_report_page(page, report)
}

/// Renders the HTML page for a submission that has no report. `details` is the compiler output.
/// For `version`, see [`graded`].
pub fn ungraded(heading: &Heading, version: Option<&str>, details: &str) -> String {
    let mut head = Header {
        brand: "report",
        subject: String::new(),
        headline: String::new(),
        verdict: Badge::fail("fail"),
        failed: super::head::FailedTests::default(),
        counts: Vec::new(),
        facts: Vec::new(),
        remarks: Vec::new(),
    };
    let prefix = if heading.status == Status::Review { "under " } else { "" };
    heading.apply_to_header(&mut head, &format!("{prefix}{}", heading.status), None);
    let lines: Vec<String> = details.lines().map(str::to_owned).collect();
    let mut shown_lines = sanitize_lines(&lines, MAX_COMPILER_LINES);
    if lines.len() > MAX_COMPILER_LINES {
        shown_lines.push(format!("… and {} more lines", lines.len() - MAX_COMPILER_LINES));
    }
    let (title, bundle) = (head.title(), Bundle::from_assets(&bundle::CLASS_ASSETS));
    let version = version.map(sanitize_line);
    render_template(
        "ungraded.html",
        UngradedPage { title, head, version, details: shown_lines.join("\n"), bundle },
    )
}
