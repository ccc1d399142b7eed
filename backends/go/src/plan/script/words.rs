//! The words of a bash script: quotes, variables and command substitutions.

use super::syntax::{DELIMITERS, Kind, Node, Parsed, Parser};

/// Characters with which another part of a word begins.
const SPECIAL: &str = "\\'\"$`";

impl<'a> Parser<'a> {
    /// Whether a process substitution comes next.
    pub(super) fn is_at_process(&self) -> bool {
        self.rest().starts_with("<(") || self.rest().starts_with(">(")
    }

    /// The name of a variable; empty if none comes next.
    pub(super) fn name(&mut self) -> &'a str {
        let is_number = self.rest().starts_with(|next: char| next.is_ascii_digit());
        self.take_while(|next| !is_number && (next.is_ascii_alphanumeric() || next == '_'))
    }

    pub(super) fn word(&mut self) -> Parsed<Node> {
        let (start, mut parts) = (self.at, Vec::new());
        if self.is_at_process() {
            self.at += 2;
            let parts = vec![self.list_to(")")?];
            return Ok(self.node(Kind::Unknown, start, "a process substitution", parts));
        }
        while self.rest().starts_with(|next| !DELIMITERS.contains(next)) {
            parts.push(self.part(false)?);
        }
        let bare = parts.iter().filter(|part| part.kind == Kind::Bare);
        let bare: String = bare.map(|part| &*part.text).collect();
        let has_braces = bare.contains('{') && (bare.contains(',') || bare.contains(".."));
        match () {
            () if parts.is_empty() => self.expected("a word"),
            () if has_braces || self.text[start..].starts_with('~') => {
                Ok(self.node(Kind::Unknown, start, "an expansion of braces or `~`", parts))
            }
            () => Ok(self.node(Kind::Word, start, "", parts)),
        }
    }

    fn part(&mut self, is_quoted: bool) -> Parsed<Node> {
        let start = self.at;
        let (kind, text, parts) = if self.take("\\\n") {
            (Kind::Bare, "", Vec::new())
        } else if self.take("\\") {
            let is_escaped = |next: &char| !is_quoted || "\\\"$`".contains(*next);
            let length = self.rest().chars().next().filter(is_escaped).map_or(0, char::len_utf8);
            self.at += length;
            (Kind::Literal, &self.text[start + length.min(1)..self.at], Vec::new())
        } else if !is_quoted && self.take("'") {
            (Kind::Literal, self.until('\'', false)?, Vec::new())
        } else if self.take("\"") {
            let mut parts = Vec::new();
            while !self.take("\"") {
                if self.rest().is_empty() {
                    return self.expected("a closing `\"`");
                }
                parts.push(self.part(true)?);
            }
            (Kind::Quoted, "", parts)
        } else if self.take("`") {
            self.backticks()?
        } else if self.take("$") {
            self.dollar(is_quoted)?
        } else if is_quoted {
            (Kind::Literal, self.take_while(|it| it == '\'' || !SPECIAL.contains(it)), Vec::new())
        } else {
            let is_plain = |next| !SPECIAL.contains(next) && !DELIMITERS.contains(next);
            (Kind::Bare, self.take_while(is_plain), Vec::new())
        };
        Ok(self.node(kind, start, text, parts))
    }

    /// The text up to `quote`, which is skipped, too.
    fn until(&mut self, quote: char, has_escapes: bool) -> Parsed<&'a str> {
        let (rest, mut is_escaped) = (self.rest(), false);
        let found = rest.find(|next| {
            let is_end = next == quote && !is_escaped;
            is_escaped = has_escapes && next == '\\' && !is_escaped;
            is_end
        });
        let Some(length) = found else { return self.expected(&format!("a closing {quote}")) };
        self.at += length + 1;
        Ok(&rest[..length])
    }

    fn backticks(&mut self) -> Parsed<(Kind, &'a str, Vec<Node>)> {
        let (mut inner, text) = (self.clone(), self.until('`', true)?);
        if ["\\\\", "\\$", "\\`", "\\\""].iter().any(|escape| text.contains(escape)) {
            return Ok((Kind::Unknown, "an escape in backticks", Vec::new()));
        }
        inner.text = &self.text[..self.at - 1];
        Ok((Kind::Output, "", vec![inner.all()?]))
    }

    fn dollar(&mut self, is_quoted: bool) -> Parsed<(Kind, &'a str, Vec<Node>)> {
        let (start, rest) = (self.at, self.rest());
        let (kind, text) = if self.arithmetic() || self.balanced('[', ']') {
            (Kind::Unknown, "arithmetic")
        } else if self.take("(") {
            return Ok((Kind::Output, "", vec![self.list_to(")")?]));
        } else if !is_quoted && self.take("'") {
            self.until('\'', true)?;
            (Kind::Unknown, "`$'…'`")
        } else if self.balanced('{', '}') {
            // The interpreter knows no variable with a name such as `a:-b`, and says so.
            (Kind::Variable, &self.text[start + 1..self.at - 1])
        } else if rest.starts_with(|next: char| next.is_ascii_digit() || "@*#?!$-".contains(next)) {
            self.at += 1;
            (Kind::Variable, &rest[..1])
        } else {
            match self.name() {
                "" => (Kind::Literal, "$"),
                name => (Kind::Variable, name),
            }
        };
        Ok((kind, text, Vec::new()))
    }
}
