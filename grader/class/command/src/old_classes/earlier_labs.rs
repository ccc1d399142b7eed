//! Reads the links between the labs of a term as version 1.3.0 stored them. That version gave a lab
//! no ID, and stored only absolute paths.

use std::path::{Path, PathBuf};

use reports::class;

use crate::files::{self, JOURNAL_CAP, Links};
use crate::regrade::EARLIER_FOLDER;
use crate::term::links::{StoredLink, canonical, common_ancestor, hash};

/// Computes an ID for a lab that has no stored ID, because grader version 1.3.0 or earlier graded
/// it. The ID is the hash of the class summary, so a copy of the grades folder gets the same ID. If
/// that version regraded the lab from another folder, the summary of the original folder is hashed
/// instead, so both folders get the same ID.
pub(crate) fn id_from_summary(folder: &Path) -> Option<String> {
    let read =
        |folder: &Path| files::bytes(&folder.join(class::FILE), JOURNAL_CAP, Links::Followed);
    read(&folder.join(EARLIER_FOLDER)).or_else(|_| read(folder)).ok().map(|bytes| hash(&bytes))
}

/// Returns the position of the grades folder `owner` in its own list of earlier labs. A list from
/// grader version 1.3.0 may contain all labs of the semester, including `owner`. If no path is
/// equal to `owner`, compares only the ends of the paths, because the folder that contains all labs
/// may have been moved.
pub(crate) fn own_position_in_old_list(stored: &[StoredLink], owner: &Path) -> Option<usize> {
    let paths = stored.iter().map(|link| match link {
        StoredLink::Absolute(path) => Some(path.as_path()),
        StoredLink::Movable { .. } => None,
    });
    let paths: Vec<&Path> = paths.collect::<Option<_>>()?;
    let term_folder = common_ancestor(paths.first()?, paths.iter().copied());
    let is_owner = |path: &&Path| {
        path.strip_prefix(term_folder)
            .is_ok_and(|end| end.file_name().is_some() && owner.ends_with(end))
    };
    paths
        .iter()
        .position(|path| canonical(path) == owner)
        .or_else(|| paths.iter().position(is_owner))
}

/// Finds the new location of an earlier lab's grades folder, assuming that it was moved or copied
/// together with the grades folder `owner`. `old_path` is the old absolute path. Returns only a
/// folder that is listed in `known`.
pub(crate) fn find_moved(old_path: &Path, owner: &Path, known: &[PathBuf]) -> Option<PathBuf> {
    let parents = owner.ancestors().zip(old_path.ancestors()).skip(1);
    parents
        .filter_map(|(new, old)| Some(new.join(old_path.strip_prefix(old).ok()?)))
        .find(|path| path != owner && known.contains(path))
}
