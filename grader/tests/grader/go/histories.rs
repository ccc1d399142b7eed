//! Tests the report and the log of a Go test that fails because a key/value store returns a wrong
//! value.

use std::fs;

use needs::needs;

use super::traces::assert_contains_all;
use super::{TESTS_FAILED, dir_with_go_course, grader, run_and_read_report};

/// Go source of two tests that fail in their own words. Only the first test gets a wrong value.
const TESTS_SOURCE: &str = r#"package store
import ("fmt"; "strings"; "testing"; "time"; "lab/network")
func appendAndRead(t *testing.T, count int) {
    net := network.New()
    net.Serve(0, &Server{})
    clerk, expected := &Clerk{&Sender{net.MakeEnd(0)}}, ""
    net.Enable(clerk.sender.end, true)
    for i := 0; i < count; i++ {
        time.Sleep(time.Second)
        text := fmt.Sprint(strings.Repeat("x", 200), i)
        clerk.Append("k", text)
        expected += text
    }
    // Make the log too long to be shown as a whole.
    for i := 0; i < 300; i++ { clerk.Get("k") }
    t.Fatalf("wanted %v, got %v", expected, clerk.Get("k"))
}
func TestLostAppend(t *testing.T) { appendAndRead(t, 4) }
func TestRightValue(t *testing.T) { appendAndRead(t, 2) }
"#;

/// Go source of a store that discards its third request. Its clerk leaves the RPCs to another type.
const FORGETFUL_STORE: &str = r#"package store
import "lab/network"
type Server struct { calls int; value string }
func (s *Server) Serve(text *string, value *string) {
    if s.calls++; s.calls != 3 { s.value += *text }
    *value = s.value
}
type Sender struct { end *network.ClientEnd }
func (s *Sender) Send(text string) (value string) {
    s.end.Call("Server.Serve", &text, &value)
    return
}
type Clerk struct { sender *Sender }
func (c *Clerk) Get(key string) string { return c.sender.Send("") }
func (c *Clerk) Append(key, value string) { c.sender.Send(value) }
"#;

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn report_and_log_show_the_operations_involved_in_a_lost_append() {
    let dir = dir_with_go_course();
    fs::create_dir(dir.path("lab/store")).expect("made");
    dir.write("lab/store/store.go", FORGETFUL_STORE);
    dir.write("lab/store/store_test.go", TESTS_SOURCE);
    let report = run_and_read_report(&dir, "-S lab/store --seed 1", TESTS_FAILED);
    let [lost, right] = [0, 1].map(|test| &report["suites"][0]["tests"][test]["failures"][0]);
    assert_contains_all(
        lost["details"][0].as_str().expect("a line"),
        &["an append was lost: client 2's Append(\"k\", ", "xx2\"), answered by server 0 at 3.0"],
    );
    assert!(lost["message"].as_str().expect("a message").len() < 200, "{lost}");
    assert!(!right.to_string().contains("answered by"), "{right}");

    let replayed = grader(&dir, "replay report.json --log --width 200")
        .env_remove("GRADER_SUBMISSION")
        .assert()
        .success();
    let log = String::from_utf8_lossy(&replayed.get_output().stdout);
    assert_contains_all(
        &log,
        &[
            "Append(\"k\"",
            "an append was lost",
            "around the time of the failure",
            "and has the same trace hash",
        ],
    );
}
