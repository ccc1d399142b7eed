//! Finds submissions in what somebody handed in: a package, or a folder with one somewhere below.

use std::path::{Path, PathBuf};

use backend::interface::Find;
use go_labs::plan::handed_in;
pub use handin::Found;
use handin::folders::{MAX_FOLDERS, files_below};
pub use handin::folders::{below, folders};

use protocol::{cut, harmless};

use super::command::Servers;
use super::submission::Source;
use super::toolkit;
use crate::package::{self, NoPackage, Package, SERVERS};

const MANIFEST: &str = "Cargo.toml";

/// Said of a lab in Go where only Rust is expected.
const IN_GO: &str = "it is in Go; name the folder with the course's tests with --tests DIR";

/// Said of files in Python or Java that make no package.
const IN_OTHER: &str = "there is no Cargo.toml or node.toml, and no edited file with a name from \
                        the starter, such as raft.py or Raft.java; hand in the whole folder";

/// The submission in a folder that was named lies at most so many folders down.
const DEPTH: usize = 5;

/// The submissions in `folder` and at most `depth` folders down, or else one entry that says why
/// there is none. Links are followed as long as they stay in `root`.
pub fn all(folder: &Path, root: &Path, depth: usize) -> Vec<Found<Package>> {
    let mut search = Search { root, depth, looked_into: 0, found: Vec::new() };
    search.look_into(folder, 1);
    let mut found = search.found;
    // Of somebody who handed in more than submissions, only the submissions count.
    if found.iter().any(|one| one.package.is_ok()) {
        found.retain(|one| one.package.is_ok());
    } else {
        found.truncate(1);
    }
    if found.is_empty() {
        let is_go = below(folder, depth).iter().any(|folder| handed_in::is_package(folder));
        let is_other =
            |file: &PathBuf| file.extension().is_some_and(|it| it == "py" || it == "java");
        let files = files_below(folder);
        let has_rust = files.iter().any(|file| file.extension() == Some("rs".as_ref()));
        let why = match () {
            () if is_go => IN_GO,
            () if !has_rust && files.iter().any(is_other) => IN_OTHER,
            () if !has_rust => "it has no code in Rust, Go, Python or Java",
            () => "there is no Cargo.toml",
        };
        found.push(Found::nothing(folder, why));
    }
    found
}

/// Finds packages in Rust.
pub struct InRust;

impl Find<Source> for InRust {
    fn is_submission(&self, folder: &Path) -> bool {
        folder.join(MANIFEST).is_file() && Package::read(folder).is_ok()
    }

    fn all(&self, folder: &Path, root: &Path, depth: usize) -> Vec<Found<Source>> {
        all(folder, root, depth).into_iter().map(|one| one.map(Source::Package)).collect()
    }
}

/// Finds submissions that say how their servers are started.
pub struct InAnyLanguage;

impl Find<Source> for InAnyLanguage {
    fn is_submission(&self, folder: &Path) -> bool {
        Servers::own(folder).is_some()
    }

    fn all(&self, folder: &Path, root: &Path, depth: usize) -> Vec<Found<Source>> {
        let is_inside =
            |place: &PathBuf| place.canonicalize().is_ok_and(|real| real.starts_with(root));
        // The toolkit's templates say how servers are started, too.
        let is_own = |place: &PathBuf| {
            let mut above = place.ancestors().skip(1).take_while(|up| up.starts_with(folder));
            place.join(SERVERS).symlink_metadata().is_ok() && !above.any(toolkit::is_copy)
        };
        let found = below(folder, depth).into_iter().filter(is_own).filter(is_inside);
        let found = found.filter_map(|path| {
            let package = Servers::own(&path)?.map(Source::Command);
            Some(Found { path, package: package.map_err(NoPackage::from) })
        });
        found.collect()
    }
}

/// The submission in `folder` or below it, if there is exactly one. Links are followed as long as
/// they stay in `root`.
pub fn one(folder: &Path, root: &Path) -> Found<Package> {
    only(folder, all(folder, root, DEPTH))
}

/// The submission that was `found` in `folder`, if there is exactly one.
pub fn only<P>(folder: &Path, mut found: Vec<Found<P>>) -> Found<P> {
    if found.len() == 1 {
        return found.remove(0);
    }
    let name =
        |one: &Found<P>| one.path.strip_prefix(folder).unwrap_or(&one.path).display().to_string();
    let names: Vec<String> = found.iter().map(name).collect();
    let names = cut(&harmless::line(&cut(&names.join(", "))));
    Found::nothing(folder, &format!("expected one, but there are {}: {names}", found.len()))
}

struct Search<'a> {
    root: &'a Path,
    depth: usize,
    looked_into: usize,
    found: Vec<Found<Package>>,
}

impl Search<'_> {
    /// Adds what is found in `folder` and below.
    fn look_into(&mut self, folder: &Path, depth: usize) {
        self.looked_into += 1;
        let is_link = folder.symlink_metadata().is_ok_and(|entry| entry.is_symlink());
        if is_link || folder.join(MANIFEST).symlink_metadata().is_ok() {
            let package = self.package_at(folder);
            let is_submission = package.is_ok();
            // Its crates use the contracts, too, and a clone has solutions.
            let is_toolkit = !is_submission && !is_link && toolkit::is_toolkit(folder);
            self.found.push(if is_toolkit {
                Found::nothing(folder, "it is a copy of the toolkit, not a submission")
            } else {
                Found { path: folder.to_owned(), package }
            });
            // Whoever spoiled the Cargo.toml is told so. What lies below is something else.
            if is_submission || is_link || is_toolkit || package::may_be_submission(folder) {
                return;
            }
        }
        if depth == self.depth {
            return;
        }
        match folders(folder) {
            Ok(below) => {
                for folder in below {
                    if self.looked_into < MAX_FOLDERS {
                        self.look_into(&folder, depth + 1);
                    }
                }
            }
            Err(error) => self.found.push(Found::nothing(folder, &error.to_string())),
        }
    }

    /// The package in `folder`; a link may lead there, but not out of the root.
    fn package_at(&self, folder: &Path) -> Result<Package, NoPackage> {
        if folder.canonicalize().is_ok_and(|real| !real.starts_with(self.root)) {
            let why = "is a symbolic link out of the folder of the submissions";
            return Err(NoPackage(why.to_owned()));
        }
        Ok(Package::read(folder)?)
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    const SUBMISSION: &str = "[package]\nname = 'raft'\n[dependencies]\ncontracts = '1'\n";

    /// The packages in a folder with these files: paths, or why there is none.
    fn found(files: &[(&str, &str)]) -> Vec<Result<String, String>> {
        let folder = tempfile::tempdir().expect("a folder");
        let root = folder.path().canonicalize().expect("a folder");
        for (file, text) in files {
            let path = root.join(file);
            fs::create_dir_all(path.parent().expect("a folder")).expect("made");
            fs::write(path, text).expect("written");
        }
        let short = |path: &Path| path.strip_prefix(&root).expect("below").display().to_string();
        let plain = |NoPackage(why)| why.replace(&format!("{}", root.display()), "ROOT");
        all(&root, &root, DEPTH)
            .into_iter()
            .map(|one| one.package.map(|package| short(&package.path)).map_err(plain))
            .collect()
    }

    #[test]
    fn a_submission_is_found_wherever_it_lies() {
        let workspace = ("Cargo.toml", "[workspace]\nmembers = ['raft', 'tool']\n");
        let tool = ("tool/Cargo.toml", "[package]\nname = 'tool'\n");
        assert_eq!(found(&[("Cargo.toml", SUBMISSION), tool]), [Ok(String::new())]);
        assert_eq!(found(&[("a/b/Cargo.toml", SUBMISSION), tool]), [Ok("a/b".into())]);
        assert_eq!(found(&[workspace, ("raft/Cargo.toml", SUBMISSION), tool]), [Ok("raft".into())]);
        let none = "no submission in ROOT: it has no code in Rust, Go, Python or Java";
        assert_eq!(found(&[("notes.txt", "")]), [Err(none.into())]);
        let in_go = format!("no submission in ROOT: {IN_GO}");
        assert_eq!(found(&[("lab/raft/raft.go", "package raft")]), [Err(in_go)]);
    }

    #[test]
    fn a_spoiled_manifest_is_named_whatever_lies_below() {
        let spoiled = [("Cargo.toml", "[package\n"), ("old/Cargo.toml", SUBMISSION)];
        let found = found(&spoiled);
        assert_eq!(found.len(), 1, "{found:?}");
        let why = found[0].as_ref().expect_err("spoiled");
        assert!(why.starts_with("no submission in ROOT: its Cargo.toml is not valid"), "{why}");
    }

    #[test]
    fn a_copy_of_the_toolkit_is_nobodys_submission() {
        let dependencies = "harness = { path = 'engine/harness' }\nraft = { path = 'raft' }\n";
        let toolkit = format!("[workspace.dependencies]\n{dependencies}");
        let copy = [
            ("toolkit/Cargo.toml", toolkit.as_str()),
            ("toolkit/engine/harness/Cargo.toml", SUBMISSION),
            ("toolkit/contracts/Cargo.toml", "[package]\nname = 'contracts'\n"),
            ("toolkit/raft/Cargo.toml", SUBMISSION),
        ];
        let why = "no submission in ROOT/toolkit: it is a copy of the toolkit, not a submission";
        assert_eq!(found(&copy), [Err(why.into())]);
        let mine = [&copy[..], &[("mine/Cargo.toml", SUBMISSION)]].concat();
        assert_eq!(found(&mine), [Ok("mine".into())]);
    }

    #[test]
    fn which_of_several_is_meant_nobody_guesses() {
        let folder = tempfile::tempdir().expect("a folder");
        let root = folder.path().canonicalize().expect("a folder");
        for name in ["a", "b"] {
            fs::create_dir(root.join(name)).expect("made");
            fs::write(root.join(name).join(MANIFEST), SUBMISSION).expect("written");
        }
        let NoPackage(why) = one(&root, &root).package.expect_err("two");
        assert!(why.ends_with(": expected one, but there are 2: a, b"), "{why}");
    }
}
