//! Generates a package of Go tests from a lab's test scripts. The package contains no code of the
//! submission. Each test passes its part of a script to the bash interpreter in `shell/`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::path::{Path, PathBuf};

use anyhow::{Result, anyhow};
use protocol::limits::DEFAULT_TIME_LIMIT_S;
use protocol::{Catalogue, SuiteInfo};

use super::lab::{GeneratedPackage, ProgramSpec};
use crate::plan::is_source;
use crate::plan::package::GoPackage;
use crate::plan::script::{self, Script, lowercase_words};

/// The Go sources of the bash interpreter, as pairs of file name and text.
const INTERPRETER_SOURCES: &[(&str, &str)] = &[
    ("bash.go", go_source!("shell/bash.go")),
    ("builtins.go", go_source!("shell/builtins.go")),
    ("expand.go", go_source!("shell/expand.go")),
    ("jobs.go", go_source!("shell/jobs.go")),
    ("run.go", go_source!("shell/run.go")),
    ("shell.go", go_source!("shell/shell.go")),
];

/// Name of the folder for the generated test package, inside the module that is built.
pub(super) const PACKAGE_FOLDER: &str = "grader-script";

/// Name of the folder that holds the prebuilt programs during a run. When the script calls
/// `go build`, the program is linked from this folder to its destination.
const PREBUILT_FOLDER: &str = ".built";

/// A Go test that was generated from one test in a script.
#[derive(Debug)]
pub(super) struct ScriptTest {
    /// Path of the script within the lab.
    pub(super) file: PathBuf,
    function: String,
    suite: String,
    name: String,
    /// The test's time limit in seconds. It is long enough for all `timeout` commands in the test
    /// to expire.
    time_limit_s: f64,
}

/// Generates Go tests from the scripts that test the package in `tested_folder`. Returns `None` if
/// there are no such tests. If the course's tests are used, only the course's scripts are read.
///
/// # Errors
/// Fails if one of the scripts cannot be run.
pub(super) fn generate_tests(
    package: &GoPackage,
    tested_folder: &Path,
) -> Result<Option<GeneratedPackage>> {
    let root = package.course.as_ref().map(|course| &course.folder).or(package.root.as_ref());
    let scripts = root.map_or_default(|root| script::find_for_package(root, tested_folder));
    let mut generated = GeneratedPackage::default();
    let mut text = "//go:build go1.25\n\npackage shell\n\nimport \"testing\"\n".to_owned();
    let mut used_names = BTreeSet::new();
    for test_script @ Script { file, content, .. } in &scripts {
        let (programs, tests) = content.as_ref().map_err(|(line, reason)| {
            anyhow!("cannot run the test script `{}`: line {line}: {reason}", file.display())
        })?;
        let mut program_literals = Vec::new();
        for program in programs {
            let (source, is_plugin) = (program.source.clone(), program.is_plugin);
            let existing_index = generated.programs.iter().position(|spec| spec.source == source);
            let output = Path::new(PREBUILT_FOLDER)
                .join(existing_index.unwrap_or(generated.programs.len()).to_string());
            let (line, destination) = (program.line, go_string_literal(&program.output));
            let folder = go_string_literal(if is_source(&source) {
                source.with_file_name("")
            } else {
                source.clone()
            });
            program_literals.push(format!(
                "{{{line}, {}, {destination}, {folder}}}",
                go_string_literal(&output)
            ));
            generated.programs.extend(existing_index.is_none().then_some(ProgramSpec {
                source,
                output,
                is_plugin,
            }));
        }
        let suite = Some(test_script.name_words().join("-")).filter(|name| !name.is_empty());
        let suite = suite.unwrap_or_else(|| "script".to_owned());
        for test in tests {
            let mut words = lowercase_words(&test.names.join(" "));
            if words.is_empty() || used_names.contains(&test_function_name(&words)) {
                words.push((generated.tests.len() + 1).to_string());
            }
            let (function, name) = (test_function_name(&words), words.join("-"));
            let _ = writeln!(
                text,
                "\nfunc {function}(t *testing.T) {{\n\tRun(t, {}, []program{{{}}}, {}, {})\n}}",
                go_string_literal(file),
                program_literals.join(", "),
                go_string_literal(&test.text),
                go_string_literal(&test.tree),
            );
            used_names.insert(function.clone());
            let (file, suite, time_limit_s) =
                (file.clone(), suite.clone(), DEFAULT_TIME_LIMIT_S + test.wait_seconds);
            generated.tests.push(ScriptTest { file, function, suite, name, time_limit_s });
        }
    }
    generated
        .files
        .extend(INTERPRETER_SOURCES.iter().map(|&(name, text)| (name.into(), text.to_owned())));
    generated.files.insert("script_test.go".into(), text);
    Ok(Some(generated).filter(|generated| !generated.tests.is_empty()))
}

/// Returns the name of the Go test function for a test whose name consists of `words`.
fn test_function_name(words: &[String]) -> String {
    words.iter().fold("Test".to_owned(), |name, word| name + &word[..1].to_uppercase() + &word[1..])
}

/// Returns `text` as a Go string literal. JSON escaping is used, because Go has the same escape
/// sequences.
fn go_string_literal(text: impl AsRef<std::ffi::OsStr>) -> String {
    let text = serde_json::Value::from(text.as_ref().to_string_lossy()).to_string();
    text.replace('\u{feff}', "\\ufeff")
}

/// Sets the IDs and time limits of the `script_tests` in `catalogue`. Puts the tests of each script
/// into a separate suite, unless they are in one of the course's `custom_suites`.
pub(super) fn arrange_suites(
    catalogue: &mut Catalogue,
    script_tests: &[ScriptTest],
    custom_suites: &BTreeMap<String, String>,
) {
    // Use the longest time limit for every test, because the judge supports only one limit per lab.
    let Some(max_limit_s) =
        script_tests.iter().map(|test| test.time_limit_s.ceil()).reduce(f64::max)
    else {
        return;
    };
    let original_suites = std::mem::take(&mut catalogue.suites);
    let suites = &mut catalogue.suites;
    for ScriptTest { file, function, suite, name, .. } in script_tests {
        let all_tests = original_suites
            .iter()
            .flat_map(|old_suite| old_suite.tests.iter().map(move |test| (old_suite, test)));
        for (old_suite, test) in all_tests.filter(|(_, test)| test.course_name == *function) {
            let (id, title) = if custom_suites.contains_key(&old_suite.id) {
                (old_suite.id.clone(), old_suite.title.clone())
            } else {
                (suite.clone(), format!("the script {}", file.display()))
            };
            let mut test = test.clone();
            (test.id, test.description) = (format!("{id}/{name}"), name.replace('-', " "));
            test.limits.time_s = Some(max_limit_s);
            let suite_index =
                suites.iter().position(|existing| existing.id == id).unwrap_or_else(|| {
                    let (tests, budget_s) = (Vec::new(), 0.0);
                    suites.push(SuiteInfo { id, title, tests, budget_s, ..old_suite.clone() });
                    suites.len() - 1
                });
            suites[suite_index].budget_s += max_limit_s;
            suites[suite_index].tests.push(test);
        }
    }
}
