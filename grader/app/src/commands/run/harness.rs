//! Decides how much `grader run` builds, and builds the submission.

use protocol::Isolation;

use super::RunCommand;
use crate::build::backends::BuildContext;
use crate::build::{self, Harness, Needs};
use crate::exit::Result;
use crate::grading::Grading;
use crate::plan::RunPlan;
use crate::proof::autograder;
use crate::session::probe;
use crate::signals::Interrupt;
use crate::terminal::{self, Detail};

impl RunCommand<'_> {
    /// Builds the submission and its judge.
    pub(super) fn build_harness(&self, interrupt: &Interrupt) -> Result<Harness> {
        let Self { plan: RunPlan { source, tests, scoring, .. }, base, .. } = *self;
        let needs = Needs {
            suites: &|catalogue| tests.selection.suite_ids(catalogue),
            isolation: tests.environment.isolation,
        };
        if self.is_graded() {
            return build::build_for_points(&BuildContext::new(base, interrupt), source, needs)
                .map_err(|stop| autograder::attribute_build_error(stop, source, base, interrupt));
        }
        build::check_names(source, base, interrupt, |catalogue| tests.selection.check(catalogue))?;
        // If the course configures points, build all suites. The total points must not depend on
        // which suites happen to be built already.
        if scoring.has_point_settings {
            return build::harness_for(source, needs, base, interrupt);
        }
        let build = |needs| {
            build::minimal_harness(source, needs, &tests.selection, base, interrupt, |catalogue| {
                tests.selection.is_covered_by(catalogue)
                    && tests
                        .environment
                        .limits
                        .check(catalogue)
                        .and(scoring.check(catalogue))
                        .is_ok()
            })
        };
        let first_harness = build(needs)?;
        let is_suite_build_deferred =
            (needs.isolation, first_harness.isolation) == (Isolation::Auto, Some(Isolation::Full));
        if !is_suite_build_deferred || self.plan.no_run || self.plan.session_time.is_some() {
            return Ok(first_harness);
        }
        let session = Grading::new(tests, source, &first_harness, base)?.session();
        let Some(saving) = probe::estimate_saving(&session, interrupt.cancel()) else {
            return Ok(first_harness);
        };
        if !build::should_build_suites(saving, base, interrupt)? {
            return Ok(first_harness);
        }
        if base.detail != Detail::Failures {
            terminal::tell(
                "each test passed its first simulated run\nnote: compiling the test suites once, \
                 so that the many remaining runs are faster. To skip this build, pass `--isolation \
                 full`\n",
            );
        }
        // With `none`, the suites are always built. With `auto`, they are then used.
        build(Needs { isolation: Isolation::None, ..needs })?;
        build(needs)
    }
}
