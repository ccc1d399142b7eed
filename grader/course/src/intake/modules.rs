//! Lays single Rust files over a starter, along the `mod` lines.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use backend::work::{File, Files, Rules, is_clutter};
use confine::walk::Entry;
use regex_lite::Regex;

use super::overlay::latest;
use super::starter::{Overlay, Starters, has, listed};
use crate::build::manifest::{Manifest, inherited_edition};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::lab::{Lab, Labs};
use crate::language::reach::Texts;
use crate::package::Package;
use crate::scaffold::draft::Draft;

const LIBRARY: &str = "src/lib.rs";

/// The most single files.
const MAX_FILES: usize = 200;

static MODULE: LazyLock<Regex> = LazyLock::new(|| {
    let declaration = r"(?m)^[ \t]*(?:#\[.*\][ \t]*)?(?:pub(?:\(\w+\))?\s+)?mod\s+(\w+)\s*;";
    Regex::new(declaration).expect("a valid pattern")
});

/// Whether `package` is a starter in which no source file was changed.
pub(super) fn is_untouched(package: &Package, starters: &Starters) -> bool {
    let has_sources = |files: &Texts| {
        let mut sources = files.iter().filter(|(file, _)| is_rust(file));
        sources.all(|(file, text)| has(&package.path.join(file), text))
    };
    let is_ours = |labs: Labs| {
        // Templates are filled in only when the plain files fit.
        let mut files = labs.each().flat_map(Lab::starter_files);
        let fits = files.all(|(path, text)| has(&package.path.join(path), text));
        fits && has_sources(&ours(labs, &package.name))
    };
    starters.in_rust.as_ref().is_some_and(|(files, _)| has_sources(files))
        || Labs::singly().chain([Labs::built_in()]).any(is_ours)
}

/// Whether the package in `folder` lacks its library, or a starter's module that it declares: a
/// platform has flattened the folders, or only some files were handed in.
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
                .map(|it| module.join(it))
                .into_iter()
                .chain([module.with_extension("rs")])
        };
        let module = folder.join(module.components().collect::<PathBuf>());
        let declaration = format!("mod {};", module.file_name().unwrap_or_default().display());
        let declares = |file: PathBuf| {
            let text = files::text(&file, SETTINGS_CAP, Links::Refused).unwrap_or_default();
            text.lines().any(|line| line.trim_start_matches("pub ").trim_end() == declaration)
        };
        files(&module).all(|it| it.symlink_metadata().is_err())
            && files(module.parent().unwrap_or(folder)).any(declares)
    };
    match &starters.in_rust {
        Some((files, _)) => files.keys().filter(|it| is_rust(it)).any(|it| is_missing(it)),
        None => Labs::all()
            .each()
            .flat_map(Lab::starter_files)
            .any(|(path, _)| is_missing(path.as_ref())),
    }
}

/// Lays the Rust files in `folder` over the starter. The folders `untouched` have nobody's work.
/// Returns none if no file has a place there.
pub(super) fn of_files(folder: &Path, untouched: &[&Path], starters: &Starters) -> Option<Overlay> {
    let written = &Some(rust_files(folder, untouched)).filter(|files| !files.is_empty())?;
    let (starter, library, whose) = if let Some((files, library)) = &starters.in_rust {
        (files.clone(), library.clone(), "the course's starter".into())
    } else {
        let labs = likeliest(written);
        let whose = format!("the starter of `grader new {}`", labs.name());
        (ours(labs, &format!("my-{}", labs.name())), LIBRARY.into(), whose)
    };
    let mut package = starter.clone();
    package.retain(|file, _| !is_rust(file));
    let manifest = files::text(&folder.join(Manifest::FILE), SETTINGS_CAP, Links::Refused);
    package.extend(manifest.ok().map(|text| (Manifest::FILE.into(), text)));
    let mut tree = Tree { starter: &starter, left: written.clone(), package };
    let own = tree.take(|file| file.ends_with("lib.rs"), &library);
    tree.add(library, own);
    let Tree { left, package, .. } = tree;
    let used = written.keys().filter(|file| !left.contains_key(*file));
    let used = listed(used)?;
    let unused = listed(left.keys()).map(|files| format!("; no module is in {files}"));
    let note = format!("combined with {whose}: {used}{}", unused.unwrap_or_default());
    let is_ours = |(path, text): &(&PathBuf, &String)| {
        starters.in_rust.is_none()
            && starter.get(*path) == Some(text)
            && !written.values().any(|own| own == *text)
    };
    let ours = package.iter().filter(is_ours).map(|(path, _)| path.clone()).collect();
    let files = package.into_iter().map(|(path, text)| (path, File::new(text))).collect();
    Some(Overlay { files, ours, note })
}

/// A package that is put together along its `mod` lines. So a file finds its place even if the
/// platform has dropped its folder.
struct Tree<'a> {
    starter: &'a Texts,
    /// The student's files that have no place yet.
    left: Texts,
    package: Texts,
}

impl Tree<'_> {
    /// Takes the student's file that `fits` and whose path is most like `place`.
    fn take(&mut self, fits: impl Fn(&Path) -> bool, place: &Path) -> Option<String> {
        let folder = place.parent().unwrap_or(place);
        let likeness = |file: &&PathBuf| {
            let pairs = file.iter().rev().skip(1).zip(folder.iter().rev());
            (pairs.take_while(|(a, b)| a == b).count(), usize::MAX - file.iter().count())
        };
        let file = self.left.keys().filter(|file| fits(file)).max_by_key(likeness)?.clone();
        self.left.remove(&file)
    }

    /// Adds `file`, with the student's `own` text or the starter's, and the modules that it names.
    fn add(&mut self, file: PathBuf, own: Option<String>) {
        let Some(text) = own.or_else(|| self.starter.get(&file).cloned()) else { return };
        let is_root = file.ends_with("mod.rs") || file.ends_with("lib.rs");
        let folder = if is_root { file.with_file_name("") } else { file.with_extension("") };
        let names: Vec<String> = MODULE.captures_iter(&text).map(|it| it[1].to_owned()).collect();
        if self.package.insert(file, text).is_some() {
            return;
        }
        for name in names.iter().filter(|name| name.len() < 200) {
            let (flat, nested) = (format!("{name}.rs"), format!("{name}/mod.rs"));
            let has_folder = self.starter.contains_key(&folder.join(&nested));
            let place = folder.join(if has_folder { &nested } else { &flat });
            let own = self.take(|file| file.ends_with(&flat) || file.ends_with(&nested), &place);
            let is_bare = |file: &Path| file.ends_with("mod.rs") && !is_in_sources(file);
            let own = own.or_else(|| self.take(|file| has_folder && is_bare(file), &place));
            self.add(place, own);
        }
    }
}

fn is_in_sources(file: &Path) -> bool {
    file.iter().rev().skip(2).any(|part| part == "src")
}

fn is_rust(file: &Path) -> bool {
    file.extension().is_some_and(|kind| kind == "rs")
}

/// The manifest and the sources that `grader new` writes.
fn ours(labs: Labs, name: &str) -> Texts {
    let files =
        Draft { labs, name, lock: &[], language: None, has_tests: true }.files().into_iter();
    let files = files.filter(|file| file.path == Manifest::FILE || file.path.starts_with("src/"));
    files.map(|file| (file.path.into(), String::from_utf8_lossy(&file.contents).into())).collect()
}

/// The lab whose starter shares most lines and names with `written`.
fn likeliest(written: &Texts) -> Labs {
    let lines: BTreeSet<&str> = written.values().flat_map(|it| it.lines().map(str::trim)).collect();
    let likeness = |labs: &Labs| {
        let files = || labs.each().flat_map(|lab| &lab.starter.files);
        let own: BTreeSet<&str> = files().flat_map(|(_, it)| it.lines().map(str::trim)).collect();
        let named = files().filter(|(name, _)| written.keys().any(|file| file.ends_with(name)));
        let mentions = written.iter().map(|(file, text)| {
            format!("{} {text}", file.display()).to_lowercase().matches(labs.name()).count()
        });
        own.intersection(&lines).filter(|line| line.len() > 20).count()
            + 5 * (named.count() + mentions.sum::<usize>())
    };
    Labs::singly().rev().max_by_key(likeness).unwrap_or_else(Labs::built_in)
}

/// The Rust files in `folder` that are no sources of the `starters` there; of `raft.rs` and
/// `raft (1).rs`, the later one.
fn rust_files(folder: &Path, starters: &[&Path]) -> Texts {
    let is_given = |file: &Path| {
        let is_in =
            |starter: &&Path| ["src", "tests"].iter().any(|it| file.starts_with(starter.join(it)));
        // The package of a course's lab has copies of the lab's two crates.
        let is_copy = |it: &Path| {
            (it.ends_with("api") || it.ends_with("suite")) && it.join(Manifest::FILE).is_file()
        };
        starters.iter().any(is_in) || file.ancestors().take_while(|it| *it != folder).any(is_copy)
    };
    let takes = |entry: &Entry| {
        let is_wanted = entry.kind.is_dir() || (is_rust(&entry.path) && !is_given(&entry.path));
        is_wanted && !entry.is_hidden() && !is_clutter(entry)
    };
    let mut rules = Rules::default();
    (rules.takes, rules.links) = (&takes, Links::Refused);
    (rules.files, rules.bytes) = (MAX_FILES, 8 * SETTINGS_CAP);
    let text = |(path, file): (PathBuf, File)| Some((path, String::from_utf8(file.bytes).ok()?));
    latest(Files::read(folder, rules).taken).into_iter().filter_map(text).collect()
}
