//! Tests grading of the key/value lab in `fixtures/go`. The clients in that lab never sleep, and
//! its network has no latency.

use needs::needs;

use super::verdicts::{Mistake, assert_passes_reproducibly};

const LAB: &str = "kv";

#[needs(go)]
#[test]
#[ignore = "slow"]
fn busy_clients_move_the_clock_and_the_seed_fixes_the_run() {
    assert_passes_reproducibly(LAB, 6);
}

/// The client goroutine that detects the duplicate append prints the tester's `Fatal:` message and
/// exits. The Go test then waits forever for that goroutine.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn an_append_that_a_retry_repeats_is_caught() {
    Mistake {
        changes: &[
            ["server.go", "request.Number <= next", "request.Number < next"],
            ["config_test.go", "defer running.Done()", ""],
            [
                "config_test.go",
                "rounds\", key, number)\n\t\t}",
                "rounds\", key, number)}\nrunning.Done()",
            ],
        ],
        test_args: "unreliable",
        kind: "check",
        message: "the value of key",
        location: "config_test.go:74",
    }
    .assert_caught_in(LAB);
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn a_stale_read_from_a_deposed_leader_is_caught() {
    Mistake {
        changes: &[[
            "server.go",
            "done := ",
            "done := request.Key != `` && request.Kind == get || ",
        ]],
        test_args: "deposed-leader",
        kind: "check",
        message: "a client read \"old\" after another had written \"new\"",
        location: "kv_test.go:44",
    }
    .assert_caught_in(LAB);
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn a_request_that_waits_for_a_heartbeat_is_too_slow() {
    Mistake {
        changes: &[["server.go", "\tdone := ", "time.Sleep(heartbeat / 2); done := "]],
        test_args: "speed",
        kind: "check",
        message: "a request took ",
        location: "kv_test.go:20",
    }
    .assert_caught_in(LAB);
}
