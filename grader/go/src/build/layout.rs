//! Makes the files of a built lab accessible to its runs, and creates the description of the lab
//! that the judge receives.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use confine::PlacedProgram;
use protocol::limits::DEFAULT_TIME_LIMIT_S;
use protocol::{Catalogue, Failure, Locks};
use runner::{Judge, Program};
use serde::Serialize;

use super::base_folder::LAB_FOLDER_IN_RUN;
use super::compile::output_path;
use super::lab::Lab;
use super::raft_interface::RaftInterface;
use super::{GoBuilder, runtime};
use crate::cache::PROGRAM;
use crate::calibration;
use crate::exit::Result;
use crate::harness::place;
use crate::observer::RecordingObserver;
use crate::plan::is_test;
use crate::plan::syntax::string_literals;
use crate::settings::Violations;

/// The description of a lab that is passed to the judge as a JSON argument. The type `lab` in
/// `judge/lab.go` documents the fields.
#[derive(Serialize)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, as the judge reads them")]
struct LabDescription<'a> {
    folders: BTreeMap<&'a Path, &'a Path>,
    own_files: Vec<&'a Path>,
    course_files: Vec<&'a Path>,
    functions: BTreeMap<&'a str, &'a str>,
    seconds: f64,
    seeded: bool,
    paces: bool,
    start: i64,
    starts_programs: bool,
    runs_go: bool,
    reuses_timers: bool,
    module: &'a str,
    top: &'a str,
    aliases: BTreeMap<PathBuf, PathBuf>,
    folder: PathBuf,
    data: Option<PathBuf>,
    links: BTreeMap<PathBuf, PathBuf>,
    programs: Vec<PathBuf>,
    flags: &'a [String],
    foreign_flags: Vec<&'a str>,
    knows_level: bool,
    obstacle: Option<String>,
}

impl GoBuilder<'_> {
    /// Creates the `Program` that runs the tests of `lab`, which was compiled in `stage`. Also
    /// returns the handles of the files that the program needs.
    ///
    /// `obstacle` is a reason why even a correct submission may fail, such as a package that needs
    /// cgo. If it is set, the judge reports most failures as undetermined, with this reason.
    pub(super) fn lab_program(
        &self,
        lab: &Lab,
        catalogue: &Catalogue,
        flags: &[String],
        obstacle: Option<String>,
        (stage, judge): (&Path, &Path),
    ) -> Result<(Program, Vec<PlacedProgram>)> {
        let sandbox = &self.base.sandbox;
        let mut placed_files = BTreeMap::new();
        let mut place_file = |file: PathBuf| -> Result<PathBuf> {
            if !placed_files.contains_key(&file) {
                placed_files.insert(file.clone(), place(&file, sandbox)?);
            }
            Ok(placed_files[&file].path().to_owned())
        };
        let (mut links, mut programs) = (BTreeMap::new(), Vec::new());
        let data = lab
            .data
            .files
            .iter()
            .map(|(path, bytes)| (lab.base_folder.path_in_run(path), &**bytes));
        let mut data: BTreeMap<PathBuf, &[u8]> = data.collect();
        for program in &lab.programs {
            let file = place_file(output_path(stage, lab, &program.package))?;
            programs.extend((!program.is_plugin).then(|| file.clone()));
            data.remove(&lab.base_folder.path_in_run(&program.output));
            links.insert(lab.base_folder.path_in_run(&program.output), file);
        }
        let zip = stage.join("data.zip");
        let zip_result =
            super::data::zip_files(&data).and_then(|bytes| write_executable(&zip, &bytes));
        zip_result.map_err(|error| self.build_folder_error(&error))?;
        let data = if data.is_empty() { None } else { Some(place_file(zip)?) };
        let path = place_file(judge.join(PROGRAM))?;
        let program = Program {
            judge: Some(Judge {
                path,
                locks: Locks::default(),
                anew: false,
                confines_itself: false,
            }),
            sources: data.iter().cloned().collect(),
            program_folders: lab.starts_programs.then(|| links.values().cloned().collect()),
            ..Program::confined(place_file(output_path(stage, lab, &lab.package))?, sandbox)
        };
        let tests = catalogue.suites.iter().flat_map(|suite| &suite.tests);
        let limits = tests.clone().filter_map(|test| test.limits.time_s);
        let description = LabDescription {
            folders: lab.display_folders(),
            own_files: source_paths(lab, false),
            course_files: source_paths(lab, true),
            functions: tests.map(|test| (&*test.id, &*test.course_name)).collect(),
            seconds: limits.fold(DEFAULT_TIME_LIMIT_S, f64::max),
            seeded: self.patched_runtime.is_some(),
            paces: self.base.settings.pacing != Some(false),
            start: self.base.date.unix_s(),
            starts_programs: lab.starts_programs,
            runs_go: runs_go(lab),
            reuses_timers: lab.inspection.reuses_timers,
            module: &lab.module_path,
            top: LAB_FOLDER_IN_RUN,
            aliases: base_folder_alias(lab).into_iter().collect(),
            folder: lab.base_folder.path_in_run(lab.tested_folder()),
            data,
            links,
            programs,
            flags,
            foreign_flags: unknown_flags(lab, flags),
            obstacle,
            knows_level: lab.files.values().any(|file| file.text.contains("\"vlevel\"")),
        };
        let description = serde_json::to_string(&description)
            .map_err(|error| self.build_folder_error(&error.into()))?;
        let args = program.args.iter().cloned().chain([description.into()]).collect();
        let mut program = Program { args, ..program };
        program.observer = Some(Arc::new(self.create_observer(lab, &program)?));
        Ok((program, placed_files.into_values().collect()))
    }

    /// Creates the observer that checks the recordings of `lab`. If the lab was built to run
    /// scenarios, this function first runs `program` to learn the message format of the
    /// submission's Raft.
    fn create_observer(&self, lab: &Lab, program: &Program) -> Result<RecordingObserver> {
        let observer = RecordingObserver {
            unrecorded_reason: (self.patched_runtime.is_none())
                .then(|| runtime::unrecorded_reason(&self.toolchain, self.detects_races)),
            raft_detection: lab.inspection.raft,
            has_key_value_client: lab.inspection.has_key_value_client,
            starts_programs: lab.starts_programs,
            violations: self.base.settings.violations,
            has_snapshots: false,
            dialect: None,
        };
        let Some(RaftInterface { has_snapshots, .. }) = lab.inspection.raft_interface else {
            return Ok(observer);
        };
        let dialect = calibration::learn_dialect(program, has_snapshots, self.interrupt.cancel())?;
        // A violation must fail a scenario, because the checkers are the only source of its
        // verdict.
        Ok(RecordingObserver { violations: Violations::Fail, has_snapshots, dialect, ..observer })
    }

    /// Creates a `Program` that consists only of the judge, and that fails every run with
    /// `failure`. Also returns the handle of the judge's executable.
    pub(super) fn failing_program(
        &self,
        failure: &Failure,
        judge: &Path,
    ) -> Result<(Program, PlacedProgram)> {
        let judge_file = place(&judge.join(PROGRAM), &self.base.sandbox)?;
        let path = judge_file.path().to_owned();
        let mut program = Program::confined(&path, &self.base.sandbox);
        program.judge =
            Some(Judge { path, locks: Locks::default(), anew: false, confines_itself: false });
        program.args.push(serde_json::json!({ "unbuilt": failure }).to_string().into());
        Ok((program, judge_file))
    }
}

/// Returns the course's source files in `lab` if `from_course` is true, and otherwise the
/// submission's source files. Test files are always treated as the course's files.
///
/// Returns at most 256 files, because the patched runtime cannot store more.
fn source_paths(lab: &Lab, from_course: bool) -> Vec<&Path> {
    let files = lab
        .files
        .iter()
        .filter(|(path, file)| (file.is_from_course || is_test(path)) == from_course);
    files.map(|(path, _)| &**path).take(256).collect()
}

/// Returns the path and the target of a symlink that gives the lab's base folder its original name,
/// `NAME`, during a run. The symlink is needed if a source file refers to `../NAME`. Otherwise this
/// function returns `None`.
///
/// If the course's tests are used, `NAME` is never the name of the submission's root folder,
/// because the name of a student's folder must not affect a run.
fn base_folder_alias(lab: &Lab) -> Option<(PathBuf, PathBuf)> {
    let submission_name = lab.root.file_name().filter(|_| !lab.has_course);
    let name = lab.base_folder.folder.file_name().or(submission_name)?.to_str()?;
    let base_in_run = lab.base_folder.path_in_run(&lab.base_folder.folder);
    let is_used = lab.files.values().any(|file| file.text.contains(&format!("../{name}")));
    is_used.then(|| (base_in_run.with_file_name(name), base_in_run))
}

/// Returns whether the tests of `lab` may run the `go` command.
///
/// If the course's tests are used, only the course's files are searched for a `go` command.
/// Otherwise a submission could make its failure look as if the grader had refused a `go` command.
fn runs_go(lab: &Lab) -> bool {
    let mut tester_files = lab.files.values().filter(|file| file.is_from_course || !lab.has_course);
    let is_command = |text: &&str| *text == "go" || text.contains("go build");
    lab.starts_programs
        && lab.script_tests.is_empty()
        && tester_files.any(|file| string_literals(&file.text).iter().any(is_command))
}

/// Writes `bytes` to `file` and makes the file executable, which `place` requires.
fn write_executable(file: &Path, bytes: &[u8]) -> std::io::Result<()> {
    fs::write(file, bytes)?;
    fs::set_permissions(file, fs::Permissions::from_mode(0o755))
}

/// Returns the names of the test `flags` that do not appear as a string literal in any source file
/// of the course.
fn unknown_flags<'a>(lab: &Lab, flags: &'a [String]) -> Vec<&'a str> {
    let names = flags.iter().filter(|flag| flag.starts_with('-'));
    let names = names.filter_map(|flag| flag.trim_start_matches('-').split('=').next());
    let sources = || lab.files.values().filter(|file| file.is_from_course);
    names.filter(|name| !sources().any(|file| file.text.contains(&format!("\"{name}\"")))).collect()
}
