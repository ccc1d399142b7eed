//! Determines a student's deadline and the grace days that the student can use.

use class_late_work::lateness::Late;

use super::platform_deadline::differ;
use crate::decide::scenario::Scenario;
use crate::doubt::id_of;
use crate::penalty::{Timing, When};
use crate::questions::deadline::{Disagreement, DueSource, lost_extension};
use crate::questions::grace::{self, GraceCount, GraceUsed};
use crate::questions::times::TimedUpload;
use crate::stored_keys::{self, TimeFacts};

impl<'r> Scenario<'r, '_> {
    /// Sets the number of grace days that the student can use. The instructor may be asked if the
    /// days used in earlier labs are not final.
    pub(in crate::decide) fn settle_grace_days(&mut self) {
        let row = self.row;
        let student = row.student;
        if row.policy.grace_days.is_none() {
            return;
        }
        let mut spent = student.grace.days;
        if let Some(&old) = row.ledger.grace_spent.get(&student.id)
            && old != spent
            && self.choose(grace::count_changed(&student.id, old, spent)) == GraceCount::Old
        {
            spent = old;
        }
        self.basis.grace_spent = Some(spent);
        if let Some(cause) = &student.grace.doubt {
            spent = match self.choose(grace::count_is_uncertain(&student.id, cause)) {
                GraceUsed::AsShown => spent,
                GraceUsed::Zero => 0,
                GraceUsed::All => u64::MAX,
            };
        }
        self.deadline.grace_left = row.policy.grace_left_in_lab(student, spent);
    }

    /// Sets the student's deadline. The instructor may be asked if the course and the platform
    /// disagree. `latest` is the team's latest upload. It is needed for the question's former IDs.
    pub(in crate::decide) fn settle_deadline(&mut self, latest: Option<TimedUpload<'_>>) {
        if let Some(late) = self.deadline.late {
            self.settle_class_deadline(late, latest);
            self.settle_own_deadline(late, latest);
            self.doubt_early_exception(late, latest);
            self.doubt_lost_extension();
        }
    }

    fn settle_class_deadline(&mut self, late: &Late, latest: Option<TimedUpload<'_>>) {
        let row = self.row;
        let Some((found, rules)) = row.facts.disagreement.zip(row.platform_rules.as_ref()) else {
            return;
        };
        let mut typed = found.question(&late.due);
        // Further uploads narrow the range of the platform's deadline, and thus change the ID. An
        // earlier answer still applies if its range overlaps with the current range.
        let statements = row.ledger.statements.get(&row.student.id).into_iter().flatten();
        let same = statements.filter(|(key, _)| stored_keys::may_be_same(key, &late.due, &found));
        typed.doubt.former_ids.extend(same.map(|(key, _)| id_of(&[key])));
        self.subject_of(stored_keys::deadlines(&late.due, &found), "");
        if let Some(upload) = latest {
            let platform = found.platform;
            let when = upload.stated_time.map_or_default(When::At);
            let timing =
                Timing { deadline: self.deadline, when, platform, saves_grace_days: false };
            let former_questions: &[TimeFacts<'_>] = match found.provisional {
                DueSource::Course => {
                    &[TimeFacts::LateButNotMarked(timing), TimeFacts::MarkedButOnTime { platform }]
                }
                DueSource::Platform => &[TimeFacts::TwoDueTimes {
                    own: &rules.late.due,
                    other: &late.due,
                    is_other_listed: false,
                }],
            };
            typed.doubt.former_ids.extend(former_questions.iter().flat_map(|old| upload.ids(old)));
        }
        if self.choose(typed) == DueSource::Platform {
            self.deadline.late = Some(&rules.late);
            self.deadline.due = rules.due.as_ref();
        } else if row.exception.due.is_none() {
            self.deadline.due.take_if(|listed| **listed < late.due || **listed == rules.late.due);
        }
    }

    /// Handles a deadline in the student list that contradicts the student's exception, or that is
    /// earlier than the deadline of the class.
    fn settle_own_deadline(&mut self, late: &'r Late, latest: Option<TimedUpload<'_>>) {
        let row = self.row;
        let listed = row.student.listing.due.as_ref();
        let Some(listed) = listed.filter(|listed| differ(listed, &late.due)) else { return };
        let (provisional, own, other) = match &row.exception.due {
            Some(excepted) if differ(excepted, listed) => (DueSource::Course, excepted, listed),
            None if *listed < late.due && row.platform_rules.is_none() => {
                (DueSource::Platform, listed, &late.due)
            }
            _ => return,
        };
        let course = row.exception.due.as_ref().unwrap_or(&late.due);
        let time = listed.timestamp();
        let platform = "the student list";
        let found = Disagreement { platform, earliest: time, latest: time, provisional };
        let mut typed = found.question(course);
        let former = TimeFacts::TwoDueTimes { own, other, is_other_listed: other == listed };
        typed.doubt.former_ids = latest.map_or_default(|upload| upload.ids(&former));
        // The question about the class covers the student if `listed` follows from the platform's
        // deadline. An answer that was given for this student has priority.
        let rules = row.platform_rules.as_ref();
        let is_covered = rules
            .is_some_and(|rules| rules.late.due == *listed || rules.due.as_ref() == Some(listed));
        let is_answered = |id| row.ledger.answers.contains_key(id);
        if !is_covered || typed.doubt.former_ids.iter().chain([&typed.doubt.id]).any(is_answered) {
            let is_course = self.choose(typed) == DueSource::Course;
            self.deadline.due = Some(if is_course { course } else { listed });
        }
    }

    /// Handles an exception that is earlier than the deadline of the class. It may be a typing
    /// mistake, or an extension from before the whole class got more time.
    fn doubt_early_exception(&mut self, late: &Late, latest: Option<TimedUpload<'_>>) {
        let early = self.row.exception.due.as_ref().filter(|due| **due < late.due);
        if let Some((early, upload)) = early.zip(latest)
            && self.choose(upload.has_early_exception(early, &late.due)) == DueSource::Course
        {
            self.deadline.due = None;
        }
    }

    /// Handles a list from the platform that lacks an extension which an earlier list had.
    fn doubt_lost_extension(&mut self) {
        const STATEMENT: &str = "extension";
        let row = self.row;
        let Some(status) = &row.student.listing.status else { return };
        if status.has_extension {
            self.subject_of(STATEMENT.to_owned(), "");
        } else if row.ledger.subject_of(row.student, STATEMENT).is_some()
            && row.exception.due.is_none()
            && self.choose(lost_extension(&row.id)) == DueSource::Platform
        {
            // The end of the extension is unknown. This scenario only shows if lateness matters.
            self.deadline.late = None;
        }
    }
}
