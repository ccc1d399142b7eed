//! The syntax tree of a bash script. The interpreter in `backends/go/shell/` gets it as JSON.
//!
//! Constructs that the interpreter lacks are read as far as it takes to find their end, so that a
//! script with them can still be split and given to bash.

use std::ops::Range;

use serde::Serialize;

/// The kind of a [`Node`], and the meaning of its text and parts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(super) enum Kind {
    /// Statements, one after the other.
    List,
    And,
    Or,
    Not,
    Pipeline,
    Background,
    Subshell,
    /// Condition, branch, and perhaps the other branch.
    If,
    /// Condition and body. The text is `while` or `until`.
    Loop,
    /// Body and words. The text is the variable.
    For,
    /// The text is its name.
    Function,
    /// A command, and then its redirections.
    Redirected,
    /// The text is the operator, as in `2>&`.
    Redirection,
    /// Assignments, and then words.
    Command,
    /// The text is the variable.
    Assignment,
    /// The words of `[[ … ]]`.
    Condition,
    Word,
    /// Text outside of quotes, which may be a pattern.
    Bare,
    /// Text that stands for itself.
    Literal,
    /// Parts in double quotes.
    Quoted,
    Variable,
    /// A command substitution.
    Output,
    /// A construct that only bash runs. The text names it.
    Unknown,
}

#[derive(Clone, Debug, Serialize)]
pub(super) struct Node {
    pub(super) kind: Kind,
    pub(super) line: usize,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(super) text: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) parts: Vec<Node>,
    /// The statement's bytes in the script. A statement of a list has its `;` or line end, too.
    #[serde(skip)]
    pub(super) at: Range<usize>,
}

/// The result, or the line and the reason of a mistake.
pub(crate) type Parsed<T> = Result<T, (usize, String)>;

/// Characters that end a word.
pub(super) const DELIMITERS: &str = " \t\n;&|<>()";

/// Words that end a list.
const CLOSERS: [&str; 8] = ["then", "elif", "else", "fi", "do", "done", "esac", "}"];

/// Operators of redirections; none begins with an earlier one.
const REDIRECTIONS: [&str; 12] =
    ["&>>", "&>", ">>", ">&", ">|", ">", "<<<", "<<-", "<<", "<&", "<>", "<"];

/// Deepest nesting, so that no script overflows the stack.
const MAX_DEPTH: usize = 40;

/// The list of the statements in `text`.
pub(super) fn parse(text: &str) -> Parsed<Node> {
    let line_ends: Vec<usize> = text.match_indices('\n').map(|(at, _)| at).collect();
    Parser { text, line_ends: &line_ends, at: 0, depth: 0, documents: Vec::new() }.all()
}

#[derive(Clone)]
pub(super) struct Parser<'a> {
    pub(super) text: &'a str,
    line_ends: &'a [usize],
    pub(super) at: usize,
    depth: usize,
    /// The last lines of the here-documents that begin at the next line end.
    documents: Vec<String>,
}

impl<'a> Parser<'a> {
    pub(super) fn rest(&self) -> &'a str {
        &self.text[self.at..]
    }

    pub(super) fn node(&self, kind: Kind, start: usize, text: &str, parts: Vec<Node>) -> Node {
        Node { kind, line: self.line(start), text: text.to_owned(), parts, at: start..self.at }
    }

    fn line(&self, at: usize) -> usize {
        self.line_ends.partition_point(|end| *end < at) + 1
    }

    pub(super) fn expected<T>(&self, what: &str) -> Parsed<T> {
        Err((self.line(self.at), format!("expected {what}")))
    }

    pub(super) fn take(&mut self, text: &str) -> bool {
        let is_there = self.rest().starts_with(text);
        self.at += if is_there { text.len() } else { 0 };
        is_there
    }

    pub(super) fn take_while(&mut self, goes_on: impl Fn(char) -> bool) -> &'a str {
        let rest = self.rest();
        let taken = &rest[..rest.find(|next| !goes_on(next)).unwrap_or(rest.len())];
        self.at += taken.len();
        taken
    }

    /// Skips blanks and a comment.
    fn blanks(&mut self) {
        while self.take(" ") || self.take("\t") || self.take("\\\n") {}
        if self.take("#") {
            self.take_while(|next| next != '\n');
        }
    }

    /// Skips these and line ends, with the here-documents that begin there.
    fn lines(&mut self) {
        self.blanks();
        while self.take("\n") {
            for last in std::mem::take(&mut self.documents) {
                while !self.rest().is_empty()
                    && self.take_while(|next| next != '\n').trim_start_matches('\t') != last
                {
                    self.take("\n");
                }
            }
            self.blanks();
        }
    }

    /// The next word as it is written, to be compared with reserved ones.
    fn peek(&mut self) -> &'a str {
        self.blanks();
        self.rest().split(|next| DELIMITERS.contains(next)).next().unwrap_or_default()
    }

    fn keyword(&mut self, word: &str) -> bool {
        self.peek() == word && self.take(word)
    }

    fn operator(&mut self, operator: &str) -> bool {
        self.blanks();
        self.take(operator)
    }

    /// All statements to the end of the text.
    pub(super) fn all(&mut self) -> Parsed<Node> {
        let list = self.list()?;
        if self.rest().is_empty() { Ok(list) } else { self.expected("a command") }
    }

    /// Statements, and the word or parenthesis that closes them.
    pub(super) fn list_to(&mut self, closer: &str) -> Parsed<Node> {
        let list = self.list()?;
        let is_closed = if closer == ")" { self.take(closer) } else { self.keyword(closer) };
        if is_closed { Ok(list) } else { self.expected(&format!("`{closer}`")) }
    }

    fn list(&mut self) -> Parsed<Node> {
        let (start, mut statements) = (self.at, Vec::new());
        self.lines();
        let ends_case = |rest: &str| rest.starts_with(";;") || rest.starts_with(";&");
        while !(CLOSERS.contains(&self.peek())
            || matches!(self.rest().chars().next(), None | Some(')'))
            || ends_case(self.rest()))
        {
            let start = self.at;
            let mut statement = self.and_or()?;
            if self.operator("&") {
                statement = self.node(Kind::Background, start, "", vec![statement]);
            } else if !ends_case(self.rest()) {
                self.take(";");
            }
            self.lines();
            statements.push(self.node(Kind::List, start, "", vec![statement]));
        }
        Ok(self.node(Kind::List, start, "", statements))
    }

    /// Runs `read` one level further down.
    pub(super) fn nested(&mut self, read: impl Fn(&mut Self) -> Parsed<Node>) -> Parsed<Node> {
        if self.depth == MAX_DEPTH {
            return self.expected("less nesting");
        }
        self.depth += 1;
        let node = read(self);
        self.depth -= 1;
        node
    }

    fn and_or(&mut self) -> Parsed<Node> {
        let (start, mut left) = (self.at, self.pipeline()?);
        for _ in 0..MAX_DEPTH {
            let kind = match () {
                () if self.operator("&&") => Kind::And,
                () if self.operator("||") => Kind::Or,
                () => return Ok(left),
            };
            self.lines();
            let parts = vec![left, self.pipeline()?];
            left = self.node(kind, start, "", parts);
        }
        self.expected("a shorter chain of commands")
    }

    fn pipeline(&mut self) -> Parsed<Node> {
        let start = self.at;
        for (word, kind) in [("!", Kind::Not), ("time", Kind::Unknown)] {
            if self.keyword(word) {
                let parts = vec![self.nested(Self::pipeline)?];
                return Ok(self.node(kind, start, &format!("`{word}`"), parts));
            }
        }
        let (mut kind, mut parts) = (Kind::Pipeline, vec![self.nested(Self::command)?]);
        self.blanks();
        while !self.rest().starts_with("||") && self.take("|") {
            kind = if self.take("&") { Kind::Unknown } else { kind };
            self.lines();
            parts.push(self.nested(Self::command)?);
            self.blanks();
        }
        Ok(if parts.len() == 1 { parts.remove(0) } else { self.node(kind, start, "`|&`", parts) })
    }

    fn command(&mut self) -> Parsed<Node> {
        self.blanks();
        let (start, mut redirections) = (self.at, Vec::new());
        let command = match self.compound()? {
            Some(compound) => compound,
            None => self.simple(&mut redirections)?,
        };
        while let Some(redirection) = self.redirection()? {
            redirections.push(redirection);
        }
        if redirections.is_empty() {
            return Ok(command);
        }
        redirections.insert(0, command);
        Ok(self.node(Kind::Redirected, start, "", redirections))
    }

    fn compound(&mut self) -> Parsed<Option<Node>> {
        let (start, word) = (self.at, self.peek());
        let (kind, text, parts) = match word {
            "" if self.arithmetic() => (Kind::Unknown, "arithmetic", Vec::new()),
            "" if self.take("(") => (Kind::Subshell, "", vec![self.list_to(")")?]),
            "{" if self.take(word) => (Kind::List, "", vec![self.list_to("}")?]),
            "if" if self.take(word) => (Kind::If, "", self.branches()?),
            "while" | "until" if self.take(word) => {
                (Kind::Loop, word, vec![self.list_to("do")?, self.list_to("done")?])
            }
            "for" if self.take(word) => self.for_loop()?,
            "case" if self.take(word) => (Kind::Unknown, "`case`", self.cases()?),
            "[[" if self.take(word) => (Kind::Condition, "", self.condition()?),
            _ => {
                let (is_declared, name) = (self.keyword("function"), self.peek());
                self.take(name);
                let has_parentheses = self.operator("(") && self.operator(")");
                if name.is_empty() || name.contains(['=', '$']) || !(is_declared || has_parentheses)
                {
                    self.at = start;
                    return Ok(None);
                }
                self.lines();
                (Kind::Function, name, vec![self.nested(Self::command)?])
            }
        };
        Ok(Some(self.node(kind, start, text, parts)))
    }

    /// Skips `((…))`. As in bash, `((a); b)` is two subshells.
    pub(super) fn arithmetic(&mut self) -> bool {
        let start = self.at;
        let is_it = self.take("(") && self.balanced('(', ')') && self.take(")");
        self.at = if is_it { self.at } else { start };
        is_it
    }

    /// Skips from `open` to the `close` that belongs to it, if both are there.
    pub(super) fn balanced(&mut self, open: char, close: char) -> bool {
        let mut depth = 0;
        let length = self.rest().starts_with(open).then(|| {
            self.rest().find(|next| {
                depth += i32::from(next == open) - i32::from(next == close);
                depth == 0
            })
        });
        length.flatten().inspect(|length| self.at += length + 1).is_some()
    }

    fn branches(&mut self) -> Parsed<Vec<Node>> {
        let mut parts = vec![self.list_to("then")?, self.list()?];
        if self.keyword("elif") {
            parts.push(self.nested(|inner| {
                let (start, branches) = (inner.at, inner.branches()?);
                Ok(inner.node(Kind::If, start, "", branches))
            })?);
        } else if self.keyword("else") {
            parts.push(self.list_to("fi")?);
        } else if !self.keyword("fi") {
            return self.expected("`fi`");
        }
        Ok(parts)
    }

    fn for_loop(&mut self) -> Parsed<(Kind, &'a str, Vec<Node>)> {
        let (name, mut parts) = (self.peek(), Vec::new());
        self.take(name);
        self.arithmetic();
        self.lines();
        let has_words = self.keyword("in");
        while has_words && !self.peek().is_empty() {
            parts.push(self.word()?);
        }
        self.take(";");
        self.list_to("do")?;
        parts.insert(0, self.list_to("done")?);
        let (kind, text) =
            if has_words { (Kind::For, name) } else { (Kind::Unknown, "`for` without `in`") };
        Ok((kind, text, parts))
    }

    fn cases(&mut self) -> Parsed<Vec<Node>> {
        self.blanks();
        let mut parts = vec![self.word()?];
        self.lines();
        self.keyword("in");
        self.lines();
        while !self.keyword("esac") {
            self.take("(");
            while !self.operator(")") {
                self.operator("|");
                self.blanks();
                self.word()?;
            }
            parts.push(self.list()?);
            self.take_while(|next| ";&".contains(next));
            self.lines();
        }
        Ok(parts)
    }

    fn condition(&mut self) -> Parsed<Vec<Node>> {
        let mut words = Vec::new();
        while !self.keyword("]]") {
            let start = self.at;
            words.push(match self.take_while(|next| "&|<>()".contains(next)) {
                "" => self.word()?,
                operator => self.node(Kind::Bare, start, operator, Vec::new()),
            });
            self.lines();
        }
        Ok(words)
    }

    fn simple(&mut self, redirections: &mut Vec<Node>) -> Parsed<Node> {
        let (start, mut parts) = (self.at, Vec::<Node>::new());
        loop {
            if let Some(redirection) = self.redirection()? {
                redirections.push(redirection);
            } else if !self.peek().is_empty() || self.is_at_process() {
                // As in bash, the arguments of `export` and `local` are assignments, too.
                let mut words = parts.iter().filter(|part| part.kind != Kind::Assignment);
                let name = words.next().map(|word| &self.text[word.at.clone()]);
                let may_assign = matches!(name, None | Some("export" | "local" | "declare"));
                let assignment = if may_assign { self.assignment()? } else { None };
                parts.push(assignment.map_or_else(|| self.word(), Ok)?);
            } else if parts.is_empty() && redirections.is_empty() {
                return self.expected("a command");
            } else {
                return Ok(self.node(Kind::Command, start, "", parts));
            }
        }
    }

    fn assignment(&mut self) -> Parsed<Option<Node>> {
        let (start, name) = (self.at, self.name());
        let appends = self.take("+");
        if name.is_empty() || !self.take("=") {
            self.at = start;
            return Ok(None);
        }
        let mut parts = Vec::new();
        parts.extend(appends.then(|| self.node(Kind::Variable, start, name, Vec::new())));
        if self.balanced('(', ')') {
            parts.push(self.node(Kind::Unknown, start, "an array", Vec::new()));
        } else if self.rest().starts_with(|next| !DELIMITERS.contains(next)) {
            parts.push(self.word()?);
        }
        Ok(Some(self.node(Kind::Assignment, start, name, parts)))
    }

    fn redirection(&mut self) -> Parsed<Option<Node>> {
        self.blanks();
        let (start, number) = (self.at, self.take_while(|next| next.is_ascii_digit()));
        let is_next = |it: &&str| {
            (number.is_empty() || !it.starts_with('&')) && {
                !self.is_at_process() && self.take(it)
            }
        };
        let Some(operator) = REDIRECTIONS.into_iter().find(is_next) else {
            self.at = start;
            return Ok(None);
        };
        self.blanks();
        let target = self.word()?;
        if matches!(operator, "<<" | "<<-") {
            self.documents.push(self.text[target.at.clone()].replace(['\'', '"', '\\'], ""));
        }
        Ok(Some(self.node(Kind::Redirection, start, &format!("{number}{operator}"), vec![target])))
    }
}
