//! Reads a course's files for labs in Go. These are the tests, and the other files that the course
//! provides and students must not change.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use confine::walk::{self, Walk};

use super::survey::TestSurvey;
use super::{TEST, is_source, is_test, missing, skeleton, tested_folders};
use crate::exit::{Result, Stop};
use crate::files::Links;
use crate::settings::GoSettings;

/// Maximum size of a Go file, in bytes.
const MAX_FILE_BYTES: u64 = 16 << 20;

/// The reason that is reported for tests in the course's folder that belong to none of the course's
/// labs.
const OUTSIDE_MODULE_REASON: &str = "these tests are outside the course's Go module or `src` \
    folder. To use these tests, pass their folder with --tests";

/// The course's files. They replace the submitted files with the same paths.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Course {
    /// Absolute path of the folder with the course's files. The folder has the same layout as the
    /// lab.
    pub folder: PathBuf,
    /// The package whose tests are graded, as a path relative to `folder`, such as `raft`.
    pub package: PathBuf,
    /// The other packages that students write, as listed in the `written` setting. The paths are
    /// relative to `folder`.
    pub written: Vec<PathBuf>,
    /// The packages that lack a declaration which students must write, as paths relative to
    /// `folder`.
    pub incomplete: BTreeSet<PathBuf>,
    /// The folders of all labs if several labs are graded, and otherwise empty. `package` is then
    /// the first of these labs.
    pub labs: Vec<PathBuf>,
    /// Notes about the tests in the course's folder that are not graded.
    pub left_out: Vec<String>,
}

impl Course {
    /// Reads the course's files in `folder`, or in its subfolder `src` if `folder` has no `go.mod`
    /// (the layout from before Go modules).
    ///
    /// If several packages have tests, the `package` setting selects the graded package. Without
    /// that setting, the path of `submission` selects the package. If neither selects a package,
    /// all packages that students must complete are graded.
    ///
    /// # Errors
    /// Fails if the folder cannot be read, or contains no suitable package.
    pub fn read(folder: &Path, settings: &GoSettings, submission: Option<&Path>) -> Result<Self> {
        let configured = settings.package.as_deref();
        let folder_display = folder.display();
        let usage_error = |reason: &str| {
            Stop::usage(format!("cannot use the course's tests in `{folder_display}`: {reason}"))
        };
        let read_error =
            |error: io::Error| usage_error(&format!("the folder cannot be read: {error}"));
        let mut folder = folder.canonicalize().map_err(read_error)?;
        let survey = TestSurvey::search(&folder);
        let src_folder = folder.join("src");
        if !folder.join("go.mod").exists() && src_folder.is_dir() {
            folder = src_folder;
        }
        let sources = read_sources(&folder)
            .map_err(|reason| usage_error(&format!("the Go files cannot be read: {reason}")))?;
        let tested = tested_folders(&folder);
        let packages: BTreeSet<&Path> = tested.iter().map(PathBuf::as_path).collect();
        let incomplete = missing::incomplete_packages(&sources);
        let course =
            Self { folder, written: settings.written.clone(), incomplete, ..Self::default() };
        let is_selected = |package: &&&Path| match (configured, submission) {
            (Some(configured), _) => **package == configured,
            (None, Some(path)) => packages.len() == 1 || path.ends_with(package),
            (None, None) => packages.len() == 1,
        };
        let package_list = || {
            let names = packages.iter().map(|package| package.display().to_string());
            names.collect::<Vec<_>>().join(", ")
        };
        match (packages.iter().find(is_selected), configured) {
            // Reject a package with only tests. Students' code is searched for in the tested
            // package, so every submission would appear to be empty.
            (Some(package), _) if course.has_only_tests(package) => Err(usage_error(&format!(
                "the tests are in the package `{}`, which contains no student code. --tests works \
                 only if the tests are in the same package as the students' code. Copy your tests \
                 into each submission, and pass the submission's folder with both -S and --tests",
                package.display()
            ))),
            (Some(package), _) => {
                Ok(course.with_one_package(package, configured.is_some(), &tested, survey))
            }
            (None, _) if packages.is_empty() => Err(usage_error(
                &[
                    vec![format!("no package in the folder contains a `*{TEST}` file")],
                    survey.into_notes(OUTSIDE_MODULE_REASON),
                ]
                .concat()
                .join(". Note: "),
            )),
            (None, Some(configured)) => {
                let configured = configured.display();
                Err(usage_error(&format!(
                    "`package` under [go] in grader.toml is `{configured}`, but that package \
                     contains no `*{TEST}` file. These packages contain tests: {}",
                    package_list()
                )))
            }
            (None, None) => course.with_all_labs(&sources, &tested, survey).ok_or_else(|| {
                let remedy = skeleton::removal_advice(&sources, &packages);
                usage_error(&format!(
                    "every package in the folder is already complete, as in the starter code \
                         for students. {remedy}"
                ))
            }),
        }
    }

    /// Selects `package` as the only graded package among the `tested` packages. `is_configured`
    /// specifies whether the settings select that package.
    fn with_one_package(
        self,
        package: &Path,
        is_configured: bool,
        tested: &BTreeSet<PathBuf>,
        mut survey: TestSurvey,
    ) -> Self {
        // Report the skipped subpackages only if the user did not select the package in the
        // settings.
        let is_skipped =
            |folder: &Path| !is_configured && folder.starts_with(package) && folder != package;
        for other in tested {
            if is_skipped(other) {
                let reason = "only the package in the parent folder is graded. To grade another \
                              package, set `package` under [go] in grader.toml";
                survey.mark_skipped(&self.folder.join(other), reason);
            } else {
                survey.mark_graded(&self.folder, other);
            }
        }
        let left_out = survey.into_notes(OUTSIDE_MODULE_REASON);
        Self { package: package.to_path_buf(), left_out, ..self }
    }

    /// Selects each of the `tested` packages that students must complete. Returns `None` if the
    /// course's `sources` contain the complete code of all these packages.
    fn with_all_labs(
        self,
        sources: &BTreeMap<PathBuf, String>,
        tested: &BTreeSet<PathBuf>,
        mut survey: TestSurvey,
    ) -> Option<Self> {
        let has_source = |package: &Path| {
            sources.keys().any(|file| file.parent() == Some(package) && !is_test(file))
        };
        let is_lab = |folder: &PathBuf| self.is_written(folder) || !has_source(folder);
        let (mut labs, complete): (Vec<_>, Vec<_>) = tested.iter().cloned().partition(is_lab);
        let package = labs.first().cloned()?;
        for folder in tested {
            survey.mark_graded(&self.folder, folder);
        }
        let names: Vec<_> = complete.iter().map(|folder| folder.display().to_string()).collect();
        let reason = "the course's folder contains the complete code of these packages, so their \
                      tests are not graded";
        let mut left_out = survey.into_notes(OUTSIDE_MODULE_REASON);
        left_out.extend((!names.is_empty()).then(|| format!("{reason}: {}", names.join(", "))));
        if labs.len() == 1 {
            labs.clear();
        }
        Some(Self { package, labs, left_out, ..self })
    }

    /// Returns whether `package` is a folder named `test` or `tests` in which students write no
    /// code.
    fn has_only_tests(&self, package: &Path) -> bool {
        (package.ends_with("test") || package.ends_with("tests")) && !self.is_written(package)
    }

    /// Returns a separate `Course` for each lab of this course.
    pub fn each(&self) -> Vec<Self> {
        let for_lab = |package: &PathBuf| Self {
            package: package.clone(),
            labs: Vec::new(),
            left_out: Vec::new(),
            ..self.clone()
        };
        if self.labs.is_empty() {
            vec![self.clone()]
        } else {
            self.labs.iter().map(for_lab).collect()
        }
    }

    /// Returns the contents of the course's Go files, by their paths in the lab.
    ///
    /// # Errors
    /// Fails if a file cannot be read.
    pub fn sources(&self) -> Result<BTreeMap<PathBuf, String>, String> {
        read_sources(&self.folder)
    }

    /// Returns advice on which files to remove from the course's folder. The advice is for a folder
    /// that contains a complete `package`, although students must write that package.
    pub(crate) fn starter_removal_advice(&self, package: &Path) -> String {
        let mut sources = self.sources().unwrap_or_default();
        sources.retain(|file, _| file.parent() == Some(package));
        skeleton::removal_advice(&sources, &BTreeSet::from([package]))
    }

    /// Returns the paths and contents of the course's files in the tested package that students are
    /// allowed to edit. Each of these files replaces the student's file with the same name.
    fn editable_files(&self) -> BTreeMap<PathBuf, String> {
        let entries = walk::entries(self.folder.join(&self.package));
        let editable = entries.filter(|entry| is_source(&entry.relative)).filter_map(|entry| {
            let text = crate::files::text(&entry.path, MAX_FILE_BYTES, Links::Followed).ok()?;
            let file = self.package.join(entry.relative);
            skeleton::is_editable(&file, &text).then_some((file, text))
        });
        editable.collect()
    }

    /// Returns the paths and contents of the course's starter files in the tested package. A
    /// starter file has comments that ask students to write code. The course has probably forgotten
    /// to remove these files.
    pub fn skeletons(&self) -> BTreeMap<PathBuf, String> {
        let mut files = self.editable_files();
        files.retain(|_, text| skeleton::asks_for_code(text));
        files
    }

    /// Returns the files in the student's folder `package` that are replaced by course files with
    /// different code. [Starter files](Self::skeletons) are not included, because they affect every
    /// student.
    pub fn overwritten(&self, package: &Path) -> Vec<PathBuf> {
        let finished_files =
            self.editable_files().into_iter().filter(|(_, text)| !skeleton::asks_for_code(text));
        let changed = finished_files.filter_map(|(course_path, course_text)| {
            let file = package.join(course_path.file_name()?);
            let submitted_text = crate::files::text(&file, MAX_FILE_BYTES, Links::Refused).ok()?;
            (skeleton::normalized_tokens(&submitted_text)
                != skeleton::normalized_tokens(&course_text))
            .then_some(file)
        });
        changed.collect()
    }

    /// Returns the paths of all course files that are not hidden, relative to the course's folder.
    ///
    /// # Errors
    /// Fails if a folder cannot be read.
    pub fn files(&self) -> io::Result<Vec<PathBuf>> {
        list_files(&self.folder)
    }

    /// Returns whether students write the package in this `folder` of the lab. This is the case if
    /// the package is incomplete, or if the `written` setting lists it.
    pub fn is_written(&self, folder: &Path) -> bool {
        self.incomplete.contains(folder) || self.written.iter().any(|written| written == folder)
    }

    /// Returns whether `folder` is inside `root`, and its path ends with the path of the graded
    /// package.
    pub fn is_place(&self, folder: &Path, root: &Path) -> bool {
        folder.strip_prefix(root).is_ok_and(|relative| relative.ends_with(&self.package))
    }

    /// Returns the root folder of the lab whose graded package is in `folder`. Returns `None` if
    /// that root would be outside `root`, which happens if the upload contains only the package.
    pub fn root_of(&self, folder: &Path, root: &Path) -> Option<PathBuf> {
        let parts = self.package.components().count();
        let levels_up = if self.is_place(folder, root) { parts } else { 1 };
        folder.ancestors().nth(levels_up).filter(|lab| lab.starts_with(root)).map(Path::to_owned)
    }
}

fn read_sources(folder: &Path) -> Result<BTreeMap<PathBuf, String>, String> {
    let files = list_files(folder).map_err(|error| error.to_string())?;
    let text = |file: PathBuf| {
        let text = crate::files::text(&folder.join(&file), MAX_FILE_BYTES, Links::Followed);
        Ok((file, text.map_err(|error| error.to_string())?))
    };
    files.into_iter().filter(|file| is_source(file)).map(text).collect()
}

/// Returns the sorted paths of all files below `folder` that are not hidden, relative to `folder`.
fn list_files(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in Walk::new(folder, Links::Followed).entering(|folder| !folder.is_hidden()) {
        let entry = entry?;
        files.extend((!entry.kind.is_dir() && !entry.is_hidden()).then_some(entry.relative));
    }
    files.sort();
    Ok(files)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    fn temp_course_folder(files: &[&str]) -> tempfile::TempDir {
        let folder = tempfile::tempdir().expect("a folder");
        for file in files {
            let path = folder.path().join(file);
            fs::create_dir_all(path.parent().expect("a folder")).expect("made");
            fs::write(path, "").expect("written");
        }
        folder
    }

    /// Returns the package that is selected for grading, or the error message.
    fn selected_package(
        files: &[&str],
        configured: Option<&str>,
        submission: Option<&str>,
    ) -> Result<PathBuf, String> {
        let course = temp_course_folder(files);
        let settings =
            GoSettings { package: configured.map(PathBuf::from), ..GoSettings::default() };
        let result = Course::read(course.path(), &settings, submission.map(Path::new));
        result.map(|course| course.package).map_err(|stop| stop.message)
    }

    #[test]
    fn package_with_test_files_is_selected_for_grading() {
        let one_package = ["raft/a_test.go", "labrpc/labrpc.go"];
        assert_eq!(selected_package(&one_package, None, None), Ok("raft".into()));
        assert_eq!(selected_package(&one_package, None, Some("/ann/lab")), Ok("raft".into()));
        assert_eq!(selected_package(&["src/raft/a_test.go"], None, None), Ok("raft".into()));
        let two_packages = ["raft/a_test.go", "kv/b_test.go"];
        assert_eq!(selected_package(&two_packages, Some("kv"), None), Ok("kv".into()));
        assert_eq!(selected_package(&two_packages, None, Some("/ann/src/kv")), Ok("kv".into()));
    }

    #[test]
    fn package_selection_fails_if_tests_are_missing_or_ambiguous() {
        let error_for = |files: &[&str], configured| {
            selected_package(files, configured, None).expect_err("wrong")
        };
        assert!(
            error_for(&["a.go"], None)
                .ends_with("no package in the folder contains a `*_test.go` file")
        );
        let two_packages = ["raft/a_test.go", "kv/b_test.go"];
        let complete_packages = [&two_packages[..], &["raft/a.go", "kv/b.go"]].concat();
        assert!(
            error_for(&complete_packages, None)
                .ends_with("The files to remove are among the following: kv/b.go, raft/a.go")
        );
        assert!(error_for(&two_packages, Some("x")).ends_with(
            "is `x`, but that package contains no `*_test.go` file. These packages contain tests: \
             kv, raft"
        ));
    }

    #[test]
    fn lab_root_is_never_outside_the_student_folder() {
        let course =
            Course { folder: "/course".into(), package: "raft/raft".into(), ..Course::default() };
        let root = |folder: &str| course.root_of(Path::new(folder), Path::new("/class/ann"));
        assert_eq!(root("/class/ann/lab/raft/raft"), Some("/class/ann/lab".into()));
        assert_eq!(root("/class/ann/lab/mine"), Some("/class/ann/lab".into()));
        assert_eq!(root("/class/ann"), None);
    }
}
