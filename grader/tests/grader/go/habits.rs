//! Tests two ways in which students debug a Go lab: setting an environment variable such as
//! `VERBOSE`, and reading a long log.

use needs::needs;
use snapbox::cmd::Command;

use super::{TESTS_FAILED, dir_with_go_course, first_failure, grader};
use crate::read_json;

/// Runs `command`, asserts that the exit code is `code`, and returns stdout followed by stderr.
fn run_for_output(command: Command, code: i32) -> String {
    let finished = command.assert().code(code);
    let output = finished.get_output();
    String::from_utf8_lossy(&[&*output.stdout, &output.stderr].concat()).into_owned()
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn debug_environment_variables_reach_the_lab_only_in_a_replay() {
    let dir = dir_with_go_course();
    let test = r#"package raft
import ("os"; "strings"; "testing")
const name = "LAB_DEBUG"
func TestSwitch(t *testing.T) {
    level, _ := os.LookupEnv(name)
    unread := strings.Contains(strings.Join(os.Environ(), " "), "UNREAD")
    t.Fatalf("got %q %q %q %v", os.Getenv("VERBOSE"), level, os.Getenv("TOKEN"), unread)
}
"#;
    dir.write("lab/raft/switch_test.go", test);
    let set = [("VERBOSE", "1"), ("LAB_DEBUG", "True"), ("TOKEN", "hunter2"), ("UNREAD", "1")];
    let with_all = |words: &str| grader(&dir, words).envs(set);

    run_for_output(with_all("run go/switch --count 1 --json report.json"), TESTS_FAILED);
    let graded = first_failure(&read_json(&dir.path("report.json")));
    assert_eq!(graded["message"], r#"got "" "" "" false"#);

    let output = run_for_output(with_all("replay --test go/switch --seed 1"), TESTS_FAILED);
    for words in [
        r#"got "1" "True" "" false"#,
        "passes `LAB_DEBUG=True VERBOSE=1` to your code, but a graded run does not. The replay may \
         therefore behave differently",
        "the environment variable `TOKEN` is not passed to your code",
    ] {
        assert!(output.contains(words) && !output.contains("hunter2"), "no {words:?} in\n{output}");
    }
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn replay_shows_only_the_end_of_a_long_log_by_default() {
    let dir = dir_with_go_course();
    let network = r#"package store
import "reflect"
type End struct{ store *Store }
func (e *End) Call(method string, args any, reply any) bool {
    handler := reflect.ValueOf(e.store).MethodByName("Put")
    values, done := []reflect.Value{reflect.ValueOf(args), reflect.ValueOf(reply)}, make(chan bool)
    go func() { handler.Call(values); done <- true }()
    return <-done
}
"#;
    let service = r#"package store
type Store struct{ last int }
type Box struct{ Value int }
func (s *Store) Put(args *Box, reply *Box) { reply.Value, s.last = s.last, args.Value }
func StartStore(me int) *Store { return &Store{} }
type Clerk struct{ end *End }
func MakeClerk(end *End) *Clerk { return &Clerk{end} }
func (c *Clerk) Put(value int) { c.end.Call("Store.Put", &Box{value}, &Box{}) }
"#;
    std::fs::create_dir(dir.path("lab/store")).expect("made");
    dir.write("lab/store/network.go", network);
    dir.write("lab/store/store.go", service);
    let main = r#"package store
import ("testing"; "time")
func TestBusy(t *testing.T) {
    clerk := MakeClerk(&End{StartStore(0)})
    for value := 70001; value <= 70500; value++ { clerk.Put(value); time.Sleep(time.Millisecond) }
    t.Fatal("a wrong value")
}
"#;
    dir.write("lab/store/store_test.go", main);
    let log = |words: &str| {
        let words = format!("replay -S lab/store --test go/busy --seed 1 --log {words}");
        run_for_output(grader(&dir, &words), TESTS_FAILED)
    };
    let (opened, whole) = (log(""), log("--from 0"));
    assert!(opened.contains("70500") && !opened.contains("70001"), "{opened}");
    let unwrapped = opened.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(unwrapped.contains("Add `--from 0` to see all"), "{opened}");
    assert!(whole.contains("70001") && !whole.contains("`--from 0`"), "{whole}");
}
