//! Runs a subprocess, such as cargo or a harness that lists tests or runs a benchmark, and reads
//! its output line by line.

use std::io::{self, BufRead, BufReader, Read};
use std::ops::ControlFlow;
use std::os::unix::process::CommandExt;
use std::process::{Command, ExitStatus, Stdio};
use std::time::Duration;

use crate::budget::{Budget, Overrun};
use confine::children::{self, Registered};
use crossbeam_channel::{Sender, after, bounded, never, select, tick};
use rustix::process::{Pid, Signal, kill_process_group};

use crate::signals::Interrupt;

/// A line of output from a subprocess, without the trailing newline.
pub enum Line {
    /// A line from standard output.
    Out(String),
    /// A line from standard error.
    Err(String),
}

/// The way in which a subprocess ended.
pub enum End {
    /// The subprocess exited by itself with this status.
    Exited(ExitStatus),
    /// The subprocess was terminated because `grader` received a signal.
    Interrupted,
    /// The subprocess was killed because it exceeded its time limit.
    TimedOut,
    /// The subprocess was killed because the callback that reads its output returned `Break`.
    Stopped,
}

/// Maximum length of an output line in bytes. Longer lines are split, because a subprocess might
/// never print a newline.
const MAX_LINE_BYTES: u64 = 16 << 20;

/// Maximum number of output lines that are buffered for the reader. The number is small, because
/// each line can have `MAX_LINE_BYTES` bytes.
const MAX_BUFFERED_LINES: usize = 2;

/// Interval for polling the exit status of a subprocess that has closed its output pipes.
const EXIT_POLL_INTERVAL: Duration = Duration::from_micros(500);

const STARVED_MESSAGE: &str = "the process was suspended, or waited for a CPU, for most of its \
    time limit. Try again when the machine is less busy, or lower --jobs";

/// Runs `command` with an empty standard input, and passes each line of its output to `on_line`.
///
/// Kills the command's whole process group if `grader` is interrupted or the command takes longer
/// than `limit`. Time during which the machine does not let the command run is not counted.
///
/// # Errors
/// Returns an error if the command cannot be started, or if it gets almost no CPU time.
pub fn run(
    command: &mut Command,
    interrupt: &Interrupt,
    limit: Option<Duration>,
    mut on_line: impl FnMut(Line),
) -> io::Result<End> {
    run_with(command, Stdio::null(), interrupt, limit, |line| {
        on_line(line);
        ControlFlow::Continue(())
    })
}

/// Like `run`, but passes `stdin` to the command, and kills the command when `on_line` returns
/// `Break`.
pub fn run_with(
    command: &mut Command,
    stdin: Stdio,
    interrupt: &Interrupt,
    limit: Option<Duration>,
    on_line: impl FnMut(Line) -> ControlFlow<()>,
) -> io::Result<End> {
    let end = run_within(command, stdin, interrupt, limit.map(Budget::for_tool), on_line)?;
    end.map_err(io::Error::other)
}

/// Like [`run_with`], but enforces a resource `budget`. The inner error is the message for a
/// process that used too much memory or disk space.
pub fn run_within(
    command: &mut Command,
    stdin: Stdio,
    interrupt: &Interrupt,
    mut budget: Option<Budget<'_>>,
    mut on_line: impl FnMut(Line) -> ControlFlow<()>,
) -> io::Result<Result<End, String>> {
    let command =
        command.process_group(0).stdin(stdin).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = children::spawn(command)?;
    let (sender, mut lines) = bounded(MAX_BUFFERED_LINES);
    let spawn_result = spawn_line_reader(child.stdout.take(), Line::Out, sender.clone())
        .and_then(|()| spawn_line_reader(child.stderr.take(), Line::Err, sender));
    if let Err(error) = spawn_result {
        kill(child)?;
        return Err(error);
    }
    let leader = Pid::from_child(&child);
    let budget_checks = if budget.is_some() { tick(Budget::INTERVAL) } else { never() };
    // A process may close its pipes and keep running, so keep enforcing the limits until it has
    // exited.
    let mut exit_check = never();
    let end = loop {
        select! {
            recv(lines) -> line => match line.map(&mut on_line) {
                Ok(ControlFlow::Continue(())) => {}
                Ok(ControlFlow::Break(())) => break Ok(Ok(End::Stopped)),
                Err(_) => {
                    lines = never();
                    exit_check = after(Duration::ZERO);
                }
            },
            recv(exit_check) -> _ => match child.try_wait()? {
                Some(status) if interrupt.cancel().is_cause_of_exit(status) => {
                    return Ok(Ok(End::Interrupted));
                }
                Some(status) => return Ok(Ok(End::Exited(status))),
                None => exit_check = after(EXIT_POLL_INTERVAL),
            },
            recv(interrupt.receiver()) -> _ => break Ok(Ok(End::Interrupted)),
            recv(budget_checks) -> _ => {
                match budget.as_mut().and_then(|budget| budget.check(leader, interrupt.cancel())) {
                    None => {}
                    Some(Overrun::Starved) => break Err(io::Error::other(STARVED_MESSAGE)),
                    Some(Overrun::Space(message)) => break Ok(Err(message)),
                    Some(_) => break Ok(Ok(End::TimedOut)),
                }
            },
        }
    };
    kill(child).and(end)
}

/// Spawns a thread that reads `pipe` until end of file and sends each line to `sender`.
fn spawn_line_reader(
    pipe: Option<impl Read + Send + 'static>,
    wrap_line: fn(String) -> Line,
    sender: Sender<Line>,
) -> io::Result<()> {
    let Some(pipe) = pipe else { return Ok(()) };
    let read = move || {
        let mut pipe = BufReader::new(pipe);
        let mut bytes = Vec::new();
        while matches!(pipe.by_ref().take(MAX_LINE_BYTES).read_until(b'\n', &mut bytes), Ok(1..)) {
            let text = String::from_utf8_lossy(&bytes);
            let text = text.trim_suffix('\n').to_owned();
            if sender.send(wrap_line(text)).is_err() {
                break;
            }
            bytes.clear();
        }
    };
    std::thread::Builder::new().spawn(read).map(drop)
}

/// Kills the child's process group and waits for the child to exit.
fn kill(mut child: Registered) -> io::Result<()> {
    let _ = kill_process_group(Pid::from_child(&child), Signal::KILL);
    child.wait().map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn output_callback_can_stop_the_subprocess() {
        let interrupt = Interrupt::listen().expect("signals");
        let mut lines = 0;
        let mut endless = Command::new("yes");
        let end = run_with(&mut endless, Stdio::null(), &interrupt, None, |_| {
            lines += 1;
            if lines < 1000 { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        assert!(matches!(end, Ok(End::Stopped)));
        assert_eq!(lines, 1000);
    }

    /// Simulates a Ctrl-C that reaches both `grader` and a subprocess that is just being started.
    #[test]
    fn subprocess_killed_by_ctrl_c_is_reported_as_interrupted() {
        let run = |interrupt: &Interrupt| {
            run(Command::new("sh").args(["-c", "kill -INT $$"]), interrupt, None, |_| {})
        };
        let interrupt = Interrupt::listen().expect("signals");
        assert!(matches!(run(&interrupt), Ok(End::Exited(status)) if !status.success()));
        interrupt.cancel().cancel();
        assert!(matches!(run(&interrupt), Ok(End::Interrupted)));
    }

    fn run_shell(script: &str, limit_ms: u64) -> io::Result<End> {
        let interrupt = Interrupt::listen().expect("signals");
        let limit = Some(Duration::from_millis(limit_ms));
        run(Command::new("sh").args(["-c", script]), &interrupt, limit, |_| {})
    }

    #[test]
    fn subprocess_timeout_excludes_the_time_spent_suspended() {
        let wait_for_stop = "until grep -q '^State:.T' /proc/$$/status; do sleep 0.1; done";
        let script = format!("({wait_for_stop}; sleep 3; kill -CONT $$) & kill -STOP $$");
        let end = run_shell(&script, 2500);
        assert!(matches!(end, Ok(End::Exited(status)) if status.success()));
    }

    #[test]
    fn permanently_suspended_subprocess_is_reported_as_starved() {
        let error = run_shell("sh -c 'kill -STOP $$'; true", 700).err().expect("an error");
        assert_eq!(error.to_string(), STARVED_MESSAGE);
    }

    #[test]
    fn sleeping_subprocess_times_out_even_with_closed_output_pipes() {
        // The shell counts as starved if its start is delayed by four times this limit.
        assert!(matches!(run_shell("exec sleep 600 >&- 2>&-", 4000), Ok(End::TimedOut)));
    }

    #[test]
    fn very_long_output_line_is_split_at_the_maximum_length() {
        let mut lengths = Vec::new();
        let mut flood = Command::new("head");
        flood.args(["-c", "40000000", "/dev/zero"]);
        let interrupt = Interrupt::listen().expect("signals");
        let end = run(&mut flood, &interrupt, None, |line| match line {
            Line::Out(line) => lengths.push(line.len() as u64),
            Line::Err(line) => panic!("{line}"),
        });
        assert!(matches!(end, Ok(End::Exited(status)) if status.success()));
        assert_eq!(lengths, [MAX_LINE_BYTES, MAX_LINE_BYTES, 40_000_000 - 2 * MAX_LINE_BYTES]);
    }
}
