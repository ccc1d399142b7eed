//! The common packages of Go's standard library, compiled once for labs in Go and for servers.
//!
//! They are kept as a build cache that no build can write to and that holds nothing of a
//! submission. Other caches begin as copies of it. Go names each entry by a hash of its compiler,
//! flags and sources, so one that does not fit is never used.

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
use super::command::Go;
use super::toolchain::Toolchain;
use crate::cache::{short_name, touch};
use crate::date::StartDate;
use crate::exit::Result;
use crate::machine;
use crate::settings::{Base, GoSettings};
use crate::signals::Interrupt;
use crate::terminal::Activity;

/// The variables with which the library is compiled. A build with other flags cannot use it.
pub const VARIABLES: [(&str, &str); 5] = [
    ("GOPROXY", "off"),
    ("GOTOOLCHAIN", "local"),
    // Without data for debuggers and with fewer collections, it compiles a third faster.
    // Our folder may lie in a repository, which the sandbox hides from git.
    ("GOFLAGS", "-trimpath -gcflags=all=-dwarf=false -buildvcs=false"),
    ("GOGC", "400"),
    ("GOMEMLIMIT", "512MiB"),
];

/// What the SDK imports, and small packages that many servers do. Their imports come along.
const PACKAGES: &str = "bufio bytes container/heap container/list context encoding/json fmt log \
                        maps math/rand os slices sort strconv strings";

/// The folder of the library that holds the cache.
const CACHE: &str = "cache";

/// Copies the library of the command `go` into the build cache `cache`. The first call compiles it
/// and keeps it in `target`. Where that fails, builds compile what they need themselves.
///
/// # Errors
/// When we are interrupted.
pub fn fill(
    cache: &Path,
    go: &Path,
    target: &Path,
    sandbox: &Sandbox,
    interrupt: &Interrupt,
) -> Result<()> {
    let Ok(toolchain) = Toolchain::of_any_version(go) else { return Ok(()) };
    let base = Base {
        settings: GoSettings::default(),
        allow_unsafe: false,
        sandbox: sandbox.clone(),
        target: target.to_owned(),
        date: StartDate::default(),
    };
    let builder = GoBuilder {
        toolchain,
        runtime: None,
        race: false,
        target: target.to_owned(),
        base,
        interrupt,
        shows: false,
        checked: Mutex::default(),
        hidden: Vec::new(),
    };
    builder.fill(cache, &mut Activity::unseen())
}

impl GoBuilder<'_> {
    /// Like [`fill`], with our toolchain.
    pub(super) fn fill(&self, cache: &Path, activity: &mut Activity) -> Result<()> {
        if let Ok(library) = self.library(activity) {
            // Go compiles again what is missing or cut short.
            let _ = copy(&library.join(CACHE), cache);
        }
        if self.interrupt.signal().is_some() { Err(self.interrupt.stop()) } else { Ok(()) }
    }

    /// The folder of the library. It appears whole, and never changes.
    fn library(&self, activity: &mut Activity) -> Result<PathBuf> {
        let Toolchain { version, root, .. } = &self.toolchain;
        let key = format!("{version} {} {VARIABLES:?} {PACKAGES}", root.display());
        let name = format!("library-{}", short_name(Sha256::new_with_prefix(key)));
        let folder = self.programs()?.join(name);
        if !folder.is_dir() {
            let _lock = self.wait_for_others("go-library.lock", activity)?;
            if !folder.is_dir() {
                activity.at("compiling Go's own library (once, up to 2 minutes)");
                self.compile_library(&folder)?;
            }
        }
        touch(&folder);
        Ok(folder)
    }

    fn compile_library(&self, folder: &Path) -> Result<()> {
        let temporary = self.stage()?;
        let stage = temporary.path();
        // Otherwise Go would look for a module in the folders around.
        fs::write(stage.join("go.mod"), "module library\n").map_err(|error| self.failed(&error))?;
        let cache = stage.join(CACHE);
        let go = Go { cache: Some(&cache), uses_c: false, ..Go::new(self, stage, stage) };
        let answer =
            go.call(["build"].into_iter().chain(PACKAGES.split(' ')).map(OsString::from))?;
        if !answer.is_ok {
            return Err(machine::fault("Go's library does not build", answer.errors.join("; ")));
        }
        // Where there are no locks, another grader may have been faster.
        let _ = fs::rename(stage, folder);
        Ok(())
    }
}

/// Copies the files that `to` lacks. Links would not do, since Go rewrites entries in place.
fn copy(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in Walk::new(from, Links::Refused) {
        let entry = entry?;
        let place = to.join(entry.relative);
        if entry.kind.is_dir() {
            fs::create_dir_all(place)?;
        } else if let Ok(mut file) = File::create_new(place) {
            io::copy(&mut File::open(entry.path)?, &mut file)?;
        }
    }
    Ok(())
}
