//! Tests grading of the `gossip` lab in `fixtures/go`. That lab starts a new process each time that
//! a server starts.

use needs::needs;

use super::verdicts::{Mistake, assert_passes_reproducibly};

const LAB: &str = "gossip";

#[needs(go)]
#[test]
#[ignore = "slow"]
fn multi_process_lab_passes_reproducibly_on_the_simulated_clock() {
    assert_passes_reproducibly(LAB, 4);
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn server_that_replies_before_persisting_fails_the_test() {
    Mistake {
        changes: &[[
            "board.go",
            "return b.save()",
            "time.AfterFunc(interval, func() { b.save() }); return nil",
        ]],
        test_args: "persist",
        kind: "check",
        message: "server 0 lost a notice that it had confirmed",
        location: "gossip_test.go:39",
    }
    .assert_caught_in(LAB);
}

/// The report must show the server's panic, although the course's tester sees only a closed
/// connection.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn panic_in_a_server_process_is_reported_as_the_failure() {
    Mistake {
        changes: &[["board.go", "b.notices = all", "b.notices[0] = all[0]"]],
        test_args: "spread",
        kind: "panic",
        message: "the test started a program that crashed: runtime error: index out of range [0]",
        location: "board.go:75",
    }
    .assert_caught_in(LAB);
}

/// The run reaches its time limit before the tester's call to the spinning server times out.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn busy_loop_in_a_server_process_is_reported_as_an_endless_loop() {
    Mistake {
        changes: &[["board.go", "*view = ", "for len(b.known()) == 0 {}; *view = "]],
        test_args: "new-life --time-limit 2",
        kind: "endless-loop",
        message: "a goroutine runs a busy loop that never sleeps or blocks",
        location: "board.go:81",
    }
    .assert_caught_in(LAB);
}

/// The deadlock is in a restarted server. The run reaches its time limit before the tester's call
/// to that server times out.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn mutex_locked_twice_in_a_server_process_is_reported_as_a_deadlock() {
    Mistake {
        changes: &[["board.go", "*view = ", "b.mu.Lock(); *view = "]],
        test_args: "persist --time-limit 5",
        kind: "deadlock",
        message: "goroutines were blocked on a mutex for most of the run",
        location: "board.go:86",
    }
    .assert_caught_in(LAB);
}
