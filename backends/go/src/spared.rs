//! Runs that spare the course's own code: goroutines do not take turns there by chance, as
//! `runtime/course.go` has it. They tell a race in the course's files from a student's.
//!
//! A race is the course's if none of these runs fails in the same way, and each failure either is a
//! crash or a runtime error at a place in the course's files, or comes six times in 200 ordinary
//! runs. The runs take their time from the budget of the second opinion.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use protocol::FailureKind;
use reports::model::FailureGroup;
use runner::Program;
use serde::Deserialize;
use serde_json::Value;

/// A lab whose runs spare the course's code.
#[derive(Debug)]
#[non_exhaustive]
pub struct Spared {
    /// The program that makes these runs.
    pub program: Program,
    about: About,
}

/// The part of the judge's argument that says where the course's code is.
#[derive(Debug, Deserialize)]
struct About {
    seeded: bool,
    folders: BTreeMap<PathBuf, PathBuf>,
    course_files: Vec<PathBuf>,
}

impl Spared {
    /// The lab that `program` runs; none unless it is in Go and on the clock with seeds.
    pub fn of(program: &Program) -> Option<Self> {
        let mut told: Value = serde_json::from_str(program.args.last()?.to_str()?).ok()?;
        let about = About::deserialize(&told).ok().filter(|about| about.seeded)?;
        told["spares_course"] = true.into();
        let mut program = program.clone();
        *program.args.last_mut()? = told.to_string().into();
        Some(Self { program, about })
    }

    /// Whether Go itself has ended these runs, at a place in the course's files. A tester that
    /// gives up, also with a `panic` of its own, blames the submission.
    pub fn is_crash_of_course(&self, failure: &FailureGroup) -> bool {
        let is_of_go = ["runtime error", "closed channel", "WaitGroup", "nil map"]
            .iter()
            .any(|words| failure.kind == FailureKind::Panic && failure.message.contains(words));
        let place = failure.location.as_deref().and_then(|place| place.rsplit_once(':'));
        let shown =
            |file: &PathBuf| Some(self.about.folders.get(file.parent()?)?.join(file.file_name()?));
        let mut files = self.about.course_files.iter().filter_map(shown);
        (is_of_go || failure.kind == FailureKind::Crash)
            && place.is_some_and(|(file, _)| files.any(|own| own == Path::new(file)))
    }
}
