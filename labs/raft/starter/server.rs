//! The Raft server, with its threads and the methods that clients and peers call.

use std::sync::Arc;

use contracts::raft::{
    ApplyMsg, Command, Config, Raft, RequestVoteArgs, SERVICE, ServerId, Started, Term,
};
use labrpc::{ClientEnd, Service};
use labrt::channel::Sender;
use labrt::sync::{Condvar, Mutex};

use super::State;

/// A Raft server. Many threads call its methods at the same time.
pub struct Server {
    /// All mutable state of the server.
    pub(super) state: Mutex<State>,
    /// Wakes the threads that replicate and apply entries. Call `notify_all` after a request or
    /// reply that may give these threads work, after appending a new entry, and when the server is
    /// killed. The methods of `State` have no access to this condition variable.
    pub(super) changed: Condvar,
    /// The connection to each server, indexed by server ID. The element at index `me` is unused.
    #[allow(dead_code, reason = "your design may not use this")]
    pub(super) peers: Vec<ClientEnd>,
}

impl Raft for Server {
    /// Creates a server, starts its threads, and returns without waiting.
    ///
    /// 1. Restore the saved state with `persist::restore`. On the first start, nothing is saved
    ///    yet. A server always starts as a follower, with its election timer running (§5.2).
    /// 2. Start the threads, and give each thread an `Arc` of the server. A simple design has one
    ///    thread for `run_elections`, one thread per peer for `replicate_to`, and from part 2
    ///    onwards one thread for `apply_committed`. Name each thread with
    ///    `labrt::thread::Builder::new().name("…")`. The name appears in logs and test results.
    fn make(config: Config) -> Arc<Self> {
        // Write this function, and delete `_to_call`, which hides warnings about missing calls.
        let _to_call = Self::run_elections;
        let _to_call = Self::replicate_to;
        let _to_call = Self::apply_committed;
        todo!("create a server and start its threads")
    }

    /// Starts agreement on a client's `command` (§5.3, §8).
    ///
    /// A leader appends the command to its log, saves the log, and returns the new entry's index
    /// and the current term. A server that is not the leader, or that has been killed, returns
    /// `None`. In a cluster of one server, the entry is committed immediately
    /// (see `State::update_commit_index`).
    ///
    /// This method must return immediately, so it must not call a peer or wait for a peer. The
    /// threads that wait on `changed` replicate and apply the entry. There is no guarantee that the
    /// command will ever be committed.
    fn start(&self, command: Command) -> Option<Started> {
        todo!("append a client's command to the log, if this server is the leader")
    }

    /// Returns the current term, and whether this server believes that it is the leader.
    fn state(&self) -> (Term, bool) {
        todo!("return the current term, and whether this server is the leader")
    }

    /// Shuts the server down. The server's threads must exit soon afterwards.
    ///
    /// This method returns without waiting. Every loop in every thread must notice the shutdown, so
    /// also notify any thread that waits on a condition variable. The state machine learns of the
    /// shutdown when the last sender of the `apply` channel is dropped.
    fn kill(&self) {
        todo!("tell all threads of this server to exit")
    }

    /// Returns the RPC handlers that peers can call. Each call runs on a separate thread.
    ///
    /// This method is already written. It shows how a handler acquires the lock and delegates the
    /// work to `State`. An AppendEntries request may commit entries, so its handler notifies the
    /// thread that applies entries.
    fn services(self: Arc<Self>) -> Vec<Service> {
        let voter = Arc::clone(&self);
        let vote = move |args| voter.state.lock().request_vote(args);
        let append = move |args| {
            let reply = self.state.lock().append_entries(args);
            self.changed.notify_all();
            reply
        };
        let service = Service::new(SERVICE).method("RequestVote", vote);
        vec![service.method("AppendEntries", append)]
    }
}

/// The functions that the server's threads run. They must not hold the lock while they wait or call
/// a peer.
impl Server {
    /// Starts an election each time the election timer expires (§5.2).
    ///
    /// Sleep until the election deadline. If the deadline has moved in the meantime, sleep again. A
    /// leader starts no elections, so it only checks its role again after each
    /// [`HEARTBEAT`](super::timing) interval.
    ///
    /// When the timer has expired, get a RequestVote request from [`State::start_election`], and
    /// send it to all other servers in parallel. Run each [`send_ballot`](Server::send_ballot) call
    /// on a separate thread, so that an unreachable server does not delay the other requests.
    pub(super) fn run_elections(self: &Arc<Self>) {
        // Write this function, and delete `_to_call`, which hides warnings about missing calls.
        let _to_call = Self::send_ballot;
        todo!("start an election whenever the election timer expires")
    }

    /// Sends the RequestVote request `ballot` to `peer`, and handles the reply.
    ///
    /// `self.peers[peer].call(REQUEST_VOTE, &ballot)` waits for the reply, which may take seconds
    /// or may never arrive. Pass the reply to [`State::handle_vote_reply`]. Import the method names
    /// `REQUEST_VOTE` and `APPEND_ENTRIES` from `contracts::raft`.
    ///
    /// An error means that the request or the reply was lost. While this server is still a
    /// candidate in the request's term, resend the request after [`BALLOT_AGAIN`](super::timing). A
    /// single lost message should not make an election fail (§5.1).
    pub(super) fn send_ballot(&self, peer: ServerId, ballot: RequestVoteArgs) {
        todo!("send a RequestVote request, and handle the reply")
    }

    /// Sends entries and heartbeats to the follower `peer` whenever this server is the leader
    /// (§5.3).
    ///
    /// Wait on `changed`, but only until the next message is due. A message is due in these cases:
    ///
    /// - This server has not yet sent anything to the peer in the current term. The first message
    ///   keeps the peer from starting an election.
    /// - This server [has entries](State::has_entries_for) for the peer.
    /// - The [`HEARTBEAT`](super::timing) interval has passed since the last message.
    ///
    /// You need no extra message when the commit index advances, because the next regular message
    /// carries the new commit index. Some tests limit the number of messages.
    ///
    /// Build each request with [`State::message_for`], and send it on a separate thread. A
    /// heartbeat must not wait for the previous reply, which may take seconds. Pass the reply to
    /// [`State::handle_append_reply`].
    ///
    /// The sending threads must not accumulate if the peer never replies. Keep their handles, and
    /// drop the handles of finished threads (`is_finished`). If 100 threads are still running, wait
    /// for one heartbeat interval instead of building a request.
    pub(super) fn replicate_to(self: &Arc<Self>, peer: ServerId) {
        // Write this function, and delete `_to_call`, which hides warnings about missing calls.
        let _to_call = (State::has_entries_for, State::message_for);
        todo!("send heartbeats and entries to one follower")
    }

    /// Sends each committed entry to the state machine once, in log order (§5.3).
    ///
    /// Wait on `changed` while there is nothing to apply. A send on `apply` may block until the
    /// receiver is ready. Therefore, copy a few committed entries, release the lock, and then send
    /// them. Only this thread may send on `apply`, because two threads could reorder the entries.
    pub(super) fn apply_committed(&self, apply: Sender<ApplyMsg>) {
        todo!("apply committed entries in order")
    }
}
