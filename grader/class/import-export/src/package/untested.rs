//! Finds the files in an upload that could be student work but are not tested.
//!
//! If the upload contains a submission, a source file in the same language is reported, even from
//! inside an archive. A file is not reported if it is a copy of a tested file, was given to the
//! student, or cannot be part of a solution. If the upload contains no submission, every file
//! except documents is reported.
//!
//! Tests, hidden folders and starter files are not reported. The exception is a file that is only
//! named like a test, such as a `raft_test.py` that resembles the tested `raft.py`. A script that
//! uses neither the toolkit's libraries nor its protocol, such as a script that plots a log, is
//! marked as unrelated. A patch is reported regardless of the submission's language.

use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use super::finder::Finder;
use super::search::{Candidate, Search, content_hash};
use super::similarity::{SourceText, is_named_after};
use crate::unpack::kind::{FileKind, Language};
use crate::{Result, names};
use handin::clutter::is_toolkit_archive;
use handin::folders::files_below;

/// An uploaded file that could be student work but is not tested.
#[derive(Debug)]
pub(crate) struct Untested {
    /// The path of the file within the upload, as shown in messages.
    pub(crate) name: String,
    pub(crate) hash: u64,
    kind: FileKind,
    pub(crate) path: PathBuf,
    /// The tested file that this file seems to be another version of, if there is one.
    pub(crate) version_of: Option<PathBuf>,
    /// Whether the file is irrelevant for grading. Either a later attempt replaced the file, or the
    /// file has nothing in common with a solution, like a script that plots a log.
    pub(crate) is_unrelated: bool,
    /// Whether the course overwrites this file with its own version before the tests run.
    pub(crate) is_overwritten: bool,
}

/// A file or folder to search for untested files, and its name in messages.
#[derive(Debug)]
pub(crate) struct SearchRoot {
    pub(crate) path: PathBuf,
    pub(crate) name: String,
    /// The names of the files that a later upload attempt has replaced.
    pub(crate) replaced_names: BTreeSet<String>,
}

/// The source files of a submission that are tested.
struct TestedFiles {
    files: BTreeSet<PathBuf>,
    /// Whether the tested files are the student's work, as opposed to the course's unchanged
    /// starter code.
    is_work: bool,
    /// Whether a package was found in the upload.
    has_package: bool,
    /// The files that the course overwrites with its own versions. They are not in `files`.
    overwritten: BTreeSet<PathBuf>,
    texts: OnceCell<Vec<SourceText>>,
    /// The type of each of the `files`. Cached, because a Go lab comes with about a hundred files.
    kinds: OnceCell<Vec<FileKind>>,
}

impl TestedFiles {
    fn new<F: Finder>(best: &Candidate<F::Package>, finder: &F) -> Self {
        let packages = best.finds.found.iter().filter_map(|found| found.package.as_ref().ok());
        let overwritten: BTreeSet<PathBuf> =
            packages.clone().flat_map(|package| finder.overwritten_files(package)).collect();
        let files = packages.flat_map(|package| finder.tested_files(package));
        Self {
            files: files.filter(|file| !overwritten.contains(file)).collect(),
            is_work: best.finds.is_work,
            has_package: best.finds.has_any(),
            overwritten,
            texts: OnceCell::new(),
            kinds: OnceCell::new(),
        }
    }

    fn texts(&self) -> &[SourceText] {
        self.texts.get_or_init(|| {
            let is_source = |file: &&PathBuf| matches!(FileKind::detect(file), FileKind::Source(_));
            self.files.iter().filter(is_source).filter_map(|file| SourceText::read(file)).collect()
        })
    }

    /// Returns `true` if a file in `language` could replace one of the tested files. For example, a
    /// Python script cannot replace a file of a Rust solution. Each Go package counts as a separate
    /// `Language`, so files from a lab's other Go packages are excluded too.
    fn accepts_language(&self, language: &Language) -> bool {
        let detect_all = || self.files.iter().map(|file| FileKind::detect(file)).collect();
        // If the list of tested files is empty, the student's source files could not be determined
        // from the configured command. A file in any language may then be the solution.
        *language == Language::Changes
            || self.files.is_empty()
            || self.kinds.get_or_init(detect_all).iter().any(|kind| match kind {
                FileKind::Source(tested @ Language::Go(_)) => tested == language,
                FileKind::Source(tested) => tested == language || !self.is_work,
                _ => false,
            })
    }

    /// Returns `true` if `file` is named like a test, but resembles a tested file. Such a file may
    /// still be a solution. For example, a student may experiment in a copy of `raft.py` that is
    /// called `raft_test.py`.
    fn has_version_named_like_test(&self, file: &Path) -> bool {
        is_named_after(file, "test".as_ref())
            && self.files.iter().any(|other| is_named_after(file, other))
            && SourceText::read(file).is_some_and(|text| text.find_similar(self.texts()).is_some())
    }

    /// Returns `true` if the untested `file` below the folder `top` could be student work.
    fn may_be_work<F: Finder>(
        &self,
        file: &Path,
        kind: &FileKind,
        top: &Path,
        search: &Search<'_, F>,
    ) -> bool {
        let finder = search.finder;
        let is_ignored = match kind {
            FileKind::Document => true,
            FileKind::Archive => search.has_opened(file) || is_toolkit_archive(file),
            FileKind::Source(language) => {
                self.has_package
                    && ((finder.is_auxiliary(file, top) && !self.has_version_named_like_test(file))
                        || !self.accepts_language(language))
            }
            FileKind::Unknown => self.has_package || search.has_opened(file),
        };
        !is_ignored && !finder.is_starter_file(file, top)
    }

    /// Finds the tested file of which `file` is another version. Marks `file` as unrelated if there
    /// is no such file, and `file` cannot be a solution.
    fn relate(&self, file: &mut Untested) {
        if let FileKind::Source(language) = &file.kind
            && *language != Language::Changes
            && !file.is_overwritten
            && !self.texts().is_empty()
            && let Some(text) = SourceText::read(&file.path)
        {
            let texts = self.texts();
            let may_solve = language.may_be_solution(&text.content);
            let same_name =
                || texts.iter().find(|text| text.path.file_name() == file.path.file_name());
            let similar_name = || text.find_by_name(texts).filter(|_| may_solve);
            let other = text.find_similar(texts).or_else(same_name).or_else(similar_name);
            file.version_of = other.map(|text| text.path.clone());
            file.is_unrelated |= other.is_none() && !may_solve;
        }
    }
}

/// Returns the files below `roots` that could be student work but are not tested. `best` is the
/// part of the upload that is graded. Source files come first in the result.
pub(crate) fn find_files<F: Finder>(
    roots: Vec<SearchRoot>,
    best: &Candidate<F::Package>,
    search: &mut Search<'_, F>,
) -> Result<Vec<Untested>> {
    let tested = TestedFiles::new(best, search.finder);
    let mut found = collect_files(roots, &tested, search)?;
    if !found.is_empty() {
        let copies: BTreeSet<u64> = tested.files.iter().map(|file| content_hash(file)).collect();
        found.retain(|file| !copies.contains(&file.hash));
    }
    for file in &mut found {
        tested.relate(file);
    }
    found.sort_by_key(|file| (!matches!(file.kind, FileKind::Source(_)), file.name.clone()));
    Ok(found)
}

/// Lists the untested files below `roots` that could be student work. Also unpacks and searches the
/// archives among these files.
fn collect_files<F: Finder>(
    mut roots: Vec<SearchRoot>,
    tested: &TestedFiles,
    search: &mut Search<'_, F>,
) -> Result<Vec<Untested>> {
    let mut found = Vec::new();
    let mut archives = BTreeSet::new();
    while let Some(root) = roots.pop() {
        let (top, files) = list_files(&root.path, tested.has_package);
        for file in files.into_iter().filter(|file| !tested.files.contains(file)) {
            let kind = FileKind::detect(&file);
            if !tested.may_be_work(&file, &kind, &top, search) {
                continue;
            }
            let name = match file.strip_prefix(&top) {
                Ok(_) if file == top => root.name.clone(),
                Ok(relative) if archives.contains(&root.path) => {
                    format!("{}/{}", root.name, names::from_path(relative))
                }
                relative => names::from_path(relative.unwrap_or(&file)),
            };
            if kind == FileKind::Archive
                && let Some(path) = search.unpack_without_search(&file)?
            {
                archives.insert(path.clone());
                roots.push(SearchRoot { path, name, replaced_names: root.replaced_names.clone() });
                continue;
            }
            let is_replaced = |name: &OsStr| root.replaced_names.contains(&*name.to_string_lossy());
            found.push(Untested {
                name,
                hash: content_hash(&file),
                kind,
                version_of: None,
                is_unrelated: file.file_name().is_some_and(is_replaced),
                is_overwritten: tested.overwritten.contains(&file),
                path: file,
            });
        }
    }
    Ok(found)
}

/// Returns the canonical path of `root` and the files below it. If `root` is a symlink, it is
/// followed only if a package was found in the upload (`has_package`). Without a package, the
/// symlink may lead outside the class folder.
fn list_files(root: &Path, has_package: bool) -> (PathBuf, Vec<PathBuf>) {
    if !root.is_dir() || (root.is_symlink() && !has_package) {
        return (root.to_owned(), vec![root.to_owned()]);
    }
    let top = root.canonicalize().unwrap_or_else(|_| root.to_owned());
    let files = files_below(&top);
    (top, files)
}
