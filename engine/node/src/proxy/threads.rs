//! Combines the threads of the judge and of all nodes, so that a wait can be followed from one
//! process into another.
//!
//! An RPC passes through several threads. The caller in one node waits for a thread of the judge,
//! which waits for the judge's handler, which waits for the handler in the other node.

use std::collections::BTreeMap;

use labrt::waits::{self, Thread, WaitKind};
use labrt::{host, world};

use super::{Node, SharedState};

/// The number by which the thread IDs of consecutive nodes are shifted. The judge's IDs are not
/// shifted.
const IDS_PER_PROCESS: u64 = 1 << 32;

impl SharedState {
    /// Returns the threads of each running node, and connects `judge_threads` to the node's threads
    /// that they are waiting for. Call this only while the simulation is paused or after it has
    /// ended.
    pub fn threads(&self, judge_threads: &mut [Thread]) -> Vec<Vec<Thread>> {
        let mut handlers = BTreeMap::new();
        let nodes = (1..).zip(self.running_nodes());
        let worlds = nodes
            .map(|(number, node)| node.linked_threads(number * IDS_PER_PROCESS, &mut handlers))
            .collect();
        for thread in judge_threads {
            if let Some(wait) = thread.wait.as_mut().filter(|wait| wait.kind != WaitKind::Timed)
                && let Some(handler) = handlers.get(&thread.id)
            {
                wait.kind = WaitKind::Rpc;
                wait.peer = Some(*handler);
            }
        }
        worlds
    }

    /// Ends the run if the threads of several nodes have long been waiting for each other.
    pub(super) fn end_run_if_deadlocked(&self) {
        let mut judge_threads = waits::here();
        let mut worlds = host::run_frozen(|| self.threads(&mut judge_threads));
        worlds.push(judge_threads);
        if let Some(deadlock) = waits::lasting_cycle(&worlds, world::elapsed()) {
            world::end(deadlock.into_failure());
        }
    }
}

impl Node {
    /// Returns the node's threads, with `offset` added to their IDs. For each thread of the judge
    /// that waits for one of these threads, adds both IDs to `handlers`.
    fn linked_threads(&self, offset: u64, handlers: &mut BTreeMap<u64, u64>) -> Vec<Thread> {
        // The modulo keeps a node from claiming the threads of another process.
        let shift = |id: u64| offset + id % IDS_PER_PROCESS;
        let mut threads = self.threads();
        let inbox = self.inbox();
        for thread in &mut threads {
            thread.id = shift(thread.id);
            if let Some(wait) = &mut thread.wait {
                let courier = wait.rpc.and_then(|rpc| inbox.rpc_threads.get(&rpc));
                wait.peer = courier.map(|thread| u64::from(*thread)).or(wait.peer.map(shift));
            }
            let Some(id) = thread.works_for else { continue };
            if let Some(request) = inbox.requests.get(&id) {
                handlers.insert(request.thread.into(), thread.id);
                thread.works_for = None;
            } else if let Some(call) = inbox.calls.get(&id) {
                handlers.insert(call.thread.into(), thread.id);
            }
        }
        threads
    }
}
