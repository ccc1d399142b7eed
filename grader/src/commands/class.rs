//! `grader class`.

use std::env;
use std::time::Instant;

use go_labs::CourseTests;

use crate::build::artifacts::Artifacts;
use crate::build::prebuilt::BuildFor;
use crate::build::rust::RustBuilder;
use crate::build::servers;
use crate::class::Entry;
use crate::class::call::{self, Call};
use crate::class::choice::Choice;
use crate::class::folders::ReportFolders;
use crate::class::plan::ClassPlan;
use crate::cli::ClassArgs;
use crate::exit::{CLASS_UNFINISHED, PASSED, Result};
use crate::intake::finder::Lab;
use crate::plan::Base;
use crate::signals::Interrupt;
use crate::terminal;
use crate::workers::environment::{Builder, Environment};

/// Grades what is not graded yet, and sums up.
pub(crate) fn class(args: ClassArgs, mut base: Base) -> Result<u8> {
    let go = &mut base.settings.go;
    go.tests = args.go.tests.clone().or_else(|| go.tests.take());
    go.race = args.go.race.unwrap_or(go.race);
    base.settings.starter = args.starter.starter.clone().or(base.settings.starter.take());
    let start = Instant::now();
    let no_run = args.tests.no_run;
    let mut plan = ClassPlan::new(args, &base.settings)?;
    // Without runs, no edit can count, and a refill keeps those that it meets.
    if !no_run {
        plan.intake.workspace.set_edits_aside()?;
    }
    let mut roster = call::members(&plan)?;
    if !plan.repair.is_empty() {
        return call::begin_repairs(&mut plan, &mut roster).map(|()| PASSED);
    }
    warn_of_servers(&roster.entries, &base);
    let has_questions = no_run && call::show_questions(&mut plan, &mut roster)?;
    let folders = &ReportFolders::prepare(&plan.out)?;
    let interrupt = &Interrupt::listen()?;

    let (lab, toolkit) = (plan.intake.finder.lab.clone(), base.toolkit()?);
    let artifacts =
        Artifacts::new(BuildFor::Submissions(&[]), &toolkit, &base.settings.build, interrupt);
    let builder = builder(&lab, &base, &artifacts, interrupt)?;
    let mut sources = roster.entries.iter().flat_map(|entry| &entry.package);
    if lab.course().is_none() && sources.any(|source| source.package().is_some()) {
        // A machine that cannot build these fails before any row is written.
        artifacts.node_side()?;
    }
    let catalogue = &builder.suites()?;
    plan.marking.check(catalogue)?;
    if no_run {
        return Choice::new(&plan, &roster.entries)
            .map(|_| if has_questions { CLASS_UNFINISHED } else { PASSED });
    }
    let examiner = &Environment { base: &base, builder, interrupt };
    let places = [toolkit.root().to_owned(), toolkit.target(), env::temp_dir()];
    let places = places.into_iter().chain(env::home_dir()).collect();
    Call { examiner, catalogue, folders, interrupt, progress: base.progress, places, start }
        .grade(plan, roster)
}

/// Says so where the machine cannot keep the servers of a submission apart.
fn warn_of_servers(entries: &[Entry], base: &Base) {
    let has_servers = |entry: &Entry| matches!(&entry.package, Ok(it) if it.servers().is_some());
    if entries.iter().any(has_servers)
        && let Some(why) = servers::not_apart(&base.sandbox)
    {
        terminal::warn(&why);
    }
}

/// Creates the builder that all submissions share.
fn builder<'a>(
    lab: &'a Lab,
    base: &'a Base,
    artifacts: &'a Artifacts<'a>,
    interrupt: &'a Interrupt,
) -> Result<Builder<'a>> {
    if let Some(course) = lab.course() {
        course.left_out.iter().for_each(|remark| crate::terminal::warn(remark));
        return Ok(Builder::Go(CourseTests { course, builder: base.go(false, interrupt, false)? }));
    }
    Ok(Builder::Rust(RustBuilder::quiet(artifacts, base)))
}
