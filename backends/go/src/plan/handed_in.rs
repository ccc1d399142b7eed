//! Finds the package that a course grades in what somebody handed in: in its place in the lab, or
//! alone, wherever it lies.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use confine::walk;

use super::course::Course;
use super::survey::Survey;
use super::syntax::GoFile;
use super::{has_tests, is_source, is_test};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::folders::below;
use crate::plan::package::GoPackage;
use handin::{Found, NoPackage};

/// The package in a folder that was named lies at most so many folders down.
pub const DEPTH: usize = 6;

/// Folders with packages of others.
const OTHERS: [&str; 2] = ["testdata", "vendor"];

/// A folder with Go files.
struct Candidate {
    folder: PathBuf,
    /// Name of the package in it.
    package: String,
}

/// The packages in `folder` and below that are the one that `course` tests: those in its place, or
/// else those of its name. Links are followed as long as they stay in `root`.
/// If there is none, one entry says why.
pub fn all(folder: &Path, root: &Path, course: &Course, depth: usize) -> Vec<Found<GoPackage>> {
    let is_outside =
        |folder: &Path| folder.canonicalize().map_or(true, |real| !real.starts_with(root));
    let none = |why: String| vec![Found { path: folder.to_owned(), package: Err(NoPackage(why)) }];
    if is_outside(folder) {
        return none("is a symbolic link out of the folder of the submissions".into());
    }
    let is_theirs = |below: &PathBuf| {
        let mut parts = below.strip_prefix(folder).unwrap_or(below).iter();
        !parts.any(|part| OTHERS.iter().any(|name| part == *name))
    };
    let labs = course.each();
    let deepest = labs.iter().map(|lab| lab.package.iter().skip(1).count()).max().unwrap_or(0);
    let below = below(folder, depth + deepest).into_iter().filter(is_theirs);
    let mut candidates: Vec<Candidate> = below.filter_map(|folder| candidate(&folder)).collect();
    candidates.retain(|one| !is_outside(&one.folder));
    let mut packages: Vec<_> =
        labs.iter().flat_map(|lab| in_place(&candidates, folder, lab)).collect();
    if packages.is_empty() {
        packages.extend(labs.iter().flat_map(|lab| by_name(&candidates, folder, lab)));
    }
    if labs.len() > 1 {
        packages = together(packages, folder, course);
    }
    if packages.is_empty() {
        let folder = folder.display();
        let names = labs.iter().map(package_of).collect::<Vec<_>>().join("` or `");
        return none(format!("no submission in {folder}: there is no Go package `{names}`"));
    }
    let found = |package: GoPackage| {
        let left_out = left_out(&package, folder, course);
        Found { path: package.folder.clone(), package: Ok(GoPackage { left_out, ..package }) }
    };
    packages.into_iter().map(found).collect()
}

/// Remarks on the tests in `folder` that are neither those of `package` nor the course's.
fn left_out(package: &GoPackage, folder: &Path, course: &Course) -> Vec<String> {
    let mut survey = Survey::of(&folder.canonicalize().unwrap_or_default());
    let labs = || package.labs.iter().chain([package]);
    // The remarks of the course cover the student's copies of its files.
    let ours = |path: &Path| {
        let inside = labs().filter_map(|lab| path.strip_prefix(lab.root.as_ref()?).ok());
        inside.map(|inside| course.folder.join(inside)).collect::<Vec<_>>()
    };
    let is_graded = |it: &Path| {
        package.labs.iter().any(|lab| lab.folder == it)
            || (package.labs.is_empty() && package.folder == it)
    };
    survey.packages.retain(|it| !is_graded(it) && !ours(it).iter().any(|it| has_tests(it)));
    let why = "only the course's tests count, and it has none for them";
    for script in std::mem::take(&mut survey.scripts) {
        if !ours(&script).iter().any(|it| it.exists()) {
            survey.leave_out(&script, "only the course's scripts count");
        }
    }
    survey.remarks(why)
}

/// The packages among `candidates` in `folder` that lie where that of `course` belongs.
fn in_place(candidates: &[Candidate], folder: &Path, course: &Course) -> Vec<GoPackage> {
    let is_named = !course.package.as_os_str().is_empty();
    let found = candidates.iter().filter(|one| is_named && course.is_place(&one.folder, folder));
    packages(found, folder, course)
}

/// The packages among `candidates` in `folder` that are called like that of `course`.
fn by_name(candidates: &[Candidate], folder: &Path, course: &Course) -> Vec<GoPackage> {
    let name = package_of(course);
    packages(candidates.iter().filter(|one| one.package == name), folder, course)
}

fn packages<'a>(
    found: impl Iterator<Item = &'a Candidate>,
    folder: &Path,
    course: &Course,
) -> Vec<GoPackage> {
    let mut packages: Vec<GoPackage> = Vec::new();
    for Candidate { folder: place, .. } in found {
        // What lies in a package that was found is a part of it.
        if !packages.iter().any(|package| place.starts_with(&package.folder)) {
            let place = place.canonicalize().unwrap_or_else(|_| place.clone());
            let root = course.root_of(&place, &folder.canonicalize().unwrap_or_default());
            packages.push(GoPackage::new(place, root, Some(course.clone())));
        }
    }
    packages
}

/// The submissions for the whole `course` that the `labs` in `folder` make: one, unless a lab is
/// there twice. Then each copy of the course is one, except a copy within another.
fn together(mut labs: Vec<GoPackage>, folder: &Path, course: &Course) -> Vec<GoPackage> {
    let folder = folder.canonicalize().unwrap_or_else(|_| folder.to_owned());
    let root = |lab: &GoPackage| lab.root.clone().unwrap_or_else(|| folder.clone());
    let all = labs.clone();
    let twins = |lab: &GoPackage| {
        let is_twin = |it: &&GoPackage| it.inside() == lab.inside() && it.folder != lab.folder;
        all.iter().filter(is_twin).map(root).collect::<Vec<_>>()
    };
    labs.retain(|lab| !twins(lab).iter().any(|it| *it != root(lab) && root(lab).starts_with(it)));
    let roots: BTreeSet<PathBuf> = labs.iter().map(root).collect();
    let different: BTreeSet<PathBuf> = labs.iter().map(GoPackage::inside).collect();
    let whole = |place: PathBuf, labs| GoPackage {
        labs,
        ..GoPackage::new(place.clone(), Some(place), Some(course.clone()))
    };
    if roots.len() > 1 && different.len() == labs.len() {
        return vec![whole(folder.clone(), labs)];
    }
    let of = |place: &PathBuf| labs.iter().filter(|lab| root(lab) == *place).cloned().collect();
    roots.iter().map(|place| whole(place.clone(), of(place))).collect()
}

/// Whether there are Go files in `folder` itself that are no tests.
pub fn is_package(folder: &Path) -> bool {
    candidate(folder).is_some()
}

/// The folder, if there are Go files in it that are no tests.
fn candidate(folder: &Path) -> Option<Candidate> {
    let names = walk::entries(folder).map(|entry| entry.relative);
    let file = names.filter(|name| is_source(name) && !is_test(name)).min()?;
    let text = files::text(&folder.join(file), SETTINGS_CAP, Links::Refused).unwrap_or_default();
    Some(Candidate { folder: folder.to_owned(), package: GoFile::read(&text).package })
}

/// The name of the package that `course` tests.
fn package_of(course: &Course) -> String {
    let files = course.files().unwrap_or_default();
    let test = files.iter().find(|file| file.parent() == Some(&course.package) && is_test(file));
    let text = test.and_then(|file| fs::read_to_string(course.folder.join(file)).ok());
    // A package that a script tests is known by its folder.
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

    /// The packages that are found in a folder with these files, and where their labs are.
    fn found(files: &[&str]) -> Vec<(String, Option<String>)> {
        let folder = tempfile::tempdir().expect("a folder");
        let root = folder.path().canonicalize().expect("a folder");
        write(&root, &["course/raft/test_test.go"], "package raft");
        write(&root.join("ann"), files, "package raft");
        write(&root.join("ann"), &["notes.txt", "tool/main.go"], "package main");
        let course =
            Course::read(&root.join("course"), &GoSettings::default(), None).expect("a course");
        let short = |path: &Path| path.strip_prefix(&root).expect("below").display().to_string();
        let found = all(&root.join("ann"), &root, &course, DEPTH);
        found
            .iter()
            .filter_map(|one| one.package.as_ref().ok())
            .map(|one| (short(&one.folder), one.root.as_deref().map(short)))
            .collect()
    }

    #[test]
    fn a_package_is_found_wherever_it_lies() {
        let one =
            |folder: &str, root: Option<&str>| vec![(folder.to_owned(), root.map(str::to_owned))];
        assert_eq!(found(&["raft/a.go"]), one("ann/raft", Some("ann")));
        assert_eq!(found(&["lab/src/raft/a.go"]), one("ann/lab/src/raft", Some("ann/lab/src")));
        assert_eq!(found(&["a.go"]), one("ann", None));
        assert_eq!(found(&["mine/a.go"]), one("ann/mine", Some("ann")));
        assert_eq!(found(&["raft/a.go", "raft/old/a.go"]), one("ann/raft", Some("ann")));
        assert_eq!(found(&["raft/a.go", "vendor/x/raft/a.go"]), one("ann/raft", Some("ann")));
        assert_eq!(found(&["__MACOSX/raft/._a.go"]), []);
        assert_eq!(found(&["a/raft/a.go", "b/raft/a.go"]).len(), 2);
    }
}
