//! The part of grading a class that builds and runs. Tests of the rest put a stand-in in its place.

use std::path::PathBuf;

use protocol::{Catalogue, Isolation};
use reports::Report;

use crate::build::Needs;
use crate::exit::Result;
use crate::grading::Grading;
use crate::machine;
use crate::plan::ClassPlan;
use crate::proof::Proof;
use crate::workers::Turn;
use crate::workers::environment::{Builder, Environment, GradeOptions};
use grader_core::plan::TestPlan;
use grader_core::plan::submission::Source;

/// Builds and runs the submissions of a class.
pub trait Examiner: Sync {
    /// All that a run depends on besides the plan, by name.
    fn terms(&self) -> Result<Vec<(&'static str, String)>>;

    /// Builds `source` and starts it, without running a test.
    fn start(&self, source: &Source, tests: &TestPlan) -> Result<()>;

    /// Fails unless the machine can do the work of `plan`, and the course's tests in `catalogue`
    /// pass their [`Proof`].
    fn prove(&self, plan: &ClassPlan, catalogue: &Catalogue) -> Result<()>;

    /// See [`Environment::grade`].
    fn grade(
        &self,
        source: &Source,
        tests: &TestPlan,
        options: GradeOptions<'_>,
        logs: PathBuf,
        turn: Turn<'_>,
    ) -> Result<Report>;

    /// The question about `source`, which does not build or start, if the machine may be the cause.
    fn doubt(&self, _source: &Source) -> Option<String> {
        None
    }
}

impl Examiner for Environment<'_> {
    fn terms(&self) -> Result<Vec<(&'static str, String)>> {
        self.builder.terms()
    }

    fn start(&self, source: &Source, tests: &TestPlan) -> Result<()> {
        let harness = self.build(source, Needs::all(Isolation::Full))?;
        Grading::new(tests, source, &harness, self.base).map(drop)
    }

    fn doubt(&self, source: &Source) -> Option<String> {
        crate::intake::doubts::about_failure(source, &self.base.sandbox)
    }

    fn prove(&self, plan: &ClassPlan, catalogue: &Catalogue) -> Result<()> {
        let (tests, scheme, time) = (&plan.tests, &plan.marking.scheme, plan.submission_time);
        machine::check_jobs(tests.jobs.simulated())?;
        if let Builder::Go(course) = &self.builder {
            course.tests.builder.trial_with(tests.world.clock, tests.jobs.simulated())?;
        }
        Proof { environment: self, catalogue, tests, scheme, time }.check()
    }

    fn grade(
        &self,
        source: &Source,
        tests: &TestPlan,
        options: GradeOptions<'_>,
        logs: PathBuf,
        turn: Turn<'_>,
    ) -> Result<Report> {
        Environment::grade(self, source, tests, options, logs, turn)
    }
}
