//! A bank as an object that a node can host. Solutions need nothing of this.

use std::borrow::Cow;
use std::sync::Arc;

use labapi::{Contract, Object, Submission};

use crate::{Answer, Bank, BankError, Call};

/// The contract of a bank that begins without accounts.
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

/// Adds the banks that `make` makes to `submission`.
pub fn implement(
    submission: Submission,
    make: impl Fn() -> Arc<dyn Bank> + Send + Sync + 'static,
) -> Submission {
    submission.implement::<Accounts, _>(move |(), _| Arc::new(make()))
}
