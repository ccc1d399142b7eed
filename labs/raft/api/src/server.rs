//! The black-box trait: what every integration suite asks of a Raft server.

use std::fmt;
use std::sync::Arc;

use labrpc::{ClientEnd, Service};
use labrt::channel::Sender;
use labrt::time::Duration;
use labrt::waits::Thread;

pub use super::Started;
use super::{ApplyMsg, Command, Persister, RaftInternals, ServerId, Term};

/// Configuration of a new server. One that takes [snapshots](crate::Snapshots) has another `apply`.
#[derive(Debug)]
pub struct Config<A = Sender<ApplyMsg>> {
    /// One client end to each server of the cluster, by its number. The end at `me` leads back to
    /// the server itself and need not be used. The cluster's size is the length of this list.
    pub peers: Vec<ClientEnd>,
    /// This server's own number, an index into `peers`.
    pub me: ServerId,
    /// This server's stable storage: empty on the first start, else what the instance before it
    /// had saved when it crashed.
    pub persister: Persister,
    /// Where committed entries go, each once and in log order. A send may block.
    pub apply: A,
}

/// A Raft server.
///
/// The same instance is called from many threads at once. Servers share nothing but RPCs.
pub trait Raft: Send + Sync + 'static {
    /// Creates a server, restores what its persister holds, and starts its threads. It returns at
    /// once; long work belongs to the threads.
    fn make(config: Config) -> Arc<Self>
    where
        Self: Sized;

    /// Asks for agreement on `command`. A leader appends it to its log, starts to replicate it and
    /// returns at once, without waiting for an RPC; there is no promise that the command is ever
    /// committed (§5.3, §8). Any other server, and a killed one, returns `None`.
    fn start(&self, command: Command) -> Option<Started>;

    /// The current term, and whether this server believes to be its leader (§5.1).
    fn state(&self) -> (Term, bool);

    /// Tells the server that it is no longer needed. It returns at once; the server's threads end
    /// soon after, the last of them closes its apply channel, and it no longer answers.
    fn kill(&self);

    /// The RPC services of this server: at least [`SERVICE`](super::SERVICE) with its two methods.
    fn services(self: Arc<Self>) -> Vec<Service>;

    /// For the toolkit's proxies of servers in other processes, which may merge writes: each of the
    /// next `count` saves must reach the persister by itself.
    #[doc(hidden)]
    fn separate_saves(&self, count: u32) {
        let _ = count;
    }
}

/// A server that was made, as far as its submission opens it.
#[derive(Clone)]
pub struct RaftInstance {
    /// The server.
    pub raft: Arc<dyn Raft>,
    /// The server's internals; none when the submission keeps them closed.
    pub internals: Option<Arc<dyn RaftInternals>>,
    /// The process that hosts it; none when that is the test's own.
    pub process: Option<Arc<dyn Process>>,
}

/// Requests that a test may make to the process that hosts a server. The process lives as long as
/// somebody holds this or the server.
pub trait Process: Send + Sync {
    /// Returns what each living thread that the server has started is doing; none where that is not
    /// known.
    fn threads(&self) -> Option<Vec<Thread>>;

    /// Makes the state machine take `pace` for each command from now on, before it reads the next.
    /// Returns whether it will.
    fn slow_down(&self, pace: Duration) -> bool;
}

impl fmt::Debug for RaftInstance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RaftInstance")
            .field("open", &self.internals.is_some())
            .finish_non_exhaustive()
    }
}
