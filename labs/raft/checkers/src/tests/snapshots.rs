//! Chunks acknowledge nothing, and a failure names the InstallSnapshot before it.

use serde_json::{Value, json};

use super::*;
use crate::{Encoded, INSTALL_SNAPSHOT, Reply};

/// Server 0 has committed two entries with server 1, and sends server 2 a snapshot of them with the
/// `extra` fields. Server 2 answers it, and then refuses what follows it.
fn refusal_after_snapshot(extra: Value) -> (Cluster, SafetyResult) {
    let mut cluster = Cluster::new();
    cluster.0.compacts = true;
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
    let verdict = cluster.answer(2, &append(1, 0, at(2, 1), &[], 2), false);
    (cluster, verdict)
}

#[test]
fn the_reply_to_a_chunk_acknowledges_nothing() {
    for extra in [
        json!({"offset": 0, "done": false}),
        json!({"offset": 512, "done": true}),
        json!({"part": 1, "parts": 3}),
    ] {
        assert_eq!(refusal_after_snapshot(extra).1, Ok(()));
    }
}

#[test]
fn a_whole_snapshot_that_is_not_installed_is_named() {
    for extra in [json!({}), json!({"offset": 0, "done": true})] {
        let (cluster, verdict) = refusal_after_snapshot(extra);
        let message = cluster.0.failure(&verdict.expect_err("it is wrong")).message;
        let cause = "after the InstallSnapshot of server 0 to server 2, up to index 2 of term 1: ";
        assert!(message.starts_with(cause), "{message}");
    }
}
