//! One run that ended, as it is taken in.

pub use protocol::RunOutcome;

/// Result of taking in a run: enough to tell a new failure as it happens and to keep only the logs
/// that the report will name.
#[derive(Clone, Debug, PartialEq)]
pub struct Noted {
    /// Whether the run passed.
    pub passed: bool,
    /// Whether it failed in a way that no run before it did.
    pub new_failure: bool,
    /// Whether it is, for now, the run that its failure is told by: its log and its replay line
    /// stand in the report unless a run of an earlier iteration fails in the same way.
    pub told: bool,
    /// The iteration that with this run went over the time limit of its suites.
    pub overrun: Option<Overrun>,
}

impl Noted {
    pub(crate) fn passed() -> Self {
        Self { passed: true, new_failure: false, told: false, overrun: None }
    }

    pub(crate) fn failed(new_failure: bool, told: bool) -> Self {
        Self { passed: false, new_failure, told, overrun: None }
    }
}

/// An iteration took longer than its suites may take as a whole.
#[derive(Clone, Debug, PartialEq)]
pub struct Overrun {
    /// Name of the suites as a whole.
    pub name: String,
    /// Number of the iteration, from 0.
    pub iteration: u64,
    /// Seconds on the clock in use that its runs took so far.
    pub time_s: f64,
    /// Seconds that it may take.
    pub limit_s: f64,
}
