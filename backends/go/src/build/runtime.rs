//! Go's runtime with a clock and a random source of its own, so that a run follows from its seed.
//!
//! `runtime/changes.toml` says what is changed in the toolchain's own sources, and why. The changes
//! were made for one version: where one of them does not fit, nothing is built.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fmt::Display;
use std::fs;
use std::io;
use std::path::Path;

use anyhow::{Context, ensure};
use serde::Deserialize;
use serde_json::json;
use sha2::{Digest, Sha256};

use super::toolchain::Toolchain;
use super::versions::{RELEASES, supported};
use crate::exit::{MACHINE, Result, Stop};
use crate::settings::GoClock;

/// Whether the changes were made for this machine.
const FITS_MACHINE: bool =
    cfg!(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")));

/// Go's name for this machine.
const ARCH: &str = if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" };

/// The changes, and the file of ours that stands in place of one of Go's.
const CHANGES: &str = go_source!("runtime/changes.toml");
const CLOCK: (&str, &str) = ("runtime/time_fake.go", go_source!("runtime/clock.go"));

/// Files that are added.
const ADDED: [(&str, &str); 18] = [
    ("os/grader_machine.go", go_source!("runtime/os_machine.go")),
    ("runtime/grader_blocking.go", go_source!("runtime/blocking.go")),
    ("runtime/grader_course.go", go_source!("runtime/course.go")),
    ("runtime/grader_fairness.go", go_source!("runtime/fairness.go")),
    ("runtime/grader_kernel.go", go_source!("runtime/kernel.go")),
    ("runtime/grader_locks.go", go_source!("runtime/locks.go")),
    ("runtime/grader_pace.go", go_source!("runtime/pace.go")),
    ("runtime/grader_probe.go", go_source!("runtime/probe.go")),
    ("runtime/grader_process.go", go_source!("runtime/process.go")),
    ("runtime/grader_record.go", go_source!("runtime/record.go")),
    ("runtime/grader_spin.go", go_source!("runtime/spin.go")),
    ("runtime/grader_tape.go", go_source!("runtime/tape.go")),
    ("runtime/grader_values.go", go_source!("runtime/values.go")),
    ("runtime/grader_watch.go", go_source!("runtime/watch.go")),
    ("runtime/grader_work.go", go_source!("runtime/work.go")),
    ("runtime/grader_world.go", go_source!("runtime/world.go")),
    ("syscall/grader_process.go", go_source!("runtime/syscall_process.go")),
    ("syscall/grader_temp.go", go_source!("runtime/syscall_temp.go")),
];

/// A further file, with what differs from version to version: since 1.26, and before.
const CALLS: &str = "runtime/grader_calls.go";
const CALLS_NOW: &str = go_source!("runtime/calls.go");
const CALLS_1_25: &str = go_source!("runtime/calls_1_25.go");

/// The folder with the changed files, and the list that tells Go about them.
const FOLDER: &str = "runtime";
const OVERLAY: &str = "overlay.json";

/// The files of Go's library that are changed, by their paths below `GOROOT/src`.
#[derive(Debug)]
pub(super) struct Runtime {
    files: BTreeMap<String, String>,
    /// A hash of `files`. They are large, and several cache keys depend on them.
    digest: [u8; 32],
}

/// The file with the changes.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Changes {
    change: Vec<Change>,
}

/// One change.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Change {
    /// The file, below `GOROOT/src`.
    file: String,
    /// The reason for it.
    why: String,
    /// Words that are there exactly once.
    old: String,
    /// The words in their place.
    new: String,
}

impl Runtime {
    /// The changed runtime of `toolchain`; none where runs do without, as `clock` says or, if it
    /// says nothing, the toolchain's version.
    ///
    /// # Errors
    /// When the changes are wanted and do not fit.
    pub(super) fn of(toolchain: &Toolchain, clock: Option<GoClock>) -> Result<Option<Self>> {
        let is_made_for = is_made_for(toolchain);
        match clock {
            Some(GoClock::Synctest) => Ok(None),
            None if !is_made_for => Ok(None),
            Some(GoClock::Seeded) if !is_made_for => {
                Err(misfit(toolchain, "which it was not made for"))
            }
            _ => Self::changed(toolchain, ARCH).map(Some).map_err(|why| misfit(toolchain, why)),
        }
    }

    /// The changed runtime of `toolchain` for the processor that Go calls `arch`.
    fn changed(toolchain: &Toolchain, arch: &str) -> anyhow::Result<Self> {
        let source = toolchain.root.join("src");
        let read =
            |file: &str| fs::read_to_string(source.join(file)).with_context(|| file.to_owned());
        let mut files = changed(&CHANGES.replace("ARCH.", &format!("{arch}.")), read)?;
        let calls = if toolchain.minor() == Some(25) { CALLS_1_25 } else { CALLS_NOW };
        for (file, text) in ADDED.into_iter().chain([(CALLS, calls)]) {
            files.insert(file.to_owned(), text.to_owned());
        }
        let mut hash = Sha256::new();
        for (file, text) in &files {
            hash.update(file);
            hash.update(text);
        }
        Ok(Self { files, digest: hash.finalize().into() })
    }

    /// Adds to a hash all that it consists of.
    pub(super) fn hash(&self, hash: &mut Sha256) {
        // Programs that were kept have the calls into it that these files put there.
        hash.update(include_str!("loops.rs"));
        hash.update(include_str!("spins.rs"));
        hash.update(include_str!("hooks.rs"));
        hash.update(include_str!("shapes.rs"));
        hash.update(self.digest);
    }

    /// Writes the changed files to `folder`, which stays.
    pub(super) fn write(&self, folder: &Path) -> io::Result<()> {
        for (file, text) in &self.files {
            let path = folder.join(FOLDER).join(file);
            fs::create_dir_all(path.parent().unwrap_or(folder))?;
            fs::write(path, text)?;
        }
        Ok(())
    }

    /// The arguments of `go` that it needs to build with the files in `folder`. A list of them is
    /// written to `stage`.
    pub(super) fn arguments(
        &self,
        toolchain: &Toolchain,
        folder: &Path,
        stage: &Path,
    ) -> io::Result<[OsString; 3]> {
        let source = toolchain.root.join("src");
        let replaced: BTreeMap<_, _> = self
            .files
            .keys()
            .map(|file| (source.join(file), folder.join(FOLDER).join(file)))
            .collect();
        let list = stage.join(OVERLAY);
        fs::write(&list, json!({ "Replace": replaced }).to_string())?;
        Ok(["-tags=faketime,osusergo".into(), "-overlay".into(), list.into()])
    }
}

/// Whether the changes were made for the version of `toolchain`, and for this machine.
fn is_made_for(toolchain: &Toolchain) -> bool {
    RELEASES.iter().any(|release| toolchain.minor() == Some(release.minor())) && FITS_MACHINE
}

/// Whether `toolchain` is a release of a supported version: no release candidate, for example.
fn is_supported(toolchain: &Toolchain) -> bool {
    RELEASES.iter().any(|it| toolchain.version.starts_with(&format!("go1.{}.", it.minor())))
}

/// Whether `toolchain` is known: it is supported, and the changes fit its sources.
pub(super) fn fits(toolchain: &Toolchain) -> bool {
    is_supported(toolchain) && FITS_MACHINE && Runtime::changed(toolchain, ARCH).is_ok()
}

/// Why runs with `toolchain` do not have the changed runtime, and the remedy.
pub(super) fn why_unseeded(toolchain: &Toolchain, race: bool) -> String {
    if race {
        "runs with --race are not recorded; also run without it".to_owned()
    } else if is_made_for(toolchain) {
        "runs on `clock = \"synctest\"` are not recorded; take that out of [go]".to_owned()
    } else if FITS_MACHINE {
        format!("runs with {} are not recorded; {}", toolchain.version, toolchain.remedy())
    } else {
        "runs are recorded only on Linux, on x86-64 and ARM64".to_owned()
    }
}

/// A remark for reports if `grader` is not tested with `toolchain`. Runs have the changed runtime
/// if `is_seeded`.
pub(super) fn remark_on_untried(toolchain: &Toolchain, is_seeded: bool) -> Option<String> {
    let clock = if is_seeded { "" } else { ", so the clock is synctest and no seed fixes a run" };
    (!is_supported(toolchain)).then(|| {
        let (version, known, remedy) = (&toolchain.version, supported(), toolchain.remedy());
        format!("this grader is tested with {known}, not {version}{clock}; {remedy}")
    })
}

/// The end of a command whose toolchain has another runtime.
fn misfit(toolchain: &Toolchain, why: impl Display) -> Stop {
    let (version, remedy) = (&toolchain.version, toolchain.remedy());
    let message = format!(
        "the clock with seeds does not fit {version}: {why:#}; {remedy}, or set \
         `clock = \"synctest\"` in [go]"
    );
    Stop::new(MACHINE, message)
}

/// The files that `changes` names, changed. `read` returns one as it is.
///
/// # Errors
/// The part that is missing.
fn changed(
    changes: &str,
    read: impl Fn(&str) -> anyhow::Result<String>,
) -> anyhow::Result<BTreeMap<String, String>> {
    let Changes { change } = toml::from_str(changes).expect("our own file");
    let mut files = BTreeMap::new();
    for Change { file, why, old, new } in change {
        let text = match files.remove(&file) {
            Some(text) => text,
            None => read(&file)?,
        };
        let fits = text.matches(&old).count() == 1;
        ensure!(fits, "{file} has no place for a change ({why})");
        files.insert(file, text.replace(&old, &new));
    }
    let (file, text) = CLOCK;
    read(file)?;
    files.insert(file.to_owned(), text.to_owned());
    Ok(files)
}

#[cfg(test)]
mod everywhere;

#[cfg(test)]
mod tests {
    use anyhow::bail;

    use super::*;

    const TWO: &str = "[[change]]\nfile = 'a.go'\nwhy = 'one'\nold = 'x'\nnew = 'y'\n\
                       [[change]]\nfile = 'a.go'\nwhy = 'two'\nold = 'yz'\nnew = 'w'\n";

    fn toolchain(version: &str) -> Toolchain {
        Toolchain { version: version.to_owned(), root: "/nowhere".into(), is_named: false }
    }

    #[test]
    fn changes_follow_each_other() {
        let files = changed(TWO, |_| Ok("xz".to_owned())).expect("they fit");
        assert_eq!(files["a.go"], "w");
        assert_eq!(files["runtime/time_fake.go"], CLOCK.1);
    }

    #[test]
    fn what_is_missing_or_there_twice_is_an_error() {
        for text in ["z", "xzxz", "x"] {
            let why = changed(TWO, |_| Ok(text.to_owned())).expect_err(text).to_string();
            assert!(why.starts_with("a.go has no place for a change ("), "{why}");
        }
        let gone = changed(TWO, |file| bail!("no {file}"));
        assert_eq!(gone.expect_err("not there").to_string(), "no a.go");
    }

    #[test]
    fn another_version_is_named_with_what_to_do() {
        let seeded = Some(GoClock::Seeded);
        for version in ["go1.25.99", "go1.28.1"] {
            let stop = Runtime::of(&toolchain(version), seeded).expect_err("does not fit");
            assert_eq!(stop.code, MACHINE);
            for words in [version, "`grader go install`", "`clock = \"synctest\"`"] {
                assert!(stop.message.contains(words), "{}", stop.message);
            }
        }
    }

    #[test]
    fn a_version_that_was_never_tried_is_named() {
        assert_eq!(remark_on_untried(&toolchain("go1.27.3"), true), None);
        assert!(remark_on_untried(&toolchain("go1.27rc1"), true).is_some());
        let remark = remark_on_untried(&toolchain("go1.28.1"), false).expect("a remark");
        assert!(remark.contains("go1.28.1, so the clock is synctest"), "{remark}");
    }

    #[test]
    fn other_versions_do_without() {
        assert!(Runtime::of(&toolchain("go1.28.1"), None).expect("is fine").is_none());
        let synctest = Some(GoClock::Synctest);
        assert!(Runtime::of(&toolchain("go1.25.5"), synctest).expect("is fine").is_none());
    }
}
