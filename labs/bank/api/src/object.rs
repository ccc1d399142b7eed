//! Wraps a bank in a `labapi::Object`, so that a node can host it. Solutions do not need this
//! module.

use std::borrow::Cow;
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
