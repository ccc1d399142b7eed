//! Many operations at once on each account.

use bank_api::{AccountId, Amount, Answer, Call};
use labkit::expect::{check, equal};
use labkit::threads::run_concurrently;
use labkit::{Context, Failure, Test};
use labrt::rand::rng;
use rand::RngExt;

use super::DEFAULT;
use super::races::racing;
use super::recorded::RecordedBank;
use super::scale::{all_at_once, by_clock};

pub(super) const MANY: Test = Test {
    id: "many-deposits-and-withdraws",
    course_name: "TestManyDepositsAndWithdraws",
    description: "However deposits and withdrawals overlap, each balance is the sum of those that \
                  succeeded, and never negative",
    steps: &[
        "1. Deposit to each account and withdraw from it, again and again, all at once",
        "2. Compare the balances with the ledger",
    ],
    time_limit_s: 10.0,
    run: |ctx| racing(ctx, many),
    ..DEFAULT
};

fn many(ctx: &Context) -> Result<(), Failure> {
    let (accounts, rounds) = by_clock((100, 500), (4, 50));
    let recorded = RecordedBank::new(ctx, accounts, 0)?;
    ctx.step(1);
    let operations = (0..rounds).flat_map(|_| 0..accounts).map(|id| {
        let (recorded, what) = (recorded.clone(), Operation::draw());
        ("customer", move || what.make(&recorded, id))
    });
    all_at_once(by_clock(accounts as usize, 1), operations)?;
    ctx.step(2);
    recorded.settle()
}

/// The operation of a thread on its account.
#[derive(Clone, Copy)]
enum Operation {
    /// Deposits 100.
    Deposit,
    /// Withdraws half of what it finds.
    WithdrawHalf,
    /// Withdraws twice what it finds, which is an overdraft unless others deposit meanwhile.
    WithdrawTwice,
}

impl Operation {
    /// Half of them are deposits, and a fifth of the others overdrafts.
    fn draw() -> Self {
        match rng().random_range(0..10) {
            0..5 => Self::Deposit,
            5..9 => Self::WithdrawHalf,
            _ => Self::WithdrawTwice,
        }
    }

    fn make(self, recorded: &RecordedBank, id: AccountId) -> Result<(), Failure> {
        let call = match self {
            Self::Deposit => Call::Deposit(id, 100),
            Self::WithdrawHalf => Call::Withdraw(id, found(recorded, id)? / 2),
            Self::WithdrawTwice => Call::Withdraw(id, found(recorded, id)? * 2),
        };
        recorded.make(call).map(drop)
    }
}

/// The balance, which no withdrawal brings below 0.
fn found(recorded: &RecordedBank, id: AccountId) -> Result<Amount, Failure> {
    let balance = recorded.balance(id)?;
    check(balance >= 0, || {
        format!("account {id}: expected withdrawals to leave at least 0 in it, saw {balance}")
    })?;
    Ok(balance)
}

pub(super) const AND_COMPARE: Test = Test {
    id: "deposit-and-compare",
    course_name: "TestDepositAndCompare",
    description: "A deposit and its comparison are one step: of many at once, exactly those that \
                  leave less than the threshold report it",
    steps: &[
        "1. Deposit to each account and compare, one thread each",
        "2. Count the answers",
        "3. Compare the balances with the ledger",
    ],
    time_limit_s: 8.0,
    run: |ctx| racing(ctx, and_compare),
    ..DEFAULT
};

/// The amount of each deposit.
const DEPOSIT: Amount = 100;

fn and_compare(ctx: &Context) -> Result<(), Failure> {
    let (accounts, deposits) = by_clock((10, 100), (16, 40));
    let recorded = RecordedBank::new(ctx, accounts, 0)?;
    ctx.step(1);
    // Somewhere between a fifth and four fifths of what comes together.
    let fifth = DEPOSIT * deposits / 5;
    let thresholds: Vec<Amount> =
        (0..accounts).map(|_| rng().random_range(fifth..4 * fifth)).collect();
    let one_each = |(id, threshold): (AccountId, &Amount)| {
        let (recorded, call) = (recorded.clone(), Call::DepositAndCompare(id, DEPOSIT, *threshold));
        ("depositor", move || Ok((id, recorded.make(call)?)))
    };
    let each = (0..).zip(&thresholds).flat_map(|account| (0..deposits).map(move |_| account));
    let answers = run_concurrently(each.map(one_each));
    let answers = answers.into_iter().collect::<Result<Vec<_>, Failure>>()?;

    ctx.step(2);
    for (id, threshold) in (0..).zip(&thresholds) {
        let below: Amount =
            answers.iter().map(|answer| Amount::from(*answer == (id, Answer::Was(false)))).sum();
        let what = format!(
            "account {id}: how many of {deposits} deposits of {DEPOSIT} reported a balance below \
             {threshold}"
        );
        equal(&what, below, (threshold - 1) / DEPOSIT)?;
    }
    ctx.step(3);
    recorded.settle()
}
