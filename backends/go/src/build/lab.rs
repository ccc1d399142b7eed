//! The files that a Go package is built from: its own, those of the packages that it imports, and
//! the course's.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use sha2::{Digest, Sha256};

use super::data::Data;
use super::home::Home;
use super::imports::{PROGRAM_FOLDER, VENDOR};
use super::module::Module;
use super::raft_interface::RaftInterface;
use super::script::Scripted;
use super::toolchain::Toolchain;
use crate::plan::constraints::is_built;
use crate::plan::course::Course;
use crate::plan::is_test;
use crate::plan::syntax::GoFile;

/// A file of a lab.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct File {
    /// The file's text.
    pub(super) text: String,
    /// Whether it is the course's.
    pub(super) is_ours: bool,
}

/// The files of a lab for Go's assembler, by paths like those of its Go files.
#[derive(Debug, Default)]
pub(super) struct Assembly {
    pub(super) files: BTreeMap<PathBuf, File>,
    /// The submission's files that the course lacks, or has with another text.
    pub(super) own: Vec<PathBuf>,
}

/// A program or a plugin that tests need.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Wanted {
    /// The program's Go file or the folder of its package, in the lab: `main/mrworker.go`.
    pub(super) source: PathBuf,
    /// The program's place in the lab once it is built: `main/mrworker`.
    pub(super) output: PathBuf,
    /// Whether it is a plugin.
    pub(super) is_plugin: bool,
}

/// A program or a plugin whose files were taken.
#[derive(Debug)]
pub(super) struct Executable {
    /// The import path under which it is staged.
    pub(super) package: String,
    /// The program's place in the lab once it is built.
    pub(super) output: PathBuf,
    /// Whether it is a plugin.
    pub(super) is_plugin: bool,
}

/// Tests of ours in place of a package's own files, as for a course's script.
#[derive(Debug, Default)]
pub(super) struct Generated {
    /// The texts of their files, by name.
    pub(super) files: BTreeMap<PathBuf, String>,
    /// The programs that they start.
    pub(super) programs: Vec<Wanted>,
    /// The tests in the files.
    pub(super) tests: Vec<Scripted>,
}

/// All that a Go package is built from.
#[derive(Debug, Default)]
pub(super) struct Lab {
    /// The import path of the package: `lab/raft`.
    pub(super) package: String,
    /// The import path of the graded package, which is another one where scripts test it.
    pub(super) graded: String,
    /// The import path of the lab's folder: `lab`.
    pub(super) module: String,
    /// The `go.mod` that counts, and its folder.
    pub(super) settings: Module,
    pub(super) module_folder: PathBuf,
    /// The submission's folder.
    pub(super) root: PathBuf,
    /// The folder from which import paths and places in a run count.
    pub(super) home: Home,
    /// The imported packages of other modules.
    pub(super) foreign: BTreeSet<String>,
    /// A hash of the modules that `replace` takes from folders.
    pub(super) local: String,
    /// The programs and plugins that its tests need.
    pub(super) programs: Vec<Executable>,
    /// The lab's tests, where they are those of scripts.
    pub(super) scripted: Vec<Scripted>,
    /// The interface through which scenarios are played, in a lab that was changed for that.
    pub(super) played: Option<RaftInterface>,
    /// Whether its tests may start processes.
    pub(super) starts_programs: bool,
    /// The files, by folders that are called like import paths.
    pub(super) files: BTreeMap<PathBuf, File>,
    /// The folders of its packages in the lab, by their import paths.
    pub(super) places: BTreeMap<PathBuf, PathBuf>,
    /// The files that its tests find, by their places in the lab: the course's, where it has tests.
    pub(super) data: Data,
    /// Files that packages take into the program, by paths like those of `files`.
    pub(super) embedded: BTreeMap<PathBuf, Vec<u8>>,
    /// The assembly of its packages.
    pub(super) assembly: Assembly,
    /// Whether the course has a source of the package, no test, that the submission has, too, and
    /// another one.
    pub(super) is_replaced: bool,
    /// Whether those files are the course's.
    pub(super) has_course: bool,
    /// Remarks on what was taken in place of what.
    pub(super) notes: Vec<String>,
    /// The notes that name files of the submission that do not count.
    pub(super) on_files: Vec<String>,
}

impl Lab {
    /// Folders of the lab by their import paths, seen from its own; that of the package is empty.
    pub(super) fn folders(&self) -> BTreeMap<&Path, &Path> {
        let shown = |path: &Path, place| {
            if path == Path::new(&self.package) { Path::new("") } else { place }
        };
        self.places.iter().map(|(path, place)| (&**path, shown(path, place))).collect()
    }

    /// The folder in the lab of the package with this import path.
    pub(super) fn folder_of(&self, package: &str) -> Option<&Path> {
        self.places.get(Path::new(package)).map(PathBuf::as_path)
    }

    /// The folder in the lab that is called like the package `name`.
    pub(super) fn folder_called(&self, name: &str) -> Option<&Path> {
        self.places.values().map(PathBuf::as_path).find(|folder| folder.ends_with(name))
    }

    /// Whether the course's files make the whole of a package that students write besides the
    /// tested one: why that cannot be. The `errors` are those of a lab that has nothing else.
    pub(super) fn is_complete(&self, errors: &[String], course: &Course) -> Option<String> {
        let is_broken = |package: &Path| {
            let heading = format!("# {}", package.display());
            errors.contains(&heading)
        };
        // What imports a broken package was not even compiled.
        let is_compiled = |package: &Path| {
            let files = self.files.iter().filter(|(file, _)| file.parent() == Some(package));
            let mut imports = files.flat_map(|(_, file)| GoFile::read(&file.text).imports);
            !imports.any(|import| is_broken(Path::new(&import.text)))
        };
        let mut written = self.places.iter().filter(|(_, folder)| course.written.contains(folder));
        let (_, folder) =
            written.find(|(package, _)| !is_broken(package) && is_compiled(package))?;
        let (remedy, folder) = (course.remedy_for_skeleton(folder), folder.display());
        Some(format!(
            "have the whole package `{folder}`, which `written` in [go] of grader.toml names; \
             {remedy}"
        ))
    }

    /// The path of one of its files, as people know it.
    pub(super) fn shown(&self, file: &Path) -> PathBuf {
        let folders = self.folders();
        let folder = file.parent().and_then(|folder| folders.get(folder));
        folder.map_or(file.to_owned(), |folder| folder.join(name(file)))
    }

    /// The folder of the package in the lab.
    pub(super) fn inside(&self) -> &Path {
        self.folder_of(&self.package).unwrap_or(Path::new(""))
    }

    /// The place in the staged module of a file or a folder with this import path.
    pub(super) fn staged<'a>(&self, path: &'a Path) -> &'a Path {
        path.strip_prefix(&self.module).unwrap_or(path)
    }

    /// Whether the file is that of a program, which shares no process with the tests.
    pub(super) fn is_program(file: &Path) -> bool {
        name(file.parent().unwrap_or(file)).to_string_lossy().starts_with(PROGRAM_FOLDER)
    }

    /// The flag that frees vendored packages from the lab's version of the language.
    pub(super) fn vendor_language(&self, toolchain: &Toolchain) -> Option<String> {
        let vendor = Path::new(&self.module).join(VENDOR);
        let minor =
            toolchain.minor().filter(|_| self.files.keys().any(|it| it.starts_with(&vendor)));
        Some(format!("-gcflags={}/...=-lang=go1.{}", vendor.display(), minor?))
    }

    /// The import paths of `package` and of all that it imports, as far as the lab's files tell.
    pub(super) fn closure(&self, package: &str) -> BTreeSet<String> {
        let (mut found, mut open) = (BTreeSet::new(), vec![package.to_owned()]);
        while let Some(next) = open.pop() {
            if found.insert(next.clone()) {
                let files = self.files.iter().filter(|(it, _)| it.parent() == Some(next.as_ref()));
                let counted = files.filter(|(path, _)| next == package || !is_test(path));
                let imports = counted.flat_map(|(_, file)| GoFile::read(&file.text).imports);
                open.extend(imports.map(|import| import.text));
            }
        }
        found
    }

    /// Whether `package` imports `other`, itself or through packages of the lab.
    pub(super) fn imports(&self, package: &str, other: &str) -> bool {
        self.closure(package).contains(other)
    }

    /// One with these files and nothing else.
    #[cfg(test)]
    pub(super) fn with(files: BTreeMap<PathBuf, File>) -> Self {
        let folders = files.keys().filter_map(|file| Some(file.parent()?.to_owned()));
        let places = folders.map(|folder| (folder.clone(), folder)).collect();
        Self {
            package: "raft".to_owned(),
            graded: "raft".to_owned(),
            places,
            files,
            ..Self::default()
        }
    }

    /// The tests of the package, and after them its fuzz tests and examples, which thus never take
    /// the id of a test.
    pub(super) fn tests(&self) -> Vec<String> {
        let tests = self.files.iter().filter(|(path, _)| self.has_test(path));
        let tests = tests.filter(|(path, file)| is_built(path, &file.text));
        let mut tests: Vec<_> = tests.flat_map(|(_, it)| GoFile::read(&it.text).tests).collect();
        tests.sort_by_key(|name| !name.starts_with("Test"));
        tests
    }

    /// Whether this is a test file of the package.
    pub(super) fn has_test(&self, file: &Path) -> bool {
        file.parent() == Some(Path::new(&self.package)) && is_test(file)
    }

    /// Adds to `hash` all that somebody handed in.
    pub(super) fn hash(&self, hash: &mut Sha256) {
        add(hash, self.package.as_ref(), self.settings.content().as_bytes());
        add(hash, Path::new(""), self.local.as_bytes());
        for (path, file) in self.files.iter().filter(|(_, file)| !file.is_ours) {
            add(hash, path, file.text.as_bytes());
        }
        for path in &self.assembly.own {
            add(hash, path, self.assembly.files[path].text.as_bytes());
        }
        for (path, bytes) in
            self.data.files.iter().filter(|_| !self.has_course).chain(&self.embedded)
        {
            add(hash, path, bytes);
        }
    }

    /// Adds to `hash` all that the executable of `package` is made of.
    pub(super) fn hash_of(&self, package: &str, hash: &mut Sha256) {
        add(hash, package.as_ref(), self.settings.content().as_bytes());
        add(hash, Path::new(""), self.local.as_bytes());
        let closure = self.closure(package);
        for (path, file) in self.files.iter().chain(&self.assembly.files) {
            if path.parent().and_then(Path::to_str).is_some_and(|folder| closure.contains(folder)) {
                add(hash, path, file.text.as_bytes());
                hash.update([u8::from(file.is_ours)]);
            }
        }
        for (path, bytes) in &self.embedded {
            add(hash, path, bytes);
        }
    }
}

/// Adds a file to `hash`.
pub(super) fn add(hash: &mut Sha256, path: &Path, content: &[u8]) {
    for bytes in [path.as_os_str().as_encoded_bytes(), content] {
        hash.update((bytes.len() as u64).to_le_bytes());
        hash.update(bytes);
    }
}

/// The file's name, without its folder.
pub(super) fn name(file: &Path) -> PathBuf {
    file.file_name().unwrap_or_default().into()
}
