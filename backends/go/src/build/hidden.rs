//! Keeps the compiler from quoting a hidden test to a student.

use std::path::Path;

use protocol::Catalogue;
use regex_lite::Regex;

use super::lab::{Lab, name};
use crate::plan::syntax::GoFile;

/// The parts of an error that say only which name the student's code lacks or must not have.
const ABOUT_A_NAME: &str = concat!(
    r"undefined: [\w.]+|\w+ redeclared|has no field or method \w+",
    r"|\w+ \w+ arguments in call to [\w.]+"
);

/// The compiler's `errors` for `lab`, without the places and the code of the tests in `catalogue`
/// that are `hidden`.
pub(super) fn redact(
    errors: Vec<String>,
    lab: &Lab,
    catalogue: &Catalogue,
    hidden: &[Regex],
) -> Vec<String> {
    let tests = catalogue.suites.iter().flat_map(|suite| &suite.tests);
    let tests = tests.filter(|test| hidden.iter().any(|pattern| pattern.is_match(&test.id)));
    let functions: Vec<&str> = tests.map(|test| test.course_name.as_str()).collect();
    if functions.is_empty() || !lab.has_course {
        return errors;
    }
    let place = Regex::new(r"(\S+_test\.go):(\d+)").expect("valid");
    let about_a_name = Regex::new(ABOUT_A_NAME).expect("valid");
    let redact = |error: String| {
        let is_secret = place.captures_iter(&error).any(|found| {
            is_within(&functions, lab, found[1].as_ref(), found[2].parse().unwrap_or(0))
        });
        if !is_secret {
            return Some(error);
        }
        let advice = "keep the names and types that the lab asks for";
        let why = about_a_name.find(&error).map_or(advice, |found| found.as_str());
        // An indented line goes on with the error before it.
        (!error.starts_with('\t'))
            .then(|| format!("a hidden test does not compile with this code: {why}"))
    };
    errors.into_iter().filter_map(redact).collect()
}

/// Whether this `line` of `file` is in one of the `functions`, or the file has no other test.
fn is_within(functions: &[&str], lab: &Lab, file: &Path, line: usize) -> bool {
    let Some(file) = lab.files.get(&Path::new(&lab.package).join(name(file))) else { return false };
    let file = GoFile::read(&file.text);
    let around = file.functions.iter().rfind(|function| function.line <= line);
    around.is_some_and(|function| functions.contains(&&*function.text))
        || (!file.tests.is_empty() && file.tests.iter().all(|test| functions.contains(&&**test)))
}
