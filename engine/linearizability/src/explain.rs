//! Reduces a linearizability violation to a few operations, and describes it.
//!
//! Deleting operations could create false violations, because a read might lose the write that
//! explains its answer. The reduction therefore keeps all operations, but treats most outcomes as
//! unknown. An operation with an unknown outcome may or may not have taken effect between its call
//! and its return. The reduction finds a few answers that are impossible in either case.
//!
//! A second pass also ignores the return times of the other operations. This pass adds the writes
//! whose timing makes those answers impossible.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::fmt::Write;

use crate::history::{History, Operation};
use crate::search::{Outcome, Search, Span};
use crate::{Diagnosis, Model, Symptom};

/// Maximum number of operations that the summary sentence mentions, in addition to the operation
/// whose answer could not be explained.
const MAX_MENTIONED_OPERATIONS: usize = 2;
/// Maximum number of operations in `Violation::lines`.
const MAX_LISTED_OPERATIONS: usize = 20;
/// Maximum number of extra times that an operation may take effect. The limit applies when the
/// search tests whether a duplicate execution explains a violation.
const MAX_REPETITIONS: usize = 8;
/// Base budget of search steps for finding the operations whose timing matters. Each operation adds
/// `TIMING_STEPS_PER_OPERATION` to the budget.
const TIMING_BASE_STEPS: u64 = 4_000_000;
const TIMING_STEPS_PER_OPERATION: u64 = 1_000;
/// If the timing of all operations cannot be examined within the step budget, only this many recent
/// operations are examined.
const MAX_RECENT_OPERATIONS: usize = 16;

/// An explanation of why a history is not linearizable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// A one-sentence summary of the violation.
    pub sentence: String,
    /// The indices of the operations that prove the violation, in the order of their returns.
    ///
    /// The answers of these operations are impossible, regardless of whether and when the other
    /// calls took effect. This guarantee does not hold if the explanation ran out of search steps.
    pub operations: Vec<usize>,
    /// Descriptions of the operations that prove the violation, one per line. At most the last 20
    /// operations are described.
    pub lines: Vec<String>,
}

/// Explains why no order of `key_operations` is valid up to the return of the operation `last`. All
/// of these operations have the same key. Also sets the repeated write of `diagnosis`.
pub(crate) fn explain<M: Model>(
    history: &History<M>,
    key_operations: &[usize],
    last: usize,
    diagnosis: &mut Diagnosis,
    steps: u64,
) -> Violation {
    let symptom = diagnosis.symptom.filter(|_| diagnosis.wrong_operation == last);
    let returned = |number: usize| history.operations[number].span().returned;
    let end = returned(last);
    let mut earlier = key_operations.to_vec();
    earlier.retain(|number| Some(history.operations[*number].invoked.order) < end);
    let mut checks = RelaxedChecks { history, earlier: &earlier, last, end, steps_left: steps };

    let mut candidates = earlier.clone();
    candidates.retain(|number| returned(*number).is_some() && *number != last);
    // Operations that returned after `last` are candidates too, because a later answer may show
    // that a call had no effect. They are tried last.
    candidates.sort_by_key(|number| (returned(*number) > end, Reverse(returned(*number))));
    let is_stuck = |outcome| matches!(outcome, Some(Outcome::Stuck(_)));
    let mut mentioned = minimal_subset(candidates.clone(), |retained| {
        checks.has_steps().then(|| is_stuck(checks.run(retained, &[])))
    });
    let is_write = |number: &usize| {
        let operation = &history.operations[*number];
        !M::is_read(&operation.call, operation.answer())
    };
    let mut repeated = None;
    if mentioned.is_empty() {
        // First look for a repeated write that explains the answers of all operations. If there is
        // none, try again without the earlier reads. They may have gone to replicas that applied
        // the write only once.
        let writes: Vec<usize> = candidates.iter().copied().filter(is_write).collect();
        repeated = checks.find_repeated(&candidates).or_else(|| checks.find_repeated(&writes));
    }
    if symptom == Some(Symptom::RepeatedWrite) {
        repeated = repeated.or(diagnosis.write);
    }
    // A put that takes effect again removes the writes after it. The answers then look like a lost
    // write or a stale read, unless a later read shows the missing write.
    let repeated_put = diagnosis.visible_put.filter(|put| {
        symptom.is_some()
            && diagnosis.later_read.is_none()
            && checks.run(&candidates, &[*put]) == Some(Outcome::Linearizable)
    });
    diagnosis.repeated_write = repeated.or(repeated_put);

    let recent = candidates.get(MAX_RECENT_OPERATIONS).and_then(|number| returned(*number));
    let mentioned_set = BTreeSet::from_iter(&mentioned);
    candidates.sort_by_key(|number| !mentioned_set.contains(number));
    let evidence = (checks.reduce_with_timing(&candidates, None))
        .or_else(|| checks.reduce_with_timing(&candidates, Some(recent?)))
        .unwrap_or_else(|| mentioned.clone());
    if repeated.is_none() && !(evidence.starts_with(&mentioned) && mentioned.iter().any(is_write)) {
        mentioned.clone_from(&evidence);
    }

    let mut sentence = summary_sentence(history, last, &mentioned);
    if let Some(number) = repeated {
        let write = describe_with_client(history, number);
        let _ = write!(sentence, ", as if {write} {}", Symptom::RepeatedWrite.phrase());
    } else if let Some(symptom) = symptom {
        let _ = write!(sentence, ". {}", symptom.phrase());
        if let Some(put) = repeated_put {
            let _ =
                write!(sentence, ", or {} was applied again", describe_with_client(history, put));
        } else if diagnosis.may_be_stale {
            sentence += ", or the later reads also returned an old value";
        }
    } else if mentioned.is_empty() {
        sentence += ". No order of the calls made until then can produce this result";
    }
    let mut operations = evidence;
    operations.extend(repeated.filter(|number| !operations.contains(number)));
    operations.push(last);
    operations.sort_by_key(|number| returned(*number));
    let unlisted = operations.len().saturating_sub(MAX_LISTED_OPERATIONS);
    let lines = operations[unlisted..].iter().map(|number| format_line(history, *number)).collect();
    Violation { sentence, operations, lines }
}

/// Runs searches on weakened copies of a history, in which some outcomes are treated as unknown.
/// The searches share one step budget.
struct RelaxedChecks<'a, M: Model> {
    history: &'a History<M>,
    /// The indices of the operations that were called before the operation `last` returned.
    earlier: &'a [usize],
    last: usize,
    /// A position in the history's sequence of calls and returns. An operation that returned before
    /// this position keeps its return time, even if its outcome is treated as unknown.
    end: Option<usize>,
    steps_left: u64,
}

impl<M: Model> RelaxedChecks<'_, M> {
    fn has_steps(&self) -> bool {
        self.steps_left > 0
    }

    /// Searches a copy of the history in which only `retained` and `self.last` have known outcomes.
    /// The operations in `repeated` may take effect several times. Returns `None` if the search
    /// reaches a limit.
    fn run(&mut self, retained: &[usize], repeated: &[usize]) -> Option<Outcome> {
        let [sorted_retained, repeated] = [retained, repeated].map(|numbers| {
            let mut sorted = numbers.to_vec();
            sorted.sort_unstable();
            sorted
        });
        let mut spans = Vec::new();
        for number in self.earlier {
            let span = self.history.operations[*number].span();
            let unknown = || Span { returned: None, answer: None, ..span };
            if repeated.binary_search(number).is_ok() {
                spans.extend(std::iter::repeat_with(unknown).take(MAX_REPETITIONS));
            }
            let is_kept = *number == self.last || sorted_retained.binary_search(number).is_ok();
            let returned = span.returned.filter(|order| Some(*order) < self.end);
            spans.push(if is_kept { span } else { Span { returned, ..unknown() } });
        }
        // Use at most an eighth of the remaining steps, so that one hard search leaves steps for
        // the others.
        let max_steps = self.steps_left / 8;
        let end = self.history.operations[self.last].span().returned?;
        let search = Search::new(spans, self.history.initial.clone(), end, &mut self.steps_left);
        // If the steps do not suffice to prepare a search, further attempts would only waste time.
        search.inspect_err(|_| self.steps_left = 0).ok()?.run(max_steps, &mut self.steps_left)
    }

    /// Returns the `candidates` that are needed to make the answer of `self.last` impossible. The
    /// search ignores the return time of every other operation, unless that operation returned
    /// before the position `end`. If `end` is `None`, all these return times are ignored.
    ///
    /// Returns `None` if the search takes too many steps.
    fn reduce_with_timing(
        &mut self,
        candidates: &[usize],
        end: Option<usize>,
    ) -> Option<Vec<usize>> {
        let steps = TIMING_BASE_STEPS + TIMING_STEPS_PER_OPERATION * self.earlier.len() as u64;
        let steps = steps.min(self.steps_left / 2);
        let (mut checks, mut gave_up) = (RelaxedChecks { end, steps_left: steps, ..*self }, false);
        let needed = minimal_subset(candidates.to_vec(), |retained| {
            let outcome = if gave_up { None } else { checks.run(retained, &[]) };
            gave_up = outcome.is_none();
            Some(outcome != Some(Outcome::Linearizable))
        });
        self.steps_left -= steps - checks.steps_left;
        (!gave_up).then_some(needed)
    }

    /// Finds an operation that may have taken effect more than once. The repeated effect must
    /// explain the answers of the operations in `retained` and of `self.last`.
    fn find_repeated(&mut self, retained: &[usize]) -> Option<usize> {
        let last = self.last;
        let others: Vec<usize> =
            self.earlier.iter().rev().copied().filter(|number| *number != last).collect();
        let mut is_explained = |repeated: &[usize]| {
            self.has_steps().then(|| self.run(retained, repeated) == Some(Outcome::Linearizable))
        };
        if is_explained(&others)? { minimal_subset(others, is_explained).pop() } else { None }
    }
}

/// Returns a minimal subset of `candidates` for which `is_sufficient` returns `true`.
///
/// The full set must be sufficient. Candidates near the start are preferred, and are found with few
/// calls of `is_sufficient`. If `is_sufficient` returns `None`, the reduction stops, and the
/// smallest set that is known to be sufficient is returned.
fn minimal_subset(
    mut candidates: Vec<usize>,
    mut is_sufficient: impl FnMut(&[usize]) -> Option<bool>,
) -> Vec<usize> {
    let mut needed = Vec::new();
    loop {
        // Invariant of the search: the length of the shortest sufficient prefix is in `low..=high`.
        let (mut low, mut high) = (0, candidates.len());
        while low < high {
            let length = usize::midpoint(low, high).min(2 * low);
            match is_sufficient(&[&needed, &candidates[..length]].concat()) {
                Some(true) => high = length,
                Some(false) => low = length + 1,
                None => return [&candidates[..high], &needed].concat(),
            }
        }
        candidates.truncate(high);
        let Some(last) = candidates.pop() else { return needed };
        needed.insert(0, last);
    }
}

/// Builds the summary of a violation, such as `client 2 read x = "a" at 3.1 s, after client 1's
/// append of "b" had returned at 2.9 s`.
fn summary_sentence<M: Model>(history: &History<M>, last: usize, others: &[usize]) -> String {
    let mut later = &history.operations[last];
    let (client, action) = (later.client, history.describe_in_past_tense(last));
    let mut text = format!("client {client} {action} {}", describe_return_time(history, later));
    for (position, &number) in others.iter().take(MAX_MENTIONED_OPERATIONS).enumerate() {
        let other = &history.operations[number];
        let (name, at) =
            (describe_with_client(history, number), describe_return_time(history, other));
        let is_before = other.span().returned.is_some_and(|order| order < later.invoked.order);
        let _ = match (position, is_before) {
            (0, true) => write!(text, ", after {name} had returned {at}"),
            (0, false) => write!(text, ", while {name} returned {at}"),
            (_, true) => write!(text, ". That call started after {name} had returned {at}"),
            (_, false) => write!(text, ". Also, {name} returned {at}"),
        };
        later = other;
    }
    if let Some(more @ 1..) = others.len().checked_sub(MAX_MENTIONED_OPERATIONS) {
        let _ = write!(text, " (other calls involved: {more})");
    }
    text
}

/// Describes an operation together with its client, such as `client 1's append of "b"`.
fn describe_with_client<M: Model>(history: &History<M>, number: usize) -> String {
    let operation = &history.operations[number];
    format!(
        "client {}'s {}",
        operation.client,
        M::describe_operation(&operation.call, operation.answer())
    )
}

fn describe_return_time<M: Model>(history: &History<M>, operation: &Operation<M>) -> String {
    operation
        .returned
        .as_ref()
        .map_or_default(|(event, _)| history.unit.format_time(event.timestamp))
}

fn format_line<M: Model>(history: &History<M>, number: usize) -> String {
    let operation = &history.operations[number];
    let (called, returned) = (
        history.unit.format_time(operation.invoked.timestamp),
        describe_return_time(history, operation),
    );
    let (client, action) = (operation.client, history.describe_in_past_tense(number));
    let returned = if operation.returned.is_some() { &returned } else { "no answer" };
    format!("client {client} {action}: called {called}, returned {returned}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn minimal_subset_stops_and_keeps_all_candidates_if_the_steps_are_used_up() {
        let mut check_count = 0;
        let subset = minimal_subset(vec![3, 1, 2], |_| {
            check_count += 1;
            None
        });
        assert_eq!((subset, check_count), (vec![3, 1, 2], 1));
    }
}
