//! Checks that the `labrpc` suite passes on both the simulated and the real clock, and that it
//! fails on deliberately misconfigured networks.

use labapi::Submission;
use labrpc::Network;
use labrpc::knobs::{Chance, Knobs};
use labrt::time::Duration;
use labrt::world::{Config, End, Policy, run};

use super::*;
use crate::{Context, Failure, Test};

const NEVER: Chance = Chance { num: 0, den: 1 };
const ALWAYS: Chance = Chance { num: 1, den: 1 };

/// Runs one test on a network with `knobs`. Returns the failure, or `None` if the test passes.
fn run_test(test: &Test, knobs: Knobs, config: Config) -> Option<Failure> {
    let context = Context::new(Submission::new("none"), Network::with_knobs(knobs));
    let body = test.run;
    match run(config, move || body(&context)).end {
        End::Returned(result) => result.err(),
        other => panic!("{}: {other:?}", test.id),
    }
}

/// Prefixes of the failure messages that a delayed thread can cause on the real clock.
const TIMING_FAILURES: &[&str] = &[
    "the RPC should return immediately",
    "the pending RPC should fail immediately",
    "the slowest RPC failed after",
    "the network delayed",
    "a reply arrived after",
];

/// Asserts that all tests pass, ignoring failures whose message starts with a prefix in `ignored`.
/// The tests run concurrently, because on the real clock they mostly sleep.
fn assert_suite_passes(config: &Config, ignored: &[&str]) {
    std::thread::scope(|scope| {
        for test in SUITE.tests {
            for knobs in [Knobs::comp385(), Knobs::cs350()] {
                scope.spawn(move || {
                    let failure = run_test(test, knobs, config.clone()).filter(|failure| {
                        !ignored.iter().any(|prefix| failure.message.starts_with(prefix))
                    });
                    assert_eq!(failure, None, "{} with {config:?}", test.id);
                });
            }
        }
    });
}

#[test]
fn network_suite_passes_on_the_simulated_clock() {
    (0..5).for_each(|seed| assert_suite_passes(&Config::sim(seed), &[]));
}

#[test]
fn network_suite_passes_on_the_real_clock() {
    assert_suite_passes(&Config::real(0), TIMING_FAILURES);
}

#[test]
fn network_suite_fails_on_misconfigured_networks() {
    let full = Knobs::comp385();
    let short_waits = Knobs { unreachable_long: full.unreachable, ..full };
    let long_waits = Knobs { unreachable: full.unreachable_long, ..full };
    let keeps_replies = Knobs { reply_loss: NEVER, ..full };
    let loses_all = Knobs { request_loss: ALWAYS, ..full };
    let in_order = Knobs { request_delay: Duration::ZERO, ..full };
    let prompt = Knobs { late_reply: NEVER, ..full };
    let too_late = Knobs { late_reply_extra: Duration::from_secs(20), ..full };
    let broken_networks = [
        (faults::LONG_DELAYS, short_waits),
        (faults::LONG_DELAYS, long_waits),
        (faults::UNRELIABLE, keeps_replies),
        (faults::UNRELIABLE, loses_all),
        (faults::CONCURRENT_ONE, in_order),
        (faults::LONG_REORDERING, prompt),
        (faults::LONG_REORDERING, too_late),
    ];
    // Use the FIFO policy, because the random policy delays threads and would reorder calls even if
    // the network did not.
    let fifo_config = Config { policy: Policy::Fifo, ..Config::sim(0) };
    for (test, knobs) in broken_networks {
        let failure = run_test(&test, knobs, fifo_config.clone());
        assert!(failure.is_some(), "{} passes with {knobs:?}", test.id);
    }
}

#[test]
fn every_network_test_has_a_unique_id_and_at_least_one_step() {
    for (index, test) in SUITE.tests.iter().enumerate() {
        assert!(!test.steps.is_empty(), "{} has no steps", test.id);
        for other in &SUITE.tests[index + 1..] {
            assert_ne!(test.id, other.id);
            assert_ne!(test.course_name, other.course_name);
        }
    }
}
