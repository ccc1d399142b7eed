//! A lab of a course that does not build. Each of its tests fails, and people are told once.

use crate::model::{FailureGroup, Report, TestReport};
use crate::units::plural;

/// The step of the failure that each test of such a lab has.
pub const STEP: &str = "building the lab";

/// A lab that does not build.
#[derive(Debug)]
pub struct Unbuilt<'a> {
    /// The failure, whose message names the lab and whose details are the compiler's.
    pub failure: &'a FailureGroup,
    /// The tests that fail with it; at least one.
    pub tests: Vec<&'a TestReport>,
}

impl Unbuilt<'_> {
    /// `its 29 tests fail without a run`
    pub(crate) fn consequence(&self) -> String {
        match self.tests.len() as u64 {
            1 => "its test fails without a run".to_owned(),
            tests => format!("its {} fail without a run", plural(tests, "test")),
        }
    }
}

impl TestReport {
    /// Whether it fails because its lab does not build.
    pub fn is_unbuilt(&self) -> bool {
        matches!(&*self.failures, [only] if only.step.as_deref() == Some(STEP))
    }

    /// The same report, without rate, costs, seeds and replay if its lab does not build. The counts
    /// stay, since points follow from them.
    pub(crate) fn without_runs_if_unbuilt(mut self) -> Self {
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
    /// The labs that do not build, in the order of their tests.
    pub fn unbuilt(&self) -> Vec<Unbuilt<'_>> {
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
