//! Operations in the order of their calls and returns, and their check.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;

use crate::Model;
use crate::explain::{Violation, explain};
use crate::search::{Outcome, Search, Span};

/// Steps that one key gets before the next has its turn, so that a hard key hides no violation.
const TURN: u64 = 200_000;

/// The unit of a history's times. Times serve explanations; the check uses only the order in
/// which calls and returns were recorded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    /// Time since the run began.
    Nanoseconds,
    /// Lines of a file.
    Lines,
    /// Calls and returns, counted from 1.
    Events,
}

impl Unit {
    /// "at 3.1 s" or "in line 57".
    pub(crate) fn at(self, moment: u64) -> String {
        match self {
            Self::Nanoseconds => format!("at {} s", (moment as f64 / 1e5).round() / 1e4),
            Self::Lines => format!("in line {moment}"),
            Self::Events => format!("in event {moment}"),
        }
    }
}

/// The result of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CheckResult {
    /// An order of the operations explains every answer.
    Linearizable,
    /// None does.
    Violated(Violation),
    /// The search has reached this limit, and has found no violation.
    Undetermined(Limit),
}

/// What ends a search before it has a result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Limit {
    /// The steps were used up.
    Steps,
    /// More than 128 answered calls on one key overlap. More steps do not help.
    Overlap,
}

/// A call or a return.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Event {
    /// The event's position in the history.
    pub(crate) order: usize,
    pub(crate) at: u64,
}

pub(crate) struct Operation<M: Model> {
    pub(crate) client: u64,
    pub(crate) call: M::Call,
    pub(crate) invoked: Event,
    /// None while the outcome is unknown.
    pub(crate) returned: Option<(Event, M::Answer)>,
    /// Whether it is known to have had no effect.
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

/// Clients' calls and their answers. An operation that never completes may take effect at any
/// time after its call, or never.
pub struct History<M: Model> {
    pub(crate) unit: Unit,
    pub(crate) operations: Vec<Operation<M>>,
    /// The state of each key before the first call, where it is not the model's own.
    pub(crate) initial: Option<M::State>,
    events: usize,
}

impl<M: Model> History<M> {
    /// An empty history.
    pub fn new(unit: Unit) -> Self {
        Self { unit, operations: Vec::new(), initial: None, events: 0 }
    }

    /// An empty history in which each key starts in `state`, not in [`Model::initial`].
    pub fn starting_in(state: M::State, unit: Unit) -> Self {
        Self { initial: Some(state), ..Self::new(unit) }
    }

    /// Records a call, and returns the operation's number, counted from 0.
    pub fn invoke(&mut self, client: u64, call: M::Call, at: u64) -> usize {
        let invoked = self.event(at);
        self.operations.push(Operation { client, call, invoked, returned: None, is_void: false });
        self.operations.len() - 1
    }

    /// Records the return of an operation.
    pub fn complete(&mut self, operation: usize, answer: M::Answer, at: u64) {
        self.operations[operation].returned = Some((self.event(at), answer));
    }

    /// Records that an operation has certainly had no effect.
    pub fn void(&mut self, operation: usize) {
        self.operations[operation].is_void = true;
    }

    /// The number of operations.
    pub fn len(&self) -> usize {
        self.operations.len()
    }

    /// Whether there is no operation.
    pub fn is_empty(&self) -> bool {
        self.operations.is_empty()
    }

    /// An operation in words: `read x = "a"`.
    pub fn describe_in_past_tense(&self, operation: usize) -> String {
        let operation = &self.operations[operation];
        M::describe_in_past_tense(&operation.call, operation.answer())
    }

    fn event(&mut self, at: u64) -> Event {
        self.events += 1;
        Event { order: self.events, at }
    }

    /// Checks the history in at most `steps` steps, each about one call of [`Model::step`].
    /// Explaining a violation may take as many again.
    pub fn check(&self, steps: u64) -> CheckResult {
        let mut keys = BTreeMap::<&str, Vec<usize>>::new();
        for (number, operation) in self.operations.iter().enumerate() {
            if !operation.is_void {
                keys.entry(M::key(&operation.call)).or_default().push(number);
            }
        }
        let mut queue: VecDeque<_> = keys.values().map(|numbers| (numbers, None)).collect();
        let (mut left, mut verdict) = (steps, CheckResult::Linearizable);
        while let Some((numbers, search)) = queue.pop_front() {
            if left == 0 {
                // More steps would not help a key with too many calls at once.
                let is_open = verdict == CheckResult::Linearizable;
                return if is_open { CheckResult::Undetermined(Limit::Steps) } else { verdict };
            }
            let spans = || numbers.iter().map(|number| self.operations[*number].span()).collect();
            let new = || Search::new(spans(), self.initial.clone(), usize::MAX, &mut left);
            let mut search = match search.map_or_else(new, Ok) {
                Ok(search) => search,
                Err(limit) => {
                    if verdict != CheckResult::Undetermined(Limit::Overlap) {
                        verdict = CheckResult::Undetermined(limit);
                    }
                    continue;
                }
            };
            match search.run(TURN, &mut left) {
                Some(Outcome::Linearizable) => {}
                Some(Outcome::Stuck(last)) => {
                    drop((search, queue));
                    return CheckResult::Violated(explain(self, numbers, numbers[last], steps));
                }
                None => queue.push_back((numbers, Some(search))),
            }
        }
        verdict
    }
}

impl<M: Model> fmt::Debug for History<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("History").field("operations", &self.len()).finish_non_exhaustive()
    }
}
