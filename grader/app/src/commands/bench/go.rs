//! Measures how fast Go labs are built and graded, and whether the same seed gives the same run.
//! The benchmark uses a small built-in course, or a lab that the user specifies.

use std::collections::BTreeMap;

use reports::model::Totals;

use super::{BenchmarkRuns, Metrics, RUNS_PER_TEST, collect_metrics, run_tests};
use crate::build::{self, Harness};
use crate::exit::Result;
use crate::plan::BaseConfig;
use crate::plan::jobs::Jobs;
use crate::plan::submission::{GoPackage, Source};
use crate::session::event::{Event, Reporter};
use crate::signals::Interrupt;
use crate::terminal;

/// Path of the built-in Go course in a clone of the toolkit, relative to the package `grader`.
const COURSE_FOLDER: &str = "tests/fixtures/go";
/// The folder of each lab in the built-in Go course, and the key of the lab's speed-up metric. The
/// first lab is also measured in detail.
const LABS: [(&str, &str); 4] = [
    ("raft", "go_raft_speedup"),
    ("gossip", "go_daemons_speedup"),
    ("kv", "go_kv_speedup"),
    ("mr", "go_mr_speedup"),
];
/// The suite whose speed-up is reported as a separate metric, if the lab has this suite.
const LONG_SUITE: &str = "4b";
/// Number of builds that are timed. The median is reported.
const TIMED_BUILDS: usize = 3;
/// Wall-clock time budget, in seconds, for the runs of one metric. Each test runs at least once,
/// even if that exceeds the budget.
const BUDGET_S: f64 = 2.0;

/// Benchmarks the built-in Go course. Returns no metrics if the course's folder or the Go toolchain
/// is missing.
pub(super) fn measure_builtin_course(base: &BaseConfig, interrupt: &Interrupt) -> Result<Metrics> {
    let toolkit = base.toolkit()?;
    let course = toolkit.package_folder("grader").join(COURSE_FOLDER);
    let (mut metrics, mut hash_matches) = (Metrics::new(), Vec::new());
    if !course.is_dir() {
        return Ok(metrics);
    }
    if let Err(stop) = base.go_builder(false, interrupt, false) {
        terminal::warn(&format!("skipping the benchmarks for Go labs: {}", stop.message));
        return Ok(metrics);
    }
    for (folder, key) in LABS {
        let source = Source::find(Some(&course.join(folder)), toolkit.root(), &toolkit)?;
        let lab = BuiltLab::build(&source, base, interrupt)?;
        if let Some(package) = source.go_package().filter(|_| metrics.is_empty()) {
            metrics = lab.measure_details(package)?;
        }
        let sample = lab.sample_all_tests()?;
        metrics.insert(key.to_owned(), sample.speedup());
        hash_matches.extend(sample.hash_matches);
    }
    metrics.insert("go_same_hash_percent".to_owned(), percent_true(&hash_matches));
    Ok(metrics)
}

/// Benchmarks a Go lab that the user specified. `package` must be the Go package of `source`.
pub(super) fn measure_package(
    package: &GoPackage,
    source: &Source,
    base: &BaseConfig,
    interrupt: &Interrupt,
) -> Result<Metrics> {
    let lab = BuiltLab::build(source, base, interrupt)?;
    let sample = lab.sample_all_tests()?;
    let mut metrics = collect_metrics([
        ("go_speedup", sample.speedup()),
        ("go_same_hash_percent", percent_true(&sample.hash_matches)),
    ]);
    metrics.extend(lab.measure_details(package)?);
    Ok(metrics)
}

fn percent_true(hash_matches: &[bool]) -> f64 {
    100.0 * hash_matches.iter().filter(|&&is_same| is_same).count() as f64
        / hash_matches.len() as f64
}

/// A Go lab whose harness has been built and is ready for benchmarks.
struct BuiltLab<'a> {
    harness: Harness,
    source: &'a Source,
    base: &'a BaseConfig,
    interrupt: &'a Interrupt,
}

/// The results of running a set of tests repeatedly for a benchmark.
struct BenchmarkSample {
    totals: Totals,
    /// For each test, whether two runs with the same seed produced the same non-empty trace hash.
    hash_matches: Vec<bool>,
}

impl BenchmarkSample {
    fn speedup(&self) -> f64 {
        self.totals.virtual_s / self.totals.wall_s
    }
}

impl<'a> BuiltLab<'a> {
    fn build(source: &'a Source, base: &'a BaseConfig, interrupt: &'a Interrupt) -> Result<Self> {
        Ok(Self { harness: build::harness(source, base, interrupt)?, source, base, interrupt })
    }

    /// Benchmarks all tests of the lab. The number of parallel runs is fixed at two, so that
    /// results from different machines can be compared.
    fn sample_all_tests(&self) -> Result<BenchmarkSample> {
        let sample = self.sample_tests(None, Jobs::Fixed(2))?;
        let Totals { runs, failed_runs, errors, .. } = sample.totals;
        if failed_runs + errors > 0 {
            let (lab, failed) = (&self.harness.catalogue.submission, failed_runs + errors);
            terminal::warn(&format!(
                "{failed} of {} runs of the lab `{lab}` did not pass, so the benchmark results for \
                 this lab are unreliable. Run `grader run` on the lab to see the failures",
                runs + errors
            ));
        }
        Ok(sample)
    }

    /// Measures the build time of `package` and the speed of individual suites. If `package` is a
    /// whole course, the build time is measured for its first lab.
    fn measure_details(&self, package: &GoPackage) -> Result<Metrics> {
        let package = package.labs.first().unwrap_or(package);
        let builder = self.base.go_builder(package.race, self.interrupt, false)?;
        let seconds = (0..TIMED_BUILDS).map(|number| builder.build_s(package, number));
        let mut seconds = seconds.collect::<Result<Vec<f64>>>()?;
        seconds.sort_by(f64::total_cmp);
        let suites = &self.harness.catalogue.suites;
        let first_suite =
            self.sample_tests(suites.first().map(|suite| &*suite.id), Jobs::new(None)?)?.totals;
        let mut metrics = collect_metrics([
            ("go_runs_per_s", first_suite.runs as f64 / first_suite.wall_s),
            ("go_build_s", seconds[TIMED_BUILDS / 2]),
        ]);
        if suites.iter().any(|suite| suite.id == LONG_SUITE) {
            let long_suite = self.sample_tests(Some(LONG_SUITE), Jobs::Fixed(1))?;
            metrics.insert("go_4b_speedup".to_owned(), long_suite.speedup());
        }
        Ok(metrics)
    }

    /// Runs each test once to estimate the duration. Then repeats the tests with the same base seed
    /// as often as `BUDGET_S` allows, and returns those results.
    fn sample_tests(&self, suite: Option<&str>, jobs: Jobs) -> Result<BenchmarkSample> {
        let run = |count| -> Result<(Totals, FirstRunHashes)> {
            let (runs, mut hashes) =
                (BenchmarkRuns { suite, count, jobs }, FirstRunHashes::default());
            let Self { harness, source, base, interrupt } = self;
            Ok((run_tests(runs, harness, source, base, interrupt, &mut hashes)?, hashes))
        };
        let (trial, FirstRunHashes(first_hashes)) = run(1)?;
        let (totals, FirstRunHashes(second_hashes)) =
            run(((BUDGET_S / trial.wall_s) as u64).clamp(1, RUNS_PER_TEST))?;
        let is_same =
            |(test, hash): (_, &String)| !hash.is_empty() && second_hashes.get(test) == Some(hash);
        Ok(BenchmarkSample { totals, hash_matches: first_hashes.iter().map(is_same).collect() })
    }
}

/// The trace hash of each test's first run, by test index. The string is empty if the run produced
/// no hash.
#[derive(Default)]
struct FirstRunHashes(BTreeMap<usize, String>);

impl Reporter for FirstRunHashes {
    fn on_event(&mut self, event: &Event<'_>) {
        if let Event::RunFinished { job, outcome, .. } = event
            && job.iteration == 0
        {
            let hash = outcome.record.as_ref().map(|record| record.trace_hash.clone());
            self.0.insert(job.test, hash.unwrap_or_default());
        }
    }
}
