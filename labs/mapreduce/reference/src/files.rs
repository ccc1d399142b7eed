//! Reads and writes files sequentially, with buffering. Every error contains the path of the file.

use std::fs::File;
use std::io::{BufRead, BufReader, BufWriter, Read, Seek, SeekFrom, Take, Write};
use std::path::{Path, PathBuf};

use crate::error::{Error, IoContext, Result};

/// Buffer size of each reader and writer, in bytes. A merge has many readers open at the same time.
const BUFFER_SIZE: usize = 64 * 1024;

/// A buffered writer for a new file, which also counts the bytes written.
#[derive(Debug)]
pub(crate) struct FileWriter {
    file: BufWriter<File>,
    path: PathBuf,
    bytes_written: u64,
}

impl FileWriter {
    /// Creates a file at `path` and opens it for writing.
    pub(crate) fn create(path: PathBuf) -> Result<Self> {
        let file = File::create(&path).with_path("write", &path)?;
        Ok(Self { file: BufWriter::with_capacity(BUFFER_SIZE, file), path, bytes_written: 0 })
    }

    /// Appends `bytes` to the file.
    pub(crate) fn write(&mut self, bytes: &[u8]) -> Result<()> {
        self.bytes_written += bytes.len() as u64;
        self.file.write_all(bytes).with_path("write", &self.path)
    }

    /// Returns the number of bytes appended so far.
    pub(crate) fn bytes_written(&self) -> u64 {
        self.bytes_written
    }

    /// Flushes the buffer and returns the path of the file. If the writer is dropped without this
    /// call, the file may be incomplete.
    pub(crate) fn finish(mut self) -> Result<PathBuf> {
        self.file.flush().with_path("write", &self.path)?;
        Ok(self.path)
    }
}

/// A contiguous range of bytes in a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Segment {
    /// Path of the file that contains the segment.
    pub(crate) path: PathBuf,
    /// Offset of the segment's first byte in the file.
    pub(crate) start: u64,
    /// Length of the segment in bytes. `u64::MAX` means that the segment extends to the end of the
    /// file.
    pub(crate) length: u64,
}

impl Segment {
    /// Returns a segment that covers the whole file at `path`.
    pub(crate) fn whole_file(path: PathBuf) -> Self {
        Self { path, start: 0, length: u64::MAX }
    }
}

/// A buffered reader for one `Segment` of a file.
#[derive(Debug)]
pub(crate) struct SegmentReader {
    reader: BufReader<Take<File>>,
    path: PathBuf,
}

impl SegmentReader {
    /// Opens the file of `segment` and seeks to the start of the segment.
    pub(crate) fn open(segment: Segment) -> Result<Self> {
        let Segment { path, start, length } = segment;
        let open = || {
            let mut file = File::open(&path)?;
            file.seek(SeekFrom::Start(start))?;
            Ok(file.take(length))
        };
        let file = open().with_path("read", &path)?;
        Ok(Self { reader: BufReader::with_capacity(BUFFER_SIZE, file), path })
    }

    /// Reads the next byte. Returns `None` at the end of the segment.
    pub(crate) fn read_byte(&mut self) -> Result<Option<u8>> {
        let byte = self.reader.fill_buf().with_path("read", &self.path)?.first().copied();
        self.reader.consume(usize::from(byte.is_some()));
        Ok(byte)
    }

    /// Replaces the contents of `bytes` with the next `length` bytes of the segment.
    ///
    /// The vector grows only with the data that is actually read, so a corrupt `length` cannot
    /// cause a huge allocation.
    pub(crate) fn read_bytes(&mut self, length: u64, bytes: &mut Vec<u8>) -> Result<()> {
        bytes.clear();
        // Fast path: the requested bytes are nearly always in the read buffer already.
        let buffered =
            usize::try_from(length).ok().and_then(|length| self.reader.buffer().get(..length));
        if let Some(buffered) = buffered {
            bytes.extend_from_slice(buffered);
            self.reader.consume(bytes.len());
            return Ok(());
        }
        let bytes_read =
            (&mut self.reader).take(length).read_to_end(bytes).with_path("read", &self.path)?;
        if bytes_read as u64 == length {
            Ok(())
        } else {
            Err(self.damage_error("unexpected end of file"))
        }
    }

    /// Returns an `Error::Damaged` for this file, with the given description of the damage.
    pub(crate) fn damage_error(&self, description: &'static str) -> Error {
        Error::Damaged { path: self.path.clone(), what: description }
    }
}

/// Reads all of `file` as UTF-8 text. Error messages refer to the file as `name`.
pub(crate) fn read_text(file: &Path, name: &Path) -> Result<String> {
    let bytes = std::fs::read(file).with_path("read the input file", name)?;
    String::from_utf8(bytes).map_err(|error| {
        let offset = error.utf8_error().valid_up_to();
        Error::NotUtf8 { file: name.to_owned(), offset }
    })
}
