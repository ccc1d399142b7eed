//! From what is known of a submission to its points and its reports: those of the teacher, and
//! those of the student, in which nothing tells of hidden tests.

use std::fs;

use reports::Report;
use reports::class::{Row, Status};
use reports::html::student::{self, Heading};
use reports::html::timelines::Timelines;
use reports::score::{Adjusted, Marks, Score};
use reports::terminal::Options;
use serde_json::{Value, json};
use xxhash_rust::xxh3::xxh3_64;

use super::folders::ReportFolders;
use super::journal::Done;
use super::places::Places;
use super::review::Review;
use super::{Entry, feedback, pages};
use crate::exit::Result;
use crate::terminal;
use classroom::adjustment::{Adjustment, Rules};
use classroom::export::feedback::{GROUP_PAGE, OWN_PAGE, is_shared};
use grader_core::plan::marking::Marking;

/// How reports are made.
pub(crate) struct ReportWriter<'a> {
    /// How points are given, and what students do not see.
    pub marking: &'a Marking,
    /// Whether pages are written, too.
    pub html: bool,
    /// Where reports go.
    pub folders: &'a ReportFolders,
    /// Points that there are for a whole submission.
    pub of: f64,
    /// The rules for late work, and exceptions.
    pub rules: &'a Rules,
    /// The questions that make a grade provisional.
    pub review: &'a Review<'a>,
    /// The name of the class's time zone, where anything is due.
    pub(crate) time_zone: Option<String>,
    /// The folders of this machine that students are not to see.
    pub places: &'a Places,
}

/// Said of a row under review. The questions themselves may name others, or hidden tests.
const PROVISIONAL: &str = "these points are provisional: the submission is under review";

/// Columns of reports in files.
const WIDTH: usize = 100;

/// The report as a machine reads it, and the pages.
pub const JSON: &str = "report.json";
const PAGE: &str = "report.html";

/// The name of the files for the instructor, without an ending.
const FULL_PAGE: &str = "report";

impl ReportWriter<'_> {
    /// Gives the points that the runs deserve, and says why they are what they are.
    pub(crate) fn score(&self, done: &mut Done) {
        let scheme = &self.marking.scheme;
        let (row, mut counts) = (done.row.clone(), done.counts.clone());
        if self.review.overrules_real_clock(done) {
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
        let adjustment = self.adjustment(&done.row);
        let earned = done.row.score;
        let points = adjustment.of(earned.points);
        done.row.score = Score { points: points.unwrap_or(earned.points), ..earned }.rounded();
        let exact = if done.counts.is_empty() { earned } else { scheme.score(&counts) };
        let exact = Score { points: adjustment.of(exact.points).unwrap_or(exact.points), ..exact };
        let is_same = |a: f64, b: f64| (a - b).abs() < 1e-9;
        let is_round = is_same(exact.points, done.row.score.points) && is_same(exact.of, earned.of);
        done.row.unrounded = (!is_round).then_some(exact);
        done.row.earned = points.map(|_| earned.points);
        done.row.days_late = adjustment.days_late;
        done.is_exception = adjustment.is_exception;
        done.time_zone.clone_from(&self.time_zone);
        reasons.extend(adjustment.why);
        reasons.extend(done.row.handed_in.notes.iter().cloned());
        done.row.reason = (!reasons.is_empty()).then(|| reasons.join("; "));
        done.marked = self.marks(done);
    }

    /// The adjustment of this submission's points. Work that was not handed in is not late.
    fn adjustment(&self, row: &Row) -> Adjustment {
        let found = self.rules.adjustment(&row.id, &row.handed_in);
        let counts = row.status != Status::NoSubmission || found.is_decided();
        if counts { found } else { found.without_effect() }
    }

    /// A hash of all that the submission's points and reports are made by, besides its runs.
    fn marks(&self, done: &Done) -> String {
        let row = &done.row;
        let adjustment = self.adjustment(row);
        let Adjustment { days_late, is_exception, why, .. } = &adjustment;
        hash(&json!([
            self.marking.points_key(),
            self.marking.hidden.texts(),
            self.of,
            [adjustment.of(0.0), adjustment.of(self.of), Some(adjustment.off)],
            (days_late, is_exception, why),
            (&row.name, &row.handed_in, &self.time_zone),
            [self.is_provisional(done), self.review.overrules_real_clock(done)],
        ]))
    }

    /// A hash of the points and penalties that decide which commit of `entry` is the best.
    pub(crate) fn choice_key(&self, entry: &Entry) -> Option<String> {
        let off = |version: &Entry| self.rules.adjustment(&version.id, &version.handed_in).off;
        let penalties: Vec<f64> = [entry].into_iter().chain(&entry.later).map(off).collect();
        (penalties.len() > 1).then(|| hash(&json!([self.marking.points_key(), penalties])))
    }

    fn is_provisional(&self, done: &Done) -> bool {
        !self.review.open(&done.row.id, Some(done)).is_empty()
    }

    /// Whether the submission has the points and the reports that it would get now.
    pub(crate) fn is_current(&self, done: &Done) -> bool {
        let has = |file| self.folders.file(&done.row.id, file).is_file();
        let lacks_page = self.html && has("report.txt") && !has(PAGE);
        let was_withdrawn = || !has("student.txt") && has(JSON);
        done.marked == self.marks(done) && !lacks_page && !was_withdrawn()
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
    pub(crate) fn write_reports(&self, done: &Done, report: &Report) -> Result<()> {
        let id = &done.row.id;
        let write = |file: &str, text: &str| self.folders.write(id, file, text);
        let options = Options { width: WIDTH, color: false };
        let mut full = report.clone();
        full.overrule_real_clock(self.review.overrules_real_clock(done));
        self.marking.scheme.mark(&mut full);
        if let Some(marks) = &mut full.score {
            let points = done.row.earned.map(|_| done.row.score.points);
            marks.adjusted = self.adjustment(&done.row).why.map(|why| Adjusted { points, why });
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
    pub(crate) fn write_failure(&self, done: &Done, details: &str) -> Result<()> {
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

    /// Writes the instructor's report `name` on `entry`, which would count with the answer
    /// `choice`, and returns the name of the file. It has no points, since those may change.
    pub(crate) fn write_other(
        &self,
        entry: &Entry,
        (name, choice, status): (&str, &str, Status),
        found: Result<&Report, String>,
    ) -> Result<String> {
        let (id, points) = (entry.id.clone(), format!("with the answer {choice}"));
        let heading = Heading { id, name: entry.name.clone(), points, status, reasons: Vec::new() };
        let options = Options { width: WIDTH, color: false };
        let (ending, content) = match (found, self.has_pages(&entry.id)) {
            (Ok(report), true) => {
                ("html", student::graded(&heading, report, &Timelines::read(report)))
            }
            (Ok(report), false) => {
                ("txt", text(&heading) + &reports::terminal::render(report, options))
            }
            (Err(details), _) => ("txt", text(&heading) + &details),
        };
        let file = format!("{name}.{ending}");
        self.folders.write(&entry.id, &file, &content).map(|()| file)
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
            let why = self.adjustment(row).why;
            let reasons = cause.into_iter().chain(why).chain(row.handed_in.notes.iter().cloned());
            let provisional = self.is_provisional(done).then(|| PROVISIONAL.to_owned());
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
        let provisional = self.is_provisional(done).then(|| PROVISIONAL.to_owned());
        Heading {
            id: row.id.clone(),
            name: row.name.clone(),
            points: format!("{points} of {of} points"),
            status: if provisional.is_some() { Status::Review } else { row.status },
            reasons: provisional.into_iter().chain(row.reason.clone()).collect(),
        }
    }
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
