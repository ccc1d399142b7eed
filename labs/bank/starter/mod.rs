//! A bank that many threads use at once.
//!
//! Every operation is *atomic*: other threads see all of it or nothing of it. An operation that is
//! refused or fails changes nothing.
//!
//! # Which locks
//!
//! One lock around everything would be correct, but slow: two transfers between four different
//! accounts have nothing to do with each other. The usual answer is a read-write lock around the
//! table of accounts, which is written only when one is added, and a mutex in each account. Then:
//!
//! - **Two locks, one order.** A transfer needs two accounts. If one thread takes the lock of 1 and
//!   then wants that of 2, and another the other way round, both wait for ever. Everybody must take
//!   them in the *same* order, whichever way the money goes; and a transfer from an account to
//!   itself must not take one lock twice.
//! - **Look and act under one lock.** "Is there enough?" and "take it away" are one step. If you
//!   let go of the lock in between, the balance may change. The same holds for "does the account
//!   exist?" and "add it".
//! - **Nothing half done.** Check everything that can go wrong before you change the first balance.
//!
//! # What to log
//!
//! The test `logging` expects at least one line, written with a macro of the crate `tracing` such
//! as `warn!`, by every call that
//!
//! - returns an error, whichever function it is;
//! - is refused because the account does not have the money (`withdraw` and `transfer`);
//! - leaves an account below 0 (`transfer` with `allow_overdraw`).
//!
//! Log in the thread that was called. Run with `--vlevel 2` to see the lines.

use std::collections::BTreeMap;
use std::sync::Arc;

use contracts::bank::{self, AccountId, Amount, BankError};
use labrt::sync::{Mutex, RwLock};

/// The bank. (The fields are a suggestion.)
pub struct Bank {
    /// All accounts; written only when one is added.
    accounts: RwLock<BTreeMap<AccountId, Arc<Account>>>,
}

/// An account.
struct Account {
    /// The balance; below 0 when the account is overdrawn.
    balance: Mutex<Amount>,
}

impl bank::Bank for Bank {
    /// A bank without accounts.
    fn new() -> Self {
        todo!("make a bank")
    }

    /// Opens an account with a balance of 0.
    ///
    /// One that exists already is [`BankError::DuplicateAccount`], and keeps its money. Of two
    /// threads that open the same number at once, exactly one succeeds.
    fn create_account(&self, id: AccountId) -> Result<(), BankError> {
        todo!("open an account")
    }

    /// Adds `amount`; 0 is a valid amount.
    ///
    /// A negative amount is [`BankError::NegativeAmount`], a balance that would not fit
    /// [`BankError::Overflow`] (`checked_add` tells), an unknown account
    /// [`BankError::UnknownAccount`].
    fn deposit(&self, id: AccountId, amount: Amount) -> Result<(), BankError> {
        todo!("deposit")
    }

    /// Takes `amount` if the balance is at least that, and says whether it was. 0 can always be
    /// taken from an account that is not overdrawn. Errors are those of `deposit`.
    fn withdraw(&self, id: AccountId, amount: Amount) -> Result<bool, BankError> {
        todo!("withdraw")
    }

    /// Moves `amount` if the sender has it, or if `allow_overdraw`, which may leave it below 0;
    /// says whether it did.
    ///
    /// Both accounts change in one step: the sum over all accounts is the same whenever anybody
    /// looks. From an account to itself nothing changes, but whether it succeeds is decided as for
    /// any other. Errors are those of `deposit`, for either account. Check the sender's money
    /// before overflow: a refused transfer is `Ok(false)`, even if the sum would not have fit.
    fn transfer(
        &self,
        from: AccountId,
        to: AccountId,
        amount: Amount,
        allow_overdraw: bool,
    ) -> Result<bool, BankError> {
        todo!("transfer")
    }

    /// The course's bonus: adds `amount` and says whether the balance that *this deposit* made is
    /// at least `threshold`. Deposit and comparison are one step.
    fn deposit_and_compare(
        &self,
        id: AccountId,
        amount: Amount,
        threshold: Amount,
    ) -> Result<bool, BankError> {
        todo!("deposit and compare")
    }

    /// The balance.
    fn balance(&self, id: AccountId) -> Result<Amount, BankError> {
        todo!("balance")
    }
}
