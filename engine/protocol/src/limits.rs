//! Defines the limits of one run, such as the RPC limit.
//!
//! The flags, environment variables, settings, replay commands, JSON schemas and tables in the
//! manual are derived from the table below. See "Adding a limit" in CONTRIBUTING.md.
//!
//! The Go judge (`grader/go/judge`) also checks the limits on time, RPCs and bytes itself. It
//! repeats some failed runs, and must therefore know whether a run has failed before it reports the
//! run. A new limit needs no such code, because `runner` checks every passed run against the table.

mod definition;

pub use definition::{Field, RunLimit};

use self::definition::{Check, Count, Seconds, define_limits};
#[cfg(feature = "judge")]
use crate::Record;
use crate::{Failure, FailureKind};

/// Time limit of a test that declares no other limit, in seconds on the run's clock.
pub const DEFAULT_TIME_LIMIT_S: f64 = 120.0;

define_limits! {
    /// Maximum duration of the run, in seconds on the run's clock (simulated or real).
    time_s: Seconds {
        name: "time-limit",
        default: Some(DEFAULT_TIME_LIMIT_S),
        summary: "Fail a run that takes longer than this many seconds",
        details: "The limit is in simulated seconds, unless you use `--clock real`. By default, \
            each test uses its own limit.",
        check: Some(Check {
            #[cfg(feature = "judge")]
            measure: |record| record.virtual_s,
            kind: FailureKind::TimeLimit,
            message: |used, limit| format!(
                "the run took {used:.3} s on the test's clock (simulated or real), but the limit \
                 is {limit} s"
            ),
        }),
    }

    /// Maximum total number of RPCs that the run may send.
    rpcs: Count {
        name: "rpc-limit",
        default: None,
        summary: "Fail a run that sends more than N RPCs",
        details: "By default, each test uses its own limit.",
        check: Some(Check {
            #[cfg(feature = "judge")]
            measure: |record| record.rpcs as f64,
            kind: FailureKind::RpcLimit,
            message: |used, limit| format!("the run sent {used} RPCs, but the limit is {limit}"),
        }),
    }

    /// Maximum total size of the encoded requests and delivered replies, in bytes.
    bytes: Count {
        name: "byte-limit",
        default: None,
        summary: "Fail a run that sends more than N bytes",
        details: "By default, each test uses its own limit.",
        check: Some(Check {
            #[cfg(feature = "judge")]
            measure: |record| record.bytes as f64,
            kind: FailureKind::ByteLimit,
            message: |used, limit| format!(
                "the run sent and received {used} bytes over the network, but the limit is {limit} \
                 bytes"
            ),
        }),
    }

    /// Maximum number of busy-waiting threads. Up to this number, each such thread only causes a
    /// warning. Busy waiting is detected on the simulated clock.
    busy: Count {
        name: "busy-limit",
        default: None,
        summary: "Fail a run in which more than N threads busy-wait",
        details: "A thread busy-waits if it polls in a loop instead of blocking. Use 0 to forbid \
            busy-waiting. This limit applies only on the simulated clock. By default, busy-waiting \
            only causes a warning.",
        // `harness::busy_wait` checks this limit, because the failure names a thread and its line.
        check: None,
    }
}

impl Limits {
    /// Returns a failure for the first limit that the given measurements exceed, or `None` if they
    /// are within all limits. The message gives the limit and the measured value. `time_s` is in
    /// seconds on the run's clock (simulated or real). A run that is still in progress has only
    /// these measurements, so other limits are not checked.
    pub fn exceeded(&self, time_s: f64, rpcs: u64, bytes: u64) -> Option<Failure> {
        let used =
            Self { time_s: Some(time_s), rpcs: Some(rpcs), bytes: Some(bytes), ..Self::default() };
        ALL.iter().find_map(|limit| limit.failure(*self, limit.number(used)?))
    }

    /// Returns a failure for the first limit that the finished run in `record` exceeds, or `None`
    /// if the run is within all limits.
    #[cfg(feature = "judge")]
    pub fn exceeded_by(&self, record: &Record) -> Option<Failure> {
        ALL.iter().find_map(|limit| limit.failure(*self, (limit.check?.measure)(record)))
    }

    /// Returns the name and the value of each limit that is set. The value is formatted as on the
    /// command line.
    pub fn named_values(self) -> impl Iterator<Item = (&'static str, String)> {
        ALL.iter().filter_map(move |limit| Some((limit.name, limit.text(self)?)))
    }
}

/// Returns whether a failure of this `kind` means that a measured value, such as the time or the
/// number of RPCs, has exceeded its limit.
pub(crate) fn is_limit_failure(kind: FailureKind) -> bool {
    ALL.iter().filter_map(|limit| limit.check).any(|check| check.kind == kind)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Request;

    fn passed_record() -> Record {
        Record::passed(&Request::new("suite/test", 1, "nonce"))
    }

    #[test]
    fn exceeded_limit_error_shows_the_limit_and_the_actual_value() {
        let limits = Limits { time_s: Some(120.0), rpcs: Some(10), ..Limits::default() };
        assert_eq!(limits.exceeded(120.0, 10, u64::MAX), None);
        let failure = limits.exceeded(1.0, 11, 0).unwrap();
        assert_eq!(failure.kind, FailureKind::RpcLimit);
        assert_eq!(failure.message, "the run sent 11 RPCs, but the limit is 10");
        let failure = limits.exceeded(120.5, 11, 0).unwrap();
        assert_eq!(failure.kind, FailureKind::TimeLimit);
    }

    #[test]
    fn byte_limit_fails_a_record_only_above_the_limit() {
        let limits = Limits { bytes: Some(70), ..Limits::default() };
        assert_eq!(limits.exceeded_by(&Record { bytes: 70, ..passed_record() }), None);
        let failure = limits.exceeded_by(&Record { bytes: 71, ..passed_record() }).unwrap();
        assert_eq!(failure.kind, FailureKind::ByteLimit);
        assert_eq!(
            failure.message,
            "the run sent and received 71 bytes over the network, but the limit is 70 bytes"
        );
    }
}
