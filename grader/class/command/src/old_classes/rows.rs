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
use std::os::unix::fs::symlink;
use std::path::Path;

use class_import_export::answers::{ACCEPT, Answers, id_of};
use class_import_export::files::reports_of;
use class_import_export::member::Member;
use class_import_export::names;
use class_import_export::roster::Roster;
use class_import_export::unpack::archive;
use class_ledger::branch_answer::Line;
use class_ledger::decide::Decision;
use class_ledger::doubt::Doubt;
use class_ledger::grade::Grade;
use class_ledger::hand_in::{Assumptions, HandIn, HandInId, Reading, Source, Work, WorkKind};
use class_ledger::history::{History, short};
use class_ledger::ledger::{Ledger, Owner, Pin};
use class_ledger::policy::{Policy, Student};
use class_ledger::stored_keys::parse_submitted_time;
use jiff::Timestamp;
use reports::Report;
use reports::class::{HandedIn, Platform, Row, Status, Topic};
use reports::counts::SuiteCounts;

use crate::exit::{Result, Stop, WRITE_FAILED};
use crate::journal::{self, JournalEntry, RecordedGrades};
use crate::plan::ClassPlan;
use crate::record::Recorder;
use crate::results::JSON_REPORT;
use crate::state::{self, ClassState};
use crate::{policy, stored_keys, terminal};

/// Converts the rows of a journal file from schema version 1 to the current format. In version 1,
/// the reports are next to the journal file. This function creates symlinks to the reports instead
/// of moving them, so that paths in reports and scripts stay valid.
pub(crate) fn convert_version_1_rows(grades: &mut RecordedGrades, out: &Path) -> Result<()> {
    let old_entries: Vec<JournalEntry> =
        grades.rows().filter(|_| grades.is_version_1).cloned().collect();
    for mut entry in old_entries {
        let link = out.join(reports_of(&entry.row.id));
        if entry.marked.is_empty() {
            entry.cause.clone_from(&entry.row.reason);
            // If `link` is a real folder and not a symlink, delete it, because its reports are
            // outdated. The current version of the grader created the folder when the student had
            // no submission. Later, an old version graded a submission of this student.
            if !link.is_symlink() {
                for file in ["report.txt", "student.txt"] {
                    let _ = fs::remove_file(link.join(file));
                }
                let _ = fs::remove_dir(&link);
            }
        }
        if link.symlink_metadata().is_err() && out.join(&entry.row.reports).is_dir() {
            let link_result = fs::create_dir_all(link.parent().unwrap_or(out))
                .and_then(|()| symlink(Path::new("..").join(&entry.row.reports), &link));
            link_result.map_err(|error| {
                let advice = "Copy the grades folder to a file system that supports symbolic links";
                Stop::new(
                    WRITE_FAILED,
                    format!(
                        "cannot create the symbolic link `{}`: {error}. {advice}",
                        link.display()
                    ),
                )
            })?;
        }
        if !entry.can_be_rescored() {
            match Report::read(&link.join(JSON_REPORT)) {
                Ok(report) => entry.counts = SuiteCounts::of(&report),
                Err(error) => terminal::warn(&format!(
                    "cannot recompute the points of submission `{}`, because its report cannot be \
                     read: {error}. Restore the report from a backup",
                    entry.row.id
                )),
            }
        }
        grades.insert(entry);
    }
    Ok(())
}

/// Changes the students' IDs back to the IDs under which an earlier version of the grader stored
/// their grades. Such an ID is the path of the submitted package, or of the folder that contains
/// the package. It can also be the name of an uploaded file, if the course had not configured a
/// pattern for file names when the earlier version ran.
pub(crate) fn restore_former_ids(
    roster: &mut Roster,
    recorder: &Recorder,
    ledger: &Ledger,
    grades: &RecordedGrades,
) {
    let graded_ids = || grades.rows().filter(|entry| entry.has_work()).map(|entry| &entry.row.id);
    for index in (0..roster.members.len()).filter(|_| graded_ids().next().is_some()) {
        let member = &roster.members[index];
        if !member.is_author || grades.get(&member.id).is_some() {
            continue;
        }
        let upload = &recorder.inboxes[&member.accounts[0]].upload;
        let works = ledger.present(&member.accounts[..1]).map(HandIn::work);
        let paths = works.filter(|work| work.folder.is_none()).map(|work| Path::new(&work.path));
        let paths = paths.filter(|_| grades.is_version_1 || member.handed_in.platform.is_some());
        let paths = paths.chain(upload.parts.iter().map(|part| part.path.as_path()));
        let mut former_ids: Vec<String> = paths
            .filter_map(|path| path.strip_prefix(&recorder.folder).ok())
            .map(names::of_path)
            .collect();
        if member.handed_in.platform == Some(Platform::Other) {
            let stems =
                former_ids.iter().rev().filter_map(|name| archive::stem(name).map(str::to_owned));
            former_ids.extend(stems.collect::<Vec<_>>());
        }
        // Version 1.0 used the package's folder in the row ID, even if the student had only one
        // submission.
        let nested_ids: Vec<&String> =
            graded_ids().filter(|id| grades.is_version_1 && names::is_in(id, &member.id)).collect();
        former_ids
            .extend(nested_ids.first().filter(|_| nested_ids.len() == 1).map(|id| (*id).clone()));
        if let Some(id) =
            former_ids.iter().find(|id| grades.get(id).is_some_and(JournalEntry::has_work))
        {
            policy::rename_member(roster, index, id);
        }
    }
}

/// Returns whether `grades` contains rows from version 1.2 or earlier that have not been converted
/// yet.
pub(crate) fn is_needed(grades: &RecordedGrades) -> bool {
    grades.rows().any(|entry| entry.account.is_none())
}

/// Converts the stored grades of a class that version 1.2 or earlier of the grader graded. Those
/// versions had no ledger (the record of all submissions), so the conversion adds the graded
/// submissions to the ledger.
pub(crate) struct Conversion<'a> {
    pub(crate) plan: &'a ClassPlan,
    pub(crate) members: &'a [Member],
    pub(crate) policy: &'a Policy,
    pub(crate) recorder: &'a Recorder,
    pub(crate) state: &'a mut ClassState,
}

impl Conversion<'_> {
    /// Converts the rows of `grades` that an old version of the grader wrote. Each such row gets an
    /// account, which is the name under which the student's uploads arrive. The row's submission is
    /// added to the ledger, which is the record of all submissions.
    pub(crate) fn convert(&mut self, grades: &mut RecordedGrades) -> Result<()> {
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
        let is_from_version_1_1 = self.recorder.finder.digests.legacy_write_time.is_some();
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
                self.state.ledger.record_former(account, upload);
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
        let folder = if is_in_clone { stored_keys::AS_GRADED } else { "" }.to_owned();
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
            self.state.ledger.record_former(account, graded_hand_in);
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

/// Preserves the late penalties of students who removed a graded commit from their git history.
/// This is needed only if `--take-over` copies data from a grades folder that an old version of the
/// grader wrote. Such a folder has no ledger (the record of all submissions).
pub(crate) fn take_over_removed_commits(plan: &ClassPlan, members: &[Member], ledger: &mut Ledger) {
    let is_old =
        plan.take_over.as_ref().is_some_and(|folder| !folder.join(state::LEDGER_FILE).exists());
    for row in plan.taken_over.iter().filter(|_| is_old).flat_map(|class| &class.submissions) {
        let member = members.iter().find(|member| member.id == row.id);
        let Some(account) = member.and_then(|member| member.accounts.first()) else { continue };
        let history = ledger.history(account);
        let commit = row.handed_in.commit.as_ref().filter(|_| row.handed_in.branch.is_none());
        let is_gone =
            history.zip(commit).is_some_and(|(history, id)| history.position(id).is_none());
        let not_before = row.handed_in.not_before.or(row.handed_in.time.filter(|_| is_gone));
        record_removed_commit(ledger, account, &HandedIn { not_before, ..HandedIn::default() });
    }
}

/// Converts the instructor's answers from version 1.1 of the grader. If a question applied to
/// several rows of the summary, version 1.1 stored one answer for all rows. The current version
/// needs one answer for each row.
///
/// This function handles only such questions about lateness or about the whole class. It answers
/// them with `accept` for each row that had no unanswered questions in version 1.1.
pub(crate) fn migrate_shared_answers(
    plan: &ClassPlan,
    decision: &Decision,
    state: &mut ClassState,
) {
    let rows = plan.summary.iter().flat_map(|class| &class.submissions);
    let settled_ids: names::Ids<'_> =
        rows.filter(|row| row.questions.is_empty()).map(|row| &*row.id).collect();
    for grade in decision
        .grades
        .iter()
        .filter(|grade| settled_ids.cover(&grade.row) && !state.answers.is_empty())
    {
        let is_open = |id: &String| !state.ledger.answers.contains_key(id);
        let shared_doubts: Vec<_> = grade
            .doubts
            .iter()
            .filter(|doubt| doubt.for_many.is_some() && is_open(&doubt.id))
            .collect();
        for doubt in shared_doubts
            .into_iter()
            .filter(|doubt| matches!(doubt.topic, Topic::Late | Topic::Class))
        {
            state.answers.accept(&doubt.question());
            state.ledger.answers.insert(doubt.id.clone(), ACCEPT.to_owned());
        }
    }
}

/// `doubt` is a question about which git branch to grade. This function looks for the instructor's
/// answer to the equivalent question in version 1.1 of the grader. Returns the answer and the
/// selected branch.
///
/// Version 1.1 asked one question about the working tree, and one about a set of unmerged branches.
/// The ID of the second question was a hash of the last commits of these branches.
pub(crate) fn former_branch_answer(
    grade: &Grade,
    doubt: &Doubt,
    policy: &Policy,
    answers: &Answers,
    ledger: &Ledger,
) -> Option<(String, Line)> {
    // The question may be about commits that were made after the branch from the setting `branch`
    // was merged. Version 1.1 never asked such a question, so there is no old answer.
    let offer = doubt.branch_answer.as_ref().filter(|offer| offer.configured_branch.is_none())?;
    let is_ruled = answers.decision(&offer.repository).is_some();
    let answer_to = |id: &str| if is_ruled { answers.typed(id) } else { answers.former(id) };
    let mut accounts = ledger
        .accounts_of(&policy.students[grade.student])
        .filter(|_| !is_ruled || answers.has_typed());
    let (account, history) =
        accounts.find_map(|(_, account)| Some((account, account.history.as_ref()?)))?;
    let head = history.head?;
    let is_merged = history.ancestors(head);
    let mut tips: Vec<usize> =
        history.branches.iter().map(|branch| branch.tip).filter(|tip| !is_merged[*tip]).collect();
    tips.dedup();
    tips.truncate(10);
    let answer_for_set = |set: usize| {
        let ends = tips.iter().enumerate().filter(|(index, _)| set >> index & 1 == 1);
        let ends = ends.map(|(_, tip)| short(&history.commits[*tip].id));
        let base_id = id_of(&[&*grade.row].into_iter().chain(ends).collect::<Vec<_>>());
        answer_to(&id_of(&[&base_id, &history.commits[head].id])).or_else(|| answer_to(&base_id))
    };
    let files = account
        .hand_ins
        .values()
        .find(|hand_in| hand_in.is_present && hand_in.source == Source::WorkingTree);
    let files_answer =
        files.and_then(|files| answer_to(&id_of(&[&grade.row, &files.work().digest])));
    let found_answers: Vec<&str> =
        (1..1 << tips.len()).filter_map(answer_for_set).chain(files_answer).collect();
    let answer = found_answers.iter().find(|answer| **answer != ACCEPT).or(found_answers.first())?;
    let is_named = |line: &&Line| match line {
        Line::Branch { commit, .. } => short(commit) == *answer,
        line => **line == Line::Files && *answer == "files",
    };
    let mut lines = doubt.choices.iter().filter_map(|choice| choice.line.as_ref());
    Some(((*answer).to_owned(), lines.find(is_named).cloned().unwrap_or_default()))
}
