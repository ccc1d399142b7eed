//! Creates the coordinator's socket, and ensures that only one coordinator uses the socket at a
//! time.

use std::fs;
use std::io;
use std::os::unix::fs::FileTypeExt;
use std::os::unix::net::UnixListener;
use std::path::{Path, PathBuf};

use crate::error::{Error, IoContext, Result};
use crate::lock::LockFile;
use crate::rpc::address;

/// A listening socket that this coordinator owns. Dropping this value removes the socket file.
#[derive(Debug)]
pub(crate) struct Socket {
    path: PathBuf,
    listener: UnixListener,
    /// Lock file next to the socket. The lock prevents a race in which two coordinators both find a
    /// stale socket and both replace it.
    _lock: LockFile,
}

impl Socket {
    /// Creates a socket at `path` and listens on it. Replaces an existing socket if no process is
    /// listening on that socket.
    pub(crate) fn claim(path: &Path) -> Result<(Self, UnixListener)> {
        let in_use_error = |problem: &str| {
            Error::Other(format!(
                "cannot create the socket `{}`: {problem}. Choose a different path for the socket",
                path.display()
            ))
        };
        let mut lock_path = path.to_owned().into_os_string();
        lock_path.push(".lock");
        let lock =
            LockFile::try_acquire(Path::new(&lock_path)).with_path("create the socket", path)?;
        let lock = lock.ok_or_else(|| {
            in_use_error("another coordinator is already listening on this socket")
        })?;
        match fs::symlink_metadata(path) {
            Ok(metadata) if !metadata.file_type().is_socket() => {
                return Err(in_use_error(
                    "a file with this path already exists and is not a socket",
                ));
            }
            Ok(_) if address::connect(path).is_ok() => {
                return Err(in_use_error("another program is already listening on this socket"));
            }
            Ok(_) => fs::remove_file(path).with_path("remove the stale socket", path)?,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(error).with_path("create the socket", path),
        }
        let listener = address::bind(path).with_path("create the socket", path)?;
        let listener_clone = listener.try_clone().with_path("listen on the socket", path)?;
        Ok((Self { path: path.to_owned(), listener, _lock: lock }, listener_clone))
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        // Shut the listener down to wake the thread that is blocked in `accept`.
        let _ = rustix::net::shutdown(&self.listener, rustix::net::Shutdown::Both);
        let _ = fs::remove_file(&self.path);
    }
}
