//! Defines the limits on the time and the network traffic of one run.

use serde::{Deserialize, Serialize};

use crate::{Failure, FailureKind};

/// The limits for one run. A field that is `None` falls back to the next source, in this order:
/// command-line flag, settings file, the test's own limit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Limits {
    /// Maximum duration of the run, in seconds on the run's clock (simulated or real).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time_s: Option<f64>,
    /// Maximum total number of RPCs that the run may send.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rpcs: Option<u64>,
    /// Maximum total size of the encoded requests and delivered replies, in bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bytes: Option<u64>,
    /// Maximum number of busy-waiting threads. Up to this number, each such thread only causes a
    /// warning. Busy waiting is detected on the simulated clock.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub busy: Option<u64>,
}

impl Limits {
    /// Returns these limits, with each unset field taken from `fallback`.
    #[must_use]
    pub fn or(self, fallback: Self) -> Self {
        Self {
            time_s: self.time_s.or(fallback.time_s),
            rpcs: self.rpcs.or(fallback.rpcs),
            bytes: self.bytes.or(fallback.bytes),
            busy: self.busy.or(fallback.busy),
        }
    }

    /// Returns a failure for the first limit that the given measurements exceed, or `None` if they
    /// are within all limits. The message gives the limit and the measured value. `time_s` is in
    /// seconds on the run's clock (simulated or real).
    pub fn exceeded(&self, time_s: f64, rpcs: u64, bytes: u64) -> Option<Failure> {
        if let Some(limit) = self.time_s
            && time_s > limit
        {
            let message = format!(
                "the run took {time_s:.3} s on the test's clock (simulated or real), but the limit \
                 is {limit} s"
            );
            return Some(limit_failure(FailureKind::TimeLimit, message, "time-limit"));
        }
        if let Some(limit) = self.rpcs
            && rpcs > limit
        {
            let message = format!("the run sent {rpcs} RPCs, but the limit is {limit}");
            return Some(limit_failure(FailureKind::RpcLimit, message, "rpc-limit"));
        }
        if let Some(limit) = self.bytes
            && bytes > limit
        {
            let message = format!(
                "the run sent and received {bytes} bytes over the network, but the limit is \
                 {limit} bytes"
            );
            return Some(limit_failure(FailureKind::ByteLimit, message, "byte-limit"));
        }
        None
    }
}

/// Creates the failure for an exceeded limit, with a hint that a course can raise the setting
/// `key`.
fn limit_failure(kind: FailureKind, message: String, key: &str) -> Failure {
    let details = vec![format!(
        "the instructor can raise this limit by setting `{key}` under `[limits]` in `grader.toml`"
    )];
    Failure { details, ..Failure::new(kind, message) }
}

#[cfg(test)]
mod tests {
    use super::*;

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
}
