//! Parses a TOML file with readable error messages, and deserializes special kinds of values.

use std::fmt::Display;
use std::str::FromStr;

use anyhow::{Result, anyhow};
pub(super) use grader_base::settings::word;
use protocol::{cut, harmless};
use serde::de::{self, Deserialize, DeserializeOwned, Deserializer};

use super::wording;
use crate::files;
use class_late_work::time::Moment;

/// No-break space characters, which often appear in text copied from a web page or a word
/// processor.
const NO_BREAK_SPACES: [char; 2] = ['\u{a0}', '\u{202f}'];

/// Replaces the no-break spaces in `text` with ordinary spaces, unless `text` is already valid
/// TOML.
pub(super) fn with_plain_spaces(text: &str) -> String {
    let is_broken = text.contains(NO_BREAK_SPACES) && text.parse::<toml::Table>().is_err();
    if is_broken { text.replace(NO_BREAK_SPACES, " ") } else { text.to_owned() }
}

/// Returns the beginning of `text`, sanitized, for quoting in an error message.
pub fn excerpt(text: &str) -> String {
    const MAX_CHARS: usize = 200;
    match text.char_indices().nth(MAX_CHARS) {
        Some((end, _)) => harmless::line(&text[..end]) + "…",
        None => harmless::line(text),
    }
}

/// Parses `text`, the contents of a TOML file.
///
/// # Errors
/// The error message gives the line number and the problem, as in `:2: unknown key ...`. The
/// caller puts the file name in front of it.
pub fn parse<T: DeserializeOwned>(text: &str) -> Result<T> {
    parse_quoting(text, true)
}

/// Like [`parse`], but an error quotes the invalid line only if `may_quote` is true.
pub(super) fn parse_quoting<T: DeserializeOwned>(text: &str, may_quote: bool) -> Result<T> {
    let text = &with_plain_spaces(text);
    toml::from_str(text).map_err(|error| {
        let line_number = files::line_at(text, error.span().map_or(0, |span| span.start));
        let line = text.lines().nth(line_number - 1).unwrap_or_default().trim();
        let reason = harmless::line(&wording::simplify_error(&cut(error.message())));
        let quote = may_quote.then(|| format!(". The line is `{}`", excerpt(line)));
        anyhow!(":{line_number}: {reason}{}", quote.unwrap_or_default())
    })
}

/// Deserializes a date and time, written either as a quoted string or as a TOML date-time.
pub(super) fn deserialize_due_time<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<Moment>, D::Error> {
    let text = match toml::Value::deserialize(deserializer)? {
        toml::Value::String(text) => text,
        other => other.to_string(),
    };
    text.parse().map(Some).map_err(de::Error::custom)
}

/// Deserializes a string with `FromStr`, so that a setting has the same syntax as its command-line
/// flag.
pub(super) fn deserialize_text<'de, D, T>(deserializer: D) -> Result<Option<T>, D::Error>
where
    D: Deserializer<'de>,
    T: FromStr<Err: Display>,
{
    String::deserialize(deserializer)?.parse().map(Some).map_err(de::Error::custom)
}
