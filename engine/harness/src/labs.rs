//! The labs that every judge has. A course's own come after them.

use labkit::{Explorer, Lab, Scenario};

/// The lab, or one without suites if its feature is off.
macro_rules! lab {
    ($feature:literal, $lab:path) => {{
        #[cfg(feature = $feature)]
        let lab = $lab;
        #[cfg(not(feature = $feature))]
        let lab = Lab::of(&[]);
        lab
    }};
}

/// The labs, in the order in which their suites are run.
pub const BUILT_IN: [Lab; 6] = [
    Lab::of(&[labkit::network::SUITE]),
    lab!("raft", raft_suite::LAB),
    lab!("kv", kv_suite::LAB),
    lab!("weather", weather_suite::LAB),
    lab!("bank", bank_suite::LAB),
    lab!("mapreduce", mapreduce_suite::LAB),
];

/// Whether `explorer` may play a scenario that names no contract. Of ours, the service plays those
/// with clients, and Raft the others.
pub(crate) fn fits(explorer: &Explorer, scenario: &Scenario) -> bool {
    let [_, raft, kv, ..] = BUILT_IN;
    let other = if scenario.clients > 0 { raft } else { kv };
    other.explorer.is_none_or(|other| other.needs != explorer.needs)
}
