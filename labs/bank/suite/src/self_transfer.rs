//! Tests transfers from an account to itself.

use bank_api::{Answer, Call};
use labkit::{Context, Failure, Test};

use super::DEFAULT_TEST;
use super::balances::{check_call, create_bank};
use super::races::run_race_test;
use super::recorded_bank::RecordedBank;
use super::scale::{by_clock, run_jobs};
use super::transfers::{account_pairs, thread_name};

pub(super) const SELF_TRANSFER: Test = Test {
    id: "self-transfer",
    course_name: "TestSelfTransfer",
    description: "A transfer from an account to itself changes nothing and never deadlocks, even \
                  during other transfers",
    steps: &[
        "1. Transfer money from an account to the same account",
        "2. Transfer from each account to itself and to every other account, each transfer in its \
         own thread",
        "3. Check that each balance matches the operations that succeeded",
    ],
    run: |ctx| run_race_test(ctx, run_self_transfer),
    ..DEFAULT_TEST
};

fn run_self_transfer(ctx: &Context) -> Result<(), Failure> {
    ctx.step(1);
    let balances = [(1, 100), (2, 7)];
    let bank = create_bank(ctx, &balances)?;
    for (amount, allow_overdraw, should_succeed) in [
        (0, false, true),
        (100, false, true),
        (101, false, false),
        (40, true, true),
        (101, true, true),
    ] {
        let call = Call::Transfer(1, 1, amount, allow_overdraw);
        check_call(&bank, call, Ok(Answer::Was(should_succeed)), &balances)?;
    }

    ctx.step(2);
    let (accounts, rounds) = by_clock((8, 100), (3, 16));
    let recorded = RecordedBank::new(ctx, accounts, 1000)?;
    let round_pairs = || account_pairs(accounts).chain((0..accounts).map(|id| (id, id)));
    run_jobs(
        1,
        (0..rounds).flat_map(|_| round_pairs()).map(|(from, to)| {
            let recorded = recorded.clone();
            (thread_name(from, to), move || {
                recorded.perform_and_record(Call::Transfer(from, to, 3, false)).map(drop)
            })
        }),
    )?;
    ctx.step(3);
    recorded.check_balances()
}
