//! The packages that a server in Python imports from a virtual environment or from the machine.
//!
//! Neither is sure to be there when the work is graded, so each gets a note.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use backend::work::{Files, Rules, is_clutter};
use confine::walk::{self, Entry};
use protocol::harmless;
use reports::remarks::listed;

use super::Servers;
use super::program::VIRTUAL;
use crate::language::reach::{self, texts};
use crate::language::syntax::Syntax;

/// Tools that are in every environment, and that packages import only to be installed.
const INSTALLERS: [&str; 3] = ["pip", "setuptools", "pkg_resources"];

/// Endings of the compiled modules of Windows and macOS.
const FOREIGN: [&str; 2] = [".pyd", "darwin.so"];

/// The modules that may be compiled into Python, and then have no file.
const BUILT_IN: &str = "array atexit binascii builtins cmath errno faulthandler fcntl gc grp \
    itertools marshal math posix pwd select sys time unicodedata zlib";

const REMEDY: &str = "put a copy beside your sources with `pip install --target . NAME`";

impl Servers {
    /// Adds to `files` the packages that they import from a virtual environment in the folder. The
    /// machine's Python finds them there, beside the student's modules. Returns a note on them.
    pub fn add_packages(&self, files: &mut Files) -> Option<String> {
        let mut environments = walk::entries(&self.folder)
            .filter(|it| it.kind.is_dir() && it.path.join(VIRTUAL).is_file())
            .collect::<Vec<_>>();
        environments.sort_by_key(|it| !self.command.contains(&*it.name().to_string_lossy()));
        let environment = environments.first()?;
        let is_inside =
            |it: &PathBuf| it.canonicalize().is_ok_and(|it| it.starts_with(&self.folder));
        let place = site_packages(&environment.path.join("lib"))
            .chain([environment.path.join("Lib/site-packages")])
            .find(is_inside)?;
        let mut open = self.foreign_imports(files);
        let mut seen = open.clone();
        let mut added = BTreeSet::new();
        while let Some(name) = open.pop_first() {
            let takes = |it: &Entry| !is_clutter(it) && (it.depth() > 1 || module(it) == name);
            let mut rules = Rules::default();
            rules.takes = &takes;
            let package = Files::read(&place, rules).taken;
            let is_foreign =
                |it: &PathBuf| FOREIGN.iter().any(|end| it.to_string_lossy().ends_with(end));
            if package.is_empty() || package.keys().any(is_foreign) {
                continue;
            }
            let imported =
                texts(&package).into_iter().flat_map(|(path, text)| imports(&path, &text));
            open.extend(imported.filter(|name| seen.insert(name.clone())));
            for (path, file) in package {
                files.taken.entry(path).or_insert(file);
            }
            added.insert(name);
        }
        let (names, from) = (shown(&added)?, environment.name().display());
        Some(harmless::line(&format!(
            "taken from `{from}`: {names}; unless you hand in that folder, {REMEDY}"
        )))
    }

    /// A note on the packages that `files` import from the installations in `places`.
    pub(crate) fn machines_packages(&self, files: &Files, places: &[PathBuf]) -> Option<String> {
        let mut names = self.foreign_imports(files);
        let has_debians = places.iter().any(|place| place.starts_with("/usr"));
        let places = places.iter().map(PathBuf::as_path);
        let places = places.chain(has_debians.then_some(Path::new("/usr/local/lib")));
        let installed = places.filter(|_| !names.is_empty()).flat_map(site_packages);
        let installed: BTreeSet<String> =
            installed.flat_map(walk::entries).map(|it| module(&it)).collect();
        names.retain(|name| installed.contains(name));
        Some(format!(
            "installed on this machine, but perhaps not on another: {}; {REMEDY}",
            shown(&names)?
        ))
    }

    /// The names that the servers' sources in Python import, and that are none of `files`.
    fn foreign_imports(&self, files: &Files) -> BTreeSet<String> {
        let texts = texts(&files.taken);
        let reached = reach::from_commands(&texts, &self.commands().collect::<Vec<_>>());
        let mut names: BTreeSet<String> =
            reached.into_iter().flat_map(|file| imports(file, &texts[file])).collect();
        for path in files.taken.keys() {
            for part in &path.with_extension("") {
                names.remove(&*part.to_string_lossy());
            }
        }
        names
    }
}

/// The names of all modules that the Python with the installation `places` has.
pub fn python_modules(places: &[PathBuf]) -> BTreeSet<String> {
    let installed: Vec<PathBuf> = places.iter().flat_map(|lib| site_packages(lib)).collect();
    let standard = installed.iter().filter_map(|it| it.parent());
    let standard = standard.flat_map(|it| [it.to_owned(), it.join("lib-dynload")]);
    let entries = standard.chain(installed.clone()).flat_map(walk::entries);
    entries.map(|it| module(&it)).chain(BUILT_IN.split(' ').map(str::to_owned)).collect()
}

/// The words with which `text` imports modules, if `file` is in Python.
fn imports(file: &Path, text: &str) -> Vec<String> {
    let python = Syntax::of(file).filter(|syntax| syntax.ending == "py");
    let names = python.into_iter().flat_map(|python| python.imports(text));
    names.filter(|name| !INSTALLERS.contains(name)).map(str::to_owned).collect()
}

/// The folders with installed packages in the folder `lib` of an installation.
fn site_packages(lib: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let pythons =
        walk::entries(lib).filter(|it| it.name().as_encoded_bytes().starts_with(b"python3"));
    pythons.flat_map(|it| ["site-packages", "dist-packages"].map(|name| it.path.join(name)))
}

/// The name by which a package or a module is imported.
fn module(entry: &Entry) -> String {
    entry.name().to_string_lossy().split('.').next().unwrap_or_default().to_owned()
}

fn shown(names: &BTreeSet<String>) -> Option<String> {
    let quoted: Vec<String> = names.iter().map(|name| format!("`{name}`")).collect();
    listed(&quoted.iter().map(String::as_str).collect::<Vec<_>>())
}
