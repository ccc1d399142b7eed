//! What the real clock says of a test that fails in most of its simulated runs.

use serde::{Deserialize, Serialize};

use crate::account::words;
use crate::groups::shape;
use crate::model::{Report, TestReport};
use crate::remarks::listed;
use crate::units::plural;

/// The runs of a test on the real clock, which end with the first one that fails.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct SecondOpinion {
    /// Runs that passed.
    pub passed: u64,
    /// The message of the run that failed. Without one, and without a pass, no run gave a verdict.
    pub failure: Option<String>,
    /// Whether the instructor has decided that the simulated runs count all the same.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_overruled: bool,
}

impl TestReport {
    /// Whether it fails on the simulated clock and passes on the real one.
    pub fn is_disputed(&self) -> bool {
        self.second_opinion.as_ref().is_some_and(|it| it.passed > 0 && it.failure.is_none())
    }

    /// Whether it gets the real clock's pass in place of its simulated runs' verdict.
    pub fn passes_on_real_clock(&self) -> bool {
        self.is_disputed() && self.second_opinion.as_ref().is_some_and(|it| !it.is_overruled)
    }

    /// Whether it was to be tried on the real clock, and no run there gave a verdict.
    pub fn is_unconfirmed(&self) -> bool {
        self.second_opinion.as_ref().is_some_and(|it| it.passed == 0 && it.failure.is_none())
    }

    /// A text that tests share whose most frequent failure is the same but for its numbers.
    pub fn failure_key(&self) -> Option<String> {
        let failure = self.failures.first()?;
        Some(format!("{:?} {:?} {}", failure.kind, failure.location, shape(&failure.message)))
    }

    /// The sentence on its runs on the real clock, if any were to be made.
    pub(crate) fn second_opinion_words(&self) -> Option<String> {
        let SecondOpinion { passed, failure, is_overruled } = self.second_opinion.as_ref()?;
        let runs = plural(*passed, "run");
        Some(match failure {
            Some(why) => format!("On the real clock it fails, too: {}", words(why)),
            None if *passed == 0 => "No run on the real clock gave a verdict.".to_owned(),
            None if *is_overruled => {
                format!("On the real clock it passed in {runs}, but the simulated runs count.")
            }
            None => format!("On the real clock it passed in {runs}, and that result counts."),
        })
    }
}

impl Report {
    /// The remark on disputed tests, and on failures that could not be tried on the real clock.
    pub fn disputes(&self) -> Option<String> {
        let remark = |is_meant: fn(&TestReport) -> bool, what: &str| {
            let tests = self.tests().filter(|test| is_meant(test)).map(|test| test.id.as_str());
            Some(format!("{what}: {}", listed(&tests.collect::<Vec<_>>())?))
        };
        let all = [
            remark(TestReport::is_disputed, "disputed, since only the simulated runs fail"),
            remark(
                TestReport::is_unconfirmed,
                "not confirmed on the real clock, for lack of a run",
            ),
        ];
        let all: Vec<String> = all.into_iter().flatten().collect();
        (!all.is_empty()).then(|| all.join("; "))
    }

    /// Lets the simulated runs of all disputed tests count, or else the real clock's.
    pub fn overrule_real_clock(&mut self, is_overruled: bool) {
        let tests = self.suites.iter_mut().flat_map(|suite| &mut suite.tests);
        for test in tests.filter(|test| test.is_disputed()) {
            test.second_opinion.iter_mut().for_each(|it| it.is_overruled = is_overruled);
        }
    }
}
