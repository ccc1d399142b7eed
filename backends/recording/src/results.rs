//! Which method of a Raft is its `Start`, and which results of that and of `GetState` are terms.

use std::collections::{BTreeMap, HashSet};

use crate::choice::Evidence;
use crate::dialect::Start;
use crate::sample::{Answer, Facts};

/// The method whose argument is applied at the index that it returns.
pub(crate) fn start(facts: &Facts<'_>) -> Start {
    let shaped = || {
        facts.answers.iter().filter(|answer| {
            answer.command.is_some() && matches!(answer.numbers[..], [Some(_), Some(_), None])
        })
    };
    let mut borne_out = BTreeMap::<Start, usize>::new();
    // Equal results do not show which one is the index.
    for answer in shaped().filter(|answer| answer.leads && answer.numbers[0] != answer.numbers[1]) {
        for is_term_first in [false, true] {
            let entry = answer.numbers[usize::from(is_term_first)].zip(answer.command);
            if entry.is_some_and(|entry| facts.applied.contains(&entry)) {
                let start = Start { method: answer.method.to_owned(), is_term_first };
                *borne_out.entry(start).or_default() += 1;
            }
        }
    }
    let best = borne_out.into_iter().rev().max_by_key(|(_, count)| *count);
    // Where nothing was applied, only the shape tells it.
    let by_shape = || {
        let answer = shaped().min_by_key(|answer| answer.method != "Start")?;
        Some(Start { method: answer.method.to_owned(), ..Start::default() })
    };
    best.map(|(start, _)| start).or_else(by_shape).unwrap_or_default()
}

/// The place of the term among the results of `GetState`. A Raft that leads names a term in which
/// it has `stood` for election.
pub(crate) fn state_term(facts: &Facts<'_>, stood: &HashSet<(u64, i128)>) -> Option<usize> {
    let states = || facts.answers.iter().filter(|answer| answer.method == "GetState");
    let first = states().next()?;
    let result = |state: &Answer<'_>, place: usize| *state.numbers.get(place)?;
    let mut places: Vec<_> =
        (0..first.numbers.len()).filter(|place| result(first, *place).is_some()).collect();
    if places.len() > 1 {
        places.retain(|place| {
            states().any(|state| result(state, *place) != state.server.try_into().ok())
        });
    }
    let evidence = |place: usize| -> Evidence {
        let leaders = states().filter(|state| state.leads && !stood.is_empty());
        let terms = leaders.filter_map(|state| Some((state.raft, result(state, place)?)));
        terms.map(|term| stood.contains(&term)).collect()
    };
    if let [only] = places[..] {
        return (!evidence(only).contradicts()).then_some(only);
    }
    places.retain(|place| evidence(*place).bears_out());
    (places.len() == 1).then(|| places[0])
}
