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
    /// The command `go`, or its folder (`GOROOT`). `GRADER_GO` wins over it. Default: the `go` in
    /// `PATH`.
    pub toolchain: Option<PathBuf>,
    /// See `--tests`; `grader class` needs it for Go.
    pub tests: Option<PathBuf>,
    /// Grade only this package in `tests`: `raft`. Default: all labs.
    pub package: Option<PathBuf>,
    /// Other packages in `tests` that students write: `["raft"]`. `grader` finds those that lack
    /// something your files use.
    pub written: Vec<PathBuf>,
    /// Your own suites, as regular expressions for test names: `{ vote = "Election" }`. Other tests
    /// are grouped by the end of their names.
    pub suites: BTreeMap<String, String>,
    /// The simulated clock: `seeded` or `synctest`. The default depends on the version of Go.
    #[serde(deserialize_with = "word")]
    pub clock: Option<GoClock>,
    /// See `--race`.
    pub race: bool,
    /// Flags for the tests: `["-debug"]`. Of `go test`'s own, only `-test.v` and `-test.short` are
    /// allowed.
    #[serde(deserialize_with = "test_flags")]
    pub flags: Vec<String>,
    /// The result if a test passes but a checker finds a violation: `warn` (default) or `fail`.
    /// `ignore` turns the checkers off.
    pub violations: Violations,
    /// Which result counts if a test fails in simulation but passes on the real clock: `real`
    /// (default; the test is marked as disputed) or `simulated`.
    pub disputes: Disputes,
    /// More functions that send an RPC: `["call"]`. They are recorded like a network's `Call`.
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
