//! Finds code that was commented out.
//!
//! The comment markers are stripped from each block comment and each group of adjacent line
//! comments. Ranges of the remaining lines are then parsed as Rust. A range is reported if it is
//! valid Rust and is unlikely to be prose. Text that could be either, such as a single word or a
//! path, is treated as prose.
//!
//! | module | purpose |
//! | --- | --- |
//! | `groups` | groups adjacent comments |
//! | `extent` | finds the lines at which a code fragment may end |
//! | `fragments` | parses text as statements, match arms, fields and other fragments |
//! | `evidence` | decides whether a parsed fragment is code or could be prose |

mod evidence;
mod extent;
mod fragments;
mod groups;

use crate::comments::Comment;
use crate::{Finding, Rule};

use groups::{CommentLine, group_comments};

/// Returns a finding for each block of commented-out code in the `comments` of `file`.
pub(crate) fn findings(file: &str, comments: &[Comment]) -> Vec<Finding> {
    let mut findings = Vec::new();
    for group in group_comments(comments) {
        findings.extend(code_blocks(&group).into_iter().map(|block| Finding {
            rule: Rule::CommentedOutCode,
            file: file.to_owned(),
            line: group[block.start].number,
            column: None,
            message: format_message(&group[block]),
        }));
        // Free the source text that `proc_macro2` retains for everything that it has parsed.
        proc_macro2::extra::invalidate_current_thread_spans();
    }
    findings
}

/// Maximum number of lines in one code fragment. Longer code is detected as several fragments.
const MAX_FRAGMENT_LINES: usize = 500;

/// A range of line indices within a group of adjacent comments.
type LineRange = std::ops::Range<usize>;

/// Returns the ranges of lines in a comment group that contain code.
fn code_blocks(group: &[CommentLine]) -> Vec<LineRange> {
    let text: String = group.iter().flat_map(|line| [line.text.as_str(), "\n"]).collect();
    let mut starts: Vec<usize> = text.match_indices('\n').map(|(offset, _)| offset + 1).collect();
    starts.insert(0, 0);
    let mut blocks: Vec<LineRange> = Vec::new();
    let mut start = 0;
    while start < group.len() {
        let last = (start + MAX_FRAGMENT_LINES).min(group.len());
        let Some(lines) = fragment_line_count(&text[starts[start]..starts[last]]) else {
            start += 1;
            continue;
        };
        let end = start + lines;
        match blocks.last_mut() {
            Some(last) if group[last.end..start].iter().all(CommentLine::is_filler) => {
                last.end = end;
            }
            _ => blocks.push(start..end),
        }
        start = end;
    }
    blocks
}

/// Returns the number of lines in the longest code fragment at the start of `text`, or `None` if
/// `text` does not start with code.
fn fragment_line_count(text: &str) -> Option<usize> {
    let extent = extent::find_ends(text);
    let whole = extent.ends.iter().rev().find(|end| fragments::is_code(&text[..end.bytes]));
    if let Some(end) = whole {
        return Some(end.lines);
    }
    // The first line may open a block whose body is not in the comment, as `for peer in peers {`
    // does. Close the open brackets and try that line alone.
    let (line, _) = text.split_once('\n')?;
    let head = format!("{line}{}", extent.closers?);
    (fragments::is_code(&head) || fragments::is_code(&format!("{head};"))).then_some(1)
}

/// Maximum number of characters of a line that a message quotes.
const MAX_QUOTED_CHARS: usize = 60;

/// Formats the message for a block of commented-out code. The message quotes the first line, and
/// gives the number of lines if there are several.
fn format_message(block: &[CommentLine]) -> String {
    let first: String = block[0].text.trim().chars().take(MAX_QUOTED_CHARS).collect();
    match block.len() {
        1 => format!("commented-out code: `{first}`"),
        lines => format!("commented-out code: `{first}` … ({lines} lines)"),
    }
}

#[cfg(test)]
mod tests;
