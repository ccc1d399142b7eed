//! Starts the template process, forks node processes (incarnations) from it, and sends commands to
//! them.

use std::fmt;
use std::fs::File;
use std::io::IoSlice;
use std::mem::MaybeUninit;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::process::{Child, Command, ExitCode, Stdio};

use confine::Seal;
use node::Pipes;
use node::template::order;
use rustix::net::{SendAncillaryBuffer, SendAncillaryMessage, SendFlags, sendmsg};
use rustix::pipe::pipe;

use crate::channels::{self, CHANNELS};

/// The sandbox that separates the node processes from each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Isolation {
    /// No isolation.
    None,
    /// The isolation of nodes that run on the real clock.
    Real,
    /// The isolation of nodes that run on the simulated clock.
    Simulated,
}

impl Isolation {
    pub(crate) const ALL: [Self; 3] = [Self::None, Self::Real, Self::Simulated];
    /// Environment variable that passes the name of the isolation level to the template process.
    const ENV_VAR: &str = "NODE_TEST_ISOLATION";

    pub(crate) fn from_env() -> Option<Self> {
        let name = std::env::var(Self::ENV_VAR).ok()?;
        Self::ALL.into_iter().find(|isolation| isolation.to_string() == name)
    }
}

impl fmt::Display for Isolation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::None => "open",
            Self::Real => "real",
            Self::Simulated => "simulated",
        })
    }
}

/// Runs this process as the template, which forks an incarnation for each request from the test.
pub(crate) fn run_template(isolation: Isolation) -> ExitCode {
    channels::shared_buffer();
    let control = std::io::stdin().as_fd().try_clone_to_owned().unwrap();
    if isolation == Isolation::Simulated {
        labrt::guest::prepare();
        labrt::guest::forgo_clocks().unwrap();
    }
    let seal = Seal { files: true, calls: true };
    let guest_seal = seal.for_guests().unwrap();
    let seal = || match isolation {
        Isolation::None => Ok(()),
        Isolation::Real => seal.enforce(),
        Isolation::Simulated => guest_seal.enforce(),
    };
    node::template::serve(UnixStream::from(control), seal, run_incarnation)
}

/// Runs one incarnation. For each command from the test, it either transmits on a channel or
/// observes the channel, and replies with the result.
fn run_incarnation(from: File, to: File) {
    let mut pipes = Pipes::new(from.into(), to.into());
    let _ = pipes.send(&std::process::id());
    while let Ok((name, should_transmit, other_pid)) = pipes.receive::<(String, bool, u32)>() {
        let channel = CHANNELS.iter().find(|channel| channel.name == name).unwrap();
        let result = if should_transmit {
            (channel.transmit)(other_pid)
        } else {
            (channel.observe)(other_pid)
        };
        if pipes.send(&result).is_err() {
            return;
        }
    }
}

/// A handle to the template process. Dropping the handle stops the template and all incarnations
/// that were forked from it.
pub(crate) struct TemplateProcess {
    control: Option<UnixStream>,
    template: Child,
}

/// A handle to one node process that was forked from the template.
pub(crate) struct Incarnation {
    pipes: Pipes,
    /// The process ID of the incarnation.
    pub(crate) pid: u32,
    /// The read end of the pipe that receives the incarnation's printed output.
    _log_reader: OwnedFd,
}

impl TemplateProcess {
    pub(crate) fn start(isolation: Isolation) -> Self {
        let (test_socket, template_socket) = UnixStream::pair().unwrap();
        let template = Command::new(std::env::current_exe().unwrap())
            .env(Isolation::ENV_VAR, isolation.to_string())
            .stdin(Stdio::from(OwnedFd::from(template_socket)))
            .stdout(Stdio::null())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        Self { control: Some(test_socket), template }
    }

    pub(crate) fn fork_incarnation(&mut self) -> Incarnation {
        let ((their_from, our_to), (our_from, their_to)) = (pipe().unwrap(), pipe().unwrap());
        let (log_reader, log) = pipe().unwrap();
        let descriptors = [their_from.as_fd(), their_to.as_fd(), log.as_fd()];
        let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(3))];
        let mut ancillary = SendAncillaryBuffer::new(&mut space);
        ancillary.push(SendAncillaryMessage::ScmRights(&descriptors));
        let message = [order::START, 0, 0, 0, 0];
        let control = self.control.as_ref().unwrap();
        sendmsg(control, &[IoSlice::new(&message)], &mut ancillary, SendFlags::NOSIGNAL).unwrap();
        let mut pipes = Pipes::new(File::from(our_from).into(), File::from(our_to).into());
        let pid = pipes.receive().unwrap();
        Incarnation { pipes, pid, _log_reader: log_reader }
    }
}

impl Drop for TemplateProcess {
    fn drop(&mut self) {
        self.control = None;
        self.template.wait().unwrap();
    }
}

impl Incarnation {
    /// Makes this incarnation transmit to `other_pid` on `channel`, or observe the channel if
    /// `should_transmit` is false. Returns the result, or -1 if the attempt kills the incarnation.
    pub(crate) fn use_channel(
        &mut self,
        channel: &str,
        should_transmit: bool,
        other_pid: u32,
    ) -> i64 {
        let sent = self.pipes.send(&(channel, should_transmit, other_pid));
        sent.and_then(|()| self.pipes.receive()).unwrap_or(-1)
    }
}
