//! Implements the backend trait [`Find`] for Rust packages and for servers in other languages.

use std::path::{Path, PathBuf};

use grader_base::interface::Find;

use super::command::ServerSpec;
use super::search::{Found, MANIFEST, below, find_all};
use super::submission::Source;
use super::toolkit;
use crate::package::{NODE_MANIFEST, NoPackage, Package};

/// Finds submissions that are Rust packages.
pub struct RustFinder;

impl Find<Source> for RustFinder {
    fn is_submission(&self, folder: &Path) -> bool {
        folder.join(MANIFEST).is_file() && Package::read(folder).is_ok()
    }

    fn all(&self, folder: &Path, root: &Path, depth: usize) -> Vec<Found<Source>> {
        find_all(folder, root, depth).into_iter().map(|entry| entry.map(Source::Package)).collect()
    }
}

/// Finds submissions in any language that have a `node.toml`, which specifies how to start their
/// servers.
pub struct CommandFinder;

impl Find<Source> for CommandFinder {
    fn is_submission(&self, folder: &Path) -> bool {
        ServerSpec::from_manifest(folder).is_some()
    }

    fn all(&self, folder: &Path, root: &Path, depth: usize) -> Vec<Found<Source>> {
        let is_inside = |candidate: &PathBuf| {
            candidate.canonicalize().is_ok_and(|real_path| real_path.starts_with(root))
        };
        // Skip copies of the toolkit, because its templates also contain a `node.toml`.
        let is_student_folder = |candidate: &PathBuf| {
            let mut ancestors =
                candidate.ancestors().skip(1).take_while(|ancestor| ancestor.starts_with(folder));
            candidate.join(NODE_MANIFEST).symlink_metadata().is_ok()
                && !ancestors.any(toolkit::is_toolkit_copy)
        };
        let found = below(folder, depth).into_iter().filter(is_student_folder).filter(is_inside);
        let found = found.filter_map(|path| {
            let package = ServerSpec::from_manifest(&path)?.map(Source::Command);
            Some(Found { path, package: package.map_err(NoPackage::from) })
        });
        found.collect()
    }
}
