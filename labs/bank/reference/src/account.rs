//! Defines an account, whose balance is protected by a mutex, and checked arithmetic on the
//! balance.

use contracts::bank::{AccountId, Amount, BankError};
use labrt::sync::{Mutex, MutexGuard};

/// A bank account, whose balance is protected by a mutex.
#[derive(Debug)]
pub(crate) struct Account {
    id: AccountId,
    balance: Mutex<Amount>,
}

impl Account {
    /// Creates an account with a balance of 0.
    pub(crate) fn new(id: AccountId) -> Self {
        Self { id, balance: Mutex::new(0) }
    }

    /// Locks the account's balance. Blocks while another thread holds the lock.
    #[track_caller]
    pub(crate) fn lock(&self) -> Balance<'_> {
        Balance { id: self.id, amount: self.balance.lock() }
    }

    /// Locks two different accounts, and returns their balances in the order `(self, other)`. The
    /// account with the lower ID is locked first, to prevent deadlocks.
    #[track_caller]
    pub(crate) fn lock_both<'a>(&'a self, other: &'a Self) -> (Balance<'a>, Balance<'a>) {
        assert_ne!(
            self.id, other.id,
            "cannot lock the same account twice, because the thread would deadlock"
        );
        if self.id < other.id {
            let self_balance = self.lock();
            (self_balance, other.lock())
        } else {
            let other_balance = other.lock();
            (self.lock(), other_balance)
        }
    }
}

/// A guard that gives access to an account's balance. The account stays locked until the guard is
/// dropped.
pub(crate) struct Balance<'a> {
    id: AccountId,
    amount: MutexGuard<'a, Amount>,
}

impl Balance<'_> {
    /// Returns the current balance.
    pub(crate) fn amount(&self) -> Amount {
        *self.amount
    }

    /// Returns whether the balance is at least `amount`. The method compares instead of
    /// subtracting, because the difference could overflow.
    pub(crate) fn covers(&self, amount: Amount) -> bool {
        *self.amount >= amount
    }

    /// Returns the balance plus `amount`, or an error on overflow. Does not change the account.
    pub(crate) fn plus(&self, amount: Amount) -> Result<Amount, BankError> {
        self.amount.checked_add(amount).ok_or(BankError::Overflow(self.id))
    }

    /// Returns the balance minus `amount`, or an error on overflow. Does not change the account.
    pub(crate) fn minus(&self, amount: Amount) -> Result<Amount, BankError> {
        self.amount.checked_sub(amount).ok_or(BankError::Overflow(self.id))
    }

    /// Sets the balance to `amount`.
    pub(crate) fn set(&mut self, amount: Amount) {
        *self.amount = amount;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_balance(id: AccountId, amount: Amount) -> Account {
        Account { id, balance: Mutex::new(amount) }
    }

    #[test]
    fn balance_overflow_returns_an_error_with_the_account_id() {
        let (rich, poor) = (with_balance(1, Amount::MAX), with_balance(2, Amount::MIN));
        assert_eq!(rich.lock().plus(1), Err(BankError::Overflow(1)));
        assert_eq!(rich.lock().plus(0), Ok(Amount::MAX));
        assert_eq!(poor.lock().minus(1), Err(BankError::Overflow(2)));
        assert_eq!(poor.lock().minus(0), Ok(Amount::MIN));
    }

    #[test]
    fn check_for_sufficient_funds_does_not_overflow() {
        let (rich, poor) = (with_balance(1, Amount::MAX), with_balance(2, Amount::MIN));
        assert!(rich.lock().covers(Amount::MAX));
        assert!(!poor.lock().covers(Amount::MAX));
    }

    #[test]
    fn locking_two_accounts_returns_the_balances_in_argument_order() {
        let (lower, higher) = (with_balance(1, 10), with_balance(2, 20));
        for (first, second) in [(&lower, &higher), (&higher, &lower)] {
            let (first_balance, second_balance) = first.lock_both(second);
            assert_eq!((first_balance.id, second_balance.id), (first.id, second.id));
        }
    }
}
