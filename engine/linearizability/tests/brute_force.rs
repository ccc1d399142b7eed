//! The checker against trying every order, on small histories.

use linearizability::kv::{self, Kv};
use linearizability::register::{self, Action, Answer, Register, Value};
use linearizability::{CheckResult, History, Limit, Model, Unit};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

const STEPS: u64 = 1_000_000;

/// An operation on one of two keys, with small numbers for everything.
#[derive(Clone, Debug)]
struct Op {
    key: usize,
    /// Read, write, and append or cas.
    kind: u8,
    argument: (u8, u8),
    /// When it is called, takes effect, and returns.
    times: [u32; 3],
    is_known: bool,
    /// Whether it gets this answer in place of the true one.
    lie: Option<u8>,
}

fn ops() -> impl Strategy<Value = Vec<Op>> {
    let times = prop::array::uniform3(0..40_u32)
        .prop_map(|[at, a, b]| [at, at + a / 4, at + a / 4 + b / 4]);
    let flags = (prop::bool::weighted(0.8), prop::option::weighted(0.2, 0..4_u8));
    let op = (prop::bool::weighted(0.2), 0..3_u8, (0..3_u8, 0..3_u8), times, flags).prop_map(
        |(key, kind, argument, times, (is_known, lie))| Op {
            key: key.into(),
            kind,
            argument,
            times,
            is_known,
            lie,
        },
    );
    prop::collection::vec(op, 0..9)
}

const TEXTS: [&str; 4] = ["", "a", "b", "ab"];

/// The plain specification: changes a key's value, and returns the answer.
type Spec = fn(&mut String, &Op) -> String;

fn kv_spec(value: &mut String, op: &Op) -> String {
    match op.kind {
        0 => return value.clone(),
        1 => TEXTS[usize::from(op.argument.0)].clone_into(value),
        _ => value.push_str(TEXTS[usize::from(op.argument.0) + 1]),
    }
    String::new()
}

fn register_spec(value: &mut String, op: &Op) -> String {
    let (from, to) = (TEXTS[usize::from(op.argument.0)], TEXTS[usize::from(op.argument.1)]);
    match op.kind {
        0 => return value.clone(),
        2 if value != from => return "a".to_owned(),
        _ => to.clone_into(value),
    }
    String::new()
}

/// The answers of a true run, with the lies of the calls that can have several answers.
fn answers(ops: &[Op], spec: Spec, has_cas: bool) -> Vec<Option<String>> {
    let mut order: Vec<usize> = (0..ops.len()).collect();
    order.sort_by_key(|it| ops[*it].times[1]);
    let (mut values, mut answers) = ([String::new(), String::new()], vec![None; ops.len()]);
    for index in order {
        let op = &ops[index];
        let truth = spec(&mut values[op.key], op);
        let answer = match (op.lie, op.kind) {
            (Some(lie), 0) => TEXTS[usize::from(lie)].to_owned(),
            (Some(lie), 2) if has_cas => TEXTS[usize::from(lie % 2)].to_owned(),
            _ => truth,
        };
        answers[index] = op.is_known.then_some(answer);
    }
    answers
}

/// Whether some order of the operations `left` explains their answers. One without an answer need
/// not take effect; if it `is_known`, then not after its return.
fn has_order(
    ops: &[Op],
    answers: &[Option<String>],
    spec: Spec,
    left: &[usize],
    values: &[String; 2],
) -> bool {
    let known = || left.iter().filter(|it| answers[**it].is_some());
    let Some(first_return) = known().map(|it| ops[*it].times[2]).min() else { return true };
    left.iter().filter(|it| ops[**it].times[0] <= first_return).any(|&next| {
        let mut values = values.clone();
        let answer = spec(&mut values[ops[next].key], &ops[next]);
        let is_over = |it: usize| ops[it].is_known && ops[it].times[2] < ops[next].times[0];
        let left: Vec<usize> =
            left.iter().copied().filter(|it| *it != next && !is_over(*it)).collect();
        answers[next].as_ref().is_none_or(|known| *known == answer)
            && has_order(ops, answers, spec, &left, &values)
    })
}

fn agrees<M: Model>(
    mut ops: Vec<Op>,
    (spec, has_cas): (Spec, bool),
    call: fn(&Op) -> M::Call,
    answer: fn(&Op, &str) -> M::Answer,
) {
    ops.sort_by_key(|op| op.times[0]);
    let answers = answers(&ops, spec, has_cas);
    let mut events: Vec<_> = (0..ops.len()).flat_map(|it| [(0, it), (2, it)]).collect();
    events.sort_by_key(|&(end, it)| (ops[it].times[end], end, it));
    let mut history = History::<M>::new(Unit::Lines);
    for (end, it) in events {
        match &answers[it] {
            _ if end == 0 => assert_eq!(history.invoke(it as u64, call(&ops[it]), 0), it),
            Some(text) => history.complete(it, answer(&ops[it], text), 0),
            None => {}
        }
    }
    let all: Vec<usize> = (0..ops.len()).collect();
    let timeless: Vec<Op> = ops.iter().map(|op| Op { is_known: false, ..op.clone() }).collect();
    let fits = |ops: &[Op], kept: &[usize]| {
        let answer = |it: &usize| answers[*it].clone().filter(|_| kept.contains(it));
        let answers: Vec<_> = all.iter().map(answer).collect();
        has_order(ops, &answers, spec, &all, &Default::default())
    };
    match history.check(STEPS) {
        CheckResult::Linearizable => assert!(fits(&ops, &all)),
        CheckResult::Undetermined(_) => panic!("undetermined"),
        CheckResult::Violated(violation) => {
            assert!(!fits(&ops, &all) && !fits(&ops, &violation.operations), "{violation:?}");
            let listed = &violation.operations;
            assert!(!fits(&timeless, listed), "an unlisted return matters: {violation:?}");
            let is_alone_legal = has_order(&ops, &answers, spec, listed, &Default::default());
            assert!(!is_alone_legal, "{violation:?}");
            let last = listed[listed.len() - 1];
            // An answer that came after the wrong one may be a violation by itself, and a repeated
            // call is listed as a hint.
            let sentence = &violation.sentence;
            if sentence.starts_with(&format!("client {last} ")) && !sentence.contains("as if") {
                for spared in listed {
                    let mut fewer = listed.clone();
                    fewer.retain(|number| number != spared);
                    assert!(fits(&timeless, &fewer), "{violation:?}");
                }
            }
        }
    }
}

fn value(text: &str) -> Value {
    if text.is_empty() { Value::Nil } else { Value::Text(text.into()) }
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 3000,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn kv_verdicts_are_right_and_explanations_irreducible(ops in ops()) {
        let call = |op: &Op| {
            let (key, text) = (op.key.to_string(), usize::from(op.argument.0));
            match op.kind {
                0 => kv::Call::get(key),
                1 => kv::Call::put(key, TEXTS[text]),
                _ => kv::Call::append(key, TEXTS[text + 1]),
            }
        };
        agrees::<Kv>(ops, (kv_spec, false), call, |_, text| text.into());
    }

    #[test]
    fn register_verdicts_are_right_and_explanations_irreducible(ops in ops()) {
        let call = |op: &Op| {
            let [from, to] = [op.argument.0, op.argument.1].map(|it| value(TEXTS[usize::from(it)]));
            let action = [Action::Read, Action::Write(to.clone()), Action::Cas(from, to)];
            register::Call { key: op.key.to_string(), action: action[usize::from(op.kind)].clone() }
        };
        let answer = |op: &Op, text: &str| match (op.kind, text) {
            (0, _) => Answer::Read(value(text)),
            (_, "") => Answer::Done,
            _ => Answer::Differs,
        };
        agrees::<Register>(ops, (register_spec, true), call, answer);
    }
}

#[test]
fn overlapping_reads_are_listed_with_their_writes_also_after_many_others() {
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
        let result = history.check(50 * STEPS);
        let CheckResult::Violated(violation) = result else { panic!("{result:?}") };
        assert_eq!(violation.operations, [writes, reads].concat());
        assert!(violation.sentence.contains("write of"), "{violation:?}");
    }
}

#[test]
fn too_few_steps_leave_a_history_undetermined() {
    let mut history = History::<Kv>::new(Unit::Lines);
    let puts: Vec<_> = (0..9).map(|it| history.invoke(it, kv::Call::put("x", "a"), 0)).collect();
    for put in puts {
        history.complete(put, "".into(), 0);
    }
    assert_eq!(history.check(100), CheckResult::Undetermined(Limit::Steps));
    assert_eq!(history.check(STEPS), CheckResult::Linearizable);
}
