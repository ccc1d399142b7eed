//! Tests for valid and invalid amounts, overdrafts, and integer overflow.

use bank_api::BankError::{NegativeAmount, Overflow};
use bank_api::{Amount, Answer, Call};
use labkit::{Context, Failure, Test};

use super::DEFAULT_TEST;
use super::balances::{check_call, create_bank};

pub(super) const AMOUNTS: Test = Test {
    id: "amounts",
    course_name: "TestAmounts",
    description: "An amount of 0 is valid, even for an empty account. A negative amount returns an \
                  error and changes nothing",
    steps: &[
        "1. Deposit, withdraw and transfer an amount of 0",
        "2. Try to deposit, withdraw and transfer negative amounts",
    ],
    run: run_amounts,
    ..DEFAULT_TEST
};

fn run_amounts(ctx: &Context) -> Result<(), Failure> {
    let zero_balances = [(1, 0), (2, 0)];
    let bank = create_bank(ctx, &zero_balances)?;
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
        check_call(&bank, call, Ok(answer), &zero_balances)?;
    }

    let funded_balances = [(1, 1000), (2, 1000)];
    let bank = create_bank(ctx, &funded_balances)?;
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
            check_call(&bank, call, Err(NegativeAmount(amount)), &funded_balances)?;
        }
    }
    Ok(())
}

/// One test case: a call, its expected answer, and the expected balances of accounts 1 and 2 after
/// the call.
type CallCase = (Call, Answer, [Amount; 2]);

/// Creates a bank in which accounts 1 and 2 have the balances `initial`, and checks `cases` in
/// order.
fn check_cases(ctx: &Context, initial: [Amount; 2], cases: &[CallCase]) -> Result<(), Failure> {
    let bank = create_bank(ctx, &[(1, initial[0]), (2, initial[1])])?;
    cases.iter().try_for_each(|(call, answer, [first, second])| {
        check_call(&bank, *call, Ok(*answer), &[(1, *first), (2, *second)])
    })
}

pub(super) const OVERDRAW: Test = Test {
    id: "overdraw",
    course_name: "TestOverdraw",
    description: "An account can be overdrawn only by a transfer with `allow_overdraw` set",
    steps: &[
        "1. Try to withdraw and transfer more than the account's balance",
        "2. Take exactly the whole balance out of the account",
        "3. Transfer more than the account's balance, with `allow_overdraw` set",
    ],
    run: run_overdraw,
    ..DEFAULT_TEST
};

fn run_overdraw(ctx: &Context) -> Result<(), Failure> {
    use Answer::{Done, Was};
    ctx.step(1);
    let above_balance = [
        (Call::Withdraw(1, 101), Was(false), [100, 0]),
        (Call::Withdraw(2, 1), Was(false), [100, 0]),
        (Call::Transfer(1, 2, 101, false), Was(false), [100, 0]),
        (Call::Transfer(2, 1, 1, false), Was(false), [100, 0]),
    ];
    check_cases(ctx, [100, 0], &above_balance)?;

    ctx.step(2);
    let exact_balance = [
        (Call::Transfer(1, 2, 100, false), Was(true), [0, 100]),
        (Call::Transfer(2, 1, 100, true), Was(true), [100, 0]),
        (Call::Withdraw(1, 100), Was(true), [0, 0]),
    ];
    check_cases(ctx, [100, 0], &exact_balance)?;

    ctx.step(3);
    let with_overdraft = [
        (Call::Transfer(1, 2, 150, true), Was(true), [-50, 150]),
        (Call::Withdraw(1, 1), Was(false), [-50, 150]),
        (Call::Transfer(1, 2, 1, false), Was(false), [-50, 150]),
        (Call::Transfer(1, 2, 1, true), Was(true), [-51, 151]),
        (Call::DepositAndCompare(1, 50, 0), Was(false), [-1, 151]),
        (Call::Deposit(1, 2), Done, [1, 151]),
        (Call::Withdraw(1, 1), Was(true), [0, 151]),
    ];
    check_cases(ctx, [100, 0], &with_overdraft)
}

pub(super) const OVERFLOW: Test = Test {
    id: "overflow",
    course_name: "TestOverflow",
    description: "An overflow returns an error with the account's ID and changes nothing. \
                  Comparisons work for extreme amounts",
    steps: &[
        "1. Try to add money to an account so that its balance would overflow",
        "2. Try to overdraw an account below the minimum balance, `Amount::MIN`",
        "3. Call operations that compare a balance with `Amount::MAX` or `Amount::MIN`",
    ],
    run: run_overflow,
    ..DEFAULT_TEST
};

const MAX: Amount = Amount::MAX;
const MIN: Amount = Amount::MIN;

fn run_overflow(ctx: &Context) -> Result<(), Failure> {
    use Answer::Was;
    ctx.step(1);
    let balances = [(1, 100), (2, MAX)];
    let bank = create_bank(ctx, &balances)?;
    for call in [
        Call::Deposit(2, 1),
        Call::Deposit(2, MAX),
        Call::DepositAndCompare(2, 1, 0),
        Call::Transfer(1, 2, 1, false),
        Call::Transfer(1, 2, 100, true),
    ] {
        check_call(&bank, call, Err(Overflow(2)), &balances)?;
    }

    ctx.step(2);
    let bank = create_bank(ctx, &[(1, 0), (2, 0), (3, 0)])?;
    let underflow_cases = [
        (Call::Transfer(1, 2, MAX, true), Ok(Was(true)), [-MAX, MAX, 0]),
        (Call::Transfer(1, 3, 2, true), Err(Overflow(1)), [-MAX, MAX, 0]),
        (Call::Transfer(1, 3, 1, true), Ok(Was(true)), [MIN, MAX, 1]),
        (Call::Transfer(1, 3, 1, true), Err(Overflow(1)), [MIN, MAX, 1]),
    ];
    for (call, answer, [first, second, third]) in underflow_cases {
        check_call(&bank, call, answer, &[(1, first), (2, second), (3, third)])?;
    }

    ctx.step(3);
    // Most of these cases overflow if a solution compares two amounts by subtracting them.
    for (call, answer) in [
        (Call::Withdraw(1, MAX), Was(false)),
        (Call::Transfer(1, 3, MAX, false), Was(false)),
        (Call::DepositAndCompare(1, 0, MAX), Was(false)),
        (Call::DepositAndCompare(1, 0, MIN), Was(true)),
        (Call::DepositAndCompare(2, 0, MIN), Was(true)),
        (Call::DepositAndCompare(2, 0, MAX), Was(true)),
    ] {
        check_call(&bank, call, Ok(answer), &[(1, MIN), (2, MAX), (3, 1)])?;
    }
    Ok(())
}
