//! Checks of an operation's result.

use bank_api::{Answer, BankError, Call};
use labkit::Failure;
use labkit::expect::check;

use crate::proxy::Bank;

/// An operation whose result is checked.
pub(super) trait Expect {
    /// Makes the call, which must answer this.
    fn answers(self, bank: &Bank, expected: Result<Answer, BankError>) -> Result<(), Failure>;

    /// Returns the failure for this call, which should have been done but ended in `error`.
    fn failed(self, error: BankError) -> Failure;
}

impl Expect for Call {
    fn answers(self, bank: &Bank, expected: Result<Answer, BankError>) -> Result<(), Failure> {
        same(&self.to_string(), &bank.perform(self), &expected)
    }

    fn failed(self, error: BankError) -> Failure {
        Failure::check(format!("expected {self} to succeed; it failed: {error}"))
    }
}

/// Checks a result that `what` has given.
pub(super) fn same(
    what: &str,
    seen: &Result<Answer, BankError>,
    expected: &Result<Answer, BankError>,
) -> Result<(), Failure> {
    let message = || format!("{what}: expected {}, saw {}", returned(expected), returned(seen));
    check(seen == expected, message)
}

/// The result as the student's function returns it: `Ok(true)`.
fn returned(result: &Result<Answer, BankError>) -> String {
    match result {
        Ok(Answer::Done) => "Ok(())".to_owned(),
        Ok(Answer::Was(yes)) => format!("Ok({yes})"),
        Ok(Answer::Is(money)) => format!("Ok({money})"),
        Err(error) => format!("Err({error:?})"),
    }
}
