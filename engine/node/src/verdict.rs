//! Faults that the runtime finds, as the protocol writes them.

use labrt::world::RuntimeFailure;
use protocol::node::frame::MOST_BYTES;
use protocol::node::{Output, Report};

/// Returns the last output of a life.
pub(crate) fn told(verdict: RuntimeFailure) -> Output {
    let RuntimeFailure { kind, message, location, details, .. } = verdict.looked_up();
    Output::Verdict { kind: Some(kind), message, location, details }
}

/// Returns the report that is sent in place of one of so many bytes, which is too long.
pub(crate) fn instead_of(bytes: usize) -> Report {
    let message = format!(
        "a server sent {} MiB at once, in messages or otherwise; the limit is {} MiB",
        bytes >> 20,
        MOST_BYTES >> 20
    );
    let events = vec![Output::Verdict { kind: None, message, location: None, details: Vec::new() }];
    Report { events, ..Report::default() }
}
