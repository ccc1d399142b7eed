//! Finds alternative versions of tested files, such as `raft_old.py`, and builds a package that
//! uses those versions.
//!
//! A file is an alternative version of a tested file in three cases:
//!
//! - The two files have the same name.
//! - The two files share half of the shorter file's lines and a fifth of the longer file's lines.
//! - The file is named after the tested file and may be a solution.
//!
//! An alternative version is tested in a copy of the package, where it replaces the tested file.
//! Files that the student moved or renamed in the same way, such as all files in `old/`, are tested
//! together. A single file that is uploaded next to an archive is treated as an alternative version
//! too.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use super::finder::Finder;
use super::search::{Candidate, Search};
use super::similarity::{file_name, file_stem, is_named_after};
use super::untested::Untested;
use crate::unpack::extract::{Extraction, Usage};
use crate::unpack::workspace::Workspace;
use crate::{Result, stored_keys};
use handin::folders::{files_below, is_source};

/// Returns `true` if an individually uploaded source file looks like a version of a tested file in
/// `package`. Only the names are compared: `raft_final.py` matches `raft.py`. `single_files`
/// contains the individually uploaded files.
pub(crate) fn matches_tested_file<F: Finder>(
    single_files: &Candidate<F::Package>,
    package: &Candidate<F::Package>,
    finder: &F,
) -> bool {
    let packages = package.finds.found.iter().filter_map(|found| found.package.as_ref().ok());
    let tested: Vec<PathBuf> = packages.flat_map(|package| finder.tested_files(package)).collect();
    let is_tested = |file: &PathBuf| tested.iter().any(|other| is_named_after(file, other));
    files_below(&single_files.location.folder).iter().filter(|file| is_source(file)).any(is_tested)
}

/// Untested files that the student moved or renamed in the same way, such as all files in `old/`.
/// Each file is paired with the tested file that it would replace.
pub(crate) type AlternativeVersion<'a> = Vec<(&'a Untested, &'a Path)>;

/// Groups the `untested` files that are versions of a tested file. Files form a group if they were
/// moved to the same folder and the same text, such as `_old`, was added to their names.
pub(crate) fn group_files<'a>(untested: &[&'a Untested]) -> Vec<AlternativeVersion<'a>> {
    let mut versions = BTreeMap::<(PathBuf, String), AlternativeVersion<'a>>::new();
    for file in untested {
        let Some(tested) = file.version_of.as_deref() else { continue };
        let mut folders = file.path.ancestors().zip(tested.ancestors()).skip(1);
        let folder = folders.find(|(ancestor, other)| {
            ancestor == other || ancestor.file_name() != other.file_name()
        });
        let folder = folder.map_or_default(|(ancestor, _)| ancestor.to_owned());
        let addition = file_name(&file.path).replacen(&file_stem(tested), "", 1);
        let mut key = (folder, addition);
        if versions.get(&key).is_some_and(|others| others.iter().any(|(_, path)| *path == tested)) {
            key.1.clone_from(&file.name);
        }
        versions.entry(key).or_default().push((file, tested));
    }
    let mut versions: Vec<_> = versions.into_values().collect();
    versions.sort_by_key(|version| &version[0].0.name);
    versions
}

/// Returns `true` if the package may not work after the files of `version` are copied into it.
/// These files may depend on other files in `untested`, which are not copied. A Java file may also
/// stop compiling when it is renamed, because its name must match the name of its class.
pub(crate) fn may_be_incomplete(version: &AlternativeVersion<'_>, untested: &[Untested]) -> bool {
    let others =
        untested.iter().filter(|other| version.iter().all(|(file, _)| file.path != other.path));
    version.iter().any(|(file, tested)| {
        let is_renamed = file.path.file_name() != tested.file_name();
        let is_moved = file.path.parent() != tested.parent();
        let is_left_behind = |other: &Untested| {
            other.path.parent() == file.path.parent() && (is_moved || other.version_of.is_some())
        };
        (is_renamed && tested.extension().is_some_and(|ext| ext == "java"))
            || others
                .clone()
                .any(|other| is_left_behind(other) && other.version_of != file.version_of)
    })
}

/// Returns an identifier for `version` that is built from its file names. The identifier is stored
/// with the grades, so its format must never change (see [`stored_keys`]).
pub(crate) fn key(version: &AlternativeVersion<'_>) -> String {
    let replacements: Vec<&str> = version.iter().map(|(file, _)| file.name.as_str()).collect();
    let tested: Vec<String> = version.iter().map(|(_, path)| file_name(path)).collect();
    stored_keys::version(&replacements, &tested)
}

/// Describes `version` for messages, for example as "`raft_old.py` instead of the package's
/// `raft.py`".
pub(crate) fn describe(version: &AlternativeVersion<'_>) -> String {
    let quoted = |text: &str| format!("`{text}`");
    let replacements: Vec<String> = version.iter().map(|(file, _)| quoted(&file.name)).collect();
    let tested: Vec<String> = version.iter().map(|(_, path)| quoted(&file_name(path))).collect();
    protocol::harmless::line(&format!(
        "{} instead of the package's {}",
        replacements.join(", "),
        tested.join(", ")
    ))
}

/// Copies the package `best` into `workspace`, replacing its tested files with the files of
/// `version`. Returns the copy.
pub(crate) fn copy_with_version<F: Finder>(
    best: &Candidate<F::Package>,
    version: &AlternativeVersion<'_>,
    search: &Search<'_, F>,
    workspace: &Workspace,
) -> Result<Candidate<F::Package>> {
    let canonical = |path: &Path| path.canonicalize().unwrap_or_else(|_| path.to_owned());
    let (package, upload_folder) =
        (canonical(&best.finds.found[0].path), canonical(&best.location.folder));
    // If the student uploaded only individual files, the package was built from these files and the
    // starter code, and is outside the upload's folder. In that case, copy the package instead of
    // the upload's folder.
    let root = if package.starts_with(&upload_folder) { &upload_folder } else { &package };
    let hashes = version.iter().map(|(file, _)| file.hash.to_string());
    let stamp: String = hashes.chain([best.digest(search.finder), key(version)]).collect();
    let (copy, _) = workspace.part("version").fill(&stamp, |to| {
        Extraction::new(Usage::default(), false).run(to, |extraction| {
            for file in files_below(root).iter().filter(|path| !path.is_symlink()) {
                let replacement = version.iter().find(|(_, tested)| tested == file);
                let from = replacement.map_or(file, |(other, _)| &other.path);
                let to = to.join(file.trim_prefix(root));
                let Some(metadata) = from.metadata().ok().filter(fs::Metadata::is_file) else {
                    continue;
                };
                extraction.usage.add_file(metadata.len())?;
                fs::create_dir_all(to.parent().unwrap_or(&to))?;
                fs::copy(from, to)?;
            }
            Ok(())
        })
    })?;
    let mut copy = search.search_copy(&best.location, copy);
    copy.finds.notes.clone_from(&best.finds.notes);
    copy.finds.notes.push(format!("tested {}", describe(version)));
    Ok(copy)
}
