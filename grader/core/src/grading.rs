//! Runs the tests of one submission that is already built, and creates its report.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use grader_base::session_delay::DelayMeter;
use jiff::Timestamp;
use protocol::{Clock, Isolation, NodeCommand, SuiteInfo, SuiteKind};
use reports::remarks::{Note, Subject};
use reports::score::Flaky;
use reports::{Aggregate, Report, SourceCheck, part};
use runner::shares::{Holder, Load};
use runner::{CancelToken, Program};

use crate::build::exploration::check_explorer;
use crate::build::{Harness, exploration, go, lock_rules};
use crate::cli::values::ExploreLimit;
use crate::exit::{Defect, Result, Stop};
use crate::explore::graded;
use crate::explore::plan::SearchConfig;
use crate::explore::progress;
use crate::explore::runs::ExploreWorkers;
use crate::lab::Labs;
use crate::plan::environment::RunEnvironment;
use crate::plan::memory::MemoryPlan;
use crate::plan::submission::Source;
use crate::plan::{BaseConfig, TestPlan};
use crate::session::added_runs::AddedRuns;
use crate::session::collect::Collector;
use crate::session::deadline::{self, Deadline};
use crate::session::early_stop::{self, StopCondition};
use crate::session::event::{Event, Reporter};
use crate::session::forecast::Forecast;
use crate::session::hang_tracker::{FailureLimit, HangTracker};
use crate::session::interim::{self, InterimReporter};
use crate::session::logs::LogFolder;
use crate::session::metadata;
use crate::session::part::PartFile;
use crate::session::queue::RunOrder;
use crate::session::repeat::RetryState;
use crate::session::replay_line::RunOrigin;
use crate::session::unfinished::MissingRuns;
use crate::session::{PlannedTest, Session};
use crate::terminal::ProgressMode;

/// A submission that is already built, with the options for grading it.
pub struct Grading<'a> {
    /// The test plan, which specifies the tests to run, the number of iterations and the run
    /// options.
    pub plan: &'a TestPlan,
    /// The submission that the harness was built from.
    pub source: &'a Source,
    /// The submission and the settings that the runs use. Needed to print replay commands.
    origin: RunOrigin,
    /// The harness that runs the submission's tests.
    pub harness: &'a Harness,
    /// The selected suites, with their effective limits.
    pub suites: Vec<SuiteInfo>,
    /// The deadline for the whole session, or `None` if there is no deadline.
    pub deadline: Option<Deadline>,
    /// Measures the load on the machine. If this field and `deadline` are set, runs that are
    /// missing only because the machine was busy cost no points.
    pub delay_meter: Option<&'a DelayMeter>,
    /// The time for which the tests are repeated after their planned runs, if any.
    pub duration: Option<Duration>,
    /// The remembered failures, whose tests get additional runs.
    pub memory: Option<&'a MemoryPlan>,
    /// Callback that receives interim reports while the session is still running.
    pub interim: Option<interim::WriteReport<'a>>,
    /// The file that records each individual run, if this session is a shard.
    pub part: Option<&'a PartFile>,
    /// The order in which the runs are started.
    pub order: RunOrder,
    /// Callback that decides from the results so far whether the session can stop early. If it is
    /// `None`, there is no such check.
    pub early_stop_check: Option<StopCondition<'a>>,
    /// The rule for flaky tests, if the result is used for a grade. In that case, a failing seed is
    /// run again before it costs points, and no test is skipped while it can still earn points.
    pub points_rule: Option<Flaky>,
    /// The findings of the style check, if the check was requested.
    pub style: Option<style::Findings>,
    /// How the progress of an exploration is displayed.
    pub progress: ProgressMode,
}

impl<'a> Grading<'a> {
    /// Selects the tests of `harness` that `plan` specifies.
    ///
    /// # Errors
    /// Fails, for example, if no test matches, or if the plan specifies a suite or test that the
    /// harness does not have.
    pub fn new(
        plan: &'a TestPlan,
        source: &'a Source,
        harness: &'a Harness,
        base: &BaseConfig,
    ) -> Result<Self> {
        plan.environment.limits.check(&harness.catalogue)?;
        let suites = plan.selection.apply(&harness.catalogue)?;
        if source.has_contracts() && suites.iter().any(|suite| suite.kind == SuiteKind::Explores) {
            check_explorer(Labs::default_to_explore(), &harness.catalogue)?;
        }
        let is_named = plan.selection.has_explicit_names();
        if !is_named && suites.iter().all(|suite| !suite.implemented) {
            let submission = &harness.catalogue.submission;
            let message = format!(
                "the submission `{submission}` does not implement any of the labs that are tested. \
                 Check the function `submission()` (in Rust), or `implements` in node.toml (in \
                 other languages)"
            );
            return Err(Stop::of_submission(Defect::NoTests, message));
        }
        let suites =
            suites.into_iter().map(|suite| plan.environment.limits.apply_to_suite(suite)).collect();
        Ok(Self {
            plan,
            source,
            origin: RunOrigin::new(source, harness, base).with_rules(&plan.environment.limits),
            harness,
            suites,
            deadline: None,
            delay_meter: None,
            duration: None,
            memory: None,
            interim: None,
            part: None,
            order: RunOrder::RoundRobin,
            early_stop_check: None,
            points_rule: None,
            style: None,
            progress: ProgressMode::None,
        })
    }

    /// Returns whether this shard must run a suite that checks the submission's source code.
    pub fn has_source_checks(&self) -> bool {
        self.is_first_shard() && self.suites.iter().any(|suite| suite.kind == SuiteKind::Reads)
    }

    /// Returns the limit of the exploration, or `None` if this shard does not explore scenarios.
    fn exploration_limit(&self) -> Option<ExploreLimit> {
        let is_exploration =
            |suite: &SuiteInfo| suite.kind == SuiteKind::Explores && suite.implemented;
        let should_explore = self.is_first_shard() && self.suites.iter().any(is_exploration);
        should_explore.then(|| self.plan.explore.unwrap_or(ExploreLimit::DEFAULT))
    }

    /// Returns whether this is the first shard. Only the first shard checks the source code and
    /// explores scenarios.
    fn is_first_shard(&self) -> bool {
        self.plan.shard.number() == 1
    }

    /// Returns the plan of the whole session, which covers the runs of all shards.
    pub fn plan_for_all_shards(&self, base: &BaseConfig) -> Result<part::Plan> {
        let ids = self.suites.iter().flat_map(|suite| &suite.tests).map(|test| &test.id);
        let mut made_with = crate::build::run_inputs(self.harness, self.source);
        if self.plan.environment.limits.denies_warnings {
            made_with.insert("deny-warnings".to_owned(), true.to_string());
        }
        Ok(part::Plan {
            hidden: ids.filter(|id| base.hidden_tests.is_match(id)).cloned().collect(),
            settings: Some(crate::build::settings_hash(&base.settings)?.unwrap_or_default()),
            suites: self.suites.clone(),
            count: self.plan.count,
            has_only_selected_suites: true,
            made_with,
        })
    }

    /// Creates the `Session`, which describes all runs to execute.
    pub fn session(&self) -> Session {
        let plan = self.plan;
        let (program, programs) = (self.harness.program(), self.harness.programs());
        let plan_tests = |environment: &RunEnvironment| {
            let mut tests = PlannedTest::from_suites(&self.suites, environment);
            for test in &mut tests {
                if programs.get(&test.id).unwrap_or(&program).shares_network() {
                    // Run the test alone, because runs that share the machine's network would
                    // conflict over ports. The time that a run waits for its share of the machine
                    // is not charged to the run.
                    test.load = Load::Alone;
                }
            }
            tests
        };
        let mut tests = plan_tests(&plan.environment);
        let real_clock_tests = match (self.source.has_contracts(), plan.environment.clock) {
            (false, Clock::Sim) => plan_tests(&plan.environment.with_clock(Clock::Real)),
            _ => Vec::new(),
        };
        for (test, real_clock_test) in tests.iter_mut().zip(&real_clock_tests) {
            test.allow_go_attempts(real_clock_test);
        }
        let retries = tests.iter().filter(|_| self.points_rule.is_some()).map(|test| {
            let program = programs.get(&test.id).unwrap_or(&program);
            RetryState::new(plan.count, program.program_folders.is_some())
        });
        let first_run_program = program.command.clone().map(|command| Program {
            command: Some(NodeCommand { check_determinism: true, ..command }),
            ..program.clone()
        });
        let failure_limit = self.points_rule.map(|rule| FailureLimit {
            max_failed_runs: rule.max_failed_runs(plan.count),
            may_be_overruled: !real_clock_tests.is_empty(),
        });
        let recheck = |test| self.memory.map_or_default(|memory| memory.recheck(test, plan));
        Session {
            added: AddedRuns::new(plan.count, self.duration, tests.iter().map(recheck).collect()),
            retries: retries.collect(),
            first_run_program,
            program,
            programs_by_test: programs,
            hang_tracker: HangTracker::new(
                tests.iter().map(|test| test.contract.as_deref()),
                failure_limit,
            ),
            tests,
            real_clock_tests,
            order: self.order,
            count: plan.count,
            jobs: plan.jobs,
            fail_fast: plan.fail_fast,
            denies_warnings: plan.environment.limits.denies_warnings,
            seed: plan.seed,
            shard: plan.shard,
            policy: plan.environment.policy,
            isolation: self.harness.isolation,
            may_share_state: self.harness.may_share_state,
            vlevel: plan.environment.vlevel,
        }
    }

    /// Returns the section of the report that describes the session as a whole.
    pub fn session_info(&self, logs: &LogFolder, base: &BaseConfig) -> reports::Session {
        let environment = &self.plan.environment;
        let mut notes = self.harness.notes.clone();
        // A user who selects tests with `--test` does not expect the other tests to run.
        if self.plan.selection.patterns.is_empty() {
            let texts = self.harness.ungraded_test_notes.iter();
            notes.extend(texts.map(|text| Note::new(text, Subject::Session)));
        }
        notes.extend(self.clock_mismatch_note());
        let simulated =
            self.suites.iter().filter(|suite| suite.clock(environment.clock) == Clock::Sim);
        let contracts = simulated.filter_map(|suite| suite.needs.as_deref());
        let warning = lock_rules::warning(self.harness, contracts);
        notes.extend(warning.map(|text| Note::new(&text, Subject::Warning)));
        if let (Clock::Sim, Err(reason)) =
            (environment.clock, runner::addresses::disable_randomization())
        {
            let text = format!(
                "{reason}. Two runs with the same seed may differ if the code hashes memory \
                 addresses"
            );
            notes.push(Note::new(&text, Subject::Session));
        }
        if self.plan.selection.includes_exploration
            && go::exploration_suite_ids(&self.harness.catalogue).is_empty()
        {
            let text = "the tests with random scenarios (exploration) are skipped, because this Go \
                        lab is not a Raft with the same structure as MIT's Raft lab";
            notes.push(Note::new(text, Subject::Session));
        }
        let mut sandbox = metadata::harness_sandbox_info(self.harness, environment.clock);
        sandbox.isolation = self.effective_isolation();
        reports::Session {
            tool: metadata::tool_info(),
            seed: self.plan.seed,
            clock: environment.clock,
            policy: environment.policy,
            submission: metadata::submission_info(self.source, self.harness, base),
            started: Timestamp::now(),
            logs: Some(logs.folder().to_owned()),
            sandbox: Some(sandbox),
            denies_warnings: environment.limits.denies_warnings,
            notes,
        }
    }

    /// Returns a note that lists the suites that run on a different clock than the user requested.
    fn clock_mismatch_note(&self) -> Option<Note> {
        let requested = self.plan.environment.clock;
        let differs = |suite: &&SuiteInfo| suite.implemented && suite.clock(requested) != requested;
        let suites = self.suites.iter().filter(differs);
        let clock = suites.clone().next()?.clock(requested).name();
        let ids: Vec<String> = suites.map(|suite| suite.id.clone()).collect();
        let text = match &ids[..] {
            [id] => format!("the suite `{id}` always runs on the {clock} clock"),
            _ => format!("the suites `{}` always run on the {clock} clock", ids.join("`, `")),
        };
        Some(Note::new(&text, Subject::Suites(ids)))
    }

    /// Returns the isolation that the runs really get. Tests that start processes, and tests on the
    /// real clock, can be isolated although the user did not request full isolation. The result is
    /// `auto` only if the first run of each test is isolated.
    fn effective_isolation(&self) -> Option<Isolation> {
        let requested = self.harness.isolation?;
        let has_more_runs = self.plan.count > 1 || self.session().added.exist();
        let is_isolated = |suite: &SuiteInfo| {
            let clock = suite.clock(self.plan.environment.clock);
            let has_only_first_runs = !has_more_runs && suite.kind == SuiteKind::Runs;
            let checks_sharing = self.harness.may_share_state && has_only_first_runs;
            suite.processes || requested.for_run(checks_sharing, clock) == Isolation::Full
        };
        let has_runs = |suite: &&SuiteInfo| suite.implemented && suite.kind != SuiteKind::Reads;
        let mut suites = self.suites.iter().filter(has_runs).peekable();
        let is_full = suites.peek().is_some() && suites.all(is_isolated);
        if is_full { Some(Isolation::Full) } else { self.harness.simulated_isolation() }
    }

    /// Executes the runs and returns the report. The machine's capacity is divided into shares. The
    /// number of shares that `holder` can acquire limits the number of parallel runs.
    pub fn run_and_report(
        self,
        session: &Session,
        mut session_info: reports::Session,
        logs: LogFolder,
        holder: &Holder<'_>,
        cancel: &CancelToken,
        reporter: &mut dyn Reporter,
    ) -> Report {
        let earlier_cpu_time = holder.cpu_time();
        let mut collector = self.collector(session, &session_info, logs);
        let start = Instant::now();
        let mut iterations = 0;
        collector.write_interim_if_due();
        reporter.on_event(&Event::Started(session));
        for stage in early_stop::stages(session.count, self.early_stop_check.is_some()) {
            iterations = stage.end;
            deadline::run_with_deadline(self.deadline, cancel, || {
                session.run_iterations(stage, holder, cancel, &mut collector, reporter);
            });
            let is_enough = |check: StopCondition<'_>| {
                check(&collector.aggregate.report(&session_info, start.elapsed(), false))
            };
            if cancel.is_cancelled() || self.early_stop_check.is_some_and(is_enough) {
                break;
            }
        }
        if session.added.exist() {
            deadline::run_with_deadline(self.deadline, cancel, || {
                session.run_added(holder, cancel, &mut collector, reporter);
            });
        }
        let lacks_added_runs = session.added.exist() && cancel.is_cancelled();
        reporter.on_event(&Event::Ended);
        let exploration_cancelled = self.exploration_limit().is_some_and(|limit| {
            let search = graded::search_for_session(limit, self.plan.seed, self.source);
            let mut workers = ExploreWorkers::new(self.harness, session.jobs, holder);
            workers.denies_warnings = session.denies_warnings;
            deadline::run_with_deadline(self.deadline, cancel, || {
                !try_to_explore(&search, &workers, self.progress, cancel, &mut collector)
            })
        });

        session_info.logs = collector.logs.folder_if_used().map(PathBuf::from);
        let ended_early =
            exploration_cancelled || lacks_added_runs || collector.ended_early(session, iterations);
        let mut report = collector.aggregate.report(&session_info, start.elapsed(), ended_early);
        self.annotate_report(&mut report, session, &collector, ended_early);
        // Replace the report's CPU time with the time that `holder` has measured. That time also
        // includes the runs that the report omits, such as cancelled runs.
        report.totals.cpu_s = 0.0;
        report.add_time(Duration::ZERO, holder.cpu_time().saturating_sub(earlier_cpu_time));
        report
    }

    /// Creates the collector for the results of `session`. It already contains the results of the
    /// source checks.
    fn collector<'s>(
        &'s self,
        session: &'s Session,
        session_info: &reports::Session,
        logs: LogFolder,
    ) -> Collector<'s> {
        let interim =
            self.interim.map(|write_report| InterimReporter::new(write_report, session_info));
        let aggregate = empty_aggregate(self.suites.clone(), session);
        let mut collector =
            Collector::new(aggregate, logs, &self.origin, interim, session.tests.len());
        collector.part_file = self.part;
        collector.forecast = (self.deadline.zip(self.delay_meter)).map(|(deadline, meter)| {
            Forecast::new(session, self.exploration_limit(), deadline, meter)
        });
        for check in self.style.iter().flat_map(|style| source_checks(style, &self.origin)) {
            collector.record_check(check);
        }
        collector
    }

    /// Adds to `report` what the results of the runs do not show: the saved files, the reasons for
    /// missing runs, and the number of runs that a retry has replaced.
    fn annotate_report(
        &self,
        report: &mut Report,
        session: &Session,
        collector: &Collector<'_>,
        ended_early: bool,
    ) {
        collector.logs.evidence.add_paths(report);
        report.mark_unchecked_raft(|id| enforces_raft_safety(session, self.harness, id));
        let log_error_note =
            collector.logs.write_error().map(|text| Note::new(text, Subject::Runs));
        let unfinished = MissingRuns { session, collector, deadline: self.deadline };
        let early_end_notes = unfinished.early_end_notes().filter(|_| ended_early);
        report.notes.extend(log_error_note.into_iter().chain(early_end_notes));
        if let Some(forecast) = &collector.forecast {
            forecast.discard_disturbed_runs(report);
            if forecast.is_out_of_time() {
                forecast.report_suspected_hangs(report);
                forecast.excuse_missing_runs(report);
            }
        }
        unfinished.mark_given_up(report);
        for test in report.suites.iter_mut().flat_map(|suite| &mut suite.tests) {
            let mut tests_with_retries = session.tests.iter().zip(&session.retries);
            let entry = tests_with_retries.find(|(planned, _)| planned.id == test.id);
            test.disturbed_runs = entry.map_or(0, |(_, retries)| retries.replaced_runs());
        }
    }
}

/// Returns whether the test `id` is a test of a Go lab in which a violation of Raft's safety
/// properties makes the run fail.
fn enforces_raft_safety(session: &Session, harness: &Harness, id: &str) -> bool {
    match session.tests.iter().position(|planned| planned.id == id) {
        Some(test) => session.enforces_raft_safety(test),
        None => id == exploration::TEST_ID && go::explorer(harness).is_some(),
    }
}

/// Runs the exploration, which searches for bugs with random faults. Returns `false` if `cancel`
/// was triggered before or during the exploration.
fn try_to_explore(
    search: &SearchConfig,
    workers: &ExploreWorkers<'_>,
    progress: ProgressMode,
    cancel: &CancelToken,
    collector: &mut Collector<'_>,
) -> bool {
    if cancel.is_cancelled() {
        return false;
    }
    let progress = progress::start(search, progress);
    collector.aggregate.plan(exploration::TEST_ID, search.max_runs.unwrap_or(0));
    collector.aggregate.set_exploring(exploration::TEST_ID, true);
    graded::explore(search, workers, collector, cancel, &progress);
    if cancel.is_cancelled() {
        return false;
    }
    collector.aggregate.plan(exploration::TEST_ID, 0);
    collector.aggregate.set_exploring(exploration::TEST_ID, false);
    collector.forecast.iter_mut().for_each(Forecast::finish_exploration);
    true
}

/// Returns an `Aggregate` without results, for the tests of `suites` that `session` will run.
fn empty_aggregate(mut suites: Vec<SuiteInfo>, session: &Session) -> Aggregate {
    let planned_runs: BTreeMap<&str, u64> = (0..session.tests.len())
        .map(|test| (session.tests[test].id.as_str(), session.planned_runs(test)))
        .collect();
    let is_first_shard = session.shard.number() == 1;
    for suite in &mut suites {
        suite
            .tests
            .retain(|test| planned_runs.get(&*test.id).map_or(is_first_shard, |runs| *runs > 0));
    }
    suites.retain(|suite| !suite.tests.is_empty());
    let mut aggregate = Aggregate::new(suites, session.count);
    for (test, runs) in planned_runs.into_iter().filter(|(_, runs)| *runs > 0) {
        aggregate.plan(test, runs);
    }
    aggregate
}

/// Converts the findings of the style check into one `SourceCheck` for each style rule.
fn source_checks(findings: &style::Findings, origin: &RunOrigin) -> Vec<SourceCheck> {
    let check = |rule: style::Rule| SourceCheck {
        test: rule.test(),
        failure: style::suite::failure(findings, rule),
        replay: origin.source_check_command(&rule.test()),
    };
    style::Rule::ALL.map(check).into()
}
