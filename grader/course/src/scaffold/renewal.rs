//! Writes the files for other machines into a folder that has work in it.
//!
//! A record in the folder has the checksum of each file as it was written. A file that still has
//! it is replaced. Any other is somebody's work: it stays, and the new one is put beside it.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::Component::Normal;
use std::path::Path;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::draft::File;
use super::earlier::Earlier;
use super::installer::Installer;
use super::{ci, course, folder};
use crate::cli::Ci;
use crate::exit::{Result, Stop, WRITE_FAILED};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::settings::{self, Settings};

/// Where the record is. Graders take that folder for clutter, so it is no part of a submission.
const RECORD: &str = ".devcontainer/written.toml";

/// Bytes that a file of ours may have.
pub(super) const CAP: u64 = 256 << 20;

/// The record of the files that were written into a folder.
#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct Record {
    /// The lab, if somebody named it.
    pub lab: Option<String>,
    /// Whether a course's settings went into the files.
    pub has_settings: bool,
    /// The profile of those settings, if one was chosen.
    pub profile: Option<String>,
    /// The checksum of each file, by its path.
    files: BTreeMap<String, String>,
}

/// The effect of a renewal on one file.
#[derive(Debug, PartialEq, Eq)]
pub enum Change {
    /// It is there as it would be written.
    None,
    /// It was not there.
    Added,
    /// An earlier one of ours is replaced.
    Renewed,
    /// Somebody has changed it, and we have no newer one.
    Kept,
    /// Somebody has changed it, and the new one at this path is still to be merged.
    Pending(String),
    /// Somebody has changed or written it, and the new one has this path.
    Beside(String),
}

impl Record {
    /// The record of `files`, which were made with `settings`.
    pub fn of(files: &[File], settings: &Settings, lab: Option<String>) -> Self {
        let is_service = |file: &File| Ci::all().any(|it| it.file() == file.path);
        let has_grades =
            settings.starter.is_some() || course::carried(settings).is_ok_and(|own| own.is_some());
        let has_settings = course::has_own_tests(settings)
            || (has_grades && files.iter().any(is_service))
            || settings.build.changes_judge()
            || settings.download.each().next().is_some()
            || settings.go.tests.is_some();
        let files = files.iter().map(|file| (file.path.clone(), checksum(&file.contents)));
        let profile = settings.file.as_ref().and_then(|it| it.profile.clone());
        let profile = profile.filter(|_| has_settings);
        Self { lab, has_settings, profile, files: files.collect() }
    }

    /// The record in `folder`; an empty one if there is none.
    pub fn read(folder: &Path) -> Result<Self> {
        let file = folder.join(RECORD);
        if file.symlink_metadata().is_err() {
            return Ok(Self::default());
        }
        let wrong = |why| Stop::usage(format!("{}{why}; restore it or delete it", file.display()));
        let bytes = files::bytes(&file, SETTINGS_CAP, Links::Followed);
        let bytes = bytes.map_err(|why| wrong(format!(" {why}")))?;
        settings::parse(&files::decoded(&bytes).0).map_err(|why| wrong(format!("{why:#}")))
    }

    /// The record as a file of the folder.
    pub fn file(&self) -> File {
        let head = "# By these checksums, `grader setup` knows which files nobody has changed.\n";
        File::new(RECORD, head.to_owned() + &toml::to_string(self).expect("texts are always TOML"))
    }

    /// Whether `folder` has our files for `service`.
    pub fn has(&self, service: Ci, folder: &Path) -> bool {
        let Some(there) = read(folder, service.file()) else { return false };
        // Without a record, a file of ours is one that names what we put beside it.
        let names = |file: &str| there.windows(file.len()).any(|it| it == file.as_bytes());
        self.files.contains_key(service.file())
            || [ci::ARCHIVE, "toolkit.tar.gz", "def install_grader"].into_iter().any(names)
    }

    /// Writes `files` and their record `new` into `folder`, whose record this is. Returns what has
    /// happened to each file.
    pub fn renew(
        &self,
        folder: &Path,
        files: &[File],
        new: &Self,
        installer: &Installer<'_>,
    ) -> Result<Vec<Change>> {
        // A record says all that there is to know.
        let earlier = if self.files.is_empty() {
            Earlier::read(folder, installer)
        } else {
            Earlier::default()
        };
        let changes: Vec<_> = files.iter().map(|it| self.change(folder, it, &earlier)).collect();
        let write = |file: &File| {
            folder::write(folder, file).map_err(|error| {
                let place = folder.join(&file.path);
                Stop::new(WRITE_FAILED, format!("cannot write {}: {error}", place.display()))
            })
        };
        for (file, change) in files.iter().zip(&changes) {
            match change {
                Change::None | Change::Kept | Change::Pending(_) => {}
                Change::Added | Change::Renewed => write(file)?,
                Change::Beside(path) => write(&File { path: path.clone(), ..file.clone() })?,
            }
        }
        write(&new.file())?;
        Ok(changes)
    }

    /// Removes the copies of tests that the course has dropped or renamed, since they would still
    /// be compiled. Returns their paths. One that somebody has changed is only renamed, and comes
    /// with its new path.
    pub fn remove_stale(&self, folder: &Path, new: &Self) -> Result<Vec<(&str, Option<String>)>> {
        let is_stale = |path: &str| {
            let is_renewed = |top: &&str| new.files.keys().any(|it| it.starts_with(top));
            let is_plain = Path::new(path).components().all(|it| matches!(it, Normal(_)));
            let is_copy = ci::COPIES.into_iter().filter(is_renewed).any(|it| path.starts_with(it));
            is_copy && is_plain && !new.files.contains_key(path)
        };
        let mut stale = Vec::new();
        for (path, sum) in self.files.iter().filter(|(path, _)| is_stale(path)) {
            let Some(there) = read(folder, path) else { continue };
            let kept = (checksum(&there) != *sum).then(|| {
                let mut kept = format!("{path}.dropped");
                while folder.join(&kept).symlink_metadata().is_ok() {
                    kept.push_str(".dropped");
                }
                kept
            });
            let place = folder.join(path);
            let done = match &kept {
                Some(kept) => std::fs::rename(&place, folder.join(kept)),
                None => std::fs::remove_file(&place),
            };
            done.map_err(|error| {
                Stop::new(WRITE_FAILED, format!("cannot remove {}: {error}", place.display()))
            })?;
            stale.push((path.as_str(), kept));
        }
        Ok(stale)
    }

    fn change(&self, folder: &Path, file: &File, earlier: &Earlier) -> Change {
        let is_free = |path: &str| folder.join(path).symlink_metadata().is_err();
        let sum_at = |path: &str| read(folder, path).map(|there| checksum(&there));
        let (new, recorded) = (checksum(&file.contents), self.files.get(&file.path));
        let is_ours =
            |path: &str| sum_at(path).is_some_and(|it| it == new || Some(&it) == recorded);
        let is_earlier = || read(folder, &file.path).is_some_and(|there| earlier.wrote(&there));
        if is_free(&file.path) {
            Change::Added
        } else if sum_at(&file.path).as_ref() == Some(&new) {
            Change::None
        } else if is_ours(&file.path) || is_earlier() {
            Change::Renewed
        } else if recorded == Some(&new) || earlier.wrote(&file.contents) {
            let beside = format!("{}.new", file.path);
            if is_free(&beside) { Change::Kept } else { Change::Pending(beside) }
        } else {
            let mut beside = format!("{}.new", file.path);
            while !is_free(&beside) && !is_ours(&beside) {
                beside.push_str(".new");
            }
            Change::Beside(beside)
        }
    }
}

/// The contents of a file. A link is somebody's own arrangement, so it is not followed.
pub(super) fn read(folder: &Path, path: &str) -> Option<Vec<u8>> {
    files::bytes(&folder.join(path), CAP, Links::Refused).ok()
}

/// The SHA-256 of `contents`. Of a text, it ignores what git and editors change by themselves: the
/// byte order mark and the ends of lines.
pub(super) fn checksum(contents: &[u8]) -> String {
    let sum = match str::from_utf8(contents) {
        Ok(text) => {
            let lines = text.trim_start_matches('\u{feff}').trim_end().lines().map(str::trim_end);
            Sha256::digest(lines.collect::<Vec<_>>().join("\n"))
        }
        Err(_) => Sha256::digest(contents),
    };
    sum.iter().fold(String::new(), |mut text, byte| {
        let _ = write!(text, "{byte:02x}");
        text
    })
}
