//! The column of comments in a platform's list.
//!
//! An import replaces the comment in each line, also with an empty cell, and a list does not keep
//! a comment to the letter. So a worksheet with the column has no line for a student whom somebody
//! else has written to. Our comments end in a hash of their text, by which any later call knows
//! them, in whatever folder; one that a person has edited is that person's.

use std::path::Path;

use reports::class::{Class, Row};
use xxhash_rust::xxh3::xxh3_64;

use super::feedback::{Lines, OWN_PAGE, Reader, page};
use crate::sheet::{number, place, text};

/// The text before the hash of a comment.
const SIGNATURE: &str = "[grader";

/// Characters that a comment quotes of a page.
const MAX_CHARS: usize = 1_000;

/// Markup that the platform's editor adds to a comment that is only opened and saved.
const EMPTY_MARKUP: [&str; 6] =
    ["<p>", "<p dir=\"ltr\" style=\"text-align: left;\">", "</p>", "<br>", "<br />", "&nbsp;"];

pub(crate) struct Comments {
    /// The lines of the export that get a comment, with it.
    pub(crate) worksheet: String,
    /// The other students in the export.
    pub(crate) kept: Vec<String>,
}

/// The comments for the `readers` of `export`; none if the assignment takes no comments.
pub(crate) fn of(
    export: &Lines<'_>,
    class: &Class,
    readers: &[Reader<'_>],
    out: &Path,
) -> Option<Comments> {
    let title = export.importer.comment_column?;
    let column = place(class.list.as_ref()?, title)?;
    let (mut lines, mut kept) = (Vec::new(), Vec::new());
    for Reader { listed, cells, row, .. } in readers {
        let (grade, maximum) = (&cells[export.sheet.grades], number(export.sheet.maximum));
        let why = heading(row, out).map(|heading| format!(" Report: {heading}."));
        let comment = signed(&format!("Grade: {grade} of {maximum}.{}", why.unwrap_or_default()));
        let there = bare(listed.cells.get(column).map_or("", String::as_str));
        if may_replace(&there) {
            lines.push([*cells, &[comment]].concat());
        } else if there.contains(SIGNATURE) && !there.contains(&bare(&comment)) {
            kept.push(format!("{} (edited by hand, and out of date)", listed.id));
        } else {
            kept.push(listed.id.clone());
        }
    }
    let headings = [&export.sheet.list.headings[..], &[title.to_owned()]].concat();
    Some(Comments { worksheet: text(&headings, &lines), kept })
}

/// The first paragraph of the student's own page. Unlike `row`, it tells of no hidden test.
fn heading(row: &Row, out: &Path) -> Option<String> {
    let page = String::from_utf8(page(out, row, &format!("{OWN_PAGE}.txt"))?).ok()?;
    let name = row.name.as_ref().map(|name| format!(" ({name})")).unwrap_or_default();
    let page = page.strip_prefix(&format!("{}{name}: ", row.id)).unwrap_or(&page);
    let lines: Vec<&str> = page.lines().take_while(|line| !line.is_empty()).collect();
    // The platform shows a comment as HTML, and students choose some of these words.
    let plain = |letter| match letter {
        '<' => '‹',
        '>' => '›',
        '&' => '＆',
        other => other,
    };
    let whole = lines.join("; ");
    let mut letters = whole.chars().map(plain);
    let kept: String = letters.by_ref().take(MAX_CHARS).collect();
    Some(kept + letters.next().map_or("", |_| "…"))
}

fn signed(comment: &str) -> String {
    format!("{comment} {SIGNATURE} {:06x}]", xxh3_64(bare(comment).as_bytes()) >> 40)
}

/// Whether the [`bare`] comment that is `there` is empty or ours.
fn may_replace(there: &str) -> bool {
    let is_ours = |(comment, _)| bare(&signed(comment)) == there;
    there.is_empty() || there.rsplit_once(SIGNATURE).is_some_and(is_ours)
}

/// `comment` without the spaces and the markup that may change on the way.
fn bare(comment: &str) -> String {
    let comment = EMPTY_MARKUP.iter().fold(comment.to_owned(), |text, tag| text.replace(tag, ""));
    comment.split_whitespace().collect()
}
