//! One process of the submission's command, and the conversation with it.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::sync::Arc;
use std::time::{Duration, Instant};

use node::output_reader::Printed;
use node::spawner::{self, Spawner};
use node::template::order;
use protocol::{Cause, NodeCommand};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use serde::de::IgnoredAny;

use super::lives::{LifeId, Lives, shown};
use super::message::{Action, Event};

/// The longest line that is read, in bytes.
const MOST_BYTES: u64 = 64 << 20;
/// A line that comes in pieces is parsed before its end only up to this many bytes.
const SHORT_LINE: usize = 4096;
/// The most actions that answer one event.
const MOST_ACTIONS: usize = 100_000;
/// Wall time for the answer to one event.
const TIMEOUT: Duration = Duration::from_secs(20);
/// The most of it that one look takes, however long that was: if we woke late, the machine stood
/// still, as a laptop does that is closed, and the program with it.
const LOOK: Duration = Duration::from_millis(100);

/// A process that is ended when this is dropped.
pub(super) struct Program {
    process: spawner::Life,
    template: Arc<Spawner>,
    to: File,
    from: BufReader<File>,
    /// What it writes to standard error; none when it has closed that.
    printed: Option<Printed>,
    /// The run's processes, and which of them this is.
    lives: Arc<Lives>,
    life: LifeId,
    /// The line of the latest event.
    pub(super) event: Vec<u8>,
    /// The lines of its answer so far, one for each action.
    pub(super) answer: Vec<u8>,
}

impl Program {
    /// Starts the command. What it writes to standard error belongs to the log of the run; each has
    /// a pipe of its own for that, since a shared one could be read by all.
    ///
    /// # Errors
    /// When it cannot be started.
    pub(super) fn start(command: &NodeCommand, lives: &Arc<Lives>) -> io::Result<Self> {
        let lost = |_: &io::Error| lives.lose(Cause::Killed);
        let template = lives.template(command).inspect_err(lost)?;
        let (process, from, to, printed) = template.begin_with_pipes().inspect_err(lost)?;
        Ok(Self {
            process,
            template,
            to,
            from: BufReader::new(from),
            printed: Some(printed.relative_to(&command.folder)),
            lives: Arc::clone(lives),
            life: lives.begin(),
            event: Vec::new(),
            answer: Vec::new(),
        })
    }

    /// Tells it of an event; its actions, up to the one that says that it is done.
    ///
    /// # Errors
    /// When it ends, takes too long, or says something that is no action.
    pub(super) fn tell(&mut self, event: &Event) -> io::Result<Vec<Action>> {
        let mut line = serde_json::to_vec(event)?;
        line.push(b'\n');
        self.exchange(line)
    }

    /// Like [`tell`](Self::tell), for an event that is a line already.
    pub(super) fn exchange(&mut self, event: Vec<u8>) -> io::Result<Vec<Action>> {
        self.event = event;
        self.answer.clear();
        if self.to.write_all(&self.event).is_err() {
            return Err(self.ended());
        }
        let mut left = if protocol::debugging::is_on() { Duration::MAX } else { TIMEOUT };
        let mut actions = Vec::new();
        loop {
            match self.action(&mut left)? {
                Action::Done => break,
                _ if actions.len() == MOST_ACTIONS => {
                    let why = format!("it answered one event with over {MOST_ACTIONS} actions");
                    return Err(io::Error::other(why));
                }
                action => actions.push(action),
            }
        }
        self.pass_on();
        self.lives.keep(self.life, &self.event, self.answer.clone());
        Ok(actions)
    }

    /// Passes on what it has printed.
    fn pass_on(&mut self) {
        if self.printed.as_ref().is_some_and(|printed| !printed.pass_on().1) {
            self.printed = None;
        }
    }

    fn action(&mut self, left: &mut Duration) -> io::Result<Action> {
        let start = self.answer.len();
        while self.answer.len() == start || self.answer.last() != Some(&b'\n') {
            if self.from.buffer().is_empty() {
                // Two objects in a line never become an action, however long we wait.
                if has_two_objects(&self.answer[start..]) {
                    return Err(io::Error::other(needs_newline(&self.answer[start..])));
                }
                self.wait(left)?;
            }
            let room = MOST_BYTES - (self.answer.len() - start) as u64;
            // Only what is there is read, so that nobody waits here.
            let there = self.from.fill_buf()?.len() as u64;
            if there == 0 {
                return Err(self.ended());
            }
            let part = (&mut self.from).take(there.min(room)).read_until(b'\n', &mut self.answer);
            if part? as u64 == room {
                let why = format!("it wrote a line of over {} MiB", MOST_BYTES >> 20);
                return Err(io::Error::other(why));
            }
        }
        let line = &self.answer[start..];
        serde_json::from_slice(line).map_err(|error| {
            let why = format!("it wrote a line that is no action ({error}): {}", shown(line));
            io::Error::other(why)
        })
    }

    /// Waits until there is an answer to read, and passes on what it prints meanwhile.
    fn wait(&mut self, left: &mut Duration) -> io::Result<()> {
        let look = Timespec { tv_sec: 0, tv_nsec: LOOK.as_nanos() as i64 };
        while !left.is_zero() {
            let began = Instant::now();
            let mut pipes = vec![PollFd::new(self.from.get_ref(), PollFlags::IN)];
            let printed = self.printed.as_ref();
            pipes.extend(printed.map(|printed| PollFd::new(printed, PollFlags::IN)));
            let ready = poll(&mut pipes, Some(&look));
            *left = left.saturating_sub(began.elapsed().min(LOOK));
            match ready {
                Ok(0) | Err(rustix::io::Errno::INTR) => {}
                Ok(_) if !pipes[0].revents().is_empty() => return Ok(()),
                Ok(_) => {
                    // Who prints without end takes its own time by that.
                    let began = Instant::now();
                    self.pass_on();
                    *left = left.saturating_sub(began.elapsed());
                }
                Err(error) => {
                    self.lives.lose(Cause::Killed);
                    return Err(error.into());
                }
            }
        }
        self.lives.lose(Cause::Limit);
        let unfinished = self.answer.rsplit(|byte| *byte == b'\n').next().unwrap_or_default();
        Err(io::Error::other(match unfinished {
            [] => format!("it did not say `done` within {} s", TIMEOUT.as_secs()),
            line => needs_newline(line),
        }))
    }

    fn ended(&mut self) -> io::Error {
        let status = self.template.how(self.process);
        self.pass_on();
        let (cause, why) = match status {
            Ok(order::NEVER_BEGAN) => (Cause::Refused, "the run has no process left for it".into()),
            Ok(status) => {
                let status = ExitStatus::from_raw(status);
                (Cause::of_status(status), format!("it ended with {status}"))
            }
            Err(error) => (Cause::Killed, format!("it ended: {error}")),
        };
        self.lives.lose(cause);
        io::Error::other(why)
    }
}

/// Whether a short unfinished line goes on after a whole JSON value.
fn has_two_objects(line: &[u8]) -> bool {
    let values = serde_json::Deserializer::from_slice(line).into_iter::<IgnoredAny>();
    line.len() <= SHORT_LINE && values.take(2).flatten().count() == 2
}

fn needs_newline(line: &[u8]) -> String {
    format!("it did not end a line; each JSON object needs a newline after it: {}", shown(line))
}

impl Drop for Program {
    fn drop(&mut self) {
        self.template.end(self.process);
        self.pass_on();
    }
}
