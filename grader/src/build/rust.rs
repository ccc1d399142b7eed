//! From a submission's sources to the program that runs its tests.
//!
//! ```text
//! sources ─► refusals? ─► known already? ─► staged ─► compiled ─► looked at ─► linked ─► kept
//! ```
//!
//! The key is a hash of all that the program is made of, so a program never changes under whoever
//! uses it, and a class does not build the same thing twice.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, BufReader};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use backend::refusal::refused;
use confine::Sandbox;
use protocol::{Isolation, Locks};
use sha2::{Digest, Sha256};

use super::artifacts::Artifacts;
use super::cache::{PROGRAM, keep, prune, short_name, touch};
use super::code::Code;
use super::incremental::{CACHE, Workshop};
use super::lock_rules::LockSearch;
use super::manifest::{Manifest, Refusal};
use super::prebuilt::{CONTRACTS, Prebuilt};
use super::rustc::{
    self, Call, CompileError, NotBuilt, as_if_in, in_folder, library_file, link_to, option,
};
use super::sources::Sources;
use super::{COURSE, course_terms};
use crate::exit::{Result, SETUP, Stop};
use crate::machine;
use crate::package::Package;
use crate::plan::Base;
use crate::plan::toolkit::Toolkit;
use crate::settings::BuildSettings;
use crate::signals::Interrupt;
use crate::terminal::Activity;

/// All that is needed to build submissions.
pub(crate) struct RustBuilder<'a> {
    /// The toolkit.
    pub(crate) toolkit: &'a Toolkit,
    /// The judge, and the libraries to link to.
    pub(crate) artifacts: &'a Artifacts<'a>,
    /// How the compiler is confined.
    pub(crate) sandbox: &'a Sandbox,
    /// The course's settings for builds: what it allows.
    pub(crate) settings: &'a BuildSettings,
    /// When to stop.
    pub(crate) interrupt: &'a Interrupt,
    /// Whether to show what is being done.
    pub(crate) shows: bool,
    /// Whether to compile for a debugger: with variables, and without optimization.
    pub(crate) for_debugger: bool,
    /// The toolchain that the settings name for Go.
    pub(crate) go: Option<&'a Path>,
}

/// The parts that a program is made of.
struct Parts<'a> {
    /// The toolkit's libraries.
    prebuilt: &'a Prebuilt,
    /// The name that people see, and that the program's folder begins with.
    name: String,
    /// Sources to be compiled to the submission's library; none when it is there already.
    sources: Option<Sources>,
    /// Libraries that the sources use: name in the source, file.
    uses: Vec<(String, PathBuf)>,
    /// The submission's library, where it is there already.
    library: Option<PathBuf>,
    /// The folder in which the sources are compiled [incrementally](super::incremental), if any.
    workshop: Option<PathBuf>,
}

/// The programs of a submission.
pub(crate) struct Programs {
    /// The program that hosts its servers.
    pub(crate) node: PathBuf,
    /// The judge with the submission linked in, where runs have one process.
    pub(crate) joined: Option<PathBuf>,
}

/// Name of the folder with the sources, beside the program.
const SOURCE: &str = "source";
/// The source of the program's `main`, which is ours.
const MAIN: &str = "main.rs";
/// The locks that were found in the submission's code, for whoever judges it.
const LOCKS: &str = "locks.json";
/// The compiler's text of the submission's code (LLVM IR).
const CODE: &str = "code.ll";

/// Replaces the usual flags for a debugger. `debug_assert!` stays off, as in the run that failed.
/// gdb reads a whole unit for each breakpoint and each server, so units are small.
const FOR_DEBUGGER: [&str; 4] =
    ["opt-level=0", "debuginfo=full", "debug-assertions=off", "codegen-units=256"];

/// Version of the key: after a change here, every program is made anew.
const KEY_VERSION: u8 = 6;

impl<'a> RustBuilder<'a> {
    /// One that shows nothing, since several submissions are built at a time.
    pub(crate) fn quiet(artifacts: &'a Artifacts<'a>, base: &'a Base) -> Self {
        let Artifacts { toolkit, settings, interrupt, .. } = *artifacts;
        let (sandbox, for_debugger) = (&base.sandbox, base.for_debugger);
        let go = base.settings.go.toolchain.as_deref();
        Self { toolkit, artifacts, sandbox, settings, interrupt, shows: false, for_debugger, go }
    }
}

impl RustBuilder<'_> {
    /// All that a program depends on besides the submission, in words.
    pub(crate) fn terms(&self) -> Result<Vec<(&'static str, String)>> {
        let mut terms = vec![
            ("sandbox", self.sandbox.mode().to_string()),
            ("build.allow-unsafe", self.settings.allow_unsafe.to_string()),
            ("build.dependencies", self.settings.dependencies.to_string()),
        ];
        terms.extend(self.artifacts.terms()?);
        terms.extend(course_terms(self.settings)?.map(|course| (COURSE, course)));
        Ok(terms)
    }

    /// The programs of the submission in `package`, for runs with this isolation.
    pub(crate) fn programs(&self, package: &Package, isolation: Isolation) -> Result<Programs> {
        let refused = |refusals: Vec<Refusal>| refused(&package.name, &package.path, &refusals);
        let sources = Sources::read(&package.path).map_err(refused)?;
        let prebuilt = match isolation {
            Isolation::Full => self.artifacts.node_side()?,
            Isolation::Auto | Isolation::None => self.artifacts.both_sides()?,
        };
        let uses = uses(&sources, prebuilt).map_err(refused)?;
        let name = sources.manifest.name.clone();
        let workshop = self.workshop_of(package, &sources, &prebuilt.library_folder);
        let parts = Parts { prebuilt, name, sources: Some(sources), uses, library: None, workshop };
        self.make_all(&parts, isolation)
            .map_err(|why| why.stop(|error| does_not_build(package, &error)))
    }

    /// The parts of a program whose submission implements nothing.
    fn nothing(&self) -> Result<Parts<'_>> {
        let text = "[package]\nname = \"nothing\"\nedition = \"2024\"\n[dependencies]\ncontracts = \
                    \"*\"\n";
        let library = "pub fn submission() -> contracts::Submission {\n    \
                       contracts::Submission::new(\"nothing\")\n}\n";
        let manifest = Manifest::parse(text, None).expect("a plain manifest");
        let files = vec![
            (Manifest::FILE.into(), text.to_owned()),
            (manifest.library.clone(), library.to_owned()),
        ];
        let sources = Sources { manifest, files, rustfmt: None };
        let prebuilt = self.artifacts.node_side()?;
        let uses = uses(&sources, prebuilt)
            .map_err(|refusals| broken(CompileError::Other(refusals[0].to_string())))?;
        let (name, sources) = ("nothing".into(), Some(sources));
        Ok(Parts { prebuilt, name, sources, uses, library: None, workshop: None })
    }

    /// Compiles, links and starts a submission that implements nothing. It is never taken from the
    /// cache, which would say nothing about today's compiler and linker.
    pub(super) fn try_sample(&self) -> Result<()> {
        let failed = |error: io::Error| machine::fault("cannot build", error);
        let all = self.toolkit.programs();
        std::fs::create_dir_all(&all).map_err(failed)?;
        machine::check_folder(&all)?;
        let stage = tempfile::Builder::new().prefix("trial-").tempdir_in(&all).map_err(failed)?;
        let (parts, folder) = (self.nothing()?, stage.path());
        let stage = Stage { builder: self, parts: &parts, here: folder, folder };
        stage.build().map_err(|why| why.stop(broken))?;
        self.built(&folder.join(PROGRAM)).map(drop)
    }

    /// The programs of the toolkit's own solutions.
    pub(crate) fn reference(&self, isolation: Isolation) -> Result<Programs> {
        let missing = || Stop::new(SETUP, "this toolkit has no reference solutions");
        let prebuilt = self.artifacts.both_sides()?;
        let library = prebuilt.reference.clone().ok_or_else(missing)?;
        let parts = Parts {
            prebuilt,
            name: "reference".into(),
            sources: None,
            uses: Vec::new(),
            library: Some(library),
            workshop: None,
        };
        let broken = |error: CompileError| {
            let (why, details) = error.told();
            machine::fault("the toolkit's reference does not link", why).with_details(details)
        };
        self.make_all(&parts, isolation).map_err(|why| why.stop(broken))
    }

    /// The isolated runs keep their own program, so that addresses, and with them the order of some
    /// hash maps, are those of a run that is graded.
    fn make_all(&self, parts: &Parts<'_>, isolation: Isolation) -> Result<Programs, NotBuilt> {
        #[expect(clippy::redundant_closure_for_method_calls, reason = "it takes any lifetime")]
        let node = self.make(parts, &parts.prebuilt.node, |stage| stage.build())?;
        if isolation == Isolation::Full {
            return Ok(Programs { node, joined: None });
        }
        let harness = &parts.prebuilt.suites().harness;
        let joined = self.make(parts, harness, |stage| stage.join(&node, harness))?;
        Ok(Programs { node, joined: Some(joined) })
    }

    /// Returns the program that has its `main` from the library `host`, and lets `build` make it
    /// unless it is there.
    fn make(
        &self,
        parts: &Parts<'_>,
        host: &Path,
        build: impl FnOnce(&Stage<'_>) -> Result<(), NotBuilt>,
    ) -> Result<PathBuf, NotBuilt> {
        let failed = |error: io::Error| {
            let folder = self.toolkit.target();
            machine::fault(format_args!("cannot build in {}", folder.display()), error)
        };
        let all = self.toolkit.programs();
        std::fs::create_dir_all(&all).map_err(failed)?;
        let folder = all.join(format!("{}-{}", parts.name, self.key(parts, host).map_err(failed)?));
        let program = folder.join(PROGRAM);
        if program.is_file() {
            touch(&folder);
            return Ok(program);
        }
        prune(&all);
        let stage =
            tempfile::Builder::new().prefix("building-").tempdir_in(&all).map_err(failed)?;
        build(&Stage { builder: self, parts, here: stage.path(), folder: &folder })?;
        keep(stage, &folder).map_err(failed)?;
        Ok(program)
    }

    /// A hash of everything that the program is made of.
    fn key(&self, parts: &Parts<'_>, host: &Path) -> io::Result<String> {
        let mut hash = Sha256::new();
        let mut add = |bytes: &[u8]| {
            hash.update((bytes.len() as u64).to_le_bytes());
            hash.update(bytes);
        };
        add(&[KEY_VERSION, u8::from(self.settings.allow_unsafe)]);
        if self.for_debugger {
            add(FOR_DEBUGGER.concat().as_bytes());
        }
        if parts.workshop.is_some() {
            add(CACHE.as_bytes());
        }
        // What a compiler that is not confined has read, a confined one might not have.
        add(self.sandbox.mode().to_string().as_bytes());
        add(parts.prebuilt.compiler.sysroot.as_os_str().as_encoded_bytes());
        let libraries = parts.uses.iter().map(|(_, file)| file).chain(&parts.library);
        for file in libraries.map(PathBuf::as_path).chain([host]) {
            let found = file.metadata()?;
            let changed =
                found.modified()?.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
            // Programs stay valid in a copy of the whole folder.
            let file = file.strip_prefix(self.toolkit.target()).unwrap_or(file);
            add(file.as_os_str().as_encoded_bytes());
            add(&found.len().to_le_bytes());
            add(&changed.as_nanos().to_le_bytes());
        }
        for (name, _) in &parts.uses {
            add(name.as_bytes());
        }
        for (file, text) in parts.sources.iter().flat_map(|sources| &sources.files) {
            add(file.as_os_str().as_encoded_bytes());
            add(text.as_bytes());
        }
        Ok(short_name(hash))
    }
}

/// A program in the making.
struct Stage<'a> {
    builder: &'a RustBuilder<'a>,
    parts: &'a Parts<'a>,
    /// Where it is made.
    here: &'a Path,
    /// Where it will be.
    folder: &'a Path,
}

impl Stage<'_> {
    fn activity(&self) -> Activity {
        if self.builder.shows {
            Activity::new(format!("building `{}`", self.parts.name))
        } else {
            Activity::unseen()
        }
    }

    fn build(&self) -> Result<(), NotBuilt> {
        let mut activity = self.activity();
        let Some(Ok(workshop)) = self.parts.workshop.as_deref().map(Workshop::enter) else {
            return self.build_in(None, &mut activity);
        };
        match self.build_in(Some(workshop.folder), &mut activity) {
            // The earlier work may be damaged, or the file system unfit for it.
            Err(NotBuilt::Source(error)) if !names_a_line(&error) => {
                workshop.forget();
                self.build_in(None, &mut activity)
            }
            built => built,
        }
    }

    /// Builds the program, and compiles in the `workshop` if there is one.
    fn build_in(&self, workshop: Option<&Path>, activity: &mut Activity) -> Result<(), NotBuilt> {
        let failed = |error: io::Error| {
            let here = self.here.display();
            machine::fault(format_args!("cannot write the sources to {here}"), error)
        };
        let place = workshop.unwrap_or(self.here);
        self.write_sources(place).map_err(failed)?;
        let (library, locks) = match (&self.parts.sources, &self.parts.library) {
            (Some(sources), _) => {
                activity.at("compiling");
                // A debugged run gets the locks of the usual program.
                let search = LockSearch::of(sources).filter(|_| !self.builder.for_debugger);
                self.compile(sources, workshop, search.is_some())?;
                let [made, library] =
                    [place, self.here].map(|it| library_file(it, &sources.manifest.crate_name));
                std::fs::rename(made, &library)
                    .map_err(|error| machine::fault("cannot move a library", error))?;
                (library, search.map(|search| self.locks(&search)).transpose()?.unwrap_or_default())
            }
            // What is ours takes none.
            (None, Some(library)) => (library.clone(), Locks::default()),
            (None, None) => unreachable!("a program has sources or a library"),
        };
        activity.at("linking");
        // A linker takes a text for a script of its own, which may put anything into the program.
        // So while it works, nothing that the submission's author wrote is within its reach.
        std::fs::remove_dir_all(place.join(SOURCE)).map_err(failed)?;
        let found = serde_json::to_vec(&locks).map_err(|error| failed(error.into()))?;
        std::fs::write(self.here.join(LOCKS), found).map_err(failed)?;
        self.link(&library, ("node", &self.parts.prebuilt.node))?;
        self.write_sources(self.here).map_err(failed)?;
        // The debugging information names the place in which they were compiled.
        Ok(workshop.map_or(Ok(()), |it| self.write_sources(it)).map_err(failed)?)
    }

    /// Links the library of the program `node` with the judge's, `harness`.
    fn join(&self, node: &Path, harness: &Path) -> Result<(), NotBuilt> {
        let mut activity = self.activity();
        activity.waits("linking it with the suites");
        let Some(sources) = &self.parts.sources else {
            let library = self.parts.library.as_ref().expect("a program has sources or a library");
            return self.link(library, ("harness", harness));
        };
        // The linker is not to reach the sources that lie beside the library.
        let name = &sources.manifest.crate_name;
        let (there, here) =
            (library_file(node.parent().unwrap_or(node), name), library_file(self.here, name));
        std::fs::copy(&there, &here)
            .map_err(|error| machine::fault("cannot copy a library", error))?;
        self.link(&here, ("harness", harness))
    }

    /// Writes the submission's sources into `place`.
    fn write_sources(&self, place: &Path) -> io::Result<()> {
        let source = place.join(SOURCE);
        std::fs::create_dir(&source)?;
        match &self.parts.sources {
            Some(sources) => sources.write(&source),
            None => Ok(()),
        }
    }

    /// Compiles the submission's library, and if it `is_searched` also to the text of its code.
    fn compile(
        &self,
        sources: &Sources,
        workshop: Option<&Path>,
        is_searched: bool,
    ) -> Result<(), NotBuilt> {
        let place = workshop.unwrap_or(self.here);
        let Parts { uses, prebuilt, .. } = self.parts;
        let mut arguments = rustc::messages();
        arguments.extend(library_arguments(sources, uses, prebuilt, self.builder.settings));
        arguments.extend(option("--emit", "link"));
        arguments.extend(option("--out-dir", place));
        if workshop.is_some() {
            arguments.extend(option("-C", in_folder("incremental", &place.join(CACHE))));
            // An edit costs the units that it touches.
            arguments.extend(option("-C", "codegen-units=256"));
        } else {
            arguments.extend(as_if_in(self.here, self.folder));
        }
        if self.builder.for_debugger {
            arguments.extend(FOR_DEBUGGER.into_iter().flat_map(|flag| option("-C", flag)));
        }
        if is_searched {
            // Of one unit there is one text.
            arguments.extend(option("-C", "codegen-units=1"));
            // With less, a program does not know the symbols of its functions.
            arguments.extend(option("-C", "debuginfo=limited"));
            arguments.extend(option("--emit", in_folder("llvm-ir", &self.here.join(CODE))));
        }
        let call = Call {
            folder: &place.join(SOURCE),
            output: place,
            libraries: &self.parts.prebuilt.library_folder,
            variables: &variables(&sources.manifest),
            ..self.call(arguments)
        };
        call.carry_out(self.builder.interrupt)
    }

    /// The locks in the submission's code that the runtime does not see.
    fn locks(&self, search: &LockSearch) -> Result<Locks, NotBuilt> {
        let failed = |error: io::Error| machine::fault("cannot read the compiled code", error);
        let file = self.here.join(CODE);
        if file.metadata().map_err(failed)?.len() > MOST_CODE {
            let why = format!("its compiled code is longer than {} MiB", MOST_CODE >> 20);
            return Err(CompileError::Other(why).into());
        }
        let text = BufReader::new(File::open(&file).map_err(failed)?);
        let code = Code::read(text).map_err(failed)?;
        std::fs::remove_file(file).map_err(failed)?;
        Ok(search.run(&code))
    }

    /// Links `library` into a program whose `main` is that of `host`: a crate's name and its file.
    fn link(&self, library: &Path, (name, host): (&str, &Path)) -> Result<(), NotBuilt> {
        let main = format!(
            "fn main() -> std::process::ExitCode {{\n    \
             let submission: fn() -> contracts::Submission = submission::submission;\n    \
             {name}::main(submission)\n}}\n"
        );
        std::fs::write(self.here.join(MAIN), main)
            .map_err(|error| machine::fault("cannot link", error))?;
        let prebuilt = self.parts.prebuilt;
        let mut arguments = rustc::messages();
        arguments.extend(rustc::flags("2024"));
        arguments.extend(option("--crate-name", PROGRAM));
        arguments.extend(option("--crate-type", "bin"));
        // Each run starts the program, at fixed addresses anyway: nothing is to be relocated then.
        arguments.extend(option("-C", "relocation-model=static"));
        arguments.extend(option("-o", self.here.join(PROGRAM)));
        arguments.extend(option("-L", in_folder("dependency", &prebuilt.folder)));
        arguments.extend(link_to(name, host));
        // With another type, a submission could bring hosts of its own.
        arguments.extend(link_to(CONTRACTS, &prebuilt.contracts));
        arguments.extend(link_to("submission", library));
        arguments.push(MAIN.into());
        let reads = self.parts.library.iter().cloned().chain([host.to_owned()]).collect();
        let call = Call { reads, ..self.call(arguments) };
        call.carry_out(self.builder.interrupt)
    }

    /// A call of the compiler that may read all libraries, as the linker must.
    fn call(&self, arguments: Vec<OsString>) -> Call<'_> {
        let (prebuilt, sandbox) = (self.parts.prebuilt, self.builder.sandbox);
        Call {
            tool: "rustc",
            compiler: &prebuilt.compiler,
            sandbox,
            folder: self.here,
            output: self.here,
            libraries: &prebuilt.folder,
            reads: Vec::new(),
            arguments,
            variables: &[],
        }
    }
}

/// Whether the compiler blames a line of a source.
fn names_a_line(error: &CompileError) -> bool {
    matches!(error, CompileError::Errors(it) if !it.mistakes_in(Path::new("")).is_empty())
}

/// The libraries that `sources` uses: name in the source, file.
pub(super) fn uses(
    sources: &Sources,
    prebuilt: &Prebuilt,
) -> Result<Vec<(String, PathBuf)>, Vec<Refusal>> {
    let (mut uses, mut refusals) = (Vec::new(), Vec::new());
    for dependency in &sources.manifest.dependencies {
        match prebuilt.find(dependency) {
            Ok(library) => uses.push((dependency.name.clone(), library.file.clone())),
            Err(refusal) => refusals.push(refusal),
        }
    }
    if refusals.is_empty() { Ok(uses) } else { Err(refusals) }
}

/// The locks of a submission that the runtime does not see, as they were found when this program
/// was made of it.
pub(crate) fn locks_of(program: &Path) -> Result<Locks> {
    let file = program.with_file_name(LOCKS);
    let locks = std::fs::read(&file).and_then(|text| Ok(serde_json::from_slice(&text)?));
    locks.map_err(|error| machine::fault(format_args!("cannot read {}", file.display()), error))
}

/// Most bytes of the compiler's text of the code; the reference's weather stations take 13 MiB.
const MOST_CODE: u64 = 256 << 20;

/// Arguments for the library of a submission, the same for the compiler and for the linter.
pub(super) fn library_arguments(
    sources: &Sources,
    uses: &[(String, PathBuf)],
    prebuilt: &Prebuilt,
    settings: &BuildSettings,
) -> Vec<OsString> {
    let manifest = &sources.manifest;
    let mut arguments = rustc::flags(&manifest.edition);
    arguments.extend(option("--crate-name", &manifest.crate_name));
    arguments.extend(option("--crate-type", "lib"));
    arguments.extend(option("-C", "metadata=submission"));
    arguments.extend(option("-L", in_folder("dependency", &prebuilt.library_folder)));
    if !settings.allow_unsafe {
        for lint in UNSAFE {
            arguments.extend(option("-F", lint));
        }
    }
    for feature in &manifest.features {
        arguments.extend(option("--cfg", format!("feature={feature:?}")));
    }
    for (name, file) in uses {
        arguments.extend(link_to(name, file));
    }
    // Whatever it is called, it is no option, and no file of options; places are shown without the
    // dot.
    arguments.extend(option("--remap-path-prefix", ".="));
    arguments.push(Path::new(".").join(&manifest.library).into());
    arguments
}

/// The lints that find unsafe code. Before edition 2024, the first one does not find a block of
/// foreign functions, even where it names a file for the linker.
const UNSAFE: [&str; 2] = ["unsafe_code", "missing_unsafe_on_extern"];
/// The compiler's codes for a name that it does not find.
const NOT_FOUND: &[&str] = &["E0425", "E0603"];

/// The variables that cargo sets for a package that it builds, as far as they say something of it.
pub(super) fn variables(manifest: &Manifest) -> Vec<(&'static str, String)> {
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

/// The end of a command that cannot even build a submission of ours.
fn broken(error: CompileError) -> Stop {
    let (why, details) = error.told();
    machine::fault("the toolkit's suites do not link", why).with_details(details)
}

/// The end of a command whose submission does not compile.
fn does_not_build(package: &Package, error: &CompileError) -> Stop {
    let Package { name, path } = package;
    let (mut why, mut details) = error.told();
    let is = |code: &&str| matches!(error, CompileError::Errors(diagnosis) if diagnosis.has(code));
    if UNSAFE.iter().any(is) {
        why += "; this course does not accept unsafe code";
    } else if NOT_FOUND.iter().any(is) && why.contains("submission") {
        why += "; its lib.rs needs `pub fn submission() -> contracts::Submission`";
    }
    let mut mistakes = match error {
        CompileError::Errors(diagnosis) => diagnosis.mistakes_in(path),
        CompileError::Other(_) => Vec::new(),
    };
    // The compiler shows a file of ours, and how to change that.
    if mistakes.iter().any(|mistake| mistake.file == path.join(MAIN)) {
        details.clear();
        mistakes.clear();
    }
    let message = format!("`{name}` in {} does not build: {why}", path.display());
    Stop::does_not_build(message).with_details(details).with_mistakes(mistakes)
}
