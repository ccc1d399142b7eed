//! The libraries that submissions are linked to, and the program that judges them.
//!
//! Cargo builds them once, from the toolkit's own lock file, and says where each of them is: its
//! settings and its version decide that. A submission is then compiled against these files. So the
//! suites are not rebuilt for a submission, and nothing of a submission is seen by cargo. A
//! prebuilt `grader` may bring the same files [ready-made](packaged::crates).

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use semver::Version;
use serde::Deserialize;
use xxhash_rust::xxh3::xxh3_64;

use super::allowed;
use super::artifacts::Artifacts;
use super::cargo::{Artifact, Built, Order};
use super::compiler::Compiler;
use super::course::{self, Tools};
use super::extra_libraries;
use super::features::{Choice, Wanted};
use super::libraries::{gather, lend, pin};
use super::manifest::{Dependency, Manifest, Refusal};
use super::packaged;
use crate::exit::{Result, SETUP, Stop};
use crate::machine;

/// The package whose dependencies are the list of what a submission may depend on.
pub(super) const SUBMISSION_DEPS: &str = "submission-deps";
/// The package of the program that judges a submission.
pub(super) const HARNESS: &str = "harness";
/// That program.
const JUDGE: &str = "judge";
/// The library with the program that hosts a submission.
const NODE: &str = "node";
/// The package that gives each library the same features on both sides.
pub(super) const SHARED_FEATURES: &str = "shared-features";
/// The library with the type of a submission.
pub(super) const CONTRACTS: &str = "contracts";
/// The reference solutions of all labs.
pub(super) const REFERENCE: &str = "reference";

/// The processor time in which a slow machine builds the node's side, and then the suites.
const NODE_COST: Duration = Duration::from_mins(4);
pub(super) const SUITES_COST: Duration = Duration::from_mins(3);

/// Packages that are the toolkit's own, wherever a submission says that it has them from.
const OWN: &[&str] = &["contracts", "labapi", "labrpc", "labrt"];

/// The libraries, built.
#[derive(Debug)]
pub struct Prebuilt {
    /// The compiler that built them, and must build what is linked to them.
    pub compiler: Compiler,
    /// The library with the type of a submission.
    pub contracts: PathBuf,
    /// The library that hosts a submission.
    pub node: PathBuf,
    /// `None` if only the node's side was built.
    suites: Option<Suites>,
    /// The reference solutions, where they are what is graded.
    pub reference: Option<PathBuf>,
    /// Libraries that a submission may depend on, by package.
    libraries: BTreeMap<String, Library>,
    /// The course's own APIs. Their paths in a submission's manifest are ignored.
    own_apis: Vec<String>,
    /// The folder with the files of all libraries and of their dependencies, which a linker reads.
    pub folder: PathBuf,
    /// The folder with the libraries that a submission may depend on and with their dependencies,
    /// which the compiler of a submission reads.
    pub(crate) library_folder: PathBuf,
    /// Wall time that it took to bring them up to date.
    pub time: Duration,
    /// All that cargo built.
    pub(super) built: Built,
    /// The dependencies among that.
    lock: Lock,
}

/// The judge's side, built.
#[derive(Debug)]
pub struct Suites {
    /// The library that judges a submission, for runs in one process.
    pub harness: PathBuf,
    /// The executable that judges isolated runs.
    pub judge: PathBuf,
    /// The toolkit's own judge, which has none of a course's labs.
    toolkit_judge: PathBuf,
}

/// How much of the toolkit cargo builds.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Sides {
    /// What a submission's own processes are linked to.
    Node,
    /// That, and the judge with its suites.
    Both,
}

/// The owner of the programs that are to be built.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BuildFor<'a> {
    /// Those of submissions, which may depend on many libraries. Those of an audit may also depend
    /// on these packages of the toolkit.
    Submissions(&'a [String]),
    /// That of one submission, which needs at most these features.
    One(&'a Wanted),
    /// That of the reference solutions, with at least these features; `None` for all labs.
    Reference(Option<&'a Wanted>),
}

impl<'a> BuildFor<'a> {
    /// The features that are needed; `None` for all.
    pub(super) fn wanted(self) -> Option<&'a Wanted> {
        match self {
            Self::Submissions(_) => None,
            Self::One(wanted) => Some(wanted),
            Self::Reference(wanted) => wanted,
        }
    }
}

/// One of the libraries.
#[derive(Clone, Debug)]
pub struct Library {
    /// The library's file.
    pub file: PathBuf,
    version: Version,
    /// Features that it was built with.
    features: Vec<String>,
}

impl Prebuilt {
    /// Builds what is not built yet.
    pub(super) fn build(artifacts: &Artifacts<'_>, sides: Sides) -> Result<Self> {
        let Artifacts { toolkit, settings, .. } = *artifacts;
        let start = Instant::now();
        let compiler = artifacts.compiler()?.clone();
        let (built, lock, own) = match artifacts.packaged_crates() {
            Some(built) => {
                (built.clone(), Lock::read(&toolkit.root().join("Cargo.lock"))?, Vec::new())
            }
            None => run_cargo(artifacts, sides)?,
        };
        let file = |package: &str| built.find(package, None).map(|library| library.file.clone());
        let missing = |what| Stop::new(SETUP, format!("cargo built no `{what}` in the toolkit"));
        let node = file(NODE).ok_or_else(|| missing(NODE))?;
        let mut suites = None;
        if sides == Sides::Both {
            let harness = file(HARNESS).ok_or_else(|| missing(HARNESS))?;
            let judge = built.executable(JUDGE).ok_or_else(|| missing(JUDGE))?.to_owned();
            suites = Some(Suites { harness, toolkit_judge: judge.clone(), judge });
        }
        let mut libraries = lock.dependencies_of(SUBMISSION_DEPS, &built);
        libraries.extend(lock.dependencies_of(extra_libraries::NAME, &built));
        libraries.extend(own.iter().filter_map(|package| lock.library(package, &built)));
        libraries.retain(|package, _| {
            ![SUBMISSION_DEPS, HARNESS, REFERENCE].contains(&package.as_str())
        });
        let target = toolkit.target();
        let not_copied = |error| {
            let target = target.display();
            Stop::new(SETUP, format!("cannot copy libraries to {target}: {error}"))
        };
        let (mut lent, mut files) = (lock.files_of(&libraries, &built), built.files());
        let mut own_apis = Vec::new();
        if let Some(suites) = suites.as_mut().filter(|_| !settings.labs.is_empty()) {
            let mut for_apis = lock.dependencies_of(CONTRACTS, &built);
            for_apis.extend(libraries.clone());
            let mut all = lock.dependencies_of(HARNESS, &built);
            all.retain(|package, _| !for_apis.contains_key(package));
            let only_for_suites = all.keys().cloned().chain([HARNESS.to_owned()]).collect();
            let all = all.into_iter().chain(for_apis).map(|(package, it)| (package, it.file));
            let tools = Tools {
                rustc: compiler.tool("rustc"),
                libraries: all.chain([(HARNESS.to_owned(), suites.harness.clone())]).collect(),
                only_for_suites,
                folder: &gather(&files, &target).map_err(not_copied)?,
            };
            let course = course::build(&settings.labs, tools, &target)?;
            (suites.harness, suites.judge) = (course.harness, course.judge);
            files.extend(course.files);
            for (package, file) in course.apis {
                lent.push(file.clone());
                own_apis.push(package.clone());
                let (version, features) = (Version::new(0, 0, 0), Vec::new());
                libraries.insert(package, Library { file, version, features });
            }
        }
        let library_folder = lend(&lent, &target).map_err(not_copied)?;
        for library in libraries.values_mut() {
            // There is a folder, and it has them all.
            library.file = library_folder.join(library.file.file_name().unwrap_or_default());
        }
        let folder = gather(&files, &target).map_err(not_copied)?;
        let contracts = file(CONTRACTS).ok_or_else(|| missing(CONTRACTS))?;
        let contracts = folder.join(contracts.file_name().unwrap_or_default());
        Ok(Self {
            compiler,
            contracts,
            node,
            suites,
            reference: file(REFERENCE),
            libraries,
            own_apis,
            folder,
            library_folder,
            time: start.elapsed(),
            built,
            lock,
        })
    }

    /// The judge's side.
    ///
    /// # Panics
    /// Unless this came from [`Artifacts::both_sides`].
    pub fn suites(&self) -> &Suites {
        self.suites.as_ref().expect("both sides are built")
    }

    /// The features and the dependencies that `package` was built with; `None` if it was not built.
    pub(super) fn inputs_of(
        &self,
        package: &str,
    ) -> Option<(&[String], BTreeMap<String, Library>)> {
        let features = &self.built.find(package, None)?.features;
        Some((features, self.lock.dependencies_of(package, &self.built)))
    }

    /// A hash of what submissions are linked to and judged by, but no solution and nothing of a
    /// course's. A library has the hashes of those that it is built on.
    pub fn content(&self) -> Result<String> {
        let mut hashes = Vec::new();
        let ours = self.libraries.iter().filter(|(package, _)| !self.own_apis.contains(package));
        for file in
            ours.map(|(_, library)| &library.file).chain([&self.node, &self.suites().toolkit_judge])
        {
            let content = std::fs::read(file).map_err(|error| {
                Stop::new(SETUP, format!("cannot read {}: {error}", file.display()))
            })?;
            hashes.extend(xxh3_64(&content).to_le_bytes());
        }
        Ok(format!("{:016x}", xxh3_64(&hashes)))
    }

    /// The file of what `dependency` asks for.
    ///
    /// # Errors
    /// When it is not among them, or only in another version or without a feature.
    pub fn find(&self, dependency: &Dependency) -> Result<&Library, Refusal> {
        let Dependency { package, line, .. } = dependency;
        let refuse = |why| Refusal { file: Manifest::FILE.into(), line: Some(*line), why };
        let Some(library) = self.libraries.get(package) else {
            let built = self.libraries.keys().map(String::as_str);
            let names: BTreeSet<&str> =
                built.chain(self.lock.names_below(SUBMISSION_DEPS)).collect();
            let names = Vec::from_iter(names);
            if package.ends_with("-api") && dependency.origin == Some("path") {
                let remedy = "if it is a course's own lab, name that grader.toml with --config";
                return Err(refuse(format!("no lab has the API `{package}`; {remedy}")));
            }
            return Err(refuse(allowed::refusal(package, &names)));
        };
        if !OWN.contains(&package.as_str()) && !self.own_apis.contains(package) {
            allowed::check(dependency, &library.version, &library.features).map_err(refuse)?;
        }
        Ok(library)
    }
}

/// Lets cargo build the libraries. Returns them, their lock file, and the names of further
/// crates from the toolkit's workspace that submissions may depend on.
fn run_cargo(artifacts: &Artifacts<'_>, sides: Sides) -> Result<(Built, Lock, Vec<String>)> {
    let Artifacts { whose, toolkit, settings, interrupt, .. } = *artifacts;
    let (first, own): (_, &[String]) = match whose {
        BuildFor::Submissions(own) => (SUBMISSION_DEPS, own),
        BuildFor::One(_) => (SUBMISSION_DEPS, &[]),
        BuildFor::Reference(_) => (REFERENCE, &[]),
    };
    let needs_all = first != REFERENCE || !settings.labs.is_empty();
    let (more, members) = match extra_libraries::in_workspace(toolkit, settings) {
        _ if !needs_all => (None, Vec::new()),
        Some(members) => (None, members),
        None => (Some(extra_libraries::write(toolkit, settings, own)?), Vec::new()),
    };
    let own = [own, &members].concat();
    let manifest = more.clone().unwrap_or_else(|| toolkit.root().join(Manifest::FILE));
    let mut packages = match sides {
        Sides::Node => vec![first, NODE, SHARED_FEATURES],
        Sides::Both => vec![first, HARNESS],
    };
    packages.extend((needs_all && first != SUBMISSION_DEPS).then_some(SUBMISSION_DEPS));
    packages.extend(more.is_some().then_some(extra_libraries::NAME));
    // The other names in `own` are dependencies of `shared-features`, which cargo builds anyway.
    packages.extend(own.iter().map(String::as_str).filter(|name| toolkit.package(name).is_dir()));
    let wanted = whose.wanted().filter(|_| settings.dependencies.is_empty());
    let choice = Choice::new(wanted, &packages, toolkit, interrupt).unwrap_or_default();
    let compiler = artifacts.compiler()?;
    let order = Order {
        what: &match sides {
            Sides::Node => "the runtime and the network".to_owned(),
            Sides::Both => choice.what(),
        },
        manifest: manifest.clone(),
        packages: packages.iter().map(|&name| name.to_owned()).collect(),
        features: choice.features.as_deref(),
        target: toolkit.target(),
        folder: toolkit.root().to_owned(),
        toolchain: compiler.selected,
        cost: match sides {
            Sides::Node => NODE_COST,
            Sides::Both if artifacts.has_node_side() => SUITES_COST,
            Sides::Both => NODE_COST + SUITES_COST,
        },
        advice: &|| {
            artifacts.takes_packaged_crates().then(|| packaged::crates::advice(compiler))?
        },
    };
    let mut built =
        order.bring_up_to_date(&compiler.tool("rustc"), interrupt, |why| match more {
            None => machine::fault("the toolkit does not build", why),
            Some(_) => Stop::usage(format!(
                "what grader.toml adds in [build.dependencies] does not build: {why}"
            )),
        })?;
    // Other graders still wait for `choice`, so these are the programs of this build.
    for (_, program) in &mut built.executables {
        *program = pin(program, &order.target)
            .map_err(|error| machine::fault("cannot keep the judge", error))?;
    }
    Ok((built, Lock::read(&manifest.with_file_name("Cargo.lock"))?, own))
}

/// A `Cargo.lock`: which version each package uses of another.
#[derive(Debug, Deserialize)]
struct Lock {
    package: Vec<Locked>,
}

#[derive(Debug, Deserialize)]
struct Locked {
    name: String,
    version: String,
    /// Where it comes from; nowhere for a package that lies on this machine.
    source: Option<String>,
    #[serde(default)]
    dependencies: Vec<String>,
}

impl Lock {
    fn read(file: &Path) -> Result<Self> {
        let failed =
            |why: String| Stop::new(SETUP, format!("cannot read {}: {why}", file.display()));
        let text = std::fs::read_to_string(file).map_err(|error| failed(error.to_string()))?;
        toml::from_str(&text).map_err(|error| failed(error.message().to_owned()))
    }

    /// The names of all dependencies of `package`, built or not.
    fn names_below(&self, package: &str) -> impl Iterator<Item = &str> {
        let locked = self.package.iter().filter(move |locked| locked.name == package);
        locked.flat_map(|locked| &locked.dependencies).filter_map(|it| it.split(' ').next())
    }

    /// Dependencies of `package`, as far as they were built.
    fn dependencies_of(&self, package: &str, built: &Built) -> BTreeMap<String, Library> {
        let locked = self.package.iter().find(|locked| locked.name == package);
        let dependencies = locked.into_iter().flat_map(|locked| &locked.dependencies);
        dependencies.filter_map(|dependency| self.library(dependency, built)).collect()
    }

    /// The package that `dependency` means, and its library, if it was built.
    fn library(&self, dependency: &str, built: &Built) -> Option<(String, Library)> {
        let Locked { name, version, .. } = self.meant(dependency)?;
        let artifact = built.find(name, Some(version))?;
        let library = Library {
            file: artifact.file.clone(),
            version: Version::parse(version).ok()?,
            features: artifact.features.clone(),
        };
        Some((name.to_owned(), library))
    }

    /// The package that `dependency` means: a name, and where there are several, a version.
    fn meant(&self, dependency: &str) -> Option<&Locked> {
        let mut words = dependency.split(' ');
        let (name, version) = (words.next()?, words.next());
        self.package
            .iter()
            .find(|one| one.name == name && version.is_none_or(|version| one.version == version))
    }

    /// The files of these libraries, and of all that they are made of.
    fn files_of(&self, libraries: &BTreeMap<String, Library>, built: &Built) -> Vec<PathBuf> {
        let named = |(name, library): (&String, &Library)| {
            let version = library.version.to_string();
            self.package.iter().find(|one| one.name == *name && one.version == version)
        };
        let mut open: Vec<&Locked> = libraries.iter().filter_map(named).collect();
        let (mut seen, mut files) = (BTreeSet::new(), BTreeSet::new());
        while let Some(locked) = open.pop() {
            if !seen.insert((&locked.name, &locked.version)) {
                continue;
            }
            let artifacts: Vec<&Artifact> = built.all(&locked.name, &locked.version).collect();
            files.extend(artifacts.iter().map(|artifact| artifact.file.clone()));
            // Only for packages on this machine does the lock file have what their tests need.
            let manifest = artifacts.first().filter(|_| locked.source.is_none());
            let for_tests = manifest.map(|artifact| only_for_tests(&artifact.manifest));
            let for_tests = for_tests.unwrap_or_default();
            let below = locked.dependencies.iter().filter_map(|name| self.meant(name));
            open.extend(below.filter(|package| !for_tests.contains(&package.name)));
        }
        files.into_iter().collect()
    }
}

/// The packages that the package of this `Cargo.toml` needs for its tests and for nothing else.
fn only_for_tests(manifest: &Path) -> BTreeSet<String> {
    let text = std::fs::read_to_string(manifest).unwrap_or_default();
    let manifest: toml::Table = text.parse().unwrap_or_default();
    let named = |table: &str| -> BTreeSet<String> {
        let dependencies = manifest.get(table).and_then(toml::Value::as_table);
        let package = |(key, value): (&String, &toml::Value)| {
            let renamed = value.get("package").and_then(toml::Value::as_str);
            renamed.unwrap_or(key).to_owned()
        };
        dependencies.into_iter().flatten().map(package).collect()
    };
    &named("dev-dependencies") - &named("dependencies")
}
