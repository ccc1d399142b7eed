//! Stores the unshortened arguments and results of the calls of `Get`, `Put` and `Append`, which
//! `noteWholeValues` in `grader/go/runtime/record.go` records.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use crate::record::Record;

/// Maximum total size of the stored arguments and results, in bytes. Once this size is exceeded,
/// nothing more is stored.
const MAX_TOTAL_BYTES: usize = 128 << 20;
/// Estimated memory use of a stored record in bytes, not counting its strings.
const RECORD_OVERHEAD_BYTES: usize = 250;
/// A call with more arguments or results than this number is not a key/value operation.
const MAX_VALUES: usize = 3;

pub(super) enum Value {
    Text(Arc<str>),
    Number(u64),
}

/// The values of one call. A list is `None` if it was not recorded, or if it contains a value that
/// is neither text nor a number.
pub(super) struct CallValues {
    pub(super) arguments: Option<Vec<Value>>,
    pub(super) results: Option<Vec<Value>>,
}

#[derive(Default)]
pub(crate) struct WholeValues {
    by_call_id: HashMap<u64, CallValues>,
    /// The set of all stored strings. Many reads return the same long string, and this set lets
    /// them share one copy.
    texts: HashSet<Arc<str>>,
    bytes: usize,
}

impl WholeValues {
    /// Stores the values in `record`. The first record of a call contains the arguments, and the
    /// second record contains the results.
    pub(crate) fn add(&mut self, record: &Record<'_>) {
        if self.bytes > MAX_TOTAL_BYTES {
            return;
        }
        self.bytes += RECORD_OVERHEAD_BYTES;
        let values = match record.fields().nth(MAX_VALUES) {
            None => record.fields().map(|field| self.parse(field)).collect(),
            Some(_) => None,
        };
        match self.by_call_id.get_mut(&record.call_id) {
            Some(call) => call.results = values,
            None => {
                self.by_call_id
                    .insert(record.call_id, CallValues { arguments: values, results: None });
            }
        }
    }

    fn parse(&mut self, field: &[u8]) -> Option<Value> {
        match str::from_utf8(field).ok()?.split_at_checked(1)? {
            ("n", digits) => digits.parse().ok().map(Value::Number),
            ("s", text) => Some(Value::Text(self.texts.get(text).cloned().unwrap_or_else(|| {
                let text = Arc::<str>::from(text);
                self.bytes += text.len();
                self.texts.insert(Arc::clone(&text));
                text
            }))),
            _ => None,
        }
    }

    pub(super) fn get(&self, call_id: u64) -> Option<&CallValues> {
        self.by_call_id.get(&call_id)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.by_call_id.is_empty()
    }
}
