//! Starts one process of the submission's command, sends it events and reads its actions.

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

use super::crash::FailureMode;
use super::message::{Action, Event};
use super::output::OutputBuffer;
use super::sources::{Language, Sources};
use super::transcript::{IncarnationId, Lives, display_line};

/// Maximum length of a line from a server, in bytes.
const MAX_LINE_BYTES: u64 = 64 << 20;
/// Maximum length, in bytes, of an incomplete line that is checked for a missing newline between
/// two JSON objects.
const MAX_PARTIAL_LINE_BYTES: usize = 4096;
/// The `done` action exactly as the toolkit's server libraries write it. It is the most common
/// line, so it is recognized without parsing.
const DONE_LINE: &[u8] = b"{\"type\":\"done\"}\n";
/// Maximum number of actions in the response to one event.
const MAX_ACTIONS: usize = 100_000;
/// Wall-clock time limit for the response to one event.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(20);
/// Timeout of a single poll of a server's pipes. At most this much time per poll is counted against
/// the response timeout. If a poll takes longer, the whole machine was suspended (like a closed
/// laptop), and the server could not run either.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Wall-clock time that a hanging process gets to print its stack trace after it has been
/// interrupted.
const STACK_DUMP_TIMEOUT: Duration = Duration::from_secs(2);

/// The reason why a server process gave no valid response to an event.
#[derive(Debug)]
pub(super) enum ResponseError {
    Unresponsive(FailureMode),
    /// The process violated the protocol or cannot be reached. The string is the error message.
    Other(String),
}

impl fmt::Display for ResponseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unresponsive(FailureMode::Exited(status)) => {
                write!(f, "the program ended with {status}")
            }
            Self::Unresponsive(FailureMode::TimedOut(waited)) => {
                write!(f, "the program did not send `done` within {} s", waited.as_secs())
            }
            Self::Other(message) => f.write_str(message),
        }
    }
}

impl<E: std::error::Error> From<E> for ResponseError {
    fn from(error: E) -> Self {
        Self::Other(error.to_string())
    }
}

/// A running server process. Dropping this value terminates the process.
pub(super) struct ServerProcess {
    process: spawner::NodeId,
    spawner: Arc<Spawner>,
    stdin: File,
    stdout: BufReader<File>,
    /// The pipe from the standard error of the process.
    stderr: Printed,
    is_stderr_open: bool,
    /// The text that the process has printed since the latest event.
    output: OutputBuffer,
    /// Whether the text that the process prints is left out of the run's log.
    is_muted: bool,
    pub(super) command: NodeCommand,
    sources: OnceCell<Sources>,
    /// The shared record of all server processes in the run.
    lives: Arc<Lives>,
    incarnation: IncarnationId,
    /// Wall-clock time limit for the response to one event. There is no limit while debugging.
    response_timeout: Duration,
    /// The JSON line of the latest event that was sent to the process.
    pub(super) event: Vec<u8>,
    /// The response to the latest event as received so far, with one line for each action.
    pub(super) response: Vec<u8>,
}

impl ServerProcess {
    /// Starts a server process for `command`. Its standard error goes to the run's log. Each
    /// process has its own pipe for standard error, because a server could read the output of other
    /// servers from a shared pipe.
    ///
    /// # Errors
    /// Returns an error if the process cannot be started.
    pub(super) fn start(command: &NodeCommand, lives: &Arc<Lives>) -> io::Result<Self> {
        let record_failure = |_: &io::Error| lives.record_failure(Cause::Killed);
        let spawner = lives.template(command).inspect_err(record_failure)?;
        let (process, stdout, stdin, stderr) =
            spawner.begin_with_pipes().inspect_err(record_failure)?;
        Ok(Self {
            process,
            spawner,
            stdin,
            stdout: BufReader::new(stdout),
            stderr: stderr.relative_to(&command.folder),
            is_stderr_open: true,
            output: OutputBuffer::default(),
            is_muted: false,
            command: command.clone(),
            sources: OnceCell::new(),
            lives: Arc::clone(lives),
            incarnation: lives.add_incarnation(),
            response_timeout: if protocol::debugging::is_on() {
                Duration::MAX
            } else {
                RESPONSE_TIMEOUT
            },
            event: Vec::new(),
            response: Vec::new(),
        })
    }

    /// Leaves the output of this process out of the run's log. This is used for a replay, because
    /// the log already contains the output of the original process.
    pub(super) fn muted(mut self) -> Self {
        self.is_muted = true;
        self
    }

    /// Returns the submission's source files, which are listed on first use.
    pub(super) fn sources(&self) -> &Sources {
        self.sources.get_or_init(|| Sources::read(&self.command.folder))
    }

    /// Returns whether the process has printed anything since the latest event.
    pub(super) fn has_output(&self) -> bool {
        !self.output.is_empty()
    }

    /// Returns and clears the text that the process has printed since the latest event.
    pub(super) fn take_output(&mut self) -> String {
        self.output.take(&self.command.folder)
    }

    /// Sends `event` to the process, and returns the actions that precede the final `done`.
    ///
    /// # Errors
    /// Returns an error if the process exits, times out, or writes a line that is not a valid
    /// action.
    pub(super) fn send_event(&mut self, event: &Event) -> Result<Vec<Action>, ResponseError> {
        let mut line = std::mem::take(&mut self.event);
        line.clear();
        serde_json::to_writer(&mut line, event)?;
        line.push(b'\n');
        self.send_event_line(line)
    }

    /// Like [`send_event`](Self::send_event), but takes an event that is already serialized as a
    /// JSON line.
    pub(super) fn send_event_line(&mut self, event: Vec<u8>) -> Result<Vec<Action>, ResponseError> {
        self.event = event;
        self.response.clear();
        self.output.clear();
        if self.stdin.write_all(&self.event).is_err() {
            return Err(self.handle_exit());
        }
        let mut time_left = self.response_timeout;
        let mut actions = Vec::new();
        loop {
            match self.read_action(&mut time_left)? {
                Action::Done => break,
                _ if actions.len() == MAX_ACTIONS => {
                    let message = format!(
                        "the program sent more than {MAX_ACTIONS} actions in response to one event"
                    );
                    return Err(ResponseError::Other(message));
                }
                action => actions.push(action),
            }
        }
        self.forward_stderr();
        self.lives.record_exchange(self.incarnation, &self.event, self.response.clone());
        Ok(actions)
    }

    /// Reads the pending standard error output of the process into the output buffer and, unless
    /// muted, into the run's log.
    fn forward_stderr(&mut self) {
        let Self { stderr, output, is_muted, .. } = self;
        if self.is_stderr_open {
            let on_text = |text: &[u8]| record_output(text, output, (!*is_muted).then_some(stderr));
            self.is_stderr_open = stderr.drain(on_text).1;
        }
    }

    /// Removes the bytes in `range` from the response, and treats them as printed text instead.
    fn divert_to_output(&mut self, range: Range<usize>) {
        let log = (!self.is_muted).then_some(&self.stderr);
        record_output(self.response.drain(range).as_slice(), &mut self.output, log);
    }

    /// Reads the next action from the process.
    ///
    /// The toolkit's server libraries redirect prints to standard error once they start. Code that
    /// runs earlier, or that has saved the original stream, can still print to standard output
    /// between actions. Such text is treated as printed output if the submission uses one of these
    /// libraries.
    fn read_action(&mut self, time_left: &mut Duration) -> Result<Action, ResponseError> {
        let start = self.response.len();
        loop {
            self.read_line(time_left)?;
            let line = &self.response[start..];
            if line == DONE_LINE {
                return Ok(Action::Done);
            }
            let error = match Action::parse(line) {
                Ok(action) => return Ok(action),
                Err(error) => error,
            };
            let (started_at, text_len) = (Instant::now(), action_offset(line));
            if text_len == 0 || self.sources().language.is_none() {
                return Err(ResponseError::Other(invalid_line_message(line, &error)));
            }
            let has_action = text_len < line.len();
            self.divert_to_output(start..start + text_len);
            if has_action {
                let line = &self.response[start..];
                return Action::parse(line)
                    .map_err(|error| ResponseError::Other(invalid_line_message(line, &error)));
            }
            *time_left = time_left.saturating_sub(started_at.elapsed().min(POLL_INTERVAL));
        }
    }

    /// Reads the next line from the standard output of the process, and appends it to the response.
    fn read_line(&mut self, time_left: &mut Duration) -> Result<(), ResponseError> {
        let start = self.response.len();
        while self.response.len() == start || self.response.last() != Some(&b'\n') {
            if self.stdout.buffer().is_empty() {
                // Fail without waiting for the timeout, because a line with two JSON objects can
                // never become a valid action.
                if has_two_objects(&self.response[start..]) && self.sources().language.is_none() {
                    return Err(ResponseError::Other(missing_newline_message(
                        &self.response[start..],
                    )));
                }
                if !self.wait_for_stdout(time_left)? {
                    return Err(self.handle_timeout(start));
                }
            }
            let remaining_bytes = MAX_LINE_BYTES - (self.response.len() - start) as u64;
            // Read only the bytes that are already buffered, so that the read cannot block.
            let available = self.stdout.fill_buf()?.len() as u64;
            if available == 0 {
                self.divert_to_output(start..self.response.len());
                return Err(self.handle_exit());
            }
            let read_result = (&mut self.stdout)
                .take(available.min(remaining_bytes))
                .read_until(b'\n', &mut self.response);
            if read_result? as u64 == remaining_bytes {
                let message = format!(
                    "the program wrote a line that is longer than {} MiB",
                    MAX_LINE_BYTES >> 20
                );
                return Err(ResponseError::Other(message));
            }
        }
        Ok(())
    }

    /// Waits until the standard output of the process is readable, and forwards its standard error
    /// in the meantime. Returns `false` if `time_left` runs out first.
    fn wait_for_stdout(&mut self, time_left: &mut Duration) -> io::Result<bool> {
        while !time_left.is_zero() {
            let started_at = Instant::now();
            let mut pipes = [self.stdout.get_ref().as_fd(), self.stderr.as_fd()]
                .map(|pipe| PollFd::from_borrowed_fd(pipe, PollFlags::IN));
            let ready = poll_pipes(&mut pipes[..=usize::from(self.is_stderr_open)]);
            *time_left = time_left.saturating_sub(started_at.elapsed().min(POLL_INTERVAL));
            match ready {
                Ok(0) | Err(rustix::io::Errno::INTR) => {}
                Ok(_) if !pipes[0].revents().is_empty() => return Ok(true),
                Ok(_) => {
                    // Count the time spent on forwarding against the timeout, so that a process
                    // that prints endlessly still times out.
                    let started_at = Instant::now();
                    self.forward_stderr();
                    *time_left = time_left.saturating_sub(started_at.elapsed());
                }
                Err(error) => {
                    self.lives.record_failure(Cause::Killed);
                    return Err(error.into());
                }
            }
        }
        Ok(false)
    }

    /// Handles a process that has timed out, and returns the error. If the submission uses a known
    /// server library, first sends a signal that makes the process print its stack trace. `start`
    /// is the offset of the incomplete line in the response.
    fn handle_timeout(&mut self, start: usize) -> ResponseError {
        self.lives.record_failure(Cause::Limit);
        let signal = match (self.sources().language, &self.response[start..]) {
            (None, []) => {
                return ResponseError::Unresponsive(FailureMode::TimedOut(RESPONSE_TIMEOUT));
            }
            (None, unfinished) => return ResponseError::Other(missing_newline_message(unfinished)),
            (Some(Language::Python), _) => order::INTERRUPT,
            (Some(Language::Go | Language::Java), _) => order::QUIT,
        };
        self.divert_to_output(start..self.response.len());
        self.spawner.signal(self.process, signal);
        // Also read standard output until a deadline, because Java prints its stack traces there
        // and keeps running.
        let deadline = Instant::now() + STACK_DUMP_TIMEOUT;
        while self
            .wait_for_stdout(&mut deadline.saturating_duration_since(Instant::now()))
            .unwrap_or(false)
            && let Ok(text @ [_, ..]) = self.stdout.fill_buf()
        {
            let bytes = text.len();
            self.output.push(text);
            self.stdout.consume(bytes);
        }
        self.forward_stderr();
        ResponseError::Unresponsive(FailureMode::TimedOut(RESPONSE_TIMEOUT))
    }

    /// Handles a process that has closed its standard input or output. Reads its remaining standard
    /// error, and returns an error that describes how it ended.
    fn handle_exit(&mut self) -> ResponseError {
        // Keep draining standard error. Java closes standard output before it prints a stack trace,
        // and the trace may not fit into the pipe buffer.
        let mut time_left = RESPONSE_TIMEOUT;
        while self.is_stderr_open && !time_left.is_zero() {
            let started_at = Instant::now();
            let _ = poll_pipes(&mut [PollFd::new(&self.stderr, PollFlags::IN)]);
            self.forward_stderr();
            time_left = time_left.saturating_sub(started_at.elapsed().min(POLL_INTERVAL));
        }
        if self.is_stderr_open {
            self.lives.record_failure(Cause::Limit);
            return ResponseError::Unresponsive(FailureMode::TimedOut(RESPONSE_TIMEOUT));
        }
        let (cause, response_error) = match self.spawner.wait_status(self.process) {
            Ok(order::NOT_STARTED) => (
                Cause::Refused,
                ResponseError::Other(
                    "the program could not start, because the run cannot create any more processes"
                        .into(),
                ),
            ),
            Ok(status) => {
                let status = ExitStatus::from_raw(status);
                (Cause::of_status(status), ResponseError::Unresponsive(FailureMode::Exited(status)))
            }
            Err(error) => (
                Cause::Killed,
                ResponseError::Other(format!(
                    "the program ended, and its exit status could not be read: {error}"
                )),
            ),
        };
        self.lives.record_failure(cause);
        response_error
    }
}

/// Waits until one of `pipes` is ready, for at most [`POLL_INTERVAL`]. Returns the number of ready
/// pipes.
fn poll_pipes(pipes: &mut [PollFd<'_>]) -> rustix::io::Result<usize> {
    poll(pipes, Some(&Timespec { tv_sec: 0, tv_nsec: POLL_INTERVAL.as_nanos() as i64 }))
}

/// Appends `text` that a process has printed to `output`, and to the run's `log` if one is given.
fn record_output(text: &[u8], output: &mut OutputBuffer, log: Option<&Printed>) {
    output.push(text);
    if let Some(log) = log {
        log.write_to_log(text);
    }
}

/// Returns the offset in `line` of the first action in the format of the toolkit's server
/// libraries. Returns the length of `line` if it contains no such action.
fn action_offset(line: &[u8]) -> usize {
    let is_action = |offset: &usize| {
        let kind = line[*offset..].strip_prefix(br#"{"type":"#).map(<[u8]>::trim_ascii_start);
        let kind = kind.and_then(|rest| rest.split(|byte| *byte == b'"').nth(1));
        kind.is_some_and(|kind| Action::TYPES.iter().any(|name| name.as_bytes() == kind))
    };
    (0..line.len()).find(is_action).unwrap_or(line.len())
}

/// Returns the error message for a `line` of standard output that is not a valid action.
fn invalid_line_message(line: &[u8], error: &serde_json::Error) -> String {
    if line.trim_ascii_start().starts_with(b"{\"") {
        return format!("the program wrote an invalid action ({error}): {}", display_line(line));
    }
    format!(
        "the program printed `{}` to standard output, which is reserved for JSON lines. Print \
         other text to standard error",
        display_line(line)
    )
}

/// Returns whether an incomplete `line` starts with two complete JSON values. Always returns
/// `false` for a line longer than `MAX_PARTIAL_LINE_BYTES`.
fn has_two_objects(line: &[u8]) -> bool {
    let values = serde_json::Deserializer::from_slice(line).into_iter::<IgnoredAny>();
    line.len() <= MAX_PARTIAL_LINE_BYTES && values.take(2).flatten().count() == 2
}

fn missing_newline_message(line: &[u8]) -> String {
    format!(
        "the program must write a newline after each JSON object, but wrote: {}",
        display_line(line)
    )
}

impl Drop for ServerProcess {
    fn drop(&mut self) {
        self.spawner.end(self.process);
        self.forward_stderr();
    }
}

#[cfg(test)]
mod tests {
    use proptest::array::uniform3;
    use proptest::collection::vec;
    use proptest::prelude::*;
    use proptest::sample::select;
    use raft_api::APPEND_ENTRIES;

    use super::*;
    use crate::figure2::{decode_body, encode_body};
    use crate::message::Direction;

    /// Pieces of a server's output, separated by `~`.
    const OUTPUT_PIECES: &str = r#"{"type":~"done"~"log"~,"text":~,"id":~{~}~[~]~,~"~\~ ~é~null"#;
    /// JSON values for the fields of an RPC, separated by spaces.
    const FIELD_VALUES: &str = r#"0 1 1 1 -1 0.5 18446744073709551615 "é" true [] {} [[1]]
        [{"term":1,"command":""}] [{"term":1,"command":[]}] [{"term":1,"command":2,"index":3}]"#;

    proptest! {
        #[test]
        fn action_after_arbitrary_json_tokens_is_found_and_its_rpc_arrives_unchanged(
            pieces in vec(select(OUTPUT_PIECES.split('~').collect::<Vec<_>>()), 0..12),
            values in uniform3(select(FIELD_VALUES.split_whitespace().collect::<Vec<_>>())),
        ) {
            let [term, index, entries] = values;
            let args = format!(
                r#"{{"term":{term},"leader_id":0,"prev_log_index":{index},"prev_log_term":0,
                "entries":{entries},"leader_commit":0}}"#
            );
            let printed = pieces.concat();
            let line = format!(r#"{printed}{{"type":"send","to":0,"method":"A.B","args":{args}}}"#);
            let offset = action_offset(line.as_bytes());
            prop_assert!(offset <= printed.len());
            match Action::parse(&line.as_bytes()[offset..]) {
                Ok(Action::Send { args, .. }) => {
                    let body = encode_body(APPEND_ENTRIES, Direction::Request, args.clone());
                    let (delivered, _) = labrpc::describe::split(&body);
                    let decoded = decode_body(APPEND_ENTRIES, Direction::Request, delivered);
                    prop_assert_eq!(decoded, Some(args));
                }
                Ok(action) => prop_assert!(false, "unexpected action {action:?}"),
                Err(error) => {
                    prop_assert!(offset < printed.len());
                    prop_assert!(!invalid_line_message(line.as_bytes(), &error).contains('\n'));
                }
            }
        }
    }
}
