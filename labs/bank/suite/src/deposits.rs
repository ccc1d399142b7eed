//! Tests many concurrent deposits and withdrawals on each account.

use bank_api::{AccountId, Amount, Answer, Call};
use labapi::call_log::blame_last_calls;
use labkit::expect::{check, equal};
use labkit::threads::run_concurrently;
use labkit::{Context, Failure, Test};
use labrt::rand::rng;
use protocol::hint::Part;
use rand::RngExt;

use super::DEFAULT_TEST;
use super::races::run_race_test;
use super::recorded_bank::RecordedBank;
use super::scale::{by_clock, run_jobs};

pub(super) const MANY_DEPOSITS: Test = Test {
    id: "many-deposits-and-withdraws",
    course_name: "TestManyDepositsAndWithdraws",
    description: "After concurrent deposits and withdrawals, each balance matches the successful \
                  operations and is not negative",
    steps: &[
        "1. Run many concurrent deposits and withdrawals on each account",
        "2. Check that each balance matches the operations that succeeded",
    ],
    time_limit_s: 10.0,
    run: |ctx| run_race_test(ctx, run_many_deposits),
    ..DEFAULT_TEST
};

fn run_many_deposits(ctx: &Context) -> Result<(), Failure> {
    let (accounts, rounds) = by_clock((100, 500), (4, 50));
    let recorded = RecordedBank::new(ctx, accounts, 0)?;
    ctx.step(1);
    let operations = (0..rounds).flat_map(|_| 0..accounts).map(|id| {
        let (recorded, operation) = (recorded.clone(), Operation::random());
        ("customer", move || operation.perform(&recorded, id))
    });
    run_jobs(by_clock(accounts as usize, 1), operations)?;
    ctx.step(2);
    recorded.check_balances()
}

/// The operation that a test thread performs on its account.
#[derive(Clone, Copy)]
enum Operation {
    /// Deposits 100 into the account.
    Deposit,
    /// Reads the balance, and withdraws half of it.
    WithdrawHalf,
    /// Reads the balance, and tries to withdraw twice that amount. The bank usually has to refuse,
    /// unless other threads deposit in between.
    WithdrawTwice,
}

impl Operation {
    /// Returns a random operation: 50% `Deposit`, 40% `WithdrawHalf` and 10% `WithdrawTwice`.
    fn random() -> Self {
        match rng().random_range(0..10) {
            0..5 => Self::Deposit,
            5..9 => Self::WithdrawHalf,
            _ => Self::WithdrawTwice,
        }
    }

    fn perform(self, recorded: &RecordedBank, id: AccountId) -> Result<(), Failure> {
        let call = match self {
            Self::Deposit => Call::Deposit(id, 100),
            Self::WithdrawHalf => Call::Withdraw(id, checked_balance(recorded, id)? / 2),
            Self::WithdrawTwice => Call::Withdraw(id, checked_balance(recorded, id)? * 2),
        };
        recorded.perform_and_record(call).map(drop)
    }
}

/// Returns the balance of account `id`. Fails if the balance is negative, because withdrawals must
/// not overdraw.
fn checked_balance(recorded: &RecordedBank, id: AccountId) -> Result<Amount, Failure> {
    let balance = recorded.balance(id)?;
    check(balance >= 0, || {
        blame_last_calls(1);
        recorded.bank().focus_log_on(id);
        format!(
            "account {id} has the negative balance {balance}, but a withdrawal must never overdraw \
             an account. Check the balance and subtract the amount under one lock"
        )
    })?;
    Ok(balance)
}

pub(super) const DEPOSIT_AND_COMPARE: Test = Test {
    id: "deposit-and-compare",
    course_name: "TestDepositAndCompare",
    description: "`deposit_and_compare` is atomic: each concurrent call compares the balance right \
                  after its own deposit",
    steps: &[
        "1. Call `deposit_and_compare` many times on each account, each call in its own thread",
        "2. Check how many calls returned `false` for each account",
        "3. Check that each balance matches the operations that succeeded",
    ],
    time_limit_s: 8.0,
    run: |ctx| run_race_test(ctx, run_deposit_and_compare),
    ..DEFAULT_TEST
};

/// The amount of each deposit in the deposit-and-compare test.
const DEPOSIT_AMOUNT: Amount = 100;

/// The hint for a failure in which too many or too few calls report that the balance has reached
/// the threshold.
const COMPARISON_ADVICE: &str = "`deposit_and_compare`, which must add and compare under one lock \
    and test for `balance >= threshold`";

fn run_deposit_and_compare(ctx: &Context) -> Result<(), Failure> {
    let (accounts, deposits) = by_clock((10, 100), (16, 40));
    let recorded = RecordedBank::new(ctx, accounts, 0)?;
    ctx.step(1);
    // Each threshold is between one fifth and four fifths of the account's final balance.
    let fifth = DEPOSIT_AMOUNT * deposits / 5;
    let thresholds: Vec<Amount> =
        (0..accounts).map(|_| rng().random_range(fifth..4 * fifth)).collect();
    let make_job = |(id, threshold): (AccountId, &Amount)| {
        let (recorded, call) =
            (recorded.clone(), Call::DepositAndCompare(id, DEPOSIT_AMOUNT, *threshold));
        ("depositor", move || Ok((id, recorded.perform_and_record(call)?)))
    };
    let deposit_targets =
        (0..).zip(&thresholds).flat_map(|account| (0..deposits).map(move |_| account));
    let answers = run_concurrently(deposit_targets.map(make_job));
    let answers = answers.into_iter().collect::<Result<Vec<_>, Failure>>()?;

    ctx.step(2);
    for (id, threshold) in (0..).zip(&thresholds) {
        let below_count: Amount =
            answers.iter().map(|answer| Amount::from(*answer == (id, Answer::Was(false)))).sum();
        let label = format!(
            "number of `deposit_and_compare` calls on account {id} that returned `false` \
             ({deposits} deposits of {DEPOSIT_AMOUNT} each, threshold {threshold})"
        );
        equal(&label, below_count, (threshold - 1) / DEPOSIT_AMOUNT).map_err(|failure| {
            recorded.bank().focus_log_on(id);
            failure.with_hint(Part::Locking.advise(COMPARISON_ADVICE))
        })?;
    }
    ctx.step(3);
    recorded.check_balances()
}
