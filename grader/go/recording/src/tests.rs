//! Tests that build synthetic recordings, one record at a time.

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use serde_json::{Value, json};

use crate::record::HEADER_BYTES;
use crate::{Class, Findings};

/// Builds a recording of Rafts that run in one process. The Raft at address `raft` has its storage
/// at address `raft + 1`, and its endpoint for server `peer` at address `raft + 2 + peer`.
#[derive(Default)]
struct RecordingBuilder {
    bytes: Vec<u8>,
    calls: u64,
    /// The class of the object in the following records, if the object is not a Raft.
    class: Option<Class>,
    /// The process that writes the following records. The test's own process is 0.
    process: u64,
}

impl RecordingBuilder {
    fn record(&mut self, kind: u8, (caller, object): (u64, u64), number: u64, fields: &[String]) {
        let length = HEADER_BYTES + fields.iter().map(|field| 4 + field.len()).sum::<usize>();
        let first = length as u64 | (5_000_000 + self.process) << 32;
        let class = self.class.unwrap_or(Class::Raft) as u64;
        for word in [first, self.calls << 27, caller, object, number, u64::from(kind) | class << 8]
        {
            self.bytes.extend(word.to_le_bytes());
        }
        for field in fields {
            self.bytes.extend((field.len() as u32).to_le_bytes().iter().chain(field.as_bytes()));
        }
    }

    fn begin(&mut self, kind: u8, addresses: (u64, u64), name: &str, values: &[Value]) -> u64 {
        self.calls += 1;
        let fields = [name.to_owned()].into_iter().chain(values.iter().map(Value::to_string));
        self.record(kind, addresses, self.calls, &fields.collect::<Vec<_>>());
        self.calls
    }

    fn end(&mut self, kind: u8, addresses: (u64, u64), number: u64, values: &[Value]) {
        self.record(
            kind,
            addresses,
            number,
            &values.iter().map(Value::to_string).collect::<Vec<_>>(),
        );
    }

    /// Records the construction of server `me` of a three-server cluster with the group ID `gid`.
    /// The server's storage initially contains `bytes` bytes.
    fn add_server(&mut self, raft: u64, (gid, me): (u64, u64), bytes: u64) {
        let pointer = |address: u64, bytes: u64| json!({"at": address, "bytes": bytes});
        let peers: Vec<_> = (0..3).map(|peer| pointer(raft + 2 + peer, 0)).collect();
        let values = [json!(peers), json!(me), pointer(raft + 1, bytes), json!(gid)];
        let number = self.begin(b'M', (0, raft + 9), "raft peers me storage gid", &values);
        self.end(b'm', (0, raft + 9), number, &[pointer(raft, 0)]);
    }

    /// Records the construction of a three-server cluster, at the addresses `first`, `first + 10`
    /// and `first + 20`.
    fn add_cluster(&mut self, first: u64, gid: u64) {
        (0..3).for_each(|me| self.add_server(first + 10 * me, (gid, me), 0));
    }

    fn call(&mut self, (from, to): (u64, u64), method: &str, args: Value, reply: Value) {
        let end = (from, from + 2 + to % 100 / 10);
        let call = self.begin(b'C', end, "Call", &[json!(format!("Raft.{method}")), args.clone()]);
        let handler = self.begin(b'H', (0, to), method, &[args]);
        self.end(b'h', (0, to), handler, std::slice::from_ref(&reply));
        self.end(b'c', end, call, &[reply, json!(true)]);
    }

    /// Records a vote request in term 1 from the first to the second of `servers`, which grants the
    /// vote. `empty_index` is the index that the Raft uses for an empty log.
    fn vote(&mut self, servers: (u64, u64), empty_index: i64) {
        let args = json!({"Term": 1, "LastLogIdx": empty_index, "LastLogTerm": empty_index});
        self.call(servers, "HandleVote", args, json!({"Term": 1, "IsGranted": true}));
    }

    fn findings(&self) -> Findings {
        crate::review(&mut &*self.bytes, None, crate::Inference::OwnRun)
            .expect("nothing is written")
            .findings
    }

    fn warnings(&self) -> String {
        let review = crate::review(&mut &*self.bytes, None, crate::Inference::OwnRun)
            .expect("nothing is written");
        review.warnings.into_iter().map(|warning| warning.message).collect()
    }

    fn violation_message(&self) -> Option<String> {
        self.findings().violation.map(|failure| format!("{}: {}", failure.title(), failure.message))
    }
}

mod changed_entries;
mod dialects;
mod operations;
mod progress;
mod sight;

#[test]
fn each_raft_group_is_checked_and_traced_separately() {
    let mut tape = RecordingBuilder::default();
    for (first, gid, candidate) in [(100, 7, 0), (200, 8, 10)] {
        tape.add_cluster(first, gid);
        tape.vote((first + candidate, first + 20), 0);
    }
    assert_eq!(tape.violation_message(), None);
    tape.vote((200, 220), 0);
    let violation = tape.violation_message().expect("two votes");
    assert!(violation.contains("(one vote a term): in raft 8, server 2 voted for"), "{violation}");
    let mut trace = Vec::new();
    crate::review(&mut &*tape.bytes, Some(&mut trace), crate::Inference::OwnRun)
        .expect("a vector takes all");
    let trace = String::from_utf8(trace).expect("a text");
    for expected in ["group=1 name=raft 8 #2", "to=5 rpc=vote term=1 last=0@0"] {
        assert!(trace.contains(expected), "{trace}");
    }
}

#[test]
fn rpc_handler_wrapper_is_not_traced_as_an_extra_server() {
    let mut tape = RecordingBuilder::default();
    tape.add_cluster(100, 1);
    let (wrapper, raft) = (900, 120);
    let args = json!({"Term": 1, "LastLogIndex": 0, "LastLogTerm": 0});
    let reply = [json!({"Term": 1, "VoteGranted": true})];
    let call = tape.begin(b'C', (100, 104), "Call", &[json!("Door.RequestVote"), args.clone()]);
    let outer = tape.begin(b'H', (0, wrapper), "RequestVote", std::slice::from_ref(&args));
    let inner = tape.begin(b'H', (wrapper, raft), "RequestVote", &[args]);
    tape.end(b'h', (wrapper, raft), inner, &reply);
    tape.end(b'h', (0, wrapper), outer, &reply);
    tape.end(b'c', (100, 104), call, &[reply[0].clone(), json!(true)]);
    let mut trace = Vec::new();
    crate::review(&mut &*tape.bytes, Some(&mut trace), crate::Inference::OwnRun)
        .expect("a vector takes all");
    let objects = |event: protocol::trace::TraceEvent| -> Vec<u32> {
        let lines = serde_json::Deserializer::from_slice(&trace).into_iter().flatten();
        let has_event = |line: &protocol::trace::Line<String>| line.code == event.kind().code;
        lines.filter(has_event).map(|line| line.object).collect()
    };
    assert_eq!(objects(protocol::trace::TraceEvent::Start), [0, 1, 2]);
    assert_eq!(objects(protocol::trace::TraceEvent::Answer), [2]);
}

#[test]
fn checker_distinguishes_a_restart_from_a_new_cluster_by_stored_state() {
    for is_restart in [true, false] {
        let mut tape = RecordingBuilder::default();
        tape.add_cluster(100, 1);
        tape.vote((100, 120), 0);
        for raft in [100, 110, 120] {
            tape.begin(b'X', (0, raft), "Kill", &[]);
        }
        (0..3).for_each(|me| tape.add_server(200 + 10 * me, (1, me), is_restart.into()));
        tape.vote((210, 220), 0);
        assert_eq!(tape.violation_message().is_some(), is_restart);
    }
}

#[test]
fn checker_supports_zero_based_log_indices_and_custom_field_names() {
    for empty_index in [0, -1] {
        let mut tape = RecordingBuilder::default();
        tape.add_cluster(100, 1);
        tape.vote((100, 110), empty_index);
        let append = |tape: &mut RecordingBuilder, commit: i64| {
            let entries = json!([{"Team": 1, "Cmd": "a"}, {"Team": 1, "Cmd": 2}]);
            let args = json!({
                "Term": 1, "PreLogIndex": empty_index, "PreLogTerm": empty_index, "Logs": entries,
                "LeaderCommitIndex": empty_index + commit,
            });
            tape.call((100, 110), "AppendEntry", args, json!({"Term": 1, "Success": true}));
        };
        append(&mut tape, 0);
        append(&mut tape, 2);
        assert_eq!(tape.violation_message(), None);
        assert!(tape.findings().watched.iter().all(|watched| watched.not_observed.is_none()));
        append(&mut tape, 3);
        assert!(tape.violation_message().expect("no such entry").contains("(commit rule)"));
    }
}

#[test]
fn property_is_reported_as_unchecked_if_rpc_fields_are_unrecognized() {
    let mut tape = RecordingBuilder::default();
    tape.add_cluster(100, 1);
    for candidate in [100, 110] {
        tape.call((candidate, 120), "RequestVote", json!({"Epoch": 1}), json!({"Yes": true}));
    }
    let Findings { violation, watched } = tape.findings();
    assert_eq!(violation, None);
    let votes =
        watched.iter().find(|watched| watched.property == "one vote a term").expect("watched");
    assert!(votes.not_observed.as_ref().is_some_and(|reason| {
        reason.stored_name().contains("no field that could be identified as")
    }));
    assert!(!votes.avoidable, "it must not cost points");
}

#[test]
fn checker_stops_when_too_many_rpcs_never_return() {
    for returns in [true, false] {
        let mut tape = RecordingBuilder::default();
        tape.add_cluster(100, 1);
        for number in 0..70_000 {
            let call = tape.begin(b'C', (100, 103), "Call", &[json!("Raft.Own"), json!(number)]);
            if returns {
                tape.end(b'c', (100, 103), call, &[json!(null), json!(false)]);
            }
        }
        let Findings { violation, watched } = tape.findings();
        assert_eq!(violation, None);
        let reason = watched[0]
            .not_observed
            .as_ref()
            .and_then(|reason| reason.stored_name().split(" (").next());
        assert_eq!(reason, (!returns).then_some(crate::budget::BUDGET_EXCEEDED));
    }
}

#[test]
fn term_that_underflows_below_zero_is_a_violation() {
    let mut tape = RecordingBuilder::default();
    tape.add_cluster(100, 1);
    let args = json!({"Term": u64::MAX, "LastLogIndex": 0, "LastLogTerm": 0});
    tape.call((100, 110), "RequestVote", args, json!({"Term": 1, "VoteGranted": false}));
    assert!(tape.violation_message().expect("no such term").contains("server 0 used term 1844"));
}

/// Words for the header of a record: the addresses of two Rafts and an endpoint, a call ID, and
/// extreme numbers.
const HEADER_WORDS: [u64; 7] = [0, 4, 100, 103, 110, 1 << 63, u64::MAX];

/// Names and values for the fields of a record, separated by spaces.
const FIELD_VALUES: &str = r#"Start GetState Snapshot Kill Enable HandleVote "Raft.AppendEntries"
    step:a gap:a true null 0 1 -1 18446744073709551615 é " [[ {"at":100,"bytes":1}
    {"Term":1,"IsGranted":true} {"Command":1,"CommandIndex":500000}
    {"Term":1,"PrevLogIndex":0,"PrevLogTerm":0,"Entries":[{"Term":1,"Command":{"A":1}}]}"#;

/// Generates the bytes of a correctly framed record with arbitrary contents.
fn arbitrary_record() -> impl Strategy<Value = Vec<u8>> {
    let kind = select(b"MmHhXxCcNnSDAPBKETV".as_slice());
    let words = prop::array::uniform4(select(HEADER_WORDS.as_slice()));
    let values: Vec<String> = FIELD_VALUES.split_whitespace().map(str::to_owned).collect();
    (kind, words, vec(select(values), 0..4)).prop_map(|(kind, [ns, caller, object, id], fields)| {
        let mut tape = RecordingBuilder::default();
        tape.record(kind, (caller, object), id, &fields);
        tape.bytes[8..16].copy_from_slice(&ns.to_le_bytes());
        tape.bytes
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(96))]

    #[test]
    fn corrupted_recording_gives_a_valid_trace_and_the_same_violation(
        records in vec(arbitrary_record(), 0..20),
        position: prop::sample::Index,
        byte: Option<u8>,
    ) {
        let mut tape = RecordingBuilder::default();
        tape.add_cluster(100, 1);
        tape.vote((100, 110), 0);
        tape.bytes.extend(records.concat());
        if let Some(byte) = byte {
            *position.get_mut(&mut tape.bytes) = byte;
        }
        let mut trace = Vec::new();
        let traced = crate::review(&mut &*tape.bytes, Some(&mut trace), crate::Inference::OwnRun)?;
        prop_assert_eq!(traced.findings.violation, tape.findings().violation);
        for line in str::from_utf8(&trace)?.lines() {
            serde_json::from_str::<protocol::trace::Line<String>>(line)?;
        }
    }
}

#[test]
fn trace_is_written_for_records_with_the_maximum_time() {
    let mut tape = RecordingBuilder::default();
    tape.add_cluster(100, 1);
    for raft in [100, 110] {
        let time_offset = tape.bytes.len() + 8;
        tape.begin(b'X', (0, raft), "Kill", &[]);
        tape.bytes[time_offset..][..8].fill(u8::MAX);
    }
    let mut trace = Vec::new();
    crate::review(&mut &*tape.bytes, Some(&mut trace), crate::Inference::OwnRun)
        .expect("writing to a vector cannot fail");
    assert!(String::from_utf8_lossy(&trace).contains(&i64::MAX.to_string()));
}
