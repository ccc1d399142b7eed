//! The rules of an aggregator, as values.

use std::sync::OnceLock;

use labrt::time::Duration;

/// The decisions that an aggregator can get wrong.
#[expect(clippy::struct_excessive_bools, reason = "the rules are independent")]
pub(crate) struct Rules {
    /// Whether an answer is dropped once its batch is over.
    pub(crate) drops_late_answers: bool,
    /// Whether it listens for quit while a report waits for its reader.
    pub(crate) hears_quit_while_sending: bool,
    /// The number that the sum is divided by.
    pub(crate) divisor: fn(answers: usize, stations: usize) -> usize,
    /// A station that is asked a second time in each batch.
    pub(crate) asks_again: Option<usize>,
    /// Whether it starts a thread that never ends.
    pub(crate) leaks_a_thread: bool,
    /// The length of a batch.
    pub(crate) batch_time: fn(period: Duration) -> Duration,
    /// The lock of the solution with channels.
    pub(crate) channels_lock: Lock,
    /// Whether the solution with locks takes one.
    pub(crate) mutex_locks: bool,
}

/// A kind of lock.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Lock {
    None,
    Labrt,
    Std,
}

pub(crate) const CORRECT: Rules = Rules {
    drops_late_answers: true,
    hears_quit_while_sending: true,
    divisor: |answers, _| answers,
    asks_again: None,
    leaks_a_thread: false,
    batch_time: |period| period,
    channels_lock: Lock::None,
    mutex_locks: true,
};

/// A static, because an aggregator is a plain function.
static CHOSEN: OnceLock<&Rules> = OnceLock::new();

/// Sets the rules of this process, and panics if it has others already.
pub(crate) fn choose(rules: &'static Rules) {
    assert!(std::ptr::eq(*CHOSEN.get_or_init(|| rules), rules), "a process has only one bug");
}

/// The rules of this process.
pub(crate) fn rules() -> &'static Rules {
    CHOSEN.get().expect("a submission has chosen them")
}
