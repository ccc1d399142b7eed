//! Reads zip and tar files entry by entry, in bounded memory.

use std::cell::Cell;
use std::ffi::OsStr;
use std::fmt::Display;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Seek, Write};
use std::os::unix::ffi::OsStrExt;
use std::path::{Component, Path, PathBuf};

use flate2::bufread::MultiGzDecoder;
use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use protocol::{cut, harmless};
use zip::ZipReadOptions;
use zip::read::{Config, ZipFileEntry};
use zip::unstable::read::ZipIterable;

use super::kind;

/// Endings of the archives that are read, and of those that are named as not readable.
const ENDINGS: [&str; 12] = [
    ".tar.gz", ".tar.xz", ".tar.bz2", ".tar.zst", ".zip", ".tgz", ".tar", ".gz", ".7z", ".rar",
    ".xz", ".bz2",
];

/// Bytes of a tar file between two entries. The library reads a long name into memory.
const MAX_HEADER_BYTES: u64 = 1 << 20;

const BUFFER_BYTES: usize = 128 << 10;

/// Why an archive was not unpacked.
#[derive(Debug)]
pub(crate) enum Failure {
    /// It is its author's fault; a clause about the archive, such as "is damaged".
    Refused(String),
    /// It is the machine's.
    Disk(io::Error),
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        Self::Disk(error)
    }
}

/// The header of an entry.
#[derive(Debug)]
pub(crate) struct Entry {
    /// Its path without a `/` or `../` in front. A `..` further on may still lead anywhere.
    pub(crate) path: PathBuf,
    pub(crate) kind: Kind,
    /// Bytes of its content; no more are copied.
    pub(crate) size: u64,
    /// Bytes that must be read to get past it.
    pub(crate) stream_size: u64,
    pub(crate) is_program: bool,
    /// When it was changed last, in Unix time.
    pub(crate) modified: i64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    File,
    Folder,
    /// A link, a device or a pipe.
    Link,
}

/// Copies the content of an entry to a file.
pub(crate) type Content<'a> = &'a mut dyn FnMut(&mut File) -> Result<(), Failure>;

/// Takes each entry in turn.
pub(crate) type Visitor<'a> = &'a mut dyn FnMut(&Entry, Content<'_>) -> Result<(), Failure>;

/// `name` without its ending, if it is that of an archive.
pub fn stem(name: &str) -> Option<&str> {
    let lower = name.to_ascii_lowercase();
    let ending = ENDINGS.iter().find(|ending| lower.ends_with(**ending))?;
    Some(&name[..name.len() - ending.len()])
}

/// Whether `path` is a file that is called like an archive.
pub(crate) fn has_ending(path: &Path) -> bool {
    path.file_name().is_some_and(|name| stem(&name.to_string_lossy()).is_some()) && path.is_file()
}

/// Whether `path` is an archive by its content, or is meant to be one by its name.
pub(crate) fn is_archive(path: &Path) -> bool {
    has_ending(path) || kind::Kind::of(path) == kind::Kind::Archive
}

/// Whether `file` is a zip file, whose entries can be listed without unpacking them.
pub(crate) fn is_zip(file: &Path) -> bool {
    let mut magic = [0; 2];
    File::open(file).and_then(|mut file| file.read_exact(&mut magic)).is_ok() && magic == *b"PK"
}

/// Hands each entry of `file` to `visit`. The content says which kind of archive it is: platforms
/// and browsers rename and decompress files.
pub(crate) fn read(file: &Path, visit: Visitor<'_>) -> Result<(), Failure> {
    let open = |capacity| File::open(file).map(|file| BufReader::with_capacity(capacity, file));
    if is_zip(file) {
        // The library seeks before each entry, which empties a buffer.
        return read_zip(open(512)?, open(8 << 10)?, visit);
    }
    let mut stream: Box<dyn BufRead> = Box::new(open(BUFFER_BYTES)?);
    for _ in 0..2 {
        if stream.fill_buf().map_err(damaged)?.starts_with(&[0x1f, 0x8b]) {
            stream = Box::new(BufReader::with_capacity(BUFFER_BYTES, MultiGzDecoder::new(stream)));
        }
    }
    let mut block = Vec::new();
    stream.by_ref().take(512).read_to_end(&mut block).map_err(damaged)?;
    if block.get(257..262) != Some(b"ustar") {
        return Err(Failure::Refused("is no zip or tar.gz file; hand in one of those".to_owned()));
    }
    read_tar(&mut block.as_slice().chain(stream), visit)
}

fn read_zip<R: Read + Seek>(index: R, mut body: R, visit: Visitor<'_>) -> Result<(), Failure> {
    let mut archive = ZipIterable::try_new(index, Config::default()).map_err(damaged)?;
    let mut buffer = vec![0; BUFFER_BYTES];
    for file in archive.files().map_err(damaged)? {
        let file = file.map_err(damaged)?;
        let entry = zip_entry(&file);
        let mut file = Some(file);
        visit(&entry, &mut |to| {
            let file = file.take().expect("an entry is copied once");
            if file.encrypted() {
                return Err(Failure::Refused("has a password; pack it without one".to_owned()));
            }
            let content = file.with_reader(&mut body, ZipReadOptions::new());
            copy(&mut content.map_err(damaged)?, to, entry.size, &mut buffer)
        })?;
    }
    Ok(())
}

fn zip_entry(file: &ZipFileEntry<'_>) -> Entry {
    // macOS writes UTF-8 and does not say so; PowerShell separates folders by backslashes.
    let name = match str::from_utf8(file.name_raw()) {
        Ok(name) => name.into(),
        Err(_) => file.name().unwrap_or_default(),
    };
    let name = name.replace('\\', "/");
    let kind = match () {
        () if file.is_symlink() => Kind::Link,
        () if name.ends_with('/') => Kind::Folder,
        () => Kind::File,
    };
    let modified = file.last_modified().and_then(|at| {
        let [month, day, hour, minute, second] =
            [at.month(), at.day(), at.hour(), at.minute(), at.second()].map(u8::cast_signed);
        let time = DateTime::new(at.year().cast_signed(), month, day, hour, minute, second, 0);
        TimeZone::UTC.to_timestamp(time.ok()?).ok()
    });
    Entry {
        path: relative(name.as_ref()),
        kind,
        size: file.size(),
        stream_size: 0,
        is_program: file.unix_mode().is_some_and(|mode| mode & 0o100 != 0),
        modified: modified.map_or(0, jiff::Timestamp::as_second),
    }
}

/// `path` without the `/`, `C:` or `../` in front that packing from another folder leaves there.
fn relative(path: &Path) -> PathBuf {
    let is_outside = |part: &Component<'_>| match part {
        Component::Normal(name) => matches!(name.as_bytes(), [b'A'..=b'Z', b':']),
        _ => true,
    };
    path.components().skip_while(is_outside).collect()
}

/// Hands each entry of the tar file in `stream` to `visit`.
pub(crate) fn read_tar(stream: &mut dyn Read, visit: Visitor<'_>) -> Result<(), Failure> {
    let allowed = Cell::new(MAX_HEADER_BYTES);
    let mut archive = tar::Archive::new(Metered { stream, allowed: &allowed });
    let mut buffer = vec![0; BUFFER_BYTES];
    for file in archive.entries().map_err(damaged)? {
        let mut file = file.map_err(damaged)?;
        let header = file.header();
        let kind = match header.entry_type() {
            tar::EntryType::Directory => Some(Kind::Folder),
            tar::EntryType::Regular | tar::EntryType::Continuous | tar::EntryType::GNUSparse => {
                Some(Kind::File)
            }
            tar::EntryType::XGlobalHeader if file.size() <= MAX_HEADER_BYTES => None,
            _ => Some(Kind::Link),
        };
        let entry = Entry {
            path: relative(OsStr::from_bytes(&file.path_bytes()).as_ref()),
            kind: kind.unwrap_or(Kind::Link),
            size: file.size(),
            stream_size: file.size(),
            is_program: header.mode().is_ok_and(|mode| mode & 0o100 != 0),
            modified: header.mtime().unwrap_or(0).cast_signed(),
        };
        allowed.set(u64::MAX);
        if kind.is_some() {
            visit(&entry, &mut |to| copy(&mut file, to, entry.size, &mut buffer))?;
        }
        while file.read(&mut buffer).map_err(damaged)? > 0 {}
        allowed.set(MAX_HEADER_BYTES);
    }
    Ok(())
}

/// A stream that fails after the bytes that are allowed.
struct Metered<'a> {
    stream: &'a mut dyn Read,
    allowed: &'a Cell<u64>,
}

impl Read for Metered<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.stream.read(buffer)?;
        let left = self.allowed.get().checked_sub(read as u64);
        self.allowed.set(left.ok_or_else(|| io::Error::other("a header is longer than 1 MiB"))?);
        Ok(read)
    }
}

/// Copies exactly `size` bytes, which the limits have counted.
fn copy(from: &mut dyn Read, to: &mut File, size: u64, buffer: &mut [u8]) -> Result<(), Failure> {
    let mut left = size;
    loop {
        let read = from.read(buffer).map_err(damaged)?;
        match left.checked_sub(read as u64) {
            Some(0) if read == 0 => return Ok(()),
            Some(rest) if read > 0 => left = rest,
            _ => return Err(damaged("a file has another size than its header says")),
        }
        to.write_all(&buffer[..read])?;
    }
}

fn damaged(why: impl Display) -> Failure {
    let why = harmless::line(&cut(&why.to_string()));
    Failure::Refused(format!("cannot be unpacked ({why}); pack it again as a zip or tar.gz file"))
}
