//! Remembers what cargo answered, as long as nothing has changed that it would look at. To find
//! that nothing is to be built takes cargo longer than most tests take.

use std::collections::BTreeSet;
use std::fs::{self, Metadata};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::SystemTime;
use std::{env, io};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

use crate::files;

/// The place for the answer to one command.
pub(super) struct Memo {
    file: PathBuf,
    /// Files that cargo obeys, whether they exist or not.
    settings: Vec<PathBuf>,
    /// When the command could first have read anything.
    start: SystemTime,
}

#[derive(Serialize, Deserialize)]
struct Entry<T> {
    answer: T,
    files: Vec<(PathBuf, Option<Stamp>)>,
}

/// A file's inode, length and time of change; any write gives another.
type Stamp = (u64, u64, i64, i64);

impl Memo {
    /// The memo in `target` for `command`, which is started in `folder` and uses `compiler`.
    pub(super) fn new(command: &Command, folder: &Path, target: &Path, compiler: &Path) -> Self {
        let is_read =
            |name: &str| ["CARGO", "RUST", "CC", "PATH"].iter().any(|it| name.starts_with(it));
        let variables = env::vars_os().filter(|(name, _)| is_read(&name.to_string_lossy()));
        let all =
            format!("{command:?} {:?} {}", variables.collect::<BTreeSet<_>>(), compiler.display());
        let home = env::var_os("CARGO_HOME").map(PathBuf::from);
        let home = home.or_else(|| Some(env::home_dir()?.join(".cargo")));
        let places = folder.ancestors().map(|up| up.join(".cargo")).chain(home);
        let settings = places.flat_map(|place| [place.join("config.toml"), place.join("config")]);
        Self {
            file: target.join(format!("grader/cargo/{:016x}.json", xxh3_64(all.as_bytes()))),
            settings: settings.chain([compiler.to_owned()]).collect(),
            start: SystemTime::now(),
        }
    }

    /// The answer, if it still holds.
    pub(super) fn recall<T: DeserializeOwned>(&self) -> Option<T> {
        let Entry { answer, files } = serde_json::from_slice(&fs::read(&self.file).ok()?).ok()?;
        files.iter().all(|(file, before)| stamp(file) == *before).then_some(answer)
    }

    /// Keeps `answer` for as long as `manifests`, `outputs` and the sources that the `lists` name
    /// stay as they are. Where that cannot be known, cargo is asked again.
    pub(super) fn keep(
        &self,
        answer: impl Serialize,
        manifests: Vec<PathBuf>,
        lists: &[PathBuf],
        outputs: Vec<PathBuf>,
    ) {
        let Ok(sources) = lists.iter().map(|list| sources(list)).collect::<io::Result<Vec<_>>>()
        else {
            return;
        };
        let inputs: BTreeSet<PathBuf> =
            sources.into_iter().flatten().chain(manifests).chain(self.settings.clone()).collect();
        // Cargo may have missed a change that was made while it worked.
        let is_older = |file: &PathBuf| {
            file.metadata().and_then(|it| it.modified()).map_or(true, |time| time < self.start)
        };
        if inputs.iter().all(is_older) {
            let files = inputs.into_iter().chain(outputs).map(|file| (file.clone(), stamp(&file)));
            let entry = serde_json::to_vec(&Entry { answer, files: files.collect() });
            let _ = fs::create_dir_all(self.file.parent().unwrap_or(&self.file))
                .and_then(|()| files::write_if_changed(&self.file, entry?));
        }
    }
}

fn stamp(file: &Path) -> Option<Stamp> {
    let of = |it: Metadata| (it.ino(), it.len(), it.mtime(), it.mtime_nsec());
    file.metadata().ok().map(of)
}

/// The files that cargo's dep-info file `list` names, in the syntax of make.
fn sources(list: &Path) -> io::Result<Vec<PathBuf>> {
    let text = fs::read_to_string(list)?.replace("\\ ", "\0");
    let (_, names) = text.split_once(": ").ok_or(io::ErrorKind::InvalidData)?;
    let files = names.split_whitespace().map(|name| PathBuf::from(name.replace('\0', " ")));
    let is_there = |file: PathBuf| {
        if file.is_absolute() && file.is_file() {
            Ok(file)
        } else {
            Err(io::ErrorKind::NotFound.into())
        }
    };
    files.map(is_there).collect()
}
