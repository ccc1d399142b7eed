//! Buffers the first records of a run. The submission's naming and numbering conventions (its
//! `Dialect`) are inferred from this sample before any check runs.

use std::borrow::Cow;
use std::collections::{HashMap, HashSet};

use raft_checkers::{Fields, Reading, ServerId};

use crate::dialect::Dialect;
use crate::first_term;
use crate::groups::Groups;
use crate::inference::infer_dialect;
use crate::nesting::flatten_message;
use crate::participants::Participants;
use crate::record::{Hook, OwnedRecord, Record, RecordKind};
use crate::values::{ApplyMessage, Command, parse_json, strip_service};

/// The sample is full when the records about Raft instances exceed this many bytes. Other records
/// are not counted, because a run has more such records if it is traced. A run must get the same
/// sample with and without tracing.
const MAX_RAFT_RECORD_BYTES: usize = 4 << 20;
/// The sample is also full when all of its records together exceed this many bytes.
const MAX_TOTAL_BYTES: usize = 32 << 20;
/// Estimated memory use of a stored record in bytes, not counting its fields.
const RECORD_OVERHEAD_BYTES: usize = 200;

#[derive(Default)]
pub(crate) struct Sample {
    /// All records so far, each with the ID of the Raft that it concerns, if any.
    records: Vec<(OwnedRecord, Option<u64>)>,
    /// The flattened JSON of the requests that contain nested structs, keyed by index in `records`.
    flattened_requests: HashMap<usize, Vec<u8>>,
    participants: Participants,
    /// Identifies the Raft instances in the sample. It receives only constructor records and
    /// `RecordKind::Note` records.
    groups: Groups,
    raft_bytes: usize,
    total_bytes: usize,
}

/// An RPC call that a Raft made. `sent_at` and `returned_at` are indices into the sample's records.
pub(crate) struct SampledRpc<'a> {
    /// The ID of the sending Raft, which is the call ID of its constructor.
    pub(crate) raft: u64,
    pub(crate) group: usize,
    pub(crate) from: ServerId,
    pub(crate) to: ServerId,
    pub(crate) method: &'a str,
    pub(crate) request: Fields<'a>,
    pub(crate) reply: Option<Fields<'a>>,
    pub(crate) sent_at: usize,
    pub(crate) returned_at: usize,
    /// The last log index that the sender had applied when it made the call.
    pub(crate) last_applied: i128,
}

/// A completed call of a Raft's public method, such as `Start` or `GetState`, with its return
/// values.
pub(crate) struct MethodResult<'a> {
    pub(crate) raft: u64,
    pub(crate) server: ServerId,
    pub(crate) method: &'a str,
    /// The hash of the method's first argument, if it has an argument.
    pub(crate) command: Option<u64>,
    /// The method's return values, with `None` for each value that is not a number.
    pub(crate) numbers: Vec<Option<i128>>,
    pub(crate) is_leader: bool,
    pub(crate) returned_at: usize,
}

/// Observations of the Rafts' behaviour at the start of a run, which are the input for inferring a
/// `Dialect`.
#[derive(Default)]
pub(crate) struct Observations<'a> {
    pub(crate) calls: Vec<SampledRpc<'a>>,
    pub(crate) method_results: Vec<MethodResult<'a>>,
    /// The log indices that were applied, each with the hash of the applied command.
    pub(crate) applied: HashSet<(i128, u64)>,
    /// The log indices at which services have taken snapshots.
    pub(crate) snapshots: HashSet<i128>,
    /// Whether the observations cover the whole run, and the inferred `Dialect` will be used for no
    /// other run.
    pub(crate) is_whole_run: bool,
}

impl Sample {
    pub(crate) fn add_record(&mut self, record: &Record<'_>) {
        self.participants.process_record(record);
        if matches!(record.kind, RecordKind::Begin(Hook::Constructor) | RecordKind::Note) {
            self.groups.process_record(record, &self.participants);
        }
        let raft = self.participants.acting_raft(record);
        let bytes =
            RECORD_OVERHEAD_BYTES + record.fields().map(|field| field.len() + 4).sum::<usize>();
        self.total_bytes += bytes;
        self.raft_bytes += raft.map_or(0, |_| bytes);
        if raft.is_some()
            && record.kind == RecordKind::Begin(Hook::Call)
            && let Cow::Owned(json) = flatten_message(record.request().1, &Reading::default())
        {
            self.flattened_requests.insert(self.records.len(), json);
        }
        self.records.push((record.into(), raft));
    }

    pub(crate) fn is_full(&self) -> bool {
        self.raft_bytes > MAX_RAFT_RECORD_BYTES || self.total_bytes > MAX_TOTAL_BYTES
    }

    pub(crate) fn into_records(self) -> impl Iterator<Item = OwnedRecord> {
        self.records.into_iter().map(|(record, _)| record)
    }

    /// Infers the submission's `Dialect` from the sample. If `is_dialect_reused` is true, the
    /// result must also be valid for the messages of other runs.
    pub(crate) fn infer_dialect(&self, is_dialect_reused: bool) -> Dialect {
        let is_whole_run = !self.is_full() && !is_dialect_reused;
        let facts = self.observations(is_whole_run);
        let dialect = infer_dialect(&facts);
        if !first_term::is_first_term_zero(&facts, &dialect) {
            return dialect;
        }
        let mut shifted = Self::default();
        for (record, raft) in &self.records {
            shifted.add_record(
                &raft
                    .map(|_| first_term::shift_terms(&record.as_record()))
                    .as_ref()
                    .unwrap_or(record)
                    .as_record(),
            );
        }
        Dialect { is_first_term_zero: true, ..infer_dialect(&shifted.observations(is_whole_run)) }
    }

    fn observations(&self, is_whole_run: bool) -> Observations<'_> {
        let mut facts = Observations { is_whole_run, ..Observations::default() };
        let (mut calls, mut methods, mut applied) =
            (HashMap::new(), HashMap::new(), HashMap::new());
        for (record_index, (record, raft)) in self.records.iter().enumerate() {
            let Some((&raft, instance)) =
                raft.and_then(|raft| self.groups.rafts.get_key_value(&raft))
            else {
                continue;
            };
            let (record, server) = (record.as_record(), instance.incarnation.server);
            match record.kind {
                RecordKind::Begin(Hook::Call) => {
                    let (method, json) = record.request();
                    let json =
                        self.flattened_requests.get(&record_index).map_or(json, Vec::as_slice);
                    let to = instance.peers.iter().position(|end| *end == record.object);
                    let Some((to, request)) = to.zip(Fields::parse(json)) else { continue };
                    calls.insert(record.call_id, facts.calls.len());
                    facts.calls.push(SampledRpc {
                        raft,
                        group: instance.group,
                        from: server,
                        to,
                        method: strip_service(method),
                        request,
                        reply: None,
                        sent_at: record_index,
                        returned_at: usize::MAX,
                        last_applied: applied.get(&raft).copied().unwrap_or(0),
                    });
                }
                RecordKind::End(Hook::Call) => {
                    let Some(call_index) = calls.remove(&record.call_id) else { continue };
                    let call = &mut facts.calls[call_index];
                    (call.reply, call.returned_at) =
                        (record.reply().and_then(Fields::parse), record_index);
                }
                RecordKind::Begin(Hook::Method) if record.name() == "Snapshot" => {
                    facts.snapshots.extend(parse_json::<i64>(record.field(1)).map(i128::from));
                }
                RecordKind::Begin(Hook::Method) => _ = methods.insert(record.call_id, record),
                RecordKind::End(Hook::Method) => {
                    let Some(begin_record) = methods.remove(&record.call_id) else { continue };
                    facts.method_results.push(MethodResult {
                        raft,
                        server,
                        method: begin_record.name(),
                        command: Command::parse(begin_record.field(1)).map(|command| command.hash),
                        numbers: record.fields().take(8).map(parse_json).collect(),
                        is_leader: record.fields().any(|result| result == b"true"),
                        returned_at: record_index,
                    });
                }
                RecordKind::Receive => {
                    if let ApplyMessage::Command(index, command) =
                        ApplyMessage::parse(record.field(0))
                    {
                        applied.insert(raft, index.into());
                        facts.applied.insert((index.into(), command.hash));
                    }
                }
                _ => {}
            }
        }
        facts
    }
}
