//! Records operations in the order of their calls and returns, and checks them for linearizability.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;

use crate::explain::{Violation, explain};
use crate::search::{Outcome, Search, Span};
use crate::{Diagnosis, Model};

/// Number of search steps that one key gets before the check moves to the next key. The rotation
/// prevents a hard key from hiding a violation on another key.
const STEPS_PER_ROUND: u64 = 200_000;

/// The unit of the timestamps in a history. Timestamps appear only in explanations. The check uses
/// only the order in which calls and returns were recorded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    /// Timestamps are nanoseconds since the start of the run.
    Nanoseconds,
    /// Timestamps are line numbers in a file.
    Lines,
    /// Timestamps are the positions of the calls and returns in the history, starting at 1.
    Events,
}

impl Unit {
    /// Formats a timestamp as a phrase, such as "at 3.1 s" or "in line 57".
    pub(crate) fn format_time(self, timestamp: u64) -> String {
        match self {
            Self::Nanoseconds => format!("at {} s", (timestamp as f64 / 1e5).round() / 1e4),
            Self::Lines => format!("in line {timestamp}"),
            Self::Events => format!("in event {timestamp}"),
        }
    }
}

/// The result of a linearizability check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CheckResult {
    /// At least one order of the operations explains every answer.
    Linearizable,
    /// No order of the operations explains every answer.
    Violated(Violation),
    /// The search reached the given limit without finding a violation.
    Undetermined(Limit),
}

/// A limit that stops a search before it has a result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Limit {
    /// The search used up its budget of steps.
    Steps,
    /// More than 128 answered calls on one key overlap in time. A larger step budget does not help.
    Overlap,
}

/// The moment at which an operation was called or returned.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Event {
    /// The event's position in the history.
    pub(crate) order: usize,
    pub(crate) timestamp: u64,
}

pub(crate) struct Operation<M: Model> {
    pub(crate) client: u64,
    pub(crate) call: M::Call,
    pub(crate) invoked: Event,
    /// The return event and the answer, or `None` while the outcome is unknown.
    pub(crate) returned: Option<(Event, M::Answer)>,
    /// Whether the operation is known to have had no effect.
    pub(crate) is_void: bool,
}

impl<M: Model> Operation<M> {
    pub(crate) fn answer(&self) -> Option<&M::Answer> {
        self.returned.as_ref().map(|(_, answer)| answer)
    }

    pub(crate) fn span(&self) -> Span<'_, M> {
        let returned = self.returned.as_ref().map(|(event, _)| event.order);
        Span { call: &self.call, invoked: self.invoked.order, returned, answer: self.answer() }
    }
}

/// A record of the clients' calls and their answers. An operation that never completes may take
/// effect at any time after its call, or never.
pub struct History<M: Model> {
    pub(crate) unit: Unit,
    pub(crate) operations: Vec<Operation<M>>,
    /// The state of each key before the first call. If `None`, `Model::initial` provides the state.
    pub(crate) initial: Option<M::State>,
    event_count: usize,
}

impl<M: Model> History<M> {
    /// Creates an empty history whose timestamps have the given `unit`.
    pub fn new(unit: Unit) -> Self {
        Self { unit, operations: Vec::new(), initial: None, event_count: 0 }
    }

    /// Creates an empty history in which each key starts in `state` instead of [`Model::initial`].
    pub fn starting_in(state: M::State, unit: Unit) -> Self {
        Self { initial: Some(state), ..Self::new(unit) }
    }

    /// Records a call at the timestamp `at`. Returns the index of the new operation, starting at 0.
    pub fn invoke(&mut self, client: u64, call: M::Call, at: u64) -> usize {
        let invoked = self.next_event(at);
        self.operations.push(Operation { client, call, invoked, returned: None, is_void: false });
        self.operations.len() - 1
    }

    /// Records that an operation returned `answer` at the timestamp `at`.
    pub fn complete(&mut self, operation: usize, answer: M::Answer, at: u64) {
        self.operations[operation].returned = Some((self.next_event(at), answer));
    }

    /// Records that an operation definitely had no effect. The check ignores such an operation.
    pub fn void(&mut self, operation: usize) {
        self.operations[operation].is_void = true;
    }

    /// Returns the key of the first of `operations`, and the time from the earliest call to the
    /// latest return. Returns `None` if `operations` is empty.
    #[doc(hidden)]
    pub fn key_and_times(
        &self,
        operations: &[usize],
    ) -> Option<(&str, std::ops::RangeInclusive<u64>)> {
        let operations = || operations.iter().filter_map(|index| self.operations.get(*index));
        let last_time = |operation: &Operation<M>| match &operation.returned {
            Some((returned, _)) => returned.timestamp,
            None => operation.invoked.timestamp,
        };
        let start = operations().map(|operation| operation.invoked.timestamp).min()?;
        let end = operations().map(last_time).max()?;
        Some((M::key(&operations().next()?.call), start..=end))
    }

    /// Returns the number of operations.
    pub fn len(&self) -> usize {
        self.operations.len()
    }

    /// Returns `true` if the history contains no operations.
    pub fn is_empty(&self) -> bool {
        self.operations.is_empty()
    }

    /// Describes the operation with the given index in the past tense, such as `read x = "a"`.
    pub fn describe_in_past_tense(&self, operation: usize) -> String {
        let operation = &self.operations[operation];
        M::describe_in_past_tense(&operation.call, operation.answer())
    }

    fn next_event(&mut self, at: u64) -> Event {
        self.event_count += 1;
        Event { order: self.event_count, timestamp: at }
    }

    /// Checks the history in at most `steps` search steps. One step costs about as much as one call
    /// of [`Model::step`].
    ///
    /// Explaining a violation may take up to `steps` additional steps.
    pub fn check(&self, steps: u64) -> CheckResult {
        self.check_and_diagnose(steps).0
    }

    /// Like [`check`](Self::check), but also returns a diagnosis if there is a violation.
    #[doc(hidden)]
    pub fn check_and_diagnose(&self, steps: u64) -> (CheckResult, Option<Diagnosis>) {
        let mut keys = BTreeMap::<&str, Vec<usize>>::new();
        for (number, operation) in self.operations.iter().enumerate() {
            if !operation.is_void {
                keys.entry(M::key(&operation.call)).or_default().push(number);
            }
        }
        let mut queue: VecDeque<_> = keys.values().map(|numbers| (numbers, None)).collect();
        let (mut steps_left, mut verdict) = (steps, CheckResult::Linearizable);
        while let Some((numbers, search)) = queue.pop_front() {
            if steps_left == 0 {
                // Keep an earlier `Limit::Overlap` result, because more steps would not help a key
                // with too many concurrent calls.
                let has_no_limit_yet = verdict == CheckResult::Linearizable;
                if has_no_limit_yet {
                    verdict = CheckResult::Undetermined(Limit::Steps);
                }
                break;
            }
            let spans = || numbers.iter().map(|number| self.operations[*number].span()).collect();
            let new_search =
                || Search::new(spans(), self.initial.clone(), usize::MAX, &mut steps_left);
            let mut search = match search.map_or_else(new_search, Ok) {
                Ok(search) => search,
                Err(limit) => {
                    if verdict != CheckResult::Undetermined(Limit::Overlap) {
                        verdict = CheckResult::Undetermined(limit);
                    }
                    continue;
                }
            };
            match search.run(STEPS_PER_ROUND, &mut steps_left) {
                Some(Outcome::Linearizable) => {}
                Some(Outcome::Stuck(last)) => {
                    drop((search, queue));
                    let mut diagnosis = M::diagnose_violation(self, numbers[last])
                        .unwrap_or_else(|| Diagnosis::new(numbers[last], None));
                    let violation = explain(self, numbers, numbers[last], &mut diagnosis, steps);
                    return (CheckResult::Violated(violation), Some(diagnosis));
                }
                None => queue.push_back((numbers, Some(search))),
            }
        }
        (verdict, None)
    }
}

impl<M: Model> fmt::Debug for History<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("History").field("operations", &self.len()).finish_non_exhaustive()
    }
}
