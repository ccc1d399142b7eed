//! Accounts are created, one and many at once.

use bank_api::{AccountId, Answer, Call};
use labkit::threads::run_concurrently;
use labkit::{Context, Failure, Test};

use super::DEFAULT;
use super::call::Expect;
use super::races::racing;
use crate::proxy::Bank;

pub(super) const BASIC: Test = Test {
    id: "create-account-basic",
    course_name: "TestCreateAccountBasic",
    description: "An account that was created exists, and is empty",
    steps: &["1. Create an account", "2. Look at it"],
    run: |ctx| create(ctx, 1),
    ..DEFAULT
};

pub(super) const MANY: Test = Test {
    id: "create-account-many",
    course_name: "TestCreateAccountMany",
    description: "A hundred accounts that a hundred threads create at once all exist and are empty",
    steps: &["1. Create 100 accounts at once, one thread each", "2. Look at each of them"],
    run: |ctx| racing(ctx, |ctx| create(ctx, 100)),
    ..DEFAULT
};

/// Creates accounts, each in a thread of its own, all at once.
fn create(ctx: &Context, accounts: AccountId) -> Result<(), Failure> {
    let bank = Bank::new(ctx)?;
    ctx.step(1);
    let jobs = (0..accounts).map(|id| {
        let bank = bank.clone();
        ("creator", move || Call::Create(id).answers(&bank, Ok(Answer::Done)))
    });
    run_concurrently(jobs).into_iter().collect::<Result<(), Failure>>()?;

    ctx.step(2);
    (0..accounts).try_for_each(|id| Call::Balance(id).answers(&bank, Ok(Answer::Is(0))))
}
