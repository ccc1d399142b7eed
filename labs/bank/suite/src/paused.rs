//! Tests what other threads see while a transfer is paused at each of its steps.
//!
//! On the simulated clock, a thread can be paused at any scheduling point, for example when it
//! takes or releases a lock. The test pauses one transfer at its first scheduling point, a new
//! transfer at its second, and so on. It stops when a transfer finishes before it reaches the
//! chosen point. During each pause, other threads read both accounts.

use bank_api::{AccountId, Amount, Answer, BankError, Call};
use labkit::threads::join;
use labkit::{Context, Failure, Test};
use labrt::thread::{self, Builder, JoinHandle};
use labrt::time::Duration;

use super::DEFAULT_TEST;
use super::balances::{check_balances, create_bank};
use super::checks::{CallExt, check_result};
use super::conserved::{CheckCount, PAYEE, PAYER, conservation_failure};
use super::races::run_race_test;
use super::scale::by_clock;
use crate::proxy::Bank;

pub(super) const PAUSED_TRANSFER: Test = Test {
    id: "paused-transfer",
    course_name: "TestPausedTransfer",
    description: "While a transfer is paused at any point, other threads never see a half-finished \
                  transfer",
    steps: &[
        "1. Pause a transfer, read both balances, and resume the transfer. Repeat for every \
         possible pause point",
        "2. Check that a transfer succeeds when it is not paused",
    ],
    time_limit_s: 120.0,
    run: |ctx| run_race_test(ctx, run_paused_transfer),
    ..DEFAULT_TEST
};

/// The balances of both accounts before the transfer.
const BALANCES_BEFORE: [(AccountId, Amount); 2] = [(PAYER, 100), (PAYEE, 0)];
const BALANCES_AFTER: [(AccountId, Amount); 2] = [(PAYER, 60), (PAYEE, 40)];
const TRANSFER: Call = Call::Transfer(PAYER, PAYEE, 40, false);

/// Time to wait for the reader threads. A call that is not blocked by another thread finishes in
/// much less time.
const READER_TIMEOUT: Duration = Duration::from_millis(100);
/// Maximum number of scheduling points at which a transfer is paused. A transfer is expected to
/// have fewer.
const MAX_PAUSE_POINTS: u64 = 1000;

fn run_paused_transfer(ctx: &Context) -> Result<(), Failure> {
    let check_count = CheckCount::register(
        ctx,
        by_clock(
            "threads can be paused only on the simulated clock",
            "the test could not pause the bank's threads",
        ),
    );
    for point in 0..MAX_PAUSE_POINTS {
        ctx.step(1);
        let transfer = RunningTransfer::start(ctx, point)?;
        let Some(location) = transfer.bank.0.paused_at() else {
            ctx.step(2);
            transfer.resume_and_check()?;
            let can_be_paused = by_clock(false, true);
            return if can_be_paused && point == 0 {
                Err(no_scheduling_point_failure(ctx))
            } else {
                Ok(())
            };
        };
        let blocked_readers = transfer.check_while_paused(&location, &check_count)?;
        transfer.resume_and_check()?;
        // The transfer has finished, so the readers can finish too. A reader that is still blocked
        // ends the run as a deadlock.
        for reader in blocked_readers {
            join(reader)?;
        }
    }
    ctx.warn(format!(
        "a transfer has more than {MAX_PAUSE_POINTS} points at which the scheduler can switch \
         threads. The test paused the transfer only at the first {MAX_PAUSE_POINTS} points"
    ));
    Ok(())
}

/// Returns the failure for a bank whose transfers contain no scheduling point. On the simulated
/// clock, no other thread can run during such a transfer, so a race would go undetected.
fn no_scheduling_point_failure(ctx: &Context) -> Failure {
    ctx.failure(format!(
        "`{TRANSFER}` uses no lock, channel or atomic from `labrt`. The simulator can switch \
         threads only at those operations, so the test cannot check that the transfer is atomic. \
         Use `labrt::sync` instead of `std::sync`"
    ))
}

/// The handle of a thread that reads one balance.
type Reader = JoinHandle<Result<Amount, Failure>>;

/// A transfer that runs on a separate thread and may be paused.
struct RunningTransfer {
    bank: Bank,
    thread: JoinHandle<Result<Answer, BankError>>,
}

impl RunningTransfer {
    /// Starts a transfer in a new bank. Waits until the transfer is paused at scheduling point
    /// number `point`, or has finished.
    fn start(ctx: &Context, point: u64) -> Result<Self, Failure> {
        let bank = create_bank(ctx, &BALANCES_BEFORE)?;
        bank.0.pause_at(point);
        let shared_bank = bank.clone();
        let thread = Builder::new().name("transfer").spawn(move || shared_bank.perform(TRANSFER));
        while bank.0.paused_at().is_none() && !thread.is_finished() {
            thread::sleep(Duration::from_millis(1));
        }
        Ok(Self { bank, thread })
    }

    /// Reads both accounts while the transfer is paused at `location`. A reader may block until the
    /// transfer resumes. The readers that finish must all see the old balances, or all see the new
    /// balances. Returns the readers that are still blocked.
    fn check_while_paused(
        &self,
        location: &str,
        check_count: &CheckCount,
    ) -> Result<Vec<Reader>, Failure> {
        let readers = [PAYER, PAYEE].map(|id| {
            let bank = self.bank.clone();
            Builder::new().name("observer").spawn(move || {
                bank.balance(id).map_err(|error| Call::Balance(id).into_failure(error))
            })
        });
        thread::sleep(READER_TIMEOUT);
        let (mut observed, mut blocked_readers) = (Vec::new(), Vec::new());
        for (reader, id) in readers.into_iter().zip([PAYER, PAYEE]) {
            if reader.is_finished() {
                observed.push((id, join(reader)?));
            } else {
                blocked_readers.push(reader);
            }
        }
        if blocked_readers.is_empty() {
            check_count.increment();
        }
        let is_consistent_with = |balances: [(AccountId, Amount); 2]| {
            observed.iter().all(|pair| balances.contains(pair))
        };
        if is_consistent_with(BALANCES_BEFORE) || is_consistent_with(BALANCES_AFTER) {
            return Ok(blocked_readers);
        }
        let observed: Vec<_> =
            observed.iter().map(|(id, balance)| format!("{balance} in account {id}")).collect();
        let failure = conservation_failure(format!(
            "other threads saw a half-finished transfer while `{TRANSFER}` was paused at \
             {location}. Accounts {PAYER} and {PAYEE} must have the balances {} and {} (before the \
             transfer) or {} and {} (after the transfer). The threads saw {}",
            BALANCES_BEFORE[0].1,
            BALANCES_BEFORE[1].1,
            BALANCES_AFTER[0].1,
            BALANCES_AFTER[1].1,
            observed.join(" and ")
        ));
        let lock_hint = "if the thread was paused while releasing a lock, the location shown is \
                         the line that acquired the lock";
        Err(Failure { details: vec![lock_hint.to_owned()], ..failure })
    }

    /// Resumes the transfer, and checks that it succeeds and produces the expected balances.
    fn resume_and_check(self) -> Result<(), Failure> {
        self.bank.0.resume();
        check_result(&TRANSFER.to_string(), &join(self.thread), &Ok(Answer::Was(true)))?;
        check_balances(&self.bank, TRANSFER, &BALANCES_AFTER)
    }
}
