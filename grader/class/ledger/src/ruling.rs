//! The instructor's rulings, which override the automatic selection of hand-ins.
//!
//! An answer responds to a question from the grader. A ruling needs no question. A withdrawn ruling
//! stays in the ledger, and so does everything that a ruling ignores.

use std::collections::BTreeSet;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::hand_in::{HandIn, HandInId, Kind};
use crate::ledger::{Ledger, Owner};
use crate::policy::Student;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Ruling {
    pub order: Order,
    pub made_at: Timestamp,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub withdrawn_at: Option<Timestamp>,
}

/// What the instructor has ordered with `--use` or `--ignore`. A [`Ruling`] stores the order with
/// its dates.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Order {
    /// Grade `hand_in` for `student`.
    Use {
        student: Owner,
        hand_in: HandInId,
        /// The hashes of all work that the student had submitted when the instructor gave this
        /// order. If new work arrives, the instructor is asked whether the order still applies.
        known: BTreeSet<String>,
    },
    /// Do not grade a certain submission, neither for the student nor for the student's partners.
    Ignore {
        /// The student that the instructor specified in `--ignore STUDENT=SUBMISSION`.
        student: Owner,
        /// The ignored submission, followed by the copies of it that are stored for the student's
        /// partners.
        hand_ins: Vec<HandInId>,
    },
    /// Ignore the download with this ID. A submission in that download is still graded if it is
    /// also in a download that is not ignored.
    IgnoreDownload(String),
}

impl Ledger {
    /// Returns the instructor's `--use` and `--ignore` orders that have not been withdrawn.
    pub(crate) fn orders(&self) -> impl Iterator<Item = &Order> {
        let in_force = self.rulings.iter().filter(|ruling| ruling.withdrawn_at.is_none());
        in_force.map(|ruling| &ruling.order)
    }

    /// Records the instructor's order (`--use`) to grade the submission `id` for `student`.
    /// Withdraws any earlier order to grade another submission for that student.
    pub fn rule_use(&mut self, student: &Student, id: &HandInId, now: Timestamp) {
        if self.choice_for(student).is_some_and(|(chosen, _)| chosen == id) {
            return;
        }
        self.withdraw(
            now,
            |order| matches!(order, Order::Use { student: owner, .. } if owner.is(student)),
        );
        let works = self.hand_ins(student.all_accounts()).flat_map(HandIn::works);
        let known = works.map(|work| work.digest.clone()).collect();
        self.add_ruling(
            Order::Use { student: student.to_owner(), hand_in: id.clone(), known },
            now,
        );
    }

    /// Records the instructor's order (`--ignore`) not to grade the submission `id` of `student`.
    /// The course platform may list the same upload for the student's partners. These copies are
    /// ignored too.
    pub fn rule_ignore(&mut self, student: &Student, id: &HandInId, now: Timestamp) {
        let Some(hand_in) = self.hand_in(id) else { return };
        if self.ignore_order(&id.account, hand_in).is_some() {
            return;
        }
        let mut hand_ins = vec![id.clone()];
        for (name, account) in self.accounts_of(student).filter(|(name, _)| **name != id.account) {
            for (key, _) in account.hand_ins.iter().filter(|(_, other)| other.is_copy(hand_in)) {
                hand_ins.push(HandInId { account: name.clone(), key: key.clone() });
            }
        }
        self.withdraw(
            now,
            |order| matches!(order, Order::Use { hand_in, .. } if hand_ins.contains(hand_in)),
        );
        self.add_ruling(Order::Ignore { student: student.to_owner(), hand_ins }, now);
    }

    /// Records the instructor's order (`--ignore`) to ignore the download at `index` in
    /// `downloads`.
    pub fn rule_ignore_download(&mut self, index: usize, now: Timestamp) {
        let id = self.downloads[index].id.clone();
        if !self.ignores_download(&id) {
            self.add_ruling(Order::IgnoreDownload(id), now);
        }
    }

    fn add_ruling(&mut self, order: Order, now: Timestamp) {
        self.rulings.push(Ruling { order, made_at: now, withdrawn_at: None });
    }

    /// Withdraws each of the instructor's orders for which `is_meant` returns `true`. Returns
    /// whether any order matched, including orders that were already withdrawn.
    pub fn withdraw(&mut self, now: Timestamp, is_meant: impl Fn(&Order) -> bool) -> bool {
        let mut exists = false;
        for ruling in self.rulings.iter_mut().filter(|ruling| is_meant(&ruling.order)) {
            ruling.withdrawn_at.get_or_insert(now);
            exists = true;
        }
        exists
    }

    /// Merges the instructor's `--use` and `--ignore` orders from another grading of the same class
    /// into this ledger. An order that was withdrawn in either grading stays withdrawn.
    pub(crate) fn absorb_rulings(&mut self, rulings: Vec<Ruling>) {
        for ruling in rulings {
            let is_same =
                |own: &&mut Ruling| own.order == ruling.order && own.made_at == ruling.made_at;
            match self.rulings.iter_mut().find(is_same) {
                Some(own) => own.withdrawn_at = own.withdrawn_at.or(ruling.withdrawn_at),
                None => self.rulings.push(ruling),
            }
        }
        self.rulings.sort_by_key(|ruling| ruling.made_at);
    }

    /// Returns the submission that the instructor has chosen for `student` with `--use`. Also
    /// returns the hashes of all work that the student had submitted before that choice.
    pub fn choice_for(&self, student: &Student) -> Option<(&HandInId, &BTreeSet<String>)> {
        let mut latest = None;
        for order in self.orders() {
            if let Order::Use { student: owner, hand_in, known } = order
                && owner.is(student)
            {
                latest = Some((hand_in, known));
            }
        }
        latest
    }

    pub fn ignores_download(&self, id: &str) -> bool {
        self.orders().any(|order| matches!(order, Order::IgnoreDownload(ignored) if ignored == id))
    }

    /// Returns whether the instructor has excluded the submission `hand_in` in `account` with
    /// `--ignore`. The instructor may have ignored the submission itself, or every download that
    /// contained it.
    pub fn ignores(&self, account: &str, hand_in: &HandIn) -> bool {
        !self.rulings.is_empty()
            && (self.ignore_order(account, hand_in).is_some() || self.ignores_downloads_of(hand_in))
    }

    /// Returns whether the instructor has ignored every download that contained `hand_in`. Returns
    /// `false` if no download contained it.
    pub fn ignores_downloads_of(&self, hand_in: &HandIn) -> bool {
        !hand_in.downloads.is_empty()
            && hand_in.downloads.iter().all(|id| self.ignores_download(id))
    }

    /// Returns whether the instructor has ignored every download that contained the work with the
    /// hash `digest`. Only the submissions in `accounts` are searched. Returns `false` if the work
    /// is not found.
    pub fn ignores_downloads_of_work<'n>(
        &self,
        accounts: impl Iterator<Item = &'n String> + Clone,
        digest: &str,
    ) -> bool {
        let has_work = |hand_in: &&HandIn| hand_in.works().any(|work| work.digest == digest);
        let mut sources = self.hand_ins(accounts).filter(has_work);
        !self.rulings.is_empty()
            && sources.clone().next().is_some()
            && sources.all(|hand_in| self.ignores_downloads_of(hand_in))
    }

    /// Returns the instructor's order to ignore the submission `hand_in` in `account`. Orders that
    /// ignore a whole download are not considered.
    pub fn ignore_order(&self, account: &str, hand_in: &HandIn) -> Option<&Order> {
        self.orders().find(|order| {
            let Order::Ignore { hand_ins, .. } = order else { return false };
            let mut in_account = hand_ins.iter().filter(|id| id.account == account);
            in_account.any(|id| self.hand_in(id).is_some_and(|named| is_same(named, hand_in)))
        })
    }

    /// Returns whether the instructor has excluded the commit `id` with `--ignore`. `account` is
    /// the name under which the commit's repository is recorded.
    pub(crate) fn ignores_commit(&self, account: &str, id: &str) -> bool {
        let mut commits = self.hand_ins([account]).filter(|hand_in| hand_in.kind() == Kind::Commit);
        !self.rulings.is_empty()
            && commits.any(|commit| {
                commit.handed_in.commit.as_deref() == Some(id)
                    && self.ignore_order(account, commit).is_some()
            })
    }
}

/// Returns whether the two records describe the same submission, so that the instructor's order
/// about `named` also applies to `other`.
///
/// One upload can have two records. Its hash includes the files of the starter code, so the upload
/// is recorded again if the starter code changes.
fn is_same(named: &HandIn, other: &HandIn) -> bool {
    std::ptr::eq(named, other) || (named.source == other.source && named.is_same_upload(other))
}
