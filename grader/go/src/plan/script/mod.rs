//! Finds and parses the test scripts of labs in Go. A test script is a shell script that builds
//! programs with `go build`, runs them, and prints `--- NAME test: PASS` or `FAIL`.
//!
//! | module | purpose |
//! | --- | --- |
//! | `syntax`, `words` | parse bash |
//! | `survey` | finds the `go build` commands and the verdicts in a script |
//! | `split` | creates a separate script for each test |
//! | `budget` | limits the time and the memory that `survey` and `split` use |

mod budget;
mod split;
mod survey;
mod syntax;
mod words;

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

pub(crate) use split::Test;
use survey::{BuildCommand, UNKNOWN_VALUE};
use syntax::ParseResult;

use super::syntax::GoFile;
use super::{has_tests, is_skipped_by_go, is_source};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::folders::below;

/// Maximum folder depth to search for test scripts.
const MAX_DEPTH: usize = 4;

/// Maximum size of a test script, in bytes.
const MAX_SCRIPT_BYTES: u64 = 1 << 18;

/// The `go build` flags in a script that are ignored. `-race` is ignored because `grader --race`
/// controls the race detector.
const IGNORED_FLAGS: [&str; 6] = ["-a", "-race", "-trimpath", "-v", "-x", "-buildmode=default"];

/// A program or a plugin that a script builds.
#[derive(Debug)]
pub(crate) struct Program {
    /// Path of the program's Go file or package folder within the lab.
    pub(crate) source: PathBuf,
    /// Path of the built program within the lab.
    pub(crate) output: PathBuf,
    pub(crate) is_plugin: bool,
    /// Line number of the `go build` command in the script.
    pub(crate) line: usize,
}

/// A shell script that builds a lab's programs and tests them.
#[derive(Debug)]
pub(crate) struct Script {
    /// Path of the script within the lab, such as `main/test-mr.sh`.
    pub(crate) file: PathBuf,
    /// The folder that identifies the script's tests in the lab. This is normally the folder of the
    /// package that the script tests. If that package is unknown or has Go tests, the script's own
    /// folder is used.
    pub(crate) package: PathBuf,
    /// The programs and tests in the script. If the script cannot be run, this is an error with the
    /// line number and the reason.
    pub(crate) content: ParseResult<(Vec<Program>, Vec<Test>)>,
}

/// Returns all test scripts of the lab in `root`.
pub(crate) fn find_all(root: &Path) -> Vec<Script> {
    let folders = below(root, MAX_DEPTH).into_iter();
    let folders = folders.filter_map(|folder| Some(folder.strip_prefix(root).ok()?.to_owned()));
    let files = folders
        .filter(|folder| !is_skipped_by_go(folder))
        .flat_map(|folder| entries_in_lab(root, &folder));
    let scripts = files.filter(|file| file.extension().is_some_and(|extension| extension == "sh"));
    scripts.filter_map(|file| Script::read(root, file)).collect()
}

/// Returns the scripts that test the package in `package_folder`, which is relative to the lab's
/// `root`. Returns no scripts if the package has Go tests.
pub(crate) fn find_for_package(root: &Path, package_folder: &Path) -> Vec<Script> {
    let mut scripts =
        if has_tests(&root.join(package_folder)) { Vec::new() } else { find_all(root) };
    scripts.retain(|script| script.package == package_folder || script.folder() == package_folder);
    scripts
}

impl Script {
    fn read(root: &Path, file: PathBuf) -> Option<Self> {
        let bytes = files::bytes(&root.join(&file), MAX_SCRIPT_BYTES, Links::Refused).ok()?;
        let text = String::from_utf8_lossy(&bytes);
        if !prints_verdicts(&text) {
            return None;
        }
        let folder = file.parent()?.to_owned();
        let content = split::split(&text).and_then(|(builds, tests)| {
            let programs = builds.iter().map(|build| resolve_program(root, &folder, build));
            Ok((programs.collect::<ParseResult<Vec<_>>>()?, tests))
        });
        let sources = match &content {
            Ok((programs, tests)) if programs.is_empty() || tests.is_empty() => return None,
            Ok((programs, _)) => programs.iter().map(|program| program.source.clone()).collect(),
            Err(_) => vec![folder.clone()],
        };
        let mut script = Self { file, package: folder, content };
        let tested = script
            .find_tested_package(root, &sources)
            .filter(|tested| !has_tests(&root.join(tested)));
        script.package = tested.unwrap_or(script.package);
        Some(script)
    }

    /// Returns the folder of the script, relative to the lab's root.
    pub(crate) fn folder(&self) -> &Path {
        self.file.parent().unwrap_or(Path::new(""))
    }

    /// Returns the words in the script's file name, except `test` and `tests`. For
    /// `test-mr-app.sh`, these are `mr` and `app`.
    pub(crate) fn name_words(&self) -> Vec<String> {
        let mut words =
            lowercase_words(&self.file.file_stem().unwrap_or_default().to_string_lossy());
        words.retain(|word| !matches!(word.as_str(), "test" | "tests"));
        words
    }

    /// Returns the package of the lab that the script tests, chosen from the imports of the
    /// programs in `sources`. A package that the script's name mentions is preferred. Otherwise the
    /// most frequently imported package is used.
    fn find_tested_package(&self, root: &Path, sources: &[PathBuf]) -> Option<PathBuf> {
        let text = |file: &Path| files::text(&root.join(file), SETTINGS_CAP, Links::Refused).ok();
        let go_mod = text("go.mod".as_ref()).unwrap_or_default();
        let module = go_mod.lines().find_map(|line| line.trim().strip_prefix("module"));
        let module = module.and_then(|rest| rest.split_whitespace().next());
        let words = self.name_words();
        let is_in_script_name = |folder: &Path| words.iter().any(|word| folder.ends_with(word));
        let mut counts = BTreeMap::<PathBuf, usize>::new();
        let files = sources
            .iter()
            .flat_map(|source| entries_in_lab(root, source).into_iter().chain([source.clone()]));
        for file in files.filter(|file| is_source(file)) {
            for import in GoFile::read(&text(&file).unwrap_or_default()).imports {
                let path = Path::new(&import.text);
                let folder = match module {
                    _ if path.starts_with("..") => normalize_path(&file.with_file_name(path)),
                    Some(name) => {
                        path.strip_prefix(name.trim_matches('"')).ok().and_then(normalize_path)
                    }
                    // Without a `go.mod`, match the import by name only, because the course's
                    // folder may lack a package that students write.
                    None => path
                        .file_name()
                        .map(PathBuf::from)
                        .filter(|folder| is_in_script_name(folder)),
                };
                *counts.entry(folder.unwrap_or_default()).or_default() += 1;
            }
        }
        counts.remove(Path::new(""));
        let best =
            counts.into_iter().max_by_key(|(folder, count)| (is_in_script_name(folder), *count));
        best.map(|(folder, _)| folder)
    }
}

/// Splits `name` into lowercase words of ASCII letters and digits.
pub(crate) fn lowercase_words(name: &str) -> Vec<String> {
    let words = name.split(|letter: char| !letter.is_ascii_alphanumeric());
    words.filter(|word| !word.is_empty()).map(str::to_lowercase).collect()
}

/// Returns the sorted entries of `folder` in the lab, as paths relative to the lab's `root`.
fn entries_in_lab(root: &Path, folder: &Path) -> Vec<PathBuf> {
    let files = super::sorted_entries(&root.join(folder)).into_iter();
    files.map(|file| folder.join(file.file_name().unwrap_or_default())).collect()
}

/// Returns whether the script `text` seems to build programs and print verdicts, based on a
/// substring search.
pub(super) fn prints_verdicts(text: &str) -> bool {
    ["go build", "---", " test: ", "PASS"].iter().all(|marker| text.contains(marker))
}

/// Removes the `.` and `..` components from `path`. Returns `None` if the path leads out of the
/// lab.
fn normalize_path(path: &Path) -> Option<PathBuf> {
    let mut normalized = PathBuf::new();
    for part in path.components() {
        match part {
            Component::Normal(part) => normalized.push(part),
            Component::ParentDir if normalized.pop() => {}
            Component::CurDir => {}
            _ => return None,
        }
    }
    Some(normalized)
}

/// Determines the source and output paths of the program that the command `build` creates. `folder`
/// is the script's folder.
fn resolve_program(root: &Path, folder: &Path, build: &BuildCommand) -> ParseResult<Program> {
    let build_error = |reason: &str| (build.line, reason.to_owned());
    if build
        .arguments
        .iter()
        .any(|word| word.contains([UNKNOWN_VALUE, '*']) || word.ends_with("..."))
    {
        return Err(build_error(
            "an argument of `go build` is a pattern, or is computed when the script runs. Write \
             the path of each program explicitly",
        ));
    }
    let (mut output, mut sources, mut is_plugin) = (None, Vec::new(), false);
    let mut arguments = build.arguments.iter().map(String::as_str);
    while let Some(word) = arguments.next() {
        match word {
            "-o" => output = arguments.next(),
            "-buildmode=plugin" => is_plugin = true,
            "-buildmode" if arguments.next() == Some("plugin") => is_plugin = true,
            _ if word.starts_with("-o=") => output = word.strip_prefix("-o="),
            _ if IGNORED_FLAGS.contains(&word) => {}
            _ if word.starts_with('-') => {
                return Err(build_error(&format!(
                    "`grader` does not support the option `{word}` of `go build` in a test script. \
                     Remove the option"
                )));
            }
            _ => sources.push(word),
        }
    }
    if sources.len() > 1 {
        return Err(build_error(
            "`go build` is given more than one source. Specify a single file, or the package's \
             folder",
        ));
    }
    let resolve_path = |name: &Path| {
        let path = normalize_path(&folder.join(&build.folder).join(name));
        path.ok_or_else(|| {
            build_error(
                "`go build` uses a path outside the lab's folder. Use a path inside the lab's \
                 folder",
            )
        })
    };
    let source = resolve_path(sources.first().unwrap_or(&".").as_ref())?;
    let name = if is_source(&source) { source.file_stem() } else { source.file_name() };
    let mut name = PathBuf::from(name.or(root.file_name()).unwrap_or_default());
    if is_plugin {
        name.add_extension("so");
    }
    let is_folder = |argument: &str| argument.ends_with(['/', '.']);
    let output = match output {
        Some(argument) if is_folder(argument) => Path::new(argument).join(name),
        Some(argument) => argument.into(),
        None => name,
    };
    Ok(Program { source, output: resolve_path(&output)?, is_plugin, line: build.line })
}
