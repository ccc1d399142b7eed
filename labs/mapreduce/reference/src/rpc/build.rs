//! Identifies the build of the running executable.
//!
//! The coordinator and the workers of a job must be the same program. A different build could map,
//! reduce or write intermediate files differently without causing any error. A build is identified
//! by a hash of its executable, because a version number would have to be updated by hand.

use std::fs::File;
use std::io::{self, Read};
use std::path::PathBuf;
use std::sync::OnceLock;

use xxhash_rust::xxh3::Xxh3;

use crate::error::{Error, IoContext, Result};

/// Returns the hash of this process's executable.
pub(crate) fn executable_hash() -> Result<u64> {
    static CACHED_HASH: OnceLock<u64> = OnceLock::new();
    if let Some(hash) = CACHED_HASH.get() {
        return Ok(*hash);
    }
    let (file, path) = open_executable()?;
    let hash = hash_file(file).with_path("read", &path)?;
    Ok(*CACHED_HASH.get_or_init(|| hash))
}

/// Opens the running executable, and returns the file and its path. Prefers `/proc/self/exe`,
/// because the file at the original path may have been replaced or deleted.
fn open_executable() -> Result<(File, PathBuf)> {
    let path = PathBuf::from("/proc/self/exe");
    if let Ok(file) = File::open(&path) {
        return Ok((file, path));
    }
    let to_error =
        |error| Error::Other(format!("cannot find the path of the running executable: {error}"));
    let path = std::env::current_exe().map_err(to_error)?;
    let file = File::open(&path).with_path("read", &path)?;
    Ok((file, path))
}

fn hash_file(mut file: File) -> io::Result<u64> {
    let mut hasher = Xxh3::new();
    let mut bytes = vec![0; 256 * 1024];
    loop {
        match file.read(&mut bytes)? {
            0 => return Ok(hasher.digest()),
            bytes_read => hasher.update(&bytes[..bytes_read]),
        }
    }
}
