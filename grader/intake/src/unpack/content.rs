//! Hashes of what was handed in. Answers rest on them, so they are the same on every machine.

use std::fs::File;
use std::io::{self, Read};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use confine::walk::Entry;
use xxhash_rust::xxh3::Xxh3;

use handin::clutter::is_metadata;
use handin::folders::files_without;

/// Bytes of one file that are read. Of a longer file, the length counts, too.
const MAX_BYTES: u64 = 16 << 20;

/// A hash of the file at `path`, or of the files below it with their relative paths.
pub fn of(path: &Path) -> String {
    let mut hash = Xxh3::new();
    let files = if path.is_dir() { files_without(path, is_skipped) } else { vec![path.to_owned()] };
    for file in files {
        hash.update(file.strip_prefix(path).unwrap_or(&file).as_os_str().as_bytes());
        // A file that cannot be read counts by its name alone.
        let _ = add(&file, &mut hash);
    }
    format!("{:016x}", hash.digest())
}

/// Whether `entry` is not hashed. Stored answers rest on this list, so it cannot grow.
fn is_skipped(entry: &Entry) -> bool {
    let is_of_tools = entry.name() == "target" || entry.name() == "node_modules";
    is_metadata(entry.name()) || (entry.kind.is_dir() && is_of_tools)
}

fn add(file: &Path, hash: &mut Xxh3) -> io::Result<()> {
    let metadata = file.symlink_metadata()?;
    if metadata.is_file() {
        let mut bytes = Vec::new();
        File::open(file)?.take(MAX_BYTES).read_to_end(&mut bytes)?;
        hash.update(&metadata.len().to_le_bytes());
        hash.update(&bytes);
    }
    Ok(())
}
