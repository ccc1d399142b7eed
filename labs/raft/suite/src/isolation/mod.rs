//! Tests that a server which is cut off from the other servers does not learn anything from them.
//!
//! Servers may communicate only by RPC. Within one process they could also share data through a
//! `static` or a file. Such cheating is invisible while messages are delivered, so these tests
//! block the messages. A correct server can then change its state only by its own actions.
//!
//! The tests accept everything that a correct Raft may do. An isolated server may start any number
//! of elections, and increment its term each time. An isolated leader may remain leader of its
//! term.
//!
//! | module | situation |
//! | --- | --- |
//! | `log` | servers miss entries, or are not told that entries are committed |
//! | `terms` | completely isolated servers may start elections |
//! | `minority` | the leader has no majority, or no partition has a majority |
//! | `lost_replies` | all servers are connected, but every reply is lost |
//! | `clusters` | a second cluster of disconnected servers starts after the first has stopped |

mod clusters;
mod log;
mod lost_replies;
mod minority;
mod terms;

use labkit::Result;
use labrt::thread;
use labrt::time::Duration;
use raft_api::{LogIndex, ServerId, Term};

use super::Cluster;

pub use clusters::{TWO_CLUSTERS_STEPS, two_clusters};
pub use log::{MISSED_ENTRIES_STEPS, UNTOLD_COMMITS_STEPS, missed_entries, untold_commits};
pub use lost_replies::{LOST_ANSWERS_STEPS, lost_answers};
pub use minority::{MINORITY_STEPS, NO_MAJORITY_STEPS, minority, no_majority};
pub use terms::{LONELY_TERMS_STEPS, lonely_terms};

/// Time after which all messages in flight have arrived and their effects have been applied.
const SETTLE_TIME: Duration = Duration::from_millis(300);

/// Returns the last index that `server` has applied since its last start.
fn last_applied_index(cluster: &Cluster, server: ServerId) -> LogIndex {
    cluster.applied().progress()[server]
}

/// Checks that `server` has applied nothing after `index`. The caller has made sure that no
/// message told the server about later commits.
fn expect_none_applied_after(cluster: &Cluster, server: ServerId, index: LogIndex) -> Result {
    let last_applied = last_applied_index(cluster, server);
    if last_applied <= index {
        return Ok(());
    }
    Err(cluster.ctx().failure(format!(
        "expected server {server} to apply no entry after index {index}, but it applied \
         entries up to index {last_applied}. No message could have told the server that these \
         entries are committed"
    )))
}

/// Checks that none of `servers` is leader in a term after `term`. The caller has made sure
/// that none of them can win an election.
fn expect_no_new_leader(cluster: &Cluster, servers: &[ServerId], term: Term) -> Result {
    for &server in servers {
        if let Some((current_term, true)) =
            cluster.state(server).filter(|(current_term, _)| *current_term > term)
        {
            return Err(cluster.ctx().failure(format!(
                "server {server} became the leader of term {current_term}, although it could \
                 not receive votes from a majority of the servers"
            )));
        }
    }
    Ok(())
}

/// Waits until all messages in flight have arrived.
fn wait_for_messages() {
    thread::sleep(SETTLE_TIME);
}
