//! Implements `grader class`, which grades the submissions of a whole class.

use std::env;
use std::time::Instant;

use confine::Sandbox;
use grader_go::CourseTests;
use grader_go::build::network::uses_ports;
use reports::Shard;

use crate::build::artifacts::{Artifacts, BuildFor};
use crate::build::builder::RustBuilder;
use crate::build::go::GoCourse;
use crate::build::servers;
use crate::class::folders::ReportFolders;
use crate::class::invocation::{self, Invocation};
use crate::class::plan::ClassPlan;
use crate::cli::ClassArgs;
use crate::exit::{PASSED, Result, Stop, UNCONFINED};
use crate::intake::finder::SubmissionKind;
use crate::plan::BaseConfig;
use crate::signals::Interrupt;
use crate::terminal;
use crate::workers::environment::{Builder, Environment};

/// Grades the submissions of a class that have no result yet, and prints a summary. Returns the
/// exit code.
pub(crate) fn grade_class(args: ClassArgs, mut base: BaseConfig) -> Result<u8> {
    let go = &mut base.settings.go;
    go.tests = args.go.tests.clone().or_else(|| go.tests.take());
    go.race = args.go.race.unwrap_or(go.race);
    base.settings.starter = args.starter.starter.clone().or(base.settings.starter.take());
    let start = Instant::now();
    let no_run = args.tests.no_run;

    let class = invocation::load_class(ClassPlan::new(args, &base.settings)?, !no_run)?;
    let plan = &class.plan;
    if !plan.repair.is_empty() {
        return invocation::begin_repairs(class).map(|()| PASSED);
    }
    if !no_run && base.chosen_sandbox_mode.is_none() {
        base.sandbox = sandbox_for_classmates(&base.sandbox, &plan.lab)?;
    }
    if let Some(warning) =
        class.has_servers().then(|| servers::isolation_warning(&base.sandbox)).flatten()
    {
        terminal::warn(&warning);
    }
    // With `--no-run --shard`, do not return early. The first job on a compute cluster uses these
    // flags to build everything that the shards need.
    if no_run && plan.shard == Shard::ALL {
        return invocation::show_questions(class);
    }
    let folders = &ReportFolders::prepare(&plan.out_folder)?;
    let interrupt = &Interrupt::listen()?;

    let (lab, toolkit) = (plan.lab.clone(), base.toolkit()?);
    let artifacts =
        Artifacts::new(BuildFor::Submissions(&[]), &toolkit, &base.settings.build, interrupt);
    let builder = create_builder(&lab, &base, &artifacts, interrupt)?;
    if lab.go_course().is_none() && class.has_rust() {
        // Build the libraries first, so that a machine that cannot build them fails before any
        // student's result is written.
        artifacts.node_side()?;
    }
    let catalogue = &builder.suites()?;
    plan.scoring.check(catalogue)?;
    if no_run {
        return invocation::show_questions(class);
    }
    let environment = &Environment { base: &base, builder, interrupt };
    let private_folders = [toolkit.root().to_owned(), toolkit.target_dir(), env::temp_dir()];
    let private_folders = private_folders.into_iter().chain(env::home_dir()).collect();
    Invocation {
        examiner: environment,
        catalogue,
        folders,
        interrupt,
        progress: base.progress,
        private_folders,
        start,
    }
    .grade(class)
}

/// Returns `sandbox` for a class whose instructor has not chosen a sandbox mode. Fails unless the
/// machine keeps each submission of `lab` from other people's files and from the network.
fn sandbox_for_classmates(sandbox: &Sandbox, lab: &SubmissionKind) -> Result<Sandbox> {
    let refuse = |problem: String, risk: &str| {
        let remedy = "Use another machine, or pass `--sandbox auto` to accept this risk";
        Stop::new(UNCONFINED, format!("{problem}. A submission could therefore {risk}. {remedy}"))
    };
    let sandbox = sandbox.requiring_files_and_network().map_err(|missing| {
        refuse(missing.to_string(), "read its classmates' files or reach other hosts")
    })?;
    if let (Some(course), Err(reason)) = (lab.go_course(), sandbox.own_network())
        && course.sources().unwrap_or_default().into_iter().any(|(_, text)| uses_ports(&text))
    {
        return Err(refuse(format!("the lab uses TCP or UDP, but {reason}"), "reach other hosts"));
    }
    Ok(sandbox)
}

/// Creates the builder that is used for all submissions of the class.
fn create_builder<'a>(
    lab: &'a SubmissionKind,
    base: &'a BaseConfig,
    artifacts: &'a Artifacts<'a>,
    interrupt: &'a Interrupt,
) -> Result<Builder<'a>> {
    if let Some(course) = lab.go_course() {
        course.left_out.iter().for_each(|warning| crate::terminal::warn(warning));
        let tests = CourseTests { course, builder: base.go_builder(false, interrupt, false)? };
        return Ok(Builder::Go(GoCourse { tests, settings: &base.settings.build }));
    }
    Ok(Builder::Rust(RustBuilder::quiet(artifacts, base)))
}
