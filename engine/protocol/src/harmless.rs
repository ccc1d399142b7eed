//! Sanitizes untrusted text at the point where it is read.
//!
//! A name, a message or a log line may contain commands for a terminal, an XML parser or a CI
//! service. Sanitized text is still readable, but has no effect wherever it is displayed:
//!
//! - Complete escape sequences that set a colour or a style (`ESC [ 31 m`) are removed.
//! - Other control characters (C0, C1), bidirectional controls, line and paragraph separators,
//!   invisible characters and noncharacters are escaped, as in `\u{1b}`. A tab becomes four spaces.
//! - A `::` at the start of a word becomes `: :`. GitHub interprets `::error::` at the start of a
//!   line, and any word may end up at the start of a line.
//! - `##[`, `##vso[` and similar markers get a space, as in `## [`. GitHub, Azure and `TeamCity`
//!   interpret these markers anywhere in a line.
//!
//! Sanitizing is idempotent. It does not limit the length of the text. Use [`cut`](crate::cut())
//! for that.

use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::hint::Hint;
use crate::{Failure, NotObserved, Record, Warning, WarningKind};

/// Sanitizes `text` into a single line. Line breaks are escaped.
#[must_use]
pub fn line(text: &str) -> String {
    let mut sanitizer = Sanitizer::new(text.len());
    sanitizer.feed_str(text);
    sanitizer.finish()
}

/// Sanitizes each line of `text`, and preserves the line breaks.
#[must_use]
pub fn lines(text: &str) -> String {
    let mut sanitizer = Sanitizer::new(text.len());
    for_each_line(text, |part, has_newline| {
        sanitizer.feed_str(part);
        if has_newline {
            sanitizer.end_line();
        }
    });
    sanitizer.finish()
}

/// Sanitizes each line of `text` like `lines`, but preserves the colour and bold escape sequences
/// that the compiler uses.
#[must_use]
pub fn colored_lines(text: &str) -> String {
    let mut sanitizer = Sanitizer::new(text.len());
    for_each_line(text, |part, has_newline| {
        let mut rest = part;
        while let Some(c) = rest.chars().next() {
            let skipped = if let Some(sequence) = leading_color_sequence(rest) {
                sanitizer.flush();
                sanitizer.out.push_str(sequence);
                sequence.len()
            } else {
                sanitizer.feed(c);
                c.len_utf8()
            };
            rest = &rest[skipped..];
        }
        if has_newline {
            sanitizer.end_line();
        }
    });
    sanitizer.finish()
}

/// Sanitizes text that arrives in chunks. The result is the same as calling [`lines`] on the whole
/// text.
#[derive(Debug, Default)]
pub struct Stream {
    sanitizer: Sanitizer,
    /// Buffered bytes that may be the start of an incomplete UTF-8 character.
    pending_bytes: Vec<u8>,
    /// Whether the last character was a carriage return, which may be the start of a CRLF line
    /// ending.
    has_pending_cr: bool,
}

impl Stream {
    /// Processes the next chunk of bytes, and returns the sanitized text. Invalid UTF-8 is replaced
    /// with U+FFFD.
    pub fn take(&mut self, piece: &[u8]) -> String {
        self.pending_bytes.extend_from_slice(piece);
        let bytes = std::mem::take(&mut self.pending_bytes);
        let mut chunks = bytes.utf8_chunks().peekable();
        while let Some(chunk) = chunks.next() {
            self.push_all(chunk.valid());
            if chunks.peek().is_none() {
                self.pending_bytes = chunk.invalid().to_vec();
            } else {
                self.push(char::REPLACEMENT_CHARACTER);
            }
        }
        std::mem::take(&mut self.sanitizer.out)
    }

    /// Returns any remaining buffered text. Call this method after the last chunk.
    pub fn end(&mut self) -> String {
        if !std::mem::take(&mut self.pending_bytes).is_empty() {
            self.push(char::REPLACEMENT_CHARACTER);
        }
        if std::mem::take(&mut self.has_pending_cr) {
            self.sanitizer.feed('\r');
        }
        self.sanitizer.flush();
        std::mem::take(&mut self.sanitizer.out)
    }

    /// Sanitizes `text`, copying runs of plain characters in bulk. Speed matters here, because the
    /// printing process blocks until its output is read, and some processes print gigabytes.
    fn push_all(&mut self, mut text: &str) {
        while let Some(c) = text.chars().next() {
            self.push(c);
            text = &text[c.len_utf8()..];
            if !self.has_pending_cr {
                text = self.sanitizer.copy_plain_prefix(text);
            }
        }
    }

    fn push(&mut self, c: char) {
        if std::mem::take(&mut self.has_pending_cr) && c != '\n' {
            self.sanitizer.feed('\r');
        }
        match c {
            '\n' => self.sanitizer.end_line(),
            '\r' => self.has_pending_cr = true,
            c => self.sanitizer.feed(c),
        }
    }
}

/// Parses untrusted JSON, and sanitizes each string in it into a single line. Values under the keys
/// listed in `paths` are left unchanged, as in [`clean_json`].
///
/// # Errors
/// Fails if the input is not valid JSON, or cannot be deserialized as a `T`.
pub fn from_json<T: DeserializeOwned>(json: &[u8], paths: &[&str]) -> Result<T, serde_json::Error> {
    let mut value: Value = serde_json::from_slice(json)?;
    clean_json(&mut value, paths);
    T::deserialize(value)
}

/// Sanitizes every string in `value`, except for the values under the keys listed in `paths`. Those
/// values are file paths, which would refer to different files if they were changed. The code that
/// displays such a path must sanitize it.
pub fn clean_json(value: &mut Value, paths: &[&str]) {
    match value {
        Value::String(text) => sanitize_in_place(text),
        Value::Array(values) => values.iter_mut().for_each(|value| clean_json(value, paths)),
        Value::Object(fields) => {
            if fields.keys().any(|key| !is_plain(key) && line(key) != *key) {
                let entries = std::mem::take(fields).into_iter();
                *fields = entries.map(|(key, value)| (line(&key), value)).collect();
            }
            for (key, value) in fields {
                if !paths.contains(&key.as_str()) {
                    clean_json(value, paths);
                }
            }
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

impl Failure {
    /// Sanitizes each string of this failure into a single line. If the message has several lines,
    /// all but the first move to the start of the details.
    #[must_use]
    pub fn harmless(self) -> Self {
        let sanitize_and_trim = |text: &str| line(text).trim_end().to_owned();
        // Sanitize before trimming, because a colour sequence may precede the leading whitespace.
        let message = lines(&self.message);
        let mut message = message.trim().lines();
        let first = message.next().map_or_default(sanitize_and_trim);
        let details =
            message.chain(self.details.iter().flat_map(|line| line.lines())).map(sanitize_and_trim);
        let sanitize_hint = |mut hint: Box<Hint>| {
            hint.sentences.iter_mut().for_each(sanitize_in_place);
            hint
        };
        Self {
            kind: self.kind,
            message: first,
            property: self.property.as_deref().map(|name| line(name).into()),
            step: self.step.as_deref().map(line),
            location: self.location.as_deref().map(line),
            details: details.filter(|line| !line.is_empty()).collect(),
            hint: self.hint.map(sanitize_hint),
            detail_hint: self.detail_hint.map(sanitize_hint),
            key: self.key,
        }
    }
}

impl Record {
    /// Sanitizes the messages and other free text of this record, so that each string is a single
    /// line.
    #[must_use]
    pub fn harmless(mut self) -> Self {
        self.failure = self.failure.map(Failure::harmless);
        self.final_failure = self.final_failure.map(|failure| Box::new(failure.harmless()));
        self.log_focus.iter_mut().for_each(|focus| sanitize_in_place(&mut focus.key));
        self.history.iter_mut().for_each(sanitize_in_place);
        for Warning { message, kind } in &mut self.warnings {
            sanitize_in_place(message);
            kind.iter_mut().filter_map(WarningKind::subject_mut).for_each(sanitize_in_place);
        }
        for watched in &mut self.watched {
            sanitize_in_place(&mut watched.property);
            let reason = watched.not_observed.iter_mut();
            reason.filter_map(NotObserved::custom_text_mut).for_each(sanitize_in_place);
        }
        self.measurements.iter_mut().for_each(|measured| sanitize_in_place(&mut measured.name));
        sanitize_in_place(&mut self.trace_hash);
        self
    }
}

/// Replaces `text` with a sanitized single line.
fn sanitize_in_place(text: &mut String) {
    if !is_plain(text) {
        *text = line(text);
    }
}

/// Returns whether `text` contains only characters that never need sanitizing. This is a fast path
/// for the common case.
fn is_plain(text: &str) -> bool {
    text.bytes().all(is_plain_byte)
}

/// Returns whether `byte` is an ASCII character that is safe in any context.
fn is_plain_byte(byte: u8) -> bool {
    matches!(byte, b' '..=b'~') && !matches!(byte, b':' | b'#')
}

/// Calls `callback` for each line of `text`. The arguments are the line without its line ending,
/// and whether it had a line ending.
fn for_each_line(text: &str, mut callback: impl FnMut(&str, bool)) {
    for part in text.split_inclusive('\n') {
        let line = part.trim_suffix('\n');
        let has_newline = line.len() < part.len();
        let line = if has_newline { line.trim_suffix('\r') } else { line };
        callback(line, has_newline);
    }
}

/// Returns the escape sequence at the start of `text` if that sequence sets a colour, sets bold, or
/// resets the style.
fn leading_color_sequence(text: &str) -> Option<&str> {
    let after = text.strip_prefix("\u{1b}[")?;
    let end = after.bytes().take(16).position(|byte| !byte.is_ascii_digit() && byte != b';')?;
    let (numbers, rest) = after.split_at(end);
    let is_color = match numbers.split(';').collect::<Vec<_>>()[..] {
        ["" | "0" | "1"] => true,
        [number] => number.parse().is_ok_and(|code: u8| matches!(code, 31..=36 | 91..=96)),
        ["38", "5", color] => color.parse::<u8>().is_ok(),
        _ => false,
    };
    (is_color && rest.starts_with('m')).then(|| &text[..=text.len() - rest.len()])
}

/// A state machine that sanitizes characters and appends them to an output string.
#[derive(Debug, Default)]
struct Sanitizer {
    out: String,
    /// The last two characters written on the current line, oldest first.
    last_two: [Option<char>; 2],
    marker: MarkerState,
    /// An incomplete escape sequence, buffered until it is clear whether it is a colour sequence.
    pending_escape: String,
}

const ESCAPE: char = '\u{1b}';
/// Maximum length of a colour sequence, in bytes. This is enough for two 24-bit colours and several
/// styles.
const MAX_COLOR_SEQUENCE_BYTES: usize = 64;

/// Tracks how much of a CI command prefix such as `##word[` has been written.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum MarkerState {
    #[default]
    None,
    SingleHash,
    /// The output ends with two or more `#` characters, optionally followed by letters.
    DoubleHash,
}

impl Sanitizer {
    fn new(capacity: usize) -> Self {
        Self { out: String::with_capacity(capacity), ..Self::default() }
    }

    fn feed(&mut self, c: char) {
        match (self.pending_escape.len(), c) {
            (1, '[') | (2..MAX_COLOR_SEQUENCE_BYTES, '0'..='9' | ';' | ':') => {
                return self.pending_escape.push(c);
            }
            (2.., 'm') => return self.pending_escape.clear(),
            _ => self.flush(),
        }
        if c == ESCAPE { self.pending_escape.push(c) } else { self.push_escaped(c) }
    }

    /// Writes the buffered escape sequence in escaped form, because it is not a complete colour
    /// sequence.
    fn flush(&mut self) {
        std::mem::take(&mut self.pending_escape).chars().for_each(|c| self.push_escaped(c));
    }

    fn finish(mut self) -> String {
        self.flush();
        self.out
    }

    fn push_escaped(&mut self, c: char) {
        match c {
            '\t' => "    ".chars().for_each(|space| self.push(space)),
            c if needs_escaping(c) => c.escape_default().for_each(|c| self.push(c)),
            c => self.push(c),
        }
    }

    /// Sanitizes `text` as part of the current line. Runs of plain characters are copied in bulk,
    /// because most input is plain.
    fn feed_str(&mut self, text: &str) {
        let mut rest = self.copy_plain_prefix(text).chars();
        while let Some(c) = rest.next() {
            self.feed(c);
            rest = self.copy_plain_prefix(rest.as_str()).chars();
        }
    }

    /// Copies the prefix of `text` that needs no sanitizing to the output, and returns the rest.
    /// Copies nothing if that prefix is shorter than two bytes, or if an escape sequence or a CI
    /// marker is in progress.
    fn copy_plain_prefix<'a>(&mut self, text: &'a str) -> &'a str {
        let end = text.bytes().position(|byte| !is_plain_byte(byte)).unwrap_or(text.len());
        let (plain, rest) = text.split_at(end);
        match plain.as_bytes() {
            [.., before, last]
                if self.marker == MarkerState::None && self.pending_escape.is_empty() =>
            {
                self.out.push_str(plain);
                self.last_two = [*before, *last].map(|byte| Some(char::from(byte)));
                rest
            }
            _ => text,
        }
    }

    fn push(&mut self, c: char) {
        let [before, last] = self.last_two;
        let begins_word = before.is_none_or(char::is_whitespace);
        if c == ':' && last == Some(':') && begins_word
            || c == '[' && self.marker == MarkerState::DoubleHash
        {
            self.write(' ');
        }
        self.write(c);
    }

    fn write(&mut self, c: char) {
        self.out.push(c);
        self.last_two = [self.last_two[1], Some(c)];
        self.marker = match (c, self.marker) {
            ('#', MarkerState::None) => MarkerState::SingleHash,
            ('#', _) => MarkerState::DoubleHash,
            (c, MarkerState::DoubleHash) if c.is_ascii_alphabetic() => MarkerState::DoubleHash,
            _ => MarkerState::None,
        };
    }

    fn end_line(&mut self) {
        self.flush();
        self.out.push('\n');
        self.last_two = [None; 2];
        self.marker = MarkerState::None;
    }
}

/// Returns whether `c` must be escaped, because a terminal or parser might interpret or reject it.
fn needs_escaping(c: char) -> bool {
    let is_separator = matches!(c, '\u{2028}' | '\u{2029}');
    c.is_control() || is_bidi_control(c) || is_invisible(c) || is_noncharacter(c) || is_separator
}

/// Returns whether `c` is an invisible character that no writing system needs. Such a character
/// could make one name look identical to another name.
fn is_invisible(c: char) -> bool {
    matches!(c, '\u{180e}' | '\u{200b}' | '\u{2060}'..='\u{2064}' | '\u{feff}')
        || matches!(c, '\u{e0000}'..='\u{e007f}')
}

/// Returns whether `c` is a bidirectional control character (a mark, embedding, override or
/// isolate).
fn is_bidi_control(c: char) -> bool {
    matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}')
        || matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Returns whether `c` is a Unicode noncharacter, which is permanently unassigned. XML forbids some
/// of these characters.
fn is_noncharacter(c: char) -> bool {
    matches!(c, '\u{fdd0}'..='\u{fdef}') || u32::from(c) & 0xfffe == 0xfffe
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::FailureKind;

    /// Generates strings with many control characters, escape sequences and CI commands.
    fn arb_hostile_text() -> impl Strategy<Value = String> {
        let piece = prop_oneof![
            any::<String>(),
            any::<char>().prop_map(String::from),
            "[ \\n\\r\\t:#a-z\\[]{0,8}",
            Just("::error file=x::".to_owned()),
            Just("##vso[task.complete]".to_owned()),
            Just("\u{1b}[1m".to_owned()),
            Just("\u{1b}[38;5;9m".to_owned()),
            "[\\x00-\\x1f\\x7f-\\x9f\\u{200b}\\u{200e}\\u{202e}\\u{2028}\\u{fffe}\\u{fdd0}]{1,3}",
        ];
        proptest::collection::vec(piece, 0..8).prop_map(|pieces| pieces.concat())
    }

    /// Returns whether `line` is free of control characters and CI commands.
    fn is_harmless(line: &str) -> bool {
        let is_marker_at = |offset: usize| {
            let rest = line[offset..].trim_start_matches('#');
            rest.trim_start_matches(|c: char| c.is_ascii_alphabetic()).starts_with('[')
        };
        !line.chars().any(needs_escaping)
            && !line.trim_start().starts_with("::")
            && !line.contains(" ::")
            && !line.match_indices("##").any(|(offset, _)| is_marker_at(offset))
    }

    proptest! {
        #[test]
        fn sanitizer_gives_safe_and_idempotent_output_for_any_text(text in arb_hostile_text()) {
            let single_line = line(&text);
            prop_assert!(is_harmless(&single_line), "{single_line:?}");
            prop_assert_eq!(&line(&single_line), &single_line);
            let multi_line = lines(&text);
            prop_assert!(multi_line.split('\n').all(is_harmless), "{multi_line:?}");
            prop_assert_eq!(&lines(&multi_line), &multi_line);
            prop_assert_eq!(multi_line.matches('\n').count(), text.matches('\n').count());
        }

        #[test]
        fn sanitizer_gives_the_same_output_for_chunked_input(
            text in arb_hostile_text(),
            bytes in 1_usize..40,
        ) {
            let mut stream = Stream::default();
            let mut output = String::new();
            text.as_bytes().chunks(bytes).for_each(|piece| output += &stream.take(piece));
            output += &stream.end();
            prop_assert_eq!(output, lines(&text));
        }

        #[test]
        fn sanitizer_that_keeps_colors_still_escapes_unsafe_text(text in arb_hostile_text()) {
            let colored = colored_lines(&text);
            let mut uncolored = String::new();
            let mut rest = colored.as_str();
            while let Some(c) = rest.chars().next() {
                let skipped = leading_color_sequence(rest).map_or(0, str::len);
                if skipped == 0 {
                    uncolored.push(c);
                }
                rest = &rest[skipped.max(if skipped == 0 { c.len_utf8() } else { 0 })..];
            }
            prop_assert!(uncolored.split('\n').all(is_harmless), "{uncolored:?}");
            prop_assert_eq!(&colored_lines(&colored), &colored);
        }

        #[test]
        fn sanitizer_leaves_safe_text_unchanged(text in "[ -\"$-9;-~äß日🦀é]{0,40}") {
            prop_assert_eq!(line(&text), text);
        }

        #[test]
        fn sanitized_failure_contains_only_safe_single_line_strings(
            message in arb_hostile_text(),
            detail in arb_hostile_text(),
        ) {
            let mut failure = Failure::new(FailureKind::Panic, message.clone());
            failure.step = Some(detail.clone());
            failure.location = Some(message);
            failure.details = vec![detail];
            let clean = failure.harmless();
            let optional = [&clean.step, &clean.location].into_iter().flatten();
            let mut strings = clean.details.iter().chain(optional).chain([&clean.message]);
            prop_assert!(strings.all(|line| is_harmless(line)), "{clean:?}");
            prop_assert_eq!(&clean.clone().harmless(), &clean);
        }

        #[test]
        fn json_strings_are_sanitized_except_in_exempt_fields(text in arb_hostile_text()) {
            let json = serde_json::json!({ text.clone(): [text.clone()], "path": text.clone() });
            let bytes = serde_json::to_vec(&json).expect("JSON");
            let parsed: serde_json::Map<String, Value> = from_json(&bytes, &[]).expect("read");
            prop_assert!(parsed.contains_key(&line(&text)));
            let mut cleaned = json;
            clean_json(&mut cleaned, &["path"]);
            prop_assert_eq!(cleaned["path"].as_str(), Some(text.as_str()));
        }
    }

    #[test]
    fn sanitizer_escapes_control_characters_and_ci_commands_readably() {
        assert_eq!(line("\u{1b}[31mred\u{7}"), "red\\u{7}");
        assert_eq!(line("\u{1b}[1;38;2;9;9;9ma\u{1b}[m\u{1b}[2J\u{1b}[3"), "a\\u{1b}[2J\\u{1b}[3");
        assert_eq!(line(":\u{1b}[0m:error::"), ": :error::");
        assert_eq!(line("a\u{202e}b\tc\u{fffe}"), "a\\u{202e}b    c\\u{fffe}");
        assert_eq!(line("a\nb\r\n"), "a\\nb\\r\\n");
        assert_eq!(lines("a\r\n::error::b\n c"), "a\n: :error::b\n c");
        assert_eq!(
            line("##[error]x ###vso[y] ## [z] #[test]"),
            "## [error]x ###vso [y] ## [z] #[test]"
        );
        assert_eq!(
            line("std::error::Error, <T as ::std::fmt::Debug>"),
            "std::error::Error, <T as : :std::fmt::Debug>"
        );
        assert_eq!(line(":::error::"), ": : :error::");
        assert_eq!(
            colored_lines("\u{1b}[1m::a\u{1b}[0m\u{1b}[2J\u{1b}[8m"),
            "\u{1b}[1m: :a\u{1b}[0m\\u{1b}[2J"
        );
    }

    #[test]
    fn sanitizer_moves_extra_lines_of_a_failure_message_to_details() {
        let mut failure = Failure::new(
            FailureKind::Panic,
            "assertion `left == right` failed\n  left: 1\n right: 2",
        );
        failure.details = vec!["a\nb".to_owned()];
        let clean = failure.harmless();
        assert_eq!(clean.message, "assertion `left == right` failed");
        assert_eq!(clean.details, ["  left: 1", " right: 2", "a", "b"]);
    }
}
