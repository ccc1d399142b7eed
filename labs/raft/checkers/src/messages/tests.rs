//! Tests for parsing the messages between servers.

use serde_json::{Value, json};

use super::*;

const APPEND: &PendingRequest = &PendingRequest::Append(3, Position { index: 0, term: 0 });

fn json_message(value: Value) -> Encoded<'static> {
    let bytes = value.to_string().leak().as_bytes();
    Encoded { bytes, json: Some(bytes) }
}

fn postcard_message(value: impl serde::Serialize) -> Encoded<'static> {
    Encoded { bytes: postcard::to_vec(&value).unwrap().leak(), json: None }
}

fn with_field(mut value: Value, name: &str, extra: Value) -> Encoded<'static> {
    value[name] = extra;
    json_message(value)
}

#[test]
fn reply_parser_finds_known_fields_by_name() {
    let refusal = Reply::Append(AppendEntriesReply { term: 3, success: false, next_index: 0 });
    for (value, unread) in [
        (json!({"term": 3, "success": false}), Unread::Nothing),
        (json!({"Success": false, "Term": 3, "XTerm": null, "XLen": 4}), Unread::Fields),
        (json!({"term": 3, "ok": false, "conflict": {"term": 1, "index": 2}}), Unread::Fields),
        (json!({"a": {"term": 1}, "base": {"term": 3, "success": false}}), Unread::Fields),
        (json!([{"term": 3, "success": false}, 9]), Unread::Fields),
    ] {
        let read = Reply::read(APPEND, Some(json_message(value.clone())));
        assert_eq!(read, (refusal.clone(), unread), "{value}");
    }
    let with_list = json_message(json!({"term": 3, "success": false, "log": [1]}));
    assert_eq!(Reply::read(APPEND, Some(with_list)), (refusal, opaque(with_list)));
}

#[test]
fn reply_parser_reports_a_missing_or_invalid_field() {
    let unreadable_reason = |value| match Reply::read(APPEND, Some(json_message(value))) {
        (Reply::Other, Unread::Unreadable(reason)) => reason.to_string(),
        other => panic!("{other:?}"),
    };
    assert_eq!(unreadable_reason(json!({"term": 3, "failed": false})), "has no field `success`");
    assert_eq!(unreadable_reason(json!([3, true, 0])), "has no field `term`");
    assert!(unreadable_reason(json!({"term": -1, "success": true})).starts_with("has a `term`"));
}

#[test]
fn json_append_entries_parses_to_the_same_request_as_the_binary_format() {
    // In the postcard format, each command starts with the index of its enum variant.
    let encoded = postcard_message((
        2_u64,
        1_u64,
        3_u64,
        1_u64,
        2_u8,
        (1_u64, 0_u8, 7_i64),
        (2_u64, 1_u8, "x"),
        3_u64,
    ));
    let (expected, _) = Request::read(APPEND_ENTRIES, encoded);
    assert!(matches!(&expected, Request::Append(append) if append.entries.len() == 2));
    let args = json!({"term": 2, "leader": 1, "prev_index": 3, "prev_term": 1, "commit": 3});
    let tagged = json!([{"term": 1, "command": {"Int": 7}}, {"term": 2, "command": {"Text": "x"}}]);
    let bare = json!([{"term": 1, "command": 7, "index": 4}, {"term": 2, "command": "x"}]);
    let Request::Append(expected) = expected else { unreachable!() };
    let misnumbered = json!([
        {"term": 1, "command": 7, "index": 4},
        {"term": 2, "command": "x", "index": 0}
    ]);
    for (entries, placement) in [
        (tagged, Placement::Defined),
        (bare, Placement::Inferred),
        (misnumbered, Placement::Doubtful),
    ] {
        let read = Request::read(APPEND_ENTRIES, with_field(args.clone(), "entries", entries));
        let expected = Request::Append(Append { placement, ..expected.clone() });
        assert_eq!(read, (expected, Unread::Nothing));
    }
}

#[test]
fn vote_request_with_a_pre_vote_flag_is_not_parsed_as_a_real_vote_request() {
    let args = RequestVoteArgs { term: 3, candidate_id: 1, last_log_index: 4, last_log_term: 2 };
    let fields = json!({"term": 3, "candidate_id": 1, "last_log_index": 4, "last_log_term": 2});
    let read = |extra| Request::read(REQUEST_VOTE, with_field(fields.clone(), "extra", extra));
    for extra in [json!(false), json!(7), json!("Vote")] {
        assert_eq!(read(extra), (Request::Vote(args.clone()), Unread::Fields));
    }
    for extra in [json!(true), json!("PreVote")] {
        assert!(matches!(read(extra), (Request::Other(REQUEST_VOTE), Unread::Opaque(_))));
    }
}

#[test]
fn pre_vote_in_an_unknown_format_is_treated_as_opaque() {
    let encoded = postcard_message([3_u64, 1, 4, 2]);
    assert_eq!(Request::read(PRE_VOTE, encoded), (Request::PreVote, Unread::Nothing));
    assert!(matches!(Request::read(PRE_VOTE, json_message(json!(3))).1, Unread::Opaque(_)));
}
