//! Tests the failure report for goroutines that wait forever for a lock while other goroutines keep
//! running.

use needs::needs;
use serde_json::Value;

use super::{TESTS_FAILED, dir_with_go_course, first_failure, run_and_read_report};

/// Generates and runs a Go test, and returns its failure. The test runs `holder_code` in a
/// goroutine on line 6, and then `main_code` on line 8. Another goroutine keeps the run alive.
fn run_lock_test(holder_code: &str, main_code: &str) -> Value {
    let dir = dir_with_go_course();
    let test = format!(
        "package raft\nimport (\"sync\"; \"testing\"; \"time\")\nfunc TestLocks(t *testing.T) {{\n\
         var mu sync.Mutex; var rw sync.RWMutex; mu.Lock(); mu.Unlock(); rw.Lock(); rw.Unlock()\n\
         go func() {{ for {{ time.Sleep(time.Second) }} }}()\n\
         go func() {{ {holder_code} }}()\n\
         time.Sleep(time.Second)\n{main_code} }}\n"
    );
    dir.write("lab/raft/locks_test.go", &test);
    first_failure(&run_and_read_report(&dir, "go/locks --count 1 --seed 1", TESTS_FAILED))
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn deadlock_report_shows_the_lock_holder_first() {
    let holds = "(chan send) holds the lock that it took at locks_test.go:6";
    for (holder, rest, line, first) in [
        ("mu.Lock()\nmake(chan int) <- 1", "mu.Lock()", 7, holds),
        ("mu.TryLock()\nmake(chan int) <- 1", "mu.Lock()", 7, holds),
        ("rw.Lock()\nmake(chan int) <- 1", "rw.RLock()", 7, holds),
        ("mu.Lock()\nmu.Lock()", "mu.Lock()", 7, "that it already took at locks_test.go:6"),
        ("mu.Lock()", "mu.Lock()", 6, "and exited without unlocking it"),
    ] {
        let failure = run_lock_test(holder, rest);
        let place = format!("locks_test.go:{line}");
        assert_eq!((&failure["kind"], &failure["location"]), (&"deadlock".into(), &place.into()));
        assert!(failure["details"][0].as_str().expect("a line").ends_with(first), "{failure:#}");
    }
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn short_lock_wait_before_a_timeout_is_not_reported_as_a_deadlock() {
    let rest = "println(`my words`); time.Sleep(100 * time.Second); mu.Lock()";
    let failure = run_lock_test("mu.Lock()", rest);
    assert_eq!(failure["kind"], "time-limit", "{failure:#}");
    assert_eq!(failure["output"], serde_json::json!(["my words"]), "{failure:#}");
}
