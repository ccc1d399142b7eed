//! `grader class`.

use std::env;
use std::time::Instant;

use go_labs::CourseTests;
use reports::Shard;

use crate::build::artifacts::Artifacts;
use crate::build::go::GoCourse;
use crate::build::prebuilt::BuildFor;
use crate::build::rust::RustBuilder;
use crate::build::servers;
use crate::class::call::{self, Call};
use crate::class::folders::ReportFolders;
use crate::class::plan::ClassPlan;
use crate::cli::ClassArgs;
use crate::exit::{PASSED, Result};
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

    let class = call::read(ClassPlan::new(args, &base.settings)?, !no_run)?;
    let plan = &class.plan;
    if !plan.repair.is_empty() {
        return call::begin_repairs(class).map(|()| PASSED);
    }
    if let Some(why) = class.has_servers().then(|| servers::not_apart(&base.sandbox)).flatten() {
        terminal::warn(&why);
    }
    // The jobs for a cluster begin with `--no-run --shard`, which builds what all shards need.
    if no_run && plan.shard == Shard::ALL {
        return call::show_questions(class);
    }
    let folders = &ReportFolders::prepare(&plan.out)?;
    let interrupt = &Interrupt::listen()?;

    let (lab, toolkit) = (plan.lab.clone(), base.toolkit()?);
    let artifacts =
        Artifacts::new(BuildFor::Submissions(&[]), &toolkit, &base.settings.build, interrupt);
    let builder = builder(&lab, &base, &artifacts, interrupt)?;
    if lab.course().is_none() && class.has_rust() {
        // A machine that cannot build these fails before any row is written.
        artifacts.node_side()?;
    }
    let catalogue = &builder.suites()?;
    plan.marking.check(catalogue)?;
    if no_run {
        return call::show_questions(class);
    }
    let examiner = &Environment { base: &base, builder, interrupt };
    let places = [toolkit.root().to_owned(), toolkit.target(), env::temp_dir()];
    let places = places.into_iter().chain(env::home_dir()).collect();
    Call { examiner, catalogue, folders, interrupt, progress: base.progress, places, start }
        .grade(class)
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
        let tests = CourseTests { course, builder: base.go(false, interrupt, false)? };
        return Ok(Builder::Go(GoCourse { tests, settings: &base.settings.build }));
    }
    Ok(Builder::Rust(RustBuilder::quiet(artifacts, base)))
}
