//! From a submission's sources to the program that runs its tests.
//!
//! ```text
//! sources ─► refusals? ─► known already? ─► staged ─► compiled ─► looked at ─► linked ─► kept
//! ```
//!
//! The key is a hash of all that the program is made of, so a program never changes under whoever
//! uses it, and a class does not build the same thing twice.

use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use backend::refusal::refused;
use confine::Sandbox;
use protocol::{Isolation, Locks};
use sha2::{Digest, Sha256};

use super::artifacts::Artifacts;
use super::cache::{PROGRAM, keep, prune, short_name, touch};
use super::incremental::CACHE;
use super::manifest::{Manifest, Refusal};
use super::prebuilt::Prebuilt;
use super::rustc::{self, CompileError, NotBuilt, in_folder, link_to, option};
use super::sources::Sources;
use super::stage::{FOR_DEBUGGER, LOCKS, MAIN, Parts, Stage};
use super::{COURSE, course_terms};
use crate::exit::{Result, SETUP, Stop};
use crate::machine;
use crate::package::Package;
use crate::plan::Base;
use crate::plan::marking::Patterns;
use crate::plan::toolkit::Toolkit;
use crate::settings::BuildSettings;
use crate::signals::Interrupt;

/// All that is needed to build submissions.
pub struct RustBuilder<'a> {
    /// The toolkit.
    pub toolkit: &'a Toolkit,
    /// The judge, and the libraries to link to.
    pub artifacts: &'a Artifacts<'a>,
    /// How the compiler is confined.
    pub sandbox: &'a Sandbox,
    /// The course's settings for builds: what it allows.
    pub settings: &'a BuildSettings,
    /// When to stop.
    pub interrupt: &'a Interrupt,
    /// Whether to show what is being done.
    pub shows: bool,
    /// Whether to compile for a debugger: with variables, and without optimization.
    pub for_debugger: bool,
    /// The toolchain that the settings name for Go.
    pub go: Option<&'a Path>,
    /// The tests that a submission must not see outside their own runs.
    pub hidden: &'a Patterns,
}

/// The programs of a submission.
pub struct Programs {
    /// The program that hosts its servers.
    pub node: PathBuf,
    /// The judge with the submission linked in, where runs have one process.
    pub joined: Option<PathBuf>,
}

/// Version of the key: after a change here, every program is made anew.
const KEY_VERSION: u8 = 6;

impl<'a> RustBuilder<'a> {
    /// One that shows nothing, since several submissions are built at a time.
    pub fn quiet(artifacts: &'a Artifacts<'a>, base: &'a Base) -> Self {
        let Artifacts { toolkit, settings, interrupt, .. } = *artifacts;
        let (sandbox, for_debugger) = (&base.sandbox, base.for_debugger);
        let go = base.settings.go.toolchain.as_deref();
        Self {
            toolkit,
            artifacts,
            sandbox,
            settings,
            interrupt,
            shows: false,
            for_debugger,
            go,
            hidden: &base.hidden,
        }
    }
}

impl RustBuilder<'_> {
    /// All that a program depends on besides the submission, in words.
    pub fn terms(&self) -> Result<Vec<(&'static str, String)>> {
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
    pub fn programs(&self, package: &Package, isolation: Isolation) -> Result<Programs> {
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
    pub fn reference(&self, isolation: Isolation) -> Result<Programs> {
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
        if !rustc::optimizes() {
            add(b"unoptimized");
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
pub fn locks_of(program: &Path) -> Result<Locks> {
    let file = program.with_file_name(LOCKS);
    let locks = std::fs::read(&file).and_then(|text| Ok(serde_json::from_slice(&text)?));
    locks.map_err(|error| machine::fault(format_args!("cannot read {}", file.display()), error))
}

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
