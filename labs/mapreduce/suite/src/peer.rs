//! Implements the judge's end of the connection to one worker process.

use std::io::{self, IoSliceMut, Read};
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::net::UnixStream;

use nix::sys::socket::{
    ControlMessageOwned, MsgFlags, UnixCredentials, recvmsg, setsockopt, sockopt,
};

/// Creates a connected socket pair. Returns the judge's end, and the file descriptor to pass to a
/// new child process.
pub(super) fn socket_pair() -> io::Result<(UnixStream, OwnedFd)> {
    let (judge_end, child_end) = UnixStream::pair()?;
    // Make the kernel report the sending process for all data that the judge's end receives.
    setsockopt(&judge_end, sockopt::PassCred, &true)?;
    Ok((judge_end, child_end.into()))
}

/// A reader that accepts data from only one process. A read fails if the data was sent by another
/// process that inherited or received the connection.
pub(super) struct PeerReader {
    pub(super) stream: UnixStream,
    /// ID of the process that is allowed to send data.
    pub(super) pid: u32,
}

impl Read for PeerReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let (bytes_read, sender) = read_with_sender(&self.stream, buffer)?;
        if bytes_read > 0 && sender != self.pid {
            return Err(io::Error::other(
                "the data came from another process, not from the worker",
            ));
        }
        Ok(bytes_read)
    }
}

/// Reads from `stream`, and returns the number of bytes and the process ID of the sender.
/// Returns `(0, 0)` at the end of the stream.
fn read_with_sender(stream: &UnixStream, buffer: &mut [u8]) -> io::Result<(usize, u32)> {
    let mut control_buffer = nix::cmsg_space!(UnixCredentials);
    let mut parts = [IoSliceMut::new(buffer)];
    let flags = MsgFlags::MSG_CMSG_CLOEXEC;
    let message = recvmsg::<()>(stream.as_raw_fd(), &mut parts, Some(&mut control_buffer), flags)?;
    // The control buffer has room only for credentials, so `cmsgs` returns an error if the peer
    // also sent file descriptors.
    let sender = message.cmsgs()?.find_map(|control_message| match control_message {
        ControlMessageOwned::ScmCredentials(sender) => Some(sender.pid().cast_unsigned()),
        _ => None,
    });
    Ok((message.bytes, sender.unwrap_or_default()))
}

#[cfg(test)]
mod tests {
    use std::process::{Command, Stdio};

    use super::*;

    /// Runs `script` in a shell whose standard input is the connection, and returns the text that
    /// the shell sends over that connection.
    fn read_from_shell(script: &str) -> io::Result<String> {
        let (stream, child_end) = socket_pair()?;
        let mut child =
            Command::new("sh").args(["-c", script]).stdin(Stdio::from(child_end)).spawn()?;
        let mut text = String::new();
        let result = PeerReader { stream, pid: child.id() }.read_to_string(&mut text);
        child.wait()?;
        result.map(|_| text)
    }

    #[test]
    fn worker_connection_rejects_data_written_by_another_process() {
        assert_eq!(
            read_from_shell("echo one >&0; echo two >&0").expect("its own words"),
            "one\ntwo\n"
        );
        let error = read_from_shell("(echo one >&0); echo two >&0").expect_err("words of another");
        assert!(error.to_string().contains("another process"), "{error}");
    }
}
