//! Compiles and links one program of a submission in Rust.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, BufReader};
use std::path::{Path, PathBuf};

use protocol::Locks;

use super::cache::PROGRAM;
use super::code::Code;
use super::incremental::{CACHE, Workshop};
use super::lock_rules::LockSearch;
use super::prebuilt::{CONTRACTS, Prebuilt};
use super::rust::{RustBuilder, library_arguments, variables};
use super::rustc::{
    self, Call, CompileError, NotBuilt, as_if_in, in_folder, library_file, link_to, option,
};
use super::sources::Sources;
use crate::machine;
use crate::terminal::Activity;

/// Name of the folder with the sources, beside the program.
const SOURCE: &str = "source";
/// The source of the program's `main`, which is ours.
pub(super) const MAIN: &str = "main.rs";
/// The locks that were found in the submission's code, for whoever judges it.
pub(super) const LOCKS: &str = "locks.json";
/// The compiler's text of the submission's code (LLVM IR).
const CODE: &str = "code.ll";

/// Replaces the usual flags for a debugger. `debug_assert!` stays off, as in the run that failed.
/// gdb reads a whole unit for each breakpoint and each server, so units are small.
pub(super) const FOR_DEBUGGER: [&str; 4] =
    ["opt-level=0", "debuginfo=full", "debug-assertions=off", "codegen-units=256"];

/// Most bytes of the compiler's text of the code; the reference's weather stations take 13 MiB.
const MOST_CODE: u64 = 256 << 20;

/// The parts that a program is made of.
pub(super) struct Parts<'a> {
    /// The toolkit's libraries.
    pub(super) prebuilt: &'a Prebuilt,
    /// The name that people see, and that the program's folder begins with.
    pub(super) name: String,
    /// Sources to be compiled to the submission's library; none when it is there already.
    pub(super) sources: Option<Sources>,
    /// Libraries that the sources use: name in the source, file.
    pub(super) uses: Vec<(String, PathBuf)>,
    /// The submission's library, where it is there already.
    pub(super) library: Option<PathBuf>,
    /// The folder in which the sources are compiled [incrementally](super::incremental), if any.
    pub(super) workshop: Option<PathBuf>,
}

/// A program in the making.
pub(super) struct Stage<'a> {
    pub(super) builder: &'a RustBuilder<'a>,
    pub(super) parts: &'a Parts<'a>,
    /// Where it is made.
    pub(super) here: &'a Path,
    /// Where it will be.
    pub(super) folder: &'a Path,
}

impl Stage<'_> {
    fn activity(&self) -> Activity {
        if self.builder.shows {
            Activity::new(format!("building `{}`", self.parts.name))
        } else {
            Activity::unseen()
        }
    }

    pub(super) fn build(&self) -> Result<(), NotBuilt> {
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
            // The reference solutions use only the runtime's locks, so they are not searched.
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
    pub(super) fn join(&self, node: &Path, harness: &Path) -> Result<(), NotBuilt> {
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
            // The search is written for optimized code, so `LAB_UNOPTIMIZED` does not apply.
            arguments.extend(option("-C", "opt-level=2"));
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
