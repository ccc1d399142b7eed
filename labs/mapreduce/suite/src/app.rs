//! The application of a job.

use mapreduce_api::Application;

use super::probe::Plan;
use super::results::Credit;

/// The application that a job runs.
#[derive(Clone)]
pub(super) enum App {
    /// The submission's own application, in the workers.
    Credit,
    /// A probe, in the judge.
    Probe(Plan),
}

impl App {
    /// An application that computes the same, does nothing besides, and needs no submission.
    pub(super) fn pure(&self) -> &dyn Application {
        match self {
            Self::Credit => &Credit,
            Self::Probe(plan) => &plan.app,
        }
    }
}
