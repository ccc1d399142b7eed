//! Compares the linearizability checker with a brute-force search over all operation orders, on
//! small histories.

use linearizability::kv::{self, Kv};
use linearizability::register::{self, Action, Answer, Register, Value};
use linearizability::{CheckResult, History, Limit, Model, Unit};
use proptest::prelude::*;

const MAX_CHECK_STEPS: u64 = 1_000_000;

/// A randomly generated operation on one of two keys. Its kind and arguments are encoded as small
/// integers.
#[derive(Clone, Debug)]
struct Op {
    key: usize,
    /// The kind of operation: 0 is a read, 1 is a write, and 2 is an append or a compare-and-set.
    kind: u8,
    argument: (u8, u8),
    /// The times at which the operation is invoked, takes effect and returns, in that order.
    times: [u32; 3],
    has_response: bool,
    /// If set, selects a possibly wrong response that replaces the correct response.
    forged_answer: Option<u8>,
}

fn ops_strategy() -> impl Strategy<Value = Vec<Op>> {
    let times = prop::array::uniform3(0..40_u32)
        .prop_map(|[at, a, b]| [at, at + a / 4, at + a / 4 + b / 4]);
    let flags = (prop::bool::weighted(0.8), prop::option::weighted(0.2, 0..4_u8));
    let op = (prop::bool::weighted(0.2), 0..3_u8, (0..3_u8, 0..3_u8), times, flags).prop_map(
        |(key, kind, argument, times, (has_response, forged_answer))| Op {
            key: key.into(),
            kind,
            argument,
            times,
            has_response,
            forged_answer,
        },
    );
    prop::collection::vec(op, 0..9)
}

const SAMPLE_VALUES: [&str; 4] = ["", "a", "b", "ab"];

/// A sequential specification: a function that applies an operation to a key's value and returns
/// the response.
type Spec = fn(&mut String, &Op) -> String;

fn kv_spec(value: &mut String, op: &Op) -> String {
    match op.kind {
        0 => return value.clone(),
        1 => SAMPLE_VALUES[usize::from(op.argument.0)].clone_into(value),
        _ => value.push_str(SAMPLE_VALUES[usize::from(op.argument.0) + 1]),
    }
    String::new()
}

fn register_spec(value: &mut String, op: &Op) -> String {
    let (from, to) =
        (SAMPLE_VALUES[usize::from(op.argument.0)], SAMPLE_VALUES[usize::from(op.argument.1)]);
    match op.kind {
        0 => return value.clone(),
        2 if value != from => return "a".to_owned(),
        _ => to.clone_into(value),
    }
    String::new()
}

/// Executes `ops` in the order in which they take effect, and returns the response of each, or
/// `None` if it never returns. Forged answers apply only to reads and compare-and-sets, because
/// other operations have just one possible response.
fn simulate_answers(ops: &[Op], spec: Spec, has_cas: bool) -> Vec<Option<String>> {
    let mut order: Vec<usize> = (0..ops.len()).collect();
    order.sort_by_key(|index| ops[*index].times[1]);
    let (mut values, mut answers) = ([String::new(), String::new()], vec![None; ops.len()]);
    for index in order {
        let op = &ops[index];
        let correct_answer = spec(&mut values[op.key], op);
        let answer = match (op.forged_answer, op.kind) {
            (Some(forged), 0) => SAMPLE_VALUES[usize::from(forged)].to_owned(),
            (Some(forged), 2) if has_cas => SAMPLE_VALUES[usize::from(forged % 2)].to_owned(),
            _ => correct_answer,
        };
        answers[index] = op.has_response.then_some(answer);
    }
    answers
}

/// Returns whether some order of the `remaining` operations explains their answers. An operation
/// without an answer does not have to take effect. If such an operation has `has_response` set, it
/// cannot take effect after its return time.
fn has_valid_order(
    ops: &[Op],
    answers: &[Option<String>],
    spec: Spec,
    remaining: &[usize],
    values: &[String; 2],
) -> bool {
    let answered_ops = || remaining.iter().filter(|index| answers[**index].is_some());
    let Some(first_return) = answered_ops().map(|index| ops[*index].times[2]).min() else {
        return true;
    };
    remaining.iter().filter(|index| ops[**index].times[0] <= first_return).any(|&next| {
        let mut values = values.clone();
        let answer = spec(&mut values[ops[next].key], &ops[next]);
        let has_returned =
            |index: usize| ops[index].has_response && ops[index].times[2] < ops[next].times[0];
        let left: Vec<usize> = remaining
            .iter()
            .copied()
            .filter(|index| *index != next && !has_returned(*index))
            .collect();
        answers[next].as_ref().is_none_or(|expected| *expected == answer)
            && has_valid_order(ops, answers, spec, &left, &values)
    })
}

/// Asserts that the checker and the brute-force search agree on whether `ops` is linearizable. For
/// a violation, also checks the operations that the checker lists as the explanation.
fn assert_checker_agrees<M: Model>(
    mut ops: Vec<Op>,
    (spec, has_cas): (Spec, bool),
    call: fn(&Op) -> M::Call,
    answer: fn(&Op, &str) -> M::Answer,
) {
    ops.sort_by_key(|op| op.times[0]);
    let answers = simulate_answers(&ops, spec, has_cas);
    let mut events: Vec<_> = (0..ops.len()).flat_map(|index| [(0, index), (2, index)]).collect();
    events.sort_by_key(|&(end, index)| (ops[index].times[end], end, index));
    let mut history = History::<M>::new(Unit::Lines);
    for (end, index) in events {
        match &answers[index] {
            _ if end == 0 => assert_eq!(history.invoke(index as u64, call(&ops[index]), 0), index),
            Some(text) => history.complete(index, answer(&ops[index], text), 0),
            None => {}
        }
    }
    let all_indices: Vec<usize> = (0..ops.len()).collect();
    let ops_without_returns: Vec<Op> =
        ops.iter().map(|op| Op { has_response: false, ..op.clone() }).collect();
    let is_linearizable = |ops: &[Op], checked_indices: &[usize]| {
        let answer =
            |index: &usize| answers[*index].clone().filter(|_| checked_indices.contains(index));
        let answers: Vec<_> = all_indices.iter().map(answer).collect();
        has_valid_order(ops, &answers, spec, &all_indices, &Default::default())
    };
    match history.check(MAX_CHECK_STEPS) {
        CheckResult::Linearizable => assert!(is_linearizable(&ops, &all_indices)),
        CheckResult::Undetermined(_) => panic!("undetermined"),
        CheckResult::Violated(violation) => {
            assert!(
                !is_linearizable(&ops, &all_indices)
                    && !is_linearizable(&ops, &violation.operations),
                "{violation:?}"
            );
            let listed_ops = &violation.operations;
            assert!(
                !is_linearizable(&ops_without_returns, listed_ops),
                "an unlisted return matters: {violation:?}"
            );
            let is_alone_legal =
                has_valid_order(&ops, &answers, spec, listed_ops, &Default::default());
            assert!(!is_alone_legal, "{violation:?}");
            let last = listed_ops[listed_ops.len() - 1];
            // Check that the explanation is minimal, except in two cases. A response that came
            // after the wrong response may be a violation by itself. Also, the checker may list a
            // repeated call only as a hint.
            let sentence = &violation.sentence;
            if sentence.starts_with(&format!("client {last} ")) && !sentence.contains("as if") {
                for omitted in listed_ops {
                    let mut subset = listed_ops.clone();
                    subset.retain(|number| number != omitted);
                    assert!(is_linearizable(&ops_without_returns, &subset), "{violation:?}");
                }
            }
        }
    }
}

fn register_value(text: &str) -> Value {
    if text.is_empty() { Value::Nil } else { Value::Text(text.into()) }
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 3000,
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn kv_checker_agrees_with_brute_force_search(ops in ops_strategy()) {
        let call = |op: &Op| {
            let (key, text) = (op.key.to_string(), usize::from(op.argument.0));
            match op.kind {
                0 => kv::Call::get(key),
                1 => kv::Call::put(key, SAMPLE_VALUES[text]),
                _ => kv::Call::append(key, SAMPLE_VALUES[text + 1]),
            }
        };
        assert_checker_agrees::<Kv>(ops, (kv_spec, false), call, |_, text| text.into());
    }

    #[test]
    fn register_checker_agrees_with_brute_force_search(ops in ops_strategy()) {
        let call = |op: &Op| {
            let [from, to] = [op.argument.0, op.argument.1]
                .map(|index| register_value(SAMPLE_VALUES[usize::from(index)]));
            let action = [Action::Read, Action::Write(to.clone()), Action::Cas(from, to)];
            register::Call { key: op.key.to_string(), action: action[usize::from(op.kind)].clone() }
        };
        let answer = |op: &Op, text: &str| match (op.kind, text) {
            (0, _) => Answer::Read(register_value(text)),
            (_, "") => Answer::Done,
            _ => Answer::Differs,
        };
        assert_checker_agrees::<Register>(ops, (register_spec, true), call, answer);
    }
}

#[test]
fn violation_lists_only_the_conflicting_reads_and_writes() {
    for earlier in [0, 100] {
        let mut history = History::<Register>::new(Unit::Lines);
        let call = |action| register::Call { key: String::new(), action };
        let write = |number| call(Action::Write(Value::Int(number)));
        for number in 10..10 + earlier {
            let done = history.invoke(0, write(number), 0);
            history.complete(done, Answer::Done, 0);
        }
        let writes = [1, 2].map(|number| history.invoke(0, write(number), 0));
        for done in writes {
            history.complete(done, Answer::Done, 0);
        }
        let reads = [1, 2].map(|client| history.invoke(client, call(Action::Read), 0));
        for (read, number) in reads.into_iter().zip(1..) {
            history.complete(read, Answer::Read(Value::Int(number)), 0);
        }
        let result = history.check(50 * MAX_CHECK_STEPS);
        let CheckResult::Violated(violation) = result else { panic!("{result:?}") };
        assert_eq!(violation.operations, [writes, reads].concat());
        assert!(violation.sentence.contains("write of"), "{violation:?}");
    }
}

#[test]
fn violation_names_an_append_that_was_applied_twice() {
    let mut history = History::<Kv>::new(Unit::Lines);
    for value in ["a", "b", "c"] {
        let append = history.invoke(0, kv::Call::append("x", value), 0);
        history.complete(append, "".into(), 0);
    }
    for answer in ["abc", "abbc"] {
        let get = history.invoke(1, kv::Call::get("x"), 0);
        history.complete(get, answer.into(), 0);
    }
    let result = history.check(MAX_CHECK_STEPS);
    let CheckResult::Violated(violation) = result else { panic!("{result:?}") };
    let expected = r#"append of "b" had taken effect more than once"#;
    assert!(violation.sentence.ends_with(expected), "{}", violation.sentence);
}

#[test]
fn checker_returns_undetermined_at_the_step_limit() {
    let mut history = History::<Kv>::new(Unit::Lines);
    let puts: Vec<_> =
        (0..9).map(|client| history.invoke(client, kv::Call::put("x", "a"), 0)).collect();
    for put in puts {
        history.complete(put, "".into(), 0);
    }
    assert_eq!(history.check(100), CheckResult::Undetermined(Limit::Steps));
    assert_eq!(history.check(MAX_CHECK_STEPS), CheckResult::Linearizable);
}
