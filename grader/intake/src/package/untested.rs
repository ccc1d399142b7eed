//! Finds all in an upload that could be work and is not tested.
//!
//! Beside a student's work, that is a source file in the same language, also in an archive, unless
//! it is a copy of a tested file, was given to the student, or can be no part of a solution.
//! Without any submission, it is all but documents.
//!
//! Tests, hidden folders and the starter's files are not reported, unless a file such as
//! `raft_test.py` resembles the tested `raft.py`. Neither is a script that uses none of our
//! libraries and not the protocol, such as one that plots a log. A patch is reported whatever the
//! submission's language is.

use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use super::finder::Finder;
use super::search::{Candidate, Search, content_hash};
use super::similarity::{Text, is_named_after};
use crate::unpack::kind::{Kind, Language};
use crate::{Result, names};
use handin::folders::files_below;

/// A file that could be work.
#[derive(Debug)]
pub(crate) struct Untested {
    /// Its path in the upload.
    pub(crate) name: String,
    pub(crate) hash: u64,
    pub(crate) is_source: bool,
    pub(crate) path: PathBuf,
    /// The tested file of which it is another version.
    pub(crate) stands_for: Option<PathBuf>,
    /// Whether a later attempt has replaced it, or it has nothing in common with a solution, like
    /// a script that plots a log.
    pub(crate) is_unrelated: bool,
    /// Whether a file of the course is tested in its place.
    pub(crate) is_overwritten: bool,
}

/// A file or a folder to look through, and its name in messages.
#[derive(Debug)]
pub(crate) struct Root {
    pub(crate) path: PathBuf,
    pub(crate) name: String,
    /// The names of the files that a later attempt has replaced.
    pub(crate) replaced: BTreeSet<String>,
}

/// The source files that are tested.
struct Tested {
    files: BTreeSet<PathBuf>,
    /// Whether they are the student's own, and no untouched starter.
    is_work: bool,
}

impl Tested {
    fn texts(&self) -> Vec<Text> {
        let sources = self.files.iter().filter(|file| matches!(Kind::of(file), Kind::Source(_)));
        sources.filter_map(|file| Text::read(file)).collect()
    }

    /// Whether a file in `language` could stand in for one of them. A script that plots a log could
    /// not, and neither could the other packages that come with a lab in Go.
    fn is_akin(&self, language: &Language) -> bool {
        // Without a tested file, a command has missed the student's sources.
        *language == Language::Changes
            || self.files.is_empty()
            || self.files.iter().any(|file| match Kind::of(file) {
                Kind::Source(own @ Language::Go(_)) => own == *language,
                Kind::Source(own) => own == *language || !self.is_work,
                _ => false,
            })
    }
}

/// The files below `roots` that could be work and are no part of `best`, source files first.
pub(crate) fn below<F: Finder>(
    mut roots: Vec<Root>,
    best: &Candidate<F::Package>,
    search: &mut Search<'_, F>,
) -> Result<Vec<Untested>> {
    let finder = search.finder;
    let packages = best.finds.found.iter().filter_map(|one| one.package.as_ref().ok());
    let overwritten: BTreeSet<PathBuf> =
        packages.clone().flat_map(|package| finder.overwritten(package)).collect();
    let files = packages.flat_map(|package| finder.tested(package));
    let files = files.filter(|file| !overwritten.contains(file)).collect();
    let tested = Tested { files, is_work: best.finds.is_work };
    let has_package = best.finds.has_any();
    // Each language is judged once: a lab in Go comes with a hundred files.
    let mut akin: Vec<(Language, bool)> = Vec::new();
    let mut is_akin = |language: &Language| {
        let known = akin.iter().find(|(other, _)| other == language).map(|(_, is)| *is);
        known.unwrap_or_else(|| {
            akin.push((language.clone(), tested.is_akin(language)));
            akin[akin.len() - 1].1
        })
    };
    let texts = LazyCell::new(|| tested.texts());
    // A student may call a copy of `raft.py` to try something out `raft_test.py`.
    let is_version = |file: &Path| {
        is_named_after(file, "test".as_ref())
            && tested.files.iter().any(|own| is_named_after(file, own))
            && Text::read(file).is_some_and(|text| text.resembles(&texts).is_some())
    };
    let mut all = Vec::new();
    let mut archives = BTreeSet::new();
    while let Some(root) = roots.pop() {
        let (top, files) = listing(&root.path, has_package);
        for file in files.into_iter().filter(|file| !tested.files.contains(file)) {
            let kind = Kind::of(&file);
            let is_no_work = match &kind {
                Kind::Document => true,
                Kind::Archive => search.has_opened(&file),
                Kind::Source(language) => {
                    has_package
                        && ((finder.is_auxiliary(&file, &top) && !is_version(&file))
                            || !is_akin(language))
                }
                Kind::Unknown => has_package || search.has_opened(&file),
            };
            if is_no_work || finder.is_given(&file, &top) {
                continue;
            }
            let name = match file.strip_prefix(&top) {
                Ok(_) if file == top => root.name.clone(),
                Ok(inside) if archives.contains(&root.path) => {
                    format!("{}/{}", root.name, names::of_path(inside))
                }
                inside => names::of_path(inside.unwrap_or(&file)),
            };
            if kind == Kind::Archive
                && let Some(path) = search.unpack_aside(&file)?
            {
                archives.insert(path.clone());
                roots.push(Root { path, name, replaced: root.replaced.clone() });
                continue;
            }
            let (hash, is_source) = (content_hash(&file), matches!(kind, Kind::Source(_)));
            let is_replaced = |name: &OsStr| root.replaced.contains(&*name.to_string_lossy());
            let (stands_for, is_unrelated) = (None, file.file_name().is_some_and(is_replaced));
            let (is_overwritten, path) = (overwritten.contains(&file), file);
            all.push((
                Untested { name, hash, is_source, path, stands_for, is_unrelated, is_overwritten },
                kind,
            ));
        }
    }
    if !all.is_empty() {
        let copies: BTreeSet<u64> = tested.files.iter().map(|file| content_hash(file)).collect();
        all.retain(|(file, _)| !copies.contains(&file.hash));
    }
    let relate = |(mut file, kind): (Untested, Kind)| {
        if let Kind::Source(language) = kind
            && language != Language::Changes
            && !file.is_overwritten
            && !texts.is_empty()
            && let Some(own) = Text::read(&file.path)
        {
            let is_of_lab = language.may_solve(&own.content);
            let twin = || texts.iter().find(|it| it.path.file_name() == file.path.file_name());
            let namesake = || own.namesake(&texts).filter(|_| is_of_lab);
            let other = own.resembles(&texts).or_else(twin).or_else(namesake);
            file.stands_for = other.map(|it| it.path.clone());
            file.is_unrelated |= other.is_none() && !is_of_lab;
        }
        file
    };
    let mut all: Vec<Untested> = all.into_iter().map(relate).collect();
    all.sort_by_key(|file| (!file.is_source, file.name.clone()));
    Ok(all)
}

/// The real path of `root`, and the files in it. A link is followed only to a package: any other
/// may lead out of the class.
fn listing(root: &Path, has_package: bool) -> (PathBuf, Vec<PathBuf>) {
    if !root.is_dir() || (root.is_symlink() && !has_package) {
        return (root.to_owned(), vec![root.to_owned()]);
    }
    let top = root.canonicalize().unwrap_or_else(|_| root.to_owned());
    let files = files_below(&top);
    (top, files)
}
