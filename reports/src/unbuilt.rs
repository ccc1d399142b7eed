//! Handles labs of a course that do not build. Every test of such a lab fails, but the build error
//! is shown only once.

use crate::model::{FailureGroup, Report, TestReport};
use crate::units::plural;

/// The value of the failure's `step` field in every test of a lab that does not build.
///
/// Reports store this string to mark such tests, so it must not be reworded.
pub const STEP: &str = "building the lab";

/// A lab that does not build, with the tests that fail as a result.
#[derive(Debug)]
pub(crate) struct Unbuilt<'a> {
    /// The build failure. Its message names the lab, and its details contain the compiler output.
    pub(crate) failure: &'a FailureGroup,
    /// The tests that fail because the lab does not build. The list is never empty.
    pub(crate) tests: Vec<&'a TestReport>,
}

impl Unbuilt<'_> {
    /// Describes the effect of the build failure, such as `all 29 tests of this lab fail …`.
    pub(crate) fn consequence(&self) -> String {
        match self.tests.len() as u64 {
            1 => "the only test of this lab counts as failed".to_owned(),
            tests => format!("all {} of this lab count as failed", plural(tests, "test")),
        }
    }
}

impl TestReport {
    /// Returns whether the test fails because its lab does not build.
    pub(crate) fn is_unbuilt(&self) -> bool {
        matches!(&*self.failures, [only] if only.step.as_deref() == Some(STEP))
    }

    /// Clears the failure rate, measurements, seeds and replay command if the test's lab does not
    /// build. The run counts are retained, because points are computed from them.
    pub(crate) fn clear_run_data_if_unbuilt(mut self) -> Self {
        if self.is_unbuilt() {
            (self.failure_rate, self.virtual_s, self.wall_s, self.cpu_s) = (None, None, None, None);
            (self.rpcs, self.bytes, self.commits, self.real_clock_runs) = (None, None, None, 0);
            self.sampled_runs.clear();
            self.failures[0].seeds.clear();
            self.failures[0].replay.clear();
        }
        self
    }
}

impl Report {
    /// Returns the labs that do not build, in the order of their tests.
    pub(crate) fn unbuilt(&self) -> Vec<Unbuilt<'_>> {
        let mut labs: Vec<Unbuilt<'_>> = Vec::new();
        for test in self.tests().filter(|test| test.is_unbuilt()) {
            let failure = &test.failures[0];
            match labs.iter_mut().find(|lab| lab.failure.message == failure.message) {
                Some(lab) => lab.tests.push(test),
                None => labs.push(Unbuilt { failure, tests: vec![test] }),
            }
        }
        labs
    }
}
