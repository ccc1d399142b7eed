//! The event loop of a server. The loop owns the state of the `raft` library.

use std::ops::ControlFlow;
use std::sync::Arc;

use contracts::raft::{ApplyMsg, Command, Persister, ServerId, Started, Term};
use labrt::channel::{self, Receiver, Sender};
use labrt::select;
use labrt::sync::Mutex;
use raft::eraftpb::{Entry, Message};
use raft::storage::MemStorage;
use raft::{Config, RawNode, Ready, StateRole};
use slog::{Discard, Logger, o};

use crate::ballots::PendingVoteRequests;
use crate::event::Event;
use crate::peers::Peers;
use crate::position::AppliedPosition;
use crate::stable::StableStorage;
use crate::timer::tick;
use crate::timing::{
    ELECTION_TIMEOUT_TICKS, HEARTBEAT_TICKS, MAX_APPEND_BYTES, MAX_IN_FLIGHT_APPENDS, TICK_INTERVAL,
};
use crate::wire::{encode_command, is_response, to_node_id};

/// The `RawNode` of the `raft` library, together with its storage and its connections.
pub(crate) struct Node {
    raw_node: RawNode<MemStorage>,
    stable: StableStorage,
    peers: Peers,
    vote_requests: PendingVoteRequests,
    applied: AppliedPosition,
    apply_sender: Sender<ApplyMsg>,
    /// The current term, and whether this server is the leader. Other threads read this value, so
    /// it is updated only after the state has been persisted.
    status: Arc<Mutex<(Term, bool)>>,
}

fn raft_config(me: ServerId) -> Config {
    Config {
        id: to_node_id(me),
        election_tick: ELECTION_TIMEOUT_TICKS.start,
        min_election_tick: ELECTION_TIMEOUT_TICKS.start,
        max_election_tick: ELECTION_TIMEOUT_TICKS.end,
        heartbeat_tick: HEARTBEAT_TICKS,
        max_size_per_msg: MAX_APPEND_BYTES,
        max_inflight_msgs: MAX_IN_FLIGHT_APPENDS,
        check_quorum: true,
        pre_vote: true,
        // Followers learn the new commit index from the next regular message. A separate message
        // for each commit would double the number of calls.
        skip_bcast_commit: true,
        ..Config::default()
    }
}

impl Node {
    /// Creates the node for server `me` in a cluster of `server_count` servers. Restores the saved
    /// state from `persister`.
    pub(crate) fn new(
        me: ServerId,
        server_count: usize,
        persister: Persister,
        peers: Peers,
        apply_sender: Sender<ApplyMsg>,
    ) -> Self {
        let (stable, hard_state, entries) = StableStorage::restore(persister);
        let voter_ids: Vec<u64> = (0..server_count).map(to_node_id).collect();
        let storage = MemStorage::new_with_conf_state((voter_ids, Vec::new()));
        storage.wl().append(&entries).expect("a log without a gap");
        storage.wl().set_hardstate(hard_state);
        let logger = Logger::root(Discard, o!());
        let raw_node =
            RawNode::new(&raft_config(me), storage, &logger).expect("a valid configuration");
        let status = Arc::new(Mutex::new((raw_node.raft.term, false)));
        Self {
            raw_node,
            stable,
            peers,
            vote_requests: PendingVoteRequests::default(),
            applied: AppliedPosition::default(),
            apply_sender,
            status,
        }
    }

    /// Returns a shared handle to the server's current term and its leader flag.
    pub(crate) fn status(&self) -> Arc<Mutex<(Term, bool)>> {
        Arc::clone(&self.status)
    }

    /// Handles `events` and timer ticks until the server is killed.
    pub(crate) fn run(mut self, events: Receiver<Event>) {
        let ticks = channel::tick(TICK_INTERVAL);
        let mut flow = ControlFlow::Continue(());
        while flow.is_continue() {
            select! {
                recv(events) -> event => flow = self.handle(event.unwrap_or(Event::Killed)),
                recv(ticks) -> _ => {
                    tick(&mut self.raw_node);
                    self.process_ready_and_send();
                    self.resend_vote_requests();
                }
            }
        }
        self.status.lock().1 = false;
    }

    fn handle(&mut self, event: Event) -> ControlFlow<()> {
        // Errors from sending a reply are ignored, because the caller may have stopped waiting.
        match event {
            Event::Proposal(command, reply_sender) => {
                let started = self.propose(&command);
                self.process_ready_and_send();
                let _ = reply_sender.send(started);
            }
            Event::PeerRequest(message, reply_sender) => {
                let _ = reply_sender.send(self.handle_request(message));
            }
            Event::CallSucceeded(peer, responses) => {
                self.peers.end_call(peer);
                for message in responses {
                    self.vote_requests.record_reply(&message);
                    self.step(message);
                }
                self.process_ready_and_send();
            }
            Event::CallFailed(peer) => {
                self.peers.end_call(peer);
                self.raw_node.report_unreachable(to_node_id(peer));
                self.process_ready_and_send();
            }
            Event::Killed => return ControlFlow::Break(()),
        }
        ControlFlow::Continue(())
    }

    /// Appends a client's command to the log. Returns `None` if this server is not the leader, or
    /// if the library rejects the proposal.
    fn propose(&mut self, command: &Command) -> Option<Started> {
        // Check the role first, because on a follower the library would forward the proposal to the
        // leader.
        if self.raw_node.raft.state != StateRole::Leader {
            return None;
        }
        self.raw_node.propose(Vec::new(), encode_command(command)).ok()?;
        let index = self.applied.last_command_index(&self.raw_node.raft.raft_log);
        Some(Started { index, term: self.raw_node.raft.term })
    }

    /// Handles a message from a peer that is waiting for the RPC reply. Returns the response
    /// messages for that peer. All other resulting messages are sent in separate calls.
    fn handle_request(&mut self, message: Message) -> Vec<Message> {
        let sender_id = message.from;
        self.step(message);
        let messages = self.process_ready();
        let (responses, other_messages): (Vec<_>, Vec<_>) = messages
            .into_iter()
            .partition(|message| message.to == sender_id && is_response(message));
        self.send(&other_messages);
        responses
    }

    fn step(&mut self, message: Message) {
        // Ignore the error. It means that the library has no use for the message, for example a
        // response from an unknown server.
        let _ = self.raw_node.step(message);
    }

    fn process_ready_and_send(&mut self) {
        let messages = self.process_ready();
        self.send(&messages);
    }

    /// Resends the vote requests that are still unanswered, if the resend interval has passed.
    fn resend_vote_requests(&mut self) {
        let role = self.raw_node.raft.state;
        self.vote_requests.tick(role).iter().for_each(|request| self.peers.send(request));
    }

    fn send(&mut self, messages: &[Message]) {
        self.vote_requests.record_sent(messages);
        messages.iter().for_each(|message| self.peers.send(message));
    }

    /// Processes the library's pending work: persists the state and applies committed entries.
    /// Returns the outgoing messages, which are safe to send because the state has been persisted.
    fn process_ready(&mut self) -> Vec<Message> {
        let mut messages = Vec::new();
        while self.raw_node.has_ready() {
            let mut ready = self.raw_node.ready();
            self.save(&ready);
            messages.extend(ready.take_messages());
            messages.extend(ready.take_persisted_messages());
            self.apply(&ready.take_committed_entries());
            let mut light_ready = self.raw_node.advance(ready);
            messages.extend(light_ready.take_messages());
            self.apply(&light_ready.take_committed_entries());
        }
        *self.status.lock() =
            (self.raw_node.raft.term, self.raw_node.raft.state == StateRole::Leader);
        messages
    }

    /// Persists the term, the vote and the log if they have changed.
    fn save(&mut self, ready: &Ready) {
        let mut storage = self.raw_node.store().wl();
        if let Some(hard_state) = ready.hs() {
            storage.set_hardstate(hard_state.clone());
        }
        storage.append(ready.entries()).expect("a log without a gap");
        self.stable.append(ready.entries());
        if ready.must_sync() {
            self.stable.save(storage.hard_state());
        }
    }

    fn apply(&mut self, entries: &[Entry]) {
        for message in entries.iter().filter_map(|entry| self.applied.advance_to(entry)) {
            // Ignore the error, which only means that the applier thread has exited because the
            // apply channel was closed.
            let _ = self.apply_sender.send(message);
        }
    }
}
