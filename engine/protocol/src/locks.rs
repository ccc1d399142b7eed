//! Locks in a submission's code that the runtime does not see.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// Functions from which a submission's code comes to a lock, as they were found when it was
/// compiled: by their symbols, each with the place and the name of the nearest lock, as in
/// `src/lib.rs:3: std::sync::Mutex`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Locks {
    /// Locks of other libraries than the runtime. Under the kind of a contract, such as `bank`,
    /// stands one that its solution uses, followed by the remedy.
    pub foreign: BTreeMap<String, String>,
    /// Locks that the submission makes itself, of atomics.
    pub atomic: BTreeMap<String, String>,
}
