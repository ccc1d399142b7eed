//! Keeps a course's hidden tests out of the files that students get.
//!
//! A scenario is left out by itself. A test in Rust cannot be cut out of its crate, so the whole
//! crate is left out, with those that depend on it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use backend::work::{Files, Rules};
use protocol::Catalogue;
use toml::{Table, Value};

use super::project::Project;
use crate::build;
use crate::build::manifest::Manifest;
use crate::build::prebuilt::BuildFor;
use crate::exit::{Result, Stop};
use crate::lab::{Labs, course};
use crate::plan::Base;
use crate::plan::marking::Marking;
use crate::plan::select::Selection;
use crate::signals::Interrupt;

/// The parts of a course that students do not get. By default there are none.
#[derive(Debug, Default)]
pub struct Hidden {
    /// The full ids of tests, and the ids of the suites of which students have no test.
    ids: BTreeSet<String>,
    /// The hidden tests that the course wrote itself.
    own_tests: Vec<String>,
    /// The folders in `labs`, each with a hidden test that it has or depends on.
    folders: BTreeMap<PathBuf, String>,
    /// The other tests that the setting `test` selects.
    shown: Vec<String>,
}

impl Hidden {
    /// Finds the hidden parts of the course. This may build its judge.
    pub fn find(base: &Base) -> Result<Self> {
        if base.hidden.is_empty() || !base.settings.build.has_course() {
            return Ok(Self::default());
        }
        build::with_builder(BuildFor::Submissions(&[]), base, &Interrupt::listen()?, |builder| {
            let catalogue = builder.suites()?;
            // A mistyped pattern would hide nothing.
            Marking::new(&base.settings)?.check(&catalogue)?;
            let mut hidden = Self::default();
            hidden.add_crates(&builder.tests_by_crate()?, base).map_err(Stop::usage)?;
            hidden.add_tests(&catalogue, base)?;
            Ok(hidden)
        })
    }

    /// Adds the crates with hidden tests, and all tests in them. Each crate stands in `labs` after
    /// those that it depends on.
    fn add_crates(
        &mut self,
        tests: &BTreeMap<String, Vec<String>>,
        base: &Base,
    ) -> Result<(), String> {
        let mut reasons = BTreeMap::<String, String>::new();
        for folder in &base.settings.build.labs {
            let crates = course::crates(folder).map_err(|why| format!("{why:#}"))?;
            let ids = || crates.iter().filter_map(|one| tests.get(&one.name)).flatten();
            let own: Vec<String> = ids().filter(|id| base.hidden.is_match(id)).cloned().collect();
            let mut needed = crates.iter().flat_map(|one| dependencies(&one.folder));
            let reason = own.first().or_else(|| needed.find_map(|name| reasons.get(&name)));
            let Some(reason) = reason.cloned() else { continue };
            self.ids.extend(ids().cloned());
            self.own_tests.extend(own);
            reasons.extend(crates.into_iter().map(|one| (one.name, reason.clone())));
            self.folders.insert(folder.clone(), reason);
        }
        Ok(())
    }

    /// Adds the other hidden tests, and the suites that do not exist without the course's.
    fn add_tests(&mut self, catalogue: &Catalogue, base: &Base) -> Result<()> {
        let is_scenario = |id: &&String| base.settings.build.scenarios().any(|(own, _)| own == *id);
        let pattern = Selection::new(Vec::new(), base.settings.test.as_deref())?.test;
        for suite in &catalogue.suites {
            let (scenarios, compiled): (Vec<&String>, Vec<_>) =
                suite.tests.iter().map(|test| &test.id).partition(is_scenario);
            let is_gone = if compiled.is_empty() {
                scenarios.iter().all(|id| base.hidden.is_match(id))
            } else {
                compiled.iter().all(|id| self.ids.contains(*id))
            };
            self.ids.extend(is_gone.then(|| suite.id.clone()));
            self.own_tests
                .extend(scenarios.into_iter().filter(|id| base.hidden.is_match(id)).cloned());
            for test in &suite.tests {
                let is_selected = pattern.as_ref().is_none_or(|pattern| {
                    pattern.is_match(&test.id) || pattern.is_match(&test.course_name)
                });
                if is_gone || base.hidden.is_match(&test.id) {
                    self.ids.insert(test.id.clone());
                } else if is_selected && !self.ids.contains(&test.id) {
                    self.shown.push(test.id.clone());
                }
            }
        }
        Ok(())
    }

    /// Whether students do not get the test or the suite `id`.
    pub(super) fn has(&self, id: &str) -> bool {
        self.ids.contains(id)
    }

    /// Whether students do not get this `folder` of `labs`.
    pub(super) fn has_folder(&self, folder: &Path) -> bool {
        self.folders.contains_key(folder)
    }

    /// A hidden test for whose sake students do not get the `suite/` of `labs`.
    pub fn test_in(&self, labs: Labs) -> Option<&str> {
        labs.each().find_map(|lab| self.folders.get(lab.folder.as_deref()?)).map(String::as_str)
    }

    /// Refuses a workflow for `project` that could not run without hidden tests.
    pub(super) fn check_workflow(&self, project: &Project) -> Result<()> {
        if let Some(test) = project.labs().and_then(|labs| self.test_in(labs)) {
            return Err(Stop::usage(format!(
                "a workflow would give students the lab's suite/, and so the hidden test `{test}`; \
                 move hidden tests to a crate of their own in `labs`"
            )));
        }
        match project.suites().into_iter().find(|id| self.ids.contains(*id)) {
            None => Ok(()),
            Some(suite) => Err(Stop::usage(format!(
                "a workflow cannot run the hidden suite `{suite}`; take it out of `suites` in \
                 lab.toml"
            ))),
        }
    }

    /// Takes all that tells of hidden tests out of the `settings` of a workflow that runs `suites`.
    pub(super) fn remove_from(&self, settings: &mut Table, suites: &[&str]) {
        if self.ids.is_empty() {
            return;
        }
        let had_pattern = settings.contains_key("test");
        // Points would add up to another total than in the grade.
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
        // Our own tests are there whatever we leave out, so only a pattern keeps them from running.
        let is_run =
            |id: &&String| id.split_once('/').is_some_and(|(suite, _)| suites.contains(&suite));
        let hides_ours = self.ids.iter().filter(is_run).any(|id| !self.own_tests.contains(id));
        let shown: Vec<&str> = self.shown.iter().filter(is_run).map(String::as_str).collect();
        if (had_pattern || hides_ours) && !shown.is_empty() {
            let shown: Vec<String> = shown.into_iter().map(regex_lite::escape).collect();
            settings.insert("test".to_owned(), format!("^({})$", shown.join("|")).into());
        }
    }

    /// Tells the instructor what a workflow lacks, if it lacks anything.
    pub fn note(&self) -> Option<String> {
        let names = self.folders.keys().filter_map(|folder| folder.file_name()?.to_str());
        let folders = reports::remarks::listed(&names.collect::<Vec<_>>());
        let folders = folders.map(|names| format!(", and nothing of {names} in `labs`"));
        let note = format!("the workflow gets no hidden tests{}", folders.unwrap_or_default());
        (!self.ids.is_empty()).then_some(note)
    }

    /// A copy of the course's files in the starter `folder` that names one of its hidden tests, and
    /// that test. It may be from before the test was hidden.
    pub fn leak_in(&self, folder: &Path) -> Option<(PathBuf, &str)> {
        let copies = ["ci/course", "suite"].into_iter().flat_map(|top| {
            let files = Files::read(&folder.join(top), Rules::default()).taken;
            files.into_iter().map(move |(path, file)| (Path::new(top).join(path), file.text()))
        });
        copies.into_iter().find_map(|(path, text)| {
            let is_named = |id: &&String| {
                let name = id.rsplit('/').next().unwrap_or_default();
                text.contains(&format!("{id:?}")) || text.contains(&format!("id: {name:?}"))
            };
            Some((path, self.own_tests.iter().find(is_named)?.as_str()))
        })
    }
}

/// The packages that the crate in `folder` depends on. It has been built, so its manifest is valid.
fn dependencies(folder: &Path) -> impl Iterator<Item = String> + use<> {
    let text = std::fs::read_to_string(folder.join(Manifest::FILE)).unwrap_or_default();
    let manifest = Manifest::parse(&text, None).into_iter();
    manifest.flat_map(|manifest| manifest.dependencies).map(|dependency| dependency.package)
}
