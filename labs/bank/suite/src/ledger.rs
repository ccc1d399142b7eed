//! Tracks the expected balance of each account, based on the operations that succeeded.

use std::sync::atomic::{AtomicI64, Ordering};

use bank_api::{AccountId, Amount, Call};
use labapi::call_log::blame_last_calls;
use labkit::Failure;
use protocol::hint::{Hint, Part};

use super::checks::CallExt;
use crate::proxy::Bank;

/// Returns the hint for a balance that is wrong after concurrent calls.
pub(super) fn lost_update_hint() -> Hint {
    Part::Locking.advise(
        "the account's lock, which a method must hold from reading the balance until writing it",
    )
}

/// The expected balances of the accounts `0..n`. Each thread updates them after an operation
/// succeeds. They are compared with the bank after all threads have finished.
#[derive(Debug)]
pub(super) struct Ledger(Vec<AtomicI64>);

impl Ledger {
    /// Creates a ledger in which each account starts with `balance`.
    pub(super) fn new(accounts: AccountId, balance: Amount) -> Self {
        Self((0..accounts).map(|_| AtomicI64::new(balance)).collect())
    }

    /// Adds `amount` to the expected balance of account `id`. The amount is negative for a
    /// withdrawal.
    pub(super) fn record_change(&self, id: AccountId, amount: Amount) {
        // This atomic update does not need to be a scheduling point, because no thread makes a
        // decision based on the value.
        self.0[id as usize].fetch_add(amount, Ordering::Relaxed);
    }

    /// Checks that each account of `bank` has its expected balance.
    pub(super) fn check_against(&self, bank: &Bank) -> Result<(), Failure> {
        for (id, sum) in (0..).zip(&self.0) {
            let expected = sum.load(Ordering::Relaxed);
            let actual = bank.balance(id).map_err(|error| Call::Balance(id).into_failure(error))?;
            if actual != expected {
                blame_last_calls(1);
                bank.focus_log_on(id);
                return Err(Failure::check(format!(
                    "account {id} has a balance of {actual}, but the operations that succeeded add \
                     up to {expected}"
                ))
                .with_hint(lost_update_hint()));
            }
        }
        Ok(())
    }
}
