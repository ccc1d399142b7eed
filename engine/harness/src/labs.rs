//! The labs that every judge has. A course's own come after them.

use labkit::{Explorer, Lab, Scenario};

/// The labs, in the order in which their suites are run.
pub const BUILT_IN: [Lab; 6] = [
    Lab::of(&[labkit::network::SUITE]),
    raft_suite::LAB,
    kv_suite::LAB,
    weather_suite::LAB,
    bank_suite::LAB,
    mapreduce_suite::LAB,
];

/// Whether `explorer` may play a scenario that names no contract. Of ours, the service plays those
/// with clients, and Raft the others.
pub(crate) fn fits(explorer: &Explorer, scenario: &Scenario) -> bool {
    let other = if scenario.clients > 0 { raft_suite::LAB } else { kv_suite::LAB };
    other.explorer.is_none_or(|other| other.needs != explorer.needs)
}
