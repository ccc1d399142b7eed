//! The search for the leader.

use std::fmt::Write as _;
use std::ops::RangeInclusive;

use labkit::Result;
use labrt::thread;
use labrt::time::{Duration, Instant};
use raft_api::{ServerId, Term};
use rand::RngExt;

use super::{Cluster, name_servers};
use crate::limits::LEADER_LOOKS;

/// [`Cluster::one_leader`] sleeps this long before each look, in milliseconds.
const PAUSE_MS: std::ops::Range<u64> = 450..550;

/// A connected server as it described itself.
struct View {
    server: ServerId,
    term: Term,
    leads: bool,
}

impl Cluster {
    /// Waits for a leader among the connected servers: the one of the highest term that has one.
    /// Two leaders in a term are a failure, as is none after all tries.
    pub fn one_leader(&self) -> Result<ServerId> {
        let began = Instant::now();
        let since = labrt::world::elapsed();
        let mut views = Vec::new();
        let tries = LEADER_LOOKS.count();
        for _ in 0..tries {
            let pause = labrt::rand::rng().random_range(PAUSE_MS);
            thread::sleep(Duration::from_millis(pause));
            views = self.views();
            let leaders = views.iter().filter(|view| view.leads);
            if let Some(leader) = leaders.max_by_key(|view| view.term) {
                return Ok(leader.server);
            }
        }
        let expected = match self.connected().as_slice() {
            [one] => format!("server {one} to lead"),
            several => format!("one leader among {}", name_servers(several)),
        };
        Err(self.ctx().overdue(format!(
            "expected {expected}; after {tries} tries ({:.1} s) none claimed leadership ({}){}",
            began.elapsed().as_secs_f64(),
            terms(&views),
            self.why_nobody_leads(since),
        )))
    }

    /// Looks for a connected leader of a term after `term` at each `look`; none if there is none
    /// `within` this time.
    pub(super) fn successor(
        &self,
        term: Term,
        within: Duration,
        look: Duration,
    ) -> Option<ServerId> {
        let began = Instant::now();
        let leads =
            |server: &ServerId| self.state(*server).is_some_and(|(now, leads)| leads && now > term);
        while began.elapsed() < within {
            if let Some(leader) = self.connected().into_iter().find(leads) {
                return Some(leader);
            }
            thread::sleep(look);
        }
        None
    }

    /// The end of a failure: why the connected servers have had no leader `since` that time of the
    /// run, as far as that is known.
    pub(super) fn why_nobody_leads(&self, since: Duration) -> String {
        let (safety, connected) = (&self.lab().observers.safety, self.connected());
        also(safety.note(|checkers| checkers.why_nobody_leads(&connected, since)))
    }

    /// "; server 1 stood for election when …": how the leader of now came to lead.
    pub(super) fn why_leader_changed(&self) -> String {
        let (leader, _) = self.lab().observers.safety.latest_winner().unzip();
        also(leader.and_then(|leader| self.lab().observers.safety.why_it_stood(leader)))
    }

    /// Expects `leader` to be the one leader still.
    pub fn still_leads(&self, leader: ServerId) -> Result {
        let now = self.one_leader()?;
        if now == leader {
            return Ok(());
        }
        let why = self.lab().observers.safety.why_it_stood(now);
        Err(self.ctx().overdue(format!(
            "expected server {leader} to remain leader, but server {now} leads ({}){}",
            terms(&self.views()),
            also(why),
        )))
    }

    /// Expects that all connected servers are in the same term; returns it.
    pub fn same_term(&self) -> Result<Term> {
        let views = self.views();
        match views.first().map(|view| view.term) {
            Some(term) if views.iter().all(|view| view.term == term) => Ok(term),
            _ => Err(self.ctx().failure(format!(
                "expected all connected servers in one term, but {}",
                terms(&views)
            ))),
        }
    }

    /// Expects that no connected server claims leadership.
    pub fn no_leader(&self) -> Result {
        let views = self.views();
        match views.iter().find(|view| view.leads) {
            None => Ok(()),
            Some(View { server, term, .. }) => Err(self.ctx().overdue(format!(
                "expected no leader, since {} can reach no majority; server {server} claims to \
                 lead term {term}{}",
                name_servers(&self.connected()),
                also(self.lab().observers.safety.silence_of_leader(*term)),
            ))),
        }
    }

    /// In how many of `terms` `server` has asked for votes so far; none where that cannot be known,
    /// since the traffic is not watched or not understood.
    pub fn stood_in(&self, server: ServerId, terms: RangeInclusive<Term>) -> Option<u64> {
        self.lab().observers.safety.stood_in(server, terms)
    }

    /// Whether any server has asked whether it would be elected, before it stands.
    pub fn pre_votes(&self) -> bool {
        self.lab().observers.safety.pre_votes()
    }

    /// Whether every running server is in `term`.
    pub fn all_in(&self, term: Term) -> bool {
        self.running_terms().all(|now| now == term)
    }

    /// Whether a running server is in a later term than `term`.
    pub fn any_beyond(&self, term: Term) -> bool {
        self.running_terms().any(|now| now > term)
    }

    /// The latest term that a running server is in; 0 when none runs.
    pub fn latest_term(&self) -> Term {
        self.running_terms().max().unwrap_or_default()
    }

    fn running_terms(&self) -> impl Iterator<Item = Term> {
        self.servers().filter_map(|server| self.state(server).map(|(term, _)| term))
    }

    fn views(&self) -> Vec<View> {
        let view = |server| {
            let (term, leads) = self.state(server)?;
            Some(View { server, term, leads })
        };
        self.connected().into_iter().filter_map(view).collect()
    }
}

/// The end of a failure whose reason is known: "; 3 elections had no winner".
pub(super) fn also(why: Option<String>) -> String {
    why.map_or_else(String::new, |why| format!("; {why}"))
}

/// The term of each server: "server 0 is in term 7, server 2 in term 8".
fn terms(views: &[View]) -> String {
    let mut text = String::new();
    for View { server, term, .. } in views {
        let (separator, verb) = if text.is_empty() { ("", " is") } else { (", ", "") };
        let _ = write!(text, "{separator}server {server}{verb} in term {term}");
    }
    text
}
