//! Code that a submission may not have when the course's tests grade it.
//!
//! It shares a process with those tests. What is refused here leads to their memory, or changes
//! what their words mean. No honest lab needs it. `testing/forgeries` has attempts to forge a
//! verdict, and none of them passes.

use std::path::{Path, PathBuf};

use super::imports::VENDOR;
use super::lab::{File, Lab};
use super::player::PLAYER;
use super::stage::HARNESS;
use crate::plan::is_test;
use crate::plan::syntax::{GoFile, Name, line_with};
use crate::refusal::Refusal;

/// The advice after a refusal. A starter may have come with what is refused.
pub(super) const REMEDY: &str =
    "a course whose lab needs this sets `allow-unsafe = true` below [build] in grader.toml";

/// Packages that lead around the language, or to the grader.
const PACKAGES: [&str; 7] =
    ["C", "golang.org/x/sys/unix", "plugin", "syscall", "unsafe", HARNESS, PLAYER];

/// Functions of other packages that do: one treats memory as whatever one likes, one writes all of
/// it to a file, the others run tests that somebody made up.
const FUNCTIONS: [&str; 4] = ["MainStart", "NewAt", "RunTests", "WriteHeapDump"];

/// Words of the language that can be given another meaning in a whole package, tests included.
/// Those that came late are missing here: older labs have a `max` of their own.
const WORDS: [&str; 37] = [
    "append",
    "bool",
    "byte",
    "cap",
    "close",
    "complex",
    "complex128",
    "complex64",
    "copy",
    "delete",
    "error",
    "false",
    "float32",
    "float64",
    "imag",
    "int",
    "int16",
    "int32",
    "int64",
    "int8",
    "iota",
    "len",
    "make",
    "new",
    "nil",
    "panic",
    "real",
    "recover",
    "rune",
    "string",
    "true",
    "uint",
    "uint16",
    "uint32",
    "uint64",
    "uint8",
    "uintptr",
];

/// All that is refused in the files of `lab` that somebody handed in.
pub(super) fn of(lab: &Lab) -> Vec<Refusal> {
    of_files(lab, lab.files.iter().filter(|(_, file)| !file.is_ours))
}

/// The submission's assembly, which can do all that `unsafe` can. Without a course to compare with,
/// a package in `vendor` counts as handed out.
pub(super) fn of_assembly(lab: &Lab) -> Vec<Refusal> {
    let refusal = |path: &PathBuf| {
        let is_vendored = path.to_str().is_some_and(|path| unvendored(lab, path).is_some());
        let why = if lab.assembly.files[path].is_ours {
            "changes the course's assembly; restore the file that was handed out"
        } else if lab.has_course || !is_vendored {
            "is assembly that the course did not hand out; delete it, and write that in Go"
        } else {
            return None;
        };
        Some(Refusal { file: lab.shown(path), line: None, why: why.to_owned() })
    };
    lab.assembly.own.iter().filter_map(refusal).collect()
}

/// The path by which people import what is staged as `path`, if that lies in `vendor`.
fn unvendored<'a>(lab: &Lab, path: &'a str) -> Option<&'a str> {
    path.strip_prefix(&format!("{}/{VENDOR}/", lab.module))
}

fn of_files<'a>(lab: &Lab, theirs: impl Iterator<Item = (&'a PathBuf, &'a File)>) -> Vec<Refusal> {
    let mut refusals = Vec::new();
    for (path, File { text, .. }) in theirs {
        let mut refuse = |line: usize, why: String| {
            refusals.push(Refusal { file: lab.shown(path), line: Some(line), why });
        };
        let file = GoFile::read(text);
        for Name { text: package, line, .. } in &file.imports {
            if package == "plugin" && Lab::is_program(path) {
                continue;
            }
            let package = unvendored(lab, package).unwrap_or(package);
            // An escaped letter would make it another package than it seems to be.
            if PACKAGES.contains(&package) || package.contains('\\') {
                refuse(*line, format!("imports `{package}`, which a submission may not use"));
            }
        }
        for name in file.functions.iter().chain(&file.others) {
            if WORDS.contains(&&*name.text) {
                let word = &name.text;
                refuse(
                    name.line,
                    format!("gives `{word}` another meaning; call it something else"),
                );
            }
        }
        for word in FUNCTIONS {
            if let Some(line) = line_with(text, word) {
                refuse(line, format!("uses `{word}`, which a submission may not use"));
            }
        }
        for (number, line) in text.lines().enumerate() {
            let patterns = line.split_once("//go:embed").map_or("", |(_, patterns)| patterns);
            if patterns.split_whitespace().any(|pattern| may_embed_course(lab, path, pattern)) {
                let why = "embeds what may be the course's sources; name the data files instead";
                refuse(number + 1, why.to_owned());
            }
        }
    }
    refusals
}

/// The warning for a `lab` that runs with its own tests, if a course's tests would refuse it. Only
/// the graded package's files that are no part of a tester are surely the student's.
pub(super) fn warning(lab: &Lab) -> Option<String> {
    let is_theirs = |(path, file): &(&PathBuf, &File)| {
        path.parent() == Some(Path::new(&lab.graded))
            && !GoFile::read(&file.text).imports.iter().any(|it| it.text == "testing")
            && !is_test(path)
    };
    let mut refusals = of_files(lab, lab.files.iter().filter(is_theirs));
    // `go mod vendor` puts nothing there but modules that `go.mod` requires.
    let is_added = |path: &&PathBuf| {
        let import = path.to_str().and_then(|path| unvendored(lab, path));
        lab.settings.name().is_some() && !import.is_some_and(|it| lab.settings.requires(it))
    };
    refusals.extend(lab.assembly.own.iter().filter(is_added).map(|path| {
        let why = "is assembly of a module that go.mod does not require".to_owned();
        Refusal { file: lab.shown(path), line: None, why }
    }));
    let (first, others) = refusals.split_first()?;
    let more =
        if others.is_empty() { String::new() } else { format!(" (and {} more)", others.len()) };
    Some(format!(
        "if you added this, a course's tests may give you no points; if it was handed out, keep \
         it: {first}{more}"
    ))
}

/// Whether `pattern`, of a `//go:embed` in `file`, may match a source of the course or a folder
/// with one. Hidden tests lie beside the submission's files, and no sandbox can tell them apart.
fn may_embed_course(lab: &Lab, file: &Path, pattern: &str) -> bool {
    let pattern = pattern.trim_matches(['"', '`']).trim_start_matches("all:");
    // Only the text before the first wildcard and after the last one is compared.
    let start = pattern.split(['*', '?', '[']).next().unwrap_or_default();
    let end = pattern.rsplit(['*', '?', ']']).next().unwrap_or_default();
    let may_match =
        |name: &str| pattern.contains('\\') || (name.starts_with(start) && name.ends_with(end));
    let folder = file.parent().unwrap_or(Path::new(""));
    let ours = lab.files.iter().filter(|(path, file)| file.is_ours || is_test(path));
    let below = ours.filter_map(|(path, _)| path.strip_prefix(folder).ok());
    let names = below.flat_map(Path::ancestors).filter_map(Path::to_str);
    names.filter(|name| !name.is_empty()).any(may_match)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    /// The refusals of a submission with this file.
    fn refused(text: &str, is_ours: bool) -> Vec<String> {
        let files = BTreeMap::from([("raft/a.go".into(), File { text: text.to_owned(), is_ours })]);
        of(&Lab::with(files)).iter().map(Refusal::to_string).collect()
    }

    #[test]
    fn an_honest_lab_needs_none_of_it() {
        let honest = "package raft\nimport (\"os\"; \"reflect\")\n\
                      func max(a, b int) int { return a }\n\
                      func (rf *Raft) len() { true := 1; _ = true } // unsafe, NewAt\n";
        assert_eq!(refused(honest, false), Vec::<String>::new());
    }

    #[test]
    fn embedding_the_courses_sources_is_refused() {
        let is_refused = |patterns: &str| {
            let file = |text: &str, is_ours| File { text: text.to_owned(), is_ours };
            let own = file(&format!("package raft\n//go:embed {patterns}\nvar a string\n"), false);
            let course = ["raft/x_test.go", "raft/check/check.go"];
            let course = course.map(|path| (path.into(), file("package raft\n", true)));
            let files = course.into_iter().chain([("raft/a.go".into(), own)]);
            !of(&Lab::with(files.collect())).is_empty()
        };
        let named = ["x_test.go", "a.txt `x_test.go`", r#""x_test.g\x6f""#, "all:check"];
        for patterns in named.into_iter().chain(["*", "*.go", "x_test.g?", "[a-z]*", "*/*"]) {
            assert!(is_refused(patterns), "{patterns}");
        }
        for patterns in ["words/few.txt", "*.txt", "testdata/*", "page a.go"] {
            assert!(!is_refused(patterns), "{patterns}");
        }
    }

    #[test]
    fn what_leads_to_the_tests_is_refused_by_its_line() {
        let text = "package raft\nimport \"\\x75nsafe\"\nfunc len() {}\nvar a = reflect.NewAt\n";
        let lines = [
            r"a.go:2: imports `\x75nsafe`, which a submission may not use",
            "a.go:3: gives `len` another meaning; call it something else",
            "a.go:4: uses `NewAt`, which a submission may not use",
        ];
        assert_eq!(refused(text, false), lines);
        assert_eq!(refused(text, true), Vec::<String>::new());
    }
}
