//! Servers that may stand for election, each by itself.

use labkit::{Failure, PropertyCheck, Result};
use labrt::thread;
use raft_api::{PRE_VOTE, ServerId, Term};

use super::super::{Cluster, election_time};
use super::settle;

/// The name of the property in reports.
const PROPERTY: &str = "lonely terms";

/// The steps of [`lonely_terms`].
pub const LONELY_TERMS_STEPS: &[&str] = &[
    "1. Wait for a leader",
    "2. Disconnect three followers, each from everybody",
    "3. Give the other four a new leader, five times",
    "4. Expect each of the three to have entered terms only to stand for election in them",
];

/// How often the leader is restarted.
const SUCCESSIONS: u32 = 5;

/// Seven servers, of which three are alone. A server enters a term when it hears of it, or when it
/// stands for election in it, in the very next one (§5.2); who hears nothing asks for votes in
/// every term that it enters.
pub fn lonely_terms(cluster: &Cluster) -> Result {
    cluster.step(1);
    let mut leader = cluster.one_leader()?;

    cluster.step(2);
    let alone = [1, 2, 3].map(|k| cluster.after(leader, k));
    cluster.disconnect_all(alone);
    settle();
    let before = alone.map(|server| cluster.term_of(server));

    cluster.step(3);
    for round in 1..=SUCCESSIONS {
        cluster.ctx().round(round, SUCCESSIONS);
        cluster.restart(leader)?;
        leader = cluster.one_leader()?;
    }
    cluster.ctx().rounds_over();

    cluster.step(4);
    let after = alone.map(|server| cluster.term_of(server));
    // A candidate has its term before its ballots leave.
    thread::sleep(election_time());
    let mut checks = 0;
    for ((server, before), after) in alone.into_iter().zip(before).zip(after) {
        checks += stood_in_its_terms(cluster, server, before, after)?;
    }
    cluster.ctx().record_check(watched(cluster, checks));
    Ok(())
}

/// No more terms of a server are looked at.
const MOST_TERMS: Term = 1000;

/// Says why nothing is known of the servers that were alone, if so.
fn watched(cluster: &Cluster, checks: u64) -> PropertyCheck {
    let hidden = cluster.lab().observers.safety.hidden_votes();
    if hidden.is_some() {
        return PropertyCheck::unless_hidden(PROPERTY, checks, hidden);
    }
    let not_observed = if cluster.stood_in(0, 0..=0).is_none() {
        Some("the traffic was not watched".to_owned())
    } else {
        (checks == 0 && cluster.pre_votes()).then(|| {
            format!("servers that ask with {PRE_VOTE} first enter no new term while nobody answers")
        })
    };
    PropertyCheck::new(PROPERTY, checks, not_observed)
}

/// Expects that `server` has asked for votes in the terms behind `before` up to `after`. Most of
/// them are enough: on a busy machine a candidate may be late with its ballots, and find that its
/// election is over. Returns how many terms were looked at: none where it cannot be known, or where
/// it has entered one at the most.
fn stood_in_its_terms(
    cluster: &Cluster,
    server: ServerId,
    before: Term,
    after: Term,
) -> Result<u64> {
    let Some(stood) = cluster.stood_in(server, before + 1..=after) else { return Ok(0) };
    // A server may skip terms. Only one in which somebody has stood can have come from elsewhere.
    let is_used = |term: &Term| {
        cluster.servers().any(|any| cluster.stood_in(any, *term..=*term).is_some_and(|n| n > 0))
    };
    let entered = (before + 1..=after.min(before + MOST_TERMS)).filter(is_used).count() as u64;
    if entered <= 1 {
        return Ok(0);
    }
    if 3 * stood > 2 * entered {
        return Ok(entered);
    }
    let message = format!(
        "expected server {server}, which no message reaches, to enter terms only by standing for \
         election in the next one; it went from term {before} to term {after}, and asked for votes \
         in {stood} of the {entered} of these terms that had an election"
    );
    Err(Failure { property: Some(PROPERTY.into()), ..cluster.ctx().failure(message) })
}
