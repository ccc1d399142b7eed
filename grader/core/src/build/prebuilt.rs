//! Describes the compiled libraries that submissions are linked to, and the judge.
//!
//! Cargo builds them once from the toolkit's own lock file. The paths of the output files are taken
//! from cargo's messages, because they depend on cargo's settings and version. Each submission is
//! then compiled against these files, so the suites are not rebuilt and cargo never sees a
//! submission. A prebuilt `grader` may include the same files
//! [ready-made](super::packaged::crates).

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;

use xxhash_rust::xxh3::xxh3_64;

use super::cargo::BuildOutputs;
use super::compiler::Compiler;
use super::course::{self, CompilerSetup};
use super::libraries::{common_folder, isolated_folder};
use super::lock_file::{Library, LockFile};
use super::manifest::{Dependency, Manifest, Refusal};
use super::names::{CONTRACTS, HARNESS, JUDGE, MAPREDUCE, NODE, REFERENCE, SUBMISSION_DEPS};
use super::{allowed, extra_libraries};
use crate::exit::{Result, SETUP, Stop};
use crate::plan::toolkit::Toolkit;
use crate::signals::Interrupt;

/// Packages that are always taken from the toolkit, regardless of the source that a submission's
/// manifest specifies.
const TOOLKIT_PACKAGES: &[&str] = &["contracts", "labapi", "labrpc", "labrt"];

/// The compiled libraries that submissions are linked to.
#[derive(Debug)]
pub struct Prebuilt {
    /// The compiler that built the libraries. Code that links to them must be built with the same
    /// compiler.
    pub(crate) compiler: Compiler,
    /// Path of the library that defines the type `Submission`.
    pub(crate) contracts: PathBuf,
    /// Path of the library that hosts a submission in a node process.
    pub(crate) node: PathBuf,
    /// The judge and its suites, or `None` if only the node's libraries were built.
    suites: Option<Suites>,
    /// Path of the library with the reference solutions, if these solutions are being graded.
    pub(crate) reference: Option<PathBuf>,
    /// The libraries that a submission may depend on, keyed by package name.
    libraries: BTreeMap<String, Library>,
    /// Package names of the course's own API crates. If a submission's manifest specifies a path
    /// for them, the path is ignored.
    course_apis: Vec<String>,
    /// The folder that the linker reads. It contains all libraries and their dependencies.
    pub(crate) folder: PathBuf,
    /// The folder that the compiler reads when it builds a submission. It contains only the allowed
    /// libraries and their dependencies.
    pub(crate) library_folder: PathBuf,
    /// The wall-clock time that it took to build or update the libraries.
    pub(crate) build_time: Duration,
    /// All libraries and executables that cargo built.
    pub(super) outputs: BuildOutputs,
    /// The parsed `Cargo.lock`, which describes the dependencies between the built packages.
    lock: LockFile,
}

/// The compiled judge with its suites, as a library and as an executable.
#[derive(Debug)]
pub struct Suites {
    /// The judge as a library, which is linked with a submission for runs in a single process.
    pub(crate) harness: PathBuf,
    /// The executable that judges isolated runs, or `None` if only the library was built.
    judge: Option<PathBuf>,
    /// The toolkit's own judge executable, which does not contain a course's labs.
    toolkit_judge: Option<PathBuf>,
}

/// The parts of the toolkit that cargo builds.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum BuildScope {
    /// Only the libraries that a submission's node processes are linked to.
    Node,
    /// The node's libraries, and also the judge with its suites as a library.
    NodeAndSuites,
    /// All libraries, and also the judge as an executable.
    NodeAndJudge,
}

/// The toolkit's compiled crates, which cargo has built or which ship with `grader`.
pub(super) struct BuiltCrates {
    pub(super) outputs: BuildOutputs,
    pub(super) lock: LockFile,
    /// Names of additional crates from the toolkit's workspace that submissions may depend on.
    pub(super) extra_packages: Vec<String>,
}

impl BuiltCrates {
    fn library_file(&self, package: &str) -> Result<PathBuf> {
        let library = self.outputs.find_library(package, None);
        Ok(library.ok_or_else(|| missing_output_error(package))?.file.clone())
    }

    /// Returns the toolkit's own judge, which contains none of the course's labs.
    fn suites(&self) -> Result<Suites> {
        let harness = self.library_file(HARNESS)?;
        let judge = self.outputs.executable(JUDGE).map(Path::to_owned);
        Ok(Suites { harness, judge: judge.clone(), toolkit_judge: judge })
    }

    /// Returns the libraries that a submission may depend on, keyed by package name.
    fn allowed_libraries(&self) -> BTreeMap<String, Library> {
        let Self { outputs, lock, extra_packages } = self;
        let mut libraries = lock.dependencies_of(SUBMISSION_DEPS, outputs);
        libraries.extend(lock.dependencies_of(extra_libraries::PACKAGE_NAME, outputs));
        libraries
            .extend(extra_packages.iter().filter_map(|package| lock.library(package, outputs)));
        libraries.retain(|package, _| {
            ![SUBMISSION_DEPS, HARNESS, REFERENCE].contains(&package.as_str())
        });
        libraries
    }

    /// Returns the compiler and the libraries for building a course's own crates. `harness` is the
    /// judge's library, and `dependency_dir` contains all libraries.
    fn setup_for_course<'a>(
        &self,
        compiler: &Compiler,
        harness: &Path,
        dependency_dir: &'a Path,
    ) -> CompilerSetup<'a> {
        let mut for_apis = self.lock.dependencies_of(CONTRACTS, &self.outputs);
        for_apis.extend(self.allowed_libraries());
        let mut for_suites = self.lock.dependencies_of(HARNESS, &self.outputs);
        for_suites.retain(|package, _| !for_apis.contains_key(package));
        let only_for_suites = for_suites.keys().cloned().chain([HARNESS.to_owned()]).collect();
        let harness = (HARNESS.to_owned(), Library::from_file(harness.to_owned()));
        CompilerSetup {
            rustc: compiler.tool("rustc"),
            libraries: for_suites.into_iter().chain(for_apis).chain([harness]).collect(),
            only_for_suites,
            dependency_dir,
        }
    }
}

fn missing_output_error(name: &str) -> Stop {
    let message = format!(
        "cargo built the toolkit, but did not produce the required library or executable `{name}`"
    );
    Stop::new(SETUP, message)
}

impl Prebuilt {
    /// Prepares the parts of `crates` that `scope` selects for linking. With the judge, also builds
    /// the course's own crates in the folders `labs`.
    pub(super) fn new(
        crates: BuiltCrates,
        scope: BuildScope,
        compiler: Compiler,
        toolkit: &Toolkit,
        labs: &[PathBuf],
        interrupt: &Interrupt,
    ) -> Result<Self> {
        let node = crates.library_file(NODE)?;
        let mut suites = (scope != BuildScope::Node).then(|| crates.suites()).transpose()?;
        let mut libraries = crates.allowed_libraries();
        let mut allowed_files = crates.lock.transitive_files(&libraries, &crates.outputs);
        let mut files = crates.outputs.library_files();
        let mut course_apis = Vec::new();
        let cache_root = toolkit.cache_root();
        let copy_error = |error| {
            let target = toolkit.target_dir();
            let target = target.display();
            Stop::new(SETUP, format!("cannot copy the compiled libraries to `{target}`: {error}"))
        };
        if let Some(suites) = suites.as_mut().filter(|_| !labs.is_empty()) {
            let dependency_dir = common_folder(&files, &cache_root).map_err(copy_error)?;
            let tools = crates.setup_for_course(&compiler, &suites.harness, &dependency_dir);
            let course = course::build(labs, tools, scope, &cache_root, interrupt)?;
            suites.harness = course.harness;
            suites.judge = course.judge;
            files.extend(course.files);
            for (package, file) in course.apis {
                allowed_files.push(file.clone());
                course_apis.push(package.clone());
                libraries.insert(package, Library::from_file(file));
            }
        }
        let library_folder = isolated_folder(&allowed_files, &cache_root).map_err(copy_error)?;
        for library in libraries.values_mut() {
            // Refer to the library through its link in `library_folder`. That folder contains every
            // library that a submission may use.
            library.relocate(&library_folder);
        }
        let folder = common_folder(&files, &cache_root).map_err(copy_error)?;
        Ok(Self {
            compiler,
            contracts: folder.join(crates.library_file(CONTRACTS)?.file_name().unwrap_or_default()),
            node,
            suites,
            reference: crates.library_file(REFERENCE).ok(),
            libraries,
            course_apis,
            folder,
            library_folder,
            build_time: Duration::ZERO,
            outputs: crates.outputs,
            lock: crates.lock,
        })
    }

    /// Returns the compiled judge and its suites.
    ///
    /// # Panics
    /// Panics if only the node's libraries were built.
    pub fn suites(&self) -> &Suites {
        self.suites.as_ref().expect("both sides are built")
    }

    /// Returns the executable that judges isolated runs. Only `Artifacts::both_sides` builds it.
    pub(super) fn judge(&self) -> Result<&Path> {
        self.suites().judge.as_deref().ok_or_else(|| missing_output_error(JUDGE))
    }

    /// Returns the libraries of the reference solutions whose servers can share a process.
    pub(super) fn single_process_solutions(&self) -> Vec<PathBuf> {
        // Each feature of the package adds the solution of the same name.
        let (features, mut solutions) = self.inputs_of(REFERENCE);
        solutions.retain(|package, _| features.contains(package) && package != MAPREDUCE);
        solutions.into_values().map(|library| library.file).chain(self.reference.clone()).collect()
    }

    /// Returns the features that `package` was built with, and those of its dependencies that were
    /// built. A package that was not built has no features.
    pub(super) fn inputs_of(&self, package: &str) -> (&[String], BTreeMap<String, Library>) {
        let library = self.outputs.find_library(package, None);
        let features = library.map_or_default(|library| library.features.as_slice());
        (features, self.lock.dependencies_of(package, &self.outputs))
    }

    /// Returns a hash of the libraries that submissions are linked to, and of the toolkit's judge.
    /// Reference solutions and a course's own crates are excluded.
    ///
    /// Transitive dependencies are covered, because each library file contains the hashes of its
    /// dependencies.
    pub(crate) fn content_hash(&self) -> Result<String> {
        let mut hashes = Vec::new();
        let judge = self.suites().toolkit_judge.as_ref();
        let toolkit_libraries =
            self.libraries.iter().filter(|(package, _)| !self.course_apis.contains(package));
        for file in toolkit_libraries
            .flat_map(|(_, newest)| newest.versions().map(|library| &library.file))
            .chain([&self.node, judge.ok_or_else(|| missing_output_error(JUDGE))?])
        {
            let content = std::fs::read(file).map_err(|error| {
                Stop::new(SETUP, format!("cannot read `{}`: {error}", file.display()))
            })?;
            hashes.extend(xxh3_64(&content).to_le_bytes());
        }
        Ok(format!("{:016x}", xxh3_64(&hashes)))
    }

    /// Returns the prebuilt library that satisfies `dependency`, which is listed in `manifest`.
    ///
    /// # Errors
    /// Fails if the package is not allowed, is only available in another version, or lacks a
    /// requested feature.
    pub(super) fn resolve_dependency(
        &self,
        dependency: &Dependency,
        manifest: &Manifest,
    ) -> Result<&Library, Refusal> {
        let Dependency { package, line, .. } = dependency;
        let refuse = |why| Refusal { file: Manifest::FILE.into(), line: Some(*line), why };
        let Some(library) = self.libraries.get(package) else {
            let built_names = self.libraries.keys().map(String::as_str);
            let names: BTreeSet<&str> =
                built_names.chain(self.lock.dependency_names(SUBMISSION_DEPS)).collect();
            let names = Vec::from_iter(names);
            if package.ends_with("-api") && dependency.origin == Some("path") {
                let remedy = "If the crate belongs to a lab that your course wrote, pass the \
                              course's grader.toml with `--config`";
                return Err(refuse(format!(
                    "the grader does not know a lab with the API crate `{package}`. {remedy}"
                )));
            }
            let uses_labrt = manifest.dependencies.iter().any(|other| other.package == "labrt");
            return Err(refuse(allowed::rejection_message(package, &names, uses_labrt)));
        };
        let library = library.version_for(dependency);
        if !TOOLKIT_PACKAGES.contains(&package.as_str()) && !self.course_apis.contains(package) {
            allowed::check(dependency, &library.version, &library.features).map_err(refuse)?;
        }
        Ok(library)
    }
}
