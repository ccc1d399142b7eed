//! Explains a run whose clients make no progress, by finding the last thing that changed.
//!
//! A *change* is a call that no client has made before, or that has a different result than the
//! last time. A *standstill* is a long time without a change at the end of a run.
//!
//! | module | purpose |
//! | --- | --- |
//! | `exchanges` | lists the calls of the clients, with their results |
//! | `lost_tasks` | finds the tasks that died with their worker processes |

mod exchanges;
mod lost_tasks;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::time::Duration;

use protocol::LogFocus;
use protocol::hint::{Explanation, Part};

use self::exchanges::Exchange;
use crate::Diagnosis;
use crate::deliveries::Deliveries;
use crate::event_log::EventLog;
use crate::groups::Groups;
use crate::lanes::Lanes;
use crate::participants::Participants;

/// The report points to the part of the log that ends this many nanoseconds after the last change.
const FOCUS_NS: u64 = 100_000_000;
/// Maximum number of lines for each kind of fact.
const MAX_LISTED: usize = 3;

const LOST_TASK: &str = "how the coordinator gives an overdue task to another worker";
const AFTER_ERR_MAYBE: &str =
    "what the client does after `ErrMaybe`, whose `Put` may have happened";
const AFTER_REFUSAL: &str = "which version the client sends after a refused `Put`";

/// A description of the last change in a run, and of what the clients did afterwards.
#[derive(Debug)]
pub struct Standstill {
    /// The time of the last change.
    pub since: Duration,
    /// The text of the description.
    pub diagnosis: Diagnosis,
    /// The part of the log that shows the last change.
    pub log_focus: LogFocus,
}

impl Standstill {
    /// Minimum time without a change that counts as a standstill. It is longer than the 10 s that a
    /// MapReduce coordinator usually waits for a worker.
    pub const MIN_DURATION: Duration = Duration::from_secs(15);
}

/// Describes the end of a run in which the clients only repeat their calls, or in which a task is
/// lost. The caller must check that the run has lasted long enough after the last change.
pub(crate) fn find(
    event_log: &EventLog,
    participants: &Participants,
    groups: &Groups,
) -> Option<Standstill> {
    let lanes = Lanes::new(event_log, participants, groups);
    let receivers = Deliveries::from_event_log(event_log, groups, &lanes).receivers;
    let exchanges = exchanges::collect(event_log, groups, &lanes, &receivers);
    let mut results = HashMap::new();
    let changes = exchanges.iter().enumerate().filter(|(_, exchange)| {
        results.insert(&exchange.call, exchange.result) != Some(exchange.result)
    });
    let (earlier, repeats) =
        exchanges.split_at(changes.fold(None, |_, (index, _)| Some(index))? + 1);
    let last_change = earlier.last()?;
    let ns = |event: usize| event_log.events[event].ns;
    let since_ns = ns(last_change.end_event);
    let lost_tasks = lost_tasks::find(event_log, (&lanes, &receivers), earlier, repeats);
    let last_repeat = repeats.last().filter(|last| {
        Duration::from_nanos(ns(last.end_event).saturating_sub(since_ns))
            >= Standstill::MIN_DURATION / 2
    });

    let since = event_log.time(last_change.end_event);
    let facts = match last_repeat {
        Some(last) => format!(
            "no progress from {since} to {}: the clients only repeated earlier calls, and got the \
             same results",
            event_log.time(last.end_event)
        ),
        None if lost_tasks.is_empty() => return None,
        None => format!("no progress since {since}: no call had a new result"),
    };
    let mut headline = Explanation::without_hint(facts);
    let writes = last_writes(earlier, repeats);
    let mut lines = Vec::new();
    let first_event = if let Some(first) = lost_tasks.first() {
        lines.extend(lost_tasks.iter().take(MAX_LISTED).map(|task| task.describe(event_log)));
        if lost_tasks.iter().any(|task| task.was_asked_for) {
            headline.hint = Some(Part::AssigningTasks.advise(LOST_TASK));
        }
        first.exchange.start_event
    } else if let Some(first) = writes.first() {
        lines.extend(
            writes.iter().map(|write| format!("last write: {}", write.describe(event_log))),
        );
        let is_waiting = |write: &&Exchange<'_>| {
            write.has_code("ErrMaybe") && repeats.iter().any(|repeat| repeat.node == write.node)
        };
        if writes.iter().all(is_waiting) {
            headline.hint = Some(Part::UsingResults.advise(AFTER_ERR_MAYBE));
        }
        if let Some(refused) = refused_write_after(first, earlier) {
            lines.push(format!("later refused: {}", refused.describe(event_log)));
            let hint = Part::UsingResults.advise(AFTER_REFUSAL).or_at([Part::ApplyingWrites]);
            headline.hint = Some(hint);
        }
        first.start_event
    } else {
        lines.push(format!("last change: {}", last_change.describe(event_log)));
        last_change.start_event
    };
    lines.extend(describe_repeats(repeats));
    let last_event = lost_tasks.first().map_or(last_change.end_event, |task| task.exit_event);
    Some(Standstill {
        since: Duration::from_nanos(since_ns),
        diagnosis: Diagnosis::new(headline, lines),
        log_focus: LogFocus::on_last_change(ns(first_event), ns(last_event) + FOCUS_NS),
    })
}

/// Returns the write whose value the last of the `repeats` has read. Returns several writes if they
/// are equal, and it is unknown which of them was applied.
fn last_writes<'e, 'a>(
    earlier: &'e [Exchange<'a>],
    repeats: &[Exchange<'_>],
) -> Vec<&'e Exchange<'a>> {
    let Some(read) = repeats.iter().rfind(|repeat| repeat.texts.len() == 1) else {
        return Vec::new();
    };
    let result = read.result_text();
    let writes = earlier.iter().filter(|write| match write.texts {
        [key, value] => {
            *key == read.texts[0]
                && result.starts_with(&format!("\"{value}\""))
                && !write.has_code("ErrVersion")
        }
        _ => false,
    });
    let Some(last) = writes.clone().next_back() else { return Vec::new() };
    let equal_writes = writes.filter(|write| write.call == last.call);
    match equal_writes.clone().rfind(|write| !write.has_code("ErrMaybe")) {
        Some(applied) => vec![applied],
        None => equal_writes.take(MAX_LISTED).collect(),
    }
}

/// Returns the last attempt of the author of `write` to replace the value, if the store refused it.
fn refused_write_after<'e, 'a>(
    write: &Exchange<'_>,
    earlier: &'e [Exchange<'a>],
) -> Option<&'e Exchange<'a>> {
    let attempt = earlier.iter().rfind(|other| match (other.texts, write.texts) {
        ([key, value], [old_key, old_value]) => {
            other.node == write.node && key == old_key && value != old_value
        }
        _ => false,
    })?;
    (attempt.start_event > write.end_event && attempt.has_code("ErrVersion")).then_some(attempt)
}

/// Returns a line for each of the most frequent calls among `repeats`.
fn describe_repeats(repeats: &[Exchange<'_>]) -> Vec<String> {
    let mut by_call = BTreeMap::<_, Vec<_>>::new();
    for repeat in repeats {
        by_call.entry(&repeat.call).or_default().push(repeat);
    }
    let mut calls: Vec<_> = by_call.into_values().filter(|equal| equal.len() > 1).collect();
    calls.sort_by_key(|equal| std::cmp::Reverse(equal.len()));
    let describe = |equal: &Vec<&Exchange<'_>>| {
        let callers = match equal.iter().map(|repeat| repeat.node).collect::<BTreeSet<_>>().len() {
            1 => equal[0].caller.to_string(),
            count => format!("{count} clients"),
        };
        format!("repeated {} times by {callers}: {}", equal.len(), equal[0].call_and_result())
    };
    calls.iter().take(MAX_LISTED).map(describe).collect()
}
