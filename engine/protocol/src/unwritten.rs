//! Defines how a subprocess of a run reports that it has reached unimplemented code, such as a
//! `todo!()`.

use serde::{Deserialize, Serialize};

/// The message that a subprocess prints as a line of JSON when it reaches unimplemented code. The
/// subprocess then exits with [`EXIT_NOT_IMPLEMENTED`](crate::EXIT_NOT_IMPLEMENTED).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unwritten {
    /// A description of the unimplemented code, such as `` `todo!()` was reached: run a task ``.
    pub message: String,
    /// The source location of the unimplemented code, such as `src/worker.rs:17:5`.
    pub location: Option<String>,
}
