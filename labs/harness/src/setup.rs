//! Provides the tests and the settings for `cargo test` and for the command `run --test`.

use std::path::PathBuf;
use std::process::Command;
use std::{env, fs, io};

use protocol::test_setup::{SETUP_MARKER, TestSetup};
use protocol::{Catalogue, Locks, SuiteInfo, TestInfo};

use crate::{Harness, list};

/// A test, together with its suite.
#[derive(Clone, Copy)]
pub(crate) struct ListedTest<'a> {
    pub(crate) suite: &'a SuiteInfo,
    pub(crate) test: &'a TestInfo,
}

impl ListedTest<'_> {
    /// Returns the name under which `cargo test` shows the test.
    pub(crate) fn name(self) -> String {
        match self.test.course_name.as_str() {
            "" => self.test.id.clone(),
            course_name => format!("{}::{course_name}", self.test.id),
        }
    }
}

/// Returns all tests of `setup` in order.
pub(crate) fn tests(setup: &TestSetup) -> impl Iterator<Item = ListedTest<'_>> + Clone {
    let suites = setup.suites.iter();
    suites.flat_map(|suite| suite.tests.iter().map(move |test| ListedTest { suite, test }))
}

/// Returns the test whose ID or whose name in the course is `name`.
pub(crate) fn find_test<'a>(setup: &'a TestSetup, name: &str) -> Option<ListedTest<'a>> {
    tests(setup).find(|listed| listed.test.id == name || listed.test.course_name == name)
}

/// Returns the path of the setup that `grader` has written, if `grader` has started this program.
pub(crate) fn file() -> Option<PathBuf> {
    env::var_os(SETUP_MARKER).map(PathBuf::from)
}

/// Reads the setup that `grader` has written. If there is none, returns the suites that are linked
/// into this program, with their own limits.
pub(crate) fn load(harness: Harness) -> io::Result<TestSetup> {
    let Some(file) = file() else {
        // `grader run` does not search the reference solutions for locks either.
        let locks = harness.tests_toolkit.then(Locks::default);
        let (suites, shares_no_state) = (linked_suites(harness), harness.tests_toolkit);
        return Ok(TestSetup { suites, locks, shares_no_state, ..TestSetup::default() });
    };
    let read = || io::Result::Ok(serde_json::from_slice(&fs::read(&file)?)?);
    read().map_err(|error| {
        let file = file.display();
        io::Error::other(format!("cannot read `{file}`: {error}. Run the command again"))
    })
}

/// Returns the suites of `harness`. A subprocess asks the submission which suites it implements. If
/// that fails, all suites count as implemented, and each run reports the problem.
fn linked_suites(harness: Harness) -> Vec<SuiteInfo> {
    let query_catalogue = || {
        let list = Command::new(env::current_exe()?).args(["list", "--json"]).output()?;
        serde_json::from_slice::<Catalogue>(&list.stdout).map_err(io::Error::from)
    };
    query_catalogue().map_or_else(
        |_| {
            let suites = list::catalogue(harness, None).suites.into_iter();
            suites.map(|suite| SuiteInfo { implemented: true, ..suite }).collect()
        },
        |catalogue| catalogue.suites,
    )
}
