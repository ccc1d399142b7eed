//! A server: its threads, and what clients and peers call.

use std::sync::Arc;

use contracts::raft::{
    ApplyMsg, Command, Config, Raft, RequestVoteArgs, SERVICE, ServerId, Started, Term,
};
use labrpc::{ClientEnd, Service};
use labrt::channel::Sender;
use labrt::sync::{Condvar, Mutex};

use super::State;

/// A Raft server. The same one is called from many threads at once.
pub struct Server {
    /// Everything that changes.
    pub(super) state: Mutex<State>,
    /// The threads that replicate and apply wait here for something to do. Notify it (`notify_all`)
    /// after an answer or a message that may have brought them something, after a new entry, and
    /// when the server is killed. A `State` cannot do that.
    pub(super) changed: Condvar,
    /// A way to each server of the cluster, by its number; the one at `me` is not needed.
    pub(super) peers: Vec<ClientEnd>,
}

impl Raft for Server {
    /// Creates a server and starts its threads. It returns at once.
    ///
    /// 1. Restore what the persister holds (`persist::restore`); on a first start that is nothing.
    ///    A server always starts as a follower, with its election timer running (§5.2).
    /// 2. Start its threads, each with an `Arc` of the server. A simple design has one that runs
    ///    `run_elections`, one for each peer that runs `replicate_to`, and from part 2 on one that
    ///    runs `apply_committed`. `labrt::thread::Builder::new().name("…")` gives a thread the name
    ///    under which it appears in logs and verdicts.
    fn make(config: Config) -> Arc<Self> {
        todo!("make a server and start its threads")
    }

    /// A client asks for agreement on `command` (§5.3, §8).
    ///
    /// A leader appends it to its log, saves, and answers with the index that it will have and the
    /// current term. All others, and a killed server, answer `None`. In a cluster of one server the
    /// entry is committed already ([`State::update_commit_index`]).
    ///
    /// It must return at once: no call to a peer, no waiting for one. The threads that wait
    /// for `changed` do the rest. The command may never be committed, and that is all right.
    fn start(&self, command: Command) -> Option<Started> {
        todo!("append a client's command, if this is the leader")
    }

    /// The current term, and whether this server believes that it leads it.
    fn state(&self) -> (Term, bool) {
        todo!("say the term and whether this is its leader")
    }

    /// The server is no longer needed: its threads end soon, and it no longer answers.
    ///
    /// It returns at once. Every loop of every thread must notice, also one that waits on a
    /// condition variable, so notify it. The receiver of applied entries learns of the end when the
    /// last sender is dropped.
    fn kill(&self) {
        todo!("tell all threads to end")
    }

    /// Methods that peers can call. Each call runs on a thread of its own.
    ///
    /// (This one is written: it shows how a handler takes the lock and leaves the work to `State`.
    /// A leader's message may commit entries, so it notifies the thread that applies them.)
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

/// The bodies of its threads. None of them holds the lock while it waits or calls.
impl Server {
    /// Holds an election each time the election timer runs out (§5.2).
    ///
    /// It sleeps until the deadline. If that has moved meanwhile, it sleeps again. A leader holds
    /// no elections: it looks again after a [`HEARTBEAT`](super::timing).
    ///
    /// When the timer has run out it takes a ballot from [`State::start_election`] and sends it to
    /// all others at the same time ([`send_ballot`](Server::send_ballot), each in a thread of its
    /// own): one that is down must not hold up the rest.
    pub(super) fn run_elections(self: &Arc<Self>) {
        todo!("wait for the election timer and hold elections")
    }

    /// Asks one server for its vote, and counts it.
    ///
    /// `self.peers[peer].call(REQUEST_VOTE, &ballot)` waits for the answer, which may take seconds
    /// or never come. What comes goes to [`State::handle_vote_reply`].
    ///
    /// An error means that the ballot or its answer was lost. As long as this server is still a
    /// candidate in the term of the ballot, it sends it again after
    /// [`BALLOT_AGAIN`](super::timing): one lost message should not cost an election (§5.1).
    pub(super) fn send_ballot(&self, peer: ServerId, ballot: RequestVoteArgs) {
        todo!("send a ballot and count the vote")
    }

    /// Keeps one follower up to date for as long as this server leads (§5.3).
    ///
    /// It waits for `changed`, but no longer than until the next message is due. One is due
    ///
    /// - when this server has sent nothing to the peer in the current term, so that nobody else
    ///   starts an election;
    /// - when it [has entries](State::has_entries_for) for the peer;
    /// - when [`HEARTBEAT`](super::timing) has passed since the latest message.
    ///
    /// News of a commit is no reason: it travels with the next message. Some tests count messages.
    ///
    /// It sends what [`State::message_for`] says. Each call goes out in a thread of its own: a
    /// heartbeat must not wait for the answer to the one before, which may take seconds. The answer
    /// goes to [`State::handle_append_reply`].
    ///
    /// These threads must not pile up when a server never answers: keep their handles, drop those
    /// that are finished (`is_finished`), and send nothing while 100 are left.
    pub(super) fn replicate_to(self: &Arc<Self>, peer: ServerId) {
        todo!("send heartbeats and entries to one follower")
    }

    /// Hands committed entries to the state machine, each once and in the order of the log (§5.3).
    ///
    /// It waits for `changed` while there is nothing to apply. Sending on `apply` may block until
    /// the reader is ready, so it copies a few committed entries, releases the lock, and sends them
    /// then. It is the only thread that sends: two would mix up the order.
    pub(super) fn apply_committed(&self, apply: Sender<ApplyMsg>) {
        todo!("apply committed entries in order")
    }
}
