//! The files of a built lab where its runs reach them, and all that the judge has to know of it.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use confine::Placed;
use protocol::{Catalogue, Failure, Locks};
use runner::{Judge, Program};
use serde::Serialize;

use super::compile::made;
use super::home::IN_RUN;
use super::hooks::Hooks;
use super::lab::{Lab, name};
use super::raft_interface::RaftInterface;
use super::{GoBuilder, runtime, suites};
use crate::cache::PROGRAM;
use crate::calibration;
use crate::exit::Result;
use crate::harness::place;
use crate::observer::{RaftInLab, Recorder};
use crate::plan::is_test;
use crate::plan::syntax::{texts, tokens};
use crate::settings::Violations;

/// The argument of the judge: `lab` in `harness/lab.go`, which explains the fields.
#[derive(Serialize)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, as the judge reads them")]
struct About<'a> {
    folders: BTreeMap<&'a Path, &'a Path>,
    own_files: Vec<&'a Path>,
    course_files: Vec<&'a Path>,
    functions: BTreeMap<&'a str, &'a str>,
    seconds: f64,
    seeded: bool,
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
    /// The program that makes the runs of `lab`, which was compiled in `stage`, and the files that
    /// it is started from. With an `obstacle`, a run that fails is undetermined for that reason.
    pub(super) fn program(
        &self,
        lab: &Lab,
        catalogue: &Catalogue,
        flags: &[String],
        obstacle: Option<String>,
        (stage, judge): (&Path, &Path),
    ) -> Result<(Program, Vec<Placed>)> {
        let sandbox = &self.base.sandbox;
        let mut placed = BTreeMap::new();
        let mut put = |file: PathBuf| -> Result<PathBuf> {
            if !placed.contains_key(&file) {
                placed.insert(file.clone(), place(&file, sandbox)?);
            }
            Ok(placed[&file].path().to_owned())
        };
        let (mut links, mut programs) = (BTreeMap::new(), Vec::new());
        let data = lab.data.files.iter().map(|(path, bytes)| (lab.home.in_run(path), &**bytes));
        let mut data: BTreeMap<PathBuf, &[u8]> = data.collect();
        for program in &lab.programs {
            let file = put(made(stage, lab, &program.package))?;
            programs.extend((!program.is_plugin).then(|| file.clone()));
            data.remove(&lab.home.in_run(&program.output));
            links.insert(lab.home.in_run(&program.output), file);
        }
        let zip = stage.join("data.zip");
        let packed = super::data::packed(&data).and_then(|bytes| write_executable(&zip, &bytes));
        packed.map_err(|error| self.failed(&error))?;
        let data = if data.is_empty() { None } else { Some(put(zip)?) };
        let path = put(judge.join(PROGRAM))?;
        let program = Program {
            judge: Some(Judge { path, locks: Locks::default(), anew: false, obeys: false }),
            sources: data.iter().cloned().collect(),
            starts: lab.starts_programs.then(|| links.values().cloned().collect()),
            ..Program::confined(put(made(stage, lab, &lab.package))?, sandbox)
        };
        let tests = catalogue.suites.iter().flat_map(|suite| &suite.tests);
        let limits = tests.clone().filter_map(|test| test.limits.time_s);
        let about = About {
            folders: lab.folders(),
            own_files: files_of(lab, false),
            course_files: files_of(lab, true),
            functions: tests.map(|test| (&*test.id, &*test.course_name)).collect(),
            seconds: limits.fold(suites::LIMIT_S, f64::max),
            seeded: self.runtime.is_some(),
            start: self.base.date.unix_s(),
            starts_programs: lab.starts_programs,
            runs_go: runs_go(lab),
            reuses_timers: reuses_timers(lab),
            module: &lab.module,
            top: IN_RUN,
            aliases: alias(lab).into_iter().collect(),
            folder: lab.home.in_run(lab.inside()),
            data,
            links,
            programs,
            flags,
            foreign_flags: foreign_flags(lab, flags),
            obstacle,
            knows_level: lab.files.values().any(|file| file.text.contains("\"vlevel\"")),
        };
        let about = serde_json::to_string(&about).map_err(|error| self.failed(&error.into()))?;
        let args = program.args.iter().cloned().chain([about.into()]).collect();
        let mut program = Program { args, ..program };
        program.observer = Some(Arc::new(self.recorder(lab, &program)?));
        Ok((program, placed.into_values().collect()))
    }

    /// The reader of the recordings that `program` makes of `lab`.
    fn recorder(&self, lab: &Lab, program: &Program) -> Result<Recorder> {
        let recorder = Recorder {
            unseeded: (self.runtime.is_none())
                .then(|| runtime::why_unseeded(&self.toolchain, self.race)),
            raft: raft_in(lab, &self.base.settings.calls),
            violations: self.base.settings.violations,
            has_snapshots: false,
            dialect: None,
        };
        let Some(RaftInterface { has_snapshots, .. }) = lab.played else { return Ok(recorder) };
        let dialect = calibration::dialect(program, has_snapshots, self.interrupt.cancel())?;
        // A scenario has no other judge than the checkers.
        Ok(Recorder { violations: Violations::Fail, has_snapshots, dialect, ..recorder })
    }

    /// A program whose runs all end with `failure`: the judge alone. And the judge's file.
    pub(super) fn failing_program(
        &self,
        failure: &Failure,
        judge: &Path,
    ) -> Result<(Program, Placed)> {
        let placed = place(&judge.join(PROGRAM), &self.base.sandbox)?;
        let path = placed.path().to_owned();
        let mut program = Program::confined(&path, &self.base.sandbox);
        program.judge = Some(Judge { path, locks: Locks::default(), anew: false, obeys: false });
        program.args.push(serde_json::json!({ "unbuilt": failure }).to_string().into());
        Ok((program, placed))
    }
}

/// The sources of `lab` that are the course's, or the others. Without a course's folder, only tests
/// are known to be. The runtime has no room for more.
fn files_of(lab: &Lab, of_course: bool) -> Vec<&Path> {
    let files = lab.files.iter().filter(|(path, it)| (it.is_ours || is_test(path)) == of_course);
    files.map(|(path, _)| &**path).take(256).collect()
}

/// A link that gives the home of `lab` its own name back, if a test goes there by `../NAME`: the
/// link's place in the run, and the home's. With the course's tests, only the folder of one of the
/// course's assignments gets a link, since the name of a student's folder must not change a run.
fn alias(lab: &Lab) -> Option<(PathBuf, PathBuf)> {
    let own = lab.root.file_name().filter(|_| !lab.has_course);
    let name = lab.home.folder.file_name().or(own)?.to_str()?;
    let home = lab.home.in_run(&lab.home.folder);
    let is_used = lab.files.values().any(|file| file.text.contains(&format!("../{name}")));
    is_used.then(|| (home.with_file_name(name), home))
}

/// Whether `lab` has a Raft, by the name of its package or the words of its sources.
fn raft_in(lab: &Lab, calls: &[String]) -> RaftInLab {
    let texts = || lab.files.iter().map(|(path, file)| (&**path, &*file.text));
    let appends = |(_, text)| {
        tokens(text).iter().any(|token| token.text.to_lowercase().contains("appendentr"))
    };
    let graded = Path::new(&lab.graded);
    if !name(graded).to_string_lossy().starts_with("raft") && !texts().any(appends) {
        RaftInLab::Absent
    } else if Hooks::of(texts(), graded, calls).has_raft() {
        RaftInLab::Hooked
    } else {
        RaftInLab::Unhooked
    }
}

/// Whether the tests of `lab` may call `go`. With a course, a submission's files do not count: its
/// failure could pass for a refusal.
fn runs_go(lab: &Lab) -> bool {
    let mut testers = lab.files.values().filter(|file| file.is_ours || !lab.has_course);
    let is_command = |text: &&str| *text == "go" || text.contains("go build");
    lab.starts_programs
        && lab.scripted.is_empty()
        && testers.any(|file| texts(&file.text).iter().any(is_command))
}

/// Whether `lab` may notice that timers changed in Go 1.23. Before, a tick stayed in the timer's
/// channel after `Stop` and `Reset`, and `len` showed it.
fn reuses_timers(lab: &Lab) -> bool {
    let (mut makes, mut reuses) = (false, false);
    for file in lab.files.values() {
        let words: Vec<&str> = tokens(&file.text).iter().map(|token| token.text).collect();
        for statement in words.split(|word| matches!(*word, "\n" | ";" | "{")) {
            let has = |any: &[&str]| statement.iter().any(|word| any.contains(word));
            if has(&["len", "cap"]) && statement.windows(3).any(|it| it == [".", "C", ")"]) {
                return true;
            }
            makes |= has(&["NewTimer", "NewTicker"]);
            reuses |= has(&["Reset", "Stop"]) && !has(&["defer"]);
        }
    }
    makes && reuses
}

/// Writes a file with the mode that it needs to be placed like a program.
fn write_executable(file: &Path, bytes: &[u8]) -> std::io::Result<()> {
    fs::write(file, bytes)?;
    fs::set_permissions(file, fs::Permissions::from_mode(0o755))
}

/// The names of those `flags` that no source of the course has as a string.
fn foreign_flags<'a>(lab: &Lab, flags: &'a [String]) -> Vec<&'a str> {
    let names = flags.iter().filter(|flag| flag.starts_with('-'));
    let names = names.filter_map(|flag| flag.trim_start_matches('-').split('=').next());
    let sources = || lab.files.values().filter(|file| file.is_ours);
    names.filter(|name| !sources().any(|it| it.text.contains(&format!("\"{name}\"")))).collect()
}
