//! Provides the handle with which the judge (the process that runs the test) controls the template
//! process. The template process forks the node processes, each of which hosts one server.

#![expect(clippy::missing_errors_doc, reason = "each fails when the template is gone")]

use std::fs::File;
use std::io::{self, Read, Write};
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use confine::Seal;
use labrt::host;
use protocol::node::frame::Channel;
use protocol::{Clock, NodeProgram, ROLE_MARKER};
use rustix::fs::{OFlags, fcntl_setfl};
use rustix::pipe::{PipeFlags, pipe_with};

use crate::output_reader::{OutputReader, Printed};
use crate::pipe::Pipe;
use crate::program::{PROGRAM, SEAL, SIMULATED, STARTER};
use crate::template::order;

/// The judge's message channel to and from one node.
pub(crate) type Pipes = Channel<OutputReader, Pipe>;

/// Starts and stops node processes by sending commands to a template process. Each node hosts one
/// incarnation of a server.
pub struct Spawner {
    /// Whether the judge checks for stuck nodes. Nodes on the simulated clock cannot do this
    /// themselves, because they have no access to real time.
    checks_for_stuck_nodes: bool,
    control: Arc<Mutex<ControlSocket>>,
    process: Mutex<Child>,
}

#[derive(Debug)]
struct ControlSocket {
    stream: UnixStream,
    started_count: u32,
}

/// The ID of a node process, which hosts one incarnation of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct NodeId(u32);

impl Spawner {
    /// Starts a template process that forks nodes of `program` for the given `clock`. Unless
    /// `program.anew` is set, `role` is passed to `program` in the `ROLE_MARKER` environment
    /// variable.
    pub fn start(program: &NodeProgram, role: &str, clock: Clock) -> io::Result<Self> {
        let mut template = if program.anew {
            // Use the judge's own binary as the template, so that the template contains no code of
            // the submission.
            let mut command = Command::new(std::env::current_exe()?);
            command.env(ROLE_MARKER, STARTER).env(PROGRAM, &program.path);
            command
        } else {
            let mut command = Command::new(&program.path);
            // Set `LD_BIND_NOW`, so that the C library's symbols are resolved once in the template
            // instead of in every node.
            command.env(ROLE_MARKER, role).env("LD_BIND_NOW", "1");
            command
        };
        template.env(SEAL, &program.seal);
        if clock == Clock::Real {
            return Self::from_command(&mut template);
        }
        template.env(SIMULATED, "").env("GLIBC_TUNABLES", protocol::GLIBC_TUNABLES);
        let seal: Seal = serde_json::from_str(&program.seal)?;
        let mut start = || Self::from_command(&mut template);
        let template = if seal.calls { host::start_guests(start) } else { start() };
        Ok(Self { checks_for_stuck_nodes: !protocol::debugging::is_on(), ..template? })
    }

    /// Spawns `process` as a template process. Its standard input is the socket on which it
    /// receives commands.
    pub fn from_command(process: &mut Command) -> io::Result<Self> {
        let (judge_socket, template_socket) = UnixStream::pair()?;
        let process = process
            .env_remove(protocol::RUN_MARKER)
            .stdin(Stdio::from(OwnedFd::from(template_socket)))
            .stdout(Stdio::null())
            .spawn()?;
        let control =
            Arc::new(Mutex::new(ControlSocket { stream: judge_socket, started_count: 0 }));
        Ok(Self { checks_for_stuck_nodes: false, control, process: Mutex::new(process) })
    }

    /// Starts a node that communicates with the judge through the framed node protocol.
    pub(crate) fn begin(&self) -> io::Result<StartedNode> {
        let (life, from, to, printed) = self.begin_with_pipes()?;
        let is_stuck = Arc::new(AtomicBool::new(false));
        let watcher = StuckNodeWatcher {
            control: Arc::clone(&self.control),
            life,
            is_stuck: Arc::clone(&is_stuck),
        };
        // A node on the real clock needs no watcher, because it detects stuck threads itself and
        // may be silent for any length of time.
        let watcher = self.checks_for_stuck_nodes.then_some(watcher);
        let pipes =
            Channel::new(OutputReader::new(from.into(), printed.clone(), watcher), to.into());
        Ok(StartedNode { life, pipes, printed, is_stuck })
    }

    /// Starts a node with raw pipes. Returns the node's ID, the pipe from the node, the pipe to the
    /// node, and the node's printed output.
    pub fn begin_with_pipes(&self) -> io::Result<(NodeId, File, File, Printed)> {
        let (node_reader, judge_writer) = pipe_with(PipeFlags::CLOEXEC)?;
        let (judge_reader, node_writer) = pipe_with(PipeFlags::CLOEXEC)?;
        let (printed, log) = pipe_with(PipeFlags::CLOEXEC)?;
        fcntl_setfl(&printed, OFlags::NONBLOCK)?;
        let mut control = self.control();
        let descriptors = [node_reader.as_fd(), node_writer.as_fd(), log.as_fd()];
        confine::streams::send(&control.stream, &[order::START, 0, 0, 0, 0], descriptors)?;
        let life = NodeId(control.started_count);
        control.started_count += 1;
        Ok((
            life,
            File::from(judge_reader),
            File::from(judge_writer),
            Printed::new(File::from(printed)),
        ))
    }

    /// Asks the template process to kill the node `life`. Does not wait for the node to exit.
    pub fn end(&self, life: NodeId) {
        // Ignore errors, because all nodes are killed when the template process exits.
        let _ = self.control().send_command(order::KILL, life);
    }

    /// Asks the template process to send a signal to the node `life`. `signal` is
    /// [`order::INTERRUPT`] or [`order::QUIT`].
    pub fn signal(&self, life: NodeId, signal: u8) {
        let _ = self.control().send_command(signal, life);
    }

    /// Returns the wait status of a node that has exited by itself.
    pub fn wait_status(&self, life: NodeId) -> io::Result<i32> {
        let mut control = self.control();
        control.send_command(order::WAIT, life)?;
        let mut status = [0; 4];
        control.stream.read_exact(&mut status)?;
        Ok(i32::from_le_bytes(status))
    }

    /// Kills all nodes and waits for them to exit, so that their CPU time can be measured.
    pub fn stop(&self) {
        let _ = self.control().stream.shutdown(std::net::Shutdown::Write);
        let _ = self.process.lock().unwrap_or_else(PoisonError::into_inner).wait();
    }

    fn control(&self) -> MutexGuard<'_, ControlSocket> {
        lock(&self.control)
    }
}

fn lock(control: &Mutex<ControlSocket>) -> MutexGuard<'_, ControlSocket> {
    control.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A newly started node that communicates through the framed node protocol.
pub(crate) struct StartedNode {
    /// The ID of the node process.
    pub(crate) life: NodeId,
    /// The message channel to and from the node.
    pub(crate) pipes: Pipes,
    /// The pipe with the node's standard output and standard error.
    pub(crate) printed: Printed,
    /// Whether the node was found to be stuck. A stuck node is asked to report where it is stuck,
    /// and can send no other message afterwards.
    pub(crate) is_stuck: Arc<AtomicBool>,
}

/// Asks the template process whether a node is stuck. The check is used if the node sends nothing
/// during its turn to run.
#[derive(Debug)]
pub(crate) struct StuckNodeWatcher {
    control: Arc<Mutex<ControlSocket>>,
    life: NodeId,
    is_stuck: Arc<AtomicBool>,
}

impl StuckNodeWatcher {
    /// Checks once whether the node is making progress, and sets `is_stuck` if it is not.
    pub(crate) fn check_progress(&self) -> io::Result<()> {
        let mut control = lock(&self.control);
        control.send_command(order::WATCH, self.life)?;
        let mut is_stuck = [0];
        control.stream.read_exact(&mut is_stuck)?;
        self.is_stuck.fetch_or(is_stuck != [0], Ordering::Relaxed);
        Ok(())
    }
}

impl ControlSocket {
    fn send_command(&mut self, opcode: u8, life: NodeId) -> io::Result<()> {
        let [a, b, c, d] = life.0.to_le_bytes();
        self.stream.write_all(&[opcode, a, b, c, d])
    }
}
