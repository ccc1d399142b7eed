//! Represents the rules of a bank as data, so that a bug can replace one rule.

use std::sync::OnceLock;

use contracts::bank::Amount;

/// A point inside an operation at which a correct bank must not release its locks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum UnlockPoint {
    /// The point between checking whether an account exists and adding the account.
    Adding,
    /// The point between reading a balance and writing the new balance.
    Writing,
    /// The point between the deposit and the comparison in `deposit_and_compare`.
    Comparing,
    /// The point in a transfer between debiting the sender and crediting the receiver.
    Moving,
}

/// The configurable behaviour of the bank. Each field is a decision that a bug can get wrong.
#[expect(clippy::struct_excessive_bools, reason = "the rules are independent")]
pub(crate) struct Rules {
    /// The point at which an operation wrongly releases its locks and acquires them again. The
    /// correct value is `None`.
    pub(crate) unlock_point: Option<UnlockPoint>,
    /// Returns the order in which a transfer locks the shards of the sender and the receiver.
    pub(crate) lock_order: fn(from: usize, to: usize) -> [usize; 2],
    /// Whether a transfer between two accounts in the same shard locks that shard only once.
    pub(crate) locks_once: bool,
    /// Whether a transfer reads the receiver's balance after it has debited the sender. The order
    /// matters if the sender and the receiver are the same account.
    pub(crate) reads_after_debit: bool,
    /// Whether a transfer checks that it can credit the receiver before it debits the sender.
    pub(crate) checks_before_debit: bool,
    pub(crate) may_open: fn(exists: bool) -> bool,
    pub(crate) is_valid_amount: fn(Amount) -> bool,
    pub(crate) may_withdraw: fn(balance: Amount, amount: Amount) -> bool,
    pub(crate) may_transfer: fn(balance: Amount, amount: Amount, allow_overdraw: bool) -> bool,
    /// Returns the balance plus the change, or `None` if the sum overflows.
    pub(crate) apply_change: fn(balance: Amount, change: Amount) -> Option<Amount>,
    pub(crate) logs_errors: bool,
    pub(crate) logs_overdrafts: bool,
}

pub(crate) const CORRECT: Rules = Rules {
    unlock_point: None,
    lock_order: |from, to| [from.min(to), from.max(to)],
    locks_once: true,
    reads_after_debit: true,
    checks_before_debit: true,
    may_open: |exists| !exists,
    is_valid_amount: |amount| amount >= 0,
    may_withdraw: |balance, amount| balance >= amount,
    may_transfer: |balance, amount, allow_overdraw| allow_overdraw || balance >= amount,
    apply_change: Amount::checked_add,
    logs_errors: true,
    logs_overdrafts: true,
};

/// The rules that were selected for this process. They are stored in a static because `Bank::new`
/// takes no argument.
static SELECTED: OnceLock<&Rules> = OnceLock::new();

/// Selects the rules for this process. Panics if different rules were already selected.
pub(crate) fn select_rules(rules: &'static Rules) {
    assert!(std::ptr::eq(*SELECTED.get_or_init(|| rules), rules), "a process has only one bug");
}

/// Returns the rules that were selected for this process.
pub(crate) fn rules() -> &'static Rules {
    SELECTED.get().expect("a submission has chosen them")
}
