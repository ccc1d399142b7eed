//! A class that another version of the grader began.
//!
//! Its grades stand, and its points follow the settings as in any class. No run is added to it,
//! because students would then be graded by different tests.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;

use protocol::harmless;
use reports::Report;
use reports::class::{Question, Row, Status, Topic};
use reports::counts::SuiteCounts;
use reports::score::Scheme;
use serde::Deserialize;

use super::Entry;
use super::grades::Grades;
use super::journal::{self, Done, Journal, Terms};
use super::plan::ClassPlan;
use super::writer::JSON;
use crate::exit::{Result, Stop, WRITE_FAILED};
use crate::files::{self, JOURNAL_CAP, Links};
use crate::terminal;
use classroom::entry::reports_of;
use classroom::names;

/// The first schema of the journal. Its lines have no counts, and its reports lie beside it. Lines
/// of the current schema are appended to such a journal, and the old grader can still read it.
pub(super) const SCHEMA_1: &str = "lab-class-journal/1";

/// Whether the journal in `folder` has [`SCHEMA_1`], whose grader also gave points for all labs
/// at once.
pub(crate) fn is_version_1(folder: &Path) -> bool {
    let bytes = files::bytes(&folder.join(journal::FILE), JOURNAL_CAP, Links::Followed);
    let bytes = bytes.unwrap_or_default();
    let first = serde_json::Deserializer::from_slice(&bytes).into_iter::<Terms>().next();
    matches!(first, Some(Ok(terms)) if terms.schema == SCHEMA_1)
}

/// Reads a line of [`SCHEMA_1`]. [`attach_reports`] adds its counts.
pub(super) fn read_line(line: &[u8]) -> serde_json::Result<Done> {
    #[derive(Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Line {
        digest: String,
        row: Row,
    }
    let Line { digest, mut row } = harmless::from_json(line, &["path"])?;
    row.id = names::plain(&row.id);
    let (counts, cause) = (Vec::new(), row.reason.clone());
    let marked = String::new();
    let (is_exception, is_verified, time_zone) = (false, false, None);
    Ok(Done {
        digest,
        chosen_by: None,
        counts,
        cause,
        questions: Vec::new(),
        tried: Vec::new(),
        is_exception,
        is_verified,
        time_zone,
        marked,
        row,
    })
}

/// Links today's folder for the reports on `done` to the one that [`SCHEMA_1`] has in `out`, and
/// takes the counts from the report. Nothing is moved, so paths in reports and scripts stay valid.
pub(super) fn attach_reports(done: &mut Done, out: &Path) -> Result<()> {
    let link = out.join(reports_of(&done.row.id));
    if done.marked.is_empty() && !link.is_symlink() {
        // The old grader has graded a student who had no submission when this one last looked.
        for file in ["report.txt", "student.txt"] {
            let _ = fs::remove_file(link.join(file));
        }
        let _ = fs::remove_dir(&link);
    }
    if link.symlink_metadata().is_err() && out.join(&done.row.reports).is_dir() {
        let linked = fs::create_dir_all(link.parent().unwrap_or(out))
            .and_then(|()| symlink(Path::new("..").join(&done.row.reports), &link));
        linked.map_err(|error| {
            let advice = "copy the class's reports to a file system that has symbolic links";
            let link = link.display();
            Stop::new(WRITE_FAILED, format!("cannot create the link {link}: {error}; {advice}"))
        })?;
    }
    if !can_be_rescored(done) {
        match Report::read(&link.join(JSON)) {
            Ok(report) => done.counts = SuiteCounts::of(&report),
            Err(why) => terminal::warn(&format!(
                "{} cannot be scored again until its report is restored: {why}",
                done.row.id
            )),
        }
    }
    Ok(())
}

/// Gives `done` the digest of `entry`, and says so, if version 1.0 graded the same sources.
pub(super) fn renew_digest(done: &mut Done, entry: &Entry) -> bool {
    let is_former = entry.former_digests.contains(&done.digest);
    if is_former {
        done.digest.clone_from(&entry.digest);
    }
    is_former
}

/// Accepts the files that are not tested in each row that version 1.1 or an earlier one has left
/// without a question. Their answers about such files rested on other facts.
pub(super) fn keep_settled(plan: &ClassPlan, entries: &mut [Entry], grades: &Grades) {
    let is_earlier = plan.intake.finder.digests.left_at.is_some();
    let rows = plan.summary.iter().filter(|_| is_earlier).flat_map(|old| &old.submissions);
    let settled: BTreeSet<&str> =
        rows.filter(|row| row.questions.is_empty()).map(|row| row.id.as_str()).collect();
    for entry in entries {
        let is_settled = grades.get(&entry.id).is_some_and(|done| {
            let is_same =
                done.digest == entry.digest || entry.former_digests.contains(&done.digest);
            // Those versions asked nothing about work that does not build.
            let was_seen =
                !plan.intake.answers.is_empty() || done.row.status == Status::DoesNotBuild;
            is_same && was_seen && settled.contains(&*done.row.id)
        });
        let is_untested = |question: &mut Question| is_settled && question.topic == Topic::Untested;
        for question in entry.questions.extract_if(.., is_untested) {
            plan.intake.answers.accept(&question);
        }
    }
}

/// Whether the results of its runs are known. Without them, new points would be zero.
pub(super) fn can_be_rescored(done: &Done) -> bool {
    !(done.row.status.has_report() && done.counts.is_empty())
}

/// The points that there are in a class of another grader, whose suites may have had other tests.
pub(crate) fn full_score(journal: &Journal, scheme: &Scheme) -> Option<f64> {
    journal.other_grader()?;
    let run = journal.all().find(|done| !done.counts.is_empty());
    let scored = run.map(|done| scheme.score(&done.counts).of);
    scored.or_else(|| journal.all().next().map(|done| done.row.score.of))
}

/// Those of `waiting` that may be graded into `journal`. In a class of another grader these are
/// the students without a submission, who need no run; a warning names the others.
pub(crate) fn gradable<'a>(journal: &Journal, waiting: Vec<&'a Entry>) -> Vec<&'a Entry> {
    let Some(why) = journal.other_grader() else { return waiting };
    terminal::warn(&format!(
        "this class was graded by another version of the grader ({why}); its grades stand and no \
         test is run; to run this version's tests, choose another --out, with --take-over {}",
        journal.folder().display()
    ));
    let (to_run, absent): (Vec<_>, _) = waiting.into_iter().partition(|one| one.package.is_ok());
    if !to_run.is_empty() {
        let ids: Vec<&str> = to_run.iter().map(|entry| entry.id.as_str()).collect();
        terminal::warn(&needs_runs(journal, &ids));
    }
    absent
}

/// Says that the submissions `ids` cannot be run in this class, and what to do.
pub(super) fn needs_runs(journal: &Journal, ids: &[&str]) -> String {
    format!(
        "new runs are needed for {}, but {} has the grades of another version of the grader; use \
         that version, or grade into another --out with --take-over (and --only for just these)",
        ids.join(", "),
        journal.folder().display()
    )
}
