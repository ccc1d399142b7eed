//! A hand-in together with the submission time that it has in one scenario.

use jiff::Timestamp;

use crate::hand_in::{HandIn, HandInId, Kind, Source};
use crate::penalty::When;

#[derive(Clone, Copy, Debug)]
pub(super) struct Candidate<'a> {
    pub(super) account: &'a str,
    pub(super) key: &'a str,
    pub(super) hand_in: &'a HandIn,
    pub(super) when: When,
    /// Whether the submission time `when` comes from the instructor's table of exceptions for
    /// individual students.
    pub(super) is_excepted: bool,
}

/// A sort key that is greater for a later hand-in of the same account. The fields are compared in
/// this order.
#[derive(Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Recency {
    serial: u64,
    time: Option<Timestamp>,
    is_present: bool,
    stated_time: Option<Timestamp>,
    last_seen: u64,
    attempt: u64,
}

impl<'a> Candidate<'a> {
    /// Creates a candidate with the submission time that the course platform reports. If the
    /// hand-in is no longer in the download, its saved time has priority (see [`remembered_time`]).
    pub(super) fn new(account: &'a str, key: &'a str, hand_in: &'a HandIn) -> Self {
        let time = remembered_time(hand_in).or(hand_in.handed_in.time);
        let when = match (time, hand_in.handed_in.is_late) {
            (Some(time), _) => When::At(time),
            (None, Some(true)) => When::MarkedLate,
            (None, Some(false)) => When::ON_TIME,
            (None, None) => When::Unknown,
        };
        Self { account, key, hand_in, when, is_excepted: false }
    }

    pub(super) fn id(&self) -> HandInId {
        HandInId { account: self.account.to_owned(), key: self.key.to_owned() }
    }

    /// Returns whether this candidate is the hand-in `id`.
    pub(super) fn has_id(&self, id: &HandInId) -> bool {
        self.account == id.account && self.key == id.key
    }

    /// Returns whether both candidates are the same hand-in.
    pub(super) fn is(&self, other: &Candidate<'_>) -> bool {
        std::ptr::eq(self.hand_in, other.hand_in)
    }

    pub(super) fn kind(&self) -> Kind {
        self.hand_in.kind()
    }

    pub(super) fn digest(&self) -> &'a str {
        &self.hand_in.work().digest
    }

    pub(super) fn is_solution(&self) -> bool {
        self.hand_in.work().is_solution()
    }

    /// Returns the ID of the commit, if the hand-in is a commit or the repair of a commit.
    pub(super) fn commit(&self) -> Option<&'a str> {
        self.hand_in.handed_in.commit.as_deref()
    }

    pub(super) fn time(&self) -> Option<Timestamp> {
        if let When::At(time) = self.when { Some(time) } else { None }
    }

    pub(super) fn recency(&self) -> Recency {
        let hand_in = self.hand_in;
        let last_seen = hand_in.last_seen;
        match hand_in.source {
            Source::Upload { attempt, serial, .. } => Recency {
                serial,
                time: hand_in.handed_in.time,
                is_present: hand_in.is_present,
                // The instructor may enter an earlier submission time only to waive a late penalty.
                // Therefore, sort by a manually entered time only if the upload is no longer in the
                // download.
                stated_time: remembered_time(hand_in),
                last_seen,
                attempt,
            },
            _ => Recency { time: self.time(), last_seen, ..Recency::default() },
        }
    }
}

/// Returns the saved submission time of a hand-in that is no longer in the download. For an upload,
/// the student list or the table of exceptions specified this time. For a commit, this is the time
/// that was last used for it.
fn remembered_time(hand_in: &HandIn) -> Option<Timestamp> {
    hand_in.stated_time.filter(|_| !hand_in.is_present)
}
