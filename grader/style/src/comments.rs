//! Extracts the comments of a file. The module uses the compiler's lexer, so that `//` inside a
//! string is not mistaken for a comment.

use ra_ap_rustc_lexer::{DocStyle, FrontmatterAllowed, Token, TokenKind, tokenize};

/// A comment in a source file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Comment {
    /// The line on which the comment starts, counted from 1.
    pub(crate) line: usize,
    /// The column at which the comment starts, counted from 1.
    pub(crate) column: usize,
    pub(crate) kind: CommentKind,
    /// Whether this is a doc comment.
    pub(crate) is_doc: bool,
    /// Whether only whitespace precedes the comment on its line.
    pub(crate) is_first_on_line: bool,
    /// The lines of the comment, without comment markers such as `//`.
    pub(crate) lines: Vec<String>,
}

/// Distinguishes line comments from block comments.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CommentKind {
    /// A line comment, which starts with `//`.
    Line,
    /// A block comment, which is enclosed in `/*` and `*/`.
    Block,
}

/// A token with its position in the source file.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LocatedToken<'a> {
    pub(crate) kind: TokenKind,
    pub(crate) text: &'a str,
    /// The byte offset at which the token starts.
    pub(crate) offset: usize,
    /// The line on which the token starts, counted from 1.
    pub(crate) line: usize,
    /// The column at which the token starts, in characters and counted from 1.
    pub(crate) column: usize,
    /// Whether only whitespace precedes the token on its line.
    pub(crate) is_first_on_line: bool,
}

/// Returns the tokens of `text`, including comments and whitespace.
pub(crate) fn tokens(text: &str) -> impl Iterator<Item = LocatedToken<'_>> {
    // Skip a shebang line (`#!/…`), because the lexer does not recognize it.
    let start = if text.starts_with("#!/") { text.find('\n').unwrap_or(text.len()) } else { 0 };
    let (mut offset, mut line, mut column, mut is_first_on_line) = (start, 1, 1, start == 0);
    tokenize(&text[start..], FrontmatterAllowed::No).map(move |Token { kind, len }| {
        let token = &text[offset..offset + len as usize];
        let located = LocatedToken { kind, text: token, offset, line, column, is_first_on_line };
        offset += token.len();
        let last_line = token.rsplit('\n').next().unwrap_or_default();
        if last_line.len() == token.len() {
            column += token.chars().count();
            is_first_on_line &= kind == TokenKind::Whitespace;
        } else {
            line += token.matches('\n').count();
            column = last_line.chars().count() + 1;
            is_first_on_line = kind == TokenKind::Whitespace;
        }
        located
    })
}

/// Returns the tokens of `text`, without comments and whitespace.
pub(crate) fn code_tokens(text: &str) -> impl Iterator<Item = LocatedToken<'_>> {
    use TokenKind::{BlockComment, LineComment, Whitespace};
    tokens(text).filter(|token| {
        !matches!(token.kind, Whitespace | LineComment { .. } | BlockComment { .. })
    })
}

/// Returns the comments in `text`, in source order.
pub(crate) fn extract(text: &str) -> Vec<Comment> {
    tokens(text).filter_map(comment_from_token).collect()
}

fn comment_from_token(
    LocatedToken { kind, text, line, column, is_first_on_line, .. }: LocatedToken<'_>,
) -> Option<Comment> {
    let (kind, doc_style, lines) = match kind {
        TokenKind::LineComment { doc_style } => {
            let text = text.trim_start_matches('/');
            let text = if doc_style == Some(DocStyle::Inner) { &text[1..] } else { text };
            (CommentKind::Line, doc_style, vec![text.trim_end().to_owned()])
        }
        TokenKind::BlockComment { doc_style, .. } => {
            (CommentKind::Block, doc_style, block_comment_lines(text))
        }
        _ => return None,
    };
    Some(Comment { line, column, kind, is_doc: doc_style.is_some(), is_first_on_line, lines })
}

/// Returns the lines of a block comment, without the delimiters and without a decorative `*` at the
/// start of each line.
fn block_comment_lines(text: &str) -> Vec<String> {
    let text = text.trim_prefix("/*");
    let text = text.trim_suffix("*/");
    let mut lines: Vec<String> = text.lines().map(|line| line.trim_end().to_owned()).collect();
    let mut later_lines = lines.iter().skip(1).filter(|line| !line.trim().is_empty()).peekable();
    let has_star_column =
        later_lines.peek().is_some() && later_lines.all(|line| line.trim_start().starts_with('*'));
    for (index, line) in lines.iter_mut().enumerate() {
        let trimmed = line.trim_start();
        if (index == 0 && trimmed.starts_with(['*', '!'])) || (index > 0 && has_star_column) {
            *line = trimmed.chars().skip(1).collect();
        }
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(text: &str) -> Vec<(usize, usize, bool, Vec<String>)> {
        let comments = extract(text).into_iter();
        comments
            .map(|comment| (comment.line, comment.column, comment.is_doc, comment.lines))
            .collect()
    }

    #[test]
    fn comment_markers_inside_string_literals_are_ignored() {
        let text = "let a = \"// no\"; // yes\nlet b = r#\"/* no \"// no\" */\"#; let c = '/';\n";
        assert_eq!(lines(text), [(1, 18, false, vec![" yes".to_owned()])]);
    }

    #[test]
    fn doc_comments_are_distinguished_from_plain_comments() {
        let text = "//! in\n/// out\n//// neither\n/** out */ /*! in */ /*** neither */\n";
        let docs: Vec<bool> = extract(text).iter().map(|comment| comment.is_doc).collect();
        assert_eq!(docs, [true, true, false, true, true, false]);
        let first: Vec<bool> =
            extract(text).iter().map(|comment| comment.is_first_on_line).collect();
        assert_eq!(first, [true, true, true, true, false, false]);
    }

    #[test]
    fn comment_markers_are_stripped_from_extracted_lines() {
        let text = "#!/usr/bin/env run\n  /* a\n   * b\n   *\n   * c */\n/* d\n   e */ x // f\n";
        let text_of =
            |lines: &[&str]| lines.iter().map(|&line| line.to_owned()).collect::<Vec<_>>();
        assert_eq!(
            lines(text),
            [
                (2, 3, false, text_of(&[" a", " b", "", " c"])),
                (6, 1, false, text_of(&[" d", "   e"])),
                (7, 11, false, text_of(&[" f"])),
            ]
        );
    }

    #[test]
    fn nested_or_unclosed_block_comment_is_parsed_as_one_comment() {
        assert_eq!(lines("/* a /* b */ c */"), [(1, 1, false, vec![" a /* b */ c".to_owned()])]);
        assert_eq!(lines("/* a"), [(1, 1, false, vec![" a".to_owned()])]);
    }
}
