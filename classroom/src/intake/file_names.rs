//! The names that platforms give to the files of a download.

use std::collections::BTreeSet;
use std::iter::successors;
use std::sync::LazyLock;

use regex_lite::Regex;
use reports::class::Platform;

use crate::matching::{letters, name_keys};
use crate::table::column::Column;
use crate::table::{Row, Table};

/// The facts in the name of a file or a folder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct FileName {
    pub(super) platform: Platform,
    /// The name of the student or the group.
    pub(super) owner: Option<String>,
    /// The platform's id of the owner.
    pub(super) user: String,
    pub(super) email: Option<String>,
    /// The school's number or login for the owner.
    pub(super) number: Option<String>,
    /// The number of the attempt, and its time as it is written.
    pub(super) attempt: u64,
    pub(super) time: Option<String>,
    /// Whether the platform marks it as late.
    pub(super) is_late: bool,
    /// The platform's id of the file, which grows with each upload.
    pub(super) rank: u64,
    /// The name that the student gave it.
    pub(super) original: String,
}

/// `lastfirst_[LATE_]USER_FILE_name.zip`; a text or a link has no file id, and anonymous grading no
/// name.
static CANVAS: LazyLock<Regex> = LazyLock::new(|| {
    let owner = r"(?:(LATE_)?(anon_[A-Za-z0-9]+)|([^A-Z\s.]*?)_(LATE_|late_)?(\d+))";
    regex(&format!(r"^{owner}_(?:(\d+)_(.+)|((?:text|link)\.html))$"))
});

/// `Name_ID_assignsubmission_file`, with a `_` behind it in older versions, and then the file's own
/// name unless the download has folders.
static MOODLE: LazyLock<Regex> =
    LazyLock::new(|| regex(r"^(.*)_(\d+)_+assignsubmission_([a-z0-9]+)(?:_(.*))?$"));

/// The number that Canvas, a browser or a file manager puts before the ending of a name in use.
/// After `-7`, Canvas takes a UUID.
static COPY: LazyLock<Regex> = LazyLock::new(|| {
    let uuid = "[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}";
    regex(&format!(r"^(.+?)(?: ?\((\d{{1,3}})\)|-(\d{{1,3}}|{uuid}))((?:\.[A-Za-z]\w*)*)$"))
});
/// The number that a copy with a UUID counts as: it is later than any numbered one.
const AFTER_ALL: u64 = 1000;

fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("a valid pattern")
}

impl FileName {
    /// A name from `platform` that says nothing yet.
    pub(super) fn of(platform: Platform) -> Self {
        let (owner, user, email, number, time, original) = Default::default();
        let (attempt, is_late, rank) = (0, false, 0);
        Self { platform, owner, user, email, number, attempt, time, is_late, rank, original }
    }

    /// Reads `team_2_503_9002_lib.rs` as the file 9002 of the user 503, if that is likelier than
    /// the file 503 of the user 2. Canvas keeps some numbers in a person's or a group's name.
    /// `users` are the ids on the `list`.
    pub(super) fn settled(self, users: &BTreeSet<String>, list: Option<&Table>) -> Self {
        let others: Vec<Self> =
            successors(self.with_longer_owner(), Self::with_longer_owner).collect();
        let is_listed = |name: &&Self| users.contains(&name.user) && name.is_owner_on(list);
        if let Some(other) = others.iter().find(is_listed) {
            return other.clone();
        }
        let Some(other) = others.into_iter().next() else { return self };
        let is_next = other.user == self.rank.to_string();
        let is_likelier = match (users.contains(&self.user), users.contains(&other.user)) {
            (own, others) if own != others => others,
            _ => self.user.len() < 3 && other.user.len() >= 3 && !(1..100).contains(&other.rank),
        };
        if is_next && is_likelier { other } else { self }
    }

    /// The next reading of a name from Canvas, in which this one's user id is part of the owner.
    fn with_longer_owner(&self) -> Option<Self> {
        // Each reading takes a file's id out of the name, so the readings end.
        let may_differ = self.platform == Platform::Canvas && !self.is_late && self.rank > 0;
        let owner = self.owner.as_ref().filter(|_| may_differ)?;
        let other = Self::of_canvas(&format!("x_{}_{}", self.rank, self.original))?;
        let rest = other.owner.as_deref()?.strip_prefix('x')?;
        Some(Self { owner: Some(format!("{owner}_{}{rest}", self.user)), ..other })
    }

    /// Whether `list` has the owner's name for the user, or for the user's group.
    fn is_owner_on(&self, list: Option<&Table>) -> bool {
        let owner = letters(self.owner.as_deref().unwrap_or_default());
        list.is_some_and(|list| {
            let is_users = |row: &&Row| list.cell(row, Column::Id) == Some(&self.user);
            list.rows.iter().filter(is_users).any(|row| {
                name_keys(&list.name(row).unwrap_or_default()).contains(&owner)
                    || list.cell(row, Column::Group).is_some_and(|group| letters(group) == owner)
            })
        })
    }

    /// The facts in `name`, if a platform may have given it.
    pub(super) fn read(name: &str) -> Option<Self> {
        Self::of_moodle(name).or_else(|| Self::of_canvas(name))
    }

    fn of_moodle(name: &str) -> Option<Self> {
        let found = name.contains("_assignsubmission_").then(|| MOODLE.captures(name))??;
        let original = found.get(4).filter(|name| !name.is_empty()).or(found.get(3))?;
        Some(Self {
            owner: Some(found[1].to_owned()),
            user: found[2].to_owned(),
            original: original.as_str().to_owned(),
            ..Self::of(Platform::Moodle)
        })
    }

    fn of_canvas(name: &str) -> Option<Self> {
        let found = name.contains('_').then(|| CANVAS.captures(name))??;
        let text = |at| found.get(at).map(|part| part.as_str().to_owned());
        Some(Self {
            owner: text(3).filter(|owner| !owner.is_empty()),
            user: text(2).or(text(5))?,
            is_late: text(1).or(text(4)).is_some(),
            rank: text(6).map_or(Some(0), |id| id.parse().ok())?,
            original: text(7).or(text(8))?,
            ..Self::of(Platform::Canvas)
        })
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
    fn a_name_says_whose_file_it_is() {
        for (name, facts) in [
            ("leeann_501_9001_lab_3_1_a.zip", "Canvas leeann 501 false 9001 lab_3_1_a.zip"),
            ("müllerjo_LATE_502_9002_lib-1.rs", "Canvas müllerjo 502 true 9002 lib-1.rs"),
            ("team_2_503_9002_lib.rs", "Canvas team_2 503 false 9002 lib.rs"),
            ("team_2_LATE_503_9002_lib.rs", "Canvas team_2 503 true 9002 lib.rs"),
            ("leeann_501_9001_2026_lab.zip", "Canvas leeann 501 false 9001 2026_lab.zip"),
            ("leeann_501_9001_text.html", "Canvas leeann 501 false 9001 text.html"),
            ("team3_77_text.html", "Canvas team3 77 false 0 text.html"),
            ("LATE_anon_xY3z1_9003_a.zip", "Canvas  anon_xY3z1 true 9003 a.zip"),
            ("Ann Lee_12_assignsubmission_file_", "Moodle Ann Lee 12 false 0 file"),
            ("Ann Lee_12_assignsubmission_onlinetext", "Moodle Ann Lee 12 false 0 onlinetext"),
            ("Ann Lee_12_assignsubmission_file_a_b.zip", "Moodle Ann Lee 12 false 0 a_b.zip"),
            ("ann_lab_3.zip", ""),
            ("Lee_2026_12_raft.zip", ""),
        ] {
            let read = FileName::read(name).map(|it| {
                let FileName { platform, owner, user, is_late, rank, original, .. } =
                    it.settled(&BTreeSet::new(), None);
                let owner = owner.unwrap_or_default();
                format!("{platform} {owner} {user} {is_late} {rank} {original}")
            });
            assert_eq!(read.unwrap_or_default(), facts);
        }
    }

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
