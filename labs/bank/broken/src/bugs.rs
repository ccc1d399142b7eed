//! The bugs, by name. `labs/bank/bugs/NAME/bug.toml` describes each.

use crate::RIGHT;
use crate::rules::{CORRECT, Moment, Rules};

pub(crate) static ALL: &[(&str, Rules)] = &[
    ("locks-in-argument-order", Rules { order: |from, to| [from, to], ..CORRECT }),
    ("locks-itself-twice", Rules { locks_once: false, ..CORRECT }),
    ("compares-after-letting-go", Rules { unlocks: Some(Moment::Comparing), ..CORRECT }),
    ("loses-updates", Rules { unlocks: Some(Moment::Writing), ..CORRECT }),
    ("charges-and-pays-in-two-steps", Rules { unlocks: Some(Moment::Moving), ..CORRECT }),
    ("looks-and-adds-under-two-locks", Rules { unlocks: Some(Moment::Adding), ..CORRECT }),
    ("overwrites-duplicates", Rules { may_open: |_| true, ..CORRECT }),
    ("charges-first", Rules { looks_first: false, ..CORRECT }),
    ("pays-itself", Rules { reads_late: false, ..CORRECT }),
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
        Rules { changed: |balance, change| Some(balance.wrapping_add(change)), ..CORRECT },
    ),
    ("refuses-zero", Rules { is_valid: |amount| amount > 0, ..CORRECT }),
    ("moves-negatives", Rules { is_valid: |_| true, ..CORRECT }),
    ("hides-errors", Rules { logs_errors: false, ..CORRECT }),
    ("hides-overdrafts", Rules { logs_overdrafts: false, ..CORRECT }),
];

/// The rules of the bug `name`, or the correct ones for [`RIGHT`].
pub(crate) fn find(name: &str) -> &'static Rules {
    static UNBROKEN: Rules = CORRECT;
    match ALL.iter().find(|(known, _)| *known == name) {
        Some((_, rules)) => rules,
        None if name == RIGHT => &UNBROKEN,
        None => panic!("there is no bug `{name}`"),
    }
}
