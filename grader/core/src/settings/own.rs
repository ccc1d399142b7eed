//! A settings file that lies in a submission: the author of the submission wrote it, too.
//!
//! On a student's own machine it is useful to say once which suites to run and how often. What a
//! judge decides (with what a submission is built and judged, how far it is confined, what it is
//! worth, which files are written) is not for the author to say. People who grade have a file
//! elsewhere, or name one. The file may also keep scenarios as tests, which no grade includes.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use toml::{Table, Value};

use super::{Change, FILE, Settings, TestSettings, profile};
use crate::exit::{Result, Stop};
use crate::files::Links;
use crate::{package, terminal};

/// The keys that such a file may set: which runs are made and how they are watched. None of them
/// leads to another file, starts anything, or says what a result is worth.
const ALLOWED: &[&str] = &[
    "suite",
    "test",
    "count",
    "explore",
    "fail-fast",
    "jobs",
    "seed",
    "clock",
    "policy",
    "vlevel",
    "progress",
    "color",
];

/// The table in which such a file keeps the author's own tests.
const TESTS: &str = "tests";

/// Whether each table in `[tests]` adds a scenario, and says nothing about points or limits.
fn has_only_scenarios(file: &Table) -> bool {
    let is_scenario = |test: &Table| {
        test.contains_key("scenario")
            && test.keys().all(|key| key == "scenario" || key == "description")
    };
    let tests = file.get(TESTS).and_then(Value::as_table);
    tests.is_some_and(|tests| tests.values().all(|test| test.as_table().is_some_and(is_scenario)))
}

/// Whether `file` is a submission's and has nothing but its author's tests. Then it does not hide
/// the course's settings in a folder above.
pub(super) fn sets_nothing(file: &Path) -> bool {
    let table =
        super::read_text(file, Links::Refused).ok().and_then(|text| text.parse::<Table>().ok());
    let has_only_tests = |table: Table| table.len() == usize::from(has_only_scenarios(&table));
    table.is_some_and(has_only_tests) && file.parent().and_then(package::around).is_some()
}

impl Settings {
    /// Returns the tests that the author of the submission in `folder` keeps in it, by their ids.
    pub(crate) fn own_tests(&self, folder: &Path) -> Result<BTreeMap<String, Change>> {
        let named = self.file.as_ref().filter(|file| file.is_named);
        let file = super::files_above(folder).next().filter(|file| {
            file.parent().and_then(package::around).is_some()
                && named
                    .is_none_or(|named| named.path.canonicalize().ok() != file.canonicalize().ok())
        });
        let Some(file) = file else { return Ok(BTreeMap::new()) };
        let text = super::read_text(&file, Links::Refused)?;
        let own: Self = super::parse(&text)
            .map_err(|wrong| Stop::usage(format!("{}{wrong:#}", file.display())))?;
        let tests = own.tests.into_iter().filter(|(_, test)| test.scenario.is_some());
        let change = |TestSettings { scenario, description, .. }| Change {
            scenario,
            description,
            is_own: true,
            ..Change::default()
        };
        Ok(tests.map(|(id, test)| (id, change(test))).collect())
    }
}

/// Refuses keys that the file of the submission in `package` may not set, and tells which keys it
/// does set.
///
/// # Errors
/// One line that names the keys and the file.
pub(super) fn check(text: &str, file: &Path, package: &Path) -> Result<()> {
    // What is no TOML is refused where it is read.
    let Ok(table) = text.parse::<Table>() else { return Ok(()) };
    // It may raise the isolation, and only at its top, where no profile takes that back.
    let is_raised = table.get("isolation").and_then(Value::as_str) == Some("full")
        && !table.contains_key(profile::KEY);
    let is_allowed =
        |key: &&String| ALLOWED.contains(&key.as_str()) || (*key == "isolation" && is_raised);
    let profiles = table.get(profile::KEY).and_then(Value::as_table);
    let in_profiles = profiles.into_iter().flat_map(Table::values).filter_map(Value::as_table);
    let keys = table.keys().filter(|key| *key != profile::KEY || profiles.is_none());
    let keys = keys.filter(|key| *key != TESTS || !has_only_scenarios(&table));
    let keys: BTreeSet<&String> = keys.chain(in_profiles.flat_map(Table::keys)).collect();
    let (set, refused): (Vec<&String>, Vec<&String>) = keys.into_iter().partition(is_allowed);
    let listed = |keys: &[&String]| {
        let keys: Vec<String> =
            keys.iter().map(|key| format!("`{}`", key.escape_debug())).collect();
        keys.join(", ")
    };
    if refused == [TESTS] {
        return Err(Stop::usage(format!(
            "{} may not set `tests`, except for the `scenario` and `description` of a test of your \
             own; remove the rest, or name this file with --config if you trust it",
            file.display()
        )));
    }
    if !refused.is_empty() {
        return Err(Stop::usage(format!(
            "{} may not set {}: it is part of the submission {}, and only whoever grades may \
             decide that; use flags or a {FILE} outside of the submission, or name this one with \
             --config if you trust it",
            file.display(),
            listed(&refused),
            package.display(),
        )));
    }
    if !set.is_empty() {
        let (file, set) = (file.display(), listed(&set));
        terminal::tell(&format!("note: the submission's own {file} sets {set}\n"));
    }
    Ok(())
}

/// The warning about a file that may be a submission's own, where such a file does not count.
pub(super) fn ignored(file: &Path) -> String {
    format!(
        "{} is ignored: the author of the submission may have written it, and this result is for \
         others; if you trust the file, name it with --config",
        file.display()
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn checked(text: &str) -> Result<(), String> {
        check(text, Path::new("/me/grader.toml"), Path::new("/me")).map_err(|stop| stop.message)
    }

    #[test]
    fn a_submissions_file_says_which_runs_are_made_and_no_more() {
        assert_eq!(checked("suite = ['part1']\ncount = 5\ncolor = 'never'\n"), Ok(()));
        for refused in [
            "toolkit = '..'",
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
            let why = checked(refused).expect_err(refused);
            assert!(why.starts_with("/me/grader.toml may not set `"), "{why}");
            assert_eq!(why.lines().count(), 1, "{why}");
        }
        let why = checked("count = 5\ntoolkit = 'x'\nbuild = {}\n").expect_err("two");
        assert!(why.contains("may not set `build`, `toolkit`: "), "{why}");
    }
}
