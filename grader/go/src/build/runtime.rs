//! Patches Go's runtime with a simulated clock and a seeded random number generator, so that the
//! seed determines a run.
//!
//! `runtime/changes.toml` lists each patch to the toolchain's sources, with its reason. The patches
//! are written for specific Go versions. If any patch does not apply, nothing is built.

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
use super::versions::{RELEASES, supported_range};
use crate::exit::{MACHINE, Result, Stop};
use crate::settings::GoClock;

/// Whether the runtime patches support this machine's processor.
const IS_PLATFORM_SUPPORTED: bool = cfg!(any(target_arch = "x86_64", target_arch = "aarch64"));

/// Go's name (`GOARCH`) for this machine's processor architecture.
const ARCH: &str = if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" };

/// The list of patches to Go's runtime, in TOML.
const PATCHES_TOML: &str = go_source!("runtime/changes.toml");
/// The file of Go's runtime that is replaced to add the simulated clock, as a pair of path and new
/// contents.
const CLOCK_FILE: (&str, &str) = ("runtime/time_fake.go", go_source!("runtime/clock.go"));

/// The files that are added to Go's standard library, as pairs of path and contents.
const ADDED_FILES: [(&str, &str); 20] = [
    ("os/grader_machine.go", go_source!("runtime/os_machine.go")),
    ("runtime/grader_blocking.go", go_source!("runtime/blocking.go")),
    ("runtime/grader_course.go", go_source!("runtime/course.go")),
    ("runtime/grader_drivers.go", go_source!("runtime/drivers.go")),
    ("runtime/grader_fairness.go", go_source!("runtime/fairness.go")),
    ("runtime/grader_kernel.go", go_source!("runtime/kernel.go")),
    ("runtime/grader_locks.go", go_source!("runtime/locks.go")),
    ("runtime/grader_pace.go", go_source!("runtime/pace.go")),
    ("runtime/grader_probe.go", go_source!("runtime/probe.go")),
    ("runtime/grader_process.go", go_source!("runtime/process.go")),
    ("runtime/grader_record.go", go_source!("runtime/record.go")),
    ("runtime/grader_spin.go", go_source!("runtime/spin.go")),
    ("runtime/grader_stalls.go", go_source!("runtime/stalls.go")),
    ("runtime/grader_tape.go", go_source!("runtime/tape.go")),
    ("runtime/grader_values.go", go_source!("runtime/values.go")),
    ("runtime/grader_watch.go", go_source!("runtime/watch.go")),
    ("runtime/grader_work.go", go_source!("runtime/work.go")),
    ("runtime/grader_world.go", go_source!("runtime/world.go")),
    ("syscall/grader_process.go", go_source!("runtime/syscall_process.go")),
    ("syscall/grader_temp.go", go_source!("runtime/syscall_temp.go")),
];

/// Path of an added runtime file whose contents depend on the Go version. One variant is for Go
/// 1.25, and the other is for Go 1.26 and later.
const CALLS_PATH: &str = "runtime/grader_calls.go";
const CALLS_SINCE_1_26: &str = go_source!("runtime/calls.go");
const CALLS_1_25: &str = go_source!("runtime/calls_1_25.go");

/// Name of the subfolder to which the patched files are written.
const PATCHED_FOLDER: &str = "runtime";
/// Name of the file for `go build -overlay`, which maps original files to patched files.
const OVERLAY_FILE: &str = "overlay.json";

/// The patched and added files of Go's standard library, by their paths below `GOROOT/src`.
#[derive(Debug)]
pub(super) struct PatchedRuntime {
    files: BTreeMap<String, String>,
    /// Hash of `files`. It is computed once, because the files are large and several cache keys
    /// depend on them.
    digest: [u8; 32],
}

/// The parsed contents of `runtime/changes.toml`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct PatchList {
    change: Vec<Patch>,
}

/// One text replacement in a source file of Go's standard library.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Patch {
    /// Path of the file to patch, relative to `GOROOT/src`.
    file: String,
    /// The reason for the patch. It is shown if the patch does not apply.
    why: String,
    /// The text to replace. It must occur exactly once in the file.
    old: String,
    /// The replacement text.
    new: String,
}

impl PatchedRuntime {
    /// Returns the patched runtime for `toolchain`, or `None` if runs use the unmodified runtime.
    /// `clock` selects the runtime. If `clock` is `None`, the runtime is patched if the patches
    /// support the toolchain.
    ///
    /// # Errors
    /// Fails if the patched runtime is needed, but the patches do not apply to the toolchain.
    pub(super) fn for_toolchain(
        toolchain: &Toolchain,
        clock: Option<GoClock>,
    ) -> Result<Option<Self>> {
        let is_patchable = can_patch(toolchain);
        match clock {
            Some(GoClock::Synctest) => Ok(None),
            None if !is_patchable => Ok(None),
            Some(GoClock::Seeded) if !is_patchable => Err(incompatible_error(
                toolchain,
                "`grader`'s patches to the Go runtime do not support this Go version or platform",
            )),
            _ => Self::patch(toolchain, ARCH)
                .map(Some)
                .map_err(|error| incompatible_error(toolchain, error)),
        }
    }

    /// Applies the patches to the sources of `toolchain`, for the processor architecture `arch` (a
    /// `GOARCH` value).
    fn patch(toolchain: &Toolchain, arch: &str) -> anyhow::Result<Self> {
        let source = toolchain.root.join("src");
        let read =
            |file: &str| fs::read_to_string(source.join(file)).with_context(|| file.to_owned());
        let mut files = apply_patches(&PATCHES_TOML.replace("ARCH.", &format!("{arch}.")), read)?;
        let calls =
            if toolchain.minor_version() == Some(25) { CALLS_1_25 } else { CALLS_SINCE_1_26 };
        for (file, text) in ADDED_FILES.into_iter().chain([(CALLS_PATH, calls)]) {
            files.insert(file.to_owned(), text.to_owned());
        }
        let mut hash = Sha256::new();
        for (file, text) in &files {
            hash.update(file);
            hash.update(text);
        }
        Ok(Self { files, digest: hash.finalize().into() })
    }

    /// Adds the patched runtime to `hash`.
    pub(super) fn hash(&self, hash: &mut Sha256) {
        hash.update(self.digest);
    }

    /// Writes the patched files below `folder`. The folder must be retained for later builds.
    pub(super) fn write(&self, folder: &Path) -> io::Result<()> {
        for (file, text) in &self.files {
            let path = folder.join(PATCHED_FOLDER).join(file);
            fs::create_dir_all(path.parent().unwrap_or(folder))?;
            fs::write(path, text)?;
        }
        Ok(())
    }

    /// Returns the `go` arguments for a build with the patched files in `folder`. Also writes the
    /// overlay file that these arguments refer to into `stage`.
    pub(super) fn build_arguments(
        &self,
        toolchain: &Toolchain,
        folder: &Path,
        stage: &Path,
    ) -> io::Result<[OsString; 3]> {
        let source = toolchain.root.join("src");
        let replacements: BTreeMap<_, _> = self
            .files
            .keys()
            .map(|file| (source.join(file), folder.join(PATCHED_FOLDER).join(file)))
            .collect();
        let overlay_file = stage.join(OVERLAY_FILE);
        fs::write(&overlay_file, json!({ "Replace": replacements }).to_string())?;
        Ok(["-tags=faketime,osusergo".into(), "-overlay".into(), overlay_file.into()])
    }
}

/// Returns whether the runtime patches support the minor version of `toolchain` and this machine's
/// platform.
fn can_patch(toolchain: &Toolchain) -> bool {
    RELEASES.iter().any(|release| toolchain.minor_version() == Some(release.minor_version()))
        && IS_PLATFORM_SUPPORTED
}

/// Returns whether `toolchain` is a final release of a supported Go version. A release candidate is
/// not supported.
fn is_supported(toolchain: &Toolchain) -> bool {
    RELEASES
        .iter()
        .any(|release| toolchain.version.starts_with(&format!("go1.{}.", release.minor_version())))
}

/// Returns whether `toolchain` is a supported release, and all runtime patches apply to its
/// sources.
pub(super) fn is_compatible(toolchain: &Toolchain) -> bool {
    is_supported(toolchain)
        && IS_PLATFORM_SUPPORTED
        && PatchedRuntime::patch(toolchain, ARCH).is_ok()
}

/// Returns a message for runs that do not use the patched runtime. The message explains why such
/// runs are not recorded and, if possible, how to fix this.
pub(super) fn unrecorded_reason(toolchain: &Toolchain, race: bool) -> String {
    if race {
        "`grader` does not record runs that use --race. Run the command again without --race"
            .to_owned()
    } else if can_patch(toolchain) {
        "`grader` does not record runs on the `synctest` clock. Remove `clock = \"synctest\"` from \
         [go] in grader.toml"
            .to_owned()
    } else if IS_PLATFORM_SUPPORTED {
        format!(
            "`grader` cannot record runs with the Go version {}. {}",
            toolchain.version,
            toolchain.install_advice()
        )
    } else {
        "`grader` can record runs only on Linux with an x86-64 or ARM64 processor".to_owned()
    }
}

/// Returns a note for reports if `grader` is not tested with the Go version of `toolchain`.
/// `is_seeded` specifies whether runs use the patched runtime.
pub(super) fn untested_version_note(toolchain: &Toolchain, is_seeded: bool) -> Option<String> {
    let clock = if is_seeded {
        ""
    } else {
        ". Runs therefore use the `synctest` clock, and the same seed may give different runs"
    };
    (!is_supported(toolchain)).then(|| {
        let (version, tested_versions, remedy) =
            (&toolchain.version, supported_range(), toolchain.install_advice());
        format!(
            "`grader` is tested with {tested_versions}, but you are using {version}{clock}. \
             {remedy}"
        )
    })
}

/// Returns the error for a `toolchain` to which the runtime patches do not apply.
fn incompatible_error(toolchain: &Toolchain, reason: impl Display) -> Stop {
    let (version, remedy) = (&toolchain.version, toolchain.install_advice());
    let message = format!(
        "the seeded simulated clock does not work with {version}: {reason:#}. {remedy}, or set \
         `clock = \"synctest\"` under [go] in grader.toml"
    );
    Stop::new(MACHINE, message)
}

/// Applies the patches in the TOML text `patches`, and returns the patched files by path. `read`
/// returns the original contents of a file.
///
/// # Errors
/// Fails if a file cannot be read, or if the text that a patch replaces does not occur exactly
/// once.
fn apply_patches(
    patches: &str,
    read: impl Fn(&str) -> anyhow::Result<String>,
) -> anyhow::Result<BTreeMap<String, String>> {
    let PatchList { change } = toml::from_str(patches).expect("our own file");
    let mut files = BTreeMap::new();
    for Patch { file, why, old, new } in change {
        let text = match files.remove(&file) {
            Some(text) => text,
            None => read(&file)?,
        };
        let is_unique = text.matches(&old).count() == 1;
        ensure!(
            is_unique,
            "cannot patch Go's source file `{file}`, because the text to replace does not occur \
             exactly once (purpose of the patch: {why})"
        );
        files.insert(file, text.replace(&old, &new));
    }
    let (file, text) = CLOCK_FILE;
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

    const TWO_PATCHES: &str = "[[change]]\nfile = 'a.go'\nwhy = 'one'\nold = 'x'\nnew = 'y'\n\
                       [[change]]\nfile = 'a.go'\nwhy = 'two'\nold = 'yz'\nnew = 'w'\n";

    fn toolchain(version: &str) -> Toolchain {
        Toolchain { version: version.to_owned(), root: "/nowhere".into(), is_configured: false }
    }

    #[test]
    fn runtime_patches_are_applied_in_order() {
        let files = apply_patches(TWO_PATCHES, |_| Ok("xz".to_owned())).expect("they fit");
        assert_eq!(files["a.go"], "w");
        assert_eq!(files["runtime/time_fake.go"], CLOCK_FILE.1);
    }

    #[test]
    fn patching_fails_unless_the_text_to_replace_occurs_exactly_once() {
        for text in ["z", "xzxz", "x"] {
            let message =
                apply_patches(TWO_PATCHES, |_| Ok(text.to_owned())).expect_err(text).to_string();
            assert!(
                message.starts_with(
                    "cannot patch Go's source file `a.go`, because the text to replace does not \
                     occur exactly once ("
                ),
                "{message}"
            );
        }
        let missing_file = apply_patches(TWO_PATCHES, |file| bail!("no {file}"));
        assert_eq!(missing_file.expect_err("not there").to_string(), "no a.go");
    }

    #[test]
    fn seeded_clock_rejects_an_unsupported_go_version_and_suggests_a_fix() {
        let seeded = Some(GoClock::Seeded);
        for version in ["go1.25.99", "go1.28.1"] {
            let stop = PatchedRuntime::for_toolchain(&toolchain(version), seeded)
                .expect_err("does not fit");
            assert_eq!(stop.code, MACHINE);
            for expected in [version, "`grader go install`", "`clock = \"synctest\"`"] {
                assert!(stop.message.contains(expected), "{}", stop.message);
            }
        }
    }

    #[test]
    fn untested_go_version_produces_a_note() {
        assert_eq!(untested_version_note(&toolchain("go1.27.3"), true), None);
        assert!(untested_version_note(&toolchain("go1.27rc1"), true).is_some());
        let remark = untested_version_note(&toolchain("go1.28.1"), false).expect("a remark");
        assert!(remark.contains("go1.28.1. Runs therefore use the `synctest` clock"), "{remark}");
    }

    #[test]
    fn runtime_is_not_patched_for_synctest_or_an_unsupported_go_version() {
        assert!(
            PatchedRuntime::for_toolchain(&toolchain("go1.28.1"), None).expect("is fine").is_none()
        );
        let synctest = Some(GoClock::Synctest);
        assert!(
            PatchedRuntime::for_toolchain(&toolchain("go1.25.5"), synctest)
                .expect("is fine")
                .is_none()
        );
    }
}
