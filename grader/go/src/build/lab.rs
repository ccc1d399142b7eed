//! Defines `Lab`, which contains the input files for building a Go package. These are the package's
//! files, the files of the packages that it imports, and the course's files.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use serde::Serialize;
use sha2::{Digest, Sha256};

use super::base_folder::BaseFolder;
use super::data::DataFiles;
use super::imports::{PROGRAM_FOLDER_PREFIX, STAGED_VENDOR_FOLDER};
use super::inspection::Inspection;
use super::module::GoMod;
use super::reader::file_list_note;
use super::script::ScriptTest;
use super::toolchain::Toolchain;
use crate::plan::course::Course;
use crate::plan::is_test;
use crate::plan::syntax::GoFile;

/// A source file of a lab.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct SourceFile {
    /// The contents of the source file.
    pub(super) text: String,
    /// Whether the file comes from the course (or the grader generated it), rather than from the
    /// submission.
    pub(super) is_from_course: bool,
}

/// The assembly files and headers of a lab. Each path consists of the package's import path and the
/// file name.
#[derive(Debug, Default)]
pub(super) struct Assembly {
    pub(super) files: BTreeMap<PathBuf, SourceFile>,
    /// Paths of the submitted assembly files and headers that differ from the course's files, or
    /// that the course does not have.
    pub(super) submitted_paths: Vec<PathBuf>,
}

/// Describes a program or a plugin that must be built for the tests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ProgramSpec {
    /// Path of the program's Go file or package folder within the lab, such as `main/mrworker.go`.
    pub(super) source: PathBuf,
    /// Path of the built program within the lab, such as `main/mrworker`.
    pub(super) output: PathBuf,
    /// Whether to build a plugin instead of an ordinary program.
    pub(super) is_plugin: bool,
}

/// A program or a plugin whose source files have been added to a `Lab`.
#[derive(Debug)]
pub(super) struct Executable {
    /// The import path of the program's package in the build folder.
    pub(super) package: String,
    /// Path of the built program within the lab.
    pub(super) output: PathBuf,
    /// Whether this executable is a plugin instead of an ordinary program.
    pub(super) is_plugin: bool,
}

/// A package of Go tests that the grader generates from a lab's test scripts.
#[derive(Debug, Default)]
pub(super) struct GeneratedPackage {
    /// The contents of the generated source files, by file name.
    pub(super) files: BTreeMap<PathBuf, String>,
    /// The programs that the generated tests start.
    pub(super) programs: Vec<ProgramSpec>,
    /// The tests that the generated files define.
    pub(super) tests: Vec<ScriptTest>,
}

/// All source files, data files and settings that are needed to build the tests of one Go package.
#[derive(Debug, Default)]
pub(super) struct Lab {
    /// Import path of the package whose tests are built, such as `lab/raft`.
    pub(super) package: String,
    /// Import path of the graded package. It differs from `package` if the tests are generated from
    /// scripts.
    pub(super) graded_package: String,
    /// Import path of the lab's root folder, such as `lab`.
    pub(super) module_path: String,
    /// The parsed `go.mod` that is used for the build.
    pub(super) go_mod: GoMod,
    /// The course's folder, or the submission's folder if there is no course. Error messages tell
    /// the user to download modules in this folder.
    pub(super) module_folder: PathBuf,
    /// The root folder of the submission.
    pub(super) root: PathBuf,
    /// The folder of the Go module or standalone package. Import paths and the file paths that a
    /// test run sees are computed relative to this folder.
    pub(super) base_folder: BaseFolder,
    /// Import paths of the third-party packages that the lab imports.
    pub(super) external_imports: BTreeSet<String>,
    /// Hash of the local modules that `replace` directives in `go.mod` refer to.
    pub(super) local_modules_hash: String,
    /// The programs and plugins that the lab's tests need.
    pub(super) programs: Vec<Executable>,
    /// The tests that were generated from test scripts. Empty if the lab has ordinary Go tests.
    pub(super) script_tests: Vec<ScriptTest>,
    /// The inspector's results for `files`. The results are empty until the lab is inspected.
    pub(super) inspection: Inspection,
    /// Whether the lab's tests may start subprocesses.
    pub(super) starts_programs: bool,
    /// The Go source files. Each path consists of the package's import path and the file name.
    pub(super) files: BTreeMap<PathBuf, SourceFile>,
    /// Maps the import path of each package to its folder in the lab.
    pub(super) package_folders: BTreeMap<PathBuf, PathBuf>,
    /// The data files that the tests can read, by their paths in the lab. They come from the
    /// course's folder if the course's tests are used.
    pub(super) data: DataFiles,
    /// The files that packages can include with `//go:embed`. Each path starts with the package's
    /// import path.
    pub(super) embedded_files: BTreeMap<PathBuf, Vec<u8>>,
    /// The assembly files of the lab's packages.
    pub(super) assembly: Assembly,
    /// Whether the course replaced one of the student's source files with a different version. Only
    /// non-test files in the packages that students write count.
    pub(super) has_replaced_source: bool,
    /// Whether the lab is built with the course's tests instead of the submission's tests.
    pub(super) has_course: bool,
    /// Notes for the report about the lab, for example about files that were skipped.
    pub(super) notes: Vec<String>,
    /// Notes for the report that list the submitted files which were replaced or ignored.
    pub(super) unused_file_notes: Vec<String>,
}

impl Lab {
    /// Maps the import path of each package to the folder that messages show for it. The folder is
    /// relative to the lab's root, and is empty for the tested package.
    pub(super) fn display_folders(&self) -> BTreeMap<&Path, &Path> {
        let display_folder = |path: &Path, folder| {
            if path == Path::new(&self.package) { Path::new("") } else { folder }
        };
        self.package_folders
            .iter()
            .map(|(path, folder)| (&**path, display_folder(path, folder)))
            .collect()
    }

    /// Returns the folder in the lab of the package with the import path `package`.
    pub(super) fn package_folder(&self, package: &str) -> Option<&Path> {
        self.package_folders.get(Path::new(package)).map(PathBuf::as_path)
    }

    /// Returns the folder of a package in the lab whose path ends with `name`.
    pub(super) fn find_folder_by_name(&self, name: &str) -> Option<&Path> {
        self.package_folders.values().map(PathBuf::as_path).find(|folder| folder.ends_with(name))
    }

    /// Checks that the course's folder does not contain a complete version of a package that
    /// students must write. The `written` setting lists these packages. Returns an error message if
    /// one is complete. `errors` are the compiler errors from building the course's files alone.
    pub(super) fn complete_package_error(
        &self,
        errors: &[String],
        course: &Course,
    ) -> Option<String> {
        let is_broken = |package: &Path| {
            let heading = format!("# {}", package.display());
            errors.contains(&heading)
        };
        // Go does not compile a package that imports a broken package. Such a package has no
        // errors, even if it is incomplete.
        let is_compiled = |package: &Path| {
            let files = self.files.iter().filter(|(file, _)| file.parent() == Some(package));
            let mut imports = files.flat_map(|(_, file)| GoFile::read(&file.text).imports);
            !imports.any(|import| is_broken(Path::new(&import.text)))
        };
        let mut written =
            self.package_folders.iter().filter(|(_, folder)| course.written.contains(folder));
        let (_, folder) =
            written.find(|(package, _)| !is_broken(package) && is_compiled(package))?;
        let (remedy, folder) = (course.starter_removal_advice(folder), folder.display());
        Some(format!(
            "the setting `written` under [go] in grader.toml lists the package `{folder}` as \
             written by students, but the course's folder contains the complete package. {remedy}"
        ))
    }

    /// Converts a key of `files` to the path that messages show to the user.
    pub(super) fn display_path(&self, file: &Path) -> PathBuf {
        let folders = self.display_folders();
        let folder = file.parent().and_then(|folder| folders.get(folder));
        folder.map_or(file.to_owned(), |folder| folder.join(base_name(file)))
    }

    /// Returns the folder of the tested package, relative to the lab's root.
    pub(super) fn tested_folder(&self) -> &Path {
        self.package_folder(&self.package).unwrap_or(Path::new(""))
    }

    /// Converts the import path of a file or a folder to a path relative to the module's root in
    /// the build folder.
    pub(super) fn staged_path<'a>(&self, path: &'a Path) -> &'a Path {
        path.trim_prefix(&self.module_path)
    }

    /// Returns whether `file` belongs to a separate program, which does not run in the test
    /// process.
    pub(super) fn is_program_file(file: &Path) -> bool {
        base_name(file.parent().unwrap_or(file))
            .to_string_lossy()
            .starts_with(PROGRAM_FOLDER_PREFIX)
    }

    /// Returns the `go` flag that compiles vendored packages with the toolchain's language version
    /// instead of the lab's version. Returns `None` if the lab has no vendored packages.
    pub(super) fn vendor_language_flag(&self, toolchain: &Toolchain) -> Option<String> {
        let vendor = Path::new(&self.module_path).join(STAGED_VENDOR_FOLDER);
        let minor = toolchain
            .minor_version()
            .filter(|_| self.files.keys().any(|path| path.starts_with(&vendor)));
        Some(format!("-gcflags={}/...=-lang=go1.{}", vendor.display(), minor?))
    }

    /// Returns the import paths of `package` and of its transitive imports. Only the imports in the
    /// lab's own files are followed.
    pub(super) fn import_closure(&self, package: &str) -> BTreeSet<String> {
        let (mut visited, mut pending) = (BTreeSet::new(), vec![package.to_owned()]);
        while let Some(next) = pending.pop() {
            if visited.insert(next.clone()) {
                let files =
                    self.files.iter().filter(|(path, _)| path.parent() == Some(next.as_ref()));
                let compiled_files = files.filter(|(path, _)| next == package || !is_test(path));
                let imports = compiled_files.flat_map(|(_, file)| GoFile::read(&file.text).imports);
                pending.extend(imports.map(|import| import.text));
            }
        }
        visited
    }

    /// Returns whether `package` imports `dependency`, directly or through other packages of the
    /// lab.
    pub(super) fn depends_on(&self, package: &str, dependency: &str) -> bool {
        self.import_closure(package).contains(dependency)
    }

    /// Creates a lab for the package `raft` that contains only `files`.
    #[cfg(test)]
    pub(super) fn from_files(files: BTreeMap<PathBuf, SourceFile>) -> Self {
        let folders = files.keys().filter_map(|file| Some(file.parent()?.to_owned()));
        let package_folders = folders.map(|folder| (folder.clone(), folder)).collect();
        Self {
            package: "raft".to_owned(),
            graded_package: "raft".to_owned(),
            package_folders,
            files,
            ..Self::default()
        }
    }

    /// Returns the names of the package's test functions. Fuzz tests and examples come last, so
    /// that an ordinary test keeps its ID if two IDs collide.
    pub(super) fn test_names(&self) -> Vec<String> {
        let mut tests: Vec<_> =
            self.inspection.tests.iter().map(|test| test.name.clone()).collect();
        tests.sort_by_key(|name| !name.starts_with("Test"));
        tests
    }

    /// Returns a note that lists the test files that Go's build constraints exclude.
    pub(super) fn excluded_tests_note(&self) -> Option<String> {
        let excluded = self.inspection.excluded_files.iter().filter(|path| is_test(path));
        let excluded: Vec<_> = excluded
            .map(|path| self.tested_folder().join(base_name(path)).display().to_string())
            .collect();
        file_list_note(
            &excluded,
            "these test files are skipped because of their build constraints, as they are by `go \
             test` with `CGO_ENABLED=0`",
        )
    }

    /// Returns whether `file` is a test file of the tested package.
    pub(super) fn is_package_test_file(&self, file: &Path) -> bool {
        file.parent() == Some(Path::new(&self.package)) && is_test(file)
    }

    /// Adds the submitted files and the module settings of this lab to `hash`.
    pub(super) fn hash_submission(&self, hash: &mut Sha256) {
        hash_file(hash, self.package.as_ref(), self.go_mod.hash_input().as_bytes());
        hash_file(hash, Path::new(""), self.local_modules_hash.as_bytes());
        for (path, file) in self.files.iter().filter(|(_, file)| !file.is_from_course) {
            hash_file(hash, path, file.text.as_bytes());
        }
        for path in &self.assembly.submitted_paths {
            hash_file(hash, path, self.assembly.files[path].text.as_bytes());
        }
        for (path, bytes) in
            self.data.files.iter().filter(|_| !self.has_course).chain(&self.embedded_files)
        {
            hash_file(hash, path, bytes);
        }
    }

    /// Adds the lab's sources and module settings for the executable of `package` to `hash`. The
    /// toolchain, the judge and the build flags are not included.
    pub(super) fn hash_build_inputs(&self, package: &str, hash: &mut Sha256) {
        hash_file(hash, package.as_ref(), self.go_mod.hash_input().as_bytes());
        hash_file(hash, Path::new(""), self.local_modules_hash.as_bytes());
        let closure = self.import_closure(package);
        for (path, file) in self.files.iter().chain(&self.assembly.files) {
            if path.parent().and_then(Path::to_str).is_some_and(|folder| closure.contains(folder)) {
                hash_file(hash, path, file.text.as_bytes());
                hash.update([u8::from(file.is_from_course)]);
            }
        }
        for (path, bytes) in &self.embedded_files {
            hash_file(hash, path, bytes);
        }
    }
}

/// Adds the path and the contents of a file to `hash`, each with a length prefix.
pub(super) fn hash_file(hash: &mut Sha256, path: &Path, content: &[u8]) {
    for bytes in [path.as_os_str().as_encoded_bytes(), content] {
        hash.update((bytes.len() as u64).to_le_bytes());
        hash.update(bytes);
    }
}

/// Returns the last component of the path `file`, or an empty path if there is none.
pub(super) fn base_name(file: &Path) -> PathBuf {
    file.file_name().unwrap_or_default().into()
}
