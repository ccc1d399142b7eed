//! Runs tests that need a browser.

use std::process::ExitCode;
use std::thread::available_parallelism;

use libtest_mimic::{Arguments, Completion, Trial};

use crate::tools::BrowserTools;

/// The name and the function of a browser test.
pub type Test = (&'static str, fn(&BrowserTools));

/// Runs `tests` as the `main` function of a test binary that contains only browser tests.
///
/// By default, the number of threads is one more than the number of cores, because each test spends
/// some time waiting for its browser.
pub fn run(tests: &[Test]) -> ExitCode {
    let mut arguments = Arguments::from_args();
    let threads = available_parallelism().map_or(1, usize::from) + 1;
    arguments.test_threads = arguments.test_threads.or(Some(threads));
    libtest_mimic::run(&arguments, trials(tests)).exit_code()
}

/// Converts `tests` to `libtest_mimic` trials.
///
/// If a tool is missing, the trials are ignored, with a message that explains how to install it. If
/// the browser is required, they fail with that message instead.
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
