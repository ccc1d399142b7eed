//! Edits source code by text, for example to plant a bug in a correct solution.
//!
//! Each function panics if the text to replace is missing or ambiguous. A test therefore cannot
//! keep passing with a different bug, or with no bug, after the solution has changed.
//!
//! `grader audit` applies `changes.toml` with its own code. That code ignores whitespace and
//! comments, so it is not suitable for Python or for tests that expect exact line numbers.

use std::fs;
use std::path::Path;

use crate::read;

/// Returns the byte offset of `snippet` in `text`. Panics unless `snippet` occurs exactly once.
#[track_caller]
pub fn find_once(text: &str, snippet: &str) -> usize {
    let offsets: Vec<usize> = text.match_indices(snippet).map(|(offset, _)| offset).collect();
    match offsets[..] {
        [offset] => offset,
        [] => panic!("the source does not contain {snippet:?}. Update the test's snippet"),
        _ => panic!(
            "the source contains {snippet:?} {} times. Add surrounding code to the test's snippet",
            offsets.len()
        ),
    }
}

/// Returns `text` with `old` replaced by `new`. Panics unless `old` occurs exactly once.
#[track_caller]
pub fn replace_once(text: &str, old: &str, new: &str) -> String {
    let start = find_once(text, old);
    [&text[..start], new, &text[start + old.len()..]].concat()
}

/// Replaces `old` with `new` in `file`, and returns the number of the line in which `old` began,
/// starting at 1. Panics unless `old` occurs exactly once.
#[track_caller]
pub fn replace_in_file(file: &Path, old: &str, new: &str) -> usize {
    let text = read(file);
    fs::write(file, replace_once(&text, old, new)).expect("written");
    text[..find_once(&text, old)].matches('\n').count() + 1
}

/// Replaces every occurrence of `old` with `new` in `file`, for example to rename a field. Panics
/// if `old` does not occur.
#[track_caller]
pub fn replace_all_in_file(file: &Path, old: &str, new: &str) {
    let text = read(file);
    assert!(text.contains(old), "{} does not contain {old:?}", file.display());
    fs::write(file, text.replace(old, new)).expect("written");
}
