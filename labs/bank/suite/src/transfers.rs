//! Tests concurrent transfers in all directions between accounts.

use bank_api::{AccountId, Answer, Call};
use labkit::expect::check;
use labkit::{Context, Failure, Test};

use super::DEFAULT_TEST;
use super::ledger::lost_update_hint;
use super::races::run_race_test;
use super::recorded_bank::RecordedBank;
use super::scale::{by_clock, run_jobs};

pub(super) const FEW_TRANSFERS: Test = Test {
    id: "few-transfers",
    course_name: "TestFewTransfers",
    description: "Concurrent transfers in both directions between two accounts all succeed",
    steps: &[
        "1. Concurrently run 40 transfers of 2 from account 0 to account 1, and 40 transfers of 1 \
         in the opposite direction",
        "2. Check that account 0 has a balance of 60 and account 1 has a balance of 140",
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
                        "the bank refused to transfer {amount} from account {from}, although that \
                         account always has enough money in this test"
                    )
                })
            })
        }),
    )?;

    ctx.step(2);
    let (first, second) = (recorded.balance(0)?, recorded.balance(1)?);
    check((first, second) == (60, 140), || {
        format!(
            "after all transfers, accounts 0 and 1 must have the balances 60 and 140, but their \
             balances are {first} and {second}"
        )
    })
    .map_err(|failure| failure.with_hint(lost_update_hint()))
}

pub(super) const MANY_TRANSFERS: Test = Test {
    id: "many-transfers",
    course_name: "TestManyTransfers",
    description: "Concurrent transfers between all accounts never deadlock, and each balance \
                  matches the successful transfers",
    steps: &[
        "1. Repeatedly transfer an amount of 2 between all pairs of accounts, each transfer in its \
         own thread",
        "2. Check that each balance matches the transfers that succeeded",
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
