//! The rules of a bank, as values.

use std::sync::OnceLock;

use contracts::bank::Amount;

/// A moment in an operation at which it must go on holding its locks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Moment {
    /// Between looking whether there is an account and adding it.
    Adding,
    /// Between reading a balance and writing it.
    Writing,
    /// Between a deposit and its comparison.
    Comparing,
    /// Between taking a transfer's money from one account and giving it to the other.
    Moving,
}

/// The decisions that a bank can get wrong.
#[expect(clippy::struct_excessive_bools, reason = "the rules are independent")]
pub(crate) struct Rules {
    /// When an operation releases its locks and takes them again.
    pub(crate) unlocks: Option<Moment>,
    /// The order in which a transfer locks the shards of sender and receiver.
    pub(crate) order: fn(from: usize, to: usize) -> [usize; 2],
    /// Whether a transfer within one shard locks it once.
    pub(crate) locks_once: bool,
    /// Whether a transfer reads the receiver's balance after charging the sender, which may be the
    /// same account.
    pub(crate) reads_late: bool,
    /// Whether a transfer checks that it can pay the receiver before it charges the sender.
    pub(crate) looks_first: bool,
    pub(crate) may_open: fn(exists: bool) -> bool,
    pub(crate) is_valid: fn(Amount) -> bool,
    pub(crate) may_withdraw: fn(balance: Amount, amount: Amount) -> bool,
    pub(crate) may_transfer: fn(balance: Amount, amount: Amount, allow_overdraw: bool) -> bool,
    /// The balance after a change; `None` if it does not fit.
    pub(crate) changed: fn(balance: Amount, change: Amount) -> Option<Amount>,
    pub(crate) logs_errors: bool,
    pub(crate) logs_overdrafts: bool,
}

pub(crate) const CORRECT: Rules = Rules {
    unlocks: None,
    order: |from, to| [from.min(to), from.max(to)],
    locks_once: true,
    reads_late: true,
    looks_first: true,
    may_open: |exists| !exists,
    is_valid: |amount| amount >= 0,
    may_withdraw: |balance, amount| balance >= amount,
    may_transfer: |balance, amount, allow_overdraw| allow_overdraw || balance >= amount,
    changed: Amount::checked_add,
    logs_errors: true,
    logs_overdrafts: true,
};

/// A static, because `Bank::new` takes no argument.
static CHOSEN: OnceLock<&Rules> = OnceLock::new();

/// Sets the rules of this process, and panics if it has others already.
pub(crate) fn choose(rules: &'static Rules) {
    assert!(std::ptr::eq(*CHOSEN.get_or_init(|| rules), rules), "a process has only one bug");
}

/// The rules of this process.
pub(crate) fn rules() -> &'static Rules {
    CHOSEN.get().expect("a submission has chosen them")
}
