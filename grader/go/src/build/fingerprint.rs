//! Identifies what a stored result depends on: the submitted files, the course's tests and the
//! settings of the build.

use grader_base::work;
use sha2::{Digest, Sha256};

use super::GoBuilder;
use super::course_check::read_course_lab;
use super::lab::{self, Lab};
use crate::cache::short_name;
use crate::exit::Result;
use crate::plan::course::Course;
use crate::plan::package::GoPackage;
use crate::settings::{Disputes, Violations};

impl GoBuilder<'_> {
    /// Returns the settings and versions that a result depends on, as pairs of name and value. The
    /// submission, the plan and the seed are not included.
    pub(crate) fn terms(&self, course: &Course) -> Result<Vec<(&'static str, String)>> {
        let mut hash = Sha256::new();
        for lab_course in course.each() {
            let lab = read_course_lab(&lab_course)?;
            lab.hash_build_inputs(&lab.package, &mut hash);
            lab.programs
                .iter()
                .for_each(|program| lab.hash_build_inputs(&program.package, &mut hash));
            lab.data.files.iter().for_each(|(path, bytes)| lab::hash_file(&mut hash, path, bytes));
        }
        let settings = &self.base.settings;
        let violations = match settings.violations {
            Violations::Review => "review",
            Violations::Warn => "warn",
            Violations::Fail => "fail",
            Violations::Ignore => "ignore",
        };
        let mut terms = vec![
            ("sandbox", self.base.sandbox.mode().to_string()),
            ("build.allow-unsafe", self.base.allow_unsafe.to_string()),
            ("go.race", self.detects_races.to_string()),
            ("go.flags", settings.flags.join(" ")),
            ("go.violations", violations.to_owned()),
            ("go.disputes", (settings.disputes == Disputes::Simulated).to_string()),
            ("go.suites", format!("{:?}", settings.suites)),
            ("the simulated date", self.base.date.to_string()),
            ("compiler", self.toolchain.version.clone()),
            ("the judge", self.judge_cache_key()),
            ("the course's tests", short_name(hash)),
        ];
        // Omit the default, because the terms that earlier releases stored do not have this key.
        terms.extend((settings.pacing == Some(false)).then(|| ("go.pacing", "false".to_owned())));
        Ok(terms)
    }
}

/// Adds the files of the submission `package` that the build uses to `hash`. If the submission
/// cannot be read as a lab, adds the files that the default `work::Rules` select instead.
pub fn hash(package: &GoPackage, hash: &mut Sha256) {
    if !package.labs.is_empty() {
        return package.labs.iter().for_each(|lab| self::hash(lab, hash));
    }
    if let Ok(lab) = Lab::read(package) {
        return lab.hash_submission(hash);
    }
    let folder = package.root.as_ref().unwrap_or(&package.folder);
    work::Files::read(folder, work::Rules::default()).add_to(hash);
}

/// Like [`hash`], but computes the hash that version 1.1 of the grader used. Class results from
/// version 1.1 identify each submission by this older hash.
pub fn hash_as_version_1_1(package: &GoPackage, hash: &mut Sha256) {
    for package in package.labs.iter().chain(package.labs.is_empty().then_some(package)) {
        match Lab::read_with_v1_1_paths(package) {
            Ok(lab) => lab.hash_submission(hash),
            Err(error) => hash.update(format!("{error:#}")),
        }
    }
}

/// Returns whether any lab of `package` cannot be read.
pub(crate) fn is_rejected(package: &GoPackage) -> bool {
    let mut labs = package.labs.iter().chain(package.labs.is_empty().then_some(package));
    labs.any(|lab| Lab::read_with_v1_1_paths(lab).is_err())
}
