//! Implements the `Bank` trait with operations that follow configurable rules.

use contracts::bank::BankError::{DuplicateAccount, NegativeAmount, Overflow, UnknownAccount};
use contracts::bank::{AccountId, Amount, Bank, BankError};

use crate::rules::{UnlockPoint, rules};
use crate::shards::Shards;

/// A bank whose behaviour depends on the `Rules` that were selected for this process.
pub(crate) struct ConfigurableBank {
    shards: Shards,
}

impl Bank for ConfigurableBank {
    fn new() -> Self {
        Self { shards: Shards::default() }
    }

    fn create_account(&self, id: AccountId) -> Result<(), BankError> {
        self.open(id).inspect_err(Self::log_error)
    }

    fn deposit(&self, id: AccountId, amount: Amount) -> Result<(), BankError> {
        self.try_deposit(id, amount).map(drop).inspect_err(Self::log_error)
    }

    fn withdraw(&self, id: AccountId, amount: Amount) -> Result<bool, BankError> {
        let new_balance = self.try_withdraw(id, amount).inspect_err(Self::log_error)?;
        Self::log_overdraft(id, new_balance);
        Ok(new_balance.is_some())
    }

    fn transfer(
        &self,
        from: AccountId,
        to: AccountId,
        amount: Amount,
        allow_overdraw: bool,
    ) -> Result<bool, BankError> {
        let new_balance =
            self.try_transfer(from, to, amount, allow_overdraw).inspect_err(Self::log_error)?;
        Self::log_overdraft(from, new_balance);
        Ok(new_balance.is_some())
    }

    fn deposit_and_compare(
        &self,
        id: AccountId,
        amount: Amount,
        threshold: Amount,
    ) -> Result<bool, BankError> {
        let mut balance = self.try_deposit(id, amount).inspect_err(Self::log_error)?;
        if rules().unlock_point == Some(UnlockPoint::Comparing) {
            balance = self.balance(id)?;
        }
        Ok(balance >= threshold)
    }

    fn balance(&self, id: AccountId) -> Result<Amount, BankError> {
        let balance = self.shards.lock_account(id).balance(id).ok_or(UnknownAccount(id));
        balance.inspect_err(Self::log_error)
    }
}

impl ConfigurableBank {
    fn open(&self, id: AccountId) -> Result<(), BankError> {
        let mut locked = self.shards.lock_account(id);
        if !(rules().may_open)(locked.balance(id).is_some()) {
            return Err(DuplicateAccount(id));
        }
        if rules().unlock_point == Some(UnlockPoint::Adding) {
            locked.relock();
        }
        locked.set(id, 0);
        Ok(())
    }

    /// Adds `amount` to the account and returns the new balance.
    fn try_deposit(&self, id: AccountId, amount: Amount) -> Result<Amount, BankError> {
        let new_balance = self.update_balance(id, amount, |_| true, amount)?;
        Ok(new_balance.expect("nothing keeps a deposit out"))
    }

    /// Withdraws `amount`. Returns the new balance, or `None` if the rules refuse the withdrawal.
    fn try_withdraw(&self, id: AccountId, amount: Amount) -> Result<Option<Amount>, BankError> {
        self.update_balance(
            id,
            amount,
            |balance| (rules().may_withdraw)(balance, amount),
            amount.wrapping_neg(),
        )
    }

    /// Adds `delta`, which is `amount` or `-amount`, to the account's balance. Returns the new
    /// balance, or `None` if `is_allowed` returns `false` for the current balance.
    fn update_balance(
        &self,
        id: AccountId,
        amount: Amount,
        is_allowed: impl Fn(Amount) -> bool,
        delta: Amount,
    ) -> Result<Option<Amount>, BankError> {
        Self::validate_amount(amount)?;
        let mut locked = self.shards.lock_account(id);
        let balance = locked.balance(id).ok_or(UnknownAccount(id))?;
        if !is_allowed(balance) {
            return Ok(None);
        }
        let new_balance = (rules().apply_change)(balance, delta).ok_or(Overflow(id))?;
        if rules().unlock_point == Some(UnlockPoint::Writing) {
            locked.relock();
        }
        locked.set(id, new_balance);
        Ok(Some(new_balance))
    }

    /// Transfers `amount`. Returns the sender's new balance, or `None` if the rules refuse the
    /// transfer.
    fn try_transfer(
        &self,
        from: AccountId,
        to: AccountId,
        amount: Amount,
        allow_overdraw: bool,
    ) -> Result<Option<Amount>, BankError> {
        Self::validate_amount(amount)?;
        let mut order = (rules().lock_order)(Shards::index_of(from), Shards::index_of(to)).to_vec();
        if rules().locks_once {
            order.dedup();
        }
        let mut locked = self.shards.lock(order);
        let balance = locked.balance(from).ok_or(UnknownAccount(from))?;
        if !(rules().may_transfer)(balance, amount, allow_overdraw) {
            return Ok(None);
        }
        let new_balance =
            (rules().apply_change)(balance, amount.wrapping_neg()).ok_or(Overflow(from))?;
        let before_debit = locked.balance(to);
        if rules().checks_before_debit {
            Self::credited_balance(to, before_debit, amount)?;
        }
        locked.set(from, new_balance);
        if rules().unlock_point == Some(UnlockPoint::Moving) {
            locked.relock();
        }
        let to_balance = if rules().reads_after_debit { locked.balance(to) } else { before_debit };
        locked.set(to, Self::credited_balance(to, to_balance, amount)?);
        Ok(Some(new_balance))
    }

    /// Returns `balance` plus `amount`. Fails if the sum overflows, or if `balance` is `None`,
    /// which means that the account does not exist.
    fn credited_balance(
        id: AccountId,
        balance: Option<Amount>,
        amount: Amount,
    ) -> Result<Amount, BankError> {
        (rules().apply_change)(balance.ok_or(UnknownAccount(id))?, amount).ok_or(Overflow(id))
    }

    fn validate_amount(amount: Amount) -> Result<(), BankError> {
        if (rules().is_valid_amount)(amount) { Ok(()) } else { Err(NegativeAmount(amount)) }
    }

    fn log_error(error: &BankError) {
        if rules().logs_errors {
            tracing::error!("{error}");
        }
    }

    /// Logs a payment that was refused or that made the balance negative. `left` is the payer's
    /// remaining balance, or `None` if the payment was refused.
    fn log_overdraft(id: AccountId, left: Option<Amount>) {
        if rules().logs_overdrafts && left.is_none_or(|balance| balance < 0) {
            tracing::info!(account = id, left, "overdraft");
        }
    }
}
