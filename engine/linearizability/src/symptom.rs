//! Defines the kinds of wrong answers that a key/value store can give.

/// The way in which the answer of a read is wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Symptom {
    /// The read lacks a write that had taken effect, and the store continued without that write.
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
    const ALL: [Self; 5] = [
        Self::LostWrite,
        Self::RepeatedWrite,
        Self::StaleRead,
        Self::UnwrittenValue,
        Self::OwnAppendReturned,
    ];

    /// Returns the words that state this symptom in the sentence of a violation.
    ///
    /// These words are part of the format of a failure's message, because reports choose their hint
    /// by them. Stored reports contain them too.
    pub(crate) fn phrase(self) -> &'static str {
        match self {
            Self::LostWrite => "A write was lost",
            Self::RepeatedWrite => "had taken effect more than once",
            Self::StaleRead => "The read returned an old value",
            Self::UnwrittenValue => "No client wrote this value",
            Self::OwnAppendReturned => "The append returned its own effect",
        }
    }

    /// Returns the symptom that `message` states, if it contains the sentence of a violation.
    pub fn from_message(message: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|symptom| message.contains(symptom.phrase()))
    }
}

/// The symptom of a violation, and the operations that show the symptom. Operations are identified
/// by their index in the history.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Diagnosis {
    /// An operation whose answer is impossible. This is the first such operation, unless only a
    /// later answer has a clear symptom.
    pub wrong_operation: usize,
    /// The way in which that answer is wrong, or `None` if no symptom clearly fits.
    pub symptom: Option<Symptom>,
    /// The write that the answer lacks or repeats.
    pub write: Option<usize>,
    /// If the answer lacks `write`, the put whose value the answer starts with.
    pub visible_put: Option<usize>,
    /// An earlier read that shows `write`, if `write` had not returned before the wrong read.
    pub earlier_read: Option<usize>,
    /// A later read that shows `write`. Such a read proves that the write was not lost.
    pub later_read: Option<usize>,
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
        }
    }
}
