//! Which amounts are valid, overdrafts, and the edges of the range.

use bank_api::BankError::{NegativeAmount, Overflow};
use bank_api::{Amount, Answer, Call};
use labkit::{Context, Failure, Test};

use super::DEFAULT;
use super::balances::{bank_with, leaves};

pub(super) const AMOUNTS: Test = Test {
    id: "amounts",
    course_name: "TestAmounts",
    description: "0 is a valid amount, even for an empty account; a negative amount is an error \
                  and changes nothing",
    steps: &["1. Move 0, in every operation", "2. Move a negative amount, in every operation"],
    run: amounts,
    ..DEFAULT
};

fn amounts(ctx: &Context) -> Result<(), Failure> {
    let empty = [(1, 0), (2, 0)];
    let bank = bank_with(ctx, &empty)?;
    ctx.step(1);
    for (call, answer) in [
        (Call::Deposit(1, 0), Answer::Done),
        (Call::Withdraw(1, 0), Answer::Was(true)),
        (Call::Transfer(1, 2, 0, false), Answer::Was(true)),
        (Call::Transfer(1, 2, 0, true), Answer::Was(true)),
        (Call::Transfer(1, 1, 0, false), Answer::Was(true)),
        (Call::DepositAndCompare(1, 0, 0), Answer::Was(true)),
        (Call::DepositAndCompare(1, 0, 1), Answer::Was(false)),
    ] {
        leaves(&bank, call, Ok(answer), &empty)?;
    }

    let full = [(1, 1000), (2, 1000)];
    let bank = bank_with(ctx, &full)?;
    ctx.step(2);
    for amount in [-1, -500, Amount::MIN] {
        for call in [
            Call::Deposit(1, amount),
            Call::Withdraw(1, amount),
            Call::Transfer(1, 2, amount, false),
            Call::Transfer(1, 2, amount, true),
            Call::Transfer(1, 1, amount, false),
            Call::DepositAndCompare(1, amount, 0),
        ] {
            leaves(&bank, call, Err(NegativeAmount(amount)), &full)?;
        }
    }
    Ok(())
}

/// A call, its answer, and the balances of the two accounts after it.
type Row = (Call, Answer, [Amount; 2]);

/// Makes the calls one after the other; accounts 1 and 2 begin with `before`.
fn rows(ctx: &Context, before: [Amount; 2], rows: &[Row]) -> Result<(), Failure> {
    let bank = bank_with(ctx, &[(1, before[0]), (2, before[1])])?;
    rows.iter().try_for_each(|(call, answer, [first, second])| {
        leaves(&bank, *call, Ok(*answer), &[(1, *first), (2, *second)])
    })
}

pub(super) const OVERDRAW: Test = Test {
    id: "overdraw",
    course_name: "TestOverdraw",
    description: "Only a transfer that may overdraw takes more than the account holds",
    steps: &[
        "1. Take more than the account holds",
        "2. Take exactly what it holds",
        "3. Transfer more than it holds, with overdrafts allowed",
    ],
    run: overdraw,
    ..DEFAULT
};

fn overdraw(ctx: &Context) -> Result<(), Failure> {
    use Answer::{Done, Was};
    ctx.step(1);
    let more = [
        (Call::Withdraw(1, 101), Was(false), [100, 0]),
        (Call::Withdraw(2, 1), Was(false), [100, 0]),
        (Call::Transfer(1, 2, 101, false), Was(false), [100, 0]),
        (Call::Transfer(2, 1, 1, false), Was(false), [100, 0]),
    ];
    rows(ctx, [100, 0], &more)?;

    ctx.step(2);
    let just_that = [
        (Call::Transfer(1, 2, 100, false), Was(true), [0, 100]),
        (Call::Transfer(2, 1, 100, true), Was(true), [100, 0]),
        (Call::Withdraw(1, 100), Was(true), [0, 0]),
    ];
    rows(ctx, [100, 0], &just_that)?;

    ctx.step(3);
    let below = [
        (Call::Transfer(1, 2, 150, true), Was(true), [-50, 150]),
        (Call::Withdraw(1, 1), Was(false), [-50, 150]),
        (Call::Transfer(1, 2, 1, false), Was(false), [-50, 150]),
        (Call::Transfer(1, 2, 1, true), Was(true), [-51, 151]),
        (Call::DepositAndCompare(1, 50, 0), Was(false), [-1, 151]),
        (Call::Deposit(1, 2), Done, [1, 151]),
        (Call::Withdraw(1, 1), Was(true), [0, 151]),
    ];
    rows(ctx, [100, 0], &below)
}

pub(super) const OVERFLOW: Test = Test {
    id: "overflow",
    course_name: "TestOverflow",
    description: "A balance that would overflow is an error that names the account and changes \
                  nothing; comparisons are correct over the whole range",
    steps: &[
        "1. Add to a full account",
        "2. Overdraw an account below the smallest balance",
        "3. Compare with the largest and the smallest amount",
    ],
    run: overflow,
    ..DEFAULT
};

const MAX: Amount = Amount::MAX;
const MIN: Amount = Amount::MIN;

fn overflow(ctx: &Context) -> Result<(), Failure> {
    use Answer::Was;
    ctx.step(1);
    let full = [(1, 100), (2, MAX)];
    let bank = bank_with(ctx, &full)?;
    for call in [
        Call::Deposit(2, 1),
        Call::Deposit(2, MAX),
        Call::DepositAndCompare(2, 1, 0),
        Call::Transfer(1, 2, 1, false),
        Call::Transfer(1, 2, 100, true),
    ] {
        leaves(&bank, call, Err(Overflow(2)), &full)?;
    }

    ctx.step(2);
    let bank = bank_with(ctx, &[(1, 0), (2, 0), (3, 0)])?;
    let down_to_the_edge = [
        (Call::Transfer(1, 2, MAX, true), Ok(Was(true)), [-MAX, MAX, 0]),
        (Call::Transfer(1, 3, 2, true), Err(Overflow(1)), [-MAX, MAX, 0]),
        (Call::Transfer(1, 3, 1, true), Ok(Was(true)), [MIN, MAX, 1]),
        (Call::Transfer(1, 3, 1, true), Err(Overflow(1)), [MIN, MAX, 1]),
    ];
    for (call, answer, [first, second, third]) in down_to_the_edge {
        leaves(&bank, call, answer, &[(1, first), (2, second), (3, third)])?;
    }

    ctx.step(3);
    // Who subtracts to compare leaves the range.
    for (call, answer) in [
        (Call::Withdraw(1, MAX), Was(false)),
        (Call::Transfer(1, 3, MAX, false), Was(false)),
        (Call::DepositAndCompare(1, 0, MAX), Was(false)),
        (Call::DepositAndCompare(1, 0, MIN), Was(true)),
        (Call::DepositAndCompare(2, 0, MIN), Was(true)),
        (Call::DepositAndCompare(2, 0, MAX), Was(true)),
    ] {
        leaves(&bank, call, Ok(answer), &[(1, MIN), (2, MAX), (3, 1)])?;
    }
    Ok(())
}
