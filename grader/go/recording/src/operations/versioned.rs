//! Checks the history of MIT's key/value store from 2025 on, in which each put specifies the
//! version that it expects.

use std::collections::HashSet;
use std::sync::Arc;

use linearizability::Model;

use super::check::{Finding, Symptom, check};
use super::history::{Method, Operation, Outcome};

/// A get, or a put with a value and an expected version.
#[derive(PartialEq, Eq, Hash)]
struct VersionedCall {
    key: String,
    put: Option<(Arc<str>, u64)>,
    /// Whether the call is a put that was rejected with `ErrVersion`, and whose value no client has
    /// read. The linearizability check assumes that such a put had no effect. Otherwise, each
    /// version would have too many possible writers.
    is_rejected_put: bool,
}

/// The model of a key/value store with versioned values. A missing key has version 0.
struct VersionedKv;

impl Model for VersionedKv {
    type Call = VersionedCall;
    type Answer = Outcome;
    type State = (Arc<str>, u64);

    fn key(call: &VersionedCall) -> &str {
        &call.key
    }

    fn new(_: &[(&VersionedCall, &Outcome)]) -> Self {
        Self
    }

    fn initial(&self) -> Self::State {
        Self::State::default()
    }

    fn step(
        &self,
        state: &Self::State,
        call: &VersionedCall,
        answer: Option<&Outcome>,
    ) -> Option<Self::State> {
        let allows = |codes: &[&str]| answer.is_none_or(|answer| codes.contains(&&*answer.code));
        let is_current = |answer: &Outcome| match &*answer.code {
            "ErrNoKey" => state.1 == 0,
            _ => answer.value.as_ref() == Some(&state.0) && answer.version == Some(state.1),
        };
        match &call.put {
            None => answer.is_none_or(is_current).then(|| state.clone()),
            Some((value, version)) if *version == state.1 => {
                allows(&["OK", "ErrMaybe"]).then(|| (Arc::clone(value), version + 1))
            }
            Some(_) => allows(&["ErrVersion", "ErrNoKey", "ErrMaybe"]).then(|| state.clone()),
        }
    }

    fn is_read(call: &VersionedCall, answer: Option<&Outcome>) -> bool {
        call.put.is_none()
            || call.is_rejected_put
            || answer.is_some_and(|answer| matches!(&*answer.code, "ErrVersion" | "ErrNoKey"))
    }
}

/// Returns a finding if the versioned operations among `operations` are not linearizable.
pub(super) fn find(operations: &[Operation<'_>]) -> Option<Finding> {
    let read_values: HashSet<_> = operations.iter().filter_map(Operation::read_value).collect();
    let to_call = |operation: &Operation<'_>, has_answer: bool| {
        let put =
            operation.expected_version.map(|version| (Arc::clone(&operation.written), version));
        let is_rejected_put =
            operation.has_code("ErrVersion") && !read_values.contains(&operation.written);
        let call = VersionedCall { key: operation.key.to_owned(), put, is_rejected_put };
        operation.is_versioned().then(|| (call, operation.outcome.clone().filter(|_| has_answer)))
    };
    // Like the course's test, first assume that every put has reached a server before it returns.
    let (mut diagnosis, mut witnesses) =
        check::<VersionedKv>(operations, |call| to_call(call, true))?;
    if operations.iter().any(|put| put.is_abandoned) {
        let wrong = diagnosis.wrong_operation;
        let Some(violation) =
            check::<VersionedKv>(operations, |call| to_call(call, !call.is_abandoned))
        else {
            let put = (operations.iter())
                .rposition(|put| put.is_abandoned && may_explain(put, &operations[wrong]))?;
            return Some(Finding {
                witnesses: vec![wrong],
                ..Finding::new(put, Symptom::Abandoned)
            });
        };
        (diagnosis, witnesses) = violation;
    }
    let wrong = diagnosis.wrong_operation;
    let same_key =
        (0..operations.len()).filter(|other| operations[*other].key == operations[wrong].key);
    let key_history = KeyHistory { operations, indices: same_key.collect() };
    let finding = match operations[wrong].method {
        Method::Get => key_history.diagnose_get(wrong),
        _ => key_history.diagnose_put(wrong),
    };
    let finding = finding.or_else(|| key_history.find_applied_rejection(wrong));
    Some(finding.unwrap_or(Finding { witnesses, ..Finding::new(wrong, Symptom::Unclear) }))
}

/// The operations on one key.
struct KeyHistory<'o, 'a> {
    operations: &'o [Operation<'a>],
    /// The indices in `operations` of the key's operations, in the order of their calls.
    indices: Vec<usize>,
}

/// Returns whether `get` has read the value and the version that `put` creates.
fn reads_result_of(get: &Operation<'_>, put: &Operation<'_>) -> bool {
    get.read_value() == Some(&put.written)
        && put.expected_version.is_some_and(|version| get.read_version() == version.checked_add(1))
}

/// Returns whether the answer of `wrong` may depend on whether `put` was applied. This is the case
/// if `wrong` refers to the version that `put` expects, or to the version that `put` creates.
pub(super) fn may_explain(put: &Operation<'_>, wrong: &Operation<'_>) -> bool {
    let versions = wrong.expected_version.or(wrong.read_version()).zip(put.expected_version);
    put.key == wrong.key
        && !wrong.precedes(put)
        && versions
            .is_some_and(|(seen, expected)| matches!(seen.checked_sub(expected), Some(0 | 1)))
}

impl KeyHistory<'_, '_> {
    fn find(&self, is_wanted: impl Fn(&Operation<'_>) -> bool) -> Option<usize> {
        self.indices.iter().copied().find(|index| is_wanted(&self.operations[*index]))
    }

    /// Returns the put that wrote the value and the version that `get` has read. Returns `None`
    /// unless exactly one put can have written them.
    fn only_writer(&self, get: &Operation<'_>) -> Option<usize> {
        let mut writers = self.indices.iter().copied().filter(|index| {
            let put = &self.operations[*index];
            reads_result_of(get, put) && !get.precedes(put)
        });
        writers.next().filter(|_| writers.next().is_none())
    }

    fn diagnose_get(&self, wrong: usize) -> Option<Finding> {
        let get = &self.operations[wrong];
        let is_missing_key = get.has_code("ErrNoKey");
        let version = if is_missing_key { 0 } else { get.read_version()? };
        let writer = self.only_writer(get);
        if let Some(put) = writer.filter(|put| self.operations[*put].has_code("ErrVersion")) {
            return Some(Finding::new(wrong, Symptom::RejectedPutApplied(put)));
        }
        let wrote_value = |put: &Operation<'_>| {
            put.method == Method::Put && Some(&put.written) == get.read_value()
        };
        if version > 0 && self.find(wrote_value).is_none() {
            return Some(Finding::new(wrong, Symptom::UnwrittenValue));
        }
        let replaced_version = |put: &Operation<'_>| {
            put.has_code("OK") && put.expected_version >= Some(version) && put.precedes(get)
        };
        let (put, earlier_read) = if let Some(put) = self.find(replaced_version) {
            (put, None)
        } else {
            let read =
                self.find(|read| read.read_version() > Some(version) && read.precedes(get))?;
            (self.only_writer(&self.operations[read])?, Some(read))
        };
        let later_read =
            self.find(|read| get.precedes(read) && reads_result_of(read, &self.operations[put]));
        let witnesses = earlier_read.into_iter().collect();
        Some(Finding { later_read, witnesses, ..Finding::new(wrong, Symptom::StaleRead(put)) })
    }

    /// Finds a put that returned `ErrVersion`, although a read shows that the put was applied. Such
    /// a put makes the correct answers of other calls, such as `wrong`, look impossible.
    fn find_applied_rejection(&self, wrong: usize) -> Option<Finding> {
        let wrong = &self.operations[wrong];
        let mut suspects = self.indices.iter().copied().rev().filter(|put| {
            let put = &self.operations[*put];
            put.has_code("ErrVersion") && may_explain(put, wrong)
        });
        suspects.find_map(|put| {
            let get = self.find(|get| reads_result_of(get, &self.operations[put]))?;
            (self.only_writer(&self.operations[get]) == Some(put))
                .then(|| Finding::new(get, Symptom::RejectedPutApplied(put)))
        })
    }

    fn diagnose_put(&self, wrong: usize) -> Option<Finding> {
        let put = &self.operations[wrong];
        let lost = self.find(|other| {
            other.has_code("OK")
                && other.expected_version == put.expected_version
                && other.precedes(put)
        });
        lost.filter(|_| put.has_code("OK"))
            .map(|lost| Finding::new(wrong, Symptom::LostWrite(lost)))
    }
}
