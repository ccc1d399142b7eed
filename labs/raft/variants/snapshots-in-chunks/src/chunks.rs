//! Sends and receives InstallSnapshot in chunks (Figure 13).

use contracts::raft::{
    INSTALL_SNAPSHOT, InstallSnapshotArgs, InstallSnapshotReply, LogIndex, ServerId, Term,
};
use labrt::time::Instant;
use serde::{Deserialize, Serialize};

use crate::server::Server;
use crate::state::State;

/// Maximum size of the data in one chunk, in bytes.
const MAX_CHUNK_BYTES: usize = 4096;

#[derive(Serialize, Deserialize)]
pub(crate) struct Chunk {
    term: Term,
    leader_id: ServerId,
    last_included_index: LogIndex,
    last_included_term: Term,
    offset: usize,
    data: Vec<u8>,
    done: bool,
}

/// The part of a snapshot that a follower has received so far.
#[derive(Debug, Default)]
pub(crate) struct Incoming {
    /// The leader's term and the snapshot's last included index. Together they identify the bytes
    /// of the snapshot.
    id: (Term, LogIndex),
    data: Vec<u8>,
}

/// Methods for snapshot chunks that run while the server's lock is held.
impl State {
    pub(crate) fn receive_chunk(&mut self, chunk: Chunk) -> InstallSnapshotReply {
        if self.killed || chunk.term < self.current_term() {
            return InstallSnapshotReply { term: self.current_term() };
        }
        self.become_follower(chunk.term);
        self.restart_timer();
        let id = (chunk.term, chunk.last_included_index);
        if id > self.incoming.id {
            self.incoming = Incoming { id, data: Vec::new() };
        }
        let is_next = id == self.incoming.id && chunk.offset == self.incoming.data.len();
        if is_next {
            self.incoming.data.extend(chunk.data);
        }
        if !is_next || !chunk.done {
            return InstallSnapshotReply { term: self.current_term() };
        }
        let data = self.incoming.data.as_slice().into();
        self.install_snapshot(InstallSnapshotArgs {
            term: chunk.term,
            leader_id: chunk.leader_id,
            last_included_index: chunk.last_included_index,
            last_included_term: chunk.last_included_term,
            data,
        })
    }

    /// Handles the reply to `chunk`. Returns whether this server is still the leader of the term in
    /// which it sent the chunk.
    fn chunk_is_answered(&mut self, peer: ServerId, chunk: &Chunk, term: Term) -> bool {
        if self.killed {
            return false;
        }
        self.observe_term(term);
        let (is_current, now) = (chunk.term == self.current_term(), Instant::now());
        let Some(progress) = self.progress_mut(peer).filter(|_| is_current) else { return false };
        progress.record_reply(now);
        if progress.next_index <= chunk.last_included_index {
            // Postpone the next heartbeat while the transfer makes progress, because a heartbeat
            // would start a second transfer.
            progress.record_send(1, now);
            if chunk.done {
                progress.next_index = chunk.last_included_index + 1;
            }
        }
        true
    }
}

/// The sending side of a chunked snapshot transfer. The caller must not hold the server's lock.
impl Server {
    pub(crate) fn send_chunks(&self, peer: ServerId, whole: &InstallSnapshotArgs) {
        let chunk_size = whole.data.len().div_ceil(3).clamp(1, MAX_CHUNK_BYTES);
        for offset in (0..whole.data.len().max(1)).step_by(chunk_size) {
            let end = whole.data.len().min(offset + chunk_size);
            let chunk = Chunk {
                term: whole.term,
                leader_id: whole.leader_id,
                last_included_index: whole.last_included_index,
                last_included_term: whole.last_included_term,
                offset,
                data: whole.data[offset..end].to_vec(),
                done: end == whole.data.len(),
            };
            let reply = self.peers[peer].call(INSTALL_SNAPSHOT, &chunk);
            let Ok(InstallSnapshotReply { term }) = reply else { break };
            if !self.lock().chunk_is_answered(peer, &chunk, term) {
                break;
            }
        }
        self.lock().end_call(peer);
    }
}
