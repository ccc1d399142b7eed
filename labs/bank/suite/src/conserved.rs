//! Money is conserved: whoever looks sees a transfer done or not done, and never half done.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use bank_api::{AccountId, Amount, Answer, Call};
use labkit::threads::join;
use labkit::{Context, Failure, FailureKind, PropertyCheck, Test};
use labrt::thread::{self, Builder};
use labrt::time::{Duration, Instant};

use super::DEFAULT;
use super::balances::bank_with;
use super::call::Expect;
use super::races::racing;
use super::scale::by_clock;
use crate::proxy::Bank;

/// The property that is watched.
const MONEY: &str = "money is conserved";

/// The account that pays, and the one that is paid.
pub(super) const PAYS: AccountId = 1;
pub(super) const IS_PAID: AccountId = 2;

/// A failure that says how money came or went.
pub(super) fn not_conserved(message: String) -> Failure {
    Failure { kind: FailureKind::Safety, property: Some(MONEY.into()), ..Failure::check(message) }
}

/// Counts how often the property was looked at.
#[derive(Clone, Default)]
pub(super) struct CheckCount(Arc<AtomicU64>);

impl CheckCount {
    /// Looks that the run's record tells of; `none` says why when there are none.
    pub(super) fn told_by(ctx: &Context, none: &'static str) -> Self {
        let looks = Self::default();
        let told = looks.clone();
        ctx.set_monitor(move || {
            let checks = told.0.load(Ordering::Relaxed);
            let not_observed = (checks == 0).then(|| none.to_owned());
            vec![PropertyCheck::new(MONEY, checks, not_observed)]
        });
        looks
    }

    /// Counts one.
    pub(super) fn count(&self) {
        self.0.fetch_add(1, Ordering::Relaxed);
    }
}

pub(super) const CONSERVED: Test = Test {
    id: "conserved",
    course_name: "TestMoneyIsConserved",
    description: "While one account pays another, nobody who reads both sees money appear or \
                  vanish",
    steps: &["1. Pay from one account to another, again and again, while others look at both"],
    run: |ctx| racing(ctx, conserved),
    ..DEFAULT
};

/// Threads that look.
const OBSERVERS: usize = 3;

/// No payment begins later than this: on a busy machine, thousands take long on the real clock.
const LONG_ENOUGH: Duration = Duration::from_secs(2);

fn conserved(ctx: &Context) -> Result<(), Failure> {
    let payments = by_clock(20_000, 200);
    let bank = bank_with(ctx, &[(PAYS, payments), (IS_PAID, 0)])?;
    let looks = CheckCount::told_by(ctx, "no observer read both accounts between two payments");
    ctx.step(1);
    let is_over = Arc::new(AtomicBool::new(false));
    let observe = |_| {
        let (bank, looks, is_over) = (bank.clone(), looks.clone(), Arc::clone(&is_over));
        Builder::new().name("observer").spawn(move || {
            while !is_over.load(Ordering::Relaxed) {
                look(&bank, payments, &looks)?;
                thread::yield_now();
            }
            Ok(())
        })
    };
    let observers: Vec<_> = (0..OBSERVERS).map(observe).collect();
    let pay = Call::Transfer(PAYS, IS_PAID, 1, false);
    let began = Instant::now();
    let paid = (0..payments)
        .take_while(|_| began.elapsed() < LONG_ENOUGH)
        .try_for_each(|_| pay.answers(&bank, Ok(Answer::Was(true))));
    is_over.store(true, Ordering::Relaxed);
    observers.into_iter().try_for_each(join)?;
    paid
}

/// Reads the account that pays, the other, and the first again. It only ever loses, so if both
/// reads of it agree no payment was done between them, and what was read is what both held at one
/// moment.
fn look(bank: &Bank, total: Amount, looks: &CheckCount) -> Result<(), Failure> {
    let read = |id| bank.balance(id).map_err(|error| Call::Balance(id).failed(error));
    let (before, other, after) = (read(PAYS)?, read(IS_PAID)?, read(PAYS)?);
    if before != after {
        return Ok(());
    }
    looks.count();
    let sum = i128::from(before) + i128::from(other);
    if sum == i128::from(total) {
        return Ok(());
    }
    Err(not_conserved(format!(
        "expected accounts {PAYS} and {IS_PAID} to hold {total} together at every moment; while \
         {PAYS} held {before}, {IS_PAID} held {other}: {sum} together"
    )))
}
