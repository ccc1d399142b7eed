//! Builds a Raft together with the scenario player (`judge/player`), which is the Go code that runs
//! scenarios.
//!
//! The result is a second test binary, so the runs of the course's tests are not affected. In this
//! binary, the network's `Call` method forwards to the player, and the storage notifies the player
//! of each save.

use std::path::Path;

use protocol::{Catalogue, Failure, FailureKind};
use reports::remarks::{Note, Subject};

use super::lab::{Lab, SourceFile};
use super::raft_interface::{RaftInterface, is_raft};
use super::{GoBuilder, multi_lab, runtime};
use crate::exit::{Result, Stop};
use crate::harness::Harness;
use crate::plan::package::GoPackage;
use crate::scenarios::{RAFT, SNAPSHOTS};
use crate::terminal::Activity;

/// Import path of the Go package that runs scenarios.
pub(super) const PLAYER_PACKAGE: &str = "graderharness/player";
/// Name of the generated file with the test function that starts the scenario player.
const ENTRY_FILE: &str = "grader_player_test.go";
/// Name of that test function.
pub(super) const SCENARIO_TEST: &str = "TestGraderScenario";

const UNSUPPORTED_SNAPSHOTS_NOTE: &str = "scenarios do not test snapshots, because `Snapshot` or \
    `CondInstallSnapshot` does not have the same parameters as in MIT's lab";

impl GoBuilder<'_> {
    /// Builds the harness that runs the scenarios in `tests` on the Raft in `submission`. The
    /// `explorers` field of the harness's catalogue shows whether the Raft supports snapshots.
    ///
    /// If the submission has no suitable Raft, or the Raft does not build, every run reports this
    /// problem. The harness's `unbuilt` field then contains the error.
    pub fn player(&self, submission: &GoPackage, tests: &Catalogue) -> Result<Harness> {
        let unplayable = |failure: Failure, stop: Stop| {
            let harness =
                self.failing_harness(&failure, &self.ensure_judge(&mut Activity::unseen())?)?;
            Ok(Harness { catalogue: tests.clone(), unbuilt: vec![stop], ..harness })
        };
        let refused = |kind, reason: &str| {
            let message = format!("cannot run scenarios: {reason}");
            unplayable(Failure::new(kind, &message), Stop::usage(&message))
        };
        let packages =
            submission.labs.iter().chain(submission.labs.is_empty().then_some(submission));
        let mut labs = packages.filter_map(|package| Some((package, Lab::read(package).ok()?)));
        let Some((package, lab)) = labs.find(|(_, lab)| is_raft(lab)) else {
            return refused(
                FailureKind::NotImplemented,
                "the submission does not contain a Raft implementation",
            );
        };
        if self.patched_runtime.is_none() {
            let reason = runtime::unrecorded_reason(&self.toolchain, self.detects_races);
            return refused(FailureKind::Undetermined, &reason);
        }
        let lab = self.inspect_lab(lab, true)?;
        let reason = match lab.inspection.raft_interface.clone() {
            None => format!(
                "`grader` needs a Raft with the same interface as in MIT's lab, but could not find \
                 {}",
                lab.inspection.missing_part
            ),
            Some(interface) => match self.build_with_player(lab, &interface, package, tests) {
                Err(stop) if stop.defect().is_some() => {
                    let error = stop.reason.as_deref().unwrap_or(&stop.message);
                    format!(
                        "this Raft does not build with the test code that `grader` uses for \
                         scenarios ({error})"
                    )
                }
                result => return result,
            },
        };
        // Check whether the Raft builds with the course's tests. If it does not, the error is the
        // student's fault. If the submission is a single lab, the caller has already done this
        // build.
        let build = || self.build_lab_harness(self.read_lab(package)?, package, tests.clone());
        match (!submission.labs.is_empty()).then(build).transpose() {
            Err(stop) if stop.defect().is_some() => {
                unplayable(multi_lab::build_failure(&submission.lab_path(package), &stop), stop)
            }
            Err(stop) => Err(stop),
            Ok(_) => refused(
                FailureKind::Undetermined,
                &format!("{reason}. Run the course's tests instead"),
            ),
        }
    }

    fn build_with_player(
        &self,
        mut lab: Lab,
        interface: &RaftInterface,
        package: &GoPackage,
        tests: &Catalogue,
    ) -> Result<Harness> {
        let kinds = [RAFT].into_iter().chain(interface.has_snapshots.then_some(SNAPSHOTS));
        let explorers = Some(kinds.map(str::to_owned).collect());
        let note = interface.has_unsupported_snapshots.then_some(UNSUPPORTED_SNAPSHOTS_NOTE);
        let notes = Vec::from_iter(note.map(|text| Note::new(text, Subject::Session)));
        lab.programs.clear();
        lab.starts_programs = false;
        let text = entry_source(lab.inspection.test_main_package.trim_suffix("_test"), interface);
        let entry = SourceFile { text, is_from_course: true };
        lab.files.insert(Path::new(&lab.package).join(ENTRY_FILE), entry);
        let harness =
            self.build_lab_harness(lab, package, Catalogue { explorers, ..tests.clone() })?;
        Ok(Harness { notes, ..harness })
    }
}

/// Returns the source of [`ENTRY_FILE`]. The generated code passes the scenario player's notes to
/// the Go runtime as events. The notes get event class 2 (Raft), which is recorded even if tracing
/// is off. Notes that are only for the trace get event class 0.
fn entry_source(package: &str, interface: &RaftInterface) -> String {
    let RaftInterface {
        constructor,
        copy_method,
        kill_method,
        asks_to_install,
        reads_snapshot,
        ..
    } = interface;
    format!(
        r#"package {package}

import (graderNotes "runtime"; graderTesting "testing"; graderPlayer "{PLAYER_PACKAGE}")

func {SCENARIO_TEST}(t *graderTesting.T) {{
    graderPlayer.Play(t, graderPlayer.Lab{{
        Make: {constructor}, Copy: "{copy_method}", Kill: "{kill_method}",
        AsksToInstall: {asks_to_install}, ReadsSnapshot: {reads_snapshot},
        Note: func(isForTrace bool, text string, object, data int) {{
            class := byte(2)
            if isForTrace {{ class = 0 }}
            graderNotes.GraderEnter('E', class, text, nil, &object, &data)
        }},
    }})
}}
"#
    )
}
