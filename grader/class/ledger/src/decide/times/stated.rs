//! Applies a submission time from the student list or the exceptions to an upload.
//!
//! A table states a time, but does not identify the upload. The table and the download may also be
//! from different days. The ledger therefore remembers which files each time first appeared with.

use std::collections::BTreeSet;

use class_late_work::lateness::Late;
use jiff::{Timestamp, ZonedDateTime};

use crate::decide::candidate::Candidate;
use crate::decide::row::RowContext;
use crate::decide::scenario::Scenario;
use crate::penalty::When;
use crate::policy::{Student, SubmissionStatus};
use crate::questions::times::{Arrival, Relisting};
use crate::stored_keys::{self, ListedTime};

/// What the student list and the table of exceptions say about the latest upload of an account: its
/// submission time and its status.
#[derive(Clone, Copy, Default)]
pub(in crate::decide) struct Stated<'a> {
    /// The submission time in the student list.
    pub(super) listed: Option<&'a ZonedDateTime>,
    /// The submission time in the table of exceptions.
    pub(in crate::decide) excepted: Option<&'a ZonedDateTime>,
    pub(super) status: Option<&'a SubmissionStatus>,
}

impl<'a> Stated<'a> {
    /// Collects what the student list and the table of exceptions say about `upload`. Uses the
    /// entries of the students who own the upload's account. If `upload` is the team's latest
    /// upload, a time in a partner's exception applies too.
    pub(in crate::decide) fn for_upload(
        row: &RowContext<'a>,
        upload: &Candidate<'_>,
        is_latest_of_team: bool,
    ) -> Self {
        let account = upload.account;
        let mut team = vec![row.student];
        team.extend(row.policy.students.of_account(account));
        let owners: Vec<&Student> =
            team.iter().copied().filter(|student| student.owns(account)).collect();

        let mut excepted = row.exception.submitted.as_ref().filter(|_| row.student.owns(account));
        excepted = excepted.or(first_excepted_time(&owners, row, upload));
        if is_latest_of_team {
            excepted = excepted.or(first_excepted_time(&team, row, upload));
        }
        let statuses: Vec<&SubmissionStatus> =
            owners.iter().filter_map(|owner| owner.listing.status.as_ref()).collect();
        let status = statuses.iter().find(|status| status.is_submitted).or(statuses.first());
        Self {
            listed: owners.iter().find_map(|owner| owner.listing.submitted.as_ref()),
            excepted,
            status: status.copied(),
        }
    }

    pub(in crate::decide) fn time(&self) -> Option<&'a ZonedDateTime> {
        self.excepted.or(self.listed)
    }

    pub(in crate::decide) fn only_exception(self) -> Self {
        Self { excepted: self.excepted, ..Self::default() }
    }

    pub(in crate::decide) fn without_exception(self) -> Self {
        Self { excepted: None, ..self }
    }
}

/// Returns the first submission time in the exceptions of `students`. Skips partners who joined the
/// team after `upload` was made, because their exception is about their earlier team's work.
fn first_excepted_time<'a>(
    students: &[&'a Student],
    row: &RowContext<'_>,
    upload: &Candidate<'_>,
) -> Option<&'a ZonedDateTime> {
    let team = upload.hand_in.team.as_deref().filter(|team| !team.is_provisional);
    let mut makers = students.iter().filter(|student| {
        student.id == row.student.id || team.is_none_or(|team| team.includes(student))
    });
    makers.find_map(|student| student.exception.submitted.as_ref())
}

impl<'a> Scenario<'_, 'a> {
    /// Sets the submission time of `upload` to `time`, which comes from the student list or the
    /// table of exceptions. The instructor may be asked in two cases: this time first appeared with
    /// different files, or these files first appeared with an earlier time.
    pub(super) fn apply_stated_time(
        &mut self,
        upload: &mut Candidate<'a>,
        time: &ZonedDateTime,
        stated: Stated<'_>,
        late: &Late,
    ) {
        let time = &time.with_time_zone(late.due.time_zone().clone());
        upload.is_excepted = stated.excepted.is_some();
        if !upload.is_excepted
            && let Some(first) = self.earlier_listed_time(upload.digest(), time)
        {
            upload.when = When::At(self.first_or_later_time(upload, first, time, stated));
            return;
        }
        let is_from_platform = !upload.is_excepted && stated.status.is_some();
        let policy = self.row.policy;
        if is_from_platform
            && policy
                .downloaded
                .is_some_and(|saved| (saved..policy.now).contains(&time.timestamp()))
        {
            let doubt = self.timed_upload(upload, stated).after_download_question(time);
            let arrival = self.choose(doubt);
            upload.when = self.time_of_arrival(arrival, When::At(time.timestamp()));
            return;
        }
        if is_from_platform && self.is_backdated(upload, time) {
            self.tie_time_to_upload(upload, time, stated);
            let doubt = self.timed_upload(upload, stated).earlier_time_question(time);
            let arrival = self.choose(doubt);
            upload.when = self.time_of_arrival(arrival, When::At(time.timestamp()));
            return;
        }
        let is_for_these_files = self.tie_time_to_upload(upload, time, stated);
        if !is_for_these_files && self.is_time_of_newer_upload(upload, time) {
            upload.when = upload.hand_in.stated_time.map_or(upload.when, When::At);
            upload.is_excepted = false;
            return;
        }
        let typed = self.timed_upload(upload, stated).time_of_other_files_question(time);
        if is_for_these_files || self.row.ledger.answers.contains_key(&typed.doubt.id) {
            self.basis.stated_times.push((upload.id(), Some(time.timestamp())));
        }
        let arrival = if is_for_these_files {
            Arrival::AsAssumed
        } else {
            self.choose_arrival(typed, upload)
        };
        let has_platform_time = matches!(upload.when, When::At(_) | When::DaysLate(_));
        if arrival == Arrival::AsAssumed || !has_platform_time {
            upload.when = self.time_of_arrival(arrival, When::At(time.timestamp()));
        }
    }

    /// Returns whether `time` belongs to a newer upload than `upload`. This happens if the
    /// instructor grades an old download again, while the table still has the newer time.
    pub(super) fn is_time_of_newer_upload(
        &self,
        upload: &Candidate<'a>,
        time: &ZonedDateTime,
    ) -> bool {
        let ledger = self.row.ledger;
        let subject = ledger.subject_of(self.row.student, &stored_keys::submitted_time(time));
        let with_subject = ledger
            .hand_ins([upload.account])
            .filter(|hand_in| Some(&hand_in.work().digest) == subject);
        let first_seen = with_subject.map(|hand_in| hand_in.first_seen).min();
        first_seen.is_some_and(|first_seen| first_seen > upload.hand_in.first_seen)
    }

    /// Records that the stated `time` refers to the files of `upload`. Returns `false` if the time
    /// already refers to other files.
    fn tie_time_to_upload(
        &mut self,
        upload: &Candidate<'a>,
        time: &ZonedDateTime,
        stated: Stated<'_>,
    ) -> bool {
        let digest = upload.digest();
        // Two partners may have the same time in the student list, but different files. So the key
        // for a partner's time includes the partner's account.
        let suffix = if self.row.student.owns(upload.account) {
            String::new()
        } else {
            stored_keys::partner_suffix(upload.account)
        };
        if let Some(listed) = stated.listed {
            let listed = ListedTime::new(&listed.with_time_zone(time.time_zone().clone()));
            self.subject_of(listed.key() + &suffix, digest);
        }
        let mut statement = stored_keys::submitted_time(time);
        if !upload.is_excepted {
            statement += &suffix;
        }
        self.subject_of(statement, digest) == digest
    }

    /// Returns whether `time` is before all times that earlier student lists had for `upload`. A
    /// platform never moves a time back, so the current list is then probably outdated.
    fn is_backdated(&mut self, upload: &Candidate<'a>, time: &ZonedDateTime) -> bool {
        let statements = self.row.ledger.statements.get(&self.row.student.id).into_iter().flatten();
        let about_upload = statements.filter(|(_, subject)| *subject == upload.digest());
        let times = about_upload.filter_map(|(key, _)| Some(ListedTime::parse(key)?.written));
        // Record the finding, because `time` will be the earliest time in the next invocation.
        let finding = format!("backdated {}", time.datetime());
        if times.min().is_some_and(|earliest| time.datetime() < earliest) {
            self.subject_of(finding, upload.digest());
            return true;
        }
        self.row.ledger.subject_of(self.row.student, &finding).is_some()
    }

    /// Returns the earliest time that the student list has ever had for the work `digest`, if that
    /// time is before `time`.
    fn earlier_listed_time(&self, digest: &str, time: &ZonedDateTime) -> Option<Timestamp> {
        let mut earliest = time.timestamp();
        for (key, subject) in self.row.ledger.statements.get(&self.row.student.id)? {
            // Skip an entry with the same local date and time. It differs only because the time
            // zone of the class was changed.
            if subject == digest
                && let Some(listed) = ListedTime::parse(key)
                && listed.written != time.datetime()
            {
                earliest = earliest.min(listed.instant);
            }
        }
        (earliest < time.timestamp()).then_some(earliest)
    }

    /// Decides which submission time applies if the student list has changed the time of `upload`.
    /// `first` is the original time, and `later` is the time in the current list.
    fn first_or_later_time(
        &mut self,
        upload: &Candidate<'a>,
        first: Timestamp,
        later: &ZonedDateTime,
        stated: Stated<'_>,
    ) -> Timestamp {
        let is_platform_list = stated.status.is_some();
        if is_platform_list && self.untested_changes_explain_new_time(upload, later) {
            return first;
        }
        let doubt = self.timed_upload(upload, stated).has_later_time(later, is_platform_list);
        match self.choose(doubt) {
            Relisting::SameFilesAgain => first,
            Relisting::Corrected => later.timestamp(),
            Relisting::DownloadIsOutdated => {
                self.suppose_untested(When::At(later.timestamp()));
                if is_platform_list { first } else { later.timestamp() }
            }
        }
    }

    /// Returns whether the new times in the student list are explained by changes to files that are
    /// not tested, such as a written report, or by new file IDs. This requires one change of
    /// `upload` for each new time, which proves that the download is as recent as the list. `later`
    /// is the newest time.
    fn untested_changes_explain_new_time(
        &mut self,
        upload: &Candidate<'a>,
        later: &ZonedDateTime,
    ) -> bool {
        let ledger = self.row.ledger;
        let digest = upload.digest();
        let prefix = stored_keys::relisted_prefix(digest);
        let current_key = format!("{prefix}{}", later.datetime());
        let statements = ledger.statements.get(&self.row.student.id).into_iter().flatten();
        let earlier_changes =
            statements.filter(|(key, _)| key.starts_with(&prefix) && **key != current_key).count();
        let mut variants = BTreeSet::new();
        for hand_in in ledger.hand_ins([upload.account]) {
            if hand_in.work().digest == digest {
                variants.extend(hand_in.states.iter().map(|state| (hand_in.serial(), state)));
            }
        }
        self.subject_of(current_key, digest);
        variants.len() > earlier_changes + 1
    }
}
