//! Makes the documentation of the toolkit's crates.
//!
//! Rustdoc reads the prebuilt libraries, which takes seconds. `cargo doc` would check all
//! dependencies once more.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

use sha2::{Digest, Sha256};

use super::cache::{prune, short_name, touch};
use super::prebuilt::Prebuilt;
use super::rustc::{in_folder, link_to, option};
use crate::cli::DOCUMENTED;
use crate::exit::{Result, SETUP, Stop};
use crate::machine;
use crate::plan::toolkit::Toolkit;
use crate::process::{self, End, Line};
use crate::signals::Interrupt;
use crate::terminal::Activity;

/// Returns the folder with the pages of all [`DOCUMENTED`] crates, made unless they are there.
pub fn pages(toolkit: &Toolkit, prebuilt: &Prebuilt, interrupt: &Interrupt) -> Result<PathBuf> {
    let failed = |error: io::Error| machine::fault("cannot write the documentation", error);
    // The judge is built on all of them, so it changes whenever they do.
    let changed =
        prebuilt.suites().harness.metadata().and_then(|it| it.modified()).map_err(failed)?;
    let all = toolkit.target().join("grader/docs");
    let folder = all.join(short_name(Sha256::new_with_prefix(format!("{changed:?}"))));
    if !folder.is_dir() {
        fs::create_dir_all(&all).map_err(failed)?;
        prune(&all);
        let stage =
            tempfile::Builder::new().prefix("building-").tempdir_in(&all).map_err(failed)?;
        let mut activity = Activity::new("writing the documentation".to_owned());
        for package in DOCUMENTED {
            activity.at(package);
            run(&mut command(package, toolkit, prebuilt, stage.path())?, interrupt)?;
        }
        // Another grader may have made the same meanwhile.
        let moved = fs::rename(stage.path(), &folder);
        moved.or_else(|error| folder.is_dir().then_some(()).ok_or(error)).map_err(failed)?;
    }
    touch(&folder);
    Ok(folder)
}

/// The call of rustdoc that adds the pages of `package` to `out`.
fn command(package: &str, toolkit: &Toolkit, prebuilt: &Prebuilt, out: &Path) -> Result<Command> {
    let missing = || Stop::new(SETUP, format!("the toolkit has no crate `{package}`"));
    let (features, dependencies) = prebuilt.inputs_of(package).ok_or_else(missing)?;
    let mut command = Command::new(prebuilt.compiler.tool("rustdoc"));
    let folder = toolkit.package(package);
    command.current_dir(&folder).env("CARGO_MANIFEST_DIR", &folder);
    command.args(["src/lib.rs", "--edition=2024", "--crate-type=lib", "--cap-lints=allow"]);
    command.args(option("--crate-name", package.replace('-', "_"))).args(option("--out-dir", out));
    command.args(option("-L", in_folder("dependency", &prebuilt.folder)));
    command.args(features.iter().flat_map(|name| option("--cfg", format!("feature={name:?}"))));
    for (name, library) in dependencies {
        command.args(link_to(&name.replace('-', "_"), &library.file));
    }
    Ok(command)
}

fn run(rustdoc: &mut Command, interrupt: &Interrupt) -> Result<()> {
    let mut said = String::new();
    let end = process::run(rustdoc, interrupt, None, |(Line::Out(line) | Line::Err(line))| {
        said.extend([&line, "\n"]);
    });
    match end.map_err(|error| machine::fault("cannot run rustdoc", error))? {
        End::Exited(status) if status.success() => Ok(()),
        End::Exited(status) => Err(machine::fault("rustdoc failed", status).with_details(said)),
        End::Interrupted | End::TimedOut | End::Stopped => Err(interrupt.stop()),
    }
}
