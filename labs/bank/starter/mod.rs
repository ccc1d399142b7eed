//! Implements a bank that many threads use concurrently.
//!
//! Every operation is *atomic*: other threads see either all of its effects or none of them. An
//! operation that is refused or fails changes nothing.
//!
//! # Which locks to use
//!
//! One lock around everything would be correct but slow, because two transfers between four
//! different accounts are independent of each other. The usual design has a read-write lock around
//! the table of accounts, and a mutex in each account. The table is written only when an account is
//! added. With this design, follow three rules:
//!
//! - **Always take two locks in the same order.** A transfer needs two accounts. Suppose that one
//!   thread locks account 1 and then waits for account 2, while another thread does the opposite.
//!   Both threads then wait forever. All threads must lock accounts in the *same* order, whichever
//!   way the money moves. A transfer from an account to itself must not take the same lock twice.
//! - **Check and update under one lock.** Checking the balance and subtracting the money must be
//!   one step. If you release the lock in between, the balance may change. The same applies to
//!   checking whether an account exists and adding the account.
//! - **Never leave an operation half done.** Check everything that can fail before you change the
//!   first balance.
//!
//! # What to log
//!
//! The test `logging` expects at least one log line, written with a `tracing` macro such as
//! `warn!`, from every call that:
//!
//! - returns an error (any function);
//! - is refused because the account does not have enough money (`withdraw` and `transfer`);
//! - leaves an account below 0 (`transfer` with `allow_overdraw`).
//!
//! You do not have to log a transfer from an account to itself.
//!
//! Write each log line before your function returns. To see the lines, run
//! `grader replay bank/logging --vlevel 2`.

use std::collections::BTreeMap;
use std::sync::Arc;

use contracts::bank::{self, AccountId, Amount, BankError};
use labrt::sync::{Mutex, RwLock};

/// Your implementation of the bank. The fields are only a suggestion.
#[allow(dead_code, reason = "your design may not use all of this")]
pub struct Bank {
    /// All accounts by ID. This table is written only when an account is added.
    accounts: RwLock<BTreeMap<AccountId, Arc<Account>>>,
}

/// One account of the bank.
#[allow(dead_code, reason = "your design may not use all of this")]
struct Account {
    /// The account's balance, which is negative if the account is overdrawn.
    balance: Mutex<Amount>,
}

impl bank::Bank for Bank {
    /// Creates a bank without accounts.
    fn new() -> Self {
        todo!("make a bank")
    }

    /// Opens an account with a balance of 0.
    ///
    /// If the account already exists, return [`BankError::DuplicateAccount`] and leave its balance
    /// unchanged. If two threads open the same ID at the same time, exactly one of them must
    /// succeed.
    fn create_account(&self, id: AccountId) -> Result<(), BankError> {
        todo!("open an account")
    }

    /// Adds `amount` to the account. An amount of 0 is valid.
    ///
    /// Return [`BankError::NegativeAmount`] if the amount is negative, and
    /// [`BankError::UnknownAccount`] if the account does not exist. Return [`BankError::Overflow`]
    /// if the balance would overflow, which you can detect with `checked_add`.
    fn deposit(&self, id: AccountId, amount: Amount) -> Result<(), BankError> {
        todo!("deposit")
    }

    /// Withdraws `amount` if the balance is at least `amount`. Returns whether the money was
    /// withdrawn.
    ///
    /// Withdrawing 0 always succeeds if the account is not overdrawn. The errors are the same as
    /// for `deposit`, except that a withdrawal cannot overflow.
    fn withdraw(&self, id: AccountId, amount: Amount) -> Result<bool, BankError> {
        todo!("withdraw")
    }

    /// Transfers `amount` if the sender has enough money or if `allow_overdraw` is `true`. In the
    /// second case the sender's balance may become negative. Returns whether the transfer was made.
    ///
    /// Both accounts must change in one atomic step, so that other threads always see the same sum
    /// over all accounts. A transfer from an account to itself changes nothing, but the same rules
    /// decide whether it succeeds.
    ///
    /// The errors are the same as for `deposit`, for either account. Check the sender's balance
    /// before you check for overflow. A refused transfer returns `Ok(false)`, even if the
    /// receiver's balance would have overflowed. If the sender does not have enough money and the
    /// receiver does not exist, you may return either `Ok(false)` or the error.
    fn transfer(
        &self,
        from: AccountId,
        to: AccountId,
        amount: Amount,
        allow_overdraw: bool,
    ) -> Result<bool, BankError> {
        todo!("transfer")
    }

    /// Adds `amount`, and returns whether the balance right after *this deposit* is at least
    /// `threshold`. The deposit and the comparison must be one atomic step. This method is the
    /// bonus task of the course.
    fn deposit_and_compare(
        &self,
        id: AccountId,
        amount: Amount,
        threshold: Amount,
    ) -> Result<bool, BankError> {
        todo!("deposit and compare")
    }

    /// Returns the account's balance.
    fn balance(&self, id: AccountId) -> Result<Amount, BankError> {
        todo!("balance")
    }
}
