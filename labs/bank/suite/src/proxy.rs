//! Calls the submission's bank, which may run in this process or in another process.

use std::sync::Arc;

use bank_api::object::Accounts;
use bank_api::{AccountId, Amount, Answer, BankError, Call};
use labapi::{Env, Instance};
use labkit::{Context, Failure};
use protocol::LogFocus;

/// A handle to a bank of the submission. Clones refer to the same bank.
#[derive(Clone)]
pub(crate) struct Bank(pub(crate) Instance<Accounts>, Arc<Context>);

impl Bank {
    /// Creates a bank that has no accounts.
    pub(crate) fn new(ctx: &Context) -> Result<Self, Failure> {
        // A bank has no timers, so a delay cannot make its answers wrong.
        ctx.set_depends_on_timing(false);
        let instance = ctx.submission().start("bank", &(), Env::default());
        instance.map(|instance| Self(instance, Arc::new(ctx.clone()))).ok_or_else(|| {
            Failure::check(
                "the submission does not provide a bank. Register your bank with \
                 `Submission::bank`",
            )
        })
    }

    /// Makes `call` on the bank. If the answer has the wrong type for the call, the run ends with a
    /// contract violation.
    pub(crate) fn perform(&self, call: Call) -> Result<Answer, BankError> {
        match (call, self.0.call(&call)?) {
            (Call::Create(_) | Call::Deposit(..), answer @ Answer::Done)
            | (Call::Balance(_), answer @ Answer::Is(_))
            | (
                Call::Withdraw(..) | Call::Transfer(..) | Call::DepositAndCompare(..),
                answer @ Answer::Was(_),
            ) => Ok(answer),
            (_, other) => self.0.contract_violated(&format!(
                "`{call}` returned `{other:?}`, which is the wrong type of result for this call"
            )),
        }
    }

    /// If the test fails, makes the report suggest a replay command whose log shows only the calls
    /// on account `id`.
    pub(crate) fn focus_log_on(&self, id: AccountId) {
        self.1.set_log_focus(LogFocus::on_key(format!("account {id}")));
    }

    pub(crate) fn balance(&self, id: AccountId) -> Result<Amount, BankError> {
        let Answer::Is(balance) = self.perform(Call::Balance(id))? else { unreachable!() };
        Ok(balance)
    }
}
