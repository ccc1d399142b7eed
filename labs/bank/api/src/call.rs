//! A bank's operations and answers, as values.

use std::error::Error;
use std::fmt;

use serde::{Deserialize, Serialize};

/// An account's number.
pub type AccountId = u32;

/// An amount of money, or a balance, in the bank's smallest unit.
pub type Amount = i64;

/// An operation of a bank.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Call {
    /// Opens the account of this number. Answered by [`Answer::Done`].
    Create(AccountId),
    /// Adds the amount to the account. Answered by [`Answer::Done`].
    Deposit(AccountId, Amount),
    /// Takes the amount from the account. Answered by [`Answer::Was`].
    Withdraw(AccountId, Amount),
    /// Moves the amount from the first account to the second; the first may fall below 0 if the
    /// last says so. Answered by [`Answer::Was`].
    Transfer(AccountId, AccountId, Amount, bool),
    /// Adds the first amount to the account, and compares its balance with the second. Answered by
    /// [`Answer::Was`].
    DepositAndCompare(AccountId, Amount, Amount),
    /// Looks at the account. Answered by [`Answer::Is`].
    Balance(AccountId),
}

/// Answer of an operation that did not fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Answer {
    /// Nothing.
    Done,
    /// Whether it was done, or whether the threshold was reached.
    Was(bool),
    /// A balance.
    Is(Amount),
}

/// Why an operation failed. It has changed nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum BankError {
    /// There is an account of this number already.
    DuplicateAccount(AccountId),
    /// There is no account of this number.
    UnknownAccount(AccountId),
    /// The amount is below 0.
    NegativeAmount(Amount),
    /// The balance of this account would leave the range of [`Amount`].
    Overflow(AccountId),
}

/// As a call of the contract's function.
impl fmt::Display for Call {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Create(id) => write!(f, "create_account({id})"),
            Self::Deposit(id, amount) => write!(f, "deposit({id}, {amount})"),
            Self::Withdraw(id, amount) => write!(f, "withdraw({id}, {amount})"),
            Self::Transfer(from, to, amount, allow_overdraw) => {
                write!(f, "transfer({from}, {to}, {amount}, {allow_overdraw})")
            }
            Self::DepositAndCompare(id, amount, threshold) => {
                write!(f, "deposit_and_compare({id}, {amount}, {threshold})")
            }
            Self::Balance(id) => write!(f, "balance({id})"),
        }
    }
}

impl fmt::Display for BankError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::DuplicateAccount(id) => write!(f, "account {id} exists already"),
            Self::UnknownAccount(id) => write!(f, "there is no account {id}"),
            Self::NegativeAmount(amount) => {
                write!(f, "an amount is at least 0, and {amount} is not")
            }
            Self::Overflow(id) => write!(f, "the balance of account {id} would not fit"),
        }
    }
}

impl Error for BankError {}
