//! Compiles a course's own crates, and links a judge with them.
//!
//! Like a submission, the crates are compiled against the prebuilt libraries, which takes only
//! seconds. The compiler is not sandboxed, because the crates are written by the instructor.
//!
//! Each compiled crate is cached in a folder that is named after a hash of its inputs. After a
//! suite is edited, the API and the submissions are therefore not recompiled, and the suite is
//! compiled incrementally.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

use protocol::course::{APIS, SUITES};
use sha2::{Digest, Sha256};

use super::cache::{self, short_name};
use super::lock_file::Library;
use super::manifest::Manifest;
use super::prebuilt::BuildScope;
use super::rustc::{
    self, extern_arguments, library_file, option, path_argument, remap_path_arguments,
};
use crate::exit::{Result, Stop};
use crate::lab::course::{self, CourseCrate};
use crate::process::{self, End, Line};
use crate::signals::{Interrupt, wait_for_lock};
use crate::terminal::Activity;
use crate::{files, machine};

/// Name of the generated library that contains the `main` function of the course's judge. The judge
/// is the executable that tests submissions.
const MAIN_LIBRARY: &str = "course";
/// Name of the generated crate for the judge's executable.
const JUDGE_CRATE: &str = "judge";
/// Name of the subfolder into which a crate's sources are copied for compilation.
const SOURCES_DIR: &str = "sources";
/// Name of the subfolder for the compiler's incremental cache.
const INCREMENTAL_DIR: &str = "state";

/// The argument that makes a course's judge print `PACKAGE SUITE/TEST` for each of the course's
/// tests.
const LIST_ORIGINS: &str = "list-origins";

/// The compiled crates of a course.
pub(super) struct BuiltCourse {
    /// The compiled API crates that submissions may depend on, keyed by package name.
    pub(super) apis: BTreeMap<String, PathBuf>,
    /// Paths of all compiled libraries of the course.
    pub(super) files: Vec<PathBuf>,
    /// The generated library that is linked instead of the crate `harness`.
    pub(super) harness: PathBuf,
    /// The executable that judges submissions, if it was requested.
    pub(super) judge: Option<PathBuf>,
}

/// The compiler and the libraries that are used to build a course's crates.
pub(super) struct CompilerSetup<'a> {
    /// Path of the `rustc` executable.
    pub(super) rustc: PathBuf,
    /// The libraries that the course's crates may depend on, keyed by package name.
    pub(super) libraries: BTreeMap<String, Library>,
    /// Packages that are only linked into the judge. An API crate must not depend on them.
    pub(super) only_for_suites: BTreeSet<String>,
    /// The folder in which the compiler finds the transitive dependencies of `libraries`.
    pub(super) dependency_dir: &'a Path,
}

/// Returns a hash of the source files in `folders`. The hash is the same on every machine.
pub(super) fn digest(folders: &[PathBuf]) -> Result<Sha256> {
    let mut hash = Sha256::new();
    for folder in folders {
        hash.update(
            serde_json::json!(course::read_files(folder).map_err(Stop::usage)?).to_string(),
        );
    }
    Ok(hash)
}

/// Builds the course's crates in `folders`, and caches the results below `cache_root`. Crates that
/// are already cached are not rebuilt.
pub(super) fn build(
    folders: &[PathBuf],
    tools: CompilerSetup<'_>,
    scope: BuildScope,
    cache_root: &Path,
    interrupt: &Interrupt,
) -> Result<BuiltCourse> {
    let crates: anyhow::Result<Vec<_>> =
        folders.iter().map(|folder| course::read_crates(folder)).collect();
    let mut builder =
        Builder { tools, cache: cache_root.join("courses"), built_files: Vec::new(), interrupt };
    let mut dependencies = vec![builder.library("contracts"), builder.library("harness")];
    let (mut apis, mut labs) = (BTreeMap::new(), Vec::new());
    let mut packages = Vec::new();
    for course_crate in crates.map_err(Stop::usage)?.concat() {
        let unit = builder.prepare_unit(&course_crate)?;
        let file = builder.build(&unit)?;
        builder.tools.libraries.insert(course_crate.name.clone(), Library::from_file(file.clone()));
        if course_crate.is_api {
            apis.insert(course_crate.name, file);
        } else {
            packages.push(course_crate.name.clone());
            builder.tools.only_for_suites.insert(course_crate.name);
            labs.push(format!("{}::LAB", unit.name));
            dependencies.push((unit.name, file));
        }
    }
    let origins = packages.iter().zip(&labs).map(|(package, lab)| {
        format!(
            "for suite in {lab}.suites {{ for test in suite.tests {{\n\
             println!(\"{package} {{}}/{{}}\", suite.id, test.id);\n}} }}"
        )
    });
    let source = format!(
        "pub use harness::Allocator;\n\
         pub fn main(submission: fn() -> contracts::Submission) -> std::process::ExitCode {{\n\
         if std::env::args_os().nth(1).is_some_and(|word| word == {LIST_ORIGINS:?}) {{\n\
         {}\nreturn std::process::ExitCode::SUCCESS;\n}}\n\
         harness::main_with(&[{}], submission)\n}}\n",
        origins.collect::<Vec<_>>().join("\n"),
        labs.join(", ")
    );
    let error = "a test crate in the setting `labs` does not export `pub const LAB: labkit::Lab`. \
                 Add this constant to the crate";
    let harness =
        builder.build(&CompileUnit::generated(MAIN_LIBRARY, &source, dependencies, error))?;
    let files = builder.built_files.clone();

    let source = "#[global_allocator]\nstatic ALLOCATOR: course::Allocator = course::Allocator;\n\
                  fn main() -> std::process::ExitCode {\n\
                  course::main(|| contracts::Submission::new(\"none\"))\n}\n";
    let dependencies =
        vec![builder.library("contracts"), (MAIN_LIBRARY.to_owned(), harness.clone())];
    let error = "cannot link the test program with the course's crates from the setting `labs`";
    let unit = CompileUnit::generated(JUDGE_CRATE, source, dependencies, error);
    let judge = (scope == BuildScope::NodeAndJudge).then(|| builder.build(&unit)).transpose()?;
    Ok(BuiltCourse { apis, files, harness, judge })
}

/// Queries a course's `judge` for the full IDs of the tests in each crate. The result is keyed by
/// package name.
pub(super) fn tests_by_crate(judge: &Path) -> Result<BTreeMap<String, Vec<String>>> {
    let output = Command::new(judge).arg(LIST_ORIGINS).output().map_err(build_io_error)?;
    if !output.status.success() {
        return Err(machine::fault(
            "the test program failed while listing the course's tests",
            output.status,
        ));
    }
    let mut tests = BTreeMap::<String, Vec<String>>::new();
    let text = String::from_utf8_lossy(&output.stdout);
    for (package, id) in text.lines().filter_map(|line| line.split_once(' ')) {
        tests.entry(package.to_owned()).or_default().push(id.to_owned());
    }
    Ok(tests)
}

/// A crate to compile, with all inputs for the compiler.
struct CompileUnit {
    /// The crate's name. The crate named [`JUDGE_CRATE`] is an executable, and all others are
    /// libraries.
    name: String,
    /// The path and content of each source file. An autograder receives exactly these files, so a
    /// crate that builds locally also builds in the autograder.
    files: Vec<(String, String)>,
    /// The crate's dependencies, each as its name in the source code and its library file.
    dependencies: Vec<(String, PathBuf)>,
    /// The compiler's flags, followed by the crate's root source file.
    arguments: Vec<OsString>,
    /// The folder that the debug information records for the crate's sources. The judge uses this
    /// path to recognize the code of a suite.
    debug_info_dir: &'static str,
    /// The crate's original folder, if the crate is compiled incrementally.
    incremental_origin: Option<PathBuf>,
    /// The error message to show if the crate does not compile.
    error: String,
}

impl CompileUnit {
    /// Creates the unit for a generated crate whose only file contains `source`.
    fn generated(
        name: &str,
        source: &str,
        dependencies: Vec<(String, PathBuf)>,
        error: &str,
    ) -> Self {
        let root = format!("{name}.rs");
        Self {
            name: name.to_owned(),
            arguments: [rustc::flags("2024"), vec![root.clone().into()]].concat(),
            files: vec![(root, source.to_owned())],
            dependencies,
            debug_info_dir: SUITES,
            incremental_origin: None,
            error: error.to_owned(),
        }
    }

    /// Returns the crate's cache key, which is a hash of all its inputs and of the modification
    /// time of `compiler`.
    fn cache_key(&self, compiler: &Path) -> io::Result<String> {
        let mut key = Sha256::new();
        key.update(format!(
            "{:?}",
            (&self.files, &self.dependencies, &self.arguments, self.debug_info_dir)
        ));
        for file in self.dependencies.iter().map(|(_, file)| &**file).chain([compiler]) {
            key.update(format!("{:?}", file.metadata()?.modified()?));
        }
        Ok(short_name(key))
    }
}

/// Compiles a course's crates. Each crate must be built after its dependencies.
struct Builder<'a> {
    tools: CompilerSetup<'a>,
    interrupt: &'a Interrupt,
    /// The cache folder, which has a subfolder for each compiled crate.
    cache: PathBuf,
    /// The output files of the crates that have been built so far.
    built_files: Vec<PathBuf>,
}

impl Builder<'_> {
    fn library(&self, name: &str) -> (String, PathBuf) {
        (name.to_owned(), self.tools.libraries[name].file.clone())
    }

    /// Reads the manifest and the sources of `course_crate`, and resolves its dependencies.
    fn prepare_unit(&self, course_crate: &CourseCrate) -> Result<CompileUnit> {
        let CompilerSetup { libraries, only_for_suites, .. } = &self.tools;
        let (name, file) =
            (course_crate.name.replace('-', "_"), course_crate.folder.join(Manifest::FILE));
        let manifest_error = |reason: String| Stop::usage(format!("{}: {reason}", file.display()));
        if libraries.contains_key(&course_crate.name)
            || [MAIN_LIBRARY, JUDGE_CRATE].contains(&&*name)
        {
            return Err(manifest_error(format!(
                "a crate named `{}` already exists. Choose a different package name in this \
                 Cargo.toml",
                course_crate.name
            )));
        }
        let text = fs::read_to_string(&file).map_err(|error| manifest_error(error.to_string()))?;
        let manifest =
            Manifest::parse(&text, None).map_err(|errors| manifest_error(errors[0].why.clone()))?;
        let mut dependencies = Vec::new();
        for dependency in &manifest.dependencies {
            let package = &dependency.package;
            let missing_message = || {
                format!(
                    "the dependency `{package}` is not available. In grader.toml, list the \
                     dependency's folder in `labs` before this crate, or add the dependency to \
                     [build.dependencies]"
                )
            };
            let library =
                libraries.get(package).ok_or_else(|| manifest_error(missing_message()))?;
            if course_crate.is_api && only_for_suites.contains(package) {
                return Err(manifest_error(format!(
                    "submissions use this crate, so it may not depend on `{package}`, which is \
                     available only to test suites. Move the code that uses `{package}` to the \
                     lab's `suite/` folder"
                )));
            }
            dependencies
                .push((dependency.name.clone(), library.version_for(dependency).file.clone()));
        }
        let mut arguments = rustc::flags(&manifest.edition);
        if !course_crate.is_api {
            if rustc::should_optimize() {
                // Use the optimization level of the built-in suites. At this level, rustc reuses
                // the generic code that is already compiled in `labkit`.
                arguments.extend(option("-C", "opt-level=1"));
            }
            // Use many codegen units, so that an edit recompiles only the few units that it
            // affects.
            arguments.extend(option("-C", "codegen-units=256"));
        }
        // Remap the source paths, so that source locations and the compiled output do not depend on
        // where the course's folder is.
        arguments.extend(option("--remap-path-prefix", format!(".={}", course_crate.name)));
        arguments.push(Path::new(".").join(&manifest.library).into());
        let files = course::read_files(&course_crate.folder).map_err(Stop::usage)?;
        let error = format!(
            "cannot compile the course's crate `{}` in `{}` (from the setting `labs`)",
            course_crate.name,
            course_crate.folder.display()
        );
        let debug_info_dir = if course_crate.is_api { APIS } else { SUITES };
        let incremental_origin = (!course_crate.is_api).then(|| course_crate.folder.clone());
        Ok(CompileUnit {
            name,
            files,
            dependencies,
            arguments,
            debug_info_dir,
            incremental_origin,
            error,
        })
    }

    /// Compiles `unit` unless it is cached, and returns the path of its output file.
    fn build(&mut self, unit: &CompileUnit) -> Result<PathBuf> {
        let key = unit.cache_key(&self.tools.rustc).map_err(build_io_error)?;
        let folder = self.cache.join(format!("{}-{key}", unit.name));
        let (kind, file) = match &*unit.name {
            JUDGE_CRATE => ("bin", folder.join(JUDGE_CRATE)),
            name => ("lib", library_file(&folder, name)),
        };
        cache::hold_until_exit(&folder);
        if !cache::is_intact(&folder) {
            let mut activity = Activity::new("building the course's labs".to_owned());
            let _lock = cache::lock_build(&folder, || activity.waits(cache::OTHER_BUILDS));
            if !cache::is_intact(&folder) {
                let stage = cache::temp_folder(&self.cache, "building").map_err(build_io_error)?;
                self.compile(unit, kind, stage.path())?;
                cache::keep(stage, &folder).map_err(build_io_error)?;
            }
        }
        self.built_files.push(file.clone());
        Ok(file)
    }

    /// Locks and returns the work folder for the crate whose original folder is `origin`. Every
    /// version of the crate is compiled in this work folder, because rustc reuses its incremental
    /// cache only if the paths stay the same.
    ///
    /// `IncrementalDir` does the same for a submission, but gives up if the folder is locked. It
    /// also removes everything else that a sandboxed compiler has left in the folder.
    ///
    /// Fails if the file system does not support locks.
    fn lock_work_folder(&self, origin: &Path) -> io::Result<(PathBuf, File)> {
        let key = short_name(Sha256::new_with_prefix(origin.as_os_str().as_encoded_bytes()));
        let folder = self.cache.join(format!("incremental-{key}"));
        cache::hold_until_exit(&folder);
        fs::create_dir_all(&folder)?;
        let lock = File::create(folder.join("lock"))?;
        wait_for_lock(|| lock.try_lock())?;
        if !cache::is_intact(&folder.join(INCREMENTAL_DIR)) {
            let _ = fs::remove_dir_all(folder.join(INCREMENTAL_DIR));
        }
        if folder.join(SOURCES_DIR).exists() {
            fs::remove_dir_all(folder.join(SOURCES_DIR))?;
        }
        Ok((folder, lock))
    }

    fn compile(&self, unit: &CompileUnit, kind: &str, out: &Path) -> Result<()> {
        let work_folder =
            unit.incremental_origin.as_ref().and_then(|origin| self.lock_work_folder(origin).ok());
        let folder = work_folder.as_ref().map_or(out, |(folder, _lock)| folder);
        let sources = folder.canonicalize().map_err(build_io_error)?.join(SOURCES_DIR);
        files::write_all(&sources, &unit.files).map_err(build_io_error)?;
        let mut command = Command::new(&self.tools.rustc);
        command.current_dir(&sources).args(["--crate-name", &unit.name, "--crate-type", kind]);
        if work_folder.is_some() {
            command.args(option("-C", path_argument("incremental", &folder.join(INCREMENTAL_DIR))));
        }
        command.args(remap_path_arguments(&sources, Path::new(unit.debug_info_dir)));
        for folder in self
            .built_files
            .iter()
            .filter_map(|file| file.parent())
            .chain([self.tools.dependency_dir])
        {
            command.args(option("-L", path_argument("dependency", folder)));
        }
        command
            .args(unit.dependencies.iter().flat_map(|(name, file)| extern_arguments(name, file)));
        command.args(option("--out-dir", folder)).args(&unit.arguments);
        let mut stderr = String::new();
        let end = process::run(&mut command, self.interrupt, None, |line| {
            if let Line::Err(line) = line {
                stderr.extend([&line, "\n"]);
            }
        });
        let End::Exited(status) =
            end.map_err(|error| machine::cannot_run_rust_tool("rustc", error))?
        else {
            return Err(self.interrupt.stop());
        };
        // If this fails, the next build starts without the incremental cache.
        let _ = cache::record_files(&folder.join(INCREMENTAL_DIR));
        if status.success() {
            let [from, to] = [folder, out].map(|folder| library_file(folder, &unit.name));
            return if work_folder.is_some() {
                fs::rename(from, to).map_err(build_io_error)
            } else {
                Ok(())
            };
        }
        Err(Stop::of_course(&unit.error).with_details(stderr))
    }
}

fn build_io_error(error: io::Error) -> Stop {
    machine::fault("cannot build the course's labs", error)
}
