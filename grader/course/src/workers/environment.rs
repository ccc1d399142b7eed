//! Builds and runs one submission while several submissions share the machine.

use std::path::PathBuf;
use std::time::Duration;

use reports::Report;
use reports::score::Flaky;
use runner::shares::Load;

use super::TaskContext;
use crate::build::backends::BuildContext;
pub use crate::build::backends::Builder;
use crate::build::{self, Harness, Needs};
use crate::exit::Result;
use crate::grading::Grading;
use crate::plan::scoring::TestPatterns;
use crate::plan::submission::Source;
use crate::plan::{BaseConfig, TestPlan};
use crate::progress::ProgressReporter;
use crate::session::early_stop::StopCondition;
use crate::session::event::Reporter;
use crate::session::logs::LogFolder;
use crate::session::queue::RunOrder;
use crate::session::second_opinion::{RealClockBudget, RealClockRunner};
use crate::session::timelines;
use crate::signals::Interrupt;
use crate::terminal::ProgressMode;

/// The settings and the builder that are shared by all submissions being graded.
pub struct Environment<'a> {
    /// The settings that apply to all submissions.
    pub base: &'a BaseConfig,
    /// The builder that compiles the submissions.
    pub builder: Builder<'a>,
    /// The interrupt signal (such as Ctrl-C) that stops the grading.
    pub interrupt: &'a Interrupt,
}

/// Options for grading a submission that are not part of the test plan.
#[derive(Default)]
pub struct GradeOptions<'a> {
    /// A callback that decides when further runs are unnecessary. With `None`, grading never stops
    /// early for this reason.
    pub early_stop: Option<StopCondition<'a>>,
    /// The order in which the submission's runs are started.
    pub order: RunOrder,
    /// The rule for flaky tests, if the result is used for a grade. See [`Grading::points_rule`].
    pub points_rule: Option<Flaky>,
    /// Whether timelines are saved for some of the failing runs.
    pub save_timelines: bool,
    /// The time budget for rerunning failures on the real clock, in addition to the submission's
    /// time limit. With `None`, failures are not rerun.
    pub real_clock_budget: Option<Duration>,
    /// An optional reporter that receives the events of the test session.
    pub reporter: Option<&'a mut dyn Reporter>,
}

impl Environment<'_> {
    /// Builds a submission. See [`build::build_for_points`] for how a build failure is attributed
    /// to the submission or to the machine.
    pub fn build(&self, source: &Source, needs: Needs<'_>) -> Result<Harness> {
        build::build_for_points(&self.tools(), source, needs).map(Harness::checking_determinism)
    }

    fn tools(&self) -> BuildContext<'_> {
        BuildContext {
            shared_builder: Some(&self.builder),
            ..BuildContext::new(self.base, self.interrupt)
        }
    }

    /// Builds a submission and runs its tests, abandoning tests that hang. The logs and timelines
    /// of failing runs are written to the folder `logs`.
    ///
    /// The machine may be at fault if the report is unexpectedly incomplete, or if a process
    /// crashed or exited in a run that counts for a grade. The grader then builds and starts [code
    /// that is known to work](build::trial). If that also fails, an error is returned instead of
    /// the report.
    pub fn grade(
        &self,
        source: &Source,
        plan: &TestPlan,
        options: GradeOptions<'_>,
        logs: PathBuf,
        task: TaskContext<'_>,
    ) -> Result<Report> {
        // Do not count the build against the submission's time limit. The build time depends on
        // what the machine has compiled before, such as Go's standard library. Builds have their
        // own time limits.
        let core = task.holder.take_untimed(Load::Core);
        let harness = self.build(
            source,
            Needs {
                suites: &|catalogue| plan.selection.suite_ids(catalogue),
                isolation: plan.environment.isolation,
            },
        )?;
        drop(core);
        self.run(source, &harness, plan, options, logs, task)
    }

    /// Runs the tests like [`grade`](Self::grade), for a submission whose `harness` is already
    /// built.
    pub(crate) fn run(
        &self,
        source: &Source,
        harness: &Harness,
        plan: &TestPlan,
        options: GradeOptions<'_>,
        logs: PathBuf,
        task: TaskContext<'_>,
    ) -> Result<Report> {
        let TaskContext { cancel, holder } = task;
        let mut grading = Grading::new(plan, source, harness, self.base)?;
        grading.early_stop_check = options.early_stop;
        grading.order = options.order;
        grading.points_rule = options.points_rule;
        if let Some(package) = source.package().filter(|_| grading.has_source_checks()) {
            let _core = holder.take_untimed(Load::Core);
            grading.style =
                Some(self.tools().with_rust_builder(|builder| builder.check_style(package))?);
        }
        let session = grading.session();
        let mut logs = LogFolder::prepare(None, || logs)?;
        logs.evidence.keeps_timelines = options.save_timelines;
        let about = grading.session_info(&logs, self.base);
        let folder = logs.folder().to_owned();
        let quiet = &mut ProgressReporter::new(ProgressMode::None);
        let reporter = options.reporter.unwrap_or(quiet);
        let mut report = grading.run_and_report(&session, about, logs, holder, cancel, reporter);
        let has_deaths =
            options.points_rule.is_some() && crate::build::trial::has_crash_or_exit(&report);
        if (has_deaths || (report.interrupted && !plan.fail_fast))
            && self.interrupt.signal().is_none()
        {
            let _core = holder.take_untimed(Load::Core);
            self.tools().trial(source, "")?;
        }
        let real_clock = RealClockRunner {
            session: &session,
            holder,
            cancel: self.interrupt.cancel_aftermath(),
            budget: options.real_clock_budget.map(RealClockBudget::for_review),
        };
        real_clock.resolve_disputes(&mut report, self.base.settings.go.disputes, reporter);
        if options.save_timelines {
            let _core = holder.take_for(Load::Core);
            timelines::save_timelines(
                &mut report,
                &session,
                &folder,
                &TestPatterns::default(),
                cancel,
            );
        }
        Ok(report)
    }
}
