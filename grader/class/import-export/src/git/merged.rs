//! Detects branches that were merged without a merge commit, by squashing, rebasing or
//! cherry-picking.

use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Read};

use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::repository::Repository;

/// Maximum number of bytes that are read from the output of one git command. If the merge cannot be
/// confirmed within this limit, the branch is treated as not merged.
const MAX_DIFF_BYTES: u64 = 8 << 20;

/// The git arguments for producing a diff. Markdown and text files are excluded, because notes are
/// not part of a solution.
const DIFF_ARGS: [&str; 6] =
    ["--unified=0", "--no-renames", "--no-color", "--", ":!*.md", ":!*.txt"];

/// The number of occurrences of each changed line in a diff. The key is a hash of the file, the
/// text of the line, and whether the line was added or removed.
type ChangeCounts = BTreeMap<u64, usize>;

/// Finds the commit that merged the branch `tip` into `head`, by comparing the changed lines.
/// Returns the ID of the first commit in the history of `head` that completes the branch's changes.
/// Returns `None` if some of the changes were never applied.
pub(crate) fn find_merging_commit(
    repository: &Repository,
    head: &str,
    tip: &str,
) -> Option<String> {
    let mut missing = ChangeCounts::new();
    let add = |_: &str, change| *missing.entry(change).or_default() += 1;
    let is_complete =
        for_each_change(repository, &["diff", &format!("{head}...{tip}")], add).ok()?;
    if !is_complete || missing.is_empty() {
        return None;
    }
    let (range, mut found) = (format!("{tip}..{head}"), None);
    let on_change = |commit: &str, change| {
        if let Some(count) = missing.get_mut(&change) {
            *count -= 1;
            if *count == 0 && missing.remove(&change).is_some() && missing.is_empty() {
                found = Some(commit.to_owned());
            }
        }
    };
    let args = ["log", "--patch", "--reverse", "--date-order", "--format=%x00%H", &range];
    for_each_change(repository, &args, on_change).ok()?;
    found
}

/// Runs git with `args`, and calls `on_change` with the commit ID and the hash of each changed line
/// in the output. Returns `true` if git succeeded and the whole output was read.
fn for_each_change(
    repository: &Repository,
    args: &[&str],
    mut on_change: impl FnMut(&str, u64),
) -> io::Result<bool> {
    let (is_complete, succeeded) = repository.run_git(&[args, &DIFF_ARGS].concat(), |output| {
        let mut output = BufReader::new(output.take(MAX_DIFF_BYTES));
        let (mut commit, mut file_hash, mut is_in_hunk) = (String::new(), 0, false);
        let mut blob_hash = 0;
        for line in output.by_ref().split(b'\n') {
            match line?.trim_ascii_end() {
                [0, id @ ..] => commit = String::from_utf8_lossy(id).into_owned(),
                header @ [b'd', ..] if header.starts_with(b"diff ") => {
                    (file_hash, is_in_hunk) = (xxh3_64_with_seed(header, 0), false);
                }
                [b'@', ..] => is_in_hunk = true,
                change @ [b'+' | b'-', _, ..] if is_in_hunk => {
                    on_change(&commit, xxh3_64_with_seed(change, file_hash));
                }
                // For a binary file, git prints only the old and new blob hashes, so use that line
                // as the change.
                hashes @ [b'i', ..] => blob_hash = xxh3_64_with_seed(hashes, file_hash),
                [b'B', ..] => on_change(&commit, blob_hash),
                _ => {}
            }
        }
        io::Result::Ok(output.into_inner().limit() > 0)
    })?;
    Ok(is_complete? && succeeded)
}
