//! Looks for an order of one key's operations, depth first.
//!
//! This is Lowe's just-in-time linearization ("Testing for linearizability", 2017): operations take
//! effect only when a return is next that needs one. Three rules cut the search and lose no order:
//!
//! - A read takes effect as soon as it fits.
//! - Of two configurations that differ only in the unknown operations that they have used, the one
//!   that has used a subset can do all that the other can.
//! - Of equal unknown operations, the earliest is used first.

use std::rc::Rc;

use hashbrown::HashMap;

use crate::{Limit, Model};

/// Steps that keeping a configuration costs, so that the steps bound the memory, too.
const KEEPING: u64 = 16;

/// An operation, with the places of its call and its return among all events.
pub(crate) struct Span<'a, M: Model> {
    pub(crate) call: &'a M::Call,
    pub(crate) invoked: usize,
    /// None where it may take effect at any later time.
    pub(crate) returned: Option<usize>,
    /// None where it need not take effect at all.
    pub(crate) answer: Option<&'a M::Answer>,
}

/// How a search has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    Linearizable,
    /// No order gets past the return of the span at this index.
    Stuck(usize),
}

/// An operation that was called and will return.
#[derive(Clone, Copy)]
struct Pending {
    span: u32,
    /// The operation's bit in [`Point::done`], which is free again after its return.
    slot: u8,
    is_read: bool,
}

impl Pending {
    fn bit(self) -> u128 {
        1 << self.slot
    }
}

/// A return, and the operations that may take effect before it.
struct Return {
    /// The operation that returns, and then the others that are pending.
    pending: Box<[Pending]>,
    /// How many unknown operations were called by then.
    unknown: usize,
}

/// An operation whose outcome is unknown.
struct Unknown {
    span: usize,
    /// The latest earlier one with the same call.
    twin: Option<u32>,
}

/// A configuration without the unknown operations that it has used.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Point<S> {
    /// The index of the next return.
    next: usize,
    /// The pending operations that have taken effect.
    done: u128,
    state: S,
}

/// Indices of unknown operations, sorted.
type Used = Rc<[u32]>;

pub(crate) struct Search<'a, M: Model> {
    model: M,
    spans: Vec<Span<'a, M>>,
    returns: Vec<Return>,
    unknown: Vec<Unknown>,
    stack: Vec<(Point<M::State>, Used)>,
    seen: HashMap<Point<M::State>, Vec<Used>>,
    /// The first return that no configuration has passed.
    furthest: usize,
    steps: u64,
}

impl<'a, M: Model> Search<'a, M> {
    /// Prepares the search of `spans`, in the order of their calls, up to the event `end`.
    /// It starts in `initial`, or else in the model's own first state. It fails if too many
    /// overlap, or if preparing alone takes all steps that are `left`.
    pub(crate) fn new(
        spans: Vec<Span<'a, M>>,
        initial: Option<M::State>,
        end: usize,
        left: &mut u64,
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
        let (mut pending, mut taken, mut twins) = (Vec::<Pending>::new(), 0_u128, HashMap::new());
        for (_, index, is_return) in events {
            let span = &spans[index];
            let is_read = M::is_read(span.call, span.answer);
            if is_return {
                *left = left.checked_sub(pending.len() as u64).ok_or(Limit::Steps)?;
                let place = pending.iter().position(|it| it.span == index as u32);
                let own = pending.remove(place.expect("a call comes before its return"));
                taken &= !own.bit();
                let pending = [own].into_iter().chain(pending.iter().copied()).collect();
                returns.push(Return { pending, unknown: unknown.len() });
            } else if span.returned.is_some() {
                let slot = taken.trailing_ones();
                taken |= 1_u128.checked_shl(slot).ok_or(Limit::Overlap)?;
                pending.push(Pending { span: index as u32, slot: slot as u8, is_read });
            } else {
                let twin = twins.insert(span.call, unknown.len() as u32);
                unknown.push(Unknown { span: index, twin });
            }
        }
        let answered = spans.iter().filter_map(|span| Some((span.call, span.answer?)));
        let model = M::new(&answered.collect::<Vec<_>>());
        let first = Point { next: 0, done: 0, state: initial.unwrap_or_else(|| model.initial()) };
        let (stack, seen, steps) = (Vec::new(), HashMap::new(), spans.len() as u64);
        let mut search = Self { model, spans, returns, unknown, stack, seen, furthest: 0, steps };
        search.reach(first, Used::default());
        Ok(search)
    }

    /// Goes on for about `turn` of the steps that are `left`; none if it has not ended by then.
    pub(crate) fn run(&mut self, turn: u64, left: &mut u64) -> Option<Outcome> {
        let outcome = loop {
            if self.furthest == self.returns.len() {
                break Some(Outcome::Linearizable);
            }
            if self.steps >= turn.min(*left) {
                break None;
            }
            let Some((point, used)) = self.stack.pop() else {
                break Some(Outcome::Stuck(self.returns[self.furthest].pending[0].span as usize));
            };
            self.expand(&point, &used);
        };
        *left = left.saturating_sub(std::mem::take(&mut self.steps));
        outcome
    }

    /// Lets each operation take effect that can, the most promising last: it is followed first.
    fn expand(&mut self, point: &Point<M::State>, used: &Used) {
        for index in (0..self.returns[point.next].unknown as u32).rev() {
            self.steps += 1;
            let Unknown { span, twin } = self.unknown[index as usize];
            let Err(place) = used.binary_search(&index) else { continue };
            if twin.is_some_and(|twin| used.binary_search(&twin).is_err()) {
                continue;
            }
            let state = self.model.step(&point.state, self.spans[span].call, None);
            if let Some(state) = state.filter(|state| *state != point.state) {
                self.steps += used.len() as u64;
                let used = [&used[..place], &[index], &used[place..]].concat();
                self.reach(Point { state, ..*point }, used.into());
            }
        }
        let own = self.returns[point.next].pending[0];
        if self.spans[own.span as usize].answer.is_none() {
            self.reach(Point { done: point.done | own.bit(), ..point.clone() }, Rc::clone(used));
        }
        for place in (0..self.returns[point.next].pending.len()).rev() {
            let pending = self.returns[point.next].pending[place];
            if pending.is_read || point.done & pending.bit() != 0 {
                continue;
            }
            if let Some(state) = self.step(&point.state, pending) {
                let done = point.done | pending.bit();
                self.reach(Point { next: point.next, done, state }, Rc::clone(used));
            }
        }
    }

    fn step(&mut self, state: &M::State, pending: Pending) -> Option<M::State> {
        self.steps += 1;
        let span = &self.spans[pending.span as usize];
        self.model.step(state, span.call, span.answer)
    }

    /// Passes all returns that need no choice, and keeps the configuration if it is new.
    fn reach(&mut self, mut point: Point<M::State>, used: Used) {
        while point.next < self.returns.len() {
            for place in 0..self.returns[point.next].pending.len() {
                let pending = self.returns[point.next].pending[place];
                let is_open = pending.is_read && point.done & pending.bit() == 0;
                if is_open && self.step(&point.state, pending).is_some() {
                    point.done |= pending.bit();
                }
            }
            let own = self.returns[point.next].pending[0].bit();
            if point.done & own == 0 {
                break;
            }
            point.done &= !own;
            point.next += 1;
            self.steps += 1;
        }
        self.furthest = self.furthest.max(point.next);
        let known = self.seen.entry(point.clone()).or_default();
        self.steps += (known.len() * (1 + used.len() / 8)) as u64;
        if !known.iter().any(|known| is_subset(known, &used)) {
            self.steps += KEEPING;
            known.retain(|known| !is_subset(&used, known));
            known.reserve_exact(1);
            known.push(Rc::clone(&used));
            self.stack.push((point, used));
        }
    }
}

fn is_subset(small: &[u32], large: &[u32]) -> bool {
    let mut rest = large.iter();
    small.len() <= large.len() && small.iter().all(|item| rest.find(|it| *it >= item) == Some(item))
}
