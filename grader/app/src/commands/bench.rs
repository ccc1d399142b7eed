//! Implements `grader bench`, which measures the performance of the toolkit.
//!
//! The harness measures the runtime inside its own process, and the command `mapreduce` measures
//! MapReduce. This module measures how fast submissions are built and graded, and how many test
//! runs the machine completes per second. It uses the same worker pool as real grading.

mod go;
mod submissions;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;

use protocol::{Isolation, harmless};
use reports::model::Totals;
use reports::units::plural;
use reports::{Shard, Writer};
use runner::Workers;
use runner::shares::Shares;
use scenario::{Millis, Options};

use crate::build::{self, Harness, Needs};
use crate::cli::{BenchArgs, WorldArgs};
use crate::exit::{self, Result, SETUP, Stop};
use crate::explore::exploration::explore_runs;
use crate::explore::plan::SearchConfig;
use crate::explore::runs::ExploreWorkers;
use crate::grading::Grading;
use crate::intake;
use crate::plan::environment::RunEnvironment;
use crate::plan::jobs::Jobs;
use crate::plan::select::Selection;
use crate::plan::submission::Source;
use crate::plan::{BaseConfig, TestPlan};
use crate::process::{self, End, Line};
use crate::progress;
use crate::session::event::Reporter;
use crate::session::logs::LogFolder;
use crate::settings::Settings;
use crate::signals::Interrupt;
use crate::terminal::{self, Activity, Progress, ProgressMode, Screen};

/// The suite that is used to measure the number of runs per second and the speed-up (simulated
/// seconds per wall-clock second).
const MAIN_SUITE: &str = "part2";
/// A second suite whose speed-up is measured. It comes from another course, and has longer tests
/// with more faults.
const LONG_SUITE: &str = "4b";
/// Number of runs of each test in the benchmark of `MAIN_SUITE`. The benchmarks for Go use this
/// number as a maximum.
const RUNS_PER_TEST: u64 = 50;
/// The base seed of the benchmarks. The value is arbitrary, but it is fixed so that two
/// measurements can be compared.
const SEED: u64 = 1;

/// Number of runs in the exploration benchmark.
const EXPLORATION_RUNS: u64 = 600;

/// The performance goals, one line per metric. Each line contains the metric's key, its target
/// (`= -` if there is no target) and a description.
const PERFORMANCE_GOALS: &str = "\
switch_sim_ns <= 100 nanoseconds per context switch between simulated threads
rpc_sim_ns <= 1000 nanoseconds per sequential RPC on the simulated clock, including encoding
rpc_real_ns <= 10000 nanoseconds per sequential RPC on the real clock, including encoding
round_trip_ns = - nanoseconds per round trip between two processes on one core, without the toolkit
rpc_node_ns = - nanoseconds per sequential RPC between two servers in separate processes
rpc_node_round_trips <= 4 rpc_node_ns divided by round_trip_ns
node_life_us <= 500 microseconds to start and stop a server's process
speedup_part2 >= 600 simulated seconds per real second in suite part2, one process per server
speedup_4b >= 300 simulated seconds per real second in suite 4b, one process per server
checkers_percent_part2 <= 25 percent of CPU time that checkers add to suite part2, in one process
checkers_noise_part2 = - measurement noise of checkers_percent_part2, in percent
checkers_percent_4b <= 25 percent of CPU time that checkers add to suite 4b, in one process
checkers_noise_4b = - measurement noise of checkers_percent_4b, in percent
runs_per_s_part2 >= 150 test runs per second in suite part2, all cores, one process per server
runs_per_s_part2_shared >= 600 test runs per second in suite part2, all cores, one process per run
explore_runs_per_s >= 100 exploration runs per second (5 servers, 10 simulated seconds), all cores
explore_runs_per_s_shared >= 400 exploration runs per second, all cores, one process per run
submission_build_s <= 2 seconds to build a submission if the suites are already built
class_submissions_per_min >= 3 submissions graded per minute (class of 10, 33 tests, 20 runs each)
mr_wc_vs_sequential >= 1.5 speed-up of a 100 MB word count with 2 workers over sequential MapReduce
mr_wc_mb_s >= 40 megabytes per second in a 100 MB word count with 2 MapReduce workers
go_4b_speedup >= 60 simulated seconds per real second in suite 4b in Go, one run at a time
go_speedup >= 15 simulated seconds per real second in all tests of the Go lab, two parallel runs
go_raft_speedup >= 100 simulated seconds per real second in a Raft lab in Go, two parallel runs
go_daemons_speedup >= 20 simulated seconds per real second in a Go lab whose servers are processes
go_kv_speedup >= 15 simulated seconds per real second in a key/value lab in Go with busy clients
go_mr_speedup >= 5 simulated seconds per real second in a MapReduce lab in Go
go_same_hash_percent >= 95 percent of Go tests that repeat their trace hash with the same seed
go_runs_per_s >= 8 test runs per second in the first suite of the Go lab, all cores
go_build_s <= 5 seconds to build a Go submission if another submission was built before";

/// The measured values of the benchmarks, indexed by the key of the metric.
type Metrics = BTreeMap<String, f64>;

fn collect_metrics<const N: usize>(pairs: [(&str, f64); N]) -> Metrics {
    pairs.into_iter().map(|(key, value)| (key.to_owned(), value)).collect()
}

/// Runs the benchmarks for `grader bench` and prints the results. A missed performance goal does
/// not make the command fail.
pub(crate) fn run_benchmarks(args: BenchArgs, base: &BaseConfig) -> Result<u8> {
    let json = args.json.as_deref().map(Writer::open).transpose().map_err(exit::write_failed)?;
    let screen = Screen::beside(json.as_ref());
    let source = intake::resolve_source(&args.submission, base)?;
    let interrupt = Interrupt::listen()?;
    let metrics = match source.go_package() {
        Some(package) => go::measure_package(package, &source, base, &interrupt)?,
        None => measure_all(&source, args.mapreduce, base, &interrupt)?,
    };

    screen.print(&format_table(&metrics))?;
    if let Some(json) = json {
        let text = serde_json::to_string_pretty(&metrics).expect("figures are always JSON") + "\n";
        exit::unless_closed(json.write(text.as_bytes()))?;
    }
    Ok(exit::PASSED)
}

/// Runs all benchmarks and returns their metrics. The benchmarks of the runtime, of test runs and
/// of exploration use the submission `source`.
fn measure_all(
    source: &Source,
    mapreduce: Option<PathBuf>,
    base: &BaseConfig,
    interrupt: &Interrupt,
) -> Result<Metrics> {
    let build = |isolation| build::harness_for(source, Needs::all(isolation), base, interrupt);
    let (isolated, linked) = (build(Isolation::Full)?, build(Isolation::None)?);
    let isolation = linked.isolation;
    let mut harness = Harness { isolation, ..isolated.with_single_process_program(linked) };
    // Use workers, which are meant for the user's own code. The submission is already trusted,
    // because the runtime benchmark runs it without a sandbox.
    harness.program.workers = Some(Workers::default());
    let mapreduce = mapreduce.map_or_else(|| build::mapreduce(base, interrupt), Ok)?;
    let mut metrics = measure_runtime(&harness, interrupt)?;
    let runs =
        BenchmarkRuns { suite: Some(MAIN_SUITE), count: RUNS_PER_TEST, jobs: Jobs::new(None)? };
    if let Some((rpc_ns, round_trip_ns)) =
        metrics.get("rpc_node_ns").zip(metrics.get("round_trip_ns"))
    {
        metrics.insert("rpc_node_round_trips".to_owned(), rpc_ns / round_trip_ns);
    }
    for (isolation, suffix) in [(Isolation::Full, ""), (Isolation::None, "_shared")] {
        if harness.isolation.is_none() && isolation == Isolation::None {
            continue;
        }
        harness.isolation = harness.isolation.and(Some(isolation));
        let reporter = &mut progress::ProgressReporter::new(ProgressMode::None);
        let totals = run_tests(runs, &harness, source, base, interrupt, reporter)?;
        metrics.insert(format!("runs_per_s_part2{suffix}"), totals.runs as f64 / totals.wall_s);
        metrics.insert(
            format!("explore_runs_per_s{suffix}"),
            measure_exploration_rate(&harness, interrupt)?,
        );
    }
    metrics.extend(submissions::measure_build_and_grading(base, interrupt)?);
    metrics.extend(measure_map_reduce(&mapreduce, interrupt)?);
    metrics.extend(go::measure_builtin_course(base, interrupt)?);
    Ok(metrics)
}

/// Runs the harness's benchmark of the runtime, and returns the metrics that the harness measures
/// inside its own process.
fn measure_runtime(harness: &Harness, interrupt: &Interrupt) -> Result<Metrics> {
    let _activity = Activity::new("benchmarking the simulation runtime".to_owned());
    let mut command = harness.bench();
    run_benchmark_program(
        "the test program",
        command.args(["--suite", MAIN_SUITE, "--suite", LONG_SUITE]),
        interrupt,
    )
}

/// Runs `mapreduce bench`, and returns the metrics that it prints.
fn measure_map_reduce(program: &Path, interrupt: &Interrupt) -> Result<Metrics> {
    let _activity = Activity::new("benchmarking the MapReduce word count".to_owned());
    run_benchmark_program("`mapreduce`", Command::new(program).arg("bench"), interrupt)
}

/// Runs a benchmark program, and parses its standard output as a JSON object of metrics. `subject`
/// is the program's name in error messages.
fn run_benchmark_program(
    subject: &str,
    command: &mut Command,
    interrupt: &Interrupt,
) -> Result<Metrics> {
    let (mut output, mut last_error_line) = (String::new(), String::new());
    let end = process::run(command, interrupt, None, |line| match line {
        Line::Out(line) => output.push_str(&line),
        Line::Err(line) if line.starts_with("note: ") => {
            terminal::tell(&(harmless::line(&line) + "\n"));
        }
        Line::Err(line) => last_error_line = line,
    });
    match end.map_err(|error| measurement_error(subject, error.to_string()))? {
        End::Exited(status) if !status.success() => {
            Err(measurement_error(subject, format!("{status}; {last_error_line}")))
        }
        End::Exited(_) => serde_json::from_str(&output)
            .map_err(|error| measurement_error(subject, error.to_string())),
        End::Interrupted | End::TimedOut | End::Stopped => Err(interrupt.stop()),
    }
}

fn measurement_error(subject: &str, reason: String) -> Stop {
    Stop::new(SETUP, format!("{subject} could not complete its benchmark: {reason}"))
}

/// Specifies the test runs of one benchmark.
#[derive(Clone, Copy)]
struct BenchmarkRuns<'a> {
    /// The suite whose tests are run, or `None` to run all suites.
    suite: Option<&'a str>,
    /// Number of runs of each test.
    count: u64,
    jobs: Jobs,
}

/// Runs the specified tests in the same way as for grading, and returns the totals of the report.
fn run_tests(
    BenchmarkRuns { suite, count, jobs }: BenchmarkRuns<'_>,
    harness: &Harness,
    source: &Source,
    base: &BaseConfig,
    interrupt: &Interrupt,
    reporter: &mut dyn Reporter,
) -> Result<Totals> {
    let plan = TestPlan {
        selection: Selection::new(suite.into_iter().map(str::to_owned).collect(), &[])?,
        count,
        explore: None,
        fail_fast: false,
        jobs,
        seed: SEED,
        shard: Shard::ALL,
        environment: RunEnvironment::new(&WorldArgs::default(), &Settings::default()),
    };
    let grading = Grading::new(&plan, source, harness, base)?;
    let session = grading.session();
    let logs = LogFolder::prepare(None, std::env::temp_dir)?;
    let session_info = grading.session_info(&logs, base);
    let tests = suite.unwrap_or(&harness.catalogue.submission);
    let activity = Activity::new(format!("running {tests} {}", plural(count, "time")));
    let shares = Shares::new(session.jobs.total_shares());
    let cancel = interrupt.cancel();
    let report =
        grading.run_and_report(&session, session_info, logs, &shares.join(), cancel, reporter);
    drop(activity);
    if interrupt.signal().is_some() {
        return Err(interrupt.stop());
    }
    Ok(report.totals)
}

/// Measures how many exploration runs finish per second on all cores. Each run has 5 servers and a
/// safety phase of 10 simulated seconds.
fn measure_exploration_rate(harness: &Harness, interrupt: &Interrupt) -> Result<f64> {
    let search = SearchConfig {
        max_runs: Some(EXPLORATION_RUNS),
        seed: SEED,
        options: Options { servers: vec![5], until: Some(Millis(10_000)), ..Options::default() },
        keep_going: true,
        ..SearchConfig::default()
    };
    let jobs = Jobs::new(None)?;
    let shares = Shares::new(jobs.total_shares());
    let holder = shares.join();
    let workers = ExploreWorkers::new(harness, jobs, &holder);
    let activity = Activity::new(format!("benchmarking {EXPLORATION_RUNS} exploration runs"));
    let findings = explore_runs(&search, &workers, interrupt.cancel(), &Progress::quiet());
    drop(activity);
    if interrupt.signal().is_some() {
        return Err(interrupt.stop());
    }
    Ok(findings.runs as f64 / findings.wall_time.as_secs_f64())
}

fn format_table(metrics: &Metrics) -> String {
    let rows = PERFORMANCE_GOALS.lines().filter_map(|goal| {
        let [key, bound, value, text] = goal.splitn(4, ' ').collect::<Vec<_>>().try_into().ok()?;
        let figure = *metrics.get(key)?;
        let Ok(target) = value.parse::<f64>() else {
            return Some(format!("{key:<25} {figure:>9.0}   {:<29}   {text}\n", ""));
        };
        let (bound, is_reached) = match bound {
            "<=" => ("at most", figure <= target),
            _ => ("at least", figure >= target),
        };
        let reached = if is_reached { "reached" } else { "not reached" };
        // Print decimals if the target is small, because they matter for a ratio such as 1.5.
        let decimals = if target < 10.0 { 2 } else { 0 };
        Some(format!(
            "{key:<25} {figure:>9.decimals$}   {bound:>8} {value:>6}   {reached:<11}   {text}\n"
        ))
    });
    rows.collect()
}
