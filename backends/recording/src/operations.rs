//! Explains a history that the course's tester has found not to be linearizable.
//!
//! `backends/go/judge/history` records the tester's own list of operations. The clerks' recorded
//! methods would not do, since long values are cut there.

mod versioned;

use std::collections::HashSet;
use std::sync::Arc;

use linearizability::kv::{self, Kv};
use linearizability::{CheckResult, History, Model, Unit};
use serde::Deserialize;

use self::versioned::Versioned;
use crate::record::Record;
use crate::story::{Story, What};
use crate::values::read;

/// The budget of the search: about a second.
const STEPS: u64 = 20_000_000;
/// The most bytes of operations that are kept.
const ROOM: usize = 128 << 20;

/// The values of `Op` in MIT's models.
const GET: u8 = 0;
const PUT: u8 = 1;
const APPEND_AND_GET: u8 = 3;

/// An operation of Porcupine's, with the input and the output of MIT's models.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Operation {
    /// The tester of 2018 has none, and later ones give -1 to their own reads.
    client_id: Option<i32>,
    input: Input,
    output: Output,
    call: u64,
    r#return: u64,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Input {
    op: u8,
    key: String,
    value: String,
    version: Option<u64>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Output {
    value: String,
    #[serde(default)]
    err: String,
}

/// The last history that the tester has rejected.
pub(crate) struct Rejected {
    /// The beginning of the run, in nanoseconds since 1970.
    start_ns: u64,
    /// The operations, or why they are not all there.
    operations: Result<Vec<Operation>, &'static str>,
    bytes: usize,
}

/// Why a history is not linearizable.
#[derive(Default)]
pub(crate) struct Explanation {
    pub(crate) lines: Vec<String>,
    /// The events of the story at which the operations of these lines begin.
    pub(crate) blamed: Vec<usize>,
}

impl Rejected {
    /// Begins a history with the note `rejected`, whose text is the time.
    pub(crate) fn new(note: &Record<'_>) -> Self {
        let start_ns = note.note().1.parse::<u64>().unwrap_or(0).saturating_sub(note.ns);
        Self { start_ns, operations: Ok(Vec::new()), bytes: 0 }
    }

    pub(crate) fn add(&mut self, json: &str) {
        let Ok(operations) = &mut self.operations else { return };
        self.bytes += json.len() + size_of::<Operation>();
        match read::<Operation>(json.as_bytes()) {
            _ if self.bytes > ROOM => self.operations = Err("they take more than 128 MiB"),
            Some(next) if next.input.op <= APPEND_AND_GET && next.call <= next.r#return => {
                operations.push(next);
            }
            _ => self.operations = Err("they are not those of MIT's key/value labs"),
        }
    }

    pub(crate) fn explain(self, story: Option<&Story>) -> Explanation {
        let explained = self.operations.and_then(|mut all| {
            all.sort_by_key(|operation| operation.call);
            // A tester counts from 1970, or from a moment near the beginning of the run.
            let is_dated = all.first().is_some_and(|first| first.call >= self.start_ns);
            for operation in all.iter_mut().filter(|_| is_dated) {
                operation.call -= self.start_ns;
                operation.r#return -= self.start_ns;
            }
            number_clients(&mut all);
            let (lines, places) = if all.iter().all(|operation| operation.input.version.is_some()) {
                let seen = all.iter().map(|operation| &*operation.output.value).collect();
                check::<Versioned>(&all, |operation| operation.versioned(&seen))
            } else {
                check::<Kv>(&all, Operation::plain)
            }?;
            let blamed = story.map(|story| events_of(story, &all, &places, is_dated));
            Ok(Explanation { lines, blamed: blamed.unwrap_or_default() })
        });
        explained.unwrap_or_else(|why| Explanation {
            lines: vec![format!("grader cannot say which operations are wrong: {why}")],
            blamed: Vec::new(),
        })
    }
}

/// Gives each operation without a client the first new one that is free at its call.
fn number_clients(operations: &mut [Operation]) {
    const MOST_CLIENTS: usize = 256;
    let mut free_from = [0; MOST_CLIENTS];
    let last = operations.iter().filter_map(|operation| operation.client_id).fold(-1, i32::max);
    for operation in operations.iter_mut().filter(|operation| operation.client_id < Some(0)) {
        let client = free_from.iter().position(|ns| *ns <= operation.call).unwrap_or(0);
        free_from[client] = operation.r#return;
        operation.client_id = Some(last.saturating_add_unsigned(client as u32 + 1));
    }
}

/// The calls of the model `M` that one operation stands for, each with its answer.
type Calls<M> = Vec<(<M as Model>::Call, Arc<str>)>;

impl Operation {
    fn plain(&self) -> Calls<Kv> {
        let Input { op, key, value, .. } = &self.input;
        let get = || (kv::Call::get(key), self.output.value.as_str().into());
        let append = || (kv::Call::append(key, value), Arc::default());
        match *op {
            GET => vec![get()],
            PUT => vec![(kv::Call::put(key, value), Arc::default())],
            // Two calls allow more orders than one, so a violation among them is real.
            APPEND_AND_GET => vec![get(), append()],
            _ => vec![append()],
        }
    }

    /// `seen` has the values that any operation has read.
    fn versioned(&self, seen: &HashSet<&str>) -> Calls<Versioned> {
        let Input { op, key, value, version } = &self.input;
        let put = version.filter(|_| *op != GET).map(|version| (value.as_str().into(), version));
        let answer = if *op == GET { &self.output.value } else { &self.output.err };
        let is_void = answer == "ErrVersion" && !seen.contains(&**value);
        vec![(versioned::Call { key: key.clone(), put, is_void }, answer.as_str().into())]
    }

    /// The places and times of the events at which a clerk begins a call like this one.
    fn alike<'a>(&self, story: &'a Story) -> impl Iterator<Item = (usize, u64)> + use<'a> {
        let method = ["Get", "Put"].get(usize::from(self.input.op)).unwrap_or(&"Append");
        let begins = format!("{method}(\"{}\"", self.input.key);
        story.events.iter().enumerate().filter_map(move |(place, event)| {
            let is_alike = matches!(&event.what, What::Invokes(text) if text.starts_with(&begins));
            is_alike.then_some((place, event.ns))
        })
    }
}

/// Returns the violation among `operations` in words, and the places of those that show it.
fn check<M: Model<Answer = Arc<str>>>(
    operations: &[Operation],
    calls: impl Fn(&Operation) -> Calls<M>,
) -> Result<(Vec<String>, Vec<usize>), &'static str> {
    // Of a call and a return at the same time, the call comes first, so that the two overlap.
    let events = operations.iter().enumerate().flat_map(|(place, operation)| {
        [(operation.call, false, place), (operation.r#return, true, place)]
    });
    let mut events: Vec<_> = events.collect();
    events.sort_unstable();
    let mut history = History::<M>::new(Unit::Nanoseconds);
    let mut answers = vec![Vec::new(); operations.len()];
    let mut places = Vec::new();
    for (ns, is_return, place) in events {
        if is_return {
            for (number, answer) in answers[place].drain(..) {
                history.complete(number, answer, ns);
            }
            continue;
        }
        let client = operations[place].client_id.unwrap_or(0) as u64;
        for (call, answer) in calls(&operations[place]) {
            answers[place].push((history.invoke(client, call, ns), answer));
            places.push(place);
        }
    }
    match history.check(STEPS) {
        CheckResult::Violated(violation) => {
            let blamed = violation.operations.iter().map(|number| places[*number]).collect();
            Ok(([vec![violation.sentence], violation.lines].concat(), blamed))
        }
        CheckResult::Linearizable => Err("its own model of the store allows them"),
        CheckResult::Undetermined(_) => Err("too many of them overlap"),
    }
}

/// The events of `story` at which the operations at these `places` of `all` begin. Unless the
/// tester's times are the run's, the first operation shows how they differ.
fn events_of(story: &Story, all: &[Operation], places: &[usize], is_dated: bool) -> Vec<usize> {
    let first = all[0].alike(story).next().filter(|_| !is_dated);
    let offset_ns = first.map_or(0, |(_, ns)| ns.saturating_sub(all[0].call));
    let mut returns = vec![0; story.events.len()];
    for event in &story.events {
        if let What::Completes(begun, _) = event.what {
            returns[begun] = event.ns;
        }
    }
    let nearest = |operation: &Operation| {
        let apart = |ns: u64, told: u64| u128::from(ns.saturating_sub(offset_ns).abs_diff(told));
        operation.alike(story).min_by_key(|(begun, ns)| {
            apart(*ns, operation.call) + apart(returns[*begun], operation.r#return)
        })
    };
    places.iter().filter_map(|place| Some(nearest(&all[*place])?.0)).collect()
}
