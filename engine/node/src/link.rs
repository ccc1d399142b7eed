//! The pipes, and the judge as host of the world.

use std::fs::File;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use labapi::host::{is_ours, without_our_places};
use labrt::diagnosis;
use labrt::guest::{self, Host, Pause};
use labrt::waits::{self, Thread};
use labrt::world::Busy;
use protocol::node::frame::{Broken, Channel};
use protocol::node::{Event, Output, Report, Turn};

use crate::mail::Mail;
use crate::template::leave;
use crate::verdict;

/// The conversation with the judge.
pub type Pipes = Channel<File, File>;

/// The judge, who gives the world its time. Clones speak over the same pipes.
#[derive(Clone)]
pub(crate) struct Link {
    line: Arc<Mutex<Line>>,
    mail: Arc<Mail>,
    /// The turn that came before there was a world.
    first: Option<Turn>,
}

struct Line {
    pipes: Pipes,
    /// That of the current turn.
    ticket: u32,
}

impl Line {
    fn report(&mut self, report: Report) -> Result<(), Broken> {
        let ticket = self.ticket;
        match self.pipes.send(&Report { ticket, ..report }) {
            Err(Broken::TooLong(bytes)) => {
                self.pipes.send(&Report { ticket, ..verdict::instead_of(bytes) })
            }
            sent => sent,
        }
    }

    fn turn(&mut self) -> Result<Turn, Broken> {
        let turn: Turn = self.pipes.receive()?;
        self.ticket = turn.ticket;
        Ok(turn)
    }
}

impl Link {
    /// A link whose first turn has come already.
    pub(crate) fn new(pipes: Pipes, mail: Arc<Mail>, first: Turn) -> Self {
        let line = Line { pipes, ticket: first.ticket };
        Self { line: Arc::new(Mutex::new(line)), mail, first: Some(first) }
    }

    fn line(&self) -> MutexGuard<'_, Line> {
        self.line.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Ends the life with a last report.
    pub(crate) fn part(&self, pause: Pause) -> ! {
        let _ = self.report(pause);
        leave()
    }

    fn report(&self, pause: Pause) -> Result<(), Broken> {
        let Pause { now, wakes, waited } = pause;
        let (steps, clue) = diagnosis::take_news();
        let mut events = self.mail.collect();
        // They come first, since any other output may end the run.
        events.splice(..0, steps.into_iter().map(Output::Step).chain(clue.map(Output::Clue)));
        self.line().report(Report { now, wakes, waited, ticket: 0, events })
    }

    fn turn(&mut self, pause: Pause) -> Result<Turn, Broken> {
        if let Some(first) = self.first.take() {
            return Ok(first);
        }
        self.report(pause)?;
        let mut line = self.line();
        loop {
            let turn = line.turn()?;
            if !matches!(turn.events[..], [Event::Look]) {
                return Ok(turn);
            }
            let events = vec![Output::Threads(threads())];
            let Pause { now, wakes, .. } = pause;
            line.report(Report { now, wakes, events, ..Report::default() })?;
        }
    }
}

impl Host for Link {
    fn pause(&mut self, pause: Pause) -> guest::Turn {
        // A judge that has gone, or says what nobody understands, needs no node.
        let Ok(Turn { now, until, quiet, events, probe, .. }) = self.turn(pause) else { leave() };
        if let Some(probe) = probe {
            diagnosis::set_probe(probe);
        }
        let news = !events.is_empty();
        self.mail.deliver(events);
        guest::Turn { now, until, quiet, news }
    }

    fn busy(&mut self, Busy { thread, at }: Busy) {
        self.mail.tell(Output::Busy { thread, at });
    }
}

/// The threads that the submission has started, and those that are in one of its functions.
fn threads() -> Vec<Thread> {
    let mut threads = waits::here();
    threads.retain(|thread| !thread.at.as_deref().is_some_and(is_ours) || !thread.holds.is_empty());
    without_our_places(threads)
}
