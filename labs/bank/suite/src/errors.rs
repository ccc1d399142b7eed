//! Tests that operations on duplicate or unknown accounts return an error and change nothing.

use bank_api::BankError::{DuplicateAccount, UnknownAccount};
use bank_api::{AccountId, Answer, Call};
use labkit::expect::{check, equal};
use labkit::threads::run_concurrently;
use labkit::{Context, Failure, Test};
use protocol::hint::Part;

use super::DEFAULT_TEST;
use super::balances::{Balances, check_balances, check_call, create_bank};
use super::checks::CallExt;
use super::races::run_race_test;
use super::scale::by_clock;
use crate::proxy::Bank;

pub(super) const ERRORS: Test = Test {
    id: "errors",
    course_name: "TestErrors",
    description: "A duplicate or unknown account causes an error with the account's ID. The bank \
                  is unchanged and keeps working",
    steps: &[
        "1. Try to create an account that already exists",
        "2. Call every operation on an account that does not exist",
        "3. Check that valid operations still work after the errors",
    ],
    run: run_errors,
    ..DEFAULT_TEST
};

/// The accounts that exist at the start of the test, with their balances.
const EXISTING_ACCOUNTS: &Balances = &[(7, 100), (8, 50)];
/// ID of an account that does not exist at the start of the test.
const MISSING_ID: AccountId = 4711;
const OTHER_MISSING_ID: AccountId = 4712;

fn run_errors(ctx: &Context) -> Result<(), Failure> {
    let bank = create_bank(ctx, EXISTING_ACCOUNTS)?;
    let bank = &bank;
    ctx.step(1);
    for (id, _) in EXISTING_ACCOUNTS {
        check_call(bank, Call::Create(*id), Err(DuplicateAccount(*id)), EXISTING_ACCOUNTS)?;
    }

    ctx.step(2);
    for call in [
        Call::Balance(MISSING_ID),
        Call::Deposit(MISSING_ID, 10),
        Call::Withdraw(MISSING_ID, 0),
        Call::Withdraw(MISSING_ID, 10),
        Call::Transfer(MISSING_ID, 7, 10, false),
        Call::Transfer(MISSING_ID, 7, 10, true),
        Call::Transfer(7, MISSING_ID, 10, false),
        Call::Transfer(7, MISSING_ID, 200, true),
        Call::Transfer(MISSING_ID, MISSING_ID, 10, true),
        Call::DepositAndCompare(MISSING_ID, 10, 0),
    ] {
        check_call(bank, call, Err(UnknownAccount(MISSING_ID)), EXISTING_ACCOUNTS)?;
    }
    let both_missing = Call::Transfer(MISSING_ID, OTHER_MISSING_ID, 10, true);
    let (actual, allowed) =
        (bank.perform(both_missing), [MISSING_ID, OTHER_MISSING_ID].map(UnknownAccount));
    check(actual.is_err_and(|error| allowed.contains(&error)), || {
        format!(
            "expected `{both_missing}` to return the error `{:?}` or `{:?}`, but the call returned \
             `{actual:?}`",
            allowed[0], allowed[1]
        )
    })?;
    check_balances(bank, both_missing, EXISTING_ACCOUNTS)?;

    ctx.step(3);
    let valid_calls = [
        (Call::Create(MISSING_ID), Answer::Done, [100, 50, 0]),
        (Call::Deposit(MISSING_ID, 30), Answer::Done, [100, 50, 30]),
        (Call::Withdraw(8, 50), Answer::Was(true), [100, 0, 30]),
        (Call::Transfer(7, MISSING_ID, 10, false), Answer::Was(true), [90, 0, 40]),
        (Call::DepositAndCompare(8, 5, 5), Answer::Was(true), [90, 5, 40]),
    ];
    for (call, answer, [first, second, third]) in valid_calls {
        check_call(bank, call, Ok(answer), &[(7, first), (8, second), (MISSING_ID, third)])?;
    }
    Ok(())
}

pub(super) const CREATE_ONCE: Test = Test {
    id: "create-account-once",
    course_name: "TestCreateAccountOnce",
    description: "When many threads create the same account concurrently, exactly one thread \
                  succeeds, and no deposit is lost",
    steps: &[
        "1. Create each account from several threads at once. Each thread then deposits 10",
        "2. Check that `create_account` succeeded in exactly one thread for each account",
        "3. Check that each account's balance includes all deposits",
    ],
    run: |ctx| run_race_test(ctx, run_create_once),
    ..DEFAULT_TEST
};

fn run_create_once(ctx: &Context) -> Result<(), Failure> {
    let (accounts, threads) = by_clock((200, 20), (24, 6));
    let bank = Bank::new(ctx)?;
    ctx.step(1);
    let created =
        run_concurrently((0..accounts).flat_map(|id| (0..threads).map(move |_| id)).map(|id| {
            let bank = bank.clone();
            ("creator", move || {
                let created = match bank.perform(Call::Create(id)).map(drop) {
                    Ok(()) => Some(id),
                    Err(DuplicateAccount(error_id)) if error_id == id => None,
                    Err(error) => return Err(Call::Create(id).into_failure(error)),
                };
                Call::Deposit(id, 10).expect_result(&bank, Ok(Answer::Done))?;
                Ok(created)
            })
        }));
    let created = created.into_iter().collect::<Result<Vec<_>, Failure>>()?;

    ctx.step(2);
    for id in 0..accounts {
        let creator_count = created.iter().filter(|created| **created == Some(id)).count();
        let label = format!(
            "number of successful `create_account({id})` calls among {threads} concurrent calls"
        );
        equal(&label, creator_count, 1).map_err(|failure| {
            bank.focus_log_on(id);
            failure.with_hint(
                Part::Locking
                    .advise("`create_account`, which must check and insert under one write lock"),
            )
        })?;
    }
    ctx.step(3);
    let full_balance = Answer::Is(10 * threads);
    (0..accounts).try_for_each(|id| Call::Balance(id).expect_result(&bank, Ok(full_balance)))
}
