//! Workload: a request for a vote, or the vote itself, is out of date when it arrives.

use labkit::Result;
use labrt::thread;
use raft_api::ServerId;

use crate::steering::{DELIVERY, NO_TIMEOUT};
use crate::{Cluster, election_time, filters};

/// More entries than a new leader adds here, blank ones included.
const LONGER_BY: usize = 5;

/// Five servers. A candidate's log is as up to date as those of two others, so it passes a
/// pre-vote. A voter with a newer entry must refuse it all the same (§5.4.1).
pub(crate) fn outdated_candidates(cluster: &Cluster) -> Result {
    for (property, is_longer) in [
        ("a candidate with a shorter log is refused", false),
        ("a candidate with a longer but older log is refused", true),
    ] {
        cluster.steer_with_ballots(property, || {
            let is_reached = outdated_candidate(cluster, is_longer)?;
            cluster.reunite().map(|()| is_reached)
        })?;
    }
    Ok(())
}

fn outdated_candidate(cluster: &Cluster, is_longer: bool) -> Result<bool> {
    let index = cluster.agree_on_any(5)?;
    let mut leader = cluster.one_leader()?;
    let candidate = if is_longer { leader } else { cluster.after(leader, 1) };
    let blanks = cluster.hold(filters::entries());
    cluster.disconnect(candidate);
    if is_longer {
        cluster.submit_any(candidate, LONGER_BY);
        leader = cluster.leader_after(cluster.term_of(candidate))?;
    }
    cluster.crash(candidate);
    let mut supporters = cluster.connected();
    supporters.retain(|server| *server != leader);
    let voter = supporters.remove(0);
    cluster.disconnect_all(supporters.clone());
    blanks.discard();

    let acknowledgements = cluster.hold(filters::acknowledgements(index + 1).from(voter));
    cluster.submit_any(leader, 1);
    let is_ahead = acknowledgements.wait_for(1, election_time());
    acknowledgements.release();
    thread::sleep(DELIVERY);
    cluster.crash(leader);
    cluster.crash(voter);

    cluster.connect_all(supporters);
    cluster.start(candidate)?;
    let Some(ballot) = cluster.hold_ballot(candidate, cluster.shown_term(voter))? else {
        return Ok(false);
    };
    cluster.crash(candidate);
    cluster.start(voter)?;
    cluster.deliver_ballot(&ballot, voter);
    Ok(is_ahead)
}

/// Five servers. A majority's votes reach a candidate when it stands in a later term, where they
/// must not count (§5.2).
pub(crate) fn outdated_votes(cluster: &Cluster) -> Result {
    cluster.steer_with_ballots("votes of an earlier election do not count", || {
        cluster.disconnect(cluster.one_leader()?);
        let votes = cluster.hold(filters::votes());
        votes.wait_for(2, 4 * election_time());
        thread::sleep(DELIVERY);
        let term = cluster.latest_term();
        let has_majority = |candidate: &ServerId| {
            let voters =
                cluster.servers().filter(|voter| cluster.vote_in(*voter, term) == Some(*candidate));
            2 * voters.count() > cluster.size()
        };
        let stands_again = match cluster.servers().find(has_majority) {
            Some(candidate) => cluster.hold_ballot(candidate, term)?.is_some(),
            None => false,
        };
        votes.release();
        thread::sleep(NO_TIMEOUT);
        cluster.reunite().map(|()| stands_again)
    })
}
