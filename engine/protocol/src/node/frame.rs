//! Messages as bytes: their length in four bytes, little-endian, and then postcard's encoding.

use std::io::{self, Read, Write};

use serde::{Serialize, de::DeserializeOwned};
use thiserror::Error;

/// The longest frame, in bytes, without its length. A longer one is refused before it is read.
pub const MOST_BYTES: usize = 64 << 20;

/// Bytes that say how long a frame is.
const PREFIX: usize = 4;

/// Why no message came.
#[derive(Debug, Error)]
pub enum Broken {
    /// The other side has closed its pipe, between two frames or in one.
    #[error("the pipe was closed")]
    Closed,
    /// The pipe failed.
    #[error("the pipe failed: {0}")]
    Pipe(io::Error),
    /// The frame is too long.
    #[error("a frame of {0} bytes came, and {MOST_BYTES} are the most")]
    TooLong(usize),
    /// The ticket of a report is not that of its turn.
    #[error("a report came that does not belong to its turn")]
    Unasked,
    /// The node was asked where it is stuck, and goes on without an answer.
    #[error("it was busy for seconds without a call into labrt, and did not say where")]
    Unanswered,
    /// The frame is no message, or holds more than one.
    #[error("a frame came that is no message: {0}")]
    Malformed(postcard::Error),
}

/// One end of a conversation: a pipe to write to and one to read from.
#[derive(Debug)]
pub struct Channel<R, W> {
    receiver: Receiver<R>,
    sender: Sender<W>,
}

impl<R: Read, W: Write> Channel<R, W> {
    /// A conversation over these pipes.
    pub fn new(from: R, to: W) -> Self {
        Self { receiver: Receiver::new(from), sender: Sender::new(to) }
    }

    /// As [`Sender::send`].
    ///
    /// # Errors
    /// Those of [`Sender::send`].
    pub fn send(&mut self, message: &impl Serialize) -> Result<(), Broken> {
        self.sender.send(message)
    }

    /// As [`Receiver::receive`].
    ///
    /// # Errors
    /// Those of [`Receiver::receive`].
    pub fn receive<T: DeserializeOwned>(&mut self) -> Result<T, Broken> {
        self.receiver.receive()
    }

    /// Both directions by themselves, for a conversation in which nobody waits for his turn.
    pub fn split(self) -> (Receiver<R>, Sender<W>) {
        (self.receiver, self.sender)
    }
}

/// The pipe to write to, and a buffer that is used again.
#[derive(Debug)]
pub struct Sender<W> {
    to: W,
    written: Vec<u8>,
}

impl<W: Write> Sender<W> {
    fn new(to: W) -> Self {
        Self { to, written: Vec::with_capacity(4096) }
    }

    /// Sends a message, in one write where the pipe takes it whole.
    ///
    /// # Errors
    /// When the other side is gone, or the message is longer than a frame may be.
    pub fn send(&mut self, message: &impl Serialize) -> Result<(), Broken> {
        self.written.clear();
        self.written.extend([0; PREFIX]);
        let buffer = std::mem::take(&mut self.written);
        self.written = postcard::to_extend(message, buffer).map_err(Broken::Malformed)?;
        let length = self.written.len() - PREFIX;
        if length > MOST_BYTES {
            return Err(Broken::TooLong(length));
        }
        self.written[..PREFIX].copy_from_slice(&(length as u32).to_le_bytes());
        self.to.write_all(&self.written).map_err(|error| match error.kind() {
            io::ErrorKind::BrokenPipe => Broken::Closed,
            _ => Broken::Pipe(error),
        })
    }
}

/// The pipe to read from, and a buffer that is used again.
#[derive(Debug)]
pub struct Receiver<R> {
    from: R,
    read: Vec<u8>,
    /// Number of bytes that have been read of frames to come.
    filled: usize,
}

impl<R: Read> Receiver<R> {
    fn new(from: R) -> Self {
        Self { from, read: vec![0; 4096], filled: 0 }
    }

    /// Waits for the next message.
    ///
    /// # Errors
    /// When none comes, or something else does.
    pub fn receive<T: DeserializeOwned>(&mut self) -> Result<T, Broken> {
        self.fill(PREFIX)?;
        let prefix = self.read[..PREFIX].try_into().expect("four bytes");
        let length = u32::from_le_bytes(prefix) as usize;
        if length > MOST_BYTES {
            return Err(Broken::TooLong(length));
        }
        let end = PREFIX + length;
        self.fill(end)?;
        let message = decode(&self.read[PREFIX..end]);
        self.read.copy_within(end..self.filled, 0);
        self.filled -= end;
        message
    }

    /// Reads until there are `wanted` bytes. Room is made as they come, not as they are announced.
    fn fill(&mut self, wanted: usize) -> Result<(), Broken> {
        while self.filled < wanted {
            if self.filled == self.read.len() {
                self.read.resize(2 * self.filled, 0);
            }
            match self.from.read(&mut self.read[self.filled..]) {
                Ok(0) => return Err(Broken::Closed),
                Ok(read) => self.filled += read,
                Err(error) => match error.kind() {
                    io::ErrorKind::Interrupted => {}
                    // So says a socket whose other end was closed before all was read there.
                    io::ErrorKind::ConnectionReset => return Err(Broken::Closed),
                    _ => return Err(Broken::Pipe(error)),
                },
            }
        }
        Ok(())
    }
}

/// The message that `frame` holds.
fn decode<T: DeserializeOwned>(frame: &[u8]) -> Result<T, Broken> {
    match postcard::take_from_bytes(frame) {
        Ok((message, [])) => Ok(message),
        Ok(_) => Err(Broken::Malformed(postcard::Error::DeserializeBadEncoding)),
        Err(error) => Err(Broken::Malformed(error)),
    }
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
        Report { now: 1, wakes: Some(2), waited: 0, ticket: 7, events }
    }

    #[test]
    fn a_frame_of_two_messages_is_none() {
        let mut sender = channel(&[]);
        sender.send(&(report(&[]), report(&[]))).unwrap();
        let mut receiver = channel(&sender.sender.to);
        assert!(matches!(receiver.receive::<Report>(), Err(Broken::Malformed(_))));
    }

    #[test]
    fn a_frame_that_is_too_long_is_refused_unread() {
        let mut receiver = channel(&[0xff; 100]);
        assert!(matches!(receiver.receive::<Report>(), Err(Broken::TooLong(_))));
        assert!(receiver.receiver.read.len() <= 4096);
    }

    #[test]
    fn a_length_without_its_frame_takes_no_memory() {
        let length = (MOST_BYTES as u32).to_le_bytes();
        let mut receiver = channel(&length);
        assert!(matches!(receiver.receive::<Report>(), Err(Broken::Closed)));
        assert!(receiver.receiver.read.len() <= 8192);
    }

    /// Gives as many bytes at a time as it is told, over and over.
    struct ShortReads<'a>(&'a [u8], std::iter::Cycle<std::vec::IntoIter<usize>>);

    impl Read for ShortReads<'_> {
        fn read(&mut self, to: &mut [u8]) -> io::Result<usize> {
            let most = self.1.next().unwrap_or(1).min(to.len());
            self.0.read(&mut to[..most])
        }
    }

    proptest! {
        #[test]
        fn messages_arrive_as_they_were_sent(
            sizes in vec(vec(0_usize..9000, 0..4), 1..6),
            pieces in vec(1_usize..5000, 1..5),
        ) {
            let mut sender = channel(&[]);
            for sizes in &sizes {
                sender.send(&report(sizes)).unwrap();
            }
            let bytes = ShortReads(&sender.sender.to, pieces.into_iter().cycle());
            let mut receiver = Channel::new(bytes, Vec::new());
            for sizes in &sizes {
                prop_assert_eq!(receiver.receive::<Report>().unwrap(), report(sizes));
            }
            prop_assert!(matches!(receiver.receive::<Report>(), Err(Broken::Closed)));
        }

        #[test]
        fn any_bytes_are_a_message_or_an_error(bytes: Vec<u8>) {
            let mut framed = (bytes.len() as u32).to_le_bytes().to_vec();
            framed.extend(&bytes);
            let _ = channel(&framed).receive::<Report>();
            let _ = channel(&framed).receive::<Turn>();
            let _ = channel(&bytes).receive::<Turn>();
        }
    }

    #[test]
    fn an_event_keeps_its_fields() {
        let reply = Event::Reply { id: 4, result: Err(crate::node::CallError::Failed) };
        let turn = Turn {
            now: 1,
            until: 2,
            quiet: true,
            ticket: 7,
            events: vec![reply.clone(), reply],
            probe: None,
        };
        let mut sender = channel(&[]);
        sender.send(&turn).unwrap();
        assert_eq!(channel(&sender.sender.to).receive::<Turn>().unwrap(), turn);
    }
}
