//! The labs that every judge has. A course's own come after them.

use labkit::Lab;

/// The labs, in the order in which their suites are run.
pub const BUILT_IN: [Lab; 6] = [
    Lab::of(&[labkit::network::SUITE]),
    raft_suite::LAB,
    kv_suite::LAB,
    weather_suite::LAB,
    bank_suite::LAB,
    mapreduce_suite::LAB,
];
