//! Defines the interface for building and testing submissions. The tests of this crate replace the
//! real implementation with a fake.

use std::path::PathBuf;

use protocol::{Catalogue, Isolation};
use reports::Report;

use crate::build::Needs;
use crate::exit::Result;
use crate::grading::Grading;
use crate::machine;
use crate::plan::ClassPlan;
use crate::proof::Proof;
use crate::workers::TaskContext;
use crate::workers::environment::{Builder, Environment, GradeOptions};
use grader_core::plan::TestPlan;
use grader_core::plan::submission::Source;

/// Builds the submissions of a class and runs their tests.
pub trait Examiner: Sync {
    /// Returns the settings outside the `ClassPlan` that affect a test run, as pairs of name and
    /// value.
    fn build_settings(&self) -> Result<Vec<(&'static str, String)>>;

    /// Checks that the submission `source` builds and starts, without running a test.
    fn try_start(&self, source: &Source, tests: &TestPlan) -> Result<()>;

    /// Checks that the machine can run the tests of `plan`. Also runs the [`Proof`], which
    /// validates the course's tests in `catalogue` with the reference solution and the starter.
    fn validate_setup(&self, plan: &ClassPlan, catalogue: &Catalogue) -> Result<()>;

    /// Builds the submission `source` and runs its tests. See [`Environment::grade`].
    fn grade(
        &self,
        source: &Source,
        tests: &TestPlan,
        options: GradeOptions<'_>,
        logs: PathBuf,
        turn: TaskContext<'_>,
    ) -> Result<Report>;

    /// Returns a question for the instructor about the submission `source`, which does not build or
    /// start. Returns `None` if nothing suggests that the grading machine is the cause.
    fn failure_question(&self, _source: &Source) -> Option<String> {
        None
    }
}

impl Examiner for Environment<'_> {
    fn build_settings(&self) -> Result<Vec<(&'static str, String)>> {
        self.builder.terms()
    }

    fn try_start(&self, source: &Source, tests: &TestPlan) -> Result<()> {
        let harness = self.build(source, Needs::all(Isolation::Full))?;
        Grading::new(tests, source, &harness, self.base).map(drop)
    }

    fn failure_question(&self, source: &Source) -> Option<String> {
        crate::intake::failure_causes::question_about_failure(source, &self.base.sandbox)
    }

    fn validate_setup(&self, plan: &ClassPlan, catalogue: &Catalogue) -> Result<()> {
        let tests = &plan.tests;
        let time = plan.submission_time(catalogue);
        tests.check_time_limit(catalogue, time, "submission-time")?;
        machine::check_jobs(tests.jobs.max_parallel_simulated())?;
        if let Builder::Go(course) = &self.builder {
            course
                .tests
                .builder
                .trial_with(tests.environment.clock, tests.jobs.max_parallel_simulated())?;
        }
        let scheme = &plan.scoring.scheme;
        Proof { environment: self, catalogue, tests, scheme, time_limit: time }.check()
    }

    fn grade(
        &self,
        source: &Source,
        tests: &TestPlan,
        options: GradeOptions<'_>,
        logs: PathBuf,
        turn: TaskContext<'_>,
    ) -> Result<Report> {
        Environment::grade(self, source, tests, options, logs, turn)
    }
}
