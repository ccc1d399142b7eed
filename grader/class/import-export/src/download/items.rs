//! Lists the top-level files and folders (the *items*) of a download. A download is either a folder
//! or an archive.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::path::{Component, Path, PathBuf};
use std::{fs, io};

use confine::files::Links;
use confine::walk;

use crate::platforms::pattern::{NamePattern, presets};
use crate::unpack::archive::{self, EntryKind, UnpackError};
use crate::unpack::extract::{Extraction, Usage};
use crate::unpack::refusal::Refusal;
use crate::unpack::shared::SharedFiles;
use crate::unpack::workspace::{self, Workspace};
use crate::unpack::{content, slim};
use crate::{Error, Result, platforms, stored_keys};
use handin::clutter::is_metadata;

/// Maximum number of top-level files and folders in one download.
const MAX_ITEMS: usize = 100_000;
/// An archive may wrap all uploads in one folder, such as `assignment_1_export`. This is the
/// maximum number of such nested folders that are skipped.
const MAX_WRAPPER_DEPTH: usize = 3;
/// Maximum number of files that are examined to decide whether a folder or archive is a download
/// from a course platform, rather than one student's upload.
const MAX_SAMPLED_FILES: usize = 500;

/// A file or folder at the top level of a download.
#[derive(Debug)]
pub(crate) struct DownloadItem {
    /// The path of the file or folder. The path of its parent folder is canonical.
    pub(crate) path: PathBuf,
    pub(crate) is_folder: bool,
    /// The result of unpacking this item, if the download is an archive.
    pub(crate) extraction: Extraction,
}

impl DownloadItem {
    pub(crate) fn name(&self) -> String {
        self.path.file_name().unwrap_or_default().to_string_lossy().into_owned()
    }

    /// Returns the hash of the item as the student submitted it.
    pub(crate) fn content_hash(&self) -> String {
        self.extraction.original_hash.clone().unwrap_or_else(|| content::hash(&self.path))
    }
}

/// Returns the files and folders at the top level of `download`, sorted by name. If the download is
/// an archive, it is unpacked into `workspace`.
///
/// An item that could not be unpacked, such as a link, is returned with a path that does not exist.
pub(crate) fn list(download: &Path, workspace: &Workspace) -> Result<Vec<DownloadItem>> {
    let shown = download.display();
    let read_error =
        |error| Error::input(format!("cannot read the class's uploads in `{shown}`: {error}"));
    let mut folder = download.canonicalize().map_err(read_error)?;
    let mut extractions = BTreeMap::new();
    if !folder.is_dir() {
        if !folder.is_file() {
            return Err(Error::input(format!(
                "`{shown}` is neither a folder nor an archive. Pass the folder or archive that \
                 contains the students' uploads"
            )));
        }
        let name = folder.file_name().unwrap_or_default().to_string_lossy();
        let target = workspace.part(&format!("download {name}"));
        let (target_folder, unpacked) = target.fill(&workspace::stamp(&folder), |to| {
            let mut unpacked = unpack(&folder, to)?;
            if let (Ok(extractions), Some(store)) = (&mut unpacked, &workspace.shared_files) {
                slim_uploads(to, extractions, store);
            }
            Ok(unpacked)
        })?;
        extractions =
            unpacked.map_err(|reason| Error::input(format!("the download `{shown}` {reason}")))?;
        if let Some(note) = extractions.remove("").unwrap_or_default().notes().next() {
            return Err(Error::input(format!(
                "cannot unpack all uploads in `{shown}`: {note}. Unpack the download yourself, and \
                 pass the folder"
            )));
        }
        folder = target_folder;
    }
    let entries = walk::list(&folder, Links::Refused).take(MAX_ITEMS + 1);
    let paths = entries.map(|entry| Ok(entry?.path)).collect::<io::Result<BTreeSet<_>>>();
    let mut paths = paths.map_err(read_error)?;
    for (name, extraction) in &mut extractions {
        let has_problem = extraction.refusal.is_some() || extraction.notes().next().is_some();
        if has_problem && paths.insert(folder.join(name)) {
            let refusal = Refusal::new(stored_keys::NOT_UNPACKED, "was not unpacked", "");
            extraction.refusal.get_or_insert(refusal);
        }
    }
    if paths.len() > MAX_ITEMS {
        return Err(Error::input(format!(
            "`{shown}` contains more than {MAX_ITEMS} top-level files and folders. Split the \
             uploads into smaller downloads, and grade each download separately"
        )));
    }
    let item = |path: PathBuf| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        DownloadItem {
            extraction: extractions.remove(&*name).unwrap_or_default(),
            is_folder: path.is_dir(),
            path,
        }
    };
    Ok(paths.into_iter().map(item).collect())
}

/// Unpacks the archive `file`, which contains the uploads of a class, into the folder `to`. The
/// size limits apply separately to each top-level file or folder, so that one student's oversized
/// upload does not affect other students.
///
/// Returns the result for each top-level file or folder, keyed by its name. If the whole archive is
/// rejected, returns the reason.
fn unpack(file: &Path, to: &Path) -> io::Result<Result<BTreeMap<String, Extraction>, String>> {
    let mut extractions = BTreeMap::<String, Extraction>::new();
    let unpacked = wrapper_folders(file).and_then(|wrapper| {
        archive::read(file, &mut |entry, content| {
            let path = entry.path.strip_prefix(&wrapper).unwrap_or(&entry.path);
            let item_name = match path.components().next() {
                Some(Component::Normal(name)) => name.to_string_lossy(),
                _ => "".into(),
            };
            let extraction = extractions.entry(item_name.to_string()).or_insert_with(|| {
                Extraction::new(Usage::default(), !is_named_by_a_platform(&item_name))
            });
            match extraction
                .refusal
                .is_none()
                .then(|| extraction.add_entry(entry, path, content, to))
            {
                Some(Err(UnpackError::Refused(reason))) => {
                    extraction.refusal = Some(reason);
                    // Replace the rejected item with an empty folder, because the student only gets
                    // a row in the summary if the item exists.
                    let item = to.join(&*item_name);
                    if !item_name.is_empty() && item.is_dir() {
                        fs::remove_dir_all(&item)?;
                    }
                    // Ignore errors, because the item may already exist as a file or its name may
                    // be too long.
                    let _ = fs::create_dir(&item);
                    Ok(())
                }
                other => other.unwrap_or(Ok(())),
            }
        })
    });
    match unpacked {
        Ok(()) => Ok(Ok(extractions)),
        Err(UnpackError::Refused(reason)) => Ok(Err(reason.to_string())),
        Err(UnpackError::Disk(error)) => Err(error),
    }
}

/// Saves disk space by removing unneeded files, such as build output, from the students' archives
/// in `folder` (see [`slim`]). If this changes an upload, its original hash is recorded in
/// `extractions`.
fn slim_uploads(
    folder: &Path,
    extractions: &mut BTreeMap<String, Extraction>,
    store: &SharedFiles,
) {
    let mut unpacked: Vec<_> = extractions.iter_mut().collect();
    unpacked.retain(|(name, extraction)| !name.is_empty() && extraction.refusal.is_none());
    let items: Vec<PathBuf> = unpacked.iter().map(|(name, _)| folder.join(name)).collect();
    let original_hashes = grader_base::parallel::map(&items, |item| {
        // The item may itself be a download with the uploads of many students. Leave such an item
        // unchanged, so that these uploads keep their Git history.
        if is_download(item, true) { None } else { slim::slim_item(item, store) }
    });
    for ((_, extraction), hash) in unpacked.into_iter().zip(original_hashes) {
        extraction.original_hash = hash;
    }
}

/// Returns the path of the wrapper folders that contain all items of an archive, such as
/// `assignment_1_export`. The path is empty if there is no wrapper.
fn wrapper_folders(file: &Path) -> Result<PathBuf, UnpackError> {
    // Collect the distinct names at each depth. As long as each depth has only one name, the names
    // at the next depth are all in the same folder.
    let mut names: [BTreeSet<OsString>; MAX_WRAPPER_DEPTH + 1] = Default::default();
    archive::read(file, &mut |entry, _| {
        let parts = entry.path.components().map_while(|part| match part {
            Component::Normal(name) if !is_metadata(name) => Some(name),
            _ => None,
        });
        for (seen_names, name) in names.iter_mut().zip(parts) {
            if seen_names.len() <= MAX_ITEMS && !seen_names.contains(name) {
                seen_names.insert(name.to_owned());
            }
        }
        if names[0].len() > MAX_ITEMS {
            let problem = format!("contains more than {MAX_ITEMS} top-level files and folders");
            return Err(UnpackError::Refused(Refusal::new(
                "",
                &problem,
                "split the uploads into smaller downloads",
            )));
        }
        Ok(())
    })?;
    let is_package_file = |name: &OsString| {
        let is_source = Path::new(name).extension().is_some_and(|ext| ext == "rs" || ext == "go");
        let package_files = ["Cargo.toml", "node.toml", "go.mod", "src", ".git"].map(OsStr::new);
        (is_source || package_files.contains(&name.as_os_str()))
            && !is_named_by_a_platform(&name.to_string_lossy())
    };
    let is_wrapper = |pair: &&[BTreeSet<OsString>]| {
        let is_item = pair[0].iter().any(|name| is_named_by_a_platform(&name.to_string_lossy()));
        pair[0].len() == 1
            && !is_item
            && !pair[1].is_empty()
            && !pair[1].iter().any(is_package_file)
    };
    Ok(names.windows(2).take_while(is_wrapper).filter_map(|pair| pair[0].first()).collect())
}

/// Returns the ID of the student or group that owns the file or folder called `name`. The ID is the
/// one that the course platform uses. Returns `None` if no platform generates such a name.
pub(crate) fn owner_id(name: &str) -> Option<String> {
    let number = indexed_folder_number(name);
    let read =
        |preset: &NamePattern| preset.parse_names(&[name.to_owned()], &BTreeSet::new()).remove(0);
    let by_preset = || presets().iter().find_map(read);
    number
        .map(str::to_owned)
        .or_else(|| Some(platforms::parse_name(name).or_else(by_preset)?.user_id))
}

/// Extracts the submission number from a folder name. Some course platforms, such as Gradescope,
/// name each folder after this number, and list the owners in a separate index file. Returns `None`
/// if `name` does not have the format of such a platform.
pub(crate) fn indexed_folder_number(name: &str) -> Option<&str> {
    let mut indexes = platforms::ALL.iter().filter_map(|platform| platform.index_file.as_ref());
    indexes.find_map(|index| (index.folder_number)(name))
}

fn is_named_by_a_platform(name: &str) -> bool {
    platforms::is_index_file(name) || owner_id(name).is_some()
}

/// Returns `true` if the folder or zip file at `path` is a download from a course platform, rather
/// than one student's upload. The decision is based on the names of the files inside.
///
/// Normally, the names must belong to several students, or must include the platform's index file.
/// For a zip file, one student is enough if `is_alone` is true, which means that there is no other
/// folder or archive next to `path`.
pub(crate) fn is_download(path: &Path, is_alone: bool) -> bool {
    let mut paths: Vec<PathBuf> = Vec::new();
    if path.is_dir() {
        paths.extend(walk::entries(path).take(MAX_SAMPLED_FILES).map(|entry| entry.relative));
    } else if archive::is_archive(path) && archive::is_zip(path) {
        // The callback returns an error to stop the listing early, either when the sample is large
        // enough or when a name shows that the archive is a student's work.
        let _ = archive::read(path, &mut |entry, _| {
            if entry.kind == EntryKind::File && !entry.path.iter().any(is_metadata) {
                paths.push(entry.path.clone());
            }
            let is_enough = paths.len() >= MAX_SAMPLED_FILES
                || paths.last().is_some_and(|last| platform_component(last).is_none());
            if is_enough { Err(UnpackError::Refused(Refusal::default())) } else { Ok(()) }
        });
    }
    paths.retain(|path| !path.iter().any(is_metadata));
    let names: Option<Vec<String>> = paths.iter().map(|path| platform_component(path)).collect();
    let names = names.unwrap_or_default();
    let owners: BTreeSet<String> = names.iter().filter_map(|name| owner_id(name)).collect();
    let is_only_archive = is_alone && path.is_file() && !owners.is_empty();
    is_only_archive || owners.len() > 1 || names.iter().any(|name| platforms::is_index_file(name))
}

/// Returns the first component of `path` that looks like a name generated by a course platform.
/// Only the first two components are checked.
fn platform_component(path: &Path) -> Option<String> {
    let names = path.iter().take(2).map(|name| name.to_string_lossy().into_owned());
    names.into_iter().find(|name| is_named_by_a_platform(name))
}
