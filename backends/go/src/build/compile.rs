//! Compiles the test binary of a lab, and the programs and plugins that its tests start.
//!
//! Linking takes most of the time. So the last executable of each is kept, under a hash of all that
//! it is made of.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs;
use std::io;
use std::num::NonZero;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::Duration;

use sha2::{Digest, Sha256};

use super::command::{Answer, Go};
use super::dependencies::COPIES;
use super::fetch::Fetched;
use super::lab::{Lab, name};
use super::{GoBuilder, judge, stage};
use crate::cache::PROGRAM;
use crate::cache::{short_name, touch};
use crate::exit::{MACHINE, Result, Stop};
use crate::machine;

/// Time to compile a submission, once Go's own library is compiled; and with C, for which that
/// is compiled again.
const TIMEOUT: Duration = Duration::from_mins(3);
const TIMEOUT_WITH_C: Duration = Duration::from_mins(10);

/// The folder of a stage with the executables.
const MADE: &str = "made";

/// Kinds of executables, in the order in which they are built.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Program,
    /// A program that loads plugins.
    Host,
    Plugin,
    Test,
}

/// An executable to be built.
struct Target<'a> {
    kind: Kind,
    package: &'a str,
    /// Where it is kept for the next time.
    kept: Option<PathBuf>,
}

/// The file in `stage` that the `package` of `lab` is compiled to.
pub(super) fn made(stage: &Path, lab: &Lab, package: &str) -> PathBuf {
    // Some code knows by this ending that it is being tested.
    let test = || Path::new(PROGRAM).with_extension("test");
    let file = if package == lab.package { test() } else { name(package.as_ref()) };
    stage.join(MADE).join(file)
}

impl GoBuilder<'_> {
    /// Has `go` compile `lab` in the folder `stage`, as far as the first error.
    pub(super) fn compile(&self, lab: &Lab, stage: &Path, judge: &Path) -> Result<Answer> {
        let failed = |error: io::Error| self.failed(&error);
        fs::create_dir_all(stage.join(MADE)).map_err(failed)?;
        let mut targets = self.targets(lab);
        targets.retain(|Target { package, kept, .. }| {
            kept.as_ref().is_none_or(|kept| take(kept, &made(stage, lab, package)).is_err())
        });
        if targets.is_empty() {
            return Ok(Answer::FINE);
        }
        let sources = stage.join(stage::SOURCES);
        stage::write(lab, self, stage, judge).map_err(failed)?;
        let fetched = (!lab.foreign.is_empty()).then(|| self.fetch(lab, &sources)).transpose()?;
        let modules = match fetched {
            None => None,
            Some(Fetched::Into(cache)) => Some(cache),
            Some(Fetched::Refused(answer)) => return Ok(answer),
        };
        if modules.is_some() && self.runtime.is_some() {
            self.count_in_dependencies(lab, &sources)?;
        }
        let reads: Vec<&Path> = lab.settings.local.iter().map(|it| &**it).chain([judge]).collect();
        let folder = &sources.join(lab.staged(lab.graded.as_ref()));
        fs::create_dir_all(folder).map_err(failed)?;
        let go = Go { reads: &reads, modules: modules.as_deref(), ..Go::new(self, folder, stage) };
        let options = self.options(judge, stage)?;
        // A plugin fits only a program with the very same packages.
        let loads_plugins = lab.imports(&lab.package, "plugin");
        for same in targets.chunk_by(|one, other| one.kind == other.kind) {
            let kind = same[0].kind;
            if kind == Kind::Test || loads_plugins {
                stage::put_harness_first(lab, stage).map_err(failed)?;
            }
            let needs_c = match kind {
                Kind::Program => false,
                Kind::Host | Kind::Plugin => true,
                Kind::Test => loads_plugins,
            };
            let timeout = if needs_c { TIMEOUT_WITH_C } else { TIMEOUT };
            let go = Go { uses_c: self.race || needs_c, timeout, ..go };
            let answer = build(&go, lab, same, &options)?;
            if !answer.is_ok {
                return if needs_c { check_c(&go).and(Ok(answer)) } else { Ok(answer) };
            }
            for Target { package, kept, .. } in same {
                // Without it, the next build takes longer.
                let _ = kept.as_ref().map(|kept| keep(&made(stage, lab, package), kept));
            }
        }
        let _ = [sources, stage.join(COPIES)].map(fs::remove_dir_all);
        Ok(Answer::FINE)
    }

    /// The options of `go` for all executables of a lab.
    fn options(&self, judge: &Path, stage: &Path) -> Result<Vec<OsString>> {
        // Without what only debuggers read, it takes a fifth less time.
        // With C, `os/user` would look for the run's user in files that the sandbox hides.
        let options = ["-trimpath", "-ldflags=-w", "-mod=readonly", "-tags=osusergo"];
        let mut options: Vec<OsString> = options.map(OsString::from).into();
        options.extend(self.on_runtime(judge, stage)?);
        options.extend(self.race.then(|| judge::RACE.into()));
        Ok(options)
    }

    fn targets<'a>(&self, lab: &'a Lab) -> Vec<Target<'a>> {
        let mut kinds = BTreeMap::from([(&*lab.package, Kind::Test)]);
        for program in &lab.programs {
            let kind = match (program.is_plugin, lab.imports(&program.package, "plugin")) {
                (true, _) => Kind::Plugin,
                (false, true) => Kind::Host,
                (false, false) => Kind::Program,
            };
            kinds.insert(&program.package, kind);
        }
        let loads_plugins = lab.imports(&lab.package, "plugin");
        let target = |(package, kind): (&'a str, Kind)| {
            let mut slot = Sha256::new_with_prefix(self.key());
            let home = lab.root.join(&lab.home.folder);
            slot.update(format!("{} {package} {loads_plugins}", home.display()));
            slot.update([u8::from(lab.played.is_some())]);
            let mut content = Sha256::new();
            lab.hash_of(package, &mut content);
            let slot = self.target.join(format!("programs/go-{}", short_name(slot)));
            // The executables of a whole class would fill a disk.
            Target { kind, package, kept: self.shows.then(|| slot.join(short_name(content))) }
        };
        let mut targets: Vec<_> = kinds.into_iter().map(target).collect();
        targets.sort_by_key(|target| target.kind);
        targets
    }
}

/// Builds `targets` of one kind.
fn build(go: &Go<'_>, lab: &Lab, targets: &[Target<'_>], options: &[OsString]) -> Result<Answer> {
    let call = |words: &[&str], output: PathBuf, targets: &[Target<'_>]| {
        let mut arguments: Vec<OsString> = words.iter().map(OsString::from).collect();
        arguments.extend(options.iter().cloned());
        arguments.extend(lab.vendor_language(&go.builder.toolchain).map(OsString::from));
        arguments.extend(["-o".into(), output.into()]);
        arguments.extend(targets.iter().map(|target| target.package.into()));
        go.call(arguments)
    };
    let alone = |words: &[&str], target: &Target<'_>| {
        call(words, made(go.stage, lab, target.package), std::slice::from_ref(target))
    };
    match targets[0].kind {
        Kind::Program | Kind::Host => call(&["build"], go.stage.join(MADE), targets),
        Kind::Test => alone(&["test", "-c", "-vet=off"], &targets[0]),
        Kind::Plugin => {
            // `go` links one at a time. The first compiles what all of them import.
            let plugin = |target| alone(&["build", "-buildmode=plugin"], target);
            let cores = thread::available_parallelism().map_or(1, NonZero::get);
            for some in [&targets[..1]].into_iter().chain(targets[1..].chunks(cores)) {
                let answers = machine::at_once(some, plugin)?;
                let is_fine = |answer: &Result<Answer>| answer.as_ref().is_ok_and(|it| it.is_ok);
                if let Some(failed) = answers.into_iter().find(|answer| !is_fine(answer)) {
                    return failed;
                }
            }
            Ok(Answer::FINE)
        }
    }
}

/// Blames the machine if `go` cannot link a program with C that has nothing of a lab in it.
fn check_c(go: &Go<'_>) -> Result<()> {
    let file = go.stage.join("c.go");
    let text = "package main\n\nimport _ \"plugin\"\n\nfunc main() {}\n";
    fs::write(&file, text).map_err(|error| go.builder.failed(&error))?;
    let output = go.stage.join("c").into();
    let answer = go.call(["build".into(), "-trimpath".into(), "-o".into(), output, file.into()])?;
    let why = format!("the lab's plugins need a C compiler that works ({})", judge::C_COMPILER);
    if answer.is_ok { Ok(()) } else { Err(Stop::new(MACHINE, why)) }
}

/// Gives the executable that was `kept` a second name, which stays if another build replaces it.
fn take(kept: &Path, made: &Path) -> io::Result<()> {
    fs::hard_link(kept, made)?;
    touch(kept.parent().unwrap_or(kept));
    Ok(())
}

/// Keeps the executable that was `made`, in place of its last version.
fn keep(made: &Path, kept: &Path) -> io::Result<()> {
    let slot = kept.parent().unwrap_or(kept);
    let _ = fs::remove_dir_all(slot);
    fs::create_dir_all(slot)?;
    fs::hard_link(made, kept)
}
