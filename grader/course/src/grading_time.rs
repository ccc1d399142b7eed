//! Estimates how long an autograder takes to grade a correct solution.
//!
//! All times in this module are seconds on half a CPU, which is what Gradescope provides by
//! default. A correct solution should need at most half of the platform's time, so that a slower
//! solution still finishes.

use std::collections::BTreeMap;
use std::time::Duration;

use protocol::{Catalogue, Clock, SuiteInfo, SuiteKind};
use reports::Report;
use reports::model::{Spread, TestReport};
use reports::score::Flaky;
use reports::units::plural;
use runner::shares::{Load, PER_CORE};

use crate::cli::CiService;
use crate::cli::values::ExploreLimit;
use crate::language::Language;
use crate::settings::Settings;

/// The seconds that each suite needs to run each of its tests once, by suite ID.
pub(crate) type SuiteTimes = BTreeMap<String, f64>;

/// The time for starting `grader` and building a submission.
const BUILD_S: f64 = 20.0;

/// The CPU seconds in `REFERENCE_COSTS` are multiplied by this factor, because a grading platform
/// may have a slower processor than the machine that measured these costs.
const SLOW_PROCESSOR_FACTOR: f64 = 1.7;

/// `REFERENCE_COSTS` lists the CPU time for Rust first, and then for these languages in this order.
const LANGUAGES: [&str; 3] = ["go", "python", "java"];

/// The cost of the toolkit's reference solutions, as (suite ID, CPU seconds for one iteration in
/// Rust and in each of `LANGUAGES`). docs/figures.md shows how to measure them. Zero means that the
/// toolkit has no solution in that language.
const REFERENCE_COSTS: [(&str, [f64; 4]); 14] = [
    ("part1", [0.07, 0.11, 0.32, 1.1]),
    ("p2unit", [0.4, 0.0, 0.0, 0.0]),
    ("part2", [0.56, 0.93, 1.8, 6.1]),
    ("part3", [0.69, 1.7, 4.7, 16.8]),
    ("part4", [0.5, 0.94, 2.4, 9.0]),
    ("4a", [0.19, 0.32, 0.75, 2.7]),
    ("4b", [5.9, 13.5, 14.6, 40.9]),
    ("raft-plus", [6.7, 11.5, 32.0, 118.0]),
    ("snapshots", [2.6, 2.9, 7.4, 27.4]),
    ("kv", [3.6, 5.3, 15.3, 54.6]),
    ("weather", [1.8, 0.0, 0.0, 0.0]),
    ("bank", [0.24, 0.0, 0.0, 0.0]),
    ("mapreduce", [6.9, 0.0, 0.0, 0.0]),
    ("mapreduce-plus", [0.52, 0.0, 0.0, 0.0]),
];

/// CPU seconds for one random scenario of `grader explore`, for a solution in Rust and in each of
/// `LANGUAGES`.
const SCENARIO_COST: [f64; 4] = [0.07, 0.17, 0.59, 1.9];

/// The time limits of a grading platform.
#[derive(Clone, Copy, Debug)]
pub struct Platform {
    name: &'static str,
    /// The time after which the platform discards the result.
    timeout: Duration,
    /// The time that the autograder gives to `grader run`.
    pub(crate) session_time: Duration,
}

impl Platform {
    pub(crate) const GRADESCOPE: Self = Self {
        name: "Gradescope",
        timeout: Duration::from_mins(10),
        session_time: Duration::from_mins(9),
    };
    const CLASSROOM_50: Self = Self {
        name: "Classroom 50",
        timeout: Duration::from_mins(15),
        session_time: Duration::from_mins(12),
    };

    /// Returns the platform with the shortest time limit among `services`, or `None` if no service
    /// is an autograder.
    pub fn strictest(services: &[CiService], settings: &Settings) -> Option<Self> {
        let platform = |service: &CiService| match (service, settings.session_time) {
            (CiService::Gradescope, None) => Some(Self::GRADESCOPE),
            // By default, the timeout is 10 minutes and the session gets 9 minutes. Assume that the
            // course has kept this ratio when it changed the session's time.
            (CiService::Gradescope, Some(time)) => Some(Self {
                timeout: time.0.saturating_add(time.0 / 9),
                session_time: time.0,
                ..Self::GRADESCOPE
            }),
            (CiService::Classroom50, _) => Some(Self::CLASSROOM_50),
            (CiService::GitHub | CiService::GitLab, _) => None,
        };
        services.iter().filter_map(platform).min_by_key(|platform| platform.session_time)
    }

    /// Returns a warning if the session may last longer than Gradescope allows by default.
    pub(crate) fn timeout_warning(self) -> Option<String> {
        let default = Self::GRADESCOPE;
        (self.name == default.name && self.session_time >= default.timeout).then(|| {
            format!(
                "`session-time` is {}, but by default Gradescope gives 0 points after 10 minutes. \
                 Set the assignment's timeout on Gradescope to at least a minute more than \
                 `session-time`",
                grader_base::duration::format(self.session_time)
            )
        })
    }

    /// Returns the maximum number of runs per test with which a correct solution needs at most half
    /// the timeout.
    fn max_count(self, estimate: Estimate) -> u64 {
        let available_s = self.timeout.as_secs_f64() / 2.0 - estimate.fixed_s;
        (available_s / estimate.iteration_s) as u64
    }
}

/// The estimated time for grading a correct solution.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Estimate {
    /// The time for the build and for `grader explore`. This time does not depend on the number of
    /// runs per test.
    fixed_s: f64,
    /// The time for one run of each test.
    iteration_s: f64,
}

impl Estimate {
    /// Estimates the time for running `suites` and the random scenarios of `exploration`. `suites`
    /// contains the selected tests of `catalogue`.
    ///
    /// `measured` contains the times of the course's own reference solution. For a suite that is
    /// not in `measured`, the estimate uses the toolkit's solution in `language`. `language` is
    /// `None` for Rust.
    pub(crate) fn new(
        suites: &[SuiteInfo],
        catalogue: &Catalogue,
        clock: Clock,
        exploration: Option<ExploreLimit>,
        language: Option<&Language>,
        measured: &SuiteTimes,
    ) -> Self {
        let suite_s = |suite: &SuiteInfo| {
            let reference_s = || {
                let whole_suite = catalogue.suites.iter().find(|whole| whole.id == suite.id)?;
                let fraction = suite.tests.len() as f64 / whole_suite.tests.len() as f64;
                let cpu_s = reference_time(&suite.id, language)? * fraction;
                Some(cpu_s.max(waiting_time(suite, clock)))
            };
            measured.get(&suite.id).copied().or_else(reference_s).unwrap_or(0.0)
        };
        let exploration_s = match exploration {
            None => 0.0,
            Some(ExploreLimit::Time(time)) => time.as_secs_f64(),
            Some(ExploreLimit::Runs(runs)) => runs as f64 * scaled(SCENARIO_COST, language),
        };
        let suites = suites.iter().filter(|suite| suite.kind == SuiteKind::Runs);
        Self { fixed_s: BUILD_S + exploration_s, iteration_s: suites.map(suite_s).sum() }
    }

    /// Returns a warning if `count` iterations need more than half the time of `platform`.
    pub(crate) fn warning(self, count: u64, flaky: Flaky, platform: Platform) -> Option<String> {
        let total_s = self.fixed_s + self.iteration_s * count as f64;
        if total_s <= platform.timeout.as_secs_f64() / 2.0 {
            return None;
        }
        let consequence = if total_s > platform.session_time.as_secs_f64() {
            "A correct solution may not finish all its runs"
        } else {
            "A solution that is correct but slower may not finish all its runs"
        };
        let change = match (platform.max_count(self), flaky) {
            (0, _) if self.fixed_s > BUILD_S => "Lower `explore`, grade fewer suites".to_owned(),
            (0, _) => "Grade fewer suites".to_owned(),
            (max_count, Flaky::AtLeast(passes)) if passes > max_count => format!(
                "Lower `count` to {max_count} and the number in `flaky` too, grade fewer suites"
            ),
            (max_count, _) => format!("Lower `count` to {max_count}, grade fewer suites"),
        };
        Some(format!(
            "with {} of each test, a correct solution may need about {} on half a CPU, including \
             {BUILD_S}s for the build. The autograder for {} stops after {}. {consequence}. \
             {change}, or get more time from the platform",
            plural(count, "run"),
            grader_base::duration::format(Duration::from_secs(total_s as u64)),
            platform.name,
            grader_base::duration::format(platform.session_time),
        ))
    }
}

/// Returns the maximum number of runs per test with which a correct solution needs at most half the
/// timeout of `platform`. Returns 0 if even one run per test takes too long. `suites` contains the
/// IDs of the graded suites. `language` is `None` for Rust.
pub(crate) fn fitting_count(
    suites: &[&str],
    language: Option<&Language>,
    platform: Platform,
) -> u64 {
    let times = suites.iter().filter_map(|id| reference_time(id, language));
    let iteration_s = times.fold(0.0, |sum, time| sum + time);
    platform.max_count(Estimate { fixed_s: BUILD_S, iteration_s })
}

/// Returns the time that the toolkit's reference solution needs for one iteration of the suite
/// `id`.
fn reference_time(id: &str, language: Option<&Language>) -> Option<f64> {
    let (_, costs) = REFERENCE_COSTS.iter().find(|(suite, _)| *suite == id)?;
    Some(scaled(*costs, language))
}

/// Estimates the time that one iteration of `suite` spends waiting on the real clock. The time is
/// scaled by the fraction of a core that each run reserves. Returns 0 if `clock` is the simulated
/// clock, or if the suite chooses its own clock.
fn waiting_time(suite: &SuiteInfo, clock: Clock) -> f64 {
    if clock == Clock::Sim || suite.clock.is_some() {
        return 0.0;
    }
    // A correct solution needs about two thirds of the suite's budget.
    suite.budget_s * 2.0 / 3.0 * core_fraction(Load::of(clock, suite.effort))
}

/// Returns the part of a core that a run with `load` reserves.
fn core_fraction(load: Load) -> f64 {
    load.share(PER_CORE) as f64 / PER_CORE as f64
}

/// Selects the CPU time for `language` from `costs`. Returns how long that work takes on a grading
/// platform, which has a slower processor and gives the autograder only half a CPU.
fn scaled(costs: [f64; 4], language: Option<&Language>) -> f64 {
    let position =
        language.and_then(|language| LANGUAGES.iter().position(|name| *name == language.name));
    2.0 * SLOW_PROCESSOR_FACTOR * costs[position.map_or(0, |position| position + 1)]
}

/// Returns the time for one iteration of `suite`, as measured in `report`.
pub(crate) fn measured_time(report: &Report, suite: &SuiteInfo) -> f64 {
    let load = Load::of(suite.clock(report.clock), suite.effort);
    let results = report.suites.iter().filter(|results| results.id == suite.id);
    results.flat_map(|results| &results.tests).map(|test| run_time(test, load)).sum()
}

/// Returns the time for which one run of `test` occupies the machine.
fn run_time(test: &TestReport, load: Load) -> f64 {
    let median = |spread: Option<Spread<f64>>| spread.map_or(0.0, |spread| spread.median);
    let cpu_time_s = 2.0 * median(test.cpu_s);
    if load == Load::Core {
        return cpu_time_s;
    }
    // A run on the real clock mostly sleeps, and shares its core with other such runs.
    cpu_time_s.max(median(test.wall_s) * core_fraction(load))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lab::Labs;

    #[test]
    fn every_default_test_suite_has_a_time_estimate() {
        for id in Labs::all().iter().flat_map(|lab| &lab.starter.suites) {
            assert!(reference_time(id, None).is_some_and(|time| time > 0.0), "{id}");
        }
    }

    #[test]
    fn grading_time_warning_suggests_the_highest_run_count_that_fits() {
        let estimate = Estimate { fixed_s: 30.0, iteration_s: 20.0 };
        assert_eq!(estimate.warning(13, Flaky::default(), Platform::GRADESCOPE), None);
        assert_eq!(
            estimate.warning(50, Flaky::default(), Platform::GRADESCOPE).expect("a warning"),
            "with 50 runs of each test, a correct solution may need about 17m 10s on half a \
             CPU, including 20s for the build. The autograder for Gradescope stops after 9m. A \
             correct solution may not finish all its runs. Lower `count` to 13, grade fewer \
             suites, or get more time from the platform"
        );
    }
}
