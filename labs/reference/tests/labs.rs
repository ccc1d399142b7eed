//! Runs every suite on the reference solutions, with one process for each test. A student's package
//! runs its tests in the same way.

fn main() -> std::process::ExitCode {
    harness::main_of(&harness::BUILT_IN, reference::submission)
}
