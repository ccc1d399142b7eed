//! Runs the inspector, which is the Go program in `inspector/`. It reads a lab's sources with Go's
//! own parser and type checker.
//!
//! Each result is cached under a hash of the request, so an unchanged lab is inspected only once.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::command::GoCommand;
use super::compile::TIMEOUT;
use super::lab::{Lab, SourceFile};
use super::raft_interface::RaftInterface;
use super::{GoBuilder, build_error};
use crate::cache::{self, short_name};
use crate::diagnosis::CompileError;
use crate::exit::Result;
use crate::machine;
use crate::observer::RaftDetection;
use crate::terminal::Activity;

/// File name of the inspector's executable in the judge's folder.
pub(super) const INSPECTOR: &str = "inspector";
const REQUEST_FILE: &str = "request.json";
const RESULT_FILE: &str = "inspection.json";

/// The input of the inspector.
#[derive(Default, Serialize)]
#[expect(clippy::struct_excessive_bools, reason = "independent options of the inspector")]
pub(super) struct Request<'a> {
    /// Each path consists of a package's import path and the file name.
    pub(super) files: BTreeMap<&'a PathBuf, &'a SourceFile>,
    pub(super) package: &'a str,
    pub(super) graded_package: &'a str,
    /// Names of additional functions that send an RPC, from the `calls` setting.
    pub(super) calls: &'a [String],
    /// The build tags that are set in addition to Go's defaults.
    pub(super) tags: Vec<&'a str>,
    pub(super) uses_cgo: bool,
    /// Without types, the inspector only lists tests, instruments loops and detects cgo.
    pub(super) checks_types: bool,
    /// Whether to insert calls into the patched runtime.
    pub(super) is_seeded: bool,
    /// Whether to connect the lab's Raft to the scenario player.
    pub(super) for_scenarios: bool,
}

/// The inspector's results: the tests, the recognized features and the edits for each file.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Inspection {
    edits: BTreeMap<PathBuf, Vec<Edit>>,
    /// The files that `go` does not compile because of their build constraints.
    pub(super) excluded_files: Vec<PathBuf>,
    /// The functions that `go test` runs, in source order.
    pub(super) tests: Vec<TestFunction>,
    /// The name of the package that must declare the grader's `TestMain`.
    pub(super) test_main_package: String,
    /// Whether the lab has its own `TestMain`. The edits rename that function to `graderOwnMain`.
    pub(super) has_test_main: bool,
    /// Forbidden declarations and uses of forbidden functions, including those in course files.
    pub(super) forbidden_code: Vec<Finding>,
    /// The submitted test helpers that the course's files call.
    pub(super) test_helpers: Vec<Finding>,
    /// Maps the import path of each package that uses cgo to whether it also works without cgo.
    pub(super) cgo_packages: BTreeMap<String, bool>,
    /// The environment variables that the code reads by name.
    pub(super) variables: Vec<String>,
    /// Whether the code may depend on the timer behaviour before Go 1.23.
    pub(super) reuses_timers: bool,
    pub(super) has_key_value_client: bool,
    pub(super) raft: RaftDetection,
    /// The Raft interface that scenarios use, or `None` if this build runs the ordinary tests.
    pub(super) raft_interface: Option<RaftInterface>,
    /// The part of a Raft's interface that scenarios need but that the lab lacks.
    pub(super) missing_part: String,
}

/// Replaces the bytes from `start` up to `end` with `text`.
#[derive(Debug, Deserialize)]
pub(super) struct Edit {
    pub(super) start: usize,
    pub(super) end: usize,
    pub(super) text: String,
}

#[derive(Debug, Deserialize)]
pub(super) struct TestFunction {
    pub(super) name: String,
    pub(super) file: PathBuf,
    pub(super) first_line: usize,
    pub(super) last_line: usize,
}

/// A reason to refuse a submission.
#[derive(Debug, Deserialize)]
pub(super) struct Finding {
    pub(super) file: PathBuf,
    pub(super) line: usize,
    pub(super) reason: String,
}

impl Inspection {
    /// Returns the instrumented source of the file at `path`, whose original source is `text`.
    pub(super) fn instrumented(&self, path: &Path, text: &str) -> String {
        apply_edits(text, self.edits.get(path).map_or_default(Vec::as_slice))
    }
}

/// Returns `text` with `edits` applied. The edits must not overlap.
pub(super) fn apply_edits(text: &str, edits: &[Edit]) -> String {
    let mut edits: Vec<&Edit> = edits.iter().collect();
    edits.sort_by_key(|edit| (edit.start, edit.end));
    let mut output = String::new();
    let mut copied_until = 0;
    for edit in edits {
        output.extend([&text[copied_until..edit.start], &edit.text]);
        copied_until = edit.end;
    }
    output + &text[copied_until..]
}

impl GoBuilder<'_> {
    /// Returns `lab` with the results of a complete inspection.
    pub(super) fn inspect_lab(&self, mut lab: Lab, for_scenarios: bool) -> Result<Lab> {
        let request = Request { checks_types: true, for_scenarios, ..self.lab_request(&lab) };
        lab.inspection = self.inspect(&request, &lab.root)?;
        lab.notes.extend(lab.excluded_tests_note());
        Ok(lab)
    }

    /// Returns `lab` with an inspection of only its test files, which is enough to list the tests.
    pub(super) fn inspect_tests(&self, lab: Lab) -> Result<Lab> {
        let mut request = Request { is_seeded: false, ..self.lab_request(&lab) };
        request.files.retain(|path, _| lab.is_package_test_file(path));
        Ok(Lab { inspection: self.inspect(&request, &lab.root)?, ..lab })
    }

    fn lab_request<'a>(&'a self, lab: &'a Lab) -> Request<'a> {
        let is_seeded = self.patched_runtime.is_some();
        let optional_tags = [is_seeded.then_some("faketime"), self.detects_races.then_some("race")];
        Request {
            files: lab.files.iter().collect(),
            package: &lab.package,
            graded_package: &lab.graded_package,
            calls: &self.base.settings.calls,
            tags: optional_tags.into_iter().flatten().chain(["osusergo"]).collect(),
            uses_cgo: self.detects_races || lab.depends_on(&lab.package, "plugin"),
            is_seeded,
            ..Request::default()
        }
    }

    /// Runs the inspector unless the result is cached. Errors refer to the sources by `folder`.
    pub(super) fn inspect(&self, request: &Request<'_>, folder: &Path) -> Result<Inspection> {
        let io_error = |error| self.build_folder_error(&error);
        let request = serde_json::to_vec(request).map_err(|error| io_error(error.into()))?;
        let key =
            short_name(Sha256::new_with_prefix(self.judge_cache_key()).chain_update(&request));
        let cached = self.programs_folder()?.join(format!("inspection-{key}"));
        let _hold = cache::hold(&cached);
        if !cache::is_intact(&cached) {
            let inspector = self.ensure_judge(&mut Activity::unseen())?.join(INSPECTOR);
            let stage = self.create_stage()?;
            fs::write(stage.path().join(REQUEST_FILE), request).map_err(io_error)?;
            let command = GoCommand::new(self, stage.path(), stage.path());
            let outcome = GoCommand { timeout: TIMEOUT, ..command }.run_program(&inspector, [])?;
            if !outcome.is_ok {
                let reason = outcome.errors.into_iter().next().unwrap_or_default();
                return Err(if reason.starts_with("panic") {
                    machine::fault("`grader` has a bug, and cannot read these Go sources", reason)
                } else {
                    build_error(folder, CompileError::Other(reason))
                });
            }
            fs::remove_file(stage.path().join(REQUEST_FILE)).map_err(io_error)?;
            cache::keep(stage, &cached).map_err(io_error)?;
        }
        let result = fs::read(cached.join(RESULT_FILE)).map_err(io_error)?;
        serde_json::from_slice(&result).map_err(|error| io_error(error.into()))
    }
}
