//! A test that plays scenarios which are drawn from the run's seed.

use labrpc::Network;
use labrt::{Clock, world};
use rand::RngExt;
use scenario::Scenario;
pub use scenario::{DRAWN_TEST, OptionalFault, Options};

use crate::{Context, Explorer, Result, Test, knobs};

/// The fields that all such tests share. It has no points, so that a suite's total stays.
pub const TEST: Test = Test {
    id: DRAWN_TEST,
    description: "Scenarios that `grader explore` would draw: random faults, and then progress",
    points: 0,
    time_limit_s: 1500.0,
    ..Test::DEFAULT
};

/// Draws `count` scenarios with `options`, and lets `explorer` play each to a fresh cluster. On
/// the real clock, and with servers in other languages, a run has time for only one. If `options`
/// allows snapshots, all scenarios have them.
pub fn play(ctx: &Context, explorer: Explorer, options: Options, count: u32) -> Result {
    let count = if world::clock() == Clock::Real || ctx.has_slow_starts { 1 } else { count };
    let mut rng = labrt::rand::rng();
    // The scenarios share the columns of the log, so all have the same size.
    let servers = vec![options.servers[rng.random_range(0..options.servers.len())]];
    let options = Options { servers, contract: Some(explorer.needs.to_owned()), ..options };
    let drawn = std::iter::repeat_with(|| Scenario::draw(rng.random(), &options));
    let drawn = drawn.filter(|scenario| (scenario.snapshots > 0) == options.snapshots);
    for (number, scenario) in (1..=count).zip(drawn) {
        let ctx = ctx.begin_scenario(Network::with_knobs(knobs(&scenario.network)));
        scenario.to_history().into_iter().for_each(|line| ctx.record_event(line));
        ctx.round(number, count);
        ctx.at("Start a fresh cluster");
        (explorer.play)(&ctx, &scenario)?;
    }
    ctx.forget_scenario();
    Ok(())
}
