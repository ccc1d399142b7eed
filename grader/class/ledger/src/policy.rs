//! The course's settings, and what its tables say about each student.

use std::collections::BTreeMap;

use class_late_work::lateness::Late;
use jiff::tz::TimeZone;
use jiff::{Timestamp, Zoned};
use reports::class::Question;
use reports::score::{Scheme, Score};

use crate::doubt::Doubt;
use crate::history::Commit;

/// All that a grade depends on besides the ledger.
#[derive(Clone, Debug)]
pub struct Policy {
    pub scheme: Scheme,
    /// The points that there are.
    pub full_score: f64,
    pub late: Option<Late>,
    /// The free late days that each student has for the whole term.
    pub grace_days: Option<u64>,
    /// Which hand-in counts. Without a setting, that is the latest upload and the best commit.
    pub counts: Option<Counts>,
    /// The branch to grade.
    pub branch: Option<String>,
    /// The names and addresses with which the course's staff make commits.
    pub staff: Vec<String>,
    pub zone: TimeZone,
    pub now: Timestamp,
    /// Whether further work can be run. A class that another version has graded takes no runs.
    pub takes_runs: bool,
    /// Whether the instructor has said that those without work handed in nothing.
    pub accepts_missing: bool,
    /// Doubts about the course's own files, which hold everybody who has work.
    pub doubts: Vec<Doubt>,
    pub students: Students,
}

/// The rule by which one of several hand-ins counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Counts {
    /// The latest that is not too late for any points.
    Latest,
    /// The one with the most points after any penalty.
    Best,
}

/// The students of a class, in the order of its list.
#[derive(Clone, Debug, Default)]
pub struct Students {
    all: Vec<Student>,
    /// The places of the students of each account.
    by_account: BTreeMap<String, Vec<usize>>,
}

#[derive(Clone, Debug, Default)]
pub struct Student {
    /// The id of the student's row.
    pub id: String,
    /// The accounts of the student's team, the student's own first.
    pub accounts: Vec<String>,
    /// The group in the list, if it is the only reason why the student has others' accounts.
    pub group: Option<Group>,
    /// The student's addresses, logins and names in small letters; a name has only its letters.
    /// They are needed only beside a repository.
    pub aliases: Vec<String>,
    pub is_listed: bool,
    pub listing: Listing,
    pub exception: Exception,
    /// Whether the exceptions have a line for the student, even an empty one.
    pub has_exception_line: bool,
    /// The exceptions for single packages of a student who has a row for each, by their folders.
    pub exceptions_by_folder: BTreeMap<String, Exception>,
    pub grace: GraceSpent,
    /// The student's grade in the grading that was taken over, if there was work to grade.
    pub earlier_score: Option<Score>,
    /// The open questions about whose work an upload is.
    pub questions: Vec<Question>,
}

/// A group in the list, which is a team or a tutorial.
#[derive(Clone, Debug, Default)]
pub struct Group {
    pub name: String,
    /// How many of [`Student::accounts`] the student has if it is a tutorial.
    pub own_accounts: usize,
}

/// What the list says about a student.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Listing {
    pub submitted: Option<Zoned>,
    pub due: Option<Zoned>,
    pub status: Option<SubmissionStatus>,
}

/// The state of a submission according to a platform's own list.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct SubmissionStatus {
    /// The platform's name.
    pub platform: &'static str,
    pub is_submitted: bool,
    /// Whether the student never submitted it. The download has such files, too.
    pub is_draft: bool,
    /// Whether a new attempt was granted. The download lacks the earlier attempts.
    pub is_reopened: bool,
    pub is_late: bool,
    /// The remarks that are not understood.
    pub unknown: Vec<String>,
}

/// The exception for one submission.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Exception {
    /// When it was handed in.
    pub submitted: Option<Zoned>,
    /// When it was due, instead of when all others were.
    pub due: Option<Zoned>,
    /// The points, whatever the tests gave.
    pub points: Option<f64>,
    /// Points that are added, or taken off.
    pub bonus: Option<f64>,
    /// Why, in the course's words.
    pub reason: Option<String>,
}

/// The grace days that a student has used in earlier labs.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct GraceSpent {
    pub days: u64,
    /// Why `days` may be wrong. `None` if the number is certain.
    pub doubt: Option<GraceDoubt>,
}

/// The reason why the grace days that a student used in an earlier lab are uncertain.
#[derive(Clone, Debug, PartialEq)]
pub struct GraceDoubt {
    /// The name of the earlier lab's grades folder.
    pub lab: String,
    pub problem: GraceProblem,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GraceProblem {
    /// The student's row in the lab is outdated or has an open question.
    UnderReview,
    /// The lab has no row for the student, and some of its submissions are not graded yet.
    Unfinished,
    /// The lab has no row for the student, and has rows with grace days that match no student.
    UnmatchedRows,
}

impl Student {
    /// Whether the author of `commit` has the student's address, login or name.
    pub(crate) fn has_made(&self, commit: &Commit) -> bool {
        let email = commit.email.to_lowercase();
        // GitHub's addresses look like `1234+login@users.noreply.github.com`.
        let login = email.split('@').next().and_then(|mailbox| mailbox.rsplit('+').next());
        let name = commit.author.to_lowercase().replace(|c: char| !c.is_alphanumeric(), "");
        self.aliases
            .iter()
            .any(|alias| [&*email, &name, login.unwrap_or_default()].contains(&&**alias))
    }
}

impl Students {
    pub fn new(all: Vec<Student>) -> Self {
        let mut by_account = BTreeMap::<String, Vec<usize>>::new();
        for (at, student) in all.iter().enumerate() {
            for account in &student.accounts {
                by_account.entry(account.clone()).or_default().push(at);
            }
        }
        Self { all, by_account }
    }

    /// The places of the students who have `account`.
    pub fn places_of(&self, account: &str) -> &[usize] {
        self.by_account.get(account).map_or(&[], Vec::as_slice)
    }

    /// The students who have `account`.
    pub fn of_account(&self, account: &str) -> impl Iterator<Item = &Student> + Clone {
        self.places_of(account).iter().map(|at| &self.all[*at])
    }
}

impl std::ops::Deref for Students {
    type Target = [Student];

    fn deref(&self) -> &[Student] {
        &self.all
    }
}
