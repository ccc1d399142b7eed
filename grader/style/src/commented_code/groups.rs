//! Groups adjacent comments, so that they can be parsed together.

use crate::comments::{Comment, CommentKind};

/// One line of text in a group of adjacent comments.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct CommentLine {
    /// The line number in the file, starting at 1.
    pub(super) number: usize,
    /// The text of the line, without comment markers.
    pub(super) text: String,
}

impl CommentLine {
    /// Returns whether the line contains only whitespace, brackets, commas and semicolons. Such a
    /// line may appear between two code fragments.
    pub(super) fn is_filler(&self) -> bool {
        self.text.chars().all(|c| c.is_whitespace() || "()[]{},;".contains(c))
    }
}

/// Groups the comments that are not doc comments.
///
/// Each block comment is a separate group. Line comments on adjacent lines form one group. A
/// comment that follows code is grouped with the next comment only if both start in the same
/// column.
pub(super) fn group_comments(comments: &[Comment]) -> Vec<Vec<CommentLine>> {
    let mut groups: Vec<Vec<CommentLine>> = Vec::new();
    let mut last: Option<&Comment> = None;
    for comment in comments.iter().filter(|comment| !comment.is_doc) {
        let lines = comment.lines.iter().enumerate();
        let lines = lines
            .map(|(index, text)| CommentLine { number: comment.line + index, text: text.clone() });
        match groups.last_mut() {
            Some(group) if last.is_some_and(|last| continues_group(last, comment)) => {
                group.extend(lines);
            }
            _ => groups.push(lines.collect()),
        }
        last = Some(comment);
    }
    groups
}

/// Returns whether the comment `next` continues the group that ends with the comment `last`.
fn continues_group(last: &Comment, next: &Comment) -> bool {
    let both_lines = last.kind == CommentKind::Line && next.kind == CommentKind::Line;
    let adjacent = next.is_first_on_line && next.line == last.line + 1;
    both_lines && adjacent && (last.is_first_on_line || last.column == next.column)
}
