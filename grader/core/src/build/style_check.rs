//! Runs rustfmt and clippy on a submission's sources, for the `style` suite.
//!
//! Both tools run in the same kind of sandbox as the compiler, because the submission controls the
//! code to which its macros expand.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::{self, File};
use std::io;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use grader_base::refusal::refused;
use style::{ToolError, ToolOutput, tools};

use super::builder::RustBuilder;
use super::prebuilt::Prebuilt;
use super::rust::resolve_dependencies;
use super::rustc::{ToolExit, ToolInvocation, option};
use super::sources::Sources;
use super::stage::{cargo_env_vars, library_arguments};
use crate::exit::Result;
use crate::files::write_all;
use crate::machine;
use crate::package::Package;
use crate::process::Line;

/// Subfolder of the style check's work folder that contains the sources. The tools write their
/// output to the rest of the work folder.
const SOURCE_FOLDER: &str = "source";
/// Subfolder with an empty `clippy.toml`, so that clippy uses its default settings instead of the
/// submission's settings.
const CLIPPY_CONFIG_FOLDER: &str = "settings";

/// Maximum size of the output of rustfmt or clippy, in bytes. The sources themselves are at most [8
/// MiB](super::sources).
const MAX_OUTPUT_BYTES: usize = 64 << 20;

impl RustBuilder<'_> {
    /// Checks the style of the submission in `package` with rustfmt and clippy.
    ///
    /// # Errors
    /// Fails if the submission cannot be read, or if the tools cannot be run.
    pub fn check_style(&self, package: &Package) -> Result<style::Findings> {
        let refuse = |refusals: Vec<_>| refused(&package.name, &package.path, &refusals);
        let sources = Sources::read(&package.path).map_err(refuse)?;
        let prebuilt = self.artifacts.libraries_to_compile()?;
        let dependencies = resolve_dependencies(&sources, prebuilt).map_err(refuse)?;
        let io_fault = |error: io::Error| {
            machine::fault(
                "cannot copy the submission's source files to a temporary folder for the style \
                 check",
                error,
            )
        };
        let io_fault = |error| super::cache::explain(io_fault(error));
        let temp_folder = super::cache::temp_folder(&self.toolkit.programs_folder(), "looking")
            .map_err(io_fault)?;
        let check = StyleCheck {
            builder: self,
            prebuilt,
            sources: &sources,
            work_folder: temp_folder.path(),
        };
        check.write_inputs().map_err(io_fault)?;

        let mut activity = self.activity(format!("checking the code style of `{}`", package.name));
        activity.at("running rustfmt");
        let rust_sources = check.rust_sources();
        let mut formatted = BTreeMap::new();
        for file in rust_sources.keys() {
            formatted.insert(file.clone(), check.format(file)?);
        }
        activity.at("running clippy");
        // Clippy would report a damaged library as an error in the submission.
        super::cache::restart_if_damaged();
        let tool_output = ToolOutput { formatted, diagnostics: check.lint(&dependencies)? };
        Ok(style::check(&rust_sources, &tool_output))
    }
}

struct StyleCheck<'a> {
    builder: &'a RustBuilder<'a>,
    prebuilt: &'a Prebuilt,
    sources: &'a Sources,
    /// Temporary folder for the sources and for the output of the tools.
    work_folder: &'a Path,
}

impl StyleCheck<'_> {
    fn write_inputs(&self) -> io::Result<()> {
        let source = self.work_folder.join(SOURCE_FOLDER);
        fs::create_dir(&source)?;
        fs::create_dir(self.work_folder.join(CLIPPY_CONFIG_FOLDER))?;
        write_all(&source, &self.sources.files)?;
        // Always write a `rustfmt.toml`, even an empty one. Without it, rustfmt would search the
        // parent folders and use the toolkit's settings.
        fs::write(
            source.join("rustfmt.toml"),
            self.sources.rustfmt_config.as_deref().unwrap_or_default(),
        )?;
        fs::write(self.work_folder.join(CLIPPY_CONFIG_FOLDER).join("clippy.toml"), "")
    }

    /// Returns the contents of the submission's Rust files, keyed by path.
    fn rust_sources(&self) -> style::Sources {
        let files = self.sources.files.iter();
        let rust_files =
            files.filter(|(file, _)| file.extension().is_some_and(|extension| extension == "rs"));
        rust_files.map(|(file, text)| (file.to_string_lossy().into_owned(), text.clone())).collect()
    }

    /// Runs rustfmt on `file`. Returns the formatted text, or a `ToolError` if rustfmt fails.
    fn format(&self, file: &str) -> Result<Result<String, ToolError>> {
        let path = self.work_folder.join(SOURCE_FOLDER).join(file);
        let input = File::open(&path).map_err(|error| {
            machine::fault(format_args!("cannot read `{}`", path.display()), error)
        })?;
        let arguments = tools::rustfmt(&self.sources.manifest.edition, None);
        let folder = path.parent().unwrap_or(self.work_folder);
        let (mut out, mut err) = (String::new(), String::new());
        let arguments = arguments.into_iter().map(Into::into).collect();
        let call = self.tool_invocation("rustfmt", folder, arguments, &[]);
        let outcome = call.run(Stdio::from(input), self.builder.interrupt, |line| {
            let (buffer, line) = match line {
                Line::Out(line) => (&mut out, line),
                Line::Err(line) => (&mut err, line),
            };
            append_line(buffer, &line)
        })?;
        Ok(match outcome {
            ToolExit::Exited(status) if status.success() => Ok(out),
            ToolExit::Exited(_) => Err(ToolError(err)),
            ToolExit::Stopped => {
                Err(ToolError("rustfmt was stopped, because it printed too much output".to_owned()))
            }
            ToolExit::TimedOut => {
                Err(ToolError("rustfmt did not finish within the time limit".to_owned()))
            }
        })
    }

    /// Runs clippy on the sources. Returns its diagnostics, or a `ToolError` if clippy prints too
    /// much or times out.
    fn lint(&self, dependencies: &[(String, PathBuf)]) -> Result<Result<String, ToolError>> {
        let sysroot = self.prebuilt.compiler.sysroot.clone();
        let mut arguments =
            library_arguments(self.sources, dependencies, self.prebuilt, self.builder.settings);
        arguments.extend(option("--sysroot", sysroot));
        arguments.extend(option("--emit", "metadata"));
        arguments.extend(option("--out-dir", self.work_folder));
        arguments.extend(tools::clippy().into_iter().map(Into::into));
        let mut variables = cargo_env_vars(&self.sources.manifest);
        let settings = self.work_folder.join(CLIPPY_CONFIG_FOLDER).to_string_lossy().into_owned();
        variables.push((tools::CONFIG_FOLDER, settings));
        let folder = self.work_folder.join(SOURCE_FOLDER);
        let call = self.tool_invocation("clippy-driver", &folder, arguments, &variables);
        let mut diagnostics = String::new();
        let outcome = call.run(Stdio::null(), self.builder.interrupt, |line| {
            if let Line::Err(line) = line {
                append_line(&mut diagnostics, &line)
            } else {
                ControlFlow::Continue(())
            }
        })?;
        Ok(match outcome {
            ToolExit::Exited(_) => Ok(diagnostics),
            ToolExit::Stopped => {
                Err(ToolError("clippy was stopped, because it printed too much output".to_owned()))
            }
            ToolExit::TimedOut => {
                Err(ToolError("clippy did not finish within the time limit".to_owned()))
            }
        })
    }

    fn tool_invocation<'a>(
        &'a self,
        tool: &'a str,
        working_dir: &'a Path,
        arguments: Vec<OsString>,
        env_vars: &'a [(&'static str, String)],
    ) -> ToolInvocation<'a> {
        let (prebuilt, sandbox) = (self.prebuilt, self.builder.sandbox);
        ToolInvocation {
            tool,
            compiler: &prebuilt.compiler,
            sandbox,
            working_dir,
            output_dir: self.work_folder,
            library_dir: &prebuilt.library_folder,
            readable_files: Vec::new(),
            arguments,
            env_vars,
        }
    }
}

/// Appends `line` to `buffer`. Returns `Break` once the buffer exceeds `MAX_OUTPUT_BYTES`.
fn append_line(buffer: &mut String, line: &str) -> ControlFlow<()> {
    buffer.push_str(line);
    buffer.push('\n');
    if buffer.len() > MAX_OUTPUT_BYTES { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
}
