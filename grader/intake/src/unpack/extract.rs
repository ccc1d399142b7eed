//! Writes the entries of an archive to a folder. Only files and folders are made, so no entry can
//! lead a later one out of it.

use std::ffi::OsStr;
use std::fs::{self, OpenOptions};
use std::io::{self, ErrorKind};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Component, Path, PathBuf};

use protocol::harmless;
use reports::remarks;
use serde::{Deserialize, Serialize};

use super::archive::{self, Content, Entry, Failure, Kind};
use handin::clutter::is_metadata;
pub(crate) use handin::folders::MAX_DEPTH;

/// Limits for all that one student hands in. A package with its build products, logs and history
/// stays well below them.
const MAX_BYTES: u64 = 1 << 30;
const MAX_FILES: u64 = 50_000;
/// The limits with what is not unpacked: build products and history.
const MAX_STREAM_BYTES: u64 = 4 << 30;
const MAX_ENTRIES: u64 = 200_000;

/// Names of left-out entries that are remembered, and characters of each.
const NAMED: usize = 3;
const NAME_CHARS: usize = 100;

/// The part of the limits that is used up.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Usage {
    bytes: u64,
    files: u64,
    stream_bytes: u64,
    entries: u64,
}

impl Usage {
    /// Counts a file that is written.
    pub(crate) fn add_file(&mut self, size: u64) -> Result<(), Failure> {
        self.bytes = self.bytes.saturating_add(size);
        self.files += 1;
        self.check()
    }

    fn check(&self) -> Result<(), Failure> {
        let what = match () {
            () if self.bytes > MAX_BYTES => format!("{} GiB", MAX_BYTES >> 30),
            () if self.files > MAX_FILES => format!("{MAX_FILES} files"),
            () if self.stream_bytes > MAX_STREAM_BYTES => format!("{} GiB", MAX_STREAM_BYTES >> 30),
            () if self.entries > MAX_ENTRIES => format!("{MAX_ENTRIES} files"),
            () => return Ok(()),
        };
        Err(Failure::Refused(format!("unpacks to more than {what}; hand in only the sources")))
    }
}

/// The outcome of unpacking what one student handed in.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Extraction {
    pub(crate) usage: Usage,
    /// Why nothing was unpacked: a clause about the archive.
    pub(crate) refusal: Option<String>,
    /// When its newest file was changed, in Unix time.
    pub(crate) modified: i64,
    links: LeftOut,
    escapes: LeftOut,
    /// Whether a folder `.git` is unpacked, too.
    #[serde(skip)]
    keeps_history: bool,
    /// The folder that was made last, to save a system call for each file.
    #[serde(skip)]
    made: PathBuf,
}

/// Entries of one kind that were not unpacked.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct LeftOut {
    names: Vec<String>,
    more: u64,
}

impl LeftOut {
    fn add(&mut self, path: &Path) {
        if self.names.len() < NAMED {
            let name: String = path.to_string_lossy().chars().take(NAME_CHARS).collect();
            self.names.push(format!("`{}`", harmless::line(&name)));
        } else {
            self.more += 1;
        }
    }

    fn note(&self, what: &str) -> Option<String> {
        let names = remarks::listed(&self.names.iter().map(String::as_str).collect::<Vec<_>>())?;
        let more = if self.more > 0 { format!(" and {} more", self.more) } else { String::new() };
        Some(format!("{what} not unpacked: {names}{more}"))
    }
}

impl Extraction {
    /// An extraction that goes on from `usage`.
    pub(crate) fn new(usage: Usage, keeps_history: bool) -> Self {
        Self { usage, keeps_history, ..Self::default() }
    }

    /// Unpacks `archive` into the empty folder `to`, which stays empty if it is refused.
    pub(crate) fn of(archive: &Path, to: &Path, usage: Usage) -> io::Result<Self> {
        Self::new(usage, false).run(to, |this| {
            // A zip file past a limit is refused before anything is written.
            if archive::is_zip(archive) {
                let mut trial = this.clone();
                archive::read(archive, &mut |entry, _| trial.admit(entry, &entry.path).map(drop))?;
            }
            archive::read(archive, &mut |entry, content| this.add(entry, &entry.path, content, to))
        })
    }

    /// Lets `unpack` fill the folder `to`, and empties it after a refusal.
    pub(crate) fn run(
        mut self,
        to: &Path,
        unpack: impl FnOnce(&mut Self) -> Result<(), Failure>,
    ) -> io::Result<Self> {
        match unpack(&mut self) {
            Ok(()) => {}
            Err(Failure::Disk(error)) => return Err(error),
            Err(Failure::Refused(why)) => {
                self.refusal = Some(why);
                fs::remove_dir_all(to)?;
                fs::create_dir(to)?;
            }
        }
        Ok(self)
    }

    /// Writes `entry` to `path` below `to`, unless it is left out.
    pub(crate) fn add(
        &mut self,
        entry: &Entry,
        path: &Path,
        content: Content<'_>,
        to: &Path,
    ) -> Result<(), Failure> {
        if !self.admit(entry, path)? {
            return Ok(());
        }
        self.write(entry, &to.join(path), content).map_err(|failure| match failure {
            Failure::Disk(error) if is_caused_by_a_name(&error) => {
                let mut name = LeftOut::default();
                name.add(path);
                let name = name.names.concat();
                Failure::Refused(format!("has {name}, which cannot be made ({error}); rename it"))
            }
            other => other,
        })
    }

    /// Counts `entry`, and says whether it is to be written.
    fn admit(&mut self, entry: &Entry, path: &Path) -> Result<bool, Failure> {
        self.usage.entries += 1;
        self.usage.stream_bytes = self.usage.stream_bytes.saturating_add(entry.stream_size);
        self.usage.check()?;
        let mut parts = Vec::new();
        for part in path.components() {
            match part {
                Component::Normal(name) => parts.push(name),
                Component::CurDir => {}
                _ => {
                    self.escapes.add(path);
                    return Ok(false);
                }
            }
        }
        if parts.is_empty() || self.is_needless(&parts) {
            return Ok(false);
        }
        if parts.len() > MAX_DEPTH {
            let why = format!("has more than {MAX_DEPTH} folders in each other; use fewer");
            return Err(Failure::Refused(why));
        }
        match entry.kind {
            // Every starter package has this link, and the grader does not need it.
            Kind::Link if path.ends_with("toolkit") => return Ok(false),
            Kind::Link => self.links.add(path),
            Kind::Folder => self.usage.add_file(0)?,
            Kind::File => {
                self.usage.add_file(entry.size)?;
                self.modified = self.modified.max(entry.modified);
            }
        }
        Ok(entry.kind != Kind::Link)
    }

    /// Whether a path leads to cargo's build products, to history, or to an archiver's own files.
    fn is_needless(&self, parts: &[&OsStr]) -> bool {
        let mut in_sources = false;
        for (at, part) in parts.iter().enumerate() {
            in_sources |= *part == "src";
            let is_built = *part == "target" && !in_sources && at + 1 < parts.len();
            if is_built || is_metadata(part) || (*part == ".git" && !self.keeps_history) {
                return true;
            }
        }
        false
    }

    fn write(&mut self, entry: &Entry, path: &Path, content: Content<'_>) -> Result<(), Failure> {
        let folder = if entry.kind == Kind::Folder { path } else { path.parent().unwrap_or(path) };
        if folder.as_os_str() != self.made {
            fs::create_dir_all(folder)?;
            folder.clone_into(&mut self.made);
        }
        if entry.kind == Kind::Folder {
            return Ok(());
        }
        let mode = if entry.is_program { 0o755 } else { 0o644 };
        let mut options = OpenOptions::new();
        content(&mut options.write(true).create(true).truncate(true).mode(mode).open(path)?)
    }

    /// A sentence for each kind of entry that was left out.
    pub(crate) fn notes(&self) -> impl Iterator<Item = String> {
        let escapes = self.escapes.note("paths that lead out of the archive are");
        escapes.into_iter().chain(self.links.note("links are"))
    }
}

/// Whether a file could not be made because of its name, on any machine.
fn is_caused_by_a_name(error: &io::Error) -> bool {
    use ErrorKind::{AlreadyExists, InvalidFilename, InvalidInput, IsADirectory, NotADirectory};
    matches!(
        error.kind(),
        AlreadyExists | InvalidFilename | InvalidInput | IsADirectory | NotADirectory
    )
}
