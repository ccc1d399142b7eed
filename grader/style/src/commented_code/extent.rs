//! Finds the positions at which a fragment of commented-out code may end.
//!
//! A fragment can end after any line at which all of its brackets are closed. The search stops at
//! text that cannot be tokenized, and at text that is too long, too deeply nested or too unusual to
//! be worth parsing.

use ra_ap_rustc_lexer::{LiteralKind, TokenKind};

use crate::comments::tokens;

/// Maximum number of end positions that are tried for one fragment. Several are needed, because
/// code such as a chain of method calls can span lines without an open bracket. The limit is needed
/// because prose has a possible end on every line.
const MAX_ENDS: usize = 12;

/// Maximum number of tokens in one code fragment. Longer code is detected as several fragments.
const MAX_TOKENS: usize = 4096;

/// Maximum number of brackets that may be open at the same time.
const MAX_NESTING_DEPTH: usize = 48;

/// Maximum number of consecutive punctuation tokens in code. A separator line of dashes has more.
const MAX_CONSECUTIVE_PUNCTUATION: usize = 12;

/// A position at which a code fragment may end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct FragmentEnd {
    /// The length of the fragment in bytes.
    pub(super) bytes: usize,
    /// The number of lines in the fragment.
    pub(super) lines: usize,
}

/// The positions at which a code fragment may end.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Extent {
    /// The possible ends of the fragment, from the shortest fragment to the longest.
    pub(super) ends: Vec<FragmentEnd>,
    /// The closing brackets for the brackets that the first line leaves open. `None` unless that
    /// line ends with an opening brace.
    pub(super) closers: Option<String>,
}

/// Finds the possible ends of the code fragment at the start of `text`. Each line of `text` must
/// end with a newline. The result is empty if the first line is empty.
pub(super) fn find_ends(text: &str) -> Extent {
    let mut extent = Extent::default();
    let mut closers = Vec::new();
    let (mut bytes, mut lines, mut token_count, mut punctuation_count) = (0, 0, 0, 0);
    let mut last = None;
    for token in tokens(text) {
        let begin = bytes;
        bytes += token.text.len();
        if is_space(token.kind) {
            let newline = token.text.find('\n').filter(|_| token.kind == TokenKind::Whitespace);
            if let Some(newline) = newline {
                if token_count == 0 || extent.ends.len() == MAX_ENDS {
                    break;
                }
                if lines == 0 && last == Some(TokenKind::OpenBrace) {
                    extent.closers = Some(closers.iter().rev().collect());
                }
                if closers.is_empty() {
                    extent.ends.push(FragmentEnd { bytes: begin + newline + 1, lines: lines + 1 });
                }
            }
        } else {
            token_count += 1;
            punctuation_count = if is_punctuation(token.kind) { punctuation_count + 1 } else { 0 };
            let is_within_limits =
                token_count <= MAX_TOKENS && punctuation_count <= MAX_CONSECUTIVE_PUNCTUATION;
            if !is_within_limits
                || !is_valid_token(token.kind)
                || !track_brackets(&mut closers, token.kind)
            {
                break;
            }
            last = Some(token.kind);
        }
        lines += token.text.matches('\n').count();
    }
    extent
}

/// Updates the stack of expected closing brackets for one token. Returns `false` if a closing
/// bracket does not match or the nesting is too deep.
fn track_brackets(closers: &mut Vec<char>, kind: TokenKind) -> bool {
    use TokenKind::{CloseBrace, CloseBracket, CloseParen, OpenBrace, OpenBracket, OpenParen};
    match kind {
        OpenParen => closers.push(')'),
        OpenBracket => closers.push(']'),
        OpenBrace => closers.push('}'),
        CloseParen => return closers.pop() == Some(')'),
        CloseBracket => return closers.pop() == Some(']'),
        CloseBrace => return closers.pop() == Some('}'),
        _ => {}
    }
    closers.len() <= MAX_NESTING_DEPTH
}

fn is_space(kind: TokenKind) -> bool {
    use TokenKind::{BlockComment, LineComment, Whitespace};
    matches!(
        kind,
        Whitespace | LineComment { doc_style: None } | BlockComment { doc_style: None, .. }
    )
}

/// Returns whether a token is punctuation. Brackets are excluded, because they have a separate
/// limit.
fn is_punctuation(kind: TokenKind) -> bool {
    use TokenKind::{
        And, At, Bang, Caret, Colon, Comma, Dollar, Dot, Eq, Gt, Lt, Minus, Or, Percent, Plus,
        Pound, Question, Semi, Slash, Star, Tilde,
    };
    matches!(
        kind,
        And | At
            | Bang
            | Caret
            | Colon
            | Comma
            | Dollar
            | Dot
            | Eq
            | Gt
            | Lt
            | Minus
            | Or
            | Percent
            | Plus
            | Pound
            | Question
            | Semi
            | Slash
            | Star
            | Tilde
    )
}

/// Returns whether a token can occur in valid Rust code.
fn is_valid_token(kind: TokenKind) -> bool {
    use LiteralKind::{Byte, ByteStr, CStr, Char, RawByteStr, RawCStr, RawStr, Str};
    use TokenKind::{
        Frontmatter, GuardedStrPrefix, InvalidIdent, Literal, Tilde, Unknown, UnknownPrefix,
        UnknownPrefixLifetime,
    };
    match kind {
        Literal { kind, .. } => match kind {
            Char { terminated }
            | Byte { terminated }
            | Str { terminated }
            | ByteStr { terminated }
            | CStr { terminated } => terminated,
            RawStr { n_hashes } | RawByteStr { n_hashes } | RawCStr { n_hashes } => {
                n_hashes.is_some()
            }
            _ => true,
        },
        Unknown
        | UnknownPrefix
        | UnknownPrefixLifetime
        | InvalidIdent
        | Frontmatter { .. }
        | GuardedStrPrefix
        | Tilde => false,
        _ => true,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the line counts at which a code fragment in `text` may end.
    fn end_lines(text: &str) -> Vec<usize> {
        find_ends(text).ends.iter().map(|end| end.lines).collect()
    }

    #[test]
    fn code_fragment_ends_when_all_brackets_are_closed() {
        assert_eq!(end_lines("f(\n  a,\n);\n\ng();\n"), [3, 5]);
        assert_eq!(end_lines("let s = \"a {\n\" + '{';\nlet x;\n"), [2, 3]);
        let text = "a // (\nb\n";
        let extent = find_ends(text);
        assert_eq!(
            extent.ends,
            [FragmentEnd { bytes: 7, lines: 1 }, FragmentEnd { bytes: 9, lines: 2 }]
        );
    }

    #[test]
    fn code_fragment_ends_before_text_that_is_not_rust() {
        assert_eq!(end_lines("a\nsay \u{201c}b\u{201d}\nc\n"), [1]);
        assert_eq!(end_lines("a\nservers' own\n"), [1]);
        assert_eq!(end_lines("a\nb)\nc\n"), [1]);
        assert_eq!(end_lines("\na\n"), [0_usize; 0]);
        assert_eq!(end_lines(&format!("{}\n", "-".repeat(40))), [0_usize; 0]);
        assert_eq!(end_lines(&"a\n".repeat(100)).len(), MAX_ENDS);
        assert_eq!(end_lines(&format!("{}\n", "(".repeat(100))), [0_usize; 0]);
    }

    #[test]
    fn missing_closing_brackets_are_computed_for_an_unfinished_block() {
        assert_eq!(find_ends("spawn(move || {\n  f();\n").closers.as_deref(), Some("})"));
        assert_eq!(find_ends("f(\n{\n").closers, None);
        assert_eq!(find_ends("f()\n").closers, None);
    }
}
