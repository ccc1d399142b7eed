//! Finds code that is forbidden in a submission when the course's tests grade it.
//!
//! A submission runs in the same process as the tests. The forbidden code could access the memory
//! of the tests, or change the meaning of identifiers in them. An honest solution does not need
//! such code. `inspector/refusals.go` finds the forbidden declarations and functions.
//! `testing/forgeries` contains attempts to forge a verdict, and none of them passes.

use std::path::{Path, PathBuf};

use super::imports::STAGED_VENDOR_FOLDER;
use super::inspection::Finding;
use super::lab::{Lab, SourceFile};
use super::player::PLAYER_PACKAGE;
use super::stage::HARNESS_PACKAGE;
use crate::plan::is_test;
use crate::plan::syntax::{GoFile, Name};
use crate::refusal::Refusal;

/// The advice that is shown after a submission is rejected for forbidden code. It mentions
/// `allow-unsafe`, because the course's starter may contain that code.
pub(super) const ALLOW_UNSAFE_ADVICE: &str = "If the lab needs such code, the instructor can set \
    `allow-unsafe = true` under [build] in grader.toml";

/// Packages that a submission may not import, because they bypass Go's memory safety or give access
/// to the grader.
const FORBIDDEN_PACKAGES: [&str; 7] =
    ["C", "golang.org/x/sys/unix", "plugin", "syscall", "unsafe", HARNESS_PACKAGE, PLAYER_PACKAGE];

/// Returns a `Refusal` for each use of forbidden code in the submitted Go files of `lab`.
pub(super) fn check_submission(lab: &Lab) -> Vec<Refusal> {
    check_files(lab, lab.files.iter().filter(|(_, file)| !file.is_from_course))
}

/// Returns a `Refusal` for each assembly file that the student added or changed, because assembly
/// is as powerful as `unsafe`. If there are no course files to compare with, packages in `vendor`
/// are assumed to come from the course.
pub(super) fn check_assembly(lab: &Lab) -> Vec<Refusal> {
    let refusal = |path: &PathBuf| {
        let is_vendored =
            path.to_str().is_some_and(|path| strip_vendor_prefix(lab, path).is_some());
        let why = if lab.assembly.files[path].is_from_course {
            "this assembly file differs from the course's version. Restore the course's original \
             file"
        } else if lab.has_course || !is_vendored {
            "submissions may not add assembly files. Delete this file, and write the code in Go"
        } else {
            return None;
        };
        Some(Refusal { file: lab.display_path(path), line: None, why: why.to_owned() })
    };
    lab.assembly.submitted_paths.iter().filter_map(refusal).collect()
}

/// Returns a `Refusal` for each submitted test helper that the course's files call. The course has
/// then left a part of its tests, such as `config.go`, out of its folder, so the submission would
/// supply the checks that judge it.
pub(super) fn check_test_helpers(lab: &Lab) -> Vec<Refusal> {
    lab.inspection.test_helpers.iter().map(|finding| to_refusal(lab, finding)).collect()
}

fn to_refusal(lab: &Lab, Finding { file, line, reason }: &Finding) -> Refusal {
    Refusal { file: lab.display_path(file), line: Some(*line), why: reason.clone() }
}

/// Returns the original import path of a vendored package, given its `path` in the build folder.
/// Returns `None` if `path` is not vendored.
fn strip_vendor_prefix<'a>(lab: &Lab, path: &'a str) -> Option<&'a str> {
    path.strip_prefix(&format!("{}/{STAGED_VENDOR_FOLDER}/", lab.module_path))
}

fn check_files<'a>(
    lab: &Lab,
    files: impl Iterator<Item = (&'a PathBuf, &'a SourceFile)>,
) -> Vec<Refusal> {
    let mut refusals = Vec::new();
    for (path, SourceFile { text, .. }) in files {
        let mut refuse = |line: usize, why: String| {
            refusals.push(Refusal { file: lab.display_path(path), line: Some(line), why });
        };
        let file = GoFile::read(text);
        for Name { text: package, line, .. } in &file.imports {
            if package == "plugin" && Lab::is_program_file(path) {
                continue;
            }
            let package = strip_vendor_prefix(lab, package).unwrap_or(package);
            // Also reject import paths with escape sequences, because they can disguise a forbidden
            // package.
            if FORBIDDEN_PACKAGES.contains(&package) || package.contains('\\') {
                refuse(*line, format!("submissions may not import the package `{package}`"));
            }
        }
        for finding in lab.inspection.forbidden_code.iter().filter(|finding| finding.file == *path)
        {
            refuse(finding.line, finding.reason.clone());
        }
        for (number, line) in text.lines().enumerate() {
            let patterns = line.split_once("//go:embed").map_or("", |(_, patterns)| patterns);
            if patterns
                .split_whitespace()
                .any(|pattern| may_embed_course_source(lab, path, pattern))
            {
                let why = "this `//go:embed` pattern may match the course's source files. List \
                              only your data files in the pattern";
                refuse(number + 1, why.to_owned());
            }
        }
    }
    refusals
}

/// Checks a `lab` that is run with the tests in its own folder. Returns a warning if the lab
/// contains code that would be forbidden when a course's tests grade it.
///
/// Only the graded package's files are checked, except for its test code. All other files may come
/// from the course.
pub(super) fn forbidden_code_warning(lab: &Lab) -> Option<String> {
    let is_student_file = |(path, file): &(&PathBuf, &SourceFile)| {
        path.parent() == Some(Path::new(&lab.graded_package))
            && !GoFile::read(&file.text).imports.iter().any(|import| import.text == "testing")
            && !is_test(path)
    };
    let mut refusals = check_files(lab, lab.files.iter().filter(is_student_file));
    // `go mod vendor` copies only the modules that `go.mod` requires. An assembly file outside
    // those modules must therefore have been added by hand.
    let is_added = |path: &&PathBuf| {
        let import = path.to_str().and_then(|path| strip_vendor_prefix(lab, path));
        lab.go_mod.name().is_some()
            && !import.is_some_and(|import_path| lab.go_mod.requires(import_path))
    };
    refusals.extend(lab.assembly.submitted_paths.iter().filter(is_added).map(|path| {
        let why =
            "this assembly file does not belong to any module that go.mod requires".to_owned();
        Refusal { file: lab.display_path(path), line: None, why }
    }));
    let (first, others) = refusals.split_first()?;
    let more =
        if others.is_empty() { String::new() } else { format!(" (and {} more)", others.len()) };
    Some(format!(
        "this submission contains code that may get 0 points in grading: {first}{more}. If you \
         added the code, change it. If the code came from the course, keep it"
    ))
}

/// Returns whether the `//go:embed` `pattern` in `file` may match a source file of the course, or a
/// folder that contains such a file.
///
/// Hidden tests are compiled in the same folder as the submission's files, so the sandbox cannot
/// protect them.
fn may_embed_course_source(lab: &Lab, file: &Path, pattern: &str) -> bool {
    let pattern = pattern.trim_matches(['"', '`']).trim_start_matches("all:");
    // Compare only the text before the first wildcard and the text after the last wildcard.
    let start = pattern.split(['*', '?', '[']).next().unwrap_or_default();
    let end = pattern.rsplit(['*', '?', ']']).next().unwrap_or_default();
    let may_match =
        |name: &str| pattern.contains('\\') || (name.starts_with(start) && name.ends_with(end));
    let folder = file.parent().unwrap_or(Path::new(""));
    let course_files = lab.files.iter().filter(|(path, file)| file.is_from_course || is_test(path));
    let relative_paths = course_files.filter_map(|(path, _)| path.strip_prefix(folder).ok());
    let names = relative_paths.flat_map(Path::ancestors).filter_map(Path::to_str);
    names.filter(|name| !name.is_empty()).any(may_match)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    /// Returns the rejection messages for a lab that consists of one file with this `text`.
    fn refusal_messages(text: &str, is_from_course: bool) -> Vec<String> {
        let files = BTreeMap::from([(
            "raft/a.go".into(),
            SourceFile { text: text.to_owned(), is_from_course },
        )]);
        check_submission(&Lab::from_files(files)).iter().map(Refusal::to_string).collect()
    }

    #[test]
    fn submission_that_embeds_course_source_files_is_rejected() {
        let is_refused = |patterns: &str| {
            let file =
                |text: &str, is_from_course| SourceFile { text: text.to_owned(), is_from_course };
            let submitted_file =
                file(&format!("package raft\n//go:embed {patterns}\nvar a string\n"), false);
            let course = ["raft/x_test.go", "raft/check/check.go"];
            let course = course.map(|path| (path.into(), file("package raft\n", true)));
            let files = course.into_iter().chain([("raft/a.go".into(), submitted_file)]);
            !check_submission(&Lab::from_files(files.collect())).is_empty()
        };
        let exact_patterns = ["x_test.go", "a.txt `x_test.go`", r#""x_test.g\x6f""#, "all:check"];
        for patterns in
            exact_patterns.into_iter().chain(["*", "*.go", "x_test.g?", "[a-z]*", "*/*"])
        {
            assert!(is_refused(patterns), "{patterns}");
        }
        for patterns in ["words/few.txt", "*.txt", "testdata/*", "page a.go"] {
            assert!(!is_refused(patterns), "{patterns}");
        }
    }

    #[test]
    fn forbidden_import_is_reported_with_its_line_number() {
        let text = "package raft\nimport \"\\x75nsafe\"\n";
        let lines = [r"a.go:2: submissions may not import the package `\x75nsafe`"];
        assert_eq!(refusal_messages(text, false), lines);
        assert_eq!(refusal_messages(text, true), Vec::<String>::new());
    }
}
