//! Finds mistakes in the values that a reduce call got. Each value has a code that identifies its
//! input file, so the test can tell whose values were lost or repeated.

use std::collections::BTreeSet;

use protocol::hint::Part::{GroupingPairs, TaskFiles};

use super::{Diagnosis, Observations, PRIVATE_FILES_ADVICE, file_name};
use crate::comparison::{Comparison, shorten};
use crate::probe::{Phase, WrongValues};

/// The values that the map call for one input file emits for one key. They are all equal.
struct EmittedValues<'a> {
    file: &'a str,
    value: String,
    count: usize,
}

/// Explains a wrong output line, if `reduce` did not receive the values that `map` had emitted for
/// the line's key.
pub(super) fn wrong_values(observed: &Observations, comparison: &Comparison) -> Option<Diagnosis> {
    let has_wrong_line =
        |call: &&WrongValues| comparison.wrong_keys.iter().any(|wrong| wrong.key == call.key);
    let WrongValues { key, values } = observed.wrong_values.iter().find(has_wrong_line)?;
    let emitted = emitted_values(observed, key)?;
    let reduce_call = observed.calls_for(Phase::Reduce, key).map(|(index, _)| index).next();
    let is_emitted = |value: &String| emitted.iter().any(|emitted| emitted.value == *value);
    if let Some(value) = values.iter().find(|value| !is_emitted(value)) {
        let cause = "`reduce` got a value that `map` did not emit. Check that the intermediate \
                     files store each value completely. Values may contain spaces";
        let evidence = format!(
            "`reduce` got `{}` for the key `{key}`, but `map` emitted values such as `{}`",
            shorten(value),
            shorten(&emitted.first()?.value)
        );
        return Some(
            Diagnosis::new(&[TaskFiles], cause).with_evidence(evidence).blaming(reduce_call),
        );
    }
    let received = |emitted: &EmittedValues<'_>| {
        values.iter().filter(|value| **value == emitted.value).count()
    };
    let culprit = emitted.iter().find(|emitted| received(emitted) != emitted.count)?;
    let EmittedValues { file, count, .. } = culprit;
    let is_excess = received(culprit) > *count;
    let fact = if is_excess {
        "`reduce` got some values more than once, so a map task's output was counted twice"
    } else {
        "`reduce` got fewer values than `map` emitted"
    };
    let is_set = values.len() == emitted.len()
        && values.iter().collect::<BTreeSet<_>>().len() == values.len();
    let advice = if observed.was_reassigned(Phase::Map, file) {
        format!("The map task ran on two workers. {PRIVATE_FILES_ADVICE}")
    } else if is_excess {
        "Check that a reduce task reads each intermediate file once, and that a worker keeps no \
         pairs from its previous task"
            .to_owned()
    } else if is_set {
        "It got equal values only once. Keep the pairs in a list, not in a set or a map".to_owned()
    } else {
        "Check that a map task flushes its files before it reports to the coordinator, that map \
         tasks use different file names, and that a reduce task reads all of their pairs"
            .to_owned()
    };
    let evidence = format!(
        "number of values for the key `{key}` from `{file}`: `map` emitted {count}, \
         `reduce` got {}",
        received(culprit)
    );
    let map_calls = observed.calls_for(Phase::Map, file).map(|(index, _)| index).take(2);
    let diagnosis = Diagnosis::new(&[TaskFiles, GroupingPairs], format!("{fact}. {advice}"))
        .with_evidence(evidence);
    Some(diagnosis.blaming(map_calls.chain(reduce_call)))
}

/// Returns the values that `map` emits for `key`, grouped by input file. Files without that key are
/// left out.
fn emitted_values<'a>(observed: &'a Observations, key: &str) -> Option<Vec<EmittedValues<'a>>> {
    let app = observed.app.as_ref()?.model();
    let mut all = Vec::new();
    for (path, text) in &observed.inputs {
        let mut emitted = EmittedValues { file: file_name(path), value: String::new(), count: 0 };
        let mut emit = |emitted_key: &str, value: &str| {
            if emitted_key == key {
                value.clone_into(&mut emitted.value);
                emitted.count += 1;
            }
        };
        app.map(path, text, &mut emit).ok()?;
        all.extend((emitted.count > 0).then_some(emitted));
    }
    Some(all)
}
