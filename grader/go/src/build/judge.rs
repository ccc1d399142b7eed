//! Builds the judge and the inspector for labs in Go. They contain no code of any submission, so
//! they are built once and shared by all submissions.

use std::ffi::OsString;
use std::fs::{File, TryLockError};
use std::path::{Path, PathBuf};
use std::thread;
use std::time::Duration;

use sha2::{Digest, Sha256};
use tempfile::TempDir;

use super::command::GoCommand;
use super::inspection::INSPECTOR;
use super::stage::{HARNESS_PACKAGE, SOURCES_FOLDER};
use super::versions::Release;
use super::{GoBuilder, errors};
use crate::cache::OTHER_BUILDS;
use crate::cache::{self, short_name};
use crate::cache::{PROGRAM, keep};
use crate::diagnosis::CompileError;
use crate::exit::{Result, Stop};
use crate::machine;
use crate::terminal::Activity;

/// The Go sources of the judge, as pairs of path and text. The test binaries of submissions also
/// import this code.
const JUDGE_SOURCES: &[(&str, &str)] = &[
    ("bubble.go", go_source!("judge/bubble.go")),
    ("clock.go", go_source!("judge/clock.go")),
    ("deadlock.go", go_source!("judge/deadlock.go")),
    ("difference.go", go_source!("judge/difference.go")),
    ("environment.go", go_source!("judge/environment.go")),
    ("example.go", go_source!("judge/example.go")),
    ("failure.go", go_source!("judge/failure.go")),
    ("gobuild.go", go_source!("judge/gobuild.go")),
    ("goroutines.go", go_source!("judge/goroutines.go")),
    ("harness.go", go_source!("judge/harness.go")),
    ("identity.go", go_source!("judge/identity.go")),
    ("judge.go", go_source!("judge/judge.go")),
    ("lab.go", go_source!("judge/lab.go")),
    ("one.go", go_source!("judge/one.go")),
    ("output.go", go_source!("judge/output.go")),
    ("watchdog.go", go_source!("judge/watchdog.go")),
    ("player/cluster.go", go_source!("judge/player/cluster.go")),
    ("player/events.go", go_source!("judge/player/events.go")),
    ("player/faults.go", go_source!("judge/player/faults.go")),
    ("player/lab.go", go_source!("judge/player/lab.go")),
    ("player/machine.go", go_source!("judge/player/machine.go")),
    ("player/network.go", go_source!("judge/player/network.go")),
    ("player/player.go", go_source!("judge/player/player.go")),
    ("player/scenario.go", go_source!("judge/player/scenario.go")),
    ("player/stalls.go", go_source!("judge/player/stalls.go")),
    ("player/triggers.go", go_source!("judge/player/triggers.go")),
    ("player/wire.go", go_source!("judge/player/wire.go")),
    ("programs.go", go_source!("judge/programs.go")),
    ("protocol.go", go_source!("judge/protocol.go")),
    ("recording.go", go_source!("judge/recording.go")),
    ("stall.go", go_source!("judge/stall.go")),
    ("std/std.go", go_source!("judge/std/std.go")),
    ("temp.go", go_source!("judge/temp.go")),
    ("trace.go", go_source!("judge/trace.go")),
];

/// The Go sources of the inspector, as pairs of file name and text.
const INSPECTOR_SOURCES: &[(&str, &str)] = &[
    ("file.go", go_source!("inspector/file.go")),
    ("hooks.go", go_source!("inspector/hooks.go")),
    ("idle.go", go_source!("inspector/idle.go")),
    ("lab.go", go_source!("inspector/lab.go")),
    ("library.go", go_source!("inspector/library.go")),
    ("loops.go", go_source!("inspector/loops.go")),
    ("main.go", go_source!("inspector/main.go")),
    ("player.go", go_source!("inspector/player.go")),
    ("refusals.go", go_source!("inspector/refusals.go")),
    ("roles.go", go_source!("inspector/roles.go")),
    ("signatures.go", go_source!("inspector/signatures.go")),
    ("tests.go", go_source!("inspector/tests.go")),
];

/// The `go` flags for the inspector. Without inlining, Go's parser and type checker compile a third
/// faster, and run as fast on a lab.
const INSPECTOR_FLAGS: [&str; 3] =
    ["-gcflags=go/...=-dwarf=false -l", "-gcflags=-dwarf=false -l", "-ldflags=-w"];

/// Source of the judge's `main` package. The judge's second argument is a JSON description of the
/// lab.
const MAIN_SOURCE: &str = "package main\n\nimport (\n\t\"os\"\n\n\t\"graderharness\"\n)\n\nfunc \
                    main() { graderharness.StandIn(); graderharness.Judge(os.Args[2]) }\n";

/// Interval between attempts to acquire a build lock that another process holds.
const LOCK_POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The `go` flag that enables the race detector.
pub(super) const RACE_FLAG: &str = "-race";
/// Advice on how to install the C compiler that the race detector and plugins need.
pub(super) const C_COMPILER_ADVICE: &str =
    "On Debian or Ubuntu, install a C compiler with `apt-get install gcc libc6-dev`";

impl GoBuilder<'_> {
    /// Builds the judge unless it is cached, and returns its folder. The folder contains the
    /// judge and the inspector, and the Go sources that submissions are built with.
    pub(super) fn ensure_judge(&self, activity: &mut Activity) -> Result<PathBuf> {
        let programs_folder = self.programs_folder()?;
        let folder = programs_folder.join(format!("judge-{}", self.judge_cache_key()));
        cache::hold_until_exit(&folder);
        let is_built = || cache::is_intact(&folder);
        if !is_built() {
            let _lock = self.acquire_build_lock("go.lock", activity)?;
            if !is_built() {
                self.prefill_cache(&self.shared_cache(), activity)?;
                activity.at("compiling Go's standard library (first time only, up to 2 minutes)");
                keep(self.build_judge()?, &folder)
                    .map_err(|error| self.build_folder_error(&error))?;
            }
        }
        Ok(folder)
    }

    /// Waits for the lock file `name`, and returns the locked file. Closing the file releases the
    /// lock. Returns `None` if the file cannot be created.
    ///
    /// The lock prevents several processes from compiling Go's standard library at the same time,
    /// which would only duplicate work.
    pub(super) fn acquire_build_lock(
        &self,
        name: &str,
        activity: &mut Activity,
    ) -> Result<Option<File>> {
        // If locking fails, continue and compile without the lock. The file may belong to another
        // user, and some file systems do not support locks.
        let lock = File::create(self.target_folder.join(name)).ok();
        let is_taken = |lock: &File| matches!(lock.try_lock(), Err(TryLockError::WouldBlock));
        let mut is_wait_shown = false;
        while lock.as_ref().is_some_and(is_taken) {
            if self.interrupt.signal().is_some() {
                return Err(self.interrupt.stop());
            }
            if !is_wait_shown {
                activity.waits(OTHER_BUILDS);
                is_wait_shown = true;
            }
            thread::sleep(LOCK_POLL_INTERVAL);
        }
        Ok(lock)
    }

    /// Builds the judge in a new temporary folder. This succeeds on every machine that can build
    /// submissions.
    pub(super) fn build_judge(&self) -> Result<TempDir> {
        let stage = self.create_stage()?;
        let folder = stage.path();
        write_sources(folder).map_err(|error| self.build_folder_error(&error))?;
        if let Some(runtime) = &self.patched_runtime {
            runtime.write(folder).map_err(|error| self.build_folder_error(&error))?;
        }
        let module = folder.join(SOURCES_FOLDER).join(HARNESS_PACKAGE);
        let go = GoCommand::new(self, &module, folder);
        let output = || ["-o".into(), OsString::from(folder.join(PROGRAM))];
        let build = |options: Vec<OsString>, package: &str| {
            let command = ["build", "-trimpath"].map(OsString::from);
            let outcome = go.run(command.into_iter().chain(options).chain([package.into()]))?;
            if outcome.is_ok {
                return Ok(());
            }
            let reason =
                CompileError::Errors(errors::parse(&outcome.errors)).summary_and_errors().0;
            Err(machine::fault(
                "cannot build the program that `grader` uses to run Go tests",
                reason,
            ))
        };
        let is_tested = Release::from_name(&self.toolchain.version).is_some();
        let add_remedy = |stop: Stop| {
            let suspects_version = !is_tested && self.interrupt.signal().is_none();
            if suspects_version { stop.with_remedy(self.toolchain.install_advice()) } else { stop }
        };
        // Compile the harness package with the patched runtime, so that Go's build cache has it for
        // later builds.
        if self.patched_runtime.is_some() {
            build(self.runtime_arguments(folder, folder)?, HARNESS_PACKAGE).map_err(add_remedy)?;
        }
        if self.detects_races {
            // Link a complete program with `-race` to check that a C compiler exists. The next
            // build overwrites this program with the real judge.
            build([RACE_FLAG.into()].into_iter().chain(output()).collect(), "./judge").map_err(
                |stop| Stop {
                    message: format!(
                        "{}. The option --race needs a C compiler. {C_COMPILER_ADVICE}",
                        stop.message
                    ),
                    ..stop
                },
            )?;
        }
        build(output().into(), "./judge").map_err(add_remedy)?;
        let mut options = vec!["-o".into(), folder.join(INSPECTOR).into()];
        options.extend(INSPECTOR_FLAGS.map(OsString::from));
        build(options, "./inspector").map_err(add_remedy)?;
        Ok(stage)
    }

    /// Returns the cache key of the judge. It is a hash of the Go version, the judge's sources,
    /// the patched runtime and the settings that affect the build.
    pub(super) fn judge_cache_key(&self) -> String {
        let mut hash = Sha256::new_with_prefix(&self.toolchain.version);
        for (name, text) in JUDGE_SOURCES.iter().chain(INSPECTOR_SOURCES) {
            hash.update(name);
            hash.update(text);
        }
        hash.update(MAIN_SOURCE);
        if let Some(runtime) = &self.patched_runtime {
            runtime.hash(&mut hash);
            hash.update(self.base.settings.calls.join(" "));
        }
        hash.update([u8::from(self.detects_races)]);
        short_name(hash)
    }
}

/// Writes the sources of the judge to the build folder `stage`.
pub(super) fn write_sources(stage: &Path) -> std::io::Result<()> {
    let sources = stage.join(SOURCES_FOLDER).join(HARNESS_PACKAGE);
    for folder in ["inspector", "judge", "player", "std"] {
        std::fs::create_dir_all(sources.join(folder))?;
    }
    for (name, text) in JUDGE_SOURCES {
        std::fs::write(sources.join(name), text)?;
    }
    for (name, text) in INSPECTOR_SOURCES {
        std::fs::write(sources.join("inspector").join(name), text)?;
    }
    // Declare an old Go version, because a lab cannot require a module with a newer version than
    // its own. Each source file specifies the version that it needs in a build constraint.
    std::fs::write(sources.join("go.mod"), format!("module {HARNESS_PACKAGE}\ngo 1.20\n"))?;
    std::fs::write(sources.join("judge/main.go"), MAIN_SOURCE)
}
