//! Implements the template process, which forks a node for each server incarnation.
//!
//! Starting a program takes longer than most incarnations last. The program is therefore started
//! once per run, and waits in this module before any code of the submission has run. For each
//! incarnation, the judge sends pipes, and the template forks a node that has only these pipes.
//! Only the judge communicates with the template, so nodes cannot use it to learn about each other.
//!
//! If a submission may have code that runs before `main`, the template does not contain the
//! submission. Each fork then executes the submission's program.

#![allow(unsafe_code, reason = "a process is split in two")]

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

/// Exit code of a node that failed before it reached the submission's code. Shells use the same
/// code for a command that cannot be executed.
pub(crate) const EXIT_NOT_STARTED: i32 = 126;

/// The commands that a judge sends to a template process. A command is one opcode byte, followed by
/// a node ID as four little-endian bytes. `START` ignores the ID. Node IDs start at 0.
pub mod order {
    /// The command that starts a node. It is sent with three file descriptors, for the node's
    /// input, its output and its printed text.
    pub const START: u8 = b'b';
    /// The command that kills a node if the node is still running.
    pub(crate) const KILL: u8 = b'e';
    /// The command that checks whether a node is stuck. The judge sends it if a node has not
    /// responded for a long time during its time slice. The reply is one byte, which is 1 if the
    /// node is stuck and 0 otherwise. A stuck node gets a signal that asks it to report where it
    /// is.
    pub(crate) const WATCH: u8 = b'w';
    /// The command that sends `SIGINT` to a node, which makes Python print its stack.
    pub const INTERRUPT: u8 = b'i';
    /// The command that sends `SIGQUIT` to a node, which makes Go and Java print their stacks.
    pub const QUIT: u8 = b'q';
    /// The command that waits for a node to exit. The reply is the node's wait status as four
    /// little-endian bytes.
    pub(crate) const WAIT: u8 = b'h';
    /// The wait status that is reported for a node whose process could not be created.
    pub const NOT_STARTED: i32 = -1;
    /// Size of a command to the template process, in bytes.
    pub const BYTES: usize = 5;
}

/// Executes the judge's commands from `control` until the judge disconnects. Each forked node calls
/// `seal` to isolate itself, and then calls `run_node` with its input and output pipes. This
/// function never returns in a forked node.
pub fn serve(
    control: UnixStream,
    seal: impl Fn() -> Result<(), confine::Error>,
    run_node: impl Fn(File, File),
) -> ExitCode {
    let mut nodes = NodeTable(Vec::new());
    while let Some(JudgeCommand { opcode, node_id, streams }) = receive_command(&control) {
        match (opcode, streams) {
            (order::START, Some([from, to, log])) => {
                let mut watch = Watch::new();
                // SAFETY: This process is single-threaded, so the forked child may run any code.
                match unsafe { libc::fork() } {
                    0 => {
                        private::exit_with_parent();
                        drop(control);
                        redirect_std_streams(log)
                            .unwrap_or_else(|error| exit_isolation_failed(&error));
                        seal().unwrap_or_else(|error| exit_isolation_failed(&error));
                        run_node(from.into(), to.into());
                        exit_node();
                    }
                    // If `fork` failed, store `None` instead of its result -1, because `kill(-1)`
                    // would signal all processes.
                    process => {
                        watch.begins(process);
                        let process = Pid::from_raw(process.max(0));
                        nodes.0.push(process.map(|process| ForkedNode { process, watch }));
                    }
                }
            }
            (order::KILL, None) => nodes.kill(node_id),
            (order::INTERRUPT, None) => nodes.signal(node_id, Signal::INT),
            (order::QUIT, None) => nodes.signal(node_id, Signal::QUIT),
            (order::WATCH, None) => {
                let is_stuck = u8::from(nodes.check_stuck(node_id));
                if (&control).write_all(&[is_stuck]).is_err() {
                    break;
                }
            }
            (order::WAIT, None) => {
                let status = nodes.wait(node_id).unwrap_or(order::NOT_STARTED);
                if (&control).write_all(&status.to_le_bytes()).is_err() {
                    break;
                }
            }
            _ => return ExitCode::FAILURE,
        }
    }
    (0..nodes.0.len()).for_each(|node_id| nodes.kill(node_id));
    ExitCode::SUCCESS
}

/// Runs this process as a judge's fork server, which receives requests on `control`. The process
/// must be single-threaded. This function returns only in the forked processes. Each fork has its
/// own standard streams and is a child of this process's parent.
///
/// # Errors
/// Fails in a fork if its standard streams cannot be redirected.
pub fn fork_runs(control: UnixStream) -> io::Result<()> {
    while let Ok(Some([input, output, log])) = confine::streams::receive(&control, &mut [0]) {
        let (flags, none) = (libc::c_long::from(libc::CLONE_PARENT | libc::SIGCHLD), 0_usize);
        // SAFETY: `clone` without a new stack behaves like `fork`, and no lock is held because this
        // process is single-threaded. The C library keeps the old thread ID for the main thread,
        // but no other thread signals or joins that thread.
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
    exit_node()
}

/// Gives this node its own standard streams. The template's streams are shared by all nodes, so one
/// node could see a flag that another node sets on them.
fn redirect_std_streams(log: OwnedFd) -> io::Result<()> {
    let dev_null = open("/dev/null", OFlags::RDONLY | OFlags::CLOEXEC, Mode::empty())?;
    dup2_stdin(&dev_null)?;
    dup2_stdout(&log)?;
    Ok(dup2_stderr(&log)?)
}

/// Prints `error` and exits a node that could not be isolated from the other nodes.
pub(crate) fn exit_isolation_failed(error: &dyn Error) -> ! {
    eprintln!("error: cannot isolate a server's process from the other servers: {error}");
    exit_now(EXIT_NOT_STARTED)
}

/// The forked nodes, indexed by node ID. An entry is `None` if the node has been reaped or could
/// not be started.
struct NodeTable(Vec<Option<ForkedNode>>);

struct ForkedNode {
    process: Pid,
    watch: Watch,
}

impl NodeTable {
    fn kill(&mut self, node_id: usize) {
        if let Some(Some(node)) = self.0.get(node_id).filter(|_| !debugger::is_attached()) {
            let _ = kill_process(node.process, Signal::KILL);
            self.wait(node_id);
        }
    }

    fn signal(&self, node_id: usize, signal: Signal) {
        if let Some(Some(node)) = self.0.get(node_id) {
            let _ = kill_process(node.process, signal);
        }
    }

    /// Checks the progress of a node, and returns whether the node is stuck.
    fn check_stuck(&mut self, node_id: usize) -> bool {
        let node = self.0.get_mut(node_id).and_then(Option::as_mut);
        node.is_some_and(|node| node.watch.look())
    }

    /// Waits for a node to exit and returns its wait status. Returns `None` if there is no such
    /// node.
    fn wait(&mut self, node_id: usize) -> Option<i32> {
        let node = self.0.get_mut(node_id)?.take()?;
        let (_, status) = waitpid(Some(node.process), WaitOptions::empty()).ok()??;
        Some(status.as_raw())
    }
}

/// A command that the template process has received from the judge.
struct JudgeCommand {
    opcode: u8,
    /// ID of the node that the command applies to.
    node_id: usize,
    /// The file descriptors that were sent with the command, for the node's input, its output and
    /// its printed text.
    streams: Option<[OwnedFd; 3]>,
}

/// Reads the next command from the judge. Returns `None` if the judge has disconnected.
fn receive_command(control: &UnixStream) -> Option<JudgeCommand> {
    let mut bytes = [0; order::BYTES];
    let streams = confine::streams::receive(control, &mut bytes).ok()?;
    let [opcode, id_bytes @ ..] = bytes;
    Some(JudgeCommand { opcode, node_id: u32::from_le_bytes(id_bytes) as usize, streams })
}

/// Exits the process immediately, after the judge has disconnected or the final report has been
/// sent. If gdb is attached, blocks forever instead.
pub(crate) fn exit_node() -> ! {
    while debugger::is_attached() {
        // SAFETY: `pause` takes no arguments and only waits for a signal.
        unsafe { libc::pause() };
    }
    exit_now(0)
}
