//! The kinds of problems with which the runtime ends a run.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The kind of a problem. The node protocol numbers them in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum VerdictKind {
    /// A lab thread panicked.
    Panic,
    /// A lab thread reached a `todo!()` or an `unimplemented!()`.
    NotImplemented,
    /// Threads wait for each other, or nothing is left that can run.
    Deadlock,
    /// A thread took very many steps without ever waiting.
    BusyWait,
    /// A thread used the processor for long without calling into labrt.
    EndlessLoop,
    /// A lab thread used up its stack.
    StackOverflow,
    /// A thread waits for something that labrt does not know.
    BlockedOutside,
    /// An OS thread was started inside the simulated world, or called into it.
    ForeignThread,
    /// There are more live threads than the world can hold.
    TooManyThreads,
    /// A lab thread called `exit`.
    Exit,
    /// A lab thread called `abort`.
    Abort,
    /// The world's time limit has passed.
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
