//! Writes the output for each graded row of the class summary. A row's reports are written first,
//! and then the row's entry in the grading journal.

use std::fs;

use class_import_export::files::reports_of;
use class_import_export::member::Member;
use class_import_export::roster::NO_UPLOAD_MESSAGE;
use class_ledger::grade::{Counted, Grade, other_report};
use class_ledger::hand_in::Source;
use class_ledger::penalty::{Adjustment, Deadline, Timing, When};
use class_ledger::policy::Exception;
use reports::class::{HandedIn, Row, Status};

use crate::class::DecidedClass;
use crate::exit::Result;
use crate::files::folder_name;
use crate::folders::ReportFolders;
use crate::graded_version::GradedVersion;
use crate::journal::{Journal, JournalEntry, RecordedGrades};
use crate::redaction::PathRedactor;
use crate::restore::{copy_names, restore_package};
use crate::writer::ReportWriter;
use crate::{removed_rows, results};

/// Writes the reports and journal entries for the graded rows of a class.
#[derive(Clone, Copy)]
pub(crate) struct Publisher<'a> {
    pub(crate) class: &'a DecidedClass,
    pub(crate) folders: &'a ReportFolders,
    pub(crate) redactor: &'a PathRedactor,
}

/// Returns `true` if `grade` has points, and both `entry` and `grade` refer to the same submission.
/// Returns `false` if the points in `entry` cannot be computed with the current settings.
pub(crate) fn is_entry_for_grade(entry: &JournalEntry, grade: &Grade) -> bool {
    let is_same = match grade.package() {
        Some(counted) => entry.digest == counted.work.digest,
        None => !entry.has_work(),
    };
    is_same && grade.points.is_some() && entry.can_be_rescored()
}

impl<'a> Publisher<'a> {
    fn writer(&self, grade: &Grade, adjustment: &'a Adjustment) -> ReportWriter<'a> {
        let DecidedClass { plan, policy, .. } = self.class;
        ReportWriter {
            scoring: &plan.scoring,
            html: plan.html,
            folders: self.folders,
            full_score: policy.full_score,
            maximum: policy.maximum,
            adjustment,
            is_provisional: grade.questions.iter().any(|question| !question.is_tentative),
            overrules_real_clock: grade
                .package()
                .is_some_and(|counted| counted.overrules_real_clock),
            charges_unsafe_runs: grade.package().is_some_and(|counted| counted.charges_unsafe_runs),
            time_zone: plan.time_zone(),
            redactor: self.redactor,
        }
    }

    /// Writes the reports and the journal entry for `grade`, unless they are already up to date.
    /// `grade` must have points. `new_result` is a test result that is not in the journal yet.
    pub(crate) fn publish(
        &self,
        grade: &'a Grade,
        new_result: Option<&JournalEntry>,
        journal: &mut Journal,
    ) -> Result<()> {
        let out = self.folders.folder();
        removed_rows::bring_back(out, &grade.row)?;
        let grades = &journal.grades;
        let Some(result) =
            self.result_entry(grade, new_result, grades).filter(JournalEntry::can_be_rescored)
        else {
            return Ok(());
        };
        let old_entry = grades.get(&grade.row);
        let mut entry = JournalEntry { is_other: false, ..result.clone() };
        self.fill_row_metadata(&mut entry, grade, old_entry);
        let writer = self.writer(grade, &grade.adjustment);
        let result_folder = results::storage_folder_for(out, &entry);
        let old_entry = match old_entry {
            Some(old_entry) if old_entry.is_same_result(&entry) && !result_folder.is_dir() => {
                if writer.is_current(&entry, &old_entry.marked) {
                    return Ok(());
                }
                old_entry
            }
            _ => {
                let from = results::locate(out, grades, &result).filter(|_| grade.has_package());
                archive_and_clear(&grade.row, grades, self.folders)?;
                from.map_or(Ok(()), |from| {
                    results::copy(&from, &self.folders.submission_folder(&grade.row))
                })?;
                &result
            }
        };
        writer.rescore_and_write(&mut entry, &old_entry.row.path)?;
        journal.add(entry)?;
        let _ = fs::remove_dir_all(result_folder);
        Ok(())
    }

    /// Returns the test result of the submission that `grade` is based on, or `None` if that
    /// submission has no result yet. If there is no submission, returns an entry that gives the
    /// reason.
    fn result_entry(
        &self,
        grade: &Grade,
        new_result: Option<&JournalEntry>,
        grades: &RecordedGrades,
    ) -> Option<JournalEntry> {
        let Some(counted) = grade.package() else {
            let reason = grade.counted.as_ref().and_then(|counted| counted.work.why_missing());
            let reason = reason.or(grade.ruling_notes.first().map(|_| "there is nothing to grade"));
            let is_unreadable =
                grade.counted.as_ref().is_some_and(|counted| counted.work.is_unreadable);
            let status = if is_unreadable { Status::Unreadable } else { Status::NoSubmission };
            let row = Row { status, ..Row::new(&grade.row) };
            return Some(JournalEntry {
                cause: Some(reason.unwrap_or(NO_UPLOAD_MESSAGE).to_owned()),
                ..JournalEntry::new("", "", row)
            });
        };
        let digest = &counted.work.digest;
        let student = &self.class.policy.students[grade.student];
        let (account, _) = self.class.state.ledger.result(student, digest)?;
        let new_result = new_result.filter(|new_result| {
            new_result.digest == *digest && new_result.account.as_ref() == Some(account)
        });
        new_result.or_else(|| grades.result(account, digest)).cloned()
    }

    /// Fills `entry` with the row's data that does not come from test runs, such as the student's
    /// name and the submission time.
    fn fill_row_metadata(
        &self,
        entry: &mut JournalEntry,
        grade: &Grade,
        old_entry: Option<&JournalEntry>,
    ) {
        let DecidedClass { roster, policy, recorder, .. } = self.class;
        let member = &roster.members[grade.student];
        let student = &policy.students[grade.student];
        let mut exceptions = student.exceptions_by_folder.values().chain([&student.exception]);
        entry.is_exception = exceptions.any(|exception| *exception != Exception::default())
            || student.extra_grace_days.is_some()
            || student.hand_graded.is_some();
        entry.graded_version = GradedVersion::from_grade(self.class, grade);
        let counted = grade.counted.as_deref();
        let mut handed_in = submission_metadata(member, counted, old_entry);
        if counted.is_some_and(|counted| student.former_accounts.contains(&counted.hand_in.account))
        {
            // The graded submission comes from the student's earlier team. Remove the notes of
            // `member`, because they describe the current team's upload.
            handed_in.notes.retain(|note| !member.handed_in.notes.contains(note));
            handed_in.notes.push("submitted with the student's earlier team".to_owned());
        }
        handed_in.notes.extend_from_slice(&grade.ruling_notes);
        entry.row = Row {
            id: grade.row.clone(),
            name: member.name.clone(),
            columns: member.columns.clone(),
            reports: old_entry
                .map_or_else(|| reports_of(&grade.row), |old_entry| old_entry.row.reports.clone()),
            handed_in,
            grace: grade.grace,
            path: match counted {
                Some(counted) => self.submission_path(counted),
                None => {
                    recorder.folder.join(folder_name(&member.id)).to_string_lossy().into_owned()
                }
            },
            ..entry.row.clone()
        };
    }

    /// Returns the path of the folder with the graded submission `counted`. If the upload is
    /// missing from the download, restores it from its stored copy first. A damaged copy is not an
    /// error here, because the row already has its test result.
    fn submission_path(&self, counted: &Counted) -> String {
        let (recorder, ledger) = (&self.class.recorder, &self.class.state.ledger);
        let is_gone = ledger.hand_in(&counted.hand_in).is_some_and(|hand_in| {
            !hand_in.is_present && !matches!(hand_in.source, Source::Commit { .. })
        });
        let (account, digest) = (&counted.hand_in.account, &counted.work.digest);
        let Some(copy) = copy_names(ledger, account, digest).next().filter(|_| is_gone) else {
            return counted.work.path.clone();
        };
        // Do not fall back to the upload's former path, because another upload may be there now.
        let path = match restore_package(recorder, ledger, account, digest) {
            Ok(package) => package.path().to_owned(),
            Err(_) => recorder.copies.workspace(copy).path().to_owned(),
        };
        path.to_string_lossy().into_owned()
    }

    /// Updates a row whose new submission has not been tested yet. Applies the current settings for
    /// points and hidden tests to the row's previous result.
    pub(crate) fn rescore_outdated(&self, grade: &Grade, journal: &mut Journal) -> Result<()> {
        let Some(mut entry) = journal.grades.get(&grade.row).cloned() else { return Ok(()) };
        removed_rows::bring_back(self.folders.folder(), &grade.row)?;
        let exception = &self.class.policy.students[grade.student].exception;
        let grace_left = entry.row.grace.map_or(0, |days| days.used);
        let deadline = Deadline { late: self.class.policy.late.as_ref(), due: None, grace_left };
        let when = entry.row.days_late.map_or(When::Unknown, When::DaysLate);
        let timing = Timing { deadline, when, platform: "", saves_grace_days: false };
        let hand_graded = grade.adjustment.hand_graded;
        let adjustment = Adjustment { hand_graded, ..Adjustment::new(&deadline, when, exception) }
            .explained(Some(&timing), exception);
        let publisher: Publisher<'_> = *self;
        let writer = publisher.writer(grade, &adjustment);
        if entry.marked.starts_with(&writer.settings_hash())
            || !entry.can_be_rescored()
            || !entry.has_work()
            || entry.is_unverified_zero()
        {
            return Ok(());
        }
        let path = entry.row.path.clone();
        writer.rescore_and_write(&mut entry, &path)?;
        journal.add(entry)
    }

    /// Returns the path of the instructor's report `name` for the row of `grade`. The path is
    /// relative to the grades folder.
    ///
    /// `name` may refer to a submitted version that does not count for the grade. If that version's
    /// report is missing, this method writes it. Returns `None` if there is no test result to write
    /// the report from.
    pub(crate) fn report_path(
        &self,
        grade: &'a Grade,
        name: &str,
        grades: &RecordedGrades,
    ) -> Result<Option<String>> {
        let folder = reports_of(&grade.row);
        let counted_name = grade.package().map(|counted| other_report(&counted.work.digest));
        if name == "report" || counted_name.as_deref() == Some(name) {
            return Ok(Some(format!("{folder}/report.txt")));
        }
        let writer = self.writer(grade, &grade.adjustment);
        let file = writer.other_version_file(&grade.row, name);
        if !self.folders.file(&grade.row, &file).is_file() {
            let accounts =
                self.class.state.ledger.accounts_of(&self.class.policy.students[grade.student]);
            let mut results = accounts.flat_map(|(name, account)| {
                account.results.keys().map(move |digest| (name, digest))
            });
            let other = results.find(|(_, digest)| other_report(digest) == name);
            let other = other.and_then(|(account, digest)| grades.result(account, digest));
            let from =
                other.and_then(|other| results::locate(self.folders.folder(), grades, other));
            let (Some(other), Some(from), Some(row_entry)) = (other, from, grades.get(&grade.row))
            else {
                return Ok(None);
            };
            writer.write_other_version(&row_entry.row, &file, other, &from)?;
        }
        Ok(Some(format!("{folder}/{file}")))
    }
}

/// Removes the report folder of the row `id`. If the row's test result is still valid, first copies
/// the reports to the result's own folder (see [`results::storage_folder`]).
pub(crate) fn archive_and_clear(
    id: &str,
    grades: &RecordedGrades,
    folders: &ReportFolders,
) -> Result<()> {
    removed_rows::bring_back(folders.folder(), id)?;
    let is_result = |entry: &&JournalEntry| {
        let result =
            entry.account.as_ref().and_then(|account| grades.result(account, &entry.digest));
        result.is_some_and(|result| result.is_same_result(entry))
    };
    if let Some(entry) = grades.get(id).filter(is_result) {
        let result_folder = results::storage_folder_for(folders.folder(), entry);
        if !result_folder.is_dir() {
            results::copy(&folders.submission_folder(id), &result_folder)?;
        }
    }
    folders.clear(id)
}

/// Returns the metadata of the graded submission `counted`, combined with the user name and email
/// address that the platform has for `member`.
fn submission_metadata(
    member: &Member,
    counted: Option<&Counted>,
    old_entry: Option<&JournalEntry>,
) -> HandedIn {
    let mut metadata = counted.map_or_default(|counted| counted.handed_in.clone());
    let current = &member.handed_in;
    let recorded = old_entry
        .map(|entry| &entry.row.handed_in)
        .filter(|_| member.upload_paths.is_empty() && counted.is_some());
    let HandedIn { user, email, .. } = recorded.unwrap_or(current).clone();
    metadata.notes.extend(
        current
            .notes
            .iter()
            .filter(|note| !metadata.notes.contains(note))
            .cloned()
            .collect::<Vec<_>>(),
    );
    HandedIn {
        platform: current.platform.or(metadata.platform),
        origin: current.origin.clone(),
        user,
        email,
        ..metadata
    }
}
