//! Labs in Go, as people hand them in and out.
//!
//! | module | what |
//! | --- | --- |
//! | `course` | the course's own files |
//! | `handed_in` | finds the package in what somebody handed in |
//! | `syntax` | reads the names in a Go file |

pub(crate) mod course;
pub(crate) mod handed_in;
pub(crate) mod syntax;

use std::path::Path;

/// How the names of Go's test files end.
pub(super) const TEST: &str = "_test.go";

/// Whether `go` would read the file: not what macOS and editors put beside it.
pub(crate) fn is_source(file: &Path) -> bool {
    let name = file.file_name().unwrap_or_default().as_encoded_bytes();
    file.extension().is_some_and(|kind| kind == "go") && !name.starts_with(b".") && name[0] != b'_'
}

/// Whether this folder of a lab is, or lies in, one in which `go` looks for none of its packages.
pub(crate) fn is_foreign(folder: &Path) -> bool {
    let is_hidden = |part: &[u8]| part.starts_with(b"_") || part.starts_with(b".");
    folder.iter().any(|it| it == "testdata" || it == "vendor" || is_hidden(it.as_encoded_bytes()))
}

/// Whether the file has tests, by its name.
pub(crate) fn is_test(file: &Path) -> bool {
    file.to_string_lossy().ends_with(TEST)
}
