//! Runs `cargo build` for packages of the toolkit and parses its output.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use protocol::harmless;
use reports::units::plural;
use serde::{Deserialize, Serialize};

use super::cache::{self, OTHER_BUILDS};
use super::cargo_memo::CargoMemo;
use super::diagnosis::{Diagnosis, Diagnostic};
use super::libraries::with_metadata;
use crate::exit::{Result, SETUP, Stop};
use crate::plan::toolkit::Toolkit;
use crate::process::{self, End, Line};
use crate::signals::Interrupt;
use crate::terminal::{self, Activity};
use crate::{embedded, machine};

/// The cargo profile that `grader` was built with: `dev` or `release`. `grader` builds the toolkit
/// with the same profile, so that cargo reuses the crates that both have in common.
pub(super) const PROFILE: &str = env!("TOOLKIT_PROFILE");

/// A JSON message from cargo, with only the fields that the grader needs.
#[derive(Deserialize)]
#[serde(tag = "reason")]
enum Message {
    #[serde(rename = "compiler-artifact")]
    Artifact {
        package_id: String,
        manifest_path: PathBuf,
        target: Target,
        profile: Profile,
        features: Vec<String>,
        filenames: Vec<PathBuf>,
        executable: Option<PathBuf>,
    },
    #[serde(rename = "compiler-message")]
    Diagnosis { message: Diagnostic },
    #[serde(other)]
    Other,
}

#[derive(Deserialize)]
struct Target {
    name: String,
}

#[derive(Deserialize)]
struct Profile {
    opt_level: String,
}

/// The libraries and executables that a cargo build produced.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct BuildOutputs {
    pub(super) libraries: Vec<Artifact>,
    /// The name and path of each executable.
    pub(super) executables: Vec<(String, PathBuf)>,
    /// For each built target, its package name and the `.d` file in which cargo lists the target's
    /// local source files.
    source_lists: Vec<(String, PathBuf)>,
}

/// A library that cargo built.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Artifact {
    pub(super) package: String,
    pub(super) version: String,
    /// The `Cargo.toml` of the package.
    pub(super) manifest: PathBuf,
    /// Path of the compiled library file.
    pub(super) file: PathBuf,
    /// The cargo features that the library was built with.
    pub(super) features: Vec<String>,
    /// Whether the library was built with optimizations.
    pub(super) optimized: bool,
}

impl BuildOutputs {
    /// Returns the library of `package`. If `version` is given, only that version matches.
    ///
    /// Cargo builds libraries for build scripts and macros separately, with different features and
    /// without optimizations. Such a library is returned only if there is no optimized build. In
    /// the toolkit's own workspace, the crate `shared-features` makes both builds identical.
    pub(super) fn find_library(&self, package: &str, version: Option<&str>) -> Option<&Artifact> {
        let is_match = |library: &&Artifact| {
            library.package == package && version.is_none_or(|version| library.version == version)
        };
        self.libraries.iter().filter(is_match).max_by_key(|library| library.optimized)
    }

    /// Returns the sorted paths of all library files.
    pub(super) fn library_files(&self) -> Vec<PathBuf> {
        let mut files: Vec<_> = self.libraries.iter().map(|library| library.file.clone()).collect();
        files.sort();
        files
    }

    /// Returns the paths of all library files and of their metadata files.
    pub(super) fn library_and_metadata_files(&self) -> Vec<PathBuf> {
        self.libraries.iter().flat_map(|library| with_metadata(&library.file)).collect()
    }

    /// Notes that this command depends on all built files, so that a failure leads to their check.
    fn track_files(&self) {
        for file in self.library_and_metadata_files() {
            // Cargo notices a missing library, but may overlook a missing metadata file.
            let is_metadata = file.extension().is_some_and(|extension| extension == "rmeta");
            cache::track_cargo_output(&file, is_metadata.then(|| file.with_extension("rlib")));
        }
        for (_, program) in &self.executables {
            // Cargo would restore an executable from a hard link, which has the same damage. It
            // links the executable again only if the library of its package is rebuilt.
            let list = program.with_extension("d");
            let package = self.source_lists.iter().find(|(_, other)| *other == list);
            let library = package.and_then(|(package, _)| self.find_library(package, None));
            cache::track_cargo_output(program, library.map(|library| library.file.clone()));
        }
    }

    /// Returns the path of the executable called `name`, if it was built.
    pub(super) fn executable(&self, name: &str) -> Option<&Path> {
        let mut executables = self.executables.iter();
        executables.find(|(executable, _)| executable == name).map(|(_, file)| file.as_path())
    }

    /// Returns every build of the library of `package` in `version`, including the builds for build
    /// scripts and macros.
    pub(super) fn find_all_libraries(
        &self,
        package: &str,
        version: &str,
    ) -> impl Iterator<Item = &Artifact> {
        let is_match =
            move |library: &&Artifact| library.package == package && library.version == version;
        self.libraries.iter().filter(is_match)
    }
}

/// The collected output of one cargo build.
#[derive(Default)]
struct CargoOutput {
    built: BuildOutputs,
    /// The errors that the compiler reported.
    diagnosis: Diagnosis,
    /// The lines that cargo wrote to standard error.
    stderr_lines: Vec<String>,
    /// The latest step count from cargo's progress bar, such as `12 of 96`.
    steps_done: Option<String>,
}

/// Builds the toolkit's package `name` and returns the path of its executable, which has the same
/// name.
pub(super) fn build_command(
    name: &str,
    toolkit: &Toolkit,
    interrupt: &Interrupt,
) -> Result<PathBuf> {
    let request = BuildRequest {
        description: name,
        manifest: toolkit.root().join("Cargo.toml"),
        packages: vec![name.to_owned()],
        only_libraries: false,
        features: None,
        toolkit,
        toolchain: None,
        estimated_cpu_time: COMMAND_BUILD_CPU_TIME,
        advice: &|| None,
    };
    let to_error =
        |reason| Stop::new(SETUP, format!("cannot build the toolkit's command `{name}`: {reason}"));
    let built = request.run(interrupt, to_error)?;
    let executable = built.executable(name).map(Path::to_owned);
    executable
        .ok_or_else(|| to_error("cargo finished, but did not produce an executable".to_owned()))
}

/// The parameters of one `cargo build` call.
pub(super) struct BuildRequest<'a> {
    /// The description of the build in progress messages.
    pub(super) description: &'a str,
    /// Path of the `Cargo.toml` of the workspace that contains the packages.
    pub(super) manifest: PathBuf,
    /// Names of the packages to build.
    pub(super) packages: Vec<String>,
    /// Whether to skip the executables of the packages.
    pub(super) only_libraries: bool,
    /// The exact features to enable, or `None` for the default features.
    pub(super) features: Option<&'a [String]>,
    /// The toolkit, which provides cargo's target directory and working directory. Cargo and the
    /// rustup proxy read configuration files from their working directory, and the grader may have
    /// been started inside a submission.
    pub(super) toolkit: &'a Toolkit,
    /// The rustup toolchain to use instead of the default toolchain.
    pub(super) toolchain: Option<&'static str>,
    /// Estimated CPU time of the build on a slow machine, if nothing has been built yet.
    pub(super) estimated_cpu_time: Duration,
    /// Callback that returns a hint on how to avoid the build. The hint is shown if cargo has
    /// anything to compile.
    pub(super) advice: &'a dyn Fn() -> Option<String>,
}

/// Estimated CPU time to build a command of the toolkit. See [`BuildRequest::estimated_cpu_time`].
const COMMAND_BUILD_CPU_TIME: Duration = Duration::from_mins(4);

/// Estimates the wall-clock time of a build that needs `cpu_time`. More than three cores hardly
/// help, because crates wait for their dependencies.
pub(crate) fn estimate_wall_time(cpu_time: Duration) -> Duration {
    cpu_time / runner::shares::cores().clamp(1, 3) as u32
}

impl BuildRequest<'_> {
    /// Builds the packages like [`run`](Self::run), but skips cargo if nothing has changed since
    /// the last identical build with `compiler`.
    pub(super) fn run_if_stale(
        &self,
        compiler: &Path,
        interrupt: &Interrupt,
        to_error: impl FnOnce(String) -> Stop,
    ) -> Result<BuildOutputs> {
        let memo = CargoMemo::new(&self.command(), self.toolkit, compiler);
        if let Some(built) = memo.load::<BuildOutputs>() {
            built.track_files();
            return Ok(built);
        }
        let built = self.run(interrupt, to_error)?;
        let workspace_files = [self.manifest.clone(), self.manifest.with_file_name("Cargo.lock")];
        let manifests = built.libraries.iter().map(|library| library.manifest.clone());
        let lists =
            built.source_lists.iter().filter(|(package, _)| self.packages.contains(package));
        let lists: Vec<PathBuf> = lists.map(|(_, list)| list.clone()).collect();
        let programs = built.executables.iter().map(|(_, file)| file.clone());
        let outputs = built.library_and_metadata_files().into_iter().chain(programs).collect();
        let manifests = manifests
            .chain(workspace_files)
            .chain([self.toolkit.root().join("Cargo.toml")])
            .collect();
        memo.store(&built, manifests, &lists, outputs);
        Ok(built)
    }

    /// Runs cargo and returns what it built. If the build fails, `to_error` converts the error
    /// message into the `Stop` that is returned.
    pub(super) fn run(
        &self,
        interrupt: &Interrupt,
        to_error: impl FnOnce(String) -> Stop,
    ) -> Result<BuildOutputs> {
        if self.toolkit.is_embedded {
            embedded::restore(self.toolkit.root());
        }
        let minutes =
            plural(estimate_wall_time(self.estimated_cpu_time).as_secs().div_ceil(60), "minute");
        let mut activity =
            Activity::new(format!("building {} (may take up to {minutes})", self.description));
        let mut advice = Some(self.advice);
        let mut output = CargoOutput::default();
        let end = process::run(&mut self.command(), interrupt, None, |line| match line {
            Line::Out(line) => output.record_json_message(&line),
            Line::Err(line) => {
                let line = output.record_stderr_line(&line);
                if line.starts_with("Blocking") {
                    activity.waits(OTHER_BUILDS);
                } else if let Some(step) = output.progress_message(line) {
                    if let Some(advice) = advice.take().and_then(|advice| advice()) {
                        activity.note(&advice);
                    }
                    activity.at(&step);
                }
            }
        });
        drop(activity);
        // Record the checksums of the new files, and check the files that cargo has reused.
        output.built.track_files();
        cache::restart_if_damaged();
        match end {
            Err(error) => Err(machine::cannot_run_rust_tool("cargo", error)),
            Ok(End::Interrupted | End::TimedOut | End::Stopped) => Err(interrupt.stop()),
            Ok(End::Exited(status)) if status.success() => Ok(output.built),
            Ok(End::Exited(_)) => {
                let (reason, details) = output.into_error_texts();
                Err(to_error(reason).with_details(details))
            }
        }
    }

    fn command(&self) -> Command {
        let format =
            if terminal::stderr_has_colors() { "json-diagnostic-rendered-ansi" } else { "json" };
        let mut command = Command::new(program());
        command.args([
            "build",
            "--profile",
            PROFILE,
            "--message-format",
            format,
            "--manifest-path",
        ]);
        command.arg(&self.manifest).arg("--target-dir").arg(self.toolkit.target_dir());
        command.current_dir(self.toolkit.root());
        // Force the progress bar on, because cargo reports the total number of steps nowhere else.
        command.envs([("CARGO_TERM_PROGRESS_WHEN", "always"), ("CARGO_TERM_PROGRESS_WIDTH", "80")]);
        command.envs(self.toolchain.map(|name| ("RUSTUP_TOOLCHAIN", name)));
        // Override two settings of cargo that a user may have made for their own packages. A
        // new lint must not fail this build, and `grader` reads the lock file after the build.
        command.env("CARGO_BUILD_WARNINGS", "warn");
        command.env("CARGO_RESOLVER_LOCKFILE_PATH", self.manifest.with_file_name("Cargo.lock"));
        // Speed up rustc's allocator, as the file `.cargo/config.toml` does in a clone.
        if std::env::var_os("MALLOC_CONF").is_none() {
            command.env("MALLOC_CONF", "thp:always,narenas:1,dirty_decay_ms:-1");
        }
        for package in &self.packages {
            command.args(["-p", package]);
        }
        command.args(self.only_libraries.then_some("--lib"));
        if let Some(features) = self.features {
            command.args(["--no-default-features", "--features", &features.join(",")]);
        }
        command
    }
}

/// Returns the cargo executable from the environment variable `CARGO`, or else `cargo` from the
/// `PATH`.
pub fn program() -> OsString {
    std::env::var_os("CARGO").unwrap_or_else(|| OsString::from("cargo"))
}

impl CargoOutput {
    /// Records a line of cargo's standard error, and returns the line without its leading progress
    /// bars.
    fn record_stderr_line<'a>(&mut self, line: &'a str) -> &'a str {
        let (bars, line) = line.trim_end().rsplit_once('\r').unwrap_or(("", line));
        let parse_step_count = |bar: &str| {
            let (_, count) = bar.trim_start().strip_prefix("Building [")?.split_once("] ")?;
            Some(count.split([':', ' ']).next()?.replace('/', " of "))
        };
        self.steps_done = bars.rsplit('\r').find_map(parse_step_count).or(self.steps_done.take());
        self.stderr_lines.push(harmless::line(line.trim()));
        line.trim()
    }

    /// Returns a progress message if `line` reports that cargo starts to compile a crate.
    fn progress_message(&self, line: &str) -> Option<String> {
        let name = line.strip_prefix("Compiling ")?.split(' ').next()?;
        let progress = self.steps_done.as_ref().map(|progress| format!("{progress} steps done, "));
        Some(format!("{}compiling {name}", progress.unwrap_or_default()))
    }

    fn record_json_message(&mut self, line: &str) {
        match serde_json::from_str(line) {
            Ok(Message::Artifact {
                package_id,
                manifest_path,
                target,
                profile,
                features,
                filenames,
                executable,
            }) => {
                let BuildOutputs { libraries, executables, source_lists } = &mut self.built;
                let id = parse_package_id(&package_id);
                let package = id.as_ref().map(|(package, _)| package.clone());
                // Skip build scripts, because their output files do not belong to the package's own
                // targets.
                let list = filenames.first().filter(|_| !target.name.starts_with("build-script"));
                source_lists.extend(package.zip(list.map(|file| file.with_extension("d"))));
                executables.extend(executable.map(|file| (target.name, file)));
                if let (Some(file), Some((package, version))) = (find_library_file(&filenames), id)
                {
                    let optimized = profile.opt_level != "0";
                    libraries.push(Artifact {
                        package,
                        version,
                        manifest: manifest_path,
                        file,
                        features,
                        optimized,
                    });
                }
            }
            Ok(Message::Diagnosis { message }) => self.diagnosis.record_diagnostic(message),
            _ => {}
        }
    }

    /// Returns a short message for the first error, and the full details. The details are the
    /// compiler's errors or, if there are none, cargo's own output.
    fn into_error_texts(self) -> (String, String) {
        let details = if self.diagnosis.is_empty() {
            self.stderr_lines.join("\n") + "\n"
        } else {
            self.diagnosis.rendered()
        };
        let first_error = self.diagnosis.first().map(str::to_owned).or_else(|| {
            let cargo_error =
                self.stderr_lines.iter().find_map(|line| line.strip_prefix("error: "));
            cargo_error.map(str::to_owned)
        });
        (
            first_error
                .unwrap_or_else(|| "cargo failed, but did not print an error message".to_owned()),
            details,
        )
    }
}

/// Returns the library file among the output `files` of a cargo artifact. Prefers the file with a
/// hash in its name.
///
/// The copy next to cargo's executables has no hash in its name, so a build with other features
/// overwrites it. A running session would then link its programs to the wrong library. The file
/// with the hash is not overwritten.
fn find_library_file(files: &[PathBuf]) -> Option<PathBuf> {
    let has_extension = |file: &&PathBuf, kinds: &[&str]| {
        file.extension().is_some_and(|extension| kinds.iter().any(|kind| extension == *kind))
    };
    let hashed_file = files
        .iter()
        .find(|file| has_extension(file, &["rmeta"]))
        .map(|file| file.with_extension("rlib"));
    let listed_file = files.iter().find(|file| has_extension(file, &["rlib", "so"])).cloned();
    hashed_file.filter(|file| file.exists()).or(listed_file)
}

/// Parses the package name and version from a cargo package ID, such as `…#serde@1.0.2` or
/// `…/harness#0.1.0`.
fn parse_package_id(id: &str) -> Option<(String, String)> {
    let (url, fragment) = id.rsplit_once('#')?;
    let (name, version) = match fragment.split_once('@') {
        Some(pair) => pair,
        None => (url.rsplit('/').next()?, fragment),
    };
    Some((name.to_owned(), version.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn library_lookup_ignores_the_copy_compiled_for_build_scripts() {
        let artifact = |file: &str, opt_level: &str, features: &str| {
            format!(
                r#"{{"reason":"compiler-artifact","package_id":"registry+x#big@1.0.0",
                "manifest_path":"/big/Cargo.toml","target":{{"name":"big"}},
                "profile":{{"opt_level":"{opt_level}"}},"features":[{features}],
                "filenames":["{file}"],"executable":null}}"#
            )
        };
        let (script, program) =
            (artifact("a.rlib", "0", ""), artifact("b.rlib", "3", r#""with-bytes""#));
        for order in [[&script, &program], [&program, &script]] {
            let mut output = CargoOutput::default();
            for line in order {
                output.record_json_message(line);
            }
            let library = output.built.find_library("big", Some("1.0.0")).expect("built");
            assert_eq!((library.file.to_str(), library.features.len()), (Some("b.rlib"), 1));
        }
    }

    #[test]
    fn library_lookup_prefers_the_file_name_with_a_hash() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = |name: &str| folder.path().join(name);
        let (unhashed, meta) = (file("libharness.rlib"), file("libharness-0a1b.rmeta"));
        let files = [unhashed.clone(), meta];
        assert_eq!(find_library_file(&files), Some(unhashed));
        let hashed = file("libharness-0a1b.rlib");
        std::fs::write(&hashed, "").expect("written");
        assert_eq!(find_library_file(&files), Some(hashed));
        assert_eq!(find_library_file(&[file("libderive-2c.so")]), Some(file("libderive-2c.so")));
        assert_eq!(find_library_file(&[file("harness")]), None);
    }

    #[test]
    fn cargo_progress_bar_is_parsed_and_removed_from_errors() {
        let mut output = CargoOutput::default();
        let mut step = |line| {
            let line = output.record_stderr_line(line);
            output.progress_message(line)
        };
        assert_eq!(step("   Compiling libc v0.2.1").as_deref(), Some("compiling libc"));
        let bars = "  Building [  ] 3/96: libc  \r  Building [> ] 12/96: a, b \r  Compiling kv v1";
        assert_eq!(step(bars).as_deref(), Some("12 of 96 steps done, compiling kv"));
        assert_eq!(step("  Building [=>] 13/96: kv \r   \rerror: no space left"), None);
        assert_eq!(output.into_error_texts().0, "no space left");
    }

    #[test]
    fn cargo_package_id_is_parsed_into_name_and_version() {
        let read = |id| parse_package_id(id).expect("an id");
        let pair = |name: &str, version: &str| (name.to_owned(), version.to_owned());
        assert_eq!(read("registry+https://example.org/index#serde@1.0.2"), pair("serde", "1.0.2"));
        assert_eq!(read("path+file:///a/harness#0.1.0"), pair("harness", "0.1.0"));
        assert_eq!(read("path+file:///a/b#harness@0.1.0"), pair("harness", "0.1.0"));
    }
}
