//! The processes of a run, and all that was said to them and by them.
//!
//! What a server does must follow from the events that it is told. So each process can be checked
//! after the run: a new one is told the same events, while no other lives, and must answer the
//! same. One that reads the machine's clock does not, and neither does one that has learned
//! something of other servers in any other way than by messages.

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
use super::program::{NoAnswer, Program};
use super::sealed;
use super::short_timers::{ShortTimer, ShortTimers};

/// Bytes that are kept of what is said in a run.
const MOST_BYTES: usize = 256 << 20;
/// Wall time for telling everything again where the run has failed anyway.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The processes of a run, in the order of their start.
#[derive(Default)]
pub struct Lives(Mutex<Transcript>);

#[derive(Default)]
struct Transcript {
    /// From which the processes are split off; none where none has begun yet.
    template: Option<Arc<Spawner>>,
    lives: Vec<Life>,
    bytes: usize,
    /// How the first process was lost.
    cause: Option<Cause>,
    short_timers: ShortTimers,
}

/// What was said to one process and by it.
#[derive(Debug, Default)]
struct Life(Vec<Exchange>);

/// An event and its answer, as lines of JSON.
#[derive(Clone, Debug)]
struct Exchange {
    event: Vec<u8>,
    answer: Vec<u8>,
}

/// The number of a process in its run.
#[derive(Clone, Copy, Debug)]
pub(super) struct LifeId(usize);

impl Lives {
    fn said(&self) -> MutexGuard<'_, Transcript> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The process from which those of `command` are split off.
    ///
    /// # Errors
    /// When it is not there yet and cannot be started.
    pub fn template(&self, command: &NodeCommand) -> io::Result<Arc<Spawner>> {
        let template = &mut self.said().template;
        if let Some(template) = template {
            return Ok(Arc::clone(template));
        }
        Ok(Arc::clone(template.insert(Arc::new(sealed::start(command)?))))
    }

    /// Adds a process that has begun.
    pub(super) fn begin(&self) -> LifeId {
        let lives = &mut self.said().lives;
        lives.push(Life::default());
        LifeId(lives.len() - 1)
    }

    /// Notes how a process was lost, unless one was before.
    pub(super) fn lose(&self, cause: Cause) {
        self.said().cause.get_or_insert(cause);
    }

    /// How the first process was lost; after [`retell`](Self::retell), the first of the new ones.
    pub fn cause(&self) -> Option<Cause> {
        self.said().cause
    }

    /// Counts one expiry of a short timer. `sends` is whether the server then sent a message.
    pub(super) fn count_short_timer(&self, name: &str, after_ms: f64, sends: bool) {
        self.said().short_timers.count(name, after_ms, sends);
    }

    /// Returns a very short timer that has run out again and again, if there is one.
    #[doc(hidden)]
    pub fn short_timer(&self) -> Option<ShortTimer> {
        self.said().short_timers.worst()
    }

    /// Ends all processes, and waits until they have ended.
    pub fn stop(&self) {
        if let Some(template) = self.said().template.take() {
            template.stop();
        }
    }

    /// Keeps an event and its whole answer, unless there is too much already.
    pub(super) fn keep(&self, LifeId(life): LifeId, event: &[u8], answer: Vec<u8>) {
        let mut said = self.said();
        said.bytes += event.len() + answer.len();
        if said.bytes <= MOST_BYTES {
            said.lives[life].0.push(Exchange { event: event.to_owned(), answer });
        }
    }

    /// Writes all that was said to the file at `path`, a line of JSON for each event and action.
    ///
    /// # Errors
    /// Those of writing a file.
    pub fn write_to(&self, path: &Path) -> io::Result<()> {
        let mut file = BufWriter::new(File::create(path)?);
        for exchange in self.said().lives.iter().flat_map(|life| &life.0) {
            file.write_all(&exchange.event)?;
            file.write_all(&exchange.answer)?;
        }
        file.flush()
    }

    /// Returns a failure if there is a type of event that needs a `reply` and has never got one.
    /// A `call` does not count, since it may wait for ever.
    pub fn unanswered(&self) -> Option<Failure> {
        let said = self.said();
        // The first event of each type; none once an event of that type has its reply.
        let mut first = BTreeMap::new();
        for life in &said.lives {
            let mut types = BTreeMap::new();
            for Exchange { event, answer } in &life.0 {
                let fields: serde_json::Value = serde_json::from_slice(event).ok()?;
                let of = ["start", "state", "message"].into_iter().find(|it| fields["type"] == *it);
                if let Some((id, of)) = fields["id"].as_u64().zip(of) {
                    types.insert(id, of);
                    first.entry(of).or_insert(Some(event));
                }
                for (action, _) in actions(answer) {
                    if let Action::Reply { id, .. } = action {
                        first.extend(types.get(&id).map(|of| (*of, None)));
                    }
                }
            }
        }
        let (of, event) = first.into_iter().find_map(|(of, event)| Some((of, shown(event?))))?;
        let details = vec![format!("event: {event}"), "expected: a `reply` with its `id`".into()];
        Some(Failure { details, ..Failure::check(format!("it has not answered any `{of}`")) })
    }

    /// Ends all processes and tells their events to new ones, one after the other. Returns a
    /// failure for the first that answers differently. `is_asked` says whether the run's verdict
    /// depends on it; else it ends after a while.
    pub fn retell(&self, command: &NodeCommand, is_asked: bool) -> Option<Failure> {
        self.stop();
        let Transcript { lives, bytes, .. } = std::mem::take(&mut *self.said());
        if is_asked && bytes > MOST_BYTES {
            let most = MOST_BYTES >> 20;
            let why = format!("its servers have said over {most} MiB, too much to be checked");
            return Some(Failure::new(FailureKind::Check, why));
        }
        let start = Instant::now();
        let is_late = || !is_asked && start.elapsed() > TIMEOUT;
        let again = Arc::new(Self::default());
        let differs = lives.iter().find_map(|life| {
            let differs = life.retell(command, &again, &is_late);
            let mut said = again.said();
            // Nobody reads the second transcript, so it need not take memory.
            (said.lives, said.bytes) = (Vec::new(), 0);
            differs
        });
        again.stop();
        self.said().cause = again.cause();
        // The remedy comes first, since reports show only the first details.
        let mut differs = differs?;
        differs.details.splice(..0, habits::advice(&command.folder, true));
        Some(differs)
    }
}

impl Life {
    fn retell(
        &self,
        command: &NodeCommand,
        again: &Arc<Lives>,
        is_late: &impl Fn() -> bool,
    ) -> Option<Failure> {
        let mut program = Program::start(command, again).ok()?.muted();
        for (number, exchange) in (1..).zip(&self.0) {
            if is_late() {
                return None;
            }
            let answer = program.exchange(exchange.event.clone()).map(|_| program.answer.clone());
            let is_same = answer.as_ref().is_ok_and(|answer| are_same(&exchange.answer, answer));
            if !is_same {
                return Some(self.differs(number, exchange, answer));
            }
        }
        None
    }

    /// The failure of a server that answered the event of this number differently.
    fn differs(&self, number: u64, first: &Exchange, second: Result<Vec<u8>, NoAnswer>) -> Failure {
        let init: Option<serde_json::Value> =
            self.0.first().and_then(|first| serde_json::from_slice(&first.event).ok());
        let me = init.map_or_else(String::new, |init| format!(" {}", init["me"]));
        let (before, after) = match &second {
            Ok(second) => first_difference(&first.answer, second),
            Err(why) => (shown(&first.answer), why.to_string()),
        };
        let why =
            format!("server{me} is not deterministic: it answers the same events differently");
        Failure {
            details: vec![
                format!(
                    "the first such event of its process, number {number}: {}",
                    shown(&first.event)
                ),
                format!("its answer in the run: {before}"),
                format!("its answer when told the same again, alone: {after}"),
            ],
            ..Failure::new(FailureKind::Check, why)
        }
    }
}

/// The actions in an answer, each with its line; not those that only write to the log.
fn actions(answer: &[u8]) -> Vec<(Action, &[u8])> {
    let lines = answer.split_inclusive(|byte| *byte == b'\n');
    let actions = lines.filter_map(|line| Some((serde_json::from_slice(line).ok()?, line)));
    actions.filter(|(action, _)| !matches!(action, Action::Log { .. })).collect()
}

fn are_same(first: &[u8], second: &[u8]) -> bool {
    let only = |answer| actions(answer).into_iter().map(|(action, _)| action).collect::<Vec<_>>();
    first == second || only(first) == only(second)
}

/// The first action of each answer in which they differ.
fn first_difference(first: &[u8], second: &[u8]) -> (String, String) {
    let (first, second) = (actions(first), actions(second));
    let same = first.iter().zip(&second).take_while(|((a, _), (b, _))| a == b).count();
    let action = |answer: &[(Action, &[u8])]| answer.get(same).map(|(_, line)| shown(line));
    (action(&first).unwrap_or_default(), action(&second).unwrap_or_default())
}

/// A line as people read it in a report.
pub(super) fn shown(line: &[u8]) -> String {
    harmless::line(&cut(String::from_utf8_lossy(line).trim_end()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn answers_are_compared_by_what_they_do() {
        let first = b"{\"type\":\"log\",\"text\":\"12:00\"}\n{\"type\":\"done\"}\n";
        let second = b"{\"type\":\"log\",\"text\":\"12:01\"}\n{ \"type\": \"done\" }\n";
        assert!(are_same(first, second));
        let timer = b"{\"type\":\"timer\",\"name\":\"a\",\"after\":1}\n{\"type\":\"done\"}\n";
        assert!(!are_same(first, timer));
        let (before, after) = first_difference(first, timer);
        assert_eq!(before, "{\"type\":\"done\"}");
        assert_eq!(after, "{\"type\":\"timer\",\"name\":\"a\",\"after\":1}");
    }
}
