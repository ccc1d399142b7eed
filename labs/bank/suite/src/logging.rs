//! Tests that the bank logs errors and overdrafts.

use bank_api::{Amount, Answer, BankError, Call};
use labapi::call_log::blame_last_calls;
use labkit::expect::check;
use labkit::{Context, Failure, PropertyCheck, Test};

use super::DEFAULT_TEST;
use super::balances::create_bank;
use super::checks::{CallExt, check_result};

pub(super) const LOGGING: Test = Test {
    id: "logging",
    course_name: "TestLogging",
    description: "The bank logs every error, every refused overdraft and every allowed overdraft \
                  with `tracing`",
    steps: &[
        "1. Cause each kind of error, and expect a log line for each call",
        "2. Cause refused and allowed overdrafts, and expect a log line for each call",
    ],
    run: run_logging,
    ..DEFAULT_TEST
};

/// Name of the property that the logging test checks.
const LOGGING_PROPERTY: &str = "errors and overdrafts are logged";

fn run_logging(ctx: &Context) -> Result<(), Failure> {
    let bank = create_bank(ctx, &[(1, 100), (2, Amount::MAX)])?;
    let expect_logged = |call: Call, expected: Result<Answer, BankError>| {
        let (lines_before, actual) = (bank.0.logged_lines(), bank.perform(call));
        let lines =
            bank.0.logged_lines().zip(lines_before).map(|(new, old)| new.saturating_sub(old));
        check_result(&call.to_string(), &actual, &expected)?;
        let not_observed =
            lines.is_none().then(|| "the test cannot read the bank's log in this run".to_owned());
        ctx.record_check(PropertyCheck::new(LOGGING_PROPERTY, 1, not_observed));
        let result = check(lines != Some(0), || {
            blame_last_calls(1);
            let answer =
                actual.map_or_else(|error| error.to_string(), |_| "an overdraft".to_owned());
            format!(
                "the bank did not log the call `{call}` ({answer}). Log every error and every \
                 refused or allowed overdraft with a `tracing` macro such as `warn!`"
            )
        });
        result.map_err(|failure| Failure { property: Some(LOGGING_PROPERTY.into()), ..failure })
    };
    ctx.step(1);
    let unknown = || Err(BankError::UnknownAccount(3));
    for (call, error) in [
        (Call::Create(1), Err(BankError::DuplicateAccount(1))),
        (Call::Balance(3), unknown()),
        (Call::Deposit(3, 1), unknown()),
        (Call::Withdraw(3, 1), unknown()),
        (Call::Transfer(3, 1, 1, false), unknown()),
        (Call::Transfer(1, 3, 1, true), unknown()),
        (Call::DepositAndCompare(3, 1, 1), unknown()),
        (Call::Deposit(1, -1), Err(BankError::NegativeAmount(-1))),
        (Call::Withdraw(1, -1), Err(BankError::NegativeAmount(-1))),
        (Call::Transfer(1, 2, -1, false), Err(BankError::NegativeAmount(-1))),
        (Call::DepositAndCompare(1, -1, 1), Err(BankError::NegativeAmount(-1))),
        (Call::Deposit(2, 1), Err(BankError::Overflow(2))),
        (Call::Transfer(1, 2, 1, false), Err(BankError::Overflow(2))),
        (Call::DepositAndCompare(2, 1, 1), Err(BankError::Overflow(2))),
    ] {
        expect_logged(call, error)?;
    }

    ctx.step(2);
    expect_logged(Call::Withdraw(1, 101), Ok(Answer::Was(false)))?;
    expect_logged(Call::Transfer(1, 2, 101, false), Ok(Answer::Was(false)))?;
    // Lower the balance of account 2, so that the next transfer does not overflow it.
    Call::Withdraw(2, 1000).expect_result(&bank, Ok(Answer::Was(true)))?;
    expect_logged(Call::Transfer(1, 2, 101, true), Ok(Answer::Was(true)))
}
