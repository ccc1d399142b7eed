//! Files of a lab that are no sources. Its tests read them, and `//go:embed` takes them into the
//! program.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, Cursor, Read, Write};
use std::path::{Path, PathBuf};

use confine::walk::{self, Walk};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

use crate::files::{self, Links};
use crate::plan::is_source;

/// The folder that Go leaves to tests, whatever is in it.
const TESTDATA: &str = "testdata";

/// Most files, and most bytes of all of them: each run gets its own.
const MAX_FILES: usize = 1000;
pub(super) const MAX_BYTES: u64 = 16 << 20;
/// Entries of folders that are looked at.
const MAX_ENTRIES: usize = 10_000;

/// What Go would compile, or refuse, beside the sources.
const COMPILED: [&str; 19] = [
    "S", "c", "cc", "cpp", "cxx", "f", "f90", "for", "go", "h", "hh", "hpp", "hxx", "m", "s",
    "swig", "swigcxx", "sx", "syso",
];

/// Files by their paths.
#[derive(Debug, Default)]
pub(super) struct Data {
    pub(super) files: BTreeMap<PathBuf, Vec<u8>>,
    /// Those for which there is no room.
    pub(super) left_out: Vec<String>,
}

impl Data {
    /// Reads those of the package in `folder`, and no more bytes than `room`. Where there are too
    /// many, those in `testdata` come first, and then the small ones: what others leave there is
    /// often large.
    pub(super) fn read(folder: &Path, room: u64) -> Self {
        let mut found = list(folder);
        found.sort_by_key(|(path, bytes)| (!path.starts_with(TESTDATA), *bytes, path.clone()));
        let mut data = Self::default();
        data.take(found.into_iter().map(|(path, _)| (folder.join(&path), path)), room);
        data
    }

    /// The files, seen from where their package is in `folder`.
    pub(super) fn below(self, folder: &Path) -> Self {
        let files = self.files.into_iter().map(|(path, bytes)| (folder.join(path), bytes));
        Self { files: files.collect(), ..self }
    }

    /// Adds the files in all folders of `root`, which is called `seen_as`, that `is_wanted`, the
    /// small ones first. Executables that somebody built there are of no use.
    pub(super) fn add(&mut self, root: &Path, seen_as: &Path, is_wanted: impl Fn(&Path) -> bool) {
        let mut found = Vec::new();
        for (file, bytes) in sized(root, |folder| folder.name() != "vendor") {
            let path = seen_as.join(&file.relative);
            let is_new = !is_compiled(&path) && !self.files.contains_key(&path);
            if is_new && file.name() != "vendor" && is_wanted(&path) && !is_executable(&file.path) {
                found.push((bytes, file.path, path));
            }
        }
        found.sort();
        let taken: usize = self.files.values().map(Vec::len).sum();
        let found = found.into_iter().map(|(_, file, path)| (file, path));
        self.take(found, MAX_BYTES.saturating_sub(taken as u64));
    }

    /// Takes each of the `found` files under its second path, as long as there is `room`.
    fn take(&mut self, found: impl Iterator<Item = (PathBuf, PathBuf)>, mut room: u64) {
        for (file, path) in found {
            let bytes = files::bytes(&file, room, Links::Refused);
            match bytes.ok().filter(|_| self.files.len() < MAX_FILES) {
                Some(bytes) => {
                    room -= bytes.len() as u64;
                    self.files.insert(path, bytes);
                }
                None => self.left_out.push(path.display().to_string()),
            }
        }
    }
}

/// `files` as a zip file. Each run unpacks it, so nothing is compressed.
pub(super) fn packed(files: &BTreeMap<PathBuf, &[u8]>) -> io::Result<Vec<u8>> {
    let mut packed = ZipWriter::new(Cursor::new(Vec::new()));
    let options = SimpleFileOptions::default().compression_method(CompressionMethod::Stored);
    for (path, bytes) in files {
        let mode = if bytes.starts_with(b"#!") { 0o755 } else { 0o644 };
        packed.start_file_from_path(path, options.unix_permissions(mode))?;
        packed.write_all(bytes)?;
    }
    Ok(packed.finish()?.into_inner())
}

/// Whether Go would compile the file, or refuse it, if it lay beside a package's sources.
pub(super) fn is_compiled(file: &Path) -> bool {
    file.extension().is_some_and(|kind| COMPILED.iter().any(|it| kind == *it))
}

fn is_executable(file: &Path) -> bool {
    let mut start = [0; 4];
    let read = fs::File::open(file).and_then(|mut file| file.read_exact(&mut start));
    read.is_ok() && start == *b"\x7fELF"
}

/// The data files of `package`, with their lengths. A folder with Go files is a package of its own.
fn list(package: &Path) -> Vec<(PathBuf, u64)> {
    let is_data = |folder: &walk::Entry| {
        folder.relative.starts_with(TESTDATA)
            || !walk::entries(&folder.path).any(|file| is_source(&file.relative))
    };
    let files = sized(package, is_data).into_iter();
    let files = files.filter(|(file, _)| file.depth() > 1 || !is_compiled(&file.relative));
    files.map(|(file, bytes)| (file.relative, bytes)).collect()
}

/// The regular files in `root` and in the folders that it `enters`, with their lengths. None is
/// hidden.
fn sized(root: &Path, enters: impl Fn(&walk::Entry) -> bool) -> Vec<(walk::Entry, u64)> {
    let all = Walk::new(root, Links::Refused).limit(MAX_ENTRIES);
    let all = all.entering(|folder| !folder.is_hidden() && enters(folder)).flatten();
    let files = all.filter(|entry| entry.kind.is_file() && !entry.is_hidden());
    files.filter_map(|file| file.path.metadata().ok().map(|about| (file, about.len()))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_go_would_not_compile_is_taken() {
        let folder = tempfile::tempdir().expect("a folder");
        let write = |path: &str, bytes: u64| {
            let path = folder.path().join(path);
            fs::create_dir_all(path.parent().expect("a folder")).expect("made");
            fs::File::create(path).and_then(|file| file.set_len(bytes)).expect("written");
        };
        let taken = ["data/deep/a.txt", "notes.txt", "testdata/large", "testdata/main.go"];
        let passed_over = ["raft.go", "raft.s", ".git/config", "other/other.go", "other/b.txt"];
        for path in taken.into_iter().chain(passed_over) {
            write(path, 1);
        }
        write("testdata/large", 10 << 20);
        write("raft.log", 9 << 20);
        let data = Data::read(folder.path(), MAX_BYTES);
        let paths: Vec<_> = data.files.keys().filter_map(|path| path.to_str()).collect();
        assert_eq!((paths, data.left_out), (taken.into(), vec!["raft.log".to_owned()]));
    }
}
