//! Tests concurrent transfers in all directions between accounts.

use bank_api::{AccountId, Answer, Call};
use labkit::expect::check;
use labkit::{Context, Failure, Test};

use super::DEFAULT_TEST;
use super::races::run_race_test;
use super::recorded_bank::RecordedBank;
use super::scale::{by_clock, run_jobs};

pub(super) const FEW_TRANSFERS: Test = Test {
    id: "few-transfers",
    course_name: "TestFewTransfers",
    description: "Transfers between two accounts in both directions at once all succeed",
    steps: &[
        "1. Transfer 2 one way and 1 the other, 40 times each, one thread a transfer",
        "2. Expect 60 and 140 in the accounts",
    ],
    time_limit_s: 2.0,
    run: |ctx| run_race_test(ctx, run_few_transfers),
    ..DEFAULT_TEST
};

fn run_few_transfers(ctx: &Context) -> Result<(), Failure> {
    let recorded = RecordedBank::new(ctx, 2, 100)?;
    ctx.step(1);
    run_jobs(
        1,
        (0..40).flat_map(|_| [(0, 1, 2), (1, 0, 1)]).map(|(from, to, amount)| {
            let recorded = recorded.clone();
            (thread_name(from, to), move || {
                let answer =
                    recorded.perform_and_record(Call::Transfer(from, to, amount, false))?;
                check(answer == Answer::Was(true), || {
                    format!(
                        "expected account {from} to hold {amount} at any time; a transfer was \
                         refused"
                    )
                })
            })
        }),
    )?;

    ctx.step(2);
    let (first, second) = (recorded.balance(0)?, recorded.balance(1)?);
    check((first, second) == (60, 140), || {
        format!("expected 60 and 140 in accounts 0 and 1, saw {first} and {second}")
    })
}

pub(super) const MANY_TRANSFERS: Test = Test {
    id: "many-transfers",
    course_name: "TestManyTransfers",
    description: "Transfers between all pairs of accounts at once never deadlock, and each balance \
                  is the sum of those that succeeded",
    steps: &[
        "1. Transfer 2 from each account to each other, again and again, one thread a transfer",
        "2. Compare the balances with the ledger",
    ],
    time_limit_s: 4.0,
    run: |ctx| run_race_test(ctx, run_many_transfers),
    ..DEFAULT_TEST
};

fn run_many_transfers(ctx: &Context) -> Result<(), Failure> {
    let (accounts, rounds) = by_clock((8, 100), (4, 20));
    let recorded = RecordedBank::new(ctx, accounts, 1000)?;
    ctx.step(1);
    run_jobs(
        1,
        (0..rounds).flat_map(|_| account_pairs(accounts)).map(|(from, to)| {
            let recorded = recorded.clone();
            (thread_name(from, to), move || {
                recorded.perform_and_record(Call::Transfer(from, to, 2, false)).map(drop)
            })
        }),
    )?;
    ctx.step(2);
    recorded.check_balances()
}

/// Returns all ordered pairs of two different accounts.
pub(super) fn account_pairs(accounts: AccountId) -> impl Iterator<Item = (AccountId, AccountId)> {
    let all_pairs = (0..accounts).flat_map(move |from| (0..accounts).map(move |to| (from, to)));
    all_pairs.filter(|(from, to)| from != to)
}

/// Returns the name of the thread that transfers money between the two accounts.
pub(super) fn thread_name(from: AccountId, to: AccountId) -> String {
    format!("transfer {from}→{to}")
}
