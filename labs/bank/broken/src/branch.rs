//! The operations, and the contract.

use contracts::bank::BankError::{DuplicateAccount, NegativeAmount, Overflow, UnknownAccount};
use contracts::bank::{AccountId, Amount, Bank, BankError};

use crate::rules::{Moment, rules};
use crate::shards::Shards;

/// A bank that follows the rules of this process.
pub(crate) struct Branch {
    shards: Shards,
}

impl Bank for Branch {
    fn new() -> Self {
        Self { shards: Shards::default() }
    }

    fn create_account(&self, id: AccountId) -> Result<(), BankError> {
        self.open(id).inspect_err(Self::log_error)
    }

    fn deposit(&self, id: AccountId, amount: Amount) -> Result<(), BankError> {
        self.add(id, amount).map(drop).inspect_err(Self::log_error)
    }

    fn withdraw(&self, id: AccountId, amount: Amount) -> Result<bool, BankError> {
        let left = self.take(id, amount).inspect_err(Self::log_error)?;
        Self::log_overdraft(id, left);
        Ok(left.is_some())
    }

    fn transfer(
        &self,
        from: AccountId,
        to: AccountId,
        amount: Amount,
        allow_overdraw: bool,
    ) -> Result<bool, BankError> {
        let left = self.shift(from, to, amount, allow_overdraw).inspect_err(Self::log_error)?;
        Self::log_overdraft(from, left);
        Ok(left.is_some())
    }

    fn deposit_and_compare(
        &self,
        id: AccountId,
        amount: Amount,
        threshold: Amount,
    ) -> Result<bool, BankError> {
        let mut balance = self.add(id, amount).inspect_err(Self::log_error)?;
        if rules().unlocks == Some(Moment::Comparing) {
            balance = self.balance(id)?;
        }
        Ok(balance >= threshold)
    }

    fn balance(&self, id: AccountId) -> Result<Amount, BankError> {
        let balance = self.shards.hold_one(id).balance(id).ok_or(UnknownAccount(id));
        balance.inspect_err(Self::log_error)
    }
}

impl Branch {
    fn open(&self, id: AccountId) -> Result<(), BankError> {
        let mut held = self.shards.hold_one(id);
        if !(rules().may_open)(held.balance(id).is_some()) {
            return Err(DuplicateAccount(id));
        }
        if rules().unlocks == Some(Moment::Adding) {
            held.let_go();
        }
        held.set(id, 0);
        Ok(())
    }

    /// Adds `amount`; the new balance.
    fn add(&self, id: AccountId, amount: Amount) -> Result<Amount, BankError> {
        let new = self.change(id, amount, |_| true, amount)?;
        Ok(new.expect("nothing keeps a deposit out"))
    }

    /// Takes `amount` if the bank may; the new balance, none if it may not.
    fn take(&self, id: AccountId, amount: Amount) -> Result<Option<Amount>, BankError> {
        self.change(
            id,
            amount,
            |balance| (rules().may_withdraw)(balance, amount),
            amount.wrapping_neg(),
        )
    }

    /// Adds `change`, which is `amount` or what is below 0 by it, if the balance `may` change.
    fn change(
        &self,
        id: AccountId,
        amount: Amount,
        may: impl Fn(Amount) -> bool,
        change: Amount,
    ) -> Result<Option<Amount>, BankError> {
        Self::check(amount)?;
        let mut held = self.shards.hold_one(id);
        let balance = held.balance(id).ok_or(UnknownAccount(id))?;
        if !may(balance) {
            return Ok(None);
        }
        let new = (rules().changed)(balance, change).ok_or(Overflow(id))?;
        if rules().unlocks == Some(Moment::Writing) {
            held.let_go();
        }
        held.set(id, new);
        Ok(Some(new))
    }

    /// Moves `amount` if the bank may; what is left to who pays, none if it may not.
    fn shift(
        &self,
        from: AccountId,
        to: AccountId,
        amount: Amount,
        allow_overdraw: bool,
    ) -> Result<Option<Amount>, BankError> {
        Self::check(amount)?;
        let mut order = (rules().order)(Shards::number(from), Shards::number(to)).to_vec();
        if rules().locks_once {
            order.dedup();
        }
        let mut held = self.shards.hold(order);
        let balance = held.balance(from).ok_or(UnknownAccount(from))?;
        if !(rules().may_transfer)(balance, amount, allow_overdraw) {
            return Ok(None);
        }
        let left = (rules().changed)(balance, amount.wrapping_neg()).ok_or(Overflow(from))?;
        let early = held.balance(to);
        if rules().looks_first {
            Self::paid(to, early, amount)?;
        }
        held.set(from, left);
        if rules().unlocks == Some(Moment::Moving) {
            held.let_go();
        }
        let late = if rules().reads_late { held.balance(to) } else { early };
        held.set(to, Self::paid(to, late, amount)?);
        Ok(Some(left))
    }

    /// The balance of an account, if there is one, after it is paid `amount`.
    fn paid(id: AccountId, balance: Option<Amount>, amount: Amount) -> Result<Amount, BankError> {
        (rules().changed)(balance.ok_or(UnknownAccount(id))?, amount).ok_or(Overflow(id))
    }

    fn check(amount: Amount) -> Result<(), BankError> {
        if (rules().is_valid)(amount) { Ok(()) } else { Err(NegativeAmount(amount)) }
    }

    fn log_error(error: &BankError) {
        if rules().logs_errors {
            tracing::error!("{error}");
        }
    }

    /// `left` is what is left to who paid; none if he was refused.
    fn log_overdraft(id: AccountId, left: Option<Amount>) {
        if rules().logs_overdrafts && left.is_none_or(|left| left < 0) {
            tracing::info!(account = id, left, "overdraft");
        }
    }
}
