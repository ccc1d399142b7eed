//! The record of all hand-ins, test results and answers of a class.

use std::collections::BTreeMap;

use reports::class::{HandedIn, Question, Status};
use reports::counts::SuiteCounts;
use serde::{Deserialize, Serialize};

use crate::branch_answer::BranchAnswer;
use crate::doubt::id_of;
use crate::download::Download;
use crate::grade::Grade;
use crate::hand_in::{HandIn, HandInId, Kind, Reading, Source, Work};
use crate::history::History;
use crate::overlap::first_use;
use crate::policy::Student;
use crate::ruling::Ruling;
use crate::team::SharedWork;

/// The persistent record of a class: its submissions, its test results and the instructor's
/// answers. The fields that are not serialized are stored in other files.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Ledger {
    /// The number of the current invocation of `grader class`, starting at 1.
    #[serde(rename = "download")]
    pub invocation: u64,
    pub accounts: BTreeMap<String, Account>,
    /// The distinct downloads that were graded, oldest first.
    pub downloads: Vec<Download>,
    /// The ID of the download that the current invocation has read.
    #[serde(skip)]
    pub current_download: String,
    /// The instructor's orders to grade a specific submission, or to ignore a submission or a
    /// download. Oldest first, including the orders that were withdrawn.
    pub rulings: Vec<Ruling>,
    /// For each student, the number of grace days used in earlier labs. It is recorded when the
    /// student's grade for this lab becomes final.
    pub grace_spent: BTreeMap<String, u64>,
    /// Has an entry for each student whose last final grade is for work that a team made before the
    /// student joined. The key is the student's ID in the student list.
    pub shared_work: BTreeMap<String, SharedWork>,
    /// The work that another version of the grader has graded, keyed by row ID.
    pub pins: BTreeMap<String, Pin>,
    /// Records which work each *statement* refers to. A statement is a submission time or a manual
    /// grade from a table. The table does not identify the work, so the statement is tied to the
    /// digest that the student's work had when the statement first appeared.
    ///
    /// The outer key is the student's ID. The inner keys are defined in [`crate::stored_keys`].
    #[serde(skip)]
    pub statements: BTreeMap<String, BTreeMap<String, String>>,
    /// The instructor's answers, keyed by the ID of the doubt.
    #[serde(skip)]
    pub answers: BTreeMap<String, String>,
    /// The instructor's answers about branches, keyed by the name of the repository.
    #[serde(skip)]
    pub branch_answers: BTreeMap<String, BranchAnswer>,
}

/// The submissions and test results under one name, such as a platform's user name, a folder or a
/// repository.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Account {
    /// The students who owned or shared this account when it last appeared in a download.
    pub owners: Vec<Owner>,
    /// The hand-ins, keyed by [`HandIn::key`]. They are boxed to save memory, because even the
    /// smallest `BTreeMap` allocates space for eleven values.
    pub hand_ins: BTreeMap<String, Box<HandIn>>,
    /// The commits, if the account is a repository in the current download.
    #[serde(skip)]
    pub history: Option<Box<History>>,
    /// The test results, keyed by the digest of the work.
    #[serde(skip)]
    pub results: BTreeMap<String, TestResult>,
}

impl Account {
    /// Finds an upload that was recorded twice with different digests. The record from the current
    /// download must be untested, and the earlier record must be tested. Returns the keys of the
    /// two records, in that order.
    fn find_upload_with_changed_digest(&self) -> Option<(String, String)> {
        let is_tested =
            |hand_in: &HandIn| hand_in.works().any(|work| self.results.contains_key(&work.digest));
        for (current_key, current) in &self.hand_ins {
            for (tested_key, tested) in &self.hand_ins {
                if current.is_present
                    && !tested.is_present
                    && current.source == tested.source
                    && current.is_same_upload(tested)
                    && is_tested(tested)
                    && !is_tested(current)
                {
                    return Some((current_key.clone(), tested_key.clone()));
                }
            }
        }
        None
    }
}

/// A student to whom an account belongs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Owner {
    /// The ID of the student's row.
    pub id: String,
    /// The student's ID according to the student list. While the student has no upload, this is
    /// also the ID of the student's row in the class summary.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub listed_as: Option<String>,
}

impl Owner {
    /// Returns whether this owner is `student`, under either of the student's IDs.
    pub fn is(&self, student: &Student) -> bool {
        self.id == student.id || (self.listed_as.is_some() && self.listed_as == student.listed_as)
    }
}

/// The outcome of the tests for one version of a student's work.
#[derive(Clone, Debug, PartialEq)]
pub struct TestResult {
    pub status: Status,
    /// The pass and fail counts of each suite. Empty if no test was run.
    pub counts: Vec<SuiteCounts>,
    /// The questions that the test runs raised.
    pub questions: Vec<Question>,
    /// The text from which version 1.0 computed the ID of the question about disputed tests. It is
    /// a [stored key](crate::stored_keys), which keeps old answers valid. `None` in results of
    /// versions up to 1.3, where the question's stored text is used instead.
    pub dispute_key: Option<String>,
}

/// Records which submission another version of the grader selected for a row of the class summary.
///
/// No tests can be run for a class that another version has graded. The current rules might need
/// test runs to select a submission, so without this record the row would lose its grade.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Pin {
    pub hand_in: HandInId,
    pub work: Work,
    /// A [hash](Ledger::fingerprint) of the team's submissions. The pin stops applying when this
    /// hash changes.
    pub fingerprint: String,
}

impl Ledger {
    /// Records that the current download contains `hand_in` in `account`. If the hand-in is already
    /// known, its `readings` are replaced. Data from earlier invocations, such as `first_seen`, is
    /// kept.
    pub fn record(&mut self, account: &str, mut hand_in: HandIn) {
        let id = HandInId { account: account.to_owned(), key: hand_in.key() };
        hand_in.first_seen = self.invocation;
        if let Some(known) = self.hand_in(&id) {
            hand_in.first_seen = known.first_seen;
            hand_in.last_eligible = known.last_eligible;
            hand_in.states.extend(known.states.iter().cloned());
            hand_in.stated_time = hand_in.stated_time.or(known.stated_time);
            hand_in.downloads.clone_from(&known.downloads);
            hand_in.team.clone_from(&known.team);
        }
        // Commits are recorded on demand, after the download has been identified.
        if hand_in.kind() == Kind::Commit {
            hand_in.downloads.insert(self.current_download.clone());
        }
        hand_in.last_seen = self.invocation;
        hand_in.is_present = true;
        self.account_mut(account).hand_ins.insert(id.key, Box::new(hand_in));
    }

    /// Creates the hand-in for the `folder` of a `commit` in the repository of `account`. Its files
    /// are not read yet, so `readings` is empty. It has no time if the committer's clock was
    /// clearly wrong.
    pub fn unread_commit(
        &self,
        account: &str,
        commit: &str,
        folder: &str,
        branch: Option<String>,
    ) -> HandIn {
        let mut hand_in = HandIn {
            handed_in: HandedIn {
                commit: Some(commit.to_owned()),
                branch: branch.clone(),
                ..HandedIn::default()
            },
            source: Source::Commit { folder: folder.to_owned(), branch },
            ..HandIn::default()
        };
        if let Some(history) = self.history(account) {
            hand_in.handed_in.time = history.plausible_time(commit);
            hand_in.tree =
                history.position(commit).map(|index| history.commits[index].tree.clone());
        }
        hand_in
    }

    /// Replaces each untested upload in the download with an earlier, tested record of the same
    /// upload.
    ///
    /// An upload's digest covers the files that are added from the starter code, and an update of
    /// the toolkit can change those files. The upload then looks untested. If no more tests can be
    /// run for the class, its grades would be lost.
    pub fn keep_tested_uploads(&mut self) {
        for account in self.accounts.values_mut() {
            while let Some((current_key, tested_key)) = account.find_upload_with_changed_digest() {
                let current = account.hand_ins.remove(&current_key).expect("it was just found");
                let tested = account.hand_ins.get_mut(&tested_key).expect("it was just found");
                tested.is_present = true;
                tested.last_seen = current.last_seen;
                tested.content = current.content;
                tested.downloads.extend(current.downloads);
            }
        }
    }

    /// Adds another `reading` to the hand-in `id`.
    pub fn record_reading(&mut self, id: &HandInId, reading: Reading) {
        if let Some(hand_in) = self.hand_in_mut(id) {
            hand_in.readings.retain(|known| known.assumptions != reading.assumptions);
            hand_in.readings.push(reading);
        }
    }

    /// Adds the entries of `other`, which comes from another grading of the same class. If both
    /// ledgers have an entry, the entry of `self` is kept.
    pub fn absorb(&mut self, other: Self) {
        self.invocation = self.invocation.max(other.invocation);
        for (name, other_account) in other.accounts {
            let account = self.accounts.entry(name).or_default();
            for (key, hand_in) in other_account.hand_ins {
                let downloads = hand_in.downloads.clone();
                account.hand_ins.entry(key).or_insert(hand_in).downloads.extend(downloads);
            }
            if account.owners.is_empty() {
                account.owners = other_account.owners;
            }
        }
        for download in other.downloads {
            match self.downloads.iter_mut().find(|known| known.id == download.id) {
                None => self.downloads.push(download),
                Some(known) if first_use(&download) < first_use(known) => {
                    known.first_use = download.first_use;
                }
                Some(_) => {}
            }
        }
        self.absorb_rulings(other.rulings);
        for (student, days) in other.grace_spent {
            self.grace_spent.entry(student).or_insert(days);
        }
        for (student, work) in other.shared_work {
            self.shared_work.entry(student).or_insert(work);
        }
    }

    /// Returns whether the ledger has the structure that the code relies on. This is false only if
    /// the file was damaged or edited.
    pub fn is_valid(&self) -> bool {
        self.hand_ins(self.accounts.keys()).all(|hand_in| {
            !hand_in.readings.is_empty() && hand_in.readings.iter().all(is_valid_reading)
        })
    }

    /// Records the facts that `grade` is based on, so that a later invocation can detect a change.
    pub fn record_basis(&mut self, student: &Student, grade: &Grade) {
        for (statement, digest) in &grade.basis.statements {
            if self.subject_of(student, statement).is_none() {
                let statements = self.statements.entry(student.id.clone()).or_default();
                statements.insert(statement.clone(), digest.clone());
            }
        }
        let invocation = self.invocation;
        for (id, time) in &grade.basis.stated_times {
            if let Some(hand_in) = self.hand_in_mut(id) {
                hand_in.stated_time = *time;
                if hand_in.kind() == Kind::Commit {
                    hand_in.last_eligible = invocation;
                }
            }
        }
        if let Some(spent) = grade.basis.grace_spent {
            self.grace_spent.insert(student.id.clone(), spent);
        }
        if let Some(id) = student.listed_as.as_ref().filter(|_| grade.basis.is_final) {
            self.shared_work.remove(id);
            self.shared_work.extend(grade.basis.shared_work.clone().map(|work| (id.clone(), work)));
        }
    }

    /// Returns the digest of the work that a [statement](Self::statements) about `student` refers
    /// to. A statement is a submission time or a manual grade from a table. Returns `None` if the
    /// statement is new, or if the instructor has excluded the downloads that contained the work.
    pub(crate) fn subject_of(&self, student: &Student, statement: &str) -> Option<&String> {
        let digest = self.statements.get(&student.id)?.get(statement)?;
        (!self.ignores_downloads_of_work(student.all_accounts(), digest)).then_some(digest)
    }

    /// Returns the account `name`, and creates it if it does not exist.
    pub fn account_mut(&mut self, name: &str) -> &mut Account {
        self.accounts.entry(name.to_owned()).or_default()
    }

    /// Returns all hand-ins that were ever seen in the `accounts` with these names.
    pub fn hand_ins(
        &self,
        accounts: impl IntoIterator<Item: AsRef<str>, IntoIter: Clone>,
    ) -> impl Iterator<Item = &HandIn> + Clone {
        let accounts = accounts.into_iter().filter_map(|name| self.accounts.get(name.as_ref()));
        accounts.flat_map(|account| account.hand_ins.values().map(Box::as_ref))
    }

    /// Returns the hand-ins of these `accounts` that are in the current download.
    pub fn present(
        &self,
        accounts: impl IntoIterator<Item: AsRef<str>, IntoIter: Clone>,
    ) -> impl Iterator<Item = &HandIn> + Clone {
        self.hand_ins(accounts).filter(|hand_in| hand_in.is_present)
    }

    /// Returns the commits of `account`, if the account is a repository in the current download.
    pub fn history(&self, account: &str) -> Option<&History> {
        self.accounts.get(account)?.history.as_deref()
    }

    pub fn hand_in(&self, id: &HandInId) -> Option<&HandIn> {
        self.accounts.get(&id.account)?.hand_ins.get(&id.key).map(Box::as_ref)
    }

    pub(crate) fn hand_in_mut(&mut self, id: &HandInId) -> Option<&mut HandIn> {
        self.accounts.get_mut(&id.account)?.hand_ins.get_mut(&id.key).map(Box::as_mut)
    }

    /// Returns the name and the content of each current or former account of `student`.
    pub fn accounts_of<'a>(
        &'a self,
        student: &'a Student,
    ) -> impl Iterator<Item = (&'a String, &'a Account)> + Clone {
        student.all_accounts().filter_map(|name| self.accounts.get_key_value(name))
    }

    /// Looks up the test result for `digest` in the accounts of `student`. Also returns the name of
    /// the account that has the result.
    pub fn result<'a>(
        &'a self,
        student: &'a Student,
        digest: &str,
    ) -> Option<(&'a String, &'a TestResult)> {
        self.accounts_of(student)
            .find_map(|(name, account)| Some((name, account.results.get(digest)?)))
    }

    /// Returns a hash of everything that the current download contains for the team of `student`.
    pub fn fingerprint(&self, student: &Student) -> String {
        let mut facts: Vec<&str> = Vec::new();
        for account in &student.accounts {
            // Commits are recorded only when a grade needs them, so use the newest commit's ID
            // instead of the recorded commits.
            for hand_in in self.present([account]) {
                if hand_in.kind() != Kind::Commit {
                    facts.push(&hand_in.work().digest);
                }
            }
            let newest = self.history(account).and_then(|history| history.commits.first());
            facts.extend(newest.map(|commit| commit.id.as_str()));
        }
        id_of(&facts)
    }
}

/// Returns whether `reading` has at least one package. If `which_work` is set, it must also offer a
/// choice for each package.
fn is_valid_reading(reading: &Reading) -> bool {
    let choices = reading.which_work.as_ref().map_or(usize::MAX, |doubt| doubt.choices.len());
    (1..=choices).contains(&reading.works.len())
}
