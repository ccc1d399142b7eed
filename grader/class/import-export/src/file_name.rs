//! Represents the file names that course platforms generate in a download.

use std::sync::LazyLock;

use regex_lite::Regex;
use reports::class::Platform;

/// The information parsed from the name of a file or folder in a download.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ParsedName {
    pub(crate) platform: Platform,
    /// The name of the student or group that uploaded the file.
    pub(crate) owner: Option<String>,
    /// The ID that the platform uses for the student or group.
    pub(crate) user_id: String,
    pub(crate) email: Option<String>,
    /// The student number or login that the school assigned to the student.
    pub(crate) school_id: Option<String>,
    /// The number of the upload attempt, or 0 if the file name contains no such number.
    pub(crate) attempt: u64,
    /// The time of the upload attempt, as unparsed text.
    pub(crate) time: Option<String>,
    /// Whether the file name says that the upload was late, as `_LATE` does on Canvas. `None` if
    /// the platform's file names never contain this information.
    pub(crate) is_late: Option<bool>,
    /// The platform's ID for the file, if the platform assigns file IDs. Later uploads have higher
    /// IDs.
    pub(crate) file_id: Option<u64>,
    /// The file name that the student chose.
    pub(crate) original: String,
}

/// Matches a file name with a copy number, such as `raft (2).go` or `raft-2.go`. Browsers, file
/// managers and the course platform Canvas insert such a number if the name is already in use.
/// Canvas numbers the copies up to `-7`, and inserts a UUID in later copies.
static COPY_NUMBER_REGEX: LazyLock<Regex> = LazyLock::new(|| {
    let uuid = "[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}";
    compile_regex(&format!(r"^(.+?)(?: ?\((\d{{1,3}})\)|-(\d{{1,3}}|{uuid}))((?:\.[A-Za-z]\w*)*)$"))
});
/// The copy number to use if a file name contains a UUID instead of a number. Canvas switches to
/// UUIDs after several numbered copies. Such a file is newer than all numbered copies, so this
/// value is higher than any real copy number.
const UUID_COPY_NUMBER: u64 = 1000;

pub(crate) fn compile_regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("a valid pattern")
}

/// Splits `name` into the name without its copy number, and that number. For example, `raft (2).go`
/// gives `raft.go` and 2. The number is 0 if the name has no copy number.
///
/// A number after a dash is a copy number only if `with_dash` is true, because `student-2` is
/// usually not a copy of `student`.
pub fn without_copy_number(name: &str, with_dash: bool) -> (String, u64) {
    let may_be_copy = name.contains('(') || (with_dash && name.contains('-'));
    if may_be_copy
        && let Some(captures) = COPY_NUMBER_REGEX.captures(name)
        && let Some(number) = captures.get(2).or(captures.get(3).filter(|_| with_dash))
    {
        // Strip repeatedly, because a student may upload a copy twice, as in `raft (1)-1.go`.
        let shorter_name = format!("{}{}", &captures[1], &captures[4]);
        let (original, _) = without_copy_number(&shorter_name, with_dash);
        return (original, number.as_str().parse().unwrap_or(UUID_COPY_NUMBER));
    }
    (name.to_owned(), 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn removing_the_copy_number_restores_the_original_file_name() {
        for (name, with_dash, original, number) in [
            ("lab3a-handin.tar-2.gz", true, "lab3a-handin.tar.gz", 2),
            ("lib-3f1c2a9e-7b4d-4c1a-9e55-000000000123-1.rs", true, "lib.rs", 1),
            ("lib-3f1c2a9e-7b4d-4c1a-9e55-0a1b2c3d4e5f.rs", true, "lib.rs", UUID_COPY_NUMBER),
            ("ann (1).tar.gz", false, "ann.tar.gz", 1),
            ("student-2.zip", false, "student-2.zip", 0),
            ("my-raft.zip", true, "my-raft.zip", 0),
        ] {
            assert_eq!(without_copy_number(name, with_dash), (original.to_owned(), number));
        }
    }
}
