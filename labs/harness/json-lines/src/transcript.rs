//! Records all events and responses of a run's server processes, and replays them to check that the
//! servers are deterministic.
//!
//! A server's behaviour must depend only on the events that it receives. After the run, each
//! process is checked by sending the same events to a new process, while no other server is
//! running. The new process must give the same responses. This check detects a server that reads
//! the system clock, or that gets information about other servers in any way other than messages.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use node::spawner::Spawner;
use protocol::{Cause, Failure, FailureKind, NodeCommand, cut, harmless};

use super::habits;
use super::message::Action;
use super::program::{ResponseError, ServerProcess};
use super::sealed;
use super::short_timers::{ShortTimer, ShortTimers};

/// Maximum total size, in bytes, of the events and responses that are recorded for a run.
const MAX_TRANSCRIPT_BYTES: usize = 256 << 20;
/// Wall-clock time limit for the determinism check of a run that has already failed.
const REPLAY_TIMEOUT: Duration = Duration::from_secs(10);

/// The server processes (incarnations) of a run in start order, with all events and responses of
/// each process.
#[derive(Default)]
pub struct Lives(Mutex<Transcript>);

#[derive(Default)]
struct Transcript {
    /// The process from which the server processes are forked, or `None` if it is not running.
    spawner: Option<Arc<Spawner>>,
    incarnations: Vec<Incarnation>,
    total_bytes: usize,
    /// The cause of the first failure of a server process, such as a timeout or a signal.
    cause: Option<Cause>,
    short_timers: ShortTimers,
}

/// The events that one server process received, each with its response.
#[derive(Debug, Default)]
struct Incarnation(Vec<Exchange>);

/// An event and the server's response to it, as raw JSON lines.
#[derive(Clone, Debug)]
struct Exchange {
    event: Vec<u8>,
    response: Vec<u8>,
}

/// The index of a server process in the start order of its run.
#[derive(Clone, Copy, Debug)]
pub(super) struct IncarnationId(usize);

impl Lives {
    fn lock(&self) -> MutexGuard<'_, Transcript> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the process from which the servers of `command` are forked. Starts that process on
    /// first use.
    ///
    /// # Errors
    /// Returns an error if the process cannot be started.
    pub fn template(&self, command: &NodeCommand) -> io::Result<Arc<Spawner>> {
        let template = &mut self.lock().spawner;
        if let Some(template) = template {
            return Ok(Arc::clone(template));
        }
        Ok(Arc::clone(template.insert(Arc::new(sealed::start_spawner(command)?))))
    }

    /// Registers a newly started server process and returns its ID.
    pub(super) fn add_incarnation(&self) -> IncarnationId {
        let incarnations = &mut self.lock().incarnations;
        incarnations.push(Incarnation::default());
        IncarnationId(incarnations.len() - 1)
    }

    /// Records why a server process failed, unless an earlier failure has already been recorded.
    pub(super) fn record_failure(&self, cause: Cause) {
        self.lock().cause.get_or_insert(cause);
    }

    /// Returns the cause of the first failure of a server process. After
    /// [`check_by_replay`](Self::check_by_replay), the result refers to the processes that the
    /// replay started.
    pub fn cause(&self) -> Option<Cause> {
        self.lock().cause
    }

    /// Counts one expiry of a short timer. `has_send` specifies whether the server responded by
    /// sending a message.
    pub(super) fn count_short_timer(&self, name: &str, after_ms: f64, has_send: bool) {
        self.lock().short_timers.record_expiry(name, after_ms, has_send);
    }

    /// Returns a very short timer that has expired many times, or `None` if the run has no such
    /// timer.
    pub fn short_timer(&self) -> Option<ShortTimer> {
        self.lock().short_timers.most_suspicious()
    }

    /// Terminates all server processes and waits until they have exited.
    pub fn stop(&self) {
        if let Some(spawner) = self.lock().spawner.take() {
            spawner.stop();
        }
    }

    /// Records an event and its complete response, unless the transcript would exceed
    /// `MAX_TRANSCRIPT_BYTES`.
    pub(super) fn record_exchange(
        &self,
        IncarnationId(index): IncarnationId,
        event: &[u8],
        response: Vec<u8>,
    ) {
        let mut transcript = self.lock();
        transcript.total_bytes += event.len() + response.len();
        if transcript.total_bytes <= MAX_TRANSCRIPT_BYTES {
            transcript.incarnations[index].0.push(Exchange { event: event.to_owned(), response });
        }
    }

    /// Writes the transcript to the file at `path`, with one JSON line for each event and each
    /// action.
    ///
    /// # Errors
    /// Returns an error if the file cannot be written.
    pub fn write_to(&self, path: &Path) -> io::Result<()> {
        let mut file = BufWriter::new(File::create(path)?);
        for exchange in self.lock().incarnations.iter().flat_map(|incarnation| &incarnation.0) {
            file.write_all(&exchange.event)?;
            file.write_all(&exchange.response)?;
        }
        file.flush()
    }

    /// Returns a failure if the servers ignore a whole event type that requires a `reply`, which
    /// means that no event of that type got a reply. `call` events are exempt, because a call may
    /// block forever.
    pub fn unanswered(&self) -> Option<Failure> {
        let transcript = self.lock();
        // Maps each event type to the first event of that type. The value becomes `None` once any
        // event of that type gets a reply.
        let mut first_unanswered = BTreeMap::new();
        for incarnation in &transcript.incarnations {
            let mut types_by_id = BTreeMap::new();
            for Exchange { event, response } in &incarnation.0 {
                let fields: serde_json::Value = serde_json::from_slice(event).ok()?;
                let event_type =
                    ["start", "state", "message"].into_iter().find(|name| fields["type"] == *name);
                if let Some((id, event_type)) = fields["id"].as_u64().zip(event_type) {
                    types_by_id.insert(id, event_type);
                    first_unanswered.entry(event_type).or_insert(Some(event));
                }
                for (action, _) in parse_actions(response) {
                    if let Action::Reply { id, .. } = action {
                        first_unanswered
                            .extend(types_by_id.get(&id).map(|event_type| (*event_type, None)));
                    }
                }
            }
        }
        let (event_type, event) = first_unanswered
            .into_iter()
            .find_map(|(event_type, event)| Some((event_type, display_line(event?))))?;
        let details = vec![
            format!("event: {event}"),
            "expected: a `reply` action with the `id` of this event".into(),
        ];
        Some(Failure {
            details,
            ..Failure::check(format!("the program never replied to any `{event_type}` event"))
        })
    }

    /// Checks that the servers are deterministic. Stops all server processes, and replays the
    /// events of each process to a new process, one process at a time. Returns a failure for the
    /// first process whose responses differ.
    ///
    /// `is_required` specifies whether the run's verdict depends on this check. If it is true, a
    /// transcript that was too large to record completely is also a failure. If it is false, the
    /// check gives up after a timeout.
    pub fn check_by_replay(&self, command: &NodeCommand, is_required: bool) -> Option<Failure> {
        self.stop();
        let Transcript { incarnations, total_bytes, .. } = std::mem::take(&mut *self.lock());
        if is_required && total_bytes > MAX_TRANSCRIPT_BYTES {
            let max_mib = MAX_TRANSCRIPT_BYTES >> 20;
            let message = format!(
                "cannot check that the servers are deterministic, because their events and actions \
                 exceed {max_mib} MiB in total. Send fewer or smaller messages"
            );
            return Some(Failure::new(FailureKind::Check, message));
        }
        let start = Instant::now();
        let is_timed_out = || !is_required && start.elapsed() > REPLAY_TIMEOUT;
        let replay_log = Arc::new(Self::default());
        let failure = incarnations.iter().find_map(|incarnation| {
            let failure = incarnation.replay(command, &replay_log, &is_timed_out);
            let mut transcript = replay_log.lock();
            // Discard the transcript of the replay to save memory, because it is never read.
            (transcript.incarnations, transcript.total_bytes) = (Vec::new(), 0);
            failure
        });
        replay_log.stop();
        self.lock().cause = replay_log.cause();
        // Put the advice first, because reports show only the first detail lines.
        let mut failure = failure?;
        failure.details.splice(..0, habits::advice(&command.folder, true));
        Some(failure)
    }
}

impl Incarnation {
    fn replay(
        &self,
        command: &NodeCommand,
        replay_log: &Arc<Lives>,
        is_timed_out: &impl Fn() -> bool,
    ) -> Option<Failure> {
        let mut program = ServerProcess::start(command, replay_log).ok()?.muted();
        for (number, exchange) in (1..).zip(&self.0) {
            if is_timed_out() {
                return None;
            }
            let response =
                program.send_event_line(exchange.event.clone()).map(|_| program.response.clone());
            let is_same = response
                .as_ref()
                .is_ok_and(|response| have_same_actions(&exchange.response, response));
            if !is_same {
                return Some(self.mismatch_failure(number, exchange, response));
            }
        }
        None
    }

    /// Builds the failure for a server whose response to event `number` differed in the replay.
    fn mismatch_failure(
        &self,
        number: u64,
        original: &Exchange,
        replayed: Result<Vec<u8>, ResponseError>,
    ) -> Failure {
        let init: Option<serde_json::Value> =
            self.0.first().and_then(|first| serde_json::from_slice(&first.event).ok());
        let me = init.map_or_else(String::new, |init| format!(" {}", init["me"]));
        let (before, after) = match &replayed {
            Ok(response) => first_difference(&original.response, response),
            Err(error) => (display_line(&original.response), error.to_string()),
        };
        let message = format!(
            "server{me} is not deterministic. When the server received the same events a second \
             time, it responded differently"
        );
        Failure {
            details: vec![
                format!(
                    "the responses first differ at event {number} since the server's process \
                     started: {}",
                    display_line(&original.event)
                ),
                format!("response during the test: {before}"),
                format!("response when the same events were sent again: {after}"),
            ],
            ..Failure::new(FailureKind::Check, message)
        }
    }
}

/// Parses the actions in a response, and returns each action with its JSON line. Skips `log`
/// actions and invalid lines.
fn parse_actions(response: &[u8]) -> Vec<(Action, &[u8])> {
    let lines = response.split_inclusive(|byte| *byte == b'\n');
    let actions = lines.filter_map(|line| Some((Action::parse(line).ok()?, line)));
    actions.filter(|(action, _)| !matches!(action, Action::Log { .. })).collect()
}

fn have_same_actions(first: &[u8], second: &[u8]) -> bool {
    let actions_of = |response| {
        parse_actions(response).into_iter().map(|(action, _)| action).collect::<Vec<_>>()
    };
    first == second || actions_of(first) == actions_of(second)
}

/// Finds the first position at which the actions of two responses differ, and returns the line of
/// each response at that position.
fn first_difference(first: &[u8], second: &[u8]) -> (String, String) {
    let (first, second) = (parse_actions(first), parse_actions(second));
    let common_count = first.iter().zip(&second).take_while(|((a, _), (b, _))| a == b).count();
    let action = |response: &[(Action, &[u8])]| {
        response.get(common_count).map(|(_, line)| display_line(line))
    };
    (action(&first).unwrap_or_default(), action(&second).unwrap_or_default())
}

/// Converts a protocol line to a truncated and sanitized string for display in a report.
pub(super) fn display_line(line: &[u8]) -> String {
    harmless::line(&cut(String::from_utf8_lossy(line).trim_end()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn response_comparison_ignores_log_messages_and_whitespace() {
        let first = b"{\"type\":\"log\",\"text\":\"12:00\"}\n{\"type\":\"done\"}\n";
        let second = b"{\"type\":\"log\",\"text\":\"12:01\"}\n{ \"type\": \"done\" }\n";
        assert!(have_same_actions(first, second));
        let timer = b"{\"type\":\"timer\",\"name\":\"a\",\"after\":1}\n{\"type\":\"done\"}\n";
        assert!(!have_same_actions(first, timer));
        let (before, after) = first_difference(first, timer);
        assert_eq!(before, "{\"type\":\"done\"}");
        assert_eq!(after, "{\"type\":\"timer\",\"name\":\"a\",\"after\":1}");
    }
}
