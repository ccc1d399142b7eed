//! Builds the libraries that submissions are linked to, and the judge.
//!
//! Cargo builds them once from the toolkit's own lock file. The paths of the output files are taken
//! from cargo's messages, because they depend on cargo's settings and version. Each submission is
//! then compiled against these files, so the suites are not rebuilt and cargo never sees a
//! submission. A prebuilt `grader` may include the same files [ready-made](packaged::crates).

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use semver::Version;
use serde::Deserialize;
use xxhash_rust::xxh3::xxh3_64;

use super::allowed;
use super::artifacts::Artifacts;
use super::cargo::{Artifact, BuildOutputs, BuildRequest};
use super::compiler::Compiler;
use super::course::{self, CompilerSetup};
use super::extra_libraries;
use super::features::{FeatureSelection, FeatureSet};
use super::libraries::{common_folder, isolated_folder, pin_executable};
use super::manifest::{Dependency, Manifest, Refusal};
use super::packaged;
use crate::exit::{Result, SETUP, Stop};
use crate::machine;

/// Name of the package whose dependencies are the crates that a submission may depend on.
pub(super) const SUBMISSION_DEPS: &str = "submission-deps";
/// Name of the package that contains the judge.
pub(super) const HARNESS: &str = "harness";
/// Name of the judge's executable.
const JUDGE: &str = "judge";
/// Name of the library that implements the node, which is the program that hosts a submission.
const NODE: &str = "node";
/// Name of the package that gives each library the same features in the node and in the judge.
pub(super) const SHARED_FEATURES: &str = "shared-features";
/// Name of the library that defines the type `Submission`.
pub(super) const CONTRACTS: &str = "contracts";
/// Name of the package with the reference solutions of all labs.
pub(super) const REFERENCE: &str = "reference";

/// Estimated CPU time to build the node's libraries on a slow machine.
const NODE_BUILD_CPU_TIME: Duration = Duration::from_mins(4);
/// Estimated additional CPU time to build the suites on a slow machine.
pub(super) const SUITES_BUILD_CPU_TIME: Duration = Duration::from_mins(3);

/// Packages that are always taken from the toolkit, regardless of the source that a submission's
/// manifest specifies.
const TOOLKIT_PACKAGES: &[&str] = &["contracts", "labapi", "labrpc", "labrt"];

/// The compiled libraries that submissions are linked to.
#[derive(Debug)]
pub struct Prebuilt {
    /// The compiler that built the libraries. Code that links to them must be built with the same
    /// compiler.
    pub compiler: Compiler,
    /// Path of the library that defines the type `Submission`.
    pub contracts: PathBuf,
    /// Path of the library that hosts a submission in a node process.
    pub node: PathBuf,
    /// The judge and its suites, or `None` if only the node's libraries were built.
    suites: Option<Suites>,
    /// Path of the library with the reference solutions, if these solutions are being graded.
    pub reference: Option<PathBuf>,
    /// The libraries that a submission may depend on, keyed by package name.
    libraries: BTreeMap<String, Library>,
    /// Package names of the course's own API crates. If a submission's manifest specifies a path
    /// for them, the path is ignored.
    course_apis: Vec<String>,
    /// The folder that the linker reads. It contains all libraries and their dependencies.
    pub folder: PathBuf,
    /// The folder that the compiler reads when it builds a submission. It contains only the allowed
    /// libraries and their dependencies.
    pub(crate) library_folder: PathBuf,
    /// The wall-clock time that it took to build or update the libraries.
    pub build_time: Duration,
    /// All libraries and executables that cargo built.
    pub(super) outputs: BuildOutputs,
    /// The parsed `Cargo.lock`, which describes the dependencies between the built packages.
    lock: LockFile,
}

/// The compiled judge with its suites, as a library and as an executable.
#[derive(Debug)]
pub struct Suites {
    /// The judge as a library, which is linked with a submission for runs in a single process.
    pub harness: PathBuf,
    /// The executable that judges isolated runs.
    pub judge: PathBuf,
    /// The toolkit's own judge executable, which does not contain a course's labs.
    toolkit_judge: PathBuf,
}

/// The parts of the toolkit that cargo builds.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum BuildScope {
    /// Only the libraries that a submission's node processes are linked to.
    Node,
    /// The node's libraries, and also the judge with its suites.
    NodeAndJudge,
}

/// Specifies which programs the libraries are built for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BuildFor<'a> {
    /// Any number of submissions, which may depend on many libraries. The slice lists additional
    /// toolkit packages that the submissions may depend on. Only `grader audit` needs such
    /// packages.
    Submissions(&'a [String]),
    /// A single submission, which needs at most the given features.
    OneSubmission(&'a FeatureSet),
    /// The reference solutions, with at least the given features. `None` selects all labs.
    Reference(Option<&'a FeatureSet>),
}

impl<'a> BuildFor<'a> {
    /// Returns the required features, or `None` if all features are required.
    pub(super) fn required_features(self) -> Option<&'a FeatureSet> {
        match self {
            Self::Submissions(_) => None,
            Self::OneSubmission(wanted) => Some(wanted),
            Self::Reference(wanted) => wanted,
        }
    }
}

/// A compiled library that a submission may depend on.
#[derive(Clone, Debug)]
pub struct Library {
    /// Path of the compiled library file.
    pub file: PathBuf,
    version: Version,
    /// The cargo features that the library was built with.
    features: Vec<String>,
}

impl Prebuilt {
    /// Builds the parts of the toolkit that `scope` selects, unless they are up to date.
    pub(super) fn build(artifacts: &Artifacts<'_>, scope: BuildScope) -> Result<Self> {
        let Artifacts { toolkit, settings, .. } = *artifacts;
        let start = Instant::now();
        let compiler = artifacts.compiler()?.clone();
        let (built, lock, extra_packages) = match artifacts.packaged_crates() {
            Some(built) => {
                (built.clone(), LockFile::read(&toolkit.root().join("Cargo.lock"))?, Vec::new())
            }
            None => run_cargo(artifacts, scope)?,
        };
        let file =
            |package: &str| built.find_library(package, None).map(|library| library.file.clone());
        let missing = |name| {
            Stop::new(
                SETUP,
                format!(
                    "cargo built the toolkit, but did not produce the required library or \
                     executable `{name}`"
                ),
            )
        };
        let node = file(NODE).ok_or_else(|| missing(NODE))?;
        let mut suites = None;
        if scope == BuildScope::NodeAndJudge {
            let harness = file(HARNESS).ok_or_else(|| missing(HARNESS))?;
            let judge = built.executable(JUDGE).ok_or_else(|| missing(JUDGE))?.to_owned();
            suites = Some(Suites { harness, toolkit_judge: judge.clone(), judge });
        }
        let mut libraries = lock.dependencies_of(SUBMISSION_DEPS, &built);
        libraries.extend(lock.dependencies_of(extra_libraries::PACKAGE_NAME, &built));
        libraries.extend(extra_packages.iter().filter_map(|package| lock.library(package, &built)));
        libraries.retain(|package, _| {
            ![SUBMISSION_DEPS, HARNESS, REFERENCE].contains(&package.as_str())
        });
        let target = toolkit.target_dir();
        let copy_error = |error| {
            let target = target.display();
            Stop::new(SETUP, format!("cannot copy the compiled libraries to `{target}`: {error}"))
        };
        let (mut allowed_files, mut files) =
            (lock.transitive_files(&libraries, &built), built.library_files());
        let mut course_apis = Vec::new();
        if let Some(suites) = suites.as_mut().filter(|_| !settings.labs.is_empty()) {
            let mut for_apis = lock.dependencies_of(CONTRACTS, &built);
            for_apis.extend(libraries.clone());
            let mut judge_libraries = lock.dependencies_of(HARNESS, &built);
            judge_libraries.retain(|package, _| !for_apis.contains_key(package));
            let only_for_suites =
                judge_libraries.keys().cloned().chain([HARNESS.to_owned()]).collect();
            let course_libraries = judge_libraries
                .into_iter()
                .chain(for_apis)
                .map(|(package, library)| (package, library.file));
            let tools = CompilerSetup {
                rustc: compiler.tool("rustc"),
                libraries: course_libraries
                    .chain([(HARNESS.to_owned(), suites.harness.clone())])
                    .collect(),
                only_for_suites,
                dependency_dir: &common_folder(&files, &target).map_err(copy_error)?,
            };
            let course = course::build(&settings.labs, tools, &target)?;
            (suites.harness, suites.judge) = (course.harness, course.judge);
            files.extend(course.files);
            for (package, file) in course.apis {
                allowed_files.push(file.clone());
                course_apis.push(package.clone());
                let (version, features) = (Version::new(0, 0, 0), Vec::new());
                libraries.insert(package, Library { file, version, features });
            }
        }
        let library_folder = isolated_folder(&allowed_files, &target).map_err(copy_error)?;
        for library in libraries.values_mut() {
            // Refer to the library through its link in `library_folder`. That folder contains every
            // library that a submission may use.
            library.file = library_folder.join(library.file.file_name().unwrap_or_default());
        }
        let folder = common_folder(&files, &target).map_err(copy_error)?;
        let contracts = file(CONTRACTS).ok_or_else(|| missing(CONTRACTS))?;
        let contracts = folder.join(contracts.file_name().unwrap_or_default());
        Ok(Self {
            compiler,
            contracts,
            node,
            suites,
            reference: file(REFERENCE),
            libraries,
            course_apis,
            folder,
            library_folder,
            build_time: start.elapsed(),
            outputs: built,
            lock,
        })
    }

    /// Returns the compiled judge and its suites.
    ///
    /// # Panics
    /// Panics if this value was not returned by [`Artifacts::both_sides`].
    pub fn suites(&self) -> &Suites {
        self.suites.as_ref().expect("both sides are built")
    }

    /// Returns the features and the dependencies that `package` was built with, or `None` if it was
    /// not built.
    pub(super) fn inputs_of(
        &self,
        package: &str,
    ) -> Option<(&[String], BTreeMap<String, Library>)> {
        let features = &self.outputs.find_library(package, None)?.features;
        Some((features, self.lock.dependencies_of(package, &self.outputs)))
    }

    /// Returns a hash of the libraries that submissions are linked to, and of the toolkit's judge.
    /// Reference solutions and a course's own crates are excluded.
    ///
    /// Transitive dependencies are covered, because each library file contains the hashes of its
    /// dependencies.
    pub fn content_hash(&self) -> Result<String> {
        let mut hashes = Vec::new();
        let toolkit_libraries =
            self.libraries.iter().filter(|(package, _)| !self.course_apis.contains(package));
        for file in toolkit_libraries
            .map(|(_, library)| &library.file)
            .chain([&self.node, &self.suites().toolkit_judge])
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
    pub fn resolve_dependency(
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
        if !TOOLKIT_PACKAGES.contains(&package.as_str()) && !self.course_apis.contains(package) {
            allowed::check(dependency, &library.version, &library.features).map_err(refuse)?;
        }
        Ok(library)
    }
}

/// Runs cargo to build the libraries. Returns the build outputs, the parsed lock file, and the
/// names of additional crates from the toolkit's workspace that submissions may depend on.
fn run_cargo(
    artifacts: &Artifacts<'_>,
    scope: BuildScope,
) -> Result<(BuildOutputs, LockFile, Vec<String>)> {
    let Artifacts { build_for: purpose, toolkit, settings, interrupt, .. } = *artifacts;
    let (main_package, extra_packages): (_, &[String]) = match purpose {
        BuildFor::Submissions(extra_packages) => (SUBMISSION_DEPS, extra_packages),
        BuildFor::OneSubmission(_) => (SUBMISSION_DEPS, &[]),
        BuildFor::Reference(_) => (REFERENCE, &[]),
    };
    let needs_all = main_package != REFERENCE || !settings.labs.is_empty();
    let (extra_manifest, members) = match extra_libraries::provided_by_workspace(toolkit, settings)
    {
        _ if !needs_all => (None, Vec::new()),
        Some(members) => (None, members),
        None => {
            (Some(extra_libraries::write_package(toolkit, settings, extra_packages)?), Vec::new())
        }
    };
    let extra_packages = [extra_packages, &members].concat();
    let manifest = extra_manifest.clone().unwrap_or_else(|| toolkit.root().join(Manifest::FILE));
    let mut packages = match scope {
        BuildScope::Node => vec![main_package, NODE, SHARED_FEATURES],
        BuildScope::NodeAndJudge => vec![main_package, HARNESS],
    };
    packages.extend((needs_all && main_package != SUBMISSION_DEPS).then_some(SUBMISSION_DEPS));
    packages.extend(extra_manifest.is_some().then_some(extra_libraries::PACKAGE_NAME));
    // Skip names in `extra_packages` that are not toolkit packages. They are dependencies of
    // `shared-features`, which cargo builds anyway.
    packages.extend(
        extra_packages
            .iter()
            .map(String::as_str)
            .filter(|name| toolkit.package_folder(name).is_dir()),
    );
    let wanted = purpose.required_features().filter(|_| settings.dependencies.is_empty());
    let selection =
        FeatureSelection::new(wanted, &packages, toolkit, interrupt).unwrap_or_default();
    let compiler = artifacts.compiler()?;
    let request = BuildRequest {
        description: &match scope {
            BuildScope::Node => "the runtime and network libraries".to_owned(),
            BuildScope::NodeAndJudge => selection.description(),
        },
        manifest: manifest.clone(),
        packages: packages.iter().map(|&name| name.to_owned()).collect(),
        features: selection.features.as_deref(),
        toolkit,
        toolchain: compiler.rustup_name,
        estimated_cpu_time: match scope {
            BuildScope::Node => NODE_BUILD_CPU_TIME,
            BuildScope::NodeAndJudge if artifacts.has_node_side() => SUITES_BUILD_CPU_TIME,
            BuildScope::NodeAndJudge => NODE_BUILD_CPU_TIME + SUITES_BUILD_CPU_TIME,
        },
        advice: &|| {
            artifacts
                .can_use_packaged_crates()
                .then(|| packaged::crates::compiler_switch_hint(compiler))?
        },
    };
    let mut built = request.run_if_stale(&compiler.tool("rustc"), interrupt, |reason| {
        match extra_manifest {
            None => machine::fault("cannot build the grader's own libraries (the toolkit)", reason),
            Some(_) => Stop::usage(format!(
                "cannot build the crates that grader.toml lists in [build.dependencies]: {reason}"
            )),
        }
    })?;
    // Pin the executables while `selection` still holds its lock. The lock ensures that no other
    // grader process has overwritten them since this build.
    for (_, program) in &mut built.executables {
        *program = pin_executable(program, &toolkit.target_dir()).map_err(|error| {
            machine::fault("cannot save a copy of the compiled test program", error)
        })?;
    }
    Ok((built, LockFile::read(&manifest.with_file_name("Cargo.lock"))?, extra_packages))
}

/// A parsed `Cargo.lock`, which records the exact version of each package's dependencies.
#[derive(Debug, Deserialize)]
struct LockFile {
    package: Vec<LockedPackage>,
}

#[derive(Debug, Deserialize)]
struct LockedPackage {
    name: String,
    version: String,
    /// The registry or repository of the package, or `None` for a package in a local folder.
    source: Option<String>,
    #[serde(default)]
    dependencies: Vec<String>,
}

impl LockFile {
    fn read(file: &Path) -> Result<Self> {
        let failed = |reason: String| {
            Stop::new(SETUP, format!("cannot read `{}`: {reason}", file.display()))
        };
        let text = std::fs::read_to_string(file).map_err(|error| failed(error.to_string()))?;
        toml::from_str(&text).map_err(|error| failed(error.message().to_owned()))
    }

    /// Returns the names of all direct dependencies of `package`, whether or not they were built.
    fn dependency_names(&self, package: &str) -> impl Iterator<Item = &str> {
        let locked = self.package.iter().filter(move |locked| locked.name == package);
        locked.flat_map(|locked| &locked.dependencies).filter_map(|entry| entry.split(' ').next())
    }

    /// Returns the library of each direct dependency of `package`, keyed by package name.
    /// Dependencies that were not built are omitted.
    fn dependencies_of(&self, package: &str, built: &BuildOutputs) -> BTreeMap<String, Library> {
        let locked = self.package.iter().find(|locked| locked.name == package);
        let dependencies = locked.into_iter().flat_map(|locked| &locked.dependencies);
        dependencies.filter_map(|dependency| self.library(dependency, built)).collect()
    }

    /// Returns the package name and the library for the lock file entry `dependency`, or `None` if
    /// the library was not built.
    fn library(&self, dependency: &str, built: &BuildOutputs) -> Option<(String, Library)> {
        let LockedPackage { name, version, .. } = self.find_package(dependency)?;
        let artifact = built.find_library(name, Some(version))?;
        let library = Library {
            file: artifact.file.clone(),
            version: Version::parse(version).ok()?,
            features: artifact.features.clone(),
        };
        Some((name.to_owned(), library))
    }

    /// Finds the package for the lock file entry `dependency`. An entry is a package name, followed
    /// by a version if the lock file has several versions of that package.
    fn find_package(&self, dependency: &str) -> Option<&LockedPackage> {
        let mut words = dependency.split(' ');
        let (name, version) = (words.next()?, words.next());
        self.package.iter().find(|locked| {
            locked.name == name && version.is_none_or(|version| locked.version == version)
        })
    }

    /// Returns the files of `libraries` and of all their transitive dependencies.
    fn transitive_files(
        &self,
        libraries: &BTreeMap<String, Library>,
        built: &BuildOutputs,
    ) -> Vec<PathBuf> {
        let find_locked = |(name, library): (&String, &Library)| {
            let version = library.version.to_string();
            self.package.iter().find(|locked| locked.name == *name && locked.version == version)
        };
        let mut pending: Vec<&LockedPackage> = libraries.iter().filter_map(find_locked).collect();
        let (mut seen, mut files) = (BTreeSet::new(), BTreeSet::new());
        while let Some(locked) = pending.pop() {
            if !seen.insert((&locked.name, &locked.version)) {
                continue;
            }
            let artifacts: Vec<&Artifact> =
                built.find_all_libraries(&locked.name, &locked.version).collect();
            files.extend(artifacts.iter().map(|artifact| artifact.file.clone()));
            // Exclude dev-dependencies. The lock file lists them only for packages in local
            // folders.
            let manifest = artifacts.first().filter(|_| locked.source.is_none());
            let dev_only = manifest.map(|artifact| dev_only_dependencies(&artifact.manifest));
            let dev_only = dev_only.unwrap_or_default();
            let dependencies =
                locked.dependencies.iter().filter_map(|name| self.find_package(name));
            pending.extend(dependencies.filter(|package| !dev_only.contains(&package.name)));
        }
        files.into_iter().collect()
    }
}

/// Returns the packages that the `Cargo.toml` at `manifest` lists only as dev-dependencies.
fn dev_only_dependencies(manifest: &Path) -> BTreeSet<String> {
    let text = std::fs::read_to_string(manifest).unwrap_or_default();
    let manifest: toml::Table = text.parse().unwrap_or_default();
    let packages_in = |table: &str| -> BTreeSet<String> {
        let dependencies = manifest.get(table).and_then(toml::Value::as_table);
        let package = |(key, value): (&String, &toml::Value)| {
            let package_name = value.get("package").and_then(toml::Value::as_str);
            package_name.unwrap_or(key).to_owned()
        };
        dependencies.into_iter().flatten().map(package).collect()
    };
    &packages_in("dev-dependencies") - &packages_in("dependencies")
}
