//! The files of a submission, in any language: read once, within limits, and hashed.
//!
//! A language says which entries it [takes](Rules::takes). A file that cannot be taken stops
//! nothing here. It is [left out](Files::left_out), and matters only if the work needs it.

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

/// Entries that are looked at: so many for each file that may be taken, and at least so many.
const ENTRIES_PER_FILE: usize = 10;
const ENTRIES: usize = 10_000;

/// A choice of files, and the limits for it.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub struct Rules<'a> {
    /// Whether a file is taken, or a folder is looked into.
    pub takes: &'a dyn Fn(&Entry) -> bool,
    /// Whether a file comes first where there is no room for all. Then the small ones follow.
    pub prefers: &'a dyn Fn(&Path) -> bool,
    /// Whether links are followed. None is followed out of the folder.
    pub links: Links,
    /// The most files.
    pub files: usize,
    /// The most bytes of all files.
    pub bytes: u64,
}

impl Default for Rules<'_> {
    /// Takes all but clutter, and prefers source files.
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

/// A file that was taken.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct File {
    /// The file's content.
    pub bytes: Vec<u8>,
    /// Whether it can be started. Archives and Windows lose the mode, so the content counts, too.
    pub is_program: bool,
}

impl File {
    /// The file with this content.
    pub fn new(bytes: impl Into<Vec<u8>>) -> Self {
        let bytes = bytes.into();
        Self { is_program: bytes.starts_with(b"#!") || bytes.starts_with(b"\x7fELF"), bytes }
    }

    /// Whether it is no text.
    pub fn is_binary(&self) -> bool {
        let is_utf16 = matches!(self.bytes[..], [0xff, 0xfe, ..] | [0xfe, 0xff, ..]);
        !is_utf16 && self.bytes.iter().take(1024).any(|byte| *byte == 0)
    }

    /// Returns the file's text with Linux's line ends, whatever its encoding.
    pub fn text(&self) -> String {
        let text = files::decoded(&self.bytes).0;
        if self.bytes.contains(&b'\r') { text.replace("\r\n", "\n") } else { text }
    }
}

/// The reason why a file or a folder was not taken.
#[derive(Debug)]
#[non_exhaustive]
pub enum LeftOut {
    /// The file cannot be read, or is longer than all files may be.
    Unreadable(Unreadable),
    /// The other files have left no room for it.
    NoRoom,
}

impl std::fmt::Display for LeftOut {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Unreadable(why) => why.fmt(f),
            Self::NoRoom => f.write_str("is past the limit for all files"),
        }
    }
}

/// Files by their paths in a folder.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Files {
    /// The files that were taken.
    pub taken: BTreeMap<PathBuf, File>,
    /// The files and folders that the rules take, and that could not be.
    pub left_out: BTreeMap<PathBuf, LeftOut>,
}

impl Files {
    /// Reads the files in `folder` that `rules` take.
    pub fn read(folder: &Path, rules: Rules<'_>) -> Self {
        let mut this = Self::default();
        let mut found = this.list(folder, rules);
        found.sort_by_cached_key(|(path, _, about)| (!(rules.prefers)(path), about.len()));
        let mut room = rules.bytes;
        for (path, real, about) in found {
            let is_past = this.taken.len() == rules.files || about.len() > room;
            if is_past && about.len() <= rules.bytes {
                this.left_out.insert(path, LeftOut::NoRoom);
                continue;
            }
            match files::bytes(&real, rules.bytes, Links::Refused) {
                Ok(bytes) => {
                    room = room.saturating_sub(bytes.len() as u64);
                    let mut file = File::new(bytes);
                    file.is_program |= about.permissions().mode() & 0o100 != 0;
                    this.taken.insert(path, file);
                }
                Err(why) => drop(this.left_out.insert(path, LeftOut::Unreadable(why))),
            }
        }
        this
    }

    /// The path, the real path and the metadata of each file that `rules` take.
    fn list(&mut self, folder: &Path, rules: Rules<'_>) -> Vec<(PathBuf, PathBuf, fs::Metadata)> {
        let real = |entry: &Entry| {
            match rules.links {
                Links::Refused => return (!entry.kind.is_symlink()).then(|| entry.path.clone()),
                Links::Followed if !entry.path.is_symlink() => return Some(entry.path.clone()),
                Links::Followed => {}
            }
            let (top, real) = (folder.canonicalize().ok()?, entry.path.canonicalize().ok()?);
            let is_loop = entry.path.parent()?.canonicalize().ok()?.starts_with(&real);
            (real.starts_with(top) && !is_loop).then_some(real)
        };
        let all = Walk::new(folder, rules.links).limit(ENTRIES.max(rules.files * ENTRIES_PER_FILE));
        let mut found = Vec::new();
        for entry in all.entering(|entry| (rules.takes)(entry) && real(entry).is_some()) {
            let (path, why) = match entry {
                Ok(entry) if !(rules.takes)(&entry) => continue,
                Ok(entry) => match real(&entry).map(|real| (real.symlink_metadata(), real)) {
                    Some((Ok(about), _)) if about.is_dir() => continue,
                    Some((Ok(about), real)) => {
                        found.push((entry.relative, real, about));
                        continue;
                    }
                    Some((Err(error), _)) => (entry.relative, LeftOut::Unreadable(error.into())),
                    None => (entry.relative, LeftOut::Unreadable(Unreadable::Link)),
                },
                Err(unlisted) => {
                    let path = unlisted.folder.strip_prefix(folder).unwrap_or(Path::new(""));
                    let why = match unlisted.error.kind() {
                        io::ErrorKind::QuotaExceeded => LeftOut::NoRoom,
                        _ => LeftOut::Unreadable(unlisted.error.into()),
                    };
                    (path.to_owned(), why)
                }
            };
            self.left_out.insert(path, why);
        }
        found
    }

    /// Adds the paths and the content to `hash`. Of a file that was left out, the path counts.
    pub fn add_to(&self, hash: &mut Sha256) {
        for (path, file) in &self.taken {
            add(hash, path.as_os_str().as_encoded_bytes());
            add(hash, &file.bytes);
        }
        self.left_out.keys().for_each(|path| add(hash, path.as_os_str().as_encoded_bytes()));
    }

    /// Writes the files into the folder `to`, where everybody can read them.
    pub fn write(&self, to: &Path) -> io::Result<()> {
        let mode = |place: &Path, mode| fs::set_permissions(place, Permissions::from_mode(mode));
        fs::create_dir_all(to).and_then(|()| mode(to, 0o755))?;
        for (path, file) in &self.taken {
            let place = to.join(path);
            fs::create_dir_all(place.parent().unwrap_or(to))?;
            let mut folders = place.ancestors().skip(1).take_while(|folder| *folder != to);
            folders.try_for_each(|folder| mode(folder, 0o755))?;
            let open = fs::File::create(&place)?;
            io::Write::write_all(&mut &open, &file.bytes)?;
            // `make` and `javac` must not take what the student's machine built for up to date.
            if file.is_binary() {
                open.set_modified(std::time::UNIX_EPOCH + std::time::Duration::from_hours(24))?;
            }
            mode(&place, if file.is_program { 0o755 } else { 0o644 })?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    fn folder(files: &[(&str, &str)]) -> tempfile::TempDir {
        let folder = tempfile::tempdir().expect("a folder");
        let taken = files.iter().map(|(path, text)| (path.into(), File::new(*text))).collect();
        Files { taken, ..Files::default() }.write(folder.path()).expect("written");
        folder
    }

    fn paths<T>(files: &BTreeMap<PathBuf, T>) -> Vec<&str> {
        files.keys().filter_map(|path| path.to_str()).collect()
    }

    #[test]
    fn no_link_leads_out_of_the_folder_or_in_a_circle() {
        let (elsewhere, folder) = (folder(&[("secret", "")]), folder(&[("a/raft.py", "x")]));
        let link = |to: &Path, name: &str| symlink(to, folder.path().join(name)).expect("linked");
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
    fn sources_come_first_where_room_is_short() {
        let folder = folder(&[("a.txt", "1234"), ("b.txt", "1"), ("raft.py", "12345678")]);
        let files = Files::read(folder.path(), Rules { bytes: 10, ..Rules::default() });
        assert_eq!(paths(&files.taken), ["b.txt", "raft.py"]);
        assert_eq!(paths(&files.left_out), ["a.txt"]);
    }

    #[test]
    fn an_environment_is_clutter_under_any_name_unless_it_holds_the_work() {
        let files = ["my env/pyvenv.cfg", "my env/bin/x.py", "lab/pyvenv.cfg", "lab/raft.py"];
        let folder = folder(&files.map(|file| (file, "")));
        let files = Files::read(folder.path(), Rules::default());
        assert_eq!(paths(&files.taken), ["lab/pyvenv.cfg", "lab/raft.py"]);
    }
}
