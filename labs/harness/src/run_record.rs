//! Builds the record of a run from the outcome of its `labrt` world.

use std::sync::Arc;
use std::time::{Duration, Instant};

use labkit::Context;
use labkit::context::Tally;
use labrpc::Network;
use labrt::world::{End, Outcome, Stats};
use protocol::{
    Cause, Clock, Failure, Limits, NotObserved, Record, Request, Verdict, Warning, Watched,
};

use crate::nodes::Nodes;
use crate::thread_waits::{self, Stall};
use crate::work::WorkResult;
use crate::{blame, busy_wait, load};

/// A run whose world has ended. The processes of its servers may still be running.
pub(crate) struct FinishedRun<'a> {
    pub(crate) request: &'a Request,
    pub(crate) limits: Limits,
    /// The test's context, or `None` if the run ended before the context was created.
    pub(crate) context: Option<&'a Context>,
    /// The time from which the run's wall-clock time is measured.
    pub(crate) start: Instant,
    /// The node processes, if the submission runs in such processes.
    pub(crate) nodes: Option<Arc<Nodes>>,
    /// The processes of servers that are written in other languages.
    #[cfg(feature = "json-lines")]
    pub(crate) lives: Arc<json_lines::Lives>,
}

impl FinishedRun<'_> {
    /// Stops the servers, and returns the record for `outcome`. The record has no CPU time yet.
    pub(crate) fn build_record(&mut self, outcome: Outcome<WorkResult>) -> Record {
        let mut stats = outcome.stats;
        let virtual_s = stats.time.saturating_sub(labrt::load::lost_time()).as_secs_f64();
        let tally = self.context.map_or_default(Context::tally);
        let failure = self.explained_failure(outcome.end, &mut stats);
        // If the submission runs in node processes, report the busy-waiting threads of those
        // processes. All threads in this process then belong to the toolkit.
        let busy = self.nodes.as_ref().map_or(stats.busy, |nodes| nodes.busy_threads());
        let cause = self.server_loss_cause();
        if failure.as_ref().and_then(|failure| self.timing_cause(failure, stats.time)).is_some() {
            labrt::load::wait_for_measurement();
        }
        self.stop_servers();
        let record = Record {
            virtual_s,
            steps: stats.steps,
            trace_hash: format_trace_hash(self.request.clock, stats.hash),
            ..self.record_from_tally(&tally)
        };
        let failure = failure
            .or_else(|| self.limits.exceeded_by(&record))
            .or_else(|| busy_wait::check_limit(self.limits.busy, &busy));
        let failure = match &stats.clue {
            Some(clue) => failure.map(|failure| clue.explain(failure)),
            None => failure,
        };
        let failure = failure.map(|mut failure| {
            failure.details.extend(scenario::stall::describe(&record.history));
            failure
        });
        let notes = busy_wait::add_warnings(&busy, stats.warnings);
        #[cfg(feature = "json-lines")]
        let (failure, notes, cause) = {
            let had_passed = failure.is_none();
            let (failure, notes) =
                crate::external_servers::adapt_result(failure, notes, self.request, &self.lives);
            (failure, notes, if had_passed { self.lives.cause() } else { cause })
        };
        let cause =
            failure.as_ref().and_then(|failure| cause.or(self.timing_cause(failure, stats.time)));
        finish_record(Record { cause, ..record }, failure, tally, notes)
    }

    /// Returns the failure with which the world ended, if any, explained by the state of the
    /// submission's threads.
    fn explained_failure(&self, end: End<WorkResult>, stats: &mut Stats) -> Option<Failure> {
        let stall = Stall::from_end(&end);
        let failure = blame::attribute_failure(end, stats.time, self.context)?;
        if self.request.command.is_none() {
            return Some(thread_waits::explain(failure, stall, self.nodes.as_deref(), stats));
        }
        // The threads that communicate with servers in other languages belong to the toolkit.
        let lists_threads = stall.is_some() && !failure.kind.says_nothing();
        Some(if lists_threads { Failure { details: Vec::new(), ..failure } } else { failure })
    }

    /// Returns the reason why the run lost a server's process, or `None` if no process was lost.
    /// Call this method before the servers are stopped.
    fn server_loss_cause(&self) -> Option<Cause> {
        let cause = self.nodes.as_ref().and_then(|nodes| nodes.loss_cause());
        #[cfg(feature = "json-lines")]
        let cause = cause.or_else(|| crate::external_servers::server_loss_cause(&self.lives));
        cause
    }

    fn timing_cause(&self, failure: &Failure, test_time: Duration) -> Option<Cause> {
        load::timing_cause(self.request.clock, failure.kind, test_time, self.context)
    }

    fn stop_servers(&mut self) {
        if let Some(nodes) = self.nodes.take() {
            nodes.stop();
        }
        #[cfg(feature = "json-lines")]
        self.lives.stop();
    }

    /// Returns the record of a pass, with the data that the test and its networks have collected.
    fn record_from_tally(&self, tally: &Tally) -> Record {
        let traffic = |counter| self.context.map_or(0, |context| context.traffic(counter));
        Record {
            watched: tally.watched.iter().map(watched_property).collect(),
            measurements: tally.measurements.clone(),
            history: tally.history.clone(),
            log_focus: tally.log_focus.clone(),
            situations: tally.situations.clone(),
            leads: tally.leads.clone(),
            wall_s: self.start.elapsed().as_secs_f64(),
            servers: tally.servers,
            rpcs: traffic(Network::total_count),
            bytes: traffic(Network::total_bytes),
            commits: tally.commits,
            lacks_log: !tally.has_log,
            ..Record::passed(self.request)
        }
    }
}

/// Formats the trace hash for the record. The result is empty on the real clock. It is also empty
/// if the simulation had to be interrupted, in which case `hash` is 0.
fn format_trace_hash(clock: Clock, hash: u64) -> String {
    match (clock, hash) {
        (Clock::Real, _) | (_, 0) => String::new(),
        (Clock::Sim, hash) => protocol::trace::hash::format(hash),
    }
}

fn watched_property(check: &labkit::PropertyCheck) -> Watched {
    let labkit::PropertyCheck { property, checks, not_observed, avoidable } = check.clone();
    let not_observed = not_observed.map(NotObserved::from);
    Watched { property: property.to_owned(), checks, not_observed, avoidable, violated: false }
}

pub(crate) fn with_failure(record: Record, failure: Failure) -> Record {
    Record { verdict: Verdict::Fail, failure: Some(failure), ..record }
}

/// Completes `record` with the verdict and with the notes of the test and the runtime. The notes
/// become details of the failure, or warnings if the run passed.
fn finish_record(
    record: Record,
    failure: Option<Failure>,
    tally: Tally,
    notes: Vec<Warning>,
) -> Record {
    let mut warnings = tally.warnings;
    match failure {
        None => {
            warnings.extend(notes);
            Record { warnings, ..record }
        }
        Some(mut failure) => {
            failure.step = failure.step.or(tally.step);
            failure.details.splice(..0, tally.account);
            let (existing_details, message) = (failure.details.clone(), failure.full_message());
            let is_new =
                |note: &String| !existing_details.contains(note) && !message.contains(note);
            failure.details.extend(notes.into_iter().map(|note| note.message).filter(is_new));
            with_failure(Record { warnings, ..record }, failure)
        }
    }
}
