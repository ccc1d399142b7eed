//! Transfers from an account to itself.

use bank_api::{Answer, Call};
use labkit::{Context, Failure, Test};

use super::DEFAULT;
use super::balances::{bank_with, leaves};
use super::races::racing;
use super::recorded::RecordedBank;
use super::scale::{all_at_once, by_clock};
use super::transfers::{name, pairs};

pub(super) const SELF_TRANSFER: Test = Test {
    id: "self-transfer",
    course_name: "TestSelfTransfer",
    description: "A transfer from an account to itself changes nothing and never blocks, even \
                  beside other transfers",
    steps: &[
        "1. Transfer from an account to itself",
        "2. Do the same while transfers run between all pairs, one thread each",
        "3. Compare the balances with the ledger",
    ],
    run: |ctx| racing(ctx, self_transfer),
    ..DEFAULT
};

fn self_transfer(ctx: &Context) -> Result<(), Failure> {
    ctx.step(1);
    let balances = [(1, 100), (2, 7)];
    let bank = bank_with(ctx, &balances)?;
    for (amount, allow_overdraw, done) in [
        (0, false, true),
        (100, false, true),
        (101, false, false),
        (40, true, true),
        (101, true, true),
    ] {
        let call = Call::Transfer(1, 1, amount, allow_overdraw);
        leaves(&bank, call, Ok(Answer::Was(done)), &balances)?;
    }

    ctx.step(2);
    let (accounts, times) = by_clock((8, 100), (3, 16));
    let recorded = RecordedBank::new(ctx, accounts, 1000)?;
    let each_round = || pairs(accounts).chain((0..accounts).map(|id| (id, id)));
    all_at_once(
        1,
        (0..times).flat_map(|_| each_round()).map(|(from, to)| {
            let recorded = recorded.clone();
            (name(from, to), move || recorded.make(Call::Transfer(from, to, 3, false)).map(drop))
        }),
    )?;
    ctx.step(3);
    recorded.settle()
}
