//! The parts that the simulators of random classes share. Each simulator knows the correct grades
//! in a different way, and so can check something that the other simulators cannot.
//!
//! | simulator, below `grader/` | what it draws |
//! | --- | --- |
//! | `class/ledger/tests/terms/` | semesters with teams, grace days and misleading commit times |
//! | `class/command/src/histories/mod.rs` | actions of the instructor, and gradebooks |
//! | `class/command/src/histories/work.rs` | branches and merges that no story explains |
//! | `tests/grader/intake/generated.rs` | malformed uploads in each platform's download format |
//!
//! `LAB_CLASSES=N` makes a simulator try N seeds, and `LAB_CLASS=SEED` makes it try only that seed.

use std::env;
use std::fmt::Display;
use std::ops::Range;

use xxhash_rust::xxh3::xxh3_64_with_seed;

/// Returns the seeds to try. There are `default_count` seeds, unless `LAB_CLASSES` or `LAB_CLASS`
/// is set.
pub fn seeds(default_count: u64) -> Range<u64> {
    let number = |name| env::var(name).ok().map(|text| text.parse::<u64>().expect("a number"));
    match number("LAB_CLASS") {
        Some(seed) => seed..seed + 1,
        None => 0..number("LAB_CLASSES").unwrap_or(default_count),
    }
}

/// A source of random choices that depend only on a seed.
#[derive(Clone, Debug)]
pub struct Dice {
    seed: u64,
    draw_count: u64,
}

impl Dice {
    /// Creates the dice for `seed`.
    pub fn new(seed: u64) -> Self {
        Self { seed, draw_count: 0 }
    }

    /// Returns dice that make different choices for each `branch`.
    #[must_use]
    pub fn fork(&self, branch: u64) -> Self {
        Self { seed: xxh3_64_with_seed(&branch.to_le_bytes(), self.seed), ..*self }
    }

    /// Returns the number of choices so far, including the choices before a [fork](Self::fork).
    pub fn draw_count(&self) -> u64 {
        self.draw_count
    }

    /// Returns a number from 0 to `bound - 1`.
    pub fn below(&mut self, bound: usize) -> usize {
        self.draw_count += 1;
        let hash = xxh3_64_with_seed(&self.draw_count.to_le_bytes(), self.seed);
        usize::try_from(hash % bound as u64).expect("the remainder is below `bound`")
    }

    /// Returns `true` with a probability of one in `count`.
    pub fn one_in(&mut self, count: usize) -> bool {
        self.below(count) == 0
    }

    /// Returns one of the `choices`.
    pub fn one_of<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())]
    }
}

/// Returns the name under which Canvas's download contains an uploaded file. `owner` is the name of
/// the student or the group, without spaces and punctuation.
pub fn canvas_file_name(
    owner: &str,
    is_late: bool,
    user_id: usize,
    file_id: impl Display,
    file_name: &str,
) -> String {
    let late_mark = if is_late { "_LATE" } else { "" };
    format!("{}{late_mark}_{user_id}_{file_id}_{file_name}", owner.to_lowercase())
}

/// Returns the name of the folder with the files of a student or a group in Moodle's download.
pub fn moodle_folder_name(owner: &str, id: usize) -> String {
    format!("{owner}_{id}_assignsubmission_file")
}
