//! Represents a bank's operations, results and errors as serializable values.

use std::error::Error;
use std::fmt;

use serde::{Deserialize, Serialize};

/// The number that identifies an account.
pub type AccountId = u32;

/// An amount of money or a balance, in the bank's smallest currency unit.
pub type Amount = i64;

/// A request to perform one operation on a bank.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Call {
    /// Opens an account with the given ID. The response is [`Answer::Done`].
    Create(AccountId),
    /// Adds the amount to the account. The response is [`Answer::Done`].
    Deposit(AccountId, Amount),
    /// Withdraws the amount from the account. The response is [`Answer::Was`].
    Withdraw(AccountId, Amount),
    /// Transfers the amount from the first account to the second account. If the flag is `true`,
    /// the balance of the first account may become negative. The response is [`Answer::Was`].
    Transfer(AccountId, AccountId, Amount, bool),
    /// Adds the first amount to the account, and compares the new balance with the second amount.
    /// The response is [`Answer::Was`].
    DepositAndCompare(AccountId, Amount, Amount),
    /// Reads the account's balance. The response is [`Answer::Is`].
    Balance(AccountId),
}

/// The result of a bank operation that did not fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Answer {
    /// The operation succeeded and has no return value.
    Done,
    /// The boolean result of an operation. For a withdrawal or a transfer, `true` means that the
    /// money was moved. For `DepositAndCompare`, `true` means that the threshold was reached.
    Was(bool),
    /// The balance of the requested account.
    Is(Amount),
}

/// The reason why a bank operation failed. A failed operation changes nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum BankError {
    /// An account with this ID already exists.
    DuplicateAccount(AccountId),
    /// No account with this ID exists.
    UnknownAccount(AccountId),
    /// The amount is negative.
    NegativeAmount(Amount),
    /// The balance of this account would overflow the range of [`Amount`].
    Overflow(AccountId),
}

/// Formats the operation like a call of the `Bank` method, for example `deposit(1, 50)`.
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
            Self::DuplicateAccount(id) => write!(f, "account {id} already exists"),
            Self::UnknownAccount(id) => write!(f, "account {id} does not exist"),
            Self::NegativeAmount(amount) => {
                write!(f, "the amount {amount} is negative, but amounts must be at least 0")
            }
            Self::Overflow(id) => write!(f, "the balance of account {id} would overflow"),
        }
    }
}

impl Error for BankError {}
