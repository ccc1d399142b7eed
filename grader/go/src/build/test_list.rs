//! Compares the grader's list of tests with the tests that `go test` has compiled.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use super::command::GoOutcome;
use super::lab::Lab;
use super::player::SCENARIO_TEST;
use crate::exit::Result;
use crate::machine;

/// The `go` flag that keeps the temporary folder of a build, and prints its path.
pub(super) const KEEP_WORK_FLAG: &str = "-work";
/// Path of the source file that `go test` generates, relative to that temporary folder.
const GENERATED_MAIN: &str = "b001/_testmain.go";

/// Checks the tests of `lab` after `go test -c` has run with [`KEEP_WORK_FLAG`]. Removes the
/// temporary folder, and returns the `outcome` without the line that contains the folder's path.
///
/// # Errors
/// Fails if the build has succeeded, and the two lists differ.
pub(super) fn check(lab: &Lab, mut outcome: GoOutcome) -> Result<GoOutcome> {
    let line = outcome.errors.extract_if(.., |line| line.starts_with("WORK=")).next();
    let work_folder = line.as_deref().map(|line| Path::new(line.trim_prefix("WORK=")));
    let generated = work_folder.map(|folder| fs::read_to_string(folder.join(GENERATED_MAIN)));
    let _ = work_folder.map(fs::remove_dir_all);
    if outcome.is_ok {
        let generated = generated.and_then(Result::ok).unwrap_or_default();
        compare(&lab.test_names(), &generated)?;
    }
    Ok(outcome)
}

/// Compares the names in `listed` with the tests in `generated`, the source of [`GENERATED_MAIN`].
fn compare(listed: &[String], generated: &str) -> Result<()> {
    let compiled = generated
        .lines()
        .filter_map(|line| Some(line.trim().strip_prefix("{\"")?.split_once('"')?.0))
        .filter(|name| !name.starts_with("Benchmark") && *name != SCENARIO_TEST);
    let listed: BTreeSet<&str> = listed.iter().map(String::as_str).collect();
    let differing = Vec::from_iter(&listed ^ &compiled.collect());
    if differing.is_empty() {
        return Ok(());
    }
    Err(machine::fault(
        "`grader` has a bug, and finds other tests than `go test` does",
        protocol::cut(&format!("only one of them finds {}", differing.join(", "))),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::exit::MACHINE;

    const GENERATED: &str = "var tests = []testing.InternalTest{\n\
        \t{\"TestA\", _test.TestA},\n}\nvar benchmarks = []testing.InternalBenchmark{\n\
        \t{\"BenchmarkA\", _test.BenchmarkA},\n}\nvar examples = []testing.InternalExample{\n\
        \t{\"ExampleA\", _xtest.ExampleA, \"{\\\"a\\\"}\\n\", false},\n}\n";

    #[test]
    fn difference_from_the_tests_of_go_test_is_an_error_of_the_grader() {
        let compare_with =
            |names: &str| compare(&Vec::from_iter(names.split(' ').map(String::from)), GENERATED);
        compare_with("ExampleA TestA").expect("the lists are equal");
        for (names, differing) in [("TestA", "ExampleA"), ("TestA TestB ExampleA", "TestB")] {
            let stop = compare_with(names).expect_err("the lists differ");
            assert_eq!((stop.code, stop.defect()), (MACHINE, None));
            assert!(stop.message.contains(&format!("finds {differing}")), "{}", stop.message);
        }
    }
}
