//! Lists the name and the rules of each bug. The file `labs/weather/bugs/NAME/bug.toml` describes
//! the bug `NAME`.

use crate::RIGHT;
use crate::rules::{CORRECT, Rules};

pub(crate) static ALL: &[(&str, Rules)] = &[
    ("one-channel-for-all-batches", Rules { drops_late_answers: false, ..CORRECT }),
    ("sends-without-hearing-quit", Rules { can_quit_while_sending: false, ..CORRECT }),
    ("divides-by-all-stations", Rules { divisor: |_, stations| stations, ..CORRECT }),
    ("asks-twice", Rules { station_queried_twice: Some(0), ..CORRECT }),
    ("a-ticker-for-ever", Rules { leaks_a_thread: true, ..CORRECT }),
    ("oversleeps", Rules { batch_time: |period| period + period / 100, ..CORRECT }),
    ("locks-a-channel-solution", Rules { channels_takes_lock: true, ..CORRECT }),
    ("locks-nothing", Rules { mutex_takes_lock: false, ..CORRECT }),
];

/// Returns the rules of the bug `name`, or the correct rules if `name` is [`RIGHT`].
pub(crate) fn rules_by_name(name: &str) -> &'static Rules {
    static CORRECT_RULES: Rules = CORRECT;
    match ALL.iter().find(|(bug_name, _)| *bug_name == name) {
        Some((_, rules)) => rules,
        None if name == RIGHT => &CORRECT_RULES,
        None => panic!("there is no bug `{name}`"),
    }
}
