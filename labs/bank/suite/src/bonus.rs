//! Everything at once while accounts are added.

use bank_api::{AccountId, Answer, BankError, Call};
use labkit::{Context, Failure, Test};
use labrt::rand::rng;
use rand::RngExt;

use super::DEFAULT;
use super::call::Expect;
use super::races::racing;
use super::recorded::RecordedBank;
use super::scale::{all_at_once, by_clock};

pub(super) const HIDDEN: Test = Test {
    id: "hidden-bonus",
    course_name: "TestHiddenBonus",
    description: "All operations stay correct while threads add accounts",
    steps: &[
        "1. Deposit, withdraw and transfer, and create accounts meanwhile, all at once",
        "2. Compare the balances with the ledger",
        "3. Expect every new account to be there, and empty",
        "4. Create one of them again, which is an error",
    ],
    time_limit_s: 8.0,
    run: |ctx| racing(ctx, hidden),
    ..DEFAULT
};

/// How much is done.
#[derive(Clone, Copy)]
struct Size {
    /// Accounts at the beginning, and those that are added at a time.
    accounts: AccountId,
    /// How often something is done to each of the first accounts.
    rounds: AccountId,
    /// The first round in which accounts are added. They are numbered from the round on.
    first: AccountId,
    /// Rounds from one addition to the next.
    every: AccountId,
}

/// A tenth of what the course's tester does: each operation goes to another process and back.
const REAL: Size = Size { accounts: 40, rounds: 800, first: 140, every: 100 };
/// A smaller one, for the simulated clock.
const SMALL: Size = Size { accounts: 4, rounds: 60, first: 14, every: 10 };

fn hidden(ctx: &Context) -> Result<(), Failure> {
    let size = by_clock(REAL, SMALL);
    let recorded = RecordedBank::new(ctx, size.accounts, 0)?;
    ctx.step(1);
    let operations = (0..size.rounds).flat_map(|round| size.operations(round)).map(|call| {
        let recorded = recorded.clone();
        ("customer", move || recorded.make(call).map(drop))
    });
    all_at_once(by_clock(size.accounts as usize, 1), operations)?;
    ctx.step(2);
    recorded.settle()?;

    ctx.step(3);
    let new: Vec<AccountId> = (0..size.rounds).flat_map(|round| size.added(round)).collect();
    new.iter().try_for_each(|id| Call::Balance(*id).answers(recorded.bank(), Ok(Answer::Is(0))))?;
    ctx.step(4);
    let duplicate = |id: &AccountId| {
        Call::Create(*id).answers(recorded.bank(), Err(BankError::DuplicateAccount(*id)))
    };
    new.first().into_iter().try_for_each(duplicate)
}

impl Size {
    /// The accounts that are added in a round.
    fn added(self, round: AccountId) -> std::ops::Range<AccountId> {
        let adds = round >= self.first && (round - self.first).is_multiple_of(self.every);
        if adds { round..round + self.accounts } else { 0..0 }
    }

    /// The operations of a round.
    fn operations(self, round: AccountId) -> Vec<Call> {
        let creations = self.added(round).map(Call::Create);
        let others = (0..self.accounts).map(|id| match rng().random_range(0..3) {
            0 => Call::Withdraw(id, 10),
            1 => Call::Deposit(id, 10),
            // To another account: an offset that is not 0.
            _ => {
                let to = (id + rng().random_range(1..self.accounts)) % self.accounts;
                Call::Transfer(id, to, 10, false)
            }
        });
        creations.chain(others).collect()
    }
}
