//! Encodes messages as frames. A frame is a 4-byte little-endian length, followed by the message in
//! the postcard format.

use std::io::{self, Read, Write};

use serde::Serialize;
use serde::de::DeserializeOwned;

/// Maximum length of an encoded message in bytes. The longest valid messages contain a path or an
/// error message. A larger length means that the peer uses a different protocol.
const MAX_MESSAGE_BYTES: usize = 64 * 1024;

/// The reason why a message could not be sent or received.
#[derive(Debug, thiserror::Error)]
pub(crate) enum FrameError {
    /// The peer closed the connection or died.
    #[error("the connection was closed")]
    Closed,
    /// The message is too long, or could not be encoded or decoded.
    #[error("a message is too long or has an invalid format")]
    NotAMessage,
    /// Any other I/O error.
    #[error("{0}")]
    Io(io::Error),
}

impl From<io::Error> for FrameError {
    fn from(error: io::Error) -> Self {
        use io::ErrorKind::{BrokenPipe, ConnectionReset, UnexpectedEof};
        match error.kind() {
            BrokenPipe | ConnectionReset | UnexpectedEof => Self::Closed,
            _ => Self::Io(error),
        }
    }
}

/// Encodes `message` and writes it to `writer` as one frame.
pub(crate) fn send(mut writer: impl Write, message: &impl Serialize) -> Result<(), FrameError> {
    let mut frame = vec![0; 4];
    postcard::to_extend(message, &mut frame).map_err(|_| FrameError::NotAMessage)?;
    let length = frame.len() - 4;
    if length > MAX_MESSAGE_BYTES {
        return Err(FrameError::NotAMessage);
    }
    frame[..4].copy_from_slice(&(length as u32).to_le_bytes());
    // Write the length and the message in one call, so that the receiver does not have to wait for
    // the second half of a frame.
    Ok(writer.write_all(&frame)?)
}

/// Reads one frame from `reader` and decodes the message. Blocks until the whole frame has arrived.
pub(crate) fn receive<M: DeserializeOwned>(mut reader: impl Read) -> Result<M, FrameError> {
    let mut length = [0; 4];
    reader.read_exact(&mut length)?;
    let length = u32::from_le_bytes(length) as usize;
    if length > MAX_MESSAGE_BYTES {
        return Err(FrameError::NotAMessage);
    }
    let mut message = vec![0; length];
    reader.read_exact(&mut message)?;
    postcard::from_bytes(&message).map_err(|_| FrameError::NotAMessage)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rpc::message::{Answer, Call, MapTask, Report};
    use crate::tasks::Task;

    #[test]
    fn receive_returns_the_message_that_was_sent() {
        let call = Call { report: Some(Report::Failed(Task::Reduce(3), "no room".into())) };
        let mut wire = Vec::new();
        send(&mut wire, &call).expect("sent");
        assert_eq!(receive::<Call>(&wire[..]).expect("received"), call);

        let task =
            MapTask { number: 1, name: "ä.txt".into(), path: b"/x/\xff".into(), reduces: 10 };
        let answer = Answer::Map(task);
        let mut wire = Vec::new();
        send(&mut wire, &answer).expect("sent");
        assert_eq!(receive::<Answer>(&wire[..]).expect("received"), answer);
    }

    #[test]
    fn receive_rejects_bytes_that_are_not_a_message() {
        let error = receive::<Call>(&b"GET / HTTP/1.1\r\n\r\n"[..]).expect_err("no message");
        assert!(matches!(error, FrameError::NotAMessage), "{error}");
        let error = receive::<Answer>(&b"\x01\0\0\0\xff"[..]).expect_err("no message");
        assert!(matches!(error, FrameError::NotAMessage), "{error}");
    }

    #[test]
    fn receive_reports_a_truncated_message_as_a_closed_connection() {
        let mut wire = Vec::new();
        send(&mut wire, &Call { report: None }).expect("sent");
        wire.pop();
        let error = receive::<Call>(&wire[..]).expect_err("half");
        assert!(matches!(error, FrameError::Closed), "{error}");
    }
}
