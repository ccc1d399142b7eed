//! How a world ended, as a failure.

use std::any::Any;

use labrt::world::{End, RuntimeFailure, VerdictKind};
use protocol::{Failure, FailureKind};

use crate::once::{Answer, Unmet};

/// The failure that `end` is; none when the test returned that all is well.
pub(crate) fn failure(end: End<Answer>) -> Option<Failure> {
    match end {
        End::Returned(Ok(())) => None,
        End::Returned(Err(Unmet::Failed(failure))) => Some(failure),
        End::Returned(Err(Unmet::NotImplemented(name))) => Some(Failure::new(
            FailureKind::NotImplemented,
            format!("`{name}` does not implement the contract that this suite tests"),
        )),
        End::Ended(payload) => Some(of_payload(payload)),
        End::Verdict(verdict) => Some(of_verdict(verdict)),
    }
}

/// Whether a verdict of this kind says that nothing goes on, and so the reader wants to know why.
pub(crate) fn is_standstill(kind: FailureKind) -> bool {
    matches!(kind, FailureKind::TimeLimit | FailureKind::Deadlock)
}

/// Payload that ends a world when something is known to be wrong, but not yet what.
pub(crate) struct Awaited(pub(crate) Box<dyn FnOnce() -> Failure + Send>);

/// Returns the failure of a run that was ended by a check of the test, or because of a node.
fn of_payload(payload: Box<dyn Any + Send>) -> Failure {
    payload
        .downcast::<Failure>()
        .map(|failure| *failure)
        .or_else(|payload| payload.downcast::<Awaited>().map(|awaited| (awaited.0)()))
        .unwrap_or_else(|_| {
            let message = "the run was ended from inside, but not by the test";
            Failure::new(FailureKind::Check, message)
        })
}

fn of_verdict(verdict: RuntimeFailure) -> Failure {
    let RuntimeFailure { kind, message, location, details, .. } = verdict.looked_up();
    found_by_runtime(Some(kind), message, location, details)
}

/// The failure for a problem that the runtime has found, here or in a node. A node that accuses
/// itself is believed.
pub(crate) fn found_by_runtime(
    kind: Option<VerdictKind>,
    message: String,
    location: Option<String>,
    details: Vec<String>,
) -> Failure {
    let kind = kind.map_or(FailureKind::Crash, FailureKind::from);
    Failure { location, details, ..Failure::new(kind, message) }
}
