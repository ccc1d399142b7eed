//! Tests grading of the key/value lab in `fixtures/go`. The clients in that lab never sleep, and
//! its network has no latency.

use needs::needs;

use super::verdicts::{Mistake, assert_passes_reproducibly};

const LAB: &str = "kv";

#[needs(go)]
#[test]
#[ignore = "slow"]
fn lab_with_busy_clients_passes_reproducibly_on_the_simulated_clock() {
    assert_passes_reproducibly(LAB, 6);
}

/// The client goroutine that detects the duplicate append prints the tester's `Fatal:` message and
/// exits. The Go test then waits forever for that goroutine.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn server_that_applies_a_retried_append_twice_fails_the_test() {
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
fn stale_read_from_a_deposed_leader_fails_the_test() {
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
fn server_that_delays_each_request_fails_the_speed_test() {
    Mistake {
        changes: &[["server.go", "\tdone := ", "time.Sleep(heartbeat / 2); done := "]],
        test_args: "speed",
        kind: "check",
        message: "a request took ",
        location: "kv_test.go:20",
    }
    .assert_caught_in(LAB);
}
