//! Messages between a worker's process and the judge, when the worker's application is a probe.
//!
//! They travel as [frames](protocol::node::frame). A process may have several calls under way, told
//! apart by their numbers.

use serde::{Deserialize, Serialize};

/// A call of one of the application's functions.
#[derive(Debug, Serialize, Deserialize)]
pub struct Call {
    /// Number of the call, another one for each call of the process.
    pub number: u64,
    /// Function that is called.
    pub function: Function,
}

/// A function of the application, with its arguments.
#[derive(Debug, Serialize, Deserialize)]
pub enum Function {
    /// Maps an input file.
    Map {
        /// Name of the file.
        file: String,
        /// Text of the file.
        contents: String,
    },
    /// Reduces the values of a key.
    Reduce {
        /// The key.
        key: String,
        /// All values that were emitted for it.
        values: Vec<String>,
    },
}

/// One part of the answer to a call.
#[derive(Debug, Serialize, Deserialize)]
pub struct Answer {
    /// Number of the call.
    pub number: u64,
    /// The part.
    pub part: Part,
}

/// A part of the answer to a call.
#[derive(Debug, Serialize, Deserialize)]
pub enum Part {
    /// Pairs that a map emits; more may follow.
    Emitted(Vec<(String, String)>),
    /// The call is over. This is what a reduce gives; a map gives nothing more.
    Returned(String),
    /// The call is over, with this error.
    Refused(String),
}
