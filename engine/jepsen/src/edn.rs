//! Reads EDN values as JSON's: keywords and symbols become texts, lists and sets arrays.

use std::borrow::Cow;

use clojure_reader::edn::{self, Edn};
use clojure_reader::error::Code;
use regex_lite::{Captures, Regex};
use serde_json::Value;

/// The deepest nesting that is read. What lies deeper is no key or value of a model.
const DEPTH: usize = 4;

/// The reason for an error that [`respelled`] may repair.
pub(crate) const UNKNOWN_SPELLING: &str = "a number, an escape or a tag is no EDN";

/// Reads the first value of `text`, and returns it with the rest. The error says what is wrong.
pub(crate) fn read(text: &str) -> Result<(Value, &str), String> {
    let (value, rest) = edn::read(text).map_err(|error| match error.code {
        Code::UnexpectedEOF => "a bracket or a text is not closed, or a value is missing".into(),
        Code::UnmatchedDelimiter(bracket) => format!("`{bracket}` closes nothing"),
        Code::HashMapDuplicateKey | Code::SetDuplicateKey => "a key occurs twice".into(),
        Code::InvalidChar | Code::InvalidKeyword => "a character or a keyword is no EDN".into(),
        _ => UNKNOWN_SPELLING.to_owned(),
    })?;
    Ok((json(&value, DEPTH), rest))
}

fn json(value: &Edn<'_>, depth: usize) -> Value {
    let inner = |value| if depth == 0 { Value::Array(Vec::new()) } else { json(value, depth - 1) };
    match value {
        Edn::Nil => Value::Null,
        Edn::Bool(flag) => (*flag).into(),
        Edn::Int(number) => (*number).into(),
        Edn::Key(text) | Edn::Symbol(text) | Edn::Str(text) => text.as_ref().into(),
        Edn::Vector(items) | Edn::List(items) => items.iter().map(inner).collect(),
        Edn::Set(items) => items.iter().map(inner).collect(),
        Edn::Map(fields) => {
            let name = |key| match inner(key) {
                Value::String(name) => name,
                other => other.to_string(),
            };
            fields.iter().map(|(key, value)| (name(key), inner(value))).collect()
        }
        // As in `#jepsen.history.Op{…}`.
        Edn::Tagged(_, value) => inner(value),
        other => other.to_string().into(),
    }
}

/// `text` with what Clojure prints and `clojure_reader` refuses in another spelling: escapes such
/// as `\f` as their characters, `7N` as `7`, and `##Inf` or `1.5M` as texts. Lines stay in place.
pub(crate) fn respelled(text: &str) -> Cow<'_, str> {
    let token = Regex::new(r#"#?"(\\.|[^"\\\n])*"|[^\s,;"\[\](){}]+"#).expect("valid");
    let quoted = |text: &str| {
        let escaped = text.replace('\\', r"\\").replace('"', r#"\""#);
        format!("\"{}\"", escaped.replace('\n', r"\n").replace('\r', r"\r"))
    };
    token.replace_all(text, |found: &Captures<'_>| match &found[0] {
        token if token == "#" || token == "#_" || token.starts_with(':') => token.to_owned(),
        token if token.ends_with('"') => match token.trim_start_matches('#') {
            text if read(text).is_ok() => text.to_owned(),
            text => quoted(&serde_json::from_str(text).unwrap_or_else(|_| text.to_owned())),
        },
        token
            if read(token).is_err_and(|why| why == UNKNOWN_SPELLING) || token.starts_with("##") =>
        {
            let number = token.trim_end_matches('N').parse::<i64>();
            number.map_or_else(|_| quoted(token), |number| number.to_string())
        }
        token => token.to_owned(),
    })
}
