//! Defines the kinds of problems for which the runtime ends a run.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The kind of problem for which the runtime ended a run. The node protocol encodes the variants by
/// index, so their order matters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum VerdictKind {
    /// A `labrt` thread panicked.
    Panic,
    /// A `labrt` thread reached a `todo!()` or an `unimplemented!()`.
    NotImplemented,
    /// Threads are waiting for each other, or all threads are waiting and nothing can wake them.
    Deadlock,
    /// A thread took a very large number of steps without ever blocking.
    BusyWait,
    /// A thread used the CPU for a long time without calling into `labrt`.
    EndlessLoop,
    /// A `labrt` thread overflowed its stack.
    StackOverflow,
    /// A thread blocked on something outside `labrt`.
    BlockedOutside,
    /// An OS thread was started inside the simulation, or called into the simulation.
    ForeignThread,
    /// The number of live threads exceeded the runtime's limit.
    TooManyThreads,
    /// A `labrt` thread called `exit`.
    Exit,
    /// A `labrt` thread called `abort`.
    Abort,
    /// The run exceeded its time limit.
    TimeLimit,
}

impl fmt::Display for VerdictKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Panic => "panic",
            Self::NotImplemented => "not implemented",
            Self::Deadlock => "deadlock",
            Self::BusyWait => "busy wait",
            Self::EndlessLoop => "endless loop",
            Self::StackOverflow => "stack overflow",
            Self::BlockedOutside => "blocked outside labrt",
            Self::ForeignThread => "thread outside labrt",
            Self::TooManyThreads => "too many threads",
            Self::Exit => "exit",
            Self::Abort => "abort",
            Self::TimeLimit => "time limit",
        })
    }
}
