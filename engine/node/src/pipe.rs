//! Reads and writes the pipes between the judge and a node.

use std::fs::File;
use std::io::{self, Read, Write};
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};

/// One end of a pipe, which is read and written with direct system calls.
///
/// A `File` would go through the standard library, `labrt` and the C library. That code is slow
/// here, because it is rarely still in the CPU's caches after another process has run.
#[derive(Debug)]
pub struct Pipe(OwnedFd);

impl From<File> for Pipe {
    fn from(file: File) -> Self {
        Self(file.into())
    }
}

impl AsFd for Pipe {
    #[inline]
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}

impl Read for Pipe {
    #[inline]
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        Ok(rustix::io::read(&self.0, buffer)?)
    }
}

impl Write for Pipe {
    #[inline]
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        Ok(rustix::io::write(&self.0, bytes)?)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
