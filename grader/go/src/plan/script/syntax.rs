//! Parses a bash script into a syntax tree. The interpreter in `grader/go/shell/` receives the
//! tree as JSON.
//!
//! Constructs that the interpreter does not support are parsed only far enough to find their end. A
//! script with such constructs can then still be split into tests and run by bash.

use std::collections::BTreeMap;
use std::ops::Range;

use serde::Serialize;

/// The kind of a [`Node`]. It determines the meaning of the node's `text` and `parts`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(super) enum NodeKind {
    /// A sequence of statements.
    List,
    And,
    Or,
    Not,
    Pipeline,
    Background,
    Subshell,
    /// An `if` statement. The parts are the condition, the `then` branch, and an optional `else`
    /// branch.
    If,
    /// A `while` or `until` loop. The text is the keyword, and the parts are the condition and the
    /// body.
    Loop,
    /// A `for` loop. The text is the loop variable, and the parts are the body followed by the
    /// words to iterate over.
    For,
    /// A function definition. The text is the function's name.
    Function,
    /// A command with redirections. The parts are the command followed by its redirections.
    Redirected,
    /// One redirection. The text is the operator, such as `2>&`.
    Redirection,
    /// A simple command. The parts are variable assignments followed by words.
    Command,
    /// A variable assignment. The text is the variable's name.
    Assignment,
    /// A `[[ … ]]` test. The parts are the words between the brackets.
    Condition,
    Word,
    /// Unquoted text, which may be a glob pattern.
    Bare,
    /// Quoted or escaped text, which is not expanded.
    Literal,
    /// A string in double quotes. The parts are its literal pieces and expansions.
    Quoted,
    Variable,
    /// A command substitution, such as `$(…)`.
    Output,
    /// A construct that only real bash can run. The text describes the construct.
    Unknown,
}

#[derive(Clone, Debug, Serialize)]
pub(super) struct Node {
    pub(super) kind: NodeKind,
    pub(super) line: usize,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(super) text: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) parts: Vec<Node>,
    /// Byte range of the node in the script. The range of a statement in a list includes the `;` or
    /// line break after it.
    #[serde(skip)]
    pub(super) byte_range: Range<usize>,
}

/// The result of parsing a script. An error consists of the line number and a message.
pub(crate) type ParseResult<T> = Result<T, (usize, String)>;

/// Characters that end a shell word.
pub(super) const DELIMITERS: &str = " \t\n;&|<>()";

/// Reserved words that end a list of statements.
const CLOSING_KEYWORDS: [&str; 8] = ["then", "elif", "else", "fi", "do", "done", "esac", "}"];

/// Redirection operators. Each operator is listed before its prefixes, so the first match is the
/// longest.
const REDIRECTIONS: [&str; 12] =
    ["&>>", "&>", ">>", ">&", ">|", ">", "<<<", "<<-", "<<", "<&", "<>", "<"];

/// Maximum nesting depth, so that a script cannot overflow the parser's stack.
const MAX_DEPTH: usize = 40;

/// Parses the script `text` into a list of statements.
pub(super) fn parse(text: &str) -> ParseResult<Node> {
    let line_ends = &text.match_indices('\n').map(|(offset, _)| offset).collect::<Vec<_>>();
    let closing_offsets = &match_brackets(text);
    Parser { text, line_ends, closing_offsets, offset: 0, depth: 0, pending_heredocs: Vec::new() }
        .parse_all()
}

/// Maps the offset of each opening bracket in `text` to the offset of its closing bracket. Quotes
/// and other kinds of brackets are ignored.
fn match_brackets(text: &str) -> BTreeMap<usize, usize> {
    let mut closing_offsets = BTreeMap::new();
    for (open, close) in [('(', ')'), ('[', ']'), ('{', '}')] {
        let mut open_offsets = Vec::new();
        for (offset, bracket) in text.match_indices([open, close]) {
            if bracket.starts_with(open) {
                open_offsets.push(offset);
            } else if let Some(open_offset) = open_offsets.pop() {
                closing_offsets.insert(open_offset, offset);
            }
        }
    }
    closing_offsets
}

pub(super) struct Parser<'a> {
    pub(super) text: &'a str,
    line_ends: &'a [usize],
    /// The result of [`match_brackets`] for the whole script.
    closing_offsets: &'a BTreeMap<usize, usize>,
    pub(super) offset: usize,
    depth: usize,
    /// The terminators of the here-documents that start after the next line break.
    pending_heredocs: Vec<String>,
}

impl<'a> Parser<'a> {
    pub(super) fn rest(&self) -> &'a str {
        &self.text[self.offset..]
    }

    /// Returns a parser for the nested commands in the byte `range` of the script.
    pub(super) fn for_range(&self, range: Range<usize>) -> Self {
        let text = &self.text[..range.end];
        Self { text, offset: range.start, pending_heredocs: Vec::new(), ..*self }
    }

    pub(super) fn make_node(
        &self,
        kind: NodeKind,
        start: usize,
        text: &str,
        parts: Vec<Node>,
    ) -> Node {
        Node {
            kind,
            line: self.line_at(start),
            text: text.to_owned(),
            parts,
            byte_range: start..self.offset,
        }
    }

    fn line_at(&self, offset: usize) -> usize {
        self.line_ends.partition_point(|end| *end < offset) + 1
    }

    pub(super) fn expected<T>(&self, expectation: &str) -> ParseResult<T> {
        Err((self.line_at(self.offset), format!("expected {expectation}")))
    }

    pub(super) fn take(&mut self, text: &str) -> bool {
        let is_match = self.rest().starts_with(text);
        self.offset += if is_match { text.len() } else { 0 };
        is_match
    }

    pub(super) fn take_while(&mut self, predicate: impl Fn(char) -> bool) -> &'a str {
        let rest = self.rest();
        let taken = &rest[..rest.find(|next| !predicate(next)).unwrap_or(rest.len())];
        self.offset += taken.len();
        taken
    }

    /// Skips spaces, tabs, line continuations and a comment.
    fn skip_blanks(&mut self) {
        while self.take(" ") || self.take("\t") || self.take("\\\n") {}
        if self.take("#") {
            self.take_while(|next| next != '\n');
        }
    }

    /// Skips whitespace, comments and line breaks, including the here-documents that start after a
    /// line break.
    fn skip_blank_lines(&mut self) {
        self.skip_blanks();
        while self.take("\n") {
            for terminator in std::mem::take(&mut self.pending_heredocs) {
                while !self.rest().is_empty()
                    && self.take_while(|next| next != '\n').trim_start_matches('\t') != terminator
                {
                    self.take("\n");
                }
            }
            self.skip_blanks();
        }
    }

    /// Skips whitespace, and returns the next word without consuming or expanding it. The caller
    /// compares the word with reserved words.
    fn peek_word(&mut self) -> &'a str {
        self.skip_blanks();
        self.rest().split(|next| DELIMITERS.contains(next)).next().unwrap_or_default()
    }

    fn take_keyword(&mut self, word: &str) -> bool {
        self.peek_word() == word && self.take(word)
    }

    fn take_operator(&mut self, operator: &str) -> bool {
        self.skip_blanks();
        self.take(operator)
    }

    /// Parses all statements up to the end of the text.
    pub(super) fn parse_all(&mut self) -> ParseResult<Node> {
        let list = self.parse_list()?;
        if self.rest().is_empty() { Ok(list) } else { self.expected("a command") }
    }

    /// Parses a list of statements, and consumes the keyword or parenthesis `closer` that ends the
    /// list.
    pub(super) fn parse_list_until(&mut self, closer: &str) -> ParseResult<Node> {
        let list = self.parse_list()?;
        let is_closed = if closer == ")" { self.take(closer) } else { self.take_keyword(closer) };
        if is_closed { Ok(list) } else { self.expected(&format!("`{closer}`")) }
    }

    fn parse_list(&mut self) -> ParseResult<Node> {
        let (start, mut statements) = (self.offset, Vec::new());
        self.skip_blank_lines();
        let ends_case = |rest: &str| rest.starts_with(";;") || rest.starts_with(";&");
        while !(CLOSING_KEYWORDS.contains(&self.peek_word())
            || matches!(self.rest().chars().next(), None | Some(')'))
            || ends_case(self.rest()))
        {
            let start = self.offset;
            let mut statement = self.parse_and_or()?;
            if self.take_operator("&") {
                statement = self.make_node(NodeKind::Background, start, "", vec![statement]);
            } else if !ends_case(self.rest()) {
                self.take(";");
            }
            self.skip_blank_lines();
            statements.push(self.make_node(NodeKind::List, start, "", vec![statement]));
        }
        Ok(self.make_node(NodeKind::List, start, "", statements))
    }

    /// Calls `parse` one nesting level deeper. Fails if the maximum depth is reached.
    pub(super) fn parse_nested(
        &mut self,
        parse: impl Fn(&mut Self) -> ParseResult<Node>,
    ) -> ParseResult<Node> {
        if self.depth == MAX_DEPTH {
            return self.expected("fewer levels of nested commands");
        }
        self.depth += 1;
        let node = parse(self);
        self.depth -= 1;
        node
    }

    fn parse_and_or(&mut self) -> ParseResult<Node> {
        let (start, mut left) = (self.offset, self.parse_pipeline()?);
        for _ in 0..MAX_DEPTH {
            let kind = match () {
                () if self.take_operator("&&") => NodeKind::And,
                () if self.take_operator("||") => NodeKind::Or,
                () => return Ok(left),
            };
            self.skip_blank_lines();
            let parts = vec![left, self.parse_pipeline()?];
            left = self.make_node(kind, start, "", parts);
        }
        self.expected("fewer commands in one chain of `&&` and `||`")
    }

    fn parse_pipeline(&mut self) -> ParseResult<Node> {
        let start = self.offset;
        for (word, kind) in [("!", NodeKind::Not), ("time", NodeKind::Unknown)] {
            if self.take_keyword(word) {
                let parts = vec![self.parse_nested(Self::parse_pipeline)?];
                return Ok(self.make_node(kind, start, &format!("`{word}`"), parts));
            }
        }
        let (mut kind, mut parts) =
            (NodeKind::Pipeline, vec![self.parse_nested(Self::parse_command)?]);
        self.skip_blanks();
        while !self.rest().starts_with("||") && self.take("|") {
            kind = if self.take("&") { NodeKind::Unknown } else { kind };
            self.skip_blank_lines();
            parts.push(self.parse_nested(Self::parse_command)?);
            self.skip_blanks();
        }
        Ok(if parts.len() == 1 {
            parts.remove(0)
        } else {
            self.make_node(kind, start, "`|&`", parts)
        })
    }

    fn parse_command(&mut self) -> ParseResult<Node> {
        self.skip_blanks();
        let (start, mut redirections) = (self.offset, Vec::new());
        let command = match self.parse_compound()? {
            Some(compound) => compound,
            None => self.parse_simple_command(&mut redirections)?,
        };
        while let Some(redirection) = self.parse_redirection()? {
            redirections.push(redirection);
        }
        if redirections.is_empty() {
            return Ok(command);
        }
        redirections.insert(0, command);
        Ok(self.make_node(NodeKind::Redirected, start, "", redirections))
    }

    fn parse_compound(&mut self) -> ParseResult<Option<Node>> {
        let (start, word) = (self.offset, self.peek_word());
        let (kind, text, parts) = match word {
            "" if self.skip_arithmetic() => (NodeKind::Unknown, "arithmetic", Vec::new()),
            "" if self.take("(") => (NodeKind::Subshell, "", vec![self.parse_list_until(")")?]),
            "{" if self.take(word) => (NodeKind::List, "", vec![self.parse_list_until("}")?]),
            "if" if self.take(word) => (NodeKind::If, "", self.parse_if_branches()?),
            "while" | "until" if self.take(word) => (
                NodeKind::Loop,
                word,
                vec![self.parse_list_until("do")?, self.parse_list_until("done")?],
            ),
            "for" if self.take(word) => self.parse_for_loop()?,
            "case" if self.take(word) => (NodeKind::Unknown, "`case`", self.parse_case()?),
            "[[" if self.take(word) => (NodeKind::Condition, "", self.parse_condition()?),
            _ => {
                let (is_declared, name) = (self.take_keyword("function"), self.peek_word());
                self.take(name);
                let has_parentheses = self.take_operator("(") && self.take_operator(")");
                if name.is_empty() || name.contains(['=', '$']) || !(is_declared || has_parentheses)
                {
                    self.offset = start;
                    return Ok(None);
                }
                self.skip_blank_lines();
                (NodeKind::Function, name, vec![self.parse_nested(Self::parse_command)?])
            }
        };
        Ok(Some(self.make_node(kind, start, text, parts)))
    }

    /// Skips an arithmetic expression `((…))`, and returns whether there was one. As in bash,
    /// `((a); b)` is two subshells and is not skipped.
    pub(super) fn skip_arithmetic(&mut self) -> bool {
        let start = self.offset;
        let is_arithmetic = self.take("(") && self.skip_balanced('(') && self.take(")");
        self.offset = if is_arithmetic { self.offset } else { start };
        is_arithmetic
    }

    /// Skips from the bracket `open` to the matching closing bracket. Returns false and skips
    /// nothing if either bracket is missing.
    pub(super) fn skip_balanced(&mut self, open: char) -> bool {
        let closing_offset = self.closing_offsets.get(&self.offset).copied();
        closing_offset
            .filter(|offset| self.rest().starts_with(open) && *offset < self.text.len())
            .inspect(|offset| self.offset = offset + 1)
            .is_some()
    }

    fn parse_if_branches(&mut self) -> ParseResult<Vec<Node>> {
        let mut parts = vec![self.parse_list_until("then")?, self.parse_list()?];
        if self.take_keyword("elif") {
            parts.push(self.parse_nested(|inner| {
                let (start, branches) = (inner.offset, inner.parse_if_branches()?);
                Ok(inner.make_node(NodeKind::If, start, "", branches))
            })?);
        } else if self.take_keyword("else") {
            parts.push(self.parse_list_until("fi")?);
        } else if !self.take_keyword("fi") {
            return self.expected("`fi`");
        }
        Ok(parts)
    }

    fn parse_for_loop(&mut self) -> ParseResult<(NodeKind, &'a str, Vec<Node>)> {
        let (name, mut parts) = (self.peek_word(), Vec::new());
        self.take(name);
        self.skip_arithmetic();
        self.skip_blank_lines();
        let has_words = self.take_keyword("in");
        while has_words && !self.peek_word().is_empty() {
            parts.push(self.parse_word()?);
        }
        self.take(";");
        self.parse_list_until("do")?;
        parts.insert(0, self.parse_list_until("done")?);
        let (kind, text) = if has_words {
            (NodeKind::For, name)
        } else {
            (NodeKind::Unknown, "`for` without `in`")
        };
        Ok((kind, text, parts))
    }

    fn parse_case(&mut self) -> ParseResult<Vec<Node>> {
        self.skip_blanks();
        let mut parts = vec![self.parse_word()?];
        self.skip_blank_lines();
        self.take_keyword("in");
        self.skip_blank_lines();
        while !self.take_keyword("esac") {
            self.take("(");
            while !self.take_operator(")") {
                self.take_operator("|");
                self.skip_blanks();
                self.parse_word()?;
            }
            parts.push(self.parse_list()?);
            self.take_while(|next| ";&".contains(next));
            self.skip_blank_lines();
        }
        Ok(parts)
    }

    fn parse_condition(&mut self) -> ParseResult<Vec<Node>> {
        let mut words = Vec::new();
        while !self.take_keyword("]]") {
            let start = self.offset;
            words.push(match self.take_while(|next| "&|<>()".contains(next)) {
                "" => self.parse_word()?,
                operator => self.make_node(NodeKind::Bare, start, operator, Vec::new()),
            });
            self.skip_blank_lines();
        }
        Ok(words)
    }

    fn parse_simple_command(&mut self, redirections: &mut Vec<Node>) -> ParseResult<Node> {
        let start = self.offset;
        let mut parts = Vec::new();
        let mut command_name = None;
        loop {
            if let Some(redirection) = self.parse_redirection()? {
                redirections.push(redirection);
            } else if !self.peek_word().is_empty() || self.is_at_process_substitution() {
                // As in bash, also parse the arguments of `export`, `local` and `declare` as
                // assignments.
                let may_assign =
                    matches!(command_name, None | Some("export" | "local" | "declare"));
                let assignment = if may_assign { self.parse_assignment()? } else { None };
                let part = assignment.map_or_else(|| self.parse_word(), Ok)?;
                if part.kind != NodeKind::Assignment {
                    command_name.get_or_insert(&self.text[part.byte_range.clone()]);
                }
                parts.push(part);
            } else if parts.is_empty() && redirections.is_empty() {
                return self.expected("a command");
            } else {
                return Ok(self.make_node(NodeKind::Command, start, "", parts));
            }
        }
    }

    fn parse_assignment(&mut self) -> ParseResult<Option<Node>> {
        let (start, name) = (self.offset, self.take_variable_name());
        let appends = self.take("+");
        if name.is_empty() || !self.take("=") {
            self.offset = start;
            return Ok(None);
        }
        let mut parts = Vec::new();
        parts.extend(appends.then(|| self.make_node(NodeKind::Variable, start, name, Vec::new())));
        if self.skip_balanced('(') {
            parts.push(self.make_node(NodeKind::Unknown, start, "an array", Vec::new()));
        } else if self.rest().starts_with(|next| !DELIMITERS.contains(next)) {
            parts.push(self.parse_word()?);
        }
        Ok(Some(self.make_node(NodeKind::Assignment, start, name, parts)))
    }

    fn parse_redirection(&mut self) -> ParseResult<Option<Node>> {
        self.skip_blanks();
        let (start, number) = (self.offset, self.take_while(|next| next.is_ascii_digit()));
        let is_next = |candidate: &&str| {
            (number.is_empty() || !candidate.starts_with('&')) && {
                !self.is_at_process_substitution() && self.take(candidate)
            }
        };
        let Some(operator) = REDIRECTIONS.into_iter().find(is_next) else {
            self.offset = start;
            return Ok(None);
        };
        self.skip_blanks();
        let target = self.parse_word()?;
        if matches!(operator, "<<" | "<<-") {
            self.pending_heredocs
                .push(self.text[target.byte_range.clone()].replace(['\'', '"', '\\'], ""));
        }
        Ok(Some(self.make_node(
            NodeKind::Redirection,
            start,
            &format!("{number}{operator}"),
            vec![target],
        )))
    }
}
