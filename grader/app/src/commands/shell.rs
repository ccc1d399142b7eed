//! Implements `grader completions` and `grader man`, which generate shell completions and manual
//! pages.

use std::fs;

use clap::CommandFactory;

use crate::cli::{Cli, CompletionsArgs, ManArgs};
use crate::exit::{PASSED, Result, Stop, WRITE_FAILED};
use crate::terminal::Screen;

const BINARY_NAME: &str = "grader";

/// Prints the completion script for the shell that `args` specifies.
pub(crate) fn print_completions(args: &CompletionsArgs) -> Result<u8> {
    let mut script = Vec::new();
    clap_complete::generate(args.shell, &mut Cli::command(), BINARY_NAME, &mut script);
    Screen::Stdout.command(&String::from_utf8(script).expect("a script is text"))?;
    Ok(PASSED)
}

/// Writes the manual pages of `grader` to `args.folder`.
pub(crate) fn write_man_pages(args: &ManArgs) -> Result<u8> {
    let folder = &args.folder;
    fs::create_dir_all(folder)
        .and_then(|()| clap_mangen::generate_to(Cli::command(), folder))
        .map_err(|error| {
            let folder = folder.display();
            Stop::new(
                WRITE_FAILED,
                format!("cannot write the manual pages to the folder `{folder}`: {error}"),
            )
        })?;
    Ok(PASSED)
}
