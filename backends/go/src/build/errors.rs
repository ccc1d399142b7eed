//! The errors of `go` for a package that does not build.

use std::path::Path;

use regex_lite::{Captures, Regex};

use super::imports::{PROGRAM_FOLDER, VENDOR};
use super::lab::Lab;
use crate::diagnosis::{Diagnosis, Diagnostic};
use crate::plan::course::Course;

/// Lines that belong to an error and are none: the package's name, advice that does not fit here,
/// and that there are more.
const HEADINGS: [&str; 4] = ["# ", "\t", "FAIL", "too many errors"];

/// The words of `go` for a package that is nowhere.
const MISSING: &str = concat!(
    r"(?:(?:no required module provides|cannot find module providing) package ([^\s;:]+)",
    r"|package (\S+) is not in std).*"
);

/// Words of the errors in a `go.mod` or a `go.sum`.
const OF_MODULE: [&str; 5] = [
    "checksum mismatch",
    "errors parsing go.mod",
    "missing go.sum entry",
    "replacement directory",
    "updates to go.mod needed",
];

/// Words of the errors in functions that do nothing yet.
const UNFINISHED: [&str; 2] = ["and not used", "missing return"];

/// The `lines` of `go` without the names that only the stage has, and with one wording for a
/// missing package.
pub(super) fn plain(lines: &[String], has_course: bool) -> Vec<String> {
    let missing = Regex::new(MISSING).expect("valid");
    let program = Regex::new(&format!("{PROGRAM_FOLDER}[0-9a-f]+/")).expect("valid");
    let plain = |line: &String| {
        let line = missing.replace(line, |found: &Captures<'_>| {
            let package = found.get(1).or(found.get(2)).map_or("", |it| it.as_str());
            format!("cannot find package \"{package}\"{}", remedy(package, has_course))
        });
        program.replace_all(&line, "").replace(VENDOR, "vendor")
    };
    lines.iter().map(plain).collect()
}

/// Whether these are the errors of a package that is all there, with functions that do nothing yet.
pub(super) fn are_of_a_skeleton(lines: &[String]) -> bool {
    let errors: Vec<_> = lines.iter().filter(|line| line.contains(".go:")).collect();
    let is_unfinished = |line: &&String| UNFINISHED.iter().any(|words| line.contains(words));
    !errors.is_empty() && errors.iter().all(is_unfinished)
}

/// Whether the `lines` say that a module which `lab` requires refuses this version of Go.
pub(super) fn need_newer_go(lines: &[String], lab: &Lab) -> bool {
    let refuses = |line: &String| line.starts_with("go: ") && line.contains(" requires go >= ");
    lab.settings.requires_any() && lines.iter().any(refuses)
}

/// Whether the course's own files cannot work, whatever students write: why. The `lines` are the
/// errors of `lab`, which has nothing else.
pub(super) fn of_course(lines: &[String], lab: &Lab, course: &Course) -> Option<String> {
    let is_alone = course.package == Path::new("") && !course.folder.join("go.mod").exists();
    let mut package = "";
    for line in lines {
        if OF_MODULE.iter().any(|words| line.contains(words)) {
            return Some(format!("need `go mod tidy`, or their go.sum: {}", line.trim()));
        }
        if let Some(heading) = line.strip_prefix("# ") {
            package = heading.split(' ').next().unwrap_or_default();
        }
        let missing = line.split_once("cannot find package \"");
        let missing = missing.and_then(|(_, name)| name.split_once('"'));
        if let Some((name, _)) = missing.filter(|_| is_alone) {
            let why = "which is not there; name the folder above, which has both";
            return Some(format!("import `{name}`, {why}"));
        }
        let Some((_, name)) = line.split_once(": undefined: ") else { continue };
        // `raft.Make` is missing there, and not here.
        let folder = match name.split_once('.') {
            Some((other, _)) => lab.folder_called(other),
            None => lab.folder_of(package),
        };
        let is_students = |folder: &&Path| *folder == course.package || course.is_written(folder);
        if let Some(folder) = folder.filter(|folder| !is_students(folder)) {
            let folder = folder.display();
            return Some(format!(
                "have no `{name}` in the package `{folder}`; if students write that one, too, add \
                 `written = [\"{folder}\"]` to [go] in grader.toml"
            ));
        }
    }
    None
}

/// Reads the errors, one a line: `./raft.go:12:3: undefined: term`.
pub(super) fn read(lines: &[String]) -> Diagnosis {
    let place = Regex::new(r"^(?:\./)?(\S+\.go):(\d+)(?::\d+)?: (.*)$").expect("valid");
    let mut diagnosis = Diagnosis::default();
    for line in lines.iter().filter(|line| !HEADINGS.iter().any(|word| line.starts_with(word))) {
        diagnosis.hear(match place.captures(line) {
            Some(found) => {
                Diagnostic::error(&found[3], line).at(&found[1], found[2].parse().unwrap_or(1))
            }
            None => Diagnostic::error(line, line),
        });
    }
    diagnosis
}

/// Advice where a package of somebody else's is missing: those have a host in their names.
fn remedy(package: &str, has_course: bool) -> &'static str {
    let host = package.split('/').next().unwrap_or_default();
    // MIT's modules are called like its courses: 6.5840.
    let is_host =
        host.rsplit_once('.').is_some_and(|(_, end)| end.starts_with(char::is_alphabetic));
    match (is_host, has_course) {
        (false, _) => "",
        (true, true) => "; only modules that the course's go.mod requires can be used",
        (true, false) => "; `go get` adds its module to go.mod",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_skeleton_has_mistakes_but_lacks_nothing() {
        let lines = ["# lab/raft", "raft/raft.go:5:2: \"sync\" imported and not used", "FAIL"];
        let mut lines = lines.map(str::to_owned).to_vec();
        assert!(are_of_a_skeleton(&lines));
        lines.push("raft/config.go:22:40: undefined: Make".to_owned());
        assert!(!are_of_a_skeleton(&lines));
        assert!(!are_of_a_skeleton(&[]));
    }

    #[test]
    fn each_line_is_an_error_at_its_place() {
        let lines =
            ["# lab/raft", "./raft.go:12:3: undefined: term", "net/a.go:1: no", "go: oh", "\tno"];
        let diagnosis = read(&lines.map(str::to_owned));
        assert_eq!((diagnosis.count(), diagnosis.first()), (3, Some("undefined: term")));
        let places = diagnosis.mistakes_in(Path::new("/me"));
        let places: Vec<_> = places.iter().map(|it| (it.file.to_str(), it.line)).collect();
        assert_eq!(places, [(Some("/me/raft.go"), Some(12)), (Some("/me/net/a.go"), Some(1))]);
        let missing = "a.go:5:2: no required module provides package a.org/lock; to add it:";
        let told = read(&plain(&[missing.to_owned()], false));
        let why = "cannot find package \"a.org/lock\"; `go get` adds its module to go.mod";
        assert_eq!(told.first(), Some(why));
    }
}
