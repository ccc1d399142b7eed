//! Prepares the files that a command will write, before the command does anything else.
//!
//! Old reports are removed, so that a report file describes the latest command however that command
//! ends. A destination is refused if writing it would destroy something other than a report.

use std::fs::{self, File};
use std::io::Read;
use std::os::unix::fs::MetadataExt;
use std::path::{self, Path, PathBuf};

use confine::files::Links;
use confine::walk::Walk;
use reports::writer::{self, WriteError};

use crate::cli::CommandPaths;
use crate::exit::{self, Result, Stop};
use crate::files::{self, current_folder};
use crate::package::enclosing_submission;
use crate::settings::{self, DiscoveredFiles};

/// The extensions of source code, manifests and archives, separated by spaces.
const WORK_EXTENSIONS: &str = "c cc cpp cs ex go gradle gz h hpp hs jar java js kt lock ml mod py \
                               rb rs scala sh sum swift tar tgz toml ts yaml yml zig zip";

/// Every report contains one of these texts.
const REPORT_MARKERS: [&str; 8] = [
    "lab-report/",
    "<header class=\"top verdict-",
    "<testsuites ",
    "| test | verdict |",
    "submission,suite,test,",
    "TAP version 13",
    "\"stdout_visibility\"",
    "\"max-score\"",
];

/// Maximum size of a file that is searched for [`REPORT_MARKERS`], in bytes.
const MAX_REPORT_BYTES: u64 = 256 << 20;

/// Checks the destinations of a command, and removes the old reports from them. `discovered`
/// specifies which settings files may add destinations.
///
/// # Errors
/// Fails if a destination is refused. The other destinations are still cleared.
pub fn clear(paths: &CommandPaths, discovered: DiscoveredFiles) -> Result<()> {
    let folder = current_folder()?;
    let mut paths = paths.clone();
    let settings_file =
        paths.input("config").cloned().or_else(|| settings::course_file(&folder, discovered));
    if let Some(file) = settings_file {
        if ["run", "watch", "merge"].contains(&paths.command.as_str()) {
            let profile = paths.input("profile").and_then(|name| name.to_str());
            let mut outputs = settings::output_paths(&file, profile);
            outputs.retain(|(key, _)| paths.outputs.iter().all(|(option, _)| option != key));
            paths.outputs.extend(outputs);
        }
        paths.inputs.push(("config".to_owned(), file));
    }
    let submission = paths.input("submission").and_then(|path| path.canonicalize().ok());
    let is_current_folder_tested = submission.is_none() && paths.command == "run";
    let current_folder = (is_current_folder_tested || protocol::is_ci()).then_some(folder);
    let untrusted_folders = submission.into_iter().chain(current_folder).collect();
    let destinations = Destinations { paths: &paths, untrusted_folders };
    let results: Vec<Result<()>> =
        paths.outputs.iter().map(|(option, path)| destinations.clear(option, path)).collect();
    results.into_iter().collect()
}

/// Returns the files and folders to which the command line or `settings_file` sends an output.
pub fn list(paths: &CommandPaths, settings_file: Option<&Path>) -> Vec<PathBuf> {
    let profile = paths.input("profile").and_then(|name| name.to_str());
    let configured = settings_file.map_or_default(|file| settings::output_paths(file, profile));
    paths.outputs.iter().chain(&configured).map(|(_, path)| path.clone()).collect()
}

/// The information that decides whether a destination may be written.
struct Destinations<'a> {
    paths: &'a CommandPaths,
    /// The folders whose content a student controls, even if they contain no valid package.
    untrusted_folders: Vec<PathBuf>,
}

impl Destinations<'_> {
    /// Checks `path`, the value of `--option`, and removes the old file.
    fn clear(&self, option: &str, path: &Path) -> Result<()> {
        if writer::is_descriptor(path) {
            return Ok(());
        }
        let refuse = |reason: &str| {
            let path = path.display();
            Stop::usage(format!("cannot use `{path}` for `--{option}`, because {reason}"))
        };
        let write_failed = |reason| exit::write_failed(WriteError { path: path.into(), reason });
        if let Some(link) = self.untrusted_link_to_folder(path, option == "logs") {
            return Err(refuse(&format!(
                "`{}` is a link in a submission, and could lead to any file. Remove the link, or \
                 choose a path outside the submission",
                link.display()
            )));
        }
        let is_untrusted_link = self.is_untrusted_link(path);
        if is_untrusted_link && !has_work_name(path) {
            return fs::remove_file(path).map_err(write_failed);
        }
        // An empty file is no report, and `mktemp` may have given it special permissions.
        if !is_untrusted_link && !path.metadata().is_ok_and(|file| file.is_file() && file.len() > 0)
        {
            return Ok(());
        }
        let input = self.paths.inputs.iter().find(|(_, input)| is_same_file(input, path));
        let content = match input.map(|(name, _)| name.as_str()) {
            // An audit continues from its own earlier report, and reads that report first.
            Some("merge" | "costs") if self.paths.command == "audit" && option == "json" => {
                return Ok(());
            }
            Some(_) => Some("an input of this command"),
            None if has_work_name(path)
                || path.canonicalize().is_ok_and(|path| has_work_name(&path)) =>
            {
                Some("source code, settings or other work")
            }
            None => stored_results(option, path),
        };
        if let Some(content) = content {
            return Err(refuse(&format!(
                "the file contains {content}, which would be lost. Choose another file"
            )));
        }
        // A shard sets its old file aside instead.
        if option == "part" || (self.paths.is_guess && !is_report(path)) {
            return Ok(());
        }
        writer::withdraw(path).map_err(write_failed)
    }

    /// Returns a link in a submission that is one of the folders above `path`. If `is_folder` is
    /// true, also checks `path` itself and its content.
    fn untrusted_link_to_folder(&self, path: &Path, is_folder: bool) -> Option<PathBuf> {
        let path = path::absolute(path).ok()?;
        let folders = path.ancestors().skip(usize::from(!is_folder)).map(Path::to_owned);
        let content = is_folder.then(|| Walk::new(&path, Links::Refused).flatten());
        let content = content.into_iter().flatten().map(|entry| entry.path);
        folders.chain(content).find(|path| self.is_untrusted_link(path))
    }

    fn is_untrusted_link(&self, path: &Path) -> bool {
        let real_parent = || path::absolute(path).ok()?.parent()?.canonicalize().ok();
        path.is_symlink()
            && real_parent().is_some_and(|parent| {
                self.untrusted_folders.iter().any(|folder| parent.starts_with(folder))
                    || enclosing_submission(&parent).is_some()
            })
    }
}

/// Returns whether the name of `path` is typical of a file that a person wrote.
fn has_work_name(path: &Path) -> bool {
    let is_readme = path.file_stem().is_some_and(|stem| stem.eq_ignore_ascii_case("readme"));
    let extension = path.extension().unwrap_or_default();
    is_readme || WORK_EXTENSIONS.split(' ').any(|known| extension.eq_ignore_ascii_case(known))
}

/// Describes the results in the file at `path`, if they cannot be an earlier output of `--option`.
/// This happens if a user forgets the option's value, so that the option takes the first input.
fn stored_results(option: &str, path: &Path) -> Option<&'static str> {
    let mut start = Vec::new();
    File::open(path).ok()?.take(64).read_to_end(&mut start).ok()?;
    start.retain(|byte| !byte.is_ascii_whitespace());
    let schema = start.strip_prefix(br#"{"schema":"lab-"#)?;
    if schema.starts_with(b"part/") {
        (option != "part").then_some("the results of a shard")
    } else {
        (option != "json").then_some("a JSON report")
    }
}

/// Returns whether the file at `path` looks like a report.
fn is_report(path: &Path) -> bool {
    let text = files::text(path, MAX_REPORT_BYTES, Links::Followed).unwrap_or_default();
    REPORT_MARKERS.iter().any(|marker| text.contains(marker))
}

/// Returns whether the argument `input` refers to the file at `output`.
fn is_same_file(input: &Path, output: &Path) -> bool {
    let input = if input == Path::new("-") { Path::new("/dev/stdin") } else { input };
    let identity = |path: &Path| path.metadata().ok().map(|file| (file.dev(), file.ino()));
    identity(input).is_some_and(|input| Some(input) == identity(output))
}
