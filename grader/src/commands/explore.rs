//! `grader explore`.

use std::sync::Arc;

use jiff::Timestamp;
use protocol::{Clock, Isolation};
use reports::exploration::{self, Conclusion, Exploration, Violation};
use reports::terms::Terms;
use reports::units::plural;
use reports::{Shard, Writer};
use runner::fork_server::ForkServers;
use runner::shares::Shares;
use scenario::Scenario;

use crate::build::{self, Harness, go, lock_rules};
use crate::cli::ExploreArgs;
use crate::cli::values::Seed;
use crate::exit::{self, NO_TESTS, PASSED, Result, Stop};
use crate::explore::account::{About, account, add_shrunk, replay, told};
use crate::explore::drawn::ExploreWorkers;
use crate::explore::exploration::explore_runs;
use crate::explore::plan::{ExplorePlan, Search};
use crate::explore::progress;
use crate::explore::shards::{self, OtherShards};
use crate::explore::shrink::shrink;
use crate::intake;
use crate::lab::{Lab, Labs};
use crate::plan::Base;
use crate::plan::select::Selection;
use crate::session::about;
use crate::session::replay_line::Origin;
use crate::signals::Interrupt;
use crate::terminal::{self, Progress, Screen};

/// Builds the submission for the runs of `plan`.
fn harness(plan: &ExplorePlan, base: &Base, interrupt: &Interrupt) -> Result<Harness> {
    let (needs, lab) = (build::Needs::all(plan.isolation), plan.search.lab);
    if plan.source.go().is_some() {
        let needs = build::Needs { suites: &go::exploring, ..needs };
        let harness = build::harness_for(&plan.source, needs, base, interrupt)?;
        for note in &go::player(&harness, None)?.notes {
            terminal::tell(&format!("note: {note}\n"));
        }
        return Ok(harness);
    }
    let selection = Selection::of(lab.name);
    let mut harness =
        build::harness_with(&plan.source, needs, &selection, base, interrupt, |all| {
            all.suites.iter().any(|suite| lab.has(suite))
        })?;
    build::exploration::check(lab, &harness.catalogue)?;
    if (plan.isolation, harness.isolation) == (Isolation::Auto, Some(Isolation::Full)) {
        terminal::tell("note: --isolation none explores faster, after one build of the suites\n");
    }
    if plan.is_own {
        harness.program.fork_servers = ForkServers::for_own_code();
    }
    // An exploration has no tests, and so no first runs.
    let isolation = harness.isolation.map(|isolation| isolation.of_run(false, Clock::Sim));
    Ok(Harness { isolation, ..harness })
}

/// Builds, explores, joins that with what others found, shrinks, reports.
pub(crate) fn explore(args: ExploreArgs, base: &Base) -> Result<u8> {
    let mut plan = ExplorePlan::new(args, base, |named| intake::source(named, base))?;
    let others = OtherShards::read(&mut plan)?;
    let json = plan.json.as_deref().map(Writer::open).transpose().map_err(exit::write_failed)?;
    let screen = Screen::beside(json.as_ref());
    let interrupt = Interrupt::listen()?;
    let harness = harness(&plan, base, &interrupt)?;
    if plan.no_run {
        return Ok(PASSED);
    }
    if let Err(why) = runner::addresses::fix() {
        terminal::warn(&format!("{why}; a run may differ where a hash depends on addresses"));
    }
    let contracts = plan.search.lab.contracts.iter().map(String::as_str);
    if let Some(warning) = lock_rules::warning(&harness, contracts) {
        terminal::warn(&warning);
    }

    let shares = Shares::new(plan.jobs.shares());
    let holder = shares.join();
    let workers = ExploreWorkers::new(&harness, plan.jobs, &holder);
    if let Some(test) = &plan.test {
        let scenario = failing_scenario(test, &plan.search, &harness, &workers, &interrupt)?;
        plan.search.options.servers = vec![scenario.servers];
        plan.search.scenario = Some(Arc::new(scenario));
    }
    let origin = Origin::new(&plan.source, &harness, base);
    let explorer = Explorer { plan: &plan, base, harness: &harness, workers, origin, interrupt };
    let (missing, terms) = (others.missing(&plan), plan.terms(&harness));
    let mut parts = others.on(&terms)?;
    for shard in missing {
        if explorer.interrupt.signal().is_none() {
            let search = Search { shard, ..plan.search.clone() };
            screen.print(&heading(&plan, &search, &harness))?;
            parts.push(explorer.explore(&search, &terms)?);
        }
    }
    let found = explorer.conclude(shards::join(parts));

    let shown = screen.print(&format!("\n{}", screen.render_exploration(&found)));
    if let Some(json) = json {
        exit::unless_closed(json.write(exploration::json(&found).as_bytes()))?;
    }
    shown?;
    if found.outcome == Conclusion::NothingFound && !plan.is_part {
        explorer.left_out().iter().try_for_each(|what| screen.print(&format!("note: {what}\n")))?;
    }
    // Whoever joins the parts judges them.
    let code = if plan.is_part { PASSED } else { code(&found) };
    Ok(explorer.interrupt.signal().map_or(code, exit::interrupted))
}

/// Repeats the run of `test` that has the seed of `search`, and returns the scenario that it fails
/// in. Alone, that scenario has another schedule, so a search must make it fail again.
fn failing_scenario(
    test: &str,
    search: &Search,
    harness: &Harness,
    workers: &ExploreWorkers<'_>,
    interrupt: &Interrupt,
) -> Result<Scenario> {
    if !harness.catalogue.suites.iter().flat_map(|suite| &suite.tests).any(|known| known.id == test)
    {
        let message = format!("no test `{}`; `grader list` shows all tests", test.escape_debug());
        return Err(Stop::new(NO_TESTS, message));
    }
    let result = workers
        .make_test(test, search.seed, search.policy.unwrap_or_default(), interrupt.cancel())
        .map_err(|error| Stop::new(exit::SETUP, format!("cannot draw a nonce: {error}")))?;
    if interrupt.signal().is_some() {
        return Err(interrupt.stop());
    }
    let run = format!("{test} with seed {}", Seed(search.seed));
    let Some(failure) = result.failure() else {
        let message = format!("{run} passes, so there is nothing to shrink; run the test again");
        return Err(Stop::new(NO_TESTS, message));
    };
    let scenario =
        result.record.as_ref().and_then(|record| Scenario::from_history(&record.history));
    scenario.ok_or_else(|| {
        let kind = failure.kind;
        let message = format!("{run} names no scenario ({kind}); `grader replay` shows that run");
        Stop::new(NO_TESTS, message)
    })
}

/// All that exploring takes.
struct Explorer<'a> {
    plan: &'a ExplorePlan,
    base: &'a Base,
    harness: &'a Harness,
    workers: ExploreWorkers<'a>,
    origin: Origin,
    interrupt: Interrupt,
}

impl Explorer<'_> {
    /// Makes the runs that `search` says.
    fn explore(&self, search: &Search, terms: &Terms) -> Result<Exploration> {
        let started = Timestamp::now();
        let progress = progress::start(search, self.base.progress);
        let cancel = self.interrupt.cancel();
        let findings = explore_runs(search, &self.workers, cancel, &progress);
        if let Some(message) = findings.unwritten() {
            return Err(Stop::new(NO_TESTS, message));
        }
        let about = About {
            submission: about::submission(&self.plan.source, self.harness, self.base),
            origin: &self.origin,
            terms: terms.clone(),
            sandbox: about::confinement(self.harness, Clock::Sim),
            started,
            interrupted: self.interrupt.signal().is_some(),
        };
        Ok(account(search, about, findings))
    }

    /// What could be explored and was not, unless the flags have left it out.
    fn left_out(&self) -> Option<String> {
        let Search { lab, options, .. } = &self.plan.search;
        if options.faults.is_empty() && !self.plan.has_faults && lab.folder.is_some() {
            return Some(
                "`--faults all` also draws held and duplicate messages, pauses and more".into(),
            );
        }
        let builds_on_it = |other: &&Lab| other.starter.builds_on.as_deref() == Some(lab.name);
        let mut others = Labs::explorable().filter(builds_on_it).filter(|_| !self.plan.has_lab);
        let other = others.find(|other| self.workers.implements(&other.contracts[0]))?.name;
        Some(format!("this explored {}; `grader explore {other}` explores {other}", lab.name))
    }

    /// Makes violations smaller. Those of a shard stay as they are: others may have the same.
    fn conclude(&self, mut found: Exploration) -> Exploration {
        if !self.plan.search.keep_going {
            // The others were under way by chance; the first is the same whatever runs beside it.
            found.violations.truncate(1);
        }
        if !self.plan.is_part {
            found.part = None;
            let progress = progress::start(&self.plan.search, self.base.progress);
            for violation in &mut found.violations {
                self.shrink(violation, &progress);
            }
        }
        found.interrupted |= self.interrupt.signal().is_some();
        found
    }

    /// Makes a violation smaller, if that is wanted.
    fn shrink(&self, violation: &mut Violation, progress: &Progress) {
        let ended = told(&violation.found).expect("a scenario was written as it is read");
        // It may have been found on another machine.
        violation.found.replay = replay(&self.origin, &ended);
        if let Some(effort) = self.plan.shrink.filter(|_| self.interrupt.signal().is_none()) {
            let cancel = self.interrupt.cancel();
            let shrunk = shrink(&self.workers, &ended, effort, cancel, progress);
            add_shrunk(&self.origin, violation, shrunk);
        }
    }
}

/// The line that says what is about to be explored. It names the seed, so that the seed is known
/// whatever happens.
fn heading(plan: &ExplorePlan, search: &Search, harness: &Harness) -> String {
    let servers: Vec<String> = search.options.servers.iter().map(ToString::to_string).collect();
    let policy = match search.policy {
        _ if plan.source.go().is_some() => String::new(),
        Some(policy) => format!(", {policy}"),
        None => ", mixed policies".to_owned(),
    };
    let runs = search.own_runs().map(|runs| plural(runs, "run"));
    let time = search.time.map(|time| humantime::format_duration(time).to_string());
    let shard = match search.shard {
        Shard::ALL => String::new(),
        shard => format!(", shard {shard}"),
    };
    let lab = if plan.has_lab { format!("{} ", search.lab.name) } else { String::new() };
    let lab = plan.test.as_ref().map_or(lab, |test| format!("the failing scenario of {test} "));
    let much: Vec<String> = [runs, time].into_iter().flatten().collect();
    format!(
        "{}: exploring {lab}for {}, {} at a time, {} server{}{policy}, seed {}{shard}\n",
        harness.catalogue.submission,
        much.join(" or "),
        plan.jobs.simulated(),
        servers.join(", "),
        if search.options.servers == [1] { "" } else { "s" },
        Seed(search.seed),
    )
}

/// The exit code that a finding deserves.
fn code(found: &Exploration) -> u8 {
    match found.outcome {
        Conclusion::Violation => exit::TESTS_FAILED,
        Conclusion::Undetermined => exit::UNDETERMINED,
        Conclusion::NothingFound => PASSED,
    }
}
