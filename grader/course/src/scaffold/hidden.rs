//! Keeps a course's hidden tests out of the files that students get.
//!
//! A hidden scenario is omitted individually. A hidden test in Rust cannot be removed from its
//! crate, so the whole crate is omitted, together with the crates that depend on it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use grader_base::work::{Files, Rules};
use protocol::Catalogue;
use toml::{Table, Value};

use super::project::Project;
use crate::build;
use crate::build::artifacts::BuildFor;
use crate::build::manifest::Manifest;
use crate::exit::{Result, Stop};
use crate::lab::{Labs, course};
use crate::plan::BaseConfig;
use crate::plan::scoring::ScoringRules;
use crate::plan::select::Selection;
use crate::plan::select::name::Name;
use crate::signals::Interrupt;

/// The tests, suites and lab folders of a course that students must not get. The default value
/// hides nothing.
#[derive(Debug, Default)]
pub struct HiddenTests {
    /// The full IDs of the tests that students do not get, and the IDs of the suites that are
    /// omitted entirely.
    ids: BTreeSet<String>,
    /// The IDs of the hidden tests that the course wrote itself.
    course_tests: Vec<String>,
    /// Maps each omitted folder of the setting `labs` to a hidden test that the folder contains or
    /// depends on.
    folders: BTreeMap<PathBuf, String>,
    /// Regular expressions for the IDs of the tests that are not hidden and that the setting `test`
    /// selects.
    visible_tests: Vec<String>,
}

impl HiddenTests {
    /// Finds the tests, suites and folders that the course hides. This may build the course's
    /// judge.
    pub fn find(base: &BaseConfig) -> Result<Self> {
        if base.hidden_tests.is_empty() {
            return Ok(Self::default());
        }
        build::with_builder(BuildFor::Submissions(&[]), base, &Interrupt::listen()?, |builder| {
            let catalogue = builder.suites()?;
            // Validate the settings first, because a mistyped `hidden` pattern would silently hide
            // nothing.
            ScoringRules::new(&base.settings)?.check(&catalogue)?;
            let mut hidden = Self::default();
            hidden.add_crates(&builder.tests_by_crate()?, base).map_err(Stop::usage)?;
            hidden.add_tests(&catalogue, base)?;
            Ok(hidden)
        })
    }

    /// Hides each lab folder that contains a hidden test or depends on a hidden crate, together
    /// with all its tests. One pass is enough, because the setting `labs` lists each crate after
    /// its dependencies.
    fn add_crates(
        &mut self,
        tests: &BTreeMap<String, Vec<String>>,
        base: &BaseConfig,
    ) -> Result<(), String> {
        let mut reasons = BTreeMap::<String, String>::new();
        for folder in &base.settings.build.labs {
            let crates = course::read_crates(folder).map_err(|error| format!("{error:#}"))?;
            let ids = || crates.iter().filter_map(|lab_crate| tests.get(&lab_crate.name)).flatten();
            let hidden_ids: Vec<String> =
                ids().filter(|id| base.hidden_tests.is_match(id)).cloned().collect();
            let mut needed = crates.iter().flat_map(|lab_crate| dependencies(&lab_crate.folder));
            let reason = hidden_ids.first().or_else(|| needed.find_map(|name| reasons.get(&name)));
            let Some(reason) = reason.cloned() else { continue };
            self.ids.extend(ids().cloned());
            self.course_tests.extend(hidden_ids);
            reasons.extend(crates.into_iter().map(|lab_crate| (lab_crate.name, reason.clone())));
            self.folders.insert(folder.clone(), reason);
        }
        Ok(())
    }

    /// Adds the hidden tests that `add_crates` did not add. Also hides a whole suite if
    /// `add_crates` has hidden all its Rust tests, or if the suite contains only hidden scenarios.
    fn add_tests(&mut self, catalogue: &Catalogue, base: &BaseConfig) -> Result<()> {
        let is_scenario = |id: &&String| {
            base.settings.build.scenarios().any(|(scenario_id, _)| scenario_id == *id)
        };
        let patterns = Selection::new(Vec::new(), base.settings.test.as_slice())?.patterns;
        let pattern = patterns.first().map(|regex| Name::from_pattern(regex, catalogue));
        for suite in &catalogue.suites {
            let (scenarios, compiled): (Vec<&String>, Vec<_>) =
                suite.tests.iter().map(|test| &test.id).partition(is_scenario);
            let is_suite_hidden = if compiled.is_empty() {
                scenarios.iter().all(|id| base.hidden_tests.is_match(id))
            } else {
                compiled.iter().all(|id| self.ids.contains(*id))
            };
            self.ids.extend(is_suite_hidden.then(|| suite.id.clone()));
            self.course_tests
                .extend(scenarios.into_iter().filter(|id| base.hidden_tests.is_match(id)).cloned());
            let mut visible = Vec::new();
            for test in &suite.tests {
                let is_selected = pattern.as_ref().is_none_or(|pattern| {
                    pattern.as_ref().is_some_and(|name| name.matches(suite, test))
                });
                if is_suite_hidden || base.hidden_tests.is_match(&test.id) {
                    self.ids.insert(test.id.clone());
                } else if is_selected && !self.ids.contains(&test.id) {
                    visible.push(regex_lite::escape(&test.id));
                }
            }
            if visible.len() == suite.tests.len() {
                visible = vec![format!("{}/.*", regex_lite::escape(&suite.id))];
            }
            self.visible_tests.extend(visible);
        }
        Ok(())
    }

    /// Returns whether the test or suite `id` is hidden from students.
    pub(super) fn contains(&self, id: &str) -> bool {
        self.ids.contains(id)
    }

    /// Returns whether `folder`, an entry of the setting `labs`, is hidden from students.
    pub(super) fn contains_folder(&self, folder: &Path) -> bool {
        self.folders.contains_key(folder)
    }

    /// Returns the ID of a hidden test that a folder of `labs` contains or depends on. In that
    /// case, students must not get the `suite/` folder. Returns `None` if there is no such test.
    pub fn hidden_test_in(&self, labs: Labs) -> Option<&str> {
        labs.iter().find_map(|lab| self.folders.get(lab.folder.as_deref()?)).map(String::as_str)
    }

    /// Returns an error if a CI workflow for `project` cannot run without hidden tests.
    pub(super) fn check_workflow(&self, project: &Project) -> Result<()> {
        if let Some(test) = project.labs().and_then(|labs| self.hidden_test_in(labs)) {
            return Err(Stop::usage(format!(
                "a CI workflow would give students the lab's `suite/` folder, which contains the \
                 hidden test `{test}`. Move the hidden tests to a separate crate, and add that \
                 crate to the setting `labs`"
            )));
        }
        match project.suites().into_iter().find(|id| self.ids.contains(*id)) {
            None => Ok(()),
            Some(suite) => Err(Stop::usage(format!(
                "the students' CI workflow cannot run the suite `{suite}`, because the suite is \
                 hidden. Remove the suite from `suites` in lab.toml"
            ))),
        }
    }

    /// Removes all information about hidden tests from the `settings` of a CI workflow that runs
    /// `suites`.
    pub(super) fn remove_from(&self, settings: &mut Table, suites: &[&str]) {
        if self.ids.is_empty() {
            return;
        }
        let had_pattern = settings.contains_key("test");
        // Remove the points as well, because without the hidden tests their total would differ from
        // the real grade.
        for key in ["hidden", "results", "points", "test"] {
            settings.remove(key);
        }
        for key in ["suites", "tests"] {
            if let Some(Value::Table(table)) = settings.get_mut(key) {
                table.retain(|id, _| !self.ids.contains(id));
                for keys in table.iter_mut().filter_map(|(_, keys)| keys.as_table_mut()) {
                    keys.remove("points");
                }
            }
        }
        settings.insert("suite".to_owned(), suites.to_vec().into());
        // The toolkit's built-in tests cannot be omitted from the files. If the course hides any of
        // them, a `test` pattern must keep them from running.
        // The pattern covers all suites, because the course may add a suite to the workflow.
        let hides_built_in =
            self.ids.iter().any(|id| id.contains('/') && !self.course_tests.contains(id));
        if (had_pattern || hides_built_in) && !self.visible_tests.is_empty() {
            let pattern = format!("^({})$", self.visible_tests.join("|"));
            settings.insert("test".to_owned(), pattern.into());
        }
    }

    /// Returns a note that tells the instructor which tests and folders the CI workflow does not
    /// get. Returns `None` if nothing is hidden.
    pub fn omission_note(&self) -> Option<String> {
        let names = self.folders.keys().filter_map(|folder| folder.file_name()?.to_str());
        let folders = reports::remarks::listed(&names.collect::<Vec<_>>());
        let folders = folders.map(|names| {
            format!(". These folders from the setting `labs` are left out completely: {names}")
        });
        let note = format!(
            "hidden tests are left out of the students' CI workflow{}",
            folders.unwrap_or_default()
        );
        (!self.ids.is_empty()).then_some(note)
    }

    /// Searches the starter code in `folder` for a copy of a course file that mentions a hidden
    /// test. Returns the file's path and the test ID. Such a copy may have been made before the
    /// test was hidden.
    pub fn find_leak(&self, folder: &Path) -> Option<(PathBuf, &str)> {
        let copies = ["ci/course", "suite"].into_iter().flat_map(|top| {
            let files = Files::read(&folder.join(top), Rules::default()).taken;
            files.into_iter().map(move |(path, file)| (Path::new(top).join(path), file.text()))
        });
        copies.into_iter().find_map(|(path, text)| {
            let is_mentioned = |id: &&String| {
                let name = id.rsplit('/').next().unwrap_or_default();
                text.contains(&format!("{id:?}")) || text.contains(&format!("id: {name:?}"))
            };
            Some((path, self.course_tests.iter().find(is_mentioned)?.as_str()))
        })
    }
}

/// Returns the names of the packages that the crate in `folder` depends on. The crate has already
/// been built, so its manifest is assumed to be valid.
fn dependencies(folder: &Path) -> impl Iterator<Item = String> + use<> {
    let text = std::fs::read_to_string(folder.join(Manifest::FILE)).unwrap_or_default();
    let manifest = Manifest::parse(&text, None).into_iter();
    manifest.flat_map(|manifest| manifest.dependencies).map(|dependency| dependency.package)
}
