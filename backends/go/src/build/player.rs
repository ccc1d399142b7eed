//! Builds a course's Raft with the player of scenarios, `judge/player`.
//!
//! That is a second test binary, so the runs of the course's tests stay as they are. In it, the
//! network's `Call` leads to the player, and the storage tells the player of each save.

use std::path::Path;

use protocol::{Catalogue, Failure, FailureKind};

use super::hooks::{is_call, is_save, value};
use super::lab::{File, Lab, name};
use super::raft_interface::{RaftInterface, is_raft};
use super::shapes::{Function, functions};
use super::{GoBuilder, labs, loops, runtime, stage};
use crate::exit::{Result, Stop};
use crate::harness::Harness;
use crate::plan::package::GoPackage;
use crate::plan::syntax::tokens;
use crate::scenarios::{RAFT, SNAPSHOTS};
use crate::terminal::Activity;

/// The import path of the player.
pub(super) const PLAYER: &str = "graderharness/player";
/// The file with the test that calls it.
const ENTRY: &str = "grader_player_test.go";

impl GoBuilder<'_> {
    /// The harness that plays the `tests`, which are scenarios, to the Raft in `whole`. The
    /// `explorers` of its catalogue say whether that has snapshots.
    ///
    /// If there is no such Raft, or it does not build, all runs say so, and so does `unbuilt`.
    #[doc(hidden)]
    pub fn player(&self, whole: &GoPackage, tests: &Catalogue) -> Result<Harness> {
        let unplayable = |failure: Failure, stop: Stop| {
            let harness = self.failing(&failure, &self.judge(&mut Activity::unseen())?)?;
            Ok(Harness { catalogue: tests.clone(), unbuilt: vec![stop], ..harness })
        };
        let refused = |kind, why: &str| {
            let message = format!("scenarios cannot be played: {why}");
            unplayable(Failure::new(kind, &message), Stop::usage(&message))
        };
        let packages = whole.labs.iter().chain(whole.labs.is_empty().then_some(whole));
        let mut labs = packages.filter_map(|package| Some((package, Lab::read(package).ok()?)));
        let Some((package, lab)) = labs.find(|(_, lab)| is_raft(lab)) else {
            return refused(FailureKind::NotImplemented, "the submission has no Raft");
        };
        if self.runtime.is_none() {
            let why = runtime::why_unseeded(&self.toolchain, self.race);
            return refused(FailureKind::Undetermined, &why);
        }
        let why = match RaftInterface::find(&lab) {
            Err(part) => format!("grader knows Rafts in MIT's layout, and this one lacks {part}"),
            Ok(interface) => match self.with_player(lab, interface, package, tests) {
                Err(stop) if stop.defect().is_some() => {
                    let error = stop.reason.as_deref().unwrap_or(&stop.message);
                    format!("this Raft does not build with grader's own tester ({error})")
                }
                built => return built,
            },
        };
        // A Raft that does not even build with the course's tests is the student's to mend. The
        // caller has built a single lab already.
        let build =
            || self.harness_of(Lab::read(package).map_err(Stop::usage)?, package, tests.clone());
        match (!whole.labs.is_empty()).then(build).transpose() {
            Err(stop) if stop.defect().is_some() => {
                unplayable(labs::failure(&whole.place_of(package), &stop), stop)
            }
            Err(stop) => Err(stop),
            Ok(_) => refused(FailureKind::Undetermined, &format!("{why}; use the course's tests")),
        }
    }

    fn with_player(
        &self,
        lab: Lab,
        interface: RaftInterface,
        package: &GoPackage,
        tests: &Catalogue,
    ) -> Result<Harness> {
        let kinds = [RAFT].into_iter().chain(interface.has_snapshots.then_some(SNAPSHOTS));
        let explorers = Some(kinds.map(str::to_owned).collect());
        let notes = interface.remark.map(str::to_owned).into_iter().collect();
        let lab = Lab { played: Some(interface), ..lab };
        let harness = self.harness_of(lab, package, Catalogue { explorers, ..tests.clone() })?;
        Ok(Harness { notes, ..harness })
    }
}

/// Changes `lab` so that its test binary can play scenarios. All lines keep their numbers.
pub(super) fn add(lab: &mut Lab, interface: &RaftInterface) {
    lab.programs.clear();
    lab.starts_programs = false;
    for (path, file) in &mut lab.files {
        let tokens = tokens(&file.text);
        let all = functions(&tokens);
        let is_tester = name(path.parent().unwrap_or(path)).to_string_lossy().starts_with("tester");
        let calls = all.iter().filter_map(|one| Some((one.top, call_of_player(one, interface)?)));
        let mut added: Vec<_> = calls.collect();
        if !added.is_empty() {
            let end = tokens[1].start + tokens[1].text.len();
            added.push((end, format!("; import graderPlayer \"{PLAYER}\"")));
        }
        added.extend(all.iter().filter(|_| is_tester).filter_map(without_annotation));
        file.text = loops::inserted(&file.text, added);
    }
    let text = entry(&stage::name_of(lab), interface);
    lab.files.insert(Path::new(&lab.package).join(ENTRY), File { text, is_ours: true });
}

/// The statement with which `function` begins, if it sends a request or saves.
fn call_of_player(function: &Function<'_>, interface: &RaftInterface) -> Option<String> {
    let receiver = value(function.receiver.as_ref()?);
    if is_call(function) && function.owner()? == interface.end {
        let values: Vec<_> = function.signature.parameters.iter().map(value).collect();
        return Some(format!(" return graderPlayer.Call({receiver}, {});", values.join(", ")));
    }
    (is_save(function) && function.owner()? == interface.disk)
        .then(|| format!(" defer graderPlayer.Saved({receiver});"))
}

/// A statement that ends `function` at once, if it annotates the page of MIT's tester. Students may
/// call such functions, which need that tester to be running.
fn without_annotation(function: &Function<'_>) -> Option<(usize, String)> {
    let statement = match &*function.signature.results {
        _ if !function.is_exported() || !function.name.contains("Annotat") => return None,
        [] => " return;",
        [time] if time.of == "int64" => " return 0;",
        _ => return None,
    };
    Some((function.top, statement.to_owned()))
}

/// The text of [`ENTRY`]. A note of class 2, that of a Raft, is recorded even without a trace.
fn entry(package: &str, interface: &RaftInterface) -> String {
    let RaftInterface { make, copy, kill, asks_to_install, reads_snapshot, .. } = interface;
    format!(
        r#"package {package}

import (graderNotes "runtime"; graderTesting "testing"; graderPlayer "{PLAYER}")

func TestGraderScenario(t *graderTesting.T) {{
    graderPlayer.Play(t, graderPlayer.Lab{{
        Make: {make}, Copy: "{copy}", Kill: "{kill}",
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
