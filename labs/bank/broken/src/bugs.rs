//! Lists the name and the rules of each bug. The file `labs/bank/bugs/NAME/bug.toml` describes the
//! bug `NAME`.

use crate::RIGHT;
use crate::rules::{CORRECT, Rules, UnlockPoint};

pub(crate) static ALL: &[(&str, Rules)] = &[
    ("locks-in-argument-order", Rules { lock_order: |from, to| [from, to], ..CORRECT }),
    ("locks-itself-twice", Rules { locks_once: false, ..CORRECT }),
    ("compares-after-letting-go", Rules { unlock_point: Some(UnlockPoint::Comparing), ..CORRECT }),
    ("loses-updates", Rules { unlock_point: Some(UnlockPoint::Writing), ..CORRECT }),
    ("charges-and-pays-in-two-steps", Rules { unlock_point: Some(UnlockPoint::Moving), ..CORRECT }),
    (
        "looks-and-adds-under-two-locks",
        Rules { unlock_point: Some(UnlockPoint::Adding), ..CORRECT },
    ),
    ("overwrites-duplicates", Rules { may_open: |_| true, ..CORRECT }),
    ("charges-first", Rules { checks_before_debit: false, ..CORRECT }),
    ("pays-itself", Rules { reads_after_debit: false, ..CORRECT }),
    ("overdraws-accounts", Rules { may_withdraw: |_, _| true, ..CORRECT }),
    ("never-overdraws", Rules { may_transfer: |balance, amount, _| balance >= amount, ..CORRECT }),
    ("always-overdraws", Rules { may_transfer: |_, _, _| true, ..CORRECT }),
    (
        "keeps-the-last",
        Rules { may_withdraw: |balance, amount| balance > amount || amount == 0, ..CORRECT },
    ),
    (
        "subtracts-to-compare",
        Rules { may_withdraw: |balance, amount| balance.wrapping_sub(amount) >= 0, ..CORRECT },
    ),
    (
        "wraps-around",
        Rules { apply_change: |balance, change| Some(balance.wrapping_add(change)), ..CORRECT },
    ),
    ("refuses-zero", Rules { is_valid_amount: |amount| amount > 0, ..CORRECT }),
    ("moves-negatives", Rules { is_valid_amount: |_| true, ..CORRECT }),
    ("hides-errors", Rules { logs_errors: false, ..CORRECT }),
    ("hides-overdrafts", Rules { logs_overdrafts: false, ..CORRECT }),
];

/// Returns the rules of the bug `name`, or the correct rules if `name` is [`RIGHT`].
pub(crate) fn rules_by_name(name: &str) -> &'static Rules {
    static CORRECT_RULES: Rules = CORRECT;
    match ALL.iter().find(|(bug_name, _)| *bug_name == name) {
        Some((_, rules)) => rules,
        None if name == RIGHT => &CORRECT_RULES,
        None => panic!("there is no bug `{name}`"),
    }
}
