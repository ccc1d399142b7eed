//! Compiles a course's own crates, and links a judge with them.
//!
//! They are compiled against the prebuilt libraries, as a submission is, which takes seconds. They
//! are the instructor's, so the compiler is not confined.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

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
        hash.update(format!("{:?}", course::files(folder).map_err(Stop::usage)?));
    }
    Ok(hash)
}

/// Builds the crates in `folders` below `target`, unless they are there.
pub(super) fn build(folders: &[PathBuf], tools: Tools<'_>, target: &Path) -> Result<Course> {
    let failed = |error: io::Error| machine::fault("cannot build the course's labs", error);
    let crates: anyhow::Result<Vec<_>> = folders.iter().map(|it| course::crates(it)).collect();
    let crates = crates.map_err(Stop::usage)?.concat();
    let mut key = digest(folders)?;
    for file in tools.libraries.values() {
        let changed = file.metadata().and_then(|it| it.modified()).map_err(failed)?;
        key.update(format!("{} {changed:?}", file.display()));
    }
    let all = target.join("grader/courses");
    let folder = all.join(short_name(key));
    if !folder.join(JUDGE).is_file() {
        let _activity = Activity::new("building the course's labs".to_owned());
        fs::create_dir_all(&all).map_err(failed)?;
        prune(&all);
        let stage = tempfile::Builder::new().prefix("building-").tempdir_in(&all);
        let stage = stage.map_err(failed)?;
        tools.compile_all(&crates, stage.path())?;
        // Another grader may have made the same meanwhile.
        let moved = fs::rename(stage.path(), &folder);
        moved
            .or_else(|error| folder.join(JUDGE).is_file().then_some(()).ok_or(error))
            .map_err(failed)?;
    }
    touch(&folder);
    let file = |own: &Crate| library_file(&folder, &own.name.replace('-', "_"));
    let harness = library_file(&folder, LIBRARY);
    Ok(Course {
        apis: crates.iter().filter(|it| it.is_api).map(|it| (it.name.clone(), file(it))).collect(),
        files: crates.iter().map(file).chain([harness.clone()]).collect(),
        harness,
        judge: folder.join(JUDGE),
    })
}

impl Tools<'_> {
    fn compile_all(mut self, crates: &[Crate], out: &Path) -> Result<()> {
        let mut uses = [self.extern_of("contracts"), self.extern_of("harness")].concat();
        let mut labs = Vec::new();
        for own in crates {
            let name = own.name.replace('-', "_");
            self.compile(own, &name, out)?;
            self.libraries.insert(own.name.clone(), library_file(out, &name));
            if !own.is_api {
                self.only_for_suites.insert(own.name.clone());
                uses.extend(self.extern_of(&own.name));
                labs.push(format!("{name}::LAB"));
            }
        }
        let source = format!(
            "pub fn main(submission: fn() -> contracts::Submission) -> std::process::ExitCode {{\n\
             harness::main_with(&[{}], submission)\n}}\n",
            labs.join(", ")
        );
        let what = "a crate of tests in `labs` has no `pub const LAB: labkit::Lab`; add one";
        self.compile_text(what, (LIBRARY, "lib"), &source, uses, out)?;
        let source = "fn main() -> std::process::ExitCode {\n\
                      course::main(|| contracts::Submission::new(\"none\"))\n}\n";
        let mut uses = self.extern_of("contracts");
        uses.extend(link_to(LIBRARY, &library_file(out, LIBRARY)));
        self.compile_text("the course's judge does not link", (JUDGE, "bin"), source, uses, out)
    }

    fn extern_of(&self, package: &str) -> Vec<OsString> {
        link_to(&package.replace('-', "_"), &self.libraries[package]).into()
    }

    fn compile(&self, own: &Crate, name: &str, out: &Path) -> Result<()> {
        let file = own.folder.join(Manifest::FILE);
        let wrong = |why: String| Stop::usage(format!("{}: {why}", file.display()));
        if self.libraries.contains_key(&own.name) || [LIBRARY, JUDGE].contains(&name) {
            return Err(wrong(format!("there is a crate `{}` already; rename this one", own.name)));
        }
        let text = fs::read_to_string(&file).map_err(|error| wrong(error.to_string()))?;
        let manifest = Manifest::parse(&text, None).map_err(|all| wrong(all[0].why.clone()))?;
        let mut arguments = rustc::flags(&manifest.edition);
        for dependency in &manifest.dependencies {
            let package = &dependency.package;
            let missing = || {
                format!("`{package}` is in none of `labs`; add it there or to [build.dependencies]")
            };
            let library = self.libraries.get(package).ok_or_else(|| wrong(missing()))?;
            if own.is_api && self.only_for_suites.contains(package) {
                return Err(wrong(format!(
                    "submissions do not have `{package}`; move its use to suite/"
                )));
            }
            arguments.extend(link_to(&dependency.name, library));
        }
        // Places are then the same wherever the course lies, and so is what is built.
        arguments.extend(option("--remap-path-prefix", format!(".={}", own.name)));
        arguments.push(Path::new(".").join(&manifest.library).into());
        // From a copy of what an autograder gets, so that what builds here builds there.
        let copy = out.join("sources").join(name);
        for (path, text) in course::files(&own.folder).map_err(Stop::usage)? {
            let file = copy.join(path);
            let made = file.parent().map_or(Ok(()), fs::create_dir_all);
            made.and_then(|()| fs::write(file, text))
                .map_err(|why| machine::fault("cannot copy", why))?;
        }
        let what =
            format!("`{}` in `labs` cannot be built from {}", own.name, own.folder.display());
        let as_if = if own.is_api { APIS } else { SUITES };
        self.run(&what, (name, "lib"), arguments, (&copy, as_if), out)
    }

    fn compile_text(
        &self,
        what: &str,
        (name, kind): (&str, &str),
        source: &str,
        uses: Vec<OsString>,
        out: &Path,
    ) -> Result<()> {
        let file = format!("{name}.rs");
        fs::write(out.join(&file), source).map_err(|error| machine::fault("cannot link", error))?;
        let arguments = [rustc::flags("2024"), uses, vec![file.into()]].concat();
        self.run(what, (name, kind), arguments, (out, SUITES), out)
    }

    fn run(
        &self,
        what: &str,
        (name, kind): (&str, &str),
        arguments: Vec<OsString>,
        (folder, as_if): (&Path, &str),
        out: &Path,
    ) -> Result<()> {
        let mut command = Command::new(&self.rustc);
        command.current_dir(folder).args(["--crate-name", name, "--crate-type", kind]);
        // The judge tells the suite's code from the submission's by this folder.
        let real = folder.canonicalize().map_err(|error| machine::fault("cannot build", error))?;
        command.args(as_if_in(&real, Path::new(as_if)));
        for folder in [self.folder, out] {
            command.args(option("-L", in_folder("dependency", folder)));
        }
        let done = command.args(option("--out-dir", out)).args(arguments).output();
        let done = done.map_err(|error| machine::fault("cannot run rustc", error))?;
        if done.status.success() {
            return Ok(());
        }
        let said = String::from_utf8_lossy(&done.stderr).into_owned();
        Err(Stop::of_course(what).with_details(said))
    }
}
