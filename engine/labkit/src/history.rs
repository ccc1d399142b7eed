//! Records the operations of clients, and checks that they are linearizable.

use std::fmt;

use labrt::{trace, world};
pub use linearizability::Model;
use linearizability::{History, Unit, Verdict};
use protocol::trace::TraceEvent;

use crate::bookkeeping::Lock;
use crate::cluster::ServerId;
use crate::{Context, Failure, FailureKind, Limit, Result, Watched, expect};

/// The property's name in reports.
const PROPERTY: &str = "linearizability";

/// The checker's budget. A suite that checks histories lists it among its limits.
pub const STEPS: Limit =
    Limit::new("checker-steps", 20e6, "steps for checking a history; past them it is undetermined");

/// The history of one run. Operations also go into the trace, and so into log and timeline.
pub struct Recorder<M: Model>(Lock<History<M>>);

impl<M: Model> Recorder<M> {
    /// Records `call` of `client`, which `run` makes. Without an answer its outcome is unknown: it
    /// may take effect later, or never.
    pub fn record(&self, client: ServerId, call: M::Call, run: impl FnOnce() -> Option<M::Answer>) {
        let now = || world::elapsed().as_nanos() as u64;
        let noun = match M::key(&call) {
            _ if !trace::is_full() => String::new(),
            "" => M::noun(&call, None),
            key => format!("{} ({key})", M::noun(&call, None)),
        };
        let at = now();
        let number = self.0.lock().invoke(client as u64, call, at);
        trace::emit(TraceEvent::Invoke, client as u32, number as u64, format_args!("{noun}"));
        let Some(answer) = run() else { return };
        let at = now();
        self.0.lock().complete(number, answer, at);
        let deed = if trace::is_full() { self.0.lock().deed(number) } else { String::new() };
        trace::emit(TraceEvent::Return, client as u32, number as u64, format_args!("{deed}"));
    }

    /// Checks the history so far. A run whose check uses up the [`STEPS`] is undetermined.
    pub fn check(&self, ctx: &Context) -> Result {
        let (verdict, operations) = {
            let history = self.0.lock();
            (history.check(STEPS.count()), history.len())
        };
        if let Verdict::Undetermined(limit) = verdict {
            let message = match limit {
                linearizability::Limit::Steps => format!(
                    "checking {operations} operations takes more than {} steps; raise the limit \
                     `{}`",
                    STEPS.count(),
                    STEPS.name
                ),
                linearizability::Limit::Overlap => {
                    "more than 128 calls on one key overlap; use fewer clients or more keys".into()
                }
            };
            return Err(Failure::new(FailureKind::Undetermined, message));
        }
        ctx.looked(Watched::new(PROPERTY, 1, None));
        let Verdict::Violated(violation) = verdict else { return Ok(()) };
        for number in violation.operations {
            trace::remark(TraceEvent::Blame, 0, number as u64, format_args!(""));
        }
        Err(Failure { details: violation.lines, ..expect::violation(PROPERTY, violation.sentence) })
    }
}

impl<M: Model> Default for Recorder<M> {
    fn default() -> Self {
        Self(Lock::new(History::new(Unit::Nanoseconds)))
    }
}

impl<M: Model> fmt::Debug for Recorder<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Recorder").field(&self.0).finish()
    }
}
