//! Converts the way in which a `labrt` world ended to a `Failure`.

use std::any::Any;

use labrt::world::End;
use node::proxy::PendingFailure;
use protocol::{Failure, FailureKind};

use crate::work::{WorkError, WorkResult};

/// Converts `end` to a failure. Returns `None` if the test returned successfully.
pub(crate) fn failure_from_end(end: End<WorkResult>) -> Option<Failure> {
    match end {
        End::Returned(Ok(())) => None,
        End::Returned(Err(WorkError::Failed(failure))) => Some(failure),
        End::Returned(Err(WorkError::NotImplemented(name))) => Some(Failure::new(
            FailureKind::NotImplemented,
            format!(
                "the submission `{name}` does not implement the API that this suite tests. In a \
                 Rust submission, check that `submission()` registers your implementation"
            ),
        )),
        End::Ended(payload) => Some(failure_from_payload(payload)),
        End::Verdict(verdict) => Some(verdict.into_failure()),
    }
}

/// Extracts the failure from the payload of `world::end`. That function ends a run if one of the
/// test's checks fails, or if a node (a server's process) has a problem.
fn failure_from_payload(payload: Box<dyn Any + Send>) -> Failure {
    payload
        .downcast::<Failure>()
        .map(|failure| *failure)
        .or_else(|payload| payload.downcast::<PendingFailure>().map(|pending| (pending.0)()))
        .unwrap_or_else(|_| {
            let message =
                "code that is not part of the test ended the run by calling `labrt::world::end`";
            Failure::new(FailureKind::Check, message)
        })
}
