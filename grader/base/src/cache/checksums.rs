//! Records the checksum of a large file, such as a program or a library, in a hidden file next to
//! it.

use std::fs::{self, Metadata};
use std::io::{self, Read};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::SystemTime;

use confine::files::{self, Links};
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// Number of bytes that are read and hashed at a time.
const BLOCK_BYTES: usize = 256 << 10;

/// Maximum size of a checksum file, in bytes.
const MAX_RECORD_BYTES: u64 = 256;

/// Returns the checksum of the contents of `file`.
pub(super) fn checksum(file: &Path) -> io::Result<u64> {
    // Read each version of a file only once, even if it has several hard links.
    static KNOWN: Mutex<Vec<(Version, u64)>> = Mutex::new(Vec::new());
    let known = || KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    let metadata = file.symlink_metadata()?;
    if !metadata.is_file() {
        return Err(io::ErrorKind::InvalidData.into());
    }
    let version = Version::from_metadata(&metadata);
    if let Some((_, sum)) = known().iter().find(|(other, _)| *other == version) {
        return Ok(*sum);
    }
    let reader = fs::File::open(file)?;
    let (mut block, mut sum) = (Vec::with_capacity(BLOCK_BYTES), 0);
    while (&reader).take(BLOCK_BYTES as u64).read_to_end(&mut block)? > 0 {
        sum = xxh3_64_with_seed(&block, sum);
        block.clear();
    }
    if metadata.len() > BLOCK_BYTES as u64 {
        known().push((version, sum));
    }
    Ok(sum)
}

/// Metadata that changes with every write to a file, even if the modification time is set back.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Version {
    pub(super) inode: (u64, u64),
    len: u64,
    changed: (i64, i64),
}

impl Version {
    pub(super) fn from_metadata(metadata: &Metadata) -> Self {
        let inode = (metadata.dev(), metadata.ino());
        let len = metadata.len();
        Self { inode, len, changed: (metadata.ctime(), metadata.ctime_nsec()) }
    }
}

/// The contents of a checksum file.
#[derive(PartialEq)]
struct Record {
    sum: u64,
    /// The modification time and the creation time of the file, in nanoseconds. The creation time
    /// is 0 if the file system does not store it.
    modified: u64,
    created: u64,
}

impl Record {
    fn measure(file: &Path) -> io::Result<Self> {
        let nanoseconds = |time: io::Result<SystemTime>| {
            let since_epoch =
                time.ok().and_then(|time| time.duration_since(SystemTime::UNIX_EPOCH).ok());
            since_epoch.map_or(0, |time| time.as_nanos() as u64)
        };
        let metadata = file.metadata()?;
        let (modified, created) =
            (nanoseconds(metadata.modified()), nanoseconds(metadata.created()));
        Ok(Self { sum: checksum(file)?, modified, created })
    }

    fn read(file: &Path) -> Option<Self> {
        let text = files::text(&record_path(file), MAX_RECORD_BYTES, Links::Refused).ok()?;
        let mut numbers = text.strip_suffix('\n')?.split(' ').map(|number| number.parse().ok());
        Some(Self { sum: numbers.next()??, modified: numbers.next()??, created: numbers.next()?? })
    }

    fn write(&self, file: &Path) -> io::Result<()> {
        let text = format!("{} {} {}\n", self.sum, self.modified, self.created);
        replace_file(&record_path(file), &text)
    }

    /// Returns whether a compiler has replaced the file since the `old` record. A compiler always
    /// creates a new file, whereas damage changes the existing file or keeps its modification time.
    fn is_rebuilt_since(&self, old: &Self) -> bool {
        self.modified != old.modified && (self.created != old.created || self.created == 0)
    }
}

/// Atomically replaces `file` with `text` that all users can read. Does not follow a symlink,
/// because a sandboxed compiler may have written to the folder.
pub(super) fn replace_file(file: &Path, text: &str) -> io::Result<()> {
    crate::files::replace(file, text.as_bytes(), 0o644)
}

pub(super) fn record_path(file: &Path) -> PathBuf {
    file.with_file_name(format!(".{}.checksum", file.file_name().unwrap_or_default().display()))
}

/// Records the checksum of `file`, which the caller has just written.
pub fn record_checksum(file: &Path) -> io::Result<()> {
    Record::measure(file)?.write(file)
}

/// Returns whether `file` is unchanged since [`record_checksum`].
pub fn is_file_intact(file: &Path) -> bool {
    Record::read(file).is_some_and(|record| checksum(file).is_ok_and(|sum| sum == record.sum))
}

/// Returns whether `file` exists and has its recorded checksum. Writes a new record if there is
/// none, if the file was copied, or if another program has rebuilt a file that `may_be_rebuilt`.
pub(super) fn has_recorded_checksum(file: &Path, may_be_rebuilt: bool) -> bool {
    let Ok(current) = Record::measure(file) else { return false };
    match Record::read(file) {
        Some(old) if old == current => true,
        Some(old)
            if old.sum != current.sum && !(may_be_rebuilt && current.is_rebuilt_since(&old)) =>
        {
            false
        }
        _ => {
            // Ignore errors, because a read-only cache can still provide the file.
            let _ = current.write(file);
            true
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn library_that_cargo_has_replaced_is_not_damaged_but_an_overwritten_library_is() {
        let folder = tempfile::tempdir().expect("a folder");
        let library = folder.path().join("lib");
        let new = folder.path().join("new");
        let set_old_time = || fs::File::open(&library)?.set_modified(SystemTime::UNIX_EPOCH);
        fs::write(&library, "first").and_then(|()| set_old_time()).expect("written");
        assert!(has_recorded_checksum(&library, true));
        fs::write(&library, "\0\0\0\0\0").and_then(|()| set_old_time()).expect("written");
        assert!(!has_recorded_checksum(&library, true));

        let created = |file: &Path| file.metadata().and_then(|metadata| metadata.created()).ok();
        // File times advance in steps of some milliseconds.
        while !new.exists() || created(&new).is_some_and(|time| Some(time) == created(&library)) {
            replace_file(&new, "other").expect("written");
        }
        fs::rename(&new, &library).expect("replaced");
        assert!(!has_recorded_checksum(&library, false));
        assert!(has_recorded_checksum(&library, true));
    }
}
