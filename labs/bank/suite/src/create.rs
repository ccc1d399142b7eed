//! Tests creating one account, and creating many accounts concurrently.

use bank_api::{AccountId, Answer, Call};
use labkit::threads::run_concurrently;
use labkit::{Context, Failure, Test};

use super::DEFAULT_TEST;
use super::checks::CallExt;
use super::races::run_race_test;
use crate::proxy::Bank;

pub(super) const CREATE_ONE: Test = Test {
    id: "create-account-basic",
    course_name: "TestCreateAccountBasic",
    description: "A newly created account exists and has a balance of 0",
    steps: &["1. Create an account", "2. Check that the new account's balance is 0"],
    run: |ctx| run_create(ctx, 1),
    ..DEFAULT_TEST
};

pub(super) const CREATE_MANY: Test = Test {
    id: "create-account-many",
    course_name: "TestCreateAccountMany",
    description: "When 100 threads each create an account concurrently, all accounts exist and \
                  have a balance of 0",
    steps: &[
        "1. Create 100 accounts concurrently, each in its own thread",
        "2. Check that each account's balance is 0",
    ],
    run: |ctx| run_race_test(ctx, |ctx| run_create(ctx, 100)),
    ..DEFAULT_TEST
};

/// Creates `account_count` accounts concurrently, with one thread per account. Then checks that
/// each account is empty.
fn run_create(ctx: &Context, account_count: AccountId) -> Result<(), Failure> {
    let bank = Bank::new(ctx)?;
    ctx.step(1);
    let jobs = (0..account_count).map(|id| {
        let bank = bank.clone();
        ("creator", move || Call::Create(id).expect_result(&bank, Ok(Answer::Done)))
    });
    run_concurrently(jobs).into_iter().collect::<Result<(), Failure>>()?;

    ctx.step(2);
    (0..account_count).try_for_each(|id| Call::Balance(id).expect_result(&bank, Ok(Answer::Is(0))))
}
