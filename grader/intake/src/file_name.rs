//! The names that platforms give to the files of a download.

use std::sync::LazyLock;

use regex_lite::Regex;
use reports::class::Platform;

/// The facts in the name of a file or a folder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct FileName {
    pub(crate) platform: Platform,
    /// The name of the student or the group.
    pub(crate) owner: Option<String>,
    /// The platform's id of the owner.
    pub(crate) user: String,
    pub(crate) email: Option<String>,
    /// The school's number or login for the owner.
    pub(crate) number: Option<String>,
    /// The number of the attempt, and its time as it is written.
    pub(crate) attempt: u64,
    pub(crate) time: Option<String>,
    /// Whether it is marked as late, on a platform that has such marks.
    pub(crate) is_late: Option<bool>,
    /// The platform's id of the file, which grows with each upload, if it has such ids.
    pub(crate) file_id: Option<u64>,
    /// The name that the student gave it.
    pub(crate) original: String,
}

/// The number that Canvas, a browser or a file manager puts before the ending of a name in use.
/// After `-7`, Canvas takes a UUID.
static COPY: LazyLock<Regex> = LazyLock::new(|| {
    let uuid = "[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}";
    regex(&format!(r"^(.+?)(?: ?\((\d{{1,3}})\)|-(\d{{1,3}}|{uuid}))((?:\.[A-Za-z]\w*)*)$"))
});
/// The number that a copy with a UUID counts as: it is later than any numbered one.
const AFTER_ALL: u64 = 1000;

pub(crate) fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("a valid pattern")
}

impl FileName {
    /// A name from `platform` that says nothing yet.
    pub(crate) fn of(platform: Platform) -> Self {
        let (owner, user, email, number, time, original) = Default::default();
        let (attempt, is_late, file_id) = Default::default();
        Self { platform, owner, user, email, number, attempt, time, is_late, file_id, original }
    }
}

/// `name` without the number of a copy, and that number: `raft.go` and 2 for `raft (2).go`. A
/// number after a dash counts only `with_dash`: `student-2` is no copy of `student`.
pub fn without_copy_number(name: &str, with_dash: bool) -> (String, u64) {
    let may_be = name.contains('(') || (with_dash && name.contains('-'));
    let copy = may_be.then(|| COPY.captures(name)).flatten().and_then(|found| {
        let number = found.get(2).or(found.get(3).filter(|_| with_dash))?;
        Some((format!("{}{}", &found[1], &found[4]), number.as_str().parse().unwrap_or(AFTER_ALL)))
    });
    // A copy may be handed in twice: `raft (1)-1.go`.
    let again = |(name, number): (String, u64)| (without_copy_number(&name, with_dash).0, number);
    copy.map_or_else(|| (name.to_owned(), 0), again)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_has_the_name_of_its_original() {
        for (name, with_dash, original, number) in [
            ("lab3a-handin.tar-2.gz", true, "lab3a-handin.tar.gz", 2),
            ("lib-3f1c2a9e-7b4d-4c1a-9e55-000000000123-1.rs", true, "lib.rs", 1),
            ("lib-3f1c2a9e-7b4d-4c1a-9e55-0a1b2c3d4e5f.rs", true, "lib.rs", AFTER_ALL),
            ("ann (1).tar.gz", false, "ann.tar.gz", 1),
            ("student-2.zip", false, "student-2.zip", 0),
            ("my-raft.zip", true, "my-raft.zip", 0),
        ] {
            assert_eq!(without_copy_number(name, with_dash), (original.to_owned(), number));
        }
    }
}
