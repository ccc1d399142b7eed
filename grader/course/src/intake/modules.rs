//! Combines a student's Rust files with a starter package, if the files do not form a complete
//! package. The `mod` declarations determine the path of each file.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use confine::walk::Entry;
use grader_base::work::{File, Files, Rules, is_clutter};
use regex_lite::Regex;

use super::overlay::newest_copies;
use super::starter::{Overlay, Starters, is_file_unchanged, list_paths};
use crate::build::manifest::{Manifest, inherited_edition};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::lab::{Lab, Labs};
use crate::language::reach::TextFiles;
use crate::package::Package;
use crate::scaffold::draft::PackageSpec;

const LIBRARY_ROOT: &str = "src/lib.rs";

/// Maximum number of Rust files that are read from one upload to be combined with a starter.
const MAX_FILES: usize = 200;

static MOD_DECLARATION: LazyLock<Regex> = LazyLock::new(|| {
    let declaration = r"(?m)^[ \t]*(?:#\[.*\][ \t]*)?(?:pub(?:\(\w+\))?\s+)?mod\s+(\w+)\s*;";
    Regex::new(declaration).expect("a valid pattern")
});

/// Returns whether `package` is a starter in which no source file was changed.
pub(super) fn is_untouched(package: &Package, starters: &Starters) -> bool {
    let has_sources = |files: &TextFiles| {
        let mut sources = files.iter().filter(|(file, _)| is_rust(file));
        sources.all(|(file, text)| is_file_unchanged(&package.path.join(file), text))
    };
    let is_toolkit_starter = |labs: Labs| {
        // Compare the starter files that need no template first. The templates are then rendered
        // only if these files match.
        let mut files = labs.iter().flat_map(Lab::starter_files);
        let plain_files_match =
            files.all(|(path, text)| is_file_unchanged(&package.path.join(path), text));
        plain_files_match && has_sources(&toolkit_starter(labs, &package.name))
    };
    starters.rust_package.as_ref().is_some_and(|(files, _)| has_sources(files))
        || Labs::single_labs().chain([Labs::built_in()]).any(is_toolkit_starter)
}

/// Returns whether the package in `folder` lacks its library root, or declares a starter module
/// whose file is missing. This happens if a platform flattened the folders, or if the student
/// uploaded only some files.
pub(super) fn is_partial(folder: &Path, starters: &Starters) -> bool {
    let text = files::text(&folder.join(Manifest::FILE), SETTINGS_CAP, Links::Refused);
    let manifest = Manifest::parse(&text.unwrap_or_default(), inherited_edition(folder));
    manifest.is_ok_and(|manifest| folder.join(manifest.library).symlink_metadata().is_err())
        || has_missing_module(folder, starters)
}

fn has_missing_module(folder: &Path, starters: &Starters) -> bool {
    let is_missing = |file: &Path| {
        let module = if file.ends_with("mod.rs") {
            file.with_file_name("")
        } else {
            file.with_extension("")
        };
        let files = |module: &Path| {
            ["mod.rs", "lib.rs"]
                .map(|name| module.join(name))
                .into_iter()
                .chain([module.with_extension("rs")])
        };
        let module = folder.join(module.components().collect::<PathBuf>());
        let declaration = format!("mod {};", module.file_name().unwrap_or_default().display());
        let declares = |file: PathBuf| {
            let text = files::text(&file, SETTINGS_CAP, Links::Refused).unwrap_or_default();
            text.lines().any(|line| line.trim_start_matches("pub ").trim_end() == declaration)
        };
        files(&module).all(|path| path.symlink_metadata().is_err())
            && files(module.parent().unwrap_or(folder)).any(declares)
    };
    match &starters.rust_package {
        Some((files, _)) => files.keys().filter(|path| is_rust(path)).any(|path| is_missing(path)),
        None => Labs::all()
            .iter()
            .flat_map(Lab::starter_files)
            .any(|(path, _)| is_missing(path.as_ref())),
    }
}

/// Combines the Rust files in `folder` with the starter. `untouched` lists the folders of
/// unmodified starters, whose sources are ignored. Returns `None` if none of the student's files
/// fits into the package.
pub(super) fn combine_with_starter(
    folder: &Path,
    untouched: &[&Path],
    starters: &Starters,
) -> Option<Overlay> {
    let student_files =
        &Some(read_rust_files(folder, untouched)).filter(|files| !files.is_empty())?;
    let (starter, library, starter_name) = if let Some((files, library)) = &starters.rust_package {
        (files.clone(), library.clone(), "the course's starter code".into())
    } else {
        let labs = most_likely_lab(student_files);
        let starter_name = format!("the starter code from `grader new {}`", labs.name());
        (toolkit_starter(labs, &format!("my-{}", labs.name())), LIBRARY_ROOT.into(), starter_name)
    };
    let mut package = starter.clone();
    package.retain(|file, _| !is_rust(file));
    let manifest = files::text(&folder.join(Manifest::FILE), SETTINGS_CAP, Links::Refused);
    package.extend(manifest.ok().map(|text| (Manifest::FILE.into(), text)));
    let mut tree = ModuleTree { starter: &starter, unplaced: student_files.clone(), package };
    let student_text = tree.take_best_match(|file| file.ends_with("lib.rs"), &library);
    tree.add_module(library, student_text);
    let ModuleTree { unplaced, package, .. } = tree;
    let used = student_files.keys().filter(|file| !unplaced.contains_key(*file));
    let used = list_paths(used)?;
    let unused = list_paths(unplaced.keys()).map(|files| {
        format!("; these files were not used, because they are not modules of the crate: {files}")
    });
    let note = format!(
        "these uploaded files were combined with {starter_name}: {used}{}",
        unused.unwrap_or_default()
    );
    let is_from_toolkit = |(path, text): &(&PathBuf, &String)| {
        starters.rust_package.is_none()
            && starter.get(*path) == Some(text)
            && !student_files.values().any(|student_text| student_text == *text)
    };
    let toolkit_files =
        package.iter().filter(is_from_toolkit).map(|(path, _)| path.clone()).collect();
    let files = package.into_iter().map(|(path, text)| (path, File::new(text))).collect();
    Some(Overlay { files, toolkit_files, note })
}

/// Assembles a Rust package by following its `mod` declarations. Each file gets the correct path
/// even if the platform removed the file's folder from the upload.
struct ModuleTree<'a> {
    starter: &'a TextFiles,
    /// The student's files that have not been added to the package yet.
    unplaced: TextFiles,
    package: TextFiles,
}

impl ModuleTree<'_> {
    /// Takes one file out of `self.unplaced` and returns the file's text. The file must satisfy
    /// `fits`. If several files do, the file whose folder is most similar to the folder of `target`
    /// is taken.
    fn take_best_match(&mut self, fits: impl Fn(&Path) -> bool, target: &Path) -> Option<String> {
        let folder = target.parent().unwrap_or(target);
        let similarity = |file: &&PathBuf| {
            let pairs = file.iter().rev().skip(1).zip(folder.iter().rev());
            (pairs.take_while(|(a, b)| a == b).count(), usize::MAX - file.iter().count())
        };
        let file = self.unplaced.keys().filter(|file| fits(file)).max_by_key(similarity)?.clone();
        self.unplaced.remove(&file)
    }

    /// Adds `file` to the package, and recursively adds the modules that it declares. Uses the
    /// starter's text for the file if `student_text` is `None`.
    fn add_module(&mut self, file: PathBuf, student_text: Option<String>) {
        let Some(text) = student_text.or_else(|| self.starter.get(&file).cloned()) else { return };
        let is_root = file.ends_with("mod.rs") || file.ends_with("lib.rs");
        let folder = if is_root { file.with_file_name("") } else { file.with_extension("") };
        let names: Vec<String> =
            MOD_DECLARATION.captures_iter(&text).map(|captures| captures[1].to_owned()).collect();
        if self.package.insert(file, text).is_some() {
            return;
        }
        for name in names.iter().filter(|name| name.len() < 200) {
            let (flat, nested) = (format!("{name}.rs"), format!("{name}/mod.rs"));
            let has_folder = self.starter.contains_key(&folder.join(&nested));
            let target = folder.join(if has_folder { &nested } else { &flat });
            let student_text = self
                .take_best_match(|file| file.ends_with(&flat) || file.ends_with(&nested), &target);
            let is_bare = |file: &Path| file.ends_with("mod.rs") && !is_in_src_subfolder(file);
            let student_text = student_text
                .or_else(|| self.take_best_match(|file| has_folder && is_bare(file), &target));
            self.add_module(target, student_text);
        }
    }
}

fn is_in_src_subfolder(file: &Path) -> bool {
    file.iter().rev().skip(2).any(|part| part == "src")
}

fn is_rust(file: &Path) -> bool {
    file.extension().is_some_and(|kind| kind == "rs")
}

/// Returns the manifest and the source files that `grader new` generates for `labs`.
fn toolkit_starter(labs: Labs, name: &str) -> TextFiles {
    let files = PackageSpec::in_rust(labs, name).rust_files().into_iter();
    let files = files.filter(|file| file.path == Manifest::FILE || file.path.starts_with("src/"));
    files.map(|file| (file.path.into(), String::from_utf8_lossy(&file.contents).into())).collect()
}

/// Returns the lab whose starter is most similar to `student_files`, judging by shared lines,
/// shared file names and mentions of the lab's name.
fn most_likely_lab(student_files: &TextFiles) -> Labs {
    let lines: BTreeSet<&str> =
        student_files.values().flat_map(|text| text.lines().map(str::trim)).collect();
    let similarity = |labs: &Labs| {
        let files = || labs.iter().flat_map(|lab| &lab.starter.files);
        let starter_lines: BTreeSet<&str> =
            files().flat_map(|(_, text)| text.lines().map(str::trim)).collect();
        let same_names =
            files().filter(|(name, _)| student_files.keys().any(|file| file.ends_with(name)));
        let mentions = student_files.iter().map(|(file, text)| {
            format!("{} {text}", file.display()).to_lowercase().matches(labs.name()).count()
        });
        starter_lines.intersection(&lines).filter(|line| line.len() > 20).count()
            + 5 * (same_names.count() + mentions.sum::<usize>())
    };
    Labs::single_labs().rev().max_by_key(similarity).unwrap_or_else(Labs::built_in)
}

/// Reads the Rust files in `folder`. `starters` contains the paths of starter projects, whose
/// `src`, `tests` and `examples` folders are skipped. If there are numbered copies, such as
/// `raft.rs` and `raft (1).rs`, only the newest copy is returned.
fn read_rust_files(folder: &Path, starters: &[&Path]) -> TextFiles {
    let is_provided = |file: &Path| {
        let is_in_starter = |starter: &&Path| {
            ["src", "tests", "examples"].iter().any(|dir| file.starts_with(starter.join(dir)))
        };
        // The starter of a course-defined lab contains copies of the lab's `api` and `suite`
        // crates, which are not the student's work.
        let is_copy = |dir: &Path| {
            (dir.ends_with("api") || dir.ends_with("suite")) && dir.join(Manifest::FILE).is_file()
        };
        starters.iter().any(is_in_starter)
            || file.ancestors().take_while(|dir| *dir != folder).any(is_copy)
    };
    let should_read = |entry: &Entry| {
        let is_wanted = entry.kind.is_dir() || (is_rust(&entry.path) && !is_provided(&entry.path));
        is_wanted && !entry.is_hidden() && !is_clutter(entry)
    };
    let mut rules = Rules::default();
    (rules.takes, rules.links) = (&should_read, Links::Refused);
    (rules.files, rules.bytes) = (MAX_FILES, 8 * SETTINGS_CAP);
    let text = |(path, file): (PathBuf, File)| Some((path, String::from_utf8(file.bytes).ok()?));
    newest_copies(Files::read(folder, rules).taken).into_iter().filter_map(text).collect()
}
