//! Infers which method of a submission's Raft is `Start`. Also infers which return value of `Start`
//! and of `GetState` is the term.

use std::collections::{BTreeMap, HashMap, HashSet};

use crate::dialect::StartSignature;
use crate::field_choice::Evidence;
use crate::sample::{MethodResult, Observations};

/// Infers the name of the Raft's `Start` method, and the order of its return values. `Start` is
/// recognized by its effect: its argument is later applied at the index that it returned, and
/// each call returns a higher index than the call before.
pub(crate) fn infer_start_signature(facts: &Observations<'_>) -> StartSignature {
    let candidates = || {
        facts.method_results.iter().filter(|answer| {
            answer.command.is_some() && matches!(answer.numbers[..], [Some(_), Some(_), None])
        })
    };
    let mut support = BTreeMap::<StartSignature, usize>::new();
    let mut add_support = |answer: &MethodResult<'_>, is_term_first| {
        let start = StartSignature { method: answer.method.to_owned(), is_term_first };
        *support.entry(start).or_default() += 1;
    };
    // Count each applied entry only once. A test may submit the same command many times in one
    // term. If that command is applied at an index that equals the term, each of these calls would
    // otherwise suggest that the returned term is the index.
    let mut matched_entries = HashSet::new();
    let mut previous_calls = HashMap::new();
    for answer in candidates().filter(|answer| answer.is_leader) {
        let previous = previous_calls.insert((answer.raft, answer.method), answer);
        for is_term_first in [false, true] {
            let [index, term] = index_and_term(answer, is_term_first);
            // Two equal numbers do not show which number is the index.
            let entry = index.zip(answer.command).filter(|_| index != term);
            if entry.is_some_and(|entry| {
                facts.applied.contains(&entry)
                    && matched_entries.insert((answer.method, is_term_first, entry))
            }) {
                add_support(answer, is_term_first);
            }
            // Between two calls on one leader, the index grows and the term usually stays the same.
            let earlier = previous.map(|previous| index_and_term(previous, is_term_first));
            if earlier.is_some_and(|[old_index, old_term]| old_index < index && old_term == term) {
                add_support(answer, is_term_first);
            }
        }
    }
    let best = support.into_iter().rev().max_by_key(|(_, count)| *count);
    // If no call gave any evidence, fall back to a method with the right signature, and
    // prefer the name `Start`.
    let by_signature = || {
        let answer = candidates().min_by_key(|answer| answer.method != "Start")?;
        Some(StartSignature { method: answer.method.to_owned(), ..StartSignature::default() })
    };
    best.map(|(start, _)| start).or_else(by_signature).unwrap_or_default()
}

/// Returns the first two results of `answer` in the order index, term.
fn index_and_term(answer: &MethodResult<'_>, is_term_first: bool) -> [Option<i128>; 2] {
    [answer.numbers[usize::from(is_term_first)], answer.numbers[usize::from(!is_term_first)]]
}

/// Infers the position of the term among the return values of `GetState`. A leader must return a
/// term in which it was a candidate, and this fact identifies the position. `candidacies` contains
/// the known (Raft ID, term) pairs of candidates.
pub(crate) fn infer_state_term_position(
    facts: &Observations<'_>,
    candidacies: &HashSet<(u64, i128)>,
) -> Option<usize> {
    let states = || facts.method_results.iter().filter(|answer| answer.method == "GetState");
    let first = states().next()?;
    let result = |state: &MethodResult<'_>, position: usize| *state.numbers.get(position)?;
    let mut positions: Vec<_> =
        (0..first.numbers.len()).filter(|position| result(first, *position).is_some()).collect();
    if positions.len() > 1 {
        positions.retain(|position| {
            states().any(|state| result(state, *position) != state.server.try_into().ok())
        });
    }
    let evidence = |position: usize| -> Evidence {
        let leaders = states().filter(|state| state.is_leader && !candidacies.is_empty());
        let terms = leaders.filter_map(|state| Some((state.raft, result(state, position)?)));
        terms.map(|term| candidacies.contains(&term)).collect()
    };
    if let [only] = positions[..] {
        return (!evidence(only).contradicts()).then_some(only);
    }
    positions.retain(|position| evidence(*position).confirms());
    (positions.len() == 1).then(|| positions[0])
}
