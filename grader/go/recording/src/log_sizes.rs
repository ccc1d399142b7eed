//! Tracks the size of each Raft's persistent state, to explain why a log was not trimmed.

use std::collections::BTreeMap;

use protocol::hint::Part::{RequestingSnapshots, TakingSnapshots};
use protocol::hint::{Explanation, Hint};
use protocol::trace::ServerName;

use crate::Diagnosis;
use crate::group::Group;
use crate::groups::RaftInstance;
use crate::record::{Hook, Record, RecordKind};
use crate::values::parse_json;

const NO_SNAPSHOTS: &str = "when the service takes a snapshot, which must be before the size limit";
const LOG_NOT_SHORTENED: &str =
    "`Snapshot`, which must discard entries and persist the shorter log";
const WRONG_INDEX: &str = "the index that the service passes, which must be its last applied one";

/// What one server has saved, over all its incarnations.
#[derive(Default)]
struct ServerStorage {
    /// The number of the newest incarnation that has saved its state or taken a snapshot.
    incarnation: u32,
    state_bytes: u64,
    has_shrunk: bool,
    has_saved_snapshot: bool,
    /// The index and the time in nanoseconds of the last call of `Snapshot`.
    last_snapshot: Option<(i64, u64)>,
}

/// The storage of each server, keyed by the index of its cluster and by its ID.
#[derive(Default)]
pub(crate) struct LogSizes(BTreeMap<(usize, usize), ServerStorage>);

impl LogSizes {
    pub(crate) fn process_record(&mut self, record: &Record<'_>, raft: &RaftInstance) {
        let is_save = match record.kind {
            RecordKind::Begin(Hook::Save) => true,
            RecordKind::Begin(Hook::Method) if record.name() == "Snapshot" => false,
            _ => return,
        };
        let storage = self.0.entry((raft.group, raft.incarnation.server)).or_default();
        if raft.incarnation.number < storage.incarnation {
            return;
        }
        storage.incarnation = raft.incarnation.number;
        let size = |field| parse_json::<u64>(record.field(field)).unwrap_or(0);
        if !is_save {
            storage.last_snapshot = Some((parse_json(record.field(1)).unwrap_or(0), record.ns));
        } else if record.name().ends_with("Snapshot") && record.fields().count() == 2 {
            // Some courses save the snapshot with a separate method.
            storage.has_saved_snapshot |= size(1) > 0;
        } else {
            storage.has_saved_snapshot |= size(2) > 0;
            storage.has_shrunk |= size(1) < storage.state_bytes && storage.last_snapshot.is_some();
            storage.state_bytes = size(1);
        }
    }

    /// Describes the server that has the largest Raft state at the end of the run, and gives a
    /// hint. Returns `None` if no server has saved any state.
    pub(crate) fn explain_largest(&self, clusters: &[Group]) -> Option<Diagnosis> {
        let (&(cluster, server), storage) =
            self.0.iter().rev().max_by_key(|(_, storage)| storage.state_bytes)?;
        let has_snapshots = self.0.values().any(|storage| storage.has_saved_snapshot);
        let (cause, hint) = match storage.last_snapshot {
            None if has_snapshots => return None,
            None => (
                "its service never called `Snapshot`".to_owned(),
                RequestingSnapshots.advise(NO_SNAPSHOTS),
            ),
            Some((index, ns)) => {
                let seconds = ns as f64 / 1e9;
                let call =
                    format!("`Snapshot` was last called at {seconds:.3} s, with index {index}");
                if storage.has_shrunk {
                    (call, Hint::at([RequestingSnapshots, TakingSnapshots]))
                } else {
                    let hint =
                        TakingSnapshots.advise(LOG_NOT_SHORTENED).or_at([RequestingSnapshots]);
                    let cause = format!("no snapshot made that state smaller. {call}");
                    (cause, hint.advise(RequestingSnapshots, WRONG_INDEX))
                }
            }
        };
        let group = if clusters.len() > 1 {
            format!(" of {}", clusters[cluster].name)
        } else {
            String::new()
        };
        let (server, bytes) = (ServerName(server), storage.state_bytes);
        let facts = format!("{server}{group} has saved {bytes} bytes of Raft state, and {cause}");
        (bytes > 0).then(|| Diagnosis::new(Explanation::new(facts, hint), []))
    }
}
