//! Finds and inspects labs in Go, both in submissions and in a course's folder.
//!
//! | module | purpose |
//! | --- | --- |
//! | `course` | reads the course's files |
//! | `handed_in` | finds the graded package in an upload |
//! | `missing` | finds the packages that students must complete |
//! | `package` | describes a submission: one package, or all labs of a course |
//! | `platforms` | recognizes the names of files for other systems |
//! | `script` | finds test scripts, and splits them into tests |
//! | `skeleton` | finds the files of a starter that students write |
//! | `survey` | finds all tests below a folder, and reports the tests that are not graded |
//! | `syntax` | tokenizes a Go file, and parses its imports and declarations |

pub mod course;
pub mod handed_in;
mod missing;
pub mod package;
pub(crate) mod platforms;
pub(crate) mod script;
mod skeleton;
mod survey;
pub mod syntax;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use confine::walk;

use crate::folders;

/// File name suffix of Go test files.
pub const TEST: &str = "_test.go";

/// Returns whether `file` is a Go source file. Like `go`, this ignores names that start with `.` or
/// `_`, which macOS and editors create.
pub fn is_source(file: &Path) -> bool {
    let name = file.file_name().unwrap_or_default().as_encoded_bytes();
    file.extension().is_some_and(|extension| extension == "go")
        && !name.starts_with(b".")
        && name[0] != b'_'
}

/// Returns whether `go` skips this `folder` of a lab when it searches for packages. This applies to
/// everything in `testdata`, `vendor` and folders whose names start with `.` or `_`.
pub(crate) fn is_skipped_by_go(folder: &Path) -> bool {
    let is_hidden = |part: &[u8]| part.starts_with(b"_") || part.starts_with(b".");
    folder
        .iter()
        .any(|part| part == "testdata" || part == "vendor" || is_hidden(part.as_encoded_bytes()))
}

/// Returns the folders of the lab in `root` whose packages have Go tests or test scripts. Nested
/// modules are skipped, as with `go test ./...`.
pub(crate) fn tested_folders(root: &Path) -> BTreeSet<PathBuf> {
    const MAX_DEPTH: usize = 8;
    let is_in_nested_module = |folder: &Path| {
        let mut ancestors = folder.ancestors().filter(|ancestor| *ancestor != Path::new(""));
        root.join("go.mod").is_file()
            && ancestors.any(|ancestor| root.join(ancestor).join("go.mod").is_file())
    };
    let folders = folders::below(root, MAX_DEPTH).into_iter().filter(|folder| has_tests(folder));
    let folders = folders.filter_map(|folder| Some(folder.strip_prefix(root).ok()?.to_owned()));
    let folders = folders.chain(script::find_all(root).into_iter().map(|script| script.package));
    let folders =
        folders.filter(|folder| !is_skipped_by_go(folder) && !is_in_nested_module(folder));
    folders.collect()
}

/// Returns the sorted paths of the entries in `folder`, without hidden entries.
fn sorted_entries(folder: &Path) -> Vec<PathBuf> {
    let visible = walk::entries(folder).filter(|entry| !entry.is_hidden());
    let mut files: Vec<_> = visible.map(|entry| entry.path).collect();
    // Sort by the name without its extension first, so that `test-mr.sh` comes before
    // `test-mr-app.sh`.
    files.sort_by_key(|file| (file.with_extension(""), file.clone()));
    files
}

/// Returns whether `folder` directly contains a Go test file.
fn has_tests(folder: &Path) -> bool {
    sorted_entries(folder).iter().any(|file| is_source(file) && is_test(file))
}

/// Returns whether the name of `file` ends with `_test.go`.
pub(crate) fn is_test(file: &Path) -> bool {
    file.to_string_lossy().ends_with(TEST)
}

/// Returns whether the import `path` belongs to Go's standard library, and therefore cannot refer
/// to a lab's package.
pub(crate) fn is_std_package(path: &str) -> bool {
    let first = path.split('/').next();
    STD_PACKAGE_ROOTS.split_whitespace().any(|root| first == Some(root))
}

/// The first components of all import paths in Go's standard library, separated by spaces.
const STD_PACKAGE_ROOTS: &str = "\
    C archive bufio bytes cmp compress container context crypto database debug embed encoding \
    errors expvar flag fmt go hash html image index internal io iter log maps math mime net os \
    path plugin reflect regexp runtime slices sort strconv strings structs sync syscall testing \
    text time unicode unique unsafe weak";
