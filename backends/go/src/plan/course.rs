//! A course's own files for a lab in Go: its tests, and what else it hands out and nobody should
//! change.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use confine::walk::{self, Walk};

use super::survey::Survey;
use super::{TEST, is_source, is_test, missing, skeleton, tested_folders};
use crate::exit::{Result, Stop};
use crate::files::Links;
use crate::settings::GoSettings;

/// Most bytes of a Go file.
const MAX_BYTES: u64 = 16 << 20;

/// Why a package in the folder with the course's tests may be none of its labs.
const ELSEWHERE: &str =
    "these tests lie outside of the course's module or `src`; name their folder with --tests";

/// The course's files, which count in place of the submission's.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Course {
    /// Their folder, absolute. It is laid out like the lab.
    pub folder: PathBuf,
    /// The folder in it with the tests that count: `raft`.
    pub package: PathBuf,
    /// Folders in it of other packages that students write, too.
    pub written: Vec<PathBuf>,
    /// Folders in it of packages that lack something, which students must write.
    pub incomplete: BTreeSet<PathBuf>,
    /// The folders of all labs, where several are graded; `package` is the first then.
    pub labs: Vec<PathBuf>,
    /// Remarks on the tests in its folder that are not graded.
    pub left_out: Vec<String>,
}

impl Course {
    /// The files in `folder`, or in its folder `src`, where labs were before there were modules.
    /// Where there are tests of several packages, the settings say which one counts, or else the
    /// path of the submission's package does. Otherwise all count of which students write a part.
    ///
    /// # Errors
    /// When the folder cannot be read, or has no such package.
    pub fn read(folder: &Path, settings: &GoSettings, submission: Option<&Path>) -> Result<Self> {
        let (named, written) = (settings.package.as_deref(), settings.written.clone());
        let shown = folder.display();
        let wrong = |why: &str| Stop::usage(format!("the course's tests in {shown} {why}"));
        let unread = |error: io::Error| wrong(&format!("cannot be read: {error}"));
        let mut folder = folder.canonicalize().map_err(unread)?;
        let mut survey = Survey::of(&folder);
        let old = folder.join("src");
        if !folder.join("go.mod").exists() && old.is_dir() {
            folder = old;
        }
        let sources = sources(&folder).map_err(|why| wrong(&format!("cannot be read: {why}")))?;
        let tested = tested_folders(&folder);
        let packages: BTreeSet<&Path> = tested.iter().map(PathBuf::as_path).collect();
        let incomplete = missing::incomplete(&sources);
        let course = Self { folder, written, incomplete, ..Self::default() };
        let is_named = |package: &&&Path| match (named, submission) {
            (Some(named), _) => **package == named,
            (None, Some(path)) => packages.len() == 1 || path.ends_with(package),
            (None, None) => packages.len() == 1,
        };
        let listed = || {
            let names = packages.iter().map(|package| package.display().to_string());
            names.collect::<Vec<_>>().join(", ")
        };
        match (packages.iter().find(is_named), named) {
            // Work is looked for in the tested package, so everybody would seem to have none.
            (Some(package), _) if course.has_only_tests(package) => Err(wrong(&format!(
                "are in `{}`, where students write nothing, and only tests beside their code can \
                 replace theirs; copy yours into each submission, and run it without --tests",
                package.display()
            ))),
            (Some(package), _) => {
                // Whoever has chosen a package need not hear of the others.
                let is_passed_over =
                    |it: &&PathBuf| named.is_none() && it.starts_with(package) && it != package;
                for other in &tested {
                    if is_passed_over(&other) {
                        let why = "only the package above them is graded; see `package` in [go]";
                        survey.leave_out(&course.folder.join(other), why);
                    } else {
                        survey.grade(&course.folder, other);
                    }
                }
                let left_out = survey.remarks(ELSEWHERE);
                Ok(Self { package: package.to_path_buf(), left_out, ..course })
            }
            (None, _) if packages.is_empty() => Err(wrong(
                &[vec![format!("have no *{TEST}")], survey.remarks(ELSEWHERE)].concat().join("; "),
            )),
            (None, Some(named)) => {
                let named = named.display();
                Err(wrong(&format!("have no {named}/*{TEST}, but those of {}", listed())))
            }
            (None, None) => {
                let has_source = |package: &Path| {
                    sources.keys().any(|file| file.parent() == Some(package) && !is_test(file))
                };
                let is_lab = |it: &PathBuf| course.is_written(it) || !has_source(it);
                let (mut labs, complete): (Vec<_>, Vec<_>) =
                    tested.iter().cloned().partition(is_lab);
                let package = labs.first().cloned().ok_or_else(|| {
                    let remedy = skeleton::remedy(&sources, &packages);
                    wrong(&format!("have all of each package, as a hand-out does; {remedy}"))
                })?;
                for it in &tested {
                    survey.grade(&course.folder, it);
                }
                let names: Vec<_> = complete.iter().map(|it| it.display().to_string()).collect();
                let why =
                    "the course's folder has all of these packages, so their tests are not graded";
                let mut left_out = survey.remarks(ELSEWHERE);
                left_out
                    .extend((!names.is_empty()).then(|| format!("{why}: {}", names.join(", "))));
                if labs.len() == 1 {
                    labs.clear();
                }
                Ok(Self { package, labs, left_out, ..course })
            }
        }
    }

    /// Whether `package` is a folder for tests of other packages, which lacks nothing itself.
    fn has_only_tests(&self, package: &Path) -> bool {
        (package.ends_with("test") || package.ends_with("tests")) && !self.is_written(package)
    }

    /// The course for each of its labs alone.
    pub fn each(&self) -> Vec<Self> {
        let one = |package: &PathBuf| Self {
            package: package.clone(),
            labs: Vec::new(),
            left_out: Vec::new(),
            ..self.clone()
        };
        if self.labs.is_empty() { vec![self.clone()] } else { self.labs.iter().map(one).collect() }
    }

    /// The texts of its Go files, by their places in the lab.
    ///
    /// # Errors
    /// When one cannot be read.
    pub fn sources(&self) -> Result<BTreeMap<PathBuf, String>, String> {
        sources(&self.folder)
    }

    /// Says which files to take out, where the folder has all of the `package` that students write.
    pub(crate) fn remedy_for_skeleton(&self, package: &Path) -> String {
        let mut sources = self.sources().unwrap_or_default();
        sources.retain(|file, _| file.parent() == Some(package));
        skeleton::remedy(&sources, &BTreeSet::from([package]))
    }

    /// The texts of its files in the tested package that students may have edited, by their places
    /// in the lab. Each replaces the student's file of that name.
    fn editable(&self) -> BTreeMap<PathBuf, String> {
        let entries = walk::entries(self.folder.join(&self.package));
        let editable = entries.filter(|entry| is_source(&entry.relative)).filter_map(|entry| {
            let text = crate::files::text(&entry.path, MAX_BYTES, Links::Followed).ok()?;
            let file = self.package.join(entry.relative);
            skeleton::is_editable(&file, &text).then_some((file, text))
        });
        editable.collect()
    }

    /// The files in the tested package whose comments ask for code, with their texts. The course
    /// has probably forgotten to take them out.
    #[doc(hidden)]
    pub fn skeletons(&self) -> BTreeMap<PathBuf, String> {
        let mut files = self.editable();
        files.retain(|_, text| skeleton::asks_for_code(text));
        files
    }

    /// The files in `package`, a student's folder, that have other code than the course's files
    /// which replace them. [Skeletons](Self::skeletons) are left out: they concern every student.
    #[doc(hidden)]
    pub fn overwritten(&self, package: &Path) -> Vec<PathBuf> {
        let finished =
            self.editable().into_iter().filter(|(_, text)| !skeleton::asks_for_code(text));
        let changed = finished.filter_map(|(place, given)| {
            let file = package.join(place.file_name()?);
            let own = crate::files::text(&file, MAX_BYTES, Links::Refused).ok()?;
            (skeleton::code(&own) != skeleton::code(&given)).then_some(file)
        });
        changed.collect()
    }

    /// All files, relative to the folder.
    ///
    /// # Errors
    /// When a folder cannot be read.
    pub fn files(&self) -> io::Result<Vec<PathBuf>> {
        files(&self.folder)
    }

    /// Whether students write the package in this folder of the lab besides the one that counts.
    pub fn is_written(&self, folder: &Path) -> bool {
        self.incomplete.contains(folder) || self.written.iter().any(|written| written == folder)
    }

    /// Whether `folder` is called like the package in a lab that lies in `root` or below.
    pub fn is_place(&self, folder: &Path, root: &Path) -> bool {
        folder.strip_prefix(root).is_ok_and(|below| below.ends_with(&self.package))
    }

    /// The folder of the lab whose package lies in `folder`; none where somebody handed in the
    /// package alone, which is all that there is in `root`.
    pub fn root_of(&self, folder: &Path, root: &Path) -> Option<PathBuf> {
        let parts = self.package.components().count();
        let up = if self.is_place(folder, root) { parts } else { 1 };
        folder.ancestors().nth(up).filter(|lab| lab.starts_with(root)).map(Path::to_owned)
    }
}

fn sources(folder: &Path) -> Result<BTreeMap<PathBuf, String>, String> {
    let files = files(folder).map_err(|error| error.to_string())?;
    let text = |file: PathBuf| {
        let text = crate::files::text(&folder.join(&file), MAX_BYTES, Links::Followed);
        Ok((file, text.map_err(|why| why.to_string())?))
    };
    files.into_iter().filter(|file| is_source(file)).map(text).collect()
}

/// The files below `folder`, relative to it.
fn files(folder: &Path) -> io::Result<Vec<PathBuf>> {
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

    fn course(files: &[&str]) -> tempfile::TempDir {
        let folder = tempfile::tempdir().expect("a folder");
        for file in files {
            let path = folder.path().join(file);
            fs::create_dir_all(path.parent().expect("a folder")).expect("made");
            fs::write(path, "").expect("written");
        }
        folder
    }

    /// The package that counts, or why none does.
    fn package(
        files: &[&str],
        named: Option<&str>,
        submission: Option<&str>,
    ) -> Result<PathBuf, String> {
        let course = course(files);
        let settings = GoSettings { package: named.map(PathBuf::from), ..GoSettings::default() };
        let found = Course::read(course.path(), &settings, submission.map(Path::new));
        found.map(|course| course.package).map_err(|stop| stop.message)
    }

    #[test]
    fn the_package_with_the_tests_counts() {
        let one = ["raft/a_test.go", "labrpc/labrpc.go"];
        assert_eq!(package(&one, None, None), Ok("raft".into()));
        assert_eq!(package(&one, None, Some("/ann/lab")), Ok("raft".into()));
        assert_eq!(package(&["src/raft/a_test.go"], None, None), Ok("raft".into()));
        let two = ["raft/a_test.go", "kv/b_test.go"];
        assert_eq!(package(&two, Some("kv"), None), Ok("kv".into()));
        assert_eq!(package(&two, None, Some("/ann/src/kv")), Ok("kv".into()));
    }

    #[test]
    fn what_is_not_clear_is_an_error() {
        let why = |files: &[&str], named| package(files, named, None).expect_err("wrong");
        assert!(why(&["a.go"], None).ends_with("have no *_test.go"));
        let two = ["raft/a_test.go", "kv/b_test.go"];
        let whole = [&two[..], &["raft/a.go", "kv/b.go"]].concat();
        assert!(why(&whole, None).ends_with("which are among kv/b.go, raft/a.go"));
        assert!(why(&two, Some("x")).ends_with("have no x/*_test.go, but those of kv, raft"));
    }

    #[test]
    fn a_lab_ends_where_its_student_does() {
        let course =
            Course { folder: "/course".into(), package: "raft/raft".into(), ..Course::default() };
        let root = |folder: &str| course.root_of(Path::new(folder), Path::new("/class/ann"));
        assert_eq!(root("/class/ann/lab/raft/raft"), Some("/class/ann/lab".into()));
        assert_eq!(root("/class/ann/lab/mine"), Some("/class/ann/lab".into()));
        assert_eq!(root("/class/ann"), None);
    }
}
