//! Tests that a real confined program cannot perform forbidden operations. The tests run both as
//! root, whose jobs get separate user IDs, and as an ordinary user.
//!
//! This binary has three roles. The *test* starts a *supervisor*. The supervisor switches to the
//! user under test, detects which protections the machine can enforce, and starts the *attempt* in
//! the sandbox. Each attempt also runs without any protection and must succeed there, because
//! otherwise its failure in the sandbox would prove nothing.

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "it lives outside every world: it starts processes"
)]

mod attempt;
mod orphans;
mod supervisor;
mod table;

use std::process::ExitCode;

use libtest_mimic::{Arguments, Trial};

fn main() -> ExitCode {
    confine::launch_if_asked();
    let args: Vec<String> = std::env::args().skip(1).collect();
    let args: Vec<&str> = args.iter().map(String::as_str).collect();
    match args[..] {
        ["supervise", user, mode, attempt, folder] => {
            supervisor::supervise(user, mode, attempt, folder.as_ref())
        }
        ["attempt", name, target] => attempt::run_and_print(name, target),
        ["orphans", case_name] => orphans::run_case(case_name),
        _ => {
            let trials: Vec<Trial> = table::trials().into_iter().chain(orphans::trials()).collect();
            libtest_mimic::run(&Arguments::from_args(), trials).exit_code()
        }
    }
}
