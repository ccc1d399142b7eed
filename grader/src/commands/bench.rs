//! `grader bench`: the toolkit measures itself.
//!
//! The runtime's figures come from the harness, which measures inside its own process, and
//! MapReduce's from the command `mapreduce`. How fast submissions are built and graded, and how
//! many whole runs a second a machine makes is measured here, with the same pool that grades.

mod go;
mod submissions;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;

use protocol::{Isolation, harmless};
use reports::model::Totals;
use reports::units::plural;
use reports::{Shard, Writer};
use runner::fork_server::ForkServers;
use runner::shares::Shares;
use scenario::{Millis, Options};

use crate::build::{self, Harness, Needs};
use crate::cli::{BenchArgs, WorldArgs};
use crate::exit::{self, Result, SETUP, Stop};
use crate::explore::drawn::ExploreWorkers;
use crate::explore::exploration::explore_runs;
use crate::explore::plan::Search;
use crate::grading::Grading;
use crate::intake;
use crate::plan::jobs::Jobs;
use crate::plan::select::Selection;
use crate::plan::submission::Source;
use crate::plan::world::World;
use crate::plan::{Base, TestPlan};
use crate::process::{self, End, Line};
use crate::session::event::Reporter;
use crate::session::logs::Logs;
use crate::session::progress;
use crate::settings::Settings;
use crate::signals::Interrupt;
use crate::terminal::{self, Activity, Progress, ProgressMode, Screen};

/// The suite whose speed-up and whole runs are measured.
const SUITE: &str = "part2";
/// The suite of another course, longer and with more faults, whose speed-up is measured as well.
const LONG_SUITE: &str = "4b";
/// Runs of each of its tests.
const COUNT: u64 = 50;
/// Any seed would do; a fixed one makes two measurements comparable.
const SEED: u64 = 1;

/// Runs of the exploration that is measured.
const EXPLORED: u64 = 600;

/// A line for each figure: its key, the bound that it is to keep (`= -` for none), and what it is.
const GOALS: &str = "\
switch_sim_ns <= 100 one context switch of a lab thread, simulated
rpc_sim_ns <= 1000 one serial RPC, simulated, encoding included
rpc_real_ns <= 10000 the same on the real clock
round_trip_ns = - a message to another process on the same core and back, without the toolkit
rpc_node_ns = - one serial RPC between two servers in processes of their own
rpc_node_round_trips <= 4 that RPC in such round trips
node_life_us <= 500 microseconds to start and end such a process
speedup_part2 >= 600 virtual seconds per wall second of part2, with its servers in processes
speedup_4b >= 300 the same for 4b
checkers_percent_part2 <= 25 per cent by which the checkers slow a step of part2, in one process
checkers_noise_part2 = - the noise in that figure: the same for runs that do not differ
checkers_percent_4b <= 25 per cent by which the checkers slow a step of 4b
checkers_noise_4b = - the noise in that figure
runs_per_s_part2 >= 150 runs of part2's tests a second, isolated, all cores
runs_per_s_part2_shared >= 600 the same with one process for each run
explore_runs_per_s >= 100 explored runs a second, 5 servers and 10 virtual seconds each, all \
    cores
explore_runs_per_s_shared >= 400 the same with one process for each run
submission_build_s <= 2 seconds to build a submission when the suites are built already
class_submissions_per_min >= 3 submissions a minute of a class of 10, 33 tests 20 times each
mr_wc_vs_sequential >= 1.5 MapReduce's word count of 100 MB by 2 workers, against the sequential \
    runner
mr_wc_mb_s >= 40 the same in megabytes a second
go_4b_speedup >= 60 virtual seconds per wall second of 4b in Go, one run at a time
go_speedup >= 15 virtual seconds per wall second of all tests of the lab in Go, two runs at a time
go_raft_speedup >= 100 virtual seconds per wall second of a Raft lab in Go, two runs at a time
go_daemons_speedup >= 20 the same for a lab whose servers are processes
go_kv_speedup >= 15 the same for a key/value lab with busy clients
go_mr_speedup >= 5 the same for MapReduce
go_same_hash_percent >= 95 per cent of the tests in Go that have the same trace hash twice
go_runs_per_s >= 8 runs of the first suite's tests in Go a second, all cores
go_build_s <= 5 seconds to build a submission in Go when another was built before";

/// The figures, by key.
type Figures = BTreeMap<String, f64>;

fn figures<const N: usize>(all: [(&str, f64); N]) -> Figures {
    all.into_iter().map(|(key, figure)| (key.to_owned(), figure)).collect()
}

/// Measures and shows the figures. They are figures: none of them fails anything.
pub(crate) fn bench(args: BenchArgs, base: &Base) -> Result<u8> {
    let json = args.json.as_deref().map(Writer::open).transpose().map_err(exit::write_failed)?;
    let screen = Screen::beside(json.as_ref());
    let source = intake::source(&args.submission, base)?;
    let interrupt = Interrupt::listen()?;
    let figures = match source.go() {
        Some(package) => go::measure(package, &source, base, &interrupt)?,
        None => measure(&source, args.mapreduce, base, &interrupt)?,
    };

    screen.print(&table(&figures))?;
    if let Some(json) = json {
        let text = serde_json::to_string_pretty(&figures).expect("figures are always JSON") + "\n";
        exit::unless_closed(json.write(text.as_bytes()))?;
    }
    Ok(exit::PASSED)
}

/// All figures; those of the runtime are measured with the submission `source`.
fn measure(
    source: &Source,
    mapreduce: Option<PathBuf>,
    base: &Base,
    interrupt: &Interrupt,
) -> Result<Figures> {
    let mut harness = build::harness_for(source, Needs::all(Isolation::None), base, interrupt)?;
    // As for a person's own code. The measurement of the runtime runs it unconfined, too.
    harness.program.fork_servers = ForkServers::for_own_code();
    let mapreduce = mapreduce.map_or_else(|| build::mapreduce(base, interrupt), Ok)?;
    let mut figures = inside(&harness, interrupt)?;
    let runs = Runs { suite: Some(SUITE), count: COUNT, jobs: Jobs::new(None)? };
    if let Some((rpc, bare)) = figures.get("rpc_node_ns").zip(figures.get("round_trip_ns")) {
        figures.insert("rpc_node_round_trips".to_owned(), rpc / bare);
    }
    for (isolation, way) in [(Isolation::Full, ""), (Isolation::None, "_shared")] {
        if harness.isolation.is_none() && isolation == Isolation::None {
            continue;
        }
        harness.isolation = harness.isolation.and(Some(isolation));
        let quiet = &mut progress::ProgressReporter::new(ProgressMode::None);
        let totals = graded(runs, &harness, source, base, interrupt, quiet)?;
        figures.insert(format!("runs_per_s_part2{way}"), totals.runs as f64 / totals.wall_s);
        figures
            .insert(format!("explore_runs_per_s{way}"), explore_runs_per_s(&harness, interrupt)?);
    }
    figures.extend(submissions::measure(base, interrupt)?);
    figures.extend(map_reduce(&mapreduce, interrupt)?);
    figures.extend(go::measure_own(base, interrupt)?);
    Ok(figures)
}

/// The figures that the harness measures inside one process.
fn inside(harness: &Harness, interrupt: &Interrupt) -> Result<Figures> {
    let _activity = Activity::new("measuring the runtime".to_owned());
    let mut command = harness.bench();
    ask("the harness", command.args(["--suite", SUITE, "--suite", LONG_SUITE]), interrupt)
}

/// The figures that the command `mapreduce` measures.
fn map_reduce(program: &Path, interrupt: &Interrupt) -> Result<Figures> {
    let _activity = Activity::new("counting words".to_owned());
    ask("`mapreduce`", Command::new(program).arg("bench"), interrupt)
}

/// Runs a program that measures, and reads its answer: a JSON object of figures.
fn ask(who: &str, command: &mut Command, interrupt: &Interrupt) -> Result<Figures> {
    let (mut answer, mut last_words) = (String::new(), String::new());
    let end = process::run(command, interrupt, None, |line| match line {
        Line::Out(line) => answer.push_str(&line),
        Line::Err(line) if line.starts_with("note: ") => {
            terminal::tell(&(harmless::line(&line) + "\n"));
        }
        Line::Err(line) => last_words = line,
    });
    match end.map_err(|error| not_measured(who, error.to_string()))? {
        End::Exited(status) if !status.success() => {
            Err(not_measured(who, format!("{status}; {last_words}")))
        }
        End::Exited(_) => {
            serde_json::from_str(&answer).map_err(|error| not_measured(who, error.to_string()))
        }
        End::Interrupted | End::TimedOut | End::Stopped => Err(interrupt.stop()),
    }
}

fn not_measured(who: &str, why: String) -> Stop {
    Stop::new(SETUP, format!("{who} could not measure: {why}"))
}

/// The runs that are measured.
#[derive(Clone, Copy)]
struct Runs<'a> {
    /// The suite of their tests; none for all.
    suite: Option<&'a str>,
    /// Runs of each test.
    count: u64,
    jobs: Jobs,
}

/// Makes the runs and returns their totals.
fn graded(
    Runs { suite, count, jobs }: Runs<'_>,
    harness: &Harness,
    source: &Source,
    base: &Base,
    interrupt: &Interrupt,
    reporter: &mut dyn Reporter,
) -> Result<Totals> {
    let plan = TestPlan {
        selection: Selection::new(suite.into_iter().map(str::to_owned).collect(), None)?,
        count,
        explore: None,
        fail_fast: false,
        jobs,
        seed: SEED,
        shard: Shard::ALL,
        world: World::new(&WorldArgs::default(), &Settings::default()),
    };
    let grading = Grading::new(&plan, source, harness, base)?;
    let session = grading.session();
    let logs = Logs::prepare(None, std::env::temp_dir)?;
    let about = grading.about(&logs, base);
    let tests = suite.unwrap_or(&harness.catalogue.submission);
    let activity = Activity::new(format!("running {tests} {}", plural(count, "time")));
    let shares = Shares::new(session.jobs.shares());
    let cancel = interrupt.cancel();
    let report = grading.report(&session, about, logs, &shares.join(), cancel, reporter);
    drop(activity);
    if interrupt.signal().is_some() {
        return Err(interrupt.stop());
    }
    Ok(report.totals)
}

/// Runs of an exploration a second, on all cores. The length is that of the safety phase.
fn explore_runs_per_s(harness: &Harness, interrupt: &Interrupt) -> Result<f64> {
    let search = Search {
        runs: Some(EXPLORED),
        seed: SEED,
        options: Options { servers: vec![5], until: Some(Millis(10_000)), ..Options::default() },
        keep_going: true,
        ..Search::default()
    };
    let jobs = Jobs::new(None)?;
    let shares = Shares::new(jobs.shares());
    let holder = shares.join();
    let workers = ExploreWorkers::new(harness, jobs, &holder);
    let activity = Activity::new(format!("exploring {EXPLORED} runs"));
    let findings = explore_runs(&search, &workers, interrupt.cancel(), &Progress::quiet());
    drop(activity);
    if interrupt.signal().is_some() {
        return Err(interrupt.stop());
    }
    Ok(findings.runs as f64 / findings.wall.as_secs_f64())
}

fn table(figures: &Figures) -> String {
    let rows = GOALS.lines().filter_map(|goal| {
        let [key, bound, value, what] = goal.splitn(4, ' ').collect::<Vec<_>>().try_into().ok()?;
        let figure = *figures.get(key)?;
        let Ok(reach) = value.parse::<f64>() else {
            return Some(format!("{key:<25} {figure:>9.0}   {:<29}   {what}\n", ""));
        };
        let (bound, reached) = match bound {
            "<=" => ("at most", figure <= reach),
            _ => ("at least", figure >= reach),
        };
        let reached = if reached { "reached" } else { "not reached" };
        // Of a ratio of two or so, what comes after the point is the figure.
        let decimals = if reach < 10.0 { 2 } else { 0 };
        Some(format!(
            "{key:<25} {figure:>9.decimals$}   {bound:>8} {value:>6}   {reached:<11}   {what}\n"
        ))
    });
    rows.collect()
}
