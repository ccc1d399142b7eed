//! How fast a suite runs, and how much its checkers add to that.
//!
//! A look into a server takes its lock, so a run without checkers is another run, which may do
//! twice the work or half of it. So the times are compared for equal numbers of steps, and in one
//! process, where steps cost about the same.
//!
//! A shared machine changes its speed from one second to the next. So each test runs four times in
//! a row with one seed: without, with, with and without checkers. A steady change cancels in that
//! order, and the median over the seeds drops sudden ones.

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
use crate::{Harness, full_id, once, outcome};

/// Returns virtual seconds over wall seconds of the suite `id`, whose servers are processes of
/// `program`.
pub(super) fn speedup(harness: Harness, program: &Path, id: &str, seed: u64) -> io::Result<f64> {
    let (mut virtual_s, mut wall_s) = (0.0, 0.0);
    for test in harness.tests().filter(|(suite, _)| suite.id == id) {
        let nodes = test.0.has_nodes().then(|| Nodes::measured(program, NODE, seed)).transpose()?;
        let stats = run(harness, nodes.clone(), test, seed, identity);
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

/// The processor seconds of four runs of one test with one seed, scaled to the same number of
/// steps. The inner two have checkers.
type Round = [f64; 4];

/// Returns by how many per cent the checkers add to the processor time of the suite `id`, and the
/// noise: the same figure for two pairs of runs that do the same work.
///
/// # Errors
/// When the submission is not in this program, or fails a test.
pub(super) fn checkers_cost(
    harness: Harness,
    id: &str,
    seeds: impl Iterator<Item = u64> + Clone,
) -> io::Result<(f64, f64)> {
    let round = |test, seed| {
        let timed = |adapt| {
            let before = once::cpu_s();
            let steps = run(harness, None, test, seed, adapt)?.steps;
            io::Result::Ok((steps, once::cpu_s() - before))
        };
        let without = Context::without_checkers;
        let runs = [timed(without)?, timed(identity)?, timed(identity)?, timed(without)?];
        let (usual, _) = runs[1];
        Ok(runs.map(|(steps, cpu_s)| cpu_s * usual as f64 / steps as f64))
    };
    let rounds = |test| seeds.clone().map(|seed| round(test, seed)).collect();
    let tests = harness.tests().filter(|(suite, _)| suite.id == id);
    let tests: Vec<Vec<Round>> = tests.map(rounds).collect::<io::Result<_>>()?;
    Ok((percent(&tests, [1, 2], [0, 3]), percent(&tests, [0, 2], [1, 3]).abs()))
}

/// By how many per cent the runs `these` of a round take longer than `those`. Each test counts by
/// its processor time.
fn percent(tests: &[Vec<Round>], these: [usize; 2], those: [usize; 2]) -> f64 {
    let cpu_s = |round: &Round, [a, b]: [usize; 2]| round[a] + round[b];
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
    nodes: Option<Arc<Nodes>>,
    (suite, test): (&'static Suite, &'static Test),
    seed: u64,
    adapt: fn(Context) -> Context,
) -> io::Result<Stats> {
    let (submission, work) = (once::submission(harness, nodes), Work::Test(suite, test));
    let (outcome, _) = once::in_world(Config::sim(seed), submission, work, adapt);
    if let Some(failure) = outcome::failure(outcome.end) {
        let test = full_id(suite, test);
        return Err(io::Error::other(format!("{test}, seed {seed}: {failure}")));
    }
    Ok(outcome.stats)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn neither_a_drift_nor_a_stall_changes_the_cost_of_checkers() {
        let steady = [1.0, 1.1, 1.1, 1.0];
        let slowing = [1.0, 1.1 * 1.2, 1.1 * 1.4, 1.6];
        let stalled = [9.0, 1.1, 1.1, 1.0];
        let tests = [vec![slowing, stalled, slowing], vec![stalled, steady, steady]];
        assert!((percent(&tests, [1, 2], [0, 3]) - 10.0).abs() < 1e-9);
    }
}
