//! Finds the packages that a Python server imports from a virtual environment or from the machine's
//! Python installation.
//!
//! Such packages may be missing when the submission is graded, so the student gets a note about
//! them.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use confine::walk::{self, Entry};
use grader_base::work::{Files, Rules, is_clutter};
use protocol::harmless;
use reports::remarks::listed;

use super::ServerSpec;
use super::program::VENV_CONFIG_FILE;
use crate::language::reach::{self, text_files};
use crate::language::syntax::Syntax;

/// Installation tools that exist in every Python environment. Packages import these tools only
/// while being installed.
const INSTALLERS: [&str; 3] = ["pip", "setuptools", "pkg_resources"];

/// File name suffixes of compiled Python modules for Windows and macOS.
const NON_LINUX_SUFFIXES: [&str; 2] = [".pyd", "darwin.so"];

/// Modules that may be compiled into the Python interpreter, in which case they have no file.
const BUILT_IN_MODULES: &str = "array atexit binascii builtins cmath errno faulthandler fcntl gc \
    grp itertools marshal math posix pwd select sys time unicodedata zlib";

const COPY_PACKAGE_HINT: &str =
    "copy each package next to your source files with `pip install --target . NAME`";

impl ServerSpec {
    /// Adds to `files` the packages that the submission imports from a virtual environment in its
    /// folder. The packages are placed next to the student's modules, where the machine's Python
    /// finds them.
    ///
    /// Returns a note that lists the added packages, or `None` if no package was added.
    pub fn add_venv_packages(&self, files: &mut Files) -> Option<String> {
        let mut environments = walk::entries(&self.folder)
            .filter(|entry| entry.kind.is_dir() && entry.path.join(VENV_CONFIG_FILE).is_file())
            .collect::<Vec<_>>();
        environments.sort_by_key(|entry| !self.command.contains(&*entry.name().to_string_lossy()));
        let environment = environments.first()?;
        let is_inside = |path: &PathBuf| {
            path.canonicalize().is_ok_and(|real_path| real_path.starts_with(&self.folder))
        };
        let packages_folder = site_packages(&environment.path.join("lib"))
            .chain([environment.path.join("Lib/site-packages")])
            .find(is_inside)?;
        let mut pending = self.external_imports(files);
        let mut seen = pending.clone();
        let mut added = BTreeSet::new();
        while let Some(name) = pending.pop_first() {
            let is_included = |entry: &Entry| {
                !is_clutter(entry) && (entry.depth() > 1 || module_name(entry) == name)
            };
            let package =
                Files::read(&packages_folder, Rules { takes: &is_included, ..Rules::default() })
                    .taken;
            let is_non_linux = |path: &PathBuf| {
                NON_LINUX_SUFFIXES.iter().any(|suffix| path.to_string_lossy().ends_with(suffix))
            };
            if package.is_empty() || package.keys().any(is_non_linux) {
                continue;
            }
            let imported = text_files(&package)
                .into_iter()
                .flat_map(|(path, text)| python_imports(&path, &text));
            pending.extend(imported.filter(|name| seen.insert(name.clone())));
            for (path, file) in package {
                files.taken.entry(path).or_insert(file);
            }
            added.insert(name);
        }
        let (names, venv_name) = (format_names(&added)?, environment.name().display());
        Some(harmless::line(&format!(
            "your code uses these Python packages from the virtual environment `{venv_name}`: \
             {names}. If you do not submit the folder `{venv_name}`, {COPY_PACKAGE_HINT}"
        )))
    }

    /// Returns a note that lists the packages that `files` import from the machine's Python
    /// installation, whose folders are `install_folders`. Returns `None` if there are no such
    /// packages.
    pub(crate) fn system_packages_note(
        &self,
        files: &Files,
        install_folders: &[PathBuf],
    ) -> Option<String> {
        let mut names = self.external_imports(files);
        let is_system_python = install_folders.iter().any(|folder| folder.starts_with("/usr"));
        let install_folders = install_folders.iter().map(PathBuf::as_path);
        let install_folders =
            install_folders.chain(is_system_python.then_some(Path::new("/usr/local/lib")));
        let installed = install_folders.filter(|_| !names.is_empty()).flat_map(site_packages);
        let installed: BTreeSet<String> =
            installed.flat_map(walk::entries).map(|entry| module_name(&entry)).collect();
        names.retain(|name| installed.contains(name));
        Some(format!(
            "your code imports Python packages that are installed on this machine, but may be \
             missing on the grading machine: {}. Before you submit, {COPY_PACKAGE_HINT}",
            format_names(&names)?
        ))
    }

    /// Returns the names of the external modules that the servers' Python sources import. A module
    /// is external if it is not part of `files`.
    fn external_imports(&self, files: &Files) -> BTreeSet<String> {
        let texts = text_files(&files.taken);
        let reachable_files = reach::from_commands(&texts, &self.commands().collect::<Vec<_>>());
        let mut names: BTreeSet<String> = reachable_files
            .into_iter()
            .flat_map(|file| python_imports(file, &texts[file]))
            .collect();
        for path in files.taken.keys() {
            for part in &path.with_extension("") {
                names.remove(&*part.to_string_lossy());
            }
        }
        names
    }
}

/// Returns the names of all modules that are available in the Python installation with the folders
/// `install_folders`.
pub fn python_modules(install_folders: &[PathBuf]) -> BTreeSet<String> {
    let installed: Vec<PathBuf> =
        install_folders.iter().flat_map(|lib| site_packages(lib)).collect();
    let stdlib_folders = installed.iter().filter_map(|folder| folder.parent());
    let stdlib_folders =
        stdlib_folders.flat_map(|folder| [folder.to_owned(), folder.join("lib-dynload")]);
    let entries = stdlib_folders.chain(installed.clone()).flat_map(walk::entries);
    entries
        .map(|entry| module_name(&entry))
        .chain(BUILT_IN_MODULES.split(' ').map(str::to_owned))
        .collect()
}

/// Returns the names in the import statements of `text`, the contents of `file`. Returns an empty
/// list if `file` is not a Python file.
fn python_imports(file: &Path, text: &str) -> Vec<String> {
    let python = Syntax::for_file(file).filter(|syntax| syntax.extension == "py");
    let names = python.into_iter().flat_map(|python| python.imports(text));
    names.filter(|name| !INSTALLERS.contains(name)).map(str::to_owned).collect()
}

/// Returns the `site-packages` and `dist-packages` paths in the `lib` folder of a Python
/// installation.
fn site_packages(lib: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let pythons =
        walk::entries(lib).filter(|entry| entry.name().as_encoded_bytes().starts_with(b"python3"));
    pythons.flat_map(|entry| ["site-packages", "dist-packages"].map(|name| entry.path.join(name)))
}

/// Returns the name under which Python imports the package or module at `entry`.
fn module_name(entry: &Entry) -> String {
    entry.name().to_string_lossy().split('.').next().unwrap_or_default().to_owned()
}

fn format_names(names: &BTreeSet<String>) -> Option<String> {
    let quoted: Vec<String> = names.iter().map(|name| format!("`{name}`")).collect();
    listed(&quoted.iter().map(String::as_str).collect::<Vec<_>>())
}
