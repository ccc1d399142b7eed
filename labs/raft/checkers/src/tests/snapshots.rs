//! Tests the checks of InstallSnapshot. A reply does not prove that the snapshot was installed, and
//! a failure message mentions the preceding InstallSnapshot.

use serde_json::{Value, json};

use super::*;
use crate::{Encoded, INSTALL_SNAPSHOT, Reply};

/// Returns a cluster in which server 0 has replicated two entries to server 1, and has sent a
/// snapshot of them to server 2. The InstallSnapshot request has the additional fields in `extra`.
/// Server 2 has replied.
fn cluster_after_snapshot(extra: Value) -> Cluster {
    let mut cluster = Cluster::new();
    cluster.0.takes_snapshots = true;
    cluster.elect(0, 1, 1, EMPTY_LOG).unwrap();
    cluster.deliver(1, &append_request(1, 0, EMPTY_LOG, &[1, 1], 0), true).unwrap();
    let mut args = json!({"term": 1, "leader": 0, "last_index": 2, "last_term": 1, "data": [7]});
    args.as_object_mut().unwrap().extend(extra.as_object().unwrap().clone());
    let json = args.to_string().into_bytes();
    let (request, _) = Request::read(INSTALL_SNAPSHOT, Encoded { bytes: &json, json: Some(&json) });
    let (leader, follower) = (cluster.incarnation(0), cluster.incarnation(2));
    cluster.0.sent(leader, 2, &request).unwrap();
    let ticket = cluster.0.begins(follower, &request);
    let reply = Reply::Append(AppendEntriesReply { term: 1, success: true, next_index: 0 });
    cluster.0.handled(follower, ticket, &request, &reply).unwrap();
    cluster
}

#[test]
fn follower_may_reply_without_installing_the_received_snapshot() {
    for extra in [json!({}), json!({"offset": 512, "done": true}), json!({"part": 1, "parts": 3})] {
        let mut cluster = cluster_after_snapshot(extra);
        cluster.deliver(2, &append_request(1, 0, position(2, 1), &[], 2), false).unwrap();
        cluster.request_votes(2, 2, EMPTY_LOG).unwrap();
        cluster.assert_no_warnings();
    }
}

#[test]
fn follower_must_keep_a_snapshot_that_it_has_restored_and_acknowledged() {
    for (is_restored, is_acknowledged) in [(true, true), (true, false), (false, true)] {
        let mut cluster = cluster_after_snapshot(json!({}));
        if is_restored {
            cluster.0.restored(cluster.incarnation(2), 2).unwrap();
        }
        cluster.deliver(2, &append_request(1, 0, position(2, 1), &[], 2), is_acknowledged).unwrap();
        cluster.restart(2);
        let violation = cluster.request_votes(2, 2, EMPTY_LOG).err();
        let expected =
            (is_restored && is_acknowledged).then_some(Property::AcknowledgedEntriesStay);
        assert_eq!(violation.map(|violation| violation.property), expected);
    }
}

#[test]
fn error_for_entries_lost_after_a_snapshot_blames_install_snapshot() {
    let mut cluster = cluster_after_snapshot(json!({}));
    // `Cluster::deliver` reports the request only to the checks of log entries, so the checkers
    // still regard the InstallSnapshot as the latest request to server 2.
    let entries = append_request(1, 0, EMPTY_LOG, &[1, 1, 1], 2);
    cluster.deliver(2, &entries, true).unwrap();
    let lost = cluster.request_votes(2, 2, position(2, 1)).expect_err("it is wrong");
    let message = cluster.0.failure(&lost).full_message();
    let cause = "after server 0 sent server 2 an InstallSnapshot up to index 2 of term 1, ";
    assert!(message.starts_with(cause), "{message}");
    assert!(message.contains("Look at the InstallSnapshot handler"), "{message}");
}

#[test]
fn snapshot_from_an_earlier_term_is_not_blamed_for_a_lost_entry() {
    let mut cluster = replicated_cluster();
    cluster.request_votes(2, 2, position(2, 1)).unwrap();
    let args = json!({"term": 1, "leader": 0, "last_index": 1, "last_term": 1, "data": [7]});
    let json = args.to_string().into_bytes();
    let (request, _) = Request::read(INSTALL_SNAPSHOT, Encoded { bytes: &json, json: Some(&json) });
    cluster.0.begins(cluster.incarnation(2), &request);
    let lost = cluster.request_votes(2, 3, position(1, 1)).expect_err("it is wrong");
    let message = cluster.0.failure(&lost).full_message();
    assert!(!message.contains("InstallSnapshot"), "{message}");
}

#[test]
fn error_for_a_candidate_with_an_empty_log_mentions_snapshots() {
    let mut cluster = replicated_cluster();
    cluster.0.takes_snapshots = true;
    cluster.deliver(2, &append_request(1, 0, position(2, 1), &[], 2), true).unwrap();
    let lost = cluster.request_votes(2, 2, EMPTY_LOG).expect_err("it is wrong");
    let message = cluster.0.failure(&lost).full_message();
    assert!(message.contains("if a snapshot replaced the log"), "{message}");
}

#[test]
fn candidate_whose_log_conflicts_with_its_restored_snapshot_gets_a_warning() {
    let mut cluster = Cluster::new();
    cluster.elect(2, 1, 1, EMPTY_LOG).unwrap();
    cluster.deliver(1, &append_request(1, 2, EMPTY_LOG, &[1, 1, 1], 0), false).unwrap();
    cluster.elect(0, 1, 2, EMPTY_LOG).unwrap();
    let entries = append_request(2, 0, EMPTY_LOG, &[2, 2], 0);
    cluster.deliver(1, &entries, true).unwrap();
    cluster.0.begin_append(2, &Append { commit: 2, ..entries });
    cluster.0.restored(cluster.incarnation(2), 2).unwrap();
    cluster.assert_no_warnings();
    cluster.request_votes(2, 3, position(3, 1)).unwrap();
    cluster.assert_warning("must discard a log that conflicts with the snapshot");
    assert!(cluster.0.describe_kept_conflict(2).is_some());
    assert_eq!(cluster.0.describe_kept_conflict(1), None);
}

#[test]
fn hint_names_snapshots_only_for_an_entry_that_a_snapshot_can_have_shifted() {
    for (log_end, is_named) in [(2, true), (4, false)] {
        let mut cluster = replicated_cluster();
        cluster.0.has_snapshot_at(2, 1);
        let terms = vec![1; log_end as usize];
        cluster.deliver(2, &append_request(1, 0, EMPTY_LOG, &terms, 2), true).unwrap();
        let lost = cluster.request_votes(2, 2, position(log_end - 1, 1)).expect_err("it is wrong");
        let message = cluster.0.failure(&lost).full_message();
        assert_eq!(message.contains("remain after the snapshot"), is_named, "{message}");
    }
}
