//! Defines the record in which the harness reports the result of one run.

use std::fmt;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::{Cause, Clock, Failure, NotObserved, Request, Warning, WarningKind};

/// Whether a run passed or failed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Verdict {
    /// The run met all expectations of the test.
    Pass,
    /// The run did not meet at least one expectation of the test.
    #[default]
    Fail,
}

/// Statistics on how thoroughly a run checked one property that must always hold.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Watched {
    /// The property's name, such as `election safety`.
    pub property: String,
    /// Number of observed events that could have violated the property.
    pub checks: u64,
    /// The reason why the run could not observe the property, or `None` if it could. A property
    /// with zero `checks` also counts as not observed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub not_observed: Option<NotObserved>,
    /// Whether a change to the submission could make the property observable. If so, the text in
    /// `not_observed` ends with a description of that change.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub avoidable: bool,
    /// Whether the property was violated and the run continued anyway. A course's own tests do not
    /// stop at a violation.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub violated: bool,
}

/// A number that a test has measured, and has compared with a limit of its own.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Measurement {
    /// The name in reports, which includes the unit, such as `RPCs in one idle second`.
    pub name: String,
    /// The highest value that the run has measured.
    pub value: f64,
    /// The highest value that the test accepts.
    pub limit: f64,
}

impl Measurement {
    /// Maximum number of different measurements in one test.
    pub const MAX_PER_TEST: usize = 16;
}

/// Result of one run for one property.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Observation<'a> {
    /// The property was checked at least once and was never violated.
    Held,
    /// The property could not be checked for the given reason, so it is unknown whether the
    /// property holds.
    NotObserved(&'a NotObserved),
    /// The run violated the property.
    Violated,
}

impl Watched {
    /// Returns the run's result for this property. `failure` is the run's failure, or `None` if the
    /// run passed. A property does not count as held if one of the run's `warnings` is about it.
    pub fn observation(&self, failure: Option<&Failure>, warnings: &[Warning]) -> Observation<'_> {
        let is_about_property = |warning: &Warning| match &warning.kind {
            Some(WarningKind::Departure(name) | WarningKind::Violation(name)) => {
                *name == self.property
            }
            _ => false,
        };
        let violated = failure.and_then(Failure::violated);
        match (&self.not_observed, self.checks) {
            _ if self.violated || violated == Some(&self.property) => Observation::Violated,
            (Some(reason), _) => Observation::NotObserved(reason),
            (None, 0) => Observation::NotObserved(&NotObserved::NeverChecked),
            (None, 1..) if warnings.iter().any(is_about_property) => {
                Observation::NotObserved(&NotObserved::Departure)
            }
            (None, 1..) => Observation::Held,
        }
    }
}

/// A sign of a bug that has not caused a failure yet. An exploration generates further scenarios
/// that target the bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Lead {
    /// A server has changed or lost its vote.
    ForgottenVote,
    /// A server has acted in a lower term than a term that it had used before.
    ForgottenTerm,
    /// A server appears to have lost a log entry that it had acknowledged.
    ForgottenEntry,
}

/// The part of a run's log that shows the cause of its failure. Reports print the command that
/// narrows the log to this part.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogFocus {
    /// The key of the operations that show the failure. The key is empty if they have none.
    pub key: String,
    /// The time at which the first of these operations was called, in nanoseconds on the run's
    /// clock.
    pub from_ns: u64,
    /// The time at which the last of these operations returned, in nanoseconds on the run's clock.
    /// The value 0 means that the focus covers the whole run.
    pub to_ns: u64,
    /// Whether the focus is on the last change of a run that made no progress afterwards.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_last_change: bool,
}

impl LogFocus {
    /// Creates a focus on the events of `key` between `from_ns` and `to_ns`.
    pub fn new(key: impl Into<String>, from_ns: u64, to_ns: u64) -> Self {
        Self { key: key.into(), from_ns, to_ns, is_last_change: false }
    }

    /// Creates a focus on the last change of a run that made no progress afterwards.
    pub fn on_last_change(from_ns: u64, to_ns: u64) -> Self {
        Self { is_last_change: true, ..Self::new("", from_ns, to_ns) }
    }

    /// Creates a focus on the events of `key` during the whole run.
    pub fn on_key(key: impl Into<String>) -> Self {
        Self::new(key, 0, 0)
    }
}

/// The result of one run, which the harness sends to the grader.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub struct Record {
    /// The [`PROTOCOL`](crate::PROTOCOL) version of the harness.
    pub protocol: u32,
    /// The nonce, echoed from the request.
    pub nonce: String,
    /// The test ID, echoed from the request.
    pub test: String,
    /// The seed, echoed from the request.
    pub seed: u64,
    /// The clock that the run used.
    pub clock: Clock,
    /// Whether the run passed or failed.
    pub verdict: Verdict,
    /// The reason why the run did not pass. This is `Some` if and only if the verdict is `Fail`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure: Option<Failure>,
    /// The failure that ended the run. Only set if the field `failure` contains an earlier safety
    /// violation that did not stop the test. This happens with a course's own tests in Go, which
    /// continue after a violation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub final_failure: Option<Box<Failure>>,
    /// The part of the log that shows the cause of the failure, if a checker has found that part.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub log_focus: Option<LogFocus>,
    /// How a failed run ended, if the judge saw it end abnormally, for example because a process
    /// was killed. A problem with the machine may have caused such a failure.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<Cause>,
    /// Whether this run is a retry on the real clock, whose result replaces a simulated run that
    /// did not pass.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_replacement: bool,
    /// Whether the simulated clock lacks a feature that the test needs, such as subprocesses. The
    /// run then says nothing about the submission.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unsupported: bool,
    /// Whether this failed run is scored as passed. The run violated a safety property, but passed
    /// the Go test that decides the course's points.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps_points: bool,
    /// Whether the busy clients of a Go test were paused to make the run faster.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub was_paced: bool,
    /// Warnings for the user. A warning does not fail the run.
    #[serde(flatten, with = "crate::warning::stored")]
    pub warnings: Vec<Warning>,
    /// The properties that were checked throughout the run. Empty if the test checks no such
    /// properties.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub watched: Vec<Watched>,
    /// The numbers that the test has compared with limits of its own.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub measurements: Vec<Measurement>,
    /// The actions performed on the cluster, in order and with timestamps. They are only recorded
    /// in an exploration, where they are not known in advance.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub history: Vec<String>,
    /// Opaque coverage IDs of the states that the cluster reached. They are only recorded in an
    /// exploration, which searches for new states.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub situations: Vec<u32>,
    /// The signs of possible bugs in this run, such as a lost vote. The run's warnings describe
    /// them.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub leads: BTreeSet<Lead>,
    /// Duration of the run, in seconds on the run's clock (simulated or real). On the real clock,
    /// this excludes the time that the run lost to the machine's load.
    pub virtual_s: f64,
    /// Wall-clock duration of the run, in seconds.
    pub wall_s: f64,
    /// CPU time of the run's process and of the child processes that it has waited for, in seconds.
    pub cpu_s: f64,
    /// Number of servers in the cluster, or 0 if the test has no cluster.
    pub servers: u32,
    /// Number of RPCs sent.
    pub rpcs: u64,
    /// Total size of the encoded requests and delivered replies, in bytes.
    pub bytes: u64,
    /// Number of log entries committed.
    pub commits: u64,
    /// Whether the lab has no replicated log, and therefore no commits to count.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_log: bool,
    /// Number of scheduling steps. This is 0 on the real clock.
    pub steps: u64,
    /// Hash of all trace events, in [hexadecimal digits](crate::trace::hash). The string is empty
    /// on the real clock, or if the simulation was stuck and had to be interrupted.
    pub trace_hash: String,
}

impl Record {
    /// Creates a passing record for `request` with all counters set to zero. The caller fills in
    /// the actual results.
    pub fn passed(request: &Request) -> Self {
        Self {
            protocol: request.protocol,
            nonce: request.nonce.clone(),
            test: request.test.clone(),
            seed: request.seed,
            clock: request.clock,
            verdict: Verdict::Pass,
            ..Self::default()
        }
    }

    /// Encodes the record as one line of JSON.
    #[inline(never)]
    pub fn to_line(&self) -> Vec<u8> {
        crate::json_line(self).unwrap_or_default()
    }

    /// Decodes a record.
    ///
    /// # Errors
    /// Fails if `json` is not a record.
    #[inline(never)]
    pub fn from_json(json: &[u8]) -> serde_json::Result<Self> {
        serde_json::from_slice(json)
    }

    /// Returns the five statistics that a course reports for a run: time, servers, RPCs, bytes and
    /// commits.
    pub fn figures(&self) -> Figures {
        let Self { virtual_s, servers, rpcs, bytes, commits, lacks_log, .. } = *self;
        Figures { virtual_s, servers, rpcs, bytes, commits: (!lacks_log).then_some(commits) }
    }
}

/// The five statistics that the tester of the course CS350 prints after a passed test: time, peers,
/// RPCs, bytes and commits.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Figures {
    /// Duration of the run, in seconds on the run's clock (simulated or real).
    pub virtual_s: f64,
    /// Number of servers in the cluster, or 0 if the test has no cluster.
    pub servers: u32,
    /// Number of RPCs sent.
    pub rpcs: u64,
    /// Total size of the encoded requests and delivered replies, in bytes.
    pub bytes: u64,
    /// Number of log entries committed, or `None` if the lab has no replicated log.
    pub commits: Option<u64>,
}

impl Figures {
    /// Returns the numbers of RPCs, bytes and commits, with `None` for each number that does not
    /// apply. For example, a lab may not use RPCs, or may have no cluster that commits entries.
    /// Some testers count neither bytes nor commits.
    pub fn traffic(&self) -> [Option<u64>; 3] {
        let has_commits = self.commits.is_some_and(|commits| commits > 0);
        let has_calls = self.rpcs > 0 || has_commits;
        let is_counted = self.bytes > 0 || has_commits;
        [
            has_calls.then_some(self.rpcs),
            (self.bytes > 0 || is_counted && self.rpcs == 0).then_some(self.bytes),
            self.commits.filter(|_| is_counted && self.servers > 0),
        ]
    }
}

impl fmt::Display for Figures {
    /// Formats the statistics, omitting the numbers that do not apply to the lab.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.3} s", self.virtual_s)?;
        let [rpcs, bytes, commits] = self.traffic();
        let servers = (self.servers > 0).then_some(self.servers.into());
        let counts = [(servers, "server"), (rpcs, "RPC"), (bytes, "byte"), (commits, "commit")];
        let mut present_counts =
            counts.into_iter().filter_map(|(count, noun)| Some((count?, noun)));
        present_counts.try_for_each(|(count, noun)| {
            write!(f, ", {count} {noun}{}", if count == 1 { "" } else { "s" })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::FailureKind;

    fn watched(checks: u64, not_observed: Option<&str>) -> Watched {
        let not_observed = not_observed.map(|text| NotObserved::Other(text.to_owned()));
        Watched { property: "log matching".to_owned(), checks, not_observed, ..Watched::default() }
    }

    #[test]
    fn unchecked_property_is_reported_as_not_observed() {
        assert_eq!(watched(1, None).observation(None, &[]), Observation::Held);
        let unread = watched(1, Some("a message could not be read"));
        let reason = NotObserved::Other("a message could not be read".into());
        assert_eq!(unread.observation(None, &[]), Observation::NotObserved(&reason));
        assert!(matches!(watched(0, None).observation(None, &[]), Observation::NotObserved(_)));
    }

    #[test]
    fn property_is_violated_only_if_the_failure_names_that_property() {
        let unread = watched(0, Some("a message could not be read"));
        for kind in [FailureKind::Safety, FailureKind::Check, FailureKind::Liveness] {
            let mut failure = Failure::new(kind, "entries differ");
            assert_eq!(watched(1, None).observation(Some(&failure), &[]), Observation::Held);
            failure.property = Some("log matching".into());
            assert_eq!(watched(1, None).observation(Some(&failure), &[]), Observation::Violated);
            assert_eq!(unread.observation(Some(&failure), &[]), Observation::Violated);
        }
    }

    #[test]
    fn property_with_a_warning_is_not_reported_as_held() {
        let warning = |name: &str| [Warning::new(WarningKind::Departure(name.into()), "departure")];
        let checked = watched(1, None);
        assert_eq!(checked.observation(None, &warning("commit rule")), Observation::Held);
        assert_eq!(
            checked.observation(None, &warning("log matching")),
            Observation::NotObserved(&NotObserved::Departure)
        );
    }

    #[test]
    fn run_statistics_show_time_servers_rpcs_bytes_and_commits() {
        let figures =
            Figures { virtual_s: 3.5, servers: 3, rpcs: 120, bytes: 14_312, commits: Some(1) };
        assert_eq!(figures.to_string(), "3.500 s, 3 servers, 120 RPCs, 14312 bytes, 1 commit");
        let elections = Figures { commits: Some(0), ..figures };
        assert_eq!(elections.to_string(), "3.500 s, 3 servers, 120 RPCs, 14312 bytes, 0 commits");
    }

    #[test]
    fn run_statistics_omit_counters_that_a_lab_does_not_use() {
        let figures = Figures { virtual_s: 3.5, servers: 4, rpcs: 0, bytes: 0, commits: Some(0) };
        assert_eq!(figures.to_string(), "3.500 s, 4 servers");
        assert_eq!(Figures { servers: 0, ..figures }.to_string(), "3.500 s");
        let network = Figures { servers: 0, rpcs: 120, bytes: 14_312, ..figures };
        assert_eq!(network.to_string(), "3.500 s, 120 RPCs, 14312 bytes");
        let without_log = Figures { servers: 4, commits: None, ..network };
        assert_eq!(without_log.to_string(), "3.500 s, 4 servers, 120 RPCs, 14312 bytes");
    }
}
