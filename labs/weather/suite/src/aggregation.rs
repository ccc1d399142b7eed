//! Runs an aggregator against simulated stations. Checks its reports, their timing, and its
//! shutdown.

use std::sync::Arc;

use labapi::call_log::blame_last_calls;
use labkit::{Context, Failure, Limit, PropertyCheck};
use labrt::channel::{self, Receiver, Sender};
use labrt::load::lost_time;
use labrt::thread::{self, Builder};
use labrt::time::{Duration, Instant};
use labrt::waits::told;
use labrt::world;
use protocol::hint::{Explanation, Part};
use weather_api::{AggregatorHost, Solution, WeatherReport};

use super::latency_probe::LatencyProbe;
use super::moment::{Moment, TOLERANCE, format_duration};
use super::proxy;
use super::stations::{StationBehaviour, Stations};

/// Time limit for the aggregator's threads to exit once nothing blocks them. One extra period is
/// allowed, because a thread may be sleeping until the end of a batch.
pub(super) const THREAD_EXIT_LIMIT: Limit = Limit::new(
    "end-s",
    2.0,
    "seconds, in addition to one period, that the aggregator's threads may take to exit",
);
/// Interval between two checks of whether the aggregator's threads have exited.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Maximum time that the aggregator may take to return after `quit` is closed.
pub(super) const CLOSED_QUIT_TIMEOUT: Duration = Duration::from_secs(1);

/// Name of the property that the aggregator leaks no threads.
const NO_LEAK_PROPERTY: &str = "the aggregator's threads end";

/// The settings of an aggregator and its stations.
#[derive(Clone)]
pub(super) struct Setup {
    /// Number of weather stations.
    pub(super) station_count: usize,
    /// Duration of one batch. The aggregator sends one report per batch.
    pub(super) period: Duration,
    /// The function that decides when each station answers.
    pub(super) behaviour: StationBehaviour,
}

/// A running aggregator, with the state that the test needs to check its reports.
pub(super) struct Aggregation<'a> {
    ctx: &'a Context,
    period: Duration,
    pub(super) stations: Arc<Stations>,
    /// Dropping this sender unblocks all station calls that are still waiting.
    release_calls: Sender<()>,
    /// The handle that controls the aggregator, which may run in this process or in another
    /// process.
    pub(super) host: Arc<dyn AggregatorHost>,
    /// Receives the time at which the aggregator function returned.
    return_receiver: Receiver<Moment>,
    latency_probe: LatencyProbe,
    started_at: Moment,
    /// Number of reports received so far.
    report_count: usize,
    /// Time at which `observe_until` received the latest report. Initially, this is the start time
    /// of the aggregator.
    last_report_at: Moment,
}

impl<'a> Aggregation<'a> {
    /// Starts the aggregator of `solution` on a new thread.
    pub(super) fn start(ctx: &'a Context, solution: Solution, setup: &Setup) -> Self {
        Self::start_with(ctx, solution, setup, |_| {})
    }

    /// Starts the aggregator like [`start`](Self::start), but first calls `before_run` with the
    /// aggregator's host.
    pub(super) fn start_with(
        ctx: &'a Context,
        solution: Solution,
        setup: &Setup,
        before_run: impl FnOnce(&dyn AggregatorHost),
    ) -> Self {
        let Setup { station_count, period, behaviour } = setup.clone();
        let (stations, release_calls) = Stations::new(station_count, behaviour);
        let (return_sender, return_receiver) = channel::bounded(1);
        let host = proxy::create_aggregator(
            ctx,
            solution,
            station_count,
            period,
            stations.get_weather_data(ctx),
        );
        before_run(&*host);
        let (started_at, thread_host) = (Moment::now(), Arc::clone(&host));
        Builder::new().server("aggregator").name("host").spawn(move || {
            thread_host.run();
            let _ = return_sender.send(Moment::now());
        });
        Self {
            ctx,
            period,
            stations,
            release_calls,
            host,
            return_receiver,
            latency_probe: LatencyProbe::start(),
            started_at,
            report_count: 0,
            last_report_at: started_at,
        }
    }

    /// Returns the time since the aggregator was started.
    pub(super) fn elapsed(&self) -> Duration {
        Moment::now().elapsed.saturating_sub(self.started_at.elapsed)
    }

    /// Sleeps until `since_start` has passed since the aggregator was started.
    pub(super) fn sleep_until(&self, since_start: Duration) {
        thread::sleep(since_start.saturating_sub(self.elapsed()));
    }

    /// Receives reports until `since_start` has passed since the aggregator was started. Checks the
    /// value and the timing of each report. Returns the total number of reports received.
    pub(super) fn observe_until(&mut self, since_start: Duration) -> Result<usize, Failure> {
        let end = Instant::now() + since_start.saturating_sub(self.elapsed());
        loop {
            let remaining = end.duration_since(Instant::now());
            let Some(report) = self.host.report(remaining) else { return Ok(self.report_count) };
            let received_at = Moment::now();
            self.check_arrival_time(received_at)?;
            self.check_report(report, received_at, false)?;
            self.warn_of_late_queries(report.batch);
            self.last_report_at = received_at;
        }
    }

    /// Receives and checks a report that the test reads late, so that the aggregator had to wait to
    /// send it. The reported value must be correct for a batch that ended at most one period after
    /// the batch's first station call.
    ///
    /// A batch starts late if the aggregator had to wait to send the previous report. Such a batch
    /// may be shorter than a period, because some solutions keep a fixed schedule. Other solutions
    /// keep a fixed batch length.
    pub(super) fn receive_delayed_report(&mut self) -> Result<(), Failure> {
        let Some(report) = self.host.report(TOLERANCE.time()) else {
            return Err(self.ctx.overdue(format!(
                "the test tried to read the report of batch {} late, {} after the start, but no \
                 report was waiting on the channel `out`. Either the batch did not end in time, or \
                 the aggregator gave up sending its report",
                self.report_count,
                format_duration(self.elapsed())
            )));
        };
        let batch_start =
            self.stations.first_call_time(report.batch).unwrap_or(self.last_report_at);
        let length = self.period + TOLERANCE.time();
        let end = Moment { elapsed: batch_start.elapsed + length, idle: batch_start.idle + length };
        self.check_report(report, end, report.batch > 0)
    }

    /// Expects `total` reports with consecutive batch numbers. Each report must arrive within two
    /// periods of the previous report. The values are not checked.
    pub(super) fn expect_reports(mut self, total: usize) -> Result<(), Failure> {
        while self.report_count < total {
            let Some(report) = self.host.report(2 * self.period) else {
                return Err(self.ctx.overdue(format!(
                    "the aggregator did not send the report of batch {} within {}",
                    self.report_count,
                    format_duration(2 * self.period)
                )));
            };
            if report.batch != self.report_count {
                self.ctx.set_depends_on_timing(false);
                return Err(self.ctx.failure(format!(
                    "expected the report of batch {}, but the aggregator sent the report of batch \
                     {}",
                    self.report_count, report.batch
                )));
            }
            self.report_count += 1;
        }
        Ok(())
    }

    /// Warns if a station was queried late in `batch`, which started at `last_report_at`. The check
    /// of the average accepts such a query, because it expects only the answers that arrived.
    fn warn_of_late_queries(&self, batch: usize) {
        let max_delay = TOLERANCE.time() + self.latency_probe.slack();
        let last_call = self.stations.last_call_time(batch);
        if last_call.is_some_and(|call| call.idle_since(self.last_report_at) > max_delay) {
            self.ctx.warn(
                "the aggregator queried a station long after the start of a batch, so that station \
                 had less than a period to answer. Query all stations at the start of each batch",
            );
        }
    }

    /// Checks the arrival time of a report. The report must arrive at most one period after the
    /// previous report, and not before the end of its batch.
    fn check_arrival_time(&self, received_at: Moment) -> Result<(), Failure> {
        let (batch, slack) = (self.report_count, self.latency_probe.slack());
        let since_start = received_at.elapsed.saturating_sub(self.started_at.elapsed);
        let batch_end = self.period * (batch as u32 + 1);
        let since_last = received_at.elapsed.saturating_sub(self.last_report_at.elapsed);
        let (due, deviation) = if received_at.idle_since(self.last_report_at) > self.period + slack
        {
            (
                "A report must arrive at most one period after the previous report (for batch 0, \
                 after the start)",
                "late",
            )
        } else if since_start + slack < batch_end {
            ("A report must not arrive before the end of its batch", "early")
        } else {
            return Ok(());
        };
        blame_last_calls(1);
        let is_late = deviation == "late";
        let message = self.explain_arrival_time(received_at.elapsed, is_late).prefixed(format!(
            "the report of batch {batch} arrived too {deviation}. {due}. The period is {}. The \
             test waited {} for this report, which arrived {} after the start",
            format_duration(self.period),
            format_duration(since_last),
            format_duration(since_start),
        ));
        Err(self.ctx.failure(message).distinguished_by(is_late))
    }

    /// Returns a hint about a report that arrived too early or too late, at `time`. The hint
    /// applies if a station answered at that same time, or exactly one period before a late report.
    /// Otherwise returns an empty explanation.
    fn explain_arrival_time(&self, time: Duration, is_late: bool) -> Explanation {
        let slack = self.latency_probe.slack().max(Duration::from_millis(1));
        let follows_answer = |delay| self.stations.has_answer_at(time.saturating_sub(delay), slack);
        let (fact, advice) = if is_late && follows_answer(self.period) {
            (
                "one period after a station's answer",
                "the deadline of a batch, which must not restart after an answer",
            )
        } else if follows_answer(Duration::ZERO) && !is_late {
            (
                "together with a station's answer",
                "what ends a batch, which must last its whole period",
            )
        } else if follows_answer(Duration::ZERO) {
            (
                "together with a station's answer",
                "what ends a batch, which must not wait for a station",
            )
        } else {
            return Explanation::default();
        };
        let may_be_blocked = is_late && follows_answer(Duration::ZERO);
        let hint = Part::EndingBatches
            .advise(advice)
            .or_at(may_be_blocked.then_some(Part::Locking))
            .advise(Part::Locking, "any lock that is held during `get_weather_data`");
        Explanation::new(format!(", {fact}"), hint)
    }

    /// Checks that `report` belongs to the next batch, that every station was called for that
    /// batch, and that the reported value is correct for a batch that ended at `end`. If
    /// `may_be_shorter` is true, the batch may also have ended at any earlier time.
    fn check_report(
        &mut self,
        report: WeatherReport,
        end: Moment,
        may_be_shorter: bool,
    ) -> Result<(), Failure> {
        let batch = self.report_count;
        if report.batch != batch {
            let actual = report.batch;
            self.ctx.set_depends_on_timing(false);
            return Err(self.ctx.failure(format!(
                "expected the report of batch {batch}, but the aggregator sent the report of batch \
                 {actual}"
            )));
        }
        if let Some(id) = self.stations.uncalled_stations(batch).first() {
            return Err(self.ctx.failure(format!(
                "the aggregator did not query station {id} for batch {batch} before it \
                 reported that batch. Query all stations concurrently at the start of each batch, \
                 and hold no lock while `get_weather_data` runs"
            )));
        }
        let slack = self.latency_probe.slack();
        let mut expected = self.stations.expected_average(batch, end, slack);
        if may_be_shorter {
            expected.optional.append(&mut expected.required);
        }
        if !expected.accepts(report.value) {
            let value = report.value;
            // A busy machine can change which answers arrive in time, but not how they are
            // averaged. A delay can therefore explain the value only if it is the average of some
            // of the answers.
            let may_be_delay = world::clock() == labrt::Clock::Real
                && self.stations.possible_averages(batch).accepts(value);
            self.ctx.set_depends_on_timing(may_be_delay);
            let mut answers = self.stations.classify_answers(batch, end, self.period, slack);
            if may_be_shorter {
                answers.optional.append(&mut answers.in_time);
            }
            blame_last_calls(1);
            let failure = self.ctx.failure(answers.explain(value).prefixed(format!(
                "the aggregator reported the wrong average {value:.3} for batch {batch}. The \
                 expected value is {expected}",
            )));
            return Err(Failure { details: answers.details(), ..failure });
        }
        self.report_count += 1;
        Ok(())
    }

    /// Sends the quit signal and checks the shutdown. The aggregator must return immediately and
    /// send no more reports. All its threads must exit once nothing blocks them.
    pub(super) fn quit(self) -> Result<(), Failure> {
        let quit_at = Moment::now();
        self.host.quit();
        self.expect_return(quit_at)?;
        self.expect_no_report()?;
        self.expect_no_leak()
    }

    /// Closes `quit` and checks the shutdown. `receive_report` must return the next report that the
    /// aggregator sends, if there is one. Returns a description of the aggregator's mistake, or
    /// `None` if the shutdown was correct.
    pub(super) fn close_quit(
        self,
        receive_report: impl FnOnce() -> Option<WeatherReport>,
    ) -> Option<&'static str> {
        self.host.close_quit();
        let has_returned = self.return_receiver.recv_timeout(CLOSED_QUIT_TIMEOUT).is_ok();
        if receive_report().is_some() {
            Some("sent another report")
        } else if !has_returned {
            Some("did not return immediately")
        } else {
            self.expect_no_leak().is_err().then_some("left a thread running")
        }
    }

    /// Checks that the aggregator returns immediately after the quit signal, which was sent at
    /// `quit_at`.
    pub(super) fn expect_return(&self, quit_at: Moment) -> Result<(), Failure> {
        let timeout = (2 * self.period).max(Duration::from_secs(1));
        let Ok(returned_at) = self.return_receiver.recv_timeout(timeout) else {
            return Err(self.ctx.overdue(format!(
                "the aggregator had not returned {} after the quit signal. The aggregator must \
                 return immediately when a message arrives on `quit`, even while it is waiting or \
                 sending a report",
                format_duration(timeout)
            )));
        };
        if returned_at.idle_since(quit_at) > self.latency_probe.slack() {
            let delay = format_duration(returned_at.elapsed.saturating_sub(quit_at.elapsed));
            return Err(self.ctx.failure(format!(
                "the aggregator returned {delay} after the quit signal. The aggregator must return \
                 immediately when a message arrives on `quit`, even in the middle of a batch"
            )));
        }
        Ok(())
    }

    /// Checks that no report arrives within the next two periods.
    pub(super) fn expect_no_report(&self) -> Result<(), Failure> {
        match self.host.report(2 * self.period) {
            Some(report) => Err(self.ctx.failure(format!(
                "the aggregator sent the report of batch {} after the quit signal. No report may \
                 be sent after a message arrives on `quit`",
                report.batch
            ))),
            None => Ok(()),
        }
    }

    /// Unblocks all waiting station calls. Then checks that all threads of the aggregator exit,
    /// even though the test receives no more reports.
    pub(super) fn expect_no_leak(self) -> Result<(), Failure> {
        drop(self.release_calls);
        let deadline = Instant::now() + self.period + THREAD_EXIT_LIMIT.time();
        let lost_before = lost_time();
        let live_threads = loop {
            let live_threads = self.host.threads();
            let not_observed = live_threads
                .is_none()
                .then(|| "the test cannot list the aggregator's threads in this run".to_owned());
            if live_threads.as_ref().is_none_or(Vec::is_empty) {
                self.ctx.record_check(PropertyCheck::new(NO_LEAK_PROPERTY, 1, not_observed));
                return Ok(());
            }
            if Instant::now() >= deadline + lost_time().saturating_sub(lost_before) {
                break live_threads.unwrap_or_default();
            }
            thread::sleep(POLL_INTERVAL);
        };
        self.ctx.set_depends_on_timing(false);
        let live_count = live_threads.len();
        let noun = if live_count == 1 { "thread" } else { "threads" };
        let failure = self.ctx.failure(format!(
            "{live_count} {noun} of the aggregator did not exit, although the quit signal was sent \
             and every station has answered. Check for a thread that loops forever, or that blocks \
             on a channel that is no longer read"
        ));
        Err(Failure { details: told(&[live_threads], world::elapsed()), ..failure })
    }
}
