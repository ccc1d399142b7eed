//! `grader toolkit`, which `grader/build/all.sh` and `.ci/release` call.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;

use crate::build::prebuilt::BuildFor;
use crate::build::{self, packaged};
use crate::cli::ToolkitCommand;
use crate::exit::{PASSED, Result, Stop, WRITE_FAILED};
use crate::plan::Base;
use crate::signals::Interrupt;

/// Builds all labs and libraries, and packs them if that is asked for.
pub(crate) fn toolkit(command: &ToolkitCommand, base: &Base) -> Result<u8> {
    let interrupt = Interrupt::listen()?;
    build::with_builder(BuildFor::Submissions(&[]), base, &interrupt, |builder| match command {
        ToolkitCommand::Build { suites: false } => builder.artifacts.node_side().map(drop),
        ToolkitCommand::Build { suites: true } => builder.artifacts.both_sides().map(drop),
        ToolkitCommand::Pack { out, store } => {
            packaged::write::with_all(builder.artifacts.both_sides()?, builder.toolkit, !store)
                .and_then(|command| fs::write(out, command))
                .and_then(|()| fs::set_permissions(out, Permissions::from_mode(0o755)))
                .map_err(|error| {
                    Stop::new(WRITE_FAILED, format!("cannot write {}: {error}", out.display()))
                })
        }
    })?;
    Ok(PASSED)
}
