//! The column `Status` of Moodle's grading worksheet, the only place where it writes an extension.

use std::collections::BTreeMap;

use crate::time::Moment;

/// Remarks that change no grade.
const HARMLESS: [&str; 12] = [
    "No submission",
    "Submission changes not allowed",
    "Graded",
    "follow up submission received",
    "resubmitted",
    "Not marked",
    "In marking",
    "Marking completed",
    "In review",
    "Ready for release",
    "Released",
    "",
];

/// Moodle's remarks on one student's submission.
#[derive(Clone, Debug, Default)]
#[allow(clippy::struct_excessive_bools, reason = "Moodle joins its remarks freely")]
pub(crate) struct Remarks {
    /// Whether it was submitted for grading.
    pub(crate) is_submitted: bool,
    /// Whether the student never submitted it. The download has such files, too.
    pub(crate) is_draft: bool,
    /// Whether a new attempt was granted and not begun. The download lacks the earlier attempts.
    pub(crate) is_reopened: bool,
    pub(crate) is_late: bool,
    pub(crate) extension: Option<Moment>,
    /// The remarks that are not understood.
    pub(crate) unknown: Vec<String>,
}

impl Remarks {
    /// The remarks in a student's `columns`, if these come from a worksheet.
    pub(crate) fn of(columns: &BTreeMap<String, String>) -> Option<Self> {
        let cell = |heading: &str| columns.iter().find(|it| it.0.eq_ignore_ascii_case(heading));
        cell("Identifier").filter(|(_, id)| id.starts_with("Participant "))?;
        let mut this = Self::default();
        for remark in cell("Status")?.1.split(" - ").map(|it| it.trim_matches([' ', '-'])) {
            let until = remark.strip_prefix("Extension granted until:");
            match (remark, until.and_then(|time| time.parse().ok())) {
                (_, Some(time)) => this.extension = Some(time),
                ("Submitted for grading", _) => this.is_submitted = true,
                ("Draft (not submitted)", _) => this.is_draft = true,
                ("Reopened", _) => (this.is_draft, this.is_reopened) = (true, true),
                _ if is_lateness(remark) => this.is_late = true,
                _ if HARMLESS.contains(&remark) => {}
                _ => this.unknown.push(remark.to_owned()),
            }
        }
        Some(this)
    }
}

/// Whether `remark` is like "2 days 3 hours late".
fn is_lateness(remark: &str) -> bool {
    let is_span = |span: &str| span == "now" || span.starts_with(|it: char| it.is_ascii_digit());
    remark.strip_suffix(" late").is_some_and(is_span) || remark.starts_with("Assignment is overdue")
}
