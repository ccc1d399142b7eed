//! Finds the files of a lab, and says which counts: the course's or the submission's.

mod assembly;
mod layout;
mod programs;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::{Result, anyhow, bail, ensure};
use confine::walk;

use sha2::{Digest, Sha256};

use super::data::{self, Data};
use super::home::Home;
use super::imports::{UNNAMED, beside, import_path, plain};
use super::lab::{self, Assembly, Executable, File, Generated, Lab, name};
use super::module::{MODULE, Module, SUMS};
use super::script;
use crate::cache::short_name;
use crate::files::{self, Links, SETTINGS_CAP};
use crate::folders;
use crate::plan::constraints::is_built;
use crate::plan::course::Course;
use crate::plan::package::GoPackage;
use crate::plan::syntax::{GoFile, line_with};
use crate::plan::{is_of_library, is_source, is_test};

/// Most files of a lab, and most bytes of all of them.
const MAX_FILES: usize = 1000;
const MAX_BYTES: usize = 16 << 20;

/// Most bytes of the import path of another module's package.
const MAX_IMPORT_BYTES: usize = 500;

impl Lab {
    /// Reads the lab of `package`.
    ///
    /// # Errors
    /// When it cannot be read, or has more files than a lab needs.
    pub(super) fn read(package: &GoPackage) -> Result<Self> {
        Self::read_with(package, Reader::find_home)
    }

    /// Reads it with the import paths of version 1.1, which stored classes have hashed.
    pub(super) fn read_as_before(package: &GoPackage) -> Result<Self> {
        Self::read_with(package, |_, _| {})
    }

    fn read_with<'a>(
        package: &'a GoPackage,
        find_home: fn(&mut Reader<'a>, &BTreeMap<PathBuf, File>),
    ) -> Result<Self> {
        let mut reader = Reader::new(package)?;
        let inside = reader.inside.clone();
        if let Some(generated) = script::generated(package, &inside)? {
            return Self::generated(reader, generated);
        }
        let files = reader.files_of(&inside);
        find_home(&mut reader, &files);
        reader.take(&inside, &reader.path_of(&inside), files)?;
        reader.check_own()?;
        let starts_programs = reader.files.values().any(|file| starts_programs(&file.text));
        if starts_programs {
            reader.take_named_programs()?;
        }
        let data = reader.data(false);
        Ok(Self::of(reader, data, starts_programs))
    }

    /// Reads the lab that has the `generated` tests in a package of their own. The submission's Go
    /// files count as far as programs import them. The tests start in the lab's folder, and get all
    /// of its data.
    ///
    /// # Errors
    /// When it cannot be read, has more files than a lab needs, or lacks one of the programs.
    fn generated(mut reader: Reader<'_>, generated: Generated) -> Result<Self> {
        let package = import_path(&reader.module, script::PACKAGE.as_ref());
        let ours = |(name, text)| (name, File { text, is_ours: true });
        reader.take(Path::new(""), &package, generated.files.into_iter().map(ours).collect())?;
        generated.programs.into_iter().try_for_each(|wanted| reader.take_program(wanted))?;
        if reader.places.contains_key(Path::new(&reader.path_of(&reader.inside))) {
            reader.check_own()?;
        }
        let data = reader.data(true);
        Ok(Self { package, scripted: generated.tests, ..Self::of(reader, data, true) })
    }

    fn of(reader: Reader<'_>, data: Data, starts_programs: bool) -> Self {
        let package = reader.package;
        let (mut notes, on_files) = (reader.notes(), reader.on_files());
        let left_out = [&*data.left_out, &reader.not_embedded].concat();
        notes.extend(remark(&left_out, "files are too large for the tests to get them"));
        let is_written = |folder: &Path| {
            let course = package.course.as_ref();
            folder == reader.inside || course.is_some_and(|course| course.is_written(folder))
        };
        let mut changed = reader.changed.iter().map(Path::new).filter(|file| !is_test(file));
        let is_replaced = changed.any(|file| file.parent().is_some_and(is_written));
        let root = package.root.as_ref().unwrap_or(&package.folder);
        Self {
            played: None,
            package: reader.path_of(&reader.inside),
            graded: reader.path_of(&reader.inside),
            module_folder: package.course.as_ref().map_or(root, |course| &course.folder).clone(),
            root: root.clone(),
            home: reader.home,
            local: hash_of_modules(&reader.settings.local),
            module: reader.module,
            settings: reader.settings,
            foreign: reader.foreign,
            programs: reader.programs,
            scripted: Vec::new(),
            starts_programs,
            files: reader.files,
            places: reader.places,
            data,
            embedded: reader.embedded,
            assembly: reader.assembly,
            is_replaced,
            has_course: package.course.is_some(),
            notes,
            on_files,
        }
    }
}

/// Reads a lab, package by package.
struct Reader<'a> {
    package: &'a GoPackage,
    /// The folder of the package in the lab.
    inside: PathBuf,
    /// The course's files, by their places in the lab.
    course: BTreeMap<PathBuf, String>,
    module: String,
    home: Home,
    /// The module's name in the submission's own `go.mod`.
    renamed: Option<String>,
    settings: Module,
    foreign: BTreeSet<String>,
    programs: Vec<Executable>,
    files: BTreeMap<PathBuf, File>,
    places: BTreeMap<PathBuf, PathBuf>,
    embedded: BTreeMap<PathBuf, Vec<u8>>,
    assembly: Assembly,
    /// Files for which there was no room.
    not_embedded: Vec<String>,
    bytes: usize,
    /// Files of the submission in whose place the course's are used.
    changed: BTreeSet<String>,
    /// Files of the submission that are not used.
    left_out: BTreeSet<String>,
}

impl<'a> Reader<'a> {
    fn new(package: &'a GoPackage) -> Result<Self> {
        let ours = package.course.as_ref().map(Course::sources).transpose();
        let ours = ours.map_err(|why| anyhow!("the course's tests cannot be read: {why}"))?;
        let inside = package.inside();
        let mut reader = Self {
            package,
            inside,
            course: ours.unwrap_or_default(),
            module: String::new(),
            home: Home::default(),
            renamed: None,
            settings: Module::default(),
            foreign: BTreeSet::new(),
            programs: Vec::new(),
            files: BTreeMap::new(),
            places: BTreeMap::new(),
            embedded: BTreeMap::new(),
            assembly: Assembly::default(),
            not_embedded: Vec::new(),
            bytes: 0,
            changed: BTreeSet::new(),
            left_out: BTreeSet::new(),
        };
        reader.find_module();
        Ok(reader)
    }

    /// Finds out how the lab's packages are imported, and which other modules it may use. With a
    /// course, a student's `go.mod` says no more than the version, and only if the course has none.
    fn find_module(&mut self) {
        let course = self.package.course.as_ref().map(|course| &course.folder);
        let text = |root: &Path, file: &str, links| {
            files::text(&root.join(file), SETTINGS_CAP, links).ok()
        };
        let trusted = course.or(self.package.root.as_ref());
        // A course may have a module or a GOPATH for each assignment.
        let is_module =
            |it: &&Path| trusted.is_some_and(|root| root.join(it).join(MODULE).is_file());
        let home = self.inside.ancestors().find(is_module).unwrap_or(Path::new("")).to_owned();
        let own = self.package.root.as_ref().map(|root| root.join(&home));
        let own = own.and_then(|root| text(&root, MODULE, Links::Refused));
        let own = Module::read(&own.unwrap_or_default());
        self.renamed = own.name();
        let trusted = trusted.map(|root| root.join(&home));
        let found = trusted.as_ref().and_then(|it| Some((it, text(it, MODULE, Links::Followed)?)));
        self.settings = found.map_or(own.language_only(), |(root, said)| {
            let mut module = Module::read(&said);
            module.sums = text(root, SUMS, Links::Followed).unwrap_or_default();
            module.find_local(root, course.map(|_| &*home));
            module
        });
        let gopath = self.inside.ancestors().skip(1).find(|it| it.ends_with("src"));
        let mut name = self.settings.name();
        if home != Path::new("") {
            let names = [name.take(), self.renamed.take()].into_iter().flatten();
            self.settings.written.extend(names.map(|name| (name, home.clone())));
        } else if let Some(gopath) = gopath.filter(|_| name.is_none()) {
            self.settings.written.push((String::new(), gopath.to_owned()));
        }
        let name = name.or_else(|| self.module_by_imports());
        let name = name.or_else(|| self.renamed.clone()).filter(|name| !name.is_empty());
        self.module = name.unwrap_or_else(|| UNNAMED.to_owned());
    }

    /// The words before a folder of the lab where the package imports it.
    fn module_by_imports(&self) -> Option<String> {
        let own = self.own_files(&self.inside);
        let ours = self.course.iter().filter(|(file, _)| file.parent() == Some(&self.inside));
        let texts = ours.map(|(_, text)| text).chain(own.values());
        let imports = texts.flat_map(|text| GoFile::read(text).imports);
        let mut paths = imports.map(|import| import.text).filter(|path| !is_of_library(path));
        let module = |path: String| {
            let parts: Vec<&str> = path.split('/').collect();
            let known = (0..parts.len()).find(|&from| {
                plain(&parts[from..].join("/")).is_some_and(|folder| self.has(&folder))
            });
            let module = known.map(|from| parts[..from].join("/"));
            module.filter(|module| plain(module).is_some())
        };
        paths.find_map(module)
    }

    /// Takes the `files` of `folder` as the package `path`, and all that they import of the lab.
    fn take(&mut self, folder: &Path, path: &str, files: BTreeMap<PathBuf, File>) -> Result<()> {
        let mut open = vec![(folder.to_owned(), path.to_owned(), Some(files))];
        while let Some((folder, path, files)) = open.pop() {
            if self.places.insert(path.clone().into(), folder.clone()).is_some() {
                continue;
            }
            let mut files = files.unwrap_or_else(|| self.files_of(&folder));
            self.take_embedded(&folder, &path, &files);
            // A program that is one file, and a script's tests, only borrow their folder.
            let has_assembly = path == self.path_of(&folder) && self.take_assembly(&folder, &path);
            if has_assembly && folder.starts_with("vendor") {
                // Such a package has megabytes of sources for other systems.
                files.retain(|file, _| is_built(file, ""));
            }
            for (file, mut found) in files {
                let imports = GoFile::read(&found.text).imports;
                // From the last one, so that the places of the others stay right.
                for import in imports.iter().rev() {
                    if let Some(target) = self.resolve(&folder, &import.text) {
                        let path = self.path_of(&target);
                        found.text.replace_range(import.at.clone(), &path);
                        open.push((target, path, None));
                    } else if self.is_foreign(&import.text) {
                        self.foreign.insert(import.text.clone());
                    }
                }
                self.bytes += found.text.len();
                self.files.insert(Path::new(&path).join(file), found);
                ensure!(
                    self.files.len() <= MAX_FILES && self.bytes <= MAX_BYTES,
                    "more than {MAX_FILES} files, or {} MiB of sources",
                    MAX_BYTES >> 20
                );
            }
        }
        Ok(())
    }

    /// Whether `import` may be a package of another module. It becomes an argument of `go list`, so
    /// it must be neither an option nor a pattern nor a file.
    fn is_foreign(&self, import: &str) -> bool {
        let has_host = import.split('/').next().is_some_and(|host| host.contains('.'));
        let is_other = has_host && !Path::new(import).starts_with(&self.module);
        plain(import).is_some()
            && import.len() <= MAX_IMPORT_BYTES
            && self.foreign.len() < MAX_FILES
            && import.starts_with(char::is_alphanumeric)
            && !import.contains("...")
            && (self.settings.requires(import) || (is_other && import.contains('/')))
    }

    /// Takes what a package embeds.
    fn take_embedded(&mut self, folder: &Path, path: &str, files: &BTreeMap<PathBuf, File>) {
        if !files.values().any(|file| file.text.contains("//go:embed")) {
            return;
        }
        let is_ours = files.values().any(|file| file.is_ours);
        let place = match (self.package.course.as_ref().filter(|_| is_ours), &self.package.root) {
            (Some(course), _) => course.folder.join(folder),
            (None, Some(root)) if folder != self.inside => root.join(folder),
            (None, _) => self.package.folder.clone(),
        };
        let taken: usize = self.embedded.values().map(Vec::len).sum();
        let room = data::MAX_BYTES.saturating_sub(taken as u64);
        let data = Data::read(&place, room).below(path.as_ref());
        self.embedded.extend(data.files);
        let left_out = data.left_out.into_iter().filter(|_| folder != self.inside);
        self.not_embedded.extend(left_out.map(|file| folder.join(file).display().to_string()));
    }

    /// Refuses a package of which nothing is the submission's: everybody would get the same result.
    fn check_own(&self) -> Result<()> {
        let folder = self.path_of(&self.inside);
        let mut own = self
            .files
            .iter()
            .filter(|(path, file)| path.parent() == Some(Path::new(&folder)) && !file.is_ours);
        // Without a submission, only the course's tests are asked for.
        let is_alone = self.package.course.is_none() || self.package.folder == Path::new("");
        if is_alone || own.next().is_some() {
            return Ok(());
        }
        let ours = self.files.keys().filter(|path| path.parent() == Some(Path::new(&folder)));
        let ours = ours.filter(|path| !is_test(path)).map(|path| name(path).display().to_string());
        let ours = ours.collect::<Vec<_>>().join(", ");
        bail!(
            "the course's files replace all of the package; of {ours}, take those that students \
             write out of the folder with the tests"
        )
    }

    /// The folder in the lab that a file in `folder` means by `import`; none for what is not the
    /// lab's.
    fn resolve(&self, folder: &Path, import: &str) -> Option<PathBuf> {
        if import.starts_with('.') {
            return beside(folder, import).filter(|target| self.has(target));
        }
        let path = plain(import).filter(|_| !is_of_library(import))?;
        let vendored = Path::new("vendor").join(&path);
        if self.settings.requires(import) {
            // No student decides what is in a module that the course requires.
            let is_lent = self.package.course.is_none() || self.is_of_course(&vendored);
            return Some(vendored).filter(|folder| is_lent && self.has(folder));
        }
        let below = |module: &String| path.strip_prefix(module).ok().map(Path::to_owned);
        let written = self.settings.written.iter();
        let written = written.filter_map(|(module, folder)| {
            Some(folder.join(below(module)?).components().collect())
        });
        // A student may have called the module by another name.
        let own = self.renamed.iter().chain([&self.module]).filter_map(below);
        // Before there were modules, packages were imported by the names of their folders.
        written.chain(own).chain([vendored, path.clone()]).find(|folder| self.has(folder))
    }

    /// Whether the course has Go files in this folder of the lab.
    fn is_of_course(&self, folder: &Path) -> bool {
        self.course.keys().any(|file| file.parent() == Some(folder))
    }

    /// Whether there are Go files in this folder of the lab.
    fn has(&self, folder: &Path) -> bool {
        self.is_of_course(folder) || !self.own_files(folder).is_empty()
    }

    /// The files of a package that count. In the tested one, the tests are the course's, and so is
    /// whatever else the course has; the rest is the submission's. So it is in others that students
    /// write. Any further package is either the course's or the submission's.
    fn files_of(&mut self, folder: &Path) -> BTreeMap<PathBuf, File> {
        let is_package = folder == self.inside;
        let course = self.package.course.as_ref();
        let is_written = course.is_some_and(|course| course.is_written(folder));
        let counts = |file: &Path| is_source(file) && (is_package || !is_test(file));
        let ours = self.course.iter().filter(|(file, _)| file.parent() == Some(folder));
        let ours = ours.filter(|(file, _)| counts(file));
        let ours: BTreeMap<PathBuf, String> =
            ours.map(|(file, text)| (name(file), text.clone())).collect();
        let mut files = BTreeMap::new();
        for (file, text) in self.own_files(folder).into_iter().filter(|(file, _)| counts(file)) {
            let shown = folder.join(&file).display().to_string();
            let is_left_out = if is_package {
                is_test(&file) && course.is_some()
            } else {
                !is_written && !ours.is_empty()
            };
            if let Some(our) = ours.get(&file) {
                // Git may have changed the ends of lines.
                self.changed.extend(our.lines().ne(text.lines()).then_some(shown));
            } else if is_left_out {
                self.left_out.insert(shown);
            } else {
                files.insert(file, File { text, is_ours: false });
            }
        }
        files.extend(ours.into_iter().map(|(file, text)| (file, File { text, is_ours: true })));
        files.retain(|_, file| !is_ignored(&file.text));
        files
    }

    /// The submission's Go files in a folder of the lab, by their names.
    fn own_files(&self, folder: &Path) -> BTreeMap<PathBuf, String> {
        self.own_files_that(folder, is_source)
    }

    /// The submission's files in a folder of the lab that `count`. A link may not lead out of the
    /// lab.
    fn own_files_that(&self, folder: &Path, count: fn(&Path) -> bool) -> BTreeMap<PathBuf, String> {
        let GoPackage { folder: package, root, .. } = self.package;
        let (place, within) = match root {
            _ if folder == self.inside => (package.clone(), package),
            Some(root) => (root.join(folder), root),
            None => return BTreeMap::new(),
        };
        if !place.canonicalize().is_ok_and(|place| place.starts_with(within)) {
            return BTreeMap::new();
        }
        let entries = walk::entries(place).take(MAX_FILES);
        let sources = entries.filter(|entry| count(&entry.relative));
        let text = |file: &Path| files::text(file, MAX_BYTES as u64, Links::Refused).ok();
        sources.filter_map(|entry| Some((entry.relative, text(&entry.path)?))).collect()
    }

    /// Remarks on the files of the submission that do not count.
    fn on_files(&self) -> Vec<String> {
        let changed = remark(&Vec::from_iter(self.changed.clone()), reports::remarks::REPLACED);
        let left_out = remark(&Vec::from_iter(self.left_out.clone()), reports::remarks::LEFT_OUT);
        changed.into_iter().chain(left_out).collect()
    }

    /// Remarks for the report.
    fn notes(&self) -> Vec<String> {
        let is_excluded =
            |(path, file): &(&PathBuf, &File)| is_test(path) && !is_built(path, &file.text);
        let excluded = self.files.iter().filter(is_excluded);
        let excluded: Vec<_> =
            excluded.map(|(path, _)| self.inside.join(name(path)).display().to_string()).collect();
        let excluded =
            remark(&excluded, "build constraints exclude these tests, as with `go test`");
        self.on_files().into_iter().chain(excluded).collect()
    }
}

/// A remark on `files`, if there are any.
fn remark(files: &[String], what: &str) -> Option<String> {
    (!files.is_empty()).then(|| protocol::cut(&format!("{what}: {}", files.join(", "))))
}

/// Whether the file says that it belongs to no package, as a program beside one does.
fn is_ignored(text: &str) -> bool {
    let head = text.lines().take_while(|line| !line.starts_with("package "));
    head.map(str::trim).any(|line| line == "//go:build ignore" || line == "// +build ignore")
}

/// Whether a file with this `text` may start a process or load a plugin.
fn starts_programs(text: &str) -> bool {
    let imports = GoFile::read(text).imports;
    imports.iter().any(|import| matches!(&*import.text, "os/exec" | "plugin"))
        || ["StartProcess", "ForkExec"].iter().any(|word| line_with(text, word).is_some())
}

/// A hash of the files of the modules in these `folders`, which `go` reads where they are.
fn hash_of_modules(folders: &[PathBuf]) -> String {
    const DEPTH: usize = 16;
    let mut hash = Sha256::new();
    for folder in folders.iter().flat_map(|folder| folders::below(folder, DEPTH)) {
        for file in walk::entries(folder).map(|entry| entry.path) {
            let bytes = files::bytes(&file, MAX_BYTES as u64, Links::Followed).unwrap_or_default();
            lab::add(&mut hash, &name(&file), &bytes);
        }
    }
    short_name(hash)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use std::os::unix::fs::symlink;

    use super::*;

    /// A folder with these files.
    fn folder(files: &[(&str, &str)]) -> tempfile::TempDir {
        let folder = tempfile::tempdir().expect("a folder");
        for (file, text) in files {
            let path = folder.path().join(file);
            fs::create_dir_all(path.parent().expect("a folder")).expect("made");
            fs::write(path, text).expect("written");
        }
        folder
    }

    /// The lab of the package `raft` in this folder.
    fn lab(folder: &tempfile::TempDir) -> Lab {
        let root = folder.path().canonicalize().expect("a folder");
        let (folder, root) = (root.join("raft"), Some(root));
        let package = GoPackage::new(folder, root, None);
        Lab::read(&package).expect("a lab")
    }

    fn paths(lab: &Lab) -> Vec<&str> {
        lab.files.keys().filter_map(|path| path.to_str()).collect()
    }

    #[test]
    fn only_what_the_package_imports_is_taken() {
        let folder = folder(&[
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
        let lab = lab(&folder);
        let taken = [
            "6.5840/grader-vendor/a.org/x/x.go",
            "6.5840/net/net.go",
            "6.5840/raft/raft.go",
            "6.5840/raft/raft_test.go",
        ];
        assert_eq!(paths(&lab), taken);
        assert_eq!(lab.tests(), ["TestA"]);
        assert_eq!(lab.shown(Path::new(taken[1])), Path::new("net/net.go"));
        assert_eq!(lab.shown(Path::new(taken[2])), Path::new("raft.go"));
    }

    #[test]
    fn without_a_module_the_imports_say_what_it_is() {
        for (import, path, written) in [
            ("6.824/labrpc", "6.824/labrpc/rpc.go", "6.824/labrpc"),
            ("labrpc", "lab/labrpc/rpc.go", "lab/labrpc"),
            ("../labrpc", "lab/labrpc/rpc.go", "lab/labrpc"),
        ] {
            let raft = format!("package raft\nimport \"net/rpc\"\nimport \"{import}\"\n");
            let folder = folder(&[("raft/raft.go", &raft), ("labrpc/rpc.go", "package labrpc")]);
            let lab = lab(&folder);
            assert!(paths(&lab).contains(&path), "{import}: {:?}", paths(&lab));
            let raft = &lab.files[&Path::new(&lab.package).join("raft.go")].text;
            assert!(raft.ends_with(&format!("import \"{written}\"\n")), "{raft}");
        }
    }

    #[test]
    fn a_student_may_call_the_courses_packages_by_other_names() {
        let course = folder(&[
            ("go.mod", "module 6.5840\n"),
            ("raft/raft_test.go", "package raft"),
            ("labrpc/rpc.go", "package labrpc"),
        ]);
        let read = |files: &[(&str, &str)]| {
            let own = folder(files);
            let root = own.path().canonicalize().expect("a folder");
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
        // A course that hands out all of the package would grade itself.
        let why = read(&[("raft/raft_test.go", "package raft")]).expect_err("nothing is left");
        assert!(why.to_string().contains("replace all of the package"), "{why}");
    }

    #[test]
    fn no_link_leads_out_of_the_lab() {
        let elsewhere = folder(&[("net.go", "package net")]);
        let raft = "package raft; import \"lab/net\"";
        let folder = folder(&[("go.mod", "module lab"), ("raft/raft.go", raft)]);
        symlink(elsewhere.path(), folder.path().join("net")).expect("linked");
        symlink(elsewhere.path().join("net.go"), folder.path().join("raft/a.go")).expect("linked");
        assert_eq!(paths(&lab(&folder)), ["lab/raft/raft.go"]);
    }
}
