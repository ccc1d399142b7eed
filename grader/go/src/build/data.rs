//! Collects the data files of a lab, which are the files other than source code. Tests read these
//! files at run time, or `//go:embed` includes them in the program.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, Cursor, Read, Write};
use std::path::{Path, PathBuf};

use confine::walk::{self, Entry};
use grader_base::work::{Files, Rules};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

use crate::files::Links;
use crate::plan::is_source;

/// Name of the folder that Go reserves for test data. Go compiles nothing in this folder.
const TESTDATA: &str = "testdata";

/// The large files that `grader setup` puts into a course's folder. They are skipped, because no
/// test reads them.
const GRADER_SETUP_FILES: [&str; 3] = ["ci/grader.tar.gz", "autograder.zip", "classroom50"];

/// Maximum number of data files. The limit exists because each run gets its own copy of the files.
const MAX_FILES: usize = 1000;
/// Maximum total size of the data files, in bytes.
pub(super) const MAX_BYTES: u64 = 16 << 20;

/// Extensions of the files that Go compiles or rejects if they are in the folder of a package.
const SOURCE_EXTENSIONS: [&str; 19] = [
    "S", "c", "cc", "cpp", "cxx", "f", "f90", "for", "go", "h", "hh", "hpp", "hxx", "m", "s",
    "swig", "swigcxx", "sx", "syso",
];

/// The data files of a lab or a package, with their contents.
#[derive(Debug, Default)]
pub(super) struct DataFiles {
    pub(super) files: BTreeMap<PathBuf, Vec<u8>>,
    /// Paths of the data files that were skipped because of the size or count limit.
    pub(super) left_out: Vec<String>,
    /// Whether the methods that add files skip those for which [`looks_like_output`] is true.
    skips_outputs: bool,
}

impl DataFiles {
    /// Reads the data files of the package in `folder`, up to a total of `max_bytes`.
    pub(super) fn read(folder: &Path, max_bytes: u64) -> Self {
        let mut data = Self::default();
        data.add_package(folder, Path::new(""), max_bytes);
        data
    }

    /// Returns the files that `add_all` adds. If not all files fit, the files that look like the
    /// output of an earlier run are left out first. Otherwise, the many small intermediate files of
    /// a MapReduce job would displace the job's larger inputs.
    pub(super) fn collect(add_all: impl Fn(&mut Self)) -> Self {
        let mut data = Self { skips_outputs: true, ..Self::default() };
        add_all(&mut data);
        let mut data = Self { files: data.files, ..Self::default() };
        add_all(&mut data);
        data.left_out.sort();
        data.left_out.dedup();
        data
    }

    /// Adds the data files of the package in `folder`, up to a total of `max_bytes`. Their paths
    /// start with `prefix` instead of `folder`.
    ///
    /// If not all files fit, files in `testdata` have priority, and then small files. Files that
    /// were left in the folder by accident are often large.
    pub(super) fn add_package(&mut self, folder: &Path, prefix: &Path, max_bytes: u64) {
        // Skip subfolders that contain Go files, because each of them is a separate package.
        let accepts = |entry: &Entry| {
            if entry.kind.is_dir() {
                entry.relative.starts_with(TESTDATA)
                    || !walk::entries(&entry.path).any(|file| is_source(&file.relative))
            } else {
                entry.depth() > 1 || !has_source_extension(&entry.relative)
            }
        };
        self.add_files(folder, prefix, max_bytes, &accepts);
    }

    /// Prepends `folder` to the path of each data file.
    pub(super) fn with_prefix(self, folder: &Path) -> Self {
        let files = self.files.into_iter().map(|(path, bytes)| (folder.join(path), bytes));
        Self { files: files.collect(), ..self }
    }

    /// Adds the files below `root` for which `is_wanted` returns true, smallest first. Their paths
    /// start with `prefix` instead of `root`. Executables and `vendor` folders are skipped.
    pub(super) fn add_matching(
        &mut self,
        root: &Path,
        prefix: &Path,
        is_wanted: impl Fn(&Path) -> bool,
    ) {
        let accepts = |entry: &Entry| {
            let path = prefix.join(&entry.relative);
            entry.name() != "vendor"
                && (entry.kind.is_dir()
                    || (!has_source_extension(&path)
                        && is_wanted(&path)
                        && !is_executable(&entry.path)))
        };
        self.add_files(root, prefix, MAX_BYTES, &accepts);
    }

    /// Adds the files below `folder` that pass the filter `accepts`, up to a total of `max_bytes`.
    /// Their paths start with `prefix` instead of `folder`.
    ///
    /// Hidden files are skipped. Other clutter, such as a log file, is included, because a test may
    /// read it.
    fn add_files(
        &mut self,
        folder: &Path,
        prefix: &Path,
        max_bytes: u64,
        accepts: &dyn Fn(&Entry) -> bool,
    ) {
        let is_included = |entry: &Entry| {
            let is_setup_file =
                GRADER_SETUP_FILES.iter().any(|suffix| entry.path.ends_with(suffix));
            let is_plain = entry.kind.is_dir() || entry.kind.is_file();
            let is_skipped = entry.kind.is_file()
                && (self.files.contains_key(&prefix.join(&entry.relative))
                    || (self.skips_outputs && looks_like_output(&entry.relative)));
            is_plain && !entry.is_hidden() && !is_setup_file && !is_skipped && accepts(entry)
        };
        let used_bytes: usize = self.files.values().map(Vec::len).sum();
        let mut rules = Rules::default();
        (rules.takes, rules.prefers) = (&is_included, &|path: &Path| path.starts_with(TESTDATA));
        (rules.links, rules.bytes) = (Links::Refused, max_bytes.saturating_sub(used_bytes as u64));
        rules.files = MAX_FILES.saturating_sub(self.files.len());
        let Files { taken, left_out, .. } = Files::read(folder, rules);
        self.files.extend(taken.into_iter().map(|(path, file)| (prefix.join(path), file.bytes)));
        let files = left_out.into_keys().filter(|path| folder.join(path).is_file());
        self.left_out.extend(files.map(|path| prefix.join(path).display().to_string()));
    }
}

/// Returns a zip archive of `files`. The archive is not compressed, because each run unpacks it.
pub(super) fn zip_files(files: &BTreeMap<PathBuf, &[u8]>) -> io::Result<Vec<u8>> {
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    let options = SimpleFileOptions::default().compression_method(CompressionMethod::Stored);
    for (path, bytes) in files {
        let mode = if bytes.starts_with(b"#!") { 0o755 } else { 0o644 };
        archive.start_file_from_path(path, options.unix_permissions(mode))?;
        archive.write_all(bytes)?;
    }
    Ok(archive.finish()?.into_inner())
}

/// Returns whether Go would compile or reject `file` if it were in the folder of a package.
pub(super) fn has_source_extension(file: &Path) -> bool {
    file.extension()
        .is_some_and(|extension| SOURCE_EXTENSIONS.iter().any(|candidate| extension == *candidate))
}

/// Returns whether `file` is outside `testdata` and has at least two numbers in its name, such as
/// `mr-3-7`.
fn looks_like_output(file: &Path) -> bool {
    let name = file.file_name().unwrap_or_default().as_encoded_bytes();
    let numbers = name.split(|byte| !byte.is_ascii_digit()).filter(|digits| !digits.is_empty());
    numbers.count() > 1 && !file.iter().any(|folder| folder == TESTDATA)
}

fn is_executable(file: &Path) -> bool {
    let mut magic = [0; 4];
    let read = fs::File::open(file).and_then(|mut file| file.read_exact(&mut magic));
    read.is_ok() && magic == *b"\x7fELF"
}

#[cfg(test)]
mod tests {
    use super::*;

    fn write(folder: &Path, path: &str, bytes: u64) {
        let path = folder.join(path);
        fs::create_dir_all(path.parent().expect("a folder")).expect("made");
        fs::File::create(path).and_then(|file| file.set_len(bytes)).expect("written");
    }

    #[test]
    fn outputs_of_an_earlier_run_do_not_displace_larger_inputs() {
        let lab = tempfile::tempdir().expect("a folder");
        for path in ["mr/mr-0-0", "mr/mr-0-1", "main/mr-1-0", "main/mr-1-1"] {
            write(lab.path(), path, 4 << 20);
        }
        write(lab.path(), "main/pg-tale.txt", 5 << 20);
        let data = DataFiles::collect(|data| {
            data.add_package(&lab.path().join("mr"), Path::new("mr"), MAX_BYTES);
            data.add_matching(lab.path(), Path::new(""), |_| true);
        });
        let paths: Vec<_> = data.files.keys().filter_map(|path| path.to_str()).collect();
        assert_eq!(paths, ["main/pg-tale.txt", "mr/mr-0-0", "mr/mr-0-1"]);
        assert_eq!(data.left_out, ["main/mr-1-0", "main/mr-1-1"]);
    }

    #[test]
    fn data_files_exclude_source_code_and_oversized_logs() {
        let folder = tempfile::tempdir().expect("a folder");
        let write = |path, bytes| write(folder.path(), path, bytes);
        let included = ["data/deep/a.txt", "notes.txt", "testdata/large", "testdata/main.go"];
        let skipped = ["raft.go", "raft.s", ".git/config", "other/other.go", "other/b.txt"];
        for path in included.into_iter().chain(skipped) {
            write(path, 1);
        }
        write("testdata/large", 10 << 20);
        write("raft.log", 9 << 20);
        let data = DataFiles::read(folder.path(), MAX_BYTES);
        let paths: Vec<_> = data.files.keys().filter_map(|path| path.to_str()).collect();
        assert_eq!((paths, data.left_out), (included.into(), vec!["raft.log".to_owned()]));
    }
}
