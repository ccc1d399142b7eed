//! Decides whether one source file is a version of another, by comparing their lines or their
//! names.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use xxhash_rust::xxh3::xxh3_64;

use crate::files::{self, Links, MAX_SMALL_FILE_BYTES};

/// The content of a source file, prepared for comparison with other files.
pub(crate) struct SourceText {
    pub(crate) path: PathBuf,
    pub(crate) content: String,
    /// The hashes of the lines in the file. Lines of up to three bytes are omitted, because any
    /// source file may contain them.
    line_hashes: BTreeSet<u64>,
}

impl SourceText {
    pub(crate) fn read(path: &Path) -> Option<Self> {
        let text = files::text(path, MAX_SMALL_FILE_BYTES, Links::Refused).ok()?;
        let lines = text.lines().map(str::trim_ascii).filter(|line| line.len() > 3);
        let line_hashes = lines.map(|line| xxh3_64(line.as_bytes())).collect();
        Some(Self { path: path.to_owned(), content: text, line_hashes })
    }

    /// Returns the file in `tested` that shares the most lines with this file. The shared lines
    /// must make up at least half of the shorter file and a fifth of the longer file.
    pub(crate) fn find_similar<'a>(&self, tested: &'a [Self]) -> Option<&'a Self> {
        let overlap_with = |other: &'a Self| {
            let (self_count, other_count) = (self.line_hashes.len(), other.line_hashes.len());
            let shared = self.line_hashes.intersection(&other.line_hashes).count();
            let is_close = shared * 2 >= self_count.min(other_count)
                && shared * 5 >= self_count.max(other_count).max(1);
            is_close.then_some((shared, other))
        };
        let (_, closest) =
            tested.iter().filter_map(overlap_with).max_by_key(|(shared, _)| *shared)?;
        Some(closest)
    }

    /// Returns the file in `tested` that this file is named after. For example, `raft_final.py` is
    /// named after `raft.py`.
    pub(crate) fn find_by_name<'a>(&self, tested: &'a [Self]) -> Option<&'a Self> {
        let matching = tested.iter().filter(|text| is_named_after(&self.path, &text.path));
        matching.max_by_key(|text| file_stem(&text.path).len())
    }
}

/// Returns `true` if the name of `file` contains the name of `other` without its extension. The
/// comparison ignores case.
pub(crate) fn is_named_after(file: &Path, other: &Path) -> bool {
    file_name(file).to_lowercase().contains(&file_stem(other).to_lowercase())
}

pub(crate) fn file_name(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

pub(crate) fn file_stem(path: &Path) -> String {
    path.file_stem().unwrap_or_default().to_string_lossy().into_owned()
}
