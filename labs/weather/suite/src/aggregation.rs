//! An aggregator at work: the stations that it asks, the channels that it talks through, and what
//! is demanded of it at all times.

use std::sync::Arc;

use labkit::{Context, Failure, Limit, PropertyCheck};
use labrt::channel::{self, Receiver, Sender};
use labrt::thread::{self, Builder};
use labrt::time::{Duration, Instant};
use labrt::waits::told;
use labrt::world;
use weather_api::{AggregatorHost, Solution, WeatherReport};

use super::expected::Expected;
use super::latency_probe::LatencyProbe;
use super::moment::{Moment, TOLERANCE, seconds};
use super::proxy;
use super::stations::{Behaviour, Stations};

/// How long threads may take to end once nothing holds them any more, beside the rest of a period
/// that one of them may sleep through.
pub(super) const TO_END: Limit = Limit::new("end-s", 2.0, "seconds in which threads end");
/// How often that is looked at.
const LOOK_EVERY: Duration = Duration::from_millis(10);

/// The property that no thread stays behind.
const NO_LEAK: &str = "the aggregator's threads end";

/// The settings of an aggregator and its stations.
#[derive(Clone)]
pub(super) struct Setup {
    /// Number of stations.
    pub(super) k: usize,
    /// Length of a batch.
    pub(super) period: Duration,
    /// How the stations answer.
    pub(super) behaviour: Behaviour,
}

/// A running aggregator.
pub(super) struct Aggregation<'a> {
    ctx: &'a Context,
    period: Duration,
    pub(super) stations: Arc<Stations>,
    /// Ends the calls that hang when it is dropped.
    hang_up: Sender<()>,
    /// The host of the aggregator, in this process or in another.
    pub(super) host: Arc<dyn AggregatorHost>,
    returned: Receiver<Moment>,
    latency_probe: LatencyProbe,
    started: Moment,
    /// Reports taken so far.
    taken: usize,
    /// When the last of them was taken; at first when the aggregator was started.
    last: Moment,
}

impl<'a> Aggregation<'a> {
    /// Starts the aggregator.
    pub(super) fn start(ctx: &'a Context, which: Solution, setup: &Setup) -> Self {
        Self::start_with(ctx, which, setup, |_| {})
    }

    /// As [`start`](Self::start); `before` is done with its host first.
    pub(super) fn start_with(
        ctx: &'a Context,
        which: Solution,
        setup: &Setup,
        before: impl FnOnce(&dyn AggregatorHost),
    ) -> Self {
        let Setup { k, period, behaviour } = setup.clone();
        let (stations, hang_up) = Stations::new(k, behaviour);
        let (return_at, returned) = channel::bounded(1);
        let host = proxy::start(ctx, which, k, period, stations.get_weather_data(ctx));
        before(&*host);
        let (started, runs) = (Moment::now(), Arc::clone(&host));
        Builder::new().server("aggregator").name("host").spawn(move || {
            runs.run();
            let _ = return_at.send(Moment::now());
        });
        Self {
            ctx,
            period,
            stations,
            hang_up,
            host,
            returned,
            latency_probe: LatencyProbe::start(),
            started,
            taken: 0,
            last: started,
        }
    }

    /// Time since the start.
    pub(super) fn elapsed(&self) -> Duration {
        Moment::now().at.saturating_sub(self.started.at)
    }

    /// Waits until this long after the start.
    pub(super) fn sleep_until(&self, since_start: Duration) {
        thread::sleep(since_start.saturating_sub(self.elapsed()));
    }

    /// Takes reports, each of which must be right and in time, until this long after the start; how
    /// many were taken since the start.
    pub(super) fn observe_until(&mut self, since_start: Duration) -> Result<usize, Failure> {
        let end = Instant::now() + since_start.saturating_sub(self.elapsed());
        loop {
            let left = end.duration_since(Instant::now());
            let Some(report) = self.host.report(left) else { return Ok(self.taken) };
            let at = Moment::now();
            self.check_time(at)?;
            self.check(
                report,
                &self.stations.expected(report.batch, at, self.latency_probe.slack()),
            )?;
            self.last = at;
        }
    }

    /// Takes one report, late: it must be there, and right for a batch that ended at most a period
    /// after its stations were first asked. A batch that begins late, because the report before it
    /// had to wait, may be cut short: some keep to the beat, others to the length of a batch.
    pub(super) fn take_late(&mut self) -> Result<(), Failure> {
        let Some(report) = self.host.report(TOLERANCE.time()) else {
            return Err(self.ctx.overdue(format!(
                "expected the report of batch {} to wait for its reader, {} after the start; there \
                 was none",
                self.taken,
                seconds(self.elapsed())
            )));
        };
        let begin = self.stations.first_asked(report.batch).unwrap_or(self.last);
        let length = self.period + TOLERANCE.time();
        let end = Moment { at: begin.at + length, idle: begin.idle + length };
        let mut expected = self.stations.expected(report.batch, end, self.latency_probe.slack());
        if report.batch > 0 {
            expected.may_count.append(&mut expected.counts);
        }
        self.check(report, &expected)
    }

    /// Expects so many reports, of one batch after the other, and none later than two periods after
    /// the one before.
    pub(super) fn goes_on(mut self, reports: usize) -> Result<(), Failure> {
        while self.taken < reports {
            let Some(report) = self.host.report(2 * self.period) else {
                return Err(self.ctx.overdue(format!(
                    "expected the report of batch {}; none came within {}",
                    self.taken,
                    seconds(2 * self.period)
                )));
            };
            if report.batch != self.taken {
                return Err(self.ctx.failure(format!(
                    "expected the report of batch {}, saw that of {}",
                    self.taken, report.batch
                )));
            }
            self.taken += 1;
        }
        Ok(())
    }

    /// Expects a report one period after the one before, and none before its batch is over.
    fn check_time(&self, at: Moment) -> Result<(), Failure> {
        let (batch, slack) = (self.taken, self.latency_probe.slack());
        let since_start = at.at.saturating_sub(self.started.at);
        let over = self.period * (batch as u32 + 1);
        let since_last = at.at.saturating_sub(self.last.at);
        let (due, wrong) = if at.idle_since(self.last) > self.period + slack {
            ("a period after the one before", "late")
        } else if since_start + slack < over {
            ("when its batch is over", "early")
        } else {
            return Ok(());
        };
        Err(self.ctx.failure(format!(
            "the report of batch {batch} came {wrong}: expected it {due}, with periods of {}; it \
             came {} after the one before and {} after the start",
            seconds(self.period),
            seconds(since_last),
            seconds(since_start)
        )))
    }

    /// Expects `report` to be that of the next batch, every station to have been asked for it, and
    /// its value to be as expected.
    fn check(&mut self, report: WeatherReport, expected: &Expected) -> Result<(), Failure> {
        let batch = self.taken;
        if report.batch != batch {
            let seen = report.batch;
            return Err(self
                .ctx
                .failure(format!("expected the report of batch {batch}, saw that of {seen}")));
        }
        if let Some(id) = self.stations.not_asked(batch).first() {
            return Err(self.ctx.failure(format!(
                "expected each station to be asked once for batch {batch}; station {id} was not \
                 asked"
            )));
        }
        if !expected.admits(report.value) {
            let value = report.value;
            return Err(self
                .ctx
                .failure(format!("batch {batch} is reported as {value:.3}; expected {expected}")));
        }
        self.taken += 1;
        Ok(())
    }

    /// Sends quit, and expects the aggregator to return at once, no report to follow, and every
    /// thread that it started to end when nothing holds it any more.
    pub(super) fn quit(self) -> Result<(), Failure> {
        let asked = Moment::now();
        self.host.quit();
        self.expect_return(asked)?;
        self.expect_silence()?;
        self.expect_no_leak()
    }

    /// Expects the aggregator to return at the moment `asked`, at which it was told to.
    pub(super) fn expect_return(&self, asked: Moment) -> Result<(), Failure> {
        let timeout = (2 * self.period).max(Duration::from_secs(1));
        let Ok(returned) = self.returned.recv_timeout(timeout) else {
            return Err(self.ctx.overdue(format!(
                "expected the aggregator to return at once when it is told to quit; it had not \
                 returned {} later",
                seconds(timeout)
            )));
        };
        if returned.idle_since(asked) > self.latency_probe.slack() {
            let later = seconds(returned.at.saturating_sub(asked.at));
            return Err(self.ctx.failure(format!(
                "expected the aggregator to return at once when it is told to quit; it returned \
                 {later} later"
            )));
        }
        Ok(())
    }

    /// Expects no report within two periods.
    pub(super) fn expect_silence(&self) -> Result<(), Failure> {
        match self.host.report(2 * self.period) {
            Some(report) => Err(self.ctx.failure(format!(
                "expected no report after quit; the report of batch {} came",
                report.batch
            ))),
            None => Ok(()),
        }
    }

    /// Lets the calls return that hang, and expects all threads to end although nobody reads the
    /// reports.
    pub(super) fn expect_no_leak(self) -> Result<(), Failure> {
        drop(self.hang_up);
        let timeout = Instant::now() + self.period + TO_END.time();
        let living = loop {
            let living = self.host.threads();
            let not_observed = living.is_none().then(|| "its threads are not known".to_owned());
            if living.as_ref().is_none_or(Vec::is_empty) {
                self.ctx.record_check(PropertyCheck::new(NO_LEAK, 1, not_observed));
                return Ok(());
            }
            if Instant::now() >= timeout {
                break living.unwrap_or_default();
            }
            thread::sleep(LOOK_EVERY);
        };
        let live = living.len();
        let threads = if live == 1 { "thread" } else { "threads" };
        let failure = self.ctx.failure(format!(
            "{live} {threads} of the aggregator can never end: quit was sent, every station has \
             answered, and nobody reads its channels any more"
        ));
        Err(Failure { details: told(&[living], world::elapsed()), ..failure })
    }
}
