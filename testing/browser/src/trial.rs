//! Tests that need a browser.

use std::process::ExitCode;
use std::thread::available_parallelism;

use libtest_mimic::{Arguments, Trial};

use crate::tools::{BrowserTools, VARIABLE};

/// A test: its name, and what it does with the programs that were found.
pub type Test = (&'static str, fn(&BrowserTools));

/// The `main` of a program with nothing but these tests. There is one more at a time than there are
/// cores, since each also waits for its browser.
pub fn run(tests: &[Test]) -> ExitCode {
    let mut arguments = Arguments::from_args();
    let threads = available_parallelism().map_or(1, usize::from) + 1;
    arguments.test_threads = arguments.test_threads.or(Some(threads));
    libtest_mimic::run(&arguments, trials(tests)).exit_code()
}

/// The tests as trials. Without a browser they count as ignored and one line on standard error says
/// so and how to get one; where it is required, they fail with that line.
pub fn trials(tests: &[Test]) -> Vec<Trial> {
    let tools = BrowserTools::find();
    let is_required = BrowserTools::is_required();
    if let (Err(missing), false) = (&tools, is_required) {
        let many = tests.len();
        eprintln!(
            "skipped: {many} tests in a browser: {missing}; {VARIABLE}=require makes it an error"
        );
    }
    let trial = |&(name, check): &Test| {
        let tools = tools.clone();
        let is_skipped = tools.is_err() && !is_required;
        let trial = Trial::test(name, move || {
            check(&tools?);
            Ok(())
        });
        trial.with_ignored_flag(is_skipped)
    };
    tests.iter().map(trial).collect()
}
