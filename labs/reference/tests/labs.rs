//! Runs every suite on the reference solutions. A student's package runs its tests in the same way.

// This crate fixes the seed. A student's package draws a new seed for each test instead.
use testkit as _;

#[global_allocator]
static ALLOCATOR: harness::Allocator = harness::Allocator;

fn main() -> std::process::ExitCode {
    harness::main_for_toolkit_tests(&harness::BUILT_IN, reference::submission)
}
