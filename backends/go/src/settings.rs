//! The table `[go]` of the settings file, and what else the command tells this backend.

use std::collections::BTreeMap;
use std::path::PathBuf;

use backend::settings::word;
use confine::Sandbox;
use serde::{Deserialize, Deserializer, de};

use crate::date::StartDate;

/// The settings that every build needs.
#[derive(Debug)]
pub struct Base {
    /// The table `[go]`.
    pub settings: GoSettings,
    /// Whether submissions may have code that could forge a verdict.
    pub allow_unsafe: bool,
    /// The sandbox for the compiler and the submission's processes.
    pub sandbox: Sandbox,
    /// The folder for all that is made.
    pub target: PathBuf,
    /// The day on which the simulated clock begins.
    pub date: StartDate,
}

/// Labs in Go.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct GoSettings {
    /// The toolchain: the command `go`, or its folder (`GOROOT`). `GRADER_GO` wins over it; without
    /// either, `go` is looked up in `PATH`.
    pub toolchain: Option<PathBuf>,
    /// See `--tests`; with it, `grader class` takes submissions in Go.
    pub tests: Option<PathBuf>,
    /// Folder in `tests` of the package that is graded alone: `raft`. Without it, all labs are.
    pub package: Option<PathBuf>,
    /// Folders in `tests` of other packages that students write, too: `["raft"]`. A package that
    /// lacks a function or a type which the course's files use need not be named.
    pub written: Vec<PathBuf>,
    /// Suites of the course's own: for the id of each, a regular expression for the names of its
    /// tests. Other tests are grouped by what their names end with.
    pub suites: BTreeMap<String, String>,
    /// Kind of simulated clock: `seeded` or `synctest`. Without it, what suits the
    /// toolchain's version.
    #[serde(deserialize_with = "word")]
    pub clock: Option<GoClock>,
    /// See `--race`.
    pub race: bool,
    /// Options that the tests get, as in `["-debug"]`. Of those of `go test`, `-test.v` and
    /// `-test.short` are allowed.
    #[serde(deserialize_with = "test_flags")]
    pub flags: Vec<String>,
    /// The result of a run that its test passes and in which a checker finds a violation: `warn`,
    /// which is the default, or `fail`. With `ignore` they do not run.
    pub violations: Violations,
    /// The clock that counts if a test fails in simulation and passes on the real clock: `real`,
    /// which is the default and marks the test as disputed, or `simulated`.
    pub disputes: Disputes,
    /// Further functions that send a request, by name: `["call"]`. Their calls are recorded like
    /// those of a network's `Call`.
    pub calls: Vec<String>,
}

/// The effect of a violated property on a run that the course's test passes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Violations {
    /// The run passes with a warning.
    #[default]
    Warn,
    /// The run fails.
    Fail,
    /// No run is checked.
    Ignore,
}

/// The clock that counts where a test fails in simulation and passes on the real clock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Disputes {
    /// The real clock counts, and the test is marked as disputed.
    #[default]
    Real,
    /// The simulation stands.
    Simulated,
}

/// Kind of simulated clock for a lab in Go.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum GoClock {
    /// Go's runtime with our changes, in which a run follows from its seed.
    Seeded,
    /// Go's package of this name, with the runtime as it is.
    Synctest,
}

/// Reads options for the tests of a lab in Go. Most of those of `go test` are the grader's own.
fn test_flags<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<String>, D::Error> {
    let flags = Vec::<String>::deserialize(from)?;
    let is_ours = |flag: &&String| {
        let name = flag.trim_start_matches('-').split('=').next().unwrap_or_default();
        name.starts_with("test.") && !matches!(name, "test.v" | "test.short")
    };
    match flags.iter().find(is_ours) {
        Some(flag) => {
            let why = format!("{flag} is set by the grader; only -test.v and -test.short are free");
            Err(de::Error::custom(why))
        }
        None => Ok(flags),
    }
}
