//! The inputs for grading one row of the class summary.

use jiff::Timestamp;
use reports::score::Score;

use super::candidate::Candidate;
use super::class_facts::ClassFacts;
use super::times::platform_deadline::PlatformRules;
use crate::hand_in::Kind;
use crate::ledger::{Ledger, TestResult};
use crate::penalty::Deadline;
use crate::policy::{Exception, Policy, Student};

pub(super) struct RowContext<'a> {
    pub(super) ledger: &'a Ledger,
    pub(super) policy: &'a Policy,
    pub(super) facts: &'a ClassFacts,
    pub(super) student: &'a Student,
    pub(super) exception: &'a Exception,
    pub(super) id: String,
    /// The folder of the package that this row grades. Set only if the upload has several packages,
    /// and the class summary names the student's rows after their folders.
    pub(super) folder: Option<&'a str>,
    /// Set if the platform has another deadline for the class than the course.
    pub(super) platform_rules: Option<PlatformRules>,
}

impl<'a> RowContext<'a> {
    pub(super) fn new(
        ledger: &'a Ledger,
        policy: &'a Policy,
        facts: &'a ClassFacts,
        student: &'a Student,
        folder: Option<&'a str>,
    ) -> Self {
        let id = match folder {
            None | Some("") => student.id.clone(),
            Some(folder) => format!("{}/{folder}", student.id),
        };
        let folder_exception = folder.and_then(|folder| student.exceptions_by_folder.get(folder));
        let exception = folder_exception.unwrap_or(&student.exception);
        let deadlines = facts.disagreement.zip(policy.late.as_ref());
        let platform_rules = deadlines
            .map(|(found, late)| PlatformRules::new(&found, late, &student.listing, exception));
        Self { ledger, policy, facts, student, exception, id, folder, platform_rules }
    }

    /// Returns the hand-ins in `account`, except those that `--accept-missing` has excluded.
    pub(super) fn recorded_hand_ins(&self, account: &str) -> Vec<Candidate<'a>> {
        let Some((name, account)) = self.ledger.accounts.get_key_value(account) else {
            return Vec::new();
        };
        let hand_ins = account.hand_ins.iter().filter(|(_, hand_in)| !hand_in.is_withdrawn);
        hand_ins.map(|(key, hand_in)| Candidate::new(name, key, hand_in)).collect()
    }

    /// Returns the latest upload or the working tree of `account` in the current download, even if
    /// the instructor has excluded it from grading.
    pub(super) fn current_upload(&self, account: &str) -> Option<Candidate<'a>> {
        let mut uploads = self.recorded_hand_ins(account);
        uploads.retain(|upload| {
            upload.hand_in.is_present && matches!(upload.kind(), Kind::Upload | Kind::WorkingTree)
        });
        uploads.into_iter().max_by_key(Candidate::recency)
    }

    /// Returns the deadline according to the settings, the student list and the table of
    /// exceptions. The instructor's answers to questions are not applied yet.
    pub(super) fn deadline(&self) -> Deadline<'a> {
        let student = self.student;
        Deadline {
            late: self.policy.late.as_ref(),
            due: self.exception.due.as_ref().or(student.listing.due.as_ref()),
            grace_left: self.policy.grace_left_in_lab(student, student.grace.days),
        }
    }

    /// Returns the deadline of the class, without the student's extension.
    pub(super) fn class_due(&self) -> Option<Timestamp> {
        self.policy.late.as_ref().map(|late| late.due.timestamp())
    }

    /// Returns the test result of the student's work with this `digest`.
    pub(super) fn result(&self, digest: &str) -> Option<&'a TestResult> {
        self.ledger.result(self.student, digest).map(|(_, result)| result)
    }

    /// Returns the score that the work with this `digest` earned in the tests, before any penalty.
    pub(super) fn earned(&self, digest: &str) -> Option<Score> {
        Some(self.policy.scheme.score(&self.result(digest)?.counts).rounded())
    }
}
