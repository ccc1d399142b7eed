//! Builds the programs that run the tests of a Rust submission.
//!
//! ```text
//! read ─► validate ─► check cache ─► stage ─► compile ─► search for locks ─► link ─► cache
//! ```
//!
//! Each program is cached under a hash of all its inputs. A program therefore never changes while
//! it is in use, and identical submissions in a class are built only once.

use std::io;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use grader_base::refusal::refused;
use protocol::{Isolation, Locks};
use sha2::{Digest, Sha256};

use super::builder::RustBuilder;
use super::cache::{self, Hold, PROGRAM, keep, short_name};
use super::manifest::{Manifest, Refusal};
use super::prebuilt::Prebuilt;
use super::rustc::{self, BuildError, CompileError, INCREMENTAL_DIR};
use super::sources::Sources;
use super::stage::{
    Code, DEBUGGER_FLAGS, LOCKS_FILE, MAIN_FILE, ProgramInputs, StagedBuild, UNSAFE_LINTS,
};
use crate::exit::{Result, SETUP, Stop};
use crate::machine;
use crate::package::Package;

/// The executables that are built from a submission.
pub struct Programs {
    /// The node executable, which hosts the submission's servers.
    pub node: PathBuf,
    /// The judge with the submission linked in. It is only built if runs may use a single process.
    pub single_process: Option<PathBuf>,
    /// Guards that prevent both executables from being evicted from the cache.
    _holds: Vec<Hold>,
}

/// Version of the cache key. Changing this value causes every program to be rebuilt.
const CACHE_KEY_VERSION: u8 = 6;

impl RustBuilder<'_> {
    /// Builds the programs of the submission in `package`, for runs with the given `isolation`.
    pub fn build_programs(&self, package: &Package, isolation: Isolation) -> Result<Programs> {
        let refused = |refusals: Vec<Refusal>| refused(&package.name, &package.path, &refusals);
        let sources = Sources::read(&package.path).map_err(refused)?;
        let prebuilt = match isolation {
            Isolation::Full => self.artifacts.node_side()?,
            Isolation::Auto | Isolation::None => self.artifacts.both_sides()?,
        };
        let dependencies = resolve_dependencies(&sources, prebuilt).map_err(refused)?;
        let incremental_dir = self.incremental_folder(package, &sources, &prebuilt.library_folder);
        let inputs =
            ProgramInputs { prebuilt, code: Code::Sources(sources), dependencies, incremental_dir };
        self.build_all(&inputs, isolation)
            .map_err(|failure| failure.into_stop(|error| submission_build_error(package, &error)))
    }

    /// Returns the build inputs for a sample submission that implements no contract.
    fn empty_submission(&self) -> Result<ProgramInputs<'_>> {
        let text = "[package]\nname = \"nothing\"\nedition = \"2024\"\n[dependencies]\ncontracts = \
                    \"*\"\n";
        let library = "pub fn submission() -> contracts::Submission {\n    \
                       contracts::Submission::new(\"nothing\")\n}\n";
        let manifest = Manifest::parse(text, None).expect("a plain manifest");
        let files = vec![
            (Manifest::FILE.into(), text.to_owned()),
            (manifest.library.clone(), library.to_owned()),
        ];
        let sources = Sources { manifest, files, rustfmt_config: None };
        let prebuilt = self.artifacts.node_side()?;
        let dependencies = resolve_dependencies(&sources, prebuilt)
            .map_err(|refusals| sample_build_error(CompileError::Other(refusals[0].to_string())))?;
        Ok(ProgramInputs {
            prebuilt,
            code: Code::Sources(sources),
            dependencies,
            incremental_dir: None,
        })
    }

    /// Compiles, links and starts a sample submission that implements no contract. The cache is
    /// bypassed, because a cached program would not show whether the compiler and linker currently
    /// work.
    pub(super) fn try_sample(&self) -> Result<()> {
        let failed = |error: io::Error| {
            machine::fault("cannot create a build folder for a sample submission", error)
        };
        cache::check()?;
        let stage = cache::temp_folder(&self.toolkit.programs_folder(), "trial").map_err(failed)?;
        let inputs = self.empty_submission()?;
        let folder = stage.path();
        let stage =
            StagedBuild { builder: self, inputs: &inputs, staging_dir: folder, final_dir: folder };
        stage.build().map_err(|failure| failure.into_stop(sample_build_error))?;
        self.harness_for_program(&folder.join(PROGRAM)).map(drop)
    }

    /// Builds the programs of the toolkit's reference solutions.
    pub(crate) fn reference_programs(&self, isolation: Isolation) -> Result<Programs> {
        let missing = || {
            Stop::new(
                SETUP,
                "this copy of the toolkit does not contain the reference solutions. Pass a clone \
                 of the toolkit's repository with `--toolkit`",
            )
        };
        let prebuilt = self.artifacts.both_sides()?;
        let library = prebuilt.reference.clone().ok_or_else(missing)?;
        let inputs = ProgramInputs {
            prebuilt,
            code: Code::Reference(library),
            dependencies: Vec::new(),
            incremental_dir: None,
        };
        let link_error = |error: CompileError| {
            let (reason, details) = error.summary_and_errors();
            machine::fault(
                "cannot link the toolkit's reference solutions into an executable",
                reason,
            )
            .with_details(details)
        };
        self.build_all(&inputs, isolation).map_err(|failure| failure.into_stop(link_error))
    }

    /// Builds the node executable, which hosts the submission's servers. Unless `isolation` is
    /// `Full`, also builds the executable that runs the judge and the servers in one process.
    ///
    /// Runs with separate processes always use the node executable. Memory addresses, and thus the
    /// order of some hash maps, are then the same as in a graded run.
    fn build_all(
        &self,
        inputs: &ProgramInputs<'_>,
        isolation: Isolation,
    ) -> Result<Programs, BuildError> {
        #[expect(clippy::redundant_closure_for_method_calls, reason = "it takes any lifetime")]
        let (node, node_hold) =
            self.get_or_build(inputs, &inputs.prebuilt.node, |stage| stage.build())?;
        if isolation == Isolation::Full {
            return Ok(Programs { node, single_process: None, _holds: vec![node_hold] });
        }
        let harness = &inputs.prebuilt.suites().harness;
        let (program, hold) =
            self.get_or_build(inputs, harness, |stage| stage.link_with_judge(&node, harness))?;
        Ok(Programs { node, single_process: Some(program), _holds: vec![node_hold, hold] })
    }

    /// Returns the path of a program, and a guard that prevents its eviction from the cache. Calls
    /// `build` to create the program unless it is cached. `host` is the library that provides the
    /// program's `main` function.
    fn get_or_build(
        &self,
        inputs: &ProgramInputs<'_>,
        host: &Path,
        build: impl FnOnce(&StagedBuild<'_>) -> Result<(), BuildError>,
    ) -> Result<(PathBuf, Hold), BuildError> {
        let failed = |error: io::Error| {
            let folder = self.toolkit.target_dir();
            cache::explain(machine::fault(
                format_args!(
                    "cannot build the submission in the build folder `{}`",
                    folder.display()
                ),
                error,
            ))
        };
        let programs_dir = self.toolkit.programs_folder();
        let folder = programs_dir.join(format!(
            "{}-{}",
            inputs.code.name(),
            self.cache_key(inputs, host).map_err(failed)?
        ));
        let program = folder.join(PROGRAM);
        let hold = cache::hold(&folder);
        if cache::is_intact(&folder) {
            return Ok((program, hold));
        }
        let stage = cache::temp_folder(&programs_dir, "building").map_err(failed)?;
        let staged =
            StagedBuild { builder: self, inputs, staging_dir: stage.path(), final_dir: &folder };
        if let Err(error) = build(&staged) {
            // Check whether a full or read-only cache caused the failure. Do that now, before the
            // files of the failed build are deleted and their space is free again.
            cache::check()?;
            cache::trim();
            return Err(error);
        }
        keep(stage, &folder).map_err(failed)?;
        cache::trim();
        Ok((program, hold))
    }

    /// Returns the cache key of a program, which is a hash of all its inputs.
    fn cache_key(&self, inputs: &ProgramInputs<'_>, host: &Path) -> io::Result<String> {
        let mut hash = Sha256::new();
        let mut add = |bytes: &[u8]| grader_base::interface::add(&mut hash, bytes);
        add(&[CACHE_KEY_VERSION, u8::from(self.settings.allow_unsafe)]);
        if self.for_debugger {
            add(DEBUGGER_FLAGS.concat().as_bytes());
        }
        if !rustc::should_optimize() {
            add(b"unoptimized");
        }
        if inputs.incremental_dir.is_some() {
            add(INCREMENTAL_DIR.as_bytes());
        }
        // Include the sandbox mode, because an unsandboxed compiler may have read files that a
        // sandboxed compiler cannot read.
        add(self.sandbox.mode().to_string().as_bytes());
        add(inputs.prebuilt.compiler.sysroot.as_os_str().as_encoded_bytes());
        let dependencies = inputs.dependencies.iter().map(|(_, file)| file.as_path());
        for file in dependencies.chain(inputs.code.compiled_library()).chain([host]) {
            let metadata = file.metadata()?;
            let mtime =
                metadata.modified()?.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
            // Hash the relative path, so that cached programs stay valid in a copy of the whole
            // target folder.
            let file = file.strip_prefix(self.toolkit.target_dir()).unwrap_or(file);
            add(file.as_os_str().as_encoded_bytes());
            add(&metadata.len().to_le_bytes());
            add(&mtime.as_nanos().to_le_bytes());
        }
        for (name, _) in &inputs.dependencies {
            add(name.as_bytes());
        }
        if let Code::Sources(sources) = &inputs.code {
            for (file, text) in &sources.files {
                add(file.as_os_str().as_encoded_bytes());
                add(text.as_bytes());
            }
        }
        Ok(short_name(hash))
    }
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

/// Reads the result of the lock search that ran when `program` was built. The result lists the
/// locks in the submission's code that the runtime cannot observe.
pub(super) fn read_found_locks(program: &Path) -> Result<Locks> {
    let file = program.with_file_name(LOCKS_FILE);
    let locks = std::fs::read(&file).and_then(|text| Ok(serde_json::from_slice(&text)?));
    locks.map_err(|error| machine::fault(format_args!("cannot read `{}`", file.display()), error))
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
