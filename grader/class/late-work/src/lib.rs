//! Parses deadlines and submission times, and computes the late penalty.
//!
//! `grader class` uses this crate, and so does `grader run` when it runs as an autograder. The
//! crate is internal to the `grader` command, and is not a public API.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`time`] | parses dates and times in many formats |
//! | [`autograder`] | reads the times that Gradescope passes to an autograder |
//! | [`lateness`] | computes late days and the late penalty |

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "this code never runs in a simulation"
)]
#![allow(clippy::missing_errors_doc, reason = "`Error` says when each of its kinds occurs")]

pub mod autograder;
pub mod lateness;
pub mod time;

use handin::{Error, Result};
