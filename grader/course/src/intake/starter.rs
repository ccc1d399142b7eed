//! The files that students begin with: the course's own, or those that `grader new` writes.
//!
//! A starter is still untouched if only its comments differ, as they do between versions. An
//! untouched starter in Go is recognised only if the course's folder has its files.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use backend::work::{File, Files, Rules};
use grader_intake::unpack::workspace::Workspace;
use protocol::harmless;
use reports::remarks;
use sha2::{Digest, Sha256};
use xxhash_rust::xxh3::xxh3_64;

use super::modules;
use crate::build::manifest::Manifest;
use crate::build::sources::Sources;
use crate::exit::{Result, Stop};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::lab::{Lab, Labs, RAFT};
use crate::language::reach::Texts;
use crate::language::syntax::{self, Syntax};
use crate::language::{self, Language};
use crate::package::SERVERS;
use crate::plan::command::Servers;
use crate::plan::submission::Source;

/// The name of the course's own starter.
const COURSES: &str = "the course's starter";

/// Files by their paths in a package.
pub(super) type Contents = BTreeMap<PathBuf, File>;

/// One starter, in any language.
#[derive(Clone, Debug)]
pub(super) struct Starter {
    /// Its sources, and the files that say how they are built.
    pub(super) files: Contents,
    /// Its name in messages.
    pub(super) name: String,
}

/// A package that was put together from a student's files and a starter.
pub(super) struct Overlay {
    pub(super) files: Contents,
    /// The files among them that a starter of the toolkit has supplied.
    pub(super) ours: Vec<PathBuf>,
    /// A sentence about it.
    pub(super) note: String,
}

/// The starters of a class.
#[derive(Debug, Default)]
pub struct Starters {
    /// The course's own, unless it is in Rust.
    course: Option<Starter>,
    /// The course's own in Rust, with the path of its library.
    pub(super) in_rust: Option<(Texts, PathBuf)>,
    /// All files in the folder of the course's own.
    given: Contents,
}

impl Starters {
    /// The toolkit's starters, and the course's own in `folder`.
    pub fn new(folder: Option<&Path>) -> Result<Self> {
        let Some(folder) = folder else { return Ok(Self::default()) };
        let wrong = |why: String| {
            let advice = "name the folder that students got";
            Stop::usage(format!("cannot use the starter in {}: {why}; {advice}", folder.display()))
        };
        let given = Files::read(folder, Rules::default()).taken;
        let is_go = |file: &PathBuf| go_labs::plan::is_source(file);
        let is_rust = folder.join(Manifest::FILE).exists();
        if let Some(Err(why)) = Servers::own(folder) {
            return Err(wrong(format!("{why:#}")));
        } else if folder.join(SERVERS).exists() || (!is_rust && given.keys().any(is_go)) {
            let course = Starter { files: given.clone(), name: COURSES.into() };
            return Ok(Self { course: Some(course), in_rust: None, given });
        } else if !is_rust {
            return Err(wrong("it has no Cargo.toml, no node.toml and no Go files".into()));
        }
        let sources = Sources::read(folder)
            .map_err(|all| wrong(all.first().map(ToString::to_string).unwrap_or_default()))?;
        let mut files: Texts = sources.files.into_iter().collect();
        files.extend(sources.rustfmt.map(|text| ("rustfmt.toml".into(), text)));
        Ok(Self { course: None, in_rust: Some((files, sources.manifest.library)), given })
    }

    /// The starters of servers in other languages, the course's first.
    pub(super) fn of_servers(&self) -> impl Iterator<Item = Starter> {
        let has_starter = |lab: &&Lab| lab.folder.is_some() || [RAFT, "kv"].contains(&lab.name);
        let labs = Labs::all().each().filter(has_starter);
        let ours = labs.flat_map(|lab| language::all().iter().map(move |it| of_lab(lab, it)));
        let course = self.course.iter().filter(|it| it.files.contains_key(Path::new(SERVERS)));
        course.cloned().chain(ours)
    }

    /// The course's starter of a lab in Go.
    pub(super) fn of_go_lab(&self) -> Option<&Starter> {
        self.course.as_ref().filter(|it| !it.files.contains_key(Path::new(SERVERS)))
    }

    /// Whether `file` has the code of a starter's file, or is a library's in any version.
    pub(super) fn has_copy(&self, file: &Path) -> bool {
        let Ok(bytes) = files::bytes(file, SETTINGS_CAP, Links::Refused) else { return false };
        let text = File::new(bytes).text();
        let mut libraries = language::all().iter().flat_map(|language| language.library);
        let is_version = |(path, ours): &(&str, &str)| {
            Path::new(path).file_name() == file.file_name()
                && syntax::package(ours) == syntax::package(&text)
        };
        let mut ours = Labs::all().each().flat_map(Lab::starter_files);
        let mut course = self.given.iter().filter(|(_, given)| !given.is_binary());
        libraries.any(|library| library.1 == text || is_version(library))
            || ours.any(|(place, given)| is_unchanged(place.as_ref(), given, &text))
            || course.any(|(place, given)| is_unchanged(place, &given.text(), &text))
    }

    /// Whether `source` is a starter in which no source file was changed.
    pub(super) fn is_untouched(&self, source: &Source) -> bool {
        let folder = source.path();
        match source {
            Source::Package(package) => modules::is_untouched(package, self),
            Source::Command(_) => self.of_servers().any(|starter| {
                let is_written = |path: &Path| {
                    path == Path::new(SERVERS) || (is_source(path, &starter) && !is_library(path))
                };
                let mut written = starter.files.iter().filter(|(path, _)| is_written(path));
                written.all(|(path, file)| has(&folder.join(path), &file.text()))
            }),
            Source::Go(_) | Source::Harness(_) => source.is_the_courses(),
        }
    }
}

impl Overlay {
    /// Writes the package to `workspace`, and returns its folder. A package that is there keeps
    /// the toolkit's files while the others are unchanged, or an update would make it new work.
    pub(super) fn write(self, workspace: &Workspace) -> grader_intake::Result<(PathBuf, String)> {
        let package = workspace.part("package");
        let mut stamp = format!("own {}", stamp_of(self.with(|_| None)));
        if package.path().is_dir() && !package.has(&stamp) {
            // Earlier versions stamped all files, and version 1.1 did so in its own way.
            let read = |file: &Path| fs::read(package.path().join(file)).ok().map(File::new);
            let all = self.with(read);
            let texts = all.iter().map(|(path, file)| (path, String::from_utf8_lossy(&file.bytes)));
            let first = xxh3_64(format!("{:?}", texts.collect::<BTreeMap<_, _>>()).as_bytes());
            let mut former = [first.to_string(), stamp_of(all)].into_iter();
            stamp = former.find(|former| package.has(former)).unwrap_or(stamp);
        }
        let mut files = Files::default();
        files.taken = self.files;
        let (folder, ()) = package.fill(&stamp, |to| files.write(to))?;
        Ok((folder, self.note))
    }

    /// The files, with `instead` in the place of each of the toolkit's.
    fn with(&self, instead: impl Fn(&Path) -> Option<File>) -> Contents {
        let file = |(path, file): (&PathBuf, &File)| {
            let file = if self.ours.contains(path) { instead(path)? } else { file.clone() };
            Some((path.clone(), file))
        };
        self.files.iter().filter_map(file).collect()
    }
}

fn stamp_of(contents: Contents) -> String {
    let (mut files, mut hash) = (Files::default(), Sha256::new());
    files.taken = contents;
    files.add_to(&mut hash);
    backend::cache::short_name(hash)
}

impl Starter {
    /// Whether it is the toolkit's, and not the course's.
    pub(super) fn is_ours(&self) -> bool {
        self.name != COURSES
    }
}

/// The starter that `grader new` writes for `lab` in `language`.
fn of_lab(lab: &Lab, language: &Language) -> Starter {
    let library = language.library.iter().map(|(path, text)| (*path, (*text).to_owned()));
    let files = language.starter(lab).into_iter().chain(library);
    Starter {
        files: files.map(|(path, text)| (path.into(), File::new(text))).collect(),
        name: format!("the starter of `grader new {} --language {}`", lab.name, language.name),
    }
}

/// Whether `path` is that of a file in one of our libraries.
pub(super) fn is_library(path: &Path) -> bool {
    let mut all = language::all().iter().flat_map(|language| language.library);
    all.any(|(ours, _)| path == Path::new(ours))
}

/// Whether `path` is a source file of `starter`: in a language that we know, or else with the
/// ending of a file that its commands name.
pub(super) fn is_source(path: &Path, starter: &Starter) -> bool {
    let is_started = |ending: &str| {
        let manifest = starter.files.get(Path::new(SERVERS));
        manifest.is_some_and(|it| it.text().contains(&format!(".{ending}")))
    };
    Syntax::of(path).is_some()
        || path.extension().and_then(|it| it.to_str()).is_some_and(is_started)
}

/// Whether `own` is the text `given` of the starter's file `place`, apart from comments. Students
/// keep the starter that they got, while later versions improve its comments.
pub(super) fn is_unchanged(place: &Path, given: &str, own: &str) -> bool {
    match Syntax::of(place) {
        Some(syntax) => {
            own == given || syntax.without_comments(own).eq(syntax.without_comments(given))
        }
        None => own.lines().eq(given.lines()),
    }
}

/// Whether `file` [is unchanged](is_unchanged) from the starter's `text`, however it was saved.
pub(super) fn has(file: &Path, text: &str) -> bool {
    let own = files::bytes(file, SETTINGS_CAP, Links::Refused);
    own.is_ok_and(|own| is_unchanged(file, text, &File::new(own).text()))
}

/// The first few of `files`, for a note.
pub(super) fn listed<'a>(files: impl Iterator<Item = &'a PathBuf>) -> Option<String> {
    let names: Vec<String> = files.map(|file| harmless::line(&file.to_string_lossy())).collect();
    remarks::listed(&names.iter().map(String::as_str).collect::<Vec<_>>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_update_of_the_toolkit_leaves_a_package_as_it_was_laid() {
        let all = [("raft.py", "first"), ("library.py", "old")];
        let former = [
            xxh3_64(br#"{"library.py": "old", "raft.py": "first"}"#).to_string(),
            stamp_of(all.map(|(path, text)| (path.into(), File::new(text))).into()),
        ];
        for stamp in former.map(Some).into_iter().chain([None]) {
            let folder = tempfile::tempdir().expect("a folder");
            let workspace = Workspace::new(folder.path());
            let lay = |own: &str, library: &str, ours: Vec<PathBuf>| {
                let files = [("raft.py", own), ("library.py", library)];
                let files = files.map(|(path, text)| (path.into(), File::new(text))).into();
                let overlay = Overlay { files, ours, note: String::new() };
                let (package, _) = overlay.write(&workspace).expect("written");
                fs::read_to_string(package.join("library.py")).expect("a file")
            };
            let ours = || vec![PathBuf::from("library.py")];
            let write = |to: &Path| fs::write(to.join("library.py"), "old");
            match stamp {
                Some(stamp) => drop(workspace.part("package").fill(&stamp, write).expect("filled")),
                None => drop(lay("first", "old", ours())),
            }
            assert_eq!(lay("first", "new", ours()), "old");
            assert_eq!(lay("second", "new", ours()), "new");
            assert_eq!(lay("second", "the student's", Vec::new()), "the student's");
            assert_eq!(lay("second", "new", ours()), "new");
        }
    }
}
