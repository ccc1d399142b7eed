//! Parses EDN (Clojure's data notation) into JSON values. Keywords and symbols become strings, and
//! lists and sets become arrays.

use std::borrow::Cow;

use clojure_reader::edn::{self, Edn};
use clojure_reader::error::Code;
use regex_lite::{Captures, Regex};
use serde_json::Value;

/// Maximum nesting depth of the values that are converted to JSON. The keys and values of the
/// checked data types are never nested more deeply.
const MAX_DEPTH: usize = 4;

/// The message for parse errors that [`normalize_tokens`] may be able to fix.
pub(crate) const UNSUPPORTED_TOKEN: &str = "a number, an escape sequence or a tag is not valid EDN";

/// Parses the first EDN value in `text`. Returns the value and the remaining text, or an error
/// message.
pub(crate) fn read(text: &str) -> Result<(Value, &str), String> {
    let (value, rest) = edn::read(text).map_err(|error| match error.code {
        Code::UnexpectedEOF => {
            "the input ends too early. A closing bracket, a closing quotation mark or a value is \
             missing"
                .into()
        }
        Code::UnmatchedDelimiter(bracket) => {
            format!("found `{bracket}` without a matching opening bracket")
        }
        Code::HashMapDuplicateKey | Code::SetDuplicateKey => {
            "a map or a set contains the same key twice".into()
        }
        Code::InvalidChar | Code::InvalidKeyword => {
            "a character literal or a keyword is not valid EDN".into()
        }
        _ => UNSUPPORTED_TOKEN.to_owned(),
    })?;
    Ok((edn_to_json(&value, MAX_DEPTH), rest))
}

fn edn_to_json(value: &Edn<'_>, depth: usize) -> Value {
    let convert_nested =
        |value| if depth == 0 { Value::Array(Vec::new()) } else { edn_to_json(value, depth - 1) };
    match value {
        Edn::Nil => Value::Null,
        Edn::Bool(flag) => (*flag).into(),
        Edn::Int(number) => (*number).into(),
        Edn::Key(text) | Edn::Symbol(text) | Edn::Str(text) => text.as_ref().into(),
        Edn::Vector(items) | Edn::List(items) => items.iter().map(convert_nested).collect(),
        Edn::Set(items) => items.iter().map(convert_nested).collect(),
        Edn::Map(fields) => {
            let name = |key| match convert_nested(key) {
                Value::String(name) => name,
                other => other.to_string(),
            };
            fields.iter().map(|(key, value)| (name(key), convert_nested(value))).collect()
        }
        // Ignore the tag of a value such as `#jepsen.history.Op{…}`.
        Edn::Tagged(_, value) => convert_nested(value),
        other => other.to_string().into(),
    }
}

/// Rewrites the tokens that Clojure prints but `clojure_reader` rejects.
///
/// Escapes such as `\f` become their characters, `7N` becomes `7`, and `##Inf` and `1.5M` become
/// strings. Line numbers do not change.
pub(crate) fn normalize_tokens(text: &str) -> Cow<'_, str> {
    let token = Regex::new(r#"#?"(\\.|[^"\\\n])*"|[^\s,;"\[\](){}]+"#).expect("valid");
    let quote = |text: &str| {
        let escaped = text.replace('\\', r"\\").replace('"', r#"\""#);
        format!("\"{}\"", escaped.replace('\n', r"\n").replace('\r', r"\r"))
    };
    token.replace_all(text, |captures: &Captures<'_>| match &captures[0] {
        token if token == "#" || token == "#_" || token.starts_with(':') => token.to_owned(),
        token if token.ends_with('"') => match token.trim_start_matches('#') {
            text if read(text).is_ok() => text.to_owned(),
            text => quote(&serde_json::from_str(text).unwrap_or_else(|_| text.to_owned())),
        },
        token
            if read(token).is_err_and(|error| error == UNSUPPORTED_TOKEN)
                || token.starts_with("##") =>
        {
            let number = token.trim_end_matches('N').parse::<i64>();
            number.map_or_else(|_| quote(token), |number| number.to_string())
        }
        token => token.to_owned(),
    })
}
