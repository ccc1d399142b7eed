//! Defines the suite `labrpc`, which tests the toolkit's simulated network like a lab.
//!
//! The suite contains the network tests of the original courses, plus tests for behaviour that
//! clusters rely on. The tests do not use a submission, so a failure means a bug in the toolkit.
//!
//! | module | contents |
//! | --- | --- |
//! | `calls` | calls on a network without faults |
//! | `faults` | message loss, delays and reordering |
//! | `outages` | disabled client ends and removed servers |
//! | `probe` | the server that the tests call, and shared test helpers |

mod calls;
mod faults;
mod outages;
mod probe;

use crate::Suite;
use crate::suite::test;

/// The `labrpc` suite, which tests the simulated network.
pub const SUITE: Suite = Suite {
    id: "labrpc",
    title: "The simulated network",
    course: "COMP385 / CS350",
    budget_s: 60.0,
    together: None,
    knobs: labrpc::Knobs::comp385(),
    tests: &[
        calls::BASIC,
        calls::TYPES,
        outages::DISCONNECT,
        calls::COUNTS,
        calls::BYTES,
        calls::CONCURRENT_MANY,
        faults::UNRELIABLE,
        faults::CONCURRENT_ONE,
        outages::REGRESSION_1,
        outages::KILLED,
        outages::DISCONNECT_WAITING,
        outages::RESTART,
        faults::LONG_DELAYS,
        faults::LONG_REORDERING,
        calls::SERIAL,
    ],
    ..Suite::DEFAULT
};

#[cfg(test)]
mod tests;
