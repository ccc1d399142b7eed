//! Tests `grader replay --why` with a lab that is written in Go.

use needs::needs;
use testkit::exit::FLAKY;

use super::{dir_with_go_course, grader, run_and_read_report};
use crate::student::{assert_contains_all, assert_finds_cause_time};

/// Go code that decides randomly, after half a second, whether the test will fail. The code seeds
/// its random generator at the start, as course testers do.
const COIN_TOSS_SOURCE: &str = r#"package raft
import ("math/rand"; "time")
func toss() {
    source, start := rand.New(rand.NewSource(rand.Int63())), time.Now()
    time.Sleep(500 * time.Millisecond)
    if source.Intn(8) == 0 { doom = time.Since(start).Seconds() }
    time.Sleep(time.Second)
}
var doom float64
"#;

const COIN_TOSS_TEST: &str = r#"package raft
import "testing"
func TestCoin(t *testing.T) {
    toss()
    if doom > 0 { t.Fatalf("doomed at %f s", doom) }
}
"#;

#[needs(go)]
#[test]
#[ignore = "slow"]
fn replay_why_flag_finds_the_random_choice_that_caused_the_failure() {
    let dir = dir_with_go_course();
    dir.write("lab/raft/coin.go", COIN_TOSS_SOURCE);
    dir.write("lab/raft/coin_test.go", COIN_TOSS_TEST);
    run_and_read_report(&dir, "--test coin --count 60 --seed 1 --failfast -j1", FLAKY);
    let done = grader(&dir, "replay report.json --why --for 1h").assert().success();
    let stdout = String::from_utf8_lossy(&done.get_output().stdout);
    assert_finds_cause_time(&stdout);
    assert_contains_all(&stdout, &["toss: raft/coin.go:7"]);
}
