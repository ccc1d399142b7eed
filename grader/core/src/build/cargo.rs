//! One call of `cargo build`, for packages of the toolkit.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use protocol::harmless;
use reports::units::plural;
use serde::{Deserialize, Serialize};

use super::cache::OTHER_BUILDS;
use super::diagnosis::{Diagnosis, Diagnostic};
use super::memo::Memo;
use crate::exit::{Result, SETUP, Stop};
use crate::machine;
use crate::plan::toolkit::Toolkit;
use crate::process::{self, End, Line};
use crate::signals::Interrupt;
use crate::terminal::{self, Activity};

/// The cargo profile that this command was built with: `dev` or `release`. The command builds the
/// toolkit with the same profile, so that cargo reuses the crates that both have in common.
pub(super) const PROFILE: &str = env!("TOOLKIT_PROFILE");

/// A message of cargo, as far as it matters here.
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

/// Libraries and executables that cargo built.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Built {
    pub(super) libraries: Vec<Artifact>,
    /// The executables, by name.
    pub(super) executables: Vec<(String, PathBuf)>,
    /// For each target that was asked for, the file in which cargo lists all its local sources.
    source_lists: Vec<(String, PathBuf)>,
}

/// A library that cargo built.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Artifact {
    pub(super) package: String,
    pub(super) version: String,
    /// The `Cargo.toml` of the package.
    pub(super) manifest: PathBuf,
    /// The library's file.
    pub(super) file: PathBuf,
    /// Features that it was built with.
    pub(super) features: Vec<String>,
    /// Whether it was optimized.
    pub(super) optimized: bool,
}

impl Built {
    /// The library of a package; in this version where there are several.
    ///
    /// Libraries for build scripts and macros are built apart, with features of their own and not
    /// optimized. One of them is taken only where there is no other. In the toolkit's own
    /// workspace, `shared-features` sees to it that both are the same.
    pub(super) fn find(&self, package: &str, version: Option<&str>) -> Option<&Artifact> {
        let is_it = |library: &&Artifact| {
            library.package == package && version.is_none_or(|version| library.version == version)
        };
        self.libraries.iter().filter(is_it).max_by_key(|library| library.optimized)
    }

    /// The files of all libraries, wherever cargo has put them.
    pub(super) fn files(&self) -> Vec<PathBuf> {
        let mut files: Vec<_> = self.libraries.iter().map(|library| library.file.clone()).collect();
        files.sort();
        files
    }

    /// The executable of this name.
    pub(super) fn executable(&self, name: &str) -> Option<&Path> {
        let mut executables = self.executables.iter();
        executables.find(|(executable, _)| executable == name).map(|(_, file)| file.as_path())
    }

    /// All libraries of a package in this version, for whatever they were built.
    pub(super) fn all(&self, package: &str, version: &str) -> impl Iterator<Item = &Artifact> {
        let is_it =
            move |library: &&Artifact| library.package == package && library.version == version;
        self.libraries.iter().filter(is_it)
    }
}

/// Output of cargo for one build.
#[derive(Default)]
struct CargoOutput {
    built: Built,
    /// Errors of the compiler.
    diagnosis: Diagnosis,
    /// Lines that cargo itself wrote.
    cargo: Vec<String>,
    /// How many of its steps cargo has finished, as it last said: `12 of 96`.
    done: Option<String>,
}

/// Builds a command of the toolkit: the executable of the package of that name.
pub(super) fn build_command(
    name: &str,
    toolkit: &Toolkit,
    interrupt: &Interrupt,
) -> Result<PathBuf> {
    let order = Order {
        what: name,
        manifest: toolkit.package(name).join("Cargo.toml"),
        packages: vec![name.to_owned()],
        features: None,
        target: toolkit.target(),
        folder: toolkit.root().to_owned(),
        toolchain: None,
        cost: COMMAND_COST,
        advice: &|| None,
    };
    let failed = |why| Stop::new(SETUP, format!("the toolkit's `{name}` does not build: {why}"));
    let built = order.carry_out(interrupt, failed)?;
    let executable = built.executable(name).map(Path::to_owned);
    executable.ok_or_else(|| failed("cargo built no executable".to_owned()))
}

/// An order for cargo: the packages to build.
pub(super) struct Order<'a> {
    /// The name that people see.
    pub(super) what: &'a str,
    /// The `Cargo.toml` of the package or workspace.
    pub(super) manifest: PathBuf,
    /// The packages.
    pub(super) packages: Vec<String>,
    /// Their only features; `None` for the default ones.
    pub(super) features: Option<&'a [String]>,
    /// The target folder.
    pub(super) target: PathBuf,
    /// The folder to start in, the toolkit's: cargo, and the proxy in front of it, obey files in
    /// the one where they are started, and ours may be that of a submission.
    pub(super) folder: PathBuf,
    /// The toolchain that rustup is to use in place of its default.
    pub(super) toolchain: Option<&'static str>,
    /// The processor time that the build takes on a slow machine if nothing is built yet.
    pub(super) cost: Duration,
    /// Says how to avoid the build. It is shown if cargo has anything to compile.
    pub(super) advice: &'a dyn Fn() -> Option<String>,
}

/// See [`Order::cost`].
const COMMAND_COST: Duration = Duration::from_mins(4);

/// The wall time of a build that takes this processor time. Crates wait for each other, so further
/// cores hardly help.
pub(crate) fn wall_time(cost: Duration) -> Duration {
    cost / runner::shares::cores().clamp(1, 3) as u32
}

impl Order<'_> {
    /// Like [`carry_out`](Self::carry_out), without cargo if nothing has changed since it last
    /// built this with `compiler`.
    pub(super) fn bring_up_to_date(
        &self,
        compiler: &Path,
        interrupt: &Interrupt,
        failed: impl FnOnce(String) -> Stop,
    ) -> Result<Built> {
        let memo = Memo::new(&self.command(), &self.folder, &self.target, compiler);
        if let Some(built) = memo.recall() {
            return Ok(built);
        }
        let built = self.carry_out(interrupt, failed)?;
        let own = [self.manifest.clone(), self.manifest.with_file_name("Cargo.lock")];
        let manifests = built.libraries.iter().map(|library| library.manifest.clone());
        let lists =
            built.source_lists.iter().filter(|(package, _)| self.packages.contains(package));
        let lists: Vec<PathBuf> = lists.map(|(_, list)| list.clone()).collect();
        let programs = built.executables.iter().map(|(_, file)| file.clone());
        let outputs = built.files().into_iter().chain(programs).collect();
        let manifests = manifests.chain(own).chain([self.folder.join("Cargo.toml")]).collect();
        memo.keep(&built, manifests, &lists, outputs);
        Ok(built)
    }

    /// Runs cargo and returns what it built. If the build fails, `failed` turns the reason into the
    /// end of the command.
    pub(super) fn carry_out(
        &self,
        interrupt: &Interrupt,
        failed: impl FnOnce(String) -> Stop,
    ) -> Result<Built> {
        let minutes = plural(wall_time(self.cost).as_secs().div_ceil(60), "minute");
        let mut activity = Activity::new(format!("building {} (up to {minutes})", self.what));
        let mut advice = Some(self.advice);
        let mut heard = CargoOutput::default();
        let end = process::run(&mut self.command(), interrupt, None, |line| match line {
            Line::Out(line) => heard.message(&line),
            Line::Err(line) => {
                let line = heard.own_line(&line);
                if line.starts_with("Blocking") {
                    activity.waits(OTHER_BUILDS);
                } else if let Some(step) = heard.step(line) {
                    if let Some(advice) = advice.take().and_then(|advice| advice()) {
                        activity.note(&advice);
                    }
                    activity.at(&step);
                }
            }
        });
        drop(activity);
        match end {
            Err(error) => Err(machine::fault("cannot run cargo", error)),
            Ok(End::Interrupted | End::TimedOut | End::Stopped) => Err(interrupt.stop()),
            Ok(End::Exited(status)) if status.success() => Ok(heard.built),
            Ok(End::Exited(_)) => {
                let (why, details) = heard.told();
                Err(failed(why).with_details(details))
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
        command.arg(&self.manifest).arg("--target-dir").arg(&self.target);
        command.current_dir(&self.folder);
        // Only its progress bar says how much there is to do.
        command.envs([("CARGO_TERM_PROGRESS_WHEN", "always"), ("CARGO_TERM_PROGRESS_WIDTH", "80")]);
        command.envs(self.toolchain.map(|name| ("RUSTUP_TOOLCHAIN", name)));
        // With huge pages from its allocator, rustc takes an eighth less time.
        if std::env::var_os("MALLOC_CONF").is_none() {
            command.env("MALLOC_CONF", "thp:always,metadata_thp:always");
        }
        for package in &self.packages {
            command.args(["-p", package]);
        }
        if let Some(features) = self.features {
            command.args(["--no-default-features", "--features", &features.join(",")]);
        }
        command
    }
}

/// The cargo that started us, else the one in the path.
pub fn program() -> OsString {
    std::env::var_os("CARGO").unwrap_or_else(|| OsString::from("cargo"))
}

impl CargoOutput {
    /// Takes in a line of standard error, and returns it without the progress bars before it.
    fn own_line<'a>(&mut self, line: &'a str) -> &'a str {
        let (bars, line) = line.trim_end().rsplit_once('\r').unwrap_or(("", line));
        let done = |bar: &str| {
            let (_, count) = bar.trim_start().strip_prefix("Building [")?.split_once("] ")?;
            Some(count.split([':', ' ']).next()?.replace('/', " of "))
        };
        self.done = bars.rsplit('\r').find_map(done).or(self.done.take());
        self.cargo.push(harmless::line(line.trim()));
        line.trim()
    }

    /// Says how far the build is, if cargo begins to compile something with this `line`.
    fn step(&self, line: &str) -> Option<String> {
        let name = line.strip_prefix("Compiling ")?.split(' ').next()?;
        let done = self.done.as_ref().map(|done| format!("{done} steps done, "));
        Some(format!("{}compiling {name}", done.unwrap_or_default()))
    }

    fn message(&mut self, line: &str) {
        match serde_json::from_str(line) {
            Ok(Message::Artifact {
                package_id,
                manifest_path: manifest,
                target,
                profile,
                features,
                filenames,
                executable,
            }) => {
                let Built { libraries, executables, source_lists } = &mut self.built;
                let package = name_and_version(&package_id).map(|(package, _)| package);
                // Of the files of a build script, none is the package's own.
                let list = filenames.first().filter(|_| !target.name.starts_with("build-script"));
                source_lists.extend(package.zip(list.map(|file| file.with_extension("d"))));
                executables.extend(executable.map(|file| (target.name, file)));
                if let (Some(file), Some((package, version))) =
                    (library(&filenames), name_and_version(&package_id))
                {
                    let optimized = profile.opt_level != "0";
                    libraries.push(Artifact {
                        package,
                        version,
                        manifest,
                        file,
                        features,
                        optimized,
                    });
                }
            }
            Ok(Message::Diagnosis { message }) => self.diagnosis.hear(message),
            _ => {}
        }
    }

    /// The first error in short, and all that the compiler said, or else cargo.
    fn told(self) -> (String, String) {
        let details = if self.diagnosis.is_empty() {
            self.cargo.join("\n") + "\n"
        } else {
            self.diagnosis.rendered()
        };
        let first = self.diagnosis.first().map(str::to_owned).or_else(|| {
            let own = self.cargo.iter().find_map(|line| line.strip_prefix("error: "));
            own.map(str::to_owned)
        });
        (first.unwrap_or_else(|| "cargo failed without a message".to_owned()), details)
    }
}

/// The library among an artifact's files.
///
/// The library beside cargo's executables has no hash in its name: another build, with other
/// features, replaces it, and programs of a session that has begun would be linked to the new one.
/// The one with a hash stays.
fn library(files: &[PathBuf]) -> Option<PathBuf> {
    let is = |file: &&PathBuf, kinds: &[&str]| {
        file.extension().is_some_and(|extension| kinds.iter().any(|kind| extension == *kind))
    };
    let hashed =
        files.iter().find(|file| is(file, &["rmeta"])).map(|file| file.with_extension("rlib"));
    let listed = files.iter().find(|file| is(file, &["rlib", "so"])).cloned();
    hashed.filter(|file| file.exists()).or(listed)
}

/// A package's name and version from its id: `…#serde@1.0.2`, or `…/harness#0.1.0`.
fn name_and_version(id: &str) -> Option<(String, String)> {
    let (place, fragment) = id.rsplit_once('#')?;
    let (name, version) = match fragment.split_once('@') {
        Some(both) => both,
        None => (place.rsplit('/').next()?, fragment),
    };
    Some((name.to_owned(), version.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_build_script_uses_is_not_what_a_program_is_linked_to() {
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
            let mut heard = CargoOutput::default();
            for line in order {
                heard.message(line);
            }
            let found = heard.built.find("big", Some("1.0.0")).expect("built");
            assert_eq!((found.file.to_str(), found.features.len()), (Some("b.rlib"), 1));
        }
    }

    #[test]
    fn a_library_is_the_file_that_no_other_build_replaces() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = |name: &str| folder.path().join(name);
        let (shown, meta) = (file("libharness.rlib"), file("libharness-0a1b.rmeta"));
        let files = [shown.clone(), meta];
        assert_eq!(library(&files), Some(shown));
        let hashed = file("libharness-0a1b.rlib");
        std::fs::write(&hashed, "").expect("written");
        assert_eq!(library(&files), Some(hashed));
        assert_eq!(library(&[file("libderive-2c.so")]), Some(file("libderive-2c.so")));
        assert_eq!(library(&[file("harness")]), None);
    }

    #[test]
    fn a_step_says_how_far_cargo_is_and_an_error_has_no_bar() {
        let mut heard = CargoOutput::default();
        let mut step = |line| {
            let line = heard.own_line(line);
            heard.step(line)
        };
        assert_eq!(step("   Compiling libc v0.2.1").as_deref(), Some("compiling libc"));
        let bars = "  Building [  ] 3/96: libc  \r  Building [> ] 12/96: a, b \r  Compiling kv v1";
        assert_eq!(step(bars).as_deref(), Some("12 of 96 steps done, compiling kv"));
        assert_eq!(step("  Building [=>] 13/96: kv \r   \rerror: no space left"), None);
        assert_eq!(heard.told().0, "no space left");
    }

    #[test]
    fn a_package_id_has_a_name_and_a_version() {
        let read = |id| name_and_version(id).expect("an id");
        let pair = |name: &str, version: &str| (name.to_owned(), version.to_owned());
        assert_eq!(read("registry+https://example.org/index#serde@1.0.2"), pair("serde", "1.0.2"));
        assert_eq!(read("path+file:///a/harness#0.1.0"), pair("harness", "0.1.0"));
        assert_eq!(read("path+file:///a/b#harness@0.1.0"), pair("harness", "0.1.0"));
    }
}
