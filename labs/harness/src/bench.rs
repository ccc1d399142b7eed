//! Benchmarks the runtime in this process, with the same settings as a normal run.
//!
//! The scheduling policy is random, trace hashing is on, and no trace file is written. The logger
//! formats every event but prints nothing.
//!
//! Wall-clock time is measured outside the `labrt` worlds, because even the standard library's
//! clock is virtual inside a simulation.

pub(crate) mod nodes;
pub(crate) mod round_trip;
mod suites;

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::process::ExitCode;

use labrpc::{Network, Server, Service};
use labrt::thread;
use labrt::world::{self, Config, End, Stats};
use node::log;
use node::private::PrivateOutput;

use crate::{Harness, execute};

/// The value of `protocol::ROLE_MARKER` that starts this binary as the parent process of the
/// benchmark's nodes. These nodes do not depend on the submission.
pub(crate) const ROLE: &str = "bench";

/// The flags of `bench`.
#[derive(clap::Args, Debug)]
pub(crate) struct Args {
    /// Measure the speed-up of this suite; may be given several times.
    #[arg(long, value_name = "SUITE")]
    suite: Vec<String>,
    /// The program with the submission, if that is another one.
    #[arg(long, value_name = "FILE")]
    node: Option<PathBuf>,
    /// Repetitions, of which the median counts.
    #[arg(long, value_name = "N", default_value_t = 5)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..))]
    repeat: u32,
    /// Seed of the first repetition.
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
}

/// Runs the benchmarks and prints the results as one line of JSON.
pub(crate) fn main(harness: Harness, args: &Args) -> io::Result<ExitCode> {
    let output = PrivateOutput::take()?;
    execute::install_logger(0);
    let seeds = (0..args.repeat).map(|i| args.seed.wrapping_add(i.into()));
    let median = |measure: &dyn Fn(u64) -> io::Result<f64>| {
        seeds.clone().map(measure).collect::<io::Result<_>>().map(median)
    };
    let program = args.node.clone().map_or_else(std::env::current_exe, Ok)?;
    // Measure on the real clock first, because the simulations leave their threads behind.
    let mut results = BTreeMap::from([
        // Nanoseconds per sequential RPC on a reliable network, on the real clock and on the
        // simulated clock.
        ("rpc_real_ns".to_owned(), median(&|seed| rpc_ns(Config::real(seed), 20_000))?),
        ("rpc_sim_ns".to_owned(), median(&|seed| rpc_ns(Config::sim(seed), 100_000))?),
        // Nanoseconds per context switch between `labrt` threads in a simulation.
        ("switch_sim_ns".to_owned(), median(&context_switch_ns)?),
        // Nanoseconds for a message to another process and back.
        ("round_trip_ns".to_owned(), median(&|_| round_trip::measure_ns())?),
        // Nanoseconds per sequential RPC between two servers in separate processes.
        ("rpc_node_ns".to_owned(), median(&nodes::rpc_ns)?),
        // Microseconds from the start of a node process to its exit.
        ("node_life_us".to_owned(), median(&nodes::lifetime_us)?),
    ]);
    for suite in &args.suite {
        let speedup = median(&|seed| suites::speedup(harness, &program, suite, seed))?;
        results.insert(format!("speedup_{suite}"), speedup);
        match suites::checkers_cost(harness, suite, seeds.clone()) {
            Ok((percent, noise)) => {
                results.insert(format!("checkers_percent_{suite}"), percent);
                results.insert(format!("checkers_noise_{suite}"), noise);
            }
            Err(error) => eprintln!(
                "note: cannot measure the overhead of the checkers in a single-process run: {error}"
            ),
        }
    }
    output.write((serde_json::to_string(&results)? + "\n").as_bytes())?;
    Ok(ExitCode::SUCCESS)
}

fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

/// Number of threads in the context switch benchmark. With this many threads, almost every yield
/// switches to a different thread, even if the next thread is chosen at random.
const SWITCHING_THREADS: u32 = 64;
const YIELDS_PER_THREAD: u32 = 10_000;

fn context_switch_ns(seed: u64) -> io::Result<f64> {
    let stats = measure_world(Config::sim(seed), || {
        let yielding = || (0..YIELDS_PER_THREAD).for_each(|_| thread::yield_now());
        let threads: Vec<_> = (0..SWITCHING_THREADS).map(|_| thread::spawn(yielding)).collect();
        threads.into_iter().try_for_each(thread::JoinHandle::join)
    })?;
    Ok(wall_ns(&stats) / f64::from(SWITCHING_THREADS * YIELDS_PER_THREAD))
}

fn rpc_ns(config: Config, calls: u32) -> io::Result<f64> {
    let stats = measure_world(config, move || {
        let network = Network::new();
        let sum = Service::new("Sum").method("Add", |(a, b): (u64, u64)| a + b);
        network.add_server("server", Server::new().service(sum));
        let end = network.make_end("end");
        network.connect("end", "server");
        network.enable("end", true);
        (0..u64::from(calls)).try_for_each(|i| {
            let answer = end.call::<_, u64>("Sum.Add", &(i, 1_u64));
            if answer == Ok(i + 1) {
                Ok(())
            } else {
                Err(format!(
                    "the benchmark's RPC to compute {i} + 1 returned the wrong result {answer:?}"
                ))
            }
        })
    })?;
    Ok(wall_ns(&stats) / f64::from(calls))
}

/// Runs `main` in a `labrt` world and returns the world's statistics. Returns an error unless
/// `main` returns `Ok`.
fn measure_world<E: std::fmt::Debug + Send + 'static>(
    config: Config,
    main: impl FnOnce() -> Result<(), E> + Send + 'static,
) -> io::Result<Stats> {
    let outcome = world::run(config, || {
        log::prepare();
        main()
    });
    match outcome.end {
        End::Returned(Ok(())) => Ok(outcome.stats),
        end => Err(io::Error::other(format!("a benchmark run failed: {end:?}"))),
    }
}

fn wall_ns(stats: &Stats) -> f64 {
    stats.wall.as_secs_f64() * 1e9
}
