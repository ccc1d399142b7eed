//! Converts the failures that the runtime detects into messages of the node protocol, and back.

use labrt::world::RuntimeFailure;
use protocol::node::frame::MAX_FRAME_BYTES;
use protocol::node::{Output, Report};
use protocol::{Failure, FailureKey, FailureKind};

/// Converts a runtime failure into the `Verdict` output, which is the last output of a node.
pub(crate) fn failure_output(verdict: RuntimeFailure) -> Output {
    let kind = Some(verdict.kind);
    let Failure { message, location, details, hint, key, .. } = verdict.into_failure();
    Output::Verdict { kind, message, location, details, hint, key }
}

/// Returns the failure that a node reports in `output`, or `None` if `output` is not a verdict. A
/// failure that a node reports about itself is accepted without verification.
pub(crate) fn failure_from_output(output: Output) -> Option<Failure> {
    let Output::Verdict { kind, message, location, details, hint, key } = output else {
        return None;
    };
    let kind = kind.map_or(FailureKind::Crash, FailureKind::from);
    Some(Failure { message, location, details, hint, key, ..Failure::new(kind, "") })
}

/// Returns a failure report that is sent instead of an oversized report. `bytes` is the size of the
/// oversized report.
pub(crate) fn oversize_failure_report(bytes: usize) -> Report {
    let message = format!(
        "a server produced {} MiB of data at once (such as RPC messages, persisted state or log \
         lines), but the limit is {} MiB",
        bytes >> 20,
        MAX_FRAME_BYTES >> 20
    );
    let events = vec![Output::Verdict {
        kind: None,
        message,
        location: None,
        details: Vec::new(),
        hint: None,
        key: FailureKey::from_caller(),
    }];
    Report { events, ..Report::default() }
}
