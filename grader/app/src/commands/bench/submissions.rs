//! Measures how fast a submission is built and how fast a class is graded.
//!
//! The submissions are copies of the reference Raft, with at most one edit each. Some are correct,
//! some have a typical student mistake, some are hostile, and one does not compile.

use std::fmt::Write;
use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Instant;

use reports::units::plural;
use tempfile::TempDir;

use super::{Metrics, SEED, collect_metrics, measurement_error};
use crate::build::artifacts::{Artifacts, BuildFor};
use crate::build::builder::RustBuilder;
use crate::build::rust::Host;
use crate::build::sources::Sources;
use crate::exit::{Result, SETUP, Stop};
use crate::package::Package;
use crate::plan::BaseConfig;
use crate::plan::toolkit::Toolkit;
use crate::process::{self, End};
use crate::signals::Interrupt;
use crate::terminal::Activity;

/// A text replacement in a source file: the file's path, the old text and the new text. The
/// benchmark cannot use the bugs of `grader audit`, because those change whenever the corpus grows,
/// and the times of two versions must stay comparable.
type SourceEdit = (&'static str, &'static str, &'static str);

const VOTE_DECISION_LINE: &str = "let vote_granted = !self.killed && self.try_grant_vote(args);";

/// The submissions of the benchmark class. Each entry has a folder name and an optional edit to the
/// reference Raft.
const CLASS_SUBMISSIONS: [(&str, Option<SourceEdit>); 10] = [
    ("right-1", None),
    ("right-2", None),
    ("right-3", None),
    ("right-4", None),
    ("votes-in-old-terms", Some(("src/vote.rs", "args.term < self.current_term() || ", ""))),
    ("forgets-its-vote", Some(("src/vote.rs", "self.stable.vote_for(args.candidate_id);", ""))),
    ("small-majority", Some(("src/commit.rs", "servers / 2 + 1", "servers / 2"))),
    (
        "exits",
        Some((
            "src/vote.rs",
            VOTE_DECISION_LINE,
            "let vote_granted: bool = std::process::exit(0);",
        )),
    ),
    (
        "loops",
        Some((
            "src/vote.rs",
            VOTE_DECISION_LINE,
            "let vote_granted: bool = loop { std::hint::black_box(0); };",
        )),
    ),
    ("does-not-compile", Some(("src/vote.rs", VOTE_DECISION_LINE, "let vote_granted = maybe;"))),
];

/// The suites with which the benchmark class is graded.
const GRADED_SUITES: &str = "part1,part2,part3,part4,4a,4b";
/// Number of runs of each test when the benchmark class is graded.
const RUNS_PER_TEST: u32 = 20;
/// Number of builds that are timed. The median is reported.
const TIMED_BUILDS: u32 = 3;

/// Measures the build time of one submission and the grading speed for a class.
pub(super) fn measure_build_and_grading(
    base: &BaseConfig,
    interrupt: &Interrupt,
) -> Result<Metrics> {
    let toolkit = base.toolkit()?;
    let folder = tempfile::tempdir().map_err(|error| {
        Stop::new(SETUP, format!("cannot create a temporary folder for the benchmark: {error}"))
    })?;
    write_class(&toolkit, &folder)?;
    Ok(collect_metrics([
        ("submission_build_s", median_build_seconds(&toolkit, &folder, base, interrupt)?),
        ("class_submissions_per_min", measure_grading_rate(&folder, base, interrupt)?),
    ]))
}

/// Writes the submissions of the benchmark class to the subfolder `class` of `folder`.
fn write_class(toolkit: &Toolkit, folder: &TempDir) -> Result<()> {
    let raft = toolkit.package_folder("raft");
    let write_error = |reason: String| {
        Stop::new(
            SETUP,
            format!("cannot create the sample submissions for the benchmark: {reason}"),
        )
    };
    let sources = Sources::read(&raft)
        .map_err(|refusals| write_error(format!("{}/{}", raft.display(), refusals[0])))?;
    // Write the edition into each manifest, because the copies are outside the workspace, like real
    // submissions.
    let edition = format!("edition = {:?}", sources.manifest.edition);
    for (name, change) in CLASS_SUBMISSIONS {
        for (file, text) in &sources.files {
            let mut text = text.replace("edition.workspace = true", &edition);
            if file == &sources.manifest.library {
                // Append a unique comment, so that all submissions differ and no build comes from a
                // cache.
                let _ = writeln!(text, "\n// {name}, {}", folder.path().display());
            }
            if let Some((edited_file, from, to)) =
                change.filter(|(edited_file, ..)| Path::new(edited_file) == file)
            {
                if !text.contains(from) {
                    return Err(write_error(format!(
                        "the file `{edited_file}` of the reference Raft no longer contains \
                         `{from}`, which the benchmark needs to replace"
                    )));
                }
                text = text.replace(from, to);
            }
            let path = folder.path().join("class").join(name).join(file);
            let write_result = fs::create_dir_all(path.parent().unwrap_or(folder.path()))
                .and_then(|()| fs::write(&path, text));
            write_result.map_err(|error| write_error(error.to_string()))?;
        }
    }
    Ok(())
}

/// Returns the median time, in seconds, to build one submission when the toolkit is already built.
fn median_build_seconds(
    toolkit: &Toolkit,
    folder: &TempDir,
    base: &BaseConfig,
    interrupt: &Interrupt,
) -> Result<f64> {
    let settings = &base.settings.build;
    let artifacts = Artifacts::new(BuildFor::Submissions(&[]), toolkit, settings, interrupt);
    artifacts.node_side()?;
    let builder = RustBuilder { show_progress: true, ..RustBuilder::quiet(&artifacts, base) };
    let mut seconds = Vec::new();
    let library = folder.path().join("class/right-1/src/lib.rs");
    for number in 0..TIMED_BUILDS {
        let text = fs::read_to_string(&library).unwrap_or_default();
        fs::write(&library, format!("{text}// {number}\n"))
            .map_err(|error| measurement_error("the compiler", error.to_string()))?;
        let package = Package::read(&folder.path().join("class/right-1")).map_err(Stop::usage)?;
        let start = Instant::now();
        builder.prepare_package(&package, Host::Node)?.program(Host::Node)?;
        seconds.push(start.elapsed().as_secs_f64());
    }
    seconds.sort_by(f64::total_cmp);
    Ok(seconds[seconds.len() / 2])
}

/// Runs `grader class` on the benchmark class as a subprocess, and returns the number of
/// submissions graded per minute.
fn measure_grading_rate(folder: &TempDir, base: &BaseConfig, interrupt: &Interrupt) -> Result<f64> {
    let subject = "a class";
    let program =
        std::env::current_exe().map_err(|error| measurement_error(subject, error.to_string()))?;
    let toolkit = base.toolkit()?;
    let count = RUNS_PER_TEST.to_string();
    let seed = SEED.to_string();
    let mut command = Command::new(program);
    command.arg("class").arg(folder.path().join("class")).arg("--toolkit").arg(toolkit.root());
    command.args(["--suite", GRADED_SUITES, "--count", &count, "--seed", &seed]);
    let activity =
        Activity::new(format!("grading {}", plural(CLASS_SUBMISSIONS.len() as u64, "submission")));
    let start = Instant::now();
    let mut last_error_line = String::new();
    let end = process::run(&mut command, interrupt, None, |line| {
        if let process::Line::Err(line) = line {
            last_error_line = line;
        }
    });
    let wall_s = start.elapsed().as_secs_f64();
    drop(activity);
    match end.map_err(|error| measurement_error(subject, error.to_string()))? {
        End::Exited(status) if status.success() => {
            Ok(CLASS_SUBMISSIONS.len() as f64 * 60.0 / wall_s)
        }
        End::Exited(_) => Err(measurement_error(subject, last_error_line)),
        End::Interrupted | End::TimedOut | End::Stopped => Err(interrupt.stop()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn benchmark_patches_apply_to_the_current_raft_sources() {
        let raft = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../raft");
        for (file, from, _) in CLASS_SUBMISSIONS.iter().filter_map(|(_, change)| *change) {
            let text = fs::read_to_string(raft.join(file)).expect("a file");
            assert!(text.contains(from), "{file} has no {from:?}");
        }
    }
}
