//! Defines the format of a trace file. Each line contains one event as a JSON object.

use std::fmt::{self, Display, Write as _};
use std::io::Write as _;

use serde::de::Error;
use serde::{Deserialize, Deserializer};

use super::Kind;

/// Maximum length of a label or text in a trace line, in bytes. Longer strings are truncated. No
/// message for users needs more space.
pub const MAX_TEXT_BYTES: usize = 4096;

/// One event in a trace file. It can be [written](Self::write) with any `Text` type that implements
/// `Display`, and is deserialized with serde as a `Line<String>`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Line<Text> {
    /// The time of the event, in nanoseconds since the start of the run, on the run's clock.
    pub ns: u64,
    /// The ID of the thread that emitted the event. IDs are assigned in order of creation.
    pub thread: u32,
    /// The name of the thread, such as `server 2/ticker`.
    pub label: Text,
    /// [`Kind::code`] of the event.
    pub code: u16,
    /// [`Kind::name`] of the event.
    pub kind: Text,
    /// The ID of the event's subject, such as a call or a server. Its meaning depends on the kind
    /// of event.
    pub object: u32,
    /// A value whose meaning depends on the kind of event. The file stores it as 16 hexadecimal
    /// digits.
    #[serde(deserialize_with = "deserialize_hex")]
    pub data: u64,
    /// A human-readable description of the event, or a list of `name=value` fields.
    pub text: Text,
}

impl<Text: Display> Line<Text> {
    /// Appends this event as JSON to `buffer`, followed by a newline. This method makes no
    /// temporary allocations, so tracing does not change the addresses of the submission's
    /// allocations.
    pub fn write(&self, buffer: &mut Vec<u8>) {
        let Self { ns, thread, label, code, kind, object, data, text } = self;
        // Ignore the results of `write!`, because writing to a `Vec` cannot fail.
        let _ = write!(buffer, r#"{{"ns":{ns},"thread":{thread},"label":"#);
        write_json_string(buffer, label);
        let _ = write!(buffer, r#","code":{code},"kind":"#);
        write_json_string(buffer, kind);
        let _ = write!(buffer, r#","object":{object},"data":"{data:016x}","text":"#);
        write_json_string(buffer, text);
        buffer.extend_from_slice(b"}\n");
    }
}

/// Returns whether `line` contains one of the runtime's own kinds of event, as most lines do. This
/// check is much faster than parsing the line.
pub fn is_runtime_event(line: &[u8]) -> bool {
    // A plain search for the key is safe, because quotes inside string values are escaped.
    const CODE_KEY: &[u8] = br#""code":"#;
    let code = || {
        let offset = line.windows(CODE_KEY.len()).position(|bytes| bytes == CODE_KEY)?;
        let digits = line[offset + CODE_KEY.len()..].split(|byte| !byte.is_ascii_digit()).next()?;
        str::from_utf8(digits).ok()?.parse::<u16>().ok()
    };
    code().is_some_and(|code| code <= Kind::LAST_OF_THE_RUNTIME)
}

fn deserialize_hex<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
    u64::from_str_radix(&String::deserialize(deserializer)?, 16).map_err(D::Error::custom)
}

fn write_json_string(buffer: &mut Vec<u8>, text: impl Display) {
    buffer.push(b'"');
    // Ignore errors. If the text fails to format or is too long, the part that was already written
    // is kept.
    let _ = write!(JsonEscaper { buffer, bytes_left: MAX_TEXT_BYTES }, "{text}");
    buffer.push(b'"');
}

/// A writer that escapes text for a JSON string, and stops after a maximum number of input bytes.
struct JsonEscaper<'a> {
    buffer: &'a mut Vec<u8>,
    bytes_left: usize,
}

impl fmt::Write for JsonEscaper<'_> {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        let prefix = &text[..text.floor_char_boundary(self.bytes_left)];
        for byte in prefix.bytes() {
            match byte {
                b'"' => self.buffer.extend_from_slice(b"\\\""),
                b'\\' => self.buffer.extend_from_slice(b"\\\\"),
                b'\n' => self.buffer.extend_from_slice(b"\\n"),
                0..0x20 => write!(self.buffer, "\\u{byte:04x}").map_err(|_| fmt::Error)?,
                _ => self.buffer.push(byte),
            }
        }
        self.bytes_left -= prefix.len();
        // Return an error after truncating, so that the rest of the value is not formatted at all.
        if prefix.len() < text.len() { Err(fmt::Error) } else { Ok(()) }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn to_bytes(line: &Line<impl Display>) -> Vec<u8> {
        let mut bytes = Vec::new();
        line.write(&mut bytes);
        bytes
    }

    proptest! {
        #[test]
        fn trace_line_round_trips_through_json(
            (ns, thread, object, data) in any::<(u64, u32, u32, u64)>(),
            code in 0_u16..300,
            [label, kind, text] in prop::array::uniform3(r#"(.|\n|\x01|\\|"code":7){0,20}"#),
        ) {
            let line = Line { ns, thread, label, code, kind, object, data, text };
            let bytes = to_bytes(&line);
            prop_assert_eq!(bytes.iter().position(|byte| *byte == b'\n'), Some(bytes.len() - 1));
            prop_assert_eq!(is_runtime_event(&bytes), code < 100);
            prop_assert_eq!(serde_json::from_slice::<Line<String>>(&bytes).unwrap(), line);
        }
    }

    #[test]
    fn endless_display_output_is_truncated_in_a_trace_line() {
        // A submission's value may have a formatting implementation that never ends.
        let endless = fmt::from_fn(|f| {
            loop {
                f.write_str("no end ä\n")?;
            }
        });
        let mut bytes = Vec::new();
        write_json_string(&mut bytes, endless);
        let text: String = serde_json::from_slice(&bytes).unwrap();
        assert!(text.len() <= MAX_TEXT_BYTES && text.starts_with("no end ä\nno end"), "{text}");
    }
}
