//! Defines which folders belong to the cache, and lists their entries.

use std::path::{Path, PathBuf};

use confine::walk;

use super::ROOT_NAME;
use super::holds::TEMP_MARKER;

/// The cache's subfolders in which each file or folder is one entry. The other files in the cache
/// are small, and are neither counted nor removed. A subfolder of `Toolkit::cache_root` (in the
/// crate `grader_core`) can grow without limit unless it is listed here.
const ENTRY_FOLDERS: [&str; 10] = [
    "cargo",
    "courses",
    "docs",
    "go",
    "libraries",
    "logs",
    "packaged",
    "pinned",
    "programs",
    "servers",
];

/// The subfolder of the user's cache into which `grader run -S` unpacks archives.
const UNPACKED_FOLDER: &str = "unpacked";

/// The build cache that all labs in Go share. Each file in it is removed separately.
const GO_BUILD_CACHE: &str = "go/build";

/// The location and the size limit of the cache.
#[derive(Clone, Debug)]
pub struct Cache {
    /// Cargo's target directory. Only its subfolder `grader` belongs to the cache, unless the
    /// target directory is inside `user_folder`.
    pub(super) target: PathBuf,
    /// The folder `grader` in `XDG_CACHE_HOME`, if the user has one.
    user_folder: Option<PathBuf>,
    /// Maximum size in bytes.
    pub limit: u64,
}

impl Cache {
    /// Describes the cache in cargo's directory `target`. `cache_home` is `XDG_CACHE_HOME`.
    pub fn new(target: PathBuf, cache_home: Option<&Path>, limit: u64) -> Self {
        Self { target, user_folder: cache_home.map(|home| home.join(ROOT_NAME)), limit }
    }

    /// Returns the folder that is shown to users as the location of the cache. Users may delete
    /// this folder while no command is running.
    pub fn folder(&self) -> PathBuf {
        self.toolkits_folder().map_or_else(|| self.root(), Path::to_owned)
    }

    pub(super) fn root(&self) -> PathBuf {
        self.target.join(ROOT_NAME)
    }

    /// Returns the folder that contains the target directories of all installed versions of the
    /// toolkit. Returns `None` if this command uses a target directory outside that folder, for
    /// example in a git clone of the toolkit.
    pub(super) fn toolkits_folder(&self) -> Option<&Path> {
        self.user_folder.as_deref().filter(|folder| self.target.parent() == Some(folder))
    }

    /// Returns the existing folders that contain entries. Symlinks are not followed.
    pub(super) fn entry_folders(&self) -> Vec<PathBuf> {
        let unpacked = self.user_folder.iter().map(|folder| folder.join(UNPACKED_FOLDER));
        let folders = ENTRY_FOLDERS.map(|name| self.root().join(name));
        folders.into_iter().chain(unpacked).filter(|folder| is_real_folder(folder)).collect()
    }

    pub(super) fn go_build_cache(&self) -> Option<PathBuf> {
        let folder = self.root().join(GO_BUILD_CACHE);
        folder.ancestors().take(2).all(is_real_folder).then_some(folder)
    }

    /// Returns the paths of the cache's entries. The list does not include Go's build cache, whose
    /// files are removed one by one, or the target directories of other toolkit versions.
    pub(super) fn entries(&self) -> Vec<PathBuf> {
        let entries = self.entry_folders().into_iter().flat_map(walk::entries);
        entries.map(|entry| entry.path).filter(|path| is_entry(path)).collect()
    }

    /// Returns the target directories of the other installed versions of the toolkit.
    pub(super) fn other_toolkits(&self) -> Vec<PathBuf> {
        let is_toolkit = |entry: &walk::Entry| {
            entry.name().to_string_lossy().starts_with("toolkit-") && entry.path != self.target
        };
        let entries = self.toolkits_folder().into_iter().flat_map(walk::entries);
        entries.filter(is_toolkit).map(|entry| entry.path).collect()
    }

    /// Returns cargo's output for the installed toolkit. It counts towards the limit, but is never
    /// removed, because every build needs it.
    pub(super) fn cargo_output(&self) -> Vec<PathBuf> {
        let entries = self.toolkits_folder().into_iter().flat_map(|_| walk::entries(&self.target));
        entries.filter(|entry| entry.name() != ROOT_NAME).map(|entry| entry.path).collect()
    }
}

fn is_real_folder(path: &Path) -> bool {
    path.symlink_metadata().is_ok_and(|metadata| metadata.is_dir())
}

/// Returns whether `path` is a cache entry. `path` must be directly inside one of the folders that
/// `Cache::entry_folders` returns.
fn is_entry(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let folder = path.parent().and_then(Path::file_name).unwrap_or_default();
    // The folders `logs` and `docs` may also contain the user's own files, for example if the user
    // passes a subfolder to `--logs`. Only treat a name as an entry if `grader` could have
    // generated it. Generated names are hashes, dates or names of temporary folders.
    if folder == "logs" || folder == "docs" {
        let is_generated = name.len() >= 16
            && name.chars().all(|letter| letter.is_ascii_hexdigit() || letter == '-');
        return is_generated || name.contains(TEMP_MARKER);
    }
    !path.ends_with(GO_BUILD_CACHE)
}
