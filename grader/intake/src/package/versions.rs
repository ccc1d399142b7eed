//! Other versions of tested files, such as `raft_old.py`, and the package with them in place.
//!
//! A file is another version of a tested file if it has the same name, or if the two share half of
//! the shorter file's lines and a fifth of the longer one's. So is a file that is named after the
//! tested one and may be a solution. It is tested in a copy of the package, in that file's place.
//! Files that were put aside in the same way, such as all those in `old/`, are tested together. A
//! single file that is handed in beside an archive is treated in the same way.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use super::finder::Finder;
use super::search::{Candidate, Search};
use super::similarity::{is_named_after, name, stem};
use super::untested::Untested;
use crate::Result;
use crate::unpack::archive::Failure;
use crate::unpack::extract::{Extraction, Usage};
use crate::unpack::workspace::Workspace;
use handin::folders::{files_below, is_source};

/// Whether one of the `single` files is named after a file that is tested in `package`.
pub(crate) fn fit_into<F: Finder>(
    single: &Candidate<F::Package>,
    package: &Candidate<F::Package>,
    finder: &F,
) -> bool {
    let packages = package.finds.found.iter().filter_map(|one| one.package.as_ref().ok());
    let tested: Vec<PathBuf> = packages.flat_map(|package| finder.tested(package)).collect();
    let is_tested = |file: &PathBuf| tested.iter().any(|it| is_named_after(file, it));
    files_below(&single.place.folder).iter().filter(|file| is_source(file)).any(is_tested)
}

/// Files that were put aside together, each with the tested file that it is a version of.
pub(crate) type Version<'a> = Vec<(&'a Untested, &'a Path)>;

/// Sorts the files of `untested` that stand for a tested one by the way in which they were put
/// aside: into one folder, or with one addition to their names.
pub(crate) fn among<'a>(untested: &[&'a Untested]) -> Vec<Version<'a>> {
    let mut all = BTreeMap::<(PathBuf, String), Version<'a>>::new();
    for file in untested {
        let Some(tested) = file.stands_for.as_deref() else { continue };
        let mut folders = file.path.ancestors().zip(tested.ancestors()).skip(1);
        let folder =
            folders.find(|(own, other)| own == other || own.file_name() != other.file_name());
        let folder = folder.map(|(own, _)| own.to_owned()).unwrap_or_default();
        let addition = name(&file.path).replacen(&stem(tested), "", 1);
        let mut key = (folder, addition);
        if all.get(&key).is_some_and(|others| others.iter().any(|(_, it)| *it == tested)) {
            key.1.clone_from(&file.name);
        }
        all.entry(key).or_default().push((file, tested));
    }
    let mut all: Vec<_> = all.into_values().collect();
    all.sort_by_key(|version| &version[0].0.name);
    all
}

/// Whether `version` may need others of `all` untested files that its package does not get, or its
/// own names, as a class in Java does.
pub(crate) fn may_be_incomplete(version: &Version<'_>, all: &[Untested]) -> bool {
    let others = all.iter().filter(|other| version.iter().all(|(it, _)| it.path != other.path));
    version.iter().any(|(file, tested)| {
        let is_renamed = file.path.file_name() != tested.file_name();
        let is_moved = file.path.parent() != tested.parent();
        let is_left = |other: &Untested| {
            other.path.parent() == file.path.parent() && (is_moved || other.stands_for.is_some())
        };
        (is_renamed && tested.extension().is_some_and(|it| it == "java"))
            || others.clone().any(|other| is_left(other) && other.stands_for != file.stands_for)
    })
}

/// "`raft_old.py` in place of the package's `raft.py`".
pub(crate) fn words(version: &Version<'_>) -> String {
    let quoted = |text: &str| format!("`{text}`");
    let own: Vec<String> = version.iter().map(|(file, _)| quoted(&file.name)).collect();
    let tested: Vec<String> = version.iter().map(|(_, it)| quoted(&name(it))).collect();
    protocol::harmless::line(&format!(
        "{} in place of the package's {}",
        own.join(", "),
        tested.join(", ")
    ))
}

/// A copy of `best` in `workspace`, with the files of `version` in place.
pub(crate) fn in_place<F: Finder>(
    best: &Candidate<F::Package>,
    version: &Version<'_>,
    search: &Search<'_, F>,
    workspace: &Workspace,
) -> Result<Candidate<F::Package>> {
    let real = |path: &Path| path.canonicalize().unwrap_or_else(|_| path.to_owned());
    let (package, place) = (real(&best.finds.found[0].path), real(&best.place.folder));
    // Single files were laid over the starter in another folder.
    let root = if package.starts_with(&place) { &place } else { &package };
    let hashes = version.iter().map(|(file, _)| file.hash.to_string());
    let stamp: String = hashes.chain([best.digest(search.finder), words(version)]).collect();
    let (copy, _) = workspace.part("version").fill(&stamp, |to| {
        Extraction::new(Usage::default(), false).run(to, |done| {
            for file in files_below(root).iter().filter(|it| !it.is_symlink()) {
                let other = version.iter().find(|(_, tested)| tested == file);
                let from = other.map_or(file, |(other, _)| &other.path);
                let to = to.join(file.strip_prefix(root).unwrap_or(file));
                let Some(about) = from.metadata().ok().filter(fs::Metadata::is_file) else {
                    continue;
                };
                done.usage.add_file(about.len())?;
                fs::create_dir_all(to.parent().unwrap_or(&to)).map_err(Failure::Disk)?;
                fs::copy(from, to).map_err(Failure::Disk)?;
            }
            Ok(())
        })
    })?;
    let mut copy = search.look_again(&best.place, copy);
    copy.finds.notes.clone_from(&best.finds.notes);
    copy.finds.notes.push(format!("{} is tested", words(version)));
    Ok(copy)
}
