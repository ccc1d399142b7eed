//! Pairs the events of a history into operations, checks them, and selects the operations to draw.

use std::collections::BTreeMap;

use linearizability::{CheckResult, History, Model, Unit};

use crate::event::{Event, Events};
use crate::models::Decode;
use crate::{Checked, Malformed, Shown};

/// Maximum number of operations that [`Checked::shown`] contains as context. It can also contain up
/// to this many operations that are evidence for a violation.
const MAX_SHOWN_OPERATIONS: usize = 300;

/// The data that a timeline needs about one operation of a history.
struct Operation {
    client: u64,
    key: String,
    /// The line number or event number of the invocation.
    from: u64,
    /// The line number or event number of the answer, or `None` if there is no answer.
    to: Option<u64>,
    /// Whether the operation is known to have had no effect.
    is_void: bool,
}

impl Events {
    /// Returns the unit of the timestamps. Line numbers are used if each event has its own line.
    fn unit(&self) -> Unit {
        let share_a_line = self.all.windows(2).any(|pair| pair[0].line == pair[1].line);
        if share_a_line { Unit::Events } else { Unit::Lines }
    }

    /// Checks the events in at most `steps` search steps. Each key starts in the state `initial`,
    /// or in the model's initial state.
    pub(crate) fn check<D: Decode>(
        self,
        decoder: &D,
        initial: Option<<D::Model as Model>::State>,
        steps: u64,
    ) -> Result<Checked, Malformed> {
        let unit = self.unit();
        let mut history =
            initial.map_or_else(|| History::new(unit), |state| History::starting_in(state, unit));
        let operations = record_events(self.all, unit, decoder, &mut history)?;
        let verdict = history.check(steps);
        let blamed = if let CheckResult::Violated(violation) = &verdict {
            &violation.operations[..]
        } else {
            &[]
        };
        let shown = select_shown_operations(&history, &operations, blamed);
        let unknown = operations
            .iter()
            .filter(|operation| operation.to.is_none() && !operation.is_void)
            .count();
        Ok(Checked { verdict, operations: history.len(), unknown, skipped: self.skipped, shown })
    }
}

/// Pairs each invocation with its completion, and records both in `history`. Returns the
/// operations in the same order as in `history`.
fn record_events<D: Decode>(
    events: Vec<Event>,
    unit: Unit,
    decoder: &D,
    history: &mut History<D::Model>,
) -> Result<Vec<Operation>, Malformed> {
    let mut operations = Vec::new();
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
                let key = D::Model::key(&call).to_owned();
                operations.push(Operation {
                    client,
                    key,
                    from: position,
                    to: None,
                    is_void: false,
                });
                pending.insert(client, (history.invoke(client, call, position), event));
            }
            ("invoke", Some((number, _))) => {
                let earlier = operations[number].from;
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
            (_, Some((number, call))) => {
                if let Some(answer) = decoder.answer(&call, &event).map_err(malformed)? {
                    history.complete(number, answer, position);
                    operations[number].to = Some(position);
                } else {
                    history.void(number);
                    operations[number].is_void = true;
                }
            }
        }
    }
    Ok(operations)
}

/// Selects the operations to draw in a timeline. See [`Checked::shown`].
fn select_shown_operations<M: Model>(
    history: &History<M>,
    operations: &[Operation],
    blamed: &[usize],
) -> Vec<Shown> {
    let last = blamed.last().map(|number| &operations[*number]);
    let is_near = |number: &usize| {
        let operation = &operations[*number];
        !operation.is_void
            && last.is_none_or(|last| operation.key == last.key && Some(operation.from) < last.to)
    };
    let mut shown: Vec<usize> =
        (0..operations.len()).rev().filter(is_near).take(MAX_SHOWN_OPERATIONS).collect();
    shown.extend(blamed.iter().rev().take(MAX_SHOWN_OPERATIONS));
    shown.sort_unstable();
    shown.dedup();
    let show = |number: usize| Shown {
        client: operations[number].client,
        from: operations[number].from,
        to: operations[number].to,
        text: history.describe_in_past_tense(number),
        is_blamed: blamed.contains(&number),
    };
    shown.into_iter().map(show).collect()
}
