//! From what is known of a submission to its points and its reports: those of the teacher, and
//! those of the student, in which nothing tells of hidden tests.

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
use crate::journal::Done;
use crate::places::Places;
use crate::results::{self, JSON};
use crate::{feedback, pages, terminal};
use grader_core::plan::marking::Marking;
use grader_intake::export::feedback::{GROUP_PAGE, OWN_PAGE, is_shared};
use grader_ledger::penalty::Adjustment;

/// How the reports on one row are made.
pub(crate) struct ReportWriter<'a> {
    /// How points are given, and what students do not see.
    pub marking: &'a Marking,
    /// Whether pages are written, too.
    pub html: bool,
    /// Where reports go.
    pub folders: &'a ReportFolders,
    /// Points that there are for a whole submission.
    pub of: f64,
    /// The change that the row's time and its exception make to its points.
    pub adjustment: &'a Adjustment,
    /// Whether a question holds the row.
    pub is_provisional: bool,
    /// Whether the simulated runs count for tests that pass on the real clock.
    pub overrules_real_clock: bool,
    /// The name of the class's time zone, where anything is due.
    pub(crate) time_zone: Option<String>,
    /// The folders of this machine that students are not to see.
    pub places: &'a Places,
}

/// Said of a row under review. The questions themselves may name others, or hidden tests.
const PROVISIONAL: &str = "these points are provisional: the submission is under review";

/// Columns of reports in files.
const WIDTH: usize = 100;

/// The report as a page.
const PAGE: &str = "report.html";

/// The name of the files for the instructor, without an ending.
const FULL_PAGE: &str = "report";

impl ReportWriter<'_> {
    /// Gives the points that the runs deserve, and says why they are what they are.
    fn score(&self, done: &mut Done) {
        let scheme = &self.marking.scheme;
        let (row, mut counts) = (done.row.clone(), done.counts.clone());
        if self.overrules_real_clock {
            let tests = counts.iter_mut().flat_map(|suite| &mut suite.tests);
            tests.for_each(reports::counts::TestCounts::overrule_real_clock);
        }
        done.row = if done.counts.is_empty() {
            Row { score: Score::none_of(self.of).rounded(), ..row }
        } else {
            row.with_points(&counts, scheme)
        };
        let mut reasons: Vec<String> =
            done.cause.iter().cloned().chain(scheme.unearned(&counts)).collect();
        let adjustment = self.adjustment;
        let earned = done.row.score;
        let points = adjustment.apply(earned.points);
        done.row.score = Score { points: points.unwrap_or(earned.points), ..earned }.rounded();
        let exact = if done.counts.is_empty() { earned } else { scheme.score(&counts) };
        let exact =
            Score { points: adjustment.apply(exact.points).unwrap_or(exact.points), ..exact };
        let is_same = |a: f64, b: f64| (a - b).abs() < 1e-9;
        let is_round = is_same(exact.points, done.row.score.points) && is_same(exact.of, earned.of);
        done.row.unrounded = (!is_round).then_some(exact);
        done.row.earned = points.map(|_| earned.points);
        done.row.days_late = adjustment.days_late;

        done.time_zone.clone_from(&self.time_zone);
        reasons.extend(adjustment.why.clone());
        reasons.extend(done.row.handed_in.notes.iter().cloned());
        done.row.reason = (!reasons.is_empty()).then(|| reasons.join("; "));
        done.marked = self.marks(done);
    }

    /// A hash of the settings by which points are given and tests are hidden.
    pub(crate) fn settings(&self) -> String {
        hash(&json!([self.marking.points_key(), self.marking.hidden.texts(), self.of]))
    }

    /// The [`settings`](Self::settings), and a hash of all else that the submission's points and
    /// reports are made by, besides its runs.
    fn marks(&self, done: &Done) -> String {
        let Row { name, columns, path, handed_in, grace, .. } = &done.row;
        let flags = [self.is_provisional, self.overrules_real_clock, done.is_exception];
        let adjustment = format!("{:?}", self.adjustment);
        self.settings()
            + &hash(&json!([
                name,
                columns,
                path,
                handed_in,
                grace,
                self.time_zone,
                flags,
                adjustment
            ]))
    }

    /// Whether the submission has the points and the reports that it would get now, if it was
    /// last `marked` so.
    pub(crate) fn is_current(&self, done: &Done, marked: &str) -> bool {
        let has = |file| self.folders.file(&done.row.id, file).is_file();
        let lacks_page = self.html && has("report.txt") && !has(PAGE);
        let was_withdrawn = || !has("student.txt") && has(JSON);
        marked == self.marks(done) && !lacks_page && !was_withdrawn()
    }

    /// Gives the submission the points that it gets now, and writes its reports anew from those
    /// that are there. They name the folder `former_path`, where its work lay when they were made.
    pub(crate) fn print(&self, done: &mut Done, former_path: &str) -> Result<()> {
        self.score(done);
        let id = &done.row.id;
        if !done.row.status.has_report() {
            return self.write_failure(done, &results::details(&self.folders.of(id)));
        }
        match Report::read(&self.folders.file(id, JSON)) {
            Ok(report) => self.write_reports(done, &moved(report, former_path, &done.row.path)),
            Err(error) => {
                let what = format!("{id} has new points, but its reports still show the old ones");
                terminal::warn(&format!("{what}: {error}"));
                // They may also show a test that is hidden now.
                for (page, ending) in
                    [OWN_PAGE, GROUP_PAGE].iter().flat_map(|page| [(page, "txt"), (page, "html")])
                {
                    feedback::withdraw(&self.folders.file(id, &format!("{page}.{ending}")))?;
                }
                Ok(())
            }
        }
    }

    /// Writes what was found by running the submission.
    fn write_reports(&self, done: &Done, report: &Report) -> Result<()> {
        let id = &done.row.id;
        let write = |file: &str, text: &str| self.folders.write(id, file, text);
        let options = Options { width: WIDTH, color: false };
        let mut full = report.clone();
        full.overrule_real_clock(self.overrules_real_clock);
        self.marking.scheme.mark(&mut full);
        if let Some(marks) = &mut full.score {
            let points = done.row.earned.map(|_| done.row.score.points);
            marks.adjusted = self.adjustment.why.clone().map(|why| Adjusted { points, why });
        }
        let seen = pages::for_student(&full, |test| self.marking.hidden.is_match(test));
        let seen = self.places.hide_in_report(seen, &done.row);
        let shared = is_shared(&done.row).then(|| pages::for_group(&seen));
        let marks = seen.score.as_ref();
        let readers = [
            (FULL_PAGE, &full, self.heading(done)),
            (OWN_PAGE, &seen, self.heading_for_student(done, marks)),
        ];
        let group =
            shared.iter().map(|seen| (GROUP_PAGE, seen, self.heading_for_group(done, marks)));
        write(JSON, &reports::json::render(&full))?;
        for (name, report, heading) in readers.into_iter().chain(group) {
            write(
                &format!("{name}.txt"),
                &(text(&heading) + &reports::terminal::render(report, options)),
            )?;
            if self.has_pages(id) {
                write(
                    &format!("{name}.html"),
                    &student::graded(&heading, report, &Timelines::read(report)),
                )?;
            }
        }
        Ok(())
    }

    /// Writes what is told of a submission without a report: `details` is what a compiler said.
    fn write_failure(&self, done: &Done, details: &str) -> Result<()> {
        let row = &done.row;
        let seen = &*self.places.hide(details, row);
        let readers = [
            (FULL_PAGE, details, self.heading(done)),
            (OWN_PAGE, seen, self.heading_for_student(done, None)),
        ];
        let group = is_shared(row).then(|| (GROUP_PAGE, seen, self.heading_for_group(done, None)));
        for (name, details, heading) in readers.into_iter().chain(group) {
            self.folders.write(&row.id, &format!("{name}.txt"), &(text(&heading) + details))?;
            if self.has_pages(&row.id) {
                self.folders.write(
                    &row.id,
                    &format!("{name}.html"),
                    &student::ungraded(&heading, details),
                )?;
            }
        }
        Ok(())
    }

    /// The file, among the reports on the row `id`, for the report `name` on work that does not
    /// count.
    pub(crate) fn other_file(&self, id: &str, name: &str) -> String {
        format!("{name}.{}", if self.has_pages(id) { "html" } else { "txt" })
    }

    /// Writes that `file` for `row` from the reports in the folder `from`, which are on `other`. It
    /// has no points, since those may change.
    pub(crate) fn write_other(
        &self,
        row: &Row,
        file: &str,
        other: &Done,
        from: &Path,
    ) -> Result<()> {
        let heading = Heading {
            id: row.id.clone(),
            name: row.name.clone(),
            points: "work that does not count".to_owned(),
            status: other.row.status,
            reasons: [other.row.path.clone()].into_iter().chain(other.cause.clone()).collect(),
        };
        let options = Options { width: WIDTH, color: false };
        let content = match (Report::read(&from.join(JSON)), self.has_pages(&row.id)) {
            (Ok(report), true) => student::graded(&heading, &report, &Timelines::read(&report)),
            (Ok(report), false) => text(&heading) + &reports::terminal::render(&report, options),
            (Err(_), true) => student::ungraded(&heading, &results::details(from)),
            (Err(_), false) => text(&heading) + &results::details(from),
        };
        self.folders.write(&row.id, file, &content)
    }

    /// Pages that are there stay true, whoever calls.
    fn has_pages(&self, id: &str) -> bool {
        self.html || self.folders.file(id, PAGE).is_file()
    }

    /// The heading for the student, without what tells of hidden tests: the sum, and the reasons
    /// for it.
    fn heading_for_student(&self, done: &Done, seen: Option<&Marks>) -> Heading {
        let row = &done.row;
        let hides = !self.marking.hidden.is_empty();
        let points = match seen {
            Some(Marks { score: Score { points, of }, partial: true, .. }) => {
                Some(format!("{points} of {of} points for the tests shown"))
            }
            None if hides && row.score.points > 0.0 => Some(format!("{} points", row.score.points)),
            None if hides => Some("no points".to_owned()),
            _ => None,
        };
        let mut heading = self.heading(done);
        if let Some(points) = points {
            // Why tests were given up names them; the report does it without those that are hidden.
            let cause = done.cause.clone().filter(|_| row.status != Status::Graded);
            let why = self.adjustment.why.clone();
            let reasons = cause.into_iter().chain(why).chain(row.handed_in.notes.iter().cloned());
            let reasons = reasons.chain(row.grace.map(|days| days.to_string()));
            let provisional = self.is_provisional.then(|| PROVISIONAL.to_owned());
            heading = Heading {
                points,
                reasons: provisional.into_iter().chain(reasons).collect(),
                ..heading
            };
        }
        heading.reasons.iter_mut().for_each(|reason| *reason = self.places.hide(reason, row));
        heading
    }

    /// The heading for all members of a group: the points of the tests, and nothing that is true of
    /// only one of them.
    fn heading_for_group(&self, done: &Done, seen: Option<&Marks>) -> Heading {
        let row = &done.row;
        let points = seen.map_or("no points".to_owned(), |Marks { score, partial, .. }| {
            let tests = if *partial { "the tests shown" } else { "the tests" };
            format!("{} of {} points for {tests}", score.points, score.of)
        });
        let cause = done.cause.iter().filter(|_| row.status != Status::Graded);
        let reasons = cause.chain(&row.handed_in.notes).map(|reason| self.places.hide(reason, row));
        Heading {
            id: "your upload".to_owned(),
            name: None,
            points,
            status: row.status,
            reasons: reasons.chain([pages::NOT_PERSONAL.to_owned()]).collect(),
        }
    }

    /// The heading of the instructor's report.
    fn heading(&self, done: &Done) -> Heading {
        let row = &done.row;
        let Score { points, of } = row.score;
        let provisional = self.is_provisional.then(|| PROVISIONAL.to_owned());
        Heading {
            id: row.id.clone(),
            name: row.name.clone(),
            points: format!("{points} of {of} points"),
            status: if provisional.is_some() { Status::Review } else { row.status },
            reasons: provisional
                .into_iter()
                .chain(row.reason.clone())
                .chain(row.grace.map(|days| days.to_string()))
                .collect(),
        }
    }
}

/// `report` with the folder `to` wherever it names the folder `from`, as in its replay lines.
fn moved(report: Report, from: &str, to: &str) -> Report {
    let [from, to] = [from, to].map(|path| json!(path).to_string().trim_matches('"').to_owned());
    if from == to || from.is_empty() {
        return report;
    }
    serde_json::from_str(&reports::json::render(&report).replace(&from, &to)).unwrap_or(report)
}

fn hash(terms: &Value) -> String {
    format!("{:016x}", xxh3_64(terms.to_string().as_bytes()))
}

/// A heading as one paragraph.
fn text(Heading { id, name, points, status, reasons }: &Heading) -> String {
    let name = name.as_ref().map_or_else(String::new, |name| format!(" ({name})"));
    let under = if *status == Status::Review { "under " } else { "" };
    let first = format!("{id}{name}: {points}, {under}{status}");
    [first].iter().chain(reasons).map(|line| line.clone() + "\n").collect::<String>() + "\n"
}
