//! Reads EDN values as JSON's: keywords and symbols become texts, lists and sets arrays.

use serde_json::{Map, Value};

/// The deepest nesting that is read.
const DEPTH: usize = 64;

/// The rest of a line.
pub(super) struct Reader<'a>(pub(super) &'a str);

impl<'a> Reader<'a> {
    /// Whether only white space, commas and a comment are left.
    pub(super) fn is_done(&mut self) -> bool {
        self.0 = self.0.trim_start_matches(|it: char| it.is_whitespace() || it == ',');
        self.0.is_empty() || self.0.starts_with(';')
    }

    /// Reads the next value. The error says what is wrong.
    pub(super) fn value(&mut self) -> Result<Value, String> {
        self.nested(DEPTH)
    }

    fn nested(&mut self, depth: usize) -> Result<Value, String> {
        let depth = depth.checked_sub(1).ok_or("values are nested too deeply")?;
        if self.is_done() {
            return Err("the line ends where a value should follow".to_owned());
        }
        if self.take("\"") {
            self.text().map(Value::String)
        } else if self.take("[") {
            self.items("]", depth).map(Value::Array)
        } else if self.take("(") {
            self.items(")", depth).map(Value::Array)
        } else if self.take("#{") {
            self.items("}", depth).map(Value::Array)
        } else if self.take("{") {
            self.map(depth).map(Value::Object)
        } else {
            Ok(match self.word() {
                "" => return Err(format!("`{}` closes nothing", &self.0[..1])),
                "nil" => Value::Null,
                "true" => Value::Bool(true),
                "false" => Value::Bool(false),
                // A tag, as in `#jepsen.history.Op{…}`.
                tag if tag.starts_with('#') && !tag.starts_with("##") => self.nested(depth)?,
                word => match word.trim_end_matches('N').parse::<i64>() {
                    Ok(number) => number.into(),
                    Err(_) => word.strip_prefix(':').unwrap_or(word).into(),
                },
            })
        }
    }

    fn take(&mut self, start: &str) -> bool {
        self.0.strip_prefix(start).map(|rest| self.0 = rest).is_some()
    }

    fn word(&mut self) -> &'a str {
        let end = self.0.find(|it: char| it.is_whitespace() || ",;\"[](){}".contains(it));
        let (word, rest) = self.0.split_at(end.unwrap_or(self.0.len()));
        self.0 = rest;
        word
    }

    fn items(&mut self, end: &str, depth: usize) -> Result<Vec<Value>, String> {
        let mut items = Vec::new();
        while !self.is_done() {
            if self.take(end) {
                return Ok(items);
            }
            items.push(self.nested(depth)?);
        }
        Err(format!("the line ends before `{end}`"))
    }

    fn map(&mut self, depth: usize) -> Result<Map<String, Value>, String> {
        let (mut items, mut map) = (self.items("}", depth)?.into_iter(), Map::new());
        while let Some(key) = items.next() {
            let key = if let Value::String(key) = key { key } else { key.to_string() };
            map.insert(key, items.next().ok_or("a key of a map has no value")?);
        }
        Ok(map)
    }

    /// The rest of a text, whose opening quotation mark is read.
    fn text(&mut self) -> Result<String, String> {
        let mut end = 0;
        while self.0.as_bytes().get(end) != Some(&b'"') {
            let byte = self.0.as_bytes().get(end).ok_or("the line ends inside a text")?;
            end += if *byte == b'\\' { 2 } else { 1 };
        }
        let text = &self.0[..end];
        self.0 = &self.0[end + 1..];
        if !text.contains('\\') {
            return Ok(text.to_owned());
        }
        // EDN has JSON's escapes.
        serde_json::from_str(&format!("\"{text}\"")).map_err(|_| "a text has a wrong escape".into())
    }
}
