//! A line of a trace file: one event, as an object of JSON.

use std::fmt::{self, Display, Write as _};
use std::io::Write as _;

use serde::de::Error;
use serde::{Deserialize, Deserializer};

use super::Kind;

/// Bytes of a label or a text; a longer one is cut. Nothing that is told to people needs more.
pub const MOST_TEXT: usize = 4096;

/// One event. It is [written](Self::write) with texts of any type that can be displayed, and read
/// with serde as a `Line<String>`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Line<Text> {
    /// Virtual nanoseconds since the run began.
    pub ns: u64,
    /// Number of the thread, in order of creation.
    pub thread: u32,
    /// Name of the thread: `server 2/ticker`.
    pub label: Text,
    /// [`Kind::code`] of the event.
    pub code: u16,
    /// [`Kind::name`] of the event.
    pub kind: Text,
    /// Number of the thing that the event is about.
    pub object: u32,
    /// A number whose meaning depends on the kind; sixteen hexadecimal digits in the file.
    #[serde(deserialize_with = "hexadecimal")]
    pub data: u64,
    /// Words for people, or fields.
    pub text: Text,
}

impl<Text: Display> Line<Text> {
    /// Appends the line and a line break to `to`. It allocates nothing else, so a trace does not
    /// move the memory that a submission gets.
    pub fn write(&self, to: &mut Vec<u8>) {
        let Self { ns, thread, label, code, kind, object, data, text } = self;
        // A vector takes all that is written to it.
        let _ = write!(to, r#"{{"ns":{ns},"thread":{thread},"label":"#);
        quote(to, label);
        let _ = write!(to, r#","code":{code},"kind":"#);
        quote(to, kind);
        let _ = write!(to, r#","object":{object},"data":"{data:016x}","text":"#);
        quote(to, text);
        to.extend_from_slice(b"}\n");
    }
}

/// Whether the line is an event of the runtime, as most are. This is much faster than reading it.
pub fn is_of_the_runtime(line: &[u8]) -> bool {
    // A quote within a text is escaped, so the key stands nowhere else.
    const KEY: &[u8] = br#""code":"#;
    let code = || {
        let at = line.windows(KEY.len()).position(|bytes| bytes == KEY)?;
        let digits = line[at + KEY.len()..].split(|byte| !byte.is_ascii_digit()).next()?;
        str::from_utf8(digits).ok()?.parse::<u16>().ok()
    };
    code().is_some_and(|code| code <= Kind::LAST_OF_THE_RUNTIME)
}

fn hexadecimal<'de, D: Deserializer<'de>>(from: D) -> Result<u64, D::Error> {
    u64::from_str_radix(&String::deserialize(from)?, 16).map_err(D::Error::custom)
}

fn quote(to: &mut Vec<u8>, text: impl Display) {
    to.push(b'"');
    // A text that fails to format, or is too long, shows what it had by then.
    let _ = write!(Escaped { to, room: MOST_TEXT }, "{text}");
    to.push(b'"');
}

/// Escapes what a JSON string must not hold as it is, and takes no more than there is room for.
struct Escaped<'a> {
    to: &'a mut Vec<u8>,
    room: usize,
}

impl fmt::Write for Escaped<'_> {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        let kept = &text[..text.floor_char_boundary(self.room)];
        for byte in kept.bytes() {
            match byte {
                b'"' => self.to.extend_from_slice(b"\\\""),
                b'\\' => self.to.extend_from_slice(b"\\\\"),
                b'\n' => self.to.extend_from_slice(b"\\n"),
                0..0x20 => write!(self.to, "\\u{byte:04x}").map_err(|_| fmt::Error)?,
                _ => self.to.push(byte),
            }
        }
        self.room -= kept.len();
        // What else the text would say is not even asked for.
        if kept.len() < text.len() { Err(fmt::Error) } else { Ok(()) }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn written(line: &Line<impl Display>) -> Vec<u8> {
        let mut bytes = Vec::new();
        line.write(&mut bytes);
        bytes
    }

    proptest! {
        #[test]
        fn what_is_written_is_read(
            (ns, thread, object, data) in any::<(u64, u32, u32, u64)>(),
            code in 0_u16..300,
            [label, kind, text] in prop::array::uniform3(r#"(.|\n|\x01|\\|"code":7){0,20}"#),
        ) {
            let line = Line { ns, thread, label, code, kind, object, data, text };
            let bytes = written(&line);
            prop_assert_eq!(bytes.iter().position(|byte| *byte == b'\n'), Some(bytes.len() - 1));
            prop_assert_eq!(is_of_the_runtime(&bytes), code < 100);
            prop_assert_eq!(serde_json::from_slice::<Line<String>>(&bytes).unwrap(), line);
        }
    }

    #[test]
    fn a_text_without_an_end_is_cut() {
        // A value of a submission may format like this.
        let endless = fmt::from_fn(|f| {
            loop {
                f.write_str("no end ä\n")?;
            }
        });
        let mut bytes = Vec::new();
        quote(&mut bytes, endless);
        let text: String = serde_json::from_slice(&bytes).unwrap();
        assert!(text.len() <= MOST_TEXT && text.starts_with("no end ä\nno end"), "{text}");
    }
}
