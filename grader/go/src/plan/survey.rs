//! Finds all Go tests and test scripts below a folder, and reports why any of them are not graded.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::{Path, PathBuf};

use super::script::{self, lowercase_words};
use super::{has_tests, is_skipped_by_go, sorted_entries};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::folders::{MAX_FOLDERS, folders};

/// Maximum number of paths to list in one note.
const MAX_LISTED_PATHS: usize = 20;

/// The packages with tests and the test scripts that were found in a folder and its subfolders.
#[derive(Debug, Default)]
pub(super) struct TestSurvey {
    /// Absolute path of the searched folder. The paths in `packages` and `scripts` are absolute
    /// too.
    root: PathBuf,
    /// The folders with Go tests that are not yet marked as graded or skipped.
    pub(super) packages: BTreeSet<PathBuf>,
    /// The test scripts that are not yet marked as graded or skipped.
    pub(super) scripts: BTreeSet<PathBuf>,
    /// Whether the folder also contains a submission in Rust or in another language.
    pub(super) has_other_language: bool,
    /// The paths of the skipped tests, grouped by the reason for skipping them.
    skipped: BTreeMap<String, BTreeSet<PathBuf>>,
}

impl TestSurvey {
    /// Searches the folder `top` for tests. The path `top` must not contain symlinks.
    pub(super) fn search(top: &Path) -> Self {
        let mut survey = Self { root: top.to_owned(), ..Self::default() };
        let (mut pending, mut searched_count) = (VecDeque::from([top.to_owned()]), 0);
        while let Some(folder) = pending.pop_front() {
            let relative = folder.trim_prefix(top);
            searched_count += 1;
            if searched_count > MAX_FOLDERS {
                survey.mark_skipped(
                    &folder,
                    &format!("`grader` searches at most {MAX_FOLDERS} folders for tests"),
                );
            } else if !folder.is_symlink() {
                pending.extend(folders(&folder).unwrap_or_default());
                survey.scan_folder(relative);
            } else if !folder.canonicalize().is_ok_and(|real| real.starts_with(top)) {
                survey.mark_skipped(
                    &folder,
                    "`grader` does not follow symbolic links that point outside the searched \
                     folder",
                );
            }
        }
        survey
    }

    /// Adds the tests that are directly in the folder `relative`, which is relative to the searched
    /// folder.
    fn scan_folder(&mut self, relative: &Path) {
        let folder: PathBuf = self.root.join(relative).components().collect();
        if let Some(skipped_folder) =
            relative.ancestors().filter(|ancestor| is_skipped_by_go(ancestor)).last()
        {
            if has_tests(&folder) {
                self.mark_skipped(
                    &self.root.join(skipped_folder),
                    "`grader` skips the folders that `go test ./...` also skips",
                );
            }
            return;
        }
        self.has_other_language |=
            ["Cargo.toml", "node.toml"].iter().any(|name| folder.join(name).exists());
        self.scripts
            .extend(sorted_entries(&folder).into_iter().filter(|file| is_test_script(file)));
        self.packages.extend(has_tests(&folder).then_some(folder));
    }

    /// Marks a package and its test scripts as graded. `relative` is the package's folder within
    /// the lab in `root`.
    pub(super) fn mark_graded(&mut self, root: &Path, relative: &Path) {
        self.packages.remove(&root.join(relative));
        if !self.scripts.is_empty() {
            for script in script::find_for_package(root, relative) {
                self.scripts.remove(&root.join(script.file));
            }
        }
    }

    /// Marks the package or script at `path` as not graded, for the given `reason`.
    pub(super) fn mark_skipped(&mut self, path: &Path, reason: &str) {
        self.packages.remove(path);
        self.scripts.remove(path);
        let relative = path.strip_prefix(&self.root).ok().filter(|suffix| !suffix.is_empty());
        self.skipped.entry(reason.to_owned()).or_default().insert(relative.unwrap_or(path).into());
    }

    /// Returns one note for each reason why tests are not graded. Packages that are not yet marked
    /// are listed under `default_reason`.
    pub(super) fn into_notes(mut self, default_reason: &str) -> Vec<String> {
        self.packages.clone().iter().for_each(|package| self.mark_skipped(package, default_reason));
        for file in self.scripts.clone() {
            let text = read_text(&file);
            let folder = file.parent().unwrap_or(&file);
            let mut words = text
                .lines()
                .filter(|line| !line.starts_with('#'))
                .flat_map(|line| line.split([' ', '/']));
            let is_other_script = |word: &str| {
                folder.join(word) != file
                    && is_test_script(&folder.join(word))
                    && folder.join(word).is_file()
            };
            let reason = if script::prints_verdicts(&text) && has_tests(folder) {
                "`grader` runs a test script only if the script's folder contains no Go tests"
            } else if script::prints_verdicts(&text) {
                "these test scripts do not test any of the graded packages"
            } else if text.contains("go test")
                || text.contains(r#""go", "test""#)
                || words.any(is_other_script)
            {
                "`grader` does not run scripts that start other tests"
            } else {
                "a test script must be written in bash, run `go build`, and print `--- NAME test: \
                 PASS`"
            };
            self.mark_skipped(&file, reason);
        }
        let remark = |(reason, paths): (String, BTreeSet<PathBuf>)| {
            let mut names: Vec<_> = paths.iter().map(|path| path.display().to_string()).collect();
            if names.len() > MAX_LISTED_PATHS {
                let more = names.split_off(MAX_LISTED_PATHS).len();
                names.push(format!("and {more} more"));
            }
            format!("some tests are not graded: {reason}. Skipped: {}", names.join(", "))
        };
        self.skipped.into_iter().map(remark).collect()
    }
}

/// Returns whether `file` is a script that has a test-like name or prints test verdicts.
fn is_test_script(file: &Path) -> bool {
    let name = lowercase_words(&file.file_stem().unwrap_or_default().to_string_lossy());
    let has_test_name = name.iter().any(|word| {
        ["test", "tests"].iter().any(|test| word.ends_with(test)) && !word.ends_with("latest")
    });
    match file.extension().map(|extension| extension.to_str()) {
        Some(Some("sh")) => has_test_name || script::prints_verdicts(&read_text(file)),
        Some(Some("bash" | "py")) => has_test_name,
        None => has_test_name && read_text(file).starts_with("#!"),
        Some(_) => false,
    }
}

fn read_text(file: &Path) -> String {
    let bytes = files::bytes(file, SETTINGS_CAP, Links::Refused).unwrap_or_default();
    String::from_utf8_lossy(&bytes).into_owned()
}
