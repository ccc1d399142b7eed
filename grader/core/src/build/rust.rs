//! Builds the programs that run the tests of a Rust submission.
//!
//! ```text
//! read ─► validate ─► compile ─► search for locks ─┬─► link with the node
//!                                                  └─► link with the judge ─► search for statics
//! ```
//!
//! The library and each program are cached under a hash of all their inputs. A program therefore
//! never changes while it is in use, and identical submissions in a class are built only once.

use std::cell::LazyCell;
use std::io;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use grader_base::interface::add;
use grader_base::refusal::refused;
use protocol::Locks;
use serde::de::DeserializeOwned;
use sha2::{Digest, Sha256};

use super::builder::RustBuilder;
use super::cache::{self, Hold, OTHER_BUILDS, PROGRAM, keep, short_name};
use super::incremental::IncrementalDir;
use super::manifest::{Manifest, Refusal};
use super::prebuilt::Prebuilt;
use super::rustc::{self, BuildError, CompileError, INCREMENTAL_DIR, library_file};
use super::sources::Sources;
pub use super::stage::Host;
use super::stage::{
    Code, DEBUGGER_FLAGS, LOCKS_FILE, MAIN_FILE, ProgramInputs, STATICS_FILE, StagedBuild,
    UNSAFE_LINTS, has_source_location,
};
use crate::exit::{Result, SETUP, Stop};
use crate::machine;
use crate::package::Package;
use crate::terminal::Activity;

/// An executable that contains a submission.
pub struct BuiltProgram {
    /// Path of the executable.
    pub path: PathBuf,
    /// The locks in the submission's code that the runtime cannot observe.
    pub(super) locks: Locks,
    /// Guards that prevent the executable and its sources from being evicted from the cache.
    _holds: Vec<Hold>,
}

impl BuiltProgram {
    /// Returns whether the submission may define static variables. The program must have been
    /// linked with [`Host::Judge`].
    pub(super) fn has_statics(&self) -> Result<bool> {
        read_json(&self.path.with_file_name(STATICS_FILE))
    }
}

/// A submission whose programs are built on request. All programs have the same sources, even if
/// the user edits the package in between.
pub struct SubmissionBuild<'a> {
    builder: &'a RustBuilder<'a>,
    inputs: ProgramInputs<'a>,
    /// The submission's package, or `None` for the toolkit's reference solutions.
    package: Option<&'a Package>,
}

/// Version of the cache key. Changing this value causes every program to be rebuilt.
const CACHE_KEY_VERSION: u8 = 7;

impl RustBuilder<'_> {
    /// Reads and validates `package`, and builds the toolkit's libraries that `host` needs. The
    /// libraries for [`Host::Judge`] include those for [`Host::Node`].
    pub fn prepare_package<'a>(
        &'a self,
        package: &'a Package,
        host: Host,
    ) -> Result<SubmissionBuild<'a>> {
        let refused = |refusals: Vec<Refusal>| refused(&package.name, &package.path, &refusals);
        let sources = Sources::read(&package.path).map_err(refused)?;
        let prebuilt = self.artifacts.libraries_for(host)?;
        let dependencies = resolve_dependencies(&sources, prebuilt).map_err(refused)?;
        let inputs = ProgramInputs { prebuilt, code: Code::Sources(sources), dependencies };
        Ok(SubmissionBuild { builder: self, inputs, package: Some(package) })
    }

    /// Like [`prepare_package`](Self::prepare_package), for the toolkit's reference solutions.
    pub(super) fn prepare_reference(&self, host: Host) -> Result<SubmissionBuild<'_>> {
        let missing = || {
            Stop::new(
                SETUP,
                "this copy of the toolkit does not contain the reference solutions. Pass a clone \
                 of the toolkit's repository with `--toolkit`",
            )
        };
        let prebuilt = match host {
            Host::Node => self.artifacts.both_sides()?,
            Host::Judge => self.artifacts.libraries_for(host)?,
        };
        let code = Code::Reference(prebuilt.reference.clone().ok_or_else(missing)?);
        let inputs = ProgramInputs { prebuilt, code, dependencies: Vec::new() };
        Ok(SubmissionBuild { builder: self, inputs, package: None })
    }

    /// Compiles, links and starts a sample submission that implements no contract. The cache is
    /// bypassed, because a cached program would not show whether the compiler and linker currently
    /// work.
    pub(super) fn try_sample(&self) -> Result<()> {
        let temp_folder = || {
            cache::temp_folder(&self.toolkit.programs_folder(), "trial").map_err(|error| {
                machine::fault("cannot create a build folder for a sample submission", error)
            })
        };
        cache::check()?;
        let (library_dir, program_dir) = (temp_folder()?, temp_folder()?);
        let (sources, prebuilt) = (empty_submission(), self.artifacts.node_side()?);
        let dependencies = resolve_dependencies(&sources, prebuilt)
            .map_err(|refusals| sample_build_error(CompileError::Other(refusals[0].to_string())))?;
        let inputs = ProgramInputs { prebuilt, code: Code::Sources(sources.clone()), dependencies };
        let [compiling, linking] = [library_dir.path(), program_dir.path()].map(|folder| {
            StagedBuild { builder: self, inputs: &inputs, staging_dir: folder, final_dir: folder }
        });
        let library = library_file(library_dir.path(), &sources.manifest.crate_name);
        let activity = self.activity(format!("building `{}`", inputs.code.name()));
        compiling
            .build_library(&sources, None)
            .and_then(|()| linking.link(&library, Host::Node))
            .map_err(|failure| failure.into_stop(sample_build_error))?;
        drop(activity);
        self.isolated_harness(&program_dir.path().join(PROGRAM), Locks::default()).map(drop)
    }
}

impl SubmissionBuild<'_> {
    /// Returns the program that links the submission with `host`. Builds it unless it is cached.
    pub fn program(&self, host: Host) -> Result<BuiltProgram> {
        let to_stop = |error: CompileError| {
            if let Some(package) = self.package {
                return submission_build_error(package, &error);
            }
            let (reason, details) = error.summary_and_errors();
            let problem = "cannot link the toolkit's reference solutions into an executable";
            machine::fault(problem, reason).with_details(details)
        };
        self.build(host).map_err(|failure| failure.into_stop(to_stop))
    }

    fn build(&self, host: Host) -> Result<BuiltProgram, BuildError> {
        let Self { builder, inputs, package } = self;
        let key = self.library_key().map_err(|error| self.cache_error(error))?;
        let (Code::Sources(sources), Some(package)) = (&inputs.code, package) else {
            return self.build_with(&key, None, host);
        };
        let incremental_key = key.clone().chain_update(INCREMENTAL_DIR);
        let is_cached = |key: &Sha256| self.library_entry(key).is_dir();
        if is_cached(&key) || !builder.accepts_incremental(sources) {
            return self.build_with(&key, None, host);
        }
        // Choose the folder only for a build, because the choice needs a scan of all sources.
        let mut folder = None;
        if !is_cached(&incremental_key) {
            folder = builder.incremental_folder(package, sources, &inputs.prebuilt.library_folder);
            if folder.is_none() {
                return self.build_with(&key, None, host);
            }
        }
        match self.build_with(&incremental_key, folder.as_deref(), host) {
            // The library was compiled, so the linker has failed. The incremental cache may have
            // been corrupt.
            Err(BuildError::Source(error))
                if is_cached(&incremental_key) && !has_source_location(&error) =>
            {
                if let Some(Ok(folder)) = folder.as_deref().map(IncrementalDir::acquire) {
                    folder.delete_cache();
                }
                self.build_with(&key, None, host)
            }
            result => result,
        }
    }

    /// Builds the library that has the cache key `key`, and links that library with `host`.
    fn build_with(
        &self,
        key: &Sha256,
        incremental_dir: Option<&Path>,
        host: Host,
    ) -> Result<BuiltProgram, BuildError> {
        let Self { builder, inputs, .. } = self;
        let name = inputs.code.name();
        let mut activity = LazyCell::new(|| builder.activity(format!("building `{name}`")));
        let (library, locks, mut holds) = match &inputs.code {
            Code::Sources(sources) => {
                let folder = self.library_entry(key);
                let hold = self.get_or_build(&folder, "compiling", &mut activity, |stage| {
                    stage.build_library(sources, incremental_dir)
                })?;
                let locks = read_json(&folder.join(LOCKS_FILE))?;
                (library_file(&folder, &sources.manifest.crate_name), locks, vec![hold])
            }
            // Skip the search for locks, because the reference solutions use only the runtime's
            // locks.
            Code::Reference(library) => (library.clone(), Locks::default(), Vec::new()),
        };
        let mut key = key.clone();
        self.add_file(&mut key, host.library(inputs.prebuilt).1)
            .map_err(|error| self.cache_error(error))?;
        let folder = builder.toolkit.programs_folder().join(format!("{name}-{}", short_name(key)));
        let link = |stage: &StagedBuild<'_>| stage.link(&library, host);
        holds.push(self.get_or_build(&folder, "linking", &mut activity, link)?);
        Ok(BuiltProgram { path: folder.join(PROGRAM), locks, _holds: holds })
    }

    /// Returns the cache folder of the library that has the cache key `key`.
    fn library_entry(&self, key: &Sha256) -> PathBuf {
        let name = format!("{}-library-{}", self.inputs.code.name(), short_name(key.clone()));
        self.builder.toolkit.programs_folder().join(name)
    }

    /// Calls `build` to create the cache entry `folder`, unless the entry exists or another process
    /// is creating it. `activity` shows `step` during the build. Returns a guard that prevents the
    /// entry's eviction.
    fn get_or_build(
        &self,
        folder: &Path,
        step: &'static str,
        activity: &mut LazyCell<Activity, impl FnOnce() -> Activity>,
        build: impl FnOnce(&StagedBuild<'_>) -> Result<(), BuildError>,
    ) -> Result<Hold, BuildError> {
        let Self { builder, inputs, .. } = self;
        let hold = cache::hold(folder);
        if cache::is_intact(folder) {
            return Ok(hold);
        }
        let _lock = cache::lock_build(folder, || activity.waits(OTHER_BUILDS));
        if cache::is_intact(folder) {
            return Ok(hold);
        }
        activity.at(step);
        let failed = |error| self.cache_error(error);
        let stage =
            cache::temp_folder(&builder.toolkit.programs_folder(), "building").map_err(failed)?;
        let staged = StagedBuild { builder, inputs, staging_dir: stage.path(), final_dir: folder };
        if let Err(error) = build(&staged) {
            // Check whether a full or read-only cache caused the failure. Do that now, before the
            // files of the failed build are deleted and their space is free again.
            cache::check()?;
            cache::trim();
            return Err(error);
        }
        keep(stage, folder).map_err(failed)?;
        cache::trim();
        Ok(hold)
    }

    fn cache_error(&self, error: io::Error) -> Stop {
        let folder = self.builder.toolkit.target_dir();
        let folder = folder.display();
        cache::explain(machine::fault(
            format_args!("cannot build the submission in the build folder `{folder}`"),
            error,
        ))
    }

    /// Returns the cache key of the submission's library, which is a hash of all its inputs.
    fn library_key(&self) -> io::Result<Sha256> {
        let Self { builder, inputs, .. } = self;
        let mut hash = Sha256::new();
        add(&mut hash, [CACHE_KEY_VERSION, u8::from(builder.settings.allow_unsafe)]);
        if builder.for_debugger {
            add(&mut hash, DEBUGGER_FLAGS.concat());
        }
        if !rustc::should_optimize() {
            add(&mut hash, "unoptimized");
        }
        // Include the sandbox mode, because an unsandboxed compiler may have read files that a
        // sandboxed compiler cannot read.
        add(&mut hash, builder.sandbox.mode().to_string());
        add(&mut hash, inputs.prebuilt.compiler.sysroot.as_os_str().as_encoded_bytes());
        for (name, file) in &inputs.dependencies {
            add(&mut hash, name);
            self.add_file(&mut hash, file)?;
        }
        match &inputs.code {
            Code::Sources(sources) => {
                for (file, text) in &sources.files {
                    add(&mut hash, file.as_os_str().as_encoded_bytes());
                    add(&mut hash, text);
                }
            }
            Code::Reference(library) => self.add_file(&mut hash, library)?,
        }
        Ok(hash)
    }

    /// Adds the name and the version of the compiled library `file` to `hash`.
    fn add_file(&self, hash: &mut Sha256, file: &Path) -> io::Result<()> {
        let metadata = file.metadata()?;
        let mtime = metadata.modified()?.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        // Omit the folder if the file's name ends with cargo's hash. The folder changes whenever
        // cargo builds one more library, for example before the first graded run.
        let hashed_name = file.file_name().filter(|name| name.as_encoded_bytes().contains(&b'-'));
        // Otherwise, hash the relative path, so that cached programs stay valid in a copy of the
        // whole target folder.
        let relative = file.trim_prefix(self.builder.toolkit.target_dir());
        add(hash, hashed_name.unwrap_or(relative.as_os_str()).as_encoded_bytes());
        add(hash, metadata.len().to_le_bytes());
        add(hash, mtime.as_nanos().to_le_bytes());
        Ok(())
    }
}

/// Returns the sources of a sample submission that implements no contract.
fn empty_submission() -> Sources {
    let text =
        "[package]\nname = \"nothing\"\nedition = \"2024\"\n[dependencies]\ncontracts = \"*\"\n";
    let library = "pub fn submission() -> contracts::Submission {\n    \
                   contracts::Submission::new(\"nothing\")\n}\n";
    let manifest = Manifest::parse(text, None).expect("a plain manifest");
    let files = vec![
        (Manifest::FILE.into(), text.to_owned()),
        (manifest.library.clone(), library.to_owned()),
    ];
    Sources { manifest, files, rustfmt_config: None }
}

/// Resolves the dependencies of `sources`. For each dependency, returns its name in the source code
/// and its library file. If any dependencies are rejected, returns an error for each of them
/// instead.
pub(super) fn resolve_dependencies(
    sources: &Sources,
    prebuilt: &Prebuilt,
) -> Result<Vec<(String, PathBuf)>, Vec<Refusal>> {
    let (mut dependencies, mut refusals) = (Vec::new(), Vec::new());
    for dependency in &sources.manifest.dependencies {
        match prebuilt.resolve_dependency(dependency, &sources.manifest) {
            Ok(library) => dependencies.push((dependency.name.clone(), library.file.clone())),
            Err(refusal) => refusals.push(refusal),
        }
    }
    if refusals.is_empty() { Ok(dependencies) } else { Err(refusals) }
}

/// Reads the result of a search that ran during the build.
fn read_json<T: DeserializeOwned>(file: &Path) -> Result<T> {
    let result = std::fs::read(file).and_then(|text| Ok(serde_json::from_slice(&text)?));
    result.map_err(|error| machine::fault(format_args!("cannot read `{}`", file.display()), error))
}

/// The compiler's error codes for a name that is missing or private.
const NOT_FOUND_ERROR_CODES: &[&str] = &["E0425", "E0603"];

/// Returns the error for a failed build of the toolkit's own sample submission, which indicates a
/// problem with the machine.
fn sample_build_error(error: CompileError) -> Stop {
    let (reason, details) = error.summary_and_errors();
    machine::fault("cannot build the grader's own sample submission on this machine", reason)
        .with_details(details)
}

/// Returns the error for a submission that does not compile.
fn submission_build_error(package: &Package, error: &CompileError) -> Stop {
    let Package { name, path } = package;
    let (mut reason, mut details) = error.summary_and_errors();
    let has_code =
        |code: &&str| matches!(error, CompileError::Errors(diagnosis) if diagnosis.has(code));
    if UNSAFE_LINTS.iter().any(has_code) {
        reason += ". This course does not allow `unsafe` code. Use only safe Rust";
    } else if NOT_FOUND_ERROR_CODES.iter().any(has_code) && reason.contains("submission") {
        reason +=
            ". The submission's lib.rs must export `pub fn submission() -> contracts::Submission`";
    }
    let mut mistakes = match error {
        CompileError::Errors(diagnosis) => diagnosis.mistakes_in(path),
        CompileError::Other(_) => Vec::new(),
    };
    // Drop the details if the error is in the generated `main.rs`, because the compiler would
    // suggest changes to a file that the student does not have.
    if mistakes.iter().any(|mistake| mistake.file == path.join(MAIN_FILE)) {
        details.clear();
        mistakes.clear();
    }
    let message = format!("the package `{name}` in `{}` does not build: {reason}", path.display());
    Stop::does_not_build(message).with_details(details).with_mistakes(mistakes)
}
