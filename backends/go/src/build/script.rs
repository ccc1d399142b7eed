//! Makes a package of Go tests from a lab's test scripts. It has no line of the submission: each
//! test hands its part of a script to the interpreter in `shell/`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::path::{Path, PathBuf};

use anyhow::{Result, anyhow};
use protocol::{Catalogue, SuiteInfo};

use super::lab::{Generated, Wanted};
use super::suites::LIMIT_S;
use crate::plan::is_source;
use crate::plan::package::GoPackage;
use crate::plan::script::{self, Script, words_of};

/// The interpreter.
const FILES: &[(&str, &str)] = &[
    ("bash.go", go_source!("shell/bash.go")),
    ("builtins.go", go_source!("shell/builtins.go")),
    ("expand.go", go_source!("shell/expand.go")),
    ("jobs.go", go_source!("shell/jobs.go")),
    ("run.go", go_source!("shell/run.go")),
    ("shell.go", go_source!("shell/shell.go")),
];

/// The folder of the staged module with the generated package.
pub(super) const PACKAGE: &str = "grader-script";

/// The folder in a run's lab in which programs wait for the script's `go build`.
const BUILT: &str = ".built";

/// A test of a script.
#[derive(Debug)]
pub(super) struct Scripted {
    /// The script's file in the lab.
    pub(super) file: PathBuf,
    function: String,
    suite: String,
    name: String,
    /// The test's time limit, in which all of its `timeout` can run out.
    seconds: f64,
}

/// The tests for the scripts that grade the folder `inside` of the lab; none if there are none.
/// With a course, only its scripts count.
///
/// # Errors
/// When one of them cannot be run.
pub(super) fn generated(package: &GoPackage, inside: &Path) -> Result<Option<Generated>> {
    let root = package.course.as_ref().map(|course| &course.folder).or(package.root.as_ref());
    let scripts = root.map(|root| script::of_package(root, inside)).unwrap_or_default();
    let mut made = Generated::default();
    let mut text = "//go:build go1.25\n\npackage shell\n\nimport \"testing\"\n".to_owned();
    let mut taken = BTreeSet::new();
    for one @ Script { file, content, .. } in &scripts {
        let (programs, tests) = content.as_ref().map_err(|(line, why)| {
            anyhow!("the script {} cannot be run: line {line}: {why}", file.display())
        })?;
        let mut built = Vec::new();
        for program in programs {
            let (source, is_plugin) = (program.source.clone(), program.is_plugin);
            let known = made.programs.iter().position(|wanted| wanted.source == source);
            let output = Path::new(BUILT).join(known.unwrap_or(made.programs.len()).to_string());
            let (line, place) = (program.line, quoted(&program.output));
            let folder =
                quoted(if is_source(&source) { source.with_file_name("") } else { source.clone() });
            built.push(format!("{{{line}, {}, {place}, {folder}}}", quoted(&output)));
            made.programs.extend(known.is_none().then_some(Wanted { source, output, is_plugin }));
        }
        let suite = Some(one.words().join("-")).filter(|it| !it.is_empty());
        let suite = suite.unwrap_or_else(|| "script".to_owned());
        for test in tests {
            let mut words = words_of(&test.names.join(" "));
            if words.is_empty() || taken.contains(&function(&words)) {
                words.push((made.tests.len() + 1).to_string());
            }
            let (function, name) = (function(&words), words.join("-"));
            let _ = writeln!(
                text,
                "\nfunc {function}(t *testing.T) {{\n\tRun(t, {}, []program{{{}}}, {}, {})\n}}",
                quoted(file),
                built.join(", "),
                quoted(&test.text),
                quoted(&test.tree),
            );
            taken.insert(function.clone());
            let (file, suite, seconds) = (file.clone(), suite.clone(), LIMIT_S + test.seconds);
            made.tests.push(Scripted { file, function, suite, name, seconds });
        }
    }
    made.files.extend(FILES.iter().map(|&(name, text)| (name.into(), text.to_owned())));
    made.files.insert("script_test.go".into(), text);
    Ok(Some(made).filter(|made| !made.tests.is_empty()))
}

/// The name of the function for a test with these `words`.
fn function(words: &[String]) -> String {
    words.iter().fold("Test".to_owned(), |name, it| name + &it[..1].to_uppercase() + &it[1..])
}

/// `text` as a string of Go's, in which JSON's escapes mean the same.
fn quoted(text: impl AsRef<std::ffi::OsStr>) -> String {
    let text = serde_json::Value::from(text.as_ref().to_string_lossy()).to_string();
    text.replace('\u{feff}', "\\ufeff")
}

/// Gives the `scripted` tests of `catalogue` their names and limits, and a suite for each script
/// where the course has not `named` one.
pub(super) fn arrange(
    catalogue: &mut Catalogue,
    scripted: &[Scripted],
    named: &BTreeMap<String, String>,
) {
    // The judge knows one limit for all tests of a lab.
    let Some(seconds) = scripted.iter().map(|one| one.seconds.ceil()).reduce(f64::max) else {
        return;
    };
    let plain = std::mem::take(&mut catalogue.suites);
    let suites = &mut catalogue.suites;
    for Scripted { file, function, suite, name, .. } in scripted {
        let all = plain.iter().flat_map(|from| from.tests.iter().map(move |test| (from, test)));
        for (from, test) in all.filter(|(_, test)| test.course_name == *function) {
            let (id, title) = if named.contains_key(&from.id) {
                (from.id.clone(), from.title.clone())
            } else {
                (suite.clone(), format!("the script {}", file.display()))
            };
            let mut test = test.clone();
            (test.id, test.description) = (format!("{id}/{name}"), name.replace('-', " "));
            test.limits.time_s = Some(seconds);
            let at = suites.iter().position(|one| one.id == id).unwrap_or_else(|| {
                let (tests, budget_s) = (Vec::new(), 0.0);
                suites.push(SuiteInfo { id, title, tests, budget_s, ..from.clone() });
                suites.len() - 1
            });
            suites[at].budget_s += seconds;
            suites[at].tests.push(test);
        }
    }
}
