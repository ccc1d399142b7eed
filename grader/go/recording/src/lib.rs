//! Reads the recording of a test run of a Go lab, runs the Raft checkers on it, and converts it to
//! a trace.
//!
//! Each Go submission uses its own method names, field names and index numbering. These conventions
//! are called a *dialect*, and they are inferred from the start of the run.
//!
//! ```text
//! records ─► sample ─► dialect
//!              └─────► participants ─┬─► groups ─► Raft's checkers ─► findings
//!                                    └─► event_log ─► trace
//! ```
//!
//! | module | purpose |
//! | --- | --- |
//! | `record` | parses the binary records that the Go runtime writes |
//! | `values` | parses the JSON values inside records |
//! | `participants` | identifies the servers and clients that records refer to |
//! | `groups` | assigns each Raft instance to a cluster, a server and an incarnation |
//! | `group` | passes the events of one Raft cluster to the checkers |
//! | `activity` | recognizes unit tests, and starters that send empty messages |
//! | `connectivity` | tracks which servers of a cluster can reach each other |
//! | `stalls` | explains why a cluster made no progress in a failed test |
//! | `log_sizes` | explains why a log was not trimmed |
//! | `method_names` | maps the RPC names of Figure 2 to the submission's names |
//! | `sample` | buffers the start of a run and extracts observations from it |
//! | `inference` | infers the meaning of each field from the observations |
//! | `methods` | infers which methods are the standard Raft RPCs |
//! | `return_values` | infers the meaning of the results of `Start` and `GetState` |
//! | `reply_outcomes` | infers which field of a reply means success |
//! | `pre_votes` | finds the field that distinguishes a pre-vote from a vote |
//! | `field_choice` | chooses the field for a role, based on names and observations |
//! | `dialect` | parses Raft messages according to the inferred conventions |
//! | `first_term` | adjusts the terms of Rafts whose first term is 0 |
//! | `nesting` | flattens nested structs in entries and messages |
//! | `senders` | remembers the senders of requests whose calls have returned |
//! | `claim` | decides which requests a crashed server may still send |
//! | `budget` | limits the total memory of the checks |
//! | `played` | collects the history of an exploration scenario |
//! | `operations` | explains a wrong answer of a key/value store |
//! | `diagnosis` | adds an explanation to the failure of a course's test |
//! | `standstill` | finds the last change in a run whose clients make no progress |
//! | `exit` | describes how a process has ended |
//! | `event_log` | collects the events for the trace |
//! | `deliveries` | matches each handler invocation to an RPC call |
//! | `lanes` | assigns a trace lane and a name to each server and client |
//! | `links` | derives connect and disconnect events for the trace |
//! | `trace` | writes the collected events as trace lines |
//! | `reply_hints` | reads which entries a successful `AppendEntries` reply acknowledges |
//!
//! A submission can write arbitrary data to its recording. The only thing that it can achieve this
//! way is to hide its own violations.

#![allow(clippy::disallowed_types, reason = "no order of a hash map shows")]

mod activity;
mod budget;
mod claim;
mod connectivity;
mod deliveries;
mod diagnosis;
mod dialect;
mod event_log;
mod exit;
mod field_choice;
mod first_term;
mod group;
mod groups;
mod inference;
mod lanes;
mod links;
mod log_sizes;
mod method_names;
mod methods;
mod nesting;
mod operations;
mod participants;
mod played;
mod pre_votes;
mod record;
mod reply_hints;
mod reply_outcomes;
mod return_values;
mod sample;
mod senders;
mod stalls;
mod standstill;
mod trace;
mod values;

use std::io::{self, BufRead, Write};
use std::rc::Rc;

use activity::Activity;
pub use diagnosis::Diagnosis;
pub use dialect::Dialect;
use event_log::EventLog;
use groups::Groups;
use operations::WholeValues;
use participants::Participants;
pub use played::Played;
use protocol::{Failure, LogFocus, NotObserved, Warning, Watched};
pub use record::{Class, Hook};
use record::{OwnedRecord, Record, RecordKind, RecordReader};
use sample::Sample;
pub use stalls::Stalls;
pub use standstill::Standstill;

/// The results of the Raft checkers for one run.
#[derive(Debug, Default)]
pub struct Findings {
    /// The first violation of a Raft property in the run, if any.
    pub violation: Option<Failure>,
    /// For each Raft property, how often it was checked and whether it could be observed. Empty if
    /// the run has no Raft.
    pub watched: Vec<Watched>,
}

/// The complete analysis of a recorded run, with the checkers' results, warnings and diagnostic
/// data.
#[derive(Debug, Default)]
pub struct Review {
    /// The results of the Raft checkers.
    pub findings: Findings,
    /// Warnings about deviations from Figure 2 of the Raft paper that are not unsafe by themselves.
    /// They come from the first cluster that has any warnings.
    pub warnings: Vec<Warning>,
    /// The reason why no cluster could be formed, although the run has objects with Raft RPC
    /// handlers. The checkers then had nothing to check.
    pub no_cluster_reason: Option<&'static str>,
    /// The state of the Raft clusters at the end of the run, which is used to diagnose a failed
    /// test.
    pub stalls: Stalls,
    /// The explanation of a wrong or missing answer of a key/value store. `None` if no trace was
    /// requested, or if the recording shows no wrong or missing answer.
    pub explanation: Option<Diagnosis>,
    /// The part of the log that contains the operations in `explanation`.
    pub log_focus: Option<LogFocus>,
    /// The last change in the run, if the clients made no progress afterwards. `None` if no trace
    /// was requested, or if there is an `explanation`.
    pub standstill: Option<Standstill>,
    /// A line about the server with the largest Raft state, for a test that rejects that size.
    pub largest_log: Option<Diagnosis>,
    /// The history and statistics of the exploration scenario, if the run executed a scenario.
    pub played: Played,
    /// The naming and numbering conventions that were used to parse the run's Raft messages.
    pub dialect: Dialect,
}

/// Specifies where the `Dialect` (the submission's naming and numbering conventions) for parsing a
/// run comes from.
#[derive(Clone, Copy, Debug)]
pub enum Inference<'a> {
    /// Infer the conventions from this run, for use in this run only.
    OwnRun,
    /// Infer the conventions from this run. The result must also be valid for the messages of other
    /// runs.
    ForOthers,
    /// Reuse the conventions that were inferred from an earlier run with `ForOthers`.
    Known(&'a Dialect),
}

impl Findings {
    /// Returns findings that mark every Raft property as not observed, with the given `reason`.
    pub fn unobserved(reason: &str) -> Self {
        let to_unobserved = |watched: raft_checkers::Watched| Watched {
            property: watched.property.name().into(),
            not_observed: Some(NotObserved::Other(reason.to_owned())),
            ..Watched::default()
        };
        let properties = raft_checkers::Checkers::new(0, true, true).watched();
        Self { violation: None, watched: properties.into_iter().map(to_unobserved).collect() }
    }
}

/// The analysis state for one attempt at a test.
#[derive(Default)]
struct RunAnalyzer {
    /// Buffers the first records until the submission's `Dialect` has been inferred. `None`
    /// afterwards.
    sample: Option<Sample>,
    participants: Participants,
    groups: Groups,
    /// The events for the trace, or `None` if no trace was requested.
    event_log: Option<EventLog>,
    activity: Activity,
    played: Played,
    whole_values: WholeValues,
    /// Whether the inferred `Dialect` will be reused for other runs. See [`Inference::ForOthers`].
    is_dialect_reused: bool,
}

impl RunAnalyzer {
    fn new(has_trace: bool, inference: Inference<'_>) -> Self {
        let event_log = has_trace.then(EventLog::default);
        let is_dialect_reused = matches!(inference, Inference::ForOthers);
        let mut run = Self { event_log, is_dialect_reused, ..Self::default() };
        match inference {
            Inference::Known(dialect) => run.set_dialect(dialect.clone()),
            Inference::OwnRun | Inference::ForOthers => run.sample = Some(Sample::default()),
        }
        run
    }

    fn process_record(&mut self, record: &Record<'_>) {
        match record.kind {
            RecordKind::WholeValues if self.event_log.is_none() => {}
            RecordKind::WholeValues => self.whole_values.add(record),
            _ => self.check_record(record),
        }
    }

    fn check_record(&mut self, record: &Record<'_>) {
        if let Some(sample) = &mut self.sample {
            sample.add_record(record);
            if sample.is_full() {
                self.finish_sample();
            }
            return;
        }
        if let Some(event_log) = self.event_log.as_mut().filter(|_| record.kind == RecordKind::Step)
        {
            return event_log.process_record(record, &self.participants, None);
        }
        self.participants.process_record(record);
        self.activity.process_record(record);
        let needs_term_shift = self.groups.dialect.is_first_term_zero
            && self.participants.acting_raft(record).is_some();
        let shifted = needs_term_shift.then(|| first_term::shift_terms(record));
        let record = &shifted.as_ref().map_or(*record, OwnedRecord::as_record);
        if record.kind == RecordKind::Note {
            self.played.process_note(record);
        }
        let violation = self.groups.process_record(record, &self.participants);
        if violation.is_some() {
            self.played.violated_s = Some(record.ns as f64 / 1e9);
        }
        if let Some(event_log) = &mut self.event_log {
            event_log.process_record(record, &self.participants, violation);
        }
    }

    /// Infers the submission's `Dialect` from the buffered records, and then processes these
    /// records. Does nothing if the dialect is already known.
    fn finish_sample(&mut self) {
        let Some(sample) = self.sample.take() else { return };
        self.set_dialect(sample.infer_dialect(self.is_dialect_reused));
        sample.into_records().for_each(|record| self.check_record(&record.as_record()));
    }

    fn set_dialect(&mut self, dialect: Dialect) {
        self.groups.dialect = Rc::new(dialect);
        if let Some(event_log) = &mut self.event_log {
            event_log.dialect = Rc::clone(&self.groups.dialect);
            if event_log.dialect.is_first_term_zero {
                event_log.add_step(0, first_term::TERM_SHIFT_NOTE);
            }
        }
    }
}

/// Reads a run's `recording` and analyses it. If `trace` is given, also writes the run's trace to
/// it. The trace is empty for a run without servers and clients. `inference` specifies how the
/// submission's `Dialect` is obtained.
///
/// # Errors
/// Returns an error if the trace cannot be written.
pub fn review(
    recording: &mut dyn BufRead,
    trace: Option<&mut dyn Write>,
    inference: Inference<'_>,
) -> io::Result<Review> {
    let mut run = RunAnalyzer::new(trace.is_some(), inference);
    let mut records = RecordReader::new(recording);
    while let Some(record) = records.next() {
        if record.kind != RecordKind::Attempt {
            run.process_record(&record);
            continue;
        }
        run.finish_sample();
        // If an earlier attempt had a violation, report it and skip the remaining records. A second
        // attempt at the test does not cancel the violation.
        if run.played.violated_s.is_some() {
            while records.next().is_some() {}
            break;
        }
        run = RunAnalyzer::new(trace.is_some(), inference);
    }
    run.finish_sample();
    let mut explanation = None;
    let mut standstill = None;
    if let Some((event_log, output)) = run.event_log.as_ref().zip(trace) {
        explanation =
            operations::explain(&run.whole_values, event_log, &run.participants, &run.groups);
        if explanation.is_none() {
            standstill = standstill::find(event_log, &run.participants, &run.groups);
        }
        let listed_start_events =
            explanation.as_ref().map_or(&[][..], |found| &found.listed_start_events);
        trace::write(event_log, &run.participants, &run.groups, listed_start_events, output)?;
    }
    run.groups.clusters.iter().for_each(|group| group.add_statistics(&mut run.played));
    let dialect = Dialect::clone(&run.groups.dialect);
    let mut review = run.groups.into_review(records.is_complete());
    review.no_cluster_reason.take_if(|_| run.activity.is_unit_test());
    if run.activity.has_only_blank_messages() {
        activity::remove_complaints(&mut review);
    }
    let violation = review.findings.violation.iter_mut().map(|violation| &mut violation.message);
    let warnings = review.warnings.iter_mut().map(|warning| &mut warning.message);
    for text in violation.chain(warnings).filter(|_| dialect.is_first_term_zero) {
        text.extend(["; ", first_term::TERM_SHIFT_NOTE]);
    }
    if let Some(explanation) = explanation {
        (review.explanation, review.log_focus) =
            (Some(explanation.diagnosis), Some(explanation.log_focus));
    }
    Ok(Review { played: run.played, dialect, standstill, ..review })
}

#[cfg(test)]
mod tests;
