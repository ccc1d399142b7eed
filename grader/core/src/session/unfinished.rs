//! Notes on what a session did not do, and why.

use reports::Report;
use reports::remarks::{Note, Subject, listed};
use reports::units::plural;

use super::Session;
use super::collect::Collector;
use super::deadline::Deadline;

/// The session that the notes are about.
#[derive(Clone, Copy)]
pub(crate) struct Unfinished<'a> {
    /// The session as planned.
    pub session: &'a Session,
    /// The runs that were made.
    pub(crate) collector: &'a Collector<'a>,
    /// Time when the session had to end.
    pub deadline: Option<Deadline>,
}

impl Unfinished<'_> {
    /// All tests, by their indices.
    fn tests(&self) -> std::ops::Range<usize> {
        0..self.session.tests.len()
    }

    /// Marks the tests of `report` that were given up.
    pub(crate) fn mark_given_up(&self, report: &mut Report) {
        let is_given_up = |test: &usize| {
            let missing = self.collector.ended(*test) < self.session.planned(*test);
            missing && self.session.hang_tracker.gave_up(*test)
        };
        let given_up: Vec<usize> = self.tests().filter(is_given_up).collect();
        let given_up = self.names(&given_up);
        for test in report.suites.iter_mut().flat_map(|suite| &mut suite.tests) {
            test.given_up = given_up.contains(&test.id.as_str());
        }
    }

    /// A note on a session that ended before all was done.
    pub(crate) fn ended_early(&self) -> Option<Note> {
        let is_open = |test: &usize| {
            let is_planned = self.session.planned(*test) > 0;
            let ended = self.collector.ended(*test);
            is_planned && ended == 0 && !self.session.hang_tracker.gave_up(*test)
        };
        let not_run: Vec<usize> = self.tests().filter(is_open).collect();
        let names = self.names(&not_run);
        let not_run = listed(&names).map(|tests| format!("not run: {tests}"));
        let over = self.deadline.filter(|deadline| deadline.is_over()).map(|deadline| {
            let ended: u64 = self.tests().map(|test| self.collector.ended(test)).sum();
            let planned = plural(self.session.all_planned(), "run");
            let time = deadline.words();
            format!("the session's time limit of {time} was reached after {ended} of {planned}")
        });
        let notes: Vec<String> = [over, not_run].into_iter().flatten().collect();
        let subject = Subject::Tests(names.into_iter().map(str::to_owned).collect());
        (!notes.is_empty()).then(|| Note::new(&notes.join("; "), subject))
    }

    fn names(&self, tests: &[usize]) -> Vec<&str> {
        tests.iter().map(|test| self.session.tests[*test].id.as_str()).collect()
    }
}
