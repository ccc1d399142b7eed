//! Tests that `grader` prints a single note if the Raft checkers cannot check a Go lab.

use needs::needs;

use super::{dir_with_go_course, grader};
use crate::TestDir;

/// Runs `grader run` with `args`, and asserts that it succeeds. Returns stdout with whitespace
/// collapsed to single spaces.
fn run_for_stdout(dir: &TestDir, args: &str) -> String {
    let finished = grader(dir, &format!("run --count 1 --seed 1 {args}")).assert().success();
    String::from_utf8_lossy(&finished.get_output().stdout)
        .split_whitespace()
        .collect::<Vec<_>>()
        .join(" ")
}

const UNSUPPORTED_RAFT: &str = "package other

type Ballot struct{ Term int }
type Node struct{}
type Proxy struct{ node *Node }

func New(me int, addresses []string) *Node     { return &Node{} }
func NewProxy(node *Node) *Proxy               { return &Proxy{node} }
func (n *Node) RequestVote(a Ballot, b *Ballot)   {}
func (n *Node) AppendEntries(a Ballot, b *Ballot) {}
func (p *Proxy) RequestVote(a Ballot, b *Ballot)  { p.node.RequestVote(a, b) }
";

const TESTS_SOURCE: &str = r#"package other

import ("net"; "net/rpc"; "testing")

type Door struct{ proxy *Proxy }

func (d *Door) RequestVote(a Ballot, b *Ballot) error { d.proxy.RequestVote(a, b); return nil }

func TestAsk(t *testing.T) {
	server, near, far := rpc.NewServer(), net.Conn(nil), net.Conn(nil)
	server.Register(&Door{NewProxy(New(0, nil))})
	near, far = net.Pipe()
	go server.ServeConn(far)
	if err := rpc.NewClient(near).Call("Door.RequestVote", Ballot{1}, &Ballot{}); err != nil {
		t.Fatal(err)
	}
}

func TestHelper(t *testing.T) {}
"#;

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn run_prints_one_note_if_raft_properties_cannot_be_checked() {
    let dir = dir_with_go_course();
    std::fs::create_dir(dir.path("lab/other")).expect("made");
    dir.write("lab/other/node.go", UNSUPPORTED_RAFT);
    dir.write("lab/other/node_test.go", TESTS_SOURCE);
    let assert_note = |words: &str, tests: &str, why: &str| {
        let stdout = run_for_stdout(&dir, &format!("-S lab/other {words}"));
        let line = format!("note: properties not checked in {tests}: election safety");
        assert!(stdout.matches(&line).count() == 1 && stdout.contains(why), "{stdout}");
    };
    assert_note("", "1 test", "constructor did not receive a list of peers");
    assert_note("--clock real", "2 tests", "`grader` does not record runs on the real clock");
    let log = grader(&dir, "replay -S lab/other --test go/ask --seed 1 --log").assert().success();
    let log = String::from_utf8_lossy(&log.get_output().stdout).into_owned();
    assert!(
        log.contains("RequestVote") && !log.contains("#1") && !log.contains("server 1"),
        "{log}"
    );

    for (file, text) in [("node.go", UNSUPPORTED_RAFT), ("node_test.go", TESTS_SOURCE)] {
        dir.write(&format!("lab/other/{file}"), &text.replace("RequestVote", "Ask"));
    }
    assert_note("", "2 tests", "`grader` found no Raft in the code");
    dir.write("grader.toml", "[go]\nclock = 'synctest'");
    assert_note("helper", "1 test", "Remove `clock = \"synctest\"` from [go]");
    dir.write("grader.toml", "[go]\nclock = 'synctest'\nviolations = 'ignore'");
    assert!(!run_for_stdout(&dir, "-S lab/other helper").contains("not checked"));
}

const CHANNELS_SOURCE: &str = r#"package other

type Ballot struct{ Term int }
type End struct{ to int }
type Raft struct{ me int }
type Service struct{ raft *Raft }

func (r *Raft) RequestVote(a Ballot, b *Ballot)   {}
func (r *Raft) AppendEntries(a Ballot, b *Ballot) {}
func (s *Service) Ping(a Ballot, b *Ballot)       {}

func Make(peers []*End, me int, applyCh chan int) *Raft { return &Raft{me} }

func StartService(peers []*End, me uint8, events chan int, applyCh chan int) *Service {
	return &Service{Make(peers, int(me), applyCh)}
}
"#;

const CHANNELS_TESTS: &str = r#"package other

import "testing"

func start(channels [2]chan int) {
	events := make(chan int, 1)
	for me, applyCh := range channels {
		StartService([]*End{{0}, {1}}, uint8(me), events, applyCh)
	}
	events <- 1
	<-events
}

func TestOwn(t *testing.T) { start([2]chan int{make(chan int), make(chan int)}) }

func TestShared(t *testing.T) {
	applyCh := make(chan int, 1)
	start([2]chan int{applyCh, applyCh})
	applyCh <- 1
	<-applyCh
}
"#;

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn only_a_channel_that_several_rafts_get_counts_as_a_shared_apply_channel() {
    let dir = dir_with_go_course();
    std::fs::create_dir(dir.path("lab/other")).expect("made");
    dir.write("lab/other/node.go", CHANNELS_SOURCE);
    dir.write("lab/other/node_test.go", CHANNELS_TESTS);
    for (test, is_shared) in [("TestOwn", false), ("TestShared", true)] {
        let stdout = run_for_stdout(&dir, &format!("-S lab/other --test {test}"));
        assert_eq!(stdout.contains("share one apply channel"), is_shared, "{stdout}");
    }
}
