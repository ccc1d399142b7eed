//! Converts the recorded activity and calls of a job to the events of a trace.
//!
//! A worker calls `reduce` once for each key, which can be thousands of times. Consecutive reduce
//! calls of one worker therefore become one span.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};

use labrt::time::Duration;
use mapreduce_api::bucket;
use protocol::trace::log::{Level, Target};
use protocol::trace::{Line, TraceEvent};

use super::activity::{Activity, TEST_ACTOR};
use super::probe::{Phase, RecordedCall};

/// The trace merges a worker's consecutive reduce calls into one `Span`. A call is not merged if it
/// takes at least this long, or if it follows a pause of at least this length.
const LONG_WAIT: Duration = Duration::from_millis(250);
/// Maximum number of `Span`s in a job's trace. Calls that are evidence of the failure are included
/// even beyond this limit.
const MAX_SPANS: usize = 400;

/// The ID of the next span. IDs must be unique within a run, which may have several jobs.
static NEXT_SPAN_ID: AtomicU64 = AtomicU64::new(1);

/// One call, or several consecutive reduce calls of one worker.
struct Span<'a> {
    first: &'a RecordedCall,
    last: &'a RecordedCall,
    call_count: usize,
    is_blamed: bool,
    /// The reduce task to which all keys of the span belong, or `None` if there is no such task.
    task: Option<u32>,
}

/// Returns the trace events of a job with `reduces` reduce tasks, in no particular order.
pub(super) fn job_events(
    activity: &Activity,
    calls: &[RecordedCall],
    reduces: u32,
) -> Vec<Line<String>> {
    let names = activity.process_names();
    let line = |at: Duration, actor: &str, event: TraceEvent, data: u64, text: String| Line {
        ns: at.as_nanos() as u64,
        // No thread number is needed, because `label` contains the unique name of the process.
        thread: 0,
        label: actor.to_owned(),
        code: event.kind().code,
        kind: event.kind().name.to_owned(),
        object: if event == TraceEvent::Log { Level::Info.number().into() } else { 0 },
        data,
        text,
    };
    let mut lines = Vec::new();
    for event in activity.events() {
        let (kind, text) = if event.is_print {
            (TraceEvent::Log, format!("{} {}", Target("print"), event.text))
        } else {
            (TraceEvent::Action, event.text)
        };
        lines.push(line(event.at, &event.actor, kind, 0, text));
    }
    let blamed = activity.blamed_calls();
    let mut spans = merge_calls(calls, reduces, &blamed, true);
    if spans.len() > MAX_SPANS {
        // The workers probably do not use `bucket` to assign keys to reduce tasks, so their
        // consecutive keys seem to belong to different tasks. Merge the calls regardless of task.
        spans = merge_calls(calls, reduces, &blamed, false);
    }
    if let Some(first_omitted) = spans.get(MAX_SPANS) {
        let text = "omits the later calls from this log, because there are too many".to_owned();
        lines.push(line(first_omitted.first.began, TEST_ACTOR, TraceEvent::Action, 0, text));
    }
    for (_, span) in
        spans.iter().enumerate().filter(|(index, span)| *index < MAX_SPANS || span.is_blamed)
    {
        let id = NEXT_SPAN_ID.fetch_add(1, Ordering::Relaxed);
        let actor = names.get(&span.first.pid).map_or("worker", String::as_str);
        lines.push(line(span.first.began, actor, TraceEvent::Call, id, span.call_text()));
        if span.is_blamed {
            lines.push(line(span.first.began, actor, TraceEvent::BlameCall, id, String::new()));
        }
        if let Some(at) = span.last.returned.or(span.last.failed) {
            lines.push(line(at, actor, TraceEvent::CallReturn, id, span.return_text()));
        }
    }
    lines
}

/// Merges each worker's consecutive quick reduce calls into one `Span`. Every other call gets its
/// own `Span`, as do the calls whose indices are in `blamed`. If `splits_tasks` is true, calls are
/// merged only if their keys belong to the same reduce task.
fn merge_calls<'a>(
    calls: &'a [RecordedCall],
    reduces: u32,
    blamed: &[usize],
    splits_tasks: bool,
) -> Vec<Span<'a>> {
    let mut spans = Vec::<Span<'a>>::new();
    // Maps a worker's process ID to the index of its latest span, if more calls may join that span.
    let mut open_spans = BTreeMap::<u32, usize>::new();
    for (index, call) in calls.iter().enumerate() {
        let is_blamed = blamed.contains(&index);
        let is_quick = call.returned.is_some_and(|at| at.saturating_sub(call.began) < LONG_WAIT);
        let is_mergeable = call.phase == Phase::Reduce && is_quick && !is_blamed;
        let task = Some(bucket(&call.name, reduces));
        let continues = |span: &usize| {
            let Span { last, task: span_task, .. } = spans[*span];
            let pause = call.began.saturating_sub(last.returned.unwrap_or_default());
            is_mergeable && pause < LONG_WAIT && (span_task == task || !splits_tasks)
        };
        let position = if let Some(position) = open_spans.remove(&call.pid).filter(continues) {
            let span = &mut spans[position];
            (span.last, span.call_count) = (call, span.call_count + 1);
            span.task = span.task.filter(|_| span.task == task);
            position
        } else {
            spans.push(Span { first: call, last: call, call_count: 1, is_blamed, task });
            spans.len() - 1
        };
        if is_mergeable {
            open_spans.insert(call.pid, position);
        }
    }
    spans
}

impl Span<'_> {
    fn call_text(&self) -> String {
        let (first, last) = (&self.first.name, &self.last.name);
        match (self.first.phase, self.call_count) {
            (Phase::Map, _) => format!("map({first})"),
            (Phase::Reduce, 1) => format!("reduce({first:?})"),
            (Phase::Reduce, _) => format!("reduce({first:?} … {last:?})"),
        }
    }

    fn return_text(&self) -> String {
        let count = |number: usize, noun: &str| {
            format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
        };
        match (self.first.phase, self.task) {
            _ if self.last.failed.is_some() => "an error".into(),
            (Phase::Map, _) => count(self.first.pair_count, "pair"),
            (Phase::Reduce, Some(task)) => {
                format!("{} of task {task}", count(self.call_count, "result"))
            }
            (Phase::Reduce, None) => count(self.call_count, "result"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::job::REDUCES;

    fn texts(activity: &Activity, calls: &[RecordedCall]) -> Vec<String> {
        let lines = job_events(activity, calls, REDUCES).into_iter();
        lines.map(|line| format!("{} {}", line.kind, line.text).trim().to_owned()).collect()
    }

    #[test]
    fn trace_merges_fast_reduce_calls_of_one_task_into_one_span() {
        let calls = [
            RecordedCall::example(Phase::Reduce, 1, "alpha", 0, Some(1)),
            RecordedCall::example(Phase::Reduce, 1, "sierra", 1, Some(2)),
            RecordedCall::example(Phase::Reduce, 1, "uniform", 2, None),
        ];
        let activity = Activity::default();
        activity.blame([2]);
        assert_eq!(
            texts(&activity, &calls),
            [
                r#"call reduce("alpha" … "sierra")"#,
                &format!("call return 2 results of task {}", bucket("alpha", REDUCES)),
                r#"call reduce("uniform")"#,
                "blame call",
            ]
        );
    }

    #[test]
    fn trace_merges_thousands_of_reduce_calls_from_different_tasks() {
        let call =
            |ms: u64| RecordedCall::example(Phase::Reduce, 1, &format!("k{ms}"), ms, Some(ms + 1));
        let calls: Vec<RecordedCall> = (0..5000).map(call).collect();
        assert_eq!(
            texts(&Activity::default(), &calls),
            [r#"call reduce("k0" … "k4999")"#, "call return 5000 results"]
        );
    }
}
