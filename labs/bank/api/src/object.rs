//! Wraps a bank in a `labapi::Object`, so that a node can host it. Solutions do not need this
//! module.

use std::borrow::Cow;
use std::fmt;
use std::sync::Arc;

use labapi::{Contract, Object, Submission};

use crate::{Answer, Bank, BankError, Call};

/// The `labapi` contract of the bank lab. The bank starts without accounts.
#[derive(Debug)]
pub struct Accounts;

impl Contract for Accounts {
    const KIND: &'static str = "bank";
    const GATHERS_CALLS: bool = true;
    type Init = ();
    type Call = Call;
    type Answer = Result<Answer, BankError>;
    type Event = ();

    fn thread(call: &Call) -> Option<Cow<'static, str>> {
        Some(call.to_string().into())
    }

    /// Writes the call followed by its accounts, such as `[account 1]`. The log filter
    /// `--key 'account 1'` can then find the calls on that account, and does not match an amount of
    /// 1.
    fn format_call(_: &str, call: &Call, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match call {
            Call::Transfer(from, to, ..) => write!(f, "{call} [account {from}, account {to}]"),
            Call::Create(id)
            | Call::Deposit(id, _)
            | Call::Withdraw(id, _)
            | Call::DepositAndCompare(id, ..)
            | Call::Balance(id) => write!(f, "{call} [account {id}]"),
        }
    }

    /// Writes the result as the solution's method returned it, for example `Ok(true)`.
    fn format_answer(answer: &Self::Answer, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match answer {
            Ok(Answer::Done) => f.write_str("Ok(())"),
            Ok(Answer::Was(flag)) => write!(f, "Ok({flag})"),
            Ok(Answer::Is(balance)) => write!(f, "Ok({balance})"),
            Err(error) => write!(f, "Err({error:?})"),
        }
    }
}

impl Object<Accounts> for Arc<dyn Bank> {
    fn call(&self, call: Call) -> Result<Answer, BankError> {
        self.perform(call)
    }
}

/// Registers a bank solution in `submission`. The function `make` creates each bank.
pub fn implement(
    submission: Submission,
    make: impl Fn() -> Arc<dyn Bank> + Send + Sync + 'static,
) -> Submission {
    submission.implement::<Accounts, _>(move |(), _| Arc::new(make()))
}
