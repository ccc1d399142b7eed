//! Passes the three streams of a new process to the template that is to fork it.

use std::io::{self, IoSlice, IoSliceMut};
use std::mem::MaybeUninit;
use std::os::fd::{BorrowedFd, OwnedFd};
use std::os::unix::net::UnixStream;

use rustix::net::{
    RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, SendAncillaryBuffer,
    SendAncillaryMessage, SendFlags, recvmsg, sendmsg,
};

/// Sends `message`, which must not be empty, together with `streams`.
///
/// # Errors
/// When the other side is gone.
pub fn send(to: &UnixStream, message: &[u8], streams: [BorrowedFd<'_>; 3]) -> io::Result<()> {
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(3))];
    let mut ancillary = SendAncillaryBuffer::new(&mut space);
    ancillary.push(SendAncillaryMessage::ScmRights(&streams));
    sendmsg(to, &[IoSlice::new(message)], &mut ancillary, SendFlags::NOSIGNAL)?;
    Ok(())
}

/// Fills `message`, and returns the streams that came with it, if any.
///
/// # Errors
/// When the other side is gone.
pub fn receive(from: &UnixStream, message: &mut [u8]) -> io::Result<Option<[OwnedFd; 3]>> {
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(3))];
    let mut ancillary = RecvAncillaryBuffer::new(&mut space);
    let mut read = 0;
    while read < message.len() {
        let mut parts = [IoSliceMut::new(&mut message[read..])];
        match recvmsg(from, &mut parts, &mut ancillary, RecvFlags::CMSG_CLOEXEC) {
            Ok(part) if part.bytes > 0 => read += part.bytes,
            Ok(_) => return Err(io::ErrorKind::UnexpectedEof.into()),
            Err(rustix::io::Errno::INTR) => {}
            Err(error) => return Err(error.into()),
        }
    }
    let descriptors = ancillary.drain().filter_map(|message| match message {
        RecvAncillaryMessage::ScmRights(descriptors) => Some(descriptors),
        _ => None,
    });
    // Without the heap, which a fork server may have lent to a run.
    let mut descriptors = descriptors.flatten();
    let mut three = || Some([descriptors.next()?, descriptors.next()?, descriptors.next()?]);
    Ok(three())
}
