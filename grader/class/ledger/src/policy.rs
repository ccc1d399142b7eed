//! The course's settings, and the data about each student from the student list and the table of
//! exceptions.

use std::collections::BTreeMap;

use class_late_work::lateness::Late;
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp, ZonedDateTime};
use reports::class::Question;
use reports::score::Scheme;

use crate::doubt::Doubt;
use crate::history::Commit;
use crate::ledger::Owner;

/// A placeholder for [`Policy::full_score`] when the maximum score is unknown. This happens if the
/// command builds no tests, and no stored result contains the maximum.
pub const UNKNOWN_FULL_SCORE: f64 = 1e9;

/// All inputs to the grades, except for the ledger.
#[derive(Clone, Debug)]
pub struct Policy {
    pub scheme: Scheme,
    /// The points of all tests together.
    pub full_score: f64,
    /// The maximum score of the lab, if the course states one. It is higher than `full_score` if a
    /// part of the lab is graded by hand, and lower if some tests give extra credit.
    pub maximum: Option<f64>,
    /// Whether the table of exceptions has a column for hand-graded points.
    pub has_hand_graded_column: bool,
    pub late: Option<Late>,
    /// The number of free late days that each student has for the whole term.
    pub grace_days: Option<u64>,
    /// The maximum number of grace days that a student can use in this lab.
    pub grace_days_per_lab: Option<u64>,
    /// The rule for which of a student's submissions is graded. With `None`, the latest upload or
    /// the best commit is graded.
    pub counts: Option<Counts>,
    /// The branch that the course grades.
    pub branch: Option<String>,
    /// The names and e-mail addresses under which the course staff make commits.
    pub staff: Vec<String>,
    pub zone: TimeZone,
    pub now: Timestamp,
    /// The time at which the download was saved. `None` if the download is a folder.
    pub downloaded: Option<Timestamp>,
    /// Whether more work can be tested. False if another version of the grader graded the class.
    pub takes_runs: bool,
    /// Whether the instructor confirmed that students without work have submitted nothing.
    pub accepts_missing: bool,
    /// Whether the groups come from a platform's roster of groups, and not from the student list.
    pub has_group_roster: bool,
    /// Whether the times of late uploads come from a platform's report.
    pub has_late_report: bool,
    /// Set if another grades folder has already graded the uploads in the current download.
    pub download_doubt: Option<Doubt>,
    /// Set if the roster of groups contradicts the names of the groups in the download.
    pub groups_doubt: Option<Doubt>,
    /// Possible problems with the course's own files, such as a skeleton file among the tests. The
    /// instructor may be asked about them. They affect every student who has submitted work.
    pub doubts: Vec<Doubt>,
    pub students: Students,
}

/// The rule that selects one of several hand-ins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Counts {
    /// The latest hand-in that is early enough to get points.
    Latest,
    /// The hand-in with the most points after the late penalty.
    Best,
}

/// The students of a class, in the order of the student list.
#[derive(Clone, Debug, Default)]
pub struct Students {
    all: Vec<Student>,
    /// For each account, the indices of the students who own or share the account.
    by_account: BTreeMap<String, Vec<usize>>,
}

#[derive(Clone, Debug, Default)]
pub struct Student {
    /// The ID of the student's row.
    pub id: String,
    /// The accounts of the student's team, starting with the student's own account.
    pub accounts: Vec<String>,
    /// Other accounts that contain work which the student made in an earlier team. Set by
    /// [`Ledger::assign_teams`](crate::ledger::Ledger::assign_teams).
    pub former_accounts: Vec<String>,
    /// The name of the student's group in the student list.
    pub group_name: Option<String>,
    /// The student's group in the student list. Set only if `accounts` contains other students'
    /// accounts, and the group is the only reason for that.
    pub group: Option<Group>,
    /// The student's e-mail addresses, logins and names in lowercase, which identify the student's
    /// commits. Names contain only letters and digits. Empty if there is no repository.
    pub aliases: Vec<String>,
    /// The student's ID according to the student list. `None` if the student is not listed.
    pub listed_as: Option<String>,
    pub listing: Listing,
    pub exception: Exception,
    /// Whether the table of exceptions has a line for the student, even an empty line.
    pub has_exception_line: bool,
    /// The exceptions for individual packages, keyed by the package's folder. Used if the class
    /// summary has a separate row for each of the student's packages.
    pub exceptions_by_folder: BTreeMap<String, Exception>,
    pub grace: GraceSpent,
    /// The student's extra grace days according to this lab's table of exceptions. This number
    /// replaces any number from earlier labs.
    pub extra_grace_days: Option<u64>,
    /// The hand-graded points in the student's own line of the table of exceptions.
    pub hand_graded: Option<f64>,
    /// The unanswered questions about which student an upload belongs to.
    pub questions: Vec<Question>,
}

/// A group in the student list. It may be a team, or a tutorial whose members work alone.
#[derive(Clone, Debug, Default)]
pub struct Group {
    pub name: String,
    /// The number of entries at the start of [`Student::accounts`] that are the student's own.
    pub own_accounts: usize,
}

/// The values from the student list that determine whether the student's work is late.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Listing {
    pub submitted: Option<ZonedDateTime>,
    pub due: Option<ZonedDateTime>,
    pub status: Option<SubmissionStatus>,
    pub late_mark: LateMark,
}

/// Whether the word `LATE` in the file name of a Canvas upload is reliable for a member of a team.
///
/// Canvas adds that mark if the upload missed the due date of the student whose ID is in the file
/// name. The other members of the team may have different due dates.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LateMark {
    /// The mark is certain only for the uploader. Canvas reports nothing about the partners.
    #[default]
    ForUploader,
    /// Canvas's report on late assignments lists each late member, and agrees with the mark.
    ForGroup,
    /// The upload is late, but lacks the mark because the student in its name has an extension.
    Missing,
}

/// The status of a submission in a list that a platform exported.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct SubmissionStatus {
    /// The name of the platform.
    pub platform: &'static str,
    pub is_submitted: bool,
    /// Whether the student uploaded files without submitting them. Downloads include such files.
    pub is_draft: bool,
    /// Whether the student was granted a new attempt. Downloads omit the earlier attempts.
    pub is_reopened: bool,
    pub is_late: bool,
    /// The minimum and the maximum time by which the upload is late, if the platform reports it.
    pub late_by: Option<(SignedDuration, SignedDuration)>,
    /// Whether the status mentions an extension for the student.
    pub has_extension: bool,
    /// The parts of the status that could not be parsed.
    pub unknown: Vec<String>,
}

/// The instructor's overrides for one submission, from the table of exceptions.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Exception {
    /// The submission time. It overrides every other source.
    pub submitted: Option<ZonedDateTime>,
    /// The student's own deadline.
    pub due: Option<ZonedDateTime>,
    /// Whether `due` was written as a length of time, such as `+2 days`.
    pub is_due_relative: bool,
    /// The final points, regardless of the tests.
    pub points: Option<f64>,
    /// Points that are added, or subtracted if negative.
    pub bonus: Option<f64>,
    /// The instructor's explanation, which the student sees.
    pub reason: Option<String>,
}

/// The grace days that a student has used in earlier labs.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct GraceSpent {
    pub days: u64,
    /// The student's extra grace days for the term. The number comes from the most recent earlier
    /// lab that specifies one.
    pub extra_days: u64,
    /// Why `days` may be wrong. `None` if the number is certain.
    pub doubt: Option<GraceDoubt>,
}

/// The reason why the grace days that a student used in an earlier lab are uncertain.
#[derive(Clone, Debug, PartialEq)]
pub struct GraceDoubt {
    /// The name of the earlier lab's grades folder, without its parent folders. Question IDs are
    /// computed from this name.
    pub lab: String,
    /// The name of the earlier lab in messages, such as `lab1/grades`.
    pub display_name: String,
    pub problem: GraceProblem,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GraceProblem {
    /// The student's grade in the earlier lab is outdated, or depends on an unanswered question.
    UnderReview,
    /// The earlier lab has no grade for the student, and some of its submissions are not graded
    /// yet.
    Unfinished,
    /// No grade in the earlier lab clearly belongs to the student. The student may still have one,
    /// because some grades that used grace days match no student or several students.
    UnmatchedRows,
    /// The student has used grace days in an earlier lab that the instructor has not named.
    NotCounted,
}

impl Policy {
    /// Returns the maximum score of the lab.
    pub fn lab_maximum(&self) -> f64 {
        self.maximum.unwrap_or(self.full_score)
    }

    /// Returns whether a part of the lab is graded by hand.
    pub(crate) fn has_hand_graded_part(&self) -> bool {
        self.has_hand_graded_column || self.lab_maximum() > self.full_score + 0.005
    }

    /// Returns the grace days that `student` has left for the term. `spent` is the number of days
    /// that are already used.
    pub(crate) fn grace_left_in_term(&self, student: &Student, spent: u64) -> u64 {
        let extra = student.extra_grace_days.unwrap_or(student.grace.extra_days);
        self.grace_days.map_or(0, |days| days.saturating_add(extra).saturating_sub(spent))
    }

    /// Returns how many of the student's remaining grace days can be used in this lab.
    pub fn grace_left_in_lab(&self, student: &Student, spent: u64) -> u64 {
        self.grace_left_in_term(student, spent).min(self.grace_days_per_lab.unwrap_or(u64::MAX))
    }
}

impl Student {
    /// Returns the accounts of the student's current team, followed by the former accounts.
    pub fn all_accounts(&self) -> impl Iterator<Item = &String> + Clone {
        self.accounts.iter().chain(&self.former_accounts)
    }

    pub(crate) fn has_account(&self, account: &str) -> bool {
        self.accounts.iter().any(|own| own == account)
    }

    pub(crate) fn to_owner(&self) -> Owner {
        Owner { id: self.id.clone(), listed_as: self.listed_as.clone() }
    }

    /// Returns whether `account` is the student's own account, and not a partner's.
    pub(crate) fn owns(&self, account: &str) -> bool {
        self.accounts.first().is_some_and(|own| own == account)
    }

    /// Returns whether the author of `commit` has the student's e-mail address, login or name.
    pub(crate) fn is_author_of(&self, commit: &Commit) -> bool {
        let email = commit.email.to_lowercase();
        // GitHub's private addresses look like `1234+login@users.noreply.github.com`.
        let mailbox = email.split('@').next().unwrap_or_default();
        let login = mailbox.rsplit('+').next().unwrap_or_default();
        let name = commit.author.to_lowercase().replace(|c: char| !c.is_alphanumeric(), "");
        self.aliases.iter().any(|alias| *alias == email || *alias == name || alias == login)
    }
}

impl Students {
    pub fn new(all: Vec<Student>) -> Self {
        let mut by_account = BTreeMap::<String, Vec<usize>>::new();
        for (index, student) in all.iter().enumerate() {
            for account in &student.accounts {
                by_account.entry(account.clone()).or_default().push(index);
            }
        }
        Self { all, by_account }
    }

    /// Allows changing the students. The caller must not change `Student::accounts`.
    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = &mut Student> {
        self.all.iter_mut()
    }

    /// Returns the indices of the students who own or share `account`.
    pub fn indices_for(&self, account: &str) -> &[usize] {
        self.by_account.get(account).map_or(&[], Vec::as_slice)
    }

    /// Returns the students who own or share `account`.
    pub fn of_account(&self, account: &str) -> impl Iterator<Item = &Student> + Clone {
        self.indices_for(account).iter().map(|index| &self.all[*index])
    }
}

impl std::ops::Deref for Students {
    type Target = [Student];

    fn deref(&self) -> &[Student] {
        &self.all
    }
}
