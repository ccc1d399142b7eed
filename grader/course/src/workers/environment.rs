//! Builds and runs a submission when several share a machine.

use std::path::PathBuf;
use std::time::Duration;

use reports::Report;
use runner::shares::Load;

use super::Turn;
pub use crate::build::backends::Builder;
use crate::build::backends::Tools;
use crate::build::{self, Harness, Needs};
use crate::exit::Result;
use crate::grading::Grading;
use crate::plan::submission::Source;
use crate::plan::{Base, TestPlan};
use crate::session::early_stop::Enough;
use crate::session::event::Reporter;
use crate::session::logs::Logs;
use crate::session::progress::ProgressReporter;
use crate::session::queue::Order;
use crate::session::second_opinion::{Budget, RealClock};
use crate::session::timelines;
use crate::signals::Interrupt;
use crate::terminal::ProgressMode;

/// Settings and builder that all submissions share.
pub struct Environment<'a> {
    /// The settings.
    pub base: &'a Base,
    /// How submissions are built.
    pub builder: Builder<'a>,
    /// When to stop.
    pub interrupt: &'a Interrupt,
}

/// How a submission is graded, beside the plan.
#[derive(Default)]
#[allow(clippy::struct_excessive_bools, reason = "independent options")]
pub struct GradeOptions<'a> {
    /// When no more runs are worth their time; none for never.
    pub enough: Option<Enough<'a>>,
    /// The order of its runs.
    pub order: Order,
    /// Whether a run that passes with a warning counts as one that fails.
    pub warnings_fail: bool,
    /// Whether points are at stake, so that a failure counts only when it repeats.
    pub is_for_points: bool,
    /// Whether timelines of some failing runs are kept.
    pub pictures: bool,
    /// The time for trying failures on the real clock, beside the submission's own; none where they
    /// are not tried.
    pub confirms: Option<Duration>,
    /// The receiver of the session's events, if there is one.
    pub reporter: Option<&'a mut dyn Reporter>,
}

impl Environment<'_> {
    /// Builds a submission. See [`build::for_points`] for whom a failure is blamed on.
    pub fn build(&self, source: &Source, needs: Needs<'_>) -> Result<Harness> {
        build::for_points(&self.tools(), source, needs).map(Harness::checking_determinism)
    }

    fn tools(&self) -> Tools<'_> {
        Tools { shared: Some(&self.builder), ..Tools::new(self.base, self.interrupt) }
    }

    /// Builds a submission and runs its tests, giving up those that hang. Logs of failing runs go
    /// to the folder `logs`, and so do timelines. A report that is cut short is returned only if
    /// the machine passes the [trial](build::trial).
    pub fn grade(
        &self,
        source: &Source,
        plan: &TestPlan,
        options: GradeOptions<'_>,
        logs: PathBuf,
        turn: Turn<'_>,
    ) -> Result<Report> {
        // How long a build takes depends on what the machine has compiled before, such as Go's own
        // library. Builds have time limits of their own.
        let core = turn.holder.take_untimed(Load::Core);
        let harness = self.build(
            source,
            Needs { suites: &|all| plan.selection.ids(all), isolation: plan.world.isolation },
        )?;
        drop(core);
        self.run(source, &harness, plan, options, logs, turn)
    }

    /// Like [`grade`](Self::grade), for a submission whose `harness` is built.
    pub fn run(
        &self,
        source: &Source,
        harness: &Harness,
        plan: &TestPlan,
        options: GradeOptions<'_>,
        logs: PathBuf,
        turn: Turn<'_>,
    ) -> Result<Report> {
        let Turn { cancel, holder } = turn;
        let mut grading = Grading::new(plan, source, harness, self.base)?;
        grading.enough = options.enough;
        grading.order = options.order;
        grading.is_for_points = options.is_for_points;
        grading.warnings_fail = options.warnings_fail;
        if let Some(package) = source.package().filter(|_| grading.reads()) {
            let _core = holder.take_untimed(Load::Core);
            grading.style = Some(self.tools().rust(|builder| builder.look(package))?);
        }
        let session = grading.session();
        let logs = Logs::prepare(None, || logs)?;
        let about = grading.about(&logs, self.base);
        let folder = logs.folder().to_owned();
        let quiet = &mut ProgressReporter::new(ProgressMode::None);
        let reporter = options.reporter.unwrap_or(quiet);
        let mut report = grading.report(&session, about, logs, holder, cancel, reporter);
        let has_deaths = options.is_for_points && crate::build::trial::has_deaths(&report);
        if (has_deaths || (report.interrupted && !plan.fail_fast))
            && self.interrupt.signal().is_none()
        {
            let _core = holder.take_untimed(Load::Core);
            self.tools().trial(source, "")?;
        }
        let real_clock = RealClock {
            session: &session,
            holder,
            cancel: self.interrupt.cancel_aftermath(),
            budget: options.confirms.map(Budget::for_review),
        };
        real_clock.settle(&mut report, self.base.settings.go.disputes, reporter);
        if options.pictures {
            let _core = holder.take_for(Load::Core);
            timelines::keep(&mut report, &session, &folder, cancel);
        }
        Ok(report)
    }
}
