//! Builds a course that consists of several labs. The labs share one catalogue, but each lab has a
//! separate test binary.
//!
//! If a lab does not build or was not submitted, only the tests of that lab fail.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use protocol::{Catalogue, Failure, FailureKind, PROTOCOL, SuiteInfo};
use regex_lite::Regex;
use reports::remarks::{Note, Subject};

use super::course_check::read_course_lab;
use super::lab::{Lab, base_name};
use super::{GoBuilder, raft_interface, script, suites};
use crate::exit::{Defect, Result, Stop};
use crate::harness::{Harness, Wanted, adopt_orphans};
use crate::plan::course::Course;
use crate::plan::package::GoPackage;
use crate::terminal::Activity;

/// Maximum number of compiler output lines to show for a lab.
const MAX_COMPILER_LINES: usize = 20;

/// The folder and the test catalogue of one lab in a course with several labs.
struct LabCatalogue {
    /// The lab's folder, relative to the course's folder.
    folder: PathBuf,
    catalogue: Catalogue,
}

impl GoBuilder<'_> {
    /// Builds the harness for a `submission` that consists of several labs. Only the labs that have
    /// a suite in `wanted` are built.
    pub(super) fn build_multi_lab_harness(
        &self,
        submission: &GoPackage,
        wanted: Wanted<'_>,
    ) -> Result<Harness> {
        let toolkit_time = self.prepare_tools(&submission.folder)?;
        let mut notes = Vec::new();
        let parts = self.graded_lab_catalogues(submission, &mut notes)?;
        let catalogue = merge_catalogues(&parts, &base_name(&submission.folder).to_string_lossy());
        if catalogue.suites.is_empty() {
            let message = format!("there are no tests in `{}`", submission.folder.display());
            let notes = notes.into_iter().map(|note| note.text).collect();
            let message = [vec![message], notes].concat().join(". Note: ");
            return Err(super::no_tests_error(submission, message));
        }
        let judge = self.ensure_judge(&mut Activity::unseen())?;
        let unbuilt_failure =
            Failure::new(FailureKind::Internal, "the lab that contains this test was not built");
        let mut harness =
            Harness { toolkit_time, ..self.failing_harness(&unbuilt_failure, &judge)? };
        let wanted = wanted(&catalogue);
        let is_wanted = |part: &LabCatalogue| {
            part.catalogue.suites.iter().any(|suite| wanted.contains(&suite.id))
        };
        let mut build_errors = Vec::new();
        let mut has_built = false;
        for LabCatalogue { folder, catalogue } in parts.into_iter().filter(is_wanted) {
            let package = submission.labs.iter().find(|lab| submission.lab_path(lab) == folder);
            let lab_harness = match package.map(|lab| self.build_lab_with_retry(lab, &catalogue)) {
                None => self.missing_lab_harness(&folder, &judge)?,
                Some(Err(stop)) if stop.defect() == Some(Defect::DoesNotBuild) => {
                    let lab_harness = self.unbuilt_lab_harness(&folder, &stop, &judge)?;
                    build_errors.push(stop);
                    lab_harness
                }
                Some(result) => result.inspect(|_| has_built = true)?,
            };
            let new_notes: Vec<_> =
                lab_harness.notes.iter().filter(|note| !notes.contains(note)).cloned().collect();
            notes.extend(new_notes);
            harness.read_variables.extend_from_slice(&lab_harness.read_variables);
            harness.program.network |= lab_harness.program.network;
            harness.parts.push(Harness { catalogue, ..lab_harness });
        }
        if build_errors.len() == 1 && harness.parts.len() == 1 {
            return Err(build_errors.remove(0));
        }
        // If no lab was built, check the machine with a known-good lab, so that a broken machine
        // does not cost the student points.
        if !has_built && !build_errors.is_empty() {
            self.trial()?;
        }
        let ungraded_test_notes = submission.ungraded_test_notes();
        Ok(Harness { catalogue, notes, ungraded_test_notes, unbuilt: build_errors, ..harness })
    }

    /// Returns the catalogue of each lab of the course. If there is no course, returns the
    /// catalogue of each lab of `submission`. Adds a note to `notes` for each lab that cannot be
    /// graded.
    fn graded_lab_catalogues(
        &self,
        submission: &GoPackage,
        notes: &mut Vec<Note>,
    ) -> Result<Vec<LabCatalogue>> {
        let parts = if let Some(course) = &submission.course {
            self.course_lab_catalogues(course)?
        } else {
            let labs = submission.labs.iter().map(|package| {
                let lab = match Lab::read(package).ok().map(|lab| self.inspect_tests(lab)) {
                    Some(Err(stop)) if stop.defect().is_some() => None,
                    inspected => inspected.transpose()?,
                };
                Ok((submission.lab_path(package), lab, package.is_further))
            });
            self.lab_catalogues(
                labs.collect::<Result<_>>()?,
                submission.labs.iter().filter(|lab| !lab.is_further).count() == 1,
            )?
        };
        for LabCatalogue { folder, .. } in
            parts.iter().filter(|part| part.catalogue.suites.is_empty())
        {
            let text = format!(
                "the lab `{}` is not graded, because its files contain no tests",
                folder.display()
            );
            notes.push(Note::new(&text, Subject::Session));
        }
        Ok(parts)
    }

    /// Returns the harness for the lab in `folder`, which the submission does not contain.
    fn missing_lab_harness(&self, folder: &Path, judge: &Path) -> Result<Harness> {
        let message = format!("the submission does not contain the package `{}`", folder.display());
        self.failing_harness(&Failure::new(FailureKind::NotImplemented, message), judge)
    }

    /// Returns the harness for the lab in `folder`, whose build failed with `stop`.
    fn unbuilt_lab_harness(&self, folder: &Path, stop: &Stop, judge: &Path) -> Result<Harness> {
        let failure = build_failure(folder, stop);
        let to_note =
            |text: &String| Note { is_in_build_error: true, ..Note::new(text, Subject::Files) };
        let notes = [&failure.message].into_iter().chain(&stop.on_files).map(to_note).collect();
        Ok(Harness { notes, ..self.failing_harness(&failure, judge)? })
    }

    /// Builds one lab of a course. A build error without a source location may be the machine's
    /// fault. In that case, checks the machine with a known-good lab and builds again.
    fn build_lab_with_retry(&self, package: &GoPackage, catalogue: &Catalogue) -> Result<Harness> {
        let build = || self.build_lab_harness(self.read_lab(package)?, package, catalogue.clone());
        match build() {
            Err(stop)
                if stop.defect() == Some(Defect::DoesNotBuild) && stop.mistakes.is_empty() =>
            {
                self.trial().and_then(|()| build())
            }
            result => result,
        }
    }

    /// Returns one catalogue with the suites of all labs of `course`.
    pub(super) fn combined_suites(&self, course: &Course) -> Result<Catalogue> {
        Ok(merge_catalogues(
            &self.course_lab_catalogues(course)?,
            &base_name(&course.folder).to_string_lossy(),
        ))
    }

    fn course_lab_catalogues(&self, course: &Course) -> Result<Vec<LabCatalogue>> {
        let lab = |lab_course: Course| {
            let lab = self.inspect_tests(read_course_lab(&lab_course)?)?;
            Ok((lab_course.package, Some(lab), false))
        };
        self.lab_catalogues(course.each().into_iter().map(lab).collect::<Result<_>>()?, false)
    }

    /// Returns a catalogue for each of `labs`, with the lab's name added to the suite IDs.
    ///
    /// Each element of `labs` has the lab's folder, the lab, and whether the lab is outside the
    /// course's main module. If `has_one_main_lab` is true, the only lab in the main module keeps
    /// its suite IDs unchanged.
    ///
    /// A lab is `None` if it cannot be read. Its tests are then unknown, so it gets the single test
    /// `build`, which fails with the reason.
    fn lab_catalogues(
        &self,
        labs: Vec<(PathBuf, Option<Lab>, bool)>,
        has_one_main_lab: bool,
    ) -> Result<Vec<LabCatalogue>> {
        let custom_suites = &self.base.settings.suites;
        let all_tests = labs.iter().flat_map(|(_, lab, _)| lab).flat_map(Lab::test_names);
        suites::compile_patterns(&all_tests.collect::<Vec<_>>(), custom_suites)?;
        let names: Vec<_> =
            labs.iter().map(|(folder, _, is_further)| (base_name(folder), *is_further)).collect();
        let mut parts = Vec::new();
        let mut used_ids = Vec::new();
        for (folder, lab, is_further) in labs {
            let tests = lab.as_ref().map_or_default(Lab::test_names);
            let has_test = |pattern: &str| {
                Regex::new(pattern).is_ok_and(|regex| tests.iter().any(|test| regex.is_match(test)))
            };
            let mut lab_suites = custom_suites.clone();
            lab_suites.retain(|_, pattern| has_test(pattern));
            let mut catalogue = if let Some(lab) = &lab {
                lab_catalogue(lab, &lab_suites)?
            } else {
                let tests = ["TestBuild".to_owned()];
                suites::create_catalogue(&folder.to_string_lossy(), &tests, &lab_suites)?
            };
            let same_name_labs = names.iter().filter(|(lab_name, other_is_further)| {
                *lab_name == base_name(&folder) && (is_further || !other_is_further)
            });
            let is_unique = same_name_labs.count() == 1;
            let prefix = if is_unique { base_name(&folder) } else { folder.clone() };
            let prefix = prefix.to_string_lossy().replace('/', "-");
            for suite in &mut catalogue.suites {
                if has_one_main_lab && !is_further {
                    used_ids.push(suite.id.clone());
                } else {
                    prefix_suite_ids(
                        suite,
                        if prefix.is_empty() { "go" } else { &prefix },
                        &mut used_ids,
                    );
                }
            }
            parts.push(LabCatalogue { folder, catalogue });
        }
        Ok(parts)
    }

    /// Returns a harness in which every run fails with `failure`.
    pub(super) fn failing_harness(&self, failure: &Failure, judge: &Path) -> Result<Harness> {
        adopt_orphans();
        let (program, judge_file) = self.failing_program(failure, judge)?;
        Ok(Harness::new(
            program,
            (vec![judge_file], None),
            &self.base.sandbox,
            merge_catalogues(&[], ""),
        ))
    }
}

/// Returns the catalogue of one lab. `custom_suites` maps the course's suite IDs to regular
/// expressions for test names.
pub(super) fn lab_catalogue(
    lab: &Lab,
    custom_suites: &BTreeMap<String, String>,
) -> Result<Catalogue> {
    let mut catalogue =
        suites::create_catalogue(&lab.graded_package, &lab.test_names(), custom_suites)?;
    script::arrange_suites(&mut catalogue, &lab.script_tests, custom_suites);
    catalogue.explorers = raft_interface::explorable_contracts(lab);
    Ok(catalogue)
}

/// Adds the name `lab` as a prefix to the IDs of `suite` and its tests. Makes the new suite ID
/// unique, and adds it to `used_ids`.
fn prefix_suite_ids(suite: &mut SuiteInfo, lab: &str, used_ids: &mut Vec<String>) {
    let mut id = match &*suite.id {
        "go" => lab.to_owned(),
        old_id if old_id == lab || old_id.starts_with(&format!("{lab}-")) => old_id.to_owned(),
        old_id => format!("{lab}-{old_id}"),
    };
    // Suite IDs can collide, for example between a lab `raft-2a` and the suite `2a` of a lab
    // `raft`.
    while used_ids.contains(&id) {
        id += "-go";
    }
    for test in &mut suite.tests {
        test.id.replace_range(..suite.id.len(), &id);
    }
    used_ids.push(id.clone());
    suite.id = id;
}

fn merge_catalogues(parts: &[LabCatalogue], submission: &str) -> Catalogue {
    let suites = parts.iter().flat_map(|part| part.catalogue.suites.clone()).collect();
    Catalogue {
        limits: std::collections::BTreeMap::new(),
        without_run: Vec::new(),
        explorers: parts.iter().find_map(|part| part.catalogue.explorers.clone()),
        captures_state: false,
        protocol: PROTOCOL,
        submission: submission.to_owned(),
        suites,
    }
}

/// Returns the failure to report for each test of the lab in `folder`, whose build failed with
/// `stop`.
pub(super) fn build_failure(folder: &Path, stop: &Stop) -> Failure {
    let reason = stop.reason.as_deref().unwrap_or(&stop.message);
    let message = format!("`{}` does not build: {reason}", folder.display());
    let details = compiler_lines(stop);
    let step = Some(reports::unbuilt::STEP.to_owned());
    Failure { step, details, ..Failure::new(FailureKind::Check, protocol::cut(&message)) }
}

/// Returns the first lines of compiler output from the build error `stop`.
pub(super) fn compiler_lines(stop: &Stop) -> Vec<String> {
    let lines = stop.details.lines().filter(|line| !line.is_empty()).take(MAX_COMPILER_LINES);
    lines.map(protocol::cut).collect()
}
