//! All hand-ins, results and rulings that a class has seen.

use std::collections::BTreeMap;

use reports::class::{HandedIn, Question, Status};
use reports::counts::SuiteCounts;
use serde::{Deserialize, Serialize};

use crate::doubt::BranchRuling;
use crate::grade::Grade;
use crate::hand_in::{HandIn, HandInId, Reading, Source, Work};
use crate::history::History;
use crate::policy::Student;

/// The facts of a class. The fields that are not serialized have files of their own.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Ledger {
    /// The number of today's download. Each call reads one.
    pub download: u64,
    pub accounts: BTreeMap<String, Account>,
    /// For each student, the grace days that earlier labs had used when the grade was settled.
    pub grace_spent: BTreeMap<String, u64>,
    /// The work that another version of the grader has graded, by the row's id.
    pub pins: BTreeMap<String, Pin>,
    /// For each student, the digest that first came with each stated time and each grade by hand.
    /// A table says when work was handed in, but not which work.
    #[serde(skip)]
    pub statements: BTreeMap<String, BTreeMap<String, String>>,
    /// The answer to each doubt that has one, by its id.
    #[serde(skip)]
    pub rulings: BTreeMap<String, String>,
    /// The rulings on branches, by the name of the repository.
    #[serde(skip)]
    pub branch_rulings: BTreeMap<String, BranchRuling>,
}

/// All that came under one name.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Account {
    /// The students to whom it belonged when it was last in a download.
    pub owners: Vec<Owner>,
    /// By their [keys](HandIn::key). They are boxed, since even a small map has room for eleven.
    pub hand_ins: BTreeMap<String, Box<HandIn>>,
    /// Its commits, if today's download has it as a repository.
    #[serde(skip)]
    pub history: Option<Box<History>>,
    /// By the digest of the work.
    #[serde(skip)]
    pub results: BTreeMap<String, TestResult>,
}

/// A student to whom an account belongs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Owner {
    /// The id of the student's row.
    pub id: String,
    /// The id that the student has by the list alone, which the row has without an upload.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub listed_as: Option<String>,
}

/// What the tests gave for one work.
#[derive(Clone, Debug, PartialEq)]
pub struct TestResult {
    pub status: Status,
    /// The results of its runs in numbers; empty if it was not run.
    pub counts: Vec<SuiteCounts>,
    /// The doubts that its runs raised.
    pub questions: Vec<Question>,
    /// The [stored key](crate::stored_keys) that version 1.0 hashed for the question about disputed
    /// tests. `None` in results of versions up to 1.3, where the question's stored text is the key.
    pub dispute_key: Option<String>,
}

/// The work that counts for a row of a class that takes no more runs. It spares such a class the
/// runs by which today's rules would compare versions.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Pin {
    pub hand_in: HandInId,
    pub work: Work,
    /// The [fingerprint](Ledger::fingerprint) of the team's hand-ins, with which the pin lapses.
    pub fingerprint: String,
}

impl Ledger {
    /// Records that today's download has `hand_in` in `account`. Earlier readings of a hand-in that
    /// reads differently today are replaced, and all else is kept.
    pub fn record(&mut self, account: &str, mut hand_in: HandIn) {
        let id = HandInId { account: account.to_owned(), key: hand_in.key() };
        hand_in.first_seen = self.download;
        if let Some(known) = self.hand_in(&id) {
            hand_in.first_seen = known.first_seen;
            hand_in.last_eligible = known.last_eligible;
            hand_in.states.extend(known.states.iter().cloned());
            hand_in.stated_time = hand_in.stated_time.or(known.stated_time);
        }
        hand_in.last_seen = self.download;
        hand_in.is_present = true;
        self.account_mut(account).hand_ins.insert(id.key, Box::new(hand_in));
    }

    /// Records `hand_in`, which only an earlier download had, unless `account` has it already.
    pub fn record_former(&mut self, account: &str, hand_in: HandIn) {
        self.account_mut(account).hand_ins.entry(hand_in.key()).or_insert(Box::new(hand_in));
    }

    /// The `folder` of a `commit` in the repository of `account`, as a hand-in that is not read
    /// yet. It has no time if its clock was wrong.
    pub fn unread_commit(
        &self,
        account: &str,
        commit: &str,
        folder: &str,
        branch: Option<String>,
    ) -> HandIn {
        let history = self.history(account);
        HandIn {
            handed_in: HandedIn {
                commit: Some(commit.to_owned()),
                time: history.and_then(|history| history.plausible_time(commit)),
                branch: branch.clone(),
                ..HandedIn::default()
            },
            tree: history.and_then(|all| Some(all.commits[all.position(commit)?].tree.clone())),
            source: Source::Commit { folder: folder.to_owned(), branch },
            ..HandIn::default()
        }
    }

    /// Adds a further `reading` of the hand-in `id`.
    pub fn record_reading(&mut self, id: &HandInId, reading: Reading) {
        if let Some(hand_in) = self.hand_in_mut(id) {
            hand_in.readings.retain(|known| known.assumptions != reading.assumptions);
            hand_in.readings.push(reading);
        }
    }

    /// Adds what the ledger of an `other` grading of the same class has, and this one lacks.
    pub fn absorb(&mut self, other: Self) {
        self.download = self.download.max(other.download);
        for (name, theirs) in other.accounts {
            let own = self.accounts.entry(name).or_default();
            own.hand_ins =
                theirs.hand_ins.into_iter().chain(std::mem::take(&mut own.hand_ins)).collect();
            if own.owners.is_empty() {
                own.owners = theirs.owners;
            }
        }
        self.grace_spent =
            other.grace_spent.into_iter().chain(std::mem::take(&mut self.grace_spent)).collect();
    }

    /// Whether each hand-in has a reading with a work, as it has unless somebody edits the file.
    pub fn is_whole(&self) -> bool {
        let is_whole = |reading: &Reading| {
            let choices =
                reading.which_work.as_ref().map_or(usize::MAX, |doubt| doubt.choices.len());
            (1..=choices).contains(&reading.works.len())
        };
        self.hand_ins(self.accounts.keys())
            .all(|hand_in| !hand_in.readings.is_empty() && hand_in.readings.iter().all(is_whole))
    }

    /// Remembers the facts on which `grade` rests, so that a later call sees if they change.
    pub fn record_basis(&mut self, student: &Student, grade: &Grade) {
        for (statement, digest) in &grade.basis.statements {
            let statements = self.statements.entry(student.id.clone()).or_default();
            statements.entry(statement.clone()).or_insert_with(|| digest.clone());
        }
        let download = self.download;
        for (id, time) in &grade.basis.stated_times {
            if let Some(hand_in) = self.hand_in_mut(id) {
                hand_in.stated_time = *time;
                if matches!(hand_in.source, Source::Commit { .. }) {
                    hand_in.last_eligible = download;
                }
            }
        }
        if let Some(spent) = grade.basis.grace_spent {
            self.grace_spent.insert(student.id.clone(), spent);
        }
    }

    /// The account `name`, which is opened if it is new.
    pub fn account_mut(&mut self, name: &str) -> &mut Account {
        self.accounts.entry(name.to_owned()).or_default()
    }

    /// All that has ever come in the `accounts` with these names.
    pub fn hand_ins(
        &self,
        accounts: impl IntoIterator<Item: AsRef<str>, IntoIter: Clone>,
    ) -> impl Iterator<Item = &HandIn> + Clone {
        let accounts = accounts.into_iter().filter_map(|name| self.accounts.get(name.as_ref()));
        accounts.flat_map(|account| account.hand_ins.values().map(Box::as_ref))
    }

    /// The hand-ins that today's download has in these `accounts`.
    pub fn present(
        &self,
        accounts: impl IntoIterator<Item: AsRef<str>, IntoIter: Clone>,
    ) -> impl Iterator<Item = &HandIn> + Clone {
        self.hand_ins(accounts).filter(|hand_in| hand_in.is_present)
    }

    /// The commits in `account`, if today's download has it as a repository.
    pub fn history(&self, account: &str) -> Option<&History> {
        self.accounts.get(account)?.history.as_deref()
    }

    pub fn hand_in(&self, id: &HandInId) -> Option<&HandIn> {
        self.accounts.get(&id.account)?.hand_ins.get(&id.key).map(Box::as_ref)
    }

    pub fn hand_in_mut(&mut self, id: &HandInId) -> Option<&mut HandIn> {
        self.accounts.get_mut(&id.account)?.hand_ins.get_mut(&id.key).map(Box::as_mut)
    }

    /// The accounts of `student` that have anything, each with its name.
    pub fn accounts_of<'a>(
        &'a self,
        student: &'a Student,
    ) -> impl Iterator<Item = (&'a String, &'a Account)> + Clone {
        student.accounts.iter().filter_map(|name| self.accounts.get_key_value(name))
    }

    /// The result that the team of `student` has for the work with this `digest`, and its account.
    pub fn result<'a>(
        &'a self,
        student: &'a Student,
        digest: &str,
    ) -> Option<(&'a String, &'a TestResult)> {
        self.accounts_of(student)
            .find_map(|(name, account)| Some((name, account.results.get(digest)?)))
    }

    /// A hash of all that today's download has for the team of `student`.
    pub fn fingerprint(&self, student: &Student) -> String {
        let mut facts: Vec<&str> = Vec::new();
        for account in &student.accounts {
            // A commit is read only when a decision needs it.
            let present =
                self.present([account]).filter(|one| !matches!(one.source, Source::Commit { .. }));
            facts.extend(present.map(|hand_in| hand_in.work().digest.as_str()));
            let newest = self.history(account).and_then(|history| history.commits.first());
            facts.extend(newest.map(|commit| commit.id.as_str()));
        }
        crate::doubt::id_of(&facts)
    }
}
