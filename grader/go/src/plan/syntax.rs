//! Parses a Go file without compiling it. Extracts the package name, the imports and the top-level
//! declarations.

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
    /// Names of the functions that `go test` runs: tests, fuzz tests, and examples with an expected
    /// output.
    pub(crate) tests: Vec<String>,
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
        let mut parser = DeclarationParser { text, rest: &tokens, file: Self::default() };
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
    /// For an opening bracket, the number of tokens that follow it, up to and including the
    /// closing bracket. If the bracket is never closed, this is `u32::MAX`. For other tokens, it is
    /// 0.
    enclosed_count: u32,
}

impl Token<'_> {
    /// Returns whether this token is the identifier, keyword or punctuation `text`.
    pub(crate) fn is(&self, text: &str) -> bool {
        matches!(self.kind, TokenKind::Word | TokenKind::Punctuation) && self.text == text
    }

    /// Returns the distance in tokens to the next token at the same nesting depth. For an opening
    /// bracket, that is the token after the closing bracket. The distance may lead past the end of
    /// the file.
    pub(crate) fn distance_to_sibling(&self) -> usize {
        self.enclosed_count as usize + 1
    }

    fn to_name(self) -> Name {
        let byte_range = self.start..self.start + self.text.len();
        Name { text: self.text.to_owned(), line: self.line, byte_range }
    }

    /// Returns whether a line break after this token ends the statement. Unlike in Go, this is
    /// false after `++` and `--`, because each of their characters is a separate token.
    pub(crate) fn can_end_statement(&self) -> bool {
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
            Some(kind) => tokens.push(Token { kind, text: piece, line, start, enclosed_count: 0 }),
            None if newlines > 0 && tokens.last().is_some_and(Token::can_end_statement) => {
                let kind = TokenKind::StatementEnd;
                tokens.push(Token { kind, text: "\n", line, start, enclosed_count: 0 });
            }
            None => {}
        }
        line += newlines;
        start += length;
    }
    match_brackets(&mut tokens);
    tokens
}

/// Sets the `enclosed_count` of each opening bracket. Parsers can then skip nested code in one
/// step, so that deep nesting does not take quadratic time.
fn match_brackets(tokens: &mut [Token<'_>]) {
    let mut open_indices = Vec::new();
    for index in 0..tokens.len() {
        match tokens[index].text.as_bytes() {
            [b'(' | b'[' | b'{'] => {
                tokens[index].enclosed_count = u32::MAX;
                open_indices.push(index);
            }
            [b')' | b']' | b'}'] => {
                if let Some(open) = open_indices.pop() {
                    tokens[open].enclosed_count = (index - open) as u32;
                }
            }
            _ => {}
        }
    }
}

/// Returns the indices of the tokens in `code` that are not inside brackets. An opening bracket is
/// included, but its closing bracket is not.
pub(crate) fn top_level_indices(code: &[Token<'_>]) -> impl Iterator<Item = usize> {
    let next = |index: &usize| Some(index + code.get(*index)?.distance_to_sibling());
    std::iter::successors(Some(0), next).take_while(|index| *index < code.len())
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

/// Returns the text of the last comment in `gap`, which is the text between two tokens. Consecutive
/// `//` lines form one comment, and only their first non-empty line is returned. A comment that
/// follows code on the same line is a separate comment.
fn last_comment(gap: &str) -> &str {
    if let Some((_, block)) =
        gap.trim_end().strip_suffix("*/").and_then(|rest| rest.rsplit_once("/*"))
    {
        return block.trim_start();
    }
    let own_lines = gap.split_once('\n').map(|(_, rest)| rest).filter(|rest| rest.contains('/'));
    let lines = own_lines.unwrap_or(gap).trim_end().lines().rev();
    let lines = lines.map_while(|line| line.trim_start().strip_prefix("//")).map(str::trim);
    lines.filter(|line| !line.is_empty()).last().unwrap_or_default()
}

struct DeclarationParser<'a> {
    text: &'a str,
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
            "func" => self.parse_function(),
            "import" => return self.parse_items(Self::parse_import),
            "const" | "type" | "var" => return self.parse_items(Self::parse_names),
            _ if first.kind == TokenKind::StatementEnd => return,
            _ => {}
        }
        self.skip_statement();
    }

    fn parse_function(&mut self) {
        let Some(name) = self.rest.first().filter(|token| token.kind == TokenKind::Word) else {
            return;
        };
        let signature: String = self.rest.iter().skip(1).take(7).map(|token| token.text).collect();
        let has_prefix = |prefix: &str| {
            name.text.strip_prefix(prefix).is_some_and(|rest| !rest.starts_with(char::is_lowercase))
        };
        let takes_type = |kind: &str| {
            ['.', '*'].iter().any(|separator| signature.contains(&format!("{separator}{kind})")))
        };
        let is_test = (has_prefix("Test") && takes_type("T"))
            || (has_prefix("Fuzz") && takes_type("F"))
            || (has_prefix("Example") && signature.starts_with("(){") && self.expects_output());
        self.file.tests.extend(is_test.then(|| name.text.to_owned()));
        self.file.functions.push(name.to_name());
    }

    /// Returns whether the last comment in the current function specifies an expected output, as in
    /// `// Output: 1`.
    fn expects_output(&self) -> bool {
        // The function's name and `()` precede the body.
        let from_brace = &self.rest[3..];
        let body = &from_brace[..from_brace[0].distance_to_sibling().min(from_brace.len())];
        let (mut end, mut last) = (body[0].start, "");
        for token in body.iter().filter(|token| token.kind != TokenKind::StatementEnd) {
            if self.text[end..token.start].contains('/') {
                last = &self.text[end..token.start];
            }
            end = token.start + token.text.len();
        }
        let comment = last_comment(last).to_lowercase();
        comment.trim_prefix("unordered ").starts_with("output:")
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
        assert_eq!(file.tests, ["TestVote2A"]);
        let import = &file.imports[3];
        assert_eq!((&SAMPLE_SOURCE[import.byte_range.clone()], import.line), ("../net", 7));
    }

    #[test]
    fn example_function_is_a_test_only_with_a_final_output_comment() {
        for (body, is_test) in [
            ("a()\n// Output: 1\n", true),
            ("a() // output:\n", true),
            ("a() // adds\n// Unordered output:\n// 1\n// 2\n", true),
            ("// adds\n\n//\n// Output: 1\nif b { a() }\n", true),
            ("a()\n/*\nOutput:\n\n1 */\n", true),
            ("a(\"// Output: 1\")\n", false),
            ("a()\n// adds\n// Output: 1\n", false),
            ("// Output: 1\na()\n// adds\n", false),
        ] {
            let text =
                format!("package a\nfunc Example_a() {{\n{body}}}\n// Output: 2\nvar b bool");
            assert_eq!(GoFile::read(&text).tests.len(), usize::from(is_test), "{body}");
        }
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

    #[test]
    fn example_with_mismatched_brackets_ignores_the_comments_of_later_functions() {
        let file = GoFile::read("func ExampleA() { )\nfunc ExampleB() {\n// Output: 1\n}");
        assert_eq!(file.tests, ["ExampleB"]);
    }

    #[test]
    fn top_level_indices_skip_closed_and_unclosed_brackets() {
        let indices: Vec<_> = top_level_indices(&tokenize("a ( [ ] ) ) b { c")).collect();
        assert_eq!(indices, [0, 1, 5, 6, 7]);
    }
}
