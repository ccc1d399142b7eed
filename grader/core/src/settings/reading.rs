//! Reads a TOML file and the values in it.

use std::fmt::Display;
use std::str::FromStr;

use anyhow::{Result, anyhow};
pub(super) use backend::settings::word;
use protocol::{cut, harmless};
use serde::de::{self, Deserialize, DeserializeOwned, Deserializer};

use super::wording;
use crate::files;
use handin::time::Moment;

/// The no-break spaces that come with text from a web page or a word processor.
const NO_BREAK_SPACES: [char; 2] = ['\u{a0}', '\u{202f}'];

/// `text` with ordinary spaces in place of no-break ones, unless it is valid TOML as it is.
pub(super) fn with_plain_spaces(text: &str) -> String {
    let is_broken = text.contains(NO_BREAK_SPACES) && text.parse::<toml::Table>().is_err();
    if is_broken { text.replace(NO_BREAK_SPACES, " ") } else { text.to_owned() }
}

/// The beginning of a line or a value, to be quoted in a message.
pub fn excerpt(text: &str) -> String {
    const MOST_CHARS: usize = 200;
    match text.char_indices().nth(MOST_CHARS) {
        Some((end, _)) => harmless::line(&text[..end]) + "…",
        None => harmless::line(text),
    }
}

/// Reads a TOML file's text.
///
/// # Errors
/// What is wrong in which line, to be put right after the file's name: `:2: there is no key ...`.
pub fn parse<T: DeserializeOwned>(text: &str) -> Result<T> {
    let text = &with_plain_spaces(text);
    toml::from_str(text).map_err(|error| {
        let number = files::line_at(text, error.span().map_or(0, |span| span.start));
        let line = text.lines().nth(number - 1).unwrap_or_default().trim();
        let why = harmless::line(&wording::plain(&cut(error.message())));
        anyhow!(":{number}: {why}, in `{}`", excerpt(line))
    })
}

/// Reads a time in quotation marks, or one of TOML's own.
pub(super) fn moment<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Moment>, D::Error> {
    let text = match toml::Value::deserialize(from)? {
        toml::Value::String(text) => text,
        other => other.to_string(),
    };
    text.parse().map(Some).map_err(de::Error::custom)
}

/// Reads a value that is written as for the flag.
pub(super) fn text<'de, D, T>(from: D) -> Result<Option<T>, D::Error>
where
    D: Deserializer<'de>,
    T: FromStr<Err: Display>,
{
    String::deserialize(from)?.parse().map(Some).map_err(de::Error::custom)
}
