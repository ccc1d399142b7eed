//! Defines the `[go]` table of the settings file, and the other options that `grader` passes to the
//! Go backend.

use std::collections::BTreeMap;
use std::path::PathBuf;

use confine::Sandbox;
use grader_base::settings::word;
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
    /// Path of the `go` command, or of its `GOROOT` folder. `GRADER_GO` overrides this setting. By
    /// default, `grader` uses the `go` in `PATH`. If `PATH` contains no suitable version, it uses
    /// the version that `grader go install` installed.
    pub toolchain: Option<PathBuf>,
    /// The folder with the course's own tests and other files. See `--tests`. `grader class` needs
    /// this folder for a lab in Go.
    pub tests: Option<PathBuf>,
    /// Grade only this package of the `tests` folder, such as `raft`. By default, all labs in the
    /// folder are graded.
    pub package: Option<PathBuf>,
    /// Additional packages in the `tests` folder that students write, such as `["raft"]`. `grader`
    /// detects such a package automatically if your files use an identifier that your copy of the
    /// package does not declare.
    pub written: Vec<PathBuf>,
    /// Custom suites, each with a regular expression for test names. For example,
    /// `{ vote = "Election" }` puts all tests with `Election` in their name into the suite `vote`.
    /// Other tests are grouped by the suffix of their names.
    pub suites: BTreeMap<String, String>,
    /// The kind of simulated clock: `seeded` or `synctest`. The default is `seeded` if your Go
    /// version and your machine support that clock.
    #[serde(deserialize_with = "word")]
    pub clock: Option<GoClock>,
    /// Whether the `seeded` clock pauses a test's busy clients, which makes runs much faster. The
    /// default is `true`. With `false`, clients always work at full speed.
    pub pacing: Option<bool>,
    /// Whether to run the tests with Go's race detector. See `--race`.
    pub race: bool,
    /// Flags to pass to the tests, such as `["-debug"]`. The only allowed `-test.*` flags are
    /// `-test.v` and `-test.short`.
    #[serde(deserialize_with = "deserialize_test_flags")]
    pub flags: Vec<String>,
    /// What happens if a run passes the course's test, but violates a safety property. With
    /// `review` (default), the run fails but keeps its points, and `grader class` asks you whether
    /// such runs should cost points. With `fail`, the run also loses its points. With `warn`, the
    /// run passes with a warning. `ignore` turns the safety checks off.
    pub violations: Violations,
    /// Which result is graded if a test fails in simulation but passes on the real clock: `real`
    /// (default) or `simulated`. With `real`, the test is marked as disputed.
    pub disputes: Disputes,
    /// Names of additional functions that send an RPC, such as `["call"]`. `grader` records calls
    /// of these functions, as it records calls of the network's `Call` method.
    pub calls: Vec<String>,
}

/// The action to take if a run passes the course's test but violates a safety property.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Violations {
    /// The run fails, but keeps its points unless the instructor decides otherwise.
    #[default]
    Review,
    /// The run passes with a warning.
    Warn,
    /// The run fails, and loses its points.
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
