//! Converts a class that was graded by version 1.2 or earlier. Such a class has one summary row for
//! each graded submission, but no ledger (the record of all submissions and their results).
//!
//! Each row becomes a test result. If the current download lacks the row's submission, the
//! submission is also added to the ledger.
//!
//! This version runs no tests in a class that another version has graded, because students would
//! then be graded by different tests. Each row therefore stays pinned to the submission that was
//! graded, until the student's team submits something new.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use class_import_export::member::Member;
use class_ledger::hand_in::{Assumptions, HandIn, HandInId, Reading, Source, Work, WorkKind};
use class_ledger::history::History;
use class_ledger::ledger::{Ledger, Owner, Pin};
use class_ledger::policy::{Policy, Student};
use class_ledger::stored_keys::{manual_points, maximum_for_manual_points, parse_submitted_time};
use jiff::Timestamp;
use reports::class::{HandedIn, Row, Status, Topic};

use crate::exit::Result;
use crate::journal::{self, JournalEntry, RecordedGrades};
use crate::plan::ClassPlan;
use crate::record::Recorder;
use crate::state::ClassState;

/// A placeholder for the folder name in the ledger key of a commit. It marks a commit that an older
/// grader version graded, and keeps that record separate from the current record of the same
/// commit. Ledgers contain this string, so it must never change.
const AS_GRADED: &str = "as graded";

/// Returns whether `grades` contains rows from version 1.2 or earlier that have not been converted
/// yet.
pub(super) fn has_old_rows(grades: &RecordedGrades) -> bool {
    grades.rows().any(|entry| entry.account.is_none())
}

/// Converts the stored grades of a class that version 1.2 or earlier of the grader graded. Those
/// versions had no ledger (the record of all submissions), so the conversion adds the graded
/// submissions to the ledger.
pub(super) struct Conversion<'a> {
    pub(super) plan: &'a ClassPlan,
    pub(super) members: &'a [Member],
    pub(super) policy: &'a Policy,
    pub(super) recorder: &'a Recorder,
    pub(super) state: &'a mut ClassState,
}

impl Conversion<'_> {
    /// Converts the rows of `grades` that an old version of the grader wrote. Each such row gets an
    /// account, which is the name under which the student's uploads arrive. The row's submission is
    /// added to the ledger, which is the record of all submissions.
    pub(super) fn convert(&mut self, grades: &mut RecordedGrades) -> Result<()> {
        let member_indices: BTreeMap<&str, usize> =
            self.members.iter().enumerate().map(|(index, member)| (&*member.id, index)).collect();
        let previous_rows = self.plan.summary.iter().flat_map(|class| &class.submissions);
        let previous_rows: BTreeMap<&str, &Row> =
            previous_rows.map(|row| (&*row.id, row)).collect();
        let rows: Vec<JournalEntry> =
            grades.rows().filter(|entry| entry.account.is_none()).cloned().collect();
        for mut entry in rows {
            let id = entry.row.id.clone();
            let member_index =
                member_indices.get(&*id).or_else(|| member_indices.get(id.split('/').next()?));
            let student = member_index.map(|index| &self.policy.students[*index]);
            let account =
                student.and_then(|student| student.accounts.first()).unwrap_or(&id).clone();
            let is_current = previous_rows.contains_key(&*id) || previous_rows.is_empty();
            entry.account = Some(if entry.has_work() { account.clone() } else { String::new() });
            if entry.has_work() && !entry.digest.is_empty() && is_current {
                let is_about_files =
                    |topic| matches!(topic, Topic::Upload | Topic::Untested | Topic::Commit);
                let mut questions =
                    previous_rows.get(&*id).into_iter().flat_map(|row| &row.questions);
                let is_settled = !questions.any(|question| is_about_files(question.topic));
                self.renew_digest_of_rejected(&mut entry, &account);
                let pin = self.find_or_add_hand_in(&mut entry, &account, student)?;
                self.state.ledger.pins.extend(pin.filter(|_| is_settled).map(|pin| (id, pin)));
            }
            grades.insert(entry);
        }
        Ok(())
    }

    /// Updates the digest in `entry` if both version 1.1 of the grader and the current version
    /// reject the upload. Version 1.1 used a hash of the error message as the digest of a rejected
    /// upload. The wording of the message has changed, so the stored digest no longer matches the
    /// upload.
    fn renew_digest_of_rejected(&mut self, entry: &mut JournalEntry, account: &str) {
        let is_from_version_1_1 = self.recorder.old_digests.is_from_version_1_1();
        let is_upload = entry.row.handed_in.commit.is_none();
        if !is_from_version_1_1 || !is_upload || entry.row.status != Status::DoesNotBuild {
            return;
        }
        let ledger = &self.state.ledger;
        let mut rejected_digests = Vec::new();
        for hand_in in ledger.present([account]) {
            let id = HandInId { account: account.to_owned(), key: hand_in.key() };
            for work in hand_in.works() {
                if work.digest == entry.digest {
                    return;
                }
                let package =
                    self.recorder.load_package(ledger, &id, &Assumptions::new(), &work.digest);
                if package.is_ok_and(|package| package.is_rejected()) {
                    rejected_digests.push(work.digest.clone());
                }
            }
        }
        if let [digest] = &rejected_digests[..] {
            self.renew_digest(entry, digest);
        }
    }

    /// Replaces the digest of `entry` with `digest`. Also replaces the old digest in the stored
    /// records of manual scores, submission times and exported grades, so that they still refer to
    /// the same upload.
    fn renew_digest(&mut self, entry: &mut JournalEntry, digest: &str) {
        let ClassState { facts, ledger, .. } = &mut *self.state;
        facts.contents.given = std::mem::take(&mut ledger.statements);
        facts.renew_digest(&entry.row.id, &entry.digest, digest);
        ledger.statements = facts.contents.given.clone();
        digest.clone_into(&mut entry.digest);
    }

    /// Looks for the graded submission of `entry` in the ledger (the record of all submissions),
    /// and adds the submission if it is missing.
    ///
    /// Returns a `Pin` if the student's grade must continue to come from this submission. The `Pin`
    /// prevents the grader from choosing another submission until the student's team submits
    /// something new.
    fn find_or_add_hand_in(
        &mut self,
        entry: &mut JournalEntry,
        account: &str,
        student: Option<&Student>,
    ) -> Result<Option<Pin>> {
        let ledger = &mut self.state.ledger;
        let fingerprint = student.map_or_default(|student| ledger.fingerprint(student));
        let ledger_account = ledger.account_mut(account);
        if ledger_account.owners.is_empty() {
            ledger_account.owners.push(Owner { id: entry.row.id.clone(), listed_as: None });
        }
        let handed_in = entry.row.handed_in.clone();
        let is_repaired = !handed_in.repaired.is_empty();
        let commit = handed_in.commit.clone().filter(|_| handed_in.time.is_some());
        let id = |key: &str| HandInId { account: account.to_owned(), key: key.to_owned() };
        let current_work = ledger.present([account]).find_map(|hand_in| {
            let work = hand_in.works().find(|work| work.digest == entry.digest)?;
            Some((id(&hand_in.key()), work.clone()))
        });
        let Some(commit) = commit else {
            if current_work.is_none() && !is_repaired {
                let upload = former_hand_in(entry, Source::default(), self.stated_time(entry));
                record_if_unknown(&mut self.state.ledger, account, upload);
            }
            let current_work = current_work.filter(|_| !is_repaired);
            return Ok(current_work.map(|(hand_in, work)| Pin { hand_in, work, fingerprint }));
        };
        record_removed_commit(ledger, account, &handed_in);
        let history = ledger.history(account);
        let is_in_clone = history.is_some_and(|history| history.position(&commit).is_some());
        let has_new_commit =
            history.is_some_and(|history| has_newer_commit(history, &self.plan.out_folder));
        if is_in_clone && !is_repaired && current_work.is_none() && !entry.row.id.contains('/') {
            // Replace the stored digest with the digest of the graded commit. The two digests may
            // differ: if several commits could have been graded, the old version of the grader
            // stored one digest for all of them.
            let hand_in = ledger.unread_commit(account, &commit, "", handed_in.branch.clone());
            let reading =
                self.recorder.read_hand_in(account, &hand_in, &Assumptions::new(), ledger)?;
            if reading.doubts.is_empty() && reading.which_work.is_none() {
                self.renew_digest(entry, &reading.works[0].digest);
            }
        }
        // The old version's result needs its own record in the ledger. If the current git clone
        // also contains the commit, the two records would have the same key. The dummy folder name
        // "as graded" makes the keys different.
        let folder = if is_in_clone { AS_GRADED } else { "" }.to_owned();
        let graded_hand_in = former_hand_in(
            entry,
            Source::Commit { folder, branch: handed_in.branch },
            handed_in.time,
        );
        let pin = Pin {
            hand_in: id(&graded_hand_in.key()),
            work: graded_hand_in.work().clone(),
            fingerprint,
        };
        let is_pinned = !has_new_commit && (!is_repaired || current_work.is_some());
        if is_pinned || !is_in_clone {
            record_if_unknown(&mut self.state.ledger, account, graded_hand_in);
        }
        Ok(is_pinned.then_some(pin))
    }

    /// Returns the submission time that the exceptions table or the student list specified for the
    /// submission in `entry`.
    fn stated_time(&self, entry: &JournalEntry) -> Option<Timestamp> {
        let statements = self.state.ledger.statements.get(&entry.row.id).into_iter().flatten();
        let mut matching = statements.filter(|(_, digest)| **digest == entry.digest);
        let stated_time = matching.find_map(|(statement, _)| parse_submitted_time(statement));
        stated_time.or_else(|| listed_time(&entry.row.columns, self.plan))
    }
}

/// Parses the submission time from a student's `cells` in the student list. Returns `None` if there
/// is no valid time.
pub(crate) fn listed_time(cells: &BTreeMap<String, String>, plan: &ClassPlan) -> Option<Timestamp> {
    let due = plan.late.as_ref().map(|late| &late.due);
    let listing =
        class_import_export::list::listings(&[("", cells)], &plan.calendar, due).ok()?.pop()?;
    Some(listing.submitted?.timestamp())
}

/// Creates a `HandIn` for the submission in `entry`, which came from an earlier download. No copy
/// of the submission's files exists.
fn former_hand_in(entry: &JournalEntry, source: Source, stated_time: Option<Timestamp>) -> HandIn {
    let work =
        Work { digest: entry.digest.clone(), path: entry.row.path.clone(), ..Work::default() };
    let readings = vec![Reading { works: vec![work], ..Reading::default() }];
    HandIn {
        source,
        handed_in: entry.row.handed_in.clone(),
        stated_time,
        readings,
        ..HandIn::default()
    }
}

/// Records a `hand_in` from an earlier download, unless `account` already contains it.
fn record_if_unknown(ledger: &mut Ledger, account: &str, hand_in: HandIn) {
    ledger.account_mut(account).hand_ins.entry(hand_in.key()).or_insert(Box::new(hand_in));
}

/// Returns whether `history` contains a commit that was made after the class in the grades folder
/// `out` was last graded.
fn has_newer_commit(history: &History, out: &Path) -> bool {
    let graded_at =
        fs::metadata(out.join(journal::JOURNAL_FILE)).and_then(|metadata| metadata.modified());
    let graded_at =
        graded_at.ok().and_then(|time| Timestamp::try_from(time).ok()).unwrap_or_default();
    history.commits.iter().any(|commit| (graded_at..Timestamp::now()).contains(&commit.time))
}

/// Records the time of a late commit that was graded, but that the student then removed from the
/// git history. The remaining commits then count as at least equally late, so rewriting the history
/// does not avoid the late penalty.
///
/// `handed_in.not_before` is the time of the removed commit. Does nothing if that field is `None`.
fn record_removed_commit(ledger: &mut Ledger, account: &str, handed_in: &HandedIn) {
    let Some(time) = handed_in.not_before else { return };
    let work = Work {
        kind: WorkKind::Missing("the commit was removed from the repository's history".to_owned()),
        ..Work::default()
    };
    let removed = HandIn {
        source: Source::Commit { folder: String::new(), branch: None },
        handed_in: HandedIn {
            commit: Some("removed".to_owned()),
            time: Some(time),
            ..HandedIn::default()
        },
        readings: vec![Reading { works: vec![work], ..Reading::default() }],
        ..HandIn::default()
    };
    ledger.account_mut(account).hand_ins.insert(removed.key(), removed.into());
}

/// For each grade that the instructor set by hand, records in `ledger` the maximum score that
/// applied at that time. Older grader versions stored this maximum only in the student's summary
/// row.
pub(crate) fn remember_maxima(students: &[Student], grades: &RecordedGrades, ledger: &mut Ledger) {
    for student in students {
        let Some(points) = student.exception.points else { continue };
        let Some(entry) = grades.get(&student.id) else { continue };
        if let Some(statements) = ledger.statements.get_mut(&student.id)
            && statements.contains_key(&manual_points(points))
        {
            let maximum = statements.entry(maximum_for_manual_points(points));
            maximum.or_insert_with(|| entry.row.score.of.to_string());
        }
    }
}
