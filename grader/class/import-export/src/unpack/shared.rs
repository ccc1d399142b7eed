//! Stores the toolkit's files once for a whole class.
//!
//! An upload may contain the toolkit archive of a CI workflow. It may also contain the toolkit's
//! sources, because `zip -r` follows the symlink `toolkit` of a Rust starter. Stored digests can
//! cover these files, so they cannot be left out. Each copy becomes a hard link instead.

use std::fs;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use confine::walk::{Entry, Walk};
use handin::clutter::is_toolkit_archive;
use xxhash_rust::xxh3::xxh3_128;

use crate::files::{self, Links};

/// Name of the folder in a workspace that contains the files shared by all uploads. The leading dot
/// avoids a conflict, because no student's folder starts with a dot.
const STORE_FOLDER: &str = ".toolkit-files";

/// Maximum size of a shared file, in bytes. GitHub and GitLab accept no larger toolkit archive.
pub(super) const MAX_SHARED_BYTES: u64 = 100 << 20;

/// The prefix of a reference to a shared file. The prefix is followed by the name of that file.
///
/// To [save space](super::slim), a toolkit archive inside an upload is stored once for the whole
/// class. In the upload, its content is replaced with a reference.
const REFERENCE_PREFIX: &str = "grader stores this file once for the whole class: ";

/// A folder that contains one copy of each shared file, named after the hash of its content.
#[derive(Clone, Debug)]
pub(crate) struct SharedFiles {
    folder: PathBuf,
}

impl SharedFiles {
    pub(super) fn new(workspace: &Path) -> Self {
        Self { folder: workspace.join(STORE_FOLDER) }
    }

    /// Stores `bytes`, and returns a short text that [`link_copies`](Self::link_copies) replaces
    /// with the stored file.
    pub(super) fn reference(&self, bytes: &[u8], is_executable: bool) -> io::Result<String> {
        Ok(format!("{REFERENCE_PREFIX}{}", self.store(bytes, is_executable)?))
    }

    /// Replaces each copy of a toolkit file below `folder` with a hard link to the single shared
    /// copy.
    pub(super) fn link_copies(&self, folder: &Path) -> io::Result<()> {
        let is_toolkit = |path: &Path| path.ends_with("toolkit") && path.join("engine").is_dir();
        let is_shared = |entry: &Entry| {
            let mut parents = entry.path.ancestors().skip(1).take(entry.depth());
            entry.kind.is_file() && (is_toolkit_archive(&entry.path) || parents.any(is_toolkit))
        };
        let walk = Walk::new(folder, Links::Refused).entering(|entry| entry.name() != ".git");
        walk.flatten().filter(is_shared).try_for_each(|file| self.link(&file.path))
    }

    fn link(&self, file: &Path) -> io::Result<()> {
        let Ok(bytes) = files::bytes(file, MAX_SHARED_BYTES, Links::Refused) else { return Ok(()) };
        let is_executable = file.metadata()?.permissions().mode() & 0o100 != 0;
        let referenced = self.referenced_name(&bytes).filter(|_| is_toolkit_archive(file));
        // If the file cannot be stored, the upload keeps its own copy.
        let Some(name) = referenced.or_else(|| self.store(&bytes, is_executable).ok()) else {
            return Ok(());
        };
        let stored = self.folder.join(name);
        fs::remove_file(file)?;
        // Some file systems do not support hard links.
        fs::hard_link(&stored, file).or_else(|_| fs::copy(&stored, file).map(drop))
    }

    /// If `bytes` is a reference to a shared file (see [`REFERENCE_PREFIX`]), returns the name of
    /// that file. A student could forge a reference, so only plain file names are accepted, and no
    /// paths.
    fn referenced_name(&self, bytes: &[u8]) -> Option<String> {
        let name = str::from_utf8(bytes.strip_prefix(REFERENCE_PREFIX.as_bytes())?).ok()?;
        let is_plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
        (is_plain && self.folder.join(name).is_file()).then(|| name.to_owned())
    }

    /// Adds `bytes` to the store, and returns the name of the stored file. Fails if a file with
    /// that name has other content, because of a hash collision or an edit.
    fn store(&self, bytes: &[u8], is_executable: bool) -> io::Result<String> {
        let mode = if is_executable { 0o755 } else { 0o644 };
        let name = format!("{:032x}-{mode:o}", xxh3_128(bytes));
        let path = self.folder.join(&name);
        if !path.exists() {
            fs::create_dir_all(&self.folder)?;
            let draft = tempfile::NamedTempFile::new_in(&self.folder)?;
            fs::write(&draft, bytes)?;
            fs::set_permissions(&draft, fs::Permissions::from_mode(mode))?;
            // Another thread may have stored the same file in the meantime.
            let _ = draft.persist_noclobber(&path);
        }
        if fs::read(&path)? == bytes { Ok(name) } else { Err(io::ErrorKind::AlreadyExists.into()) }
    }
}
