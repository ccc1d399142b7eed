//! Implements the reference solution of the bank lab.
//!
//! | module | purpose |
//! | --- | --- |
//! | `bank` | the map of accounts, and the bank's operations |
//! | `account` | one balance protected by a mutex, with checked arithmetic |
//! | `log` | the log messages for errors and overdrafts |
//!
//! # Locking
//!
//! There are two kinds of locks, as in the course's starter code. The bank has a read-write lock
//! that protects the map from IDs to accounts. An operation holds this lock only to look up or add
//! an account. Each account also has a mutex that protects its balance. An operation holds that
//! mutex from its first access to the balance until its last access, so the balance cannot change
//! between a check and a write.
//!
//! A transfer locks two accounts, and always locks the account with the lower ID first. A thread
//! that holds the higher account therefore never waits for the lower account, so transfers cannot
//! deadlock. A transfer from an account to itself locks the account only once.
//!
//! # Why an error changes nothing
//!
//! Every step that can fail happens before the first write. An operation validates the amount,
//! looks up the accounts, and computes all new balances before it stores any balance.

mod account;
mod bank;
mod log;

pub use bank::Bank;

/// Returns the reference bank as a submission.
pub fn submission() -> contracts::Submission {
    contracts::Submission::new("reference-bank").bank::<Bank>()
}
