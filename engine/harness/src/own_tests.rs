//! The scenarios that a package keeps in its `grader.toml`, as tests for `cargo test`.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use labkit::{Suite, Test};

use crate::Harness;

/// The scenarios by the full ids of their tests, as `grader` has read them.
pub(crate) static SCENARIOS: LazyLock<BTreeMap<String, String>> = LazyLock::new(|| {
    let json = std::env::var(protocol::SCENARIOS_MARKER).unwrap_or_default();
    serde_json::from_str(&json).unwrap_or_default()
});

/// A test for each scenario. One that no lab can play is there too, and its run says why.
pub(crate) fn tests(harness: Harness) -> impl Iterator<Item = (&'static Suite, &'static Test)> {
    SCENARIOS.iter().filter_map(move |(full_id, scenario)| {
        let (suite, test) = full_id.split_once('/')?;
        let explorer = harness.explorer(full_id, &scenario.parse().ok()?);
        let needs = Some(explorer.map_or("", |explorer| explorer.needs));
        let suite = Box::new(Suite { id: suite, needs, ..Suite::DEFAULT });
        let test = Box::new(Test { id: test, ..Test::DEFAULT });
        Some((&*Box::leak(suite), &*Box::leak(test)))
    })
}
