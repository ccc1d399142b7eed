//! The program that judges runs of Go packages. It has no line of a submission in it, so it is made
//! once, and the same for all.

use std::ffi::OsString;
use std::fs::{File, TryLockError};
use std::path::{Path, PathBuf};
use std::thread;
use std::time::Duration;

use sha2::{Digest, Sha256};
use tempfile::TempDir;

use super::command::Go;
use super::stage::{HARNESS, SOURCES};
use super::versions::Release;
use super::{GoBuilder, errors};
use crate::cache::OTHER_BUILDS;
use crate::cache::{PROGRAM, keep};
use crate::cache::{short_name, touch};
use crate::diagnosis::CompileError;
use crate::exit::{Result, Stop};
use crate::machine;
use crate::terminal::Activity;

/// The part of it that is also in the submissions' programs.
const FILES: &[(&str, &str)] = &[
    ("bubble.go", go_source!("judge/bubble.go")),
    ("clock.go", go_source!("judge/clock.go")),
    ("deadlock.go", go_source!("judge/deadlock.go")),
    ("environment.go", go_source!("judge/environment.go")),
    ("example.go", go_source!("judge/example.go")),
    ("failure.go", go_source!("judge/failure.go")),
    ("gobuild.go", go_source!("judge/gobuild.go")),
    ("goroutines.go", go_source!("judge/goroutines.go")),
    ("harness.go", go_source!("judge/harness.go")),
    ("history/history.go", go_source!("judge/history/history.go")),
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
    ("player/triggers.go", go_source!("judge/player/triggers.go")),
    ("player/wire.go", go_source!("judge/player/wire.go")),
    ("programs.go", go_source!("judge/programs.go")),
    ("protocol.go", go_source!("judge/protocol.go")),
    ("recording.go", go_source!("judge/recording.go")),
    ("std/std.go", go_source!("judge/std/std.go")),
    ("temp.go", go_source!("judge/temp.go")),
    ("trace.go", go_source!("judge/trace.go")),
];

/// The program itself: its second argument is what it has to know of a submission.
const MAIN: &str = "package main\n\nimport (\n\t\"os\"\n\n\t\"graderharness\"\n)\n\nfunc main() { \
                    graderharness.StandIn(); graderharness.Judge(os.Args[2]) }\n";

/// How often to check whether another process has built it.
const PAUSE: Duration = Duration::from_millis(50);

/// The argument of `go` with which a program gets the race detector, and where the C compiler is
/// from that this needs.
pub(super) const RACE: &str = "-race";
pub(super) const C_COMPILER: &str = "`apt-get install gcc libc6-dev` brings one";

impl GoBuilder<'_> {
    /// The folder of the judge: its program, and the sources that submissions are built with.
    pub(super) fn judge(&self, activity: &mut Activity) -> Result<PathBuf> {
        let all = self.programs()?;
        let folder = all.join(format!("judge-{}", self.key()));
        let is_there = || folder.join(PROGRAM).is_file();
        if !is_there() {
            let _lock = self.wait_for_others("go.lock", activity)?;
            if !is_there() {
                self.fill(&self.shared_cache(), activity)?;
                activity.at("compiling Go's own library (once, up to 2 minutes)");
                keep(self.build_judge()?, &folder).map_err(|error| self.failed(&error))?;
            }
        }
        touch(&folder);
        Ok(folder)
    }

    /// Waits until nobody else holds the lock `name`, and holds it until the file is closed.
    /// Otherwise each would compile Go's own library, and none would be faster.
    pub(super) fn wait_for_others(
        &self,
        name: &str,
        activity: &mut Activity,
    ) -> Result<Option<File>> {
        // It may be another user's, and some file systems have no locks. Then each compiles for
        // itself.
        let lock = File::create(self.target.join(name)).ok();
        let is_taken = |lock: &File| matches!(lock.try_lock(), Err(TryLockError::WouldBlock));
        let mut is_told = false;
        while lock.as_ref().is_some_and(is_taken) {
            if self.interrupt.signal().is_some() {
                return Err(self.interrupt.stop());
            }
            if !is_told {
                activity.waits(OTHER_BUILDS);
                is_told = true;
            }
            thread::sleep(PAUSE);
        }
        Ok(lock)
    }

    /// Builds the judge in a folder of its own. That works on every machine that can build
    /// submissions.
    pub(super) fn build_judge(&self) -> Result<TempDir> {
        let stage = self.stage()?;
        let folder = stage.path();
        write(folder).map_err(|error| self.failed(&error))?;
        if let Some(runtime) = &self.runtime {
            runtime.write(folder).map_err(|error| self.failed(&error))?;
        }
        let module = folder.join(SOURCES).join(HARNESS);
        let go = Go::new(self, &module, folder);
        let output = || ["-o".into(), OsString::from(folder.join(PROGRAM))];
        let build = |options: Vec<OsString>, package: &str| {
            let command = ["build", "-trimpath"].map(OsString::from);
            let answer = go.call(command.into_iter().chain(options).chain([package.into()]))?;
            if answer.is_ok {
                return Ok(());
            }
            let why = CompileError::Errors(errors::read(&answer.errors)).told().0;
            Err(machine::fault("the judge of labs in Go does not build", why))
        };
        let is_tested = Release::called(&self.toolchain.version).is_some();
        let advised = |stop: Stop| {
            let is_in_doubt = !is_tested && self.interrupt.signal().is_none();
            if is_in_doubt { stop.with_remedy(self.toolchain.remedy()) } else { stop }
        };
        // Go keeps what it compiles.
        if self.runtime.is_some() {
            build(self.on_runtime(folder, folder)?, HARNESS).map_err(advised)?;
        }
        if self.race {
            // Not the judge, but a whole program, to see whether there is a C compiler.
            build([RACE.into()].into_iter().chain(output()).collect(), "./judge").map_err(
                |stop| Stop {
                    message: format!("{}; --race needs a C compiler ({C_COMPILER})", stop.message),
                    ..stop
                },
            )?;
        }
        build(output().into(), "./judge").map_err(advised)?;
        Ok(stage)
    }

    /// A hash of all that the judge is made of.
    pub(super) fn key(&self) -> String {
        let mut hash = Sha256::new_with_prefix(&self.toolchain.version);
        for (name, text) in FILES {
            hash.update(name);
            hash.update(text);
        }
        if let Some(runtime) = &self.runtime {
            runtime.hash(&mut hash);
            hash.update(self.base.settings.calls.join(" "));
        }
        hash.update([u8::from(self.race)]);
        short_name(hash)
    }
}

/// Writes the sources of the judge to `stage`.
pub(super) fn write(stage: &Path) -> std::io::Result<()> {
    let sources = stage.join(SOURCES).join(HARNESS);
    for folder in ["history", "judge", "player", "std"] {
        std::fs::create_dir_all(sources.join(folder))?;
    }
    for (name, text) in FILES {
        std::fs::write(sources.join(name), text)?;
    }
    // A lab may require no module that is newer than itself. Each file names its own version.
    std::fs::write(sources.join("go.mod"), format!("module {HARNESS}\ngo 1.20\n"))?;
    std::fs::write(sources.join("judge/main.go"), MAIN)
}
