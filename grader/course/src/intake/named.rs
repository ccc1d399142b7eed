//! The submission that `-S` names, where it is an archive or only the files that a student wrote.

use std::env;
use std::path::{Path, PathBuf};

use confine::walk;
use etcetera::base_strategy::{BaseStrategy, Xdg};
use go_labs::plan::TEST;
use go_labs::plan::course::Course;
use grader_intake::package::reader::Reader;
use grader_intake::unpack::workspace::Workspace;
use grader_intake::upload::Upload;
use grader_ledger::hand_in::Assumptions;

use super::digests::Digests;
use super::finder::{Finder, Lab};
use super::starter::Starters;
use crate::cli::SubmissionArgs;
use crate::exit::{Result, Stop, USAGE};
use crate::plan::Base;
use crate::plan::search::{self, Found};
use crate::plan::submission::Source;
use crate::{files, terminal};

/// The submission that the flags or the settings name.
pub fn source(args: &SubmissionArgs, base: &Base) -> Result<Source> {
    noted_source(args, base, &mut Vec::new())
}

/// Like [`source`], and adds the `notes` on what was chosen and supplied.
pub fn noted_source(args: &SubmissionArgs, base: &Base, notes: &mut Vec<String>) -> Result<Source> {
    let settings = &base.settings;
    let is_other = args.harness.is_some() || args.reference;
    let named = args.submission.as_ref().or(settings.submission.as_ref());
    let starter = args.starter.starter.as_deref().or(settings.starter.as_deref());
    let (starters, digests) = (Starters::new(starter)?, Digests::default());
    let mut finder = Finder { lab: Lab::Any, starters, digests };
    let place = named.map_or(Path::new("."), PathBuf::as_path);
    let is_file = place.is_file() && !place.ends_with("Cargo.toml");
    let is_whole = |source: &Source| match named {
        _ if is_other => true,
        Some(_) if is_untested_go(source) => false,
        Some(_) => !finder.is_partial(source) && !finder.starters.is_untouched(source),
        // In the student's own folder, `cargo test` and `go test` get no further files either.
        None => source.servers().is_none() || !finder.is_partial(source),
    };
    let plain = match (!is_file || is_other).then(|| base.source(args)) {
        Some(Ok(source)) if is_whole(&source) => return Ok(source),
        Some(Err(stop)) if stop.code != USAGE || !place.is_dir() || named.is_none() || is_other => {
            return Err(stop);
        }
        plain => plain,
    };
    let tests = args.go.tests.as_deref().or(settings.go.tests.as_deref());
    let real = place.canonicalize().unwrap_or_else(|_| files::absolute(place));
    finder.lab = match tests {
        Some(tests) => Lab::Go(Course::read(tests, &settings.go, Some(&real))?),
        None if settings.build.rust_only => Lab::Rust,
        None => Lab::Any,
    };
    let cache = Xdg::new().map_or_else(|_| env::temp_dir(), |folders| folders.cache_dir());
    let workspace = Workspace::new(&cache.join("grader/unpacked")).part(&real.to_string_lossy());
    let reader = Reader { finder: &finder, assumptions: &Assumptions::new(), has_one_row: false };
    let mut opened =
        reader.read(&Upload::named(PathBuf::new(), real.clone()), &real, &workspace)?;
    if !opened.has_row_each {
        opened.found.truncate(1);
    }
    let folder = match (&opened.found[..], plain) {
        (_, Some(Ok(plain))) if opened.notes.is_empty() && opened.folder == real => {
            return Ok(plain);
        }
        // Only the search for servers and for single files goes beyond that of `base`.
        ([Found { package: Ok(source), .. }], Some(Err(stop)))
            if opened.notes.is_empty() && opened.folder == real && source.servers().is_none() =>
        {
            return Err(stop);
        }
        ([Found { package: Ok(source), .. }], _) => {
            let lab = source.go().and_then(|package| package.root.as_deref());
            lab.filter(|root| root.starts_with(&opened.folder)).unwrap_or(source.path()).to_owned()
        }
        (several @ [Found { package: Ok(Source::Command(_)), .. }, _, ..], None | Some(Err(_))) => {
            let only = search::only(&opened.folder, several.to_vec()).package;
            return only.map_err(Stop::no_package);
        }
        (_, Some(plain)) if opened.folder == real => return plain,
        ([Found { package: Err(why), .. }], _) if opened.folder == real => {
            return Err(Stop::no_package(why));
        }
        // A lab in Go with its own tests, or the reason why there is no submission.
        _ => innermost(opened.folder.clone()),
    };
    opened.notes.iter().for_each(|note| terminal::tell(&format!("note: {note}\n")));
    notes.extend(opened.notes);
    base.source(&SubmissionArgs { submission: Some(folder), ..args.clone() })
}

/// Whether `source` has Go files and no tests. They may be a server's, without its `node.toml`.
fn is_untested_go(source: &Source) -> bool {
    source.go().is_some_and(|package| {
        let is_test = |entry: walk::Entry| entry.name().to_string_lossy().ends_with(TEST);
        package.course.is_none()
            && package.labs.is_empty()
            && !walk::entries(&package.folder).any(is_test)
    })
}

/// `folder`, or the folder in it as long as there is nothing else.
fn innermost(folder: PathBuf) -> PathBuf {
    let mut entries = walk::entries(&folder);
    match (entries.next(), entries.next()) {
        (Some(only), None) if only.kind.is_dir() && only.name() != "src" => innermost(only.path),
        _ => folder,
    }
}
