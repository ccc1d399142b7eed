//! Lays a student's files over a starter whose files are placed by their names: that of servers in
//! other languages, or of a lab in Go.
//!
//! A package that builds as it is must stay as it is. So a whole package gets only the files that
//! it refers to, and single files get all of the starter that does not clash with them.

use std::collections::BTreeSet;
use std::path::{Component, Path, PathBuf};

use backend::work::{File, Files, Rules};
use grader_intake::file_name::without_copy_number;

use super::flattened;
use super::starter::{
    Contents, Overlay, Starter, Starters, is_library, is_source, is_unchanged, listed,
};
use crate::language;
use crate::language::reach::{self, texts};
use crate::language::syntax::{self, Syntax};
use crate::package::SERVERS;
use crate::plan::command::Servers;
use crate::plan::submission::GoPackage;

const GO_MODULE: &str = "go.mod";

/// The package of `servers` with the starter's files that it refers to and lacks; none if it lacks
/// nothing.
pub(super) fn complete(servers: &Servers, starters: &Starters) -> Option<Overlay> {
    let own = servers.files_as_saved().taken;
    let fitting = starters.of_servers().filter(|starter| {
        servers.implements.iter().all(|kind| implements(starter, kind))
            && own.keys().any(|path| has_language_of(path, starter))
    });
    let starter = likeliest(fitting, &own)?;
    let commands: Vec<&str> = servers.commands().collect();
    let mut package = Package::new(own, &starter);
    let renamed = flattened::restore_case(&mut package.files, &commands);
    let moved = flattened::restore(&mut package.files, &commands, &[]);
    let mut missing = package.missing().into_iter();
    if renamed.is_empty() && moved.is_empty() && !missing.any(|(path, _)| is_needed(path, &starter))
    {
        return None;
    }
    let both: Contents = starter.files.clone().into_iter().chain(package.files.clone()).collect();
    let [alone, together] = [&package.files, &both].map(|files| -> BTreeSet<PathBuf> {
        reach::from_commands(&texts(files), &commands).into_iter().map(Path::to_owned).collect()
    });
    package.supply(|path, package| {
        let is_module = path == Path::new(GO_MODULE) && servers.build.is_some();
        // A library in Python may lie in a backup, and is then needed beside the work, too.
        let is_python = path.extension() == Some("py".as_ref());
        let is_there = |own: &PathBuf| alone.contains(own) || (own.ends_with(path) && !is_python);
        (is_module || (together.contains(path) && is_needed(path, &starter)))
            && !package.like(path).is_some_and(is_there)
            && (is_library(path) || is_module || !package.has_replaced(path))
            && (is_python || servers.build.is_some() || Syntax::of(path).is_none())
            && package.calls(path)
    });
    let moved = listed(moved.iter()).map(|it| format!("put back into their folders: {it}"));
    let supplied = listed(package.supplied.iter());
    let supplied = supplied.map(|it| format!("completed as in {}: {it}", starter.name));
    let renamed = listed(renamed.iter()).map(|names| format!("renamed as in node.toml: {names}"));
    let note = renamed
        .into_iter()
        .chain(moved)
        .chain(supplied)
        .reduce(|one, other| one + "; " + &other)?;
    Some(Overlay { ours: package.ours(), files: with_packages(package.files, Some(servers)), note })
}

/// The package that the files in `folder` make with a starter of servers, if one of them is a file
/// that students write. The folders `untouched` have nobody's work.
pub(super) fn of_files(folder: &Path, untouched: &[&Path], starters: &Starters) -> Option<Overlay> {
    let as_named = Files::read(folder, Rules::default()).taken;
    let all_starters: Vec<Starter> = starters.of_servers().collect();
    let mut all = latest(as_named.clone());
    let renamed =
        untouched.is_empty().then(|| rename_lone_server(&mut all, &all_starters)).flatten();
    let is_written = |path: &Path, file: &File, starter: &Starter| {
        let is_stub = |(place, given): (&PathBuf, &File)| {
            is_source(place, starter)
                && !is_library(place)
                && is_like((path, file), (place, given))
                && !is_unchanged(place, &given.text(), &file.text())
        };
        let speaks = || Syntax::of(path).is_none_or(|syntax| syntax.may_speak(&file.text()));
        starter.files.iter().any(is_stub) && speaks()
    };
    let written = all
        .iter()
        .filter(|(path, file)| all_starters.iter().any(|starter| is_written(path, file, starter)));
    let (first, file) = written.min_by_key(|(path, _)| path.iter().count())?;
    let fitting = all_starters.iter().filter(|starter| is_written(first, file, starter));
    let starter = likeliest(fitting.cloned(), &all)?;
    let places = starter.files.iter().filter(|(place, it)| is_like((first, file), (place, it)));
    let places: Vec<&Path> = places.map(|(place, _)| &**place).collect();
    // Where the file has the path that it has in the starter, the package begins above that path.
    let depth = places.iter().filter(|it| first.ends_with(it)).map(|it| it.iter().count()).max();
    let top = first.ancestors().nth(depth.unwrap_or(1))?;
    let is_own = |path: &Path| {
        let is_around = |starter: &&Path| folder.join(first).starts_with(starter);
        untouched.iter().all(|it| is_around(it) || !folder.join(path).starts_with(it))
    };
    let inside = all.iter().filter(|(path, _)| is_own(path));
    let inside = inside.filter_map(|(path, file)| Some((path.strip_prefix(top).ok()?, file)));
    let own: Contents = inside.map(|(path, file)| (path.to_owned(), file.clone())).collect();
    // The note has the names that the student gave, since `raft (1).py` may stand for `raft.py`.
    let is_used = |(path, file): &(&PathBuf, &File)| {
        (is_source(path, &starter) || renamed.as_ref() == Some(*file))
            && own.values().any(|used| used == *file)
    };
    let used = listed(as_named.iter().filter(is_used).map(|(path, _)| path))?;
    let mut package = Package::new(own, &starter);
    flattened::restore(&mut package.files, &[], &places[..1]);
    package.supply(|_, _| true);
    let manifest = package.files.get(Path::new(SERVERS)).map(File::text).unwrap_or_default();
    let servers = Servers::parse(&manifest, &folder.join(top), Path::new(SERVERS)).ok();
    let (ours, files) = (package.ours(), with_packages(package.files, servers.as_ref()));
    Some(Overlay { files, ours, note: format!("combined with {}: {used}", starter.name) })
}

/// Gives the only server in Python among `files` the name of the starter's file from which it was
/// begun, unless a file has that name. Returns the server.
fn rename_lone_server(files: &mut Contents, starters: &[Starter]) -> Option<File> {
    let is_server = |(path, file): &(&PathBuf, &File)| {
        let imports = |line: &str| {
            ["import lab_server", "from lab_server"].iter().any(|it| line.starts_with(it))
        };
        path.extension() != Some("md".as_ref())
            && !file.bytes.contains(&0)
            && file.text().lines().any(imports)
    };
    let has_own = starters.iter().any(|starter| !starter.is_ours());
    let starters = starters.iter().filter(|starter| starter.is_ours() != has_own);
    let given = starters.flat_map(|starter| &starter.files);
    let is_taken = |place: &Path| files.keys().any(|own| own.file_name() == place.file_name());
    if given.clone().any(|stub| is_taken(stub.0) && is_server(&stub)) {
        return None;
    }
    let mut servers = files.iter().filter(is_server);
    let (path, file) = servers.next().filter(|_| servers.next().is_none())?;
    let (path, file, text) = (path.clone(), file.clone(), file.text());
    let lines: BTreeSet<&str> = text.lines().filter(|line| line.contains("def ")).collect();
    let shared = |stub: &File| stub.text().lines().filter(|line| lines.contains(line)).count();
    let (place, stub) = given.filter(is_server).max_by_key(|(_, stub)| shared(stub))?;
    (shared(stub) > 1).then_some(())?;
    files.remove(&path);
    files.insert(path.with_file_name(place.file_name()?), file.clone());
    Some(file)
}

/// The lab in Go of `submission` with the files of the course's `starter` that it lacks; none if it
/// lacks nothing. The course's tests bring the files that nobody may change.
pub(super) fn of_go_lab(submission: &GoPackage, starter: &Starter) -> Option<Overlay> {
    let course = submission.course.as_ref()?;
    let labs = || submission.labs.iter().chain(submission.labs.is_empty().then_some(submission));
    // A hand-out may have its lab in a folder `src`.
    let top = starter.files.keys().filter_map(|path| path.parent()).find_map(|folder| {
        let depth = course.package.iter().count();
        folder.ancestors().nth(depth).filter(|_| folder.ends_with(&course.package))
    });
    let is_students = |path: &&Path| {
        let is_lab = |folder: &Path| labs().any(|lab| lab.inside() == folder);
        go_labs::plan::is_source(path)
            && !path.to_string_lossy().ends_with(go_labs::plan::TEST)
            && path.parent().is_some_and(|folder| is_lab(folder) || course.is_written(folder))
            && !course.folder.join(path).exists()
    };
    let given = starter.files.iter().filter_map(|(path, file)| {
        let path = path.strip_prefix(top.unwrap_or(Path::new(""))).ok().filter(is_students)?;
        Some((path.to_owned(), file.clone()))
    });
    let starter = Starter { files: given.collect(), name: starter.name.clone() };
    let read = |folder: &Path| Files::read(folder, Rules::default()).taken;
    let is_in_place = |root: &&PathBuf| labs().all(|lab| lab.folder == root.join(lab.inside()));
    let root = submission.root.as_ref().filter(is_in_place);
    if root.is_some_and(|root| starter.files.keys().all(|path| root.join(path).exists())) {
        return None;
    }
    let mut own = root.map(|root| read(root)).unwrap_or_default();
    for lab in labs().filter(|_| root.is_none()) {
        own.extend(read(&lab.folder).into_iter().map(|(path, it)| (lab.inside().join(path), it)));
    }
    let is_whole = own.contains_key(Path::new(GO_MODULE));
    let mut package = Package::new(own, &starter);
    package.supply(|path, package| !is_whole || package.calls(path));
    let note = format!("completed as in {}: {}", starter.name, listed(package.supplied.iter())?);
    Some(Overlay { files: package.files, ours: Vec::new(), note })
}

/// `contents` with the packages that they import from a virtual environment of `servers`, which
/// stays behind as clutter.
fn with_packages(contents: Contents, servers: Option<&Servers>) -> Contents {
    let mut files = Files::default();
    files.taken = contents;
    if let Some(servers) = servers {
        servers.add_packages(&mut files);
    }
    files.taken
}

/// A package that is being put together.
struct Package<'a> {
    starter: &'a Starter,
    files: Contents,
    /// The places that were filled.
    supplied: Vec<PathBuf>,
}

impl<'a> Package<'a> {
    fn new(files: Contents, starter: &'a Starter) -> Self {
        Self { starter, files, supplied: Vec::new() }
    }

    /// The places that were filled with the toolkit's files.
    fn ours(&self) -> Vec<PathBuf> {
        let is_given = |place: &&PathBuf| self.files[*place] == self.starter.files[*place];
        self.supplied.iter().filter(|_| self.starter.is_ours()).filter(is_given).cloned().collect()
    }

    /// The starter's files whose places are empty.
    fn missing(&self) -> Vec<(&'a PathBuf, &'a File)> {
        self.starter.files.iter().filter(|(path, _)| !self.files.contains_key(*path)).collect()
    }

    /// The student's version of the starter's file `place`, wherever it lies.
    fn like(&self, place: &Path) -> Option<&PathBuf> {
        let given = (place, &self.starter.files[place]);
        let all = self.files.iter().filter(|(path, file)| is_like((path, file), given));
        all.map(|(path, _)| path).min_by_key(|path| path.iter().count())
    }

    /// Whether the student's own work stands for the starter's file `place`: it is a module of that
    /// name in another form or folder, or it must be, since the file is only a stub of ours.
    fn has_replaced(&self, place: &Path) -> bool {
        let mut parts = self.files.keys().flat_map(|path| path.iter().map(Path::new));
        language::all().iter().any(|language| place == Path::new(language.source))
            || parts.any(|part| part.file_stem() == place.file_stem())
    }

    /// Fills each empty place that `is_wanted`, unless that would clash with the student's files.
    fn supply(&mut self, is_wanted: impl Fn(&Path, &Self) -> bool) {
        let mut missing = self.missing();
        missing.retain(|(place, _)| is_wanted(place, self) && !self.clashes(place));
        for (place, given) in missing {
            let own = self
                .like(place)
                .filter(|_| !place.ends_with("__init__.py"))
                .map(|own| &self.files[own]);
            self.files.insert(place.clone(), own.unwrap_or(given).clone());
            self.supplied.push(place.clone());
        }
    }

    /// The texts of the sources beside `place` that differ from the starter's.
    fn changed_beside(&self, place: &Path) -> Vec<String> {
        let is_beside =
            |path: &Path| path.parent() == place.parent() && path.extension() == place.extension();
        let beside = self.files.iter().filter(|(path, _)| is_beside(path));
        let texts = beside.map(|(path, file)| (file.text(), self.starter.files.get(path)));
        let changed = texts.filter(|(text, given)| {
            given.is_none_or(|given| !is_unchanged(place, &given.text(), text))
        });
        changed.map(|(text, _)| text).collect()
    }

    /// Whether the starter's file `place` declares a name that the student's declare, too, or
    /// belongs to another version of a library that is compiled as a whole.
    fn clashes(&self, place: &Path) -> bool {
        let Some(syntax) = Syntax::of(place) else { return false };
        let (given, beside) = (self.starter.files[place].text(), self.changed_beside(place));
        let declared = syntax.declared(&given);
        (syntax.joins_folders() && is_library(place) && !beside.is_empty())
            || beside.iter().any(|text| !syntax.declared(text).is_disjoint(&declared))
    }

    /// Whether the package uses the starter's file `place`, as far as no import says so: files of
    /// one folder in Go do not import each other.
    fn calls(&self, place: &Path) -> bool {
        let syntax = Syntax::of(place).filter(|it| it.joins_folders() && !is_library(place));
        let Some(syntax) = syntax else { return true };
        let (given, beside) = (self.starter.files[place].text(), self.changed_beside(place));
        let is_called = |name: &&str| {
            let call = format!("{name}(");
            let starts_word = |line: &str, at: usize| {
                !line[..at].ends_with(|c: char| c.is_alphanumeric() || c == '_' || c == '.')
            };
            let mut lines = beside.iter().flat_map(|text| syntax::code(text));
            lines.any(|line| line.match_indices(&call).any(|(at, _)| starts_word(line, at)))
        };
        syntax.declared(&given).iter().any(is_called)
    }
}

/// Whether two files have the same name, and are of the same package.
fn is_like((path, file): (&Path, &File), (place, given): (&Path, &File)) -> bool {
    path.file_name() == place.file_name()
        && (file == given || syntax::package(&file.text()) == syntax::package(&given.text()))
}

/// Whether a package may need the file `path` of `starter` to build and start.
fn is_needed(path: &Path, starter: &Starter) -> bool {
    is_source(path, starter) || path == Path::new(GO_MODULE)
}

fn has_language_of(path: &Path, starter: &Starter) -> bool {
    let mut sources = starter.files.keys().filter(|place| is_source(place, starter));
    sources.any(|place| place.extension() == path.extension())
}

/// Whether the manifest of `starter` names the contract `kind`. Raft goes without saying.
fn implements(starter: &Starter, kind: &str) -> bool {
    kind == crate::lab::RAFT || starter.files[Path::new(SERVERS)].text().contains(kind)
}

/// The first of the `starters` that share most names of sources with `own`.
fn likeliest(starters: impl Iterator<Item = Starter>, own: &Contents) -> Option<Starter> {
    let shared = |starter: &Starter| {
        let written = starter.files.iter().filter(|(it, _)| is_source(it, starter));
        let written = written.filter(|(place, _)| !is_library(place));
        let is_shared = |(place, given): &(&PathBuf, &File)| {
            own.iter().any(|(path, file)| is_like((path, file), (place, given)))
        };
        written.filter(is_shared).count()
    };
    starters.min_by_key(|starter| std::cmp::Reverse(shared(starter)))
}

/// `files` under the names that they had before a browser or a platform numbered them; of `raft.py`
/// and `raft (1).py`, the later one.
pub(super) fn latest(files: Contents) -> Contents {
    let named = |(path, file): (PathBuf, File)| {
        // Some tools unpack the paths of an archive from Windows as names.
        let path = PathBuf::from(path.to_str()?.replace('\\', "/"));
        path.components().all(|part| matches!(part, Component::Normal(_))).then_some(())?;
        let (name, copy) = without_copy_number(path.file_name()?.to_str()?, true);
        Some((copy, path.with_file_name(name), file))
    };
    let mut all: Vec<_> = files.into_iter().filter_map(named).collect();
    all.sort_by_key(|(copy, ..)| *copy);
    all.into_iter().map(|(_, path, file)| (path, file)).collect()
}
