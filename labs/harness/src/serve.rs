//! Handles a run by reading the request, executing it and writing the record.

use std::io;
use std::os::fd::{AsFd, BorrowedFd};
use std::time::Instant;

use labrt::exit_now;
use node::private::{PrivateOutput, close_input, harden, keep_proc_self_open, take_input};
use protocol::{PROTOCOL, Record, Request, Verdict};
use runner::{fork_server, worker};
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
/// Number of additional thread stacks that have the same addresses in every run. A worker keeps
/// them between runs.
const RESERVED_STACKS: usize = 1024;

/// Size of the heap that is prepared for a run.
const HEAP_BYTES: usize = 64 << 10;

/// Handles one request and exits. A fork server or a worker handles many requests.
pub(crate) fn serve(harness: Harness) -> ! {
    confine::inherited::close();
    // Prepare the memory in the same way in every kind of process, so that a replay uses the same
    // addresses as the original run.
    labrt::host::prepare_memory(PREPARED_STACKS);
    labrt::host::reserve_stacks(RESERVED_STACKS);
    if has_argument(worker::ARGUMENT) {
        serve_as_worker(harness);
    }
    let is_fork = has_argument(fork_server::ARGUMENT);
    if is_fork {
        or_exit(serve_forks());
    }
    handle_request(harness, is_fork)
}

fn has_argument(argument: &str) -> bool {
    std::env::args_os().any(|word| word == argument)
}

fn or_exit<T>(result: io::Result<T>) -> T {
    result.unwrap_or_else(|error| {
        eprintln!("harness: {error}");
        exit_now(EXIT_NO_REQUEST)
    })
}

/// Reads a request, runs it, writes the record and exits.
fn handle_request(harness: Harness, is_fork: bool) -> ! {
    let output = or_exit(PrivateOutput::take());
    let request = or_exit(read_request(stdin()));
    or_exit(close_input());
    let start = Instant::now();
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
    write_output(&output, &record.to_line());
    exit_after(&record)
}

/// Handles one request after another as a [worker], until a run cannot be undone.
fn serve_as_worker(harness: Harness) -> ! {
    let streams = (or_exit(take_input()), or_exit(PrivateOutput::take()));
    let (input, output) = &*Box::leak(Box::new(streams));
    let sandbox_config = std::env::args_os().skip_while(|word| word != worker::ARGUMENT).nth(1);
    if let Some(config) = sandbox_config {
        confine::confine_self(&config.to_string_lossy());
    }
    labrt::host::prepare_thread(HEAP_BYTES);
    harden();
    keep_proc_self_open();
    labrt::worker::repeat(move |reuse| {
        let earlier_cpu_s = execute::cpu_s();
        let request = or_exit(read_request(input.as_fd()));
        let mut record = execute::run(harness, &request, Instant::now()).bounded();
        record.cpu_s = (record.cpu_s - earlier_cpu_s).max(0.0);
        let line = record.to_line();
        let line_and_mark = [line.trim_ascii_end(), worker::READY].concat();
        if reuse.is_possible() {
            write_output(output, &line_and_mark);
        } else {
            write_output(output, &line);
            exit_after(&record);
        }
    })
}

/// Turns this process into a [fork server](runner::fork_server). Returns only in the forked runs.
fn serve_forks() -> io::Result<()> {
    let control = std::os::fd::OwnedFd::from(PrivateOutput::take()?.into_file()).into();
    let order = read_line(stdin())?;
    close_input()?;
    if !order.is_empty() {
        confine::confine_self(&String::from_utf8_lossy(&order));
    }
    harden();
    labrt::host::prepare_thread(HEAP_BYTES);
    node::template::fork_runs(control)
}

fn write_output(output: &PrivateOutput, bytes: &[u8]) {
    if let Err(error) = output.write(bytes) {
        eprintln!("harness: cannot write the result of the run: {error}");
        exit_now(EXIT_FAILED);
    }
}

/// Exits with the status for the verdict in `record`. The process exits without cleanup, because
/// `labrt` threads are still suspended in the middle of their work.
fn exit_after(record: &Record) -> ! {
    exit_now(match record.verdict {
        Verdict::Pass => EXIT_PASSED,
        Verdict::Fail => EXIT_FAILED,
    })
}

fn invalid_data_error(message: String) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, message)
}

/// Reads one line from `input`, whose writer sends nothing else until it has a response.
///
/// The function bypasses the standard library's input buffer, because that buffer would retain a
/// copy of the run's secret nonce.
fn read_line(input: BorrowedFd<'_>) -> io::Result<Vec<u8>> {
    let mut text = Vec::with_capacity(MAX_REQUEST_BYTES);
    while text.len() < MAX_REQUEST_BYTES && !text.ends_with(b"\n") {
        match rustix::io::read(input, rustix::buffer::spare_capacity(&mut text)) {
            Ok(0) => break,
            Ok(_) | Err(rustix::io::Errno::INTR) => {}
            Err(error) => return Err(error.into()),
        }
    }
    text.pop_if(|last| *last == b'\n').ok_or_else(|| {
        invalid_data_error(format!(
            "the test program received no request on standard input. {RUN_COMMAND_HINT}"
        ))
    })?;
    Ok(text)
}

fn read_request(input: BorrowedFd<'_>) -> io::Result<Request> {
    let request = Request::from_json(&read_line(input)?).map_err(|error| {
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
