//! Labs whose servers open connections, on machines with network namespaces and without.

use std::net::TcpListener;

use needs::needs;
use rustix::io::Errno;
use serde_json::Value;

use super::class::class;
use super::{MACHINE, TESTS_FAILED, copy, dir, fixture, grader, reported};
use crate::gradescope::refuse_call;
use crate::{TestDir, read_json};

/// A test that calls itself by name, and then somebody outside at `{}`.
const TEST: &str = r#"package raft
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

/// A folder with that test.
fn with_test() -> (TestDir, TcpListener) {
    let dir = dir();
    let outside = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = outside.local_addr().expect("an address").to_string();
    dir.write("lab/raft/calls_test.go", &TEST.replace("{}", &address));
    (dir, outside)
}

/// All of them listen at the same port.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn runs_reach_themselves_and_nobody_else() {
    let (dir, _outside) = with_test();
    reported(&dir, "calls --count 10", 0);
    reported(&dir, "calls --count 4 --clock real", 0);
}

/// Makes the kernel refuse namespaces to this thread and all that it starts, as Docker does.
pub(super) fn refuse_namespaces() {
    refuse_call(if cfg!(target_arch = "x86_64") { 272 } else { 97 }, Errno::PERM);
}

/// A test that keeps a socket for a while, and calls itself there.
fn listening(network: &str, address: &str) -> String {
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

/// Returns a port that is reserved for this test, at another address of the loopback interface.
fn reserved() -> (TcpListener, String) {
    let holder = TcpListener::bind("127.0.0.1:0").expect("a port");
    let port = holder.local_addr().expect("an address").port();
    (holder, format!("127.0.0.2:{port}"))
}

fn is_network_confined(report: &Value) -> bool {
    let protections = report["sandbox"]["protections"].as_array().expect("a list");
    protections.iter().any(|found| found["name"] == "network" && found["in_force"] == true)
}

const IN_PART: &str = "confined only in part: no network (runs use the machine's, one at a time";

/// The output of a command that must end with `code`, without its line breaks.
fn said(dir: &TestDir, words: &str, code: i32) -> String {
    let done = grader(dir, words).assert().code(code);
    let output = [&done.get_output().stdout[..], &done.get_output().stderr].concat();
    String::from_utf8_lossy(&output).split_whitespace().collect::<Vec<_>>().join(" ")
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn without_namespaces_unix_sockets_need_no_network() {
    let dir = dir();
    refuse_namespaces();
    dir.write("lab/raft/listens_test.go", &listening("unix", "/tmp/grader-test-socket"));
    assert!(is_network_confined(&reported(&dir, "listens --count 4", 0)));
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn without_namespaces_runs_take_turns_at_the_machines_ports() {
    let dir = dir();
    refuse_namespaces();
    let (_holder, address) = reserved();
    dir.write("lab/raft/listens_test.go", &listening("tcp", &address));
    let run = "run listens --count 8 --jobs 4 --clock real";
    std::thread::scope(|scope| {
        scope.spawn(|| assert!(!is_network_confined(&reported(&dir, &run[4..], 0))));
        let said = said(&dir, run, 0);
        assert!(said.contains(IN_PART), "{said}");
    });
    let required = said(&dir, "run listens --sandbox require", MACHINE);
    assert!(required.contains("use another machine, or --sandbox auto"), "{required}");
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn without_namespaces_only_the_course_opens_the_machines_network() {
    let dir = class();
    refuse_namespaces();
    let (_holder, address) = reserved();
    let listens = listening("tcp", &address);
    dir.write("grader.toml", "test = 'Listens'\n[go]\ntests = 'course'\n");
    dir.write("lab/raft/listens.go", &listens.replace("TestListens", "listens"));
    let calls = "package raft\nimport \"testing\"\nfunc TestListens(t *testing.T) { listens(t) }\n";
    dir.write("course/raft/listens_test.go", calls);
    let refused = said(&dir, "run", TESTS_FAILED);
    assert!(refused.contains("socket: operation not permitted"), "{refused}");
    assert!(refused.contains("the course's files do not"), "{refused}");

    dir.write("course/raft/listens_test.go", &listens);
    for student in ["class/ann", "class/bob"] {
        copy(&fixture("go"), &dir.path(student));
    }
    let graded = said(&dir, "class class --count 4 --clock real --out out", 0);
    assert!(graded.contains(&format!("2 submissions {IN_PART}")), "{graded}");
    let summary = read_json(&dir.path("out/summary.json"));
    for row in summary["submissions"].as_array().expect("a list") {
        assert_eq!((&row["runs"], &row["failed_runs"]), (&4.into(), &0.into()), "{row}");
    }
}
