//! A whole course: several labs in one catalogue, each with a program of its own.
//!
//! A lab that does not build, or was not handed in, fails its own tests and no others.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Instant;

use protocol::{Catalogue, Failure, FailureKind, PROTOCOL, SuiteInfo};
use regex_lite::Regex;
use reports::remarks::{Note, Subject};

use super::lab::{Lab, name};
use super::{GoBuilder, lab_of, raft_interface, script, suites};
use crate::exit::{Defect, Result, Stop};
use crate::harness::{Harness, Wanted, adopt_orphans};
use crate::plan::course::Course;
use crate::plan::package::GoPackage;

/// Lines of the compiler that are shown of a lab.
const MOST_LINES: usize = 20;

/// One lab of a course.
struct Part {
    /// The lab's folder in the course.
    folder: PathBuf,
    catalogue: Catalogue,
}

impl GoBuilder<'_> {
    /// The harness of the `whole` course. Only labs with `wanted` suites are built.
    pub(super) fn harness_of_labs(&self, whole: &GoPackage, wanted: Wanted<'_>) -> Result<Harness> {
        let mut notes = Vec::new();
        let parts = if let Some(course) = &whole.course {
            self.parts_of(course)?
        } else {
            let mut labs = Vec::new();
            for package in &whole.labs {
                let place = whole.place_of(package);
                // Not even its tests are known.
                match Lab::read(package) {
                    Ok(lab) => labs.push((place, lab, package.is_further)),
                    Err(why) => notes.push(format!("`{}` is not graded: {why:#}", place.display())),
                }
            }
            self.parts(labs, whole.labs.iter().filter(|lab| !lab.is_further).count() == 1)?
        };
        for Part { folder, .. } in parts.iter().filter(|part| part.catalogue.suites.is_empty()) {
            notes.push(format!("`{}` is not graded: its files have no test", folder.display()));
        }
        let catalogue = joined(&parts, &name(&whole.folder).to_string_lossy());
        if catalogue.suites.is_empty() {
            let why = format!("there are no tests in {}", whole.folder.display());
            return Err(super::no_tests(whole, [vec![why], notes].concat().join("; ")));
        }
        let start = Instant::now();
        let judge = self.judge(&mut self.activity(&catalogue.submission, ""))?;
        let toolkit_time = start.elapsed();
        let unbuilt = Failure::new(FailureKind::Internal, "its lab was not built");
        let mut harness = Harness { toolkit_time, ..self.failing(&unbuilt, &judge)? };
        let wanted = wanted(&catalogue);
        let is_wanted =
            |part: &Part| part.catalogue.suites.iter().any(|it| wanted.contains(&it.id));
        let (mut broken, mut has_built) = (Vec::new(), false);
        for Part { folder, catalogue } in parts.into_iter().filter(is_wanted) {
            let built = match whole.labs.iter().find(|package| whole.place_of(package) == folder) {
                None => {
                    let why = format!("the submission has no package `{}`", folder.display());
                    self.failing(&Failure::new(FailureKind::NotImplemented, why), &judge)?
                }
                Some(package) => match self.harness_of_part(package, &catalogue) {
                    Err(stop) if stop.defect() == Some(Defect::DoesNotBuild) => {
                        let failure = failure(&folder, &stop);
                        let notes = [&failure.message].into_iter().chain(&stop.on_files);
                        let subjects = notes.map(|it| Note::new(it, Subject::Files)).collect();
                        let built = Harness { subjects, ..self.failing(&failure, &judge)? };
                        broken.push(stop);
                        built
                    }
                    built => built.inspect(|_| has_built = true)?,
                },
            };
            let new: Vec<_> =
                built.notes.iter().filter(|it| !notes.contains(it)).cloned().collect();
            notes.extend(new);
            harness.subjects.extend(built.subjects.iter().cloned());
            harness.program.network |= built.program.network;
            harness.parts.push(Harness { catalogue, ..built });
        }
        if broken.len() == 1 && harness.parts.len() == 1 {
            return Err(broken.remove(0));
        }
        // Nobody loses points for a machine that builds nothing.
        if !has_built && !broken.is_empty() {
            self.trial()?;
        }
        notes.extend(whole.remarks());
        Ok(Harness { catalogue, notes, unbuilt: broken, ..harness })
    }

    /// Builds one lab of a course. A failure at no place in the sources may be the machine's, so it
    /// counts only if it comes again after a trial.
    fn harness_of_part(&self, package: &GoPackage, catalogue: &Catalogue) -> Result<Harness> {
        let build = || {
            let lab = Lab::read(package).map_err(|why| super::unreadable(&package.folder, &why))?;
            self.harness_of(lab, package, catalogue.clone())
        };
        match build() {
            Err(stop)
                if stop.defect() == Some(Defect::DoesNotBuild) && stop.mistakes.is_empty() =>
            {
                self.trial().and_then(|()| build())
            }
            built => built,
        }
    }

    /// The suites of all labs of `course`.
    pub(super) fn suites_of_labs(&self, course: &Course) -> Result<Catalogue> {
        Ok(joined(&self.parts_of(course)?, &name(&course.folder).to_string_lossy()))
    }

    fn parts_of(&self, course: &Course) -> Result<Vec<Part>> {
        let lab = |one: Course| Ok((one.package.clone(), lab_of(&one)?, false));
        self.parts(course.each().into_iter().map(lab).collect::<Result<_>>()?, false)
    }

    /// The suites of `labs`, each with its folder and whether it is a further one. Where there
    /// `is_one` lab besides those, its ids are the same as if it were alone.
    fn parts(&self, labs: Vec<(PathBuf, Lab, bool)>, is_one: bool) -> Result<Vec<Part>> {
        let named = &self.base.settings.suites;
        suites::patterns(
            &labs.iter().flat_map(|(_, lab, _)| lab.tests()).collect::<Vec<_>>(),
            named,
        )?;
        let names: Vec<_> =
            labs.iter().map(|(it, _, is_further)| (name(it), *is_further)).collect();
        let mut parts = Vec::new();
        let mut taken = Vec::new();
        for (folder, lab, is_further) in labs {
            let tests = lab.tests();
            let has_test = |pattern: &str| {
                Regex::new(pattern).is_ok_and(|it| tests.iter().any(|test| it.is_match(test)))
            };
            let mut own = named.clone();
            own.retain(|_, pattern| has_test(pattern));
            let mut catalogue = catalogue(&lab, &own)?;
            let rivals =
                names.iter().filter(|(it, other)| *it == name(&folder) && (is_further || !other));
            let is_alone = rivals.count() == 1;
            let called = if is_alone { name(&folder) } else { folder.clone() };
            let called = called.to_string_lossy().replace('/', "-");
            for suite in &mut catalogue.suites {
                if is_one && !is_further {
                    taken.push(suite.id.clone());
                } else {
                    rename(suite, if called.is_empty() { "go" } else { &called }, &mut taken);
                }
            }
            parts.push(Part { folder, catalogue });
        }
        Ok(parts)
    }

    /// A harness whose runs all end with `failure`.
    pub(super) fn failing(&self, failure: &Failure, judge: &Path) -> Result<Harness> {
        adopt_orphans();
        let (program, placed) = self.failing_program(failure, judge)?;
        Ok(Harness::new(program, (vec![placed], None), &self.base.sandbox, joined(&[], "")))
    }
}

/// The suites of one lab, with those that the course has `named`.
pub(super) fn catalogue(lab: &Lab, named: &BTreeMap<String, String>) -> Result<Catalogue> {
    let mut catalogue = suites::catalogue(&lab.graded, &lab.tests(), named)?;
    script::arrange(&mut catalogue, &lab.scripted, named);
    catalogue.explorers = raft_interface::explorers(lab);
    Ok(catalogue)
}

/// Puts the name of its `lab` before the ids of `suite` and its tests, and adds the id to those
/// that are `taken`.
fn rename(suite: &mut SuiteInfo, lab: &str, taken: &mut Vec<String>) {
    let mut id = match &*suite.id {
        "go" => lab.to_owned(),
        own if own == lab || own.starts_with(&format!("{lab}-")) => own.to_owned(),
        own => format!("{lab}-{own}"),
    };
    // The lab `raft-2a` may lie beside a lab `raft` with tests 2A.
    while taken.contains(&id) {
        id += "-go";
    }
    for test in &mut suite.tests {
        test.id.replace_range(..suite.id.len(), &id);
    }
    taken.push(id.clone());
    suite.id = id;
}

fn joined(parts: &[Part], submission: &str) -> Catalogue {
    let suites = parts.iter().flat_map(|part| part.catalogue.suites.clone()).collect();
    Catalogue {
        limits: std::collections::BTreeMap::new(),
        without_run: Vec::new(),
        explorers: parts.iter().find_map(|part| part.catalogue.explorers.clone()),
        protocol: PROTOCOL,
        submission: submission.to_owned(),
        sources: Vec::new(),
        suites,
    }
}

/// The failure of each test of the lab in `folder`, whose build has ended with `stop`.
pub(super) fn failure(folder: &Path, stop: &Stop) -> Failure {
    let why = stop.reason.as_deref().unwrap_or(&stop.message);
    let message = format!("`{}` does not build: {why}", folder.display());
    let details = compiler_lines(stop);
    let step = Some(reports::unbuilt::STEP.to_owned());
    Failure { step, details, ..Failure::new(FailureKind::Check, protocol::cut(&message)) }
}

/// Returns the first lines that the compiler printed in a build that ended with `stop`.
pub(super) fn compiler_lines(stop: &Stop) -> Vec<String> {
    let lines = stop.details.lines().filter(|line| !line.is_empty()).take(MOST_LINES);
    lines.map(protocol::cut).collect()
}
