//! The compiled crates that a prebuilt `grader` brings, which take the place of cargo's build.
//!
//! A compiler reads only crates that the very same compiler has built. With any other, cargo builds
//! them from the toolkit's sources.

use std::fs::File;
use std::io::BufReader;
use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};
use protocol::{cut, harmless};
use zip::ZipArchive;

use super::{CRATES, archive, folder_in, path_of, unpack};
use crate::build::cargo::Built;
use crate::build::compiler::Compiler;
use crate::build::memo::Memo;
use crate::build::prebuilt::HARNESS;
use crate::build::rustc::{in_folder, option};
use crate::plan::toolkit::Toolkit;
use crate::terminal::{self, Activity};

/// The entry among the crates that describes them: a [`Built`] with relative paths.
pub(super) const INDEX: &str = "index.json";

/// Returns the packaged crates and judge, unpacked. `None` if there are none, or if they do not fit
/// `toolkit`, `compiler` or this machine.
pub(in crate::build) fn find(toolkit: &Toolkit, compiler: &Compiler) -> Option<Built> {
    let judge = super::judge(toolkit)?;
    let archive = with_crates()?;
    let folder = folder_in(toolkit).join(CRATES);
    let rustc = compiler.tool("rustc");
    let mut question = Command::new(&rustc);
    question.args([&folder, toolkit.root()]);
    let memo = Memo::new(&question, toolkit.root(), &toolkit.target(), &rustc);
    if let Some(built) = memo.recall() {
        return Some(built);
    }
    if compiler.version().ok().as_deref() != super::compiler() {
        return None;
    }
    let mut activity = Activity::new("unpacking the compiled crates".to_owned());
    activity.waits("this happens once");
    let unpacked = unpack_all(archive, &folder, toolkit);
    let loaded = unpacked.and_then(|built| load(&rustc, &built, &folder).map(|()| built));
    drop(activity);
    match loaded {
        Ok(mut built) => {
            built.executables.push(("judge".to_owned(), judge.to_owned()));
            memo.keep(&built, Vec::new(), &[], built.files());
            Some(built)
        }
        Err(why) => {
            terminal::warn(&format!(
                "the prebuilt crates are not used, so Rust builds them: {why}"
            ));
            None
        }
    }
}

/// How a person with `compiler` avoids cargo's build, if another compiler is all that it takes.
pub fn advice(compiler: &Compiler) -> Option<String> {
    with_crates()?;
    let wanted = super::rust_version()?;
    (Some(&*compiler.version().ok()?) != super::compiler()).then(|| {
        format!(
            "with Rust {wanted} from rustup, grader compiles only your own code; type \
             `rustup default {wanted}`, or name that version in your package's rust-toolchain.toml"
        )
    })
}

/// This command's zip, if it has the crates.
fn with_crates() -> Option<ZipArchive<File>> {
    archive().ok()?.filter(|zip| zip.index_for_name(&(path_of(CRATES) + INDEX)).is_some())
}

fn unpack_all(mut archive: ZipArchive<File>, folder: &Path, toolkit: &Toolkit) -> Result<Built> {
    let prefix = path_of(CRATES);
    let index = archive.by_name(&format!("{prefix}{INDEX}"))?;
    let mut built: Built = serde_json::from_reader(BufReader::new(index))?;
    for library in &mut built.libraries {
        let name = format!("{prefix}{}", library.file.display());
        library.file = folder.join(&library.file);
        library.manifest = toolkit.root().join(&library.manifest);
        unpack(&mut archive, &name, &library.file)?;
    }
    Ok(built)
}

/// Lets `rustc` load the crates. That fails if it is another build of the same version, or if the
/// system's C library is too old for the macros among them.
fn load(rustc: &Path, built: &Built, folder: &Path) -> Result<()> {
    let harness = built.find(HARNESS, None).context("the suites are not among them")?;
    let scratch = tempfile::tempdir_in(folder)?;
    std::fs::write(scratch.path().join("probe.rs"), "extern crate harness;")?;
    let ended = Command::new(rustc)
        .args(["probe.rs", "--crate-type=lib", "--emit=metadata"])
        .args(option("-L", in_folder("dependency", folder)))
        .args(option("--extern", in_folder(HARNESS, &harness.file)))
        .current_dir(&scratch)
        .stdin(Stdio::null())
        .output()?;
    let said = String::from_utf8_lossy(&ended.stderr);
    let why = said.lines().next().unwrap_or("the compiler cannot read them");
    ensure!(ended.status.success(), "{}", cut(&harmless::line(why)));
    Ok(())
}
