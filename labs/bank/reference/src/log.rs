//! Logs errors, refused overdrafts and allowed overdrafts. The bank calls these functions after it
//! has released its locks, because logging can be slow.

use contracts::bank::{AccountId, Amount, BankError};
use tracing::{info, warn};

/// Logs that `operation` failed with `error`.
pub(crate) fn failure(operation: &str, error: BankError) {
    warn!("{operation} failed: {error}");
}

/// Logs that `operation` was refused because the account's balance is less than `amount`.
pub(crate) fn refusal(operation: &str, id: AccountId, amount: Amount) {
    info!("{operation} refused: account {id} does not have {amount}");
}

/// Logs that a transfer left the account with a negative balance.
pub(crate) fn overdraft(id: AccountId, balance: Amount) {
    info!("account {id} is overdrawn: its balance is {balance}");
}
