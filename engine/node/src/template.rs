//! The process from which lives are split off.
//!
//! Starting a program takes longer than most lives. So a program is started once a run, and waits
//! here, before any code of the submission has run. For each life the judge sends a pair of pipes,
//! and the process splits off a copy of itself that has nothing else. Nobody tells the template
//! anything but the judge, so no life learns of another by it.
//!
//! Where a submission may have code that runs before `main`, the template has none of its code, and
//! each copy becomes the submission's program.

#![allow(unsafe_code, reason = "a process is split in two")]

#[cfg(target_os = "linux")]
mod reuse;
#[cfg(target_os = "linux")]
mod snapshot;

use std::error::Error;
use std::fs::File;
use std::io::{self, Write};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::process::ExitCode;

use labrt::exit_now;
use labrt::guest::Watch;
use rustix::fs::{Mode, OFlags, open};
use rustix::process::{Pid, Signal, WaitOptions, kill_process, waitpid};
use rustix::stdio::{dup2_stderr, dup2_stdin, dup2_stdout};

use crate::{debugger, private};
#[cfg(target_os = "linux")]
pub use reuse::serve_in_own_memory;

/// The exit status of a life that has not come as far as the submission's code, as in a shell.
pub(crate) const NOT_STARTED: i32 = 126;

/// Orders of a judge to a template: one byte, and for all but `BEGIN` the life's number in four,
/// little-endian. Lives are numbered from 0.
pub mod order {
    /// Begin a life. Three descriptors come along: the pipe to read from, the pipe to write to, and
    /// the one for what is printed.
    pub const BEGIN: u8 = b'b';
    /// End that life, if it has not ended.
    pub const END: u8 = b'e';
    /// Look whether that life gets on, which has said nothing for long although it is its turn. The
    /// answer is a byte: 0, or 1 if it is stuck and was asked to say where.
    pub const WATCH: u8 = b'w';
    /// Send that life `SIGINT`, for which Python prints its stack.
    #[doc(hidden)]
    pub const INTERRUPT: u8 = b'i';
    /// Send that life `SIGQUIT`, for which Go and Java print their stacks.
    #[doc(hidden)]
    pub const QUIT: u8 = b'q';
    /// Say how that life ended, once it has: its wait status in four bytes, little-endian.
    pub const HOW: u8 = b'h';
    /// The status of a life that could not begin: the machine gave no process for it.
    pub const NEVER_BEGAN: i32 = -1;
    /// Bytes of an order.
    pub const BYTES: usize = 5;
}

/// Waits for orders on `control` until the judge has gone. Each life is sealed by `seal`, and does
/// what `live` does with its pipes: that to read from, and that to write to. There, this never
/// returns.
pub fn serve(
    control: UnixStream,
    seal: impl Fn() -> Result<(), confine::Error>,
    live: impl Fn(File, File),
) -> ExitCode {
    let mut lives = Lives(Vec::new());
    while let Some(Order { what, number, streams }) = receive(&control) {
        match (what, streams) {
            (order::BEGIN, Some([from, to, log])) => {
                let mut watch = Watch::new();
                // SAFETY: this process has one thread, so the copy may do what any process may.
                match unsafe { libc::fork() } {
                    0 => {
                        private::end_with_parent();
                        drop(control);
                        take_streams(log).unwrap_or_else(|error| refuse(&error));
                        seal().unwrap_or_else(|error| refuse(&error));
                        live(from.into(), to.into());
                        leave();
                    }
                    // A number that is none must never be signalled: -1 stands for everybody.
                    process => {
                        watch.begins(process);
                        let process = Pid::from_raw(process.max(0));
                        lives.0.push(process.map(|process| Life { process, watch }));
                    }
                }
            }
            (order::END, None) => lives.end(number),
            (order::INTERRUPT, None) => lives.signal(number, Signal::INT),
            (order::QUIT, None) => lives.signal(number, Signal::QUIT),
            (order::WATCH, None) => {
                let is_stuck = u8::from(lives.watch(number));
                if (&control).write_all(&[is_stuck]).is_err() {
                    break;
                }
            }
            (order::HOW, None) => {
                let status = lives.wait(number).unwrap_or(order::NEVER_BEGAN);
                if (&control).write_all(&status.to_le_bytes()).is_err() {
                    break;
                }
            }
            _ => return ExitCode::FAILURE,
        }
    }
    (0..lives.0.len()).for_each(|number| lives.end(number));
    ExitCode::SUCCESS
}

/// Makes this process, which must have one thread, a judge's fork server on `control`. It returns
/// only in each fork, which has its own standard streams and is a child of this process's parent.
///
/// # Errors
/// When the fork cannot take its streams.
#[cfg(target_os = "linux")]
pub fn fork_runs(control: UnixStream) -> io::Result<()> {
    while let Ok(Some([input, output, log])) = confine::streams::receive(&control, &mut [0]) {
        let (flags, none) = (libc::c_long::from(libc::CLONE_PARENT | libc::SIGCHLD), 0_usize);
        // SAFETY: without a new stack this is `fork`, and with one thread no lock is held. The C
        // library keeps the old id for the first thread, which no other thread signals or joins.
        let fork = unsafe { libc::syscall(libc::SYS_clone, flags, none, none, none, none) } as i32;
        if fork == 0 {
            dup2_stdin(input)?;
            dup2_stdout(output)?;
            return Ok(dup2_stderr(log)?);
        }
        drop((input, output, log));
        if (&control).write_all(&fork.to_le_bytes()).is_err() {
            break;
        }
    }
    leave()
}

/// Gives this life standard streams of its own. Those of the template are the same ones for all
/// lives: a flag that one sets on them another would see.
fn take_streams(log: OwnedFd) -> io::Result<()> {
    let nothing = open("/dev/null", OFlags::RDONLY | OFlags::CLOEXEC, Mode::empty())?;
    dup2_stdin(&nothing)?;
    dup2_stdout(&log)?;
    Ok(dup2_stderr(&log)?)
}

/// Ends a life that would not be kept from the others.
pub(crate) fn refuse(why: &dyn Error) -> ! {
    eprintln!("error: cannot isolate a node from the others: {why}");
    exit_now(NOT_STARTED)
}

/// The lives that were begun, by number; none where one was waited for, or could not begin.
struct Lives(Vec<Option<Life>>);

struct Life {
    process: Pid,
    watch: Watch,
}

impl Lives {
    fn end(&mut self, number: usize) {
        if let Some(Some(life)) = self.0.get(number).filter(|_| !debugger::is_attached()) {
            let _ = kill_process(life.process, Signal::KILL);
            self.wait(number);
        }
    }

    fn signal(&self, number: usize, signal: Signal) {
        if let Some(Some(life)) = self.0.get(number) {
            let _ = kill_process(life.process, signal);
        }
    }

    /// Whether it is stuck.
    fn watch(&mut self, number: usize) -> bool {
        let life = self.0.get_mut(number).and_then(Option::as_mut);
        life.is_some_and(|life| life.watch.look())
    }

    /// Waits for the end of a life; its status.
    fn wait(&mut self, number: usize) -> Option<i32> {
        let life = self.0.get_mut(number)?.take()?;
        let (_, status) = waitpid(Some(life.process), WaitOptions::empty()).ok()??;
        Some(status.as_raw())
    }
}

/// An order of the judge.
struct Order {
    what: u8,
    /// Number of the life.
    number: usize,
    /// Descriptors that came along: the pipe to read from, the pipe to write to, and the one for
    /// what is printed.
    streams: Option<[OwnedFd; 3]>,
}

/// Returns the next order; none when the judge has gone.
fn receive(control: &UnixStream) -> Option<Order> {
    let mut order = [0; order::BYTES];
    let streams = confine::streams::receive(control, &mut order).ok()?;
    let [what, number @ ..] = order;
    Some(Order { what, number: u32::from_le_bytes(number) as usize, streams })
}

/// Ends a life at once: its judge has gone, or it has said its last.
pub(crate) fn leave() -> ! {
    while debugger::is_attached() {
        // SAFETY: `pause` only waits for a signal.
        unsafe { libc::pause() };
    }
    exit_now(0)
}
