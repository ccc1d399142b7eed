//! The labs that every judge has. A course's own come after them.

use labkit::Lab;

/// The labs, in the order in which their suites are run.
pub const BUILT_IN: [Lab; 5] = [
    Lab::of(&[labkit::network::SUITE]),
    raft_suite::LAB,
    weather_suite::LAB,
    bank_suite::LAB,
    mapreduce_suite::LAB,
];
