//! The tests: what the stations do, and for how long the aggregator is watched.

use std::cmp::Ordering;
use std::sync::Arc;

use labkit::{Context, Result};
use labrt::time::Duration;
use weather_api::Solution;

use super::aggregation::{Aggregation, Setup};
use super::moment::{Moment, seconds};
use super::stations::{Answer, Behaviour, as_in_the_course};

/// The course's period.
const PERIOD: Duration = Duration::from_millis(800);
/// The course's long period.
const LONG_PERIOD: Duration = Duration::from_secs(5);
/// How long the course watches.
const OBSERVED: Duration = Duration::from_millis(6_100);
/// Reports are counted over this time.
const COUNTED: Duration = Duration::from_secs(6);
/// When the course quits.
const QUIT_AT: Duration = Duration::from_millis(3_100);

/// The steps of the course's tests but the last.
pub(super) const OBSERVE_STEPS: &[&str] = &[OBSERVE, COUNT, QUIT];
/// The steps of the course's last test.
pub(super) const QUIT_STEPS: &[&str] = &[OBSERVE, QUIT];
/// The steps of the tests that begin with a quit.
pub(super) const ONLY_QUIT_STEPS: &[&str] = &[QUIT];
/// The steps of the test with a slow reader.
pub(super) const SLOW_STEPS: &[&str] = &[SLOW, QUIT];
/// The steps of the test that quits while a report waits.
pub(super) const BLOCKED_STEPS: &[&str] = &[WAIT, QUIT];

/// The steps of the tests whose threads are held up.
pub(super) const HELD_UP_STEPS: &[&str] = &[HELD_UP];

const HELD_UP: &str = "Take 40 reports, while stations answer around the end of each batch, and \
                       threads are held up for milliseconds: expect one for each batch";
const OBSERVE: &str = "Take each report: expect the next batch, in time, with one question to each \
                       station and the average of the answers that came in time";
const COUNT: &str = "Expect as many reports as there were periods";
const QUIT: &str = "Quit: expect it to return at once, no further report, and no thread left over";
const SLOW: &str = "Take each report when it has waited for most of a period";
const WAIT: &str = "Take no report until one waits";

fn course(k: usize, period: Duration) -> Setup {
    Setup { k, period, behaviour: as_in_the_course(period) }
}

fn setup(k: usize, answer: impl Fn(usize, usize) -> Answer + Send + Sync + 'static) -> Setup {
    let behaviour: Behaviour = Arc::new(answer);
    Setup { k, period: PERIOD, behaviour }
}

pub(super) fn k1(ctx: &Context, which: Solution) -> Result {
    observed(ctx, which, &course(1, PERIOD))
}

pub(super) fn k10(ctx: &Context, which: Solution) -> Result {
    observed(ctx, which, &course(10, PERIOD))
}

pub(super) fn k100(ctx: &Context, which: Solution) -> Result {
    observed(ctx, which, &course(100, PERIOD))
}

pub(super) fn long_period(ctx: &Context, which: Solution) -> Result {
    observed(ctx, which, &course(100, LONG_PERIOD))
}

pub(super) fn quit(ctx: &Context, which: Solution) -> Result {
    observed_until_quit(ctx, which, &course(100, PERIOD), QUIT_AT)
}

/// No station answers in time: half of them too late, half never.
pub(super) fn no_observation(ctx: &Context, which: Solution) -> Result {
    let answer = |id, _| match id % 2 {
        0 => Answer::After(PERIOD + PERIOD / 2),
        _ => Answer::Never,
    };
    observed(ctx, which, &setup(10, answer))
}

/// Every station answers at the same moment.
pub(super) fn together(ctx: &Context, which: Solution) -> Result {
    observed(ctx, which, &setup(100, |_, _| Answer::After(PERIOD / 2)))
}

/// The stations answer around the end of the batch, a microsecond apart.
pub(super) fn at_the_end(ctx: &Context, which: Solution) -> Result {
    const STATIONS: usize = 41;
    let started = Moment::now().at;
    let answer = move |id, batch| {
        let end = started + PERIOD * (batch as u32 + 1);
        let first = end.saturating_sub(Duration::from_micros(STATIONS as u64 / 2));
        let at = first + Duration::from_micros(id as u64);
        Answer::After(at.saturating_sub(Moment::now().at))
    };
    observed(ctx, which, &setup(STATIONS, answer))
}

/// The stations answer within some milliseconds around the end of the batch, and threads are held
/// up for as long. So an answer may come between the end and the moment at which it is noticed.
pub(super) fn held_up(ctx: &Context, which: Solution) -> Result {
    const STATIONS: usize = 41;
    const REPORTS: usize = 40;
    const APART: Duration = Duration::from_micros(250);
    let first = PERIOD.saturating_sub(APART * (STATIONS as u32 / 2));
    let answer = move |id, _| Answer::After(first + APART * id as u32);
    ctx.at(HELD_UP);
    Aggregation::start(ctx, which, &setup(STATIONS, answer)).goes_on(REPORTS)
}

/// All stations hang when the aggregator is told to quit.
pub(super) fn quit_hanging(ctx: &Context, which: Solution) -> Result {
    let until = PERIOD * 2 + PERIOD / 2;
    observed_until_quit(ctx, which, &setup(10, |_, _| Answer::Never), until)
}

/// The aggregator is told to quit before it is started.
pub(super) fn quit_at_once(ctx: &Context, which: Solution) -> Result {
    ctx.at(QUIT);
    let asked = Moment::now();
    let setup = setup(10, |_, _| Answer::After(PERIOD / 2));
    let aggregation = Aggregation::start_with(ctx, which, &setup, |host| host.quit());
    aggregation.expect_return(asked)?;
    aggregation.expect_silence()?;
    aggregation.expect_no_leak()
}

/// The aggregator is told to quit in the middle of the first batch.
pub(super) fn quit_early(ctx: &Context, which: Solution) -> Result {
    observed_until_quit(ctx, which, &course(10, PERIOD), PERIOD / 2)
}

/// The reader lets each report wait for most of a period. One station in two answers in time, the
/// others while the report waits.
pub(super) fn slow_reader(ctx: &Context, which: Solution) -> Result {
    const BATCHES: u32 = 4;
    let answer = |id, _| Answer::After(if id % 2 == 0 { PERIOD / 2 } else { PERIOD * 3 / 2 });
    let mut aggregation = Aggregation::start(ctx, which, &setup(10, answer));
    ctx.at(SLOW);
    for batch in 1..=BATCHES {
        aggregation.sleep_until((PERIOD * 9 / 5) * batch);
        aggregation.take_late()?;
    }
    ctx.at(QUIT);
    aggregation.quit()
}

/// Nobody takes the report that waits when the aggregator is told to quit.
pub(super) fn quit_blocked(ctx: &Context, which: Solution) -> Result {
    let aggregation = Aggregation::start(ctx, which, &course(10, PERIOD));
    ctx.at(WAIT);
    aggregation.sleep_until(PERIOD + PERIOD / 2);
    ctx.at(QUIT);
    aggregation.quit()
}

/// Watches for as long as the course does, counts the reports, and quits.
fn observed(ctx: &Context, which: Solution, setup: &Setup) -> Result {
    let mut aggregation = Aggregation::start(ctx, which, setup);
    ctx.at(OBSERVE);
    let reports = aggregation.observe_until(OBSERVED)?;
    ctx.at(COUNT);
    let expected = (COUNTED.as_nanos() / setup.period.as_nanos()) as usize;
    let message = || {
        let (observed, period) = (seconds(OBSERVED), seconds(setup.period));
        format!(
            "expected {expected} reports within {observed}, one a period of {period}; saw {reports}"
        )
    };
    match reports.cmp(&expected) {
        Ordering::Less => return Err(ctx.overdue(message())),
        Ordering::Greater => return Err(ctx.failure(message())),
        Ordering::Equal => {}
    }
    ctx.at(QUIT);
    aggregation.quit()
}

/// Watches until this long after the start, and quits.
fn observed_until_quit(ctx: &Context, which: Solution, setup: &Setup, until: Duration) -> Result {
    let mut aggregation = Aggregation::start(ctx, which, setup);
    ctx.at(OBSERVE);
    aggregation.observe_until(until)?;
    ctx.at(QUIT);
    aggregation.quit()
}
