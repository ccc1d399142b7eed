//! Applies the text replacements in a `changes.toml` file, which turn a reference solution into an
//! audit entry.
//!
//! Each replaced snippet is located by its code, not by its position. Whitespace and comment lines
//! are ignored, so that an entry still applies after most edits of the reference.

use std::ops::Range;
use std::path::PathBuf;

use anyhow::{Context, Result, anyhow, ensure};
use serde::Deserialize;

use crate::settings::parse;

/// The files in one folder, as pairs of a relative path and the file's text.
pub(crate) type SourceFiles = Vec<(PathBuf, String)>;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ChangesFile {
    /// The name of the lab's variant that the changes apply to. If it is `None`, they apply to the
    /// reference solution.
    variant: Option<String>,
    change: Vec<Change>,
}

/// The replacement of one code snippet in one file.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Change {
    /// Path of the file that contains the snippet, such as `src/vote.rs`.
    file: PathBuf,
    /// The snippet to replace, which must occur exactly once in the file.
    old: String,
    /// The text that replaces the snippet.
    new: String,
}

/// Returns the name of the variant that the changes file `text` applies to, or `None` if it applies
/// to the reference solution.
///
/// # Errors
/// Returns an error if `text` is invalid. The message has the same format as in [`apply`].
pub(crate) fn base_variant(text: &str) -> Result<Option<String>> {
    parse(text).map(|changes: ChangesFile| changes.variant)
}

/// Applies the changes that `text` lists to `files`. All snippets are located in the original
/// files, before any replacement is made.
///
/// # Errors
/// Returns an error if `text` is invalid, a snippet cannot be located, or two changes overlap. The
/// caller prepends the name of the changes file to the message.
pub(crate) fn apply(text: &str, files: &mut SourceFiles) -> Result<()> {
    let ChangesFile { change: changes, .. } = parse(text)?;
    let mut edits = Vec::new();
    for (index, change) in changes.iter().enumerate() {
        let (number, display_path) = (index + 1, change.file.display());
        let file = files.iter().position(|(file, _)| *file == change.file).with_context(|| {
            format!(
                ": change {number} edits `{display_path}`, but the reference solution has no such \
                 file. Correct the `file` key of this change"
            )
        })?;
        let range = find_snippet(&files[file].1, &change.old).map_err(|error| {
            anyhow!(": cannot apply change {number} to `{display_path}`: {error:#}")
        })?;
        let range = match change.new.trim() {
            "" => extend_over_comments(&files[file].1, range),
            _ => range,
        };
        edits.push((file, range, index));
    }
    // Apply the replacements from the end of each file, so that the offsets of the remaining
    // snippets stay valid.
    edits.sort_by_key(|(file, range, _)| (*file, std::cmp::Reverse(range.start)));
    for pair in edits.windows(2) {
        let [(file, later, later_index), (other_file, earlier, earlier_index)] = pair else {
            continue;
        };
        let overlap = file == other_file && earlier.end > later.start;
        ensure!(
            !overlap,
            ": changes {} and {} replace overlapping code. Combine them into one change",
            earlier_index + 1,
            later_index + 1
        );
    }
    for (file, range, index) in edits {
        files[file].1.replace_range(range, changes[index].new.trim());
    }
    Ok(())
}

/// Returns the byte range of `snippet` in `text`. The caller prepends the number of the change to
/// an error message.
fn find_snippet(text: &str, snippet: &str) -> Result<Range<usize>> {
    let (code, offsets) = strip_to_code(text);
    let (snippet, _) = strip_to_code(snippet);
    ensure!(
        !snippet.is_empty(),
        "`old` is empty or contains only comments. Set `old` to the code that the change should \
         replace"
    );
    let mut matches = code.match_indices(&snippet);
    let (start, _) = matches.next().context(
        "the file does not contain the text in `old`. Update `old` to match the current code",
    )?;
    ensure!(
        matches.next().is_none(),
        "the text in `old` occurs more than once in the file. Add some of the surrounding code to \
         `old` and `new`"
    );
    let last = start + snippet.len() - 1;
    Ok(offsets[start]..offsets[last] + 1)
}

/// Extends `range` to include the comment lines directly above it. These comments describe the
/// deleted code, so they must be deleted with it.
fn extend_over_comments(text: &str, mut range: Range<usize>) -> Range<usize> {
    let line_start = text[..range.start].rfind('\n').map_or(0, |end| end + 1);
    if !text[line_start..range.start].trim().is_empty() {
        return range;
    }
    let mut begin = line_start;
    for line in text[..line_start].split_inclusive('\n').rev() {
        let trimmed = line.trim_start();
        if !trimmed.starts_with("//") || trimmed.starts_with("//!") {
            break;
        }
        begin -= line.len();
        range.start = begin;
    }
    range
}

/// Returns `text` without whitespace and comment lines, together with the offset in `text` of each
/// remaining byte.
fn strip_to_code(text: &str) -> (String, Vec<usize>) {
    let (mut code, mut offsets) = (String::new(), Vec::new());
    let mut line_start = 0;
    for line in text.split_inclusive('\n') {
        if !line.trim_start().starts_with("//") {
            for (column, c) in line.char_indices().filter(|(_, c)| !c.is_whitespace()) {
                code.push(c);
                offsets.extend((0..c.len_utf8()).map(|byte| line_start + column + byte));
            }
        }
        line_start += line.len();
    }
    (code, offsets)
}

#[cfg(test)]
mod tests {
    use super::*;

    const ORIGINAL_SOURCE: &str = "/// Adds.\nfn add(a: u8, b: u8) -> u8 {\n    // As it was \
                       taught.\n    a + b\n}\nfn same(a: u8) -> u8 { a }\n";

    fn apply_to_original(replacements: &[(&str, &str)]) -> Result<String> {
        let change = |(old, new): &(&str, &str)| {
            format!("[[change]]\nfile = 'src/a.rs'\nold = '''{old}'''\nnew = '''{new}'''\n")
        };
        let mut files =
            vec![("src/a.rs".into(), ORIGINAL_SOURCE.into()), ("src/b.rs".into(), "b\n".into())];
        apply(&replacements.iter().map(change).collect::<String>(), &mut files)?;
        assert_eq!(files[1].1, "b\n");
        Ok(files.swap_remove(0).1)
    }

    #[test]
    fn patch_ignores_whitespace_and_comments_when_matching_code() {
        let expected = ORIGINAL_SOURCE.replace("a + b", "a - b");
        for old in ["a + b", "a+b", "a\n    +\n    b"] {
            assert_eq!(apply_to_original(&[(old, "a - b")]).expect(old), expected);
        }
        let over_a_comment = apply_to_original(&[("-> u8 {\n a + b", "-> u8 { b")]);
        assert_eq!(over_a_comment.expect("found").matches("u8 { b").count(), 1);
    }

    #[test]
    fn patch_that_deletes_a_function_also_deletes_the_comment() {
        let left =
            apply_to_original(&[("fn add(a: u8, b: u8) -> u8 { a + b }", "")]).expect("found");
        assert_eq!(left.trim(), "fn same(a: u8) -> u8 { a }");
    }

    #[test]
    fn all_replacements_are_matched_against_the_original_file() {
        let both =
            apply_to_original(&[("a + b", "fn same"), ("fn same", "fn other")]).expect("found");
        assert!(both.contains("    fn same\n}\nfn other("), "{both}");
    }

    #[test]
    fn invalid_patch_gives_an_error_that_explains_the_problem() {
        let error_for = |replacements: &[(&str, &str)]| {
            apply_to_original(replacements).expect_err("wrong").to_string()
        };
        assert_eq!(
            error_for(&[("a + b", "b"), ("a * b", "b")]),
            ": cannot apply change 2 to `src/a.rs`: the file does not contain the text in `old`. \
             Update `old` to match the current code"
        );
        assert_eq!(
            error_for(&[("-> u8", "")]),
            ": cannot apply change 1 to `src/a.rs`: the text in `old` occurs more than once in the \
             file. Add some of the surrounding code to `old` and `new`"
        );
        assert_eq!(
            error_for(&[("// one", "")]),
            ": cannot apply change 1 to `src/a.rs`: `old` is empty or contains only comments. Set \
             `old` to the code that the change should replace"
        );
        assert_eq!(
            error_for(&[("a + b", ""), ("+ b }", "")]),
            ": changes 1 and 2 replace overlapping code. Combine them into one change"
        );
        let elsewhere = "[[change]]\nfile = 'src/z.rs'\nold = 'a'\nnew = 'b'\n";
        let mut files = vec![("src/a.rs".into(), ORIGINAL_SOURCE.into())];
        let mut error_for = |text| apply(text, &mut files).expect_err("wrong").to_string();
        assert_eq!(
            error_for(elsewhere),
            ": change 1 edits `src/z.rs`, but the reference solution has no such file. Correct the \
             `file` key of this change"
        );
        assert_eq!(
            error_for("[[change]]\nfil = 'a'\n"),
            ":2: unknown key `fil` (did you mean `file`?). The line is `fil = 'a'`"
        );
    }
}
