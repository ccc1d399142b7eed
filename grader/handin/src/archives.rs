//! Recognizes archives by their file names.

use std::path::Path;

/// The file extensions of archives. The list includes unsupported formats, so that they can be
/// reported as unreadable.
const ARCHIVE_EXTENSIONS: [&str; 12] = [
    ".tar.gz", ".tar.xz", ".tar.bz2", ".tar.zst", ".zip", ".tgz", ".tar", ".gz", ".7z", ".rar",
    ".xz", ".bz2",
];

/// Returns `name` without its archive extension, or `None` if `name` has no archive extension.
pub fn stem(name: &str) -> Option<&str> {
    let lower = name.to_ascii_lowercase();
    let suffix = ARCHIVE_EXTENSIONS.iter().find(|suffix| lower.ends_with(**suffix))?;
    Some(&name[..name.len() - suffix.len()])
}

/// Returns `true` if `path` is a file with an archive extension.
pub fn has_extension(path: &Path) -> bool {
    path.file_name().is_some_and(|name| stem(&name.to_string_lossy()).is_some()) && path.is_file()
}
