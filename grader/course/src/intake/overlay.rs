//! Combines a student's files with a starter by matching file names. This applies to Go labs, and
//! to servers in languages other than Rust.
//!
//! A package that already builds must not be changed. A package with a manifest therefore gets only
//! the missing files that it refers to. Loose files get all starter files that do not conflict with
//! them.

use std::collections::BTreeSet;
use std::path::{Component, Path, PathBuf};

use class_import_export::file_name::without_copy_number;
use grader_base::work::{File, Files, Rules};

use super::flattened;
use super::starter::{
    Overlay, PackageFiles, Starter, Starters, is_library, is_source, is_unchanged, list_paths,
};
use crate::language;
use crate::language::reach::{self, text_files};
use crate::language::syntax::{self, Syntax};
use crate::package::NODE_MANIFEST;
use crate::plan::command::ServerSpec;
use crate::plan::submission::GoPackage;

const GO_MOD_FILE: &str = "go.mod";

/// Completes the package of `servers`. Adds the missing starter files that the package refers to,
/// and corrects the paths of misplaced files. Returns `None` if no starter fits, or if the package
/// needs no change.
pub(super) fn complete_servers(servers: &ServerSpec, starters: &Starters) -> Option<Overlay> {
    let student_files = servers.files_as_saved().taken;
    let candidates = starters.server_starters().filter(|starter| {
        servers.implements.iter().all(|kind| implements(starter, kind))
            && student_files.keys().any(|path| has_language_of(path, starter))
    });
    let starter = most_likely_starter(candidates, &student_files)?;
    let commands: Vec<&str> = servers.commands().collect();
    let mut package = PackageBuilder::new(student_files, &starter);
    let renamed = flattened::restore_case(&mut package.files, &commands);
    let moved = flattened::restore_folders(&mut package.files, &commands, &[]);
    let mut missing = package.missing_files().into_iter();
    if renamed.is_empty() && moved.is_empty() && !missing.any(|(path, _)| is_needed(path, &starter))
    {
        return None;
    }
    let merged: PackageFiles =
        starter.files.clone().into_iter().chain(package.files.clone()).collect();
    let [reached_alone, reached_merged] =
        [&package.files, &merged].map(|files| -> BTreeSet<PathBuf> {
            reach::from_commands(&text_files(files), &commands)
                .into_iter()
                .map(Path::to_owned)
                .collect()
        });
    package.add_missing(|path, package| {
        let is_module = path == Path::new(GO_MOD_FILE) && servers.build.is_some();
        // Add a Python file even if the student has a copy in another folder. That folder may be a
        // backup, from which the student's code cannot import the copy.
        let is_python = path.extension() == Some("py".as_ref());
        let is_present =
            |copy: &PathBuf| reached_alone.contains(copy) || (copy.ends_with(path) && !is_python);
        (is_module || (reached_merged.contains(path) && is_needed(path, &starter)))
            && !package.find_student_version(path).is_some_and(is_present)
            && (is_library(path) || is_module || !package.has_replaced(path))
            && (is_python || servers.build.is_some() || Syntax::for_file(path).is_none())
            && package.may_use(path)
    });
    let moved = list_paths(moved.iter()).map(|names| {
        format!("these misplaced files were moved to their expected folders: {names}")
    });
    let supplied = list_paths(package.added_paths.iter());
    let supplied = supplied
        .map(|names| format!("these missing files were copied from {}: {names}", starter.name));
    let renamed = list_paths(renamed.iter()).map(|names| {
        format!("these files were renamed to match their spelling in node.toml: {names}")
    });
    let note = renamed
        .into_iter()
        .chain(moved)
        .chain(supplied)
        .reduce(|notes, next| notes + "; " + &next)?;
    Some(Overlay {
        toolkit_files: package.toolkit_files(),
        files: with_venv_packages(package.files, Some(servers)),
        note,
    })
}

/// Combines the loose files in `folder` with a server starter. `untouched` lists the folders of
/// unmodified starters, which contain no student work. Returns `None` unless at least one file is a
/// modified version of a file that students must implement.
pub(super) fn combine_with_starter(
    folder: &Path,
    untouched: &[&Path],
    starters: &Starters,
) -> Option<Overlay> {
    let uploaded = Files::read(folder, Rules::default()).taken;
    let all_starters: Vec<Starter> = starters.server_starters().collect();
    let mut newest_files = newest_copies(uploaded.clone());
    let renamed = untouched
        .is_empty()
        .then(|| rename_lone_server(&mut newest_files, &all_starters))
        .flatten();
    let is_student_work = |path: &Path, file: &File, starter: &Starter| {
        let is_stub = |(starter_path, stub): (&PathBuf, &File)| {
            is_source(starter_path, starter)
                && !is_library(starter_path)
                && is_version_of((path, file), (starter_path, stub))
                && !is_unchanged(starter_path, &stub.text(), &file.text())
        };
        let may_be_server =
            || Syntax::for_file(path).is_none_or(|syntax| syntax.may_be_server(&file.text()));
        starter.files.iter().any(is_stub) && may_be_server()
    };
    let student_work = newest_files.iter().filter(|(path, file)| {
        all_starters.iter().any(|starter| is_student_work(path, file, starter))
    });
    let (first, file) = student_work.min_by_key(|(path, _)| path.iter().count())?;
    let candidates = all_starters.iter().filter(|starter| is_student_work(first, file, starter));
    let starter = most_likely_starter(candidates.cloned(), &newest_files)?;
    let starter_paths = starter
        .files
        .iter()
        .filter(|(starter_path, stub)| is_version_of((first, file), (starter_path, stub)));
    let starter_paths: Vec<&Path> =
        starter_paths.map(|(starter_path, _)| &**starter_path).collect();
    // Find the package root. If the uploaded path ends with the file's path in the starter, remove
    // that suffix to get the root. Otherwise, the root is the folder that contains the file.
    let depth = starter_paths
        .iter()
        .filter(|suffix| first.ends_with(suffix))
        .map(|suffix| suffix.iter().count())
        .max();
    let package_root = first.ancestors().nth(depth.unwrap_or(1))?;
    let is_student_file = |path: &Path| {
        let contains_first = |starter: &&Path| folder.join(first).starts_with(starter);
        untouched.iter().all(|dir| contains_first(dir) || !folder.join(path).starts_with(dir))
    };
    let entries = newest_files.iter().filter(|(path, _)| is_student_file(path));
    let entries =
        entries.filter_map(|(path, file)| Some((path.strip_prefix(package_root).ok()?, file)));
    let student_files: PackageFiles =
        entries.map(|(path, file)| (path.to_owned(), file.clone())).collect();
    // List the files under their uploaded names in the note, because `raft (1).py` may have been
    // used as `raft.py`.
    let is_used = |(path, file): &(&PathBuf, &File)| {
        (is_source(path, &starter) || renamed.as_ref() == Some(*file))
            && student_files.values().any(|used| used == *file)
    };
    let used = list_paths(uploaded.iter().filter(is_used).map(|(path, _)| path))?;
    let mut package = PackageBuilder::new(student_files, &starter);
    flattened::restore_folders(&mut package.files, &[], &starter_paths[..1]);
    package.add_missing(|_, _| true);
    let manifest = package.files.get(Path::new(NODE_MANIFEST)).map_or_default(File::text);
    let servers =
        ServerSpec::parse(&manifest, &folder.join(package_root), Path::new(NODE_MANIFEST)).ok();
    let (toolkit_files, files) =
        (package.toolkit_files(), with_venv_packages(package.files, servers.as_ref()));
    Some(Overlay {
        files,
        toolkit_files,
        note: format!("these uploaded files were combined with {}: {used}", starter.name),
    })
}

/// Renames the student's only Python server in `files` after the starter file that it resembles
/// most. A server is a file that imports `lab_server`. Returns the renamed file.
///
/// Returns `None` if a file already has the name of a server in a starter, if `files` does not
/// contain exactly one server, or if the server resembles no starter file.
fn rename_lone_server(files: &mut PackageFiles, starters: &[Starter]) -> Option<File> {
    let is_server = |(path, file): &(&PathBuf, &File)| {
        let imports = |line: &str| {
            ["import lab_server", "from lab_server"].iter().any(|prefix| line.starts_with(prefix))
        };
        path.extension() != Some("md".as_ref())
            && !file.bytes.contains(&0)
            && file.text().lines().any(imports)
    };
    let has_course_starter = starters.iter().any(|starter| !starter.is_from_toolkit());
    let starters =
        starters.iter().filter(|starter| starter.is_from_toolkit() != has_course_starter);
    let starter_files = starters.flat_map(|starter| &starter.files);
    let is_taken =
        |stub_path: &Path| files.keys().any(|path| path.file_name() == stub_path.file_name());
    if starter_files.clone().any(|stub| is_taken(stub.0) && is_server(&stub)) {
        return None;
    }
    let mut servers = files.iter().filter(is_server);
    let (path, file) = servers.next().filter(|_| servers.next().is_none())?;
    let (path, file, text) = (path.clone(), file.clone(), file.text());
    let lines: BTreeSet<&str> = text.lines().filter(|line| line.contains("def ")).collect();
    let count_shared_lines =
        |stub: &File| stub.text().lines().filter(|line| lines.contains(line)).count();
    let (stub_path, stub) =
        starter_files.filter(is_server).max_by_key(|(_, stub)| count_shared_lines(stub))?;
    (count_shared_lines(stub) > 1).then_some(())?;
    files.remove(&path);
    files.insert(path.with_file_name(stub_path.file_name()?), file.clone());
    Some(file)
}

/// Copies the files that are missing in the Go lab `submission` from the course's `starter`.
/// Returns `None` if no file is missing. Files that students must not change are skipped, because
/// the course's test folder provides them.
pub(super) fn complete_go_lab(submission: &GoPackage, starter: &Starter) -> Option<Overlay> {
    let course = submission.course.as_ref()?;
    let labs = || submission.labs.iter().chain(submission.labs.is_empty().then_some(submission));
    // Find the root of the lab inside the starter, because the starter may keep the lab in a
    // subfolder such as `src`.
    let lab_root = starter.files.keys().filter_map(|path| path.parent()).find_map(|folder| {
        let depth = course.package.iter().count();
        folder.ancestors().nth(depth).filter(|_| folder.ends_with(&course.package))
    });
    let is_editable = |path: &&Path| {
        let is_lab = |folder: &Path| labs().any(|lab| lab.inside() == folder);
        grader_go::plan::is_source(path)
            && !path.to_string_lossy().ends_with(grader_go::plan::TEST)
            && path.parent().is_some_and(|folder| is_lab(folder) || course.is_written(folder))
            && !course.folder.join(path).exists()
    };
    let starter_files = starter.files.iter().filter_map(|(path, file)| {
        let path = path.strip_prefix(lab_root.unwrap_or(Path::new(""))).ok().filter(is_editable)?;
        Some((path.to_owned(), file.clone()))
    });
    let starter = Starter { files: starter_files.collect(), name: starter.name.clone() };
    let read = |folder: &Path| Files::read(folder, Rules::default()).taken;
    let is_in_place = |root: &&PathBuf| labs().all(|lab| lab.folder == root.join(lab.inside()));
    let root = submission.root.as_ref().filter(is_in_place);
    if root.is_some_and(|root| starter.files.keys().all(|path| root.join(path).exists())) {
        return None;
    }
    let mut student_files = root.map_or_default(|root| read(root));
    for lab in labs().filter(|_| root.is_none()) {
        student_files.extend(
            read(&lab.folder).into_iter().map(|(path, file)| (lab.inside().join(path), file)),
        );
    }
    let has_go_mod = student_files.contains_key(Path::new(GO_MOD_FILE));
    let mut package = PackageBuilder::new(student_files, &starter);
    package.add_missing(|path, package| !has_go_mod || package.may_use(path));
    let note = format!(
        "these missing files were copied from {}: {}",
        starter.name,
        list_paths(package.added_paths.iter())?
    );
    Some(Overlay { files: package.files, toolkit_files: Vec::new(), note })
}

/// Returns the files in `contents`, plus the Python packages that these files import from a virtual
/// environment of `servers`. The rest of the virtual environment is not copied.
fn with_venv_packages(contents: PackageFiles, servers: Option<&ServerSpec>) -> PackageFiles {
    let mut files = Files { taken: contents, ..Files::default() };
    if let Some(servers) = servers {
        servers.add_venv_packages(&mut files);
    }
    files.taken
}

/// A package that is being assembled from a student's files and a starter.
struct PackageBuilder<'a> {
    starter: &'a Starter,
    files: PackageFiles,
    /// Paths of the missing starter files that have been added to the package.
    added_paths: Vec<PathBuf>,
}

impl<'a> PackageBuilder<'a> {
    fn new(files: PackageFiles, starter: &'a Starter) -> Self {
        Self { starter, files, added_paths: Vec::new() }
    }

    /// Returns the paths of the added files whose content comes from one of the toolkit's starters.
    fn toolkit_files(&self) -> Vec<PathBuf> {
        let is_from_starter = |starter_path: &&PathBuf| {
            self.files[*starter_path] == self.starter.files[*starter_path]
        };
        self.added_paths
            .iter()
            .filter(|_| self.starter.is_from_toolkit())
            .filter(is_from_starter)
            .cloned()
            .collect()
    }

    /// Returns the starter files whose paths do not exist in the package.
    fn missing_files(&self) -> Vec<(&'a PathBuf, &'a File)> {
        self.starter.files.iter().filter(|(path, _)| !self.files.contains_key(*path)).collect()
    }

    /// Returns the path of the student's version of the file `starter_path`, which may be in any
    /// folder.
    fn find_student_version(&self, starter_path: &Path) -> Option<&PathBuf> {
        let original = (starter_path, &self.starter.files[starter_path]);
        let versions =
            self.files.iter().filter(|(path, file)| is_version_of((path, file), original));
        versions.map(|(path, _)| path).min_by_key(|path| path.iter().count())
    }

    /// Returns whether the student's own code replaces the file `starter_path`. This is assumed if
    /// any file or folder of the student has the same name, ignoring the extension. It is also
    /// assumed if `starter_path` is the Raft stub that students must implement.
    fn has_replaced(&self, starter_path: &Path) -> bool {
        let mut parts = self.files.keys().flat_map(|path| path.iter().map(Path::new));
        language::all().iter().any(|language| starter_path == Path::new(language.raft_file))
            || parts.any(|part| part.file_stem() == starter_path.file_stem())
    }

    /// Adds each missing starter file for which `is_wanted` returns `true`, unless the file would
    /// conflict with the student's files. If the student has a version of the file in another
    /// folder, that version is copied instead.
    fn add_missing(&mut self, is_wanted: impl Fn(&Path, &Self) -> bool) {
        let mut missing = self.missing_files();
        missing.retain(|(starter_path, _)| {
            is_wanted(starter_path, self) && !self.has_conflict(starter_path)
        });
        for (starter_path, original) in missing {
            let student_version = self
                .find_student_version(starter_path)
                .filter(|_| !starter_path.ends_with("__init__.py"))
                .map(|path| &self.files[path]);
            self.files.insert(starter_path.clone(), student_version.unwrap_or(original).clone());
            self.added_paths.push(starter_path.clone());
        }
    }

    /// Returns the texts of the new or modified files that have the same folder and extension as
    /// `starter_path`.
    fn changed_siblings(&self, starter_path: &Path) -> Vec<String> {
        let is_sibling = |path: &Path| {
            path.parent() == starter_path.parent() && path.extension() == starter_path.extension()
        };
        let siblings = self.files.iter().filter(|(path, _)| is_sibling(path));
        let texts = siblings.map(|(path, file)| (file.text(), self.starter.files.get(path)));
        let changed = texts.filter(|(text, original)| {
            original.is_none_or(|original| !is_unchanged(starter_path, &original.text(), text))
        });
        changed.map(|(text, _)| text).collect()
    }

    /// Returns whether adding the file `starter_path` would conflict with the student's files.
    /// There is a conflict if the file declares a name that a new or changed file of the student
    /// also declares. In a language that compiles whole folders, a library file also conflicts if
    /// the student has changed that library.
    fn has_conflict(&self, starter_path: &Path) -> bool {
        let Some(syntax) = Syntax::for_file(starter_path) else { return false };
        let (starter_text, siblings) =
            (self.starter.files[starter_path].text(), self.changed_siblings(starter_path));
        let declared = syntax.declared_names(&starter_text);
        (syntax.compiles_whole_folders() && is_library(starter_path) && !siblings.is_empty())
            || siblings.iter().any(|text| !syntax.declared_names(text).is_disjoint(&declared))
    }

    /// Returns whether the student's code calls a function that the file `starter_path` declares.
    /// Go needs this check, because the files of one folder do not import each other. Always
    /// returns `true` for other languages and for library files.
    fn may_use(&self, starter_path: &Path) -> bool {
        let syntax = Syntax::for_file(starter_path)
            .filter(|syntax| syntax.compiles_whole_folders() && !is_library(starter_path));
        let Some(syntax) = syntax else { return true };
        let (starter_text, siblings) =
            (self.starter.files[starter_path].text(), self.changed_siblings(starter_path));
        let is_called = |name: &&str| {
            let call = format!("{name}(");
            let starts_word = |line: &str, offset: usize| {
                !line[..offset].ends_with(|c: char| c.is_alphanumeric() || c == '_' || c == '.')
            };
            let mut lines = siblings.iter().flat_map(|text| syntax::code_lines(text));
            lines.any(|line| line.match_indices(&call).any(|(offset, _)| starts_word(line, offset)))
        };
        syntax.declared_names(&starter_text).iter().any(is_called)
    }
}

/// Returns whether two files have the same file name and declare the same package.
fn is_version_of((path, file): (&Path, &File), (starter_path, original): (&Path, &File)) -> bool {
    path.file_name() == starter_path.file_name()
        && (file == original
            || syntax::package_name(&file.text()) == syntax::package_name(&original.text()))
}

/// Returns whether a package may need the file `path` of `starter` in order to build and start.
fn is_needed(path: &Path, starter: &Starter) -> bool {
    is_source(path, starter) || path == Path::new(GO_MOD_FILE)
}

fn has_language_of(path: &Path, starter: &Starter) -> bool {
    let mut sources = starter.files.keys().filter(|starter_path| is_source(starter_path, starter));
    sources.any(|starter_path| starter_path.extension() == path.extension())
}

/// Returns whether the manifest of `starter` lists the contract `kind`. Raft is implied and does
/// not need to be listed.
fn implements(starter: &Starter, kind: &str) -> bool {
    kind == crate::lab::RAFT || starter.files[Path::new(NODE_MANIFEST)].text().contains(kind)
}

/// Returns the starter that shares the most source file names with `student_files`. If there is a
/// tie, the first of these starters is returned.
fn most_likely_starter(
    starters: impl Iterator<Item = Starter>,
    student_files: &PackageFiles,
) -> Option<Starter> {
    let count_shared = |starter: &Starter| {
        let stubs = starter.files.iter().filter(|(path, _)| is_source(path, starter));
        let stubs = stubs.filter(|(starter_path, _)| !is_library(starter_path));
        let is_shared = |(starter_path, stub): &(&PathBuf, &File)| {
            student_files
                .iter()
                .any(|(path, file)| is_version_of((path, file), (starter_path, stub)))
        };
        stubs.filter(is_shared).count()
    };
    starters.min_by_key(|starter| std::cmp::Reverse(count_shared(starter)))
}

/// Removes the copy numbers that a browser or a platform added to the names of `files`. If there
/// are several copies, such as `raft.py` and `raft (1).py`, the copy with the highest number is
/// used.
pub(super) fn newest_copies(files: PackageFiles) -> PackageFiles {
    let split_copy_number = |(path, file): (PathBuf, File)| {
        // Convert backslashes to slashes, because some tools unpack each path of a Windows archive
        // as a single file name.
        let path = PathBuf::from(path.to_str()?.replace('\\', "/"));
        path.components().all(|part| matches!(part, Component::Normal(_))).then_some(())?;
        let (name, copy) = without_copy_number(path.file_name()?.to_str()?, true);
        Some((copy, path.with_file_name(name), file))
    };
    let mut copies: Vec<_> = files.into_iter().filter_map(split_copy_number).collect();
    copies.sort_by_key(|(copy, ..)| *copy);
    copies.into_iter().map(|(_, path, file)| (path, file)).collect()
}
