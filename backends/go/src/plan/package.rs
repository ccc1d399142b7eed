//! A submission in Go: one package, or all labs of a course.

use std::path::{Path, PathBuf};

use super::course::Course;
use super::tested_folders;

/// A package of a lab in Go.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GoPackage {
    /// The package's folder, absolute.
    pub folder: PathBuf,
    /// The folder of its lab, where the packages are that it imports; none where it was handed in
    /// alone.
    pub root: Option<PathBuf>,
    /// The course's own files; none where its own tests count.
    pub course: Option<Course>,
    /// See `--race`.
    pub race: bool,
    /// The packages of its labs, where it is a whole course; `folder` is the one above them then.
    pub labs: Vec<GoPackage>,
}

impl GoPackage {
    /// One package, without the race detector.
    pub fn new(folder: PathBuf, root: Option<PathBuf>, course: Option<Course>) -> Self {
        Self { folder, root, course, race: false, labs: Vec::new() }
    }

    /// All labs of the course whose top folder is `folder`: the one with the `go.mod`, or the one
    /// above `src`. A package with tests there is meant alone.
    pub fn of_course(folder: &Path) -> Option<Self> {
        let folder = folder.canonicalize().ok().filter(|it| !it.join("Cargo.toml").exists())?;
        let root =
            if folder.join("go.mod").is_file() { folder.clone() } else { folder.join("src") };
        let tested = tested_folders(&root);
        if root == folder && tested.contains(Path::new("")) {
            return None;
        }
        let lab = |inside: &PathBuf| {
            Self::new(root.join(inside).components().collect(), Some(root.clone()), None)
        };
        let mut labs: Vec<Self> = tested.iter().map(lab).collect();
        if labs.len() < 2 {
            return labs.pop();
        }
        Some(Self { labs, ..Self::new(folder, Some(root), None) })
    }

    /// The package's folder in its lab.
    pub fn inside(&self) -> PathBuf {
        match (&self.course, &self.root) {
            (Some(course), _) => course.package.clone(),
            (None, Some(root)) => self.folder.strip_prefix(root).unwrap_or(Path::new("")).into(),
            (None, None) => PathBuf::new(),
        }
    }
}
