//! Workloads in which a vote request or a vote is out of date when it arrives.

use labkit::Result;
use labrt::thread;
use raft_api::ServerId;

use crate::steering::{DELIVERY_TIME, SHORT_WAIT};
use crate::{Cluster, election_time, filters};

/// Number of entries that make the outdated candidate's log longer than the voter's log. The next
/// leader in this workload appends fewer entries than this, even if it adds blank entries.
const EXTRA_ENTRIES: usize = 5;

/// Checks on five servers that a voter rejects a candidate whose log lacks a newer entry (§5.4.1).
///
/// The candidate's log is as up to date as the logs of two other servers, so the candidate passes a
/// pre-vote.
pub(crate) fn outdated_candidates(cluster: &Cluster) -> Result {
    for (property, is_longer) in [
        ("a candidate with a shorter log is refused", false),
        ("a candidate with a longer but older log is refused", true),
    ] {
        cluster.run_if_votes_readable(property, || {
            let is_reached = run_outdated_candidate(cluster, is_longer)?;
            cluster.recover_cluster().map(|()| is_reached)
        })?;
    }
    Ok(())
}

/// Sends a vote request from a candidate with an outdated log to a voter that has a newer entry. If
/// `is_longer` is set, the candidate's log is longer than the voter's log. Returns whether the
/// cluster reached this situation.
fn run_outdated_candidate(cluster: &Cluster, is_longer: bool) -> Result<bool> {
    let index = cluster.agree_on_any(5)?;
    let mut leader = cluster.one_leader()?;
    let candidate = if is_longer { leader } else { cluster.after(leader, 1) };
    let held_entries = cluster.hold(filters::nonempty_appends());
    cluster.disconnect(candidate);
    if is_longer {
        cluster.submit_any(candidate, EXTRA_ENTRIES);
        leader = cluster.leader_after(cluster.term_of(candidate))?;
    }
    cluster.crash(candidate);
    let mut supporters = cluster.connected();
    supporters.retain(|server| *server != leader);
    let voter = supporters.remove(0);
    cluster.disconnect_all(supporters.clone());
    held_entries.discard();

    let acknowledgements = cluster.hold(filters::acknowledgements(index + 1).from(voter));
    cluster.submit_any(leader, 1);
    let is_ahead = acknowledgements.wait_for(1, election_time());
    acknowledgements.release();
    thread::sleep(DELIVERY_TIME);
    cluster.crash(leader);
    cluster.crash(voter);

    cluster.connect_all(supporters);
    cluster.start(candidate)?;
    let Some(vote_requests) =
        cluster.hold_vote_requests(candidate, cluster.observed_term(voter))?
    else {
        return Ok(false);
    };
    cluster.crash(candidate);
    cluster.start(voter)?;
    cluster.deliver_vote_request(&vote_requests, voter);
    Ok(is_ahead)
}

/// Checks on five servers that a candidate ignores the votes of an earlier election (§5.2). The
/// votes of a majority arrive after the candidate has started an election in a later term.
pub(crate) fn outdated_votes(cluster: &Cluster) -> Result {
    cluster.run_if_votes_readable("votes of an earlier election do not count", || {
        cluster.disconnect(cluster.one_leader()?);
        let votes = cluster.hold(filters::granted_votes());
        votes.wait_for(2, 4 * election_time());
        thread::sleep(DELIVERY_TIME);
        let term = cluster.latest_term();
        let has_majority = |candidate: &ServerId| {
            let voters = cluster
                .servers()
                .filter(|voter| cluster.observed_vote(*voter, term) == Some(*candidate));
            2 * voters.count() > cluster.size()
        };
        let has_new_election = match cluster.servers().find(has_majority) {
            Some(candidate) => cluster.hold_vote_requests(candidate, term)?.is_some(),
            None => false,
        };
        votes.release();
        thread::sleep(SHORT_WAIT);
        cluster.recover_cluster().map(|()| has_new_election)
    })
}
