//! Labs in Go, as people hand them in and out.
//!
//! | module | what |
//! | --- | --- |
//! | `constraints` | says which files `go test` compiles |
//! | `course` | the course's own files |
//! | `handed_in` | finds the package in what somebody handed in |
//! | `missing` | finds the packages that students complete |
//! | `package` | a submission: one package, or all labs of a course |
//! | `script` | finds test scripts, and splits them into tests |
//! | `skeleton` | finds the files of a hand-out that students write |
//! | `survey` | finds all tests below a folder, and names those that are left out |
//! | `syntax` | reads the names in a Go file |

pub(crate) mod constraints;
pub mod course;
pub mod handed_in;
mod missing;
pub mod package;
pub(crate) mod script;
mod skeleton;
mod survey;
pub mod syntax;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use confine::walk;

use crate::folders;

/// How the names of Go's test files end.
pub const TEST: &str = "_test.go";

/// Whether `go` would read the file: not what macOS and editors put beside it.
pub fn is_source(file: &Path) -> bool {
    let name = file.file_name().unwrap_or_default().as_encoded_bytes();
    file.extension().is_some_and(|kind| kind == "go") && !name.starts_with(b".") && name[0] != b'_'
}

/// Whether this folder of a lab is, or lies in, one in which `go` looks for none of its packages.
pub(crate) fn is_foreign(folder: &Path) -> bool {
    let is_hidden = |part: &[u8]| part.starts_with(b"_") || part.starts_with(b".");
    folder.iter().any(|it| it == "testdata" || it == "vendor" || is_hidden(it.as_encoded_bytes()))
}

/// The folders of the lab in `root` whose packages have tests, in Go or as scripts. Other modules
/// in it are passed over, as by `go test ./...`.
pub(crate) fn tested_folders(root: &Path) -> BTreeSet<PathBuf> {
    const MAX_DEPTH: usize = 8;
    let is_other = |folder: &Path| {
        let mut inner = folder.ancestors().filter(|above| *above != Path::new(""));
        root.join("go.mod").is_file() && inner.any(|it| root.join(it).join("go.mod").is_file())
    };
    let folders = folders::below(root, MAX_DEPTH).into_iter().filter(|it| has_tests(it));
    let folders = folders.filter_map(|folder| Some(folder.strip_prefix(root).ok()?.to_owned()));
    let folders = folders.chain(script::all(root).into_iter().map(|script| script.package));
    let folders = folders.filter(|folder| !is_foreign(folder) && !is_other(folder));
    folders.collect()
}

/// The entries of `folder` that are not hidden, in order.
fn files_in(folder: &Path) -> Vec<PathBuf> {
    let shown = walk::entries(folder).filter(|entry| !entry.is_hidden());
    let mut files: Vec<_> = shown.map(|entry| entry.path).collect();
    // So `test-mr.sh` comes before `test-mr-app.sh`.
    files.sort_by_key(|file| (file.with_extension(""), file.clone()));
    files
}

/// Whether there are files with tests in Go in `folder` itself.
fn has_tests(folder: &Path) -> bool {
    files_in(folder).iter().any(|file| is_source(file) && is_test(file))
}

/// Whether the file has tests, by its name.
pub(crate) fn is_test(file: &Path) -> bool {
    file.to_string_lossy().ends_with(TEST)
}

/// Whether a package belongs to Go's own library, which has no labs.
pub(crate) fn is_of_library(path: &str) -> bool {
    let first = path.split('/').next();
    LIBRARY.split_whitespace().any(|known| first == Some(known))
}

/// Where the import paths of Go's own library begin.
const LIBRARY: &str = "\
    C archive bufio bytes cmp compress container context crypto database debug embed encoding \
    errors expvar flag fmt go hash html image index internal io iter log maps math mime net os \
    path plugin reflect regexp runtime slices sort strconv strings structs sync syscall testing \
    text time unicode unique unsafe weak";
