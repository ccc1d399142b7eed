//! Measures how fast a suite runs, and how much time its checkers add.
//!
//! A checker takes a server's lock to inspect the server. The threads of a run without checkers are
//! therefore scheduled differently, and the run may do twice or half as much work. For this reason,
//! the times are scaled to the same number of steps. All runs use a single process, so that the
//! steps have about the same cost.
//!
//! The speed of a shared machine changes from one second to the next. Each test therefore runs four
//! times in a row with the same seed: without, with, with and without checkers. This order cancels
//! a steady drift, and the median over the seeds removes sudden changes.

use std::convert::identity;
use std::io;
use std::path::Path;
use std::sync::Arc;

use labkit::{Context, Suite, Test};
use labrt::world::{Config, Stats};
use node::program::NODE;

use super::median;
use crate::nodes::Nodes;
use crate::work::Work;
use crate::{Harness, execute, full_id, outcome};

/// Returns the ratio of simulated time to wall-clock time for the suite `id`. The servers run as
/// processes of `program`.
pub(super) fn speedup(harness: Harness, program: &Path, id: &str, seed: u64) -> io::Result<f64> {
    let (mut virtual_s, mut wall_s) = (0.0, 0.0);
    for test in harness.tests().filter(|(suite, _)| suite.id == id) {
        let nodes =
            test.0.has_nodes().then(|| Nodes::for_benchmark(program, NODE, seed)).transpose()?;
        let stats = run_test(harness, nodes.clone(), test, seed, identity);
        if let Some(nodes) = nodes {
            nodes.stop();
        }
        let stats = stats?;
        virtual_s += stats.time.as_secs_f64();
        wall_s += stats.wall.as_secs_f64();
    }
    if wall_s == 0.0 {
        return Err(io::Error::other(format!("there is no suite `{id}`")));
    }
    Ok(virtual_s / wall_s)
}

/// The CPU times in seconds of four runs of one test with the same seed, scaled to the same number
/// of steps. The second and third runs have checkers.
type RoundTimes = [f64; 4];

/// Returns the percentage of CPU time that the checkers add to the suite `id`, and the measurement
/// noise. The noise is the percentage difference between two pairs of runs that do the same work.
///
/// # Errors
/// Returns an error if the submission is not linked into this program, or if it fails a test.
pub(super) fn checkers_cost(
    harness: Harness,
    id: &str,
    seeds: impl Iterator<Item = u64> + Clone,
) -> io::Result<(f64, f64)> {
    let round = |test, seed| {
        let timed = |adapt| {
            let before = execute::cpu_s();
            let steps = run_test(harness, None, test, seed, adapt)?.steps;
            io::Result::Ok((steps, execute::cpu_s() - before))
        };
        let without = Context::without_checkers;
        let runs = [timed(without)?, timed(identity)?, timed(identity)?, timed(without)?];
        let (reference_steps, _) = runs[1];
        Ok(runs.map(|(steps, cpu_s)| cpu_s * reference_steps as f64 / steps as f64))
    };
    let rounds = |test| seeds.clone().map(|seed| round(test, seed)).collect();
    let tests = harness.tests().filter(|(suite, _)| suite.id == id);
    let tests: Vec<Vec<RoundTimes>> = tests.map(rounds).collect::<io::Result<_>>()?;
    Ok((overhead_percent(&tests, [1, 2], [0, 3]), overhead_percent(&tests, [0, 2], [1, 3]).abs()))
}

/// Returns by what percentage the `measured` runs take longer than the `baseline` runs. Both
/// arguments contain indices into a `RoundTimes`. Each test is weighted by its CPU time.
fn overhead_percent(tests: &[Vec<RoundTimes>], measured: [usize; 2], baseline: [usize; 2]) -> f64 {
    let cpu_s = |round: &RoundTimes, [a, b]: [usize; 2]| round[a] + round[b];
    let (mut weighted, mut weights) = (0.0, 0.0);
    for rounds in tests {
        let ratio = median(
            rounds.iter().map(|round| cpu_s(round, measured) / cpu_s(round, baseline)).collect(),
        );
        let weight = median(rounds.iter().map(|round| cpu_s(round, baseline)).collect());
        weighted += ratio * weight;
        weights += weight;
    }
    (weighted / weights - 1.0) * 100.0
}

/// Runs a test in a new simulation and returns its statistics. `adapt` can modify the test's
/// context first.
fn run_test(
    harness: Harness,
    nodes: Option<Arc<Nodes>>,
    (suite, test): (&'static Suite, &'static Test),
    seed: u64,
    adapt: fn(Context) -> Context,
) -> io::Result<Stats> {
    let (submission, work) = (execute::submission_factory(harness, nodes), Work::Test(suite, test));
    let (outcome, _) = execute::run_in_world(Config::sim(seed), submission, work, adapt);
    if let Some(failure) = outcome::failure_from_end(outcome.end) {
        let test = full_id(suite, test);
        return Err(io::Error::other(format!("{test}, seed {seed}: {failure}")));
    }
    Ok(outcome.stats)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn overhead_estimate_ignores_machine_slowdowns_and_stalls() {
        let steady = [1.0, 1.1, 1.1, 1.0];
        let slowing = [1.0, 1.1 * 1.2, 1.1 * 1.4, 1.6];
        let stalled = [9.0, 1.1, 1.1, 1.0];
        let tests = [vec![slowing, stalled, slowing], vec![stalled, steady, steady]];
        assert!((overhead_percent(&tests, [1, 2], [0, 3]) - 10.0).abs() < 1e-9);
    }
}
