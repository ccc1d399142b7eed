//! Helpers that drive a cluster into the situation that a test needs, and record whether the
//! cluster reached that situation.

use labkit::{PropertyCheck, Result};
use labrt::thread;
use labrt::time::{Duration, Instant};
use raft_api::{ServerId, Term};

use super::agree::random_command;
use super::{Cluster, election_time, name_servers};

/// A wait that is long enough for a message to arrive and be handled.
pub const DELIVERY_TIME: Duration = Duration::from_millis(20);
/// A wait that is too short to trigger an election. Any election timeout that works with ten
/// heartbeats per second is longer.
pub const SHORT_WAIT: Duration = Duration::from_millis(100);
/// Number of entries in a backlog. Some Raft implementations limit the size of a request, and most
/// of them need several requests for this many entries.
pub const BACKLOG_ENTRIES: usize = 70;
/// Time allowed for an election that only one server can win. The other servers delay the winner by
/// starting elections that fail.
const SLOW_ELECTION_DEADLINE: Duration = Duration::from_secs(20);
/// Maximum number of additional rounds that a test runs if no round has reached the intended
/// situation.
const MAX_EXTRA_ROUNDS: u32 = 3;

/// Polls `condition` until it is true. Returns `false` if `timeout` expires first.
pub fn wait_until(timeout: Duration, mut condition: impl FnMut() -> bool) -> bool {
    let start_time = Instant::now();
    while !condition() {
        if start_time.elapsed() >= timeout {
            return false;
        }
        thread::sleep(Duration::from_millis(10));
    }
    true
}

#[doc(hidden)]
impl Cluster {
    /// Returns the current term of `server`, which should be running. Returns 0 if the state of the
    /// server is unavailable.
    pub fn term_of(&self, server: ServerId) -> Term {
        self.state(server).map_or(0, |(term, _)| term)
    }

    /// Restarts `server` and queries its term before reconnecting it. The checkers then see the
    /// restored term, before a message from another server can change it.
    pub fn restart_and_check_term(&self, server: ServerId) -> Result {
        self.start(server)?;
        self.state(server);
        self.connect(server);
        Ok(())
    }

    /// Calls `round` repeatedly to drive the cluster into the situation that tests `property`.
    /// `rounds` is the normal number of calls. If no round reaches the situation, runs up to
    /// `MAX_EXTRA_ROUNDS` more rounds. Records the result for the report.
    ///
    /// `round` receives the round number, starting at 1, and returns whether it reached the
    /// situation.
    pub fn run_until_reached(
        &self,
        property: &'static str,
        rounds: u32,
        mut round: impl FnMut(u32) -> Result<bool>,
    ) -> Result {
        let mut is_reached = false;
        for number in 1..=rounds + MAX_EXTRA_ROUNDS {
            if number > rounds && is_reached {
                break;
            }
            if rounds.max(number) > 1 {
                self.ctx().round(number, rounds.max(number));
            }
            is_reached |= round(number)?;
        }
        self.ctx().rounds_over();
        self.record_reached(property, is_reached);
        Ok(())
    }

    /// Records whether the cluster reached the situation that tests `property`. If it did not, the
    /// property is reported as not observed.
    pub fn record_reached(&self, property: &'static str, is_reached: bool) {
        let reason = (!is_reached).then(|| protocol::NotObserved::NotReached.into());
        self.ctx().record_check(PropertyCheck::new(property, is_reached.into(), reason));
    }

    /// Waits until a connected server leads a term after `term`, and returns its ID.
    pub fn leader_after(&self, term: Term) -> Result<ServerId> {
        let since = labrt::world::elapsed();
        self.wait_for_new_leader(term, SLOW_ELECTION_DEADLINE, SHORT_WAIT).ok_or_else(|| {
            self.ctx().overdue(self.no_leader_reason(since).prefixed(format!(
                "expected {} to elect a leader in a term later than {term}, but no such leader was \
                 elected within {} s",
                name_servers(&self.connected()),
                SLOW_ELECTION_DEADLINE.as_secs(),
            )))
        })
    }

    /// Gets all connected servers to apply a random command. Uses a long timeout, because possibly
    /// only one of the servers can win an election.
    pub fn agree_on_connected(&self) -> Result {
        self.agree_within(random_command(), self.connected().len(), SLOW_ELECTION_DEADLINE)
            .map(drop)
    }

    /// Heals all links, starts and connects all servers, and gets all servers to apply a random
    /// command.
    pub fn recover_cluster(&self) -> Result {
        self.heal_links();
        for server in self.servers().filter(|server| !self.is_running(*server)) {
            self.start(server)?;
        }
        self.connect_all(self.servers());
        self.agree_on_connected()
    }

    /// Blocks the outgoing calls of all servers except `caller`, and removes all earlier link cuts.
    /// The blocked servers still reply to requests.
    pub fn silence_all_but(&self, caller: ServerId) {
        self.heal_links();
        for from in self.servers().filter(|from| *from != caller) {
            self.servers().for_each(|to| self.cut(from, to));
        }
    }

    /// Waits until `server` takes part in an election in a term after `term`. Its vote request or
    /// its vote then reveals the state of its log. Returns `false` if the wait timed out.
    pub fn await_election(&self, server: ServerId, term: Term) -> bool {
        let takes_part = wait_until(2 * election_time(), || self.term_of(server) > term);
        thread::sleep(DELIVERY_TIME);
        takes_part
    }

    /// Tries to make `server` the leader by blocking the vote requests of all other servers. The
    /// log of `server` must be up to date. Returns whether the server won the election.
    pub fn try_elect(&self, server: ServerId) -> bool {
        self.silence_all_but(server);
        let wins = wait_until(10 * election_time(), || self.claims_leadership(server));
        self.heal_links();
        wins
    }

    pub fn claims_leadership(&self, server: ServerId) -> bool {
        self.state(server).is_some_and(|(_, is_leader)| is_leader)
    }

    /// Returns the server that is neither `first` nor `second` in a cluster of three servers.
    pub fn third_server(&self, first: ServerId, second: ServerId) -> ServerId {
        self.servers().sum::<ServerId>() - first - second
    }
}
