//! Writes the generated CI and dev container files into an existing folder, without overwriting the
//! user's changes.
//!
//! A record in the folder stores the checksum of each generated file. A file that still has its
//! recorded checksum is replaced. Any other file is treated as the user's work and is kept, and the
//! new version is written next to it.

use std::collections::BTreeMap;
use std::path::Component::Normal;
use std::path::Path;

use serde::{Deserialize, Serialize};

use super::draft::File;
use super::{ci, course, folder};
use crate::cli::CiService;
use crate::exit::{Result, Stop, WRITE_FAILED};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::settings::{self, Settings};

/// Path of the file that records the checksums of the generated files. Grading ignores the
/// `.devcontainer` folder, so this file is not part of a submission.
const RECORD_PATH: &str = ".devcontainer/written.toml";

/// Maximum size of a generated file, in bytes.
const MAX_FILE_BYTES: u64 = 256 << 20;

/// The record of the files that the grader generated in a folder, with their checksums.
#[derive(Debug, Default, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct GeneratedFiles {
    /// The name of the lab, if the user specified it explicitly.
    pub lab: Option<String>,
    /// Whether the generated files depend on a course's settings.
    pub has_settings: bool,
    /// The settings profile that the files were generated with, if one was selected.
    pub profile: Option<String>,
    /// The checksum of each generated file, keyed by its path.
    files: BTreeMap<String, String>,
}

/// The effect of an update on one generated file.
#[derive(Debug, PartialEq, Eq)]
pub enum FileChange {
    /// The file already has the contents that would be written.
    Unchanged,
    /// The file did not exist, and is created.
    Added,
    /// The file is an unmodified older version, and is replaced.
    Replaced,
    /// The user has modified the file, and there is no newer generated version.
    UserModified,
    /// The user has modified the file. An earlier update wrote the new version to the given path,
    /// and the user has not merged it yet.
    MergePending(String),
    /// The user has modified or created the file, so the new version is written to the given path.
    WrittenBeside(String),
}

impl GeneratedFiles {
    /// Creates the record for `files`, which were generated with `settings`.
    pub fn from_files(files: &[File], settings: &Settings, lab: Option<String>) -> Self {
        let is_service =
            |file: &File| CiService::all().any(|service| service.entry_file() == file.path);
        let has_grading_settings = settings.starter.is_some()
            || course::grading_settings(settings).is_ok_and(|table| table.is_some());
        let has_settings = course::has_own_tests(settings)
            || (has_grading_settings && files.iter().any(is_service))
            || settings.build.needs_custom_judge()
            || settings.download.archives().next().is_some()
            || settings.go.tests.is_some();
        let files = files.iter().map(|file| (file.path.clone(), checksum(&file.contents)));
        let profile = settings.file.as_ref().and_then(|file| file.profile.clone());
        let profile = profile.filter(|_| has_settings);
        Self { lab, has_settings, profile, files: files.collect() }
    }

    /// Reads the record of generated files in `folder`. Returns an empty record if the folder has
    /// none.
    pub fn read(folder: &Path) -> Result<Self> {
        let file = folder.join(RECORD_PATH);
        if file.symlink_metadata().is_err() {
            return Ok(Self::default());
        }
        let usage_error = |reason| {
            Stop::usage(format!(
                "{}{reason}. `grader setup` stores checksums in this file. Restore the file or \
                 delete it",
                file.display()
            ))
        };
        let bytes = files::bytes(&file, SETTINGS_CAP, Links::Followed);
        let bytes = bytes.map_err(|error| usage_error(format!(" {error}")))?;
        settings::parse(&files::decoded(&bytes).0)
            .map_err(|error| usage_error(format!("{error:#}")))
    }

    /// Serializes the record into the file that is stored in the project's folder.
    pub fn to_file(&self) -> File {
        let head =
            "# `grader setup` uses these checksums to detect which generated files you edited.\n";
        File::new(
            RECORD_PATH,
            head.to_owned() + &toml::to_string(self).expect("texts are always TOML"),
        )
    }

    /// Returns whether `folder` contains the generated files for `service`.
    pub fn has_service(&self, service: CiService, folder: &Path) -> bool {
        let Some(contents) = read(folder, service.entry_file()) else { return false };
        // A file that is not in the record still counts as generated if it mentions the toolkit
        // archive or the install function.
        let mentions =
            |file: &str| contents.windows(file.len()).any(|window| window == file.as_bytes());
        self.files.contains_key(service.entry_file())
            || [ci::ARCHIVE_PATH, "toolkit.tar.gz", "def install_grader"].into_iter().any(mentions)
    }

    /// Writes `files` and their record `new` into `folder`. `self` is the record that is currently
    /// stored in `folder`. Returns what happened to each file.
    pub fn update_files(
        &self,
        folder: &Path,
        files: &[File],
        new: &Self,
    ) -> Result<Vec<FileChange>> {
        let changes: Vec<_> = files.iter().map(|file| self.plan_change(folder, file)).collect();
        let write = |file: &File| {
            folder::write(folder, file).map_err(|error| {
                let full_path = folder.join(&file.path);
                Stop::new(WRITE_FAILED, format!("cannot write `{}`: {error}", full_path.display()))
            })
        };
        for (file, change) in files.iter().zip(&changes) {
            match change {
                FileChange::Unchanged | FileChange::UserModified | FileChange::MergePending(_) => {}
                FileChange::Added | FileChange::Replaced => write(file)?,
                FileChange::WrittenBeside(path) => {
                    write(&File { path: path.clone(), ..file.clone() })?;
                }
            }
        }
        write(&new.to_file())?;
        Ok(changes)
    }

    /// Removes stale copies of tests, which cargo would otherwise still compile. A copy is stale if
    /// the course has deleted or renamed the test. If the user has modified a stale copy, the copy
    /// is renamed instead of removed. Returns the path of each stale copy, and its new path if it
    /// was renamed.
    pub fn remove_stale(&self, folder: &Path, new: &Self) -> Result<Vec<(&str, Option<String>)>> {
        let is_stale = |path: &str| {
            let is_regenerated =
                |top: &&str| new.files.keys().any(|new_path| new_path.starts_with(top));
            let is_plain = Path::new(path).components().all(|part| matches!(part, Normal(_)));
            let is_copy = ci::COURSE_COPY_FOLDERS
                .into_iter()
                .filter(is_regenerated)
                .any(|top| path.starts_with(top));
            is_copy && is_plain && !new.files.contains_key(path)
        };
        let mut stale = Vec::new();
        for (path, sum) in self.files.iter().filter(|(path, _)| is_stale(path)) {
            let Some(contents) = read(folder, path) else { continue };
            let backup_path = (checksum(&contents) != *sum).then(|| {
                let mut backup_path = format!("{path}.dropped");
                while folder.join(&backup_path).symlink_metadata().is_ok() {
                    backup_path.push_str(".dropped");
                }
                backup_path
            });
            let full_path = folder.join(path);
            let result = match &backup_path {
                Some(backup_path) => std::fs::rename(&full_path, folder.join(backup_path)),
                None => std::fs::remove_file(&full_path),
            };
            result.map_err(|error| {
                Stop::new(WRITE_FAILED, format!("cannot remove `{}`: {error}", full_path.display()))
            })?;
            stale.push((path.as_str(), backup_path));
        }
        Ok(stale)
    }

    fn plan_change(&self, folder: &Path, file: &File) -> FileChange {
        let is_free = |path: &str| folder.join(path).symlink_metadata().is_err();
        let sum_at = |path: &str| read(folder, path).map(|contents| checksum(&contents));
        let (new, recorded) = (checksum(&file.contents), self.files.get(&file.path));
        let is_generated =
            |path: &str| sum_at(path).is_some_and(|sum| sum == new || Some(&sum) == recorded);
        if is_free(&file.path) {
            FileChange::Added
        } else if sum_at(&file.path).as_ref() == Some(&new) {
            FileChange::Unchanged
        } else if is_generated(&file.path) {
            FileChange::Replaced
        } else if recorded == Some(&new) {
            let new_path = format!("{}.new", file.path);
            if is_free(&new_path) {
                FileChange::UserModified
            } else {
                FileChange::MergePending(new_path)
            }
        } else {
            let mut new_path = format!("{}.new", file.path);
            while !is_free(&new_path) && !is_generated(&new_path) {
                new_path.push_str(".new");
            }
            FileChange::WrittenBeside(new_path)
        }
    }
}

/// Returns the contents of the file `path` in `folder`, or `None` if it cannot be read. Symlinks
/// are not followed, because a generated file is never a symlink.
fn read(folder: &Path, path: &str) -> Option<Vec<u8>> {
    files::bytes(&folder.join(path), MAX_FILE_BYTES, Links::Refused).ok()
}

/// Returns the SHA-256 checksum of `contents` as a hex string. For text, ignores the byte order
/// mark, line endings and trailing whitespace, because git and editors change these automatically.
pub(super) fn checksum(contents: &[u8]) -> String {
    let Ok(text) = str::from_utf8(contents) else { return files::sha256_hex(contents) };
    let lines = text.trim_start_matches('\u{feff}').trim_end().lines().map(str::trim_end);
    files::sha256_hex(lines.collect::<Vec<_>>().join("\n"))
}
