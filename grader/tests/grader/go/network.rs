//! Tests Go labs that open sockets, on machines with and without network namespaces.

use std::net::TcpListener;

use needs::needs;
use rustix::io::Errno;
use serde_json::Value;

use super::class::dir_with_empty_class;
use super::{
    TESTS_FAILED, copy_folder, dir_with_go_course, fixture_path, grader, run_and_read_report,
};
use crate::gradescope::deny_syscall;
use crate::{TestDir, read_json};

const UNCONFINED: i32 = 123;

/// A Go test that connects to its own listener through `localhost`. The test then checks that it
/// cannot connect to an address outside the sandbox, which replaces `{}`.
const CONNECT_TEST: &str = r#"package raft
import ("net"; "testing")
func TestCalls(t *testing.T) {
    server, err := net.Listen("tcp", "localhost:7001")
    if err != nil { t.Fatal(err) }
    go func() {
        for { if _, err := server.Accept(); err != nil { return } }
    }()
    if _, err := net.Dial("tcp", "localhost:7001"); err != nil { t.Fatal(err) }
    if _, err := net.Dial("tcp", "{}"); err == nil { t.Fatal("somebody outside has answered") }
}
"#;

/// Creates a test folder that contains the Go test `CONNECT_TEST`. Also returns the listener
/// outside the sandbox that the Go test must fail to reach.
fn dir_with_connect_test() -> (TestDir, TcpListener) {
    let dir = dir_with_go_course();
    let outside = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = outside.local_addr().expect("an address").to_string();
    dir.write("lab/raft/calls_test.go", &CONNECT_TEST.replace("{}", &address));
    (dir, outside)
}

/// All runs listen on the same port, so each run needs its own network.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn sandboxed_run_can_connect_only_to_its_own_sockets() {
    let (dir, _outside) = dir_with_connect_test();
    run_and_read_report(&dir, "calls --count 10", 0);
    run_and_read_report(&dir, "calls --count 4 --clock real", 0);
}

/// Makes the `unshare` system call fail for this thread and its children, as Docker does.
pub(super) fn refuse_namespaces() {
    deny_syscall(if cfg!(target_arch = "x86_64") { 272 } else { 97 }, Errno::PERM);
}

/// Returns the source of a Go test that listens on `address`, sleeps briefly, and then connects to
/// its own listener.
fn listen_test_source(network: &str, address: &str) -> String {
    format!(
        r#"package raft
import ("net"; "testing"; "time")
func TestListens(t *testing.T) {{
    if _, err := net.Listen("{network}", "{address}"); err != nil {{ t.Fatal(err) }}
    time.Sleep(50 * time.Millisecond)
    if _, err := net.Dial("{network}", "{address}"); err != nil {{ t.Fatal(err) }}
}}
"#
    )
}

/// Reserves a port by listening on `127.0.0.1`. Returns the listener, and an address with the same
/// port on `127.0.0.2` for the test to use.
fn reserve_port() -> (TcpListener, String) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let port = listener.local_addr().expect("an address").port();
    (listener, format!("127.0.0.2:{port}"))
}

fn is_network_confined(report: &Value) -> bool {
    let protections = report["sandbox"]["protections"].as_array().expect("a list");
    protections
        .iter()
        .any(|protection| protection["name"] == "network" && protection["in_force"] == true)
}

const PARTLY_CONFINED_NOTE: &str = "sandbox incomplete, missing protections: network (the runs use \
    the machine's network and execute one at a time";

/// Runs `grader` with `args`, and asserts that the exit code is `code`. Returns stdout and stderr
/// with whitespace collapsed to single spaces.
fn run_for_output(dir: &TestDir, args: &str, code: i32) -> String {
    let finished = grader(dir, args).assert().code(code);
    let output = [&finished.get_output().stdout[..], &finished.get_output().stderr].concat();
    String::from_utf8_lossy(&output).split_whitespace().collect::<Vec<_>>().join(" ")
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn unix_sockets_work_in_a_sandbox_without_namespaces() {
    let dir = dir_with_go_course();
    refuse_namespaces();
    dir.write("lab/raft/listens_test.go", &listen_test_source("unix", "/tmp/grader-test-socket"));
    assert!(is_network_confined(&run_and_read_report(&dir, "listens --count 4", 0)));
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn runs_that_use_tcp_ports_do_not_overlap_if_namespaces_are_unavailable() {
    let dir = dir_with_go_course();
    refuse_namespaces();
    let (_holder, address) = reserve_port();
    dir.write("lab/raft/listens_test.go", &listen_test_source("tcp", &address));
    let run = "run listens --count 8 --jobs 4 --clock real";
    std::thread::scope(|scope| {
        scope.spawn(|| assert!(!is_network_confined(&run_and_read_report(&dir, &run[4..], 0))));
        let output = run_for_output(&dir, run, 0);
        assert!(output.contains(PARTLY_CONFINED_NOTE), "{output}");
    });
    let required = run_for_output(&dir, "run listens --sandbox require", UNCONFINED);
    assert!(required.contains("Use another machine, or pass `--sandbox auto`"), "{required}");
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn sandbox_without_namespaces_allows_tcp_only_if_course_tests_use_tcp() {
    let dir = dir_with_empty_class();
    refuse_namespaces();
    let (_holder, address) = reserve_port();
    let listens = listen_test_source("tcp", &address);
    dir.write("grader.toml", "test = 'Listens'\n[go]\ntests = 'course'\n");
    let function =
        listens.replace("TestListens(t *testing.T)", "listens(t interface{ Fatal(...any) })");
    dir.write("lab/raft/listens.go", &function.replace("\"testing\"; ", ""));
    let calls = "package raft\nimport \"testing\"\nfunc TestListens(t *testing.T) { listens(t) }\n";
    dir.write("course/raft/listens_test.go", calls);
    let refused = run_for_output(&dir, "run", TESTS_FAILED);
    assert!(refused.contains("socket: operation not permitted"), "{refused}");
    assert!(refused.contains("The course's files do not use TCP or UDP"), "{refused}");

    dir.write("course/raft/listens_test.go", &listens);
    for student in ["class/ann", "class/bob"] {
        copy_folder(&fixture_path("go"), &dir.path(student));
    }
    let class = "class class --count 4 --clock real --out out";
    let refused = run_for_output(&dir, class, UNCONFINED);
    assert!(refused.contains("Use another machine, or pass `--sandbox auto`"), "{refused}");
    let graded = run_for_output(&dir, &format!("{class} --sandbox auto"), 0);
    assert!(graded.contains(&format!("2 submissions: {PARTLY_CONFINED_NOTE}")), "{graded}");
    let summary = read_json(&dir.path("out/summary.json"));
    for row in summary["submissions"].as_array().expect("a list") {
        assert_eq!((&row["runs"], &row["failed_runs"]), (&4.into(), &0.into()), "{row}");
    }
}
