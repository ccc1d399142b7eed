//! Describes the locks in a submission's code that the `labrt` runtime cannot observe.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The functions in a submission's compiled code that may use, directly or indirectly, a lock that
/// the `labrt` runtime cannot observe.
///
/// Each map is keyed by function symbol. A value gives the location and the name of the nearest
/// lock, such as `src/lib.rs:3: std::sync::Mutex`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Locks {
    /// The uses of locks from libraries other than `labrt`, keyed by function symbol. A key may
    /// also be a contract kind, such as `bank`. Its value then describes a lock that the contract's
    /// solution uses, followed by advice on how to fix it.
    pub foreign: BTreeMap<String, String>,
    /// The uses of locks that the submission builds itself from atomics, keyed by function symbol.
    pub atomic: BTreeMap<String, String>,
}
