//! Builds the trace of a test that starts processes on the real clock.
//!
//! The runtime records no events on the real clock. The test therefore records what its processes
//! do, and the harness asks for these events after the run.

use std::sync::Arc;

use labrt::{Clock, world};
use protocol::trace::{Line, Step, TraceEvent};

use super::Context;

/// A callback that returns the events that a test has recorded, in any order.
type EventSource = Arc<dyn Fn() -> Vec<Line<String>> + Send + Sync>;

#[derive(Default)]
pub(super) struct RealTrace {
    /// The time at which the test first reached each of its steps, in nanoseconds.
    step_times_ns: Vec<u64>,
    sources: Vec<EventSource>,
}

impl RealTrace {
    pub(super) fn record_new_step(&mut self) {
        if world::clock() == Clock::Real {
            self.step_times_ns.push(world::elapsed().as_nanos() as u64);
        }
    }
}

impl Context {
    /// Adds a callback that returns events for the trace of this run. The callback is called after
    /// the run, even after a failure or a timeout, and must not block.
    #[doc(hidden)]
    pub fn add_trace_source(&self, source: impl Fn() -> Vec<Line<String>> + Send + Sync + 'static) {
        self.with_state(|state| state.real_trace.sources.push(Arc::new(source)));
    }

    /// Returns the test's steps and the events of all trace sources, sorted by time.
    #[doc(hidden)]
    pub fn real_clock_trace(&self) -> Vec<Line<String>> {
        let (mut lines, sources) = self.with_state(|state| {
            let steps = state.tally.steps.iter().zip(&state.real_trace.step_times_ns);
            let lines = (0..).zip(steps).map(|(index, (step, ns))| step_line(index, step, *ns));
            (lines.collect::<Vec<_>>(), state.real_trace.sources.clone())
        });
        lines.extend(sources.iter().flat_map(|source| source()));
        lines.sort_by_key(|line| line.ns);
        lines
    }
}

fn step_line(index: u32, step: &str, ns: u64) -> Line<String> {
    let kind = TraceEvent::Step.kind();
    Line {
        ns,
        thread: 0,
        label: "main".into(),
        code: kind.code,
        kind: kind.name.into(),
        object: index,
        data: 0,
        text: Step(step).to_string(),
    }
}
