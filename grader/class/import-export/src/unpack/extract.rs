//! Writes the entries of an archive to a folder. Only regular files and folders are created, so no
//! entry can redirect a later entry to a path outside the folder.

use std::ffi::OsStr;
use std::fs::{self, OpenOptions};
use std::io::{self, ErrorKind};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Component, Path, PathBuf};

use protocol::harmless;
use reports::remarks;
use serde::{Deserialize, Serialize};

use super::archive::{self, ContentCopier, Entry, EntryKind, UnpackError};
use super::refusal::Refusal;
use crate::stored_keys;
use handin::clutter::{is_metadata, is_toolkit_archive};
pub(crate) use handin::folders::MAX_DEPTH;

/// Maximum number of bytes that are unpacked for one student. A package with its build output, logs
/// and Git history stays well below this limit and below `MAX_FILES`.
const MAX_BYTES: u64 = 1 << 30;
/// Maximum number of files and folders that are unpacked for one student.
const MAX_FILES: u64 = 50_000;
/// Maximum number of bytes that are read for one student, including skipped entries such as build
/// output and Git history.
const MAX_STREAM_BYTES: u64 = 4 << 30;
/// Maximum number of archive entries for one student, including skipped entries.
const MAX_ENTRIES: u64 = 200_000;

/// Maximum number of skipped entries whose names are stored for messages.
const MAX_LISTED_NAMES: usize = 3;
/// Maximum stored length of the name of a skipped entry, in characters.
const MAX_NAME_CHARS: usize = 100;

/// The bytes and files that have been counted so far against the unpacking limits.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Usage {
    bytes: u64,
    files: u64,
    stream_bytes: u64,
    entries: u64,
}

impl Usage {
    /// Counts a written file of `size` bytes. Fails if a limit is exceeded.
    pub(crate) fn add_file(&mut self, size: u64) -> Result<(), UnpackError> {
        self.bytes = self.bytes.saturating_add(size);
        self.files += 1;
        self.check_limits()
    }

    fn check_limits(&self) -> Result<(), UnpackError> {
        let bytes = |max: u64| (stored_keys::too_many_bytes(max), format!("{} GiB", max >> 30));
        let files = |max: u64| (stored_keys::too_many_files(max), format!("{max} files"));
        let (key, limit) = match () {
            () if self.bytes > MAX_BYTES => bytes(MAX_BYTES),
            () if self.files > MAX_FILES => files(MAX_FILES),
            () if self.stream_bytes > MAX_STREAM_BYTES => bytes(MAX_STREAM_BYTES),
            () if self.entries > MAX_ENTRIES => files(MAX_ENTRIES),
            () => return Ok(()),
        };
        let problem = format!("unpacks to more than {limit}");
        Err(UnpackError::Refused(Refusal::new(&key, &problem, "hand in only the sources")))
    }
}

/// The state and the result of filling one folder, usually by unpacking an archive.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Extraction {
    pub(crate) usage: Usage,
    /// The reason why the archive was rejected and nothing was unpacked. The text is a sentence
    /// without its subject, such as "exceeds the size limit of …".
    pub(crate) refusal: Option<Refusal>,
    /// The modification time of the newest file in the archive, as a Unix timestamp.
    pub(crate) modified: i64,
    /// The [hash](super::content::hash) of the unpacked file or folder, taken before [unneeded
    /// files](super::slim) were removed from the archives in it. `None` if no archive was changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) original_hash: Option<String>,
    /// The links and special files that were not unpacked.
    links: SkippedEntries,
    /// The entries that were not unpacked because their paths lead outside the target folder.
    escapes: SkippedEntries,
    /// Whether `.git` folders are also unpacked.
    #[serde(skip)]
    keeps_history: bool,
    /// The most recently created folder, cached to avoid one system call per file.
    #[serde(skip)]
    last_folder: PathBuf,
}

/// The archive entries that were skipped for one particular reason.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct SkippedEntries {
    names: Vec<String>,
    more: u64,
}

impl SkippedEntries {
    fn add(&mut self, path: &Path) {
        if self.names.len() < MAX_LISTED_NAMES {
            let name: String = path.to_string_lossy().chars().take(MAX_NAME_CHARS).collect();
            self.names.push(format!("`{}`", harmless::line(&name)));
        } else {
            self.more += 1;
        }
    }

    fn note(&self, subject: &str) -> Option<String> {
        let names = remarks::listed(&self.names.iter().map(String::as_str).collect::<Vec<_>>())?;
        let more = if self.more > 0 { format!(" and {} more", self.more) } else { String::new() };
        Some(format!("{subject} not unpacked: {names}{more}"))
    }
}

impl Extraction {
    /// Starts an extraction that continues counting from `usage`.
    pub(crate) fn new(usage: Usage, keeps_history: bool) -> Self {
        Self { usage, keeps_history, ..Self::default() }
    }

    /// Unpacks `archive` into the empty folder `to`. The folder stays empty if the archive is
    /// rejected.
    pub(crate) fn unpack_archive(archive: &Path, to: &Path, usage: Usage) -> io::Result<Self> {
        Self::new(usage, false).run(to, |state| {
            // Check the limits for a zip file in a first pass, so that an oversized file is
            // rejected before anything is written.
            if archive::is_zip(archive) {
                let mut trial = state.clone();
                archive::read(archive, &mut |entry, _| trial.admit(entry, &entry.path).map(drop))?;
            }
            archive::read(archive, &mut |entry, content| {
                state.add_entry(entry, &entry.path, content, to)
            })
        })
    }

    /// Calls `unpack` to fill the folder `to`. If `unpack` rejects the archive, records the reason
    /// and empties the folder.
    pub(crate) fn run(
        mut self,
        to: &Path,
        unpack: impl FnOnce(&mut Self) -> Result<(), UnpackError>,
    ) -> io::Result<Self> {
        match unpack(&mut self) {
            Ok(()) => {}
            Err(UnpackError::Disk(error)) => return Err(error),
            Err(UnpackError::Refused(reason)) => {
                self.refusal = Some(reason);
                fs::remove_dir_all(to)?;
                fs::create_dir(to)?;
            }
        }
        Ok(self)
    }

    /// Writes `entry` to `path` below the folder `to`, unless the entry is skipped.
    pub(crate) fn add_entry(
        &mut self,
        entry: &Entry,
        path: &Path,
        content: ContentCopier<'_>,
        to: &Path,
    ) -> Result<(), UnpackError> {
        if !self.admit(entry, path)? {
            return Ok(());
        }
        self.write(entry, &to.join(path), content).map_err(|failure| match failure {
            UnpackError::Disk(error) if is_caused_by_a_name(&error) => {
                let mut name = SkippedEntries::default();
                name.add(path);
                let name = name.names.concat();
                UnpackError::Refused(Refusal::new(
                    &stored_keys::invalid_name(&name, &error),
                    &format!("has {name}, which cannot be made ({error})"),
                    "rename it",
                ))
            }
            other => other,
        })
    }

    /// Counts `entry` against the limits. Returns `true` if the entry should be written.
    fn admit(&mut self, entry: &Entry, path: &Path) -> Result<bool, UnpackError> {
        self.usage.entries += 1;
        self.usage.stream_bytes = self.usage.stream_bytes.saturating_add(entry.stream_size);
        self.usage.check_limits()?;
        let is_inside = |part| matches!(part, Component::Normal(_) | Component::CurDir);
        if !path.components().all(is_inside) {
            self.escapes.add(path);
            return Ok(false);
        }
        let parts: Vec<&OsStr> = path.iter().filter(|part| *part != ".").collect();
        if parts.is_empty() || self.should_skip(&parts) {
            return Ok(false);
        }
        if parts.len() > MAX_DEPTH {
            let key = stored_keys::folders_too_deep(MAX_DEPTH);
            let problem = format!("has more than {MAX_DEPTH} folders in each other");
            return Err(UnpackError::Refused(Refusal::new(&key, &problem, "use fewer")));
        }
        match entry.kind {
            // Skip the `toolkit` symlink without a note. Rust starter packages contain this
            // symlink, and the grader does not need it.
            EntryKind::Link if path.ends_with("toolkit") => return Ok(false),
            EntryKind::Link => self.links.add(path),
            EntryKind::Folder => self.usage.add_file(0)?,
            EntryKind::File => {
                self.usage.add_file(entry.size)?;
                self.modified = self.modified.max(entry.modified);
            }
        }
        Ok(entry.kind != EntryKind::Link && !is_container_toolkit(path))
    }

    /// Returns the number of bytes in `archive` that are never unpacked for a student. Returns
    /// `None` if the archive exceeds a limit or cannot be listed.
    pub(crate) fn unused_bytes(archive: &Path) -> Option<u64> {
        let mut trial = Self::default();
        let mut bytes = 0_u64;
        let listing = archive::read(archive, &mut |entry, _| {
            if Self::is_unused(&entry.path) || is_toolkit_archive(&entry.path) {
                bytes = bytes.saturating_add(entry.size);
            }
            trial.admit(entry, &entry.path).map(drop)
        });
        listing.ok().map(|()| bytes)
    }

    /// Returns `true` if unpacking silently skips the entry at `path` in a student's archive.
    /// Examples are build output and Git history.
    pub(crate) fn is_unused(path: &Path) -> bool {
        let parts: Vec<&OsStr> = path.iter().collect();
        let is_inside = !path.components().any(|part| part == Component::ParentDir);
        is_inside && (Self::default().should_skip(&parts) || is_container_toolkit(path))
    }

    /// Returns `true` if the path with these `parts` is Cargo's build output, Git history, or
    /// metadata that an archiver added.
    fn should_skip(&self, parts: &[&OsStr]) -> bool {
        let mut in_sources = false;
        for (index, part) in parts.iter().enumerate() {
            in_sources |= *part == "src";
            let is_built = *part == "target" && !in_sources && index + 1 < parts.len();
            if is_built || is_metadata(part) || (*part == ".git" && !self.keeps_history) {
                return true;
            }
        }
        false
    }

    fn write(
        &mut self,
        entry: &Entry,
        path: &Path,
        content: ContentCopier<'_>,
    ) -> Result<(), UnpackError> {
        let folder =
            if entry.kind == EntryKind::Folder { path } else { path.parent().unwrap_or(path) };
        if folder.as_os_str() != self.last_folder {
            fs::create_dir_all(folder)?;
            folder.clone_into(&mut self.last_folder);
        }
        if entry.kind == EntryKind::Folder {
            return Ok(());
        }
        let mode = if entry.is_executable { 0o755 } else { 0o644 };
        let mut options = OpenOptions::new();
        content(&mut options.write(true).create(true).truncate(true).mode(mode).open(path)?)
    }

    /// Returns one message for each kind of entry that was skipped.
    pub(crate) fn notes(&self) -> impl Iterator<Item = String> {
        let escapes = self.escapes.note("paths that point outside the archive were");
        escapes.into_iter().chain(self.links.note("links in the archive were"))
    }
}

/// Returns `true` if `path` is the copy of the toolkit archive in `.devcontainer`. This file need
/// not be unpacked, because the hash that identifies a submission ignores that folder.
fn is_container_toolkit(path: &Path) -> bool {
    is_toolkit_archive(path) && path.with_file_name("").ends_with(".devcontainer")
}

/// Returns `true` if `error` means that a file could not be created because of its name, which
/// would fail on any machine.
fn is_caused_by_a_name(error: &io::Error) -> bool {
    use ErrorKind::{AlreadyExists, InvalidFilename, InvalidInput, IsADirectory, NotADirectory};
    matches!(
        error.kind(),
        AlreadyExists | InvalidFilename | InvalidInput | IsADirectory | NotADirectory
    )
}
