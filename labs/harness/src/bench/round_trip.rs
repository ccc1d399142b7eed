//! Measures how long the machine takes to send a message to another process and back.
//!
//! This time is a lower bound for an exchange with a node. An RPC between two nodes needs two such
//! round trips.

use std::io::{self, Read, Write};
use std::process::{Command, ExitCode, Stdio};
use std::time::Instant;

use protocol::ROLE_MARKER;

use crate::nodes::affinity;

/// The role of the subprocess that echoes the messages.
pub(crate) const ROLE: &str = "echo";

/// A benchmark message, as large as a short `Turn` message from the judge to a node.
type Message = [u8; 24];

/// Echoes each message from standard input to standard output until the input ends.
pub(crate) fn run_echo() -> ExitCode {
    let (mut reader, mut writer) = (io::stdin(), io::stdout());
    let mut message = Message::default();
    while reader.read_exact(&mut message).is_ok() {
        if writer.write_all(&message).and_then(|()| writer.flush()).is_err() {
            return ExitCode::FAILURE;
        }
    }
    ExitCode::SUCCESS
}

/// Measures the wall-clock time of one round trip in nanoseconds, with both processes on the same
/// core.
pub(super) fn measure_ns() -> io::Result<f64> {
    const TRIPS: u32 = 20_000;
    affinity::pin_to_current_core();
    let mut echo = Command::new(std::env::current_exe()?)
        .env(ROLE_MARKER, ROLE)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()?;
    let (Some(mut writer), Some(mut reader)) = (echo.stdin.take(), echo.stdout.take()) else {
        return Err(io::Error::other("cannot open the pipes to the benchmark's child process"));
    };
    let mut message = Message::default();
    let mut trip = || writer.write_all(&message).and_then(|()| reader.read_exact(&mut message));
    trip()?;
    let start_time = Instant::now();
    (0..TRIPS).try_for_each(|_| trip())?;
    let elapsed = start_time.elapsed();
    drop(writer);
    echo.wait()?;
    Ok(elapsed.as_secs_f64() * 1e9 / f64::from(TRIPS))
}
