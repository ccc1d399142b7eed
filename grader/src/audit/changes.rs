//! Changes that turn a reference into an entry: pieces of its sources, and what replaces them.
//!
//! A piece is found by its code, wherever it stands. Spaces, line breaks and comments between lines
//! do not matter, so that an entry survives most changes of the reference.

use std::ops::Range;
use std::path::PathBuf;

use anyhow::{Context, Result, anyhow, ensure};
use serde::Deserialize;

use crate::settings::parse;

/// Files below one folder: their paths relative to it, and their texts.
pub(crate) type Files = Vec<(PathBuf, String)>;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Changes {
    /// The lab's variant that is changed, in place of the reference.
    variant: Option<String>,
    change: Vec<Change>,
}

/// The change of one piece.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Change {
    /// The file that it stands in: `src/vote.rs`.
    file: PathBuf,
    /// The piece, which stands there once.
    old: String,
    /// The text that replaces it.
    new: String,
}

/// The variant that the list in `text` changes; none if it changes the reference.
///
/// # Errors
/// As [`make`].
pub(crate) fn variant(text: &str) -> Result<Option<String>> {
    parse(text).map(|changes: Changes| changes.variant)
}

/// Makes the changes that `text` lists in `files`. Each looks for its piece in the file as it was.
///
/// # Errors
/// A message that says what is wrong with the list, or which piece is not found; it goes on after
/// the list's name.
pub(crate) fn make(text: &str, files: &mut Files) -> Result<()> {
    let Changes { change: changes, .. } = parse(text)?;
    let mut found = Vec::new();
    for (at, change) in changes.iter().enumerate() {
        let (number, shown) = (at + 1, change.file.display());
        let file = files.iter().position(|(file, _)| *file == change.file).with_context(|| {
            format!(": change {number} is in {shown}, which the reference does not have")
        })?;
        let place = place(&files[file].1, &change.old)
            .map_err(|why| anyhow!(": change {number} {why:#} in {shown}"))?;
        let place = match change.new.trim() {
            "" => with_comments(&files[file].1, place),
            _ => place,
        };
        found.push((file, place, at));
    }
    // From the end on, so that the other places stay where they are.
    found.sort_by_key(|(file, place, _)| (*file, std::cmp::Reverse(place.start)));
    for pair in found.windows(2) {
        let [(file, later, one), (same, earlier, other)] = pair else { continue };
        let overlap = file == same && earlier.end > later.start;
        ensure!(!overlap, ": changes {} and {} overlap", other + 1, one + 1);
    }
    for (file, place, at) in found {
        files[file].1.replace_range(place, changes[at].new.trim());
    }
    Ok(())
}

/// Where `piece` stands in `text`. An error goes on after the number of the change.
fn place(text: &str, piece: &str) -> Result<Range<usize>> {
    let (code, places) = code(text);
    let (piece, _) = self::code(piece);
    ensure!(!piece.is_empty(), "has no text to look for");
    let mut found = code.match_indices(&piece);
    let (start, _) = found.next().context("no longer finds its text")?;
    ensure!(
        found.next().is_none(),
        "finds its text more than once; add some of the text around it"
    );
    let last = start + piece.len() - 1;
    Ok(places[start]..places[last] + 1)
}

/// `place` and the comments right above it: they say what is in it, and nothing else can have them.
fn with_comments(text: &str, mut place: Range<usize>) -> Range<usize> {
    let above = text[..place.start].rfind('\n').map_or(0, |end| end + 1);
    if !text[above..place.start].trim().is_empty() {
        return place;
    }
    let mut begin = above;
    for line in text[..above].split_inclusive('\n').rev() {
        let line_of_comment = line.trim_start();
        if !line_of_comment.starts_with("//") || line_of_comment.starts_with("//!") {
            break;
        }
        begin -= line.len();
        place.start = begin;
    }
    place
}

/// The code of a source without spaces and without lines that are comments, and where each byte of
/// it stands.
fn code(text: &str) -> (String, Vec<usize>) {
    let (mut code, mut places) = (String::new(), Vec::new());
    let mut begin = 0;
    for line in text.split_inclusive('\n') {
        if !line.trim_start().starts_with("//") {
            for (at, c) in line.char_indices().filter(|(_, c)| !c.is_whitespace()) {
                code.push(c);
                places.extend((0..c.len_utf8()).map(|byte| begin + at + byte));
            }
        }
        begin += line.len();
    }
    (code, places)
}

#[cfg(test)]
mod tests {
    use super::*;

    const OLD: &str = "/// Adds.\nfn add(a: u8, b: u8) -> u8 {\n    // As it was taught.\n    a + \
                       b\n}\nfn same(a: u8) -> u8 { a }\n";

    fn changed(pieces: &[(&str, &str)]) -> Result<String> {
        let change = |(old, new): &(&str, &str)| {
            format!("[[change]]\nfile = 'src/a.rs'\nold = '''{old}'''\nnew = '''{new}'''\n")
        };
        let mut files = vec![("src/a.rs".into(), OLD.into()), ("src/b.rs".into(), "b\n".into())];
        make(&pieces.iter().map(change).collect::<String>(), &mut files)?;
        assert_eq!(files[1].1, "b\n");
        Ok(files.swap_remove(0).1)
    }

    #[test]
    fn a_piece_is_found_however_it_is_set() {
        let expected = OLD.replace("a + b", "a - b");
        for old in ["a + b", "a+b", "a\n    +\n    b"] {
            assert_eq!(changed(&[(old, "a - b")]).expect(old), expected);
        }
        let over_a_comment = changed(&[("-> u8 {\n a + b", "-> u8 { b")]);
        assert_eq!(over_a_comment.expect("found").matches("u8 { b").count(), 1);
    }

    #[test]
    fn the_comment_of_what_goes_goes_too() {
        let left = changed(&[("fn add(a: u8, b: u8) -> u8 { a + b }", "")]).expect("found");
        assert_eq!(left.trim(), "fn same(a: u8) -> u8 { a }");
    }

    #[test]
    fn each_looks_in_the_file_as_it_was() {
        let both = changed(&[("a + b", "fn same"), ("fn same", "fn other")]).expect("found");
        assert!(both.contains("    fn same\n}\nfn other("), "{both}");
    }

    #[test]
    fn what_is_not_found_once_is_named() {
        let wrong = |pieces: &[(&str, &str)]| changed(pieces).expect_err("wrong").to_string();
        assert_eq!(
            wrong(&[("a + b", "b"), ("a * b", "b")]),
            ": change 2 no longer finds its text in src/a.rs"
        );
        assert_eq!(
            wrong(&[("-> u8", "")]),
            ": change 1 finds its text more than once; add some of the text around it in src/a.rs"
        );
        assert_eq!(wrong(&[("// one", "")]), ": change 1 has no text to look for in src/a.rs");
        assert_eq!(wrong(&[("a + b", ""), ("+ b }", "")]), ": changes 1 and 2 overlap");
        let elsewhere = "[[change]]\nfile = 'src/z.rs'\nold = 'a'\nnew = 'b'\n";
        let mut files = vec![("src/a.rs".into(), OLD.into())];
        let mut wrong = |text| make(text, &mut files).expect_err("wrong").to_string();
        assert_eq!(
            wrong(elsewhere),
            ": change 1 is in src/z.rs, which the reference does not have"
        );
        assert_eq!(
            wrong("[[change]]\nfil = 'a'\n"),
            ":2: there is no key `fil` here (did you mean `file`?), in `fil = 'a'`"
        );
    }
}
