//! Files of a lab that are no sources. Its tests read them, and `//go:embed` takes them into the
//! program.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{self, Cursor, Read, Write};
use std::path::{Path, PathBuf};

use backend::work::{Files, Rules};
use confine::walk::{self, Entry};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

use crate::files::Links;
use crate::plan::is_source;

/// The folder that Go leaves to tests, whatever is in it.
const TESTDATA: &str = "testdata";

/// The large files that `grader setup` puts into a course's folder. No test reads them.
const OF_GRADER: [&str; 3] = ["ci/grader.tar.gz", "autograder.zip", "classroom50"];

/// Most files, and most bytes of all of them: each run gets its own.
const MAX_FILES: usize = 1000;
pub(super) const MAX_BYTES: u64 = 16 << 20;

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
        // A folder with Go files is a package of its own.
        let takes = |entry: &Entry| {
            if entry.kind.is_dir() {
                entry.relative.starts_with(TESTDATA)
                    || !walk::entries(&entry.path).any(|file| is_source(&file.relative))
            } else {
                entry.depth() > 1 || !is_compiled(&entry.relative)
            }
        };
        let mut data = Self::default();
        data.take(folder, Path::new(""), room, &takes);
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
        let known: BTreeSet<PathBuf> = self.files.keys().cloned().collect();
        let takes = |entry: &Entry| {
            let path = seen_as.join(&entry.relative);
            let is_new = || !is_compiled(&path) && !known.contains(&path);
            entry.name() != "vendor"
                && (entry.kind.is_dir()
                    || (is_new() && is_wanted(&path) && !is_executable(&entry.path)))
        };
        let taken: usize = self.files.values().map(Vec::len).sum();
        self.take(root, seen_as, MAX_BYTES.saturating_sub(taken as u64), &takes);
    }

    /// Adds the files in `folder` that it `takes` below `seen_as`, as long as there is `room`. A
    /// test may read a file that is clutter elsewhere, such as a log, so only hidden ones stay out.
    fn take(&mut self, folder: &Path, seen_as: &Path, room: u64, takes: &dyn Fn(&Entry) -> bool) {
        let takes = |entry: &Entry| {
            let is_graders = OF_GRADER.iter().any(|it| entry.path.ends_with(it));
            let is_plain = entry.kind.is_dir() || entry.kind.is_file();
            is_plain && !entry.is_hidden() && !is_graders && takes(entry)
        };
        let mut rules = Rules::default();
        (rules.takes, rules.prefers) = (&takes, &|path: &Path| path.starts_with(TESTDATA));
        (rules.links, rules.bytes) = (Links::Refused, room);
        rules.files = MAX_FILES.saturating_sub(self.files.len());
        let Files { taken, left_out, .. } = Files::read(folder, rules);
        self.files.extend(taken.into_iter().map(|(path, file)| (seen_as.join(path), file.bytes)));
        let files = left_out.into_keys().filter(|path| folder.join(path).is_file());
        self.left_out.extend(files.map(|path| seen_as.join(path).display().to_string()));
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
