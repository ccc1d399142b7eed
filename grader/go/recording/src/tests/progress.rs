//! Tests the explanations of runs that make no progress, and of logs that are not trimmed.

use protocol::trace::TraceEvent;
use serde_json::{Value, json};

use super::RecordingBuilder;
use crate::Class;

const COORDINATOR: u64 = 1;
/// The record of a process that has called `os.Exit(1)`.
const EXIT_CODE_1: u64 = 257;

impl RecordingBuilder {
    fn wait_seconds(&mut self, seconds: u64) {
        self.calls += (seconds * 1_000_000_000) >> 27;
    }

    /// Returns a recording in which a coordinator and the workers 2, 3 and 4 have started.
    fn with_workers() -> Self {
        let mut tape = Self { class: Some(Class::Server), ..Self::default() };
        for process in COORDINATOR..=4 {
            tape.process = process;
            tape.begin(b'B', (0, 0), "program", &[]);
        }
        tape
    }

    fn ask(&mut self, worker: u64) -> u64 {
        self.process = worker;
        self.begin(b'C', (0, 0), "", &[json!("Boss.Ask"), json!({})])
    }

    fn answer(&mut self, reply: &Value) {
        self.process = COORDINATOR;
        let handler = self.begin(b'H', (0, 50), "Ask", &[json!({})]);
        self.end(b'h', (0, 50), handler, std::slice::from_ref(reply));
    }

    fn receive(&mut self, worker: u64, call: u64, reply: &Value) {
        self.process = worker;
        self.end(b'c', (0, 0), call, &[reply.clone(), json!(true)]);
    }

    fn hand_out(&mut self, worker: u64, reply: &Value) {
        let call = self.ask(worker);
        self.answer(reply);
        self.receive(worker, call, reply);
    }

    fn standstill(&self) -> String {
        self.review_with_trace()
            .0
            .standstill
            .map_or_default(|found| found.diagnosis.lines.join("\n"))
    }
}

fn task(id: u64, attempt: u64) -> Value {
    json!({"Attempt": attempt, "Id": id, "Kind": "map"})
}

/// Returns a recording in which worker 2 dies with task 7. Ten seconds later, worker 3 gets the
/// `later` reply. It then gets `idle_count` replies that tell it to wait.
fn worker_dies(later: &Value, idle_count: usize) -> RecordingBuilder {
    let mut tape = RecordingBuilder::with_workers();
    tape.hand_out(2, &task(7, 1));
    tape.hand_out(3, &task(8, 1));
    tape.record(b'K', (0, 5_000_002), EXIT_CODE_1, &[]);
    tape.wait_seconds(10);
    tape.hand_out(3, later);
    for _ in 0..idle_count {
        tape.hand_out(3, &json!({"Attempt": 0, "Id": 0, "Kind": "wait"}));
        tape.wait_seconds(1);
    }
    tape
}

#[test]
fn identical_requests_are_matched_to_their_handlers_by_the_reply() {
    let mut tape = RecordingBuilder::with_workers();
    let calls = [tape.ask(2), tape.ask(3)];
    tape.answer(&task(7, 1));
    tape.answer(&task(8, 1));
    tape.receive(3, calls[1], &task(8, 1));
    tape.receive(2, calls[0], &task(7, 1));
    let trace = tape.review_with_trace().1;
    let answers = trace.iter().filter(|line| line.code == TraceEvent::Answer.kind().code);
    assert_eq!(answers.map(|line| line.data).collect::<Vec<_>>(), [0, 1]);
}

#[test]
fn task_of_a_dead_worker_is_reported_if_nobody_gets_it_again() {
    let tape = worker_dies(&task(9, 1), 20);
    assert!(
        tape.review_with_trace().1.iter().any(|line| line.text == "process exited with code 1")
    );
    let text = tape.standstill();
    for part in ["client 1 exited with code 1", "Id:7", "to another worker", "repeated 19 times"] {
        assert!(text.contains(part), "{text}");
    }
}

#[test]
fn task_that_is_handed_out_again_is_not_reported_as_lost() {
    for attempt in [1, 2] {
        let text = worker_dies(&task(7, attempt), 20).standstill();
        assert!(text.contains("last change") && !text.contains("Look at"), "{text}");
    }
}

#[test]
fn coordinator_is_not_blamed_for_a_lost_task_if_no_worker_asks_again() {
    let text = worker_dies(&task(9, 1), 0).standstill();
    assert!(text.contains("Id:7") && !text.contains("Look at"), "{text}");
}

#[test]
fn standstill_of_a_store_shows_the_last_write_that_was_not_rejected() {
    for code in ["OK", "ErrMaybe"] {
        let mut tape = RecordingBuilder::default();
        tape.operation(800, &json!(["Put", ["k", "a", 0], [code]]));
        tape.operation(800, &json!(["Put", ["k", "a", 5], ["ErrVersion"]]));
        assert_eq!(tape.standstill(), "");
        (0..40).for_each(|_| tape.operation(800, &json!(["Get", ["k"], ["a", 1, "OK"]])));
        let text = tape.standstill();
        assert!(text.contains(r#"last write: client 1 at 0.403 s: Put("k", "a", 0)"#), "{text}");
        assert_eq!(text.contains("Look at"), code == "ErrMaybe", "{text}");
    }
}

#[test]
fn standstill_of_a_store_shows_a_refused_attempt_to_replace_the_last_write() {
    let mut tape = RecordingBuilder::default();
    tape.operation(800, &json!(["Put", ["k", "a", 0], ["OK"]]));
    tape.operation(800, &json!(["Put", ["k", "b", 0], ["ErrVersion"]]));
    (0..40).for_each(|_| tape.operation(800, &json!(["Get", ["k"], ["a", 1, "OK"]])));
    let text = tape.standstill();
    assert!(text.contains("later refused") && text.contains(r#"Put("k", "b", 0)"#), "{text}");
}

#[test]
fn explanation_of_a_large_log_depends_on_whether_snapshots_were_taken() {
    let mut tape = RecordingBuilder::default();
    tape.add_cluster(100, 1);
    let save = |tape: &mut RecordingBuilder, bytes: u64| {
        tape.begin(b'S', (110, 111), "Save", &[json!(bytes), json!(0)]);
        tape.review_with_trace()
            .0
            .largest_log
            .expect("a server has saved its state")
            .headline
            .to_string()
    };
    assert!(save(&mut tape, 900).contains("900 bytes of Raft state, and its service never called"));
    tape.begin(b'X', (0, 110), "Snapshot", &[json!(5)]);
    assert!(save(&mut tape, 950).contains("no snapshot made that state smaller"));
    assert!(save(&mut tape, 700).contains("when the service takes a snapshot, and at how"));
}
