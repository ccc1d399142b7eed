//! The judge's end of the connection to one process.

use std::io::{self, Read};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;

/// Two ends of a new connection: the judge's, and one to start a process with.
pub(super) fn connection() -> io::Result<(UnixStream, OwnedFd)> {
    let (ours, theirs) = UnixStream::pair()?;
    #[cfg(target_os = "linux")]
    linux::name_senders(&ours)?;
    Ok((ours, theirs.into()))
}

/// Reads what one process sends. What another one sends over the same connection, which it was
/// handed or has inherited, is an error, where the system says who has sent it: Linux does.
pub(super) struct Peer {
    pub(super) stream: UnixStream,
    /// The id of the process.
    pub(super) process: u32,
}

impl Read for Peer {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        #[cfg(target_os = "linux")]
        let (read, sender) = linux::read(&self.stream, buffer)?;
        #[cfg(not(target_os = "linux"))]
        let (read, sender) = (self.stream.read(buffer)?, self.process);
        if read > 0 && sender != self.process {
            return Err(io::Error::other("it came from another process"));
        }
        Ok(read)
    }
}

#[cfg(target_os = "linux")]
mod linux {
    use std::io::{self, IoSliceMut};
    use std::os::fd::AsRawFd;
    use std::os::unix::net::UnixStream;

    use nix::sys::socket::{
        ControlMessageOwned, MsgFlags, UnixCredentials, recvmsg, setsockopt, sockopt,
    };

    /// Of everything that comes here, the kernel says from now on which process has sent it.
    pub(super) fn name_senders(stream: &UnixStream) -> io::Result<()> {
        Ok(setsockopt(stream, sockopt::PassCred, &true)?)
    }

    /// How many bytes came, and from which process; 0 from 0 at the end.
    pub(super) fn read(stream: &UnixStream, buffer: &mut [u8]) -> io::Result<(usize, u32)> {
        let mut space = nix::cmsg_space!(UnixCredentials);
        let mut parts = [IoSliceMut::new(buffer)];
        let flags = MsgFlags::MSG_CMSG_CLOEXEC;
        let message = recvmsg::<()>(stream.as_raw_fd(), &mut parts, Some(&mut space), flags)?;
        // Descriptors that came along have no room, which is an error, too.
        let sender = message.cmsgs()?.find_map(|said| match said {
            ControlMessageOwned::ScmCredentials(sender) => Some(sender.pid().cast_unsigned()),
            _ => None,
        });
        Ok((message.bytes, sender.unwrap_or_default()))
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::process::{Command, Stdio};

    use super::*;

    /// The text that comes from a shell that runs `script`; its standard input is its connection.
    fn said(script: &str) -> io::Result<String> {
        let (stream, theirs) = connection()?;
        let mut child =
            Command::new("sh").args(["-c", script]).stdin(Stdio::from(theirs)).spawn()?;
        let mut text = String::new();
        let read = Peer { stream, process: child.id() }.read_to_string(&mut text);
        child.wait()?;
        read.map(|_| text)
    }

    #[test]
    fn a_process_speaks_for_itself_only() {
        assert_eq!(said("echo one >&0; echo two >&0").expect("its own words"), "one\ntwo\n");
        let error = said("(echo one >&0); echo two >&0").expect_err("words of another");
        assert!(error.to_string().contains("another process"), "{error}");
    }
}
