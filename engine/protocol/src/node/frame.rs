//! Sends and receives messages as frames. A frame is a 4-byte little-endian length, followed by the
//! postcard encoding of the message.

use std::io::{self, Read, Write};

use serde::{Serialize, de::DeserializeOwned};
use thiserror::Error;

/// Maximum size of a frame in bytes, excluding the length prefix. A larger frame is rejected before
/// its body is read.
pub const MAX_FRAME_BYTES: usize = 64 << 20;

/// Size of a frame's length prefix, in bytes.
const PREFIX_BYTES: usize = 4;

/// An error in sending or receiving a message between the judge and a node.
#[derive(Debug, Error)]
pub enum FrameError {
    /// The other process closed its end of the pipe, either between frames or in the middle of a
    /// frame.
    #[error("the pipe between the test and the submission's process was closed")]
    Closed,
    /// Reading from or writing to the pipe failed with an I/O error.
    #[error("cannot use the pipe between the test and the submission's process: {0}")]
    Pipe(io::Error),
    /// The frame exceeds the maximum size. The field is the frame's length in bytes.
    #[error(
        "a message between the test and the submission's process has {0} bytes, but the limit is \
         {MAX_FRAME_BYTES} bytes"
    )]
    TooLong(usize),
    /// The `ticket` in a node's report does not match the `ticket` of the current turn.
    #[error(
        "the submission's process sent a message that does not answer the test's current request"
    )]
    Unasked,
    /// The node was asked where it is stuck, but kept running without responding.
    #[error(
        "the server ran for several seconds without calling `labrt`, and did not report where it \
         was stuck. Check your code for an endless loop"
    )]
    Unanswered,
    /// The frame does not contain exactly one valid message.
    #[error("cannot decode a message between the test and the submission's process")]
    Malformed,
}

/// One end of a bidirectional message channel, with one pipe for reading and one for writing.
#[derive(Debug)]
pub struct Channel<R, W> {
    receiver: Receiver<R>,
    sender: Sender<W>,
}

impl<R: Read, W: Write> Channel<R, W> {
    /// Creates a channel that receives from `reader` and sends to `writer`.
    pub fn new(reader: R, writer: W) -> Self {
        Self { receiver: Receiver::new(reader), sender: Sender::new(writer) }
    }

    /// Sends a message. See [`Sender::send`].
    ///
    /// # Errors
    /// Returns the same errors as [`Sender::send`].
    pub fn send(&mut self, message: &impl Serialize) -> Result<(), FrameError> {
        self.sender.send(message)
    }

    /// Blocks until the next message arrives. See [`Receiver::receive`].
    ///
    /// # Errors
    /// Returns the same errors as [`Receiver::receive`].
    pub fn receive<T: DeserializeOwned>(&mut self) -> Result<T, FrameError> {
        self.receiver.receive()
    }

    /// Splits the channel into its receiving and sending halves, so that both can be used
    /// concurrently.
    pub fn split(self) -> (Receiver<R>, Sender<W>) {
        (self.receiver, self.sender)
    }
}

/// The sending half of a channel. It reuses one buffer for all messages.
#[derive(Debug)]
pub struct Sender<W> {
    writer: W,
    buffer: Vec<u8>,
}

impl<W: Write> Sender<W> {
    fn new(writer: W) -> Self {
        Self { writer, buffer: vec![0; 4096] }
    }

    /// Sends a message. The frame is sent with a single write if the pipe accepts all of it.
    ///
    /// # Errors
    /// Fails if the pipe is closed or fails, or if the message cannot be encoded or exceeds the
    /// maximum frame size.
    pub fn send(&mut self, message: &impl Serialize) -> Result<(), FrameError> {
        let length = match self.encode(message) {
            Some(length) => length,
            None => self.grow_and_encode(message)?,
        };
        self.buffer[..PREFIX_BYTES].copy_from_slice(&(length as u32).to_le_bytes());
        let frame = &self.buffer[..PREFIX_BYTES + length];
        self.writer.write_all(frame).map_err(|error| match error.kind() {
            io::ErrorKind::BrokenPipe => FrameError::Closed,
            _ => FrameError::Pipe(error),
        })
    }

    /// Encodes `message` into the buffer, and returns the length of the encoding. Returns `None` if
    /// the buffer is too small or the message cannot be encoded.
    fn encode(&mut self, message: &impl Serialize) -> Option<usize> {
        Some(postcard::to_slice(message, &mut self.buffer[PREFIX_BYTES..]).ok()?.len())
    }

    /// Like `encode`, but first makes the buffer large enough for `message`. The buffer never
    /// becomes larger than the largest allowed frame.
    #[cold]
    fn grow_and_encode(&mut self, message: &impl Serialize) -> Result<usize, FrameError> {
        let length = postcard::serialized_size(message).map_err(|_| FrameError::Malformed)?;
        if length > MAX_FRAME_BYTES {
            return Err(FrameError::TooLong(length));
        }
        self.buffer = vec![0; PREFIX_BYTES + (2 * length).min(MAX_FRAME_BYTES)];
        self.encode(message).ok_or(FrameError::Malformed)
    }
}

/// The receiving half of a channel. It reuses one buffer for all messages.
#[derive(Debug)]
pub struct Receiver<R> {
    reader: R,
    buffer: Vec<u8>,
    /// Number of bytes in the buffer that have been read but not yet decoded.
    filled: usize,
}

impl<R: Read> Receiver<R> {
    fn new(reader: R) -> Self {
        Self { reader, buffer: vec![0; 4096], filled: 0 }
    }

    /// Blocks until the next message arrives, and decodes it.
    ///
    /// # Errors
    /// Fails if the pipe is closed or fails, or if the frame is too long or malformed.
    pub fn receive<T: DeserializeOwned>(&mut self) -> Result<T, FrameError> {
        self.fill(PREFIX_BYTES)?;
        let prefix = self.buffer[..PREFIX_BYTES].try_into().expect("four bytes");
        let length = u32::from_le_bytes(prefix) as usize;
        if length > MAX_FRAME_BYTES {
            return Err(FrameError::TooLong(length));
        }
        let end = PREFIX_BYTES + length;
        self.fill(end)?;
        let message = decode(&self.buffer[PREFIX_BYTES..end]);
        self.buffer.copy_within(end..self.filled, 0);
        self.filled -= end;
        message
    }

    /// Reads until the buffer contains at least `min_bytes` bytes. The buffer grows only as data
    /// arrives, so a false length prefix cannot cause a large allocation.
    fn fill(&mut self, min_bytes: usize) -> Result<(), FrameError> {
        while self.filled < min_bytes {
            if self.filled == self.buffer.len() {
                self.buffer.resize(2 * self.filled, 0);
            }
            match self.reader.read(&mut self.buffer[self.filled..]) {
                Ok(0) => return Err(FrameError::Closed),
                Ok(count) => self.filled += count,
                Err(error) => match error.kind() {
                    io::ErrorKind::Interrupted => {}
                    // A socket returns this error if the peer closed its end while it still had
                    // unread data.
                    io::ErrorKind::ConnectionReset => return Err(FrameError::Closed),
                    _ => return Err(FrameError::Pipe(error)),
                },
            }
        }
        Ok(())
    }
}

/// Decodes `frame`, which must contain exactly one message.
fn decode<T: DeserializeOwned>(frame: &[u8]) -> Result<T, FrameError> {
    postcard::from_bytes_exact(frame).map_err(|_| FrameError::Malformed)
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;
    use crate::node::{Event, Output, Report, Turn};

    fn channel(from: &[u8]) -> Channel<&[u8], Vec<u8>> {
        Channel::new(from, Vec::new())
    }

    fn report(sizes: &[usize]) -> Report {
        let events = sizes.iter().map(|size| Output::Save(vec![7; *size])).collect();
        Report { now: 1, wakes: Some(2), waited: 0, ticket: 7, has_printed: true, events }
    }

    #[test]
    fn receiver_rejects_a_frame_with_two_messages() {
        let mut sender = channel(&[]);
        sender.send(&(report(&[]), report(&[]))).unwrap();
        let mut receiver = channel(&sender.sender.writer);
        assert!(matches!(receiver.receive::<Report>(), Err(FrameError::Malformed)));
    }

    #[test]
    fn receiver_rejects_an_oversized_frame_without_buffering() {
        let mut receiver = channel(&[0xff; 100]);
        assert!(matches!(receiver.receive::<Report>(), Err(FrameError::TooLong(_))));
        assert!(receiver.receiver.buffer.len() <= 4096);
    }

    #[test]
    fn sender_accepts_the_largest_frame_and_rejects_a_larger_frame() {
        // The encoding of these bytes starts with their length, which takes four bytes.
        let message = |frame_bytes: usize| crate::node::ByteBuf::from(vec![0; frame_bytes - 4]);
        let mut sender = Sender::new(io::sink());
        sender.send(&message(MAX_FRAME_BYTES)).unwrap();
        let result = sender.send(&message(MAX_FRAME_BYTES + 1));
        assert!(matches!(result, Err(FrameError::TooLong(bytes)) if bytes == MAX_FRAME_BYTES + 1));
    }

    #[test]
    fn length_prefix_alone_does_not_cause_a_large_allocation() {
        let length = (MAX_FRAME_BYTES as u32).to_le_bytes();
        let mut receiver = channel(&length);
        assert!(matches!(receiver.receive::<Report>(), Err(FrameError::Closed)));
        assert!(receiver.receiver.buffer.len() <= 8192);
    }

    /// A reader that limits each read to the next size in a repeating list.
    struct ShortReads<'a>(&'a [u8], std::iter::Cycle<std::vec::IntoIter<usize>>);

    impl Read for ShortReads<'_> {
        fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
            let limit = self.1.next().unwrap_or(1).min(buffer.len());
            self.0.read(&mut buffer[..limit])
        }
    }

    proptest! {
        #[test]
        fn messages_arrive_intact_despite_short_reads(
            sizes in vec(vec(0_usize..9000, 0..4), 1..6),
            pieces in vec(1_usize..5000, 1..5),
        ) {
            let mut sender = channel(&[]);
            for sizes in &sizes {
                sender.send(&report(sizes)).unwrap();
            }
            let bytes = ShortReads(&sender.sender.writer, pieces.into_iter().cycle());
            let mut receiver = Channel::new(bytes, Vec::new());
            for sizes in &sizes {
                prop_assert_eq!(receiver.receive::<Report>().unwrap(), report(sizes));
            }
            prop_assert!(matches!(receiver.receive::<Report>(), Err(FrameError::Closed)));
        }

        #[test]
        fn receiver_never_panics_on_arbitrary_bytes(bytes: Vec<u8>) {
            let mut framed = (bytes.len() as u32).to_le_bytes().to_vec();
            framed.extend(&bytes);
            let _ = channel(&framed).receive::<Report>();
            let _ = channel(&framed).receive::<Turn>();
            let _ = channel(&bytes).receive::<Turn>();
        }
    }

    #[test]
    fn message_with_events_round_trips_through_a_frame() {
        let reply = Event::Reply { id: 4, result: Err(crate::node::CallError::Failed) };
        let turn = Turn {
            now: 1,
            until: 2,
            quiet: true,
            ticket: 7,
            events: vec![reply.clone(), reply],
            ..Turn::default()
        };
        let mut sender = channel(&[]);
        sender.send(&turn).unwrap();
        assert_eq!(channel(&sender.sender.writer).receive::<Turn>().unwrap(), turn);
    }
}
