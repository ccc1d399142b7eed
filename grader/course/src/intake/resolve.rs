//! Resolves the `-S` flag to a submission. The path may also be an archive, or contain only the
//! files that the student wrote.

use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use class_import_export::package::reader::{Reader, UploadContents};
use class_import_export::unpack::workspace::Workspace;
use class_import_export::upload::Upload;
use class_ledger::hand_in::Assumptions;
use confine::walk;
use etcetera::base_strategy::{BaseStrategy, Xdg};
use grader_go::plan::TEST;
use grader_go::plan::course::Course;

use super::finder::{Finder, SubmissionKind};
use super::starter::Starters;
use crate::cli::SubmissionArgs;
use crate::exit::{Result, Stop, USAGE};
use crate::plan::BaseConfig;
use crate::plan::search::{self, Found};
use crate::plan::submission::Source;
use crate::{files, terminal};

/// Returns the submission that the flags or the settings specify.
pub fn resolve_source(args: &SubmissionArgs, base: &BaseConfig) -> Result<Source> {
    resolve_source_with_notes(args, base, &mut Vec::new())
}

/// Returns the submission that the flags or the settings specify, like [`resolve_source`]. Also
/// appends to `notes` which files were chosen and which were added from a starter.
pub fn resolve_source_with_notes(
    args: &SubmissionArgs,
    base: &BaseConfig,
    notes: &mut Vec<String>,
) -> Result<Source> {
    let settings = &base.settings;
    let has_other_source = args.harness.is_some() || args.reference;
    let specified_path = args.submission.as_ref().or(settings.submission.as_ref());
    let starter = args.starter.starter.as_deref().or(settings.starter.as_deref());
    let mut finder = Finder::new(SubmissionKind::Any, Starters::new(starter)?);
    let path = specified_path.map_or(Path::new("."), PathBuf::as_path);
    let is_file = path.is_file() && !path.ends_with("Cargo.toml");
    let direct = match (!is_file || has_other_source).then(|| base.find_source(args)) {
        Some(direct) if has_other_source || is_final(&direct, specified_path, &finder) => {
            return direct;
        }
        direct => direct,
    };
    let tests = args.go.tests.as_deref().or(settings.go.tests.as_deref());
    let real_path = path.canonicalize().unwrap_or_else(|_| files::absolute(path));
    finder.kind = match tests {
        Some(tests) => SubmissionKind::Go(Course::read(tests, &settings.go, Some(&real_path))?),
        None if settings.build.rust_only => SubmissionKind::Rust,
        None => SubmissionKind::Any,
    };
    let cache = Xdg::new().map_or_else(|_| env::temp_dir(), |folders| folders.cache_dir());
    let unpacked = cache.join("grader/unpacked");
    let opened = read_upload(&finder, &real_path, &unpacked)?;
    let record_upload = |source: Source| {
        if source.path().starts_with(&unpacked) {
            let _ = base.upload_options.set(upload_options(&source, &real_path, starter));
        }
        source
    };
    match choose(&opened, direct, &real_path)? {
        Choice::Direct(source) => Ok(source),
        Choice::Server(source) => Ok(record_upload(source)),
        Choice::Folder(folder) => {
            opened.notes.iter().for_each(|note| terminal::tell(&format!("note: {note}\n")));
            notes.extend(opened.notes);
            base.find_source(&SubmissionArgs { submission: Some(folder), ..args.clone() })
                .map(record_upload)
        }
    }
}

/// Returns whether `direct`, the result of `BaseConfig::find_source`, makes it unnecessary to read
/// the path as an upload.
fn is_final(direct: &Result<Source>, specified_path: Option<&PathBuf>, finder: &Finder) -> bool {
    match (direct, specified_path) {
        (Ok(source), Some(_)) => {
            !is_untested_go(source)
                && !finder.is_partial(source)
                && !finder.starters.is_untouched(source)
        }
        // Without an explicit path, add no starter files to a Rust package or a Go lab, because
        // `cargo test` and `go test` in the student's folder would not get those files either.
        (Ok(source), None) => source.servers().is_none() || !finder.is_partial(source),
        (Err(stop), Some(path)) => stop.code != USAGE || !path.is_dir(),
        (Err(_), None) => true,
    }
}

/// Reads the file or folder `real_path` as `grader class` reads an upload. Archives are unpacked
/// below the folder `unpacked`.
fn read_upload(
    finder: &Finder,
    real_path: &Path,
    unpacked: &Path,
) -> Result<UploadContents<Source>> {
    let workspace = Workspace::new(unpacked).part(&real_path.to_string_lossy());
    grader_base::cache::hold_until_exit(workspace.path());
    grader_base::cache::remove_if_damaged(workspace.path());
    let reader = Reader { finder, assumptions: &Assumptions::new(), has_one_row: false };
    let opened =
        reader.read(&Upload::named(PathBuf::new(), real_path.to_owned()), real_path, &workspace);
    // This fails if nothing had to be unpacked, because the folder then does not exist.
    let _ = grader_base::cache::record_files(workspace.path());
    if opened.is_err() {
        grader_base::cache::check_folder(unpacked, "XDG_CACHE_HOME")?;
    }
    let mut opened = opened?;
    if !opened.has_row_each {
        opened.found.truncate(1);
    }
    Ok(opened)
}

/// The submission that is chosen for a path.
enum Choice {
    /// The submission that `BaseConfig::find_source` found without reading the path as an upload.
    Direct(Source),
    /// The server program to test, if the upload contains several such programs.
    Server(Source),
    /// The folder in which `BaseConfig::find_source` must look for the submission.
    Folder(PathBuf),
}

/// Chooses between the contents of the upload at `real_path` and `direct`, which is the result of
/// `BaseConfig::find_source` for the same path.
fn choose(
    opened: &UploadContents<Source>,
    direct: Option<Result<Source>>,
    real_path: &Path,
) -> Result<Choice> {
    let is_same_folder = opened.folder == real_path;
    let is_unchanged = is_same_folder && opened.notes.is_empty();
    match (&opened.found[..], direct) {
        (_, Some(Ok(direct))) if is_unchanged => Ok(Choice::Direct(direct)),
        // Keep the error of `find_source`. Reading the upload gives a better result only if it
        // finds a server program or files that are not in a package.
        ([Found { package: Ok(source), .. }], Some(Err(stop)))
            if is_unchanged && source.servers().is_none() =>
        {
            Err(stop)
        }
        ([Found { package: Ok(source), .. }], _) => {
            let lab = source.go_package().and_then(|package| package.root.as_deref());
            let lab = lab.filter(|root| root.starts_with(&opened.folder));
            Ok(Choice::Folder(lab.unwrap_or(source.path()).to_owned()))
        }
        (several @ [Found { package: Ok(Source::Command(_)), .. }, _, ..], None | Some(Err(_))) => {
            let only = search::require_single(&opened.folder, several.to_vec()).package;
            only.map(Choice::Server).map_err(Stop::no_package)
        }
        (_, Some(direct)) if is_same_folder => direct.map(Choice::Direct),
        ([Found { package: Err(reason), .. }], _) if is_same_folder => {
            Err(Stop::no_package(reason))
        }
        // Let `find_source` examine the folder. It either finds a Go lab that contains its own
        // tests, or reports why there is no submission.
        _ => Ok(Choice::Folder(skip_wrapper_folders(opened.folder.clone()))),
    }
}

/// Returns the command-line options that create `source` again from `upload` and `starter`.
fn upload_options(source: &Source, upload: &Path, starter: Option<&Path>) -> Vec<OsString> {
    let mut options = source.options();
    if let Some(index) = options.iter().position(|option| option == "-S") {
        options[index + 1] = upload.into();
    }
    options.extend(
        starter.into_iter().flat_map(|path| ["--starter".into(), files::absolute(path).into()]),
    );
    options
}

/// Returns whether `source` contains Go files but no tests. Such files may belong to a server whose
/// `node.toml` is missing.
fn is_untested_go(source: &Source) -> bool {
    source.go_package().is_some_and(|package| {
        let is_test = |entry: walk::Entry| entry.name().to_string_lossy().ends_with(TEST);
        package.course.is_none()
            && package.labs.is_empty()
            && !walk::entries(&package.folder).any(is_test)
    })
}

/// Descends from `folder` as long as the only entry is a subfolder other than `src`, and returns
/// the folder that it reaches.
fn skip_wrapper_folders(folder: PathBuf) -> PathBuf {
    let mut entries = walk::entries(&folder);
    match (entries.next(), entries.next()) {
        (Some(entry), None) if entry.kind.is_dir() && entry.name() != "src" => {
            skip_wrapper_folders(entry.path)
        }
        _ => folder,
    }
}
