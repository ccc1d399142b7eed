//! Limits inside tests, which a course can set.

use std::collections::BTreeMap;
use std::sync::OnceLock;
use std::time::Duration;

/// The course's values. A process makes one run.
static VALUES: OnceLock<BTreeMap<String, f64>> = OnceLock::new();

/// Sets the course's values for the run of this process.
#[doc(hidden)]
pub fn set(values: BTreeMap<String, f64>) {
    let _ = VALUES.set(values);
}

/// A number in a test that a course can change in `grader.toml`, such as a time-out.
///
/// List it in [`Suite::limits`](crate::Suite::limits). Then `limits = { call-s = 20 }` below
/// `[suites.ID]` sets it.
///
/// ```
/// use labkit::Limit;
///
/// const CALL: Limit = Limit::new("call-s", 5.0, "seconds for one call");
/// const IDLE: Limit = Limit::new("idle-rpcs", 60.0, "RPCs in a second without calls");
///
/// assert_eq!(CALL.time().as_secs(), 5);
/// assert_eq!(IDLE.count(), 60);
/// ```
#[derive(Clone, Copy, Debug)]
pub struct Limit {
    /// The limit's key in `grader.toml`. The key of a time in seconds ends with `-s`.
    pub name: &'static str,
    /// The value unless the course sets another.
    pub default: f64,
    /// A description for `grader list`.
    pub about: &'static str,
}

impl Limit {
    /// Returns a limit with the key `name` and the value `default`. `about` describes it in `grader
    /// list --steps`.
    pub const fn new(name: &'static str, default: f64, about: &'static str) -> Self {
        Self { name, default, about }
    }

    /// Returns the value that the course has set; `None` if it has set none.
    pub fn configured(&self) -> Option<f64> {
        VALUES.get()?.get(self.name).copied()
    }

    /// Returns the value that the course has set, or else the default.
    pub fn value(&self) -> f64 {
        self.configured().unwrap_or(self.default)
    }

    /// Returns the [value](Self::value) in force, rounded down to a whole number.
    pub fn count(&self) -> u64 {
        self.value() as u64
    }

    /// Returns the [value](Self::value) in force, taken as seconds.
    pub fn time(&self) -> Duration {
        Duration::from_secs_f64(self.value())
    }
}
