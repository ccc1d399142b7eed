//! Lists the labs that are built into every judge (the program that runs the tests). A course's
//! labs are added after them.

use labkit::{Explorer, Lab, Scenario};

/// Expands to `$lab`, or to a lab without suites if the cargo feature `$feature` is disabled.
macro_rules! lab {
    ($feature:literal, $lab:path) => {{
        #[cfg(feature = $feature)]
        let lab = $lab;
        #[cfg(not(feature = $feature))]
        let lab = Lab::of(&[]);
        lab
    }};
}

/// The built-in labs, in the order in which their suites are run.
pub const BUILT_IN: [Lab; 6] = [
    Lab::of(&[labkit::network::SUITE]),
    lab!("raft", raft_suite::LAB),
    lab!("kv", kv_suite::LAB),
    lab!("weather", weather_suite::LAB),
    lab!("bank", bank_suite::LAB),
    lab!("mapreduce", mapreduce_suite::LAB),
];

/// Returns whether `explorer` may run `scenario`, if the scenario does not specify which lab it is
/// for.
///
/// Among the built-in labs, the key/value lab runs the scenarios with clients, and the Raft lab
/// runs the scenarios without clients.
pub(crate) fn can_play(explorer: &Explorer, scenario: &Scenario) -> bool {
    let [_, raft, kv, ..] = BUILT_IN;
    let excluded_lab = if scenario.clients > 0 { raft } else { kv };
    excluded_lab.explorer.is_none_or(|excluded| excluded.needs != explorer.needs)
}
