//! Limits inside tests, which a course can set.

use std::collections::BTreeMap;
use std::sync::OnceLock;
use std::time::Duration;

/// The course's values. A process makes one run.
static VALUES: OnceLock<BTreeMap<String, f64>> = OnceLock::new();

/// Sets the course's values for the run of this process.
pub fn set(values: BTreeMap<String, f64>) {
    let _ = VALUES.set(values);
}

/// A limit inside a test. Its suite lists it in [`Suite::limits`](crate::Suite::limits).
#[derive(Clone, Copy, Debug)]
pub struct Limit {
    /// The limit's key in the settings; a time's key ends with `-s`.
    pub name: &'static str,
    /// The value unless the course sets another.
    pub default: f64,
    /// A description for `grader list`.
    pub about: &'static str,
}

impl Limit {
    /// A limit with this name, default and description.
    pub const fn new(name: &'static str, default: f64, about: &'static str) -> Self {
        Self { name, default, about }
    }

    /// The course's value, if it has set one.
    pub fn own(&self) -> Option<f64> {
        VALUES.get()?.get(self.name).copied()
    }

    /// The value in force.
    pub fn value(&self) -> f64 {
        self.own().unwrap_or(self.default)
    }

    /// That value as a whole number.
    pub fn count(&self) -> u64 {
        self.value() as u64
    }

    /// That value as a time.
    pub fn time(&self) -> Duration {
        Duration::from_secs_f64(self.value())
    }
}
