//! Stores the accounts and implements the bank's operations.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;

use contracts::bank::{AccountId, Amount, BankError};
use labrt::sync::RwLock;

use crate::account::Account;
use crate::log;

/// The reference implementation of the bank.
#[derive(Debug, Default)]
pub struct Bank {
    /// The accounts by ID. Accounts are never removed, so an account that was looked up stays valid
    /// after this lock is released.
    accounts: RwLock<BTreeMap<AccountId, Arc<Account>>>,
}

impl contracts::bank::Bank for Bank {
    fn new() -> Self {
        Self::default()
    }

    fn create_account(&self, id: AccountId) -> Result<(), BankError> {
        self.open(id).inspect_err(|error| log::failure("creating an account", *error))
    }

    fn deposit(&self, id: AccountId, amount: Amount) -> Result<(), BankError> {
        self.try_deposit(id, amount).map(drop).inspect_err(|error| log::failure("deposit", *error))
    }

    fn withdraw(&self, id: AccountId, amount: Amount) -> Result<bool, BankError> {
        let result = self.try_withdraw(id, amount);
        match result {
            Ok(true) => {}
            Ok(false) => log::refusal("withdrawal", id, amount),
            Err(error) => log::failure("withdrawal", error),
        }
        result
    }

    fn transfer(
        &self,
        from: AccountId,
        to: AccountId,
        amount: Amount,
        allow_overdraw: bool,
    ) -> Result<bool, BankError> {
        let result = self.try_transfer(from, to, amount, allow_overdraw);
        match result {
            Ok(Some(balance)) if balance < 0 => log::overdraft(from, balance),
            Ok(Some(_)) => {}
            Ok(None) => log::refusal("transfer", from, amount),
            Err(error) => log::failure("transfer", error),
        }
        result.map(|balance| balance.is_some())
    }

    fn deposit_and_compare(
        &self,
        id: AccountId,
        amount: Amount,
        threshold: Amount,
    ) -> Result<bool, BankError> {
        // Compare the balance that the deposit returned. Reading the balance again would be wrong,
        // because another thread may have changed it since the deposit.
        let balance =
            self.try_deposit(id, amount).inspect_err(|error| log::failure("deposit", *error))?;
        Ok(balance >= threshold)
    }

    fn balance(&self, id: AccountId) -> Result<Amount, BankError> {
        let account = self.account(id).inspect_err(|error| log::failure("balance", *error))?;
        Ok(account.lock().amount())
    }
}

impl Bank {
    /// Looks up the account with the given ID.
    fn account(&self, id: AccountId) -> Result<Arc<Account>, BankError> {
        self.accounts.read().get(&id).cloned().ok_or(BankError::UnknownAccount(id))
    }

    /// Adds an account. The duplicate check and the insertion happen under the same write lock.
    fn open(&self, id: AccountId) -> Result<(), BankError> {
        match self.accounts.write().entry(id) {
            Entry::Occupied(_) => Err(BankError::DuplicateAccount(id)),
            Entry::Vacant(entry) => {
                entry.insert(Arc::new(Account::new(id)));
                Ok(())
            }
        }
    }

    /// Adds `amount` to the account and returns the new balance.
    fn try_deposit(&self, id: AccountId, amount: Amount) -> Result<Amount, BankError> {
        validate_amount(amount)?;
        let account = self.account(id)?;
        let mut balance = account.lock();
        let new_balance = balance.plus(amount)?;
        balance.set(new_balance);
        Ok(new_balance)
    }

    /// Withdraws `amount` if the balance is sufficient. Returns whether the money was withdrawn.
    fn try_withdraw(&self, id: AccountId, amount: Amount) -> Result<bool, BankError> {
        validate_amount(amount)?;
        let account = self.account(id)?;
        let mut balance = account.lock();
        if !balance.covers(amount) {
            return Ok(false);
        }
        let new_balance = balance.minus(amount)?;
        balance.set(new_balance);
        Ok(true)
    }

    /// Transfers `amount` if the sender's balance is sufficient or `allow_overdraw` is `true`.
    /// Returns the sender's new balance, or `None` if the transfer is refused.
    fn try_transfer(
        &self,
        from: AccountId,
        to: AccountId,
        amount: Amount,
        allow_overdraw: bool,
    ) -> Result<Option<Amount>, BankError> {
        validate_amount(amount)?;
        let (sender, receiver) = (self.account(from)?, self.account(to)?);
        if from == to {
            let balance = sender.lock();
            return Ok((balance.covers(amount) || allow_overdraw).then(|| balance.amount()));
        }
        let (mut sender, mut receiver) = sender.lock_both(&receiver);
        if !(sender.covers(amount) || allow_overdraw) {
            return Ok(None);
        }
        let (debited, credited) = (sender.minus(amount)?, receiver.plus(amount)?);
        sender.set(debited);
        receiver.set(credited);
        Ok(Some(debited))
    }
}

/// Returns an error if `amount` is negative.
fn validate_amount(amount: Amount) -> Result<(), BankError> {
    if amount < 0 { Err(BankError::NegativeAmount(amount)) } else { Ok(()) }
}
