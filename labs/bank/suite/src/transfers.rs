//! Transfers in all directions at once.

use bank_api::{AccountId, Answer, Call};
use labkit::expect::check;
use labkit::{Context, Failure, Test};

use super::DEFAULT;
use super::races::racing;
use super::recorded::RecordedBank;
use super::scale::{all_at_once, by_clock};

pub(super) const FEW: Test = Test {
    id: "few-transfers",
    course_name: "TestFewTransfers",
    description: "Transfers between two accounts in both directions at once all succeed",
    steps: &[
        "1. Transfer 2 one way and 1 the other, 40 times each, one thread a transfer",
        "2. Expect 60 and 140 in the accounts",
    ],
    time_limit_s: 2.0,
    run: |ctx| racing(ctx, few),
    ..DEFAULT
};

fn few(ctx: &Context) -> Result<(), Failure> {
    let recorded = RecordedBank::new(ctx, 2, 100)?;
    ctx.step(1);
    all_at_once(
        1,
        (0..40).flat_map(|_| [(0, 1, 2), (1, 0, 1)]).map(|(from, to, amount)| {
            let recorded = recorded.clone();
            (name(from, to), move || {
                let done = recorded.make(Call::Transfer(from, to, amount, false))?;
                check(done == Answer::Was(true), || {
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

pub(super) const MANY: Test = Test {
    id: "many-transfers",
    course_name: "TestManyTransfers",
    description: "Transfers between all pairs of accounts at once never deadlock, and each balance \
                  is the sum of those that succeeded",
    steps: &[
        "1. Transfer 2 from each account to each other, again and again, one thread a transfer",
        "2. Compare the balances with the ledger",
    ],
    time_limit_s: 4.0,
    run: |ctx| racing(ctx, many),
    ..DEFAULT
};

fn many(ctx: &Context) -> Result<(), Failure> {
    let (accounts, times) = by_clock((8, 100), (4, 20));
    let recorded = RecordedBank::new(ctx, accounts, 1000)?;
    ctx.step(1);
    all_at_once(
        1,
        (0..times).flat_map(|_| pairs(accounts)).map(|(from, to)| {
            let recorded = recorded.clone();
            (name(from, to), move || recorded.make(Call::Transfer(from, to, 2, false)).map(drop))
        }),
    )?;
    ctx.step(2);
    recorded.settle()
}

/// All ordered pairs of accounts, none with itself.
pub(super) fn pairs(accounts: AccountId) -> impl Iterator<Item = (AccountId, AccountId)> {
    let all = (0..accounts).flat_map(move |from| (0..accounts).map(move |to| (from, to)));
    all.filter(|(from, to)| from != to)
}

/// The name of a transfer's thread.
pub(super) fn name(from: AccountId, to: AccountId) -> String {
    format!("transfer {from}→{to}")
}
