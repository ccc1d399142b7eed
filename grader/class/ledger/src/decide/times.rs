//! When an upload came, and when it was due.
//!
//! A time in the exceptions overrules one in the list, and that overrules the platform's. A hand-in
//! has one time, whichever member of its team it was stated for.

use std::collections::BTreeSet;

use class_late_work::time::shown;
use jiff::{Timestamp, Zoned};
use reports::class::Topic;
use reports::units::plural;

use super::scenario::{Candidate, RowContext, Scenario};
use crate::doubt::{Doubt, Role, id_of};
use crate::hand_in::Source;
use crate::penalty::{Deadline, Timing, When};
use crate::policy::{GraceDoubt, GraceProblem, Student, SubmissionStatus};
use crate::stored_keys::{self, ListedTime, TimeFacts};

/// What the tables say about the newest upload of an account.
#[derive(Clone, Copy, Default)]
pub(super) struct Stated<'a> {
    listed: Option<&'a Zoned>,
    pub(super) excepted: Option<&'a Zoned>,
    status: Option<&'a SubmissionStatus>,
    /// Whether the platform may have judged lateness by another due time than the row has.
    has_other_due: bool,
}

impl<'a> Stated<'a> {
    /// What is stated for those of the team whose own account is `account`. If it has the team's
    /// newest upload, what is stated for the others counts, too.
    pub(super) fn about(row: &RowContext<'a>, account: &str, is_newest: bool) -> Self {
        let is_owner = |student: &&Student| student.accounts[0] == account;
        let team = [row.student].into_iter().chain(row.policy.students.of_account(account));
        let owners = team.clone().filter(is_owner);
        let mut speakers = owners.clone().chain(team.filter(|_| is_newest));
        let own = row.exception.submitted.as_ref().filter(|_| is_owner(&row.student));
        let mut statuses = owners.clone().filter_map(|student| student.listing.status.as_ref());
        Self {
            listed: owners.clone().find_map(|student| student.listing.submitted.as_ref()),
            excepted: own.or_else(|| speakers.find_map(|one| one.exception.submitted.as_ref())),
            status: statuses.clone().find(|status| status.is_submitted).or(statuses.next()),
            has_other_due: row.exception.due.is_some()
                || owners.clone().any(|owner| {
                    owner.exception.due.is_some() || owner.listing.due != row.student.listing.due
                }),
        }
    }

    pub(super) fn time(&self) -> Option<&'a Zoned> {
        self.excepted.or(self.listed)
    }
}

/// Returns a clause that explains why the grace days are uncertain.
fn explain_grace_doubt(GraceDoubt { lab, problem }: &GraceDoubt) -> String {
    match problem {
        GraceProblem::UnderReview => {
            format!("the student's grade in the earlier lab `{lab}` is outdated or under review")
        }
        GraceProblem::Unfinished => format!("the earlier lab `{lab}` is not completely graded"),
        GraceProblem::UnmatchedRows => format!(
            "the student is missing from the earlier lab `{lab}`, and some students who used grace \
             days in that lab cannot be found in this class"
        ),
    }
}

impl<'a> Scenario<'_, 'a> {
    /// Creates a doubt about the time of the work with this `digest`.
    fn time_doubt(
        &self,
        facts: &TimeFacts<'_>,
        digest: &str,
        stated: Stated<'_>,
        text: &str,
    ) -> Doubt {
        let row = &self.row.id;
        let due = self.deadline.late.map(|late| late.due.timestamp().to_string());
        let time = stated.time().map(|time| time.timestamp().to_string());
        let [due, time] = [due, time].map(Option::unwrap_or_default);
        let times =
            if matches!(facts, TimeFacts::Draft { .. }) { ["", ""] } else { [&*due, &time] };
        let former_key = facts.former_key();
        Doubt::new(Topic::Late, &[row, &facts.key(), digest, times[0], times[1]], text)
            .formerly(&[&id_of(&[row, &former_key]), digest, &due, &time])
            .formerly(&[row, &former_key])
    }

    /// Sets the grace days that are left, which an earlier lab may have changed or left open.
    pub(super) fn settle_grace(&mut self) {
        let RowContext { ledger, policy, student, .. } = self.row;
        let Some(allowed) = policy.grace_days else { return };
        let today = student.grace.days;
        let mut spent = today;
        if let Some(&before) = ledger.grace_spent.get(&student.id).filter(|days| **days != today) {
            let text = format!(
                "When this submission was graded, the student had used {} in earlier labs. That \
                 number is now {today}. Which number should be used for the late penalty?",
                plural(before, "grace day")
            );
            let facts = [&*student.id, "grace", &before.to_string(), &today.to_string()];
            let doubt = Doubt::new(Topic::Late, &facts, &text)
                .or(
                    "keep",
                    "use the old number of grace days, so the grade stays the same",
                    Role::IfDifferent,
                )
                .or_accept("use the new number of grace days, and recompute the grade");
            if self.choose(doubt).is_some() {
                spent = before;
            }
        }
        self.basis.grace_spent = Some(spent);
        if let Some(cause) = &student.grace.doubt {
            let key = stored_keys::grace_doubt(cause);
            let why = explain_grace_doubt(cause);
            let text = format!(
                "The number of remaining grace days is uncertain, because {why}. Should the \
                 current number be used anyway? If not, finish or correct the grading of that lab \
                 first."
            );
            let doubt = Doubt::new(Topic::Late, &[&student.id, "grace", &key], &text)
                .or_else(Role::IfDifferent)
                .or_else(Role::IfDifferent)
                .or_accept("yes, use the grace days that the earlier labs show now")
                .shared_as(&["grace", &key], &text);
            spent = self.choose(doubt).map_or(spent, |choice| [0, allowed][choice]);
        }
        self.deadline.grace_left = allowed.saturating_sub(spent);
    }

    /// Sets the due time, where the tables and the settings disagree on it for `upload`.
    pub(super) fn settle_due(&mut self, upload: &Candidate<'a>, stated: Stated<'_>) {
        let (Some(late), Some(own)) = (self.deadline.late, self.deadline.due) else { return };
        let listed = self.row.student.listing.due.as_ref();
        let listed = listed.filter(|due| **due != late.due && *due != own);
        // An extension is meant to overrule the class's due time, unless it is the earlier one.
        let of_class = (*own < late.due).then_some(&late.due);
        for (is_other_listed, other) in [(true, listed), (false, of_class)] {
            let Some(other) = other else { continue };
            let source = if is_other_listed { "the student list" } else { "`grader.toml`" };
            let text = format!(
                "The student's deadline is set to {}, but {source} specifies {}. Is the first \
                 deadline correct? If not, correct `due` in the `--exceptions` file.",
                shown(own),
                shown(other)
            );
            let facts = TimeFacts::TwoDueTimes { own, other, is_other_listed };
            let doubt = self.time_doubt(&facts, upload.digest(), stated, &text);
            let doubt = doubt
                .or_else(Role::IfDifferent)
                .or_accept("yes, use the first of the two deadlines");
            if self.choose(doubt).is_some() {
                self.deadline = Deadline { due: Some(other), ..self.deadline };
            }
        }
    }

    /// Gives `upload` its time. `stated` is empty unless it is the newest of its account.
    pub(super) fn settle_time(&mut self, upload: &mut Candidate<'a>, stated: Stated<'a>) {
        if self.deadline.late.is_some() {
            let by_platform = upload.when;
            if let Some(time) = stated.time() {
                self.take_stated_time(upload, time, stated);
            } else if upload.hand_in.is_present
                && upload.hand_in.stated_time.is_some()
                && !matches!(upload.hand_in.source, Source::Repair { .. })
            {
                self.basis.stated_times.push((upload.id(), None));
            }
            if let Some(listed) = stated.listed.filter(|_| stated.excepted.is_none()) {
                self.compare_with_platform(upload, by_platform, listed, stated);
            }
            self.doubt_unknown_time(upload, stated);
        }
        if let Some(status) = stated.status.filter(|_| upload.hand_in.work().is_package()) {
            self.compare_with_status(upload, status, stated);
        }
    }

    /// Gives `upload` the `time` that a table has for it, unless that is another upload's.
    fn take_stated_time(&mut self, upload: &mut Candidate<'a>, time: &Zoned, stated: Stated<'_>) {
        let row = self.row;
        let digest = upload.digest();
        let zone = self.deadline.late.map_or(&row.policy.zone, |late| late.due.time_zone());
        let time = &time.with_time_zone(zone.clone());
        upload.is_excepted = stated.excepted.is_some();
        if let Some(first) = self.earlier_time(digest, time).filter(|_| !upload.is_excepted) {
            return self.doubt_later_time(upload, first, time, stated.status.is_some());
        }
        // Partners may hand in within one minute, so the list's time is noted for each account.
        let is_partners = upload.account != row.student.accounts[0];
        let whose =
            if is_partners { stored_keys::partner_suffix(upload.account) } else { String::new() };
        if let Some(time) = stated.listed {
            let listed = ListedTime::new(&time.with_time_zone(zone.clone()));
            self.subject_of(listed.key() + &whose, digest);
        }
        let time_key = stored_keys::submitted_time(time);
        let statement = time_key.clone() + if upload.is_excepted { "" } else { &whose };
        let is_own = self.subject_of(statement, digest) == digest;
        let text = format!(
            "The uploaded files have changed, but the submission time is still {}. Does this time \
             also apply to the new files? If not, download the student list again, or correct the \
             column `submitted` in the list or the `--exceptions` file.",
            shown(time)
        );
        let doubt = Doubt::new(Topic::Late, &[&row.id, &time_key, digest], &text)
            .or_else(Role::IfDifferent)
            .or_else(Role::IfDifferent)
            .or_accept("yes, use the same submission time for the new files");
        if is_own || self.is_ruled(&doubt.id) {
            self.basis.stated_times.push((upload.id(), Some(time.timestamp())));
        }
        let by_platform = std::mem::replace(&mut upload.when, When::At(time.timestamp()));
        if let Some(choice) = (!is_own).then(|| self.choose(doubt)).flatten() {
            upload.when = match by_platform {
                When::At(_) | When::DaysLate(_) => by_platform,
                _ => self.later_than(upload.when)[choice],
            };
        }
    }

    /// The earliest time that the list has had for the work with this `digest`, if that is before
    /// `time`.
    fn earlier_time(&self, digest: &str, time: &Zoned) -> Option<Timestamp> {
        let statements = self.row.ledger.statements.get(&self.row.student.id)?;
        let own = statements.iter().filter(|(_, subject)| *subject == digest);
        let listed = own.filter_map(|(key, _)| ListedTime::parse(key));
        let times =
            listed.filter(|other| other.written != time.datetime()).map(|other| other.instant);
        times.min().filter(|first| *first < time.timestamp())
    }

    /// Raises a doubt because the list has had the time `first` for `upload`, and has a `later` one
    /// now. The files keep their first time, unless a person keeps the list and may have corrected
    /// it.
    fn doubt_later_time(
        &mut self,
        upload: &mut Candidate<'a>,
        first: Timestamp,
        later: &Zoned,
        is_platforms: bool,
    ) {
        if is_platforms && self.explains_later_time(upload, later) {
            upload.when = When::At(first);
            return;
        }
        let facts = [&*self.row.id, upload.digest(), &stored_keys::submitted_time(later)];
        let text = "The student list now shows a later submission time than before, but the \
                    uploaded files have not changed. Is your download of the uploads as recent as \
                    the list? If not, download the uploads again.";
        let doubt = Doubt::new(Topic::Untested, &facts, text)
            .formerly(&[facts[0], facts[1], &stored_keys::local_time(later)])
            .with_problem_key("later-time")
            .or_else(Role::IfBetter);
        let keep = "yes, the student uploaded the same files again, so keep the earlier time";
        let choice = self.choose(if is_platforms {
            doubt.or_accept(keep)
        } else {
            doubt
                .or("first", keep, Role::IfBetter)
                .or_accept("yes, but the earlier time was wrong, so use the later time")
        });
        let later = later.timestamp();
        upload.when = When::At(if is_platforms || choice == Some(1) { first } else { later });
        if choice == Some(0) {
            self.suppose_untested(When::At(later));
        }
    }

    /// Whether files that are not tested have changed in `upload` for each new time in the list, of
    /// which `later` is the last. Then the download is as new as the list.
    fn explains_later_time(&mut self, upload: &Candidate<'a>, later: &Zoned) -> bool {
        let RowContext { ledger, student, .. } = *self.row;
        let digest = upload.digest();
        let prefix = stored_keys::relisted_prefix(digest);
        let today = format!("{prefix}{}", later.datetime());
        let statements = ledger.statements.get(&student.id).into_iter().flatten();
        let before = statements.filter(|(key, _)| key.starts_with(&prefix) && **key != today);
        let twins = ledger.hand_ins([upload.account]).filter(|one| one.work().digest == digest);
        let states: BTreeSet<&String> = twins.flat_map(|one| &one.states).collect();
        self.subject_of(today.clone(), digest);
        states.len() > before.count() + 1
    }

    /// The two ends of the times after `when`: the next day, and the last that can be.
    fn later_than(&self, when: When) -> [When; 2] {
        let days = self.deadline.days_late(when).unwrap_or(0);
        let has_cost = self.deadline.late.is_some_and(class_late_work::lateness::Late::has_cost);
        [When::DaysLate(days + 1), if has_cost { When::Never } else { when }]
    }

    /// Raises a doubt if the platform says something else than the list.
    fn compare_with_platform(
        &mut self,
        upload: &mut Candidate<'a>,
        by_platform: When,
        listed: &Zoned,
        stated: Stated<'_>,
    ) {
        let says = match by_platform {
            When::At(time) if time != listed.timestamp() => {
                format!("at {}", shown(&time.to_zoned(listed.time_zone().clone())))
            }
            When::MarkedLate if self.cost(by_platform) > self.cost(upload.when) => {
                "late".to_owned()
            }
            When::DaysLate(0) => "on time".to_owned(),
            _ => return,
        };
        let text = format!(
            "According to the student list, the upload was submitted at {}. According to the \
             download, the upload was submitted {says}. Is the student list correct? If not, set \
             `submitted` in the `--exceptions` file.",
            shown(listed)
        );
        let uploaded = upload.hand_in.handed_in.time;
        let facts = TimeFacts::TwoTimes { listed, by_platform, uploaded };
        let doubt = self.time_doubt(&facts, upload.digest(), stated, &text);
        if self
            .choose(
                doubt
                    .or_else(Role::IfDifferent)
                    .or_accept("yes, use the submission time from the student list"),
            )
            .is_some()
        {
            upload.when = by_platform;
        }
    }

    /// Raises a doubt if all that is known is a late mark, or nothing where others have a time.
    fn doubt_unknown_time(&mut self, upload: &mut Candidate<'a>, stated: Stated<'_>) {
        let row = self.row;
        let has_package = upload.hand_in.work().is_package();
        let doubt = match (upload.when, self.deadline.late) {
            (When::MarkedLate, Some(late))
                if has_package && (late.has_cost() || self.cost(upload.when).is_late) =>
            {
                let platform = upload.hand_in.handed_in.platform.map(|name| name.to_string());
                let platform = platform.unwrap_or_default();
                let is_late = self.cost(upload.when).is_late;
                let (guess, if_accepted) = if is_late {
                    (
                        "Should the upload count as one day late?",
                        "yes, count each upload as one day late",
                    )
                } else {
                    (
                        "Did the upload arrive before the student's extended deadline?",
                        "yes, count each upload as on time",
                    )
                };
                let text = format!(
                    "{platform} marks the upload as late, but does not report how late. {guess} If \
                     not, write the real times in a CSV file with the columns `id` and \
                     `submitted`, and pass that file with `--exceptions`."
                );
                let due = late.due.timestamp().to_string();
                Doubt::new(Topic::Late, &["marked", &row.student.id, upload.digest(), &due], &text)
                    .or_else(Role::IfDifferent)
                    .or_else(Role::IfDifferent)
                    .or_accept(if_accepted)
                    .shared_as(&["marked", &platform, &is_late.to_string()], &text)
            }
            // A platform's list has the time of all that was handed in before it was downloaded.
            (When::Unknown, _)
                if has_package && (row.facts.has_times || stated.status.is_some()) =>
            {
                let text = "The submission time of this upload is unknown, although other uploads \
                            have a time. Was the upload on time? If not, set `submitted` in the \
                            `--exceptions` file.";
                self.time_doubt(&TimeFacts::NoTime, upload.digest(), stated, text)
                    .or_else(Role::IfDifferent)
                    .or_else(Role::IfDifferent)
                    .or_accept("yes, treat the upload as on time")
            }
            _ => return,
        };
        if let Some(choice) = self.choose(doubt) {
            upload.when = self.later_than(upload.when)[choice];
        }
    }

    /// Raises a doubt about each remark in the platform's list that speaks against the time.
    fn compare_with_status(
        &mut self,
        upload: &mut Candidate<'a>,
        status: &SubmissionStatus,
        stated: Stated<'_>,
    ) {
        let platform = status.platform;
        let digest = upload.digest();
        if status.is_draft {
            let text = format!(
                "{platform} lists the upload as a draft that the student did not submit. Should \
                 the draft be graded? If not, set `points` in the `--exceptions` file."
            );
            let doubt = self.time_doubt(&TimeFacts::Draft { platform }, digest, stated, &text);
            if self
                .choose(doubt.or_else(Role::IfDifferent).or_accept("yes, grade the draft"))
                .is_some()
            {
                upload.when = When::Never;
                // A draft in a new attempt hides the attempt that was submitted.
                status.is_reopened.then(|| self.suppose_untested(When::DaysLate(0)));
            }
        }
        // The status is about the last upload, and the same files may have come before.
        let came_before = stated.listed.is_some_and(|last| upload.time() < Some(last.timestamp()));
        if stated.has_other_due || stated.excepted.is_some() || came_before {
            return;
        }
        let days = self.deadline.days_late(upload.when);
        let by_status = When::DaysLate(u64::from(status.is_late && days == Some(0)));
        let (doubt, other) = if !status.unknown.is_empty() {
            let text = format!(
                "The student's status on {platform} contains the remark `{}`, which `grader` does \
                 not understand. Can the remark be ignored? If the remark grants an extension, set \
                 `due` in the `--exceptions` file.",
                status.unknown.join(" - ")
            );
            let facts = TimeFacts::UnknownRemarks { platform, remarks: &status.unknown };
            let doubt = self.time_doubt(&facts, digest, stated, &text).or_else(Role::IfDifferent);
            // Beside a known status, a remark can only be about the time.
            let other = if status.is_submitted { by_status } else { When::Never };
            (doubt.or_accept("yes, ignore the remark"), other)
        } else if days > Some(0) && status.is_submitted && !status.is_late {
            let text = format!(
                "{platform} does not mark the upload as late, but `grader` treats the upload as \
                 late: {}. Is the upload really late? If not, correct `due` or `time-zone` in the \
                 `[late]` table of `grader.toml`.",
                self.deadline.explain(upload.when, platform).unwrap_or_default()
            );
            let facts = TimeFacts::LateButNotMarked(Timing {
                deadline: self.deadline,
                when: upload.when,
                platform,
                saves_grace_days: false,
            });
            let doubt = self.time_doubt(&facts, digest, stated, &text).or_else(Role::IfDifferent);
            let for_many = format!(
                "{platform} does not mark the uploads of {{}} students as late, but `grader` \
                 treats these uploads as late. Are the uploads really late? If not, correct `due` \
                 or `time-zone` in the `[late]` table of `grader.toml`."
            );
            let doubt = doubt.or_accept("yes, keep the late penalty");
            (doubt.shared_as(&["unmarked", platform], &for_many), by_status)
        } else if days == Some(0) && status.is_late {
            let text = format!(
                "{platform} marks the upload as late, but `grader` treats the upload as on time. \
                 Was the upload on time? If not, correct `due` or `time-zone` in the `[late]` \
                 table of `grader.toml`."
            );
            let facts = TimeFacts::MarkedButOnTime { platform };
            let doubt = self.time_doubt(&facts, digest, stated, &text).or_else(Role::IfDifferent);
            let for_many = format!(
                "{platform} marks the uploads of {{}} students as late, but `grader` treats these \
                 uploads as on time. Were the uploads on time? If not, correct `due` or \
                 `time-zone` in the `[late]` table of `grader.toml`."
            );
            (
                doubt
                    .or_accept("yes, apply no late penalty")
                    .shared_as(&["overdue", platform], &for_many),
                by_status,
            )
        } else {
            return;
        };
        if self.choose(doubt).is_some() {
            upload.when = other;
        }
    }

    /// Raises the doubts about a student without a package. `digest` is that of the files that
    /// were handed in, and empty if there are none.
    pub(super) fn doubt_absence(&mut self, digest: &str) {
        let row = self.row;
        let listing = &row.student.listing;
        let status = listing.status.as_ref();
        let stated = Stated {
            listed: listing.submitted.as_ref(),
            excepted: row.exception.submitted.as_ref(),
            status,
            has_other_due: false,
        };
        if let Some(time) = stated.excepted.filter(|_| self.deadline.late.is_some()) {
            self.subject_of(stored_keys::submitted_time(time), digest);
        }
        let is_submitted = status.is_some_and(|status| status.is_submitted);
        let mut ask = |facts: TimeFacts<'_>, topic, text: &str, if_accepted: &str| {
            let doubt = Doubt { topic, ..self.time_doubt(&facts, digest, stated, text) };
            self.doubt_completeness(
                doubt.or_else(Role::IfBetter).or_accept(if_accepted),
                When::DaysLate(0),
            );
        };
        if digest.is_empty() && (is_submitted || stated.time().is_some()) {
            let evidence = if is_submitted {
                "The grading worksheet shows that the student submitted work"
            } else {
                "The student list or the `--exceptions` file contains a submission time for the \
                 student"
            };
            let text = format!(
                "{evidence}, but the download contains no upload from the student. Should the \
                 student get 0 points? If not, download the uploads again."
            );
            let facts = TimeFacts::MissingUpload { is_submitted };
            ask(
                facts,
                Topic::Upload,
                &text,
                "yes, give 0 points because the student submitted nothing",
            );
        } else if let Some(status) = status.filter(|status| digest.is_empty() && status.is_reopened)
        {
            let text = format!(
                "The student's submission was reopened on {}, and the download does not contain \
                 the earlier attempt. Should the student get 0 points? If not, add the files of \
                 that attempt to the download, or set `points` in the `--exceptions` file.",
                status.platform
            );
            let facts = TimeFacts::Reopened { platform: status.platform };
            ask(facts, Topic::Upload, &text, "yes, give 0 points");
        }
        let Deadline { late, due, .. } = row.deadline();
        let is_running = |due: &&Zoned| {
            late.is_some_and(|late| **due > late.due) && due.timestamp() > row.policy.now
        };
        if let Some(due) = due.filter(is_running) {
            let text = format!(
                "The student has no work to grade yet, but has an extension until {}. Should the \
                 student get 0 points now? If not, download and grade the uploads again after the \
                 extension ends.",
                shown(due)
            );
            let facts = TimeFacts::RunningExtension { due };
            ask(
                facts,
                Topic::Time,
                &text,
                "yes, give 0 points without waiting for the extension to end",
            );
        }
    }
}
