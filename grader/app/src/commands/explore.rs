//! Implements `grader explore`, which searches for violations by running randomly generated fault
//! scenarios.

use std::sync::Arc;

use jiff::Timestamp;
use protocol::{Clock, Isolation};
use reports::exploration::{self, Conclusion, Exploration, Violation};
use reports::terms::Terms;
use reports::units::plural;
use reports::{Shard, Writer};
use runner::Workers;
use runner::shares::Shares;
use scenario::Scenario;

use crate::build::{self, Harness, go, lock_rules};
use crate::cli::ExploreArgs;
use crate::cli::values::Seed;
use crate::exit::{self, NO_TESTS, PASSED, Result, Stop};
use crate::explore::exploration::explore_runs;
use crate::explore::plan::{ExplorePlan, SearchConfig};
use crate::explore::progress;
use crate::explore::reporting::{
    ReportMetadata, add_shrink_result, build_report, parse_failed_run, replay_command,
};
use crate::explore::runs::ExploreWorkers;
use crate::explore::shards::{self, OtherShards};
use crate::explore::shrink::shrink;
use crate::intake;
use crate::lab::{Lab, Labs};
use crate::plan::BaseConfig;
use crate::plan::select::Selection;
use crate::session::metadata;
use crate::session::replay_line::RunOrigin;
use crate::signals::Interrupt;
use crate::terminal::{self, Progress, Screen};

/// Builds the submission and its harness for the exploration that `plan` describes.
fn build_harness(plan: &ExplorePlan, base: &BaseConfig, interrupt: &Interrupt) -> Result<Harness> {
    let (needs, lab) = (build::Needs::all(plan.isolation), plan.search.lab);
    if plan.source.go_package().is_some() {
        let needs = build::Needs { suites: &go::exploration_suite_ids, ..needs };
        let harness = build::harness_for(&plan.source, needs, base, interrupt)?;
        for note in &go::scenario_player(&harness, None)?.notes {
            terminal::tell(&format!("note: {}\n", note.text));
        }
        return Ok(harness);
    }
    let selection = Selection::from_name(lab.name);
    let mut harness =
        build::minimal_harness(&plan.source, needs, &selection, base, interrupt, |catalogue| {
            catalogue.suites.iter().any(|suite| lab.has_suite(suite))
        })?;
    build::exploration::check_explorable(lab, &harness.catalogue)?;
    if (plan.isolation, harness.isolation) == (Isolation::Auto, Some(Isolation::Full)) {
        terminal::tell(
            "note: exploration is faster with `--isolation none`, but the test suites must then be \
             compiled once\n",
        );
    }
    if plan.is_own_code {
        harness.program.workers = Some(Workers::default());
    }
    // `--isolation auto` may isolate the first run of each test. An exploration has no tests, so
    // none of its runs is treated as a first run.
    let isolation = harness.isolation.map(|isolation| isolation.for_run(false, Clock::Sim));
    Ok(Harness { isolation, ..harness })
}

/// Runs `grader explore` and returns the exit code.
///
/// Builds the submission, explores it, and merges the results with the results of other shards.
/// Then shrinks the violations and writes the report.
pub(crate) fn run_exploration(args: ExploreArgs, base: &BaseConfig) -> Result<u8> {
    let mut plan =
        ExplorePlan::new(args, base, |submission| intake::resolve_source(submission, base))?;
    let other_shards = OtherShards::read(&mut plan)?;
    let json = plan.json.as_deref().map(Writer::open).transpose().map_err(exit::write_failed)?;
    let screen = Screen::beside(json.as_ref());
    let interrupt = Interrupt::listen()?;
    let harness = build_harness(&plan, base, &interrupt)?;
    if plan.no_run {
        return Ok(PASSED);
    }
    super::fix_addresses();
    let contracts = plan.search.lab.contracts.iter().map(String::as_str);
    if let Some(warning) = lock_rules::warning(&harness, contracts) {
        terminal::warn(&warning);
    }

    let shares = Shares::new(plan.jobs.total_shares());
    let holder = shares.join();
    let workers = ExploreWorkers::new(&harness, plan.jobs, &holder);
    if let Some(test) = &plan.test {
        let scenario = failing_scenario(test, &plan.search, &harness, &workers, &interrupt)?;
        plan.search.options.servers = vec![scenario.servers];
        plan.search.scenario = Some(Arc::new(scenario));
    }
    let origin = RunOrigin::new(&plan.source, &harness, base);
    let explorer = Explorer { plan: &plan, base, harness: &harness, workers, origin, interrupt };
    let (missing_shards, terms) = (other_shards.missing(&plan), plan.terms(&harness));
    let mut parts = other_shards.into_validated_reports(&terms)?;
    for shard in missing_shards {
        if explorer.interrupt.signal().is_none() {
            let search = SearchConfig { shard, ..plan.search.clone() };
            screen.print(&format_heading(&plan, &search, &harness))?;
            parts.push(explorer.explore(&search, &terms)?);
        }
    }
    let mut report = shards::merge_reports(parts);
    let budget_note = explorer.finalize_report(&mut report);

    let print_result = screen.print(&format!("\n{}", screen.render_exploration(&report)));
    if let Some(json) = json {
        exit::unless_closed(json.write(exploration::json(&report).as_bytes()))?;
    }
    print_result?;
    if let Some(note) = budget_note {
        screen.print(&screen.wrapped(&format!("note: {note}\n")))?;
    }
    if report.outcome == Conclusion::NothingFound && !plan.is_shard {
        explorer
            .unexplored_hint()
            .iter()
            .try_for_each(|hint| screen.print(&format!("note: {hint}\n")))?;
    }
    // A shard exits with 0, because the command that merges the shards decides the verdict.
    let code = if plan.is_shard { PASSED } else { exit_code(&report) };
    Ok(explorer.interrupt.signal().map_or(code, exit::interrupted))
}

/// Reruns `test` with the seed of `search`, and returns the scenario in which the test fails.
///
/// Outside of the test, the same scenario runs with a different thread schedule and may pass. The
/// caller must therefore search for a run that fails again.
fn failing_scenario(
    test: &str,
    search: &SearchConfig,
    harness: &Harness,
    workers: &ExploreWorkers<'_>,
    interrupt: &Interrupt,
) -> Result<Scenario> {
    if !harness.catalogue.suites.iter().flat_map(|suite| &suite.tests).any(|info| info.id == test) {
        let message = format!(
            "there is no test `{}`. Run `grader list` to see all tests",
            test.escape_debug()
        );
        return Err(Stop::new(NO_TESTS, message));
    }
    let result = workers
        .run_test(test, search.seed, search.policy.unwrap_or_default(), interrupt.cancel())
        .map_err(|error| {
            Stop::new(
                exit::SETUP,
                format!("cannot generate a random token (nonce) for the run: {error}"),
            )
        })?;
    if interrupt.signal().is_some() {
        return Err(interrupt.stop());
    }
    let run = format!("test `{test}` with seed {}", Seed(search.seed));
    let Some(failure) = result.failure() else {
        let message = format!(
            "{run} passes, so there is no failing scenario to shrink. Run the test again with \
             `grader run` to find a seed that fails"
        );
        return Err(Stop::new(NO_TESTS, message));
    };
    let scenario = result.record.as_ref().and_then(|record| {
        Some(Scenario::from_history(&record.history)?.with_stall_places(&record.history))
    });
    scenario.ok_or_else(|| {
        let kind = failure.kind;
        let message = format!(
            "{run} fails ({kind}), but did not record a fault scenario that could be shrunk. Use \
             `grader replay` to inspect the failure"
        );
        Stop::new(NO_TESTS, message)
    })
}

/// The plan, harness and workers that an exploration needs.
struct Explorer<'a> {
    plan: &'a ExplorePlan,
    base: &'a BaseConfig,
    harness: &'a Harness,
    workers: ExploreWorkers<'a>,
    origin: RunOrigin,
    interrupt: Interrupt,
}

impl Explorer<'_> {
    /// Performs the exploration runs that `search` specifies, and returns their report.
    fn explore(&self, search: &SearchConfig, terms: &Terms) -> Result<Exploration> {
        let started = Timestamp::now();
        let progress = progress::start(search, self.base.progress);
        let cancel = self.interrupt.cancel();
        let findings = explore_runs(search, &self.workers, cancel, &progress);
        if let Some(message) = findings.unimplemented_reason() {
            return Err(Stop::new(NO_TESTS, message));
        }
        let about = ReportMetadata {
            submission: metadata::submission_info(&self.plan.source, self.harness, self.base),
            origin: &self.origin,
            terms: terms.clone(),
            sandbox: metadata::harness_sandbox_info(self.harness, Clock::Sim),
            started,
            interrupted: self.interrupt.signal().is_some(),
        };
        Ok(build_report(search, about, findings))
    }

    /// Returns a hint about optional faults or another lab that could also be explored. There is no
    /// hint about a choice that the user made explicitly on the command line.
    fn unexplored_hint(&self) -> Option<String> {
        let SearchConfig { lab, options, .. } = &self.plan.search;
        if options.faults.is_empty() && !self.plan.has_faults && lab.folder.is_some() {
            return Some(
                "add `--faults all` to test more kinds of faults, such as held-back messages, \
                 duplicate messages and paused servers"
                    .into(),
            );
        }
        let builds_on_lab = |other: &&Lab| other.starter.builds_on.as_deref() == Some(lab.name);
        let mut other_labs =
            Labs::explorable().filter(builds_on_lab).filter(|_| !self.plan.has_lab);
        let other = other_labs.find(|other| self.workers.implements(&other.contracts[0]))?.name;
        Some(format!(
            "only the lab `{}` was explored. To explore the lab `{other}` too, run `grader explore \
             {other}`",
            lab.name
        ))
    }

    /// Shrinks the violations in `report`. A shard does not shrink its violations, because other
    /// shards may have found the same violations.
    ///
    /// Returns a note for the user if a limit ended the search or the shrinking.
    fn finalize_report(&self, report: &mut Exploration) -> Option<&'static str> {
        if !self.plan.search.keep_going {
            // Keep only the first violation, which is the same for any number of parallel jobs.
            // Later violations come from runs that happened to be in progress.
            report.violations.truncate(1);
        }
        let mut is_out_of_budget = false;
        if !self.plan.is_shard {
            report.part = None;
            let progress = progress::start(&self.plan.search, self.base.progress);
            for violation in &mut report.violations {
                is_out_of_budget |= self.shrink_violation(violation, &progress);
            }
        }
        report.interrupted |= self.interrupt.signal().is_some();
        if report.interrupted || self.plan.is_shard {
            None
        } else if report.outcome == Conclusion::NothingFound {
            Some("the search stopped at its limit. To search longer, raise `--for` or `--runs`")
        } else {
            is_out_of_budget.then_some(
                "shrinking stopped at its limit, so a smaller scenario may exist. To shrink \
                 longer, raise `--shrink-for` or `--shrink-runs`",
            )
        }
    }

    /// Updates the replay command of `violation`, and shrinks its scenario if shrinking is enabled.
    /// Returns `true` if the limit for shrinking was reached.
    fn shrink_violation(&self, violation: &mut Violation, progress: &Progress) -> bool {
        let failed_run =
            parse_failed_run(&violation.found).expect("a scenario was written as it is read");
        // Regenerate the replay command, because the violation may have been found on another
        // machine.
        violation.found.replay = replay_command(&self.origin, &failed_run);
        let Some(budget) = self.plan.shrink.filter(|_| self.interrupt.signal().is_none()) else {
            return false;
        };
        let shrunk = shrink(&self.workers, &failed_run, budget, self.interrupt.cancel(), progress);
        let is_out_of_budget = shrunk.is_out_of_budget;
        add_shrink_result(&self.origin, violation, shrunk);
        is_out_of_budget
    }
}

/// Returns the line that is printed before the exploration starts. The line includes the seed, so
/// that the user knows the seed even if the exploration does not finish.
fn format_heading(plan: &ExplorePlan, search: &SearchConfig, harness: &Harness) -> String {
    let servers: Vec<String> = search.options.servers.iter().map(ToString::to_string).collect();
    let policy = match search.policy {
        _ if plan.source.go_package().is_some() => String::new(),
        Some(policy) => format!(", {policy}"),
        None => ", mixed scheduling policies".to_owned(),
    };
    let runs = search.max_shard_runs().map(|runs| plural(runs, "run"));
    let time = search.max_time.map(grader_base::duration::format);
    let shard = match search.shard {
        Shard::ALL => String::new(),
        shard => format!(", shard {shard}"),
    };
    let lab = if plan.has_lab { format!("{} ", search.lab.name) } else { String::new() };
    let lab =
        plan.test.as_ref().map_or(lab, |test| format!("the failing scenario of test `{test}` "));
    let limits: Vec<String> = [runs, time].into_iter().flatten().collect();
    format!(
        "{submission}: exploring {lab}for {limits}, {jobs} at a time, with {servers} \
         server{s}{policy}, seed {seed}{shard}\n",
        submission = harness.catalogue.submission,
        limits = limits.join(" or "),
        jobs = plan.jobs.max_parallel_simulated(),
        servers = servers.join(", "),
        s = if search.options.servers == [1] { "" } else { "s" },
        seed = Seed(search.seed),
    )
}

/// Returns the exit code for the outcome of an exploration.
fn exit_code(report: &Exploration) -> u8 {
    match report.outcome {
        Conclusion::Violation => exit::TESTS_FAILED,
        Conclusion::Undetermined => exit::UNDETERMINED,
        Conclusion::NothingFound => PASSED,
    }
}
