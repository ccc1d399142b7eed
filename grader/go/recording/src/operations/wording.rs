//! Writes the sentences that explain a wrong answer.

use protocol::hint::Explanation;
use protocol::trace::ServerName;

use super::cause::Cause;
use super::check::Symptom;
use super::history::{Method, Operation};
use super::logs::{Entry, Restore};
use super::requests::Server;
use crate::event_log::EventLog;
use crate::groups::Groups;

/// Number of characters that are shown from the start of a long value.
const HEAD_CHARS: usize = 10;
/// Number of characters that are shown from the end of a long value, where the newest appends are.
const TAIL_CHARS: usize = 30;
/// Maximum number of log entries that are listed for one write.
const MAX_LISTED_ENTRIES: usize = 3;

/// Returns `text` in quotation marks, without the middle of a long text.
fn quoted(text: &str) -> String {
    let head_end = text.char_indices().nth(HEAD_CHARS);
    match head_end.zip(text.char_indices().nth_back(TAIL_CHARS - 1)) {
        Some(((head_end, _), (tail_start, _))) if head_end + 1 < tail_start => {
            format!("{:?}", format!("{}…{}", &text[..head_end], &text[tail_start..]))
        }
        _ => format!("{text:?}"),
    }
}

impl Operation<'_> {
    pub(super) fn noun(&self) -> &'static str {
        match self.method {
            Method::Get => "read",
            Method::Put => "put",
            Method::Append => "append",
        }
    }

    /// Formats the call, such as `Append("k", "v")`.
    fn call_text(&self) -> String {
        let (key, written) = (self.key, quoted(&self.written));
        match (self.method, self.expected_version) {
            (Method::Get, _) => format!("Get(\"{key}\")"),
            (Method::Append, _) => format!("Append(\"{key}\", {written})"),
            (Method::Put, None) => format!("Put(\"{key}\", {written})"),
            (Method::Put, Some(version)) => format!("Put(\"{key}\", {written}, {version})"),
        }
    }
}

/// Formats times, servers and operations in the same way as the run's log.
pub(super) struct Names<'a> {
    event_log: &'a EventLog,
    groups: &'a Groups,
}

impl<'a> Names<'a> {
    pub(super) fn new(event_log: &'a EventLog, groups: &'a Groups) -> Self {
        Self { event_log, groups }
    }

    pub(super) fn time(&self, event: usize) -> String {
        self.event_log.time(event)
    }

    pub(super) fn cluster(&self, cluster: usize) -> &str {
        &self.groups.clusters[cluster].name
    }

    /// Formats a server's number. Adds the server's replica group if the run has several groups.
    pub(super) fn server(&self, server: Server) -> String {
        let name = ServerName(server.lane);
        match server.cluster.filter(|_| self.groups.clusters.len() > 1) {
            Some(cluster) => format!("{name} ({})", self.cluster(cluster)),
            None => name.to_string(),
        }
    }

    /// Returns the first line of an explanation. The line says what is wrong with the answer, and
    /// which code the student should inspect.
    pub(super) fn headline(&self, cause: &Cause, operations: &[Operation<'_>]) -> Explanation {
        let wrong = &operations[cause.finding.wrong_operation];
        let write = cause.finding.write().map_or(wrong, |write| &operations[write]);
        let subject = if write.method == Method::Append { "an append" } else { "a put" };
        let (call, value) = (self.answered_call(write), self.returned_value(wrong));
        let sentence = match cause.finding.symptom {
            Symptom::LostWrite(_) if wrong.method == Method::Put => format!(
                "a put was lost: {call}, had succeeded, but {}, succeeded with the same version",
                self.answered_call(wrong)
            ),
            Symptom::LostWrite(_) => format!("{subject} was lost: {call}, is missing from {value}"),
            Symptom::StaleRead(_) => {
                format!("a read returned an old value: {call}, is missing from {value}")
            }
            Symptom::RepeatedWrite(_) if write.method == Method::Put => format!(
                "a put was applied twice: {call}, had been overwritten, but is back in {value}"
            ),
            Symptom::RepeatedWrite(_) => {
                format!("an append was applied twice: {call}, occurs more than once in {value}")
            }
            Symptom::RejectedPutApplied(_) => {
                format!("a put returned ErrVersion although it was applied: {call}, wrote {value}")
            }
            Symptom::UnwrittenValue => format!(
                "a read returned a value that nobody wrote: the writes to this key cannot produce \
                 {value}"
            ),
            Symptom::OwnAppendReturned => format!(
                "an append did not return the previous value: {call}, returned a value that \
                 already contains this append"
            ),
            Symptom::NeverApplied => {
                format!("{subject} was lost: {call}, succeeded, but no server ever applied it")
            }
            Symptom::NeverReturned => {
                format!("{subject} never returned, although Raft has committed it: {call}")
            }
            Symptom::Abandoned => format!(
                "a client gave up on a put: client {}'s {} returned ErrMaybe at {}, but no server \
                 had replied with the result",
                wrong.client,
                wrong.call_text(),
                self.time(wrong.last_event())
            ),
            Symptom::Unclear => format!(
                "an answer is wrong: {call}, has a result that no order of the calls can produce"
            ),
        };
        Explanation::new(sentence, cause.hint.clone())
    }

    /// Returns a phrase like `client 5's Put("k", "v"), answered by server 2 at 1.500 s`.
    fn answered_call(&self, operation: &Operation<'_>) -> String {
        let time = self.time(operation.last_event());
        let answer = match (&operation.outcome, operation.server) {
            (None, _) => format!("called at {time}"),
            (Some(_), None) => format!("which returned at {time}"),
            (Some(_), Some(server)) => format!("answered by {} at {time}", self.server(server)),
        };
        format!("client {}'s {}, {answer}", operation.client, operation.call_text())
    }

    /// Returns a phrase like `the value that client 5's Get("k") got from server 2 at 1.500 s`.
    fn returned_value(&self, read: &Operation<'_>) -> String {
        let source = read.server.map(|server| format!(" from {}", self.server(server)));
        format!(
            "the value that client {}'s {} got{} at {}",
            read.client,
            read.call_text(),
            source.unwrap_or_default(),
            self.time(read.last_event())
        )
    }

    /// Returns a line like `1.400 s to 1.500 s: client 5, server 2: Get("k") = "v"`.
    pub(super) fn operation_line(&self, operation: &Operation<'_>) -> String {
        let (start, client) = (self.time(operation.start_event), operation.client);
        let call = operation.call_text();
        let Some(outcome) = &operation.outcome else {
            return format!("from {start}, outcome unknown: client {client}: {call}");
        };
        let server = operation.server.map(|server| format!(", {}", ServerName(server.lane)));
        let code = Some(outcome.code.to_string()).filter(|code| !code.is_empty());
        let version = outcome.version.map(|version| version.to_string());
        let results: Vec<String> =
            [outcome.value.as_deref().map(quoted), version, code].into_iter().flatten().collect();
        format!(
            "{start} to {}, client {client}{}: {call}{}{}",
            self.time(outcome.end_event),
            server.unwrap_or_default(),
            if results.is_empty() { "" } else { " = " },
            results.join(", ")
        )
    }

    /// Says at which log indices `write` was committed.
    pub(super) fn entries(&self, write: &Operation<'_>, entries: &[Entry<'_>]) -> String {
        let describe = |entry: &Entry<'_>| {
            let cluster = entry.server.cluster.filter(|_| self.groups.clusters.len() > 1);
            let group = cluster.map(|cluster| format!(" of {}", self.cluster(cluster)));
            format!(
                "at index {}{} ({})",
                entry.index,
                group.unwrap_or_default(),
                self.time(entry.event)
            )
        };
        let mut places: Vec<String> =
            entries.iter().take(MAX_LISTED_ENTRIES).map(describe).collect();
        if entries.len() > MAX_LISTED_ENTRIES {
            places.push(format!("at {} more", entries.len() - MAX_LISTED_ENTRIES));
        }
        match places.len() {
            0 => format!("no server applied the {}", write.noun()),
            _ => format!("Raft delivered the {} {}", write.noun(), places.join(" and ")),
        }
    }

    pub(super) fn restore(&self, restore: &Restore) -> String {
        let (server, time) = (self.server(restore.server), self.time(restore.event));
        match (restore.is_restart, restore.index) {
            (true, 0) => format!("{server} restarted at {time}"),
            (true, index) => {
                format!("{server} restarted at {time}, from a snapshot up to index {index}")
            }
            (false, index) => {
                format!("Raft delivered a snapshot up to index {index} to {server} at {time}")
            }
        }
    }
}
