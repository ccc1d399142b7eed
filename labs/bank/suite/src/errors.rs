//! Duplicate and unknown accounts are errors, and change nothing.

use bank_api::BankError::{DuplicateAccount, UnknownAccount};
use bank_api::{AccountId, Answer, Call};
use labkit::expect::{check, equal};
use labkit::threads::run_concurrently;
use labkit::{Context, Failure, Test};

use super::DEFAULT;
use super::balances::{Balances, bank_with, holds, leaves};
use super::call::Expect;
use super::races::racing;
use super::scale::by_clock;
use crate::proxy::Bank;

pub(super) const ERRORS: Test = Test {
    id: "errors",
    course_name: "TestErrors",
    description: "A duplicate or unknown account is an error that names the account; the bank is \
                  unchanged and keeps working",
    steps: &[
        "1. Create an account that exists already",
        "2. Use an account that does not exist, in every operation",
        "3. Expect other operations to work as before",
    ],
    run: errors,
    ..DEFAULT
};

/// Accounts that there are, and two that there are not.
const THERE: &Balances = &[(7, 100), (8, 50)];
const MISSING: AccountId = 4711;
const ALSO_MISSING: AccountId = 4712;

fn errors(ctx: &Context) -> Result<(), Failure> {
    let bank = bank_with(ctx, THERE)?;
    let bank = &bank;
    ctx.step(1);
    for (id, _) in THERE {
        leaves(bank, Call::Create(*id), Err(DuplicateAccount(*id)), THERE)?;
    }

    ctx.step(2);
    for call in [
        Call::Balance(MISSING),
        Call::Deposit(MISSING, 10),
        Call::Withdraw(MISSING, 0),
        Call::Withdraw(MISSING, 10),
        Call::Transfer(MISSING, 7, 10, false),
        Call::Transfer(MISSING, 7, 10, true),
        Call::Transfer(7, MISSING, 10, false),
        Call::Transfer(7, MISSING, 200, true),
        Call::Transfer(MISSING, MISSING, 10, true),
        Call::DepositAndCompare(MISSING, 10, 0),
    ] {
        leaves(bank, call, Err(UnknownAccount(MISSING)), THERE)?;
    }
    let both = Call::Transfer(MISSING, ALSO_MISSING, 10, true);
    let (seen, either) = (bank.perform(both), [MISSING, ALSO_MISSING].map(UnknownAccount));
    check(seen.is_err_and(|error| either.contains(&error)), || {
        format!("{both}: expected {:?} or {:?}, saw {seen:?}", either[0], either[1])
    })?;
    holds(bank, both, THERE)?;

    ctx.step(3);
    let goes_on = [
        (Call::Create(MISSING), Answer::Done, [100, 50, 0]),
        (Call::Deposit(MISSING, 30), Answer::Done, [100, 50, 30]),
        (Call::Withdraw(8, 50), Answer::Was(true), [100, 0, 30]),
        (Call::Transfer(7, MISSING, 10, false), Answer::Was(true), [90, 0, 40]),
        (Call::DepositAndCompare(8, 5, 5), Answer::Was(true), [90, 5, 40]),
    ];
    for (call, answer, [first, second, third]) in goes_on {
        leaves(bank, call, Ok(answer), &[(7, first), (8, second), (MISSING, third)])?;
    }
    Ok(())
}

pub(super) const CREATE_ONCE: Test = Test {
    id: "create-account-once",
    course_name: "TestCreateAccountOnce",
    description: "When many threads create the same account at once, exactly one succeeds, and no \
                  later deposit is lost",
    steps: &[
        "1. Create each account in several threads, and deposit 10 in each thread",
        "2. Expect exactly one thread to have created each account",
        "3. Expect all deposits in it",
    ],
    run: |ctx| racing(ctx, create_once),
    ..DEFAULT
};

fn create_once(ctx: &Context) -> Result<(), Failure> {
    let (accounts, threads) = by_clock((200, 20), (24, 6));
    let bank = Bank::new(ctx)?;
    ctx.step(1);
    let created =
        run_concurrently((0..accounts).flat_map(|id| (0..threads).map(move |_| id)).map(|id| {
            let bank = bank.clone();
            ("creator", move || {
                let created = match bank.perform(Call::Create(id)).map(drop) {
                    Ok(()) => Some(id),
                    Err(DuplicateAccount(named)) if named == id => None,
                    Err(error) => return Err(Call::Create(id).failed(error)),
                };
                Call::Deposit(id, 10).answers(&bank, Ok(Answer::Done))?;
                Ok(created)
            })
        }));
    let created = created.into_iter().collect::<Result<Vec<_>, Failure>>()?;

    ctx.step(2);
    for id in 0..accounts {
        let times = created.iter().filter(|created| **created == Some(id)).count();
        let what = format!("threads (of {threads}) that created account {id}");
        equal(&what, times, 1)?;
    }
    ctx.step(3);
    let all = Answer::Is(10 * threads);
    (0..accounts).try_for_each(|id| Call::Balance(id).answers(&bank, Ok(all)))
}
