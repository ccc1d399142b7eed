//! Pairs the events of a history into operations, checks them, and selects the operations to draw.

use std::collections::BTreeMap;

use super::event::{Event, Events};
use super::models::{Decode, KvDecoder, Registers};
use super::{Checked, Malformed, Shown};
use crate::history::Operation;
use crate::{CheckResult, History, Model, Unit};

/// Maximum number of operations that [`Checked::shown`] contains as context. It can also contain up
/// to this many operations that are evidence for a violation.
const MAX_SHOWN_OPERATIONS: usize = 300;

impl Events {
    /// Checks the events as a key/value history with get, put and append operations, in at most
    /// `steps` search steps.
    ///
    /// # Errors
    /// Returns an error if an event does not fit the model or the earlier events of its process.
    pub fn check_kv(self, steps: u64) -> Result<Checked, Malformed> {
        let history = History::new(self.unit());
        self.check(&KvDecoder, history, steps)
    }

    /// Checks the events as a register history with read, write and compare-and-set operations, in
    /// at most `steps` search steps.
    ///
    /// # Errors
    /// Returns an error if an event does not fit the model or the earlier events of its process.
    pub fn check_register(
        self,
        registers: Registers<'_>,
        steps: u64,
    ) -> Result<Checked, Malformed> {
        let history = History::starting_in(registers.initial_value(), self.unit());
        self.check(&registers, history, steps)
    }

    /// Returns the unit of the timestamps. Line numbers are used if each event has its own line.
    fn unit(&self) -> Unit {
        let share_a_line = self.all.windows(2).any(|pair| pair[0].line == pair[1].line);
        if share_a_line { Unit::Events } else { Unit::Lines }
    }

    fn check<D: Decode>(
        self,
        decoder: &D,
        mut history: History<D::Model>,
        steps: u64,
    ) -> Result<Checked, Malformed> {
        record_events(self.all, decoder, &mut history)?;
        let verdict = history.check(steps);
        let blamed = if let CheckResult::Violated(violation) = &verdict {
            &violation.operations[..]
        } else {
            &[]
        };
        let shown = select_shown_operations(&history, blamed);
        let unknown = history
            .operations
            .iter()
            .filter(|operation| operation.returned.is_none() && !operation.is_void)
            .count();
        Ok(Checked { verdict, operations: history.len(), unknown, skipped: self.skipped, shown })
    }
}

/// Pairs each invocation with its completion, and records both in `history`.
fn record_events<D: Decode>(
    events: Vec<Event>,
    decoder: &D,
    history: &mut History<D::Model>,
) -> Result<(), Malformed> {
    let unit = history.unit;
    // Maps each process to the index and the invocation event of its pending operation.
    let mut pending = BTreeMap::<u64, (usize, Event)>::new();
    for (count, event) in (1..).zip(events) {
        let Event { line, process: client, .. } = event;
        let (position, unit_name) = match unit {
            Unit::Events => (count, "event"),
            _ => (line, "line"),
        };
        let malformed = |why: String| match unit {
            Unit::Events => Malformed { line, why: format!("event {count}: {why}") },
            _ => Malformed { line, why },
        };
        match (event.kind, pending.remove(&client)) {
            ("invoke", None) => {
                let call = decoder.call(&event).map_err(malformed)?;
                pending.insert(client, (history.invoke(client, call, position), event));
            }
            ("invoke", Some((number, _))) => {
                let earlier = history.operations[number].invoked.timestamp;
                return Err(malformed(format!(
                    "process {client} invokes a new call, but its call in {unit_name} {earlier} \
                     has not completed"
                )));
            }
            (_, None) => {
                return Err(malformed(format!(
                    "process {client} completes a call, but has no pending `invoke` event"
                )));
            }
            (_, Some((_, call))) if call.f != event.f => {
                return Err(malformed(format!(
                    "process {client} completes a call of `{}`, but its pending call is `{}`",
                    event.f, call.f
                )));
            }
            ("info", _) => {}
            (_, Some((number, call))) => match decoder.answer(&call, &event).map_err(malformed)? {
                Some(answer) => history.complete(number, answer, position),
                None => history.void(number),
            },
        }
    }
    Ok(())
}

/// Selects the operations to draw in a timeline. See [`Checked::shown`].
fn select_shown_operations<M: Model>(history: &History<M>, blamed: &[usize]) -> Vec<Shown> {
    let operations = &history.operations;
    let returned_at =
        |operation: &Operation<M>| operation.returned.as_ref().map(|(event, _)| event.timestamp);
    let last = blamed.last().map(|number| &operations[*number]);
    let is_near = |number: &usize| {
        let operation = &operations[*number];
        !operation.is_void
            && last.is_none_or(|last| {
                M::key(&operation.call) == M::key(&last.call)
                    && Some(operation.invoked.timestamp) < returned_at(last)
            })
    };
    let mut shown: Vec<usize> =
        (0..operations.len()).rev().filter(is_near).take(MAX_SHOWN_OPERATIONS).collect();
    shown.extend(blamed.iter().rev().take(MAX_SHOWN_OPERATIONS));
    shown.sort_unstable();
    shown.dedup();
    let show = |number: usize| Shown {
        client: operations[number].client,
        from: operations[number].invoked.timestamp,
        to: returned_at(&operations[number]),
        text: history.describe_in_past_tense(number),
        is_blamed: blamed.contains(&number),
    };
    shown.into_iter().map(show).collect()
}
