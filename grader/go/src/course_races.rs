//! Sets up runs in which goroutines are not randomly preempted inside the course's code (see
//! `runtime/course.go`). These runs distinguish a race in the course's files from a race in a
//! student's code.
//!
//! A race is attributed to the course if both of these conditions hold:
//!
//! - At least 90% of these runs pass, and none fails in the same way as the ordinary runs.
//! - Each failure is a crash or a runtime error in the course's files, or occurs at least six times
//!   in a series of 200 or more ordinary runs.
//!
//! The runs use the time budget for retrying failed tests on the real clock.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use protocol::FailureKind;
use reports::model::FailureGroup;
use runner::Program;
use serde::Deserialize;
use serde_json::Value;

/// A Go lab that is set up to detect races in the course's own files. Its runs do not randomly
/// preempt goroutines inside the course's code.
#[derive(Debug)]
pub struct Spared {
    /// The program that runs tests without preempting the course's code.
    pub program: Program,
    sources: CourseSources,
}

/// The fields of the judge's JSON argument that identify the course's source files.
#[derive(Debug, Deserialize)]
struct CourseSources {
    seeded: bool,
    folders: BTreeMap<PathBuf, PathBuf>,
    course_files: Vec<PathBuf>,
}

impl Spared {
    /// Returns a copy of `program` that does not preempt the course's code. Returns `None` unless
    /// `program` runs a Go lab with the patched Go runtime (the seeded clock).
    pub fn of(program: &Program) -> Option<Self> {
        let mut judge_argument: Value =
            serde_json::from_str(program.args.last()?.to_str()?).ok()?;
        let sources =
            CourseSources::deserialize(&judge_argument).ok().filter(|sources| sources.seeded)?;
        judge_argument["spares_course"] = true.into();
        let mut program = program.clone();
        *program.args.last_mut()? = judge_argument.to_string().into();
        Some(Self { program, sources })
    }

    /// Returns whether `failure` is a crash or a Go runtime error at a location in the course's
    /// files.
    ///
    /// An explicit `panic` in the course's tester is not such a failure, because the tester uses it
    /// to report an error in the submission.
    pub fn is_crash_of_course(&self, failure: &FailureGroup) -> bool {
        let is_runtime_panic = ["runtime error", "closed channel", "WaitGroup", "nil map"]
            .iter()
            .any(|phrase| failure.kind == FailureKind::Panic && failure.message.contains(phrase));
        let location = failure.location.as_deref().and_then(|location| location.rsplit_once(':'));
        let display_path = |file: &PathBuf| {
            Some(self.sources.folders.get(file.parent()?)?.join(file.file_name()?))
        };
        let mut files = self.sources.course_files.iter().filter_map(display_path);
        (is_runtime_panic || failure.kind == FailureKind::Crash)
            && location
                .is_some_and(|(file, _)| files.any(|course_file| course_file == Path::new(file)))
    }
}
