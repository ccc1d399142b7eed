//! The lines that are shown while a class is graded.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use reports::class::{Row, Status, TestCounts};
use reports::units::{duration, plural};

use crate::session::event::{Event, Reporter};

/// How far each submission is that is being graded, in words, by its id.
#[derive(Debug, Default)]
pub(crate) struct UnderWay(Mutex<BTreeMap<String, String>>);

/// Keeps one submission's words up to date, until it is dropped.
pub(crate) struct Tracker<'a> {
    all: &'a UnderWay,
    id: &'a str,
    /// Runs that have ended, and runs that are planned.
    runs: (u64, u64),
}

impl UnderWay {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<String, String>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds the submission `id`.
    pub(crate) fn track<'a>(&'a self, id: &'a str) -> Tracker<'a> {
        self.lock().insert(id.to_owned(), "building".to_owned());
        Tracker { all: self, id, runs: (0, 0) }
    }

    /// "ann: 12 of 60 runs; bob: building".
    pub(crate) fn line(&self) -> String {
        self.lock()
            .iter()
            .map(|(id, stage)| format!("{id}: {stage}"))
            .collect::<Vec<_>>()
            .join("; ")
    }
}

impl Reporter for Tracker<'_> {
    fn see(&mut self, event: &Event<'_>) {
        match event {
            Event::Started(session) => self.runs.1 = session.all_planned(),
            Event::RunFinished { .. } => self.runs.0 += 1,
            Event::Confirming { .. } => {}
            Event::RunStarted { .. } | Event::TestDecided { .. } | Event::Ended => return,
        }
        let runs = || format!("{} of {}", self.runs.0, plural(self.runs.1, "run"));
        self.all.lock().insert(self.id.to_owned(), event.confirming().unwrap_or_else(runs));
    }
}

impl Drop for Tracker<'_> {
    fn drop(&mut self) {
        self.all.lock().remove(self.id);
    }
}

/// "ann: 12 of 20 points; 8 pass, 1 flaky, 3 fail (4.2 s)".
pub(crate) fn line(row: &Row) -> String {
    let Row { id, score, tests, wall_s, .. } = row;
    let provisional = if row.status == Status::Review { ", under review" } else { "" };
    let points = format!("{} of {} points{provisional}", score.points, score.of);
    let time = duration(*wall_s);
    match (row.progress(), &row.reason) {
        (Status::Graded, None) => {
            let others = match (tests.not_implemented, tests.undetermined) {
                (0, 0) => String::new(),
                (unwritten, 0) => format!(", {unwritten} not implemented"),
                (unwritten, unknown) => format!(", {} other", unwritten + unknown),
            };
            let TestCounts { pass, flaky, fail, .. } = tests;
            format!("{id}: {points}; {pass} pass, {flaky} flaky, {fail} fail{others} ({time})")
        }
        (status, Some(reason)) if reason.contains(&status.to_string()) => {
            format!("{id}: {points}; {reason} ({time})")
        }
        (status, reason) => {
            let reason = reason.as_deref().unwrap_or_default();
            format!("{id}: {points}; {status}: {reason} ({time})")
        }
    }
}
