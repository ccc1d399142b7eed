//! Infers which method of a submission's Raft is `Start`. Also infers which return value of `Start`
//! and of `GetState` is the term.

use std::collections::{BTreeMap, HashSet};

use crate::dialect::StartSignature;
use crate::field_choice::Evidence;
use crate::sample::{MethodResult, Observations};

/// Infers the name of the Raft's `Start` method, and the order of its return values. `Start` is
/// recognized by its effect: its argument is later applied at the index that it returned.
pub(crate) fn infer_start_signature(facts: &Observations<'_>) -> StartSignature {
    let candidates = || {
        facts.method_results.iter().filter(|answer| {
            answer.command.is_some() && matches!(answer.numbers[..], [Some(_), Some(_), None])
        })
    };
    let mut match_counts = BTreeMap::<StartSignature, usize>::new();
    // Skip calls that returned two equal numbers, because they do not show which number is the
    // index.
    for answer in
        candidates().filter(|answer| answer.is_leader && answer.numbers[0] != answer.numbers[1])
    {
        for is_term_first in [false, true] {
            let entry = answer.numbers[usize::from(is_term_first)].zip(answer.command);
            if entry.is_some_and(|entry| facts.applied.contains(&entry)) {
                let start = StartSignature { method: answer.method.to_owned(), is_term_first };
                *match_counts.entry(start).or_default() += 1;
            }
        }
    }
    let best = match_counts.into_iter().rev().max_by_key(|(_, count)| *count);
    // If no call matched an applied entry, fall back to a method with the right signature, and
    // prefer the name `Start`.
    let by_signature = || {
        let answer = candidates().min_by_key(|answer| answer.method != "Start")?;
        Some(StartSignature { method: answer.method.to_owned(), ..StartSignature::default() })
    };
    best.map(|(start, _)| start).or_else(by_signature).unwrap_or_default()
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
