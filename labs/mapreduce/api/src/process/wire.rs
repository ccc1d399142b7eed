//! Defines the messages between a worker's process and the judge, for tests in which the judge runs
//! the map and reduce functions.
//!
//! The messages are sent as [frames](protocol::node::frame). A process may have several calls in
//! progress, and identifies each call by its number.

use serde::{Deserialize, Serialize};

/// A request from a worker to the judge to run the application's map or reduce function.
#[derive(Debug, Serialize, Deserialize)]
pub struct Call {
    /// The call's ID, which is unique within the worker process.
    pub number: u64,
    /// The function to call, with its arguments.
    pub function: Function,
}

/// The application's map or reduce function, together with the arguments of one call.
#[derive(Debug, Serialize, Deserialize)]
pub enum Function {
    /// A call of the map function on one input file.
    Map {
        /// Name of the input file.
        file: String,
        /// Contents of the input file.
        contents: String,
    },
    /// A call of the reduce function on the values of one key.
    Reduce {
        /// The key to reduce.
        key: String,
        /// All values that were emitted for the key.
        values: Vec<String>,
    },
}

/// A message with one part of the judge's answer to a map or reduce call.
#[derive(Debug, Serialize, Deserialize)]
pub struct Answer {
    /// The ID of the call that this message answers.
    pub number: u64,
    /// The content of this message: emitted pairs, the final result, or an error.
    pub part: Part,
}

/// One part of the judge's answer to a map or reduce call.
#[derive(Debug, Serialize, Deserialize)]
pub enum Part {
    /// Key/value pairs that the map function emitted. More parts may follow.
    Emitted(Vec<(String, String)>),
    /// The call has finished successfully. The string is the result of a reduce call, and is not
    /// used for a map call.
    Returned(String),
    /// The call has failed with this error message.
    Refused(String),
}
