//! Finds the submissions in an upload. The upload is either a package, or a folder that contains a
//! package at some depth.

use std::path::{Path, PathBuf};

use confine::walk;
use grader_go::plan::handed_in;
pub use handin::Found;
use handin::archives;
use handin::folders::{MAX_FOLDERS, files_below};
pub use handin::folders::{below, folders};

use protocol::{cut, harmless};

use super::toolkit;
use crate::package::{self, NODE_MANIFEST, NoPackage, Package};

pub(super) const MANIFEST: &str = "Cargo.toml";

/// Error message for a search for Rust submissions that finds only a lab in Go.
const GO_LAB_MESSAGE: &str = "the code is written in Go, so `grader` needs the course's tests. \
    Pass the folder that contains these tests with `--tests DIR`";

/// Error message for Python or Java files that do not form a package.
const LOOSE_FILES_MESSAGE: &str = "the folder contains no `Cargo.toml` and no `node.toml`. It also \
    contains no edited starter file, such as `raft.py` or `Raft.java`. Submit your whole project \
    folder";

/// Maximum folder depth at which a submission is searched for in the folder that the user
/// specified.
const MAX_SEARCH_DEPTH: usize = 5;

/// Maximum folder depth at which [`uploads_in`] searches a subfolder for a manifest.
const MAX_UPLOAD_DEPTH: usize = 3;

/// Returns the Rust submissions in `folder`, searching at most `depth` folder levels. If there is
/// no submission, returns one entry that gives the reason. Symlinks may not lead out of `root`.
pub(super) fn find_all(folder: &Path, root: &Path, depth: usize) -> Vec<Found<Package>> {
    let mut search = PackageSearch { root, depth, visited_folders: 0, found: Vec::new() };
    search.visit_folder(folder, 1);
    let mut found = search.found;
    // If the upload contains a submission, drop the error entries for its other folders.
    if found.iter().any(|entry| entry.package.is_ok()) {
        found.retain(|entry| entry.package.is_ok());
    } else {
        found.truncate(1);
    }
    if found.is_empty() {
        let is_go = below(folder, depth).iter().any(|folder| handed_in::is_package(folder));
        let is_python_or_java = |file: &PathBuf| {
            file.extension().is_some_and(|extension| extension == "py" || extension == "java")
        };
        let files = files_below(folder);
        let has_rust = files.iter().any(|file| file.extension() == Some("rs".as_ref()));
        let reason = match () {
            () if is_go => GO_LAB_MESSAGE,
            () if !has_rust && files.iter().any(is_python_or_java) => LOOSE_FILES_MESSAGE,
            () if !has_rust => "the folder contains no Rust, Go, Python or Java code",
            () => "the folder contains Rust files, but no `Cargo.toml`",
        };
        found.push(Found::nothing(folder, reason));
    }
    found
}

/// Returns the single submission in or below `folder`, or an error entry if there is not exactly
/// one. Symlinks may not lead out of `folder`.
pub(super) fn find_single(folder: &Path) -> Found<Package> {
    require_single(folder, find_all(folder, folder, MAX_SEARCH_DEPTH))
}

/// Returns the only entry of `found`, the result of a search in `folder`. If there is not exactly
/// one entry, returns an error entry that lists their paths.
pub fn require_single<P>(folder: &Path, mut found: Vec<Found<P>>) -> Found<P> {
    if found.len() == 1 {
        return found.remove(0);
    }
    let relative_path = |entry: &Found<P>| {
        entry.path.strip_prefix(folder).unwrap_or(&entry.path).display().to_string()
    };
    let names: Vec<String> = found.iter().map(relative_path).collect();
    let names = cut(&harmless::line(&cut(&names.join(", "))));
    Found::nothing(
        folder,
        &format!(
            "expected exactly one submission, but found {}: {names}. Remove the extra submissions, \
             or select one folder with `-S`",
            found.len()
        ),
    )
}

/// Returns the names of the subfolders and archives in `folder` that look like uploads, sorted by
/// name. Returns no names if most of the subfolders and archives look like something else, as in a
/// home folder.
pub(super) fn uploads_in(folder: &Path) -> Vec<PathBuf> {
    let archives_in = |folder: &Path| -> Vec<PathBuf> {
        let files = walk::entries(folder).filter(|entry| !entry.is_hidden());
        files.map(|entry| entry.path).filter(|path| archives::has_extension(path)).collect()
    };
    let has_manifest = |folder: &PathBuf| {
        package::may_be_submission(folder)
            || [NODE_MANIFEST, "go.mod"].iter().any(|name| folder.join(name).exists())
    };
    let is_upload = |path: &PathBuf| {
        path.is_file()
            || !archives_in(path).is_empty()
            || below(path, MAX_UPLOAD_DEPTH).iter().any(has_manifest)
    };
    let mut candidates = folders(folder).unwrap_or_default();
    candidates.retain(|candidate| !toolkit::is_toolkit(candidate));
    candidates.extend(archives_in(folder));
    candidates.sort();
    let (uploads, others): (Vec<_>, Vec<_>) = candidates.into_iter().partition(is_upload);
    if uploads.len() < others.len() {
        return Vec::new();
    }
    uploads.iter().filter_map(|path| path.file_name().map(PathBuf::from)).collect()
}

struct PackageSearch<'a> {
    root: &'a Path,
    depth: usize,
    visited_folders: usize,
    found: Vec<Found<Package>>,
}

impl PackageSearch<'_> {
    /// Searches `folder` and its subfolders for packages, and appends the results to `self.found`.
    fn visit_folder(&mut self, folder: &Path, depth: usize) {
        self.visited_folders += 1;
        let is_link = folder.symlink_metadata().is_ok_and(|entry| entry.is_symlink());
        if is_link || folder.join(MANIFEST).symlink_metadata().is_ok() {
            let package = self.read_package(folder);
            let is_submission = package.is_ok();
            // Do not search a copy of the toolkit. Its crates look like submissions because they
            // depend on `contracts`, and a clone of the repository contains the reference
            // solutions.
            let is_toolkit = !is_submission && !is_link && toolkit::is_toolkit(folder);
            self.found.push(if is_toolkit {
                Found::nothing(
                    folder,
                    "the folder contains a copy of the grader's own source code (the toolkit), not \
                     a student's solution",
                )
            } else {
                Found { path: folder.to_owned(), package }
            });
            // Also stop at an unreadable Cargo.toml, so that the student sees that error. A package
            // in a subfolder is not the intended submission.
            if is_submission || is_link || is_toolkit || package::may_be_submission(folder) {
                return;
            }
        }
        if depth == self.depth {
            return;
        }
        match folders(folder) {
            Ok(subfolders) => {
                for folder in subfolders {
                    if self.visited_folders < MAX_FOLDERS {
                        self.visit_folder(&folder, depth + 1);
                    }
                }
            }
            Err(error) => self.found.push(Found::nothing(folder, &error.to_string())),
        }
    }

    /// Reads the package in `folder`. Returns an error if a symlink leads out of the search root.
    fn read_package(&self, folder: &Path) -> Result<Package, NoPackage> {
        if folder.canonicalize().is_ok_and(|real_path| !real_path.starts_with(self.root)) {
            let reason = "the submission's folder is a symbolic link that points outside the \
                          searched folder. Replace the link with the real files";
            return Err(NoPackage(reason.to_owned()));
        }
        Ok(Package::read(folder)?)
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    const SUBMISSION: &str = "[package]\nname = 'raft'\n[dependencies]\ncontracts = '1'\n";

    /// Creates `files` in a temporary folder and searches it. Returns the relative path of each
    /// package, or the reason why there is no package.
    fn search_files(files: &[(&str, &str)]) -> Vec<Result<String, String>> {
        let folder = tempfile::tempdir().expect("a folder");
        let root = folder.path().canonicalize().expect("a folder");
        for (file, text) in files {
            let path = root.join(file);
            fs::create_dir_all(path.parent().expect("a folder")).expect("made");
            fs::write(path, text).expect("written");
        }
        let relative_path =
            |path: &Path| path.strip_prefix(&root).expect("below").display().to_string();
        let mask_root = |NoPackage(reason)| reason.replace(&format!("{}", root.display()), "ROOT");
        find_all(&root, &root, MAX_SEARCH_DEPTH)
            .into_iter()
            .map(|entry| {
                entry.package.map(|package| relative_path(&package.path)).map_err(mask_root)
            })
            .collect()
    }

    #[test]
    fn search_finds_a_submission_in_the_root_a_subfolder_or_a_workspace() {
        let workspace = ("Cargo.toml", "[workspace]\nmembers = ['raft', 'tool']\n");
        let tool = ("tool/Cargo.toml", "[package]\nname = 'tool'\n");
        assert_eq!(search_files(&[("Cargo.toml", SUBMISSION), tool]), [Ok(String::new())]);
        assert_eq!(search_files(&[("a/b/Cargo.toml", SUBMISSION), tool]), [Ok("a/b".into())]);
        assert_eq!(
            search_files(&[workspace, ("raft/Cargo.toml", SUBMISSION), tool]),
            [Ok("raft".into())]
        );
        let no_code_message =
            "no submission in `ROOT`: the folder contains no Rust, Go, Python or Java code";
        assert_eq!(search_files(&[("notes.txt", "")]), [Err(no_code_message.into())]);
        let go_message = format!("no submission in `ROOT`: {GO_LAB_MESSAGE}");
        assert_eq!(search_files(&[("lab/raft/raft.go", "package raft")]), [Err(go_message)]);
    }

    #[test]
    fn search_reports_a_broken_manifest_instead_of_using_a_subfolder() {
        let broken_upload = [("Cargo.toml", "[package\n"), ("old/Cargo.toml", SUBMISSION)];
        let found = search_files(&broken_upload);
        assert_eq!(found.len(), 1, "{found:?}");
        let reason = found[0].as_ref().expect_err("spoiled");
        assert!(
            reason.starts_with("no submission in `ROOT`: Cargo.toml has an error on line "),
            "{reason}"
        );
    }

    #[test]
    fn search_does_not_treat_a_copy_of_the_grader_as_a_submission() {
        let dependencies = "harness = { path = 'labs/harness' }\nraft = { path = 'raft' }\n";
        let toolkit = format!("[workspace.dependencies]\n{dependencies}");
        let copy = [
            ("toolkit/Cargo.toml", toolkit.as_str()),
            ("toolkit/labs/harness/Cargo.toml", SUBMISSION),
            ("toolkit/contracts/Cargo.toml", "[package]\nname = 'contracts'\n"),
            ("toolkit/raft/Cargo.toml", SUBMISSION),
        ];
        let reason = "no submission in `ROOT/toolkit`: the folder contains a copy of the grader's \
                      own source code (the toolkit), not a student's solution";
        assert_eq!(search_files(&copy), [Err(reason.into())]);
        let with_submission = [&copy[..], &[("mine/Cargo.toml", SUBMISSION)]].concat();
        assert_eq!(search_files(&with_submission), [Ok("mine".into())]);
    }

    #[test]
    fn search_for_a_single_submission_fails_if_there_are_two() {
        let folder = tempfile::tempdir().expect("a folder");
        let root = folder.path().canonicalize().expect("a folder");
        for name in ["a", "b"] {
            fs::create_dir(root.join(name)).expect("made");
            fs::write(root.join(name).join(MANIFEST), SUBMISSION).expect("written");
        }
        let NoPackage(reason) = find_single(&root).package.expect_err("two");
        assert!(
            reason.ends_with(
                ": expected exactly one submission, but found 2: a, b. Remove the extra \
                 submissions, or select one folder with `-S`"
            ),
            "{reason}"
        );
    }
}
