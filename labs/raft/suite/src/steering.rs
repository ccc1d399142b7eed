//! Steers a cluster into the situation that a test is about, and records whether it got there.

use labkit::{PropertyCheck, Result};
use labrt::thread;
use labrt::time::{Duration, Instant};
use raft_api::{ServerId, Term};

use super::agree::random_command;
use super::{Cluster, election_time, name_servers};

/// Long enough for a message to arrive and be handled.
pub(crate) const DELIVERY: Duration = Duration::from_millis(20);
/// Shorter than any election timeout that tolerates ten heartbeats a second.
pub(crate) const NO_TIMEOUT: Duration = Duration::from_millis(100);
/// More entries than most Rafts that limit their requests put into one.
pub(crate) const BACKLOG: usize = 70;
/// Time for the election of a certain server, while others stand in vain.
const ELECTED: Duration = Duration::from_secs(20);
/// A test plays up to so many more rounds if none has reached its situation.
const EXTRA_ROUNDS: u32 = 3;

/// Polls `condition`. Returns whether it held within `timeout`.
pub(crate) fn wait_until(timeout: Duration, mut condition: impl FnMut() -> bool) -> bool {
    let began = Instant::now();
    while !condition() {
        if began.elapsed() >= timeout {
            return false;
        }
        thread::sleep(Duration::from_millis(10));
    }
    true
}

impl Cluster {
    /// Plays so many `rounds`, and a few more until one reaches the situation that `property` is
    /// about. `round` gets its number, from 1, and returns whether it reached the situation.
    pub(crate) fn steer(
        &self,
        property: &'static str,
        rounds: u32,
        mut round: impl FnMut(u32) -> Result<bool>,
    ) -> Result {
        let mut is_reached = false;
        for number in 1..=rounds + EXTRA_ROUNDS {
            if number > rounds && is_reached {
                break;
            }
            if rounds.max(number) > 1 {
                self.ctx().round(number, rounds.max(number));
            }
            is_reached |= round(number)?;
        }
        self.ctx().rounds_over();
        self.steered_into(property, is_reached);
        Ok(())
    }

    /// Records whether the cluster got into the situation that `property` is about.
    pub(crate) fn steered_into(&self, property: &'static str, is_reached: bool) {
        let reason = (!is_reached).then(|| protocol::NOT_REACHED.to_owned());
        self.ctx().record_check(PropertyCheck::new(property, is_reached.into(), reason));
    }

    /// Waits for a connected server that leads a term after `term`.
    pub(crate) fn leader_after(&self, term: Term) -> Result<ServerId> {
        let since = labrt::world::elapsed();
        self.successor(term, ELECTED, NO_TIMEOUT).ok_or_else(|| {
            self.ctx().overdue(format!(
                "expected {} to elect a leader after term {term} within {} s{}",
                name_servers(&self.connected()),
                ELECTED.as_secs(),
                self.why_nobody_leads(since),
            ))
        })
    }

    /// Agrees on the connected servers, of which perhaps only one can be elected.
    pub(crate) fn agree_patiently(&self) -> Result {
        self.agree_within(random_command(), self.connected().len(), ELECTED).map(drop)
    }

    /// Mends all links, brings all servers back, and agrees on them.
    pub(crate) fn reunite(&self) -> Result {
        self.heal_links();
        for server in self.servers().filter(|server| !self.is_running(*server)) {
            self.start(server)?;
        }
        self.connect_all(self.servers());
        self.agree_patiently()
    }

    /// Cuts the calls of all servers but `caller`, in place of earlier cuts. They still answer.
    pub(crate) fn silence_all_but(&self, caller: ServerId) {
        self.heal_links();
        for from in self.servers().filter(|from| *from != caller) {
            self.servers().for_each(|to| self.cut(from, to));
        }
    }

    /// Waits until `server` takes part in an election after `term`, where its request or its vote
    /// shows its log. Returns whether it did.
    pub(crate) fn await_election(&self, server: ServerId, term: Term) -> bool {
        let takes_part = wait_until(2 * election_time(), || self.term_of(server) > term);
        thread::sleep(DELIVERY);
        takes_part
    }

    /// Lets only `server`, whose log must be up to date, ask for votes. Returns whether it wins.
    pub(crate) fn elect(&self, server: ServerId) -> bool {
        self.silence_all_but(server);
        let wins = wait_until(10 * election_time(), || self.leads(server));
        self.heal_links();
        wins
    }

    pub(crate) fn leads(&self, server: ServerId) -> bool {
        self.state(server).is_some_and(|(_, leads)| leads)
    }

    /// The third of three servers.
    pub(crate) fn third(&self, one: ServerId, other: ServerId) -> ServerId {
        self.servers().sum::<ServerId>() - one - other
    }
}
