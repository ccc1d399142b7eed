//! Test helpers that run a test body on the simulated runtime, on the real runtime or in a child
//! process.

#![allow(dead_code, reason = "each test binary uses a part of this")]

use std::path::Path;
use std::process::{Command, Output};

use labrt::time::Duration;
use labrt::world::{self, Config, End, Outcome, Policy, RuntimeFailure, VerdictKind};

/// The scheduling policies to test: one of each kind, and a second random policy that delays
/// threads very often.
pub(crate) const POLICIES: [Policy; 4] = [
    Policy::Fifo,
    Policy::Random { delay_one_in: 40 },
    Policy::Random { delay_one_in: 3 },
    Policy::Pct { depth: 3, length: 500 },
];

#[allow(unused_macros, reason = "not every test binary has such tests")]
/// Generates two tests for each function: `name::sim` on the simulated runtime, and `name::real` on
/// the real runtime.
macro_rules! in_both_worlds {
    ($($(#[doc = $doc:literal])* fn $name:ident() $body:block)*) => {$(
        mod $name {
            #[allow(unused_imports, reason = "not every body needs all")]
            use super::*;

            $(#[doc = $doc])*
            fn body() $body

            #[test]
            fn sim() {
                $crate::common::in_simulated_worlds(body);
            }

            #[test]
            fn real() {
                $crate::common::in_a_real_world(body);
            }
        }
    )*};
}
#[allow(unused_imports, reason = "not every test binary has such tests")]
pub(crate) use in_both_worlds;

/// Runs `body` in simulations with each policy and four seeds, and panics if a run fails.
pub(crate) fn in_simulated_worlds(body: fn()) {
    for policy in POLICIES {
        for seed in 0..4 {
            let outcome = world::run(Config { policy, ..Config::sim(seed) }, body);
            if let Err(verdict) = outcome.returned() {
                panic!("policy {policy:?}, seed {seed}: {verdict}");
            }
        }
    }
}

/// Runs `body` on real threads and the wall clock, and panics if the run fails.
pub(crate) fn in_a_real_world(body: fn()) {
    if let Err(verdict) = world::run(Config::real(1), body).returned() {
        panic!("{verdict}");
    }
}

/// Runs `body` in a simulation with the default policy. Asserts that the run fails with a verdict
/// of the given `kind`, and returns the verdict.
#[track_caller]
pub(crate) fn expect_verdict<T: Send + 'static>(
    kind: VerdictKind,
    body: impl FnOnce() -> T + Send + 'static,
) -> RuntimeFailure {
    expect_verdict_with(Config::sim(1), kind, body).0
}

/// Runs `body` with `config`, and asserts that the run fails with a verdict of the given `kind`.
/// Returns the verdict and the runtime's notes about the run.
#[track_caller]
pub(crate) fn expect_verdict_with<T: Send + 'static>(
    config: Config,
    kind: VerdictKind,
    body: impl FnOnce() -> T + Send + 'static,
) -> (RuntimeFailure, Vec<String>) {
    let config =
        Config { time_limit: config.time_limit.or(Some(Duration::from_hours(1))), ..config };
    let Outcome { end, stats } = world::run(config, body);
    match end {
        End::Verdict(verdict) => {
            let verdict = verdict.looked_up();
            assert_eq!(verdict.kind, kind, "{verdict}");
            (verdict, stats.notes)
        }
        End::Returned(_) => panic!("the world returned without a verdict"),
        End::Ended(_) => panic!("the world was ended without a verdict"),
    }
}

/// Finds the first line of the test file `file` that ends with the comment `// <marker>`, and
/// returns its location as `file:line`.
pub(crate) fn marked_line(file: &str, marker: &str) -> String {
    let name = Path::new(file).file_name().expect("a file");
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests").join(name);
    let source = std::fs::read_to_string(path).expect("the test's own source");
    let marker = format!("// {marker}");
    let line = source.lines().position(|line| line.ends_with(&marker)).expect("the marker");
    format!("{}:{}", name.to_string_lossy(), line + 1)
}

/// Returns the `file:line` location of the line in the calling file that ends with the given marker
/// comment.
#[allow(unused_macros, reason = "not every test binary has such tests")]
macro_rules! line_of {
    ($marker:literal) => {
        $crate::common::marked_line(file!(), $marker)
    };
}
#[allow(unused_imports, reason = "not every test binary has such tests")]
pub(crate) use line_of;

const CHILD_ENV_VAR: &str = "LABRT_TEST_CHILD";

/// Returns a command that reruns the calling test in a child process. In that child process, this
/// function instead runs `body` and exits. `test` is the full name of the calling test.
pub(crate) fn child_command(test: &str, body: impl FnOnce()) -> Command {
    if std::env::var_os(CHILD_ENV_VAR).is_some_and(|name| name == test) {
        body();
        labrt::exit_now(0);
    }
    let mut command = Command::new(std::env::current_exe().expect("the test's own program"));
    command.args(["--exact", test, "--nocapture", "--test-threads=1"]).env(CHILD_ENV_VAR, test);
    command
}

/// Runs `command` to completion and returns its output.
pub(crate) fn run_to_completion(mut command: Command) -> Output {
    command.output().expect("the child runs")
}

/// Converts process output to a string, replacing invalid UTF-8.
pub(crate) fn lossy_string(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}
