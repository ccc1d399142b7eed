//! Compiles the test binary of a lab, and the programs and plugins that the tests start.
//!
//! Linking takes most of the build time, so the latest version of each executable is cached. The
//! cache key is a hash of all inputs of the executable.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs;
use std::io;
use std::num::NonZero;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::Duration;

use sha2::{Digest, Sha256};

use super::command::{GoCommand, GoOutcome};
use super::dependencies::COPIES_FOLDER;
use super::fetch::FetchOutcome;
use super::lab::{Lab, base_name};
use super::{GoBuilder, judge, stage, test_list};
use crate::cache::PROGRAM;
use crate::cache::{self, short_name};
use crate::exit::{MACHINE, Result, Stop};
use crate::machine;

/// Timeout for compiling a submission. It assumes that Go's standard library is already compiled.
pub(super) const TIMEOUT: Duration = Duration::from_mins(3);
/// Timeout for compiling a plugin, an executable that loads plugins, or an executable with the race
/// detector. Such a build uses cgo, which also recompiles the standard library.
const TIMEOUT_WITH_C: Duration = Duration::from_mins(10);

/// Name of the subfolder of a build folder that receives the executables.
const OUTPUT_FOLDER: &str = "made";

/// Kinds of executables, in the order in which they are built.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum ExecutableKind {
    Program,
    /// A program that loads plugins.
    PluginHost,
    Plugin,
    Test,
}

/// An executable to be built.
struct Target<'a> {
    kind: ExecutableKind,
    package: &'a str,
    /// Path of this executable in the cache, or `None` if this build does not use the cache.
    cache_path: Option<PathBuf>,
}

/// Returns the path in the build folder `stage` of the executable for `package`.
pub(super) fn output_path(stage: &Path, lab: &Lab, package: &str) -> PathBuf {
    // Give the test binary the extension `.test`, because some code checks the extension to detect
    // that it runs in a test.
    let test = || Path::new(PROGRAM).with_extension("test");
    let file = if package == lab.package { test() } else { base_name(package.as_ref()) };
    stage.join(OUTPUT_FOLDER).join(file)
}

impl GoBuilder<'_> {
    /// Compiles all executables of `lab` in the build folder `stage`. Stops at the first failed
    /// `go` command, and returns its outcome.
    pub(super) fn compile(&self, lab: &Lab, stage: &Path, judge: &Path) -> Result<GoOutcome> {
        let io_error = |error: io::Error| self.build_folder_error(&error);
        fs::create_dir_all(stage.join(OUTPUT_FOLDER)).map_err(io_error)?;
        let mut targets = self.targets(lab);
        targets.retain(|Target { package, cache_path, .. }| {
            cache_path.as_ref().is_none_or(|cached_file| {
                link_from_cache(cached_file, &output_path(stage, lab, package)).is_err()
            })
        });
        if targets.is_empty() {
            return Ok(GoOutcome::SUCCESS);
        }
        let sources = stage.join(stage::SOURCES_FOLDER);
        stage::write_lab(lab, self, stage, judge).map_err(io_error)?;
        let fetched = (!lab.external_imports.is_empty())
            .then(|| self.fetch_modules(lab, &sources))
            .transpose()?;
        let module_cache = match fetched {
            None => None,
            Some(FetchOutcome::Cached(cache)) => Some(cache),
            Some(FetchOutcome::ChecksumMismatch(outcome)) => return Ok(outcome),
        };
        if module_cache.is_some() && self.patched_runtime.is_some() {
            self.instrument_dependencies(lab, &sources)?;
        }
        let readable_folders: Vec<&Path> =
            lab.go_mod.local_folders.iter().map(|folder| &**folder).chain([judge]).collect();
        let folder = &sources.join(lab.staged_path(lab.graded_package.as_ref()));
        fs::create_dir_all(folder).map_err(io_error)?;
        let go = GoCommand {
            readable_folders: &readable_folders,
            module_cache: module_cache.as_deref(),
            ..GoCommand::new(self, folder, stage)
        };
        let options = self.build_flags(judge, stage)?;
        // Go loads a plugin only if it was built from exactly the same packages as the program. If
        // the tests load plugins, all executables must therefore import the harness.
        let loads_plugins = lab.depends_on(&lab.package, "plugin");
        for batch in targets.chunk_by(|left, right| left.kind == right.kind) {
            let kind = batch[0].kind;
            if kind == ExecutableKind::Test || loads_plugins {
                stage::add_harness_imports(lab, stage).map_err(io_error)?;
            }
            let needs_c = match kind {
                ExecutableKind::Program => false,
                ExecutableKind::PluginHost | ExecutableKind::Plugin => true,
                ExecutableKind::Test => loads_plugins,
            };
            let uses_c = self.detects_races || needs_c;
            let timeout = if uses_c { TIMEOUT_WITH_C } else { TIMEOUT };
            let go = GoCommand { uses_c, timeout, ..go };
            let outcome = build_targets(&go, lab, batch, &options)?;
            if !outcome.is_ok {
                return if needs_c { check_c_compiler(&go).and(Ok(outcome)) } else { Ok(outcome) };
            }
            for Target { package, cache_path, .. } in batch {
                // Ignore errors, because a missing cache entry only makes the next build slower.
                let _ = cache_path.as_ref().map(|cached_file| {
                    store_in_cache(&output_path(stage, lab, package), cached_file)
                });
            }
        }
        let _ = [sources, stage.join(COPIES_FOLDER)].map(fs::remove_dir_all);
        Ok(GoOutcome::SUCCESS)
    }

    /// Returns the `go` flags that are used for all executables of a lab.
    fn build_flags(&self, judge: &Path, stage: &Path) -> Result<Vec<OsString>> {
        // `-ldflags=-w` omits debug information, which saves a fifth of the build time. `osusergo`
        // is needed because, with cgo, `os/user` would read files that the sandbox hides.
        let options = ["-trimpath", "-ldflags=-w", "-mod=readonly", "-tags=osusergo"];
        let mut options: Vec<OsString> = options.map(OsString::from).into();
        options.extend(self.runtime_arguments(judge, stage)?);
        options.extend(self.detects_races.then(|| judge::RACE_FLAG.into()));
        Ok(options)
    }

    fn targets<'a>(&self, lab: &'a Lab) -> Vec<Target<'a>> {
        let mut kinds = BTreeMap::from([(&*lab.package, ExecutableKind::Test)]);
        for program in &lab.programs {
            let kind = match (program.is_plugin, lab.depends_on(&program.package, "plugin")) {
                (true, _) => ExecutableKind::Plugin,
                (false, true) => ExecutableKind::PluginHost,
                (false, false) => ExecutableKind::Program,
            };
            kinds.insert(&program.package, kind);
        }
        let loads_plugins = lab.depends_on(&lab.package, "plugin");
        let target = |(package, kind): (&'a str, ExecutableKind)| {
            let mut slot = Sha256::new_with_prefix(self.judge_cache_key());
            let home = lab.root.join(&lab.base_folder.folder);
            slot.update(format!("{} {package} {loads_plugins}", home.display()));
            slot.update([u8::from(lab.inspection.raft_interface.is_some())]);
            let mut content_hash = Sha256::new();
            lab.hash_build_inputs(package, &mut content_hash);
            let slot = self.target_folder.join(format!("programs/go-{}", short_name(slot)));
            // Cache executables only if the build shows its progress in the terminal. Caching the
            // executables of every submission in a class would fill the disk.
            Target {
                kind,
                package,
                cache_path: self.shows_progress.then(|| slot.join(short_name(content_hash))),
            }
        };
        let mut targets: Vec<_> = kinds.into_iter().map(target).collect();
        targets.sort_by_key(|target| target.kind);
        targets
    }
}

/// Builds `targets`, which must all be of the same kind.
fn build_targets(
    go: &GoCommand<'_>,
    lab: &Lab,
    targets: &[Target<'_>],
    options: &[OsString],
) -> Result<GoOutcome> {
    let run_go = |subcommand: &[&str], output: PathBuf, targets: &[Target<'_>]| {
        let mut arguments: Vec<OsString> = subcommand.iter().map(OsString::from).collect();
        arguments.extend(options.iter().cloned());
        arguments.extend(lab.vendor_language_flag(&go.builder.toolchain).map(OsString::from));
        arguments.extend(["-o".into(), output.into()]);
        arguments.extend(targets.iter().map(|target| target.package.into()));
        go.run(arguments)
    };
    let build_one = |subcommand: &[&str], target: &Target<'_>| {
        run_go(subcommand, output_path(go.stage, lab, target.package), std::slice::from_ref(target))
    };
    match targets[0].kind {
        ExecutableKind::Program | ExecutableKind::PluginHost => {
            run_go(&["build"], go.stage.join(OUTPUT_FOLDER), targets)
        }
        ExecutableKind::Test => {
            let subcommand = ["test", "-c", "-vet=off", test_list::KEEP_WORK_FLAG];
            test_list::check(lab, build_one(&subcommand, &targets[0])?)
        }
        ExecutableKind::Plugin => {
            // `go` links one plugin per command. Build the first plugin alone, so that the shared
            // imports are compiled once, and then build the others in parallel.
            let plugin = |target| build_one(&["build", "-buildmode=plugin"], target);
            let cores = thread::available_parallelism().map_or(1, NonZero::get);
            for batch in [&targets[..1]].into_iter().chain(targets[1..].chunks(cores)) {
                let outcomes = machine::map_on_threads(batch, plugin)?;
                let is_success =
                    |result: &Result<GoOutcome>| result.as_ref().is_ok_and(|outcome| outcome.is_ok);
                if let Some(failure) = outcomes.into_iter().find(|result| !is_success(result)) {
                    return failure;
                }
            }
            Ok(GoOutcome::SUCCESS)
        }
    }
}

/// Checks that `go` can link a trivial program with the C compiler. If it cannot, returns an error
/// that blames the machine.
fn check_c_compiler(go: &GoCommand<'_>) -> Result<()> {
    let file = go.stage.join("c.go");
    let text = "package main\n\nimport _ \"plugin\"\n\nfunc main() {}\n";
    fs::write(&file, text).map_err(|error| go.builder.build_folder_error(&error))?;
    let output = go.stage.join("c").into();
    let outcome = go.run(["build".into(), "-trimpath".into(), "-o".into(), output, file.into()])?;
    let message =
        format!("the lab's Go plugins need a working C compiler. {}", judge::C_COMPILER_ADVICE);
    if outcome.is_ok { Ok(()) } else { Err(Stop::new(MACHINE, message)) }
}

/// Hard-links the cached executable to `output`. The link stays valid even if another build
/// replaces the cache entry. Fails if the executable is missing or damaged.
fn link_from_cache(cache_path: &Path, output: &Path) -> io::Result<()> {
    let _hold = cache::hold(cache_path.parent().unwrap_or(cache_path));
    if !cache::is_file_intact(cache_path) {
        return Err(io::ErrorKind::InvalidData.into());
    }
    fs::hard_link(cache_path, output)
}

/// Stores the executable `output` in the cache, and removes the previously cached version.
fn store_in_cache(output: &Path, cache_path: &Path) -> io::Result<()> {
    // An executable that was linked from damaged files would have a valid checksum.
    cache::restart_if_damaged();
    let slot = cache_path.parent().unwrap_or(cache_path);
    let _hold = cache::hold(slot);
    let _ = fs::remove_dir_all(slot);
    fs::create_dir_all(slot)?;
    fs::hard_link(output, cache_path)?;
    cache::record_checksum(cache_path)
}
