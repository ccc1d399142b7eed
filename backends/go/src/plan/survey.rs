//! Finds all that looks like a test below a folder, and says of each thing that is not graded why.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::{Path, PathBuf};

use super::script::{self, words_of};
use super::{files_in, has_tests, is_foreign};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::folders::{MAX_FOLDERS, folders};

/// Most paths in a remark.
const MAX_LISTED: usize = 20;

/// The packages with tests and the test scripts in a folder and below it.
#[derive(Debug, Default)]
pub(super) struct Survey {
    /// The folder, absolute, as are all other paths.
    top: PathBuf,
    /// The folders with tests in Go, until they are graded or left out.
    pub(super) packages: BTreeSet<PathBuf>,
    /// The test scripts, likewise.
    pub(super) scripts: BTreeSet<PathBuf>,
    /// Whether there is a submission in Rust or in another language.
    pub(super) has_other_kind: bool,
    /// The paths that are left out, by the reason.
    left_out: BTreeMap<String, BTreeSet<PathBuf>>,
}

impl Survey {
    /// Searches `top`, which has no symbolic link in its path.
    pub(super) fn of(top: &Path) -> Self {
        let mut survey = Self { top: top.to_owned(), ..Self::default() };
        let (mut open, mut searched) = (VecDeque::from([top.to_owned()]), 0);
        while let Some(folder) = open.pop_front() {
            let inside = folder.strip_prefix(top).unwrap_or(&folder);
            searched += 1;
            if searched > MAX_FOLDERS {
                survey.leave_out(&folder, &format!("only {MAX_FOLDERS} folders are searched"));
            } else if !folder.is_symlink() {
                open.extend(folders(&folder).unwrap_or_default());
                survey.look_at(inside);
            } else if !folder.canonicalize().is_ok_and(|real| real.starts_with(top)) {
                survey.leave_out(&folder, "no link out of the folder is followed");
            }
        }
        survey
    }

    /// Adds what lies in the folder `inside` itself.
    fn look_at(&mut self, inside: &Path) {
        let folder: PathBuf = self.top.join(inside).components().collect();
        if let Some(foreign) = inside.ancestors().filter(|it| is_foreign(it)).last() {
            if has_tests(&folder) {
                self.leave_out(&self.top.join(foreign), "`go test ./...` passes over such folders");
            }
            return;
        }
        self.has_other_kind |=
            ["Cargo.toml", "node.toml"].iter().any(|it| folder.join(it).exists());
        self.scripts.extend(files_in(&folder).into_iter().filter(|it| is_script(it)));
        self.packages.extend(has_tests(&folder).then_some(folder));
    }

    /// Notes that the package in the folder `inside` of the lab in `root` is graded.
    pub(super) fn grade(&mut self, root: &Path, inside: &Path) {
        self.packages.remove(&root.join(inside));
        if !self.scripts.is_empty() {
            for script in script::of_package(root, inside) {
                self.scripts.remove(&root.join(script.file));
            }
        }
    }

    /// Notes that a package or a script is not graded, because of `why`.
    pub(super) fn leave_out(&mut self, path: &Path, why: &str) {
        self.packages.remove(path);
        self.scripts.remove(path);
        let inside = path.strip_prefix(&self.top).ok().filter(|it| *it != "");
        self.left_out.entry(why.to_owned()).or_default().insert(inside.unwrap_or(path).into());
    }

    /// A remark for each reason. The packages that are still there are left out because of `why`.
    pub(super) fn remarks(mut self, why: &str) -> Vec<String> {
        self.packages.clone().iter().for_each(|package| self.leave_out(package, why));
        for file in self.scripts.clone() {
            let text = text(&file);
            let folder = file.parent().unwrap_or(&file);
            let mut words =
                text.lines().filter(|it| !it.starts_with('#')).flat_map(|it| it.split([' ', '/']));
            let is_other = |word: &str| {
                folder.join(word) != file
                    && is_script(&folder.join(word))
                    && folder.join(word).is_file()
            };
            let why = if script::gives_verdicts(&text) && has_tests(folder) {
                "a test script needs a folder without tests in Go"
            } else if script::gives_verdicts(&text) {
                "these scripts test no package that is graded here"
            } else if text.contains("go test")
                || text.contains(r#""go", "test""#)
                || words.any(is_other)
            {
                "scripts that start other tests are not run"
            } else {
                "a test script must be in bash, use `go build` and print `--- NAME test: PASS`"
            };
            self.leave_out(&file, why);
        }
        let remark = |(why, paths): (String, BTreeSet<PathBuf>)| {
            let mut names: Vec<_> = paths.iter().map(|it| it.display().to_string()).collect();
            if names.len() > MAX_LISTED {
                let more = names.split_off(MAX_LISTED).len();
                names.push(format!("and {more} more"));
            }
            format!("left out, because {why}: {}", names.join(", "))
        };
        self.left_out.into_iter().map(remark).collect()
    }
}

/// Whether `file` is a script that is called like a test, or that gives verdicts.
fn is_script(file: &Path) -> bool {
    let name = words_of(&file.file_stem().unwrap_or_default().to_string_lossy());
    let is_named = name.iter().any(|word| {
        ["test", "tests"].iter().any(|test| word.ends_with(test)) && !word.ends_with("latest")
    });
    match file.extension().map(|kind| kind.to_str()) {
        Some(Some("sh")) => is_named || script::gives_verdicts(&text(file)),
        Some(Some("bash" | "py")) => is_named,
        None => is_named && text(file).starts_with("#!"),
        Some(_) => false,
    }
}

fn text(file: &Path) -> String {
    let bytes = files::bytes(file, SETTINGS_CAP, Links::Refused).unwrap_or_default();
    String::from_utf8_lossy(&bytes).into_owned()
}
