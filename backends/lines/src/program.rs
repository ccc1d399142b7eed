//! One process of the submission's command, and the conversation with it.

use std::cell::OnceCell;
use std::fmt;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::ops::Range;
use std::os::fd::AsFd;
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

use super::crash::Silence;
use super::lives::{LifeId, Lives, shown};
use super::message::{Action, Event};
use super::output::Output;
use super::sources::{Language, Sources};

/// The longest line that is read, in bytes.
const MOST_BYTES: u64 = 64 << 20;
/// A line that comes in pieces is parsed before its end only up to this many bytes.
const SHORT_LINE: usize = 4096;
/// The most common line, as our libraries write it.
const DONE: &[u8] = b"{\"type\":\"done\"}\n";
/// The most actions that answer one event.
const MOST_ACTIONS: usize = 100_000;
/// Wall time for the answer to one event.
const TIMEOUT: Duration = Duration::from_secs(20);
/// The most of it that one look takes, however long that was: if we woke late, the machine stood
/// still, as a laptop does that is closed, and the program with it.
const LOOK: Duration = Duration::from_millis(100);

/// Wall time in which a process that is ending, or was interrupted, can print its last words.
const LAST_WORDS: Duration = Duration::from_secs(2);

/// Why a process has not answered an event.
#[derive(Debug)]
pub(super) enum NoAnswer {
    Silent(Silence),
    /// It has broken the protocol, or cannot be reached; in words.
    Other(String),
}

impl fmt::Display for NoAnswer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Silent(Silence::Ended(status)) => write!(f, "it ended with {status}"),
            Self::Silent(Silence::Hangs(waited)) => {
                write!(f, "it did not say `done` within {} s", waited.as_secs())
            }
            Self::Other(why) => f.write_str(why),
        }
    }
}

impl<E: std::error::Error> From<E> for NoAnswer {
    fn from(error: E) -> Self {
        Self::Other(error.to_string())
    }
}

/// A process that is ended when this is dropped.
pub(super) struct Program {
    process: spawner::Life,
    template: Arc<Spawner>,
    to: File,
    from: BufReader<File>,
    /// The program's standard error, and whether that is still open.
    printed: Printed,
    may_print: bool,
    /// The text that it has printed since the latest event.
    output: Output,
    /// Whether that text is kept from the log of the run.
    is_muted: bool,
    pub(super) command: NodeCommand,
    sources: OnceCell<Sources>,
    /// The run's processes, and which of them this is.
    lives: Arc<Lives>,
    life: LifeId,
    /// Wall time for the answer to one event.
    patience: Duration,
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
            printed: printed.relative_to(&command.folder),
            may_print: true,
            output: Output::default(),
            is_muted: false,
            command: command.clone(),
            sources: OnceCell::new(),
            lives: Arc::clone(lives),
            life: lives.begin(),
            patience: if protocol::debugging::is_on() { Duration::MAX } else { TIMEOUT },
            event: Vec::new(),
            answer: Vec::new(),
        })
    }

    /// Keeps what it prints from the log, which has the lines of the process that it repeats.
    pub(super) fn muted(mut self) -> Self {
        self.is_muted = true;
        self
    }

    /// Returns the submission's files, which are listed on first use.
    pub(super) fn sources(&self) -> &Sources {
        self.sources.get_or_init(|| Sources::read(&self.command.folder))
    }

    /// Whether it has printed something since the latest event.
    pub(super) fn has_output(&self) -> bool {
        !self.output.is_empty()
    }

    /// Takes the text that it has printed since the latest event.
    pub(super) fn take_output(&mut self) -> String {
        self.output.take(&self.command.folder)
    }

    /// Tells it of an event; its actions, up to the one that says that it is done.
    ///
    /// # Errors
    /// When it ends, takes too long, or says something that is no action.
    pub(super) fn tell(&mut self, event: &Event) -> Result<Vec<Action>, NoAnswer> {
        let mut line = std::mem::take(&mut self.event);
        line.clear();
        serde_json::to_writer(&mut line, event)?;
        line.push(b'\n');
        self.exchange(line)
    }

    /// Like [`tell`](Self::tell), for an event that is a line already.
    pub(super) fn exchange(&mut self, event: Vec<u8>) -> Result<Vec<Action>, NoAnswer> {
        self.event = event;
        self.answer.clear();
        self.output.clear();
        if self.to.write_all(&self.event).is_err() {
            return Err(self.ended());
        }
        let mut left = self.patience;
        let mut actions = Vec::new();
        loop {
            match self.action(&mut left)? {
                Action::Done => break,
                _ if actions.len() == MOST_ACTIONS => {
                    let why = format!("it answered one event with over {MOST_ACTIONS} actions");
                    return Err(NoAnswer::Other(why));
                }
                action => actions.push(action),
            }
        }
        self.pass_on();
        self.lives.keep(self.life, &self.event, self.answer.clone());
        Ok(actions)
    }

    /// Passes on what it has written to standard error.
    fn pass_on(&mut self) {
        let Self { printed, output, is_muted, .. } = self;
        if self.may_print {
            let take = |text: &[u8]| print(text, output, (!*is_muted).then_some(printed));
            self.may_print = printed.drain(take).1;
        }
    }

    /// Treats the answer's bytes in `range` as printed text, and removes them.
    fn divert(&mut self, range: Range<usize>) {
        let log = (!self.is_muted).then_some(&self.printed);
        print(self.answer.drain(range).as_slice(), &mut self.output, log);
    }

    /// Reads the next action.
    ///
    /// Our libraries send prints to standard error once they run. Code that runs earlier, or has
    /// kept the old stream, still prints between their actions, so that text is taken as printed.
    fn action(&mut self, left: &mut Duration) -> Result<Action, NoAnswer> {
        let start = self.answer.len();
        loop {
            self.read_line(left)?;
            let line = &self.answer[start..];
            if line == DONE {
                return Ok(Action::Done);
            }
            let error = match serde_json::from_slice(line) {
                Ok(action) => return Ok(action),
                Err(error) => error,
            };
            let (began, text) = (Instant::now(), before_action(line));
            if text == 0 || self.sources().language.is_none() {
                return Err(NoAnswer::Other(no_action(line, &error)));
            }
            let has_action = text < line.len();
            self.divert(start..start + text);
            if has_action {
                let line = &self.answer[start..];
                return serde_json::from_slice(line)
                    .map_err(|error| NoAnswer::Other(no_action(line, &error)));
            }
            *left = left.saturating_sub(began.elapsed().min(LOOK));
        }
    }

    /// Appends the next line of its standard output to the answer.
    fn read_line(&mut self, left: &mut Duration) -> Result<(), NoAnswer> {
        let start = self.answer.len();
        while self.answer.len() == start || self.answer.last() != Some(&b'\n') {
            if self.from.buffer().is_empty() {
                // Two objects in a line never become an action, however long we wait.
                if has_two_objects(&self.answer[start..]) && self.sources().language.is_none() {
                    return Err(NoAnswer::Other(needs_newline(&self.answer[start..])));
                }
                if !self.wait(left)? {
                    return Err(self.timed_out(start));
                }
            }
            let room = MOST_BYTES - (self.answer.len() - start) as u64;
            // Only what is there is read, so that nobody waits here.
            let there = self.from.fill_buf()?.len() as u64;
            if there == 0 {
                self.divert(start..self.answer.len());
                return Err(self.ended());
            }
            let part = (&mut self.from).take(there.min(room)).read_until(b'\n', &mut self.answer);
            if part? as u64 == room {
                let why = format!("it wrote a line of over {} MiB", MOST_BYTES >> 20);
                return Err(NoAnswer::Other(why));
            }
        }
        Ok(())
    }

    /// Waits until there is an answer to read, and passes on what it prints meanwhile. Returns
    /// false if no time is `left` before that.
    fn wait(&mut self, left: &mut Duration) -> io::Result<bool> {
        while !left.is_zero() {
            let began = Instant::now();
            let mut pipes = [self.from.get_ref().as_fd(), self.printed.as_fd()]
                .map(|pipe| PollFd::from_borrowed_fd(pipe, PollFlags::IN));
            let ready = look(&mut pipes[..=usize::from(self.may_print)]);
            *left = left.saturating_sub(began.elapsed().min(LOOK));
            match ready {
                Ok(0) | Err(rustix::io::Errno::INTR) => {}
                Ok(_) if !pipes[0].revents().is_empty() => return Ok(true),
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
        Ok(false)
    }

    /// Gives up on it, after it was asked to print its stack. Its unfinished line begins at `start`
    /// of the answer.
    fn timed_out(&mut self, start: usize) -> NoAnswer {
        self.lives.lose(Cause::Limit);
        let signal = match (self.sources().language, &self.answer[start..]) {
            (None, []) => return NoAnswer::Silent(Silence::Hangs(TIMEOUT)),
            (None, unfinished) => return NoAnswer::Other(needs_newline(unfinished)),
            (Some(Language::Python), _) => order::INTERRUPT,
            (Some(Language::Go | Language::Java), _) => order::QUIT,
        };
        self.divert(start..self.answer.len());
        self.template.signal(self.process, signal);
        // Java prints its stacks to standard output, and goes on.
        let end = Instant::now() + LAST_WORDS;
        while self.wait(&mut end.saturating_duration_since(Instant::now())).unwrap_or(false)
            && let Ok(text @ [_, ..]) = self.from.fill_buf()
        {
            let bytes = text.len();
            self.output.push(text);
            self.from.consume(bytes);
        }
        self.pass_on();
        NoAnswer::Silent(Silence::Hangs(TIMEOUT))
    }

    fn ended(&mut self) -> NoAnswer {
        // Java closes standard output before it prints a report, which may not fit into the pipe.
        let mut left = TIMEOUT;
        while self.may_print && !left.is_zero() {
            let began = Instant::now();
            let _ = look(&mut [PollFd::new(&self.printed, PollFlags::IN)]);
            self.pass_on();
            left = left.saturating_sub(began.elapsed().min(LOOK));
        }
        if self.may_print {
            self.lives.lose(Cause::Limit);
            return NoAnswer::Silent(Silence::Hangs(TIMEOUT));
        }
        let (cause, why) = match self.template.how(self.process) {
            Ok(order::NEVER_BEGAN) => {
                (Cause::Refused, NoAnswer::Other("the run has no process left for it".into()))
            }
            Ok(status) => {
                let status = ExitStatus::from_raw(status);
                (Cause::of_status(status), NoAnswer::Silent(Silence::Ended(status)))
            }
            Err(error) => (Cause::Killed, NoAnswer::Other(format!("it ended: {error}"))),
        };
        self.lives.lose(cause);
        why
    }
}

/// Waits for one of `pipes`, but no longer than [`LOOK`]. Returns how many are ready.
fn look(pipes: &mut [PollFd<'_>]) -> rustix::io::Result<usize> {
    poll(pipes, Some(&Timespec { tv_sec: 0, tv_nsec: LOOK.as_nanos() as i64 }))
}

/// Adds printed `text` to `output`, and to the `log` of the run if there is one.
fn print(text: &[u8], output: &mut Output, log: Option<&Printed>) {
    output.push(text);
    if let Some(log) = log {
        log.tell(text);
    }
}

/// Returns the number of bytes in `line` before an action as our libraries write it: all of them if
/// it has none.
fn before_action(line: &[u8]) -> usize {
    let is_action = |at: &usize| {
        let kind = line[*at..].strip_prefix(br#"{"type":"#).map(<[u8]>::trim_ascii_start);
        let kind = kind.and_then(|rest| rest.split(|byte| *byte == b'"').nth(1));
        kind.is_some_and(|kind| Action::TYPES.iter().any(|known| known.as_bytes() == kind))
    };
    (0..line.len()).find(is_action).unwrap_or(line.len())
}

/// Says what is wrong with a `line` of standard output that is no action.
fn no_action(line: &[u8], error: &serde_json::Error) -> String {
    if line.trim_ascii_start().starts_with(b"{\"") {
        return format!("it wrote a wrong action ({error}): {}", shown(line));
    }
    format!(
        "it printed `{}` to standard output, where only JSON lines may go. Print to standard error",
        shown(line)
    )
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
