//! Tests the explanation of a request whose entries changed after the request was built.

use protocol::Failure;
use protocol::hint::Part;
use serde_json::json;

use super::RecordingBuilder;

const CHANGED: &str = "entries changed after the request was built";

impl RecordingBuilder {
    /// Records an accepted request of `term` that starts at index 1. `entries` has the term and the
    /// command of each entry.
    fn send_log(
        &mut self,
        servers: (u64, u64),
        term: u64,
        entries: &[(u64, &str)],
        reply_term: u64,
    ) {
        let entries: Vec<_> = entries
            .iter()
            .map(|(term, command)| json!({"Term": term, "Command": command}))
            .collect();
        let request = json!({
            "Term": term, "PrevLogIndex": 0, "PrevLogTerm": 0, "Entries": entries,
            "LeaderCommit": 0,
        });
        let reply = json!({"Term": reply_term, "Success": reply_term <= term});
        self.call(servers, "AppendEntries", request, reply);
    }
}

/// Returns a cluster in which server 0 has led term 1 with two entries, and server 1 has then won
/// term 2 without these entries.
fn cluster_with_deposed_leader() -> RecordingBuilder {
    let mut tape = RecordingBuilder::default();
    tape.add_cluster(100, 1);
    tape.vote((100, 110), 0);
    tape.send_log((100, 110), 1, &[], 1);
    let ballot = json!({"Term": 2, "LastLogIdx": 0, "LastLogTerm": 0});
    tape.call((110, 120), "HandleVote", ballot, json!({"Term": 2, "IsGranted": true}));
    tape.send_log((100, 120), 1, &[(1, "a"), (1, "b")], 2);
    tape
}

/// Returns the violation that server 0 causes by sending `entries` in term 1.
fn violation_of_request(mut tape: RecordingBuilder, entries: &[(u64, &str)]) -> Failure {
    assert_eq!(tape.violation_message(), None);
    tape.send_log((100, 120), 1, entries, 2);
    tape.findings().violation.expect("the leader's log has changed")
}

#[test]
fn request_with_an_entry_of_a_later_leader_is_blamed_on_the_missing_copy() {
    // Some handlers reply with the term that the server had before the request.
    for reply_term in [2, 1] {
        for entries in [&[(2, "c")][..], &[(2, "c"), (1, "b")]] {
            let mut tape = cluster_with_deposed_leader();
            tape.send_log((110, 100), 2, &[(2, "c")], reply_term);
            let failure = violation_of_request(tape, entries);
            let text = failure.full_message();
            assert!(text.contains(CHANGED) && text.contains("must copy the entries"), "{text}");
            let hint = failure.hint.expect("it has a hint");
            assert_eq!(hint.parts(), [Part::SendingEntries, Part::ChangingTerms]);
        }
    }
}

#[test]
fn entry_that_no_later_leader_delivered_is_not_blamed_on_a_missing_copy() {
    let mut tape = cluster_with_deposed_leader();
    tape.send_log((110, 120), 2, &[(2, "c")], 2);
    assert!(!violation_of_request(tape, &[(2, "c")]).message.contains(CHANGED));
}

#[test]
fn request_that_is_longer_than_the_leaders_log_is_not_blamed_on_a_missing_copy() {
    let (mut tape, entries) = (cluster_with_deposed_leader(), [(2, "c"), (2, "d"), (2, "e")]);
    tape.send_log((110, 100), 2, &entries, 2);
    assert!(!violation_of_request(tape, &entries).message.contains(CHANGED));
}

#[test]
fn leader_that_stays_in_its_old_term_is_not_blamed_for_a_missing_copy() {
    let mut tape = cluster_with_deposed_leader();
    (0..2).for_each(|_| tape.send_log((110, 100), 2, &[(2, "c")], 1));
    assert!(!violation_of_request(tape, &[(2, "c")]).message.contains(CHANGED));
}
