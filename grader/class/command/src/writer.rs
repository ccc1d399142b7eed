//! Computes the points of a submission and writes its reports. The instructor gets a full report,
//! and the student gets a report that reveals nothing about hidden tests.

use std::path::Path;

use reports::Report;
use reports::class::{Row, Status};
use reports::html::student::{self, Heading};
use reports::html::timelines::Timelines;
use reports::score::{Adjusted, Marks, Score};
use reports::terminal::Options;
use serde_json::{Value, json};
use xxhash_rust::xxh3::xxh3_64;

use crate::exit::Result;
use crate::folders::ReportFolders;
use crate::journal::JournalEntry;
use crate::redaction::PathRedactor;
use crate::results::{self, JSON_REPORT};
use crate::{feedback, student_view, terminal};
use class_import_export::export::feedback::{GROUP_PAGE, OWN_PAGE, is_shared};
use class_import_export::files::report_prefix;
use class_ledger::penalty::Adjustment;
use grader_core::plan::scoring::ScoringRules;

/// Computes the points and writes the reports for one row of the class's table of grades.
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub(crate) struct ReportWriter<'a> {
    /// The scoring rules, and the tests that are hidden from students.
    pub(crate) scoring: &'a ScoringRules,
    /// Whether HTML reports are written in addition to the text reports.
    pub(crate) html: bool,
    /// The grades folder, to which the reports are written.
    pub(crate) folders: &'a ReportFolders,
    /// The points of all tests together.
    pub(crate) full_score: f64,
    /// The maximum score of the lab, if the course states one.
    pub(crate) maximum: Option<f64>,
    /// The changes to the points from the tests: the late penalty, and any exception that the
    /// instructor made for this student, such as bonus points.
    pub(crate) adjustment: &'a Adjustment,
    /// Whether the points are provisional, because the row has an unanswered question for the
    /// instructor.
    pub(crate) is_provisional: bool,
    /// Whether only the original simulated runs decide if a test passes. A test that failed in the
    /// simulation may have passed when it was repeated, for example in real time. If this field is
    /// true, such passes are ignored.
    pub(crate) overrules_real_clock: bool,
    /// Whether a run costs points if it passed the course's Go test, but violated safety.
    pub(crate) charges_unsafe_runs: bool,
    /// The name of the time zone of the class. `None` if the class has no due date.
    pub(crate) time_zone: Option<String>,
    /// Removes the paths of the instructor's machine from the students' reports.
    pub(crate) redactor: &'a PathRedactor,
}

/// Notice in the reports of a row that is under review. The reports do not quote the questions for
/// the instructor, because a question may mention other students or hidden tests.
const PROVISIONAL_NOTICE: &str =
    "these points may still change, because the submission is under review by the instructor";

/// Describes the tests in a report that omits hidden tests.
const SHOWN_TESTS: &str = "the tests shown in this report";

/// The layout of the text reports.
const TEXT_OPTIONS: Options = Options { width: 100, color: false };

/// File name of the instructor's HTML report.
const HTML_REPORT: &str = "report.html";

/// File name of the instructor's reports, without the extension.
const FULL_REPORT_STEM: &str = "report";

/// The part of a report that follows the heading.
#[derive(Clone, Copy)]
enum Body<'a> {
    Tests(&'a Report),
    /// The reason why the tests were not run, such as the compiler output.
    Failure(&'a str),
}

impl Body<'_> {
    /// Renders the report as text. `version` is a line that says which upload or commit was graded.
    /// This line is a separate paragraph, because the first paragraph must stay short: it is copied
    /// into a comment when the grades are exported to a course platform.
    fn to_text(self, heading: &Heading, version: Option<&str>) -> String {
        let opening =
            heading_to_text(heading) + &version.map_or_default(|line| format!("{line}\n\n"));
        match self {
            Self::Tests(report) => opening + &reports::terminal::render(report, TEXT_OPTIONS),
            Self::Failure(details) => opening + details,
        }
    }

    fn to_html(self, heading: &Heading, version: Option<&str>) -> String {
        match self {
            Self::Tests(report) => {
                student::graded(heading, version, report, &Timelines::read(report))
            }
            Self::Failure(details) => student::ungraded(heading, version, details),
        }
    }
}

impl ReportWriter<'_> {
    /// Computes the points from the test results in `entry`, and stores them in `entry` with an
    /// explanation.
    fn compute_score(&self, entry: &mut JournalEntry) {
        let scheme = &self.scoring.scheme;
        let (row, mut counts) = (entry.row.clone(), entry.counts.clone());
        if self.overrules_real_clock {
            let tests = counts.iter_mut().flat_map(|suite| &mut suite.tests);
            tests.for_each(reports::counts::TestCounts::overrule_real_clock);
        }
        if self.charges_unsafe_runs {
            let tests = counts.iter_mut().flat_map(|suite| &mut suite.tests);
            tests.for_each(reports::counts::TestCounts::charge_unsafe_runs);
        }
        entry.row = if entry.counts.is_empty() {
            Row { score: Score::zero_out_of(self.full_score).rounded(), ..row }
        } else {
            row.with_points(&counts, scheme)
        };
        let mut reasons: Vec<String> =
            entry.cause.iter().cloned().chain(scheme.unearned(&counts)).collect();
        let adjustment = self.adjustment;
        let earned = entry.row.score;
        let points = adjustment.apply(earned.points);
        let final_score = |tests: Score| Score {
            points: adjustment.apply(tests.points).unwrap_or(tests.points),
            of: self.maximum.unwrap_or(tests.of),
        };
        entry.row.score = final_score(earned).rounded();
        let exact =
            final_score(if entry.counts.is_empty() { earned } else { scheme.score(&counts) });
        let is_same = |a: f64, b: f64| (a - b).abs() < 1e-9;
        let is_round =
            is_same(exact.points, entry.row.score.points) && is_same(exact.of, entry.row.score.of);
        entry.row.unrounded = (!is_round).then_some(exact);
        entry.row.earned = points.map(|_| earned.points);
        entry.row.hand_graded = adjustment.hand_graded.map(|part| part.points);
        entry.row.days_late = adjustment.days_late;

        entry.time_zone.clone_from(&self.time_zone);
        let parts = adjustment.hand_graded.and(adjustment.describe_parts(earned, "the tests"));
        reasons.splice(0..0, parts);
        reasons.extend(adjustment.why.clone());
        reasons.extend(entry.row.handed_in.notes.iter().cloned());
        entry.row.reason = (!reasons.is_empty()).then(|| reasons.join("; "));
        entry.marked = self.inputs_hash(entry);
    }

    /// Returns a hash of the settings that determine the points and the hidden tests.
    pub(crate) fn settings_hash(&self) -> String {
        let hidden_tests = self.scoring.hidden_tests.as_strings();
        let settings = json!([self.scoring.points_key(), hidden_tests, self.full_score]);
        // Without a maximum, the hash must equal the hash that earlier versions stored.
        hash_json(&self.maximum.map_or(settings.clone(), |maximum| json!([settings, maximum])))
    }

    /// Returns a hash that shows whether the points and reports of `entry` are outdated. It
    /// consists of the [`settings_hash`](Self::settings_hash) and a hash of all other inputs,
    /// except for the test results.
    ///
    /// The inputs include the text of the notes about the submission. The reports quote these
    /// notes, and their information is not stored anywhere else. If the wording of a note changes,
    /// the reports are therefore rewritten once from the stored test results. No test is run, and
    /// the points and the questions for the instructor stay the same.
    fn inputs_hash(&self, entry: &JournalEntry) -> String {
        let Row { name, columns, path, handed_in, grace, .. } = &entry.row;
        let flags = [self.is_provisional, self.overrules_real_clock, entry.is_exception];
        let adjustment = class_ledger::stored_keys::adjustment(self.adjustment);
        let inputs =
            json!([name, columns, path, handed_in, grace, self.time_zone, flags, adjustment]);
        let inputs = match &entry.graded_version {
            Some(version) => json!([inputs, version]),
            None => inputs,
        };
        let inputs = if self.charges_unsafe_runs { json!([inputs, "unsafe runs"]) } else { inputs };
        self.settings_hash() + &hash_json(&inputs)
    }

    /// Returns whether the points and the report files for `entry` are up to date. `stored_hash` is
    /// the `inputs_hash` from when they were last written.
    pub(crate) fn is_current(&self, entry: &JournalEntry, stored_hash: &str) -> bool {
        let has_file = |file| self.folders.file(&entry.row.id, file).is_file();
        let lacks_page = self.html && has_file("report.txt") && !has_file(HTML_REPORT);
        let was_withdrawn = || !has_file("student.txt") && has_file(JSON_REPORT);
        stored_hash == self.inputs_hash(entry) && !lacks_page && !was_withdrawn()
    }

    /// Recomputes the points of `entry` and regenerates its reports from the existing report files.
    /// `former_path` is the path that the submission had when those files were written. The new
    /// reports show the submission's current path instead.
    pub(crate) fn rescore_and_write(
        &self,
        entry: &mut JournalEntry,
        former_path: &str,
    ) -> Result<()> {
        self.compute_score(entry);
        let id = &entry.row.id;
        if !entry.row.status.has_report() {
            let details = results::read_failure_details(&self.folders.submission_folder(id));
            return self.write_failure(entry, &details);
        }
        match Report::read(&self.folders.file(id, JSON_REPORT)) {
            Ok(report) => {
                self.write_reports(entry, &replace_path(report, former_path, &entry.row.path))
            }
            Err(error) => {
                let message = format!(
                    "the points of submission `{id}` were recomputed, but its reports could not be \
                     updated and still show the old points"
                );
                terminal::warn(&format!("{message}: {error}"));
                // Rename the old reports for the student and the group, because they may show a
                // test that has been hidden since they were written.
                for page in [OWN_PAGE, GROUP_PAGE] {
                    feedback::rename_outdated(&self.folders.file(id, &format!("{page}.txt")))?;
                    feedback::rename_outdated(&self.folders.file(id, &format!("{page}.html")))?;
                }
                Ok(())
            }
        }
    }

    /// Writes the test `report` in its versions for the instructor, the student and, if needed, the
    /// student's group.
    fn write_reports(&self, entry: &JournalEntry, report: &Report) -> Result<()> {
        let mut full_report = report.clone();
        full_report.overrule_real_clock(self.overrules_real_clock);
        full_report.charge_unsafe_runs(self.charges_unsafe_runs);
        self.scoring.scheme.mark(&mut full_report);
        if let Some(marks) = &mut full_report.score {
            let points = entry.row.earned.map(|_| entry.row.score.points);
            let hand_graded = self.adjustment.hand_graded.map(|part| part.to_string());
            let why = hand_graded.into_iter().chain(self.adjustment.why.clone());
            let why = why.reduce(|first, second| format!("{first}; {second}"));
            marks.adjusted = why.map(|why| Adjusted { points, why });
        }
        let student_report = student_view::for_student(&full_report, |test| {
            self.scoring.hidden_tests.is_match(test)
        });
        let student_report = self.redactor.redact_report(student_report, &entry.row);
        self.folders.write(&entry.row.id, JSON_REPORT, &reports::json::render(&full_report))?;
        self.write_page(entry, FULL_REPORT_STEM, Body::Tests(&full_report))?;
        self.write_page(entry, OWN_PAGE, Body::Tests(&student_report))?;
        if is_shared(&entry.row) {
            let group_report = student_view::for_group(&student_report);
            self.write_page(entry, GROUP_PAGE, Body::Tests(&group_report))?;
        }
        Ok(())
    }

    /// Writes the reports for a submission whose tests were not run. `details` describes the error,
    /// and contains for example the compiler output.
    fn write_failure(&self, entry: &JournalEntry, details: &str) -> Result<()> {
        let row = &entry.row;
        self.folders.write(&row.id, results::DETAILS_FILE, details)?;
        let redacted = self.redactor.redact(details, row);
        self.write_page(entry, FULL_REPORT_STEM, Body::Failure(details))?;
        self.write_page(entry, OWN_PAGE, Body::Failure(&redacted))?;
        if is_shared(row) {
            self.write_page(entry, GROUP_PAGE, Body::Failure(&redacted))?;
        }
        Ok(())
    }

    /// Writes the report `page`, which is for the instructor, the student or the student's group.
    fn write_page(&self, entry: &JournalEntry, page: &str, body: Body<'_>) -> Result<()> {
        let marks = match body {
            Body::Tests(report) => report.score.as_ref(),
            Body::Failure(_) => None,
        };
        let heading = match page {
            OWN_PAGE => self.heading_for_student(entry, marks),
            GROUP_PAGE => self.heading_for_group(entry, marks),
            _ => self.heading(entry),
        };
        let id = &entry.row.id;
        let version = version_line(entry, page);
        self.folders.write(id, &format!("{page}.txt"), &body.to_text(&heading, version))?;
        if self.writes_html(id) {
            self.folders.write(id, &format!("{page}.html"), &body.to_html(&heading, version))?;
        }
        Ok(())
    }

    /// Returns `name` with the extension `.html` or `.txt`, depending on the format of the reports
    /// for the summary row `id`. The result is the file name for a report on a version of the
    /// submission that is not used for the grade.
    pub(crate) fn other_version_file(&self, id: &str, name: &str) -> String {
        format!("{name}.{}", if self.writes_html(id) { "html" } else { "txt" })
    }

    /// Writes the report for `other`, a submitted version that is not used for the grade, to `file`
    /// in the folder of `row`. The test results are read from the folder `from`. The report omits
    /// the points, because they may change.
    pub(crate) fn write_other_version(
        &self,
        row: &Row,
        file: &str,
        other: &JournalEntry,
        from: &Path,
    ) -> Result<()> {
        let heading = Heading {
            id: row.id.clone(),
            name: row.name.clone(),
            points: "a version of the submission that is not used for the grade".to_owned(),
            status: other.row.status,
            reasons: [other.row.path.clone()].into_iter().chain(other.cause.clone()).collect(),
        };
        let report = Report::read(&from.join(JSON_REPORT));
        let body = match &report {
            Ok(report) => Body::Tests(report),
            Err(_) => Body::Failure(&results::read_failure_details(from)),
        };
        let render = if self.writes_html(&row.id) { Body::to_html } else { Body::to_text };
        self.folders.write(&row.id, file, &render(body, &heading, None))
    }

    /// Returns whether HTML reports are written for the row `id`. Existing HTML reports are updated
    /// even without `--html`, so that they do not become outdated.
    fn writes_html(&self, id: &str) -> bool {
        self.html || self.folders.file(id, HTML_REPORT).is_file()
    }

    /// Returns the heading of the student's report. If the report omits hidden tests, the heading
    /// counts only the tests shown. The total score and its explanation would reveal information
    /// about the hidden tests.
    fn heading_for_student(&self, entry: &JournalEntry, visible_marks: Option<&Marks>) -> Heading {
        let row = &entry.row;
        let has_hidden_tests = !self.scoring.hidden_tests.is_empty();
        let mut parts = None;
        let points = match visible_marks {
            Some(Marks { score, partial: true, .. }) => {
                parts = self.adjustment.describe_parts(*score, SHOWN_TESTS);
                Some(self.points_without_hidden_tests(*score))
            }
            None if has_hidden_tests && row.score.points > 0.0 => {
                parts = self.adjustment.hand_graded.map(|part| part.to_string());
                Some(format!("{} points", row.score.points))
            }
            None if has_hidden_tests => Some("no points".to_owned()),
            _ => None,
        };
        let mut heading = self.heading(entry);
        if let Some(points) = points {
            // Omit `entry.cause` if the submission was graded, because this text may name hidden
            // tests. It lists the tests that the grader stopped because they hung. The body of the
            // report already shows which of the visible tests were stopped.
            let cause = entry.cause.clone().filter(|_| row.status != Status::Graded);
            let provisional = self.is_provisional.then(|| PROVISIONAL_NOTICE.to_owned());
            let reasons = [provisional, cause, parts, self.adjustment.why.clone()];
            heading.points = points;
            heading.reasons = reasons.into_iter().flatten().collect();
            heading.reasons.extend(row.handed_in.notes.iter().cloned());
            heading.reasons.extend(row.grace.map(|days| days.to_string()));
        }
        heading.reasons.iter_mut().for_each(|reason| *reason = self.redactor.redact(reason, row));
        heading
    }

    /// Describes the student's points if only the tests with the score `shown` are counted.
    fn points_without_hidden_tests(&self, shown: Score) -> String {
        let Some(points) = self.adjustment.apply(shown.points) else {
            return format!("{} of {} points for {SHOWN_TESTS}", shown.points, shown.of);
        };
        let points = Score { points, ..shown }.rounded().points;
        if self.adjustment.by_hand.is_some() {
            return format!("{points} points");
        }
        let beyond_tests = self.maximum.map_or(0.0, |maximum| maximum - self.full_score);
        let of = Score { of: shown.of + beyond_tests.max(0.0), ..shown }.rounded().of;
        format!("{points} of {of} points for the work shown in this report")
    }

    /// Returns the heading of the report for a whole group. It contains the points of the team,
    /// and nothing that applies to only one member.
    fn heading_for_group(&self, entry: &JournalEntry, visible_marks: Option<&Marks>) -> Heading {
        let row = &entry.row;
        let points = visible_marks.map_or(
            "no points for the tests".to_owned(),
            |Marks { score, partial, .. }| {
                let tests = if *partial { SHOWN_TESTS } else { "the tests" };
                format!("{} of {} points for {tests}", score.points, score.of)
            },
        );
        let cause = entry.cause.iter().filter(|_| row.status != Status::Graded);
        let reasons =
            cause.chain(&row.handed_in.notes).map(|reason| self.redactor.redact(reason, row));
        let hand_graded = self.adjustment.hand_graded.filter(|part| part.is_same_for_team);
        let hand_graded = hand_graded.map(|part| format!(", {part}"));
        Heading {
            id: "your upload".to_owned(),
            name: None,
            points: points + &hand_graded.unwrap_or_default(),
            status: row.status,
            reasons: reasons.chain([student_view::GROUP_REPORT_NOTICE.to_owned()]).collect(),
        }
    }

    /// Returns the heading of the instructor's report.
    fn heading(&self, entry: &JournalEntry) -> Heading {
        let row = &entry.row;
        let Score { points, of: full_score } = row.score;
        let provisional = self.is_provisional.then(|| PROVISIONAL_NOTICE.to_owned());
        // With a hand-graded part, the reason starts with the parts of the grade. Give them a line.
        let line_count = if row.hand_graded.is_some() { 2 } else { 1 };
        let reasons = row.reason.iter().flat_map(|reason| reason.splitn(line_count, "; "));
        Heading {
            id: row.id.clone(),
            name: row.name.clone(),
            points: format!("{points} of {full_score} points"),
            status: if provisional.is_some() { Status::Review } else { row.status },
            reasons: provisional
                .into_iter()
                .chain(reasons.map(str::to_owned))
                .chain(row.grace.map(|days| days.to_string()))
                .collect(),
        }
    }
}

/// Returns `report` with every occurrence of the path `from` replaced by `to`, for example in the
/// replay commands.
fn replace_path(report: Report, from: &str, to: &str) -> Report {
    let [from, to] = [from, to].map(|path| json!(path).to_string().trim_matches('"').to_owned());
    if from == to || from.is_empty() {
        return report;
    }
    // Parse a `Value` first, so that no second parser for `Report` has to be compiled.
    let value = reports::json::render(&report).replace(&from, &to).parse::<Value>();
    value.and_then(serde_json::from_value).unwrap_or(report)
}

fn hash_json(value: &Value) -> String {
    format!("{:016x}", xxh3_64(value.to_string().as_bytes()))
}

/// Returns the line of text that tells the reader which upload or commit was graded. `page` is the
/// name of the report, because the report for a group has a different line.
fn version_line<'a>(entry: &'a JournalEntry, page: &str) -> Option<&'a str> {
    let version = entry.graded_version.as_ref()?;
    Some(if page == GROUP_PAGE { &version.for_group } else { &version.for_student })
}

/// Formats a report heading as one paragraph of plain text.
fn heading_to_text(Heading { id, name, points, status, reasons }: &Heading) -> String {
    let prefix = report_prefix(id, name.as_deref());
    let status_prefix = if *status == Status::Review { "under " } else { "" };
    let first_line = format!("{prefix}{points}, {status_prefix}{status}");
    [first_line].iter().chain(reasons).map(|line| line.clone() + "\n").collect::<String>() + "\n"
}
