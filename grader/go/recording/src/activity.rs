//! Recognizes runs in which the Rafts do too little to be judged, such as the runs of a starter.

use crate::record::{Class, Hook, Record, RecordKind};
use crate::{Review, Stalls};

/// A unit test is done with its Raft within this many nanoseconds after the start of the run.
const UNIT_TEST_NS: u64 = 10_000_000;

#[derive(Default)]
pub(crate) struct Activity {
    /// Whether any constructor has been called, or any RPC has been sent.
    has_setup: bool,
    has_handled_requests: bool,
    /// Whether any request or reply of a Raft's handler has a field that is not zero.
    has_filled_message: bool,
    /// The time of the latest record about a Raft, in nanoseconds.
    last_raft_ns: u64,
}

impl Activity {
    pub(crate) fn process_record(&mut self, record: &Record<'_>) {
        if record.class == Class::Raft {
            self.last_raft_ns = record.ns;
        }
        self.has_setup |= matches!(record.kind, RecordKind::Begin(Hook::Constructor | Hook::Call));
        if record.class == Class::Raft && !self.has_filled_message {
            self.has_filled_message = match record.kind {
                RecordKind::Begin(Hook::Handler) => !is_blank(record.request().1),
                RecordKind::End(Hook::Handler) => !is_blank(record.field(0)),
                _ => false,
            };
            self.has_handled_requests |= record.kind == RecordKind::Begin(Hook::Handler);
        }
    }

    /// Returns whether the Rafts exchange messages, but never fill in any field. Some starters do
    /// this.
    pub(crate) fn has_only_blank_messages(&self) -> bool {
        self.has_handled_requests && !self.has_filled_message
    }

    /// Returns whether the test only calls the methods of a Raft directly, without a cluster.
    pub(crate) fn is_unit_test(&self) -> bool {
        !self.has_setup && self.last_raft_ns < UNIT_TEST_NS
    }
}

/// Removes the warnings and the advice from the `review` of a run that has only blank messages.
/// Such messages break many rules, but their author has not started to implement these rules.
pub(crate) fn remove_complaints(review: &mut Review) {
    review.warnings.clear();
    review.stalls = Stalls::default();
    let properties = review.findings.watched.iter_mut();
    for reason in properties.filter_map(|watched| watched.not_observed.as_mut()) {
        let text = "all fields of the servers' requests and replies are zero";
        *reason = protocol::NotObserved::Other(text.to_owned());
    }
}

/// Returns whether all fields of a JSON message have their zero values.
fn is_blank(json: &[u8]) -> bool {
    json.split(|byte| b",{}[]".contains(byte)).all(|field| {
        let value = field.rsplit(|byte| *byte == b':').next().unwrap_or_default();
        matches!(value, b"" | b"0" | b"false" | b"null" | b"\"\"")
    })
}
