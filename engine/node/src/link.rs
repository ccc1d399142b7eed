//! Connects a node's simulation to the judge, which assigns the node its time slices.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use labapi::host::{is_ours, without_our_places};
use labrt::guest::{self, Host, Pause};
use labrt::waits::{self, Thread};
use labrt::world::Busy;
use labrt::{diagnosis, stall};
use protocol::Warning;
use protocol::node::frame::{Channel, FrameError};
use protocol::node::{Event, Output, Report, Turn};

use crate::mailbox::Mailbox;
use crate::pipe::Pipe;
use crate::template::exit_node;
use crate::verdict;

/// A node's message channel to and from the judge.
pub type Pipes = Channel<Pipe, Pipe>;

/// A node's connection to the judge, which controls the node's simulated time. Clones share the
/// same pipes.
#[derive(Clone)]
pub(crate) struct JudgeLink {
    connection: Arc<Mutex<Connection>>,
    mailbox: Arc<Mailbox>,
    /// The first time slice from the judge, which was received before the simulation started.
    first_turn: Option<Turn>,
}

struct Connection {
    pipes: Pipes,
    /// The random number that the judge sent with the current time slice. The node's report must
    /// repeat it.
    ticket: u32,
}

impl Connection {
    fn send_report(&mut self, report: Report) -> Result<(), FrameError> {
        let ticket = self.ticket;
        let has_printed = labrt::printing::has_printed();
        let mut send = |report| self.pipes.send(&Report { ticket, has_printed, ..report });
        match send(report) {
            Err(FrameError::TooLong(bytes)) => send(verdict::oversize_failure_report(bytes)),
            result => result,
        }
    }

    fn receive_turn(&mut self) -> Result<Turn, FrameError> {
        let turn: Turn = self.pipes.receive()?;
        self.ticket = turn.ticket;
        Ok(turn)
    }
}

impl JudgeLink {
    /// Creates a link to the judge. `first_turn` is the first time slice, which has already been
    /// received.
    pub(crate) fn new(pipes: Pipes, mailbox: Arc<Mailbox>, first_turn: Turn) -> Self {
        let connection = Connection { pipes, ticket: first_turn.ticket };
        Self { connection: Arc::new(Mutex::new(connection)), mailbox, first_turn: Some(first_turn) }
    }

    fn lock_connection(&self) -> MutexGuard<'_, Connection> {
        self.connection.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Sends a final report to the judge, and exits the process.
    pub(crate) fn report_and_exit(&self, pause: Pause) -> ! {
        let _ = self.send_report(pause);
        exit_node()
    }

    fn send_report(&self, pause: Pause) -> Result<(), FrameError> {
        let Pause { now, wakes, waited } = pause;
        let (steps, clue) = diagnosis::take_news();
        let mut events = self.mailbox.take_outputs();
        // Put the diagnostics first, because any other output may end the run. `steps` are the
        // recorded thread steps, and `clue` is a mistake that may explain a later failure.
        let stalls = stall::take_reports();
        if !steps.is_empty() || clue.is_some() || !stalls.is_empty() {
            let diagnostics = steps.into_iter().map(Output::Step).chain(clue.map(Output::Clue));
            events.splice(..0, diagnostics.chain(stalls.into_iter().map(Output::Stall)));
        }
        if diagnosis::take_blocked_by_rpc() {
            events.push(Output::BlockedByRpc);
        }
        self.lock_connection().send_report(Report {
            now,
            wakes,
            waited,
            events,
            ..Report::default()
        })
    }

    fn next_turn(&mut self, pause: Pause) -> Result<Turn, FrameError> {
        if let Some(first_turn) = self.first_turn.take() {
            return Ok(first_turn);
        }
        self.send_report(pause)?;
        let mut connection = self.lock_connection();
        loop {
            let turn = connection.receive_turn()?;
            if !matches!(turn.events[..], [Event::Look]) {
                return Ok(turn);
            }
            let events = vec![Output::Threads(submission_threads(&self.mailbox))];
            let Pause { now, wakes, .. } = pause;
            connection.send_report(Report { now, wakes, events, ..Report::default() })?;
        }
    }
}

impl Host for JudgeLink {
    fn pause(&mut self, pause: Pause) -> guest::Turn {
        // Exit if the judge has disconnected or has sent a malformed message.
        let Ok(Turn { now, until, quiet, events, probe, stall_mode, .. }) = self.next_turn(pause)
        else {
            exit_node()
        };
        if let Some(probe) = probe {
            diagnosis::set_probe(probe);
        }
        stall::set_mode(stall_mode);
        let has_events = !events.is_empty();
        self.mailbox.deliver(events);
        guest::Turn { now, until, quiet, news: has_events }
    }

    fn busy(&mut self, Busy { thread, at }: Busy) {
        self.mailbox.send(Output::Busy { thread, at });
    }

    fn note(&mut self, note: Warning) {
        self.mailbox.send(Output::Note(note));
    }
}

/// Returns the threads that may be running the submission's code. A thread is left out if its last
/// known location is in the toolkit's hosting code and the thread holds no lock.
fn submission_threads(mailbox: &Mailbox) -> Vec<Thread> {
    let mut threads = waits::here();
    threads.retain(|thread| !thread.at.as_deref().is_some_and(is_ours) || !thread.holds.is_empty());
    let rpcs = mailbox.rpcs_by_thread();
    for thread in &mut threads {
        if let Some(wait) = &mut thread.wait {
            wait.rpc = rpcs.get(&thread.id).copied();
        }
    }
    without_our_places(threads)
}
