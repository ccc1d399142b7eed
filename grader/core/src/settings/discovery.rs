//! Finds the settings files that apply if the user specifies none.
//!
//! Two files can apply at once. The course's file defines the tests and limits, and a student's
//! personal file inside the submission selects runs. A course's file is never dropped: if `grader`
//! may not trust the file, the command stops.

use std::path::{Path, PathBuf};

use reports::replay::COURSE_SETTINGS;
use toml::Table;

use super::{BuildSettings, FILE_NAME, Settings, in_submission, profile, read_text};
use crate::exit::{Result, Stop};
use crate::files::Links;
use crate::{package, terminal};

/// Specifies which discovered settings files may be used. A file is *discovered* if it was found by
/// searching the parent folders, instead of being given on the command line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiscoveredFiles {
    /// The course's file and the personal file are used.
    All,
    /// Like `All`, but if there is no course's file, the copy in a starter's `ci/course` is used.
    WithStarterCopy {
        /// Whether that copy may add code to the build, which runs outside the sandbox. This is
        /// safe only if the user already trusts the whole package, as under `cargo test`.
        may_add_code: bool,
    },
    /// Only a file outside of submissions is used, because the result is meant for the course staff
    /// and not for the submission's author.
    OutsideSubmissions,
    /// No file is used, because the submission's author may have written any of them.
    Untrusted,
    /// No file is used or needed.
    None,
}

/// The keys that cannot change a verdict.
const DISPLAY_KEYS: [&str; 7] =
    ["vlevel", "progress", "color", "jobs", "fail-fast", "history", "cache-size"];

impl Settings {
    /// Reads the settings from `explicit_file`, or else from the files that are found in `folder`
    /// and its parents. Returns the default settings if there is no such file.
    ///
    /// `discovered` specifies which files from the search may be used. `profile` selects a profile.
    ///
    /// # Errors
    /// Fails if a file cannot be read, is invalid, or sets a key that it may not set. Also fails if
    /// `profile` is not found, or if a course's file is found but may not be used.
    pub fn find(
        explicit_file: Option<&Path>,
        profile: Option<&str>,
        folder: &Path,
        discovered: DiscoveredFiles,
    ) -> Result<Self> {
        if let Some(file) = explicit_file {
            return Self::read(file, true, None, profile);
        }
        let personal_file = personal_file(folder, discovered);
        let course_file = course_file(folder, discovered);
        let is_personal_profile = personal_file
            .as_deref()
            .is_some_and(|file| course_file.is_none() || defines_profile(file, profile));
        let personal = personal_file.map(|file| {
            Self::read(&file, false, submission_of(&file), profile.filter(|_| is_personal_profile))
        });
        let personal = personal.transpose()?;
        let course = match course_file {
            Some(file) => {
                Some(Self::read(&file, false, None, profile.filter(|_| !is_personal_profile))?)
            }
            None => without_course_file(folder, discovered)?,
        };
        let settings = match (personal, course) {
            (Some(personal), Some(course)) => course.with_personal(personal),
            (personal, course) => personal.or(course).unwrap_or_default(),
        };
        let has_profile = is_personal_profile
            || settings.file.as_ref().is_some_and(|file| file.profile.is_some());
        match profile.filter(|_| !has_profile) {
            None => Ok(settings),
            Some(name) => Err(Stop::usage(format!(
                "there is no profile `{name}`, because no {FILE_NAME} was found in `{}` or its \
                 parent folders. Pass the settings file with `--config`",
                folder.display()
            ))),
        }
    }

    /// Returns an error if a course's settings file belongs to the submission in `folder`, but is
    /// not the file in use.
    ///
    /// If a course's file is in use, some files do not matter: those inside a submission, those in
    /// the course's own labs, and those in a folder above the file in use. With `gives_points`, no
    /// other file matters, because it may be a part of the student's upload.
    pub fn check_file_near(&self, folder: &Path, gives_points: bool) -> Result<()> {
        if self.file.as_ref().is_some_and(|file| file.is_explicit) {
            return Ok(());
        }
        let Some(nearby_file) = file_with_course_keys(folder) else { return Ok(()) };
        let in_use = self.file.as_ref().and_then(|file| file.path.canonicalize().ok());
        let is_in_use = in_use.is_some() && in_use == nearby_file.canonicalize().ok();
        let is_overruled =
            in_use.filter(|file| submission_of(file).is_none()).is_some_and(|file| {
                gives_points
                    || submission_of(&nearby_file).is_some()
                    || self.build.labs.iter().any(|lab| nearby_file.starts_with(lab))
                    || nearby_file.parent().is_some_and(|folder| file.starts_with(folder))
            });
        if is_in_use || is_overruled {
            return Ok(());
        }
        Err(unused_file_error(&nearby_file, "it searches only the current folder and its parents"))
    }

    /// Returns the course's settings, with the values that the student's `personal` file sets.
    fn with_personal(self, personal: Self) -> Self {
        Self {
            suite: if personal.suite.is_empty() { self.suite } else { personal.suite },
            test: personal.test.or(self.test),
            count: personal.count.or(self.count),
            explore: personal.explore.or(self.explore),
            fail_fast: personal.fail_fast.or(self.fail_fast),
            jobs: personal.jobs.or(self.jobs),
            seed: personal.seed.or(self.seed),
            clock: personal.clock.or(self.clock),
            policy: personal.policy.or(self.policy),
            isolation: personal.isolation.or(self.isolation),
            deny_warnings: personal.deny_warnings.or(self.deny_warnings),
            vlevel: personal.vlevel.or(self.vlevel),
            progress: personal.progress.or(self.progress),
            color: personal.color.or(self.color),
            ..self
        }
    }
}

/// Returns the course's settings file that applies in `folder`, which is the nearest file outside
/// of submissions.
pub(crate) fn course_file(folder: &Path, discovered: DiscoveredFiles) -> Option<PathBuf> {
    let is_allowed = !matches!(discovered, DiscoveredFiles::Untrusted | DiscoveredFiles::None);
    files_above(folder).find(|file| is_allowed && submission_of(file).is_none())
}

/// Returns the personal settings file that applies in `folder`, which is the nearest file inside a
/// submission.
fn personal_file(folder: &Path, discovered: DiscoveredFiles) -> Option<PathBuf> {
    let file = files_above(folder).find(|file| {
        submission_of(file).is_some() && !in_submission::has_only_author_tests(file)
    })?;
    match discovered {
        DiscoveredFiles::All | DiscoveredFiles::WithStarterCopy { .. } => return Some(file),
        DiscoveredFiles::OutsideSubmissions | DiscoveredFiles::Untrusted
            if !has_course_keys(&file) =>
        {
            terminal::tell(&format!(
                "note: the personal settings in `{}` do not apply, because a submission may not \
                 choose how it is graded\n",
                file.display()
            ));
        }
        _ => {}
    }
    None
}

/// Returns the course's settings for `folder` if no trusted file was found.
fn without_course_file(folder: &Path, discovered: DiscoveredFiles) -> Result<Option<Settings>> {
    match discovered {
        DiscoveredFiles::All | DiscoveredFiles::None => Ok(None),
        DiscoveredFiles::WithStarterCopy { may_add_code } => {
            starter_copy(folder).map(|file| read_starter_copy(&file, may_add_code)).transpose()
        }
        DiscoveredFiles::OutsideSubmissions | DiscoveredFiles::Untrusted => {
            let reason = "the submission's author may have written the file";
            file_with_course_keys(folder)
                .map_or(Ok(None), |file| Err(unused_file_error(&file, reason)))
        }
    }
}

/// Reads the tests and limits from the copy of the course's settings in a starter. The other keys
/// of that file configure the CI workflow, and are left out.
fn read_starter_copy(file: &Path, may_add_code: bool) -> Result<Settings> {
    let copy = Settings::read(file, false, None, None)?;
    let BuildSettings { labs, dependencies, allow_unsafe, .. } = &copy.build;
    if !may_add_code && (!labs.is_empty() || !dependencies.is_empty() || *allow_unsafe) {
        return Err(unused_file_error(
            file,
            "the file adds code that `grader` would have to trust",
        ));
    }
    let Settings { build, labs, limits, suites, tests, suite_time_limit, .. } = copy;
    Ok(Settings {
        build,
        labs,
        limits,
        suites,
        tests,
        suite_time_limit,
        clock: copy.clock,
        policy: copy.policy,
        deny_warnings: copy.deny_warnings,
        go: super::GoSettings { toolchain: None, tests: None, ..copy.go },
        file: copy.file,
        ..Settings::default()
    })
}

/// Returns the nearest file for `folder` that would change verdicts, regardless of who wrote it.
fn file_with_course_keys(folder: &Path) -> Option<PathBuf> {
    files_above(folder).find(|file| has_course_keys(file)).or_else(|| starter_copy(folder))
}

/// Returns whether `file` sets more than personal preferences. An unreadable file may do so.
fn has_course_keys(file: &Path) -> bool {
    read_table(file).is_none_or(|table| match submission_of(file) {
        Some(_) => !in_submission::refused_keys(&table).is_empty(),
        None => table.keys().any(|key| !DISPLAY_KEYS.contains(&key.as_str())),
    })
}

fn unused_file_error(file: &Path, reason: &str) -> Stop {
    Stop::usage(format!(
        "the settings file `{}` can change the results, but `grader` does not apply it by default, \
         because {reason}. If the course wrote this file, pass it with `--config`. To use no \
         settings, pass `--config /dev/null`",
        file.display()
    ))
}

fn defines_profile(file: &Path, name: Option<&str>) -> bool {
    let profiles = read_table(file).and_then(|mut table| table.remove(profile::PROFILE_KEY));
    profiles.zip(name).is_some_and(|(profiles, name)| profiles.get(name).is_some())
}

pub(super) fn read_table(file: &Path) -> Option<Table> {
    read_text(file, Links::Refused).ok()?.parse().ok()
}

/// Returns the folder of the submission that contains `file`.
pub(super) fn submission_of(file: &Path) -> Option<&Path> {
    file.parent().and_then(package::enclosing_submission)
}

/// Returns the settings files in `folder` and its parent folders, nearest first.
pub(super) fn files_above(folder: &Path) -> impl Iterator<Item = PathBuf> {
    folder.ancestors().map(|ancestor| ancestor.join(FILE_NAME)).filter(|file| file.is_file())
}

/// Returns the copy of the course's settings in the starter that contains `folder`.
fn starter_copy(folder: &Path) -> Option<PathBuf> {
    folder.ancestors().map(|ancestor| ancestor.join(COURSE_SETTINGS)).find(|file| file.is_file())
}
