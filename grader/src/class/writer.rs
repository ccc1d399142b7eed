//! From what is known of a submission to its points and its reports: those of the teacher, and
//! those of the student, in which nothing tells of hidden tests.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::fs;
use std::path::Path;

use reports::Report;
use reports::class::{Row, Status, TestCounts};
use reports::html::timelines::Timelines;
use reports::score::{Adjusted, Marks, Score};
use reports::terminal::Options;
use reports::visible;
use xxhash_rust::xxh3::xxh3_64;

use super::adjustment::Adjustment;
use super::folders::ReportFolders;
use super::journal::Done;
use super::roster::Entry;
use crate::exit::Result;
use crate::plan::marking::Marking;
use crate::plan::submission::Source;
use crate::terminal;

/// How reports are made.
pub(crate) struct ReportWriter<'a> {
    /// How points are given, and what students do not see.
    pub(crate) marking: &'a Marking,
    /// Whether pages are written, too.
    pub(crate) html: bool,
    /// Where reports go.
    pub(crate) folders: &'a ReportFolders,
    /// Points that there are for a whole submission.
    pub(crate) of: f64,
    /// Adjustments of the points, by the names of the submissions.
    pub(crate) adjustments: BTreeMap<String, Adjustment>,
}

/// Columns of reports in files.
const WIDTH: usize = 100;

/// The report as a machine reads it, and the pages.
pub(crate) const JSON: &str = "report.json";
const PAGE: &str = "report.html";

impl ReportWriter<'_> {
    /// The row of a submission of which nothing is known.
    pub(crate) fn blank(&self, entry: &Entry) -> Row {
        let path = entry.package.as_ref().map_or(&*entry.path, Source::path);
        Row {
            id: entry.id.clone(),
            name: entry.name.clone(),
            columns: entry.columns.clone(),
            path: path.to_string_lossy().into_owned(),
            status: Status::Graded,
            reason: None,
            score: Score::none_of(self.of).rounded(),
            earned: None,
            days_late: None,
            suites: Vec::new(),
            tests: TestCounts::default(),
            runs: 0,
            failed_runs: 0,
            flaky: Vec::new(),
            confinement: None,
            wall_s: 0.0,
            reports: ReportFolders::place_of(&entry.id),
        }
    }

    /// Gives the points that the runs deserve, and says why they are what they are.
    pub(crate) fn score(&self, done: &mut Done) {
        let scheme = &self.marking.scheme;
        let row = done.row.clone();
        done.row = if done.counts.is_empty() {
            Row { score: Score::none_of(self.of).rounded(), ..row }
        } else {
            row.with_points(&done.counts, scheme)
        };
        let mut reasons: Vec<String> =
            done.cause.iter().cloned().chain(scheme.unearned(&done.counts)).collect();
        let adjustment = self.adjustment(&done.row);
        let earned = done.row.score;
        let points = adjustment.of(earned.points);
        done.row.score = Score { points: points.unwrap_or(earned.points), ..earned }.rounded();
        done.row.earned = points.map(|_| earned.points);
        done.row.days_late = adjustment.days_late;
        done.is_exception = adjustment.is_exception;
        reasons.extend(adjustment.why);
        done.row.reason = (!reasons.is_empty()).then(|| reasons.join("; "));
        done.marked = self.marks(&done.row);
    }

    /// The adjustment of this submission's points. Work that was not handed in is not late.
    fn adjustment(&self, row: &Row) -> Adjustment {
        let found = self.adjustments.get(&row.id).cloned().unwrap_or_default();
        let counts = row.status != Status::NoSubmission || found.is_decided();
        if counts { found } else { found.without_effect() }
    }

    /// A hash of all that the submission's points and reports are made by, besides its runs.
    fn marks(&self, row: &Row) -> String {
        let Marking { scheme, hidden, .. } = self.marking;
        let all = (scheme, hidden.texts(), self.of, self.adjustment(row), &row.name);
        format!("{:016x}", xxh3_64(format!("{all:?}").as_bytes()))
    }

    /// Whether the submission has the points and the reports that it would get now.
    pub(crate) fn is_current(&self, done: &Done) -> bool {
        let has = |file| self.folders.file(&done.row.id, file).is_file();
        let lacks_page = self.html && has(JSON) && !has(PAGE);
        done.marked == self.marks(&done.row) && !lacks_page
    }

    /// Gives the submission the points that it gets now, and writes its reports anew from those
    /// that are there.
    pub(crate) fn print_again(&self, done: &mut Done) -> Result<()> {
        self.score(done);
        let id = &done.row.id;
        if !done.row.status.has_report() {
            let text = fs::read_to_string(self.folders.file(id, "report.txt")).unwrap_or_default();
            let details = text.split_once("\n\n").map_or("", |(_heading, details)| details);
            return self.write_failure(done, details);
        }
        match Report::read(&self.folders.file(id, JSON)) {
            Ok(report) => self.write_reports(done, &report),
            Err(error) => {
                let what = format!("{id} has new points, but its reports still show the old ones");
                terminal::warn(&format!("{what}: {error}"));
                Ok(())
            }
        }
    }

    /// Writes what was found by running the submission.
    pub(crate) fn write_reports(&self, done: &Done, report: &Report) -> Result<()> {
        let id = &done.row.id;
        let write = |file: &str, text: &str| self.folders.write(id, file, text);
        let options = Options { width: WIDTH, color: false };
        let mut full = report.clone();
        self.marking.scheme.mark(&mut full);
        if let Some(marks) = &mut full.score {
            let points = done.row.earned.map(|_| done.row.score.points);
            marks.adjusted = self.adjustment(&done.row).why.map(|why| Adjusted { points, why });
        }
        let seen = visible::without(&full, |test| self.marking.hidden.is_match(test));
        let seen = visible::elsewhere(seen);
        let text = |report, heading: String| heading + &reports::terminal::render(report, options);
        write(JSON, &reports::json::render(&full))?;
        write("report.txt", &text(&full, heading(&done.row)))?;
        write("student.txt", &text(&seen, self.heading_for_student(done, seen.score.as_ref())))?;
        // Pages that are there stay true, whoever calls.
        if self.html || self.folders.file(id, PAGE).is_file() {
            let page = |report| reports::html::render(report, &Timelines::read(report));
            write(PAGE, &page(&full))?;
            write("student.html", &page(&seen))?;
        }
        Ok(())
    }

    /// Writes what is told of a submission without a report: `details` is what a compiler said.
    pub(crate) fn write_failure(&self, done: &Done, details: &str) -> Result<()> {
        let row = &done.row;
        let student = self.heading_for_student(done, None) + details;
        self.folders.write(&row.id, "report.txt", &(heading(row) + details))?;
        self.folders.write(&row.id, "student.txt", &elsewhere(&student, row))
    }

    /// The heading for the student, without what tells of hidden tests: the sum, and the reasons
    /// for it.
    fn heading_for_student(&self, done: &Done, seen: Option<&Marks>) -> String {
        let row = &done.row;
        let hides = !self.marking.hidden.is_empty();
        let points = match seen {
            Some(Marks { score: Score { points, of }, partial: true, .. }) => {
                format!("{points} of {of} points for the tests shown")
            }
            None if hides && row.score.points > 0.0 => format!("{} points", row.score.points),
            None if hides => "no points".to_owned(),
            _ => return heading(row),
        };
        let mut text = format!("{}: {points}, {}\n", title(row), row.status);
        // Why tests were given up names them; the report does it without those that are hidden.
        if let Some(cause) = done.cause.as_ref().filter(|_| row.status != Status::Graded) {
            let _ = writeln!(text, "{cause}");
        }
        // The report says this, too.
        if let Some(why) = self.adjustment(row).why.filter(|_| seen.is_none()) {
            let _ = writeln!(text, "{why}");
        }
        text + "\n"
    }
}

/// `text` for the student, whose submission does not lie where it was graded.
fn elsewhere(text: &str, row: &Row) -> String {
    match Path::new(&row.path).parent() {
        Some(parent) if parent != Path::new("/") => {
            text.replace(&format!("{}/", parent.display()), "")
        }
        _ => text.to_owned(),
    }
}

/// The heading of a report: one paragraph.
fn heading(row: &Row) -> String {
    let Score { points, of } = row.score;
    let mut text = format!("{}: {points} of {of} points, {}\n", title(row), row.status);
    if let Some(reason) = &row.reason {
        let _ = writeln!(text, "{reason}");
    }
    text + "\n"
}

/// The submission's id, with its student's name if that is known.
fn title(row: &Row) -> String {
    let name = row.name.as_ref().map_or_else(String::new, |name| format!(" ({name})"));
    format!("{}{name}", row.id)
}
