//! Defines the timing and efficiency requirements (demands) of each course.

use labrt::time::Duration;

/// Specifies whether a violated course requirement causes a warning or a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Severity {
    /// The run passes, but its result contains a warning.
    Warning,
    /// The run fails.
    Failure,
}

/// The timing and efficiency requirements that a course sets for a Raft implementation, in addition
/// to correctness.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Demands {
    /// Whether a call to `make`, `start` or `kill` that does not return immediately causes a
    /// warning or a failure.
    pub at_once: Severity,
    /// Maximum number of requests per second that a leader may send to a connected peer while the
    /// cluster is idle. `None` means no limit.
    pub requests_per_s: Option<u32>,
    /// Time within which a connected majority of the servers must elect a new leader. `None` means
    /// no limit.
    pub leader_within: Option<Duration>,
    /// Time within which the winner of an election should send its first message. Missing this
    /// limit causes a warning. `None` means no limit.
    pub first_message_within: Option<Duration>,
}

impl Demands {
    /// No limits on the request rate or on elections. A call that does not return immediately only
    /// causes a warning.
    pub const NONE: Self = Self {
        at_once: Severity::Warning,
        requests_per_s: None,
        leader_within: None,
        first_message_within: None,
    };

    /// The requirements of COMP385, which equal `NONE`. That course checks request counts and
    /// elections in separate tests.
    pub const COMP385: Self = Self::NONE;

    /// The requirements of CS350. The assignment says "no more than ten times per second" for
    /// heartbeats, "within five seconds" for elections, and "should return immediately" for calls.
    /// It also warns against "not sending out heartbeats immediately after winning".
    ///
    /// For the winner's first message, "immediately" is taken to mean 50 milliseconds. The course
    /// suggests loops with a pause of 10 milliseconds, so the limit must allow several iterations.
    /// A leader that waits for its next regular heartbeat, at ten per second, exceeds the limit in
    /// half of its elections.
    pub const CS350: Self = Self {
        at_once: Severity::Failure,
        requests_per_s: Some(10),
        leader_within: Some(Duration::from_secs(5)),
        first_message_within: Some(Duration::from_millis(50)),
    };
}
