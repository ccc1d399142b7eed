//! The `judge` binary. It contains the suites but no submission, because the submission runs in the
//! processes of a separate program.

use std::process::ExitCode;

use contracts::Submission;

#[global_allocator]
static ALLOCATOR: harness::Allocator = harness::Allocator;

fn main() -> ExitCode {
    harness::main(|| Submission::new("none"))
}
