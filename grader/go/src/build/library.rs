//! Precompiles the common packages of Go's standard library, for labs in Go and for servers written
//! in Go.
//!
//! The result is stored as a Go build cache. No build can write to this cache, and it contains
//! nothing from a submission. Other build caches start as copies of it. Go identifies each cache
//! entry by a hash of the compiler, the flags and the sources, so it never uses an entry that does
//! not match.

use std::ffi::OsString;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use confine::Sandbox;
use confine::files::Links;
use confine::walk::Walk;
use sha2::{Digest, Sha256};

use super::GoBuilder;
use super::command::GoCommand;
use super::toolchain::Toolchain;
use crate::cache::{self, short_name};
use crate::date::StartDate;
use crate::exit::Result;
use crate::machine;
use crate::settings::{Base, GoSettings};
use crate::signals::Interrupt;
use crate::terminal::Activity;

/// The environment variables with which Go's standard library is precompiled. A build with
/// different flags cannot use the precompiled packages.
pub const VARIABLES: [(&str, &str); 5] = [
    ("GOPROXY", "off"),
    ("GOTOOLCHAIN", "local"),
    // Omitting debug data and collecting garbage less often makes compilation a third faster.
    // `-buildvcs=false` is needed because the build folder may be in a Git repository that the
    // sandbox hides.
    ("GOFLAGS", "-trimpath -gcflags=all=-dwarf=false -buildvcs=false"),
    ("GOGC", "400"),
    ("GOMEMLIMIT", "512MiB"),
];

/// The standard packages to precompile, together with their imports. These are the packages that
/// our Go SDK imports, and small packages that many servers use.
const PRECOMPILED_PACKAGES: &str = "bufio bytes container/heap container/list context \
                        encoding/json fmt log maps math/rand os slices sort strconv strings";

/// Name of the subfolder that contains the build cache with the precompiled standard library.
const CACHE_FOLDER: &str = "cache";

/// Copies the precompiled standard library of the toolchain `go` into the build cache `cache`.
///
/// The first call compiles the library and stores it in `target`. If this fails, the error is
/// ignored, and each build compiles the packages that it needs.
///
/// # Errors
/// Fails if a signal interrupts the command.
pub fn fill(
    cache: &Path,
    go: &Path,
    target: &Path,
    sandbox: &Sandbox,
    interrupt: &Interrupt,
) -> Result<()> {
    let Ok(toolchain) = Toolchain::query_any_version(go) else { return Ok(()) };
    let base = Base {
        settings: GoSettings::default(),
        allow_unsafe: false,
        sandbox: sandbox.clone(),
        target: target.to_owned(),
        date: StartDate::default(),
    };
    let builder = GoBuilder {
        toolchain,
        patched_runtime: None,
        detects_races: false,
        target_folder: target.to_owned(),
        base,
        interrupt,
        shows_progress: false,
        checked_packages: Mutex::default(),
        hidden_tests: Vec::new(),
    };
    builder.prefill_cache(cache, &mut Activity::unseen())
}

impl GoBuilder<'_> {
    /// Like [`fill`], but uses the toolchain of this builder.
    pub(super) fn prefill_cache(&self, cache: &Path, activity: &mut Activity) -> Result<()> {
        if let Ok(library) = self.ensure_library(activity) {
            // Ignore errors, because Go recompiles missing or truncated cache entries.
            let _ = copy_missing_files(&library.join(CACHE_FOLDER), cache);
        }
        if self.interrupt.signal().is_some() { Err(self.interrupt.stop()) } else { Ok(()) }
    }

    /// Precompiles the standard library unless it is cached, and returns its folder. The folder is
    /// created atomically and never changes.
    fn ensure_library(&self, activity: &mut Activity) -> Result<PathBuf> {
        let Toolchain { version, root, .. } = &self.toolchain;
        let key = format!("{version} {} {VARIABLES:?} {PRECOMPILED_PACKAGES}", root.display());
        let name = format!("library-{}", short_name(Sha256::new_with_prefix(key)));
        let folder = self.programs_folder()?.join(name);
        cache::hold_until_exit(&folder);
        if !cache::is_intact(&folder) {
            let _lock = self.acquire_build_lock("go-library.lock", activity)?;
            if !cache::is_intact(&folder) {
                activity.at("compiling Go's standard library (first time only, up to 2 minutes)");
                self.compile_library(&folder)?;
            }
        }
        Ok(folder)
    }

    fn compile_library(&self, folder: &Path) -> Result<()> {
        let temporary = self.create_stage()?;
        let stage = temporary.path();
        // Write a `go.mod`, so that Go does not search the parent folders for a module.
        fs::write(stage.join("go.mod"), "module library\n")
            .map_err(|error| self.build_folder_error(&error))?;
        let cache = stage.join(CACHE_FOLDER);
        let go = GoCommand {
            build_cache: Some(&cache),
            uses_c: false,
            ..GoCommand::new(self, stage, stage)
        };
        let outcome = go.run(
            ["build"].into_iter().chain(PRECOMPILED_PACKAGES.split(' ')).map(OsString::from),
        )?;
        if !outcome.is_ok {
            return Err(machine::fault(
                "cannot compile Go's standard library",
                outcome.errors.join("; "),
            ));
        }
        cache::keep(temporary, folder).map_err(|error| self.build_folder_error(&error))
    }
}

/// Copies the files in `from` that do not exist in `to`. Hard links would not work, because Go
/// rewrites cache entries in place.
fn copy_missing_files(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in Walk::new(from, Links::Refused) {
        let entry = entry?;
        let destination = to.join(entry.relative);
        if entry.kind.is_dir() {
            fs::create_dir_all(destination)?;
        } else if let Ok(mut file) = File::create_new(destination) {
            io::copy(&mut File::open(entry.path)?, &mut file)?;
        }
    }
    Ok(())
}
