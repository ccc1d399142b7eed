//! Explains why a history of key/value operations is not linearizable, after the course's tester
//! has rejected it.
//!
//! The history is the tester's own list of operations, which `backends/go/judge/history` records.
//! The recorded method calls of the clients cannot be used instead, because long values are
//! truncated in those records.

mod versioned;

use std::collections::HashSet;
use std::sync::Arc;

use linearizability::kv::{self, Kv};
use linearizability::{CheckResult, History, Model, Unit};
use serde::Deserialize;

use self::versioned::VersionedKv;
use crate::event_log::{EventKind, EventLog};
use crate::record::Record;
use crate::values::parse_json;

/// Maximum number of steps for the linearizability search, which corresponds to about one second.
const MAX_SEARCH_STEPS: u64 = 20_000_000;
/// Maximum total size of the stored operations, in bytes.
const MAX_HISTORY_BYTES: usize = 128 << 20;

/// Value of the `Op` field for a get in MIT's key/value models. The next two constants are other
/// values of that field.
const GET: u8 = 0;
const PUT: u8 = 1;
const APPEND_AND_GET: u8 = 3;

/// An operation as recorded for the Porcupine linearizability checker, with the input and output
/// types of MIT's key/value models.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Operation {
    /// The ID of the client. The 2018 tester records no client ID, and later testers use -1 for
    /// their own reads.
    client_id: Option<i32>,
    input: Input,
    output: Output,
    call: u64,
    r#return: u64,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Input {
    op: u8,
    key: String,
    value: String,
    version: Option<u64>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Output {
    value: String,
    #[serde(default)]
    err: String,
}

/// The most recent history that the course's tester has rejected as not linearizable.
pub(crate) struct RejectedHistory {
    /// The start time of the run, in nanoseconds since the Unix epoch.
    start_ns: u64,
    /// The operations of the history, or the reason why they could not all be stored.
    operations: Result<Vec<Operation>, &'static str>,
    bytes: usize,
}

/// An explanation of why a history is not linearizable.
#[derive(Default)]
pub(crate) struct Explanation {
    pub(crate) lines: Vec<String>,
    /// The indices in the `EventLog` of the events that start the operations mentioned in `lines`.
    pub(crate) blamed_events: Vec<usize>,
}

impl RejectedHistory {
    /// Creates an empty history from a `rejected` note. The text of the note is the current time in
    /// nanoseconds since the Unix epoch.
    pub(crate) fn new(note: &Record<'_>) -> Self {
        let start_ns = note.note().1.parse::<u64>().unwrap_or(0).saturating_sub(note.ns);
        Self { start_ns, operations: Ok(Vec::new()), bytes: 0 }
    }

    pub(crate) fn add(&mut self, json: &str) {
        let Ok(operations) = &mut self.operations else { return };
        self.bytes += json.len() + size_of::<Operation>();
        match parse_json::<Operation>(json.as_bytes()) {
            _ if self.bytes > MAX_HISTORY_BYTES => {
                self.operations = Err("the recorded operations are larger than 128 MiB in total");
            }
            Some(operation)
                if operation.input.op <= APPEND_AND_GET && operation.call <= operation.r#return =>
            {
                operations.push(operation);
            }
            _ => {
                self.operations =
                    Err("the operations do not have the format that MIT's key/value labs use");
            }
        }
    }

    pub(crate) fn explain(self, event_log: Option<&EventLog>) -> Explanation {
        let explained = self.operations.and_then(|mut operations| {
            operations.sort_by_key(|operation| operation.call);
            // Depending on the tester, timestamps are relative to the Unix epoch or to a moment
            // near the start of the run. Convert epoch timestamps to run time.
            let uses_epoch = operations.first().is_some_and(|first| first.call >= self.start_ns);
            for operation in operations.iter_mut().filter(|_| uses_epoch) {
                operation.call -= self.start_ns;
                operation.r#return -= self.start_ns;
            }
            assign_client_ids(&mut operations);
            let (lines, indices) =
                if operations.iter().all(|operation| operation.input.version.is_some()) {
                    let read_values =
                        operations.iter().map(|operation| &*operation.output.value).collect();
                    find_violation::<VersionedKv>(&operations, |operation| {
                        operation.to_versioned_calls(&read_values)
                    })
                } else {
                    find_violation::<Kv>(&operations, Operation::to_kv_calls)
                }?;
            let blamed = event_log
                .map(|event_log| find_start_events(event_log, &operations, &indices, uses_epoch));
            Ok(Explanation { lines, blamed_events: blamed.unwrap_or_default() })
        });
        explained.unwrap_or_else(|reason| Explanation {
            lines: vec![format!("`grader` cannot determine which operations are wrong: {reason}")],
            blamed_events: Vec::new(),
        })
    }
}

/// Assigns a client ID to each operation whose ID is missing or negative. The new IDs start after
/// the highest recorded ID. An operation gets the lowest new ID whose previous operation has
/// already returned.
fn assign_client_ids(operations: &mut [Operation]) {
    const MAX_CLIENTS: usize = 256;
    let mut free_from = [0; MAX_CLIENTS];
    let max_client_id =
        operations.iter().filter_map(|operation| operation.client_id).fold(-1, i32::max);
    for operation in operations.iter_mut().filter(|operation| operation.client_id < Some(0)) {
        let client = free_from.iter().position(|ns| *ns <= operation.call).unwrap_or(0);
        free_from[client] = operation.r#return;
        operation.client_id = Some(max_client_id.saturating_add_unsigned(client as u32 + 1));
    }
}

/// The calls of the model `M` that represent one recorded operation. Each call is paired with its
/// answer.
type ModelCalls<M> = Vec<(<M as Model>::Call, Arc<str>)>;

impl Operation {
    fn to_kv_calls(&self) -> ModelCalls<Kv> {
        let Input { op, key, value, .. } = &self.input;
        let get = || (kv::Call::get(key), self.output.value.as_str().into());
        let append = || (kv::Call::append(key, value), Arc::default());
        match *op {
            GET => vec![get()],
            PUT => vec![(kv::Call::put(key, value), Arc::default())],
            // Model this operation as a separate get and append. Two calls allow more orderings
            // than one atomic call, so any violation that is found is still real.
            APPEND_AND_GET => vec![get(), append()],
            _ => vec![append()],
        }
    }

    /// Converts the operation to a call of the versioned key/value model. `read_values` contains
    /// every value that any operation has read.
    fn to_versioned_calls(&self, read_values: &HashSet<&str>) -> ModelCalls<VersionedKv> {
        let Input { op, key, value, version } = &self.input;
        let put = version.filter(|_| *op != GET).map(|version| (value.as_str().into(), version));
        let answer = if *op == GET { &self.output.value } else { &self.output.err };
        let is_void = answer == "ErrVersion" && !read_values.contains(&**value);
        vec![(
            versioned::Call { key: key.clone(), put, is_rejected_put: is_void },
            answer.as_str().into(),
        )]
    }

    /// Returns the index and time of each event at which a client starts a call with the same
    /// method and key as this operation.
    fn matching_events<'a>(
        &self,
        event_log: &'a EventLog,
    ) -> impl Iterator<Item = (usize, u64)> + use<'a> {
        let method = ["Get", "Put"].get(usize::from(self.input.op)).unwrap_or(&"Append");
        let prefix = format!("{method}(\"{}\"", self.input.key);
        event_log.events.iter().enumerate().filter_map(move |(index, event)| {
            let is_match =
                matches!(&event.kind, EventKind::ClientCall(text) if text.starts_with(&prefix));
            is_match.then_some((index, event.ns))
        })
    }
}

/// Checks `operations` against the model `M`. Returns the lines that describe the violation, and
/// the indices of the operations involved. The error explains why no violation was found.
fn find_violation<M: Model<Answer = Arc<str>>>(
    operations: &[Operation],
    calls: impl Fn(&Operation) -> ModelCalls<M>,
) -> Result<(Vec<String>, Vec<usize>), &'static str> {
    // Sort a call before a return with the same timestamp, so that the two operations are treated
    // as concurrent.
    let events = operations.iter().enumerate().flat_map(|(index, operation)| {
        [(operation.call, false, index), (operation.r#return, true, index)]
    });
    let mut events: Vec<_> = events.collect();
    events.sort_unstable();
    let mut history = History::<M>::new(Unit::Nanoseconds);
    let mut answers = vec![Vec::new(); operations.len()];
    let mut indices = Vec::new();
    for (ns, is_return, index) in events {
        if is_return {
            for (number, answer) in answers[index].drain(..) {
                history.complete(number, answer, ns);
            }
            continue;
        }
        let client = operations[index].client_id.unwrap_or(0) as u64;
        for (call, answer) in calls(&operations[index]) {
            answers[index].push((history.invoke(client, call, ns), answer));
            indices.push(index);
        }
    }
    match history.check(MAX_SEARCH_STEPS) {
        CheckResult::Violated(violation) => {
            let blamed = violation.operations.iter().map(|number| indices[*number]).collect();
            Ok(([vec![violation.sentence], violation.lines].concat(), blamed))
        }
        CheckResult::Linearizable => {
            Err("`grader`'s own model of the key/value store accepts these operations")
        }
        CheckResult::Undetermined(linearizability::Limit::Steps) => {
            Err("the search for an explanation reached its fixed limit of 20 million steps")
        }
        CheckResult::Undetermined(linearizability::Limit::Overlap) => {
            Err("too many operations overlap in time")
        }
    }
}

/// Returns the events in `event_log` that start the `operations` with the given `indices`. If
/// `uses_epoch` is false, the offset between the tester's clock and the run's clock is estimated
/// from the first operation.
fn find_start_events(
    event_log: &EventLog,
    operations: &[Operation],
    indices: &[usize],
    uses_epoch: bool,
) -> Vec<usize> {
    let first = operations[0].matching_events(event_log).next().filter(|_| !uses_epoch);
    let offset_ns = first.map_or(0, |(_, ns)| ns.saturating_sub(operations[0].call));
    let mut return_times = vec![0; event_log.events.len()];
    for event in &event_log.events {
        if let EventKind::ClientReturn(start_event, _) = event.kind {
            return_times[start_event] = event.ns;
        }
    }
    let nearest = |operation: &Operation| {
        let distance =
            |ns: u64, tester_ns: u64| u128::from(ns.saturating_sub(offset_ns).abs_diff(tester_ns));
        operation.matching_events(event_log).min_by_key(|(start_event, ns)| {
            distance(*ns, operation.call) + distance(return_times[*start_event], operation.r#return)
        })
    };
    indices.iter().filter_map(|index| Some(nearest(&operations[*index])?.0)).collect()
}
