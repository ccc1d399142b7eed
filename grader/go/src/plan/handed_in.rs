//! Finds the graded package in an upload. The package may be at its expected path within the lab,
//! or alone in any folder.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use confine::walk;

use super::course::Course;
use super::survey::TestSurvey;
use super::syntax::GoFile;
use super::{has_tests, is_source, is_test};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::folders::below;
use crate::plan::package::GoPackage;
use handin::{Found, NoPackage};

/// Maximum folder depth at which to search for the graded package.
pub const DEPTH: usize = 6;

/// Names of folders that are not searched, because their packages are not the student's work.
const SKIPPED_FOLDERS: [&str; 2] = ["testdata", "vendor"];

/// A folder with Go source files, which may be the graded package.
struct Candidate {
    folder: PathBuf,
    /// The package name that the Go files in the folder declare.
    package: String,
}

/// Finds the submissions for `course` in `folder` and its subfolders.
///
/// Packages at the expected path are preferred. If there are none, packages with the expected name
/// are used. Symlinks are followed only if they stay inside `root`. If no package is found, the
/// result has one entry with the reason.
pub fn all(folder: &Path, root: &Path, course: &Course, depth: usize) -> Vec<Found<GoPackage>> {
    let is_outside =
        |folder: &Path| folder.canonicalize().map_or(true, |real| !real.starts_with(root));
    let not_found =
        |reason: String| vec![Found { path: folder.to_owned(), package: Err(NoPackage(reason)) }];
    if is_outside(folder) {
        return not_found(
            "the submission's folder is a symbolic link that points outside the searched folder. \
             Replace the link with the real files"
                .into(),
        );
    }
    let is_searched = |subfolder: &PathBuf| {
        let mut parts = subfolder.trim_prefix(folder).iter();
        !parts.any(|part| SKIPPED_FOLDERS.iter().any(|name| part == *name))
    };
    let labs = course.each();
    let deepest = labs.iter().map(|lab| lab.package.iter().skip(1).count()).max().unwrap_or(0);
    let subfolders = below(folder, depth + deepest).into_iter().filter(is_searched);
    let mut candidates: Vec<Candidate> =
        subfolders.filter_map(|folder| read_candidate(&folder)).collect();
    candidates.retain(|candidate| !is_outside(&candidate.folder));
    let mut packages: Vec<_> =
        labs.iter().flat_map(|lab| find_by_path(&candidates, folder, lab)).collect();
    if packages.is_empty() {
        packages.extend(labs.iter().flat_map(|lab| find_by_name(&candidates, folder, lab)));
    }
    if labs.len() > 1 {
        packages = group_into_submissions(packages, folder, course);
    }
    if packages.is_empty() {
        let folder = folder.display();
        let names = labs.iter().map(tested_package_name).collect::<Vec<_>>().join("` or `");
        return not_found(format!("no submission in `{folder}`: there is no Go package `{names}`"));
    }
    let to_found = |package: GoPackage| {
        let left_out = ungraded_test_notes(&package, folder, course);
        Found { path: package.folder.clone(), package: Ok(GoPackage { left_out, ..package }) }
    };
    packages.into_iter().map(to_found).collect()
}

/// Returns notes about the tests in `folder` that are not graded. Tests in `package` and copies of
/// the course's tests are not listed.
fn ungraded_test_notes(package: &GoPackage, folder: &Path, course: &Course) -> Vec<String> {
    let mut survey = TestSurvey::search(&folder.canonicalize().unwrap_or_default());
    let labs = || package.labs.iter().chain([package]);
    // Convert a path in the upload to the corresponding paths in the course's folder. This
    // identifies the student's copies of course files. These copies need no note here, because the
    // notes about the course's tests already cover them.
    let course_paths = |path: &Path| {
        let relative_paths = labs().filter_map(|lab| path.strip_prefix(lab.root.as_ref()?).ok());
        relative_paths.map(|relative| course.folder.join(relative)).collect::<Vec<_>>()
    };
    let is_graded = |folder: &Path| {
        package.labs.iter().any(|lab| lab.folder == folder)
            || (package.labs.is_empty() && package.folder == folder)
    };
    survey.packages.retain(|tested| {
        !is_graded(tested) && !course_paths(tested).iter().any(|course_path| has_tests(course_path))
    });
    let reason =
        "only the course's tests are graded, and the course has no tests for these packages";
    for script in std::mem::take(&mut survey.scripts) {
        if !course_paths(&script).iter().any(|course_path| course_path.exists()) {
            survey.mark_skipped(&script, "`grader` runs only the course's test scripts");
        }
    }
    survey.into_notes(reason)
}

/// Returns the `candidates` below `folder` that are at the path where `course` expects its package.
fn find_by_path(candidates: &[Candidate], folder: &Path, course: &Course) -> Vec<GoPackage> {
    let has_path = !course.package.as_os_str().is_empty();
    let matching = candidates
        .iter()
        .filter(|candidate| has_path && course.is_place(&candidate.folder, folder));
    to_packages(matching, folder, course)
}

/// Returns the `candidates` below `folder` that have the same package name as the package that
/// `course` tests.
fn find_by_name(candidates: &[Candidate], folder: &Path, course: &Course) -> Vec<GoPackage> {
    let name = tested_package_name(course);
    to_packages(candidates.iter().filter(|candidate| candidate.package == name), folder, course)
}

fn to_packages<'a>(
    candidates: impl Iterator<Item = &'a Candidate>,
    folder: &Path,
    course: &Course,
) -> Vec<GoPackage> {
    let mut packages: Vec<GoPackage> = Vec::new();
    for Candidate { folder: package_folder, .. } in candidates {
        // Skip a candidate that is inside a package which was already found, because it is part of
        // that package.
        if !packages.iter().any(|package| package_folder.starts_with(&package.folder)) {
            let package_folder =
                package_folder.canonicalize().unwrap_or_else(|_| package_folder.clone());
            let root = course.root_of(&package_folder, &folder.canonicalize().unwrap_or_default());
            packages.push(GoPackage::new(package_folder, root, Some(course.clone())));
        }
    }
    packages
}

/// Groups the `labs` that were found in `folder` into submissions for a `course` with several labs.
///
/// All labs form one submission, unless a lab occurs twice. In that case, each copy of the course
/// is a separate submission. A copy that is nested inside another copy is dropped.
fn group_into_submissions(
    mut labs: Vec<GoPackage>,
    folder: &Path,
    course: &Course,
) -> Vec<GoPackage> {
    let folder = folder.canonicalize().unwrap_or_else(|_| folder.to_owned());
    let root = |lab: &GoPackage| lab.root.clone().unwrap_or_else(|| folder.clone());
    let all_labs = labs.clone();
    let duplicate_roots = |lab: &GoPackage| {
        let is_duplicate =
            |other: &&GoPackage| other.inside() == lab.inside() && other.folder != lab.folder;
        all_labs.iter().filter(is_duplicate).map(root).collect::<Vec<_>>()
    };
    labs.retain(|lab| {
        !duplicate_roots(lab)
            .iter()
            .any(|other_root| *other_root != root(lab) && root(lab).starts_with(other_root))
    });
    let roots: BTreeSet<PathBuf> = labs.iter().map(root).collect();
    let distinct_labs: BTreeSet<PathBuf> = labs.iter().map(GoPackage::inside).collect();
    let submission_at = |lab_root: PathBuf, labs| GoPackage {
        labs,
        ..GoPackage::new(lab_root.clone(), Some(lab_root), Some(course.clone()))
    };
    if roots.len() > 1 && distinct_labs.len() == labs.len() {
        return vec![submission_at(folder.clone(), labs)];
    }
    let labs_in =
        |lab_root: &PathBuf| labs.iter().filter(|lab| root(lab) == *lab_root).cloned().collect();
    roots.iter().map(|lab_root| submission_at(lab_root.clone(), labs_in(lab_root))).collect()
}

/// Returns whether `folder` directly contains Go files other than tests.
pub fn is_package(folder: &Path) -> bool {
    read_candidate(folder).is_some()
}

/// Returns `folder` with its package name, or `None` if it contains no Go files other than tests.
fn read_candidate(folder: &Path) -> Option<Candidate> {
    let names = walk::entries(folder).map(|entry| entry.relative);
    let file = names.filter(|name| is_source(name) && !is_test(name)).min()?;
    let text = files::text(&folder.join(file), SETTINGS_CAP, Links::Refused).unwrap_or_default();
    Some(Candidate { folder: folder.to_owned(), package: GoFile::read(&text).package })
}

/// Returns the name of the package that `course` tests.
fn tested_package_name(course: &Course) -> String {
    let files = course.files().unwrap_or_default();
    let test = files.iter().find(|file| file.parent() == Some(&course.package) && is_test(file));
    let text = test.and_then(|file| fs::read_to_string(course.folder.join(file)).ok());
    // If the package has no Go test file because a script tests it, use the folder name as the
    // package name.
    let folder = || course.package.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let package = text.map_or_else(folder, |text| GoFile::read(&text).package);
    package.strip_suffix("_test").map_or(package.clone(), str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::settings::GoSettings;

    fn write(root: &Path, files: &[&str], text: &str) {
        for file in files {
            let path = root.join(file);
            fs::create_dir_all(path.parent().expect("a folder")).expect("made");
            fs::write(path, text).expect("written");
        }
    }

    /// Searches an upload that consists of `files`. Returns the folder of each package that is
    /// found, and the root folder of its lab.
    fn find_packages(files: &[&str]) -> Vec<(String, Option<String>)> {
        let folder = tempfile::tempdir().expect("a folder");
        let root = folder.path().canonicalize().expect("a folder");
        write(&root, &["course/raft/test_test.go"], "package raft");
        write(&root.join("ann"), files, "package raft");
        write(&root.join("ann"), &["notes.txt", "tool/main.go"], "package main");
        let course =
            Course::read(&root.join("course"), &GoSettings::default(), None).expect("a course");
        let relative_name =
            |path: &Path| path.strip_prefix(&root).expect("below").display().to_string();
        let found = all(&root.join("ann"), &root, &course, DEPTH);
        found
            .iter()
            .filter_map(|entry| entry.package.as_ref().ok())
            .map(|package| {
                (relative_name(&package.folder), package.root.as_deref().map(relative_name))
            })
            .collect()
    }

    #[test]
    fn graded_package_is_found_at_any_depth_in_an_upload() {
        let single_result =
            |folder: &str, root: Option<&str>| vec![(folder.to_owned(), root.map(str::to_owned))];
        assert_eq!(find_packages(&["raft/a.go"]), single_result("ann/raft", Some("ann")));
        assert_eq!(
            find_packages(&["lab/src/raft/a.go"]),
            single_result("ann/lab/src/raft", Some("ann/lab/src"))
        );
        assert_eq!(find_packages(&["a.go"]), single_result("ann", None));
        assert_eq!(find_packages(&["mine/a.go"]), single_result("ann/mine", Some("ann")));
        assert_eq!(
            find_packages(&["raft/a.go", "raft/old/a.go"]),
            single_result("ann/raft", Some("ann"))
        );
        assert_eq!(
            find_packages(&["raft/a.go", "vendor/x/raft/a.go"]),
            single_result("ann/raft", Some("ann"))
        );
        assert_eq!(find_packages(&["__MACOSX/raft/._a.go"]), []);
        assert_eq!(find_packages(&["a/raft/a.go", "b/raft/a.go"]).len(), 2);
    }
}
