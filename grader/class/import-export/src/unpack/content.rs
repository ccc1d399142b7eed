//! Hashes the content of uploads. The instructor's saved answers to questions about uploads depend
//! on these hashes, so a hash must be the same on every machine.

use std::fs::File;
use std::io::{self, Read};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use confine::walk::Entry;
use xxhash_rust::xxh3::Xxh3;

use handin::clutter::is_metadata;
use handin::folders::files_without;

/// Maximum number of bytes of one file that are hashed. The total length of the file is also
/// included in the hash.
const MAX_HASHED_BYTES: u64 = 16 << 20;

/// Returns a hash of the file at `path`. If `path` is a folder, hashes the files below it together
/// with their relative paths.
pub fn hash(path: &Path) -> String {
    let mut hash = Xxh3::new();
    let files = if path.is_dir() { files_without(path, is_skipped) } else { vec![path.to_owned()] };
    for file in files {
        hash.update(file.trim_prefix(path).as_os_str().as_bytes());
        // Ignore read errors, so that an unreadable file contributes only its name to the hash.
        let _ = add_file_to_hash(&file, &mut hash);
    }
    format!("{:016x}", hash.digest())
}

/// Returns `true` if `entry` is excluded from the hash. Do not exclude more entries, because the
/// instructor's saved answers to questions about uploads depend on the resulting hashes.
fn is_skipped(entry: &Entry) -> bool {
    let is_tool_output = entry.name() == "target" || entry.name() == "node_modules";
    is_metadata(entry.name()) || (entry.kind.is_dir() && is_tool_output)
}

fn add_file_to_hash(file: &Path, hash: &mut Xxh3) -> io::Result<()> {
    let metadata = file.symlink_metadata()?;
    if metadata.is_file() {
        let mut bytes = Vec::new();
        File::open(file)?.take(MAX_HASHED_BYTES).read_to_end(&mut bytes)?;
        hash.update(&metadata.len().to_le_bytes());
        hash.update(&bytes);
    }
    Ok(())
}
