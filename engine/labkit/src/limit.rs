//! Defines limits that tests use and that a course can override.

use std::collections::BTreeMap;
use std::sync::OnceLock;
use std::time::Duration;

/// The limit values that the course has configured, by name. A static is enough, because each
/// process executes only one run.
static CONFIGURED_VALUES: OnceLock<BTreeMap<String, f64>> = OnceLock::new();

/// Sets the limit values that the course has configured for the run in this process.
#[doc(hidden)]
pub fn set(values: BTreeMap<String, f64>) {
    let _ = CONFIGURED_VALUES.set(values);
}

/// A number in a test that a course can override in `grader.toml`, such as a timeout.
///
/// Add the limit to [`Suite::limits`](crate::Suite::limits). A course can then set it with a line
/// such as `limits = { call-s = 20 }` under `[suites.ID]`.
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
    /// The limit's key in `grader.toml`. If the value is a time in seconds, the key ends with `-s`.
    pub name: &'static str,
    /// The value that is used if the course does not override the limit.
    pub default: f64,
    /// The description of the limit that `grader list --steps` prints.
    pub about: &'static str,
}

impl Limit {
    /// Creates a limit with the key `name` and the default value `default`. `about` is the
    /// description that `grader list --steps` prints.
    pub const fn new(name: &'static str, default: f64, about: &'static str) -> Self {
        Self { name, default, about }
    }

    /// Returns the value that the course has configured, or `None` if the course does not override
    /// this limit.
    pub fn configured(&self) -> Option<f64> {
        CONFIGURED_VALUES.get()?.get(self.name).copied()
    }

    /// Returns the value that the course has configured, or the default if there is no override.
    pub fn value(&self) -> f64 {
        self.configured().unwrap_or(self.default)
    }

    /// Returns the limit's [value](Self::value), rounded down to an integer.
    pub fn count(&self) -> u64 {
        self.value() as u64
    }

    /// Returns the limit's [value](Self::value) as a duration, interpreting it as seconds.
    pub fn time(&self) -> Duration {
        Duration::from_secs_f64(self.value())
    }
}
