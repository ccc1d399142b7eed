//! How fast a suite runs, and how much of that its checkers take.
//!
//! The checkers' part is smaller than the change in a shared machine's speed from one second to
//! the next. So each test runs four times in a row with one seed: without, with, with and without
//! them. A steady change cancels in that order, and the median over the seeds drops sudden ones.

use std::convert::identity;
use std::io;
use std::path::Path;

use labkit::{Context, Suite, Test};
use labrt::world::Config;
use node::program::NODE;

use super::median;
use crate::nodes::Nodes;
use crate::work::Work;
use crate::{Harness, full_id, once, outcome};

/// The figures of a suite, with its servers in processes.
pub(super) struct Figures {
    /// Virtual seconds over wall seconds.
    pub(super) speedup: f64,
    /// Per cent by which the checkers add to its processor time.
    pub(super) checkers_percent: f64,
    /// The same calculation for two pairs of runs that do the same work, so ideally 0.
    pub(super) noise_percent: f64,
}

/// The times of one run, in seconds.
#[derive(Clone, Copy)]
struct Times {
    virtual_s: f64,
    wall_s: f64,
    cpu_s: f64,
}

/// Four runs of one test with one seed. The inner two have checkers.
type Round = [Times; 4];

/// Measures the suite `id`, whose servers are processes of `program`.
pub(super) fn measure(
    harness: Harness,
    program: &Path,
    id: &str,
    seeds: impl Iterator<Item = u64> + Clone,
) -> io::Result<Figures> {
    let rounds = |test| -> io::Result<Vec<Round>> {
        let round = |seed| {
            let with = || run(harness, program, test, seed, identity);
            let without = || run(harness, program, test, seed, Context::without_checkers);
            Ok([without()?, with()?, with()?, without()?])
        };
        seeds.clone().map(round).collect()
    };
    let tests = harness.tests().filter(|(suite, _)| suite.id == id);
    let tests: Vec<Vec<Round>> = tests.map(rounds).collect::<io::Result<_>>()?;
    if tests.is_empty() {
        return Err(io::Error::other(format!("there is no suite `{id}`")));
    }
    let sum = |of: fn(&Times) -> f64| -> f64 {
        tests.iter().flatten().flat_map(|round| &round[1..3]).map(of).sum()
    };
    Ok(Figures {
        speedup: sum(|it| it.virtual_s) / sum(|it| it.wall_s),
        checkers_percent: percent(&tests, [1, 2], [0, 3]),
        noise_percent: percent(&tests, [0, 2], [1, 3]).abs(),
    })
}

/// By how many per cent the runs `these` of a round take longer than `those`. Each test counts by
/// its processor time.
fn percent(tests: &[Vec<Round>], these: [usize; 2], those: [usize; 2]) -> f64 {
    let cpu_s = |round: &Round, [a, b]: [usize; 2]| round[a].cpu_s + round[b].cpu_s;
    let (mut weighted, mut weights) = (0.0, 0.0);
    for rounds in tests {
        let ratio = median(rounds.iter().map(|it| cpu_s(it, these) / cpu_s(it, those)).collect());
        let weight = median(rounds.iter().map(|it| cpu_s(it, those)).collect());
        weighted += ratio * weight;
        weights += weight;
    }
    (weighted / weights - 1.0) * 100.0
}

/// Runs a test in a world of its own, and in a context changed by `adapt`.
fn run(
    harness: Harness,
    program: &Path,
    (suite, test): (&'static Suite, &'static Test),
    seed: u64,
    adapt: fn(Context) -> Context,
) -> io::Result<Times> {
    let before = once::cpu_s();
    let nodes = suite.has_nodes().then(|| Nodes::measured(program, NODE, seed)).transpose()?;
    let submission = once::submission(harness, nodes.clone());
    let (outcome, _) =
        once::in_world(Config::sim(seed), submission, Work::Test(suite, test), adapt);
    if let Some(nodes) = nodes {
        nodes.stop();
    }
    if let Some(failure) = outcome::failure(outcome.end) {
        let test = full_id(suite, test);
        return Err(io::Error::other(format!("{test}, seed {seed}: {failure}")));
    }
    let [virtual_s, wall_s] = [outcome.stats.time, outcome.stats.wall].map(|it| it.as_secs_f64());
    Ok(Times { virtual_s, wall_s, cpu_s: once::cpu_s() - before })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn neither_a_drift_nor_a_stall_changes_the_cost_of_checkers() {
        let round =
            |cpu_s: [f64; 4]| cpu_s.map(|cpu_s| Times { virtual_s: 1.0, wall_s: 1.0, cpu_s });
        let steady = round([1.0, 1.1, 1.1, 1.0]);
        let slowing = round([1.0, 1.1 * 1.2, 1.1 * 1.4, 1.6]);
        let stalled = round([9.0, 1.1, 1.1, 1.0]);
        let tests = [vec![slowing, stalled, slowing], vec![stalled, steady, steady]];
        assert!((percent(&tests, [1, 2], [0, 3]) - 10.0).abs() < 1e-9);
    }
}
