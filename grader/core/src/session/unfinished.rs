//! Records in the report which runs a session did not execute, and why.

use reports::Report;
use reports::remarks::{Note, Subject, listed};
use reports::units::plural;

use super::Session;
use super::collect::Collector;
use super::deadline::Deadline;
use super::forecast::Forecast;

/// The state of a finished session, which is used to find the runs that it did not execute.
#[derive(Clone, Copy)]
pub(crate) struct MissingRuns<'a> {
    /// The plan of the session.
    pub(crate) session: &'a Session,
    /// The results of the runs that were executed.
    pub(crate) collector: &'a Collector<'a>,
    /// The time by which the session had to finish, if any.
    pub(crate) deadline: Option<Deadline>,
}

impl MissingRuns<'_> {
    /// Returns the indices of all tests in the session.
    fn test_indices(&self) -> std::ops::Range<usize> {
        0..self.session.tests.len()
    }

    /// Sets `given_up` in `report` for each test that has missing runs because the session
    /// abandoned the test after hangs.
    pub(crate) fn mark_given_up(&self, report: &mut Report) {
        let is_given_up = |test: &usize| {
            let has_missing_runs =
                self.collector.finished_runs(*test) < self.session.planned_runs(*test);
            has_missing_runs && self.session.hang_tracker.is_abandoned(*test)
        };
        let given_up: Vec<usize> = self.test_indices().filter(is_given_up).collect();
        let given_up = self.test_ids(&given_up);
        for test in report.suites.iter_mut().flat_map(|suite| &mut suite.tests) {
            test.given_up = given_up.contains(&test.id.as_str());
        }
    }

    /// Returns notes that say whether the session reached its time limit, and which tests never
    /// ran.
    pub(crate) fn early_end_notes(&self) -> impl Iterator<Item = Note> {
        let is_out_of_time = self.collector.forecast.as_ref().is_some_and(Forecast::is_out_of_time);
        let deadline = self.deadline.filter(|deadline| deadline.is_expired() || is_out_of_time);
        let timeout_note = deadline.map(|deadline| {
            let finished: u64 =
                self.test_indices().map(|test| self.collector.finished_runs(test)).sum();
            let planned = self.session.total_planned_runs();
            let progress = if self.session.added.exist() {
                format!("after {}", plural(finished, "run"))
            } else if finished == planned {
                "during the exploration".to_owned()
            } else {
                format!("after {finished} of {}", plural(planned, "run"))
            };
            let time = deadline.format_limit();
            let advice = deadline.advice();
            let text = format!("the session reached its time limit of {time} {progress}. {advice}");
            Note::new(&text, Subject::Deadline)
        });
        let was_not_run = |test: &usize| {
            let is_planned = self.session.planned_runs(*test) > 0;
            let finished = self.collector.finished_runs(*test);
            is_planned && finished == 0 && !self.session.hang_tracker.is_abandoned(*test)
        };
        let not_run: Vec<usize> = self.test_indices().filter(was_not_run).collect();
        let ids = self.test_ids(&not_run);
        let not_run_note = listed(&ids).map(|tests| {
            let subject = Subject::Tests(ids.iter().map(|id| (*id).to_owned()).collect());
            Note::new(&format!("these tests were not run: {tests}"), subject)
        });
        timeout_note.into_iter().chain(not_run_note)
    }

    fn test_ids(&self, tests: &[usize]) -> Vec<&str> {
        tests.iter().map(|test| self.session.tests[*test].id.as_str()).collect()
    }
}
