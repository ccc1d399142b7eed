//! Describes a submission in Go, which is either one package or all labs of a course.

use std::path::{Path, PathBuf};

use super::course::Course;
use super::survey::TestSurvey;
use super::syntax::GoFile;
use super::{has_tests, is_source, is_std_package, script, sorted_entries, tested_folders};
use crate::files::{self, Links, SETTINGS_CAP};

/// Maximum number of labs outside a folder's main module. A folder with more such labs is probably
/// not a course (for example, a home directory), so these labs are not graded.
const MAX_EXTRA_LABS: usize = 64;

/// A submitted Go package, or a group of packages for a course with several labs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GoPackage {
    /// Absolute path of the package's folder.
    pub folder: PathBuf,
    /// The root folder of the lab, which contains the packages that this package imports. It is
    /// `None` if the package was submitted alone.
    pub root: Option<PathBuf>,
    /// The course's files, or `None` if the submission's own tests are used.
    pub course: Option<Course>,
    /// Whether to build with Go's race detector (`--race`).
    pub race: bool,
    /// The package of each lab, if the submission has several labs. `folder` is then the folder
    /// that contains these labs.
    pub labs: Vec<GoPackage>,
    /// Whether this lab is outside the course's main module or `src` folder. Such a lab does not
    /// affect the test IDs of the labs in the main module.
    pub is_further: bool,
    /// Notes about the tests in the searched folder that are not graded.
    pub left_out: Vec<String>,
}

impl GoPackage {
    /// Creates a submission that consists of one package, with the race detector disabled.
    pub(crate) fn new(folder: PathBuf, root: Option<PathBuf>, course: Option<Course>) -> Self {
        Self {
            folder,
            root,
            course,
            race: false,
            labs: Vec::new(),
            is_further: false,
            left_out: Vec::new(),
        }
    }

    /// Finds the labs in `folder`. Each lab is graded with the tests that it contains.
    ///
    /// If `folder` itself contains tests, it is the only lab. Otherwise, the labs in its subfolders
    /// are used.
    /// Returns `None` if `folder` is a Rust package, or if it has no labs and does not directly
    /// contain a Go file.
    pub fn find(folder: &Path) -> Option<Self> {
        let top = folder.canonicalize().ok().filter(|path| !path.join("Cargo.toml").exists())?;
        let root = if top.join("go.mod").is_file() { top.clone() } else { top.join("src") };
        let lab = |relative: PathBuf| {
            Self::new(root.join(relative).components().collect(), Some(root.clone()), None)
        };
        let mut labs: Vec<Self> = tested_folders(&root).into_iter().map(lab).collect();
        let (mut survey, top_package) =
            (TestSurvey::search(&top), Self::with_detected_root(top.clone()));
        let has_go =
            sorted_entries(&top).iter().any(|file| file.extension() == Some("go".as_ref()));
        let is_tested = || has_tests(&top) || (has_go && top_package.has_scripts());
        if labs.iter().any(|lab| lab.folder == top) || (labs.is_empty() && is_tested()) {
            Self::mark_graded(std::slice::from_ref(&top_package), &mut survey);
            let reason = "the selected folder contains tests itself, so its subfolders are \
                          skipped. To grade a subfolder, pass the subfolder with -S";
            return Some(Self { left_out: survey.into_notes(reason), ..top_package });
        }
        Self::mark_graded(&labs, &mut survey);
        let extra_labs = Self::find_extra_labs(&labs, &top, &mut survey);
        if extra_labs.len() <= MAX_EXTRA_LABS && !(survey.has_other_language && labs.is_empty()) {
            Self::mark_graded(&extra_labs, &mut survey);
            labs.extend(extra_labs);
        }
        let left_out = survey.into_notes(
            "the selected folder seems to contain more than one course. To grade a subfolder, pass \
             the subfolder with -S",
        );
        let found = match labs.len() {
            0 => has_go.then_some(top_package)?,
            1 => labs.remove(0),
            _ => Self { labs, ..Self::new(top, Some(root), None) },
        };
        Some(Self { left_out, ..found })
    }

    /// Returns the labs outside the main module that the `survey` of the folder `top` has found.
    /// `main_labs` are the labs inside the main module.
    fn find_extra_labs(main_labs: &[Self], top: &Path, survey: &mut TestSurvey) -> Vec<Self> {
        let mut folders = survey.packages.clone();
        for file in &survey.scripts {
            let root = find_lab_root(file.parent().unwrap_or(file));
            let script = script::find_all(&root)
                .into_iter()
                .find(|candidate| root.join(&candidate.file) == *file);
            folders.extend(
                script
                    .map(|script| root.join(script.package))
                    .filter(|package| package.starts_with(top)),
            );
        }
        let mut labs = Vec::new();
        for folder in
            folders.iter().filter(|folder| main_labs.iter().all(|lab| lab.folder != **folder))
        {
            let lab = Self {
                is_further: true,
                ..Self::with_detected_root(folder.components().collect())
            };
            let relative_paths = [lab.inside(), folder.trim_prefix(top).into()];
            if main_labs.iter().any(|main_lab| relative_paths.contains(&main_lab.inside())) {
                survey.mark_skipped(
                    folder,
                    "a folder looks like a copy of a lab that is already graded. To grade the copy \
                     instead, pass the copy with -S",
                );
            } else {
                labs.push(lab);
            }
        }
        labs
    }

    /// Creates the package for `folder`, and detects the root folder of its lab.
    fn with_detected_root(folder: PathBuf) -> Self {
        let root = find_lab_root(&folder);
        Self::new(folder, Some(root), None)
    }

    fn has_scripts(&self) -> bool {
        self.root
            .as_ref()
            .is_some_and(|root| !script::find_for_package(root, &self.inside()).is_empty())
    }

    /// Marks the tests of `labs` as graded in `survey`.
    fn mark_graded(labs: &[Self], survey: &mut TestSurvey) {
        for lab in labs {
            survey.mark_graded(lab.root.as_ref().unwrap_or(&lab.folder), &lab.inside());
        }
    }

    /// Returns the notes about all tests that are not graded, in the course's folder and in the
    /// submission.
    pub(crate) fn ungraded_test_notes(&self) -> Vec<String> {
        let course_notes = self.course.iter().flat_map(|course| &course.left_out);
        course_notes.chain(&self.left_out).cloned().collect()
    }

    /// Returns the relative folder of `lab`, which is one of this submission's `labs`. Test IDs and
    /// messages use this path.
    pub(crate) fn lab_path(&self, lab: &Self) -> PathBuf {
        let mut tops = self.root.iter().chain([&self.folder]).filter(|_| lab.is_further);
        tops.find_map(|top| lab.folder.strip_prefix(top).ok()).map_or(lab.inside(), PathBuf::from)
    }

    /// Returns the package's folder, relative to the root of its lab.
    pub fn inside(&self) -> PathBuf {
        match (&self.course, &self.root) {
            (Some(course), _) => course.package.clone(),
            (None, Some(root)) => self.folder.strip_prefix(root).unwrap_or(Path::new("")).into(),
            (None, None) => PathBuf::new(),
        }
    }
}

/// Returns the root folder of the lab that contains the package in `folder`. The root is the first
/// of the following folders that exists:
///
/// 1. The folder of the enclosing module.
/// 2. The `src` folder of a GOPATH, if the package imports something from it.
/// 3. The parent folder.
fn find_lab_root(folder: &Path) -> PathBuf {
    let imports_from = |root: &&Path| {
        let sources = sorted_entries(folder).into_iter().filter(|file| is_source(file));
        let texts =
            sources.filter_map(|file| files::text(&file, SETTINGS_CAP, Links::Refused).ok());
        let mut imports =
            texts.flat_map(|text| GoFile::read(&text).imports).map(|import| import.text);
        imports.any(|import_path| {
            !import_path.starts_with(['.', '/'])
                && !is_std_package(&import_path)
                && root.join(import_path).is_dir()
        })
    };
    let module = folder.ancestors().find(|ancestor| ancestor.join("go.mod").is_file());
    let gopath = || {
        folder.ancestors().skip(1).find(|ancestor| ancestor.ends_with("src")).filter(imports_from)
    };
    module.or_else(gopath).or(folder.parent()).unwrap_or(folder).to_owned()
}
