//! Handles one run by reading the request, executing it and writing the record.

use std::io;
use std::time::Instant;

use labrt::exit_now;
use node::private::{PrivateOutput, close_input, harden, keep_proc_self_open};
use protocol::{PROTOCOL, Request, Verdict};
use runner::fork_server;
use rustix::stdio::stdin;

use crate::{Harness, execute};

/// Maximum size of a request. A longer request is rejected.
const MAX_REQUEST_BYTES: usize = 64 << 10;
/// Exit code of a run that passed. The exit code only confirms the verdict in the record.
const EXIT_PASSED: i32 = 0;
const EXIT_FAILED: i32 = 1;
/// Exit code if no valid request could be read.
const EXIT_NO_REQUEST: i32 = 2;
/// Hint for a user who has typed `cargo test run`.
pub(crate) const RUN_COMMAND_HINT: &str = "`run` is a subcommand of the test program, not a test \
    name, and it requires `--test TEST`. To run all tests, use `cargo test` without arguments";
/// Number of thread stacks that are prepared before a run. Each prepared stack makes a fork
/// slightly slower.
const PREPARED_STACKS: usize = 64;
/// Number of additional thread stacks that are retained between runs if the runs reuse the fork
/// server's memory.
const RESERVED_STACKS: usize = 1024;

/// Size of the heap that is prepared for a run.
const HEAP_BYTES: usize = 64 << 10;
/// Size of the prepared heap for a run that reuses its fork server's memory.
const REUSED_HEAP_BYTES: usize = 3 << 20;

/// Handles one request and exits. If this process is a fork server, it handles many requests.
pub(crate) fn serve(harness: Harness) -> ! {
    confine::inherited::close();
    // Prepare the memory even if this process does not fork, so that a replay uses the same
    // addresses as the original run.
    labrt::host::prepare_memory(PREPARED_STACKS);
    labrt::host::reserve_stacks(RESERVED_STACKS);
    handle_request(
        harness,
        fork_if_requested(harness).unwrap_or_else(|error| exit_with_error(&error)),
    )
}

fn exit_with_error(error: &io::Error) -> ! {
    eprintln!("harness: {error}");
    exit_now(EXIT_NO_REQUEST)
}

/// Reads a request, runs it, writes the record and exits.
///
/// The process exits without cleanup, because `labrt` threads are still suspended in the middle of
/// their work.
fn handle_request(harness: Harness, is_fork: bool) -> ! {
    let output_and_request = PrivateOutput::take().and_then(|output| Ok((output, read_request()?)));
    let start = Instant::now();
    let (output, request) = output_and_request.unwrap_or_else(|error| exit_with_error(&error));
    match &request.order {
        Some(order) if is_fork => confine::confine_fork(order),
        Some(order) => confine::confine_self(order),
        None => {}
    }
    if !is_fork {
        // Prepare the thread as a fork server does, so that the run uses the same memory addresses.
        labrt::host::prepare_thread(HEAP_BYTES);
    }
    harden();
    keep_proc_self_open();
    if request.node.is_none() && request.command.is_none() {
        node::debugger::wait();
    }
    let record = execute::run(harness, &request, start).bounded();
    let status = match record.verdict {
        Verdict::Pass => EXIT_PASSED,
        Verdict::Fail => EXIT_FAILED,
    };
    let mut line = serde_json::to_vec(&record).unwrap_or_default();
    line.push(b'\n');
    if let Err(error) = output.write(&line) {
        eprintln!("harness: cannot write the result of the run: {error}");
        exit_now(EXIT_FAILED);
    }
    exit_now(status)
}

/// Turns this process into a [fork server](runner::fork_server) if the arguments request it.
/// Returns `true` in each forked run, and `false` if no fork server was requested.
fn fork_if_requested(harness: Harness) -> io::Result<bool> {
    let has_argument = |argument| std::env::args_os().any(|word| word == argument);
    let reuses_memory = has_argument(fork_server::REUSE_MEMORY);
    if !reuses_memory && !has_argument(fork_server::ARGUMENT) {
        return Ok(false);
    }
    let control = std::os::fd::OwnedFd::from(PrivateOutput::take()?.into_file()).into();
    let order = read_input_line()?;
    if !order.is_empty() {
        let confine =
            if reuses_memory { confine::confine_self_and_forks } else { confine::confine_self };
        confine(&String::from_utf8_lossy(&order));
    }
    harden();
    labrt::host::prepare_thread(if reuses_memory { REUSED_HEAP_BYTES } else { HEAP_BYTES });
    if reuses_memory {
        keep_proc_self_open();
        node::template::serve_in_own_memory(&control, &|| handle_request(harness, true));
    }
    node::template::fork_runs(control)?;
    Ok(true)
}

fn invalid_data_error(message: String) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, message)
}

/// Reads the single line on standard input, and then closes standard input permanently.
///
/// The function bypasses the standard library's input buffer, because that buffer would retain a
/// copy of the run's secret nonce.
fn read_input_line() -> io::Result<Vec<u8>> {
    let mut text = Vec::with_capacity(MAX_REQUEST_BYTES);
    while text.len() < MAX_REQUEST_BYTES {
        match rustix::io::read(stdin(), rustix::buffer::spare_capacity(&mut text)) {
            Ok(0) => break,
            Ok(_) | Err(rustix::io::Errno::INTR) => {}
            Err(error) => return Err(error.into()),
        }
    }
    close_input()?;
    text.pop_if(|last| *last == b'\n').ok_or_else(|| {
        invalid_data_error(format!(
            "the test program received no request on standard input. {RUN_COMMAND_HINT}"
        ))
    })?;
    Ok(text)
}

fn read_request() -> io::Result<Request> {
    let request: Request = serde_json::from_slice(&read_input_line()?).map_err(|error| {
        invalid_data_error(format!("cannot parse the request on standard input: {error}"))
    })?;
    if request.protocol != PROTOCOL {
        return Err(invalid_data_error(format!(
            "`grader` uses protocol version {}, but this test program uses version {PROTOCOL}. \
             Build both programs from the same version of the toolkit",
            request.protocol
        )));
    }
    Ok(request)
}
