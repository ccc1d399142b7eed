//! What the suites say of each Raft.
//!
//! | module | what |
//! | --- | --- |
//! | `run` | runs a test in a world of its own |
//! | `corpus` | each bug is caught by the tests that are meant for it |
//! | `dialects` | a student's own messages neither hide a bug nor make one |
//! | `driver` | how the driver's own checks, and the course's demands, name what is wrong |

#![allow(clippy::disallowed_methods, reason = "what is known of the bugs stands in files")]

mod corpus;
mod dialects;
mod driver;
mod run;
