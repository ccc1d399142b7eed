//! The outcome of a finished run, and the result of adding that outcome to a report.

pub use protocol::RunOutcome;

/// The result of adding a run to an `Aggregate`. The caller uses it to print new failures
/// immediately, and to keep only the logs that the report will refer to.
#[derive(Clone, Debug, PartialEq)]
pub struct RunEffect {
    /// Whether the run passed.
    pub passed: bool,
    /// Whether the run failed in a way that no earlier run did.
    pub new_failure: bool,
    /// Whether the run is currently the example that the report shows for its kind of failure, with
    /// the run's log and replay command. A run with a lower iteration number replaces it if that
    /// run fails in the same way.
    pub is_example: bool,
    /// Set if this run's duration pushed its iteration over the time limit that a group of suites
    /// shares.
    pub overrun: Option<Overrun>,
}

impl RunEffect {
    pub(crate) fn passed() -> Self {
        Self { passed: true, new_failure: false, is_example: false, overrun: None }
    }

    pub(crate) fn failed(new_failure: bool, is_representative: bool) -> Self {
        Self { passed: false, new_failure, is_example: is_representative, overrun: None }
    }
}

/// An iteration that exceeded the time limit that a group of suites shares. Iteration n consists of
/// the n-th run of each test in these suites.
#[derive(Clone, Debug, PartialEq)]
pub struct Overrun {
    /// Name of the group of suites that share the time limit.
    pub name: String,
    /// Zero-based index of the iteration.
    pub iteration: u64,
    /// Total time in seconds of the iteration's finished runs, measured on the runs' clock
    /// (simulated or real).
    pub time_s: f64,
    /// Time limit for one iteration, in seconds.
    pub limit_s: f64,
}
