//! Where Raft's checkers do not run, one line says so.

use needs::needs;

use super::{dir, grader};
use crate::TestDir;

/// What `grader run WORDS` prints of a test that passes, on one line.
fn told(dir: &TestDir, words: &str) -> String {
    let ended = grader(dir, &format!("run --count 1 --seed 1 {words}")).assert().success();
    String::from_utf8_lossy(&ended.get_output().stdout)
        .split_whitespace()
        .collect::<Vec<_>>()
        .join(" ")
}

const STRANGER: &str = "package other

type Ballot struct{ Term int }
type Node struct{}
type Proxy struct{ node *Node }

func New(me int, addresses []string) *Node     { return &Node{} }
func NewProxy(node *Node) *Proxy               { return &Proxy{node} }
func (n *Node) RequestVote(a Ballot, b *Ballot)   {}
func (n *Node) AppendEntries(a Ballot, b *Ballot) {}
func (p *Proxy) RequestVote(a Ballot, b *Ballot)  { p.node.RequestVote(a, b) }
";

const TESTS: &str = r#"package other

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
fn a_raft_that_is_not_checked_gets_one_line() {
    let dir = dir();
    std::fs::create_dir(dir.path("lab/other")).expect("made");
    dir.write("lab/other/node.go", STRANGER);
    dir.write("lab/other/node_test.go", TESTS);
    let says = |words: &str, tests: &str, why: &str| {
        let told = told(&dir, &format!("-S lab/other {words}"));
        let line = format!("note: not checked in {tests}: election safety");
        assert!(told.matches(&line).count() == 1 && told.contains(why), "{told}");
    };
    says("", "1 test", "not over `net/rpc`");
    says("--clock real", "2 tests", "runs on the real clock are not recorded");
    let log = grader(&dir, "replay -S lab/other --test go/ask --seed 1 --log").assert().success();
    let log = String::from_utf8_lossy(&log.get_output().stdout).into_owned();
    assert!(
        log.contains("RequestVote") && !log.contains("#1") && !log.contains("server 1"),
        "{log}"
    );

    for (file, text) in [("node.go", STRANGER), ("node_test.go", TESTS)] {
        dir.write(&format!("lab/other/{file}"), &text.replace("RequestVote", "Ask"));
    }
    says("", "2 tests", "and found none");
    dir.write("grader.toml", "[go]\nclock = 'synctest'");
    says("helper", "1 test", "take that out of [go]");
    dir.write("grader.toml", "[go]\nclock = 'synctest'\nviolations = 'ignore'");
    assert!(!told(&dir, "-S lab/other helper").contains("not checked"));
}
