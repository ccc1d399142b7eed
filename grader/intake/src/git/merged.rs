//! Finds branches that were merged without a merge commit: squashed, rebased or picked.

use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Read};

use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::repository::Repository;

/// Bytes of differences that are read. A branch that needs more is taken for not merged.
const MAX_BYTES: u64 = 8 << 20;

/// The options of a difference, and its files: notes are no work.
const PATCH: [&str; 6] = ["--unified=0", "--no-renames", "--no-color", "--", ":!*.md", ":!*.txt"];

/// How often each line was added to or removed from each file, by a hash of all three.
type Changes = BTreeMap<u64, usize>;

/// The id of the first commit up to `head` by which all changes of the branch at `tip` were made
/// there, too.
pub fn by(repository: &Repository, head: &str, tip: &str) -> Option<String> {
    let mut missing = Changes::new();
    let add = |_: &str, change| *missing.entry(change).or_default() += 1;
    let is_whole = each_change(repository, &["diff", &format!("{head}...{tip}")], add).ok()?;
    if !is_whole || missing.is_empty() {
        return None;
    }
    let (log, mut found) = (format!("{tip}..{head}"), None);
    let take = |commit: &str, change| {
        if let Some(count) = missing.get_mut(&change) {
            *count -= 1;
            if *count == 0 && missing.remove(&change).is_some() && missing.is_empty() {
                found = Some(commit.to_owned());
            }
        }
    };
    let words = ["log", "--patch", "--reverse", "--date-order", "--format=%x00%H", &log];
    each_change(repository, &words, take).ok()?;
    found
}

/// Calls `see` with the commit and the hash of each changed line in the output of `git WORDS`.
/// Returns whether that was all.
fn each_change(
    repository: &Repository,
    words: &[&str],
    mut see: impl FnMut(&str, u64),
) -> io::Result<bool> {
    let (read, is_whole) = repository.git(&[words, &PATCH].concat(), |output| {
        let mut output = BufReader::new(output.take(MAX_BYTES));
        let (mut commit, mut file, mut is_in_hunk) = (String::new(), 0, false);
        let mut contents = 0;
        for line in output.by_ref().split(b'\n') {
            match line?.trim_ascii_end() {
                [0, id @ ..] => commit = String::from_utf8_lossy(id).into_owned(),
                head @ [b'd', ..] if head.starts_with(b"diff ") => {
                    (file, is_in_hunk) = (xxh3_64_with_seed(head, 0), false);
                }
                [b'@', ..] => is_in_hunk = true,
                change @ [b'+' | b'-', _, ..] if is_in_hunk => {
                    see(&commit, xxh3_64_with_seed(change, file));
                }
                // Of a file that is no text, git shows only the hashes before and after.
                hashes @ [b'i', ..] => contents = xxh3_64_with_seed(hashes, file),
                [b'B', ..] => see(&commit, contents),
                _ => {}
            }
        }
        io::Result::Ok(output.into_inner().limit() > 0)
    })?;
    Ok(read? && is_whole)
}
