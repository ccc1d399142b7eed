//! The entry point of the `grader` command. The implementation is in the `grader` library crate.

use std::process::ExitCode;

fn main() -> ExitCode {
    grader::main()
}
