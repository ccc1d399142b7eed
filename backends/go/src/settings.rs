//! Defines the `[go]` table of the settings file, and the other options that `grader` passes to the
//! Go backend.

use std::collections::BTreeMap;
use std::path::PathBuf;

use backend::settings::word;
use confine::Sandbox;
use serde::{Deserialize, Deserializer, de};

use crate::date::StartDate;

/// The options that every build of a lab in Go needs.
#[derive(Debug)]
pub struct Base {
    /// The `[go]` table of the settings file.
    pub settings: GoSettings,
    /// Whether submissions may contain code that could forge a verdict.
    pub allow_unsafe: bool,
    /// The sandbox for the compiler and the submission's processes.
    pub sandbox: Sandbox,
    /// The folder for all build output and caches.
    pub target: PathBuf,
    /// The date on which the simulated clock starts.
    pub date: StartDate,
}

/// Settings for labs written in Go.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", default)]
pub struct GoSettings {
    /// Path of the `go` command, or of its `GOROOT` folder. `GRADER_GO` overrides this setting.
    /// Default: the `go` in `PATH`, or the Go from `grader go install` if `PATH` has no suitable
    /// Go.
    pub toolchain: Option<PathBuf>,
    /// The folder with the course's own tests and other files. See `--tests`. `grader class` needs
    /// this folder for a lab in Go.
    pub tests: Option<PathBuf>,
    /// The only package in the `tests` folder to grade, such as `raft`. Default: all labs.
    pub package: Option<PathBuf>,
    /// Other packages in the `tests` folder that students write, such as `["raft"]`. You need not
    /// list a package that lacks a declaration which your files use, because `grader` detects that
    /// case.
    pub written: Vec<PathBuf>,
    /// Custom suites, each with a regular expression for test names, such as
    /// `{ vote = "Election" }`. Other tests are grouped by the suffix of their names.
    pub suites: BTreeMap<String, String>,
    /// The kind of simulated clock: `seeded` or `synctest`. The default depends on the Go version.
    #[serde(deserialize_with = "word")]
    pub clock: Option<GoClock>,
    /// Whether to run the tests with Go's race detector. See `--race`.
    pub race: bool,
    /// Flags to pass to the tests, such as `["-debug"]`. The only allowed `-test.*` flags are
    /// `-test.v` and `-test.short`.
    #[serde(deserialize_with = "deserialize_test_flags")]
    pub flags: Vec<String>,
    /// The result if a test passes but a checker finds a violation: `warn` (default) or `fail`.
    /// `ignore` turns the checkers off.
    pub violations: Violations,
    /// Which result is graded if a test fails in simulation but passes on the real clock: `real`
    /// (default) or `simulated`. With `real`, the test is marked as disputed.
    pub disputes: Disputes,
    /// Additional functions that send an RPC, such as `["call"]`. Their calls are recorded in the
    /// same way as the network's `Call` method.
    pub calls: Vec<String>,
}

/// The action to take if a run passes the course's test but violates a safety property.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Violations {
    /// The run passes with a warning.
    #[default]
    Warn,
    /// A run that violates a safety property fails.
    Fail,
    /// Runs are not checked for violations.
    Ignore,
}

/// Selects the result to grade if a test fails in simulation but passes on the real clock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Disputes {
    /// The real-clock result is graded, and the test is marked as disputed.
    #[default]
    Real,
    /// The simulated result is graded.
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

/// Deserializes the `flags` setting. Rejects all `-test.*` flags except `-test.v` and
/// `-test.short`, because the grader sets them itself.
fn deserialize_test_flags<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Vec<String>, D::Error> {
    let flags = Vec::<String>::deserialize(deserializer)?;
    let is_reserved = |flag: &&String| {
        let name = flag.trim_start_matches('-').split('=').next().unwrap_or_default();
        name.starts_with("test.") && !matches!(name, "test.v" | "test.short")
    };
    match flags.iter().find(is_reserved) {
        Some(flag) => {
            let message = format!(
                "the flag `{flag}` is not allowed, because `grader` sets the `-test.*` flags \
                 itself. You can set only `-test.v` and `-test.short`"
            );
            Err(de::Error::custom(message))
        }
        None => Ok(flags),
    }
}
