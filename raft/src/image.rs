//! Encodes the persistent state as a byte buffer, called the *image*. The image contains a
//! fixed-size header, then the snapshot, then the log entries.
//!
//! The image is updated in place, to avoid encoding the whole state for each save. An append
//! encodes one entry, a truncation removes bytes from the end, and a new term or vote overwrites
//! the header. Only a new snapshot rebuilds the image.

use std::fmt;

use contracts::raft::{Entry, ServerId, Snapshot, Term};
use postcard::fixint;
use serde::{Deserialize, Serialize};

/// The encoded form of the current term and vote. Each field has a fixed width, so that the header
/// can be overwritten in place.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Header {
    #[serde(with = "fixint::le")]
    current_term: u64,
    /// ID of the candidate that this server voted for, plus 1. The value 0 means no vote.
    #[serde(with = "fixint::le")]
    vote: u64,
}

impl Header {
    const SIZE: usize = 16;

    pub(crate) fn new(current_term: Term, voted_for: Option<ServerId>) -> Self {
        Self { current_term, vote: voted_for.map_or(0, |id| id as u64 + 1) }
    }

    pub(crate) fn current_term(self) -> Term {
        self.current_term
    }

    pub(crate) fn voted_for(self) -> Option<ServerId> {
        self.vote.checked_sub(1).map(|id| id as ServerId)
    }
}

/// A snapshot and the term of the last log entry that it includes.
pub(crate) type SnapshotWithTerm = (Snapshot, Term);

/// The persistent state of a server, encoded as bytes.
#[derive(Clone, Debug)]
pub(crate) struct Image {
    bytes: Vec<u8>,
    /// Offset in `bytes` at which the first log entry starts.
    entries_start: usize,
    /// Offset in `bytes` of the end of each log entry.
    entry_ends: Vec<usize>,
}

/// The error for saved bytes that cannot be decoded.
#[derive(Debug)]
pub(crate) struct CorruptImage {
    /// Byte offset at which the undecodable part starts.
    offset: usize,
    size: usize,
}

impl fmt::Display for CorruptImage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { offset, size } = self;
        write!(f, "the saved state is corrupt at byte {offset} of {size}")
    }
}

impl Image {
    /// Creates an image with a zeroed header, the snapshot in `base`, and no log entries.
    pub(crate) fn new(base: &SnapshotWithTerm) -> Self {
        let bytes =
            postcard::to_vec(&(Header::default(), base)).expect("encoding into memory works");
        Self { entries_start: bytes.len(), bytes, entry_ends: Vec::new() }
    }

    /// Decodes saved bytes. Returns the image, its header, its snapshot and its log entries.
    ///
    /// # Errors
    /// Returns an error if `bytes` is not a valid image.
    pub(crate) fn decode(
        bytes: &[u8],
    ) -> Result<(Self, Header, SnapshotWithTerm, Vec<Entry>), CorruptImage> {
        let corrupt = |offset: usize| CorruptImage { offset, size: bytes.len() };
        let ((header, base), mut rest) =
            postcard::take_from_bytes(bytes).map_err(|_| corrupt(0))?;
        let (mut entry_ends, mut entries) = (Vec::new(), Vec::new());
        let offset_of = |rest: &[u8]| bytes.len() - rest.len();
        let entries_start = offset_of(rest);
        while !rest.is_empty() {
            let (entry, remainder) =
                postcard::take_from_bytes(rest).map_err(|_| corrupt(offset_of(rest)))?;
            rest = remainder;
            entries.push(entry);
            entry_ends.push(offset_of(rest));
        }
        let bytes = bytes.to_vec();
        Ok((Self { bytes, entries_start, entry_ends }, header, base, entries))
    }

    /// Overwrites the header, which contains the term and the vote.
    pub(crate) fn set_header(&mut self, header: Header) {
        let written = postcard::to_slice(&header, &mut self.bytes[..Header::SIZE])
            .expect("a header has a fixed size");
        assert_eq!(written.len(), Header::SIZE);
    }

    /// Encodes `entry` and appends it to the image.
    pub(crate) fn push(&mut self, entry: &Entry) {
        postcard::to_extend(entry, &mut self.bytes).expect("an entry can be encoded into memory");
        self.entry_ends.push(self.bytes.len());
    }

    /// Removes all log entries after the first `count` entries.
    pub(crate) fn truncate(&mut self, count: usize) {
        self.entry_ends.truncate(count);
        self.bytes.truncate(self.entry_ends.last().copied().unwrap_or(self.entries_start));
    }

    /// Returns the number of log entries in the image.
    pub(crate) fn entry_count(&self) -> usize {
        self.entry_ends.len()
    }

    /// Returns the encoded bytes to write to stable storage.
    pub(crate) fn bytes(&self) -> &[u8] {
        &self.bytes
    }
}

#[cfg(test)]
mod tests {
    use contracts::raft::Command;
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn decoding_truncated_state_reports_the_byte_offset() {
        let mut image = Image::new(&SnapshotWithTerm::default());
        image.push(&Entry { term: 1, command: Command::from("hello") });
        let bytes = image.bytes();
        let error = Image::decode(&bytes[..bytes.len() - 1]).unwrap_err().to_string();
        assert!(error.starts_with("the saved state is corrupt at byte 19 of 26"), "{error}");
        let error = Image::decode(&bytes[..7]).unwrap_err().to_string();
        assert!(error.starts_with("the saved state is corrupt at byte 0 of 7"), "{error}");
    }

    fn entry() -> impl Strategy<Value = Entry> {
        let command = prop_oneof![
            any::<i64>().prop_map(Command::Int),
            ".{0,20}".prop_map(|text| Command::from(text.as_str())),
        ];
        (any::<u64>(), command).prop_map(|(term, command)| Entry { term, command })
    }

    #[derive(Clone, Debug)]
    enum Change {
        Header(Term, Option<ServerId>),
        Push(Entry),
        Truncate(usize),
    }

    fn change() -> impl Strategy<Value = Change> {
        prop_oneof![
            (any::<u64>(), prop::option::of(0..9usize)).prop_map(|(t, v)| Change::Header(t, v)),
            entry().prop_map(Change::Push),
            (0..20usize).prop_map(Change::Truncate),
        ]
    }

    proptest! {
        /// An image that is updated in place has the same bytes as a newly built image. Decoding
        /// those bytes returns the original header and entries.
        #[test]
        fn encoded_state_updated_in_place_equals_a_fresh_encoding(
            changes in prop::collection::vec(change(), 0..40),
        ) {
            let mut image = Image::new(&SnapshotWithTerm::default());
            let (mut header, mut entries) = (Header::default(), vec![]);
            for change in changes {
                match change {
                    Change::Header(term, vote) => {
                        header = Header::new(term, vote);
                        image.set_header(header);
                        prop_assert_eq!((header.current_term(), header.voted_for()), (term, vote));
                    }
                    Change::Push(entry) => {
                        image.push(&entry);
                        entries.push(entry);
                    }
                    Change::Truncate(count) => {
                        image.truncate(count);
                        entries.truncate(count);
                    }
                }
                let mut fresh = Image::new(&SnapshotWithTerm::default());
                fresh.set_header(header);
                for entry in &entries {
                    fresh.push(entry);
                }
                prop_assert_eq!(image.bytes(), fresh.bytes());
                let (decoded, decoded_header, _, decoded_entries) =
                    Image::decode(image.bytes()).unwrap();
                prop_assert_eq!(decoded.entry_ends, image.entry_ends.clone());
                prop_assert_eq!((decoded_header, &decoded_entries), (header, &entries));
            }
        }
    }
}
