//! A bank of the submission, wherever it lives.

use bank_api::object::Accounts;
use bank_api::{AccountId, Amount, Answer, BankError, Call};
use labapi::{Env, Instance};
use labkit::{Context, Failure};

/// Clones are the same bank.
#[derive(Clone)]
pub(crate) struct Bank(pub(crate) Instance<Accounts>);

impl Bank {
    /// One without accounts.
    pub(crate) fn new(ctx: &Context) -> Result<Self, Failure> {
        let instance = ctx.submission().start("bank", &(), Env::default());
        instance.map(Self).ok_or_else(|| Failure::check("the submission has no bank"))
    }

    /// Makes a call. An answer of another kind than belongs to it ends the run.
    pub(crate) fn perform(&self, call: Call) -> Result<Answer, BankError> {
        match (call, self.0.call(&call)?) {
            (Call::Create(_) | Call::Deposit(..), answer @ Answer::Done)
            | (Call::Balance(_), answer @ Answer::Is(_))
            | (
                Call::Withdraw(..) | Call::Transfer(..) | Call::DepositAndCompare(..),
                answer @ Answer::Was(_),
            ) => Ok(answer),
            (_, other) => self.0.contract_violated(&format!("{call} was answered by {other:?}")),
        }
    }

    pub(crate) fn balance(&self, id: AccountId) -> Result<Amount, BankError> {
        let Answer::Is(balance) = self.perform(Call::Balance(id))? else { unreachable!() };
        Ok(balance)
    }
}
