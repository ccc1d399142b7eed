//! A bank with its ledger. It makes the calls of a test's threads, all of which must be possible.

use std::sync::Arc;

use bank_api::{AccountId, Amount, Answer, Call};
use labkit::{Context, Failure};

use super::call::Expect;
use super::ledger::Ledger;
use crate::proxy::Bank;

/// A bank with accounts `0..n`, and the ledger of what was done with them. Clones share both.
#[derive(Clone)]
pub(super) struct RecordedBank {
    bank: Bank,
    ledger: Arc<Ledger>,
}

impl RecordedBank {
    /// A new bank with so many accounts, each with this balance.
    pub(super) fn new(
        ctx: &Context,
        accounts: AccountId,
        balance: Amount,
    ) -> Result<Self, Failure> {
        let recorded =
            Self { bank: Bank::new(ctx)?, ledger: Arc::new(Ledger::new(accounts, balance)) };
        for id in 0..accounts {
            recorded.perform(Call::Create(id))?;
            recorded.perform(Call::Deposit(id, balance))?;
        }
        Ok(recorded)
    }

    /// The bank.
    pub(super) fn bank(&self) -> &Bank {
        &self.bank
    }

    /// Makes a call, and enters what was done. The ledger knows no accounts that are created here.
    pub(super) fn make(&self, call: Call) -> Result<Answer, Failure> {
        let answer = self.perform(call)?;
        match (call, answer) {
            (Call::Deposit(id, amount) | Call::DepositAndCompare(id, amount, _), _) => {
                self.ledger.enter(id, amount);
            }
            (Call::Withdraw(id, amount), Answer::Was(true)) => self.ledger.enter(id, -amount),
            (Call::Transfer(from, to, amount, _), Answer::Was(true)) => {
                self.ledger.enter(from, -amount);
                self.ledger.enter(to, amount);
            }
            _ => {}
        }
        Ok(answer)
    }

    fn perform(&self, call: Call) -> Result<Answer, Failure> {
        self.bank.perform(call).map_err(|error| call.failed(error))
    }

    /// The balance of an account.
    pub(super) fn balance(&self, id: AccountId) -> Result<Amount, Failure> {
        self.bank.balance(id).map_err(|error| Call::Balance(id).failed(error))
    }

    /// Checks that the ledger equals the balances.
    pub(super) fn settle(&self) -> Result<(), Failure> {
        self.ledger.balances(self.bank())
    }
}
