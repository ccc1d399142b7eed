//! Exchanges messages between the judge and a node.
//!
//! On the simulated clock, the judge lets the node run for a limited time (a `Turn`) and waits for
//! its report. On the real clock, both sides can send at any time.

use std::hash::{DefaultHasher, Hasher};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use labapi::host::Launch;
use labrt::host;
use labrt::machine;
use labrt::thread;
use labrt::time::Duration;
use labrt::waits::Thread;
use labrt::world;
use protocol::Failure;
use protocol::node::frame::{FrameError, Receiver, Sender};
use protocol::node::{Event, Output, Report, Turn};
use rand::RngExt;

use super::outputs::protocol_violation;
use super::{Node, as_nanos_u64, lock};
use crate::output_reader::OutputReader;
use crate::pipe::Pipe;
use crate::spawner::Pipes;
use crate::verdict;

/// A payload for `world::end`. It is used if a run has certainly failed, but the details of the
/// failure have not arrived yet. The closure waits for the details and returns the failure.
pub struct PendingFailure(pub Box<dyn FnOnce() -> Failure + Send>);

/// Reads reports until the node sends its verdict, and returns the verdict as a failure.
fn wait_for_verdict(name: &str, mut receiver: Receiver<OutputReader>) -> Failure {
    loop {
        let report = match receiver.receive::<Report>() {
            Ok(report) => report,
            Err(error) => return protocol_violation(name, &error.to_string()),
        };
        if let Some(failure) = report.events.into_iter().find_map(verdict::failure_from_output) {
            return failure;
        }
    }
}

/// The judge's connection to a node.
pub(super) enum Connection {
    /// A connection on the simulated clock, where judge and node take turns. The lock is held while
    /// the node runs.
    Lockstep(Mutex<LockstepChannel>),
    /// A connection on the real clock, where the judge can send events at any time.
    Streaming(Mutex<Sender<Pipe>>),
}

/// The state of a connection on which the judge sends a `Turn` and then waits for the node's
/// `Report`.
pub(super) struct LockstepChannel {
    pipes: Pipes,
    /// A hasher that contains the run's secret. It generates a ticket for each `Turn`. A ticket is
    /// a number that the node cannot predict, and must repeat in its report.
    secret_hasher: DefaultHasher,
    /// Number of `Turn` messages that have been sent to the node.
    turn_count: u64,
    /// Whether the node process was found to be stuck. See
    /// [`StartedNode`](crate::spawner::StartedNode).
    is_stuck: Arc<AtomicBool>,
}

impl LockstepChannel {
    pub(super) fn new(pipes: Pipes, secret: DefaultHasher, is_stuck: Arc<AtomicBool>) -> Self {
        Self { pipes, secret_hasher: secret, turn_count: 0, is_stuck }
    }

    /// Sends `turn` to the node and waits for the node's report.
    fn exchange(&mut self, turn: Turn) -> Result<Report, FrameError> {
        // Do not send another `Turn` to a stuck node. The node has already been asked to report
        // where it is stuck. The timing of that request depended on the real clock, and the node
        // must not be able to use this information.
        if self.is_stuck.load(Ordering::Relaxed) {
            return Err(FrameError::Unanswered);
        }
        let mut secret = self.secret_hasher.clone();
        secret.write_u64(self.turn_count);
        self.turn_count += 1;
        let ticket = secret.finish() as u32;
        self.pipes.send(&Turn { ticket, ..turn })?;
        let report: Report = self.pipes.receive()?;
        // Reject a report that the node wrote before it received the `Turn`. If a node could report
        // in advance, it could count the waiting messages, and so learn how long other nodes had
        // worked.
        if report.ticket == ticket { Ok(report) } else { Err(FrameError::Unasked) }
    }
}

impl Node {
    /// Sends all queued events to the node. Used on the real clock. Events that are queued later
    /// are sent by a later call.
    pub(super) fn flush_events(&self, sender: &Mutex<Sender<Pipe>>) {
        let mut locked_sender = lock(sender);
        let events = std::mem::take(&mut self.inbox().events);
        if !events.is_empty() {
            // Ignore a send error, because the thread that reads the node's reports will detect the
            // broken connection.
            let _ = locked_sender.send(&Turn { events, ..Turn::default() });
        }
    }

    /// Receives and handles the node's outputs until the node is stopped. Used on the real clock.
    pub(super) fn listen(self: &Arc<Self>, mut receiver: Receiver<OutputReader>, launch: &Launch) {
        if let Connection::Streaming(sender) = &self.connection {
            self.flush_events(sender);
        }
        loop {
            let report = receiver.receive::<Report>();
            if self.inbox().is_stopped {
                return;
            }
            let Report { events, .. } = report.unwrap_or_else(|error| self.fail_run(&error));
            for output in events {
                if matches!(output, Output::Ends) {
                    let name = Arc::clone(&self.name);
                    world::end(PendingFailure(Box::new(move || wait_for_verdict(&name, receiver))));
                }
                self.handle_output(output, launch);
            }
        }
    }

    /// Lets the node run repeatedly, one `Turn` at a time, until the node is stopped. Used on the
    /// simulated clock.
    ///
    /// The calling thread belongs to the server's simulated machine. The node therefore uses that
    /// machine's clock, and is paused whenever that machine is paused.
    pub(super) fn run_turns(self: &Arc<Self>, launch: &Launch) {
        let mut wake_time = None;
        loop {
            self.wait_for_work(wake_time, launch.gathers_calls);
            let events = {
                let mut inbox = self.inbox();
                if inbox.is_stopped {
                    return;
                }
                inbox.wake_time = None;
                let mut events = std::mem::take(&mut inbox.events);
                if !inbox.deferred.is_empty() {
                    events.splice(..0, inbox.deferred.drain(..));
                }
                events
            };
            let now = as_nanos_u64(machine::elapsed());
            let next_event =
                host::next_event().map_or(now + as_nanos_u64(MAX_UNCONTENDED_TURN), as_nanos_u64);
            // If another thread is due sooner than `MAX_CONTENDED_TURN` from now, the node still
            // gets the full `MAX_CONTENDED_TURN`. The other thread has to wait, like a thread that
            // is already runnable.
            let quiet = next_event > now + as_nanos_u64(MAX_CONTENDED_TURN);
            let until = if quiet { next_event } else { now + as_nanos_u64(MAX_CONTENDED_TURN) };
            let probe = labrt::diagnosis::local_probe();
            let stall_mode = labrt::stall::mode();
            let turn = Turn { now, until, quiet, ticket: 0, events, probe, stall_mode };
            let report = host::run_frozen(|| self.exchange(turn));
            let Report { now: reported_now, wakes: requested_wake, waited, events, .. } =
                report.unwrap_or_else(|error| self.fail_run(&error));
            // The node could report a false time, so limit the elapsed time to the granted time
            // plus `MAX_OVERRUN_NS`.
            let elapsed = reported_now.saturating_sub(now).min(until - now + MAX_OVERRUN_NS);
            let worked = elapsed.saturating_sub(waited);
            if now + elapsed > next_event && !launch.gathers_calls {
                // Sleep for the elapsed time, so that other threads can run in that period. The
                // node models a separate machine, so other nodes must not wait for it or learn how
                // long it worked.
                thread::sleep(Duration::from_nanos(elapsed));
                if self.inbox().is_stopped {
                    return;
                }
            } else {
                host::pass(Duration::from_nanos(elapsed), Duration::from_nanos(worked));
            }
            wake_time = requested_wake.map(|at| Duration::from_nanos(at.max(now + elapsed)));
            self.inbox().wake_time = wake_time;
            for output in events {
                self.handle_output(output, launch);
            }
        }
    }

    /// Waits until the node has an event or is stopped, or until `wake_time`. If `runs_last` is
    /// set, this method then lets all other runnable threads run before it returns.
    fn wait_for_work(&self, wake_time: Option<Duration>, runs_last: bool) {
        let has_work = || {
            let inbox = self.inbox();
            inbox.is_stopped || !inbox.events.is_empty()
        };
        while !has_work() && wake_time.is_none_or(|at| at > machine::elapsed()) {
            self.notify.wait(wake_time);
        }
        if runs_last {
            host::go_last();
        }
        if !has_work() {
            // The node woke up without an event. Yield, because the node may have paused only to
            // let other threads run.
            thread::yield_now();
        } else if !runs_last
            && labrt::rand::rng().random_ratio(BATCH_PROBABILITY.0, BATCH_PROBABILITY.1)
        {
            thread::sleep(BATCH_DELAY);
        }
    }

    fn exchange(&self, turn: Turn) -> Result<Report, FrameError> {
        let Connection::Lockstep(turns) = &self.connection else { return Err(FrameError::Closed) };
        let report = lock(turns).exchange(turn)?;
        // After the first printed text, the reader of the reports forwards all further text.
        if report.has_printed && self.printed.is_empty() {
            self.printed.forward_to_log();
        }
        Ok(report)
    }

    /// Returns the state of the node's threads, or an empty list if the node cannot report it. Call
    /// this only while the simulation is paused or after it has ended.
    pub(super) fn threads(&self) -> Vec<Thread> {
        let Connection::Lockstep(turns) = &self.connection else { return Vec::new() };
        let Ok(mut turns) = turns.try_lock() else { return Vec::new() };
        let report = turns.exchange(Turn { events: vec![Event::Look], ..Turn::default() });
        match report.map_or_default(|report| report.events).pop() {
            Some(Output::Threads(threads)) => threads,
            _ => Vec::new(),
        }
    }
}

/// Maximum time for which a node may run without interruption if other threads want to run.
const MAX_CONTENDED_TURN: Duration = Duration::from_millis(1);
/// Maximum time for which a node may run without interruption if nothing else is scheduled.
const MAX_UNCONTENDED_TURN: Duration = Duration::from_secs(1);

/// Probability that the judge waits briefly before it delivers events to a node, as (numerator,
/// denominator). The wait lets responses that arrive in quick succession be delivered together. In
/// the other cases, an event is delivered immediately and alone.
const BATCH_PROBABILITY: (u32, u32) = (7, 8);
/// Time for which the judge collects further events before it delivers them to a node as a batch.
const BATCH_DELAY: Duration = Duration::from_micros(50);

/// Maximum time in nanoseconds by which a node's last step may exceed the time that it was granted.
const MAX_OVERRUN_NS: u64 = 1_000;
