//! Tests the explanation of wrong answers, on recordings of clerks that call key/value servers.

use std::collections::HashMap;

use proptest::prelude::*;
use protocol::LogFocus;
use protocol::trace::{Line, TraceEvent};
use serde_json::{Value, json};

use super::RecordingBuilder;
use crate::{Class, Review};

/// The address of the first clerk.
const CLERK: u64 = 900;
/// The address of a server that has no Raft.
const SINGLE_SERVER: u64 = 800;

/// Formats values as the fields of a record of whole values.
fn whole_values(values: &[Value]) -> Vec<String> {
    let field =
        |value: &Value| value.as_str().map_or(format!("n{value}"), |text| format!("s{text}"));
    values.iter().map(field).collect()
}

impl RecordingBuilder {
    /// Records that `clerk` calls `method`. Returns the number of the call.
    pub(super) fn invoke(&mut self, clerk: u64, method: &str, arguments: &[Value]) -> u64 {
        self.class = Some(Class::Client);
        let call = self.begin(b'X', (0, clerk), method, arguments);
        self.record(b'V', (0, 0), call, &whole_values(arguments));
        self.class = None;
        call
    }

    pub(super) fn finish(&mut self, clerk: u64, call: u64, results: &[Value]) {
        self.class = Some(Class::Client);
        self.end(b'x', (0, clerk), call, results);
        self.record(b'V', (0, 0), call, &whole_values(results));
        self.class = None;
    }

    /// Records a request about `key`, during which `work` runs at `server`.
    fn request(&mut self, clerk: u64, server: u64, key: &Value, work: impl FnOnce(&mut Self)) {
        self.send(clerk, server, json!({"Key": key}), work);
    }

    /// Records a request with `args`, during which `work` runs at `server`.
    fn send(&mut self, clerk: u64, server: u64, args: Value, work: impl FnOnce(&mut Self)) {
        self.exchange((clerk, server), args, json!({"Err": "OK"}), work);
    }

    /// Like [`send`](Self::send), with the given `reply`.
    fn exchange(
        &mut self,
        (clerk, server): (u64, u64),
        args: Value,
        reply: Value,
        work: impl FnOnce(&mut Self),
    ) {
        self.class = Some(Class::Client);
        let call = self.begin(b'C', (clerk, 1), "Call", &[json!("KV.Serve"), args.clone()]);
        self.class = Some(Class::Server);
        let handler = self.begin(b'H', (0, server), "Serve", &[args]);
        self.class = None;
        work(self);
        self.class = Some(Class::Server);
        self.end(b'h', (0, server), handler, std::slice::from_ref(&reply));
        self.end(b'c', (clerk, 1), call, &[reply, json!(true)]);
        self.class = None;
    }

    /// Records a request about the key `k` that the network drops.
    fn lose_request(&mut self) {
        self.class = Some(Class::Client);
        let call = self.begin(b'C', (CLERK, 1), "Call", &[json!("KV.Serve"), json!({"Key": "k"})]);
        self.end(b'c', (CLERK, 1), call, &[json!({}), json!(false)]);
        self.class = None;
    }

    /// Records that the clerks' endpoint is connected to a named server.
    fn connect_endpoint(&mut self) {
        let call = self.begin(b'N', (0, 5), "MakeEnd", &[json!("end")]);
        self.end(b'n', (0, 5), call, &[json!({"at": 1, "bytes": 0})]);
        self.begin(b'N', (0, 5), "Connect", &[json!("end"), json!("server")]);
    }

    /// Records a complete operation that `server` answers. `call` is an array of the method, the
    /// arguments and the results.
    pub(super) fn operation(&mut self, server: u64, call: &Value) {
        let list = |index: usize| call[index].as_array().expect("an array");
        let number = self.invoke(CLERK, call[0].as_str().expect("a method"), list(1));
        self.request(CLERK, server, &list(1)[0], |_| {});
        self.finish(CLERK, number, list(2));
    }

    /// Records a write to the key `k`. The write is sent to each Raft in `entries`, which applies
    /// the write at the given index.
    fn replicated_write(&mut self, method: &str, text: &str, entries: &[(u64, u64)]) {
        let call = self.invoke(CLERK, method, &[json!("k"), json!(text)]);
        for &(raft, index) in entries {
            self.request(CLERK, raft, &json!("k"), |tape| tape.apply_write(raft, index, text));
        }
        self.finish(CLERK, call, &[]);
    }

    fn apply_write(&mut self, raft: u64, index: u64, text: &str) {
        let command = format!("{{Key:k Value:{text}}}");
        let message = json!({"CommandValid": true, "Command": command, "CommandIndex": index});
        self.record(b'A', (raft, 0), 0, &[message.to_string()]);
    }

    fn read_key(&mut self, server: u64, value: &str) {
        self.operation(server, &json!(["Get", ["k"], [value]]));
    }

    pub(super) fn review_with_trace(&self) -> (Review, Vec<Line<String>>) {
        let mut trace = Vec::new();
        let review = crate::review(&mut &*self.bytes, Some(&mut trace), crate::Inference::OwnRun)
            .expect("a vector takes all");
        (review, serde_json::Deserializer::from_slice(&trace).into_iter().flatten().collect())
    }

    fn explanation(&self) -> String {
        self.review_with_trace().0.explanation.map_or_default(|found| found.lines.join("\n"))
    }

    #[track_caller]
    fn assert_explained(&self, parts: &[&str]) {
        let explanation = self.explanation();
        for part in parts {
            assert!(explanation.contains(part), "`{part}` is not in:\n{explanation}");
        }
    }
}

/// Returns a recording in which one server answers `calls`, one after another.
fn single_server(calls: &Value) -> RecordingBuilder {
    let mut tape = RecordingBuilder::default();
    calls.as_array().expect("an array").iter().for_each(|call| tape.operation(SINGLE_SERVER, call));
    tape
}

/// Returns a recording of two replica groups. Server 0 has applied an append of `a` to `k`.
fn two_groups() -> RecordingBuilder {
    let mut tape = RecordingBuilder::default();
    tape.add_cluster(100, 7);
    tape.add_cluster(200, 8);
    tape.replicated_write("Append", "a", &[(100, 1)]);
    tape
}

#[test]
fn lost_append_explanation_cites_the_operations_marked_in_the_trace() {
    let (review, trace) = single_server(&json!([
        ["Append", ["k", "a"], []],
        ["Append", ["k", "b"], []],
        ["Get", ["k"], ["b"]],
    ]))
    .review_with_trace();
    let headline = "an append was lost: client 1's Append(\"k\", \"a\"), answered by server 0 at \
        0.403 s, is missing from the value that client 1's Get(\"k\") got from server 0 at 1.208 s";
    let lines = review.explanation.expect("an explanation").lines;
    assert!(lines[0].starts_with(headline), "{lines:?}");
    assert_eq!(lines[2], "0.940 s to 1.208 s, client 1, server 0: Get(\"k\") = \"b\"");
    assert_eq!(review.log_focus, Some(LogFocus::new("k", 1 << 27, 9 << 27)));
    let blamed = trace.iter().filter(|line| line.code == TraceEvent::Blame.kind().code);
    assert_eq!(blamed.map(|line| line.data).collect::<Vec<_>>(), [0, 2]);
}

#[test]
fn explanation_names_each_kind_of_wrong_key_value_result() {
    let append = |text: &str| json!(["Append", ["k", text], []]);
    let put = |text: &str| json!(["Put", ["k", text], []]);
    let get = |value: &str| json!(["Get", ["k"], [value]]);
    let swap = |text: &str, old: &str| json!(["Append", ["k", text], [old]]);
    let put_at =
        |text: &str, version: u64, code: &str| json!(["Put", ["k", text, version], [code]]);
    let get_at = |value: &str, version: u64| json!(["Get", ["k"], [value, version, "OK"]]);
    let (a, b) = (append("a"), append("b"));
    let cases = [
        (json!([a, get("aa")]), "an append was applied twice"),
        (json!([a, b, get("a"), get("ab")]), "a read returned an old value"),
        (json!([put("x"), put("y"), get("x"), get("x")]), "a put was lost"),
        (json!([a, get("z")]), "a read returned a value that nobody wrote"),
        (json!([a, b, get("ba")]), "an answer is wrong"),
        (json!([a, b, get("ba"), get("baa")]), "an append was applied twice"),
        // MIT's tester appends the same texts again after it has reset a key.
        (json!([a, b, get("ab"), put(""), a, b, get("abb")]), "an append was applied twice"),
        (json!([a, b, get("ab"), put(""), a, b, get("abab")]), "a put was lost"),
        (
            json!([swap("a", ""), swap("b", "a"), swap("c", "ab"), swap("d", "abcd")]),
            "an append did not",
        ),
        (json!([put_at("x", 0, "ErrVersion"), get_at("x", 1)]), "a put returned ErrVersion"),
        (json!([put_at("x", 0, "OK"), put_at("y", 0, "OK")]), "a put was lost"),
        (
            json!([put_at("x", 0, "OK"), put_at("y", 1, "OK"), get_at("x", 1)]),
            "a read returned an old",
        ),
    ];
    for (calls, symptom) in cases {
        let explanation = single_server(&calls).explanation();
        assert!(explanation.starts_with(symptom), "{calls}: {explanation}");
    }
}

#[test]
fn ambiguous_operation_history_gets_no_explanation() {
    let (put, empty_get) = (json!(["Put", ["k", "a"], []]), json!(["Get", ["k"], [""]]));
    let cases = [
        json!([put, ["Delete", ["k"], []], empty_get]),
        json!([["Put", ["k", "a"], ["ErrTimeout"]], empty_get]),
        json!([["Put", ["k", "a"], [false]], empty_get]),
        json!([["Get", ["k"], ["initial data"]]]),
        json!([["Append", ["k", "a"], ["a"]], ["Append", ["k", "b"], ["ab"]]]),
        json!([["Put", ["k", "a", 3], ["ErrNoKey"]], ["Put", ["k", "a", 0], ["ErrMaybe"]]]),
    ];
    for calls in cases {
        assert_eq!(single_server(&calls).explanation(), "", "{calls}");
    }
    let mut second_server = single_server(&json!([put]));
    second_server.read_key(SINGLE_SERVER + 1, "");
    assert_eq!(second_server.explanation(), "");
    let mut second_cluster = two_groups();
    second_cluster.add_cluster(300, 7);
    second_cluster.read_key(300, "");
    assert_eq!(second_cluster.explanation(), "");
}

#[test]
fn hint_for_a_duplicate_append_considers_snapshots_and_shard_moves() {
    let mut plain = two_groups();
    plain.replicated_write("Append", "b", &[(100, 2), (100, 3)]);
    plain.read_key(100, "abb");
    plain.assert_explained(&["Look at how a server detects", "2 times", "index 2", "index 3"]);

    let snapshot = json!({"SnapshotValid": true, "SnapshotIndex": 2});
    plain = two_groups();
    plain.replicated_write("Append", "b", &[(100, 2), (100, 3)]);
    plain.record(b'A', (110, 0), 0, &[snapshot.to_string()]);
    plain.read_key(110, "abb");
    plain.assert_explained(&[
        "snapshot, which must contain the duplicate table",
        "index 2 to server 1 (raft 7)",
    ]);

    let mut moved = two_groups();
    moved.replicated_write("Append", "b", &[(100, 2), (200, 1)]);
    moved.read_key(200, "abb");
    moved.assert_explained(&[
        "shard moves, which must include the duplicate table",
        "index 1 of raft 8",
    ]);
}

#[test]
fn duplicate_append_is_blamed_on_the_client_only_if_request_ids_differ() {
    for (field, hint) in [("Seq", "how a client identifies"), ("ConfigNum", "how a server detects")]
    {
        let mut tape = two_groups();
        let call = tape.invoke(CLERK, "Append", &[json!("k"), json!("b")]);
        for index in [2, 3] {
            let args = json!({"Key": "k", field: index});
            tape.send(CLERK, 100, args, |tape| tape.apply_write(100, index, "b"));
        }
        tape.finish(CLERK, call, &[]);
        tape.read_key(100, "abb");
        tape.assert_explained(&[&format!("Look at {hint}")]);
    }
}

#[test]
fn skipped_write_is_blamed_on_the_client_only_if_two_clients_share_an_id() {
    for (second_id, hint) in [(7, "how a client identifies"), (8, "how a server applies a write")] {
        let mut tape = two_groups();
        for (clerk, id, index, text) in [(CLERK, 7, 2, "b"), (CLERK + 1, second_id, 3, "c")] {
            let call = tape.invoke(clerk, "Append", &[json!("k"), json!(text)]);
            let args = json!({"Key": "k", "Value": text, "ClientID": id, "Seq": 1});
            tape.send(clerk, 100, args, |tape| tape.apply_write(100, index, text));
            tape.finish(clerk, call, &[]);
        }
        tape.read_key(100, "ab");
        tape.assert_explained(&[&format!("Look at {hint}")]);
    }
}

#[test]
fn skipped_write_is_blamed_on_a_client_that_reuses_its_sequence_number() {
    for (second_number, hint) in [(1, "how a client identifies"), (2, "how a server applies")] {
        let mut tape = two_groups();
        for (number, index, text) in [(1, 2, "b"), (second_number, 3, "c")] {
            let call = tape.invoke(CLERK, "Append", &[json!("k"), json!(text)]);
            let args = json!({"Key": "k", "Value": text, "ClientID": 7, "Seq": number});
            tape.send(CLERK, 100, args, |tape| tape.apply_write(100, index, text));
            tape.finish(CLERK, call, &[]);
        }
        tape.read_key(100, "ab");
        tape.assert_explained(&[&format!("Look at {hint}")]);
    }
}

#[test]
fn wrong_read_is_blamed_on_a_client_that_returns_after_an_error() {
    for (code, is_error) in [("ErrTimeout", true), ("ErrNoKey", false), ("OK", false)] {
        let mut tape = two_groups();
        (0..2).for_each(|_| tape.read_key(100, "a"));
        let call = tape.invoke(CLERK, "Get", &[json!("k")]);
        tape.exchange((CLERK, 100), json!({"Key": "k"}), json!({"Err": code}), |_| {});
        tape.finish(CLERK, call, &[json!("")]);
        let text = tape.explanation();
        assert_eq!(text.contains("Look at how a client"), is_error, "{text}");
        assert!(!(is_error && text.contains("was lost")), "{text}");
    }
}

#[test]
fn read_that_no_group_serves_is_blamed_on_the_move_of_a_shard() {
    for (code, is_explained) in [("ErrWrongGroup", true), ("ErrTimeout", false)] {
        let mut tape = two_groups();
        tape.invoke(CLERK, "Get", &[json!("k")]);
        for _ in 0..40 {
            tape.send(CLERK, SINGLE_SERVER, json!({"Num": -1}), |_| {});
            tape.exchange((CLERK, 100), json!({"Key": "k"}), json!({"Err": code}), |_| {});
        }
        let text = tape.explanation();
        assert_eq!(text.contains("Look at how a shard moves"), is_explained, "{text}");
    }
}

#[test]
fn acknowledged_but_uncommitted_write_is_explained_without_a_later_read() {
    let mut tape = two_groups();
    let call = tape.invoke(CLERK, "Put", &[json!("k"), json!("b")]);
    tape.request(CLERK, 100, &json!("k"), |tape| {
        let start = tape.begin(b'X', (0, 100), "Start", &[json!("{Key:k Value:b}")]);
        tape.end(b'x', (0, 100), start, &[json!(2), json!(1), json!(true)]);
        tape.apply_write(100, 2, "other");
    });
    assert_eq!(tape.explanation(), "", "the put has not succeeded yet");
    tape.finish(CLERK, call, &[]);
    tape.assert_explained(&["but no server ever applied it", "at its index is its own"]);
}

#[test]
fn committed_write_that_never_returns_is_explained_after_a_long_wait() {
    let mut tape = two_groups();
    tape.invoke(CLERK, "Append", &[json!("k"), json!("b")]);
    for index in 2..60 {
        tape.request(CLERK, 100, &json!("k"), |tape| tape.apply_write(100, index, "b"));
        if index == 3 {
            assert_eq!(tape.explanation(), "");
        }
    }
    tape.assert_explained(&["an append never returned", "must still wake its handler", "58 times"]);
}

#[test]
fn explanation_uses_the_raft_logs_to_find_why_a_write_is_missing() {
    let cases: [(u64, &[&str]); 3] = [
        (110, &["a read returned an old value", "through the log", "only up to index 0"]),
        (100, &["an append was lost", "how a server applies a write"]),
        (200, &["an append was lost", "how a shard moves", "raft 8 answered a later call"]),
    ];
    for (server, parts) in cases {
        let mut tape = two_groups();
        tape.read_key(server, "");
        tape.assert_explained(parts);
    }

    let mut tape = two_groups();
    let call = tape.invoke(CLERK, "Append", &[json!("k"), json!("b")]);
    tape.request(CLERK, 100, &json!("k"), |tape| {
        let start = tape.begin(b'X', (0, 100), "Start", &[json!("{Key:k Value:b}")]);
        tape.end(b'x', (0, 100), start, &[json!(2), json!(1), json!(true)]);
        tape.apply_write(100, 2, "other");
    });
    tape.finish(CLERK, call, &[]);
    tape.read_key(100, "a");
    tape.assert_explained(&[
        "an append was lost",
        "at its index is its own",
        "another command was committed",
    ]);
}

#[test]
fn read_whose_log_entry_was_replaced_is_explained_as_a_stale_read() {
    let mut tape = two_groups();
    let call = tape.invoke(CLERK, "Get", &[json!("k")]);
    tape.request(CLERK, 110, &json!("k"), |tape| {
        let start = tape.begin(b'X', (0, 110), "Start", &[json!("{Key:k}")]);
        tape.end(b'x', (0, 110), start, &[json!(1), json!(1), json!(true)]);
        tape.apply_write(110, 1, "a");
    });
    tape.finish(CLERK, call, &[json!("")]);
    tape.assert_explained(&[
        "a read returned an old value",
        "at its index is its own",
        "added the read",
    ]);
}

#[test]
fn put_repeated_in_a_later_log_entry_is_explained_as_applied_twice() {
    let mut tape = two_groups();
    tape.replicated_write("Put", "x", &[(100, 2)]);
    tape.replicated_write("Put", "y", &[(100, 3)]);
    tape.apply_write(100, 4, "x");
    tape.read_key(100, "x");
    tape.assert_explained(&["Put(\"k\", \"x\")", "a put was applied twice"]);
}

/// Returns the recording of a correct store. In each of the `steps`, a clerk calls an operation,
/// has it executed, or returns from it. The steps also choose the method, the key and the text.
fn correct_store(
    steps: &[(u64, usize, usize, usize)],
    returns_old_values: bool,
) -> RecordingBuilder {
    let mut tape = RecordingBuilder::default();
    let mut store = HashMap::<&str, String>::new();
    let mut running = HashMap::new();
    for &(clerk, method, key, text) in steps {
        let clerk = CLERK + clerk;
        match running.remove(&clerk) {
            None => {
                let (method, key) = (["Get", "Put", "Append", "Append"][method], ["k", "l"][key]);
                let text = ["", "a", "b", "ab"][text];
                let arguments = [json!(key), json!(text)];
                let call =
                    tape.invoke(clerk, method, &arguments[..if method == "Get" { 1 } else { 2 }]);
                running.insert(clerk, (call, (method, key, text), None));
            }
            Some((call, (method, key, text), None)) => {
                tape.request(clerk, SINGLE_SERVER, &json!(key), |_| {});
                let value = store.entry(key).or_default();
                let has_result = method == "Get" || method == "Append" && returns_old_values;
                let results = Vec::from_iter(has_result.then(|| json!(value)));
                match method {
                    "Put" => text.clone_into(value),
                    "Append" => value.push_str(text),
                    _ => {}
                }
                running.insert(clerk, (call, (method, key, text), Some(results)));
            }
            Some((call, _, Some(results))) => tape.finish(clerk, call, &results),
        }
    }
    tape
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(128))]

    #[test]
    fn linearizable_history_gets_no_error_explanation_even_if_truncated(
        steps in prop::collection::vec((0..3_u64, 0..4_usize, 0..2_usize, 0..4_usize), 1..90),
        returns_old_values: bool,
        end: prop::sample::Index,
    ) {
        let mut tape = correct_store(&steps, returns_old_values);
        prop_assert_eq!(tape.explanation(), "");
        tape.bytes.truncate(end.index(tape.bytes.len()));
        prop_assert_eq!(tape.explanation(), "");
    }
}

#[test]
fn resent_put_is_blamed_instead_of_a_rival_that_was_correctly_rejected() {
    // If both puts write the same value, only the retries show which put was applied.
    for rival_value in ["rival", "mine"] {
        let mut tape = single_server(&json!([["Put", ["k", "first", 0], ["OK"]]]));
        let resent = tape.invoke(CLERK + 1, "Put", &[json!("k"), json!("mine"), json!(1)]);
        tape.request(CLERK + 1, SINGLE_SERVER, &json!("k"), |_| {});
        tape.operation(SINGLE_SERVER, &json!(["Put", ["k", rival_value, 1], ["ErrVersion"]]));
        tape.request(CLERK + 1, SINGLE_SERVER, &json!("k"), |_| {});
        tape.finish(CLERK + 1, resent, &[json!("ErrVersion")]);
        tape.operation(SINGLE_SERVER, &json!(["Get", ["k"], ["mine", 2, "OK"]]));
        tape.assert_explained(&["client 2 sent the put 2 times", "is `ErrMaybe` after a resend"]);
    }
}

#[test]
fn put_that_no_server_received_is_blamed_on_the_client_that_gave_up() {
    let mut tape = single_server(&json!([["Put", ["k", "a", 0], ["OK"]]]));
    let call = tape.invoke(CLERK, "Put", &[json!("k"), json!("b"), json!(1)]);
    tape.lose_request();
    tape.finish(CLERK, call, &[json!("ErrMaybe")]);
    let call = tape.invoke(CLERK, "Put", &[json!("k"), json!("c"), json!(1)]);
    tape.send(CLERK, SINGLE_SERVER, json!({"Key": "k", "Value": "c"}), |_| {});
    tape.finish(CLERK, call, &[json!("OK")]);
    tape.assert_explained(&["a client gave up", "no server received", "Look at how a client"]);

    tape.operation(SINGLE_SERVER, &json!(["Get", ["k"], ["a", 1, "OK"]]));
    tape.assert_explained(&["a read returned an old value"]);
}

#[test]
fn changed_field_beside_a_stable_request_id_does_not_clear_the_server() {
    let mut tape = two_groups();
    let call = tape.invoke(CLERK, "Append", &[json!("k"), json!("b")]);
    for index in [2, 3] {
        let args = json!({"Key": "k", "Seq": 2, "TransId": index});
        tape.send(CLERK, 100, args, |tape| tape.apply_write(100, index, "b"));
    }
    tape.finish(CLERK, call, &[]);
    tape.read_key(100, "abb");
    tape.assert_explained(&[
        "Look at how a server detects a repeated request",
        ", and at how a client",
    ]);
}

#[test]
fn replaced_entry_of_a_concurrent_put_is_not_attributed_to_a_read() {
    let mut tape = two_groups();
    tape.invoke(CLERK + 1, "Put", &[json!("k"), json!("b")]);
    let call = tape.invoke(CLERK, "Get", &[json!("k")]);
    tape.request(CLERK + 1, 110, &json!("k"), |tape| {
        let start = tape.begin(b'X', (0, 110), "Start", &[json!("{Key:k Value:b}")]);
        tape.end(b'x', (0, 110), start, &[json!(1), json!(1), json!(true)]);
    });
    tape.request(CLERK, 110, &json!("k"), |_| {});
    tape.finish(CLERK, call, &[json!("")]);
    tape.assert_explained(&["Look at how a server answers a read, which must go through the log"]);
}

#[test]
fn write_missing_in_another_group_is_explained_if_a_new_client_reads_it() {
    let mut tape = two_groups();
    let call = tape.invoke(CLERK + 1, "Get", &[json!("k")]);
    tape.request(CLERK + 1, 200, &json!("k"), |_| {});
    tape.finish(CLERK + 1, call, &[json!("")]);
    tape.assert_explained(&["an append was lost", "how a shard moves"]);
}

#[test]
fn client_that_reaches_no_server_is_blamed_only_if_the_group_was_shut_down() {
    for stopped in [&[][..], &[100, 110, 120]] {
        let mut tape = two_groups();
        tape.connect_endpoint();
        tape.invoke(CLERK, "Append", &[json!("k"), json!("b")]);
        tape.request(CLERK, 100, &json!("k"), |tape| tape.apply_write(100, 2, "b"));
        for raft in stopped {
            tape.begin(b'X', (0, *raft), "Kill", &[]);
        }
        (0..100).for_each(|_| tape.lose_request());
        tape.assert_explained(&["never returned", "100 requests", "no server received"]);
        let text = tape.explanation();
        assert_eq!(text.contains("Look at"), !stopped.is_empty(), "{text}");
        assert_eq!(text.contains("raft 7, which was shut down"), !stopped.is_empty(), "{text}");
    }
}

#[test]
fn client_that_tries_only_one_server_is_blamed_if_another_server_leads() {
    let mut tape = two_groups();
    tape.connect_endpoint();
    tape.invoke(CLERK, "Get", &[json!("k")]);
    (0..30).for_each(|_| tape.lose_request());
    assert_eq!(tape.explanation(), "");
    tape.call((110, 120), "AppendEntries", json!({"Term": 1}), json!({"Term": 1}));
    tape.assert_explained(&["tries only server 0", "must include the other servers"]);
}

#[test]
fn hint_for_an_unclear_answer_of_a_sharded_store_includes_shard_moves() {
    let mut tape = two_groups();
    tape.replicated_write("Append", "b", &[(200, 1)]);
    tape.read_key(200, "ba");
    tape.assert_explained(&["an answer is wrong", "and at how a shard moves"]);
}
