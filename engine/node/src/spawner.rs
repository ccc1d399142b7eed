//! The process from which nodes are split off, as the judge sees it.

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
use crate::program::{PROGRAM, SEAL, SIMULATED, STARTER};
use crate::template::order;

/// The conversation with one node.
pub type Pipes = Channel<OutputReader, File>;

/// Begins and ends lives.
pub struct Spawner {
    /// Whether its lives have to be watched, since they have no clock.
    watches: bool,
    control: Arc<Mutex<Control>>,
    process: Mutex<Child>,
}

#[derive(Debug)]
struct Control {
    stream: UnixStream,
    begun: u32,
}

/// The number of a life.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Life(u32);

impl Spawner {
    /// Starts a template for lives of `program` on this clock, in this role.
    pub fn start(program: &NodeProgram, role: &str, clock: Clock) -> io::Result<Self> {
        let mut template = if program.anew {
            // What waits there has none of the submission's code.
            let mut own = Command::new(std::env::current_exe()?);
            own.env(ROLE_MARKER, STARTER).env(PROGRAM, &program.path);
            own
        } else {
            let mut theirs = Command::new(&program.path);
            // Else each life would look up again what it calls of the C library.
            theirs.env(ROLE_MARKER, role).env("LD_BIND_NOW", "1");
            theirs
        };
        template.env(SEAL, &program.seal);
        if clock == Clock::Real {
            return Self::of(&mut template);
        }
        template.env(SIMULATED, "").env("GLIBC_TUNABLES", protocol::GLIBC_TUNABLES);
        let seal: Seal = serde_json::from_str(&program.seal)?;
        let mut start = || Self::of(&mut template);
        let template = if seal.calls { host::start_guests(start) } else { start() };
        Ok(Self { watches: !protocol::debugging::is_on(), ..template? })
    }

    /// Starts `process`, which waits for orders.
    pub fn of(process: &mut Command) -> io::Result<Self> {
        let (ours, theirs) = UnixStream::pair()?;
        let process = process
            .env_remove(protocol::RUN_MARKER)
            .stdin(Stdio::from(OwnedFd::from(theirs)))
            .stdout(Stdio::null())
            .spawn()?;
        let control = Arc::new(Mutex::new(Control { stream: ours, begun: 0 }));
        Ok(Self { watches: false, control, process: Mutex::new(process) })
    }

    /// Begins a life that talks in frames.
    pub fn begin(&self) -> io::Result<StartedLife> {
        let (life, from, to, printed) = self.begin_with_pipes()?;
        let is_stuck = Arc::new(AtomicBool::new(false));
        let watcher =
            Watcher { control: Arc::clone(&self.control), life, is_stuck: Arc::clone(&is_stuck) };
        // On the real clock it watches itself, and may be silent for as long as it likes.
        let watcher = self.watches.then_some(watcher);
        let pipes = Channel::new(OutputReader::new(from, printed.clone(), watcher), to);
        Ok(StartedLife { life, pipes, printed, is_stuck })
    }

    /// Begins a life. It comes with the pipe to read from, the one to write to, and what it prints.
    pub fn begin_with_pipes(&self) -> io::Result<(Life, File, File, Printed)> {
        let (their_from, our_to) = pipe_with(PipeFlags::CLOEXEC)?;
        let (our_from, their_to) = pipe_with(PipeFlags::CLOEXEC)?;
        let (printed, log) = pipe_with(PipeFlags::CLOEXEC)?;
        fcntl_setfl(&printed, OFlags::NONBLOCK)?;
        let mut control = self.control();
        let descriptors = [their_from.as_fd(), their_to.as_fd(), log.as_fd()];
        confine::streams::send(&control.stream, &[order::BEGIN, 0, 0, 0, 0], descriptors)?;
        let life = Life(control.begun);
        control.begun += 1;
        Ok((life, File::from(our_from), File::from(our_to), Printed::new(File::from(printed))))
    }

    /// Ends a life, without waiting until it has ended.
    pub fn end(&self, life: Life) {
        // Without a template there is no life, either.
        let _ = self.control().order(order::END, life);
    }

    /// Has a signal sent to a life. `signal` is [`order::INTERRUPT`] or [`order::QUIT`].
    #[doc(hidden)]
    pub fn signal(&self, life: Life, signal: u8) {
        let _ = self.control().order(signal, life);
    }

    /// How a life has ended that did so by itself: its wait status.
    pub fn how(&self, life: Life) -> io::Result<i32> {
        let mut control = self.control();
        control.order(order::HOW, life)?;
        let mut status = [0; 4];
        control.stream.read_exact(&mut status)?;
        Ok(i32::from_le_bytes(status))
    }

    /// Ends all lives, and waits until they have, so that what they took of the processor is known.
    pub fn stop(&self) {
        let _ = self.control().stream.shutdown(std::net::Shutdown::Write);
        let _ = self.process.lock().unwrap_or_else(PoisonError::into_inner).wait();
    }

    fn control(&self) -> MutexGuard<'_, Control> {
        lock(&self.control)
    }
}

fn lock(control: &Mutex<Control>) -> MutexGuard<'_, Control> {
    control.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A life that talks in frames.
pub struct StartedLife {
    /// The life's number.
    pub life: Life,
    /// The conversation with it.
    pub pipes: Pipes,
    /// The process's standard output and error.
    pub printed: Printed,
    /// Whether it was found to be stuck, and has been asked where. It can only answer that.
    pub is_stuck: Arc<AtomicBool>,
}

/// Has a life watched that is silent in its turn.
#[derive(Debug)]
pub(crate) struct Watcher {
    control: Arc<Mutex<Control>>,
    life: Life,
    is_stuck: Arc<AtomicBool>,
}

impl Watcher {
    /// Looks once whether it gets on.
    pub(crate) fn look(&self) -> io::Result<()> {
        let mut control = lock(&self.control);
        control.order(order::WATCH, self.life)?;
        let mut is_stuck = [0];
        control.stream.read_exact(&mut is_stuck)?;
        self.is_stuck.fetch_or(is_stuck != [0], Ordering::Relaxed);
        Ok(())
    }
}

impl Control {
    fn order(&mut self, what: u8, life: Life) -> io::Result<()> {
        let [a, b, c, d] = life.0.to_le_bytes();
        self.stream.write_all(&[what, a, b, c, d])
    }
}
