//! Tests that money is conserved. A concurrent reader must never see a half-finished transfer.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use bank_api::{AccountId, Amount, Answer, Call};
use labapi::call_log::blame_last_calls;
use labkit::threads::join;
use labkit::{Context, Failure, FailureKind, PropertyCheck, Test};
use labrt::thread::{self, Builder};
use labrt::time::{Duration, Instant};

use super::DEFAULT_TEST;
use super::balances::create_bank;
use super::checks::CallExt;
use super::races::run_race_test;
use super::scale::by_clock;
use crate::proxy::Bank;

/// Name of the property that the conservation tests check.
const CONSERVATION_PROPERTY: &str = "money is conserved";

/// The account that money is transferred from.
pub(super) const PAYER: AccountId = 1;
/// The account that money is transferred to.
pub(super) const PAYEE: AccountId = 2;

/// Returns a safety failure for the conservation property. `message` describes how money appeared
/// or vanished.
pub(super) fn conservation_failure(message: String) -> Failure {
    Failure {
        kind: FailureKind::Safety,
        property: Some(CONSERVATION_PROPERTY.into()),
        ..Failure::check(message)
    }
}

/// Counts how many times the conservation property was checked. Clones share the counter.
#[derive(Clone, Default)]
pub(super) struct CheckCount(Arc<AtomicU64>);

impl CheckCount {
    /// Creates a counter whose value is reported in the record of the run. If the count stays 0,
    /// the property is reported as not observed, with `reason_if_zero` as the reason.
    pub(super) fn register(ctx: &Context, reason_if_zero: &'static str) -> Self {
        let counter = Self::default();
        let shared_counter = counter.clone();
        ctx.set_monitor(move || {
            let checks = shared_counter.0.load(Ordering::Relaxed);
            let not_observed = (checks == 0).then(|| reason_if_zero.to_owned());
            vec![PropertyCheck::new(CONSERVATION_PROPERTY, checks, not_observed)]
        });
        counter
    }

    /// Records one check of the conservation property.
    pub(super) fn increment(&self) {
        self.0.fetch_add(1, Ordering::Relaxed);
    }
}

pub(super) const CONSERVED: Test = Test {
    id: "conserved",
    course_name: "TestMoneyIsConserved",
    description: "During transfers between two accounts, other threads always see the same total \
                  of the two balances",
    steps: &["1. Transfer money repeatedly from one account to another, while other threads read \
              both balances"],
    run: |ctx| run_race_test(ctx, run_conserved),
    ..DEFAULT_TEST
};

/// Number of threads that read the balances during the payments.
const OBSERVER_COUNT: usize = 3;

/// Time after which no further payment starts. Thousands of payments can take a long time on the
/// real clock if the machine is busy.
const MAX_PAYMENT_TIME: Duration = Duration::from_secs(2);

fn run_conserved(ctx: &Context) -> Result<(), Failure> {
    let payments = by_clock(20_000, 200);
    let bank = create_bank(ctx, &[(PAYER, payments), (PAYEE, 0)])?;
    let check_count =
        CheckCount::register(ctx, "no thread managed to read both balances between two transfers");
    ctx.step(1);
    let is_over = Arc::new(AtomicBool::new(false));
    let spawn_observer = |_| {
        let (bank, check_count, is_over) =
            (bank.clone(), check_count.clone(), Arc::clone(&is_over));
        Builder::new().name("observer").spawn(move || {
            while !is_over.load(Ordering::Relaxed) {
                check_total(&bank, payments, &check_count)?;
                thread::yield_now();
            }
            Ok(())
        })
    };
    let observers: Vec<_> = (0..OBSERVER_COUNT).map(spawn_observer).collect();
    let payment = Call::Transfer(PAYER, PAYEE, 1, false);
    let started_at = Instant::now();
    let payment_result = (0..payments)
        .take_while(|_| started_at.elapsed() < MAX_PAYMENT_TIME)
        .try_for_each(|_| payment.expect_result(&bank, Ok(Answer::Was(true))));
    is_over.store(true, Ordering::Relaxed);
    observers.into_iter().try_for_each(join)?;
    payment_result
}

/// Checks that the two accounts add up to `total`. Reads the payer, then the payee, then the payer
/// again. The payer's balance only decreases, so two equal reads prove that no payment happened in
/// between. If the reads differ, the check is skipped.
fn check_total(bank: &Bank, total: Amount, check_count: &CheckCount) -> Result<(), Failure> {
    let read = |id| bank.balance(id).map_err(|error| Call::Balance(id).into_failure(error));
    let (before, payee_balance, after) = (read(PAYER)?, read(PAYEE)?, read(PAYER)?);
    if before != after {
        return Ok(());
    }
    check_count.increment();
    let sum = i128::from(before) + i128::from(payee_balance);
    if sum == i128::from(total) {
        return Ok(());
    }
    blame_last_calls(3);
    Err(conservation_failure(format!(
        "the balances of accounts {PAYER} and {PAYEE} must always add up to {total}. A thread saw \
         {before} in account {PAYER} and {payee_balance} in account {PAYEE} at the same time, \
         which adds up to {sum}. Keep both accounts locked during a transfer"
    )))
}
