//! Compiles the library of a Rust submission, and links that library into a program.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, BufReader};
use std::path::{Path, PathBuf};

use protocol::Locks;

use super::builder::RustBuilder;
use super::cache::PROGRAM;
use super::code::IrModule;
use super::incremental::IncrementalDir;
use super::libraries::with_metadata;
use super::lock_rules::LockSearch;
use super::manifest::Manifest;
use super::names::{CONTRACTS, HARNESS, NODE};
use super::prebuilt::Prebuilt;
use super::rustc::{
    self, BuildError, CompileError, INCREMENTAL_DIR, ToolInvocation, extern_arguments,
    library_file, option, path_argument, remap_path_arguments,
};
use super::sources::Sources;
use super::statics;
use crate::settings::BuildSettings;
use crate::{files, machine};

/// Name of the folder next to the library that contains the submission's sources.
const SOURCE_DIR: &str = "source";
/// Name of the generated source file that contains the program's `main` function.
pub(super) const MAIN_FILE: &str = "main.rs";
/// Name of the file that lists the locks found in the submission's code. The list is passed to the
/// judge.
pub(super) const LOCKS_FILE: &str = "locks.json";
/// Name of the file that stores whether the submission may define static variables. Only a program
/// that contains the judge has this file.
pub(super) const STATICS_FILE: &str = "statics.json";
/// Name of the file that contains the LLVM IR of the submission's code.
const LLVM_IR_FILE: &str = "code.ll";

/// Codegen options that override the usual options in a build for a debugger. `debug_assert!` stays
/// off, as in the run that failed. Codegen units are small, because gdb reads a whole unit for each
/// breakpoint and each server.
pub(super) const DEBUGGER_FLAGS: [&str; 4] =
    ["opt-level=0", "debuginfo=full", "debug-assertions=off", "codegen-units=256"];

/// Maximum size of a submission's LLVM IR, in bytes. The reference solution of the weather lab
/// needs 13 MiB.
const MAX_LLVM_IR_BYTES: u64 = 256 << 20;

/// The inputs from which a submission's program is built.
pub(super) struct ProgramInputs<'a> {
    /// The toolkit's prebuilt libraries.
    pub(super) prebuilt: &'a Prebuilt,
    pub(super) code: Code,
    /// The dependencies of the sources, each as its name in the source code and its library file.
    pub(super) dependencies: Vec<(String, PathBuf)>,
}

/// The code of a submission's library.
pub(super) enum Code {
    /// The sources, which must be compiled.
    Sources(Sources),
    /// Path of the library with the toolkit's reference solutions, which cargo has compiled.
    Reference(PathBuf),
}

impl Code {
    /// Returns the program's name, which is shown in progress messages and is the prefix of its
    /// cache folder.
    pub(super) fn name(&self) -> &str {
        match self {
            Self::Sources(sources) => &sources.manifest.name,
            Self::Reference(_) => "reference",
        }
    }

    /// Returns the path of the library, if the library is already compiled.
    pub(super) fn compiled_library(&self) -> Option<&Path> {
        if let Self::Reference(library) = self { Some(library) } else { None }
    }
}

/// The library that provides the `main` function of a submission's program.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Host {
    /// The node, which hosts the submission's servers for a separate judge.
    Node,
    /// The judge with its suites. Such a program can run a test and its servers in one process.
    Judge,
}

impl Host {
    /// Returns the crate name and the file of this library.
    pub(super) fn library(self, prebuilt: &Prebuilt) -> (&'static str, &Path) {
        match self {
            Self::Node => (NODE, &prebuilt.node),
            Self::Judge => (HARNESS, &prebuilt.suites().harness),
        }
    }
}

/// The build of one library or program in a temporary staging folder.
pub(super) struct StagedBuild<'a> {
    pub(super) builder: &'a RustBuilder<'a>,
    pub(super) inputs: &'a ProgramInputs<'a>,
    /// The temporary folder in which the files are built.
    pub(super) staging_dir: &'a Path,
    /// The folder that the finished files are moved to.
    pub(super) final_dir: &'a Path,
}

impl StagedBuild<'_> {
    /// Compiles `sources` into a library, and searches the library for locks. Compiles
    /// [incrementally](super::incremental) in `incremental_dir`, if that folder is given.
    pub(super) fn build_library(
        &self,
        sources: &Sources,
        incremental_dir: Option<&Path>,
    ) -> Result<(), BuildError> {
        let Some(Ok(incremental_dir)) = incremental_dir.map(IncrementalDir::acquire) else {
            return self.build_library_in(sources, None);
        };
        match self.build_library_in(sources, Some(incremental_dir.folder)) {
            // Retry without the incremental cache, because the cache may be corrupt or the file
            // system may not support it.
            Err(BuildError::Source(error)) if !has_source_location(&error) => {
                incremental_dir.delete_cache();
                self.build_library_in(sources, None)
            }
            result => result,
        }
    }

    fn build_library_in(
        &self,
        sources: &Sources,
        incremental_dir: Option<&Path>,
    ) -> Result<(), BuildError> {
        let failed = |error: io::Error| {
            let folder = self.staging_dir.display();
            machine::fault(
                format_args!(
                    "cannot copy the submission's source files to the build folder `{folder}`"
                ),
                error,
            )
        };
        // The sources stay in this folder, because the debug information refers to them.
        let compile_dir = incremental_dir.unwrap_or(self.staging_dir);
        files::write_all(&compile_dir.join(SOURCE_DIR), &sources.files).map_err(failed)?;
        // Skip the lock search in a build for a debugger, because a debugged run uses the search
        // results of the normal program.
        let search = LockSearch::for_sources(sources).filter(|_| !self.builder.for_debugger);
        self.compile(sources, incremental_dir, search.is_some())?;
        let [compiled, library] = [compile_dir, self.staging_dir]
            .map(|dir| library_file(dir, &sources.manifest.crate_name));
        std::fs::rename(compiled, library).map_err(|error| {
            machine::fault(
                "cannot move the submission's compiled library into the build folder",
                error,
            )
        })?;
        let locks = search.map(|search| self.find_locks(&search)).transpose()?.unwrap_or_default();
        let locks_json = serde_json::to_vec(&locks).map_err(|error| failed(error.into()))?;
        Ok(std::fs::write(self.staging_dir.join(LOCKS_FILE), locks_json).map_err(failed)?)
    }

    /// Links the submission's compiled `library` with `host`.
    pub(super) fn link(&self, library: &Path, host: Host) -> Result<(), BuildError> {
        let failed = |error: io::Error| {
            machine::fault(
                "cannot copy the submission's compiled library into the build folder",
                error,
            )
        };
        let ProgramInputs { prebuilt, code, .. } = self.inputs;
        let own_libraries = match code {
            Code::Sources(sources) => {
                // Copy the library, because the linker must not have access to the sources next to
                // the original file. The linker can interpret a text file as a linker script, which
                // could put anything into the program.
                let copy = library_file(self.staging_dir, &sources.manifest.crate_name);
                std::fs::copy(library, &copy).map_err(failed)?;
                self.run_linker(&copy, host.library(prebuilt))?;
                std::fs::remove_file(copy).map_err(failed)?;
                vec![library.to_owned()]
            }
            Code::Reference(_) => {
                self.run_linker(library, host.library(prebuilt))?;
                prebuilt.single_process_solutions()
            }
        };
        if host == Host::Judge {
            self.find_statics(&own_libraries).map_err(|error| {
                machine::fault("cannot search the submission for static variables", error)
            })?;
        }
        Ok(())
    }

    /// Searches `libraries` for static variables, and writes the result to [`STATICS_FILE`].
    fn find_statics(&self, libraries: &[PathBuf]) -> io::Result<()> {
        let mut has_statics = false;
        for library in libraries {
            has_statics |= statics::may_define_variables(&std::fs::read(library)?);
        }
        std::fs::write(self.staging_dir.join(STATICS_FILE), has_statics.to_string())
    }

    /// Compiles the submission's library. If `is_searched` is `true`, also emits LLVM IR, which the
    /// grader searches for locks that the runtime cannot observe.
    fn compile(
        &self,
        sources: &Sources,
        incremental_dir: Option<&Path>,
        is_searched: bool,
    ) -> Result<(), BuildError> {
        let compile_dir = incremental_dir.unwrap_or(self.staging_dir);
        let ProgramInputs { dependencies, prebuilt, .. } = self.inputs;
        let mut arguments = rustc::diagnostic_arguments();
        arguments.extend(library_arguments(sources, dependencies, prebuilt, self.builder.settings));
        arguments.extend(option("--emit", "link"));
        arguments.extend(option("--out-dir", compile_dir));
        if incremental_dir.is_some() {
            arguments.extend(option(
                "-C",
                path_argument("incremental", &compile_dir.join(INCREMENTAL_DIR)),
            ));
            // Use many codegen units, so that an edit recompiles only the few units that it
            // affects.
            arguments.extend(option("-C", "codegen-units=256"));
        } else {
            arguments.extend(remap_path_arguments(self.staging_dir, self.final_dir));
        }
        if self.builder.for_debugger {
            arguments.extend(DEBUGGER_FLAGS.into_iter().flat_map(|flag| option("-C", flag)));
        }
        if is_searched {
            // Always optimize, even with `LAB_UNOPTIMIZED`, because the lock search is designed for
            // optimized code.
            arguments.extend(option("-C", "opt-level=2"));
            // Use a single codegen unit, so that the compiler emits a single LLVM IR file.
            arguments.extend(option("-C", "codegen-units=1"));
            // Use this debug level, because with a lower level the program cannot look up the
            // symbols of its functions.
            arguments.extend(option("-C", "debuginfo=limited"));
            arguments.extend(option(
                "--emit",
                path_argument("llvm-ir", &self.staging_dir.join(LLVM_IR_FILE)),
            ));
        }
        let call = ToolInvocation {
            working_dir: &compile_dir.join(SOURCE_DIR),
            output_dir: compile_dir,
            library_dir: &self.inputs.prebuilt.library_folder,
            env_vars: &cargo_env_vars(&sources.manifest),
            ..self.rustc_invocation(arguments)
        };
        call.compile(self.builder.interrupt)
    }

    /// Searches the submission's LLVM IR for locks that the runtime cannot observe, and then
    /// deletes the IR file.
    fn find_locks(&self, search: &LockSearch) -> Result<Locks, BuildError> {
        let failed = |error: io::Error| {
            machine::fault("cannot read the submission's compiled code (LLVM IR)", error)
        };
        let file = self.staging_dir.join(LLVM_IR_FILE);
        if file.metadata().map_err(failed)?.len() > MAX_LLVM_IR_BYTES {
            let reason = format!(
                "the submission's compiled code (LLVM IR) is larger than the limit of {} MiB",
                MAX_LLVM_IR_BYTES >> 20
            );
            return Err(CompileError::Other(reason).into());
        }
        let text = BufReader::new(File::open(&file).map_err(failed)?);
        let code = IrModule::read(text).map_err(failed)?;
        std::fs::remove_file(file).map_err(failed)?;
        Ok(search.run(&code))
    }

    /// Returns whether the submission or one of its libraries may define the global allocator.
    ///
    /// Such a program does not get the toolkit's allocator, so each of its runs has a new process.
    /// That also protects the memory of C libraries, which a worker would not restore.
    fn may_have_own_allocator(&self) -> bool {
        let Code::Sources(sources) = &self.inputs.code else { return false };
        self.builder.settings.may_run_before_main()
            || sources.files.iter().any(|(_, text)| text.contains("global_allocator"))
    }

    /// Links `library` into a program that calls the `main` function of the crate that runs the
    /// submission (`node` or `harness`). `name` is the name of that crate, and `host` is its
    /// library file.
    fn run_linker(&self, library: &Path, (name, host): (&str, &Path)) -> Result<(), BuildError> {
        let allocator = if self.may_have_own_allocator() {
            String::new()
        } else {
            format!(
                "#[global_allocator]\nstatic ALLOCATOR: {name}::Allocator = {name}::Allocator;\n"
            )
        };
        let main = format!(
            "{allocator}fn main() -> std::process::ExitCode {{\n    \
             let submission: fn() -> contracts::Submission = submission::submission;\n    \
             {name}::main(submission)\n}}\n"
        );
        std::fs::write(self.staging_dir.join(MAIN_FILE), main).map_err(|error| {
            machine::fault("cannot write the generated file `main.rs` to the build folder", error)
        })?;
        let prebuilt = self.inputs.prebuilt;
        let mut arguments = rustc::diagnostic_arguments();
        arguments.extend(rustc::flags("2024"));
        arguments.extend(option("--crate-name", PROGRAM));
        arguments.extend(option("--crate-type", "bin"));
        // Build without relocations to speed up the startup. Every run starts this program, and it
        // is loaded at fixed addresses anyway.
        arguments.extend(option("-C", "relocation-model=static"));
        arguments.extend(option("-o", self.staging_dir.join(PROGRAM)));
        arguments.extend(option("-L", path_argument("dependency", &prebuilt.folder)));
        arguments.extend(extern_arguments(name, host));
        // Let the compiler check that `submission()` returns the `Submission` type of the toolkit's
        // `contracts` crate. With a different type, a submission could replace the toolkit's code
        // that runs the submission.
        arguments.extend(extern_arguments(CONTRACTS, &prebuilt.contracts));
        arguments.extend(extern_arguments("submission", library));
        arguments.push(MAIN_FILE.into());
        let libraries = self.inputs.code.compiled_library().into_iter().chain([host]);
        let readable_files = libraries.flat_map(with_metadata).collect();
        let call = ToolInvocation { readable_files, ..self.rustc_invocation(arguments) };
        call.compile(self.builder.interrupt)
    }

    /// Returns a compiler invocation that may read all prebuilt libraries. The linker needs this
    /// access.
    fn rustc_invocation(&self, arguments: Vec<OsString>) -> ToolInvocation<'_> {
        let prebuilt = self.inputs.prebuilt;
        let sandbox = self.builder.sandbox;
        ToolInvocation {
            tool: "rustc",
            compiler: &prebuilt.compiler,
            sandbox,
            working_dir: self.staging_dir,
            output_dir: self.staging_dir,
            library_dir: &prebuilt.folder,
            readable_files: Vec::new(),
            arguments,
            env_vars: &[],
        }
    }
}

/// Returns whether the compile error points to a line in a source file.
pub(super) fn has_source_location(error: &CompileError) -> bool {
    matches!(
        error,
        CompileError::Errors(diagnosis) if !diagnosis.mistakes_in(Path::new("")).is_empty()
    )
}

/// Returns the arguments for compiling a submission's library. The compiler and the linter use the
/// same arguments.
pub(super) fn library_arguments(
    sources: &Sources,
    dependencies: &[(String, PathBuf)],
    prebuilt: &Prebuilt,
    settings: &BuildSettings,
) -> Vec<OsString> {
    let manifest = &sources.manifest;
    let mut arguments = rustc::flags(&manifest.edition);
    arguments.extend(option("--crate-name", &manifest.crate_name));
    arguments.extend(option("--crate-type", "lib"));
    arguments.extend(option("-C", "metadata=submission"));
    arguments.extend(option("-L", path_argument("dependency", &prebuilt.library_folder)));
    if !settings.allow_unsafe {
        for lint in UNSAFE_LINTS {
            arguments.extend(option("-F", lint));
        }
    }
    for feature in &manifest.features {
        arguments.extend(option("--cfg", format!("feature={feature:?}")));
    }
    for (name, file) in dependencies {
        arguments.extend(extern_arguments(name, file));
    }
    // Prefix the root file with `./`, so that its name cannot be parsed as an option or an argument
    // file. The remapping removes the prefix from source locations.
    arguments.extend(option("--remap-path-prefix", ".="));
    arguments.push(Path::new(".").join(&manifest.library).into());
    arguments
}

/// The lints that detect unsafe code. The second lint is needed because, before edition 2024,
/// `unsafe_code` does not detect an `extern` block, even if that block specifies a file for the
/// linker.
pub(super) const UNSAFE_LINTS: [&str; 2] = ["unsafe_code", "missing_unsafe_on_extern"];

/// Returns the environment variables with which cargo describes a package during its build.
pub(super) fn cargo_env_vars(manifest: &Manifest) -> Vec<(&'static str, String)> {
    let version: Vec<&str> = manifest.version.split(['.', '-', '+']).collect();
    let part = |index: usize| version.get(index).copied().unwrap_or("0").to_owned();
    vec![
        ("CARGO_PKG_NAME", manifest.name.clone()),
        ("CARGO_PKG_VERSION", manifest.version.clone()),
        ("CARGO_PKG_VERSION_MAJOR", part(0)),
        ("CARGO_PKG_VERSION_MINOR", part(1)),
        ("CARGO_PKG_VERSION_PATCH", part(2)),
        ("CARGO_CRATE_NAME", manifest.crate_name.clone()),
    ]
}
