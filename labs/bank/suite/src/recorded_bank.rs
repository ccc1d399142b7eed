//! Wraps a bank and tracks its expected balances. Any call that returns an error fails the test.

use std::sync::Arc;

use bank_api::{AccountId, Amount, Answer, Call};
use labkit::{Context, Failure};

use super::checks::CallExt;
use super::ledger::Ledger;
use crate::proxy::Bank;

/// A bank with the accounts `0..n`, and a `Ledger` of their expected balances. Clones share the
/// bank and the ledger.
#[derive(Clone)]
pub(super) struct RecordedBank {
    bank: Bank,
    ledger: Arc<Ledger>,
}

impl RecordedBank {
    /// Creates a bank with `account_count` accounts, each of which starts with `balance`.
    pub(super) fn new(
        ctx: &Context,
        account_count: AccountId,
        balance: Amount,
    ) -> Result<Self, Failure> {
        let recorded =
            Self { bank: Bank::new(ctx)?, ledger: Arc::new(Ledger::new(account_count, balance)) };
        for id in 0..account_count {
            recorded.perform(Call::Create(id))?;
            recorded.perform(Call::Deposit(id, balance))?;
        }
        Ok(recorded)
    }

    /// Returns the underlying bank. Calls on it do not update the expected balances.
    pub(super) fn bank(&self) -> &Bank {
        &self.bank
    }

    /// Makes `call`, and updates the expected balances with its effect. Accounts that are created
    /// through this method are not tracked.
    pub(super) fn perform_and_record(&self, call: Call) -> Result<Answer, Failure> {
        let answer = self.perform(call)?;
        match (call, answer) {
            (Call::Deposit(id, amount) | Call::DepositAndCompare(id, amount, _), _) => {
                self.ledger.record_change(id, amount);
            }
            (Call::Withdraw(id, amount), Answer::Was(true)) => {
                self.ledger.record_change(id, -amount);
            }
            (Call::Transfer(from, to, amount, _), Answer::Was(true)) => {
                self.ledger.record_change(from, -amount);
                self.ledger.record_change(to, amount);
            }
            _ => {}
        }
        Ok(answer)
    }

    fn perform(&self, call: Call) -> Result<Answer, Failure> {
        self.bank.perform(call).map_err(|error| call.into_failure(error))
    }

    /// Returns the balance that the bank reports for account `id`.
    pub(super) fn balance(&self, id: AccountId) -> Result<Amount, Failure> {
        self.bank.balance(id).map_err(|error| Call::Balance(id).into_failure(error))
    }

    /// Checks that the bank's balances equal the expected balances.
    pub(super) fn check_balances(&self) -> Result<(), Failure> {
        self.ledger.check_against(self.bank())
    }
}
