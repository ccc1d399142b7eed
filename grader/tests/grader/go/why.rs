//! `grader replay --why` for a lab in Go.

use needs::needs;
use testkit::exit::FLAKY;

use super::{dir, grader, reported};
use crate::student::{assert_finds_doom, assert_says};

/// Tosses a coin after half a second, with a source that was seeded at the start, as testers do.
const COIN: &str = r#"package raft
import ("math/rand"; "time")
func toss() {
    source, start := rand.New(rand.NewSource(rand.Int63())), time.Now()
    time.Sleep(500 * time.Millisecond)
    if source.Intn(8) == 0 { doom = time.Since(start).Seconds() }
    time.Sleep(time.Second)
}
var doom float64
"#;

const TEST: &str = r#"package raft
import "testing"
func TestCoin(t *testing.T) {
    toss()
    if doom > 0 { t.Fatalf("doomed at %f s", doom) }
}
"#;

#[needs(go)]
#[test]
#[ignore = "slow"]
fn it_finds_the_draw_that_dooms_a_run() {
    let dir = dir();
    dir.write("lab/raft/coin.go", COIN);
    dir.write("lab/raft/coin_test.go", TEST);
    reported(&dir, "--test coin --count 60 --seed 1 --failfast -j1", FLAKY);
    let done = grader(&dir, "replay report.json --why --for 1h").assert().success();
    let said = String::from_utf8_lossy(&done.get_output().stdout);
    assert_finds_doom(&said);
    assert_says(&said, &["toss: raft/coin.go:7"]);
}
