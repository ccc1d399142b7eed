//! Test scripts of labs in Go: shell scripts that build programs with `go build`, run them, and
//! print `--- NAME test: PASS` or `FAIL`.
//!
//! | module | what |
//! | --- | --- |
//! | `syntax`, `words` | parse bash |
//! | `survey` | finds a script's builds and verdicts |
//! | `split` | makes a script of each of its tests |

mod split;
mod survey;
mod syntax;
mod words;

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

pub(crate) use split::Test;
use survey::{Build, UNKNOWN};
use syntax::Parsed;

use super::syntax::GoFile;
use super::{has_tests, is_foreign, is_source};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::folders::below;

/// Deeper folders have no scripts.
const MAX_DEPTH: usize = 4;

/// Most bytes of a script.
const MAX_BYTES: u64 = 1 << 18;

/// Options of `go build` that change nothing here. `grader --race` decides on the race detector.
const IGNORED: [&str; 6] = ["-a", "-race", "-trimpath", "-v", "-x", "-buildmode=default"];

/// A program or a plugin that a script builds.
#[derive(Debug)]
pub(crate) struct Program {
    /// The program's Go file or the folder of its package, in the lab.
    pub(crate) source: PathBuf,
    /// The program's place in the lab once it is built.
    pub(crate) output: PathBuf,
    pub(crate) is_plugin: bool,
    /// The line of its `go build`.
    pub(crate) line: usize,
}

/// A test script.
#[derive(Debug)]
pub(crate) struct Script {
    /// The script's file in the lab: `main/test-mr.sh`.
    pub(crate) file: PathBuf,
    /// The folder in the lab that stands for it: that of the package that it tests, or its own if
    /// that package has tests in Go.
    pub(crate) package: PathBuf,
    /// The script's programs and tests, or the line that cannot be run and why.
    pub(crate) content: Parsed<(Vec<Program>, Vec<Test>)>,
}

/// The test scripts of the lab in `root`.
pub(crate) fn all(root: &Path) -> Vec<Script> {
    let folders = below(root, MAX_DEPTH).into_iter();
    let folders = folders.filter_map(|folder| Some(folder.strip_prefix(root).ok()?.to_owned()));
    let files = folders.filter(|it| !is_foreign(it)).flat_map(|it| files_in(root, &it));
    let scripts = files.filter(|file| file.extension().is_some_and(|kind| kind == "sh"));
    scripts.filter_map(|file| Script::read(root, file)).collect()
}

/// The scripts that grade the package in the folder `inside` of the lab; none if it has tests in
/// Go.
pub(crate) fn of_package(root: &Path, inside: &Path) -> Vec<Script> {
    let mut scripts = if has_tests(&root.join(inside)) { Vec::new() } else { all(root) };
    scripts.retain(|script| script.package == inside || script.folder() == inside);
    scripts
}

impl Script {
    fn read(root: &Path, file: PathBuf) -> Option<Self> {
        let bytes = files::bytes(&root.join(&file), MAX_BYTES, Links::Refused).ok()?;
        let text = String::from_utf8_lossy(&bytes);
        if !gives_verdicts(&text) {
            return None;
        }
        let folder = file.parent()?.to_owned();
        let content = split::split(&text).and_then(|(builds, tests)| {
            let programs = builds.iter().map(|build| program(root, &folder, build));
            Ok((programs.collect::<Parsed<Vec<_>>>()?, tests))
        });
        let sources = match &content {
            Ok((programs, tests)) if programs.is_empty() || tests.is_empty() => return None,
            Ok((programs, _)) => programs.iter().map(|one| one.source.clone()).collect(),
            Err(_) => vec![folder.clone()],
        };
        let mut script = Self { file, package: folder, content };
        let tested = script.tested(root, &sources).filter(|tested| !has_tests(&root.join(tested)));
        script.package = tested.unwrap_or(script.package);
        Some(script)
    }

    /// The script's folder in the lab.
    pub(crate) fn folder(&self) -> &Path {
        self.file.parent().unwrap_or(Path::new(""))
    }

    /// The words of its name but `test`: `mr` and `app` of `test-mr-app.sh`.
    pub(crate) fn words(&self) -> Vec<String> {
        let mut words = words_of(&self.file.file_stem().unwrap_or_default().to_string_lossy());
        words.retain(|word| !matches!(word.as_str(), "test" | "tests"));
        words
    }

    /// The package of the lab that the programs with these `sources` import: the one that the
    /// script is called after, or else the one that most of them do.
    fn tested(&self, root: &Path, sources: &[PathBuf]) -> Option<PathBuf> {
        let text = |file: &Path| files::text(&root.join(file), SETTINGS_CAP, Links::Refused).ok();
        let settings = text("go.mod".as_ref()).unwrap_or_default();
        let module = settings.lines().find_map(|line| line.trim().strip_prefix("module"));
        let module = module.and_then(|rest| rest.split_whitespace().next());
        let words = self.words();
        let is_named = |folder: &Path| words.iter().any(|word| folder.ends_with(word));
        let mut counts = BTreeMap::<PathBuf, usize>::new();
        let files =
            sources.iter().flat_map(|it| files_in(root, it).into_iter().chain([it.clone()]));
        for file in files.filter(|file| is_source(file)) {
            for import in GoFile::read(&text(&file).unwrap_or_default()).imports {
                let path = Path::new(&import.text);
                let folder = match module {
                    _ if path.starts_with("..") => inside(&file.with_file_name(path)),
                    Some(name) => path.strip_prefix(name.trim_matches('"')).ok().and_then(inside),
                    // A course need not have the folder of a package that students write.
                    None => path.file_name().map(PathBuf::from).filter(|it| is_named(it)),
                };
                *counts.entry(folder.unwrap_or_default()).or_default() += 1;
            }
        }
        counts.remove(Path::new(""));
        let best = counts.into_iter().max_by_key(|(folder, count)| (is_named(folder), *count));
        best.map(|(folder, _)| folder)
    }
}

/// The letters and digits of `name`, word by word and in lower case.
pub(crate) fn words_of(name: &str) -> Vec<String> {
    let words = name.split(|letter: char| !letter.is_ascii_alphanumeric());
    words.filter(|word| !word.is_empty()).map(str::to_lowercase).collect()
}

/// The entries of a `folder` of the lab in `root`, in order.
fn files_in(root: &Path, folder: &Path) -> Vec<PathBuf> {
    let files = super::files_in(&root.join(folder)).into_iter();
    files.map(|file| folder.join(file.file_name().unwrap_or_default())).collect()
}

/// Whether the `text` of a script builds programs and gives verdicts, as far as its words tell.
pub(super) fn gives_verdicts(text: &str) -> bool {
    ["go build", "---", " test: ", "PASS"].iter().all(|words| text.contains(words))
}

/// `path` without `.` and `..`; none if it leaves the lab.
fn inside(path: &Path) -> Option<PathBuf> {
    let mut plain = PathBuf::new();
    for part in path.components() {
        match part {
            Component::Normal(part) => plain.push(part),
            Component::ParentDir if plain.pop() => {}
            Component::CurDir => {}
            _ => return None,
        }
    }
    Some(plain)
}

/// The program that `build` makes in a script in `folder`.
fn program(root: &Path, folder: &Path, build: &Build) -> Parsed<Program> {
    let wrong = |why: &str| (build.line, format!("`go build` {why}"));
    if build.arguments.iter().any(|word| word.contains([UNKNOWN, '*']) || word.ends_with("...")) {
        return Err(wrong("has computed arguments; name each program"));
    }
    let (mut output, mut sources, mut is_plugin) = (None, Vec::new(), false);
    let mut arguments = build.arguments.iter().map(String::as_str);
    while let Some(word) = arguments.next() {
        match word {
            "-o" => output = arguments.next(),
            "-buildmode=plugin" => is_plugin = true,
            "-buildmode" if arguments.next() == Some("plugin") => is_plugin = true,
            _ if word.starts_with("-o=") => output = word.strip_prefix("-o="),
            _ if IGNORED.contains(&word) => {}
            _ if word.starts_with('-') => return Err(wrong(&format!("cannot have {word} here"))),
            _ => sources.push(word),
        }
    }
    if sources.len() > 1 {
        return Err(wrong("names several sources; name one file, or the package's folder"));
    }
    let place = |name: &Path| {
        let place = inside(&folder.join(&build.folder).join(name));
        place.ok_or_else(|| wrong("leaves the lab's folder; use a path inside of it"))
    };
    let source = place(sources.first().unwrap_or(&".").as_ref())?;
    let name = if is_source(&source) { source.file_stem() } else { source.file_name() };
    let mut name = PathBuf::from(name.or(root.file_name()).unwrap_or_default());
    if is_plugin {
        name.add_extension("so");
    }
    let is_folder = |given: &str| given.ends_with(['/', '.']);
    let output = match output {
        Some(given) if is_folder(given) => Path::new(given).join(name),
        Some(given) => given.into(),
        None => name,
    };
    Ok(Program { source, output: place(&output)?, is_plugin, line: build.line })
}
