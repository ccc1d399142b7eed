//! Removes the code of hidden tests from compiler errors, so that students cannot see it.

use std::path::Path;

use protocol::Catalogue;
use regex_lite::Regex;

use super::inspection::TestFunction;
use super::lab::{Lab, base_name};

/// Regular expression for the parts of a compiler error that are safe to show. They only identify a
/// name that the student's code lacks or declares incorrectly.
const NAME_ERROR_PATTERN: &str = concat!(
    r"undefined: [\w.]+|\w+ redeclared|has no field or method \w+",
    r"|\w+ \w+ arguments in call to [\w.]+"
);

/// Returns the compiler `errors` of `lab` without the locations and the code of hidden tests. A
/// test in `catalogue` is hidden if its ID matches a pattern in `hidden`.
pub(super) fn redact(
    errors: Vec<String>,
    lab: &Lab,
    catalogue: &Catalogue,
    hidden: &[Regex],
) -> Vec<String> {
    let tests = catalogue.suites.iter().flat_map(|suite| &suite.tests);
    let tests = tests.filter(|test| hidden.iter().any(|pattern| pattern.is_match(&test.id)));
    let hidden_functions: Vec<&str> = tests.map(|test| test.course_name.as_str()).collect();
    if hidden_functions.is_empty() || !lab.has_course {
        return errors;
    }
    let location_pattern = Regex::new(r"(\S+_test\.go):(\d+)").expect("valid");
    let name_error = Regex::new(NAME_ERROR_PATTERN).expect("valid");
    let redact = |error: String| {
        let is_secret = location_pattern.captures_iter(&error).any(|captures| {
            is_in_hidden_test(
                &hidden_functions,
                lab,
                captures[1].as_ref(),
                captures[2].parse().unwrap_or(0),
            )
        });
        if !is_secret {
            return Some(error);
        }
        let advice = "keep the names and types that the lab asks for";
        let reason = name_error.find(&error).map_or(advice, |found| found.as_str());
        // Drop an indented line, because it only continues the previous error.
        (!error.starts_with('\t'))
            .then(|| format!("a hidden test does not compile with this code: {reason}"))
    };
    errors.into_iter().filter_map(redact).collect()
}

/// Returns whether `line` of `file` is inside one of the hidden test `functions`. Also returns true
/// if all tests in the file are hidden.
fn is_in_hidden_test(functions: &[&str], lab: &Lab, file: &Path, line: usize) -> bool {
    let file = Path::new(&lab.package).join(base_name(file));
    let tests = lab.inspection.tests.iter().filter(|test| test.file == file);
    let (hidden, public): (Vec<&TestFunction>, Vec<_>) =
        tests.partition(|test| functions.contains(&&*test.name));
    hidden
        .iter()
        .any(|test| public.is_empty() || (test.first_line..=test.last_line).contains(&line))
}
