//! Tests that need a browser.

use std::process::ExitCode;
use std::thread::available_parallelism;

use libtest_mimic::{Arguments, Completion, Trial};

use crate::tools::BrowserTools;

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

/// The tests as trials. Without a browser they are ignored, and say how to get one; where it is
/// required, they fail with those words.
pub fn trials(tests: &[Test]) -> Vec<Trial> {
    let tools = BrowserTools::find();
    let trial = |&(name, check): &Test| {
        let tools = tools.clone();
        Trial::ignorable_test(name, move || match tools {
            Err(missing) if !BrowserTools::is_required() => Ok(Completion::ignored_with(missing)),
            tools => {
                check(&tools?);
                Ok(Completion::Completed)
            }
        })
    };
    tests.iter().map(trial).collect()
}
