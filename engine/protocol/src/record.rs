//! One run, as the harness reports it.

use std::fmt;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::{Cause, Clock, Failure, Request};

/// How a run ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Verdict {
    /// Everything that the test expects was seen.
    Pass,
    /// Something was not.
    Fail,
}

/// How closely a run was watched for one property that must hold at every moment.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Watched {
    /// The property's name: `election safety`.
    pub property: String,
    /// How often something was seen that could have violated it.
    pub checks: u64,
    /// Why the run says nothing about it although it was not seen violated; none when it was
    /// observed. A property with no checks was not observed either.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub not_observed: Option<String>,
    /// Whether that reason is a choice of the submission; it then ends with the remedy.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub avoidable: bool,
    /// Whether it was violated in a run that went on, as the run of a course's own test does.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub violated: bool,
}

/// The reason in [`Watched::not_observed`] for a property that needs events which a correct
/// solution may keep to itself. It does not make an exploration undetermined.
pub const NOT_SHOWN: &str = "the servers do not report the events that would show it";

/// The reason in [`Watched::not_observed`] of a test whose situation did not arise.
pub const NOT_REACHED: &str = "the test could not bring about the situation that it needs";

/// Result of one run for one property.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Observation<'a> {
    /// Something was seen that could have violated it, and nothing that did.
    Held,
    /// Nothing was observed, for this reason: the property may hold or not.
    NotObserved(&'a str),
    /// Something was seen that violated it.
    Violated,
}

impl Watched {
    /// Returns the run's result for the property, if `failure` is why the run did not pass.
    pub fn observation(&self, failure: Option<&Failure>) -> Observation<'_> {
        let violated = failure.and_then(Failure::violated);
        match (&self.not_observed, self.checks) {
            _ if self.violated || violated == Some(&self.property) => Observation::Violated,
            (Some(reason), _) => Observation::NotObserved(reason),
            (None, 0) => Observation::NotObserved("nothing was seen that could have violated it"),
            (None, 1..) => Observation::Held,
        }
    }
}

/// A sign of a bug that has done no harm yet. An exploration aims further scenarios at it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Lead {
    /// A server has changed or lost its vote.
    ForgottenVote,
    /// A server has acted in an earlier term than it had shown.
    ForgottenTerm,
    /// A server seems to lack an entry that it has acknowledged.
    ForgottenEntry,
}

/// Report on one run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Record {
    /// [`PROTOCOL`](crate::PROTOCOL) of the harness.
    pub protocol: u32,
    /// The request's nonce.
    pub nonce: String,
    /// The request's test.
    pub test: String,
    /// The request's seed.
    pub seed: u64,
    /// The clock that was in use.
    pub clock: Clock,
    /// How it ended.
    pub verdict: Verdict,
    /// Why it did not pass; present exactly when the verdict is a failure.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure: Option<Failure>,
    /// How the judge has seen a failed run end, if the machine can cause that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<Cause>,
    /// Whether this result replaces that of a simulated attempt which did not pass.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_replacement: bool,
    /// Things that a person should know although they are no failure.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// The properties that were watched all the time; empty where the test has none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub watched: Vec<Watched>,
    /// Actions on the cluster, each with its time, in order; only where they were not known before:
    /// in an exploration.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub history: Vec<String>,
    /// The situations that the cluster got into, each by a number that means nothing else: only in
    /// an exploration, which looks for new ones.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub situations: Vec<u32>,
    /// The leads among its warnings.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub leads: BTreeSet<Lead>,
    /// Seconds on the clock in use.
    pub virtual_s: f64,
    /// Wall seconds.
    pub wall_s: f64,
    /// CPU seconds of the process.
    pub cpu_s: f64,
    /// Servers in the cluster; 0 where the test has none.
    pub servers: u32,
    /// RPCs sent.
    pub rpcs: u64,
    /// Bytes of requests and delivered replies, encoded.
    pub bytes: u64,
    /// Log entries committed.
    pub commits: u64,
    /// Whether the lab has no log, so that there are no commits to count.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_log: bool,
    /// Scheduling steps; 0 on the real clock.
    pub steps: u64,
    /// Hash of all events, 16 hexadecimal digits; empty on the real clock, and where the simulated
    /// world was stuck and had to be interrupted.
    pub trace_hash: String,
}

impl Record {
    /// The record of a run that passed and took nothing: the answer to `request`, to be completed.
    pub fn passed(request: &Request) -> Self {
        Self {
            protocol: request.protocol,
            nonce: request.nonce.clone(),
            test: request.test.clone(),
            seed: request.seed,
            clock: request.clock,
            verdict: Verdict::Pass,
            failure: None,
            cause: None,
            is_replacement: false,
            warnings: Vec::new(),
            watched: Vec::new(),
            history: Vec::new(),
            situations: Vec::new(),
            leads: BTreeSet::new(),
            virtual_s: 0.0,
            wall_s: 0.0,
            cpu_s: 0.0,
            servers: 0,
            rpcs: 0,
            bytes: 0,
            commits: 0,
            lacks_log: false,
            steps: 0,
            trace_hash: String::new(),
        }
    }

    /// Cost of the run, in the five numbers that a course asks for.
    pub fn figures(&self) -> Figures {
        let Self { virtual_s, servers, rpcs, bytes, commits, lacks_log, .. } = *self;
        Figures { virtual_s, servers, rpcs, bytes, commits: (!lacks_log).then_some(commits) }
    }
}

/// The five numbers of the line with which CS350's tester ends a test that passed: time, peers,
/// RPCs, bytes, commits.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Figures {
    /// Seconds on the clock in use.
    pub virtual_s: f64,
    /// Servers in the cluster; 0 where the test has none.
    pub servers: u32,
    /// RPCs sent.
    pub rpcs: u64,
    /// Bytes of requests and delivered replies, encoded.
    pub bytes: u64,
    /// Log entries committed; none where the lab has no log.
    pub commits: Option<u64>,
}

impl Figures {
    /// RPCs, bytes and commits, as far as the lab has them: one without calls has none to count,
    /// and without a cluster nothing is committed. Some testers count neither bytes nor commits.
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
    /// Leaves out the numbers that the lab does not have.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.3} s", self.virtual_s)?;
        let [rpcs, bytes, commits] = self.traffic();
        let servers = (self.servers > 0).then_some(self.servers.into());
        let counts = [(servers, "server"), (rpcs, "RPC"), (bytes, "byte"), (commits, "commit")];
        let mut told = counts.into_iter().filter_map(|(count, noun)| Some((count?, noun)));
        told.try_for_each(|(count, noun)| {
            write!(f, ", {count} {noun}{}", if count == 1 { "" } else { "s" })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::FailureKind;

    fn watched(checks: u64, not_observed: Option<&str>) -> Watched {
        let not_observed = not_observed.map(str::to_owned);
        Watched { property: "log matching".to_owned(), checks, not_observed, ..Watched::default() }
    }

    #[test]
    fn a_property_that_was_not_observed_does_not_hold() {
        assert_eq!(watched(1, None).observation(None), Observation::Held);
        let unread = watched(1, Some("a message could not be read"));
        let reason = Observation::NotObserved("a message could not be read");
        assert_eq!(unread.observation(None), reason);
        assert!(matches!(watched(0, None).observation(None), Observation::NotObserved(_)));
    }

    #[test]
    fn only_a_failure_that_names_it_violates_a_property() {
        let unread = watched(0, Some("a message could not be read"));
        for kind in [FailureKind::Safety, FailureKind::Check, FailureKind::Liveness] {
            let mut failure = Failure::new(kind, "entries differ");
            assert_eq!(watched(1, None).observation(Some(&failure)), Observation::Held);
            failure.property = Some("log matching".into());
            assert_eq!(watched(1, None).observation(Some(&failure)), Observation::Violated);
            assert_eq!(unread.observation(Some(&failure)), Observation::Violated);
        }
    }

    #[test]
    fn figures_are_five_numbers() {
        let figures =
            Figures { virtual_s: 3.5, servers: 3, rpcs: 120, bytes: 14_312, commits: Some(1) };
        assert_eq!(figures.to_string(), "3.500 s, 3 servers, 120 RPCs, 14312 bytes, 1 commit");
        let elections = Figures { commits: Some(0), ..figures };
        assert_eq!(elections.to_string(), "3.500 s, 3 servers, 120 RPCs, 14312 bytes, 0 commits");
    }

    #[test]
    fn figures_leave_out_what_a_lab_does_not_have() {
        let figures = Figures { virtual_s: 3.5, servers: 4, rpcs: 0, bytes: 0, commits: Some(0) };
        assert_eq!(figures.to_string(), "3.500 s, 4 servers");
        assert_eq!(Figures { servers: 0, ..figures }.to_string(), "3.500 s");
        let network = Figures { servers: 0, rpcs: 120, bytes: 14_312, ..figures };
        assert_eq!(network.to_string(), "3.500 s, 120 RPCs, 14312 bytes");
        let without_log = Figures { servers: 4, commits: None, ..network };
        assert_eq!(without_log.to_string(), "3.500 s, 4 servers, 120 RPCs, 14312 bytes");
    }
}
