//! Finds signs of unfinished work, which are markers such as `TODO` in comments and placeholder
//! macros such as `todo!`.

use ra_ap_rustc_lexer::TokenKind;

use crate::comments::{Comment, LocatedToken, code_tokens};
use crate::{Finding, Rule};

/// The words that mark unfinished work in a comment.
const MARKERS: [&str; 4] = ["TODO", "FIXME", "XXX", "HACK"];

/// The macros that are placeholders for unwritten code, and panic when they are reached.
const PLACEHOLDER_MACROS: [&str; 2] = ["todo", "unimplemented"];

/// Returns a finding for each marker of unfinished work in the comments and the code of `file`.
pub(crate) fn findings(file: &str, text: &str, comments: &[Comment]) -> Vec<Finding> {
    let finding = |line, column, message| Finding {
        rule: Rule::TodoComments,
        file: file.to_owned(),
        line,
        column,
        message,
    };
    let in_comments = comments.iter().flat_map(|comment| {
        let lines = comment.lines.iter().enumerate();
        lines.filter(|(_, text)| has_marker(text)).map(|(index, text)| {
            let column = (index == 0).then_some(comment.column);
            finding(comment.line + index, column, text.trim().to_owned())
        })
    });
    let in_code = placeholder_calls(text).map(|name| {
        let LocatedToken { text, line, column, .. } = name;
        finding(
            line,
            Some(column),
            format!("`{text}!` is a placeholder. Replace it with the missing code"),
        )
    });
    in_comments.chain(in_code).collect()
}

/// Returns the name token of each `todo!` or `unimplemented!` call in `text`.
fn placeholder_calls(text: &str) -> impl Iterator<Item = LocatedToken<'_>> {
    let mut tokens = code_tokens(text).peekable();
    std::iter::from_fn(move || {
        loop {
            let token = tokens.next()?;
            let is_placeholder =
                token.kind == TokenKind::Ident && PLACEHOLDER_MACROS.contains(&token.text);
            if is_placeholder && tokens.peek().is_some_and(|next| next.kind == TokenKind::Bang) {
                return Some(token);
            }
        }
    })
}

/// Returns whether a line of a comment contains a marker of unfinished work.
///
/// A marker in capital letters is recognized as a word anywhere in the line, unless it is in
/// quotation marks or backticks. At the start of the line, a marker in any letter case is
/// recognized if a colon or an opening parenthesis follows it.
fn has_marker(line: &str) -> bool {
    let is_quoted = |offset: usize, end: usize| {
        let before = line[..offset].chars().next_back();
        let after = line[end..].chars().next();
        matches!((before, after), (Some('`'), _) | (_, Some('`')) | (Some('"'), Some('"')))
    };
    if words_with_offsets(line)
        .any(|(offset, word)| MARKERS.contains(&word) && !is_quoted(offset, offset + word.len()))
    {
        return true;
    }
    let start = line.trim_start();
    words_with_offsets(start).next().is_some_and(|(offset, word)| {
        let upper = word.to_ascii_uppercase();
        offset == 0 && MARKERS.contains(&&*upper) && start[word.len()..].starts_with([':', '('])
    })
}

/// Returns the words of `line`, each with its byte offset.
fn words_with_offsets(line: &str) -> impl Iterator<Item = (usize, &str)> {
    let is_separator = |c: char| !(c.is_alphanumeric() || c == '_');
    line.split(is_separator).scan(0, move |next, word| {
        let offset = *next;
        let end = offset + word.len();
        *next = end + line[end..].chars().next().map_or(0, char::len_utf8);
        Some((offset, word))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::comments;

    fn messages(text: &str) -> Vec<String> {
        let findings = findings("a.rs", text, &comments::extract(text)).into_iter();
        findings.map(|finding| finding.to_string()).collect()
    }

    #[test]
    fn todo_markers_are_detected_in_every_kind_of_comment() {
        let text = "\
// TODO: locks
/// Explains. FIXME later
/* a
 * HACK */ fn f() {} // ändern, XXX!
// todo(me): more
// Hack: none
";
        assert_eq!(
            messages(text),
            [
                "a.rs:1: TODO: locks",
                "a.rs:2: Explains. FIXME later",
                "a.rs:4: HACK",
                "a.rs:4: ändern, XXX!",
                "a.rs:5: todo(me): more",
                "a.rs:6: Hack: none",
            ]
        );
    }

    #[test]
    fn text_that_only_resembles_a_todo_marker_is_ignored() {
        let text = "\
// Todo lists are kept elsewhere, and nobody shall hack: it is said why.
// TODOS, XXXX, MY_TODO; what is marked `TODO` is found, and so is \"FIXME\".
fn todo() { let s = \"// TODO\"; r#todo!(); }
";
        assert!(messages(text).is_empty(), "{:?}", messages(text));
    }

    #[test]
    fn todo_and_unimplemented_macro_calls_are_reported() {
        let text = "fn f() {\n    vec![todo!()];\n    std::unimplemented ! {};\n    todo;\n}\n";
        assert_eq!(
            messages(text),
            [
                "a.rs:2: `todo!` is a placeholder. Replace it with the missing code",
                "a.rs:3: `unimplemented!` is a placeholder. Replace it with the missing code",
            ]
        );
    }
}
