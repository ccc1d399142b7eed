//! A transfer that stands still at any of its steps.
//!
//! On the simulated clock a thread can be paused at each point of choice: at every lock that it
//! takes or lets go of, in particular. So one transfer is paused at its first point, another at its
//! second, and so on, until one ends before it comes so far; and at each pause others look at both
//! accounts.

use bank_api::{AccountId, Amount, Answer, BankError, Call};
use labkit::threads::join;
use labkit::{Context, Failure, Test};
use labrt::thread::{self, Builder, JoinHandle};
use labrt::time::Duration;

use super::DEFAULT;
use super::balances::{bank_with, holds};
use super::call::{Expect, same};
use super::conserved::{CheckCount, IS_PAID, PAYS, not_conserved};
use super::races::racing;
use super::scale::by_clock;
use crate::proxy::Bank;

pub(super) const PAUSED: Test = Test {
    id: "paused-transfer",
    course_name: "TestPausedTransfer",
    description: "Wherever a transfer is paused, other threads see all of it, see none of it, or \
                  wait for it",
    steps: &[
        "1. Pause a transfer at each of its steps in turn, look at both accounts, and let it go on",
        "2. Expect a transfer that was never paused to succeed",
    ],
    time_limit_s: 120.0,
    run: |ctx| racing(ctx, paused),
    ..DEFAULT
};

/// The balances before and after the transfer.
const BEFORE: [(AccountId, Amount); 2] = [(PAYS, 100), (IS_PAID, 0)];
const AFTER: [(AccountId, Amount); 2] = [(PAYS, 60), (IS_PAID, 40)];
const TRANSFER: Call = Call::Transfer(PAYS, IS_PAID, 40, false);

/// Far longer than any call takes that does not wait for another thread.
const A_WHILE: Duration = Duration::from_millis(100);
/// More points of choice than a transfer should have.
const MOST_POINTS: u64 = 1000;

fn paused(ctx: &Context) -> Result<(), Failure> {
    let looks = CheckCount::told_by(
        ctx,
        by_clock(
            "threads can be paused only on the simulated clock",
            "the bank's threads cannot be paused",
        ),
    );
    for point in 0..MOST_POINTS {
        ctx.step(1);
        let transfer = Transfer::start(ctx, point)?;
        let Some(at) = transfer.bank.0.paused_at() else {
            ctx.step(2);
            transfer.goes_on()?;
            let can_be_paused = by_clock(false, true);
            return if can_be_paused && point == 0 { Err(never_looks_up(ctx)) } else { Ok(()) };
        };
        let waiting = transfer.look(&at, &looks)?;
        transfer.goes_on()?;
        // Nobody waits any more; one who did would end the run as a deadlock.
        for reader in waiting {
            join(reader)?;
        }
    }
    ctx.warn(format!(
        "a transfer has more than {MOST_POINTS} points of choice; it was paused only at the first \
         {MOST_POINTS}"
    ));
    Ok(())
}

/// The failure of a bank whose transfers run from end to end without a point at which another
/// thread could come between. On the simulated clock none ever does, so a race would stay unseen.
fn never_looks_up(ctx: &Context) -> Failure {
    ctx.failure(format!(
        "expected {TRANSFER} to take a lock of labrt, or to use its channels or atomics; it does \
         neither, so no other thread can come between its steps, and nobody can say whether it is \
         right. Use labrt::sync instead of std::sync"
    ))
}

/// A thread that reads a balance.
type Reader = JoinHandle<Result<Amount, Failure>>;

/// A transfer that is on its way.
struct Transfer {
    bank: Bank,
    thread: JoinHandle<Result<Answer, BankError>>,
}

impl Transfer {
    /// Starts a transfer, in a bank of its own, and waits until it is paused or has ended.
    fn start(ctx: &Context, point: u64) -> Result<Self, Failure> {
        let bank = bank_with(ctx, &BEFORE)?;
        bank.0.pause_at(point);
        let same = bank.clone();
        let thread = Builder::new().name("transfer").spawn(move || same.perform(TRANSFER));
        while bank.0.paused_at().is_none() && !thread.is_finished() {
            thread::sleep(Duration::from_millis(1));
        }
        Ok(Self { bank, thread })
    }

    /// Looks at both accounts while the transfer is paused at `at`. Who has to wait for it sees
    /// nothing, and that is right; who does not sees the balances from before or those from after.
    /// Those who wait are returned.
    fn look(&self, at: &str, looks: &CheckCount) -> Result<Vec<Reader>, Failure> {
        let readers = [PAYS, IS_PAID].map(|id| {
            let bank = self.bank.clone();
            Builder::new()
                .name("observer")
                .spawn(move || bank.balance(id).map_err(|error| Call::Balance(id).failed(error)))
        });
        thread::sleep(A_WHILE);
        let (mut seen, mut waiting) = (Vec::new(), Vec::new());
        for (reader, id) in readers.into_iter().zip([PAYS, IS_PAID]) {
            if reader.is_finished() {
                seen.push((id, join(reader)?));
            } else {
                waiting.push(reader);
            }
        }
        if waiting.is_empty() {
            looks.count();
        }
        let is_of = |whole: [(AccountId, Amount); 2]| seen.iter().all(|one| whole.contains(one));
        if is_of(BEFORE) || is_of(AFTER) {
            return Ok(waiting);
        }
        let seen: Vec<_> =
            seen.iter().map(|(id, held)| format!("{held} in account {id}")).collect();
        let failure = not_conserved(format!(
            "while {TRANSFER} was paused at {at}: expected {} in account {PAYS} and {} in account \
             {IS_PAID}, or {} and {}; saw {}",
            BEFORE[0].1,
            BEFORE[1].1,
            AFTER[0].1,
            AFTER[1].1,
            seen.join(" and ")
        ));
        let lock = "a thread that is releasing a lock is shown at the line where it took the lock";
        Err(Failure { details: vec![lock.to_owned()], ..failure })
    }

    /// Lets the transfer go on, which must then be done.
    fn goes_on(self) -> Result<(), Failure> {
        self.bank.0.resume();
        same(&TRANSFER.to_string(), &join(self.thread), &Ok(Answer::Was(true)))?;
        holds(&self.bank, TRANSFER, &AFTER)
    }
}
