//! Tests that an isolated server enters a new term only by starting an election.

use labkit::{Failure, PropertyCheck, Result};
use labrt::thread;
use raft_api::{PRE_VOTE, ServerId, Term};

use super::super::{Cluster, election_time};
use super::wait_for_messages;

/// Name under which reports list the property that this test checks.
const PROPERTY: &str = "lonely terms";

/// The steps of [`lonely_terms`].
pub const LONELY_TERMS_STEPS: &[&str] = &[
    "1. Wait for a leader",
    "2. Disconnect three followers from all other servers and from each other",
    "3. Restart the leader five times, so that the four connected servers elect a leader each time",
    "4. Check that each disconnected server entered new terms only by starting its own elections",
];

/// Number of times that the test restarts the leader.
const LEADER_RESTARTS: u32 = 5;

/// Isolates three of seven servers, and checks that they do not learn the terms of the other four.
///
/// A server enters a term when it receives a message with that term, or when it starts an election
/// in the next term (§5.2). An isolated server receives no messages, so it must request votes in
/// every term that it enters.
pub fn lonely_terms(cluster: &Cluster) -> Result {
    cluster.step(1);
    let mut leader = cluster.one_leader()?;

    cluster.step(2);
    let isolated = [1, 2, 3].map(|k| cluster.after(leader, k));
    cluster.disconnect_all(isolated);
    wait_for_messages();
    let terms_before = isolated.map(|server| cluster.term_of(server));

    cluster.step(3);
    for round in 1..=LEADER_RESTARTS {
        cluster.ctx().round(round, LEADER_RESTARTS);
        cluster.restart(leader)?;
        leader = cluster.one_leader()?;
    }
    cluster.ctx().rounds_over();

    cluster.step(4);
    let terms_after = isolated.map(|server| cluster.term_of(server));
    // Wait for the vote requests, because a candidate increments its term before it sends them.
    thread::sleep(election_time());
    let mut checks = 0;
    for ((server, old_term), new_term) in isolated.into_iter().zip(terms_before).zip(terms_after) {
        checks += expect_votes_requested(cluster, server, old_term, new_term)?;
    }
    cluster.ctx().record_check(property_check(cluster, checks));
    Ok(())
}

/// Maximum number of terms that are checked for each server.
const MAX_CHECKED_TERMS: Term = 1000;

/// Returns the report entry for this test's property. If the terms of the isolated servers could
/// not be checked, the entry gives the reason.
fn property_check(cluster: &Cluster, checks: u64) -> PropertyCheck {
    let hidden_reason = cluster.lab().observers.safety.hidden_votes_reason();
    if hidden_reason.is_some() {
        return PropertyCheck::unless_hidden(PROPERTY, checks, hidden_reason);
    }
    let not_observed = if cluster.stood_in(0, 0..=0).is_none() {
        Some("the test did not monitor the servers' RPCs".to_owned())
    } else {
        (checks == 0 && cluster.pre_votes()).then(|| {
            format!(
                "the servers use `{PRE_VOTE}`, so they do not enter a new term while they are \
                 disconnected"
            )
        })
    };
    PropertyCheck::new(PROPERTY, checks, not_observed)
}

/// Checks that `server` has requested votes in the terms after `old_term`, up to and including
/// `new_term`.
///
/// Requests in more than two thirds of these terms are enough. On a busy machine, an election may
/// time out before the candidate has sent its requests.
///
/// Returns the number of terms that were checked. Returns 0 if the vote requests cannot be
/// observed, or if at most one of the terms had an election.
fn expect_votes_requested(
    cluster: &Cluster,
    server: ServerId,
    old_term: Term,
    new_term: Term,
) -> Result<u64> {
    let Some(candidacies) = cluster.stood_in(server, old_term + 1..=new_term) else { return Ok(0) };
    // A server may skip terms. Count only the terms in which some server was a candidate. Only
    // those terms could have leaked from another server to the isolated server.
    let had_election = |term: &Term| {
        cluster.servers().any(|other| cluster.stood_in(other, *term..=*term).is_some_and(|n| n > 0))
    };
    let terms_entered = (old_term + 1..=new_term.min(old_term + MAX_CHECKED_TERMS))
        .filter(had_election)
        .count() as u64;
    if terms_entered <= 1 {
        return Ok(0);
    }
    if 3 * candidacies > 2 * terms_entered {
        return Ok(terms_entered);
    }
    let message = format!(
        "server {server} went from term {old_term} to term {new_term} while it was disconnected. \
         {terms_entered} of these terms had an election, but the server requested votes in only \
         {candidacies} of them. A disconnected server may enter a new term only by starting an \
         election"
    );
    Err(Failure { property: Some(PROPERTY.into()), ..cluster.ctx().failure(message) })
}
