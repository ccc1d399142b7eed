//! Reads the files of a lab, by following the imports of the tested package.
//!
//! | module | purpose |
//! | --- | --- |
//! | `sources` | chooses between the course's version and the submitted version of each file |
//! | `modules` | determines the lab's module, and resolves imports |
//! | `assembly` | reads the assembly files of a package |
//! | `programs` | finds the programs and plugins that the tests start |
//! | `layout` | selects the data files that a run gets |

mod assembly;
mod layout;
mod modules;
mod programs;
mod sources;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::{Path, PathBuf};

use anyhow::{Result, anyhow, bail, ensure};
use confine::walk;
use sha2::{Digest, Sha256};

use super::base_folder::BaseFolder;
use super::data::{self, DataFiles};
use super::imports::import_path;
use super::inspection::{Edit, Inspection, apply_edits};
use super::lab::{self, Assembly, Executable, GeneratedPackage, Lab, SourceFile, base_name};
use super::module::GoMod;
use super::script;
use crate::cache::short_name;
use crate::files::{self, Links};
use crate::folders;
use crate::plan::course::Course;
use crate::plan::is_test;
use crate::plan::package::GoPackage;
use crate::plan::platforms::is_for_this_machine;
use crate::plan::syntax::{GoFile, find_word_line};

/// Maximum number of source files in a lab.
const MAX_FILES: usize = 1000;
/// Maximum total size of a lab's source files, in bytes.
const MAX_BYTES: usize = 16 << 20;

impl Lab {
    /// Reads `package` and all files that are needed to build it.
    ///
    /// # Errors
    /// Fails if the files cannot be read, exceed the limits on count and size, or lack a required
    /// part. For example, the tested package must contain a submitted file.
    pub(super) fn read(package: &GoPackage) -> Result<Self> {
        Self::read_with(package, LabReader::choose_base_folder)
    }

    /// Reads `package` with the import paths that version 1.1 of the grader used. The submission
    /// hashes in stored class results depend on these paths.
    pub(super) fn read_with_v1_1_paths(package: &GoPackage) -> Result<Self> {
        Self::read_with(package, |_, _| {})
    }

    fn read_with<'a>(
        package: &'a GoPackage,
        choose_base_folder: fn(&mut LabReader<'a>, &BTreeMap<PathBuf, SourceFile>),
    ) -> Result<Self> {
        let mut reader = LabReader::new(package)?;
        let tested_folder = reader.tested_folder.clone();
        if let Some(script_package) = script::generate_tests(package, &tested_folder)? {
            return Self::from_script_package(reader, script_package);
        }
        let files = reader.select_files(&tested_folder);
        reader.ensure_tests_are_read()?;
        choose_base_folder(&mut reader, &files);
        reader.add_package(&tested_folder, &reader.import_path_of(&tested_folder), files)?;
        reader.ensure_submitted_files()?;
        let starts_programs = reader.files.values().any(|file| starts_programs(&file.text));
        if starts_programs {
            reader.add_mentioned_programs()?;
        }
        let data = reader.collect_data_files(false);
        Ok(Self::from_reader(reader, data, starts_programs))
    }

    /// Reads a lab that is tested by scripts. `script_package` contains the Go tests that were
    /// generated from these scripts. Submitted Go files are included only if the tests start a
    /// program that uses them. The tests start in the lab's root folder, and can read all data
    /// files of the lab.
    ///
    /// # Errors
    /// Fails if the files cannot be read, exceed the limits on count and size, or lack one of the
    /// programs.
    fn from_script_package(
        mut reader: LabReader<'_>,
        script_package: GeneratedPackage,
    ) -> Result<Self> {
        let package = import_path(&reader.module_path, script::PACKAGE_FOLDER.as_ref());
        let to_course_file = |(name, text)| (name, SourceFile { text, is_from_course: true });
        reader.add_package(
            Path::new(""),
            &package,
            script_package.files.into_iter().map(to_course_file).collect(),
        )?;
        script_package.programs.into_iter().try_for_each(|program| reader.add_program(program))?;
        if reader
            .package_folders
            .contains_key(Path::new(&reader.import_path_of(&reader.tested_folder)))
        {
            reader.ensure_submitted_files()?;
        }
        let data = reader.collect_data_files(true);
        Ok(Self {
            package,
            script_tests: script_package.tests,
            ..Self::from_reader(reader, data, true)
        })
    }

    fn from_reader(reader: LabReader<'_>, data: DataFiles, starts_programs: bool) -> Self {
        let package = reader.package;
        let unused_file_notes = reader.unused_file_notes();
        let left_out = [&*data.left_out, &reader.skipped_embeds].concat();
        let notes = Vec::from_iter(file_list_note(
            &left_out,
            "the tests cannot read these files, because the files exceed the size limit",
        ));
        let is_written = |folder: &Path| {
            let course = package.course.as_ref();
            folder == reader.tested_folder || course.is_some_and(|course| course.is_written(folder))
        };
        let mut replaced_sources =
            reader.replaced_files.iter().map(Path::new).filter(|file| !is_test(file));
        let has_replaced_source =
            replaced_sources.any(|file| file.parent().is_some_and(is_written));
        let root = package.root.as_ref().unwrap_or(&package.folder);
        Self {
            inspection: Inspection::default(),
            package: reader.import_path_of(&reader.tested_folder),
            graded_package: reader.import_path_of(&reader.tested_folder),
            module_folder: package.course.as_ref().map_or(root, |course| &course.folder).clone(),
            root: root.clone(),
            base_folder: reader.base_folder,
            local_modules_hash: hash_local_modules(&reader.go_mod.local_folders),
            module_path: reader.module_path,
            go_mod: reader.go_mod,
            external_imports: reader.external_imports,
            programs: reader.programs,
            script_tests: Vec::new(),
            starts_programs,
            files: reader.files,
            package_folders: reader.package_folders,
            data,
            embedded_files: reader.embedded_files,
            assembly: reader.assembly,
            has_replaced_source,
            has_course: package.course.is_some(),
            notes,
            unused_file_notes,
        }
    }
}

/// Collects the files of a lab, one package at a time, by following the imports.
struct LabReader<'a> {
    package: &'a GoPackage,
    /// The folder of the tested package, relative to the lab's root.
    tested_folder: PathBuf,
    /// The contents of the course's Go files, by their paths in the lab.
    course_sources: BTreeMap<PathBuf, String>,
    /// The cached results of [`Self::has_sources`]. That function reads a whole folder, and many
    /// imports can refer to the same folder.
    has_sources_by_folder: RefCell<BTreeMap<PathBuf, bool>>,
    module_path: String,
    base_folder: BaseFolder,
    /// The module name in the submission's `go.mod`. It may differ from the course's module name.
    submitted_module: Option<String>,
    go_mod: GoMod,
    external_imports: BTreeSet<String>,
    programs: Vec<Executable>,
    files: BTreeMap<PathBuf, SourceFile>,
    package_folders: BTreeMap<PathBuf, PathBuf>,
    embedded_files: BTreeMap<PathBuf, Vec<u8>>,
    assembly: Assembly,
    /// Paths of the files that were too large to be made available to `//go:embed`.
    skipped_embeds: Vec<String>,
    source_bytes: usize,
    /// Paths of the submitted files that are replaced by course files with different contents.
    replaced_files: BTreeSet<String>,
    /// Paths of the submitted files that are ignored, such as tests that a student added.
    ignored_files: BTreeSet<String>,
}

impl<'a> LabReader<'a> {
    fn new(package: &'a GoPackage) -> Result<Self> {
        let course_sources = package.course.as_ref().map(Course::sources).transpose();
        let course_sources =
            course_sources.map_err(|error| anyhow!("cannot read the course's tests: {error}"))?;
        let tested_folder = package.inside();
        let mut reader = Self {
            package,
            tested_folder,
            course_sources: course_sources.unwrap_or_default(),
            has_sources_by_folder: RefCell::default(),
            module_path: String::new(),
            base_folder: BaseFolder::default(),
            submitted_module: None,
            go_mod: GoMod::default(),
            external_imports: BTreeSet::new(),
            programs: Vec::new(),
            files: BTreeMap::new(),
            package_folders: BTreeMap::new(),
            embedded_files: BTreeMap::new(),
            assembly: Assembly::default(),
            skipped_embeds: Vec::new(),
            source_bytes: 0,
            replaced_files: BTreeSet::new(),
            ignored_files: BTreeSet::new(),
        };
        reader.find_module();
        Ok(reader)
    }

    /// Adds `files` from `folder` as the package with the import path `path`. Also adds all
    /// packages of the lab that they import, directly or indirectly.
    fn add_package(
        &mut self,
        folder: &Path,
        path: &str,
        files: BTreeMap<PathBuf, SourceFile>,
    ) -> Result<()> {
        let mut pending = vec![(folder.to_owned(), path.to_owned(), Some(files))];
        while let Some((folder, path, files)) = pending.pop() {
            if self.package_folders.insert(path.clone().into(), folder.clone()).is_some() {
                continue;
            }
            let mut files = files.unwrap_or_else(|| self.select_files(&folder));
            self.add_embedded_files(&folder, &path, &files);
            // Add assembly files only to the folder's real package. Programs and generated test
            // packages use the folder under a different import path.
            let has_assembly =
                path == self.import_path_of(&folder) && self.add_assembly(&folder, &path);
            if has_assembly && folder.starts_with("vendor") {
                // Drop the files for other platforms, because a vendored package with assembly has
                // megabytes of them.
                files.retain(|file, _| is_for_this_machine(file));
            }
            for (file, mut source) in files {
                let imports = GoFile::read(&source.text).imports;
                let mut edits = Vec::new();
                for import in imports.iter().rev() {
                    if let Some(target) = self.resolve_import(&folder, &import.text) {
                        let path = self.import_path_of(&target);
                        let Range { start, end } = import.byte_range;
                        edits.push(Edit { start, end, text: path.clone() });
                        pending.push((target, path, None));
                    } else if self.is_external_import(&import.text) {
                        self.external_imports.insert(import.text.clone());
                    }
                }
                source.text = apply_edits(&source.text, &edits);
                self.source_bytes += source.text.len();
                self.files.insert(Path::new(&path).join(file), source);
                ensure!(
                    self.files.len() <= MAX_FILES && self.source_bytes <= MAX_BYTES,
                    "the lab has more than {MAX_FILES} files, or more than {} MiB of source code",
                    MAX_BYTES >> 20
                );
            }
        }
        Ok(())
    }

    /// Makes the data files in `folder` available to `//go:embed` in the package with the import
    /// path `path`. Does nothing unless one of the package's source `files` uses `//go:embed`.
    fn add_embedded_files(
        &mut self,
        folder: &Path,
        path: &str,
        files: &BTreeMap<PathBuf, SourceFile>,
    ) {
        if !files.values().any(|file| file.text.contains("//go:embed")) {
            return;
        }
        let has_course_file = files.values().any(|file| file.is_from_course);
        let data_folder =
            match (self.package.course.as_ref().filter(|_| has_course_file), &self.package.root) {
                (Some(course), _) => course.folder.join(folder),
                (None, Some(root)) if folder != self.tested_folder => root.join(folder),
                (None, _) => self.package.folder.clone(),
            };
        let used_bytes: usize = self.embedded_files.values().map(Vec::len).sum();
        let remaining_bytes = data::MAX_BYTES.saturating_sub(used_bytes as u64);
        let data = DataFiles::read(&data_folder, remaining_bytes).with_prefix(path.as_ref());
        self.embedded_files.extend(data.files);
        let left_out = data.left_out.into_iter().filter(|_| folder != self.tested_folder);
        self.skipped_embeds.extend(left_out.map(|file| folder.join(file).display().to_string()));
    }

    /// Fails if no file of the tested package comes from the submission, because then every student
    /// would get the same result.
    fn ensure_submitted_files(&self) -> Result<()> {
        let folder = self.import_path_of(&self.tested_folder);
        let mut submitted_files = self.files.iter().filter(|(path, file)| {
            path.parent() == Some(Path::new(&folder)) && !file.is_from_course
        });
        // Skip the check if there is no course, or if only the course's files are read
        // (`package.folder` is then an empty path).
        let is_exempt = self.package.course.is_none() || self.package.folder == Path::new("");
        if is_exempt || submitted_files.next().is_some() {
            return Ok(());
        }
        let course_files =
            self.files.keys().filter(|path| path.parent() == Some(Path::new(&folder)));
        let course_files = course_files
            .filter(|path| !is_test(path))
            .map(|path| base_name(path).display().to_string());
        let course_files = course_files.collect::<Vec<_>>().join(", ");
        bail!(
            "the course's files replace every file of the package, so no student code would be \
             tested. The course's test folder contains {course_files}. Remove the files that \
             students write from that folder"
        )
    }

    /// Returns notes that list the submitted files which were replaced or ignored.
    fn unused_file_notes(&self) -> Vec<String> {
        let replaced_note = file_list_note(
            &Vec::from_iter(self.replaced_files.clone()),
            "changes to these files were ignored, because the grader uses the course's versions",
        );
        let ignored_note = file_list_note(
            &Vec::from_iter(self.ignored_files.clone()),
            "these submitted files were ignored, because they are not among the course's files",
        );
        replaced_note.into_iter().chain(ignored_note).collect()
    }
}

/// Returns a note that consists of `heading` and the list of `files`, or `None` if `files` is
/// empty.
pub(super) fn file_list_note(files: &[String], heading: &str) -> Option<String> {
    (!files.is_empty()).then(|| protocol::cut(&format!("{heading}: {}", files.join(", "))))
}

/// Returns whether the Go source `text` may start a subprocess or load a plugin.
fn starts_programs(text: &str) -> bool {
    let imports = GoFile::read(text).imports;
    imports.iter().any(|import| matches!(&*import.text, "os/exec" | "plugin"))
        || ["StartProcess", "ForkExec"].iter().any(|word| find_word_line(text, word).is_some())
}

/// Returns a hash of all files in the local module `folders`. These files are not copied, because
/// `go` reads them in place.
fn hash_local_modules(folders: &[PathBuf]) -> String {
    const MAX_DEPTH: usize = 16;
    let mut hash = Sha256::new();
    for folder in folders.iter().flat_map(|folder| folders::below(folder, MAX_DEPTH)) {
        for file in walk::entries(folder).map(|entry| entry.path) {
            let bytes = files::bytes(&file, MAX_BYTES as u64, Links::Followed).unwrap_or_default();
            lab::hash_file(&mut hash, &base_name(&file), &bytes);
        }
    }
    short_name(hash)
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::symlink;

    use super::*;

    /// Creates a temporary folder that contains `files`.
    fn temp_folder_with(files: &[(&str, &str)]) -> tempfile::TempDir {
        let folder = tempfile::tempdir().expect("a folder");
        for (file, text) in files {
            let path = folder.path().join(file);
            fs::create_dir_all(path.parent().expect("a folder")).expect("made");
            fs::write(path, text).expect("written");
        }
        folder
    }

    /// Reads the lab of the package `raft` in `folder`.
    fn read_raft_lab(folder: &tempfile::TempDir) -> Lab {
        let root = folder.path().canonicalize().expect("a folder");
        let (folder, root) = (root.join("raft"), Some(root));
        let package = GoPackage::new(folder, root, None);
        Lab::read(&package).expect("a lab")
    }

    fn paths(lab: &Lab) -> Vec<&str> {
        lab.files.keys().filter_map(|path| path.to_str()).collect()
    }

    #[test]
    fn lab_reader_includes_only_the_package_and_its_imports() {
        let folder = temp_folder_with(&[
            ("go.mod", "module \"6.5840\"\n\ngo 1.21\n"),
            ("raft/raft.go", "package raft; import (\"sync\"; \"6.5840/net\"; \"a.org/x\")"),
            ("raft/raft_test.go", "package raft\nfunc TestA(t *testing.T) {}"),
            ("raft/tool.go", "//go:build ignore\n\npackage main"),
            ("net/net.go", "package net; import \"6.5840/../../secret\""),
            ("net/net_test.go", "package net"),
            ("vendor/a.org/x/x.go", "package x"),
            ("vendor/sync/sync.go", "package sync"),
            ("other/other.go", "package other"),
        ]);
        let lab = read_raft_lab(&folder);
        let expected = [
            "6.5840/grader-vendor/a.org/x/x.go",
            "6.5840/net/net.go",
            "6.5840/raft/raft.go",
            "6.5840/raft/raft_test.go",
        ];
        assert_eq!(paths(&lab), expected);
        assert_eq!(lab.display_path(Path::new(expected[1])), Path::new("net/net.go"));
        assert_eq!(lab.display_path(Path::new(expected[2])), Path::new("raft.go"));
    }

    #[test]
    fn lab_reader_infers_the_module_name_from_imports_without_go_mod() {
        for (import, path, rewritten) in [
            ("6.824/labrpc", "6.824/labrpc/rpc.go", "6.824/labrpc"),
            ("labrpc", "lab/labrpc/rpc.go", "lab/labrpc"),
            ("../labrpc", "lab/labrpc/rpc.go", "lab/labrpc"),
        ] {
            let raft = format!("package raft\nimport \"net/rpc\"\nimport \"{import}\"\n");
            let folder =
                temp_folder_with(&[("raft/raft.go", &raft), ("labrpc/rpc.go", "package labrpc")]);
            let lab = read_raft_lab(&folder);
            assert!(paths(&lab).contains(&path), "{import}: {:?}", paths(&lab));
            let raft = &lab.files[&Path::new(&lab.package).join("raft.go")].text;
            assert!(raft.ends_with(&format!("import \"{rewritten}\"\n")), "{raft}");
        }
    }

    #[test]
    fn lab_reader_rewrites_student_imports_to_the_course_module_name() {
        let course = temp_folder_with(&[
            ("go.mod", "module 6.5840\n"),
            ("raft/raft_test.go", "package raft"),
            ("labrpc/rpc.go", "package labrpc"),
        ]);
        let read = |files: &[(&str, &str)]| {
            let submission = temp_folder_with(files);
            let root = submission.path().canonicalize().expect("a folder");
            let folder = course.path().to_owned();
            let course = Course { folder, package: "raft".into(), ..Course::default() };
            let (folder, root) = (root.join("raft"), Some(root));
            Lab::read(&GoPackage::new(folder, root, Some(course)))
        };
        for import in ["6.5840/labrpc", "ann.org/lab/labrpc", "labrpc"] {
            let raft = format!("package raft\nimport \"{import}\"\n");
            let lab = read(&[("go.mod", "module ann.org/lab\n"), ("raft/raft.go", &raft)]);
            let lab = lab.expect("a lab");
            assert!(paths(&lab).contains(&"6.5840/labrpc/rpc.go"), "{import}: {:?}", paths(&lab));
            let raft = &lab.files[Path::new("6.5840/raft/raft.go")].text;
            assert!(raft.ends_with("import \"6.5840/labrpc\"\n"), "{raft}");
        }
        // Reading must fail if the course provides all files of the package, because the course's
        // own code would be graded.
        let error = read(&[("raft/raft_test.go", "package raft")]).expect_err("nothing is left");
        assert!(error.to_string().contains("replace every file of the package"), "{error}");
    }

    #[test]
    fn lab_reader_ignores_symlinks_that_point_outside_the_lab() {
        let elsewhere = temp_folder_with(&[("net.go", "package net")]);
        let raft = "package raft; import \"lab/net\"";
        let folder = temp_folder_with(&[("go.mod", "module lab"), ("raft/raft.go", raft)]);
        symlink(elsewhere.path(), folder.path().join("net")).expect("linked");
        symlink(elsewhere.path().join("net.go"), folder.path().join("raft/a.go")).expect("linked");
        assert_eq!(paths(&read_raft_lab(&folder)), ["lab/raft/raft.go"]);
    }
}
