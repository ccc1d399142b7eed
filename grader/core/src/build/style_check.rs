//! A look at a submission's sources, by the toolchain's formatter and linter, for the suite
//! `style`.
//!
//! Both are confined as the compiler is: what a macro expands to is the submission's code.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::{self, File};
use std::io;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use style::{ToolError, ToolOutput, tools};

use super::prebuilt::Prebuilt;
use super::rust::{RustBuilder, library_arguments, uses, variables};
use super::rustc::{Call, Ended, option};
use super::sources::Sources;
use crate::exit::Result;
use crate::machine;
use crate::package::Package;
use crate::process::Line;
use crate::terminal::Activity;
use backend::refusal::refused;

/// Where the sources are in the folder of a look; the rest of it is for what the tools write.
const SOURCE: &str = "source";
/// An empty folder for the linter's settings, which then are its own and not the submission's.
const SETTINGS: &str = "settings";

/// Bytes that a tool may say of all sources, which are at most [8 MiB](super::sources).
const MOST_BYTES: usize = 64 << 20;

impl RustBuilder<'_> {
    /// Checks the style of the submission in `package`.
    ///
    /// # Errors
    /// When it cannot be read, or the tools cannot be run.
    pub fn look(&self, package: &Package) -> Result<style::Findings> {
        let refuse = |refusals: Vec<_>| refused(&package.name, &package.path, &refusals);
        let sources = Sources::read(&package.path).map_err(refuse)?;
        let prebuilt = self.artifacts.node_side()?;
        let uses = uses(&sources, prebuilt).map_err(refuse)?;
        let failed = |error: io::Error| machine::fault("cannot look at the sources", error);
        let all = self.toolkit.programs();
        fs::create_dir_all(&all).map_err(failed)?;
        let place = tempfile::Builder::new().prefix("looking-").tempdir_in(&all).map_err(failed)?;
        let look = StyleCheck { builder: self, prebuilt, sources: &sources, place: place.path() };
        look.write().map_err(failed)?;

        let mut activity = if self.shows {
            Activity::new(format!("looking at `{}`", package.name))
        } else {
            Activity::unseen()
        };
        activity.at("formatting");
        let texts = look.texts();
        let mut formatted = BTreeMap::new();
        for file in texts.keys() {
            formatted.insert(file.clone(), look.format(file)?);
        }
        activity.at("lints");
        let said = ToolOutput { formatted, diagnostics: look.lint(&uses)? };
        Ok(style::check(&texts, &said))
    }
}

struct StyleCheck<'a> {
    builder: &'a RustBuilder<'a>,
    prebuilt: &'a Prebuilt,
    sources: &'a Sources,
    /// The folder of this look.
    place: &'a Path,
}

impl StyleCheck<'_> {
    fn write(&self) -> io::Result<()> {
        let source = self.place.join(SOURCE);
        fs::create_dir(&source)?;
        fs::create_dir(self.place.join(SETTINGS))?;
        self.sources.write(&source)?;
        // Without one here, the nearest above would count, and that is the toolkit's.
        fs::write(
            source.join("rustfmt.toml"),
            self.sources.rustfmt.as_deref().unwrap_or_default(),
        )?;
        fs::write(self.place.join(SETTINGS).join("clippy.toml"), "")
    }

    /// The Rust files by their paths.
    fn texts(&self) -> style::Sources {
        let files = self.sources.files.iter();
        let rust = files.filter(|(file, _)| file.extension().is_some_and(|end| end == "rs"));
        rust.map(|(file, text)| (file.to_string_lossy().into_owned(), text.clone())).collect()
    }

    /// Returns the file as rustfmt formats it, or why it does not.
    fn format(&self, file: &str) -> Result<Result<String, ToolError>> {
        let path = self.place.join(SOURCE).join(file);
        let text = File::open(&path).map_err(|error| {
            machine::fault(format_args!("cannot read {}", path.display()), error)
        })?;
        let arguments = tools::rustfmt(&self.sources.manifest.edition, None);
        let folder = path.parent().unwrap_or(self.place);
        let (mut out, mut err) = (String::new(), String::new());
        let arguments = arguments.into_iter().map(Into::into).collect();
        let call = self.call("rustfmt", folder, arguments, &[]);
        let ended = call.run(Stdio::from(text), self.builder.interrupt, |line| {
            let (to, line) = match line {
                Line::Out(line) => (&mut out, line),
                Line::Err(line) => (&mut err, line),
            };
            append(to, &line)
        })?;
        Ok(match ended {
            Ended::Exited(status) if status.success() => Ok(out),
            Ended::Exited(_) => Err(ToolError(err)),
            Ended::Stopped => Err(ToolError("rustfmt printed too much".to_owned())),
            Ended::TimedOut => Err(ToolError("rustfmt did not finish in time".to_owned())),
        })
    }

    /// The lines that clippy has to say, or why it says nothing.
    fn lint(&self, uses: &[(String, PathBuf)]) -> Result<Result<String, ToolError>> {
        let sysroot = self.prebuilt.compiler.sysroot.clone();
        let mut arguments =
            library_arguments(self.sources, uses, self.prebuilt, self.builder.settings);
        arguments.extend(option("--sysroot", sysroot));
        arguments.extend(option("--emit", "metadata"));
        arguments.extend(option("--out-dir", self.place));
        arguments.extend(tools::clippy().into_iter().map(Into::into));
        let mut variables = variables(&self.sources.manifest);
        let settings = self.place.join(SETTINGS).to_string_lossy().into_owned();
        variables.push((tools::CONFIG_FOLDER, settings));
        let folder = self.place.join(SOURCE);
        let call = self.call("clippy-driver", &folder, arguments, &variables);
        let mut said = String::new();
        let ended = call.run(Stdio::null(), self.builder.interrupt, |line| {
            if let Line::Err(line) = line {
                append(&mut said, &line)
            } else {
                ControlFlow::Continue(())
            }
        })?;
        Ok(match ended {
            Ended::Exited(_) => Ok(said),
            Ended::Stopped => Err(ToolError("clippy printed too much".to_owned())),
            Ended::TimedOut => Err(ToolError("clippy did not finish in time".to_owned())),
        })
    }

    fn call<'a>(
        &'a self,
        tool: &'a str,
        folder: &'a Path,
        arguments: Vec<OsString>,
        variables: &'a [(&'static str, String)],
    ) -> Call<'a> {
        let (prebuilt, sandbox) = (self.prebuilt, self.builder.sandbox);
        Call {
            tool,
            compiler: &prebuilt.compiler,
            sandbox,
            folder,
            output: self.place,
            libraries: &prebuilt.library_folder,
            reads: Vec::new(),
            arguments,
            variables,
        }
    }
}

/// Adds a line, as long as there is room.
fn append(to: &mut String, line: &str) -> ControlFlow<()> {
    to.push_str(line);
    to.push('\n');
    if to.len() > MOST_BYTES { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
}
