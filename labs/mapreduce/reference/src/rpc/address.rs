//! Binds and connects to Unix-domain sockets, even if the socket path is long.
//!
//! The kernel accepts at most 107 bytes for a socket path. For a longer path, this module opens the
//! parent folder and reaches the socket through the folder's short path in `/proc/self/fd`.

use std::fs::File;
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Path, PathBuf};

/// Maximum length of a socket path that the kernel accepts, in bytes, without the terminating NUL.
const MAX_SOCKET_PATH_BYTES: usize = 107;

/// Creates a socket at `path` and listens on it.
pub(crate) fn bind(path: &Path) -> io::Result<UnixListener> {
    with_short_path(path, |path| UnixListener::bind(path))
}

/// Connects to the socket at `path`.
pub(crate) fn connect(path: &Path) -> io::Result<UnixStream> {
    with_short_path(path, |path| UnixStream::connect(path))
}

/// Calls `action` with a path to the socket. If `path` is too long for the kernel, passes a shorter
/// path through `/proc/self/fd` instead.
fn with_short_path<T>(path: &Path, action: impl FnOnce(&Path) -> io::Result<T>) -> io::Result<T> {
    if path.as_os_str().len() <= MAX_SOCKET_PATH_BYTES {
        return action(path);
    }
    let (Some(folder), Some(name)) = (path.parent(), path.file_name()) else {
        return Err(io::Error::from(io::ErrorKind::InvalidInput));
    };
    let folder = if folder.as_os_str().is_empty() { Path::new(".") } else { folder };
    let folder = File::open(folder)?;
    let short_path = PathBuf::from(format!("/proc/self/fd/{}", folder.as_raw_fd())).join(name);
    action(&short_path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn socket_works_in_a_folder_with_a_long_path() {
        let folder = tempfile::tempdir().expect("a folder");
        let deep_folder = folder.path().join("x".repeat(120));
        std::fs::create_dir(&deep_folder).expect("made");
        let path = deep_folder.join("mr.sock");
        let _listener = bind(&path).expect("a socket");
        assert!(path.exists());
        connect(&path).expect("a connection");
    }

    #[test]
    fn bind_rejects_a_socket_file_name_that_is_too_long() {
        let folder = tempfile::tempdir().expect("a folder");
        let error = bind(&folder.path().join("x".repeat(120))).expect_err("too long");
        assert_eq!(error.kind(), io::ErrorKind::InvalidInput, "{error}");
    }
}
