//! End-to-end tests of the harness. This binary is both the test driver and the harness under test.
//!
//! When `cargo test` starts the binary, it runs the tests. Each test starts the binary again,
//! either as a run or with [`AS_HARNESS`] set in the environment. That subprocess acts as the
//! harness for a submission, with the tiny suites from `fixtures`.

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "it misbehaves on purpose, and outside a world it judges"
)]

mod commands;
mod determinism;
mod fixtures;
mod nodes;
mod passing;
mod processes;
mod verdicts;
mod worker;

use std::process::ExitCode;

use libtest_mimic::{Arguments, Trial};

/// Environment variable that makes this binary act as the harness instead of the test driver.
const AS_HARNESS: &str = "HARNESS_UNDER_TEST";

#[global_allocator]
static ALLOCATOR: harness::Allocator = harness::Allocator;

fn main() -> ExitCode {
    let is_set = |name| std::env::var_os(name).is_some();
    if let Ok(misbehavior) = std::env::var(nodes::MISBEHAVIOR_ENV_VAR) {
        return nodes::run_harness_or_node(&misbehavior);
    }
    if is_set(AS_HARNESS) || is_set(protocol::RUN_MARKER) {
        return harness::main_for_toolkit_tests(fixtures::LABS, fixtures::submission);
    }
    if let Err(reason) = runner::addresses::disable_randomization() {
        eprintln!("note: {reason}");
    }
    // Start the `nodes` tests first, because some of them wait for several seconds.
    let mut trials = nodes::trials();
    trials.extend(verdicts::trials());
    trials.extend(commands::trials());
    trials.extend(passing::trials());
    trials.extend(determinism::trials());
    trials.extend(worker::trials());
    let mut arguments = Arguments::from_args();
    arguments.test_threads = arguments.test_threads.or(Some(runner::shares::PER_CORE));
    libtest_mimic::run(&arguments, trials).exit_code()
}

/// Creates a libtest-mimic test that runs the closure `check`. The test fails if the closure
/// panics.
fn check(name: impl Into<String>, check: impl FnOnce() + Send + 'static) -> Trial {
    Trial::test(name, move || {
        check();
        Ok(())
    })
}
