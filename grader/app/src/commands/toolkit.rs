//! Implements `grader toolkit`, which prebuilds the toolkit. The scripts `grader/build/all.sh` and
//! `.ci/release` call this command.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;

use crate::build::artifacts::BuildFor;
use crate::build::{self, packaged};
use crate::cli::ToolkitCommand;
use crate::exit::{PASSED, Result, Stop, WRITE_FAILED};
use crate::plan::BaseConfig;
use crate::signals::Interrupt;

/// Builds the toolkit's labs and libraries. `grader toolkit pack` also writes a `grader` executable
/// that contains the build results.
pub(crate) fn build_toolkit(command: &ToolkitCommand, base: &BaseConfig) -> Result<u8> {
    let interrupt = Interrupt::listen()?;
    build::with_builder(BuildFor::Submissions(&[]), base, &interrupt, |builder| match command {
        ToolkitCommand::Build { suites: false } => builder.artifacts.node_side().map(drop),
        ToolkitCommand::Build { suites: true } => builder.artifacts.both_sides().map(drop),
        ToolkitCommand::Pack { out, store } => packaged::write::with_judge_and_crates(
            builder.artifacts.both_sides()?,
            builder.toolkit,
            !store,
        )
        .and_then(|command| fs::write(out, command))
        .and_then(|()| fs::set_permissions(out, Permissions::from_mode(0o755)))
        .map_err(|error| {
            Stop::new(WRITE_FAILED, format!("cannot write `{}`: {error}", out.display()))
        }),
    })?;
    Ok(PASSED)
}
