//! Tests concurrent deposits, withdrawals and transfers while new accounts are being created.

use bank_api::{AccountId, Answer, BankError, Call};
use labkit::{Context, Failure, Test};
use labrt::rand::rng;
use rand::RngExt;

use super::DEFAULT_TEST;
use super::checks::CallExt;
use super::races::run_race_test;
use super::recorded_bank::RecordedBank;
use super::scale::{by_clock, run_jobs};

pub(super) const HIDDEN_BONUS: Test = Test {
    id: "hidden-bonus",
    course_name: "TestHiddenBonus",
    description: "All operations stay correct while other threads create accounts",
    steps: &[
        "1. Deposit, withdraw, transfer and create new accounts, all concurrently",
        "2. Check that each balance matches the operations that succeeded",
        "3. Check that every new account exists and has a balance of 0",
        "4. Create one of the new accounts again, and expect an error",
    ],
    time_limit_s: 8.0,
    run: |ctx| run_race_test(ctx, run_hidden_bonus),
    ..DEFAULT_TEST
};

/// The size of the workload in the bonus test.
#[derive(Clone, Copy)]
struct Workload {
    /// Number of initial accounts. Each later group of new accounts has the same size.
    accounts: AccountId,
    /// Number of rounds. Each round performs one operation on each initial account.
    rounds: AccountId,
    /// The first round that creates accounts. In each such round, the first new account gets the
    /// round number as its ID.
    first_creation: AccountId,
    /// Number of rounds from one group of new accounts to the next.
    creation_interval: AccountId,
}

/// The workload on the real clock. It is a tenth of the course tester's workload, because each
/// operation needs a round trip to another process.
const REAL_WORKLOAD: Workload =
    Workload { accounts: 40, rounds: 800, first_creation: 140, creation_interval: 100 };
/// The smaller workload that is used on the simulated clock.
const SIM_WORKLOAD: Workload =
    Workload { accounts: 4, rounds: 60, first_creation: 14, creation_interval: 10 };

fn run_hidden_bonus(ctx: &Context) -> Result<(), Failure> {
    let workload = by_clock(REAL_WORKLOAD, SIM_WORKLOAD);
    let recorded = RecordedBank::new(ctx, workload.accounts, 0)?;
    ctx.step(1);
    let operations =
        (0..workload.rounds).flat_map(|round| workload.operations(round)).map(|call| {
            let recorded = recorded.clone();
            ("customer", move || recorded.perform_and_record(call).map(drop))
        });
    run_jobs(by_clock(workload.accounts as usize, 1), operations)?;
    ctx.step(2);
    recorded.check_balances()?;

    ctx.step(3);
    let new_ids: Vec<AccountId> =
        (0..workload.rounds).flat_map(|round| workload.new_accounts(round)).collect();
    new_ids
        .iter()
        .try_for_each(|id| Call::Balance(*id).expect_result(recorded.bank(), Ok(Answer::Is(0))))?;
    ctx.step(4);
    let expect_duplicate = |id: &AccountId| {
        Call::Create(*id).expect_result(recorded.bank(), Err(BankError::DuplicateAccount(*id)))
    };
    new_ids.first().into_iter().try_for_each(expect_duplicate)
}

impl Workload {
    /// Returns the IDs of the accounts that are created in `round`.
    fn new_accounts(self, round: AccountId) -> std::ops::Range<AccountId> {
        let is_creation = round >= self.first_creation
            && (round - self.first_creation).is_multiple_of(self.creation_interval);
        if is_creation { round..round + self.accounts } else { 0..0 }
    }

    /// Returns the calls of `round`: any account creations, then one random operation on each
    /// initial account.
    fn operations(self, round: AccountId) -> Vec<Call> {
        let creations = self.new_accounts(round).map(Call::Create);
        let random_calls = (0..self.accounts).map(|id| match rng().random_range(0..3) {
            0 => Call::Withdraw(id, 10),
            1 => Call::Deposit(id, 10),
            // The offset is at least 1, so the transfer goes to a different account.
            _ => {
                let to = (id + rng().random_range(1..self.accounts)) % self.accounts;
                Call::Transfer(id, to, 10, false)
            }
        });
        creations.chain(random_calls).collect()
    }
}
