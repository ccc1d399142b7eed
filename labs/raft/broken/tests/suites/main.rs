//! Tests the verdicts that the Raft suites give to correct and to deliberately broken Raft
//! implementations.
//!
//! | module | purpose |
//! | --- | --- |
//! | `run` | runs one test in a separate simulation |
//! | `corpus` | checks that each known bug is caught by the tests that target it |
//! | `dialects` | checks that custom message formats neither hide a bug nor cause a false report |
//! | `driver` | checks how the test driver and the course's rules describe a failure |
//! | `explanations` | checks that failure reports cite only events that are in the trace |

#![allow(clippy::disallowed_methods, reason = "what is known of the bugs stands in files")]

mod corpus;
mod dialects;
mod driver;
mod explanations;
mod run;
