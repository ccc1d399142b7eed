//! Explains a failure with the waits of the submission's threads at the end of the run.
//!
//! The runtime explains its own failures in the same way. It does not know whether a test has
//! failed, however, and it cannot see the threads of the nodes.

use labrt::waits::{self, Thread};
use labrt::world::{End, Stats, VerdictKind};
use protocol::{Failure, FailureKind};

use crate::nodes::{Nodes, RunThreads};
use crate::work::WorkResult;

/// The reason why the judge's runtime has stopped a test that did not finish.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stall {
    /// The run reached its time limit or the maximum number of threads.
    Limit,
    /// No thread can run again.
    Standstill,
}

impl Stall {
    pub(crate) fn from_end(end: &End<WorkResult>) -> Option<Self> {
        let End::Verdict(verdict) = end else { return None };
        match verdict.kind {
            VerdictKind::TimeLimit | VerdictKind::TooManyThreads => Some(Self::Limit),
            _ => verdict.has_stopped_clock.then_some(Self::Standstill),
        }
    }
}

/// Returns the deadlock that has caused `failure`, or else `failure` with the waits that explain
/// it. Removes the notes and the clue from `stats` if the result makes them redundant.
pub(crate) fn explain(
    failure: Failure,
    stall: Option<Stall>,
    nodes: Option<&Nodes>,
    stats: &mut Stats,
) -> Failure {
    let is_symptom = failure.kind == FailureKind::Liveness
        || failure.kind.is_symptom() && failure.property.is_none();
    let needs_threads = match stall {
        Some(_) => nodes.is_some() && !failure.kind.says_nothing(),
        None => is_symptom,
    };
    let failure = if needs_threads { with_waits(failure, stall, nodes, stats) } else { failure };
    if failure.kind == FailureKind::Deadlock && failure.location.is_some() {
        stats.warnings.clear();
    }
    failure
}

fn with_waits(
    failure: Failure,
    stall: Option<Stall>,
    nodes: Option<&Nodes>,
    stats: &mut Stats,
) -> Failure {
    let judge = std::mem::take(&mut stats.threads).resolve();
    let RunThreads { nodes: mut worlds, judge } = match nodes {
        Some(nodes) => nodes.final_threads(judge, stats.time),
        None => RunThreads { nodes: Vec::new(), judge },
    };
    worlds.push(judge);
    let deadlock = match stall {
        Some(Stall::Standstill) => waits::standstill_deadlock(&worlds),
        _ => waits::deadlock(&worlds, stats.time).map(|found| found.followed_by(&failure.message)),
    };
    worlds.pop();
    match (deadlock, stall) {
        (Some(deadlock), _) => Failure { step: failure.step, ..deadlock.into_failure() },
        (None, Some(stall)) => with_node_waits(failure, stall, &worlds, stats),
        (None, None) => failure,
    }
}

/// Describes what the threads of the nodes are waiting for. The judge's own threads would explain
/// nothing, because they only wait for the nodes. If a thread is the likely cause, the less
/// specific hint in `stats.clue` is removed.
fn with_node_waits(
    mut failure: Failure,
    stall: Stall,
    threads: &[Vec<Thread>],
    stats: &mut Stats,
) -> Failure {
    if waits::has_culprit(threads, stats.time) {
        stats.clue = None;
        failure = Failure { hint: None, ..failure }.distinguished_by(true);
    }
    let (message, suspects) = waits::explained(failure.message, threads, stats.time);
    let details = match stall {
        Stall::Limit => suspects,
        Stall::Standstill => waits::told(threads, stats.time),
    };
    Failure { message, details, ..failure }
}
