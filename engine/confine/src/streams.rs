//! Sends the stdin, stdout and stderr of a new process over a Unix socket. The receiver is the fork
//! server that will create the new process.

use std::io::{self, IoSlice, IoSliceMut};
use std::mem::MaybeUninit;
use std::os::fd::{BorrowedFd, OwnedFd};
use std::os::unix::net::UnixStream;

use rustix::net::{
    RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, SendAncillaryBuffer,
    SendAncillaryMessage, SendFlags, recvmsg, sendmsg,
};

/// Sends `message` together with the file descriptors in `streams`. `message` must not be empty.
///
/// # Errors
/// Fails if the peer has closed the socket.
pub fn send(socket: &UnixStream, message: &[u8], streams: [BorrowedFd<'_>; 3]) -> io::Result<()> {
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(3))];
    let mut ancillary = SendAncillaryBuffer::new(&mut space);
    ancillary.push(SendAncillaryMessage::ScmRights(&streams));
    sendmsg(socket, &[IoSlice::new(message)], &mut ancillary, SendFlags::NOSIGNAL)?;
    Ok(())
}

/// Reads from `socket` until `message` is full. Returns the three file descriptors that were sent
/// with the message, if any.
///
/// # Errors
/// Fails if the peer has closed the socket.
pub fn receive(socket: &UnixStream, message: &mut [u8]) -> io::Result<Option<[OwnedFd; 3]>> {
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(3))];
    let mut ancillary = RecvAncillaryBuffer::new(&mut space);
    let mut bytes_read = 0;
    while bytes_read < message.len() {
        let mut parts = [IoSliceMut::new(&mut message[bytes_read..])];
        match recvmsg(socket, &mut parts, &mut ancillary, RecvFlags::CMSG_CLOEXEC) {
            Ok(part) if part.bytes > 0 => bytes_read += part.bytes,
            Ok(_) => return Err(io::ErrorKind::UnexpectedEof.into()),
            Err(rustix::io::Errno::INTR) => {}
            Err(error) => return Err(error.into()),
        }
    }
    let descriptors = ancillary.drain().filter_map(|message| match message {
        RecvAncillaryMessage::ScmRights(descriptors) => Some(descriptors),
        _ => None,
    });
    let mut descriptors = descriptors.flatten();
    let mut take_three = || Some([descriptors.next()?, descriptors.next()?, descriptors.next()?]);
    Ok(take_three())
}
