//! Implements a test that runs random scenarios, which are generated from the run's seed.

use labrpc::Network;
use labrt::{Clock, world};
use rand::RngExt;
use scenario::Scenario;
pub use scenario::{DRAWN_TEST, OptionalFault, Options};

use crate::{Context, Explorer, Result, Test, knobs};

/// The common fields of all tests that run random scenarios. Such a test is worth 0 points, so
/// adding it does not change the total points of a suite.
pub const TEST: Test = Test {
    id: DRAWN_TEST,
    description: "The cluster survives random faults and then makes progress, in scenarios like \
                  those of `grader explore`",
    points: 0,
    time_limit_s: 1500.0,
    ..Test::DEFAULT
};

/// Generates `count` random scenarios from `options`, and runs each with `explorer` on a fresh
/// cluster.
///
/// Runs only one scenario on the real clock or with servers in other languages, because there is no
/// time for more. If `options` allows snapshots, all scenarios use snapshots.
pub fn play(ctx: &Context, explorer: Explorer, options: Options, count: u32) -> Result {
    let count =
        if world::clock() == Clock::Real || ctx.settings.has_slow_starts { 1 } else { count };
    let mut rng = labrt::rand::rng();
    // Use the same cluster size for all scenarios, because they are printed in the same log output,
    // which has one column for each server.
    let servers = vec![options.servers[rng.random_range(0..options.servers.len())]];
    let options = Options { servers, contract: Some(explorer.needs.to_owned()), ..options };
    let scenarios = std::iter::repeat_with(|| Scenario::draw(rng.random(), &options));
    let scenarios = scenarios.filter(|scenario| (scenario.snapshots > 0) == options.snapshots);
    for (number, scenario) in (1..=count).zip(scenarios) {
        let ctx = ctx.begin_scenario(Network::with_knobs(knobs(&scenario.network)));
        scenario.to_history().into_iter().for_each(|line| ctx.record_event(line));
        ctx.round(number, count);
        ctx.at("Start a new cluster");
        (explorer.play)(&ctx, &scenario)?;
    }
    ctx.clear_scenario_data();
    Ok(())
}
