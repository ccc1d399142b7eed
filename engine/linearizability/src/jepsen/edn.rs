//! Parses EDN (Clojure's data notation) into JSON values. Keywords and symbols become strings, and
//! lists and sets become arrays.

use serde_json::{Map, Value};

/// Maximum nesting depth that the parser accepts.
const MAX_DEPTH: usize = 64;

/// An EDN parser that stores the unparsed rest of a line.
pub(super) struct EdnParser<'a>(pub(super) &'a str);

impl<'a> EdnParser<'a> {
    /// Skips whitespace and commas. Returns `true` if the rest of the line is empty or a comment.
    pub(super) fn is_done(&mut self) -> bool {
        self.0 = self
            .0
            .trim_start_matches(|character: char| character.is_whitespace() || character == ',');
        self.0.is_empty() || self.0.starts_with(';')
    }

    /// Parses the next value, or returns an error message.
    pub(super) fn parse_value(&mut self) -> Result<Value, String> {
        self.parse_nested(MAX_DEPTH)
    }

    fn parse_nested(&mut self, depth: usize) -> Result<Value, String> {
        let depth =
            depth.checked_sub(1).ok_or("the EDN values in this line are nested too deeply")?;
        if self.is_done() {
            return Err("expected a value, but reached the end of the line".to_owned());
        }
        if self.consume_prefix("\"") {
            self.parse_string().map(Value::String)
        } else if self.consume_prefix("[") {
            self.parse_items("]", depth).map(Value::Array)
        } else if self.consume_prefix("(") {
            self.parse_items(")", depth).map(Value::Array)
        } else if self.consume_prefix("#{") {
            self.parse_items("}", depth).map(Value::Array)
        } else if self.consume_prefix("{") {
            self.parse_map(depth).map(Value::Object)
        } else {
            Ok(match self.next_word() {
                "" => {
                    return Err(format!(
                        "found `{}` without a matching opening bracket",
                        &self.0[..1]
                    ));
                }
                "nil" => Value::Null,
                "true" => Value::Bool(true),
                "false" => Value::Bool(false),
                // Skip a tag such as `#jepsen.history.Op`, and parse the value that follows it.
                tag if tag.starts_with('#') && !tag.starts_with("##") => {
                    self.parse_nested(depth)?
                }
                word => match word.trim_end_matches('N').parse::<i64>() {
                    Ok(number) => number.into(),
                    Err(_) => word.trim_prefix(':').into(),
                },
            })
        }
    }

    fn consume_prefix(&mut self, start: &str) -> bool {
        self.0.strip_prefix(start).map(|rest| self.0 = rest).is_some()
    }

    fn next_word(&mut self) -> &'a str {
        let end = self
            .0
            .find(|character: char| character.is_whitespace() || ",;\"[](){}".contains(character));
        let (word, rest) = self.0.split_at(end.unwrap_or(self.0.len()));
        self.0 = rest;
        word
    }

    fn parse_items(&mut self, end: &str, depth: usize) -> Result<Vec<Value>, String> {
        let mut items = Vec::new();
        while !self.is_done() {
            if self.consume_prefix(end) {
                return Ok(items);
            }
            items.push(self.parse_nested(depth)?);
        }
        Err(format!("expected a closing `{end}`, but reached the end of the line"))
    }

    fn parse_map(&mut self, depth: usize) -> Result<Map<String, Value>, String> {
        let (mut items, mut map) = (self.parse_items("}", depth)?.into_iter(), Map::new());
        while let Some(key) = items.next() {
            let key = if let Value::String(key) = key { key } else { key.to_string() };
            map.insert(key, items.next().ok_or("a map contains a key without a value")?);
        }
        Ok(map)
    }

    /// Parses the rest of a string whose opening quotation mark has already been consumed.
    fn parse_string(&mut self) -> Result<String, String> {
        let mut end = 0;
        while self.0.as_bytes().get(end) != Some(&b'"') {
            let byte =
                self.0.as_bytes().get(end).ok_or("a string has no closing quotation mark")?;
            end += if *byte == b'\\' { 2 } else { 1 };
        }
        let text = &self.0[..end];
        self.0 = &self.0[end + 1..];
        if !text.contains('\\') {
            return Ok(text.to_owned());
        }
        // Decode the string as JSON, because EDN uses the same escape sequences.
        serde_json::from_str(&format!("\"{text}\""))
            .map_err(|_| "a string contains an invalid escape sequence".into())
    }
}
