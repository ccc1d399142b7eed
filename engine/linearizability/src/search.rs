//! Searches depth-first for a valid sequential order of the operations on one key.
//!
//! The algorithm is Lowe's just-in-time linearization ("Testing for linearizability", 2017). The
//! search applies operations as late as possible, when the next return event requires them. A
//! *configuration* consists of the next return event, the model's state and the applied operations.
//! Three rules prune the search without losing a valid order:
//!
//! - A read takes effect as soon as its answer matches the state.
//! - If two configurations differ only in which operations with an unknown outcome they have
//!   applied, and the first set is a subset of the second set, then the second configuration is
//!   redundant.
//! - Among identical operations with an unknown outcome, the earliest is applied first.

use std::rc::Rc;

use hashbrown::HashMap;

use crate::{Limit, Model};

/// Number of steps that are charged for storing a search configuration, so that the step budget
/// also limits memory use.
const STEPS_PER_STORED_STATE: u64 = 16;

/// An operation, with the positions of its call and its return among all events.
pub(crate) struct Span<'a, M: Model> {
    pub(crate) call: &'a M::Call,
    pub(crate) invoked: usize,
    /// The position of the return event, or `None` if the operation may take effect at any time
    /// after its call.
    pub(crate) returned: Option<usize>,
    /// The operation's answer, or `None` if the operation may also have had no effect.
    pub(crate) answer: Option<&'a M::Answer>,
}

/// The result of a completed search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    Linearizable,
    /// No order of the operations is valid up to the return of one operation. The field is the
    /// index of that operation's [`Span`].
    Stuck(usize),
}

/// An operation that has been called and whose return is still ahead.
#[derive(Clone, Copy)]
struct PendingOperation {
    span: u32,
    /// The index of this operation's bit in [`SearchState::applied`]. The bit is reused after the
    /// operation returns.
    slot: u8,
    is_read: bool,
}

impl PendingOperation {
    fn bit(self) -> u128 {
        1 << self.slot
    }
}

/// A return event, with the operations that may take effect before it.
struct ReturnEvent {
    /// The operations that are pending at this return. The first element is the operation that
    /// returns.
    pending: Box<[PendingOperation]>,
    /// Number of operations with an unknown outcome that were called before this return.
    unknown_count: usize,
}

/// An operation whose outcome is unknown.
struct UnknownOperation {
    span: usize,
    /// The index of the latest earlier operation that has an identical call and also has an unknown
    /// outcome.
    previous_identical: Option<u32>,
}

/// A configuration of the search. It omits the applied operations with an unknown outcome, which
/// [`AppliedUnknowns`] stores.
#[derive(Clone, PartialEq, Eq, Hash)]
struct SearchState<S> {
    /// The index of the next return event to process.
    next_return: usize,
    /// A bit set of the pending operations that have already taken effect.
    applied: u128,
    state: S,
}

/// The sorted indices of the operations with an unknown outcome that have been applied.
type AppliedUnknowns = Rc<[u32]>;

pub(crate) struct Search<'a, M: Model> {
    model: M,
    spans: Vec<Span<'a, M>>,
    returns: Vec<ReturnEvent>,
    unknown: Vec<UnknownOperation>,
    stack: Vec<(SearchState<M::State>, AppliedUnknowns)>,
    visited_states: HashMap<SearchState<M::State>, Vec<AppliedUnknowns>>,
    /// The index of the first return event that the search has not yet got past on any path.
    furthest_return: usize,
    steps: u64,
}

impl<'a, M: Model> Search<'a, M> {
    /// Prepares a search over `spans` up to the event position `end`. The spans must be in the
    /// order of their calls.
    ///
    /// The search starts in the state `initial`, or in the model's initial state if that is `None`.
    /// Returns an error if too many operations overlap, or if the preparation alone exceeds
    /// `steps_left`.
    pub(crate) fn new(
        spans: Vec<Span<'a, M>>,
        initial: Option<M::State>,
        end: usize,
        steps_left: &mut u64,
    ) -> Result<Self, Limit> {
        let mut events = Vec::with_capacity(2 * spans.len());
        for (index, span) in spans.iter().enumerate() {
            if span.answer.is_some() || !M::is_read(span.call, None) {
                events.push((span.invoked, index, false));
                events.extend(span.returned.map(|order| (order, index, true)));
            }
        }
        events.retain(|(order, ..)| *order <= end);
        events.sort_unstable();
        let (mut returns, mut unknown) = (Vec::new(), Vec::new());
        let (mut pending, mut used_slots, mut latest_by_call) =
            (Vec::<PendingOperation>::new(), 0_u128, HashMap::new());
        for (_, index, is_return) in events {
            let span = &spans[index];
            let is_read = M::is_read(span.call, span.answer);
            if is_return {
                *steps_left = steps_left.checked_sub(pending.len() as u64).ok_or(Limit::Steps)?;
                let position = pending.iter().position(|operation| operation.span == index as u32);
                let returning = pending.remove(position.expect("a call comes before its return"));
                used_slots &= !returning.bit();
                let pending = [returning].into_iter().chain(pending.iter().copied()).collect();
                returns.push(ReturnEvent { pending, unknown_count: unknown.len() });
            } else if span.returned.is_some() {
                let slot = used_slots.trailing_ones();
                used_slots |= 1_u128.checked_shl(slot).ok_or(Limit::Overlap)?;
                pending.push(PendingOperation { span: index as u32, slot: slot as u8, is_read });
            } else {
                let previous_identical = latest_by_call.insert(span.call, unknown.len() as u32);
                unknown.push(UnknownOperation { span: index, previous_identical });
            }
        }
        let answered = spans.iter().filter_map(|span| Some((span.call, span.answer?)));
        let model = M::new(&answered.collect::<Vec<_>>());
        let first = SearchState {
            next_return: 0,
            applied: 0,
            state: initial.unwrap_or_else(|| model.initial()),
        };
        let steps = spans.len() as u64;
        let mut search = Self {
            model,
            spans,
            returns,
            unknown,
            stack: Vec::new(),
            visited_states: HashMap::new(),
            furthest_return: 0,
            steps,
        };
        search.advance_and_push(first, AppliedUnknowns::default());
        Ok(search)
    }

    /// Continues the search for about `max_steps` steps, and subtracts the steps from `steps_left`.
    /// Returns `None` if the search has not finished by then.
    pub(crate) fn run(&mut self, max_steps: u64, steps_left: &mut u64) -> Option<Outcome> {
        let outcome = loop {
            if self.furthest_return == self.returns.len() {
                break Some(Outcome::Linearizable);
            }
            if self.steps >= max_steps.min(*steps_left) {
                break None;
            }
            let Some((point, used)) = self.stack.pop() else {
                break Some(Outcome::Stuck(
                    self.returns[self.furthest_return].pending[0].span as usize,
                ));
            };
            self.expand(&point, &used);
        };
        *steps_left = steps_left.saturating_sub(std::mem::take(&mut self.steps));
        outcome
    }

    /// Pushes a successor of `point` for each operation that can take effect. The most promising
    /// successor is pushed last, so that it is explored first.
    fn expand(&mut self, point: &SearchState<M::State>, used: &AppliedUnknowns) {
        for index in (0..self.returns[point.next_return].unknown_count as u32).rev() {
            self.steps += 1;
            let UnknownOperation { span, previous_identical } = self.unknown[index as usize];
            let Err(position) = used.binary_search(&index) else { continue };
            if previous_identical.is_some_and(|previous| used.binary_search(&previous).is_err()) {
                continue;
            }
            let state = self.model.step(&point.state, self.spans[span].call, None);
            if let Some(state) = state.filter(|state| *state != point.state) {
                self.steps += used.len() as u64;
                let used = [&used[..position], &[index], &used[position..]].concat();
                self.advance_and_push(SearchState { state, ..*point }, used.into());
            }
        }
        let returning = self.returns[point.next_return].pending[0];
        if self.spans[returning.span as usize].answer.is_none() {
            self.advance_and_push(
                SearchState { applied: point.applied | returning.bit(), ..point.clone() },
                Rc::clone(used),
            );
        }
        for position in (0..self.returns[point.next_return].pending.len()).rev() {
            let pending = self.returns[point.next_return].pending[position];
            if pending.is_read || point.applied & pending.bit() != 0 {
                continue;
            }
            if let Some(state) = self.step(&point.state, pending) {
                let applied = point.applied | pending.bit();
                self.advance_and_push(
                    SearchState { next_return: point.next_return, applied, state },
                    Rc::clone(used),
                );
            }
        }
    }

    fn step(&mut self, state: &M::State, pending: PendingOperation) -> Option<M::State> {
        self.steps += 1;
        let span = &self.spans[pending.span as usize];
        self.model.step(state, span.call, span.answer)
    }

    /// Advances `point` past all returns that need no choice. Then pushes the resulting
    /// configuration, unless a visited configuration makes it redundant.
    fn advance_and_push(&mut self, mut point: SearchState<M::State>, used: AppliedUnknowns) {
        while point.next_return < self.returns.len() {
            for position in 0..self.returns[point.next_return].pending.len() {
                let pending = self.returns[point.next_return].pending[position];
                let is_unapplied_read = pending.is_read && point.applied & pending.bit() == 0;
                if is_unapplied_read && self.step(&point.state, pending).is_some() {
                    point.applied |= pending.bit();
                }
            }
            let returning_bit = self.returns[point.next_return].pending[0].bit();
            if point.applied & returning_bit == 0 {
                break;
            }
            point.applied &= !returning_bit;
            point.next_return += 1;
            self.steps += 1;
        }
        self.furthest_return = self.furthest_return.max(point.next_return);
        let visited_sets = self.visited_states.entry(point.clone()).or_default();
        self.steps += (visited_sets.len() * (1 + used.len() / 8)) as u64;
        if !visited_sets.iter().any(|visited| is_subset(visited, &used)) {
            self.steps += STEPS_PER_STORED_STATE;
            visited_sets.retain(|visited| !is_subset(&used, visited));
            visited_sets.reserve_exact(1);
            visited_sets.push(Rc::clone(&used));
            self.stack.push((point, used));
        }
    }
}

fn is_subset(small: &[u32], large: &[u32]) -> bool {
    let mut rest = large.iter();
    small.len() <= large.len()
        && small.iter().all(|item| rest.find(|other| *other >= item) == Some(item))
}
