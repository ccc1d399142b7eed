//! Represents the rules of an aggregator as data, so that a bug can replace one rule.

use std::sync::OnceLock;

use labrt::time::Duration;

/// The configurable behaviour of an aggregator. Each field is a decision that a bug can get wrong.
#[expect(clippy::struct_excessive_bools, reason = "the rules are independent")]
pub(crate) struct Rules {
    /// Whether the aggregator drops an answer that arrives after the end of its batch.
    pub(crate) drops_late_answers: bool,
    /// Whether the aggregator listens on `quit` while it is blocked sending a report.
    pub(crate) can_quit_while_sending: bool,
    /// Returns the number by which the sum of the temperatures is divided to compute the average.
    pub(crate) divisor: fn(answers: usize, stations: usize) -> usize,
    /// The ID of a station that is queried twice in each batch. The correct value is `None`.
    pub(crate) station_queried_twice: Option<usize>,
    /// Whether the aggregator spawns a thread that never exits.
    pub(crate) leaks_a_thread: bool,
    /// Returns the duration of a batch for the given averaging period.
    pub(crate) batch_time: fn(period: Duration) -> Duration,
    /// Whether the channel solution takes a lock. The correct value is `false`.
    pub(crate) channels_takes_lock: bool,
    /// Whether the mutex solution takes a lock.
    pub(crate) mutex_takes_lock: bool,
}

pub(crate) const CORRECT: Rules = Rules {
    drops_late_answers: true,
    can_quit_while_sending: true,
    divisor: |answers, _| answers,
    station_queried_twice: None,
    leaks_a_thread: false,
    batch_time: |period| period,
    channels_takes_lock: false,
    mutex_takes_lock: true,
};

/// The rules that were selected for this process. They are stored in a static because an aggregator
/// is a plain function, which cannot capture them.
static SELECTED: OnceLock<&Rules> = OnceLock::new();

/// Selects the rules for this process. Panics if different rules were already selected.
pub(crate) fn select_rules(rules: &'static Rules) {
    assert!(std::ptr::eq(*SELECTED.get_or_init(|| rules), rules), "a process has only one bug");
}

/// Returns the rules that were selected for this process.
pub(crate) fn rules() -> &'static Rules {
    SELECTED.get().expect("a submission has chosen them")
}
