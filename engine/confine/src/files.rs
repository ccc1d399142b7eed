//! Reads files that untrusted users may have created, or may be writing concurrently.
//!
//! An untrusted path may refer to a named pipe that has no writer, a symlink to an endless device,
//! or a sparse file of several gigabytes. This module therefore reads only regular files, enforces
//! a size limit that the caller chooses, and opens files in non-blocking mode.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use rustix::fs::{Mode, OFlags};
use rustix::io::Errno;

/// The reason why a file cannot be read. The error message is meant to follow the file's name.
#[derive(Debug, thiserror::Error)]
pub enum Unreadable {
    /// The path refers to a folder, a device, a pipe or a socket.
    #[error("is not a regular file")]
    NoFile,
    /// The path is a symlink, and the caller does not allow symlinks.
    #[error(
        "is a symbolic link, which is not allowed. Replace the link with the actual file or folder"
    )]
    Link,
    /// The file is larger than the size limit. The value is that limit, in bytes.
    #[error("is larger than the size limit of {}", format_size(*.0))]
    TooLong(u64),
    /// The file is not valid UTF-8.
    #[error("is not valid UTF-8 text")]
    NoText,
    /// The operating system returned an I/O error.
    #[error("cannot be read: {0}")]
    Refused(#[from] io::Error),
}

/// Specifies whether symbolic links are followed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Links {
    /// Symlinks are not followed. This is for the files of a submission, because a symlink could
    /// point outside the submission.
    Refused,
    /// Symlinks are followed. This is for paths that the user specified.
    Followed,
}

/// Reads the regular file at `path` as a UTF-8 string of at most `max_bytes` bytes.
///
/// # Errors
/// Fails if the file does not exist or is [unreadable](Unreadable).
pub fn text(path: &Path, max_bytes: u64, links: Links) -> Result<String, Unreadable> {
    String::from_utf8(bytes(path, max_bytes, links)?).map_err(|_| Unreadable::NoText)
}

/// Reads the regular file at `path`, which must not be larger than `max_bytes`.
///
/// # Errors
/// Fails if the file does not exist or is [unreadable](Unreadable). The content need not be UTF-8.
pub fn bytes(path: &Path, max_bytes: u64, links: Links) -> Result<Vec<u8>, Unreadable> {
    let file = open_nonblocking(path, links)?;
    let metadata = file.metadata()?;
    if !metadata.is_file() {
        return Err(Unreadable::NoFile);
    }
    if metadata.len() > max_bytes {
        return Err(Unreadable::TooLong(max_bytes));
    }
    let mut bytes = Vec::new();
    // Limit the read as well, because the file may grow after the size check.
    file.take(max_bytes + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > max_bytes { Err(Unreadable::TooLong(max_bytes)) } else { Ok(bytes) }
}

/// Opens `path` for reading in non-blocking mode, so that a named pipe cannot block the caller.
fn open_nonblocking(path: &Path, links: Links) -> Result<File, Unreadable> {
    let mut flags = OFlags::RDONLY | OFlags::NONBLOCK | OFlags::NOCTTY | OFlags::CLOEXEC;
    if links == Links::Refused {
        flags |= OFlags::NOFOLLOW;
    }
    match rustix::fs::open(path, flags, Mode::empty()) {
        Ok(file) => Ok(File::from(file)),
        Err(Errno::LOOP) if links == Links::Refused => Err(Unreadable::Link),
        // `open` returns `ENXIO` for some special files, such as sockets.
        Err(Errno::NXIO) => Err(Unreadable::NoFile),
        Err(error) => Err(io::Error::from(error).into()),
    }
}

/// Formats a size limit in MiB or KiB, rounded down to a multiple of 1 KiB.
fn format_size(max_bytes: u64) -> String {
    if max_bytes >= 1 << 20 && max_bytes.is_multiple_of(1 << 20) {
        format!("{} MiB", max_bytes >> 20)
    } else {
        format!("{} KiB", max_bytes >> 10)
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::symlink;

    use rustix::fs::{CWD, FileType, mknodat};

    use super::*;

    const MAX_BYTES: u64 = 4 << 10;

    fn error_message(path: &Path) -> String {
        bytes(path, MAX_BYTES, Links::Refused).expect_err("refused").to_string()
    }

    #[test]
    fn file_reader_rejects_a_file_over_the_size_limit() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = folder.path().join("file");
        fs::write(&file, vec![b'x'; MAX_BYTES as usize]).expect("written");
        assert_eq!(bytes(&file, MAX_BYTES, Links::Refused).expect("read").len() as u64, MAX_BYTES);
        fs::write(&file, vec![b'x'; MAX_BYTES as usize + 1]).expect("written");
        assert_eq!(error_message(&file), "is larger than the size limit of 4 KiB");
        // Create a sparse file of 3 GiB, which uses no disk space.
        fs::File::create(&file).expect("made").set_len(3 << 30).expect("sparse");
        assert_eq!(error_message(&file), "is larger than the size limit of 4 KiB");
        fs::write(&file, [0xff]).expect("written");
        assert!(matches!(text(&file, MAX_BYTES, Links::Refused), Err(Unreadable::NoText)));
    }

    #[test]
    fn file_reader_rejects_folders_pipes_sockets_and_devices() {
        let folder = tempfile::tempdir().expect("a folder");
        assert_eq!(error_message(folder.path()), "is not a regular file");
        let pipe = folder.path().join("pipe");
        let mode = Mode::RUSR | Mode::WUSR;
        mknodat(CWD, &pipe, FileType::Fifo, mode, 0).expect("a pipe");
        assert_eq!(error_message(&pipe), "is not a regular file");
        let socket = folder.path().join("socket");
        std::os::unix::net::UnixListener::bind(&socket).expect("a socket");
        assert_eq!(error_message(&socket), "is not a regular file");
        assert_eq!(error_message(Path::new("/dev/zero")), "is not a regular file");
        let message = error_message(&folder.path().join("gone"));
        assert!(message.starts_with("cannot be read: No such file"), "{message}");
    }

    #[test]
    fn file_reader_follows_a_symlink_only_if_allowed() {
        let folder = tempfile::tempdir().expect("a folder");
        let (file, link) = (folder.path().join("file"), folder.path().join("link"));
        fs::write(&file, "text").expect("written");
        symlink(&file, &link).expect("linked");
        assert_eq!(
            error_message(&link),
            "is a symbolic link, which is not allowed. Replace the link with the actual file or \
             folder"
        );
        assert_eq!(text(&link, MAX_BYTES, Links::Followed).expect("read"), "text");
        let device_link = folder.path().join("endless");
        symlink("/dev/zero", &device_link).expect("linked");
        assert!(matches!(bytes(&device_link, MAX_BYTES, Links::Followed), Err(Unreadable::NoFile)));
    }
}
