//! Tests the report and the log of a Go test that fails because its history is not linearizable.

use std::fs;

use needs::needs;

use super::traces::assert_contains_all;
use super::{TESTS_FAILED, dir_with_go_course, grader, run_and_read_report};

/// Go source of a fake linearizability checker. The checker has Porcupine's API and rejects every
/// history.
const REJECTING_CHECKER: &str = r#"package porcupine
type Operation struct { ClientId int; Input any; Call int64; Output any; Return int64 }
func CheckOperationsVerbose(model int, all []Operation, timeout int) (string, int) {
    return "Illegal", 0
}
"#;

const TESTS_SOURCE: &str = r#"package store
import ("strings"; "testing"; "time"; "lab/network"; "lab/porcupine")
type object = map[string]any
func check(t *testing.T, all ...porcupine.Operation) {
    if result, _ := porcupine.CheckOperationsVerbose(0, all, 0); result == "Illegal" {
        t.Fatal("history is not linearizable")
    }
}
func TestStaleRead(t *testing.T) {
    net := network.New()
    net.Serve(0, &Server{})
    clerk := &Clerk{net.MakeEnd(0)}
    net.Enable(clerk.end, true)
    time.Sleep(time.Second)
    begun, all := time.Now(), []porcupine.Operation{}
    for i := 0; i < 300; i++ {
        input, read := object{"Op": 0, "Key": "k", "Value": ""}, ""
        call := time.Since(begun)
        if long := strings.Repeat("x", 200); i == 100 {
            input["Op"], input["Value"] = 2, long
            clerk.Append("k", long)
        } else {
            read = clerk.Get("k")
        }
        output, end := object{"Value": read}, time.Since(begun)
        all = append(all, porcupine.Operation{i % 2, input, int64(call), output, int64(end)})
    }
    check(t, all...)
}
func put(client int, result string) porcupine.Operation {
    input := object{"Op": 1, "Key": "k", "Value": "v", "Version": 0}
    output, call := object{"Value": "", "Err": result}, time.Now().UnixNano()
    time.Sleep(time.Second)
    return porcupine.Operation{client, input, call, output, time.Now().UnixNano()}
}
func TestVersionTwice(t *testing.T) { check(t, put(1, "OK"), put(-1, "OK")) }
func TestOtherModel(t *testing.T) { check(t, put(1, "OK"), put(2, "ErrMaybe")) }
"#;

/// Go source of a faulty key/value store that discards all writes.
const FORGETFUL_STORE: &str = r#"package store
import "lab/network"
type Server struct { calls int }
func (s *Server) Serve(key *string, value *string) { s.calls++ }
type Clerk struct { end *network.ClientEnd }
func (c *Clerk) Get(key string) (value string) { c.end.Call("Server.Serve", &key, &value); return }
func (c *Clerk) Append(key, value string) { c.end.Call("Server.Serve", &key, &value) }
"#;

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn the_report_names_the_operations_and_the_log_opens_there() {
    let dir = dir_with_go_course();
    for folder in ["lab/porcupine", "lab/store"] {
        fs::create_dir(dir.path(folder)).expect("made");
    }
    dir.write("lab/porcupine/check.go", REJECTING_CHECKER);
    dir.write("lab/store/store.go", FORGETFUL_STORE);
    dir.write("lab/store/store_test.go", TESTS_SOURCE);
    let report = run_and_read_report(&dir, "-S lab/store --seed 1", TESTS_FAILED);
    let expected: [&[&str]; 3] = [
        &[" read k = \"\" at ", "after client 0's append of …\"xxx"],
        &["client 2 put k = \"v\" (version 0: OK) at 2.0", "client 1's put"],
        &["`grader` cannot determine which operations are wrong"],
    ];
    for (place, words) in expected.into_iter().enumerate() {
        let failure = &report["suites"][0]["tests"][place]["failures"][0];
        assert_eq!(failure["message"], "history is not linearizable");
        assert_contains_all(failure["details"][0].as_str().expect("a line"), words);
    }
    let replayed = grader(&dir, "replay report.json --log --width 200")
        .env_remove("GRADER_SUBMISSION")
        .assert()
        .success();
    let log = String::from_utf8_lossy(&replayed.get_output().stdout);
    assert_contains_all(
        &log,
        &["Append(", "around the time of the failure", "and has the same trace hash"],
    );
}
