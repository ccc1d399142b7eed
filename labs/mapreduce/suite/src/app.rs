//! Defines which application a test job runs.

use mapreduce_api::Application;

use super::probe::ProbePlan;
use super::results::CreditModel;

/// The MapReduce application that a test job runs.
#[derive(Clone)]
pub(super) enum App {
    /// The submission's own `credit` application, which runs in the workers.
    Credit,
    /// An instrumented test application (a probe), whose functions run in the judge.
    Probe(ProbePlan),
}

impl App {
    /// Returns an application that computes the same results without side effects and without code
    /// of the submission.
    pub(super) fn model(&self) -> &dyn Application {
        match self {
            Self::Credit => &CreditModel,
            Self::Probe(plan) => &plan.app,
        }
    }
}
