//! Reads the package name, the imports, the top-level names and the string literals of a Go file.
//!
//! These facts select the files of a lab, which happens before Go is needed. All other questions
//! about the code go to the inspector, which uses Go's own parser.

use std::ops::Range;

/// A top-level name or an import path in a Go file, with its location.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Name {
    /// The declared name, or the import path.
    pub text: String,
    /// Line number in the file, starting at 1.
    pub(crate) line: usize,
    /// Byte range in the file. The range of an import path excludes the quotation marks.
    pub(crate) byte_range: Range<usize>,
}

/// The package name, imports and top-level declarations of a Go file.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct GoFile {
    /// The package name that the file declares.
    pub(crate) package: String,
    /// The import paths, as they are written in the file.
    pub imports: Vec<Name>,
    /// The top-level functions, without methods.
    pub(crate) functions: Vec<Name>,
    /// The top-level constants, variables and types.
    pub(crate) other_declarations: Vec<Name>,
}

impl GoFile {
    /// Returns whether the file imports `net` or one of its subpackages.
    pub fn uses_network(&self) -> bool {
        self.imports.iter().any(|import| import.text.split('/').next() == Some("net"))
    }

    /// Parses the Go source `text`. Invalid code is parsed on a best-effort basis, and never causes
    /// an error.
    pub fn read(text: &str) -> Self {
        let tokens = tokenize(text);
        let mut parser = DeclarationParser { rest: &tokens, file: Self::default() };
        while !parser.rest.is_empty() {
            parser.parse_declaration();
        }
        parser.file
    }
}

/// Returns the number of the first line in `text` that contains the token `word`. Comments and
/// string literals are ignored.
pub(crate) fn find_word_line(text: &str, word: &str) -> Option<usize> {
    tokenize(text).iter().find(|token| token.is(word)).map(|token| token.line)
}

/// Returns the string literals in `text`, except import paths. Quotation marks are removed, and
/// escape sequences are not decoded.
pub(crate) fn string_literals(text: &str) -> Vec<&str> {
    let imports_end = GoFile::read(text).imports.last().map_or(0, |import| import.byte_range.end);
    let literals = tokenize(text)
        .into_iter()
        .filter(|token| token.kind == TokenKind::StringLiteral && token.start > imports_end);
    literals.map(|token| token.text.trim_matches(['"', '`'])).collect()
}

/// Returns the identifiers, keywords and string literals in `text`. Comments are skipped.
pub(crate) fn words_and_literals(text: &str) -> impl Iterator<Item = &str> {
    let words = tokenize(text).into_iter();
    words
        .filter(|token| matches!(token.kind, TokenKind::Word | TokenKind::StringLiteral))
        .map(|token| token.text)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TokenKind {
    /// An identifier or a keyword.
    Word,
    /// A string literal in double quotes or backquotes.
    StringLiteral,
    /// A number or a rune literal.
    Number,
    /// One character of punctuation, such as a bracket or an operator.
    Punctuation,
    /// The end of a statement, which is a semicolon or a line break that acts as a semicolon.
    StatementEnd,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Token<'a> {
    pub(crate) kind: TokenKind,
    pub(crate) text: &'a str,
    line: usize,
    pub(crate) start: usize,
}

impl Token<'_> {
    /// Returns whether this token is the identifier, keyword or punctuation `text`.
    pub(crate) fn is(&self, text: &str) -> bool {
        matches!(self.kind, TokenKind::Word | TokenKind::Punctuation) && self.text == text
    }

    fn to_name(self) -> Name {
        let byte_range = self.start..self.start + self.text.len();
        Name { text: self.text.to_owned(), line: self.line, byte_range }
    }

    /// Returns whether a line break after this token ends the statement. Unlike in Go, this is
    /// false after `++` and `--`, because each of their characters is a separate token.
    fn can_end_statement(&self) -> bool {
        match self.kind {
            TokenKind::Word => !CONTINUING_KEYWORDS.contains(&self.text),
            TokenKind::StringLiteral | TokenKind::Number => true,
            TokenKind::Punctuation => matches!(self.text, ")" | "]" | "}"),
            TokenKind::StatementEnd => false,
        }
    }
}

/// Go keywords after which a line break does not end the statement.
const CONTINUING_KEYWORDS: [&str; 21] = [
    "case",
    "chan",
    "const",
    "default",
    "defer",
    "else",
    "for",
    "func",
    "go",
    "goto",
    "if",
    "import",
    "interface",
    "map",
    "package",
    "range",
    "select",
    "struct",
    "switch",
    "type",
    "var",
];

/// Splits the Go source `text` into tokens. Comments and whitespace are skipped.
pub(crate) fn tokenize(text: &str) -> Vec<Token<'_>> {
    let mut tokens: Vec<Token<'_>> = Vec::new();
    let (mut start, mut line) = (0, 1);
    while let Some(first) = text[start..].chars().next() {
        let rest = &text[start..];
        let (kind, length) = match first {
            '/' if rest.starts_with("//") => (None, rest.find('\n').unwrap_or(rest.len())),
            '/' if rest.starts_with("/*") => {
                (None, rest[2..].find("*/").map_or(rest.len(), |end| end + 4))
            }
            '`' => (
                Some(TokenKind::StringLiteral),
                rest[1..].find('`').map_or(rest.len(), |end| end + 2),
            ),
            '"' => (Some(TokenKind::StringLiteral), quoted_length(rest, '"')),
            '\'' => (Some(TokenKind::Number), quoted_length(rest, '\'')),
            ';' => (Some(TokenKind::StatementEnd), 1),
            ' ' | '\t' => (None, 1),
            _ if is_word_char(first) => {
                let end = rest.find(|letter| !is_word_char(letter)).unwrap_or(rest.len());
                let is_number = first.is_ascii_digit();
                (Some(if is_number { TokenKind::Number } else { TokenKind::Word }), end)
            }
            _ if first.is_whitespace() || first == '\u{feff}' => (None, first.len_utf8()),
            _ => (Some(TokenKind::Punctuation), first.len_utf8()),
        };
        let piece = &rest[..length];
        // Search for line breaks only in the pieces that can contain one, such as comments and raw
        // strings. Searching every piece would be slow.
        let newlines =
            if matches!(first, '\n' | '/' | '`') { piece.matches('\n').count() } else { 0 };
        match kind {
            Some(kind) => tokens.push(Token { kind, text: piece, line, start }),
            None if newlines > 0 && tokens.last().is_some_and(Token::can_end_statement) => {
                let kind = TokenKind::StatementEnd;
                tokens.push(Token { kind, text: "\n", line, start });
            }
            None => {}
        }
        line += newlines;
        start += length;
    }
    tokens
}

fn is_word_char(letter: char) -> bool {
    letter.is_alphanumeric() || letter == '_'
}

/// Returns the length in bytes of the literal at the start of `text`, which is delimited by
/// `quote`. An unterminated literal ends at the end of its line.
fn quoted_length(text: &str, quote: char) -> usize {
    let mut is_escaped = true;
    for (offset, letter) in text.char_indices() {
        match letter {
            '\n' => return offset,
            _ if is_escaped => is_escaped = false,
            '\\' => is_escaped = true,
            _ if letter == quote => return offset + 1,
            _ => {}
        }
    }
    text.len()
}

struct DeclarationParser<'a> {
    rest: &'a [Token<'a>],
    file: GoFile,
}

impl<'a> DeclarationParser<'a> {
    fn next(&mut self) -> Option<Token<'a>> {
        let (first, rest) = self.rest.split_first()?;
        self.rest = rest;
        Some(*first)
    }

    /// Parses one top-level declaration, and skips to its end.
    fn parse_declaration(&mut self) {
        let Some(first) = self.next() else { return };
        match first.text {
            "package" => {
                let name = self.rest.first().map_or("", |token| token.text);
                name.clone_into(&mut self.file.package);
            }
            "func" => {
                let name = self.rest.first().filter(|token| token.kind == TokenKind::Word);
                self.file.functions.extend(name.map(|name| name.to_name()));
            }
            "import" => return self.parse_items(Self::parse_import),
            "const" | "type" | "var" => return self.parse_items(Self::parse_names),
            _ if first.kind == TokenKind::StatementEnd => return,
            _ => {}
        }
        self.skip_statement();
    }

    /// Calls `parse` for each item after `import`, `const`, `type` or `var`. The declaration has
    /// either one item or a list in parentheses.
    fn parse_items(&mut self, parse: impl Fn(&mut Self)) {
        if !self.rest.first().is_some_and(|token| token.is("(")) {
            parse(self);
            return self.skip_statement();
        }
        self.next();
        while let Some(first) = self.rest.first() {
            if [")", "]", "}"].iter().any(|closing| first.is(closing)) {
                return self.skip_token();
            }
            parse(self);
            self.skip_statement();
        }
    }

    fn parse_import(&mut self) {
        let path = self.rest.iter().take(2).find(|token| token.kind == TokenKind::StringLiteral);
        self.file.imports.extend(path.map(|path| {
            let (quote, text) = path.text.split_at(1);
            let text = text.trim_suffix(quote);
            let start = path.start + 1;
            Name { text: text.to_owned(), line: path.line, byte_range: start..start + text.len() }
        }));
    }

    /// Parses a comma-separated list of declared names.
    fn parse_names(&mut self) {
        while let Some(name) = self.rest.first().filter(|token| token.kind == TokenKind::Word) {
            self.file.other_declarations.push(name.to_name());
            self.next();
            if !self.rest.first().is_some_and(|token| token.is(",")) {
                return;
            }
            self.next();
        }
    }

    fn skip_token(&mut self) {
        self.next();
    }

    /// Skips to the end of the current statement, or to the closing bracket of the enclosing block.
    fn skip_statement(&mut self) {
        let mut depth = 0;
        while let Some(token) = self.rest.first() {
            match token.text {
                _ if token.kind == TokenKind::StringLiteral => {}
                "(" | "[" | "{" => depth += 1,
                ")" | "]" | "}" if depth == 0 => return,
                ")" | "]" | "}" => depth -= 1,
                _ if token.kind == TokenKind::StatementEnd && depth == 0 => {
                    return self.skip_token();
                }
                _ => {}
            }
            self.next();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SAMPLE_SOURCE: &str = r#"// package no
package raft // import "no"

import "sync"
import (
    . "lab/labrpc"; _ `os`
    /* " */ "../net"
)

const (
    one, two = 1 +
        three, "var no"
    four = '\''
)

var (
    all = map[string]int{
        "five": 5,
    }
)
type Raft struct { a, b int }

func (rf *Raft) Kill() { var no = "}" }
func Make(a int) (b int) {
    type no int
    return 0
}
func TestVote2A(t *testing.T) {}
func Testing(t *testing.T) {}
func TestHelper(n int) {}
"#;

    fn name_texts(names: &[Name]) -> Vec<&str> {
        names.iter().map(|name| name.text.as_str()).collect()
    }

    #[test]
    fn parser_extracts_package_name_imports_and_top_level_declarations() {
        let file = GoFile::read(SAMPLE_SOURCE);
        assert_eq!(file.package, "raft");
        assert_eq!(name_texts(&file.imports), ["sync", "lab/labrpc", "os", "../net"]);
        assert_eq!(name_texts(&file.functions), ["Make", "TestVote2A", "Testing", "TestHelper"]);
        assert_eq!(name_texts(&file.other_declarations), ["one", "two", "four", "all", "Raft"]);
        let import = &file.imports[3];
        assert_eq!((&SAMPLE_SOURCE[import.byte_range.clone()], import.line), ("../net", 7));
    }

    #[test]
    fn parser_finds_imports_despite_unusual_formatting() {
        for text in [
            "package a;import\n(\n\"unsafe\"\n)",
            "package a\nimport /* x */ _ /*/ \" */ `unsafe`",
            "\u{feff}package a\nimport (a \"fmt\"; b \"unsafe\")",
        ] {
            let file = GoFile::read(text);
            assert_eq!(name_texts(&file.imports).last(), Some(&"unsafe"), "{text}");
        }
    }

    #[test]
    fn parser_does_not_panic_or_hang_on_invalid_go_code() {
        for text in
            ["import ( ]", "}}} const ( }", "func", "\"", "'", "`", "/*", "package", "var a,"]
        {
            GoFile::read(text);
        }
    }

    #[test]
    fn word_search_ignores_strings_and_comments() {
        assert_eq!(find_word_line("a \"b\" // b\nc.b", "b"), Some(2));
        assert_eq!(find_word_line("a \"b\" // b\n", "b"), None);
    }

    #[test]
    fn import_range_covers_a_path_that_starts_with_another_quotation_mark() {
        let text = "import \"`é\"";
        let import = &GoFile::read(text).imports[0];
        assert_eq!(text.get(import.byte_range.clone()), Some(&*import.text));
    }
}
