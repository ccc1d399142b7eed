//! Generates the documentation of the toolkit's crates.
//!
//! Rustdoc is run directly on the prebuilt libraries, which takes only seconds. `cargo doc` would
//! check all dependencies again.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

use confine::files::Links;
use confine::walk::Walk;
use sha2::{Digest, Sha256};

use super::cache::{self, short_name};
use super::prebuilt::Prebuilt;
use super::rustc::{extern_arguments, option, path_argument};
use crate::cli::DOCUMENTED_CRATES;
use crate::exit::Result;
use crate::machine;
use crate::plan::toolkit::Toolkit;
use crate::process::{self, End, Line};
use crate::signals::Interrupt;
use crate::terminal::Activity;

/// Returns the [`DOCUMENTED_CRATES`] that `toolkit` contains. The embedded toolkit lacks `raft`,
/// because that crate is the solution of a lab.
pub fn available_crates(toolkit: &Toolkit) -> Vec<&'static str> {
    let exists = |package: &&str| toolkit.package_folder(package).join("src/lib.rs").is_file();
    DOCUMENTED_CRATES.into_iter().filter(exists).collect()
}

/// Returns the folder with the documentation of all [`available_crates`]. Generates the
/// documentation unless it is cached.
pub fn build_docs(
    toolkit: &Toolkit,
    prebuilt: &Prebuilt,
    interrupt: &Interrupt,
) -> Result<PathBuf> {
    let failed = |error: io::Error| {
        cache::explain(machine::fault("cannot write the API documentation", error))
    };
    let docs_dir = toolkit.cache_root().join("docs");
    let folder = docs_dir.join(cache_key(toolkit, prebuilt).map_err(failed)?);
    cache::hold_until_exit(&folder);
    if !folder.is_dir() {
        let stage = cache::temp_folder(&docs_dir, "building").map_err(failed)?;
        let mut activity = Activity::new("generating the API documentation".to_owned());
        for package in available_crates(toolkit) {
            activity.at(package);
            run(&mut command(package, toolkit, prebuilt, stage.path()), interrupt)
                .map_err(cache::explain)?;
        }
        // The rename may fail because another grader process has generated the same documentation
        // in the meantime, which is not an error.
        let rename_result = fs::rename(stage.path(), &folder);
        rename_result
            .or_else(|error| folder.is_dir().then_some(()).ok_or(error))
            .map_err(failed)?;
    }
    Ok(folder)
}

/// Returns a name that changes whenever the documentation may change. The name covers the judge
/// library, which depends on most documented crates. The name also covers the files of the
/// documented crates, because the judge depends neither on `raft` nor on a README.
fn cache_key(toolkit: &Toolkit, prebuilt: &Prebuilt) -> io::Result<String> {
    let mut files = vec![prebuilt.suites().harness.clone()];
    for package in available_crates(toolkit) {
        let folder = toolkit.package_folder(package);
        files.extend(Some(folder.join("README.md")).filter(|readme| readme.is_file()));
        for entry in Walk::new(&folder.join("src"), Links::Followed) {
            files.push(entry?.path);
        }
    }
    let mut hash = Sha256::new();
    for file in files {
        hash.update(format!("{:?}", file.metadata()?.modified()?));
    }
    Ok(short_name(hash))
}

/// Returns the rustdoc command that writes the documentation of `package` to `out`. Rustdoc needs
/// only the libraries that `package` depends on, so `package` itself does not have to be built.
fn command(package: &str, toolkit: &Toolkit, prebuilt: &Prebuilt, out: &Path) -> Command {
    let (features, dependencies) = prebuilt.inputs_of(package);
    let mut command = Command::new(prebuilt.compiler.tool("rustdoc"));
    let folder = toolkit.package_folder(package);
    command.current_dir(&folder).env("CARGO_MANIFEST_DIR", &folder);
    command.args(["src/lib.rs", "--edition=2024", "--crate-type=lib", "--cap-lints=allow"]);
    command.args(option("--crate-name", package.replace('-', "_"))).args(option("--out-dir", out));
    command.args(option("-L", path_argument("dependency", &prebuilt.folder)));
    command.args(features.iter().flat_map(|name| option("--cfg", format!("feature={name:?}"))));
    for (name, library) in dependencies {
        command.args(extern_arguments(&name.replace('-', "_"), &library.file));
    }
    command
}

fn run(rustdoc: &mut Command, interrupt: &Interrupt) -> Result<()> {
    let mut output = String::new();
    let end = process::run(rustdoc, interrupt, None, |(Line::Out(line) | Line::Err(line))| {
        output.extend([&line, "\n"]);
    });
    match end.map_err(|error| machine::fault("cannot run rustdoc", error))? {
        End::Exited(status) if status.success() => Ok(()),
        End::Exited(status) => Err(machine::fault("rustdoc failed", status).with_details(output)),
        End::Interrupted | End::TimedOut | End::Stopped => Err(interrupt.stop()),
    }
}
