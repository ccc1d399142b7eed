//! Tests faults that would terminate the whole process, such as stack overflows. Each test runs in
//! a child process.

use std::os::unix::process::ExitStatusExt;
use std::process::Command;

use crate::common::{child_command, line_of, lossy_string, run_to_completion};
use labrt::thread::Builder;
use labrt::world::{self, Config};

#[allow(unconditional_recursion, reason = "it is to overflow the stack")]
fn recurse(depth: u64) -> u64 {
    std::hint::black_box(recurse(std::hint::black_box(depth + 1)) + 1) // deep
}

/// Recurses until the stack overflows, and calls into the runtime at each level.
#[allow(unconditional_recursion, reason = "it is to overflow the stack")]
fn recurse_and_yield(depth: u64) -> u64 {
    labrt::thread::yield_now(); // long
    std::hint::black_box(recurse_and_yield(std::hint::black_box(depth + 1)) + 1)
}

#[test]
fn stack_overflow_is_reported_with_thread_name_and_source_line() {
    let test = "fatal::stack_overflow_is_reported_with_thread_name_and_source_line";
    let command = child_command(test, || {
        for (name, deep) in [("deep", recurse as fn(u64) -> u64), ("long", recurse_and_yield)] {
            let outcome = world::run(Config::sim(1), move || {
                Builder::new().server("server 3").name(name).spawn(move || deep(0)).join()
            });
            eprintln!("{}", outcome.returned().expect_err("a verdict").looked_up());
        }
    });
    let output = run_to_completion(command);
    assert!(output.status.success(), "{output:?}");
    let stderr = lossy_string(&output.stderr);
    for (thread, line) in [("deep", line_of!("deep")), ("long", line_of!("long"))] {
        let start = format!("stack overflow: server 3/{thread} overflowed its stack of 256 KiB: ");
        assert!(stderr.contains(&start) && stderr.contains(&line), "{stderr}");
    }
}

#[test]
fn segfault_without_a_stack_overflow_still_kills_the_process() {
    let command =
        child_command("fatal::segfault_without_a_stack_overflow_still_kills_the_process", || {
            let _ = world::run(Config::sim(1), || {
                nix::sys::signal::raise(nix::sys::signal::Signal::SIGSEGV)
            });
        });
    assert_eq!(run_to_completion(command).status.signal(), Some(nix::libc::SIGSEGV));
}

/// Calls `std::process::exit` in a lab thread, prints the resulting verdict, and exits with status
/// 3. Each call needs a separate process, because the standard library allows only one `exit` call
/// per process.
fn exit_in_lab_thread(config: Config) {
    let outcome = world::run(config, || {
        let body = || std::process::exit(0); // exit
        Builder::new().server("server 1").name("handler").spawn(body).join()
    });
    eprintln!("{}", outcome.returned().expect_err("a verdict"));
    labrt::exit_now(3);
}

#[test]
fn process_exit_is_reported_as_a_failure_in_a_simulation() {
    let test = "fatal::process_exit_is_reported_as_a_failure_in_a_simulation";
    expect_exit_verdict(child_command(test, || exit_in_lab_thread(Config::sim(1))));
}

#[test]
fn process_exit_is_reported_as_a_failure_on_the_real_clock() {
    let test = "fatal::process_exit_is_reported_as_a_failure_on_the_real_clock";
    expect_exit_verdict(child_command(test, || exit_in_lab_thread(Config::real(1))));
}

fn expect_exit_verdict(command: Command) {
    let output = run_to_completion(command);
    assert_eq!(output.status.code(), Some(3), "the process goes on");
    let stderr = lossy_string(&output.stderr);
    let message = "exit: server 1/handler called `exit` with status 0 before the test finished";
    assert!(stderr.starts_with(message) && stderr.contains(&line_of!("exit")), "{stderr}");
}
