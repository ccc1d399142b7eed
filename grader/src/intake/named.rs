//! The submission that `-S` names, where it is an archive or only the files that a student wrote.

use std::path::{Path, PathBuf};
use std::{env, fs};

use etcetera::base_strategy::{BaseStrategy, Xdg};

use super::finder::{Finder, Lab, lacks_library};
use super::starter::Starters;
use super::upload::Upload;
use super::workspace::Workspace;
use crate::exit::{Result, Stop, USAGE};
use crate::plan::go::course::Course;
use crate::plan::search::Found;
use crate::plan::submission::Source;
use crate::settings::Settings;
use crate::{files, terminal};

/// The submission at `place`. `find` is the search in a folder that needs no unpacking; `tests` and
/// `starter` are the course's folders.
pub(crate) fn source(
    place: &Path,
    (tests, starter): (Option<&Path>, Option<&Path>),
    settings: &Settings,
    find: impl Fn(&Path) -> Result<Source>,
) -> Result<Source> {
    let is_file = place.is_file() && !place.ends_with("Cargo.toml");
    let plain = (!is_file).then(|| find(place));
    let is_settled = |found: &Result<Source>| match found {
        Ok(source) => !lacks_library(source),
        Err(stop) => stop.code != USAGE || !place.is_dir(),
    };
    if plain.as_ref().is_some_and(is_settled) {
        return plain.unwrap_or_else(|| find(place));
    }
    let real = place.canonicalize().unwrap_or_else(|_| files::absolute(place));
    let lab = match tests {
        Some(tests) => Lab::Go(Course::read(tests, &settings.go, Some(&real))?),
        None => Lab::Any,
    };
    let finder = Finder { lab, starters: Starters::new(starter)? };
    let cache = Xdg::new().map_or_else(|_| env::temp_dir(), |folders| folders.cache_dir());
    let workspace = Workspace::new(&cache.join("grader/unpacked")).part(&real.to_string_lossy());
    let opened = Upload::of(real.clone()).open(&finder, &real, &workspace)?;
    let folder = match (&opened.found[..], plain) {
        ([Found { package: Ok(Source::Go(_)), .. }], _) => opened.folder.clone(),
        ([Found { package: Ok(source), .. }], _) => source.path().to_owned(),
        (_, Some(plain)) if opened.folder == real => return plain,
        ([Found { package: Err(why), .. }], _) if opened.folder == real => {
            return Err(Stop::usage(why));
        }
        // A lab in Go with its own tests, or the reason why there is no submission.
        _ => innermost(opened.folder.clone()),
    };
    opened.notes.iter().for_each(|note| terminal::tell(&format!("note: {note}\n")));
    find(&folder)
}

/// `folder`, or the folder in it as long as there is nothing else.
fn innermost(folder: PathBuf) -> PathBuf {
    let mut entries = fs::read_dir(&folder).into_iter().flatten().flatten();
    match (entries.next(), entries.next()) {
        (Some(only), None) if only.path().is_dir() && only.file_name() != "src" => {
            innermost(only.path())
        }
        _ => folder,
    }
}
