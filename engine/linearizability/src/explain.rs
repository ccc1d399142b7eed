//! Reduces a violation to a few operations, and words it.
//!
//! Deleting operations would invent violations, since a read may lose the write that explains it.
//! So the other operations stay, with their outcomes forgotten: whether or not each took effect
//! while it ran, the answers of the remaining few cannot be explained. Then the returns of the
//! others are forgotten too, which brings in the writes whose times rule those answers out.

use std::cmp::Reverse;
use std::fmt::Write;

use crate::Model;
use crate::history::{History, Operation};
use crate::search::{Outcome, Search, Span};

/// The most operations that a sentence names beside the last, and that are listed.
const NAMED: usize = 2;
const LISTED: usize = 20;
/// The most repetitions of one operation that are tried as a cause.
const REPETITIONS: usize = 8;
/// The steps for finding the operations whose times matter: so many, and more for each operation.
const STEPS_FOR_TIMES: u64 = 4_000_000;
const STEPS_PER_OPERATION: u64 = 1_000;
/// If these steps run out, only the times of so many recent operations are tried.
const RECENT: usize = 16;

/// Why a history is not linearizable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The violation in one sentence.
    pub sentence: String,
    /// The numbers of the operations that show it, in the order of their returns. Unless the steps
    /// ran out, their answers are impossible whenever the other calls took effect, if at all.
    pub operations: Vec<usize>,
    /// These operations in words, a line each.
    pub lines: Vec<String>,
}

/// Explains why no order of `key`, the operations of one key, gets past the return of `last`.
pub(crate) fn explain<M: Model>(
    history: &History<M>,
    key: &[usize],
    last: usize,
    steps: u64,
) -> Violation {
    let returned = |number: usize| history.operations[number].span().returned;
    let end = returned(last);
    let mut earlier = key.to_vec();
    earlier.retain(|number| Some(history.operations[*number].invoked.order) < end);
    let mut trials = Trials { history, earlier: &earlier, last, end, left: steps };

    let mut candidates = earlier.clone();
    candidates.retain(|number| returned(*number).is_some() && *number != last);
    // A later answer can matter, too: it may say that a call has had no effect.
    candidates.sort_by_key(|number| (returned(*number) > end, Reverse(returned(*number))));
    let is_stuck = |outcome| matches!(outcome, Some(Outcome::Stuck(_)));
    let mut named = reduce(candidates.clone(), |kept| is_stuck(trials.run(kept, &[])));
    let repeated = if named.is_empty() { trials.repeated(&candidates) } else { None };

    let recent = candidates.get(RECENT).and_then(|number| returned(*number));
    candidates.sort_by_key(|number| !named.contains(number));
    let others = (trials.with_times(&candidates, None))
        .or_else(|| trials.with_times(&candidates, Some(recent?)))
        .unwrap_or_else(|| named.clone());
    let is_write = |number: &usize| {
        let operation = &history.operations[*number];
        !M::is_read(&operation.call, operation.answer())
    };
    if repeated.is_none() && !(others.starts_with(&named) && named.iter().any(is_write)) {
        named.clone_from(&others);
    }

    let mut sentence = sentence(history, last, &named);
    if let Some(number) = repeated {
        let _ = write!(sentence, ", as if {} took effect more than once", owned(history, number));
    } else if named.is_empty() {
        sentence += ", which the calls made until then cannot explain";
    }
    let mut operations = others;
    operations.extend(repeated.filter(|number| !operations.contains(number)));
    operations.push(last);
    operations.sort_by_key(|number| returned(*number));
    let unlisted = operations.len().saturating_sub(LISTED);
    let lines = operations[unlisted..].iter().map(|number| line(history, *number)).collect();
    Violation { sentence, operations, lines }
}

/// Checks of weaker histories, which share a number of steps.
struct Trials<'a, M: Model> {
    history: &'a History<M>,
    /// The operations that were called before `last` returned.
    earlier: &'a [usize],
    last: usize,
    /// Operations that have returned before this event keep their returns when they are forgotten.
    end: Option<usize>,
    left: u64,
}

impl<M: Model> Trials<'_, M> {
    /// Searches with the outcomes of `kept` and of the last alone; `repeated` may happen again.
    fn run(&mut self, kept: &[usize], repeated: &[usize]) -> Option<Outcome> {
        let [kept, repeated] = [kept, repeated].map(|numbers| {
            let mut sorted = numbers.to_vec();
            sorted.sort_unstable();
            sorted
        });
        let mut spans = Vec::new();
        for number in self.earlier {
            let span = self.history.operations[*number].span();
            let unknown = || Span { returned: None, answer: None, ..span };
            if repeated.binary_search(number).is_ok() {
                spans.extend(std::iter::repeat_with(unknown).take(REPETITIONS));
            }
            let is_kept = *number == self.last || kept.binary_search(number).is_ok();
            let returned = span.returned.filter(|order| Some(*order) < self.end);
            spans.push(if is_kept { span } else { Span { returned, ..unknown() } });
        }
        // One hard trial must leave steps for the others.
        let turn = self.left / 8;
        let end = self.history.operations[self.last].span().returned?;
        let search = Search::new(spans, self.history.initial.clone(), end, &mut self.left);
        search.ok()?.run(turn, &mut self.left)
    }

    /// The `candidates` that rule out the last answer although the returns of all others since
    /// `end` are forgotten; none if that takes too many steps.
    fn with_times(&mut self, candidates: &[usize], end: Option<usize>) -> Option<Vec<usize>> {
        let steps = STEPS_FOR_TIMES + STEPS_PER_OPERATION * self.earlier.len() as u64;
        let steps = steps.min(self.left / 2);
        let (mut trials, mut gave_up) = (Trials { end, left: steps, ..*self }, false);
        let needed = reduce(candidates.to_vec(), |kept| {
            let outcome = if gave_up { None } else { trials.run(kept, &[]) };
            gave_up = outcome.is_none();
            outcome != Some(Outcome::Linearizable)
        });
        self.left -= steps - trials.left;
        (!gave_up).then_some(needed)
    }

    /// An operation whose repetition explains the answers of the last and of `kept`, if any does.
    fn repeated(&mut self, kept: &[usize]) -> Option<usize> {
        let last = self.last;
        let all: Vec<usize> = self.earlier.iter().rev().copied().filter(|it| *it != last).collect();
        let mut fits = |repeated: &[usize]| self.run(kept, repeated) == Some(Outcome::Linearizable);
        if fits(&all) { reduce(all, fits).pop() } else { None }
    }
}

/// A subset of `candidates` that is `enough`, and of which no member can be left out. All of them
/// are enough. Early candidates are preferred, and found in few trials.
fn reduce(mut candidates: Vec<usize>, mut enough: impl FnMut(&[usize]) -> bool) -> Vec<usize> {
    let mut needed = Vec::new();
    loop {
        // The shortest prefix that is enough has a length in `low..=high`.
        let (mut low, mut high) = (0, candidates.len());
        while low < high {
            let length = usize::midpoint(low, high).min(2 * low);
            if enough(&[&needed, &candidates[..length]].concat()) {
                high = length;
            } else {
                low = length + 1;
            }
        }
        candidates.truncate(high);
        let Some(last) = candidates.pop() else { return needed };
        needed.insert(0, last);
    }
}

/// `client 2 read x = "a" at 3.1 s, after client 1's append of "b" had returned at 2.9 s`.
fn sentence<M: Model>(history: &History<M>, last: usize, others: &[usize]) -> String {
    let mut later = &history.operations[last];
    let (client, deed) = (later.client, history.describe_in_past_tense(last));
    let mut text = format!("client {client} {deed} {}", return_of(history, later));
    for (place, &number) in others.iter().take(NAMED).enumerate() {
        let other = &history.operations[number];
        let (name, at) = (owned(history, number), return_of(history, other));
        let is_before = other.span().returned.is_some_and(|order| order < later.invoked.order);
        let _ = match (place, is_before) {
            (0, true) => write!(text, ", after {name} had returned {at}"),
            (0, false) => write!(text, ", while {name} returned {at}"),
            (_, true) => write!(text, "; that came after {name} had returned {at}"),
            (_, false) => write!(text, "; {name} returned {at}"),
        };
        later = other;
    }
    if let Some(more @ 1..) = others.len().checked_sub(NAMED) {
        let _ = write!(text, " (and {more} more)");
    }
    text
}

/// `client 1's append of "b"`.
fn owned<M: Model>(history: &History<M>, number: usize) -> String {
    let operation = &history.operations[number];
    format!(
        "client {}'s {}",
        operation.client,
        M::describe_operation(&operation.call, operation.answer())
    )
}

fn return_of<M: Model>(history: &History<M>, operation: &Operation<M>) -> String {
    operation.returned.as_ref().map(|(event, _)| history.unit.at(event.at)).unwrap_or_default()
}

fn line<M: Model>(history: &History<M>, number: usize) -> String {
    let operation = &history.operations[number];
    let (called, returned) = (history.unit.at(operation.invoked.at), return_of(history, operation));
    let (client, deed) = (operation.client, history.describe_in_past_tense(number));
    let returned = if operation.returned.is_some() { &returned } else { "no answer" };
    format!("client {client} {deed}: called {called}, returned {returned}")
}
