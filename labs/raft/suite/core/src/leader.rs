//! Finds the leader of a cluster, and checks the terms of its servers.

use std::fmt::Write as _;
use std::ops::RangeInclusive;

use labkit::Result;
use labrt::thread;
use labrt::time::{Duration, Instant};
use protocol::hint::Explanation;
use raft_api::{ServerId, Term};
use rand::RngExt;

use super::{Cluster, name_servers};
use crate::limits::MAX_LEADER_POLLS;

/// Range of the random delay before each check in [`Cluster::one_leader`], in milliseconds.
const POLL_DELAY_MS: std::ops::Range<u64> = 450..550;

/// The term and leadership status that a connected server reported.
struct ServerStatus {
    server: ServerId,
    term: Term,
    is_leader: bool,
}

impl Cluster {
    /// Waits until a connected server claims leadership, and returns its ID. If several servers
    /// claim leadership, returns the server with the highest term.
    ///
    /// The test fails if two servers lead the same term, or if no leader appears after all retries.
    pub fn one_leader(&self) -> Result<ServerId> {
        let start_time = Instant::now();
        let since = labrt::world::elapsed();
        let mut statuses = Vec::new();
        for _ in 0..MAX_LEADER_POLLS.count() {
            let pause = labrt::rand::rng().random_range(POLL_DELAY_MS);
            thread::sleep(Duration::from_millis(pause));
            statuses = self.connected_statuses();
            let leaders = statuses.iter().filter(|status| status.is_leader);
            if let Some(leader) = leaders.max_by_key(|status| status.term) {
                return Ok(leader.server);
            }
        }
        let expected = match self.connected().as_slice() {
            [server] => format!("server {server} to become the leader"),
            servers => format!("a leader among {}", name_servers(servers)),
        };
        let reason = self.no_leader_reason(since);
        let terms = terms_unless_explained(&statuses, &reason);
        Err(self.ctx().overdue(reason.prefixed(format!(
            "expected {expected}, but no server claimed to be the leader for {:.1} s{terms}",
            start_time.elapsed().as_secs_f64(),
        ))))
    }

    /// Checks every `poll_interval` for a connected server that leads a term after `term`. Returns
    /// that server, or `None` if `timeout` expires first.
    #[doc(hidden)]
    pub fn wait_for_new_leader(
        &self,
        term: Term,
        timeout: Duration,
        poll_interval: Duration,
    ) -> Option<ServerId> {
        let start_time = Instant::now();
        let is_new_leader = |server: &ServerId| {
            self.state(*server)
                .is_some_and(|(current_term, is_leader)| is_leader && current_term > term)
        };
        while start_time.elapsed() < timeout {
            if let Some(leader) = self.connected().into_iter().find(is_new_leader) {
                return Some(leader);
            }
            thread::sleep(poll_interval);
        }
        None
    }

    /// Returns a suffix for a failure message that explains why the connected servers have no
    /// leader. The suffix is empty if the reason is unknown.
    ///
    /// `since` is the elapsed time of the run when the wait for a leader began.
    #[doc(hidden)]
    pub fn no_leader_reason(&self, since: Duration) -> Explanation {
        let (safety, connected) = (&self.lab().observers.safety, self.connected());
        reason_suffix(safety.with_checkers(|checkers| checkers.why_nobody_leads(&connected, since)))
    }

    /// Returns a suffix for a failure message that explains why the current leader started its
    /// election, such as ". Hint: server 1 started an election …". The suffix is empty if the
    /// reason is unknown.
    #[doc(hidden)]
    pub fn leader_change_reason(&self) -> Explanation {
        let safety = &self.lab().observers.safety;
        reason_suffix(safety.latest_winner().and_then(|(leader, term)| {
            safety.explain_candidacy(leader).or_else(|| safety.describe_leader_silence(term))
        }))
    }

    /// Checks that `leader` is still the leader.
    pub fn still_leads(&self, leader: ServerId) -> Result {
        let current = self.one_leader()?;
        if current == leader {
            return Ok(());
        }
        let reason = reason_suffix(self.lab().observers.safety.explain_candidacy(current));
        let terms = terms_unless_explained(&self.connected_statuses(), &reason);
        Err(self.ctx().overdue(reason.prefixed(format!(
            "expected server {leader} to remain the leader, but server {current} is now the \
             leader{terms}"
        ))))
    }

    /// Checks that all connected servers are in the same term, and returns that term.
    pub fn same_term(&self) -> Result<Term> {
        let statuses = self.connected_statuses();
        match statuses.first().map(|status| status.term) {
            Some(term) if statuses.iter().all(|status| status.term == term) => Ok(term),
            _ => Err(self.ctx().failure(format!(
                "expected all connected servers to be in the same term, but {}",
                format_terms(&statuses)
            ))),
        }
    }

    /// Checks that no connected server claims leadership.
    pub fn no_leader(&self) -> Result {
        let statuses = self.connected_statuses();
        match statuses.iter().find(|status| status.is_leader) {
            None => Ok(()),
            Some(ServerStatus { server, term, .. }) => {
                let silence = self.lab().observers.safety.describe_leader_silence(*term);
                Err(self.ctx().overdue(reason_suffix(silence).prefixed(format!(
                    "expected no leader, because {} cannot reach a majority. But server {server} \
                     claims to be the leader of term {term}",
                    name_servers(&self.connected()),
                ))))
            }
        }
    }

    /// Returns the number of terms in the range `terms` in which `server` has requested votes.
    /// Returns `None` if the checkers do not monitor the messages or cannot decode them.
    pub fn stood_in(&self, server: ServerId, terms: RangeInclusive<Term>) -> Option<u64> {
        self.lab().observers.safety.count_candidacies(server, terms)
    }

    /// Returns whether any server has requested a pre-vote. With a pre-vote, a server asks whether
    /// it could win before it starts an election.
    pub fn pre_votes(&self) -> bool {
        self.lab().observers.safety.uses_pre_votes()
    }

    /// Returns whether every running server is in `term`.
    pub fn all_in(&self, term: Term) -> bool {
        self.running_terms().all(|current_term| current_term == term)
    }

    /// Returns whether any running server is in a term after `term`.
    pub fn any_beyond(&self, term: Term) -> bool {
        self.running_terms().any(|current_term| current_term > term)
    }

    /// Returns the highest term of any running server, or 0 if no server is running.
    pub fn latest_term(&self) -> Term {
        self.running_terms().max().unwrap_or_default()
    }

    fn running_terms(&self) -> impl Iterator<Item = Term> {
        self.servers().filter_map(|server| self.state(server).map(|(term, _)| term))
    }

    fn connected_statuses(&self) -> Vec<ServerStatus> {
        let query_status = |server| {
            let (term, is_leader) = self.state(server)?;
            Some(ServerStatus { server, term, is_leader })
        };
        self.connected().into_iter().filter_map(query_status).collect()
    }
}

/// Formats `reason` as a suffix for a failure message, such as ". Hint: 3 elections were held, but
/// no candidate won". Returns an empty explanation for `None`.
pub(super) fn reason_suffix(reason: Option<Explanation>) -> Explanation {
    reason.map_or_default(|reason| reason.prefixed(". Hint: "))
}

/// Formats the term of each server in parentheses. Returns an empty string if `reason` explains the
/// failure.
fn terms_unless_explained(statuses: &[ServerStatus], reason: &Explanation) -> String {
    if reason.facts.is_empty() { format!(" ({})", format_terms(statuses)) } else { String::new() }
}

/// Formats the term of each server, such as "server 0 is in term 7, server 2 is in term 8".
fn format_terms(statuses: &[ServerStatus]) -> String {
    let mut text = String::new();
    for ServerStatus { server, term, .. } in statuses {
        let separator = if text.is_empty() { "" } else { ", " };
        let _ = write!(text, "{separator}server {server} is in term {term}");
    }
    text
}
