//! Tests that harmless events in a recording do not stop the Raft checks. If the checks do stop,
//! the report must give the reason.

use serde_json::{Value, json};

use super::RecordingBuilder;

fn cluster_tape() -> RecordingBuilder {
    let mut tape = RecordingBuilder::default();
    tape.add_cluster(100, 1);
    tape
}

impl RecordingBuilder {
    fn unobserved_reasons(&self) -> Vec<String> {
        self.findings()
            .watched
            .into_iter()
            .filter_map(|watched| watched.not_observed)
            .map(String::from)
            .collect()
    }

    #[track_caller]
    fn assert_violation(&self, property: &str) {
        let line = self.violation_message();
        assert!(
            line.as_ref().is_some_and(|message| message.contains(property)),
            "{line:?} {:?}",
            self.unobserved_reasons()
        );
    }

    /// Records a `Start` call in which the Raft at address 100 accepts `command`.
    fn start_command(&mut self, command: &str, index: u64, term: u64) {
        let start = self.begin(b'X', (0, 100), "Start", &[json!(command)]);
        self.end(b'x', (0, 100), start, &[json!(index), json!(term), json!(true)]);
    }

    /// Records a successful `AppendEntries` from the Raft at address 100 to the Raft at address
    /// 110. `prev` is the index and term of the entry that precedes `entries`.
    fn append_entries(&mut self, term: u64, prev: [u64; 2], entries: &Value, commit: u64) {
        let request = json!({
            "Term": term, "PrevLogIndex": prev[0], "PrevLogTerm": prev[1], "Entries": entries,
            "LeaderCommit": commit,
        });
        self.call((100, 110), "AppendEntries", request, json!({"Term": term, "Success": true}));
    }
}

#[test]
fn checker_accepts_a_request_delivered_twice_after_the_call_failed() {
    let mut tape = cluster_tape();
    let yes = json!({"Term": 1, "VoteGranted": true});
    let ballot = json!({"Term": 1, "Id": 0, "LastLogIdx": 0, "LastLogTerm": 0});
    let call = tape.begin(b'C', (100, 104), "Call", &[json!("Raft.HandleVote"), ballot.clone()]);
    tape.end(b'c', (100, 104), call, &[json!(null), json!(false)]);
    for _ in 0..2 {
        let handler = tape.begin(b'H', (0, 120), "HandleVote", std::slice::from_ref(&ballot));
        tape.end(b'h', (0, 120), handler, std::slice::from_ref(&yes));
    }
    tape.call((100, 110), "HandleVote", ballot, yes.clone());
    tape.append_entries(1, [0, 0], &json!([]), 0);
    assert_eq!((tape.violation_message(), tape.unobserved_reasons()), (None, vec![]));
    let mut trace = Vec::new();
    crate::review(&mut &*tape.bytes, Some(&mut trace), crate::Inference::OwnRun)
        .expect("a vector takes all");
    let lost = protocol::trace::TraceEvent::ReplyLost.kind().name;
    assert!(String::from_utf8_lossy(&trace).contains(lost));

    let rival = json!({"Term": 1, "Id": 1, "LastLogIdx": 0, "LastLogTerm": 0});
    tape.call((110, 120), "HandleVote", rival, yes);
    tape.assert_violation("(one vote a term)");
}

#[test]
fn messages_from_a_crashed_leader_do_not_cause_a_false_violation() {
    for is_saved in [true, false] {
        let mut tape = cluster_tape();
        tape.vote((100, 110), 0);
        tape.append_entries(1, [0, 0], &json!([]), 0);
        let start = tape.begin(b'X', (0, 100), "Start", &[json!("a")]);
        if is_saved {
            tape.begin(b'S', (100, 101), "Save", &[json!(9)]);
        }
        tape.end(b'x', (0, 100), start, &[json!(1), json!(1), json!(true)]);
        tape.begin(b'X', (0, 100), "Kill", &[]);
        tape.append_entries(1, [0, 0], &json!([{"Term": 1, "Command": "a"}]), 0);
        tape.append_entries(1, [1, 1], &json!([]), 1);
        tape.record(b'A', (110, 0), 0, &[json!({"Command": "a", "CommandIndex": 1}).to_string()]);
        tape.begin(b'X', (0, 110), "GetState", &[]);
        assert_eq!((tape.violation_message(), tape.unobserved_reasons()), (None, vec![]));

        let ballot = json!({"Term": 2, "LastLogIdx": 0, "LastLogTerm": 0});
        tape.call((120, 110), "HandleVote", ballot, json!({"Term": 2, "IsGranted": true}));
        tape.begin(b'X', (0, 110), "GetState", &[]);
        if is_saved {
            tape.assert_violation("(election restriction)");
        } else {
            assert!(
                tape.unobserved_reasons()[0]
                    .contains("`Kill` is called (server 1 receives AppendEntries at 1.")
            );
        }
    }
}

/// Returns a cluster whose leader, server 0, has called both `Heartbeat` and `Replicate`.
fn cluster_with_two_append_methods() -> RecordingBuilder {
    let mut tape = cluster_tape();
    tape.vote((100, 110), 0);
    for method in ["Heartbeat", "Replicate"] {
        tape.call((100, 110), method, heartbeat(1), json!({"Term": 1, "Success": true}));
    }
    tape
}

fn heartbeat(term: u64) -> Value {
    json!({"Term": term, "PrevLogIndex": 0, "PrevLogTerm": 0, "Entries": [], "LeaderCommit": 0})
}

#[test]
fn violation_names_the_method_that_was_sent() {
    for method in ["Heartbeat", "Replicate"] {
        let mut tape = cluster_with_two_append_methods();
        tape.call((100, 110), method, heartbeat(2), json!({"Term": 2, "Success": true}));
        tape.assert_violation(&format!("but sent a {method} with term 2"));
    }
}

#[test]
fn violation_names_the_method_of_a_snapshot_request() {
    let mut tape = cluster_with_two_append_methods();
    let request = json!({"Term": 2, "LastIncludedIndex": 1, "LastIncludedTerm": 1});
    tape.call((100, 110), "OfferSnapshot", request, json!({"Term": 2}));
    tape.assert_violation("but sent an OfferSnapshot with term 2");
}

#[test]
fn warning_names_the_method_that_was_sent() {
    let mut tape = cluster_with_two_append_methods();
    let ballot = json!({"Term": 2, "LastLogIdx": 0, "LastLogTerm": 0});
    tape.call((120, 110), "HandleVote", ballot, json!({"Term": 2, "IsGranted": true}));
    tape.call((100, 110), "Replicate", heartbeat(1), json!({"Term": 2, "Success": true}));
    assert!(tape.warnings().contains("accepted a Replicate for the old"), "{}", tape.warnings());
}

#[test]
fn hint_names_every_handler_that_stores_entries() {
    let mut tape = cluster_with_two_append_methods();
    let ballot = json!({"Term": 2, "LastLogIdx": 0, "LastLogTerm": 0});
    tape.call((120, 110), "HandleVote", ballot, json!({"Term": 2, "IsGranted": true}));
    tape.start_command("a", 1, 1);
    let mut request = heartbeat(1);
    request["Entries"] = json!([{"Term": 1, "Command": "a"}]);
    tape.call((100, 110), "Replicate", request, json!({"Term": 2, "Success": true}));
    let text = tape.findings().violation.expect("an old term is accepted").full_message();
    assert!(text.contains("the Heartbeat or Replicate handler"), "{text}");
}

#[test]
fn reason_names_the_method_whose_request_is_unreadable() {
    let mut tape = cluster_with_two_append_methods();
    tape.call((100, 110), "Replicate", json!({"Entries": []}), json!({"Term": 1}));
    let reasons = tape.unobserved_reasons().concat();
    assert!(reasons.contains("Raft.Replicate") && !reasons.contains("Heartbeat"), "{reasons}");
}

#[test]
fn checker_supports_a_raft_whose_first_term_is_zero() {
    for empty_log_term in [0, -1] {
        let mut tape = cluster_tape();
        let request_vote = |tape: &mut RecordingBuilder, candidate, term: u64| {
            let ballot = json!({"Term": term, "LastLogIndex": 0, "LastLogTerm": empty_log_term});
            let reply = json!({"Term": term, "VoteGranted": true});
            tape.call((candidate, 110), "RequestVote", ballot, reply);
        };
        request_vote(&mut tape, 100, 0);
        tape.start_command("a", 1, 0);
        tape.append_entries(0, [0, 0], &json!([{"Term": 0, "Command": "a"}]), 0);
        tape.append_entries(0, [1, 0], &json!([]), 1);
        assert_eq!(
            (tape.violation_message(), tape.unobserved_reasons(), tape.warnings()),
            (None, vec![], String::new())
        );
        request_vote(&mut tape, 120, 1);
        tape.assert_violation("(election restriction)");
        tape.assert_violation("`grader` adds 1 to every term that it shows");
    }
}

#[test]
fn wrong_prev_log_term_causes_a_warning_and_checks_continue() {
    let mut tape = cluster_tape();
    tape.vote((100, 110), 0);
    for (index, prev_term, command) in [(1, 0, "a"), (2, 1, "b"), (3, 0, "c")] {
        tape.start_command(command, index, 1);
        tape.append_entries(
            1,
            [index - 1, prev_term],
            &json!([{"Term": 1, "Command": command}]),
            0,
        );
    }
    assert_eq!((tape.violation_message(), tape.unobserved_reasons()), (None, vec![]));
    let warnings = tape.warnings();
    assert!(warnings.contains("a term that is impossible for its log index"), "{warnings}");
    assert!(warnings.contains("PrevLogIndex:2 PrevLogTerm:0"), "{warnings}");
    tape.append_entries(1, [3, 1], &json!([]), 4);
    tape.assert_violation("(commit rule)");
}

#[test]
fn checks_continue_after_a_heartbeat_without_prev_log_term() {
    let mut tape = cluster_tape();
    tape.vote((100, 110), 0);
    tape.append_entries(1, [0, 0], &json!([]), 0);
    tape.append_entries(1, [0, 0], &json!([]), 0);
    tape.append_entries(1, [2, 0], &json!([]), 0);
    assert_eq!((tape.violation_message(), tape.unobserved_reasons()), (None, vec![]));
    tape.append_entries(1, [0, 0], &json!([]), 1);
    tape.assert_violation("(commit rule)");
}

#[test]
fn restart_is_recognized_even_if_the_crashed_server_saves_state_late() {
    let mut tape = cluster_tape();
    tape.begin(b'D', (0, 121), "Copy", &[]);
    tape.begin(b'S', (120, 121), "Save", &[json!(9)]);
    tape.add_server(220, (1, 2), 0);
    tape.vote((100, 220), 0);
    assert_eq!((tape.violation_message(), tape.unobserved_reasons()), (None, vec![]));
}

#[test]
fn checker_detects_terms_that_are_wrong_from_the_first_message() {
    let mut leader = cluster_tape();
    leader.vote((100, 110), 0);
    leader.append_entries(2, [0, 0], &json!([]), 0);
    leader.assert_violation("(election safety)");

    // Each candidate wrongly sends its current term as the term of its last log entry.
    let mut voter = cluster_tape();
    let mut request_vote = |servers, term: u64| {
        let ballot = json!({"Term": term, "LastLogIndex": 0, "LastLogTerm": term});
        voter.call(servers, "RequestVote", ballot, json!({"Term": term, "VoteGranted": true}));
        if term == 1 {
            voter.start_command("a", 1, 1);
            voter.append_entries(1, [0, 0], &json!([{"Term": 1, "Command": "a"}]), 0);
            assert_eq!((voter.violation_message(), voter.unobserved_reasons()), (None, vec![]));
        }
    };
    request_vote((100, 110), 1);
    request_vote((120, 110), 2);
    voter.assert_violation("(election restriction)");
}

#[test]
fn checker_reads_fields_of_nested_structs_in_log_entries() {
    let shapes = [
        json!({"Id": {"Term": 1, "Index": 1}, "Command": "a"}),
        json!({"Term": 1, "Msg": {"CommandValid": true, "Command": "a", "CommandIndex": 1}}),
        json!({"Outer": {"Stamp": {"Era": 1}, "Load": {"What": "a"}}}),
    ];
    for entry in shapes {
        let mut tape = cluster_tape();
        tape.vote((100, 110), 0);
        tape.append_entries(1, [0, 0], &json!([]), 0);
        tape.start_command("a", 1, 1);
        tape.append_entries(1, [0, 0], &json!([entry]), 0);
        assert_eq!(
            (tape.violation_message(), tape.unobserved_reasons()),
            (None, vec![]),
            "{entry}"
        );
        tape.append_entries(1, [1, 1], &json!([]), 2);
        tape.assert_violation("(commit rule)");
    }
}

#[test]
fn checker_finds_rpc_fields_in_nested_structs_with_misleading_names() {
    let mut tape = cluster_tape();
    tape.vote((100, 110), 0);
    for commit in [0, 1] {
        let request = json!({
            "LogHeader": {"Term": 1}, "Preceding": {"Index": 0, "Term": 0},
            "Body": {"Entries": [], "Commit": commit},
        });
        tape.call(
            (100, 110),
            "AppendEntries",
            request,
            json!({"Is": {"Term": 1, "Success": true}}),
        );
    }
    tape.assert_violation("(commit rule)");
}

#[test]
fn checker_recognizes_a_pre_vote_whose_reply_arrives_late() {
    let mut tape = cluster_tape();
    let ballot = |kind: u8| json!({"Kind": kind, "Term": 1, "LastLogIndex": 0, "LastLogTerm": 0});
    let yes = json!({"Term": 0, "VoteGranted": true});
    tape.call((110, 120), "RequestVote", ballot(1), yes.clone());
    let slow = tape.begin(b'C', (100, 104), "Call", &[json!("Raft.RequestVote"), ballot(1)]);
    let handler = tape.begin(b'H', (0, 120), "RequestVote", &[ballot(1)]);
    tape.end(b'h', (0, 120), handler, std::slice::from_ref(&yes));
    tape.call((100, 110), "RequestVote", ballot(1), yes.clone());
    for voter in [110, 120] {
        tape.call((100, voter), "RequestVote", ballot(0), json!({"Term": 1, "VoteGranted": true}));
    }
    tape.end(b'c', (100, 104), slow, &[yes, json!(true)]);
    tape.append_entries(1, [0, 0], &json!([]), 0);
    assert_eq!((tape.violation_message(), tape.unobserved_reasons()), (None, vec![]));

    tape.call((110, 120), "RequestVote", ballot(0), json!({"Term": 1, "VoteGranted": true}));
    tape.assert_violation("(one vote a term)");
}

#[test]
fn checker_reports_apply_messages_that_cannot_be_parsed() {
    for (message, is_read) in [
        (json!({"At": 1, "Op": "a"}), false),
        (json!({"Entry": {"Index": 1, "Command": "a"}}), true),
    ] {
        let mut tape = cluster_tape();
        tape.vote((100, 110), 0);
        tape.start_command("a", 1, 1);
        tape.append_entries(1, [0, 0], &json!([{"Term": 1, "Command": "a"}]), 0);
        tape.record(b'A', (100, 0), 0, &[message.to_string()]);
        assert_eq!(
            (tape.violation_message(), tape.unobserved_reasons().is_empty()),
            (None, is_read),
            "{message}"
        );
    }
}

#[test]
fn checker_reports_when_all_servers_restart_with_empty_storage() {
    let mut tape = cluster_tape();
    tape.vote((100, 110), 0);
    for storage in [101, 111, 121] {
        tape.begin(b'D', (0, storage), "Copy", &[]);
    }
    tape.add_cluster(200, 1);
    assert!(tape.unobserved_reasons()[0].starts_with("all servers restarted with empty storage"));
}

#[test]
fn checker_reports_when_network_calls_are_not_recorded() {
    let mut tape = cluster_tape();
    let ballot = json!({"Term": 1, "LastLogIndex": 0, "LastLogTerm": 0});
    tape.begin(b'H', (0, 120), "RequestVote", &[ballot]);
    tape.calls += 1;
    tape.begin(b'X', (0, 110), "GetState", &[]);
    assert!(tape.unobserved_reasons()[0].contains("add that method to `calls`"));
    assert!(tape.unobserved_reasons()[0].ends_with("(server 2 receives RequestVote at 0.537 s)"));
}

impl RecordingBuilder {
    /// Records that the Raft at address 100 reports to be the leader of term 1. Then keeps the
    /// cluster running, and returns the first reason why a property was not observed.
    fn reason_after_leader_claim(mut self) -> String {
        for _ in 0..2 {
            let call = self.begin(b'X', (0, 100), "GetState", &[]);
            self.end(b'x', (0, 100), call, &[json!(1), json!(true)]);
        }
        assert_eq!(self.violation_message(), None);
        self.unobserved_reasons().swap_remove(0)
    }
}

#[test]
fn reason_mentions_a_crash_only_if_a_crashed_server_has_replied() {
    for (caller_and_handler, expected) in [
        (Some((0, 110)), "a reply from a crashed server"),
        (Some((0, 900)), "cannot match to a server"),
        (Some((100, 900)), "cannot match to a server"),
        (None, "did not see the receiver's RPC handler run"),
    ] {
        let mut tape = cluster_tape();
        tape.begin(b'X', (0, 110), "Kill", &[]);
        let ballot = json!({"Term": 1, "LastLogIndex": 0, "LastLogTerm": 0});
        let reply = [json!({"Term": 1, "VoteGranted": true}), json!(true)];
        let call = tape.begin(b'C', (100, 103), "Call", &[json!("Raft.Vote"), ballot.clone()]);
        if let Some(addresses) = caller_and_handler {
            let handler = tape.begin(b'H', addresses, "Vote", &[ballot]);
            tape.end(b'h', addresses, handler, &reply[..1]);
        }
        tape.end(b'c', (100, 103), call, &reply);
        let reason = tape.reason_after_leader_claim();
        assert!(reason.contains(expected), "{reason}");
    }
}

#[test]
fn leader_is_not_accused_if_no_message_of_its_cluster_is_recorded() {
    let reason = cluster_tape().reason_after_leader_claim();
    assert!(reason.contains("saw no server send a request or run an RPC handler"), "{reason}");
}

#[test]
fn reason_is_given_if_only_unmatched_objects_exchange_messages() {
    let mut tape = cluster_tape();
    tape.vote((900, 910), 0);
    assert!(tape.unobserved_reasons()[0].contains("cannot match to a server"));
}

#[test]
fn reason_says_why_no_cluster_was_formed() {
    for (peer_count, expected) in
        [(None, "no constructor"), (Some(1), "index in that list"), (Some(65), "64 servers")]
    {
        let mut tape = RecordingBuilder::default();
        if let Some(count) = peer_count {
            let peers = vec![json!({"at": 102, "bytes": 0}); count];
            tape.begin(b'M', (0, 109), "raft peers me", &[json!(peers), json!(1)]);
        }
        tape.begin(b'X', (0, 100), "GetState", &[]);
        let reason = tape.review_with_trace().0.no_cluster_reason;
        assert!(reason.is_some_and(|reason| reason.contains(expected)), "{reason:?}");
    }
}

#[test]
fn vote_method_with_another_name_is_checked_unless_another_method_could_be_the_vote() {
    for (method, greets) in [("Elect", true), ("Canvass", false), ("Canvass", true)] {
        let mut tape = cluster_tape();
        if greets {
            tape.call((100, 110), "Greet", json!({"From": 0}), json!({"Seen": true}));
        }
        let ballot = json!({"Term": 1, "LastLogIndex": 0, "LastLogTerm": 0});
        let yes = json!({"Term": 1, "Granted": true});
        tape.call((100, 110), method, ballot.clone(), yes.clone());
        tape.call((100, 110), "Replicate", heartbeat(1), json!({"Term": 1, "Success": true}));
        assert_eq!(tape.violation_message(), None);
        tape.call((120, 110), method, ballot, yes);
        if method == "Canvass" && greets {
            assert!(tape.unobserved_reasons()[0].contains("may be sending votes in Raft."));
        } else {
            tape.assert_violation("(one vote a term)");
        }
    }
}

#[test]
fn refusal_just_before_a_victory_does_not_make_another_flag_the_vote() {
    let mut tape = cluster_tape();
    let ballot = |term: u64| json!({"Term": term, "LastLogIndex": 0, "LastLogTerm": 0});
    let reply =
        |term: u64, vote: bool, stale: bool| json!({"Term": term, "Vote": vote, "Old": stale});
    tape.call((100, 110), "RequestVote", ballot(2), reply(2, true, false));
    tape.call((100, 120), "RequestVote", ballot(2), reply(2, false, false));
    tape.call((100, 110), "AppendEntries", heartbeat(2), json!({"Term": 2, "Success": true}));
    tape.call((110, 120), "RequestVote", ballot(3), reply(3, false, false));
    tape.call((100, 120), "RequestVote", ballot(3), reply(3, false, false));
    tape.call((120, 100), "RequestVote", ballot(4), reply(4, false, false));
    tape.call((110, 100), "RequestVote", ballot(3), reply(4, false, true));
    assert_eq!(tape.violation_message(), None);
}

#[test]
fn checker_supports_index_minus_one_for_an_empty_log_or_a_rejection() {
    let mut tape = cluster_tape();
    tape.vote((100, 110), -1);
    let append = |tape: &mut RecordingBuilder,
                  to,
                  [index, term]: [i64; 2],
                  commands: &[&str],
                  matched: i64| {
        let entries: Vec<_> =
            commands.iter().map(|command| json!({"Term": 1, "Command": command})).collect();
        let request = json!({
            "Term": 1, "PrevLogIndex": index, "PrevLogTerm": term, "Entries": entries,
            "LeaderCommit": 0,
        });
        let reply = json!({"Term": 1, "Success": true, "MatchIndex": matched});
        tape.call((100, to), "AppendEntries", request, reply);
    };
    tape.start_command("a", 1, 1);
    append(&mut tape, 110, [-1, -1], &["a"], 1);
    tape.start_command("b", 2, 1);
    append(&mut tape, 110, [1, 1], &["b"], 2);
    append(&mut tape, 110, [2, 1], &[], 2);
    append(&mut tape, 120, [1, 1], &["b"], -1);
    assert_eq!(
        (tape.violation_message(), tape.unobserved_reasons(), tape.warnings()),
        (None, vec![], String::new())
    );
    append(&mut tape, 120, [1, 1], &["b"], 2);
    tape.assert_violation("(log matching)");
}

#[test]
fn checker_supports_a_sentinel_entry_and_a_separate_list_of_terms() {
    let mut tape = cluster_tape();
    tape.vote((100, 110), 0);
    tape.start_command("a", 1, 1);
    for (prev, commands, terms, commit) in [
        (0, json!(["a"]), json!([1]), 0),
        (-1, json!([null, "a"]), json!([0, 1]), 1),
        (0, json!([]), json!([]), 2),
    ] {
        assert_eq!((tape.violation_message(), tape.unobserved_reasons()), (None, vec![]));
        let request = json!({
            "Term": 1, "PrevLogIndex": prev, "PrevLogTerm": 0, "Entries": commands, "Terms": terms,
            "LeaderCommit": commit,
        });
        tape.call((100, 110), "AppendEntries", request, json!({"Term": 1, "Success": true}));
    }
    tape.assert_violation("(commit rule)");
}

#[test]
fn forwarded_request_is_accepted_only_if_the_servers_fill_in_their_ids() {
    for (candidate_id, expects_violation) in [(0, false), (7, true)] {
        let mut tape = cluster_tape();
        let ballot =
            json!({"Term": 1, "CandidateId": candidate_id, "LastLogIndex": 0, "LastLogTerm": 0});
        tape.call((100, 110), "RequestVote", ballot, json!({"Term": 1, "VoteGranted": true}));
        let heartbeat = json!({
            "Term": 1, "LeaderId": 0, "PrevLogIndex": 0, "PrevLogTerm": 0, "Entries": [],
            "LeaderCommit": 0,
        });
        for servers in [(100, 110), (110, 120)] {
            let reply = json!({"Term": 1, "Success": true});
            tape.call(servers, "AppendEntries", heartbeat.clone(), reply);
        }
        if expects_violation {
            tape.assert_violation("(election safety)");
        } else {
            assert_eq!((tape.violation_message(), tape.unobserved_reasons()), (None, vec![]));
        }
    }
}

#[test]
fn restart_before_the_first_request_does_not_stop_the_checks() {
    let mut tape = cluster_tape();
    for storage in [101, 111, 121] {
        tape.begin(b'D', (0, storage), "Copy", &[]);
    }
    tape.add_cluster(200, 1);
    tape.vote((200, 210), 0);
    assert_eq!(tape.unobserved_reasons(), Vec::<String>::new());
}

#[test]
fn identical_vote_requests_get_a_warning_unless_all_messages_are_blank() {
    for term in [0, 1] {
        let mut tape = cluster_tape();
        let args = json!({"Term": term, "CandidateId": 0, "LastLogIndex": 0, "LastLogTerm": 0});
        tape.begin(b'C', (110, 112), "Call", &[json!("Raft.RequestVote"), args.clone()]);
        tape.call((120, 100), "RequestVote", args, json!({"Term": term, "VoteGranted": false}));
        let warnings = tape.warnings();
        assert_eq!(warnings.is_empty(), term == 0, "{warnings}");
        assert_eq!(warnings.contains("identical to the request of server 1"), term == 1);
    }
}
