//! Reads zip and tar files one entry at a time, using a bounded amount of memory.

use std::cell::Cell;
use std::ffi::OsStr;
use std::fmt::Display;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Seek, Write};
use std::os::unix::ffi::OsStrExt;
use std::path::{Component, Path, PathBuf};

use flate2::bufread::MultiGzDecoder;
pub(crate) use handin::archives::has_extension;
pub use handin::archives::stem;
use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use protocol::{cut, harmless};
use zip::ZipReadOptions;
use zip::read::{Config, ZipFileEntry};
use zip::unstable::read::ZipIterable;

use super::kind;
use super::refusal::Refusal;
use crate::stored_keys;

/// Maximum number of header bytes between the contents of two tar entries. The limit is needed
/// because the `tar` crate reads a long file name into memory.
const MAX_HEADER_BYTES: u64 = 1 << 20;

const BUFFER_BYTES: usize = 128 << 10;

/// The reason why an archive could not be unpacked.
#[derive(Debug)]
pub(crate) enum UnpackError {
    /// The archive is rejected, for example because it is damaged or too large. This is the fault
    /// of its author.
    Refused(Refusal),
    /// An I/O error occurred, which is the fault of the grading machine.
    Disk(io::Error),
}

impl From<io::Error> for UnpackError {
    fn from(error: io::Error) -> Self {
        Self::Disk(error)
    }
}

/// The header of one entry in an archive.
#[derive(Debug)]
pub(crate) struct Entry {
    /// The path of the entry, with any leading `/` or `../` removed. A `..` later in the path may
    /// still lead outside the target folder.
    pub(crate) path: PathBuf,
    pub(crate) kind: EntryKind,
    /// The size of the entry's content in bytes. No more than this is copied.
    pub(crate) size: u64,
    /// The number of bytes that must be read to skip the entry.
    pub(crate) stream_size: u64,
    pub(crate) is_executable: bool,
    /// The modification time of the entry, as a Unix timestamp.
    pub(crate) modified: i64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum EntryKind {
    File,
    Folder,
    /// A link or a special file, such as a device or a named pipe.
    Link,
}

/// A callback that copies the content of an archive entry to a file.
pub(crate) type ContentCopier<'a> = &'a mut dyn FnMut(&mut File) -> Result<(), UnpackError>;

/// A callback that is called for each entry of an archive.
pub(crate) type Visitor<'a> =
    &'a mut dyn FnMut(&Entry, ContentCopier<'_>) -> Result<(), UnpackError>;

/// Returns `true` if `path` has the content of an archive or has an archive extension.
pub(crate) fn is_archive(path: &Path) -> bool {
    has_extension(path) || kind::FileKind::detect(path) == kind::FileKind::Archive
}

/// Returns `true` if `file` is a zip file. The entries of a zip file can be listed without
/// unpacking them.
pub(crate) fn is_zip(file: &Path) -> bool {
    let mut magic = [0; 2];
    File::open(file).and_then(|mut file| file.read_exact(&mut magic)).is_ok() && magic == *b"PK"
}

/// Calls `visit` for each entry of the archive `file`. The format is detected from the content,
/// because platforms and browsers rename and decompress files.
pub(crate) fn read(file: &Path, visit: Visitor<'_>) -> Result<(), UnpackError> {
    let open = |capacity| File::open(file).map(|file| BufReader::with_capacity(capacity, file));
    if is_zip(file) {
        // Use small buffers, because the `zip` crate seeks before each entry, which discards the
        // buffer.
        return read_zip(open(512)?, open(8 << 10)?, visit);
    }
    let mut stream: Box<dyn BufRead> = Box::new(open(BUFFER_BYTES)?);
    for _ in 0..2 {
        if stream.fill_buf().map_err(damaged_error)?.starts_with(&[0x1f, 0x8b]) {
            stream = Box::new(BufReader::with_capacity(BUFFER_BYTES, MultiGzDecoder::new(stream)));
        }
    }
    let mut block = Vec::new();
    stream.by_ref().take(512).read_to_end(&mut block).map_err(damaged_error)?;
    if block.get(257..262) != Some(b"ustar") {
        return Err(UnpackError::Refused(Refusal::new(
            stored_keys::UNKNOWN_FORMAT,
            "is not a zip or tar.gz archive",
            "pack the files as a zip or tar.gz archive",
        )));
    }
    read_tar(&mut block.as_slice().chain(stream), visit)
}

fn read_zip<R: Read + Seek>(index: R, mut body: R, visit: Visitor<'_>) -> Result<(), UnpackError> {
    let mut archive = ZipIterable::try_new(index, Config::default()).map_err(damaged_error)?;
    let mut buffer = vec![0; BUFFER_BYTES];
    for file in archive.files().map_err(damaged_error)? {
        let file = file.map_err(damaged_error)?;
        let entry = zip_entry(&file);
        let mut file = Some(file);
        visit(&entry, &mut |to| {
            let file = file.take().expect("an entry is copied once");
            if file.encrypted() {
                return Err(UnpackError::Refused(Refusal::new(
                    stored_keys::ENCRYPTED,
                    "is protected by a password",
                    "create the archive again without a password",
                )));
            }
            let content = file.with_reader(&mut body, ZipReadOptions::new());
            copy_exact(&mut content.map_err(damaged_error)?, to, entry.size, &mut buffer)
        })?;
    }
    Ok(())
}

fn zip_entry(file: &ZipFileEntry<'_>) -> Entry {
    // Try UTF-8 first, because macOS writes UTF-8 names without setting the flag for it. Then
    // replace backslashes, which PowerShell uses as path separators.
    let name = match str::from_utf8(file.name_raw()) {
        Ok(name) => name.into(),
        Err(_) => file.name().unwrap_or_default(),
    };
    let name = name.replace('\\', "/");
    let kind = match () {
        () if file.is_symlink() => EntryKind::Link,
        () if name.ends_with('/') => EntryKind::Folder,
        () => EntryKind::File,
    };
    let modified = file.last_modified().and_then(|time| {
        let [month, day, hour, minute, second] =
            [time.month(), time.day(), time.hour(), time.minute(), time.second()]
                .map(u8::cast_signed);
        let time = DateTime::new(time.year().cast_signed(), month, day, hour, minute, second, 0);
        TimeZone::UTC.to_timestamp(time.ok()?).ok()
    });
    Entry {
        path: to_relative(name.as_ref()),
        kind,
        size: file.size(),
        stream_size: 0,
        is_executable: file.unix_mode().is_some_and(|mode| mode & 0o100 != 0),
        modified: modified.map_or(0, jiff::Timestamp::as_second),
    }
}

/// Removes a leading `/`, `C:` or `../` from `path`. Such a prefix remains if the archive was
/// created from a different folder.
fn to_relative(path: &Path) -> PathBuf {
    let is_outside = |part: &Component<'_>| match part {
        Component::Normal(name) => matches!(name.as_bytes(), [b'A'..=b'Z', b':']),
        _ => true,
    };
    path.components().skip_while(is_outside).collect()
}

/// Calls `visit` for each entry of the tar file in `stream`.
pub(crate) fn read_tar(stream: &mut dyn Read, visit: Visitor<'_>) -> Result<(), UnpackError> {
    let remaining = Cell::new(MAX_HEADER_BYTES);
    let mut archive = tar::Archive::new(LimitedReader { stream, remaining: &remaining });
    let mut buffer = vec![0; BUFFER_BYTES];
    for file in archive.entries().map_err(damaged_error)? {
        let mut file = file.map_err(damaged_error)?;
        let header = file.header();
        let kind = match header.entry_type() {
            tar::EntryType::Directory => Some(EntryKind::Folder),
            tar::EntryType::Regular | tar::EntryType::Continuous | tar::EntryType::GNUSparse => {
                Some(EntryKind::File)
            }
            tar::EntryType::XGlobalHeader if file.size() <= MAX_HEADER_BYTES => None,
            _ => Some(EntryKind::Link),
        };
        let entry = Entry {
            path: to_relative(OsStr::from_bytes(&file.path_bytes()).as_ref()),
            kind: kind.unwrap_or(EntryKind::Link),
            size: file.size(),
            stream_size: file.size(),
            is_executable: header.mode().is_ok_and(|mode| mode & 0o100 != 0),
            modified: header.mtime().unwrap_or(0).cast_signed(),
        };
        remaining.set(u64::MAX);
        if kind.is_some() {
            visit(&entry, &mut |to| copy_exact(&mut file, to, entry.size, &mut buffer))?;
        }
        while file.read(&mut buffer).map_err(damaged_error)? > 0 {}
        remaining.set(MAX_HEADER_BYTES);
    }
    Ok(())
}

/// A reader that returns an error if more than the `remaining` number of bytes are read.
struct LimitedReader<'a> {
    stream: &'a mut dyn Read,
    remaining: &'a Cell<u64>,
}

impl Read for LimitedReader<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.stream.read(buffer)?;
        let left = self.remaining.get().checked_sub(read as u64);
        self.remaining.set(left.ok_or_else(|| io::Error::other("a header is longer than 1 MiB"))?);
        Ok(read)
    }
}

/// Copies exactly `size` bytes, and fails if the content has a different length. This matters
/// because the unpacking limits were checked against `size`, not against the real length.
fn copy_exact(
    from: &mut dyn Read,
    to: &mut File,
    size: u64,
    buffer: &mut [u8],
) -> Result<(), UnpackError> {
    let mut left = size;
    loop {
        let read = from.read(buffer).map_err(damaged_error)?;
        match left.checked_sub(read as u64) {
            Some(0) if read == 0 => return Ok(()),
            Some(rest) if read > 0 => left = rest,
            _ => {
                let cause = "a file has another size than its header says";
                return Err(damaged_error_with_key(stored_keys::WRONG_SIZE, cause));
            }
        }
        to.write_all(&buffer[..read])?;
    }
}

fn damaged_error(cause: impl Display) -> UnpackError {
    let message = harmless::line(&cut(&cause.to_string()));
    damaged_error_with_key(&message, &message)
}

fn damaged_error_with_key(cause_key: &str, cause: &str) -> UnpackError {
    UnpackError::Refused(Refusal::new(
        &stored_keys::damaged(cause_key),
        &format!("cannot be unpacked ({cause})"),
        "pack it again as a zip or tar.gz file",
    ))
}
