//! Restricts a settings file inside a submission. Such a file is untrusted, because the
//! submission's author wrote it.
//!
//! On their own machines, students may use the file to choose which suites to run and how often.
//! The file may not control how the submission is built, judged or sandboxed, how points are
//! awarded, or which files are written. Graders keep their settings file outside the submission, or
//! specify it explicitly.
//!
//! The file may also define scenarios as tests. These tests are never part of a grade.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use toml::{Table, Value};

use super::discovery::{files_above, read_table, submission_of};
use super::{FILE_NAME, Settings, TestChange, TestSettings, profile};
use crate::exit::{Result, Stop};
use crate::files::Links;
use crate::terminal;

/// The keys that a submission's settings file may set. They only select runs and control the
/// output. None of them refers to another file, starts a program or affects points.
const ALLOWED_KEYS: &[&str] = &[
    "suite",
    "test",
    "count",
    "explore",
    "fail-fast",
    "jobs",
    "seed",
    "clock",
    "policy",
    "deny-warnings",
    "vlevel",
    "progress",
    "color",
];

/// Key of the table in which a submission's settings file defines the author's own tests.
const TESTS_KEY: &str = "tests";

/// Returns whether `[tests]` exists and each of its entries only defines a scenario, with an
/// optional description. Entries may not set points or limits.
fn has_only_scenarios(file: &Table) -> bool {
    let is_scenario = |test: &Table| {
        test.contains_key("scenario")
            && test.keys().all(|key| key == "scenario" || key == "description")
    };
    let tests = file.get(TESTS_KEY).and_then(Value::as_table);
    tests.is_some_and(|tests| tests.values().all(|test| test.as_table().is_some_and(is_scenario)))
}

/// Returns whether `file` contains nothing except tests that the submission's author defined.
pub(super) fn has_only_author_tests(file: &Path) -> bool {
    read_table(file).is_some_and(|table| table.len() == usize::from(has_only_scenarios(&table)))
}

impl Settings {
    /// Returns the tests that the submission's author defined in the submission's settings file,
    /// keyed by test ID. The submission is in `folder`.
    pub(crate) fn author_tests(&self, folder: &Path) -> Result<BTreeMap<String, TestChange>> {
        let explicit_file = self.file.as_ref().filter(|file| file.is_explicit);
        let file = files_above(folder).next().filter(|file| {
            submission_of(file).is_some()
                && explicit_file.is_none_or(|explicit_file| {
                    explicit_file.path.canonicalize().ok() != file.canonicalize().ok()
                })
        });
        let Some(file) = file else { return Ok(BTreeMap::new()) };
        let text = super::read_text(&file, Links::Refused)?;
        let settings: Self = super::parse(&text)
            .map_err(|error| Stop::usage(format!("{}{error:#}", file.display())))?;
        let tests = settings.tests.into_iter().filter(|(_, test)| test.scenario.is_some());
        let to_change = |TestSettings { scenario, description, .. }| TestChange {
            scenario,
            description,
            is_from_submission: true,
            ..TestChange::default()
        };
        Ok(tests.map(|(id, test)| (id, to_change(test))).collect())
    }
}

/// Returns the keys of `table` that a file inside a submission may not set.
pub(super) fn refused_keys(table: &Table) -> Vec<&String> {
    partition_keys(table).1
}

/// Splits the keys of `table` into those that a file inside a submission may set, and the rest.
fn partition_keys(table: &Table) -> (Vec<&String>, Vec<&String>) {
    // The file may set `isolation` only to `full`. Even `full` is refused if the file has a
    // profile, because a profile could lower the isolation again.
    let is_full_isolation = table.get("isolation").and_then(Value::as_str) == Some("full")
        && !table.contains_key(profile::PROFILE_KEY);
    let is_allowed = |key: &&String| {
        ALLOWED_KEYS.contains(&key.as_str()) || (*key == "isolation" && is_full_isolation)
    };
    let profiles = table.get(profile::PROFILE_KEY).and_then(Value::as_table);
    let in_profiles = profiles.into_iter().flat_map(Table::values).filter_map(Value::as_table);
    let keys = table.keys().filter(|key| *key != profile::PROFILE_KEY || profiles.is_none());
    let keys = keys.filter(|key| *key != TESTS_KEY || !has_only_scenarios(table));
    let keys: BTreeSet<&String> = keys.chain(in_profiles.flat_map(Table::keys)).collect();
    keys.into_iter().partition(is_allowed)
}

/// Validates `text`, the contents of the settings file `file` inside the submission `package`.
/// Prints a note that lists the keys that the file sets.
///
/// # Errors
/// Returns a one-line error with the file name and the keys if the file sets keys that are not
/// allowed.
pub(super) fn check_allowed_keys(text: &str, file: &Path, package: &Path) -> Result<()> {
    // Invalid TOML is ignored here, because it is reported when the settings are parsed.
    let Ok(table) = text.parse::<Table>() else { return Ok(()) };
    let (allowed, refused) = partition_keys(&table);
    let format_keys = |keys: &[&String]| {
        let keys: Vec<String> =
            keys.iter().map(|key| format!("`{}`", key.escape_debug())).collect();
        keys.join(", ")
    };
    if refused == [TESTS_KEY] {
        return Err(Stop::usage(format!(
            "`{}` is inside a submission, so each test under `[tests]` must have a `scenario`, and \
             may have only a `description` in addition. Remove the other keys. If you trust this \
             file, you can instead pass it with `--config`",
            file.display()
        )));
    }
    if !refused.is_empty() {
        return Err(Stop::usage(format!(
            "the settings file `{}` may not set {}, because the file is inside the submission \
             `{}`. Use command-line flags, or a `{FILE_NAME}` outside the submission. If you trust \
             the file, pass it with `--config`",
            file.display(),
            format_keys(&refused),
            package.display(),
        )));
    }
    if !allowed.is_empty() {
        let (file, allowed) = (file.display(), format_keys(&allowed));
        terminal::tell(&format!(
            "note: the submission's own settings file `{file}` sets {allowed}\n"
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check_text(text: &str) -> Result<(), String> {
        check_allowed_keys(text, Path::new("/me/grader.toml"), Path::new("/me"))
            .map_err(|stop| stop.message)
    }

    #[test]
    fn settings_file_in_a_submission_cannot_set_restricted_keys() {
        assert_eq!(check_text("suite = ['part1']\ncount = 5\ncolor = 'never'\n"), Ok(()));
        for refused in [
            "toolkit = '..'",
            "cache-size = '0'",
            "submission = 'other'",
            "sandbox = 'auto'",
            "json = 'report.json'",
            "logs = 'logs'",
            "no-tests = 'pass'",
            "[build]\nallow-unsafe = true",
            "[build.dependencies]\nx = '1'",
            "[history]\nfolder = '/'",
            "[limits]\ntime-limit = 1",
            "[points]\nflaky = 'proportional'",
            "\"a\\nb\" = 1",
            "[profile.x]\ntoolkit = '..'",
        ] {
            let message = check_text(refused).expect_err(refused);
            assert!(
                message.starts_with("the settings file `/me/grader.toml` may not set `"),
                "{message}"
            );
            assert_eq!(message.lines().count(), 1, "{message}");
        }
        let message = check_text("count = 5\ntoolkit = 'x'\nbuild = {}\n").expect_err("two");
        assert!(message.contains("may not set `build`, `toolkit`, because "), "{message}");
    }
}
