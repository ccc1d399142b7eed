//! The reply to a snapshot proves nothing, and a failure names the InstallSnapshot before it.

use serde_json::{Value, json};

use super::*;
use crate::{Encoded, INSTALL_SNAPSHOT, Reply};

/// Server 0 has committed two entries with server 1, and sends server 2 a snapshot of them with the
/// `extra` fields. Server 2 answers it.
fn after_snapshot(extra: Value) -> Cluster {
    let mut cluster = Cluster::new();
    cluster.0.takes_snapshots = true;
    cluster.elect(0, 1, 1, NOTHING).unwrap();
    cluster.answer(1, &append(1, 0, NOTHING, &[1, 1], 0), true).unwrap();
    let mut args = json!({"term": 1, "leader": 0, "last_index": 2, "last_term": 1, "data": [7]});
    args.as_object_mut().unwrap().extend(extra.as_object().unwrap().clone());
    let json = args.to_string().into_bytes();
    let (request, _) = Request::read(INSTALL_SNAPSHOT, Encoded { bytes: &json, json: Some(&json) });
    let (leader, follower) = (cluster.life(0), cluster.life(2));
    cluster.0.sent(leader, 2, &request).unwrap();
    let ticket = cluster.0.begins(follower, &request);
    let reply = Reply::Append(AppendEntriesReply { term: 1, success: true, next_index: 0 });
    cluster.0.handled(follower, ticket, &request, &reply).unwrap();
    cluster
}

#[test]
fn a_server_may_answer_a_snapshot_and_not_install_it() {
    for extra in [json!({}), json!({"offset": 512, "done": true}), json!({"part": 1, "parts": 3})] {
        let mut cluster = after_snapshot(extra);
        cluster.answer(2, &append(1, 0, at(2, 1), &[], 2), false).unwrap();
        cluster.asks(2, 2, NOTHING).unwrap();
        cluster.is_silent();
    }
}

#[test]
fn a_snapshot_that_cuts_the_log_is_named() {
    let mut cluster = after_snapshot(json!({}));
    // The helper tells only the checks of entries, so the snapshot stays the latest.
    let entries = append(1, 0, NOTHING, &[1, 1, 1], 2);
    cluster.answer(2, &entries, true).unwrap();
    let lost = cluster.asks(2, 2, at(2, 1)).expect_err("it is wrong");
    let message = cluster.0.failure(&lost).message;
    let cause = "after the InstallSnapshot of server 0 to server 2, up to index 2 of term 1: ";
    assert!(message.starts_with(cause), "{message}");
}
