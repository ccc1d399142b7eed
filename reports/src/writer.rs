//! Writes report files atomically.
//!
//! A report is written to a temporary file in the destination's folder, flushed to disk and then
//! renamed. Readers therefore never see a partial report.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{FileTypeExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::time::Duration;

use tempfile::NamedTempFile;
use thiserror::Error;

/// An output destination for a report. Opening a writer checks that the destination is writable, so
/// that errors appear before any test runs.
#[derive(Debug)]
pub struct Writer {
    path: PathBuf,
    target: Target,
}

#[derive(Debug)]
enum Target {
    /// The standard output of this process.
    Stdout,
    /// A regular file, which may not exist yet. Each write replaces the whole file.
    File(PathBuf),
    /// A named pipe. It is opened at the start, so that its reader waits for the report.
    Pipe(File),
    /// A device or an inherited file descriptor, which is written directly.
    Stream,
}

/// Maximum time to wait for the reader of a pipe to accept more data. Without this timeout, nothing
/// could end the wait.
const PIPE_WRITE_TIMEOUT: Duration = Duration::from_secs(30);

/// The error for a report that cannot be written.
#[derive(Debug, Error)]
#[error("cannot write the report `{}`: {reason}", path.display())]
pub struct WriteError {
    /// The destination path, as the caller specified it.
    pub path: PathBuf,
    /// The underlying I/O error.
    #[source]
    pub reason: io::Error,
}

impl Writer {
    /// Checks that `path` is writable, and returns a writer for it. The path `-` means standard
    /// output. No file is left behind by the check.
    ///
    /// # Errors
    ///
    /// Returns an error if `path` is a folder, a read-only file or a pipe without a reader. Also
    /// returns an error if the parent folder does not exist or does not allow new files.
    pub fn open(path: &Path) -> Result<Self, WriteError> {
        match Target::from_path(path) {
            Ok(target) => Ok(Self { path: path.to_owned(), target }),
            Err(reason) => Err(WriteError { path: path.to_owned(), reason }),
        }
    }

    /// Returns the destination path, as the caller specified it.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Returns whether `self` and `other` write to the same regular file, so that the later report
    /// would overwrite the earlier report.
    pub fn replaces_that_of(&self, other: &Self) -> bool {
        let files = (&self.target, &other.target);
        matches!(
            files,
            (Target::File(this_path), Target::File(other_path)) if this_path == other_path
        )
    }

    /// Returns whether the report is written to standard output. In that case, nothing else should
    /// be printed there.
    pub fn is_stdout(&self) -> bool {
        matches!(self.target, Target::Stdout)
    }

    /// Deletes the destination if it is an existing regular file. See [`withdraw`].
    ///
    /// # Errors
    /// Returns an error if the file can be neither deleted nor emptied.
    pub fn withdraw(&self) -> Result<(), WriteError> {
        let Target::File(path) = &self.target else { return Ok(()) };
        withdraw(path).map_err(|reason| WriteError { path: self.path.clone(), reason })
    }

    /// Returns whether each write replaces the previous report. If false, each report is appended
    /// to a stream.
    pub fn replaces(&self) -> bool {
        matches!(self.target, Target::File(_))
    }

    /// Writes `contents` to the destination, and replaces an existing file. It may be called again
    /// with a newer report.
    ///
    /// # Errors
    ///
    /// Returns an error if the write fails. An existing file is then normally unchanged. One
    /// exception is a bind-mounted file, which is overwritten in place.
    pub fn write(&self, contents: &[u8]) -> Result<(), WriteError> {
        let result = match &self.target {
            Target::Stdout => write_and_flush(&mut io::stdout().lock(), contents),
            Target::File(path) => replace_file(path, contents),
            Target::Pipe(pipe) => write_to_pipe(pipe, contents),
            Target::Stream => File::options()
                .append(true)
                .open(&self.path)
                .and_then(|mut stream| write_and_flush(&mut stream, contents)),
        };
        result.map_err(|reason| WriteError { path: self.path.clone(), reason })
    }
}

/// Deletes the regular file that `path` leads to, so that an old report is not mistaken for the
/// current result. A file that cannot be deleted, such as a bind-mounted file, is emptied. Streams
/// and missing files are ignored.
///
/// # Errors
/// Returns an error if the file is not writable.
pub fn withdraw(path: &Path) -> io::Result<()> {
    if is_descriptor(path) || !path.is_file() {
        return Ok(());
    }
    let file = File::options().write(true).open(path)?;
    fs::remove_file(fs::canonicalize(path)?).or_else(|_| file.set_len(0))
}

/// Returns whether `path` means an inherited file descriptor, as `-` and `/dev/fd/3` do.
pub fn is_descriptor(path: &Path) -> bool {
    parse_descriptor(path).is_some()
}

impl Target {
    fn from_path(path: &Path) -> io::Result<Self> {
        match parse_descriptor(path) {
            Some(1) => return Ok(Self::Stdout),
            // Never replace the target of an inherited file descriptor, because other processes may
            // write to the same file.
            Some(_) => return Ok(Self::Stream),
            None => {}
        }
        // Resolve symlinks, so that the target file is replaced and the symlink is preserved.
        let path = match fs::canonicalize(path) {
            Ok(path) => path,
            Err(error) if error.kind() == io::ErrorKind::NotFound => canonicalize_new_file(path),
            Err(error) => return Err(error),
        };
        match fs::metadata(&path) {
            Ok(metadata) if metadata.is_dir() => Err(io::ErrorKind::IsADirectory.into()),
            Ok(metadata) if metadata.file_type().is_fifo() => Ok(Self::Pipe(open_pipe(&path)?)),
            Ok(metadata) if !metadata.is_file() => Ok(Self::Stream),
            Ok(_) => {
                File::options().append(true).open(&path)?;
                create_temp_file(&path)?;
                Ok(Self::File(path))
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                create_temp_file(&path)?;
                Ok(Self::File(path))
            }
            Err(error) => Err(error),
        }
    }
}

/// Returns the file descriptor number that `path` refers to, as in `/dev/fd/3`. Returns `None` for
/// an ordinary path.
fn parse_descriptor(path: &Path) -> Option<u32> {
    let path = path.to_str()?;
    let number = || path.strip_prefix("/dev/fd/").or_else(|| path.strip_prefix("/proc/self/fd/"));
    match path {
        "-" | "/dev/stdout" => Some(1),
        "/dev/stderr" => Some(2),
        _ => number()?.parse().ok(),
    }
}

/// Returns the canonical path of a file that does not exist yet, by canonicalizing its parent
/// folder. `path` may be a symlink to the missing file.
fn canonicalize_new_file(path: &Path) -> PathBuf {
    if let Ok(target) = fs::read_link(path) {
        return canonicalize_new_file(&parent_folder(path).join(target));
    }
    let folder = fs::canonicalize(parent_folder(path)).ok();
    folder.zip(path.file_name()).map_or_else(|| path.to_owned(), |(folder, name)| folder.join(name))
}

/// Creates a temporary file in the same folder as `path`, with the default permissions of a new
/// file.
fn create_temp_file(path: &Path) -> io::Result<NamedTempFile> {
    if path.file_name().is_none() {
        return Err(io::Error::new(
            io::ErrorKind::InvalidInput,
            "the path does not end with a file name",
        ));
    }
    let folder = parent_folder(path);
    if !folder.is_dir() {
        let reason = format!("the folder `{}` does not exist", folder.display());
        return Err(io::Error::new(io::ErrorKind::NotFound, reason));
    }
    let permissions = fs::Permissions::from_mode(0o666);
    tempfile::Builder::new().prefix(".report-").permissions(permissions).tempfile_in(folder)
}

fn replace_file(path: &Path, contents: &[u8]) -> io::Result<()> {
    let mut file = create_temp_file(path)?;
    if let Ok(old) = fs::metadata(path) {
        file.as_file().set_permissions(old.permissions())?;
    }
    write_and_flush(file.as_file_mut(), contents)?;
    file.as_file().sync_all()?;
    if let Err(failure) = file.persist(path) {
        // A file that is bind-mounted into a container cannot be replaced by a rename
        // (`ResourceBusy`). In that case, overwrite the file in place.
        if failure.error.kind() != io::ErrorKind::ResourceBusy {
            return Err(failure.error);
        }
        let mut file = File::options().write(true).truncate(true).open(path)?;
        write_and_flush(&mut file, contents)?;
        return file.sync_all();
    }
    // Sync the parent folder, because the rename is durable only once the folder is on disk.
    File::open(parent_folder(path))?.sync_all()
}

/// Opens a named pipe for writing without blocking. Returns an error if the pipe has no reader.
fn open_pipe(path: &Path) -> io::Result<File> {
    use rustix::fs::{Mode, OFlags};
    let flags = OFlags::WRONLY | OFlags::NONBLOCK | OFlags::CLOEXEC;
    match rustix::fs::open(path, flags, Mode::empty()) {
        Ok(pipe) => Ok(pipe.into()),
        Err(rustix::io::Errno::NXIO) => Err(io::Error::other(
            "the path is a named pipe, and no process is reading from the pipe",
        )),
        Err(error) => Err(error.into()),
    }
}

/// Writes `contents` to a non-blocking pipe. Returns an error if the reader accepts no data for
/// `PIPE_WRITE_TIMEOUT`.
fn write_to_pipe(mut pipe: &File, mut contents: &[u8]) -> io::Result<()> {
    use rustix::event::{PollFd, PollFlags, Timespec, poll};
    let timeout = Timespec { tv_sec: PIPE_WRITE_TIMEOUT.as_secs().cast_signed(), tv_nsec: 0 };
    while !contents.is_empty() {
        match io::Write::write(&mut pipe, contents) {
            Ok(written) => contents = &contents[written..],
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                let mut ready = [PollFd::new(pipe, PollFlags::OUT)];
                if poll(&mut ready, Some(&timeout))? == 0 {
                    let reason = format!(
                        "the process at the other end of the pipe did not read any data for {} s",
                        PIPE_WRITE_TIMEOUT.as_secs()
                    );
                    return Err(io::Error::new(io::ErrorKind::TimedOut, reason));
                }
            }
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

fn write_and_flush(writer: &mut impl io::Write, contents: &[u8]) -> io::Result<()> {
    writer.write_all(contents)?;
    writer.flush()
}

fn parent_folder(path: &Path) -> &Path {
    match path.parent() {
        Some(folder) if folder != Path::new("") => folder,
        _ => Path::new("."),
    }
}
