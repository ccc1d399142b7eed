//! Turns the scenarios in a package's `grader.toml` into tests for `cargo test`.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use labkit::{Suite, Test};

use crate::Harness;

/// The package's scenarios, keyed by full test ID. `grader` reads them and passes them in an
/// environment variable.
pub(crate) static SCENARIOS: LazyLock<BTreeMap<String, String>> = LazyLock::new(|| {
    let json = std::env::var(protocol::SCENARIOS_MARKER).unwrap_or_default();
    serde_json::from_str(&json).unwrap_or_default()
});

/// Returns one test for each of the package's scenarios that can be parsed. A scenario gets a test
/// even if no lab can run it, so that the test reports the reason.
pub(crate) fn tests(harness: Harness) -> impl Iterator<Item = (&'static Suite, &'static Test)> {
    SCENARIOS.iter().filter_map(move |(full_id, scenario)| {
        let (suite, test) = full_id.split_once('/')?;
        let explorer = harness.find_explorer(full_id, &scenario.parse().ok()?);
        let needs = Some(explorer.map_or("", |explorer| explorer.needs));
        let suite = Box::new(Suite { id: suite, needs, ..Suite::DEFAULT });
        let test = Box::new(Test { id: test, ..Test::DEFAULT });
        Some((&*Box::leak(suite), &*Box::leak(test)))
    })
}
