//! Errors and overdrafts are logged.

use bank_api::{Amount, Answer, BankError, Call};
use labkit::expect::check;
use labkit::{Context, Failure, PropertyCheck, Test};

use super::DEFAULT;
use super::balances::bank_with;
use super::call::{Expect, same};

pub(super) const LOGGING: Test = Test {
    id: "logging",
    course_name: "TestLogging",
    description: "Every error and every overdraft, refused or allowed, is logged with `tracing`",
    steps: &["1. Make each error", "2. Make each overdraft"],
    run: logging,
    ..DEFAULT
};

/// The property that is looked at.
const LOGGED: &str = "errors and overdrafts are logged";

fn logging(ctx: &Context) -> Result<(), Failure> {
    let bank = bank_with(ctx, &[(1, 100), (2, Amount::MAX)])?;
    let is_logged = |call: Call, expected: Result<Answer, BankError>| {
        let (before, seen) = (bank.0.logged_lines(), bank.perform(call));
        let lines = bank.0.logged_lines().zip(before).map(|(now, then)| now.saturating_sub(then));
        same(&call.to_string(), &seen, &expected)?;
        let not_observed = lines.is_none().then(|| "what the bank logs cannot be seen".to_owned());
        ctx.record_check(PropertyCheck::new(LOGGED, 1, not_observed));
        check(lines != Some(0), || {
            let answer = seen.map_or_else(|error| error.to_string(), |_| "an overdraft".to_owned());
            format!("expected {call} ({answer}) to be logged with a macro of `tracing`; it was not")
        })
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
        is_logged(call, error)?;
    }

    ctx.step(2);
    is_logged(Call::Withdraw(1, 101), Ok(Answer::Was(false)))?;
    is_logged(Call::Transfer(1, 2, 101, false), Ok(Answer::Was(false)))?;
    // Makes room for what comes.
    Call::Withdraw(2, 1000).answers(&bank, Ok(Answer::Was(true)))?;
    is_logged(Call::Transfer(1, 2, 101, true), Ok(Answer::Was(true)))
}
