//! A submission in Go: one package, or all labs of a course.

use std::path::{Path, PathBuf};

use super::course::Course;
use super::survey::Survey;
use super::syntax::GoFile;
use super::{files_in, has_tests, is_of_library, is_source, script, tested_folders};
use crate::files::{self, Links, SETTINGS_CAP};

/// A folder with more labs outside of its own module is taken for no course, such as a home folder.
const MAX_FURTHER: usize = 64;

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
    /// Whether it lies outside of the module or the `src` of the course's top folder. Such a lab
    /// changes no id of another.
    pub is_further: bool,
    /// Remarks on the tests in what was named that are not graded.
    pub left_out: Vec<String>,
}

impl GoPackage {
    /// One package, without the race detector.
    pub fn new(folder: PathBuf, root: Option<PathBuf>, course: Option<Course>) -> Self {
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

    /// The labs that `folder` stands for, with their own tests: its package if that has tests, and
    /// otherwise all labs below it. None where it has no Go, or stands for something else.
    pub fn find(folder: &Path) -> Option<Self> {
        let top = folder.canonicalize().ok().filter(|it| !it.join("Cargo.toml").exists())?;
        let root = if top.join("go.mod").is_file() { top.clone() } else { top.join("src") };
        let lab = |inside: PathBuf| {
            Self::new(root.join(inside).components().collect(), Some(root.clone()), None)
        };
        let mut labs: Vec<Self> = tested_folders(&root).into_iter().map(lab).collect();
        let (mut survey, own) = (Survey::of(&top), Self::alone(top.clone()));
        let has_go = files_in(&top).iter().any(|file| file.extension() == Some("go".as_ref()));
        let is_tested = || has_tests(&top) || (has_go && own.has_scripts());
        if labs.iter().any(|lab| lab.folder == top) || (labs.is_empty() && is_tested()) {
            Self::grade(std::slice::from_ref(&own), &mut survey);
            let why = "a folder with tests of its own stands for these alone; name another with -S";
            return Some(Self { left_out: survey.remarks(why), ..own });
        }
        Self::grade(&labs, &mut survey);
        let further = Self::further(&labs, &top, &mut survey);
        if further.len() <= MAX_FURTHER && !(survey.has_other_kind && labs.is_empty()) {
            Self::grade(&further, &mut survey);
            labs.extend(further);
        }
        let left_out =
            survey.remarks("the folder is more than one course; name a part of it with -S");
        let found = match labs.len() {
            0 => has_go.then_some(own)?,
            1 => labs.remove(0),
            _ => Self { labs, ..Self::new(top, Some(root), None) },
        };
        Some(Self { left_out, ..found })
    }

    /// The labs that the `survey` of `top` has found besides the `main` ones.
    fn further(main: &[Self], top: &Path, survey: &mut Survey) -> Vec<Self> {
        let mut folders = survey.packages.clone();
        for file in &survey.scripts {
            let root = root_of(file.parent().unwrap_or(file));
            let script = script::all(&root).into_iter().find(|it| root.join(&it.file) == *file);
            folders.extend(script.map(|it| root.join(it.package)).filter(|it| it.starts_with(top)));
        }
        let mut labs = Vec::new();
        for folder in folders.iter().filter(|it| main.iter().all(|lab| lab.folder != **it)) {
            let lab = Self { is_further: true, ..Self::alone(folder.components().collect()) };
            let places = [lab.inside(), folder.strip_prefix(top).unwrap_or(folder).into()];
            if main.iter().any(|main| places.contains(&main.inside())) {
                survey.leave_out(folder, "a graded lab has the same path; name a copy with -S");
            } else {
                labs.push(lab);
            }
        }
        labs
    }

    /// The package in `folder`, with the lab around it.
    fn alone(folder: PathBuf) -> Self {
        let root = root_of(&folder);
        Self::new(folder, Some(root), None)
    }

    fn has_scripts(&self) -> bool {
        self.root.as_ref().is_some_and(|root| !script::of_package(root, &self.inside()).is_empty())
    }

    /// Tells `survey` that these `labs` are graded.
    fn grade(labs: &[Self], survey: &mut Survey) {
        for lab in labs {
            survey.grade(lab.root.as_ref().unwrap_or(&lab.folder), &lab.inside());
        }
    }

    /// The remarks on all tests that are not graded, the course's and its own.
    pub(crate) fn remarks(&self) -> Vec<String> {
        let ours = self.course.iter().flat_map(|course| &course.left_out);
        ours.chain(&self.left_out).cloned().collect()
    }

    /// The folder of one of its `labs`, as ids and messages name it.
    pub(crate) fn place_of(&self, lab: &Self) -> PathBuf {
        let mut tops = self.root.iter().chain([&self.folder]).filter(|_| lab.is_further);
        tops.find_map(|top| lab.folder.strip_prefix(top).ok()).map_or(lab.inside(), PathBuf::from)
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

/// The folder of the lab around the package in `folder`: that of its module, or the `src` of a
/// GOPATH from which it imports something, or else the one above it.
fn root_of(folder: &Path) -> PathBuf {
    let imports_from = |root: &&Path| {
        let sources = files_in(folder).into_iter().filter(|file| is_source(file));
        let texts =
            sources.filter_map(|file| files::text(&file, SETTINGS_CAP, Links::Refused).ok());
        let mut imports = texts.flat_map(|text| GoFile::read(&text).imports).map(|it| it.text);
        imports
            .any(|it| !it.starts_with(['.', '/']) && !is_of_library(&it) && root.join(it).is_dir())
    };
    let module = folder.ancestors().find(|up| up.join("go.mod").is_file());
    let gopath = || folder.ancestors().skip(1).find(|up| up.ends_with("src")).filter(imports_from);
    module.or_else(gopath).or(folder.parent()).unwrap_or(folder).to_owned()
}
