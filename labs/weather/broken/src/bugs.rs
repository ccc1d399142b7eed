//! The bugs, by name. `labs/weather/bugs/NAME/bug.toml` describes each.

use crate::RIGHT;
use crate::rules::{CORRECT, Lock, Rules};

pub(crate) static ALL: &[(&str, Rules)] = &[
    ("one-channel-for-all-batches", Rules { drops_late_answers: false, ..CORRECT }),
    ("sends-without-hearing-quit", Rules { hears_quit_while_sending: false, ..CORRECT }),
    ("divides-by-all-stations", Rules { divisor: |_, stations| stations, ..CORRECT }),
    ("asks-twice", Rules { asks_again: Some(0), ..CORRECT }),
    ("a-ticker-for-ever", Rules { leaks_a_thread: true, ..CORRECT }),
    ("oversleeps", Rules { batch_time: |period| period + period / 100, ..CORRECT }),
    ("locks-a-channel-solution", Rules { channels_lock: Lock::Labrt, ..CORRECT }),
    ("hides-a-lock", Rules { channels_lock: Lock::Std, ..CORRECT }),
    ("locks-nothing", Rules { mutex_locks: false, ..CORRECT }),
];

/// The rules of the bug `name`, or the correct ones for [`RIGHT`].
pub(crate) fn find(name: &str) -> &'static Rules {
    static UNBROKEN: Rules = CORRECT;
    match ALL.iter().find(|(known, _)| *known == name) {
        Some((_, rules)) => rules,
        None if name == RIGHT => &UNBROKEN,
        None => panic!("there is no bug `{name}`"),
    }
}
