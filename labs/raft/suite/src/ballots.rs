//! A workload in which the replies to vote requests are lost.
//!
//! A server should resend a request that gets no reply (§5.1). In this workload, whether and how
//! often a server resends only affects speed. Problems are therefore reported as warnings.

use std::collections::BTreeSet;

use labkit::{PropertyCheck, Result};
use labrt::thread;
use labrt::time::Duration;

use super::Cluster;

/// How long the network drops all replies.
const REPLY_LOSS_DURATION: Duration = Duration::from_secs(10);
/// Maximum number of vote requests per voter while replies are lost, which is one request every 40
/// ms. There is usually only one candidate at a time, because a server that grants a vote restarts
/// its election timer.
const MAX_REQUESTS_PER_VOTER: u64 = 250;

/// Descriptions of the steps of the [`lost_ballots`] workload.
pub const LOST_BALLOTS_STEPS: &[&str] = &[
    "1. Commit a command on three servers",
    "2. Crash the leader, and drop every RPC reply for 10 s",
    "3. Warn if candidates never resend their vote requests, or resend them more often than every \
     40 ms",
    "4. Stop dropping replies, and commit a command on the two running servers",
];

/// Crashes the leader of three servers and drops all replies, so that no election can succeed.
/// Warns if candidates do not resend their vote requests, or resend them without a pause.
pub fn lost_ballots(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.agree(1, 3)?;
    let leader = cluster.one_leader()?;

    cluster.step(2);
    cluster.reliable(false);
    cluster.crash(leader);
    let safety = &cluster.lab().observers.safety;
    // Do not count calls to methods that the submission defines itself, because they may not be
    // vote requests.
    let count_requests =
        || cluster.ctx().network().total_count().saturating_sub(safety.unrecognized_requests());
    let old_term = cluster.latest_term();
    let sent_before = count_requests();
    thread::sleep(REPLY_LOSS_DURATION);

    cluster.step(3);
    // Count the terms that had a candidate, because a candidate may skip terms.
    let candidacies = safety.with_checkers(|checkers| checkers.candidacies());
    let new_terms = candidacies.into_iter().map(|(_, term)| term).filter(|term| *term > old_term);
    let elections = new_terms.collect::<BTreeSet<_>>().len() as u64;
    let sent = count_requests().saturating_sub(sent_before);
    let voters = cluster.size() as u64 - 1;
    let max_requests = voters * MAX_REQUESTS_PER_VOTER;
    cluster.ctx().record_measurement("requests without a reply", sent as f64, max_requests as f64);
    if let hidden @ Some(_) = safety.hidden_votes_reason() {
        cluster.ctx().record_check(PropertyCheck::unless_hidden("repeated ballots", 0, hidden));
    } else if let Some(warning) = resend_warning(elections, sent, voters) {
        cluster.ctx().warn(warning);
    }

    cluster.step(4);
    cluster.reliable(true);
    cluster.agree(2, 2)?;
    Ok(())
}

/// Returns a warning if `sent` vote requests are too few for the number of `elections`, or too many
/// for the elapsed time.
///
/// With pre-votes, a server that cannot win does not start a new term. `elections` is then 0, and
/// the check for too few requests is skipped.
fn resend_warning(elections: u64, sent: u64, voters: u64) -> Option<String> {
    if elections > 0 && 2 * sent < 3 * elections * voters {
        return Some(format!(
            "candidates do not resend unanswered vote requests, so elections are slow when \
             messages are lost. The candidates sent only {sent} requests in {elections} elections, \
             with {voters} peers each. Resend a vote request if it gets no reply (§5.1)"
        ));
    }
    (sent > voters * MAX_REQUESTS_PER_VOTER).then(|| {
        format!(
            "servers resend unanswered requests without a pause. They sent {sent} requests in {} \
             s, with {voters} peers each. Wait a short time before you resend a request",
            REPLY_LOSS_DURATION.as_secs()
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resending_vote_requests_too_rarely_or_too_often_causes_a_warning() {
        let seldom = resend_warning(20, 43, 2).unwrap();
        assert!(seldom.starts_with(
            "candidates do not resend unanswered vote requests, so elections are slow when \
             messages are lost. The candidates sent only 43 requests in 20 "
        ));
        assert_eq!(resend_warning(20, 60, 2), None);
        assert_eq!(resend_warning(0, 60, 2), None, "nobody stood");
        assert_eq!(resend_warning(20, 500, 2), None);
        let often = resend_warning(0, 501, 2).unwrap();
        assert!(often.starts_with(
            "servers resend unanswered requests without a pause. They sent 501 requests "
        ));
    }
}
