//! Whether one source file is a version of another, by its lines or by its name.

use std::path::{Path, PathBuf};

use xxhash_rust::xxh3::xxh3_64;

use crate::files::{self, Links, SETTINGS_CAP};

/// The text of a source file.
pub(crate) struct Text {
    pub(crate) path: PathBuf,
    pub(crate) content: String,
    /// The hashes of its different lines, sorted; not of those that any source may have.
    lines: Vec<u64>,
}

impl Text {
    pub(crate) fn read(path: &Path) -> Option<Self> {
        let text = files::text(path, SETTINGS_CAP, Links::Refused).ok()?;
        let lines = text.lines().map(str::trim_ascii).filter(|line| line.len() > 3);
        let mut lines: Vec<u64> = lines.map(|line| xxh3_64(line.as_bytes())).collect();
        lines.sort_unstable();
        lines.dedup();
        Some(Self { path: path.to_owned(), content: text, lines })
    }

    /// The one of `tested` that shares the most lines with this, if that is half of the shorter
    /// and a fifth of the longer one.
    pub(crate) fn resembles<'a>(&self, tested: &'a [Self]) -> Option<&'a Self> {
        let shared = |other: &'a Self| {
            let (own, others) = (self.lines.len(), other.lines.len());
            let shared = self.lines.iter().filter(|it| other.lines.binary_search(it).is_ok());
            let shared = shared.count();
            let is_close = shared * 2 >= own.min(others) && shared * 5 >= own.max(others).max(1);
            is_close.then_some((shared, other))
        };
        tested.iter().filter_map(shared).max_by_key(|(shared, _)| *shared).map(|(_, other)| other)
    }

    /// The one of `tested` after which this is named, as `raft_final.py` is after `raft.py`.
    pub(crate) fn namesake<'a>(&self, tested: &'a [Self]) -> Option<&'a Self> {
        let named = tested.iter().filter(|it| is_named_after(&self.path, &it.path));
        named.max_by_key(|it| stem(&it.path).len())
    }
}

/// Whether the name of `file` has that of `other` in it, without its ending.
pub(crate) fn is_named_after(file: &Path, other: &Path) -> bool {
    name(file).to_lowercase().contains(&stem(other).to_lowercase())
}

pub(crate) fn name(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

pub(crate) fn stem(path: &Path) -> String {
    path.file_stem().unwrap_or_default().to_string_lossy().into_owned()
}
