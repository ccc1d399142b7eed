//! Defines the kinds of wrong answers that a key/value store can give.

/// The way in which the answer of a read is wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Symptom {
    /// A write had taken effect, but is missing from the value that was read. The store has lost
    /// the write, as later operations show.
    LostWrite,
    /// The read shows the effect of one write several times.
    RepeatedWrite,
    /// The read lacks a write that had taken effect, but nothing shows that the write was lost.
    StaleRead,
    /// The read returned a value that the writes to its key cannot produce.
    UnwrittenValue,
    /// An append must return the previous value, but the returned value contains the append.
    OwnAppendReturned,
}

impl Symptom {
    /// Returns the phrase that describes this symptom in a failure message.
    pub(crate) fn phrase(self) -> &'static str {
        match self {
            Self::LostWrite => "A write was lost",
            Self::RepeatedWrite => "had taken effect more than once",
            Self::StaleRead => "The read returned an old value",
            Self::UnwrittenValue => "No client wrote this value",
            Self::OwnAppendReturned => "The append returned its own effect",
        }
    }
}

/// The symptom of a violation, and the operations that show the symptom. Operations are identified
/// by their index in the history.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Diagnosis {
    /// An operation whose answer is impossible. This is normally the first such operation. A later
    /// operation is chosen if only its answer shows clearly what went wrong.
    pub wrong_operation: usize,
    /// The way in which the answer of `wrong_operation` is wrong, or `None` if no symptom clearly
    /// fits.
    pub symptom: Option<Symptom>,
    /// The write that the answer lacks or repeats.
    pub write: Option<usize>,
    /// The put that wrote the beginning of the returned value. Only set if `write` is missing from
    /// that value.
    pub visible_put: Option<usize>,
    /// An earlier read whose value contains `write`, which proves that `write` had taken effect.
    /// Only set if `write` had not returned before the wrong read was called.
    pub earlier_read: Option<usize>,
    /// A later read that shows `write`. Such a read proves that the write was not lost.
    pub later_read: Option<usize>,
    /// A write whose repeated effect would explain the wrong answer, whatever the symptom is.
    pub repeated_write: Option<usize>,
    /// Whether a write only seems lost because the last read lacks it. All later reads may also
    /// have returned an old value.
    pub may_be_stale: bool,
    /// Whether the read returned an empty value, although several writes had returned before.
    pub is_empty_read: bool,
}

impl Diagnosis {
    /// Creates a diagnosis that involves no operation except `wrong_operation`.
    pub fn new(wrong_operation: usize, symptom: Option<Symptom>) -> Self {
        Self {
            wrong_operation,
            symptom,
            write: None,
            visible_put: None,
            earlier_read: None,
            later_read: None,
            repeated_write: None,
            may_be_stale: false,
            is_empty_read: false,
        }
    }
}
