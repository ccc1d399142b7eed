//! Provides the judge and the libraries for one `grader` command, and builds each on first use.
//!
//! `grader` may ship with a [packaged] (precompiled) judge and packaged crates. With a packaged
//! judge, a submission in another language does not need cargo. Isolated runs of a Rust submission
//! then need only the libraries that a node links to. With packaged crates, cargo is not needed at
//! all. Without either, cargo builds the node's libraries and the judge together. It links the
//! judge's executable only if a command needs isolated runs.

mod cargo_build;

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use reports::terms::COMPILER;
use xxhash_rust::xxh3::xxh3_64;

use super::cache;
use super::cargo::{self, BuildOutputs};
use super::compiler::{self, Compiler};
use super::features::{self, FeatureSet};
use super::lock_file::LockFile;
use super::names::HARNESS;
use super::packaged;
use super::prebuilt::{BuildScope, BuiltCrates, Prebuilt};
use super::stage::Host;
use crate::embedded;
use crate::exit::Result;
use crate::files::write_if_changed;
use crate::plan::toolkit::Toolkit;
use crate::settings::BuildSettings;
use crate::signals::Interrupt;

/// Specifies which programs the libraries are built for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BuildFor<'a> {
    /// Any number of submissions, which may depend on many libraries. The slice lists additional
    /// toolkit packages that the submissions may depend on. Only `grader audit` needs such
    /// packages.
    Submissions(&'a [String]),
    /// A single submission, which needs at most the given features.
    OneSubmission(&'a FeatureSet),
    /// The reference solutions, with at least the given features. `None` selects all labs.
    Reference(Option<&'a FeatureSet>),
}

impl<'a> BuildFor<'a> {
    /// Returns the required features, or `None` if all features are required.
    fn required_features(self) -> Option<&'a FeatureSet> {
        match self {
            Self::Submissions(_) => None,
            Self::OneSubmission(wanted) => Some(wanted),
            Self::Reference(wanted) => wanted,
        }
    }
}

/// The toolkit's build artifacts for one `grader` command. They are built on first use, and a
/// failed build is not retried.
pub struct Artifacts<'a> {
    pub(super) build_for: BuildFor<'a>,
    pub(super) toolkit: &'a Toolkit,
    pub(super) settings: &'a BuildSettings,
    pub(super) interrupt: &'a Interrupt,
    /// Path of the prebuilt judge that ships with `grader`, if the course can use that judge.
    packaged_judge: Option<&'static Path>,
    compiler: OnceLock<Result<Compiler>>,
    crates: OnceLock<Option<BuildOutputs>>,
    node_side: OnceLock<Result<Prebuilt>>,
    with_suites: OnceLock<Result<Prebuilt>>,
    both_sides: OnceLock<Result<Prebuilt>>,
}

impl<'a> Artifacts<'a> {
    /// Creates the `Artifacts` and unpacks the packaged judge, if there is one. Nothing is compiled
    /// yet.
    pub fn new(
        build_for: BuildFor<'a>,
        toolkit: &'a Toolkit,
        settings: &'a BuildSettings,
        interrupt: &'a Interrupt,
    ) -> Self {
        let packaged_judge =
            if settings.needs_custom_judge() { None } else { packaged::unpacked_judge(toolkit) };
        let (compiler, crates, node_side, with_suites, both_sides) = Default::default();
        Self {
            build_for,
            toolkit,
            settings,
            interrupt,
            packaged_judge,
            compiler,
            crates,
            node_side,
            with_suites,
            both_sides,
        }
    }

    /// Returns whether the prebuilt judge that ships with `grader` is used. That judge contains all
    /// built-in labs.
    pub fn is_packaged(&self) -> bool {
        self.packaged_judge.is_some()
    }

    /// Returns the executable that judges isolated runs. Builds it first if no packaged judge is
    /// used.
    pub fn judge(&self) -> Result<&Path> {
        match self.packaged_judge {
            Some(judge) => Ok(judge),
            None => self.both_sides()?.judge(),
        }
    }

    fn compiler(&self) -> Result<&Compiler> {
        get_or_try_init(&self.compiler, || compiler::find(self.toolkit))
    }

    /// Returns whether the build needs only the toolkit's default crates. In that case, the
    /// precompiled crates that ship with `grader` are sufficient.
    fn can_use_packaged_crates(&self) -> bool {
        matches!(self.build_for, BuildFor::Submissions([]) | BuildFor::OneSubmission(_))
            && self.settings.dependencies.is_empty()
    }

    /// Returns the precompiled crates that ship with `grader`, if they are sufficient for this
    /// course and match the installed compiler.
    fn packaged_crates(&self) -> Option<&BuildOutputs> {
        let find = || packaged::crates::unpack_if_compatible(self.toolkit, self.compiler().ok()?);
        self.crates.get_or_init(|| self.can_use_packaged_crates().then(find)?).as_ref()
    }

    /// Returns whether cargo has been used before to build the libraries of this toolkit.
    fn has_used_cargo(&self) -> bool {
        features::built_features_file(self.toolkit).exists()
    }

    /// Returns whether the libraries that a node links to are probably built already.
    fn has_node_side(&self) -> bool {
        self.node_side.get().is_some()
            || self.built_labs_file().is_ok_and(|record| lost_time_file(&record).exists())
    }

    /// Returns whether the libraries for a Rust submission are available without an initial cargo
    /// build.
    pub fn has_libraries(&self) -> bool {
        self.has_used_cargo() || self.packaged_crates().is_some()
    }

    /// Returns the libraries for a submission's isolated runs. Builds them on first use.
    pub fn node_side(&self) -> Result<&Prebuilt> {
        if !self.is_packaged() {
            return self.both_sides();
        }
        get_or_try_init(&self.node_side, || self.build(BuildScope::Node))
    }

    /// Builds the libraries in `scope`.
    ///
    /// If the build fails and the cache is full or read-only, the error reports the problem with
    /// the cache instead. The original error can mislead: `grader` cannot unpack its prebuilt test
    /// program into such a cache, tries to compile the program, and may then report a missing
    /// compiler.
    fn build(&self, scope: BuildScope) -> Result<Prebuilt> {
        let build = || {
            let start = Instant::now();
            let compiler = self.compiler()?.clone();
            let crates = match self.packaged_crates() {
                Some(outputs) => {
                    for file in outputs.library_and_metadata_files() {
                        cache::track_library(&file);
                    }
                    BuiltCrates {
                        outputs: outputs.clone(),
                        lock: LockFile::read(&self.toolkit.root().join("Cargo.lock"))?,
                        extra_packages: Vec::new(),
                    }
                }
                None => cargo_build::run(self, scope)?,
            };
            let mut prebuilt = Prebuilt::new(
                crates,
                scope,
                compiler,
                self.toolkit,
                &self.settings.labs,
                self.interrupt,
            )?;
            prebuilt.build_time = start.elapsed();
            Ok(prebuilt)
        };
        build().map_err(cache::explain)
    }

    /// Returns the libraries for linking a submission with `host`. Builds them on first use.
    pub(super) fn libraries_for(&self, host: Host) -> Result<&Prebuilt> {
        match host {
            Host::Node => self.node_side(),
            Host::Judge if self.both_sides.get().is_some() => self.both_sides(),
            Host::Judge => {
                get_or_try_init(&self.with_suites, || self.build_suites(BuildScope::NodeAndSuites))
            }
        }
    }

    /// Returns the libraries for compiling a submission without linking it. Builds as little as
    /// possible.
    pub(super) fn libraries_to_compile(&self) -> Result<&Prebuilt> {
        self.libraries_for(if self.is_packaged() { Host::Node } else { Host::Judge })
    }

    /// Returns the node's libraries together with the [suites](Prebuilt::suites) and the judge's
    /// executable. Builds them on first use.
    pub fn both_sides(&self) -> Result<&Prebuilt> {
        get_or_try_init(&self.both_sides, || self.build_suites(BuildScope::NodeAndJudge))
    }

    /// Builds `scope`, which includes the suites.
    fn build_suites(&self, scope: BuildScope) -> Result<Prebuilt> {
        let prebuilt = self.build(scope)?;
        if self.is_packaged() && self.packaged_crates().is_none() {
            let (labs, _) = prebuilt.inputs_of(HARNESS);
            // Record the labs whose suites were built. If the write fails, sessions with few runs
            // continue to use isolated runs, which do not need this build.
            let record = self.built_labs_file()?;
            let _ = write_if_changed(&record, labs.join("\n"));
            let _ = fs::remove_file(lost_time_file(&record));
        }
        Ok(prebuilt)
    }

    /// Returns whether single-process runs would first have to build the suites. Isolated runs do
    /// not need that build.
    pub fn lacks_suites(&self) -> Result<bool> {
        if !self.is_packaged() || self.packaged_crates().is_some() {
            return Ok(false);
        }
        let Ok(built_labs) = fs::read_to_string(self.built_labs_file()?) else { return Ok(true) };
        let is_built = |lab: &str| built_labs.lines().any(|line| line == lab);
        Ok(!features::labs_in(self.build_for.required_features()).all(is_built))
    }

    /// Decides whether building the suites is worth the time. Until the suites are built, the
    /// grader uses isolated runs, which are slower than single-process runs.
    ///
    /// Adds `lost` to the total wall-clock time that the slower runs have wasted. Returns whether
    /// that total exceeds the estimated build time. With this rule, the user waits at most twice as
    /// long as with the best choice in hindsight.
    pub(super) fn should_build_suites(&self, lost: Duration) -> Result<bool> {
        let file = lost_time_file(&self.built_labs_file()?);
        let previous_ms = fs::read_to_string(&file).ok().and_then(|text| text.parse().ok());
        let total_lost =
            lost.saturating_add(Duration::from_millis(previous_ms.unwrap_or_default()));
        // Ignore a write error. Without the file, only the time lost in the current session is
        // considered.
        let _ = write_if_changed(&file, total_lost.as_millis().to_string());
        Ok(total_lost > cargo::estimate_wall_time(cargo_build::SUITES_BUILD_CPU_TIME))
    }

    /// Returns the path of the file that lists the labs whose suites the current compiler has
    /// built.
    fn built_labs_file(&self) -> Result<PathBuf> {
        let compiler = self.compiler()?.tool("rustc").metadata().and_then(|file| file.modified());
        let key = xxh3_64(format!("{} {compiler:?}", embedded::folder_name()).as_bytes());
        Ok(self.toolkit.cache_root().join(format!("suites-{key:016x}")))
    }

    /// Returns the versions of the compiler and the toolkit, on which a grade depends. The compiler
    /// is omitted on a machine without Rust.
    pub(super) fn terms(&self) -> Result<Vec<(&'static str, String)>> {
        let version = self.compiler().and_then(Compiler::version);
        let (version, content) = match self.packaged_judge {
            Some(_) => (version.ok(), embedded::folder_name()),
            None => (Some(version.map_err(cache::explain)?), self.both_sides()?.content_hash()?),
        };
        let compiler = version.map(|version| (COMPILER, version));
        Ok(compiler.into_iter().chain([("the toolkit's content", content)]).collect())
    }

    /// Returns the total wall-clock time of the cargo builds so far.
    pub(super) fn build_time(&self) -> Duration {
        let builds = [&self.node_side, &self.with_suites, &self.both_sides];
        builds
            .into_iter()
            .filter_map(OnceLock::get)
            .flatten()
            .map(|prebuilt| prebuilt.build_time)
            .sum()
    }
}

/// Returns the path of a file next to `record`. That file stores the total time, in milliseconds,
/// that was wasted on isolated runs because the suites were not built.
fn lost_time_file(record: &Path) -> PathBuf {
    record.with_extension("lost")
}

fn get_or_try_init<T>(cell: &OnceLock<Result<T>>, init: impl FnOnce() -> Result<T>) -> Result<&T> {
    cell.get_or_init(init).as_ref().map_err(Clone::clone)
}
