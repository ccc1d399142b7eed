//! Text of others, made harmless where it enters.
//!
//! A name, a message or a line of a log may have been written to be obeyed: by a terminal, by the
//! reader of a file of XML, by a CI service that looks for commands in what a step prints. What was
//! made harmless here shows what it said and does nothing, wherever it is shown:
//!
//! - Whole sequences that choose a colour or a style (`ESC [ 31 m`) are dropped.
//! - Other control characters (C0, C1), those that turn the direction of writing, separators of
//!   lines and paragraphs, invisible ones and noncharacters are spelt out: `\u{1b}`. A tab becomes
//!   four spaces.
//! - A `::` at the start of a word becomes `: :`, since GitHub obeys `::error::` at the start of a
//!   line, and any word may come to stand there.
//! - `##[`, `##vso[` and the like become `## [`: GitHub, Azure and `TeamCity` obey them anywhere.
//!
//! Doing it twice changes nothing. Lengths are a matter of their own: see [`cut`](crate::cut()).

use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::{Failure, Record};

/// `text` as one line that does nothing.
#[must_use]
pub fn line(text: &str) -> String {
    let mut cleaner = Cleaner::new(text.len());
    cleaner.take_all(text);
    cleaner.finish()
}

/// Each line of `text` made harmless; they stay apart.
#[must_use]
pub fn lines(text: &str) -> String {
    let mut cleaner = Cleaner::new(text.len());
    each_line(text, |part, end| {
        cleaner.take_all(part);
        if end {
            cleaner.end_line();
        }
    });
    cleaner.finish()
}

/// The same where colours stay: sequences that choose a colour or bold, as the compiler writes
/// them.
#[must_use]
pub fn colored_lines(text: &str) -> String {
    let mut cleaner = Cleaner::new(text.len());
    each_line(text, |part, end| {
        let mut rest = part;
        while let Some(c) = rest.chars().next() {
            let skipped = if let Some(sequence) = color(rest) {
                cleaner.flush();
                cleaner.out.push_str(sequence);
                sequence.len()
            } else {
                cleaner.take(c);
                c.len_utf8()
            };
            rest = &rest[skipped..];
        }
        if end {
            cleaner.end_line();
        }
    });
    cleaner.finish()
}

/// Makes lines harmless that come in pieces, as [`lines`] does with all of them at once.
#[derive(Debug, Default)]
pub struct Stream {
    cleaner: Cleaner,
    /// Bytes that may be the start of a character.
    held: Vec<u8>,
    /// Whether the last character was a carriage return, which may belong to the end of a line.
    returned: bool,
}

impl Stream {
    /// Takes the next piece and returns its text. Bytes that are not UTF-8 are replaced.
    pub fn take(&mut self, piece: &[u8]) -> String {
        self.held.extend_from_slice(piece);
        let bytes = std::mem::take(&mut self.held);
        let mut chunks = bytes.utf8_chunks().peekable();
        while let Some(chunk) = chunks.next() {
            self.push_all(chunk.valid());
            if chunks.peek().is_none() {
                self.held = chunk.invalid().to_vec();
            } else {
                self.push(char::REPLACEMENT_CHARACTER);
            }
        }
        std::mem::take(&mut self.cleaner.out)
    }

    /// Returns the rest when no more pieces come.
    pub fn end(&mut self) -> String {
        if !std::mem::take(&mut self.held).is_empty() {
            self.push(char::REPLACEMENT_CHARACTER);
        }
        if std::mem::take(&mut self.returned) {
            self.cleaner.take('\r');
        }
        self.cleaner.flush();
        std::mem::take(&mut self.cleaner.out)
    }

    /// The process that prints waits for us, and some print gigabytes: plain text goes in one
    /// piece.
    fn push_all(&mut self, mut text: &str) {
        while let Some(c) = text.chars().next() {
            self.push(c);
            text = &text[c.len_utf8()..];
            if !self.returned {
                text = self.cleaner.take_plain(text);
            }
        }
    }

    fn push(&mut self, c: char) {
        if std::mem::take(&mut self.returned) && c != '\n' {
            self.cleaner.take('\r');
        }
        match c {
            '\n' => self.cleaner.end_line(),
            '\r' => self.returned = true,
            c => self.cleaner.take(c),
        }
    }
}

/// Reads JSON of others: each text in it is made harmless, as one line, but for those under the
/// keys of `paths`, as in [`clean_json`].
///
/// # Errors
/// When it is no JSON, or not that of a `T`.
pub fn from_json<T: DeserializeOwned>(json: &[u8], paths: &[&str]) -> Result<T, serde_json::Error> {
    let mut value: Value = serde_json::from_slice(json)?;
    clean_json(&mut value, paths);
    T::deserialize(value)
}

/// Makes each text in `value` harmless, but for those under the keys of `paths`: they name files,
/// and another name would be another file. Who shows them makes them harmless then.
pub fn clean_json(value: &mut Value, paths: &[&str]) {
    match value {
        Value::String(text) => clean(text),
        Value::Array(values) => values.iter_mut().for_each(|value| clean_json(value, paths)),
        Value::Object(fields) => {
            if fields.keys().any(|key| !is_plain(key) && line(key) != *key) {
                let renamed = std::mem::take(fields).into_iter();
                *fields = renamed.map(|(key, value)| (line(&key), value)).collect();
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
    /// The same failure, of which each text is one harmless line. The further lines of its message
    /// go before its details.
    #[must_use]
    pub fn harmless(self) -> Self {
        let tidy = |text: &str| line(text).trim_end().to_owned();
        // A colour may stand before the white space.
        let message = lines(&self.message);
        let mut message = message.trim().lines();
        let first = message.next().map(tidy).unwrap_or_default();
        let details = message.chain(self.details.iter().flat_map(|line| line.lines())).map(tidy);
        Self {
            kind: self.kind,
            message: first,
            property: self.property.as_deref().map(|name| line(name).into()),
            step: self.step.as_deref().map(line),
            location: self.location.as_deref().map(line),
            details: details.filter(|line| !line.is_empty()).collect(),
        }
    }
}

impl Record {
    /// The same record, of which each text is one harmless line.
    #[must_use]
    pub fn harmless(mut self) -> Self {
        self.failure = self.failure.map(Failure::harmless);
        self.warnings.iter_mut().chain(&mut self.history).for_each(clean);
        for watched in &mut self.watched {
            clean(&mut watched.property);
            watched.not_observed.iter_mut().for_each(clean);
        }
        clean(&mut self.trace_hash);
        self
    }
}

/// Makes `text` one harmless line.
fn clean(text: &mut String) {
    if !is_plain(text) {
        *text = line(text);
    }
}

/// Whether `text` is harmless at a glance, as most are.
fn is_plain(text: &str) -> bool {
    text.bytes().all(is_plain_byte)
}

/// Whether a character is harmless whatever stands around it.
fn is_plain_byte(byte: u8) -> bool {
    matches!(byte, b' '..=b'~') && !matches!(byte, b':' | b'#')
}

/// Hands over each line of `text` without its end, and whether it has one.
fn each_line(text: &str, mut take: impl FnMut(&str, bool)) {
    for part in text.split_inclusive('\n') {
        let line = part.strip_suffix('\n').unwrap_or(part);
        let ends = line.len() < part.len();
        let line = if ends { line.strip_suffix('\r').unwrap_or(line) } else { line };
        take(line, ends);
    }
}

/// The sequence that `text` begins with, if it chooses a colour or bold, or ends that.
fn color(text: &str) -> Option<&str> {
    let after = text.strip_prefix("\u{1b}[")?;
    let end = after.bytes().take(16).position(|byte| !byte.is_ascii_digit() && byte != b';')?;
    let (numbers, rest) = after.split_at(end);
    let is_color = match numbers.split(';').collect::<Vec<_>>()[..] {
        ["" | "0" | "1"] => true,
        [one] => one.parse().is_ok_and(|code: u8| matches!(code, 31..=36 | 91..=96)),
        ["38", "5", color] => color.parse::<u8>().is_ok(),
        _ => false,
    };
    (is_color && rest.starts_with('m')).then(|| &text[..=text.len() - rest.len()])
}

/// Writes what it is given and makes it harmless.
#[derive(Debug, Default)]
struct Cleaner {
    out: String,
    /// The character before the last one, and the last one, of this line.
    before: [Option<char>; 2],
    marker: Marker,
    /// The start of what may be a colour sequence, held back until that is known.
    escape: String,
}

const ESCAPE: char = '\u{1b}';
/// Longest colour sequence in bytes: one that sets two 24-bit colours and several styles.
const LONGEST_COLOR: usize = 64;

/// How much there is of a `##word[`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Marker {
    #[default]
    None,
    One,
    /// Two or more.
    Whole,
}

impl Cleaner {
    fn new(bytes: usize) -> Self {
        Self { out: String::with_capacity(bytes), ..Self::default() }
    }

    fn take(&mut self, c: char) {
        match (self.escape.len(), c) {
            (1, '[') | (2..LONGEST_COLOR, '0'..='9' | ';' | ':') => return self.escape.push(c),
            (2.., 'm') => return self.escape.clear(),
            _ => self.flush(),
        }
        if c == ESCAPE { self.escape.push(c) } else { self.show(c) }
    }

    /// Shows what was held back: it is no colour sequence.
    fn flush(&mut self) {
        std::mem::take(&mut self.escape).chars().for_each(|c| self.show(c));
    }

    fn finish(mut self) -> String {
        self.flush();
        self.out
    }

    fn show(&mut self, c: char) {
        match c {
            '\t' => "    ".chars().for_each(|space| self.push(space)),
            c if acts(c) => c.escape_default().for_each(|c| self.push(c)),
            c => self.push(c),
        }
    }

    /// Takes a text that has no end of a line. Most are plain, and there are many.
    fn take_all(&mut self, text: &str) {
        let mut rest = self.take_plain(text).chars();
        while let Some(c) = rest.next() {
            self.take(c);
            rest = self.take_plain(rest.as_str()).chars();
        }
    }

    /// Takes what `text` begins with as far as it is harmless whatever follows; returns the rest.
    fn take_plain<'a>(&mut self, text: &'a str) -> &'a str {
        let end = text.bytes().position(|byte| !is_plain_byte(byte)).unwrap_or(text.len());
        let (plain, rest) = text.split_at(end);
        match plain.as_bytes() {
            [.., before, last] if self.marker == Marker::None && self.escape.is_empty() => {
                self.out.push_str(plain);
                self.before = [*before, *last].map(|byte| Some(char::from(byte)));
                rest
            }
            _ => text,
        }
    }

    fn push(&mut self, c: char) {
        let [before, last] = self.before;
        let begins_word = before.is_none_or(char::is_whitespace);
        if c == ':' && last == Some(':') && begins_word || c == '[' && self.marker == Marker::Whole
        {
            self.write(' ');
        }
        self.write(c);
    }

    fn write(&mut self, c: char) {
        self.out.push(c);
        self.before = [self.before[1], Some(c)];
        self.marker = match (c, self.marker) {
            ('#', Marker::None) => Marker::One,
            ('#', _) => Marker::Whole,
            (c, Marker::Whole) if c.is_ascii_alphabetic() => Marker::Whole,
            _ => Marker::None,
        };
    }

    fn end_line(&mut self) {
        self.flush();
        self.out.push('\n');
        self.before = [None; 2];
        self.marker = Marker::None;
    }
}

/// Whether a reader may obey the character instead of showing it, or may not take it at all.
fn acts(c: char) -> bool {
    let separates = matches!(c, '\u{2028}' | '\u{2029}');
    c.is_control() || turns(c) || is_invisible(c) || is_noncharacter(c) || separates
}

/// Characters that nobody sees and no script needs: a name with one looks like somebody else's.
fn is_invisible(c: char) -> bool {
    matches!(c, '\u{180e}' | '\u{200b}' | '\u{2060}'..='\u{2064}' | '\u{feff}')
        || matches!(c, '\u{e0000}'..='\u{e007f}')
}

/// Marks, embeddings, overrides and isolates of direction.
fn turns(c: char) -> bool {
    matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}')
        || matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Whether Unicode reserves the character and never assigns it; XML has no place for some of them.
fn is_noncharacter(c: char) -> bool {
    matches!(c, '\u{fdd0}'..='\u{fdef}') || u32::from(c) & 0xfffe == 0xfffe
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::FailureKind;

    /// Text with much of what may do harm.
    fn text() -> impl Strategy<Value = String> {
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

    /// Whether the line holds nothing that a reader obeys.
    fn is_harmless(line: &str) -> bool {
        let marker = |at: usize| {
            let rest = line[at..].trim_start_matches('#');
            rest.trim_start_matches(|c: char| c.is_ascii_alphabetic()).starts_with('[')
        };
        !line.chars().any(acts)
            && !line.trim_start().starts_with("::")
            && !line.contains(" ::")
            && !line.match_indices("##").any(|(at, _)| marker(at))
    }

    proptest! {
        #[test]
        fn no_text_does_harm_and_once_is_enough(text in text()) {
            let one = line(&text);
            prop_assert!(is_harmless(&one), "{one:?}");
            prop_assert_eq!(&line(&one), &one);
            let many = lines(&text);
            prop_assert!(many.split('\n').all(is_harmless), "{many:?}");
            prop_assert_eq!(&lines(&many), &many);
            prop_assert_eq!(many.matches('\n').count(), text.matches('\n').count());
        }

        #[test]
        fn pieces_become_what_the_whole_becomes(text in text(), bytes in 1_usize..40) {
            let mut stream = Stream::default();
            let mut said = String::new();
            text.as_bytes().chunks(bytes).for_each(|piece| said += &stream.take(piece));
            said += &stream.end();
            prop_assert_eq!(said, lines(&text));
        }

        #[test]
        fn colours_hide_nothing(text in text()) {
            let colored = colored_lines(&text);
            let mut shown = String::new();
            let mut rest = colored.as_str();
            while let Some(c) = rest.chars().next() {
                let skipped = color(rest).map_or(0, str::len);
                if skipped == 0 {
                    shown.push(c);
                }
                rest = &rest[skipped.max(if skipped == 0 { c.len_utf8() } else { 0 })..];
            }
            prop_assert!(shown.split('\n').all(is_harmless), "{shown:?}");
            prop_assert_eq!(&colored_lines(&colored), &colored);
        }

        #[test]
        fn what_does_nothing_stays(text in "[ -\"$-9;-~äß日🦀é]{0,40}") {
            prop_assert_eq!(line(&text), text);
        }

        #[test]
        fn every_text_of_a_failure_is_one_line(message in text(), detail in text()) {
            let mut failure = Failure::new(FailureKind::Panic, message.clone());
            failure.step = Some(detail.clone());
            failure.location = Some(message);
            failure.details = vec![detail];
            let clean = failure.harmless();
            let optional = [&clean.step, &clean.location].into_iter().flatten();
            let mut all = clean.details.iter().chain(optional).chain([&clean.message]);
            prop_assert!(all.all(|line| is_harmless(line)), "{clean:?}");
            prop_assert_eq!(&clean.clone().harmless(), &clean);
        }

        #[test]
        fn what_is_read_is_harmless(text in text()) {
            let json = serde_json::json!({ text.clone(): [text.clone()], "path": text.clone() });
            let bytes = serde_json::to_vec(&json).expect("JSON");
            let read: serde_json::Map<String, Value> = from_json(&bytes, &[]).expect("read");
            prop_assert!(read.contains_key(&line(&text)));
            let mut kept = json;
            clean_json(&mut kept, &["path"]);
            prop_assert_eq!(kept["path"].as_str(), Some(text.as_str()));
        }
    }

    #[test]
    fn what_was_said_can_still_be_read() {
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
    fn the_further_lines_of_a_message_are_details() {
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
