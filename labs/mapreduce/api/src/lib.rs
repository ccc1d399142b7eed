//! Defines the contract of the MapReduce lab (CS350 HW3). Section numbers (§) refer to the
//! MapReduce paper.
//!
//! A *job* runs the map function of an [`Application`] on each input file, and then runs the reduce
//! function on each emitted key. One *coordinator* process assigns the tasks. *Worker* processes
//! request tasks, run them, and write their output to files in a shared folder. The processes
//! communicate by RPC over a Unix-domain socket.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`application`] | the trait for the map and reduce functions of a job |
//! | [`apps`] | the applications that the course provides |
//! | [`job`] | the interfaces of the coordinator and the worker |
//! | [`process`] | runs a coordinator or a worker for a test (not needed by solutions) |

pub mod application;
pub mod apps;
pub mod job;
pub mod process;

pub use application::{Application, Listed, Values, bucket};
pub use job::{Coordinator, Job, Worker, Workplace, output_file};

/// The error type of the MapReduce lab. The message is one line that identifies the cause, such as
/// a file.
pub type Error = Box<dyn std::error::Error + Send + Sync>;
