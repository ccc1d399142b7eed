//! Reads the files of a submission in any language into memory, within size limits, and hashes
//! them.
//!
//! Each language [selects](Rules::takes) the directory entries to read. A selected file that cannot
//! be read is not an error in this module. It is recorded as [left out](Files::left_out), and
//! causes a problem only if the submission needs it.

use std::collections::BTreeMap;
use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use confine::files::Unreadable;
use confine::walk::{Entry, Walk};
pub use handin::clutter::is_clutter;
use sha2::Sha256;

use crate::files::{self, Links};
use crate::interface::add;

/// Number of directory entries that may be scanned for each file that `Rules::files` allows.
const ENTRIES_PER_FILE: usize = 10;
/// Minimum for the limit on the number of scanned directory entries.
const MIN_ENTRY_LIMIT: usize = 10_000;

/// Rules that select the files to read from a submission, with limits on their number and size.
#[derive(Clone, Copy)]
pub struct Rules<'a> {
    /// Predicate that returns whether to read a file or to descend into a folder.
    pub takes: &'a dyn Fn(&Entry) -> bool,
    /// Predicate for the files that have priority if not all files fit within the limits. Among
    /// files of equal priority, smaller files are read first.
    pub prefers: &'a dyn Fn(&Path) -> bool,
    /// Whether symlinks are followed. A symlink that points outside the submission's folder is
    /// never followed.
    pub links: Links,
    /// Maximum number of files to read.
    pub files: usize,
    /// Maximum total size of the files, in bytes.
    pub bytes: u64,
}

impl Default for Rules<'_> {
    /// Returns rules that select everything except clutter (see `is_clutter`), and give priority to
    /// source files.
    fn default() -> Self {
        Self {
            takes: &|entry| !is_clutter(entry),
            prefers: &handin::folders::is_source,
            links: Links::Followed,
            files: 10_000,
            bytes: 256 << 20,
        }
    }
}

/// A file of a submission that has been read into memory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct File {
    /// The file's content.
    pub bytes: Vec<u8>,
    /// Whether the file is executable. Archives and Windows lose the executable bit, so scripts and
    /// ELF binaries are also detected by their content.
    pub is_program: bool,
}

impl File {
    /// Creates a file with the content `bytes`. The file is marked as executable if it starts with
    /// `#!` or an ELF header.
    pub fn new(bytes: impl Into<Vec<u8>>) -> Self {
        let bytes = bytes.into();
        Self { is_program: bytes.starts_with(b"#!") || bytes.starts_with(b"\x7fELF"), bytes }
    }

    /// Returns whether the file looks like binary data instead of text.
    pub fn is_binary(&self) -> bool {
        let is_utf16 = matches!(self.bytes[..], [0xff, 0xfe, ..] | [0xfe, 0xff, ..]);
        !is_utf16 && self.bytes.iter().take(1024).any(|byte| *byte == 0)
    }

    /// Decodes the file as text in its detected encoding, and converts CRLF line endings to LF.
    pub fn text(&self) -> String {
        let text = files::decoded(&self.bytes).0;
        if self.bytes.contains(&b'\r') { text.replace("\r\n", "\n") } else { text }
    }
}

/// The reason why a selected file or folder was not read.
#[derive(Debug)]
pub enum LeftOut {
    /// The file cannot be read, or it alone exceeds the limit on the total size.
    Unreadable(Unreadable),
    /// The limit on the number of files, on their total size or on the number of scanned directory
    /// entries is already used up.
    NoRoom,
}

impl std::fmt::Display for LeftOut {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Unreadable(reason) => reason.fmt(f),
            Self::NoRoom => {
                f.write_str("exceeds the limit on the number or total size of a submission's files")
            }
        }
    }
}

/// The files that were read from a folder, keyed by their relative paths.
#[derive(Debug, Default)]
pub struct Files {
    /// The files that were read successfully.
    pub taken: BTreeMap<PathBuf, File>,
    /// The files and folders that the rules select but that were not read, each with the reason.
    pub left_out: BTreeMap<PathBuf, LeftOut>,
}

impl Files {
    /// Reads the files in `folder` that `rules` select.
    pub fn read(folder: &Path, rules: Rules<'_>) -> Self {
        let mut result = Self::default();
        let mut candidates = result.list_candidates(folder, rules);
        candidates
            .sort_by_cached_key(|(path, _, metadata)| (!(rules.prefers)(path), metadata.len()));
        let mut remaining_bytes = rules.bytes;
        for (path, real_path, metadata) in candidates {
            let exceeds_limit =
                result.taken.len() == rules.files || metadata.len() > remaining_bytes;
            if exceeds_limit && metadata.len() <= rules.bytes {
                result.left_out.insert(path, LeftOut::NoRoom);
                continue;
            }
            match files::bytes(&real_path, rules.bytes, Links::Refused) {
                Ok(bytes) => {
                    remaining_bytes = remaining_bytes.saturating_sub(bytes.len() as u64);
                    let mut file = File::new(bytes);
                    file.is_program |= metadata.permissions().mode() & 0o100 != 0;
                    result.taken.insert(path, file);
                }
                Err(reason) => drop(result.left_out.insert(path, LeftOut::Unreadable(reason))),
            }
        }
        result
    }

    /// Returns the relative path, the resolved path and the metadata of each file that `rules`
    /// select. Adds the entries that cannot be listed to `left_out`.
    fn list_candidates(
        &mut self,
        folder: &Path,
        rules: Rules<'_>,
    ) -> Vec<(PathBuf, PathBuf, fs::Metadata)> {
        let resolve = |entry: &Entry| {
            match rules.links {
                Links::Refused => return (!entry.kind.is_symlink()).then(|| entry.path.clone()),
                Links::Followed if !entry.path.is_symlink() => return Some(entry.path.clone()),
                Links::Followed => {}
            }
            let (root, real_path) = (folder.canonicalize().ok()?, entry.path.canonicalize().ok()?);
            let is_loop = entry.path.parent()?.canonicalize().ok()?.starts_with(&real_path);
            (real_path.starts_with(root) && !is_loop).then_some(real_path)
        };
        let walk = Walk::new(folder, rules.links)
            .limit(MIN_ENTRY_LIMIT.max(rules.files * ENTRIES_PER_FILE));
        let mut candidates = Vec::new();
        for entry in walk.entering(|entry| (rules.takes)(entry) && resolve(entry).is_some()) {
            let (path, reason) = match entry {
                Ok(entry) if !(rules.takes)(&entry) => continue,
                Ok(entry) => match resolve(&entry)
                    .map(|real_path| (real_path.symlink_metadata(), real_path))
                {
                    Some((Ok(metadata), _)) if metadata.is_dir() => continue,
                    Some((Ok(metadata), real_path)) => {
                        candidates.push((entry.relative, real_path, metadata));
                        continue;
                    }
                    Some((Err(error), _)) => (entry.relative, LeftOut::Unreadable(error.into())),
                    None => (entry.relative, LeftOut::Unreadable(Unreadable::Link)),
                },
                Err(list_error) => {
                    let path = list_error.folder.strip_prefix(folder).unwrap_or(Path::new(""));
                    let reason = match list_error.error.kind() {
                        io::ErrorKind::QuotaExceeded => LeftOut::NoRoom,
                        _ => LeftOut::Unreadable(list_error.error.into()),
                    };
                    (path.to_owned(), reason)
                }
            };
            self.left_out.insert(path, reason);
        }
        candidates
    }

    /// Adds the path and content of each file to `hash`. For a file that was left out, adds only
    /// the path.
    pub fn add_to(&self, hash: &mut Sha256) {
        for (path, file) in &self.taken {
            add(hash, path.as_os_str().as_encoded_bytes());
            add(hash, &file.bytes);
        }
        self.left_out.keys().for_each(|path| add(hash, path.as_os_str().as_encoded_bytes()));
    }

    /// Writes the files into the folder `target`, and makes them readable for all users.
    pub fn write(&self, target: &Path) -> io::Result<()> {
        let set_mode = |path: &Path, mode| fs::set_permissions(path, Permissions::from_mode(mode));
        fs::create_dir_all(target).and_then(|()| set_mode(target, 0o755))?;
        for (path, file) in &self.taken {
            let target_path = target.join(path);
            fs::create_dir_all(target_path.parent().unwrap_or(target))?;
            let mut folders =
                target_path.ancestors().skip(1).take_while(|folder| *folder != target);
            folders.try_for_each(|folder| set_mode(folder, 0o755))?;
            let output = fs::File::create(&target_path)?;
            io::Write::write_all(&mut &output, &file.bytes)?;
            // Give binary files a very old modification time, so that `make` and `javac` do not
            // treat build output from the student's machine as up to date.
            if file.is_binary() {
                output.set_modified(std::time::UNIX_EPOCH + std::time::Duration::from_hours(24))?;
            }
            set_mode(&target_path, if file.is_program { 0o755 } else { 0o644 })?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    fn folder_with(files: &[(&str, &str)]) -> tempfile::TempDir {
        let folder = tempfile::tempdir().expect("a folder");
        let taken = files.iter().map(|(path, text)| (path.into(), File::new(*text))).collect();
        Files { taken, ..Files::default() }.write(folder.path()).expect("written");
        folder
    }

    fn paths<T>(files: &BTreeMap<PathBuf, T>) -> Vec<&str> {
        files.keys().filter_map(|path| path.to_str()).collect()
    }

    #[test]
    fn file_reader_skips_symlinks_that_leave_the_folder_or_form_a_cycle() {
        let (elsewhere, folder) =
            (folder_with(&[("secret", "")]), folder_with(&[("a/raft.py", "x")]));
        let link =
            |target: &Path, name: &str| symlink(target, folder.path().join(name)).expect("linked");
        link(elsewhere.path(), "out");
        link(&elsewhere.path().join("secret"), "a/secret");
        link("..".as_ref(), "a/up");
        link("a/raft.py".as_ref(), "raft.py");
        link("a".as_ref(), "b");
        let files = Files::read(folder.path(), Rules::default());
        assert_eq!(paths(&files.taken), ["a/raft.py", "b/raft.py", "raft.py"]);
        assert_eq!(paths(&files.left_out), ["a/secret", "a/up", "b/secret", "b/up", "out"]);
        let files = Files::read(folder.path(), Rules { links: Links::Refused, ..Rules::default() });
        assert_eq!(paths(&files.taken), ["a/raft.py"]);
    }

    #[test]
    fn file_reader_prefers_source_files_when_the_size_limit_is_reached() {
        let folder = folder_with(&[("a.txt", "1234"), ("b.txt", "1"), ("raft.py", "12345678")]);
        let files = Files::read(folder.path(), Rules { bytes: 10, ..Rules::default() });
        assert_eq!(paths(&files.taken), ["b.txt", "raft.py"]);
        assert_eq!(paths(&files.left_out), ["a.txt"]);
    }

    #[test]
    fn file_reader_skips_a_python_virtualenv_unless_it_contains_the_solution() {
        let files = ["my env/pyvenv.cfg", "my env/bin/x.py", "lab/pyvenv.cfg", "lab/raft.py"];
        let folder = folder_with(&files.map(|file| (file, "")));
        let files = Files::read(folder.path(), Rules::default());
        assert_eq!(paths(&files.taken), ["lab/pyvenv.cfg", "lab/raft.py"]);
    }
}
