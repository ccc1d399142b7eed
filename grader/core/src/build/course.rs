//! Compiles a course's own crates, and links a judge with them.
//!
//! They are compiled against the prebuilt libraries, as a submission is, which takes seconds. They
//! are the instructor's, so the compiler is not confined.
//!
//! Each crate is kept in a folder named after all that it is made of. So an edit of a suite
//! compiles neither the API nor any submission again, and the suite itself incrementally.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

use protocol::course::{APIS, SUITES};
use sha2::{Digest, Sha256};

use super::cache::{prune, short_name, touch};
use super::manifest::Manifest;
use super::rustc::{self, as_if_in, in_folder, library_file, link_to, option};
use crate::exit::{Result, Stop};
use crate::lab::course::{self, Crate};
use crate::machine;
use crate::terminal::Activity;

/// The library whose `main` is that of a judge with the course's labs, and that judge.
const LIBRARY: &str = "course";
const JUDGE: &str = "judge";
/// The folder with the copy of a crate that is compiled.
const SOURCES: &str = "sources";

/// The argument with which that judge prints `PACKAGE SUITE/TEST` for each of the course's tests.
const LIST_ORIGINS: &str = "list-origins";

/// A course's crates, built.
pub(super) struct Course {
    /// The APIs, which submissions may depend on, by package.
    pub(super) apis: BTreeMap<String, PathBuf>,
    /// All libraries.
    pub(super) files: Vec<PathBuf>,
    /// The library that takes the place of `harness`.
    pub(super) harness: PathBuf,
    /// The executable that judges submissions.
    pub(super) judge: PathBuf,
}

/// The compiler and libraries for a course's crates.
pub(super) struct Tools<'a> {
    /// The compiler.
    pub(super) rustc: PathBuf,
    /// The libraries that they may depend on, by package.
    pub(super) libraries: BTreeMap<String, PathBuf>,
    /// Libraries that only a judge has, so that no API may depend on them.
    pub(super) only_for_suites: BTreeSet<String>,
    /// The folder with all that those are made of.
    pub(super) folder: &'a Path,
}

/// A hash of the sources in `folders`, which is the same on every machine.
pub(super) fn digest(folders: &[PathBuf]) -> Result<Sha256> {
    let mut hash = Sha256::new();
    for folder in folders {
        hash.update(serde_json::json!(course::files(folder).map_err(Stop::usage)?).to_string());
    }
    Ok(hash)
}

/// Builds the crates in `folders` below `target`, unless they are there.
pub(super) fn build(folders: &[PathBuf], tools: Tools<'_>, target: &Path) -> Result<Course> {
    let crates: anyhow::Result<Vec<_>> = folders.iter().map(|it| course::crates(it)).collect();
    let mut builder = Builder { tools, cache: target.join("grader/courses"), files: Vec::new() };
    let mut uses = vec![builder.library("contracts"), builder.library("harness")];
    let (mut apis, mut labs) = (BTreeMap::new(), Vec::new());
    let mut packages = Vec::new();
    for own in crates.map_err(Stop::usage)?.concat() {
        let unit = builder.unit(&own)?;
        let file = builder.build(&unit)?;
        builder.tools.libraries.insert(own.name.clone(), file.clone());
        if own.is_api {
            apis.insert(own.name, file);
        } else {
            packages.push(own.name.clone());
            builder.tools.only_for_suites.insert(own.name);
            labs.push(format!("{}::LAB", unit.name));
            uses.push((unit.name, file));
        }
    }
    let origins = packages.iter().zip(&labs).map(|(package, lab)| {
        format!(
            "for suite in {lab}.suites {{ for test in suite.tests {{\n\
             println!(\"{package} {{}}/{{}}\", suite.id, test.id);\n}} }}"
        )
    });
    let source = format!(
        "pub fn main(submission: fn() -> contracts::Submission) -> std::process::ExitCode {{\n\
         if std::env::args_os().nth(1).is_some_and(|word| word == {LIST_ORIGINS:?}) {{\n\
         {}\nreturn std::process::ExitCode::SUCCESS;\n}}\n\
         harness::main_with(&[{}], submission)\n}}\n",
        origins.collect::<Vec<_>>().join("\n"),
        labs.join(", ")
    );
    let error = "a crate of tests in `labs` has no `pub const LAB: labkit::Lab`; add one";
    let harness = builder.build(&Unit::generated(LIBRARY, &source, uses, error))?;
    let files = builder.files.clone();

    let source = "fn main() -> std::process::ExitCode {\n\
                  course::main(|| contracts::Submission::new(\"none\"))\n}\n";
    let uses = vec![builder.library("contracts"), (LIBRARY.to_owned(), harness.clone())];
    let error = "the course's judge does not link";
    let judge = builder.build(&Unit::generated(JUDGE, source, uses, error))?;
    Ok(Course { apis, files, harness, judge })
}

/// Asks a course's `judge` for the full ids of the tests in each crate, by its package's name.
pub(super) fn tests_by_crate(judge: &Path) -> Result<BTreeMap<String, Vec<String>>> {
    let answer = Command::new(judge).arg(LIST_ORIGINS).output().map_err(failed)?;
    if !answer.status.success() {
        return Err(machine::fault("cannot list the course's tests", answer.status));
    }
    let mut tests = BTreeMap::<String, Vec<String>>::new();
    let text = String::from_utf8_lossy(&answer.stdout);
    for (package, id) in text.lines().filter_map(|line| line.split_once(' ')) {
        tests.entry(package.to_owned()).or_default().push(id.to_owned());
    }
    Ok(tests)
}

/// A crate to compile.
struct Unit {
    /// The crate's name; [`JUDGE`] is the only executable.
    name: String,
    /// Its sources, by path. They are what an autograder gets, so what builds here builds there.
    files: Vec<(String, String)>,
    /// The libraries that it uses: name in the source, file.
    uses: Vec<(String, PathBuf)>,
    /// The compiler's flags, and the crate's root.
    arguments: Vec<OsString>,
    /// Its folder according to the debugging information, by which the judge knows a suite's code.
    as_if: &'static str,
    /// Its real folder, if it is compiled incrementally.
    incremental: Option<PathBuf>,
    /// The message if it does not compile.
    error: String,
}

impl Unit {
    /// A crate of ours with this `source`.
    fn generated(name: &str, source: &str, uses: Vec<(String, PathBuf)>, error: &str) -> Self {
        let root = format!("{name}.rs");
        Self {
            name: name.to_owned(),
            arguments: [rustc::flags("2024"), vec![root.clone().into()]].concat(),
            files: vec![(root, source.to_owned())],
            uses,
            as_if: SUITES,
            incremental: None,
            error: error.to_owned(),
        }
    }

    /// A hash of all that the crate is made of, and of its `compiler`.
    fn key(&self, compiler: &Path) -> io::Result<String> {
        let mut key = Sha256::new();
        key.update(format!("{:?}", (&self.files, &self.uses, &self.arguments, self.as_if)));
        for file in self.uses.iter().map(|(_, file)| &**file).chain([compiler]) {
            key.update(format!("{:?}", file.metadata()?.modified()?));
        }
        Ok(short_name(key))
    }
}

/// Compiles crates, each after those that it depends on.
struct Builder<'a> {
    tools: Tools<'a>,
    /// The folder with a folder for each crate.
    cache: PathBuf,
    /// The files of the crates so far.
    files: Vec<PathBuf>,
}

impl Builder<'_> {
    fn library(&self, name: &str) -> (String, PathBuf) {
        (name.to_owned(), self.tools.libraries[name].clone())
    }

    /// Reads the course's crate `own`, and finds its dependencies.
    fn unit(&self, own: &Crate) -> Result<Unit> {
        let Tools { libraries, only_for_suites, .. } = &self.tools;
        let (name, file) = (own.name.replace('-', "_"), own.folder.join(Manifest::FILE));
        let wrong = |why: String| Stop::usage(format!("{}: {why}", file.display()));
        if libraries.contains_key(&own.name) || [LIBRARY, JUDGE].contains(&&*name) {
            return Err(wrong(format!("there is a crate `{}` already; rename this one", own.name)));
        }
        let text = fs::read_to_string(&file).map_err(|error| wrong(error.to_string()))?;
        let manifest = Manifest::parse(&text, None).map_err(|all| wrong(all[0].why.clone()))?;
        let mut uses = Vec::new();
        for dependency in &manifest.dependencies {
            let package = &dependency.package;
            let missing = || {
                format!("`{package}` is in none of `labs`; add it there or to [build.dependencies]")
            };
            let library = libraries.get(package).ok_or_else(|| wrong(missing()))?;
            if own.is_api && only_for_suites.contains(package) {
                return Err(wrong(format!(
                    "submissions do not have `{package}`; move its use to suite/"
                )));
            }
            uses.push((dependency.name.clone(), library.clone()));
        }
        let mut arguments = rustc::flags(&manifest.edition);
        if !own.is_api {
            if rustc::optimizes() {
                // As our own suites: at this level, rustc reuses the generic code of `labkit`.
                arguments.extend(option("-C", "opt-level=1"));
            }
            // An edit compiles only the units that it touches.
            arguments.extend(option("-C", "codegen-units=256"));
        }
        // Places are then the same wherever the course lies, and so is what is built.
        arguments.extend(option("--remap-path-prefix", format!(".={}", own.name)));
        arguments.push(Path::new(".").join(&manifest.library).into());
        let files = course::files(&own.folder).map_err(Stop::usage)?;
        let error =
            format!("`{}` in `labs` cannot be built from {}", own.name, own.folder.display());
        let as_if = if own.is_api { APIS } else { SUITES };
        let incremental = (!own.is_api).then(|| own.folder.clone());
        Ok(Unit { name, files, uses, arguments, as_if, incremental, error })
    }

    /// Returns the file of `unit`, which is compiled unless it is there.
    fn build(&mut self, unit: &Unit) -> Result<PathBuf> {
        let key = unit.key(&self.tools.rustc).map_err(failed)?;
        let folder = self.cache.join(format!("{}-{key}", unit.name));
        let (kind, file) = match &*unit.name {
            JUDGE => ("bin", folder.join(JUDGE)),
            name => ("lib", library_file(&folder, name)),
        };
        if !file.is_file() {
            let _activity = Activity::new("building the course's labs".to_owned());
            fs::create_dir_all(&self.cache).map_err(failed)?;
            prune(&self.cache);
            let stage = tempfile::Builder::new().prefix("building-").tempdir_in(&self.cache);
            let stage = stage.map_err(failed)?;
            self.compile(unit, kind, stage.path())?;
            // Another grader may have made the same meanwhile.
            let moved = fs::rename(stage.path(), &folder);
            moved.or_else(|error| file.is_file().then_some(()).ok_or(error)).map_err(failed)?;
        }
        touch(&folder);
        self.files.push(file.clone());
        Ok(file)
    }

    /// Locks the folder in which all versions of the crate from `origin` are compiled: rustc reuses
    /// its work only if the paths stay the same. Fails where the file system has no locks.
    fn work_folder(&self, origin: &Path) -> io::Result<(PathBuf, File)> {
        let key = short_name(Sha256::new_with_prefix(origin.as_os_str().as_encoded_bytes()));
        let folder = self.cache.join(format!("incremental-{key}"));
        fs::create_dir_all(&folder)?;
        let lock = File::create(folder.join("lock"))?;
        lock.lock()?;
        if folder.join(SOURCES).exists() {
            fs::remove_dir_all(folder.join(SOURCES))?;
        }
        Ok((folder, lock))
    }

    fn compile(&self, unit: &Unit, kind: &str, out: &Path) -> Result<()> {
        let work = unit.incremental.as_ref().and_then(|origin| self.work_folder(origin).ok());
        let folder = work.as_ref().map_or(out, |(folder, _lock)| folder);
        let sources = folder.canonicalize().map_err(failed)?.join(SOURCES);
        for (path, text) in &unit.files {
            let file = sources.join(path);
            let made = file.parent().map_or(Ok(()), fs::create_dir_all);
            made.and_then(|()| fs::write(file, text)).map_err(failed)?;
        }
        let mut command = Command::new(&self.tools.rustc);
        command.current_dir(&sources).args(["--crate-name", &unit.name, "--crate-type", kind]);
        if work.is_some() {
            command.args(option("-C", in_folder("incremental", &folder.join("state"))));
        }
        command.args(as_if_in(&sources, Path::new(unit.as_if)));
        for folder in self.files.iter().filter_map(|it| it.parent()).chain([self.tools.folder]) {
            command.args(option("-L", in_folder("dependency", folder)));
        }
        command.args(unit.uses.iter().flat_map(|(name, file)| link_to(name, file)));
        let done = command.args(option("--out-dir", folder)).args(&unit.arguments).output();
        let done = done.map_err(|error| machine::fault("cannot run rustc", error))?;
        if done.status.success() {
            let [from, to] = [folder, out].map(|folder| library_file(folder, &unit.name));
            return if work.is_some() { fs::rename(from, to).map_err(failed) } else { Ok(()) };
        }
        let said = String::from_utf8_lossy(&done.stderr).into_owned();
        Err(Stop::of_course(&unit.error).with_details(said))
    }
}

fn failed(error: io::Error) -> Stop {
    machine::fault("cannot build the course's labs", error)
}
