//! Facts about a Go file that are read before anything compiles it: its package, its imports, and
//! the names that it declares for the whole package.

use std::ops::Range;

/// A word that stands for something in the whole package, or is imported.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Name {
    /// The word, or the path that is imported.
    pub text: String,
    /// The line of the place, from 1.
    pub(crate) line: usize,
    /// Where it stands in the file, in bytes; an import without its quotation marks.
    pub(crate) at: Range<usize>,
}

/// A Go file, as far as it matters here.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct GoFile {
    /// Name of its package.
    pub(crate) package: String,
    /// Paths that it imports, as they are written.
    pub imports: Vec<Name>,
    /// Functions that are no methods.
    pub(crate) functions: Vec<Name>,
    /// Functions that `go test` would run: tests, fuzz tests, and examples with an output.
    pub(crate) tests: Vec<String>,
    /// Constants, variables and types.
    pub(crate) others: Vec<Name>,
}

impl GoFile {
    /// Whether it imports what connections are made with.
    pub fn uses_network(&self) -> bool {
        self.imports.iter().any(|import| import.text.split('/').next() == Some("net"))
    }

    /// Reads `text`. What is not Go is read as far as it looks like it.
    pub fn read(text: &str) -> Self {
        let tokens = tokens(text);
        let mut reader = Reader { text, rest: &tokens, file: Self::default() };
        while !reader.rest.is_empty() {
            reader.declaration();
        }
        reader.file
    }
}

/// The first line of `text` with this word, outside of comments and texts.
pub(crate) fn line_with(text: &str, word: &str) -> Option<usize> {
    tokens(text).iter().find(|token| token.is(word)).map(|token| token.line)
}

/// The string literals of `text` as they are written, except the paths that it imports.
pub(crate) fn texts(text: &str) -> Vec<&str> {
    let from = GoFile::read(text).imports.last().map_or(0, |import| import.at.end);
    let texts = tokens(text).into_iter().filter(|it| it.kind == Kind::Text && it.start > from);
    texts.map(|token| token.text.trim_matches(['"', '`'])).collect()
}

/// The names and the string literals in `text`, outside of comments.
pub(crate) fn words(text: &str) -> impl Iterator<Item = &str> {
    let words = tokens(text).into_iter();
    words.filter(|token| matches!(token.kind, Kind::Word | Kind::Text)).map(|token| token.text)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// A name or a keyword.
    Word,
    /// A text in quotation marks or backquotes.
    Text,
    /// A number, or a single letter in quotation marks.
    Value,
    /// A bracket, an operator.
    Mark,
    /// The end of a statement, which a new line may stand for.
    End,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Token<'a> {
    pub(crate) kind: Kind,
    pub(crate) text: &'a str,
    line: usize,
    pub(crate) start: usize,
}

impl Token<'_> {
    /// Whether it is this word or mark.
    pub(crate) fn is(&self, text: &str) -> bool {
        matches!(self.kind, Kind::Word | Kind::Mark) && self.text == text
    }

    fn name(&self) -> Name {
        let at = self.start..self.start + self.text.len();
        Name { text: self.text.to_owned(), line: self.line, at }
    }

    /// Whether a new line after it ends the statement.
    pub(crate) fn may_end(&self) -> bool {
        match self.kind {
            Kind::Word => !GOES_ON.contains(&self.text),
            Kind::Text | Kind::Value => true,
            Kind::Mark => matches!(self.text, ")" | "]" | "}"),
            Kind::End => false,
        }
    }
}

/// Keywords after which a statement goes on in the next line.
const GOES_ON: [&str; 21] = [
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

pub(crate) fn tokens(text: &str) -> Vec<Token<'_>> {
    let mut tokens: Vec<Token<'_>> = Vec::new();
    let (mut start, mut line) = (0, 1);
    while let Some(first) = text[start..].chars().next() {
        let rest = &text[start..];
        let (kind, length) = match first {
            '/' if rest.starts_with("//") => (None, rest.find('\n').unwrap_or(rest.len())),
            '/' if rest.starts_with("/*") => {
                (None, rest[2..].find("*/").map_or(rest.len(), |end| end + 4))
            }
            '`' => (Some(Kind::Text), rest[1..].find('`').map_or(rest.len(), |end| end + 2)),
            '"' => (Some(Kind::Text), quoted(rest, '"')),
            '\'' => (Some(Kind::Value), quoted(rest, '\'')),
            ';' => (Some(Kind::End), 1),
            ' ' | '\t' => (None, 1),
            _ if is_of_word(first) => {
                let end = rest.find(|letter| !is_of_word(letter)).unwrap_or(rest.len());
                let is_number = first.is_ascii_digit();
                (Some(if is_number { Kind::Value } else { Kind::Word }), end)
            }
            _ if first.is_whitespace() || first == '\u{feff}' => (None, first.len_utf8()),
            _ => (Some(Kind::Mark), first.len_utf8()),
        };
        let piece = &rest[..length];
        // Only these pieces can contain a line break. Searching all others would be slow.
        let newlines =
            if matches!(first, '\n' | '/' | '`') { piece.matches('\n').count() } else { 0 };
        match kind {
            Some(kind) => tokens.push(Token { kind, text: piece, line, start }),
            None if newlines > 0 && tokens.last().is_some_and(Token::may_end) => {
                tokens.push(Token { kind: Kind::End, text: "\n", line, start });
            }
            None => {}
        }
        line += newlines;
        start += length;
    }
    tokens
}

fn is_of_word(letter: char) -> bool {
    letter.is_alphanumeric() || letter == '_'
}

/// The length of a text that begins and ends with `mark`; it ends with its line at the latest.
fn quoted(text: &str, mark: char) -> usize {
    let mut is_escaped = true;
    for (at, letter) in text.char_indices() {
        match letter {
            '\n' => return at,
            _ if is_escaped => is_escaped = false,
            '\\' => is_escaped = true,
            _ if letter == mark => return at + 1,
            _ => {}
        }
    }
    text.len()
}

/// The first words of the last comment in `gap`, which lies between two tokens. Adjacent lines are
/// one comment, except for one that follows code on its line.
fn last_comment(gap: &str) -> &str {
    if let Some((_, block)) = gap.trim_end().strip_suffix("*/").and_then(|it| it.rsplit_once("/*"))
    {
        return block.trim_start();
    }
    let own_lines = gap.split_once('\n').map(|(_, rest)| rest).filter(|rest| rest.contains('/'));
    let lines = own_lines.unwrap_or(gap).trim_end().lines().rev();
    let lines = lines.map_while(|line| line.trim_start().strip_prefix("//")).map(str::trim);
    lines.filter(|line| !line.is_empty()).last().unwrap_or_default()
}

struct Reader<'a> {
    text: &'a str,
    rest: &'a [Token<'a>],
    file: GoFile,
}

impl<'a> Reader<'a> {
    fn next(&mut self) -> Option<Token<'a>> {
        let (first, rest) = self.rest.split_first()?;
        self.rest = rest;
        Some(*first)
    }

    /// Reads a declaration of the package, to its end.
    fn declaration(&mut self) {
        let Some(first) = self.next() else { return };
        match first.text {
            "package" => {
                let name = self.rest.first().map_or("", |token| token.text);
                name.clone_into(&mut self.file.package);
            }
            "func" => self.function(),
            "import" => return self.each(Self::import),
            "const" | "type" | "var" => return self.each(Self::names),
            _ if first.kind == Kind::End => return,
            _ => {}
        }
        self.skip();
    }

    fn function(&mut self) {
        let Some(name) = self.rest.first().filter(|token| token.kind == Kind::Word) else { return };
        let signature: String = self.rest.iter().skip(1).take(7).map(|token| token.text).collect();
        let begins = |prefix: &str| {
            name.text.strip_prefix(prefix).is_some_and(|rest| !rest.starts_with(char::is_lowercase))
        };
        let takes =
            |kind: &str| ['.', '*'].iter().any(|it| signature.contains(&format!("{it}{kind})")));
        let is_test = (begins("Test") && takes("T"))
            || (begins("Fuzz") && takes("F"))
            || (begins("Example") && signature.starts_with("(){") && self.expects_output());
        self.file.tests.extend(is_test.then(|| name.text.to_owned()));
        self.file.functions.push(name.name());
    }

    /// Whether the last comment in the function that begins here says what it prints.
    fn expects_output(&self) -> bool {
        let (mut depth, mut end, mut last) = (0, 0, "");
        for token in self.rest.iter().filter(|token| token.kind != Kind::End) {
            if depth > 0 && self.text[end..token.start].contains('/') {
                last = &self.text[end..token.start];
            }
            end = token.start + token.text.len();
            depth += i32::from(token.is("{")) - i32::from(token.is("}"));
            if depth == 0 && token.is("}") {
                break;
            }
        }
        let comment = last_comment(last).to_lowercase();
        comment.strip_prefix("unordered ").unwrap_or(&comment).starts_with("output:")
    }

    /// Reads what stands after `import`, `const`, `type` or `var`: one thing, or some in brackets.
    fn each(&mut self, read: impl Fn(&mut Self)) {
        if !self.rest.first().is_some_and(|token| token.is("(")) {
            read(self);
            return self.skip();
        }
        self.next();
        while let Some(first) = self.rest.first() {
            if [")", "]", "}"].iter().any(|closing| first.is(closing)) {
                return self.skip_one();
            }
            read(self);
            self.skip();
        }
    }

    fn import(&mut self) {
        let path = self.rest.iter().take(2).find(|token| token.kind == Kind::Text);
        self.file.imports.extend(path.map(|path| {
            let text = path.text.trim_matches(['"', '`']);
            let start = path.start + 1;
            Name { text: text.to_owned(), line: path.line, at: start..start + text.len() }
        }));
    }

    /// Reads names with commas between them.
    fn names(&mut self) {
        while let Some(name) = self.rest.first().filter(|token| token.kind == Kind::Word) {
            self.file.others.push(name.name());
            self.next();
            if !self.rest.first().is_some_and(|token| token.is(",")) {
                return;
            }
            self.next();
        }
    }

    fn skip_one(&mut self) {
        self.next();
    }

    /// Goes on to the end of the statement, or to the bracket that closes what it stands in.
    fn skip(&mut self) {
        let mut depth = 0;
        while let Some(token) = self.rest.first() {
            match token.text {
                _ if token.kind == Kind::Text => {}
                "(" | "[" | "{" => depth += 1,
                ")" | "]" | "}" if depth == 0 => return,
                ")" | "]" | "}" => depth -= 1,
                _ if token.kind == Kind::End && depth == 0 => return self.skip_one(),
                _ => {}
            }
            self.next();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = r#"// package no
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

    fn texts(names: &[Name]) -> Vec<&str> {
        names.iter().map(|name| name.text.as_str()).collect()
    }

    #[test]
    fn names_of_the_whole_package_are_found() {
        let file = GoFile::read(TEXT);
        assert_eq!(file.package, "raft");
        assert_eq!(texts(&file.imports), ["sync", "lab/labrpc", "os", "../net"]);
        assert_eq!(texts(&file.functions), ["Make", "TestVote2A", "Testing", "TestHelper"]);
        assert_eq!(texts(&file.others), ["one", "two", "four", "all", "Raft"]);
        assert_eq!(file.tests, ["TestVote2A"]);
        let import = &file.imports[3];
        assert_eq!((&TEXT[import.at.clone()], import.line), ("../net", 7));
    }

    #[test]
    fn an_example_is_a_test_if_its_last_comment_names_an_output() {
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
    fn nothing_hides_an_import() {
        for text in [
            "package a;import\n(\n\"unsafe\"\n)",
            "package a\nimport /* x */ _ /*/ \" */ `unsafe`",
            "\u{feff}package a\nimport (a \"fmt\"; b \"unsafe\")",
        ] {
            let file = GoFile::read(text);
            assert_eq!(texts(&file.imports).last(), Some(&"unsafe"), "{text}");
        }
    }

    #[test]
    fn what_is_no_go_is_read_to_its_end() {
        for text in
            ["import ( ]", "}}} const ( }", "func", "\"", "'", "`", "/*", "package", "var a,"]
        {
            GoFile::read(text);
        }
    }

    #[test]
    fn a_word_in_a_text_is_none() {
        assert_eq!(line_with("a \"b\" // b\nc.b", "b"), Some(2));
        assert_eq!(line_with("a \"b\" // b\n", "b"), None);
    }
}
