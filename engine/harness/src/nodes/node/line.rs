//! How judge and node speak: in turns on the simulated clock, at any time on the real one.

use std::fs::File;
use std::hash::{DefaultHasher, Hasher};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use ::node::output_reader::OutputReader;
use ::node::spawner::Pipes;
use labapi::host::Launch;
use labrt::host;
use labrt::machine;
use labrt::thread;
use labrt::time::Duration;
use labrt::waits::Thread;
use labrt::world;
use protocol::Failure;
use protocol::node::frame::{Broken, Receiver, Sender};
use protocol::node::{Event, Output, Report, Turn};
use rand::RngExt;

use super::outputs::broken;
use super::{Node, nanos};
use crate::outcome::{self, Awaited};

/// Waits until a node says what is wrong with it, and returns that as a failure.
fn verdict(name: &str, mut from: Receiver<OutputReader>) -> Failure {
    loop {
        let report = match from.receive::<Report>() {
            Ok(report) => report,
            Err(why) => return broken(name, &why.to_string()),
        };
        for output in report.events {
            if let Output::Verdict { kind, message, location, details } = output {
                return outcome::found_by_runtime(kind, message, location, details);
            }
        }
    }
}

/// The way to a node.
pub(super) enum Line {
    /// In turns, on the simulated clock. Held while a turn lasts.
    Turns(Mutex<Turns>),
    /// Whenever there is something to say, on the real clock.
    Open(Mutex<Sender<File>>),
}

/// A conversation in turns.
pub(super) struct Turns {
    pipes: Pipes,
    /// Has taken in what the node must not know.
    secret: DefaultHasher,
    /// How many there were.
    count: u64,
    /// See [`StartedLife`](::node::spawner::StartedLife).
    is_stuck: Arc<AtomicBool>,
}

impl Turns {
    pub(super) fn new(pipes: Pipes, secret: DefaultHasher, is_stuck: Arc<AtomicBool>) -> Self {
        Self { pipes, secret, count: 0, is_stuck }
    }

    /// Gives the node a turn, and waits for its report.
    fn exchange(&mut self, turn: Turn) -> Result<Report, Broken> {
        // When it was asked tells it the time, so it must not go on.
        if self.is_stuck.load(Ordering::Relaxed) {
            return Err(Broken::Unanswered);
        }
        let mut secret = self.secret.clone();
        secret.write_u64(self.count);
        self.count += 1;
        let ticket = secret.finish() as u32;
        self.pipes.send(&Turn { ticket, ..turn })?;
        let report: Report = self.pipes.receive()?;
        // One who could report ahead would see by how many turns have come how long others worked.
        if report.ticket == ticket { Ok(report) } else { Err(Broken::Unasked) }
    }
}

impl Node {
    /// Sends what there is for it, on the real clock. Who comes later sends the rest.
    pub(super) fn hand_over(&self, to: &Mutex<Sender<File>>) {
        let mut to = to.lock().unwrap_or_else(PoisonError::into_inner);
        let events = std::mem::take(&mut self.inbox().events);
        if !events.is_empty() {
            // Whoever listens to it learns why it cannot be reached.
            let _ = to.send(&Turn { events, ..Turn::default() });
        }
    }

    /// Takes in what it does until it is over, on the real clock.
    pub(super) fn listen(self: &Arc<Self>, mut from: Receiver<OutputReader>, launch: &Launch) {
        if let Line::Open(to) = &self.line {
            self.hand_over(to);
        }
        loop {
            let report = from.receive::<Report>();
            if self.inbox().is_over {
                return;
            }
            let Report { events, .. } = report.unwrap_or_else(|why| self.died(&why));
            for output in events {
                if matches!(output, Output::Ends) {
                    let name = Arc::clone(&self.name);
                    world::end(Awaited(Box::new(move || verdict(&name, from))));
                }
                self.take(output, launch);
            }
        }
    }

    /// Gives it its turns until it is over, on the simulated clock. This thread runs on the
    /// server's machine, so the node has that machine's clock and pauses.
    pub(super) fn take_turns(self: &Arc<Self>, launch: &Launch) {
        let mut wakes = None;
        loop {
            self.wait_for_work(wakes, launch.gathers_calls);
            let events = {
                let mut inbox = self.inbox();
                if inbox.is_over {
                    return;
                }
                inbox.wakes = None;
                let mut events = std::mem::take(&mut inbox.events);
                events.splice(..0, inbox.deferred.drain(..));
                events
            };
            let now = nanos(machine::elapsed());
            let next = host::next_event().map_or(now + nanos(ALONE), nanos);
            // Others who want to run a moment later wait, as those do who want to run now.
            let quiet = next > now + nanos(TURN);
            let until = if quiet { next } else { now + nanos(TURN) };
            let probe = labrt::diagnosis::local_probe();
            let turn = Turn { now, until, quiet, ticket: 0, events, probe };
            let report = host::stand_still(|| self.exchange(turn));
            let Report { now: then, wakes: wants, waited, events, .. } =
                report.unwrap_or_else(|why| self.died(&why));
            // It may say what it likes, and gets no more time than it was given, and a step.
            let took = then.saturating_sub(now).min(until - now + STEP_NS);
            let worked = took.saturating_sub(waited);
            if now + took > next && !launch.gathers_calls {
                // It has a machine to itself: who wants to run meanwhile does not wait for it, and
                // so learns nothing of it.
                thread::sleep(Duration::from_nanos(took));
                if self.inbox().is_over {
                    return;
                }
            } else {
                host::pass(Duration::from_nanos(took), Duration::from_nanos(worked));
            }
            wakes = wants.map(|at| Duration::from_nanos(at.max(now + took)));
            self.inbox().wakes = wakes;
            for output in events {
                self.take(output, launch);
            }
        }
    }

    /// Waits until there is something for it, or it wants to run.
    fn wait_for_work(&self, wakes: Option<Duration>, comes_last: bool) {
        let has_work = || {
            let inbox = self.inbox();
            inbox.is_over || !inbox.events.is_empty()
        };
        while !has_work() && wakes.is_none_or(|at| at > machine::elapsed()) {
            self.notify.wait(wakes);
        }
        if comes_last {
            host::go_last();
        }
        if !has_work() {
            // It has only paused, so that others can have their say.
            thread::yield_now();
        } else if !comes_last && labrt::rand::rng().random_ratio(GATHERED.0, GATHERED.1) {
            thread::sleep(GATHER);
        }
    }

    fn exchange(&self, turn: Turn) -> Result<Report, Broken> {
        let Line::Turns(turns) = &self.line else { return Err(Broken::Closed) };
        turns.lock().unwrap_or_else(PoisonError::into_inner).exchange(turn)
    }

    /// Returns what the node's threads are doing, while the world stands still or is over. Nothing,
    /// if the node cannot say.
    pub(in super::super) fn threads(&self) -> Vec<Thread> {
        let Line::Turns(turns) = &self.line else { return Vec::new() };
        let Ok(mut turns) = turns.try_lock() else { return Vec::new() };
        let report = turns.exchange(Turn { events: vec![Event::Look], ..Turn::default() });
        match report.map(|report| report.events).unwrap_or_default().pop() {
            Some(Output::Threads(threads)) => threads,
            _ => Vec::new(),
        }
    }
}

/// The longest turn while others want to run.
const TURN: Duration = Duration::from_millis(1);
/// The longest turn while nobody does.
const ALONE: Duration = Duration::from_secs(1);

/// Share of cases in which events for a node are gathered for a moment, so that answers in quick
/// succession take one turn: so many of so many. In the other cases an event is passed on at once,
/// and alone.
const GATHERED: (u32, u32) = (7, 8);
/// Length of that moment.
const GATHER: Duration = Duration::from_micros(50);

/// Longest time that a step takes beyond a turn's end, in nanoseconds.
const STEP_NS: u64 = 1_000;
