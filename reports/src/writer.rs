//! Files that are whole or absent.
//!
//! A report is written to a temporary file beside its destination, flushed to disk and renamed, so
//! that nobody ever reads half of one and a full disk does not cost the old one.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use tempfile::NamedTempFile;
use thiserror::Error;

/// Where a report goes. Opening one finds out, before any run, whether it can be written.
#[derive(Debug)]
pub struct Writer {
    path: PathBuf,
    target: Target,
}

#[derive(Debug)]
enum Target {
    /// Standard output.
    Stdout,
    /// A regular file, existing or not: replaced as a whole.
    File(PathBuf),
    /// A pipe, open from the beginning, so that who reads it waits for the report.
    Pipe(File),
    /// A device: written through.
    Stream,
}

/// How long the reader of a pipe may take nothing. Nobody else could end a wait for it.
const TIMEOUT: Duration = Duration::from_secs(30);

/// A report cannot be written.
#[derive(Debug, Error)]
#[error("cannot write the report {}: {reason}", path.display())]
pub struct WriteError {
    /// The destination, as it was given.
    pub path: PathBuf,
    /// The I/O error behind it.
    #[source]
    pub reason: io::Error,
}

impl Writer {
    /// Prepares to write to `path`, `-` being standard output. Leaves nothing behind.
    ///
    /// # Errors
    ///
    /// When `path` cannot be written: it is a folder or read-only, its folder does not exist or
    /// takes no new files; or it is a pipe that nobody reads.
    pub fn open(path: &Path) -> Result<Self, WriteError> {
        match Target::of(path) {
            Ok(target) => Ok(Self { path: path.to_owned(), target }),
            Err(reason) => Err(WriteError { path: path.to_owned(), reason }),
        }
    }

    /// The destination, as it was given.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Whether both write the same file, so that only the later report would be left.
    pub fn replaces_that_of(&self, other: &Self) -> bool {
        let files = (&self.target, &other.target);
        matches!(files, (Target::File(one), Target::File(two)) if one == two)
    }

    /// Whether the report goes to standard output, so that nothing else should.
    pub fn is_stdout(&self) -> bool {
        matches!(self.target, Target::Stdout)
    }

    /// Takes away the file that was there, where it is one: a result that is not known must not be
    /// found.
    ///
    /// # Errors
    /// When it cannot be removed.
    pub fn withdraw(&self) -> Result<(), WriteError> {
        let Target::File(path) = &self.target else { return Ok(()) };
        match fs::remove_file(path) {
            Err(reason) if reason.kind() != io::ErrorKind::NotFound => {
                Err(WriteError { path: self.path.clone(), reason })
            }
            _ => Ok(()),
        }
    }

    /// Whether a report replaces the one that was written before, instead of following it.
    pub fn replaces(&self) -> bool {
        matches!(self.target, Target::File(_))
    }

    /// Writes `contents`; a file that was there is replaced. May be called again with a newer
    /// report.
    ///
    /// # Errors
    ///
    /// When the destination does not take it; a file that was there is then as it was.
    pub fn write(&self, contents: &[u8]) -> Result<(), WriteError> {
        let written = match &self.target {
            Target::Stdout => write_all(&mut io::stdout().lock(), contents),
            Target::File(path) => replace(path, contents),
            Target::Pipe(pipe) => through(pipe, contents),
            Target::Stream => File::options()
                .append(true)
                .open(&self.path)
                .and_then(|mut stream| write_all(&mut stream, contents)),
        };
        written.map_err(|reason| WriteError { path: self.path.clone(), reason })
    }
}

impl Target {
    fn of(path: &Path) -> io::Result<Self> {
        match descriptor(path) {
            Some(1) => return Ok(Self::Stdout),
            // What it leads to may be a file that others write to as well.
            Some(_) => return Ok(Self::Stream),
            None => {}
        }
        // A link stays a link: what it points to is replaced.
        let path = match fs::canonicalize(path) {
            Ok(path) => path,
            Err(error) if error.kind() == io::ErrorKind::NotFound => absent(path),
            Err(error) => return Err(error),
        };
        match fs::metadata(&path) {
            Ok(found) if found.is_dir() => Err(io::ErrorKind::IsADirectory.into()),
            Ok(found) if is_pipe(&found) => Ok(Self::Pipe(open_pipe(&path)?)),
            Ok(found) if !found.is_file() => Ok(Self::Stream),
            Ok(_) => {
                File::options().append(true).open(&path)?;
                temporary(&path)?;
                Ok(Self::File(path))
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                temporary(&path)?;
                Ok(Self::File(path))
            }
            Err(error) => Err(error),
        }
    }
}

/// The number of the open descriptor that `path` stands for, if it does.
fn descriptor(path: &Path) -> Option<u32> {
    let path = path.to_str()?;
    let number = || path.strip_prefix("/dev/fd/").or_else(|| path.strip_prefix("/proc/self/fd/"));
    match path {
        "-" | "/dev/stdout" => Some(1),
        "/dev/stderr" => Some(2),
        _ => number()?.parse().ok(),
    }
}

/// The path of a file that is still to be made, in its one right form.
fn absent(path: &Path) -> PathBuf {
    let folder = fs::canonicalize(folder(path)).ok();
    folder.zip(path.file_name()).map_or_else(|| path.to_owned(), |(folder, name)| folder.join(name))
}

/// A temporary file beside `path`, with the permissions that a new file has.
fn temporary(path: &Path) -> io::Result<NamedTempFile> {
    if path.file_name().is_none() {
        return Err(io::Error::new(io::ErrorKind::InvalidInput, "not the name of a file"));
    }
    let folder = folder(path);
    if !folder.is_dir() {
        let reason = format!("there is no folder {}", folder.display());
        return Err(io::Error::new(io::ErrorKind::NotFound, reason));
    }
    let mut builder = tempfile::Builder::new();
    builder.prefix(".report-");
    #[cfg(unix)]
    builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o666));
    builder.tempfile_in(folder)
}

fn replace(path: &Path, contents: &[u8]) -> io::Result<()> {
    let mut file = temporary(path)?;
    if let Ok(old) = fs::metadata(path) {
        file.as_file().set_permissions(old.permissions())?;
    }
    write_all(file.as_file_mut(), contents)?;
    file.as_file().sync_all()?;
    if let Err(failed) = file.persist(path) {
        // A file that a container was given by itself cannot be replaced, only filled.
        if failed.error.kind() != io::ErrorKind::ResourceBusy {
            return Err(failed.error);
        }
        let mut file = File::options().write(true).truncate(true).open(path)?;
        write_all(&mut file, contents)?;
        return file.sync_all();
    }
    // The rename itself is safe only once the folder is on disk, where the system can do that.
    #[cfg(unix)]
    File::open(folder(path))?.sync_all()?;
    Ok(())
}

#[cfg(unix)]
fn is_pipe(found: &fs::Metadata) -> bool {
    std::os::unix::fs::FileTypeExt::is_fifo(&found.file_type())
}

#[cfg(not(unix))]
fn is_pipe(_: &fs::Metadata) -> bool {
    false
}

/// Opens a pipe without waiting until somebody reads it.
fn open_pipe(path: &Path) -> io::Result<File> {
    use rustix::fs::{Mode, OFlags};
    let flags = OFlags::WRONLY | OFlags::NONBLOCK | OFlags::CLOEXEC;
    match rustix::fs::open(path, flags, Mode::empty()) {
        Ok(pipe) => Ok(pipe.into()),
        Err(rustix::io::Errno::NXIO) => Err(io::Error::other("nobody reads the pipe")),
        Err(error) => Err(error.into()),
    }
}

/// Writes to a pipe for as long as its reader takes something.
fn through(mut pipe: &File, mut contents: &[u8]) -> io::Result<()> {
    use rustix::event::{PollFd, PollFlags, Timespec, poll};
    let timeout = Timespec { tv_sec: TIMEOUT.as_secs().cast_signed(), tv_nsec: 0 };
    while !contents.is_empty() {
        match io::Write::write(&mut pipe, contents) {
            Ok(taken) => contents = &contents[taken..],
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                let mut ready = [PollFd::new(pipe, PollFlags::OUT)];
                if poll(&mut ready, Some(&timeout))? == 0 {
                    let why = format!("the pipe's reader took nothing for {} s", TIMEOUT.as_secs());
                    return Err(io::Error::new(io::ErrorKind::TimedOut, why));
                }
            }
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

fn write_all(to: &mut impl io::Write, contents: &[u8]) -> io::Result<()> {
    to.write_all(contents)?;
    to.flush()
}

fn folder(path: &Path) -> &Path {
    match path.parent() {
        Some(folder) if folder != Path::new("") => folder,
        _ => Path::new("."),
    }
}
