//! The bugs, by name. `labs/mapreduce/bugs/NAME/bug.toml` describes each.

use std::collections::BTreeSet;
use std::fs;
use std::time::Duration;

use contracts::mapreduce::{Application, Error};

use crate::RIGHT;
use crate::rules::{CORRECT, Idle, Rules};

pub(crate) static ALL: &[(&str, Rules)] = &[
    ("leaves-out-credit", Rules { has_credit: false, ..CORRECT }),
    ("counts-a-score-of-400", Rules { is_good: |score| score >= 400, ..CORRECT }),
    (
        "forgets-repeats",
        Rules { values: |values| BTreeSet::from_iter(values).into_iter().collect(), ..CORRECT },
    ),
    ("buckets-by-length", Rules { bucket: |key, reduces| key.len() as u32 % reduces, ..CORRECT }),
    ("one-task-at-a-time", Rules { starts_beside: |running| running == 0, ..CORRECT }),
    ("impatient", Rules { is_due: |since, _| since >= Duration::from_millis(100), ..CORRECT }),
    ("never-hands-out-again", Rules { is_due: |_, _| false, ..CORRECT }),
    ("counts-a-task-twice", Rules { counts: |_| true, ..CORRECT }),
    (
        "reduces-when-maps-are-handed-out",
        Rules { maps_are_over: |maps| maps.handed_out >= maps.tasks, ..CORRECT },
    ),
    ("spins", Rules { idle: Idle::Spin, ..CORRECT }),
    (
        "done-early",
        Rules { reduces_are_over: |reduces| reduces.handed_out >= reduces.tasks, ..CORRECT },
    ),
    ("leaves-when-there-is-nothing-to-do", Rules { idle: Idle::Leave, ..CORRECT }),
    ("never-done", Rules { reduces_are_over: |_| false, ..CORRECT }),
    ("writes-the-output-in-its-place", Rules { renames: false, ..CORRECT }),
    ("never-leaves", Rules { gives_up: false, ..CORRECT }),
    ("starts-anyway", Rules { checks_inputs: false, ..CORRECT }),
    (
        "reads-anything",
        Rules { text: |bytes| Some(String::from_utf8_lossy(&bytes).into_owned()), ..CORRECT },
    ),
    ("fails-in-silence", Rules { reports: false, ..CORRECT }),
    ("takes-the-socket", Rules { takes_socket: |_| true, ..CORRECT }),
    ("ignores-a-full-disk", Rules { heeds_write_errors: false, ..CORRECT }),
    ("does-it-all", Rules { alone: Some(|_, _| Ok(())), ..CORRECT }),
    ("maps-for-show", Rules { alone: Some(map_and_discard), ..CORRECT }),
    (
        "maps-made-up-files",
        Rules {
            alone: Some(|app, _| app.map("made-up.txt", "nothing", &mut |_, _| {})),
            ..CORRECT
        },
    ),
];

fn map_and_discard(app: &dyn Application, files: &[&str]) -> Result<(), Error> {
    files.iter().try_for_each(|file| app.map(file, &fs::read_to_string(file)?, &mut |_, _| {}))
}

/// The rules of the bug `name`, or the correct ones for [`RIGHT`].
pub(crate) fn find(name: &str) -> &'static Rules {
    static UNBROKEN: Rules = CORRECT;
    match ALL.iter().find(|(known, _)| *known == name) {
        Some((_, rules)) => rules,
        None if name == RIGHT => &UNBROKEN,
        None => panic!("there is no bug `{name}`"),
    }
}
