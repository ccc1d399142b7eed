//! Parses and classifies the errors that `go` prints for a package that does not build.

use std::path::Path;

use regex_lite::{Captures, Regex};

use super::imports::{PROGRAM_FOLDER_PREFIX, STAGED_VENDOR_FOLDER};
use super::lab::Lab;
use crate::diagnosis::{Diagnosis, Diagnostic};
use crate::plan::course::Course;

/// Prefixes of compiler output lines that are not separate errors, such as a package name, indented
/// advice, or "too many errors".
const NON_ERROR_PREFIXES: [&str; 4] = ["# ", "\t", "FAIL", "too many errors"];

/// Regular expression for the errors that `go` prints if it cannot find a package.
const MISSING_PACKAGE_PATTERN: &str = concat!(
    r"(?:(?:no required module provides|cannot find module providing) package ([^\s;:]+)",
    r"|package (\S+) is not in std).*"
);

/// Substrings that identify an error in `go.mod` or `go.sum`.
const MODULE_ERRORS: [&str; 5] = [
    "checksum mismatch",
    "errors parsing go.mod",
    "missing go.sum entry",
    "replacement directory",
    "updates to go.mod needed",
];

/// Substrings of the compiler errors that unimplemented functions cause.
const UNFINISHED_CODE_ERRORS: [&str; 2] = ["and not used", "missing return"];

/// Rewrites the error `lines` of `go` for users. Removes folder names that exist only in the build
/// folder, and uses the same message for all missing packages.
pub(super) fn normalize(lines: &[String], has_course: bool) -> Vec<String> {
    let missing_package = Regex::new(MISSING_PACKAGE_PATTERN).expect("valid");
    let program_folder = Regex::new(&format!("{PROGRAM_FOLDER_PREFIX}[0-9a-f]+/")).expect("valid");
    let normalize_line = |line: &String| {
        let line = missing_package.replace(line, |captures: &Captures<'_>| {
            let package = captures.get(1).or(captures.get(2)).map_or("", |group| group.as_str());
            format!(
                "cannot find package \"{package}\"{}",
                missing_package_advice(package, has_course)
            )
        });
        program_folder.replace_all(&line, "").replace(STAGED_VENDOR_FOLDER, "vendor")
    };
    lines.iter().map(normalize_line).collect()
}

/// Returns whether all compiler errors in `lines` are typical of a starter, which declares
/// everything but has unimplemented functions. Returns false if there are no errors.
pub(super) fn are_starter_errors(lines: &[String]) -> bool {
    let errors: Vec<_> = lines.iter().filter(|line| line.contains(".go:")).collect();
    let is_unfinished =
        |line: &&String| UNFINISHED_CODE_ERRORS.iter().any(|phrase| line.contains(phrase));
    !errors.is_empty() && errors.iter().all(is_unfinished)
}

/// Returns whether the error `lines` report that a dependency of `lab` needs a newer Go version.
pub(super) fn need_newer_go(lines: &[String], lab: &Lab) -> bool {
    let is_version_error =
        |line: &String| line.starts_with("go: ") && line.contains(" requires go >= ");
    lab.go_mod.requires_any() && lines.iter().any(is_version_error)
}

/// Returns the reason why the course's files cannot build with any submission, or `None` if no such
/// problem is found. `lab` contains only the course's files, and `lines` are its compiler errors.
pub(super) fn find_course_error(lines: &[String], lab: &Lab, course: &Course) -> Option<String> {
    let is_lone_package = course.package == Path::new("") && !course.folder.join("go.mod").exists();
    let mut package = "";
    for line in lines {
        if MODULE_ERRORS.iter().any(|phrase| line.contains(phrase)) {
            return Some(format!(
                "`go` reported a module error ({}). Run `go mod tidy` in the folder with the \
                 tests, or add the course's go.sum to that folder",
                line.trim()
            ));
        }
        if let Some(heading) = line.strip_prefix("# ") {
            package = heading.split(' ').next().unwrap_or_default();
        }
        let missing = line.split_once("cannot find package \"");
        let missing = missing.and_then(|(_, name)| name.split_once('"'));
        if let Some((name, _)) = missing.filter(|_| is_lone_package) {
            return Some(format!(
                "the tests import the package `{name}`, which is not in their folder. Use --tests \
                 with the parent folder that contains both packages"
            ));
        }
        let Some((_, name)) = line.split_once(": undefined: ") else { continue };
        // A qualified name such as `raft.Make` is missing from the package `raft`, not from the
        // package that is being compiled.
        let folder = match name.split_once('.') {
            Some((qualifier, _)) => lab.find_folder_by_name(qualifier),
            None => lab.package_folder(package),
        };
        let is_student_package =
            |folder: &&Path| *folder == course.package || course.is_written(folder);
        if let Some(folder) = folder.filter(|folder| !is_student_package(folder)) {
            let folder = folder.display();
            return Some(format!(
                "`{name}` is missing from the package `{folder}`. If students also write this \
                 package, add `written = [\"{folder}\"]` under [go] in grader.toml"
            ));
        }
    }
    None
}

/// Parses compiler errors, one per line, such as `./raft.go:12:3: undefined: term`.
pub(super) fn parse(lines: &[String]) -> Diagnosis {
    let location_pattern = Regex::new(r"^(?:\./)?(\S+\.go):(\d+)(?::\d+)?: (.*)$").expect("valid");
    let mut diagnosis = Diagnosis::default();
    for line in lines
        .iter()
        .filter(|line| !NON_ERROR_PREFIXES.iter().any(|prefix| line.starts_with(prefix)))
    {
        diagnosis.record_diagnostic(match location_pattern.captures(line) {
            Some(captures) => Diagnostic::error(&captures[3], line)
                .at(&captures[1], captures[2].parse().unwrap_or(1)),
            None => Diagnostic::error(line, line),
        });
    }
    diagnosis
}

/// Returns advice for a missing third-party package, or an empty string for any other package. The
/// import path of a third-party package starts with a host name.
fn missing_package_advice(package: &str, has_course: bool) -> &'static str {
    let host = package.split('/').next().unwrap_or_default();
    // Require a letter after the last dot, because MIT uses course numbers such as `6.5840` as
    // module names.
    let is_host =
        host.rsplit_once('.').is_some_and(|(_, end)| end.starts_with(char::is_alphabetic));
    match (is_host, has_course) {
        (false, _) => "",
        (true, true) => ". You can import only the modules that the course's go.mod requires",
        (true, false) => ". Run `go get` with this package to add its module to go.mod",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unused_import_is_a_starter_code_error_but_an_undefined_name_is_not() {
        let lines = ["# lab/raft", "raft/raft.go:5:2: \"sync\" imported and not used", "FAIL"];
        let mut lines = lines.map(str::to_owned).to_vec();
        assert!(are_starter_errors(&lines));
        lines.push("raft/config.go:22:40: undefined: Make".to_owned());
        assert!(!are_starter_errors(&lines));
        assert!(!are_starter_errors(&[]));
    }

    #[test]
    fn parser_extracts_messages_and_locations_from_go_compiler_errors() {
        let lines =
            ["# lab/raft", "./raft.go:12:3: undefined: term", "net/a.go:1: no", "go: oh", "\tno"];
        let diagnosis = parse(&lines.map(str::to_owned));
        assert_eq!((diagnosis.count(), diagnosis.first()), (3, Some("undefined: term")));
        let locations = diagnosis.mistakes_in(Path::new("/me"));
        let locations: Vec<_> =
            locations.iter().map(|mistake| (mistake.file.to_str(), mistake.line)).collect();
        assert_eq!(locations, [(Some("/me/raft.go"), Some(12)), (Some("/me/net/a.go"), Some(1))]);
        let missing = "a.go:5:2: no required module provides package a.org/lock; to add it:";
        let missing_diagnosis = parse(&normalize(&[missing.to_owned()], false));
        let expected = "cannot find package \"a.org/lock\". Run `go get` with this package to add \
                        its module to go.mod";
        assert_eq!(missing_diagnosis.first(), Some(expected));
    }
}
