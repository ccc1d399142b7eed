//! Checks a history for linearizability, and finds the symptom of a violation.

use std::sync::Arc;

use linearizability::kv::{self, Kv};
use linearizability::{CheckResult, Diagnosis, History, Model, Unit};

use super::history::{Method, Operation};
use super::versioned;

/// Maximum number of steps for the linearizability search, which corresponds to about one second.
const MAX_SEARCH_STEPS: u64 = 20_000_000;
/// Maximum number of operations that an explanation lists.
const MAX_LISTED_OPERATIONS: usize = 8;

/// The way in which an answer is wrong. A number in a variant is the index of a write in the list
/// of operations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Symptom {
    /// The effect of this write is missing from the answer. The store has lost the write, as later
    /// operations show.
    LostWrite(usize),
    /// The answer lacks this write, but nothing shows that the write was lost.
    StaleRead(usize),
    /// The answer shows that this write took effect more than once.
    RepeatedWrite(usize),
    /// The answer shows the effect of this put, which returned `ErrVersion`.
    RejectedPutApplied(usize),
    /// The writes to the key cannot produce the answer.
    UnwrittenValue,
    /// An append returned a value that contains the append itself.
    OwnAppendReturned,
    /// The operation is a write that succeeded, although its log entry was replaced.
    NeverApplied,
    /// The operation is a write that Raft has committed and passed to the service, but its call
    /// never returned to the client.
    NeverReturned,
    /// The operation is a put that returned `ErrMaybe` without a result from a server. The other
    /// answers are correct if that put took effect later or never.
    Abandoned,
    Unclear,
}

/// A wrong answer. Operations are identified by their index in the history.
pub(super) struct Finding {
    pub(super) wrong_operation: usize,
    pub(super) symptom: Symptom,
    /// The put that wrote the beginning of the returned value. Only set if a write is missing from
    /// that value.
    pub(super) visible_put: Option<usize>,
    /// A later read whose value contains the write that is missing from the wrong answer.
    pub(super) later_read: Option<usize>,
    /// Further operations that are needed to prove that the answer is wrong.
    pub(super) witnesses: Vec<usize>,
}

impl Finding {
    pub(super) fn new(wrong_operation: usize, symptom: Symptom) -> Self {
        Self {
            wrong_operation,
            symptom,
            visible_put: None,
            later_read: None,
            witnesses: Vec::new(),
        }
    }

    /// Returns the write that the symptom concerns.
    pub(super) fn write(&self) -> Option<usize> {
        match self.symptom {
            Symptom::LostWrite(write)
            | Symptom::StaleRead(write)
            | Symptom::RepeatedWrite(write)
            | Symptom::RejectedPutApplied(write) => Some(write),
            Symptom::UnwrittenValue
            | Symptom::OwnAppendReturned
            | Symptom::NeverApplied
            | Symptom::NeverReturned
            | Symptom::Abandoned
            | Symptom::Unclear => None,
        }
    }

    /// Returns the operations that prove the finding, in the order of their calls.
    pub(super) fn listed_operations<'o, 'a>(
        &self,
        operations: &'o [Operation<'a>],
    ) -> Vec<&'o Operation<'a>> {
        let main = [Some(self.wrong_operation), self.write(), self.later_read];
        let all = main.into_iter().flatten().chain(self.witnesses.iter().rev().copied());
        let mut listed = Vec::new();
        for index in all {
            if listed.len() < MAX_LISTED_OPERATIONS && !listed.contains(&index) {
                listed.push(index);
            }
        }
        listed.sort_unstable();
        listed.into_iter().map(|index| &operations[index]).collect()
    }
}

/// Returns a finding if `operations` are certainly not linearizable.
pub(super) fn find_wrong_answer(operations: &[Operation<'_>]) -> Option<Finding> {
    let finding = find_in_plain_store(operations).or_else(|| versioned::find(operations))?;
    let read = &operations[finding.wrong_operation];
    // A test may create a store that already contains data. So a read of a value that no client
    // wrote is not always wrong. It is wrong if the key was written before the read, or if the
    // value also appears in another write or in a read of another key.
    let is_written = |other: &Operation<'_>| {
        other.method != Method::Get
            && (other.key == read.key && other.precedes(read)
                || Some(&other.written) == read.read_value())
    };
    let is_value_of_other_key = |other: &Operation<'_>| {
        other.key != read.key
            && other.read_value().is_some()
            && other.read_value() == read.read_value()
    };
    let is_proved = finding.symptom != Symptom::UnwrittenValue
        || operations.iter().any(|other| is_written(other) || is_value_of_other_key(other));
    is_proved.then_some(finding)
}

fn find_in_plain_store(operations: &[Operation<'_>]) -> Option<Finding> {
    use linearizability::Symptom as Kind;
    let to_call = |operation: &Operation<'_>| {
        let key = operation.key;
        let text = &*operation.written;
        let call = match (operation.method, operation.read_value()) {
            (Method::Get, _) => kv::Call::get(key),
            (Method::Put, _) => kv::Call::put(key, text),
            (Method::Append, None) => kv::Call::append(key, text),
            (Method::Append, Some(_)) => kv::Call::get_and_append(key, text),
        };
        (!operation.is_versioned())
            .then(|| (call, Some(operation.read_value().map_or_else(Arc::default, Arc::clone))))
    };
    let (diagnosis, witnesses) = check::<Kv>(operations, to_call)?;
    let symptom = match (diagnosis.symptom, diagnosis.write) {
        (Some(Kind::LostWrite), Some(write)) => Symptom::LostWrite(write),
        (Some(Kind::StaleRead), Some(write)) => Symptom::StaleRead(write),
        (Some(Kind::RepeatedWrite), Some(write)) => Symptom::RepeatedWrite(write),
        (Some(Kind::UnwrittenValue), _) => Symptom::UnwrittenValue,
        (Some(Kind::OwnAppendReturned), _) => Symptom::OwnAppendReturned,
        _ => Symptom::Unclear,
    };
    let Diagnosis { wrong_operation, visible_put, earlier_read, later_read, .. } = diagnosis;
    let witnesses = match symptom {
        Symptom::Unclear => witnesses,
        // If the missing write is a put, also list the older put whose value the read returned.
        _ if diagnosis.write.is_some_and(|write| operations[write].method == Method::Put) => {
            visible_put.into_iter().chain(earlier_read).collect()
        }
        _ => earlier_read.into_iter().collect(),
    };
    Some(Finding { wrong_operation, symptom, visible_put, later_read, witnesses })
}

/// Checks `operations` against the model `M`. `to_call` returns the call and the answer of an
/// operation, or `None` to leave the operation out. Without an answer, the outcome is unknown.
///
/// If there is a violation, returns its diagnosis and the operations that prove it. Both refer to
/// indices in `operations`.
pub(super) fn check<M: Model>(
    operations: &[Operation<'_>],
    to_call: impl Fn(&Operation<'_>) -> Option<(M::Call, Option<M::Answer>)>,
) -> Option<(Diagnosis, Vec<usize>)> {
    // The recording contains the calls and returns in their true order, even at equal times.
    let mut events = Vec::new();
    for (index, operation) in operations.iter().enumerate() {
        events.push((operation.start_event, index));
        events.extend(operation.outcome.as_ref().map(|outcome| (outcome.end_event, index)));
    }
    events.sort_unstable();
    let mut history = History::<M>::new(Unit::Events);
    let mut answers: Vec<_> = operations.iter().map(|_| None).collect();
    let mut indices = Vec::new();
    for (event, index) in events {
        let operation = &operations[index];
        if let Some((number, answer)) = answers[index].take() {
            history.complete(number, answer, event as u64);
        } else if event == operation.start_event
            && let Some((call, answer)) = to_call(operation)
        {
            let number = history.invoke(operation.client as u64, call, event as u64);
            answers[index] = answer.map(|answer| (number, answer));
            indices.push(index);
        }
    }
    let (CheckResult::Violated(violation), Some(mut diagnosis)) =
        history.check_and_diagnose(MAX_SEARCH_STEPS)
    else {
        return None;
    };
    let Diagnosis { wrong_operation, write, visible_put, earlier_read, later_read, .. } =
        &mut diagnosis;
    let optional = [write, visible_put, earlier_read, later_read].into_iter().flatten();
    for number in optional.chain([wrong_operation]) {
        *number = indices[*number];
    }
    Some((diagnosis, violation.operations.iter().map(|number| indices[*number]).collect()))
}
