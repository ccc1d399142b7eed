//! Parses the words of a bash script, including quotes, variables and command substitutions.

use super::syntax::{DELIMITERS, Node, NodeKind, ParseResult, Parser};

/// Characters that start an escape, a quoted string or an expansion inside a shell word.
const SPECIAL_CHARACTERS: &str = "\\'\"$`";

impl<'a> Parser<'a> {
    /// Returns whether the remaining input starts with a process substitution, `<(` or `>(`.
    pub(super) fn is_at_process_substitution(&self) -> bool {
        self.rest().starts_with("<(") || self.rest().starts_with(">(")
    }

    /// Consumes and returns a variable name. Returns an empty string if the input does not start
    /// with a name.
    pub(super) fn take_variable_name(&mut self) -> &'a str {
        let is_number = self.rest().starts_with(|next: char| next.is_ascii_digit());
        self.take_while(|next| !is_number && (next.is_ascii_alphanumeric() || next == '_'))
    }

    pub(super) fn parse_word(&mut self) -> ParseResult<Node> {
        let (start, mut parts) = (self.offset, Vec::new());
        if self.is_at_process_substitution() {
            self.offset += 2;
            let parts = vec![self.parse_list_until(")")?];
            return Ok(self.make_node(NodeKind::Unknown, start, "a process substitution", parts));
        }
        while self.rest().starts_with(|next| !DELIMITERS.contains(next)) {
            parts.push(self.parse_word_part(false)?);
        }
        let bare = parts.iter().filter(|part| part.kind == NodeKind::Bare);
        let bare: String = bare.map(|part| &*part.text).collect();
        let has_braces = bare.contains('{') && (bare.contains(',') || bare.contains(".."));
        match () {
            () if parts.is_empty() => self.expected("a word"),
            () if has_braces || self.text[start..].starts_with('~') => {
                Ok(self.make_node(NodeKind::Unknown, start, "an expansion of braces or `~`", parts))
            }
            () => Ok(self.make_node(NodeKind::Word, start, "", parts)),
        }
    }

    fn parse_word_part(&mut self, is_quoted: bool) -> ParseResult<Node> {
        let start = self.offset;
        let (kind, text, parts) = if self.take("\\\n") {
            (NodeKind::Bare, "", Vec::new())
        } else if self.take("\\") {
            let is_escaped = |next: &char| !is_quoted || "\\\"$`".contains(*next);
            let length = self.rest().chars().next().filter(is_escaped).map_or(0, char::len_utf8);
            self.offset += length;
            (NodeKind::Literal, &self.text[start + length.min(1)..self.offset], Vec::new())
        } else if !is_quoted && self.take("'") {
            (NodeKind::Literal, self.take_until_quote('\'', false)?, Vec::new())
        } else if self.take("\"") {
            let mut parts = Vec::new();
            while !self.take("\"") {
                if self.rest().is_empty() {
                    return self.expected("a closing `\"`");
                }
                parts.push(self.parse_word_part(true)?);
            }
            (NodeKind::Quoted, "", parts)
        } else if self.take("`") {
            self.parse_backticks()?
        } else if self.take("$") {
            self.parse_dollar(is_quoted)?
        } else if is_quoted {
            (
                NodeKind::Literal,
                self.take_while(|next| next == '\'' || !SPECIAL_CHARACTERS.contains(next)),
                Vec::new(),
            )
        } else {
            let is_plain = |next| !SPECIAL_CHARACTERS.contains(next) && !DELIMITERS.contains(next);
            (NodeKind::Bare, self.take_while(is_plain), Vec::new())
        };
        Ok(self.make_node(kind, start, text, parts))
    }

    /// Returns the text up to the closing `quote`, and consumes both the text and the quote.
    fn take_until_quote(&mut self, quote: char, has_escapes: bool) -> ParseResult<&'a str> {
        let (rest, mut is_escaped) = (self.rest(), false);
        let found = rest.find(|next| {
            let is_end = next == quote && !is_escaped;
            is_escaped = has_escapes && next == '\\' && !is_escaped;
            is_end
        });
        let Some(length) = found else { return self.expected(&format!("a closing {quote}")) };
        self.offset += length + 1;
        Ok(&rest[..length])
    }

    fn parse_backticks(&mut self) -> ParseResult<(NodeKind, &'a str, Vec<Node>)> {
        let (start, text) = (self.offset, self.take_until_quote('`', true)?);
        if ["\\\\", "\\$", "\\`", "\\\""].iter().any(|escape| text.contains(escape)) {
            return Ok((NodeKind::Unknown, "an escape in backticks", Vec::new()));
        }
        Ok((NodeKind::Output, "", vec![self.for_range(start..self.offset - 1).parse_all()?]))
    }

    fn parse_dollar(&mut self, is_quoted: bool) -> ParseResult<(NodeKind, &'a str, Vec<Node>)> {
        let (start, rest) = (self.offset, self.rest());
        let (kind, text) = if self.skip_arithmetic() || self.skip_balanced('[') {
            (NodeKind::Unknown, "arithmetic")
        } else if self.take("(") {
            return Ok((NodeKind::Output, "", vec![self.parse_list_until(")")?]));
        } else if !is_quoted && self.take("'") {
            self.take_until_quote('\'', true)?;
            (NodeKind::Unknown, "`$'…'`")
        } else if self.skip_balanced('{') {
            // Treat everything between the braces as the variable name. The interpreter reports a
            // name such as `a:-b` as unsupported.
            (NodeKind::Variable, &self.text[start + 1..self.offset - 1])
        } else if rest.starts_with(|next: char| next.is_ascii_digit() || "@*#?!$-".contains(next)) {
            self.offset += 1;
            (NodeKind::Variable, &rest[..1])
        } else {
            match self.take_variable_name() {
                "" => (NodeKind::Literal, "$"),
                name => (NodeKind::Variable, name),
            }
        };
        Ok((kind, text, Vec::new()))
    }
}
