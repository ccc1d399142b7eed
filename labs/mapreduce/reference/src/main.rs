//! The `mapreduce` command, which runs MapReduce jobs on the local machine.
//!
//! See [`command`] for a table of the modules, and this crate's `README.md` for the user guide.

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "its processes are real ones, outside every world"
)]

mod command;

use std::process::ExitCode;

fn main() -> ExitCode {
    command::main()
}
