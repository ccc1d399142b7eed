//! The package that students begin with: the course's own, or one that `grader new` writes.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use classroom::intake::folders::files_below;
use classroom::intake::without_copy_number;
use classroom::intake::workspace::Workspace;
use confine::walk;
use protocol::harmless;
use regex_lite::Regex;
use reports::remarks;
use xxhash_rust::xxh3::xxh3_64;

use crate::build::manifest::Manifest;
use crate::build::sources::Sources;
use crate::exit::{Result, Stop};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::lab::{Lab, Labs};
use crate::language;
use crate::plan::search;
use crate::plan::submission::Source;
use crate::scaffold::draft::Draft;

const LIBRARY: &str = "src/lib.rs";

/// Limits for single files, each of at most [`SETTINGS_CAP`] bytes.
const MAX_FILES: usize = 200;
const MAX_DEPTH: usize = 40;

/// Texts of files, by their paths in a package.
pub(super) type Files = BTreeMap<PathBuf, String>;

static MODULE: LazyLock<Regex> = LazyLock::new(|| {
    let declaration = r"(?m)^[ \t]*(?:#\[.*\][ \t]*)?(?:pub(?:\(\w+\))?\s+)?mod\s+(\w+)\s*;";
    Regex::new(declaration).expect("a valid pattern")
});

/// A package that was made of single files and a starter.
pub(super) struct Laid {
    pub(super) folder: PathBuf,
    /// A sentence about it.
    pub(super) note: String,
}

/// The starters of a class.
#[derive(Debug, Default)]
pub(crate) struct Starters {
    /// The course's own, with the path of its library.
    course: Option<(Files, PathBuf)>,
    /// All files in its folder.
    given: Vec<PathBuf>,
}

impl Starters {
    /// The toolkit's starters, and the course's package in `folder`.
    pub(crate) fn new(folder: Option<&Path>) -> Result<Self> {
        let Some(folder) = folder else { return Ok(Self::default()) };
        let sources = Sources::read(folder).map_err(|refusals| {
            let why = refusals.first().map(ToString::to_string).unwrap_or_default();
            let advice = "name the folder of the Rust package that students got";
            Stop::usage(format!("cannot use the starter in {}: {why}; {advice}", folder.display()))
        })?;
        let mut files: Files = sources.files.into_iter().collect();
        files.extend(sources.rustfmt.map(|text| ("rustfmt.toml".into(), text)));
        Ok(Self { course: Some((files, sources.manifest.library)), given: files_below(folder) })
    }

    /// Whether `file` has the content of a file that a starter comes with.
    pub(super) fn has_copy(&self, file: &Path) -> bool {
        let read = |file: &Path| files::bytes(file, SETTINGS_CAP, Links::Refused).ok();
        let Some(bytes) = read(file) else { return false };
        let is_same = |other: &[u8]| {
            let is_kept = |byte: &&u8| **byte != b'\r';
            other.iter().filter(is_kept).eq(bytes.iter().filter(is_kept))
        };
        let libraries = language::all().iter().flat_map(|language| language.library);
        let ours = Labs::all().each().flat_map(Lab::starter_files).map(|(_, text)| text);
        ours.chain(libraries.map(|(_, text)| *text)).any(|text| is_same(text.as_bytes()))
            || self.given.iter().filter_map(|other| read(other)).any(|other| is_same(&other))
    }

    /// Whether `source` is a starter in which no source file was changed.
    pub(super) fn is_untouched(&self, source: &Source) -> bool {
        let folder = source.path();
        let has_sources = |files: &Files| {
            let mut sources = files.iter().filter(|(file, _)| is_rust(file));
            sources.all(|(file, text)| has(&folder.join(file), text))
        };
        if let Some(package) = source.package() {
            let is_ours = |labs: Labs| {
                // Templates are filled in only when the plain files fit.
                let mut files = labs.each().flat_map(Lab::starter_files);
                let fits = files.all(|(path, text)| has(&folder.join(path), text));
                fits && has_sources(&ours(labs, &package.name))
            };
            self.course.as_ref().is_some_and(|(files, _)| has_sources(files))
                || Labs::singly().chain([Labs::built_in()]).any(is_ours)
        } else if source.servers().is_some() {
            language::all().iter().any(|language| {
                let mut starters = Labs::all().each().map(|lab| language.starter(lab));
                starters.any(|all| all.iter().all(|(name, text)| has(&folder.join(name), text)))
            })
        } else {
            source.is_the_courses()
        }
    }

    /// Whether the package in `folder` declares a module of a starter, and has no file for it.
    pub(super) fn has_missing_module(&self, folder: &Path) -> bool {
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
        match &self.course {
            Some((files, _)) => files.keys().filter(|it| is_rust(it)).any(|it| is_missing(it)),
            None => Labs::all()
                .each()
                .flat_map(Lab::starter_files)
                .any(|(path, _)| is_missing(path.as_ref())),
        }
    }

    /// Lays the files `written` in `folder` over the starter, in `workspace`. Returns none if no
    /// file has a place there.
    pub(super) fn lay_over(
        &self,
        folder: &Path,
        written: &Files,
        workspace: &Workspace,
    ) -> classroom::Result<Option<Laid>> {
        if written.is_empty() {
            return Ok(None);
        }
        let (starter, library, whose) = if let Some((files, library)) = &self.course {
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
        let mut overlay = Overlay { starter: &starter, left: written.clone(), package };
        let own = overlay.take(|file| file.ends_with("lib.rs"), &library);
        overlay.add(library, own);
        let Overlay { left, package, .. } = overlay;
        let used = written.keys().filter(|file| !left.contains_key(*file));
        let Some(used) = listed(used) else { return Ok(None) };
        let unused = listed(left.keys()).map(|files| format!("; no module is in {files}"));
        let stamp = xxh3_64(format!("{package:?}").as_bytes()).to_string();
        let (folder, ()) = workspace.part("package").fill(&stamp, |to| {
            package.iter().try_for_each(|(file, text)| {
                fs::create_dir_all(to.join(file).parent().unwrap_or(to))?;
                fs::write(to.join(file), text)
            })
        })?;
        let note = format!("laid over {whose}: {used}{}", unused.unwrap_or_default());
        Ok(Some(Laid { folder, note }))
    }
}

/// A package that is put together along its `mod` lines. So a file finds its place even if the
/// platform has dropped its folder.
struct Overlay<'a> {
    starter: &'a Files,
    /// The student's files that have no place yet.
    left: Files,
    package: Files,
}

impl Overlay<'_> {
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

/// Whether `file` has `text`, whatever ends its lines.
fn has(file: &Path, text: &str) -> bool {
    files::text(file, SETTINGS_CAP, Links::Refused).is_ok_and(|own| own.lines().eq(text.lines()))
}

/// The manifest and the sources that `grader new` writes.
fn ours(labs: Labs, name: &str) -> Files {
    let files = Draft { labs, name, lock: &[], language: None }.files().into_iter();
    let files = files.filter(|file| file.path == Manifest::FILE || file.path.starts_with("src/"));
    files.map(|file| (file.path.into(), String::from_utf8_lossy(&file.contents).into())).collect()
}

/// The lab whose starter shares most lines and names with `written`.
fn likeliest(written: &Files) -> Labs {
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
pub(super) fn rust_files(folder: &Path, starters: &[&Path]) -> Files {
    let is_given = |file: &Path| {
        let is_in =
            |starter: &&Path| ["src", "tests"].iter().any(|it| file.starts_with(starter.join(it)));
        // The package of a course's lab has copies of the lab's two crates.
        let is_copy = |it: &Path| {
            (it.ends_with("api") || it.ends_with("suite")) && it.join(Manifest::FILE).is_file()
        };
        starters.iter().any(is_in) || file.ancestors().take_while(|it| *it != folder).any(is_copy)
    };
    let is_inside =
        |it: &PathBuf| !it.ancestors().take_while(|up| *up != folder).any(Path::is_symlink);
    let folders = search::below(folder, MAX_DEPTH).into_iter().filter(is_inside);
    let entries = folders.flat_map(walk::entries).filter(|entry| !entry.is_hidden());
    let read = |path: PathBuf| {
        let (name, copy) = without_copy_number(path.file_name()?.to_str()?, true);
        let text = files::text(&path, SETTINGS_CAP, Links::Refused).ok()?;
        Some((copy, path.strip_prefix(folder).ok()?.with_file_name(name), text))
    };
    let paths = entries.map(|entry| entry.path).filter(|path| is_rust(path) && !is_given(path));
    let all: BTreeSet<_> = paths.take(MAX_FILES).filter_map(read).collect();
    all.into_iter().map(|(_, file, text)| (file, text)).collect()
}

fn listed<'a>(files: impl Iterator<Item = &'a PathBuf>) -> Option<String> {
    let names: Vec<String> = files.map(|file| harmless::line(&file.to_string_lossy())).collect();
    remarks::listed(&names.iter().map(String::as_str).collect::<Vec<_>>())
}
