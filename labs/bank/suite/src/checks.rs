//! Helpers that check the result of a bank operation.

use std::fmt;
use std::mem::discriminant;

use bank_api::object::Accounts;
use bank_api::{Answer, BankError, Call};
use labapi::Contract;
use labapi::call_log::blame_last_calls;
use labkit::Failure;
use labkit::expect::check;

use crate::proxy::Bank;

/// Extension methods for checking the result of a bank `Call`.
pub(super) trait CallExt {
    /// Makes this call on `bank`, and checks that the result equals `expected`.
    fn expect_result(self, bank: &Bank, expected: Result<Answer, BankError>)
    -> Result<(), Failure>;

    /// Returns the test failure for a call that should have succeeded but returned `error`.
    fn into_failure(self, error: BankError) -> Failure;
}

impl CallExt for Call {
    fn expect_result(
        self,
        bank: &Bank,
        expected: Result<Answer, BankError>,
    ) -> Result<(), Failure> {
        check_result(&self.to_string(), &bank.perform(self), &expected)
            .map_err(|failure| failure.distinguished_by(discriminant(&self)))
    }

    fn into_failure(self, error: BankError) -> Failure {
        blame_last_calls(1);
        Failure::check(format!(
            "expected `{self}` to succeed, but the call returned an error: {error}"
        ))
        .distinguished_by((discriminant(&self), discriminant(&error)))
    }
}

/// Checks that `actual` equals `expected`. `actual` is the result of the current thread's last
/// call, and `label` describes that call in the failure message.
#[track_caller]
pub(super) fn check_result(
    label: &str,
    actual: &Result<Answer, BankError>,
    expected: &Result<Answer, BankError>,
) -> Result<(), Failure> {
    let error_kind = |result: &Result<_, BankError>| result.as_ref().err().map(discriminant);
    check(actual == expected, || {
        blame_last_calls(1);
        format!("{label}: expected {}, saw {}", format_result(expected), format_result(actual))
    })
    .map_err(|failure| failure.distinguished_by((error_kind(actual), error_kind(expected))))
}

/// Formats `result` as the student's function returned it, for example `Ok(true)`.
fn format_result(result: &Result<Answer, BankError>) -> String {
    fmt::from_fn(|f| Accounts::format_answer(result, f)).to_string()
}
