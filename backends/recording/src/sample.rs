//! The beginning of a run, from which its dialect is inferred before anything is checked.

use std::borrow::Cow;
use std::collections::{HashMap, HashSet};

use raft_checkers::{Fields, Reading, ServerId};

use crate::dialect::Dialect;
use crate::first_term;
use crate::groups::Groups;
use crate::inference::infer;
use crate::nesting::flat;
use crate::participants::Participants;
use crate::record::{Hook, Kind, OwnedRecord, Record};
use crate::values::{Applied, Command, bare, read};

/// Bytes of the Rafts' records at which a sample is full. A run with a trace records more of
/// others, and must get the same sample.
const RAFT_BYTES: usize = 4 << 20;
/// Bytes of all records at which it is full in any case.
const ALL_BYTES: usize = 32 << 20;
/// The charge for a record besides its fields.
const RECORD_BYTES: usize = 200;

#[derive(Default)]
pub(crate) struct Sample {
    /// All records so far, each with the Raft that it is about.
    records: Vec<(OwnedRecord, Option<u64>)>,
    /// The requests among them that have structs inside, laid flat, by their places.
    flat: HashMap<usize, Vec<u8>>,
    participants: Participants,
    /// They are told only of constructors and notes.
    groups: Groups,
    raft_bytes: usize,
    all_bytes: usize,
}

/// A request of a Raft. Moments are places among the sample's records.
pub(crate) struct Call<'a> {
    /// The sender, by the number of its constructor's call.
    pub(crate) raft: u64,
    pub(crate) group: usize,
    pub(crate) from: ServerId,
    pub(crate) to: ServerId,
    pub(crate) method: &'a str,
    pub(crate) request: Fields<'a>,
    pub(crate) reply: Option<Fields<'a>>,
    pub(crate) sent_at: usize,
    pub(crate) returned_at: usize,
    /// The last index that the sender had applied.
    pub(crate) applied: i128,
}

/// A call of a Raft's method that has returned numbers and one flag, as `Start` and `GetState` do.
pub(crate) struct Answer<'a> {
    pub(crate) raft: u64,
    pub(crate) server: ServerId,
    pub(crate) method: &'a str,
    /// The hash of its argument, if it has one.
    pub(crate) command: Option<u64>,
    /// Its results; none for one that is no number.
    pub(crate) numbers: Vec<Option<i128>>,
    pub(crate) leads: bool,
    pub(crate) at: usize,
}

/// What the Rafts of a sample have done.
#[derive(Default)]
pub(crate) struct Facts<'a> {
    pub(crate) calls: Vec<Call<'a>>,
    pub(crate) answers: Vec<Answer<'a>>,
    /// The indices that were applied, each with the hash of its command.
    pub(crate) applied: HashSet<(i128, u64)>,
    /// The indices at which services have taken snapshots.
    pub(crate) snapshots: HashSet<i128>,
    /// Whether the sample is the whole run.
    pub(crate) is_whole: bool,
}

impl Sample {
    pub(crate) fn take(&mut self, record: &Record<'_>) {
        self.participants.take(record);
        if matches!(record.kind, Kind::Begin(Hook::Constructor) | Kind::Note) {
            self.groups.take(record, &self.participants);
        }
        let raft = self.participants.acting_raft(record);
        let bytes = RECORD_BYTES + record.fields().map(|field| field.len() + 4).sum::<usize>();
        self.all_bytes += bytes;
        self.raft_bytes += raft.map_or(0, |_| bytes);
        if raft.is_some()
            && record.kind == Kind::Begin(Hook::Call)
            && let Cow::Owned(json) = flat(record.request().1, &Reading::default())
        {
            self.flat.insert(self.records.len(), json);
        }
        self.records.push((record.into(), raft));
    }

    pub(crate) fn is_full(&self) -> bool {
        self.raft_bytes > RAFT_BYTES || self.all_bytes > ALL_BYTES
    }

    pub(crate) fn into_records(self) -> impl Iterator<Item = OwnedRecord> {
        self.records.into_iter().map(|(record, _)| record)
    }

    /// Infers the dialect. If that `is_for_others`, it must also fit messages that are not here.
    pub(crate) fn dialect(&self, is_for_others: bool) -> Dialect {
        let is_whole = !self.is_full() && !is_for_others;
        let facts = self.facts(is_whole);
        let dialect = infer(&facts);
        if !first_term::is_zero(&facts, &dialect) {
            return dialect;
        }
        let mut raised = Self::default();
        for (record, raft) in &self.records {
            raised.take(
                &raft.map(|_| first_term::raised(&record.get())).as_ref().unwrap_or(record).get(),
            );
        }
        Dialect { is_first_term_zero: true, ..infer(&raised.facts(is_whole)) }
    }

    fn facts(&self, is_whole: bool) -> Facts<'_> {
        let mut facts = Facts { is_whole, ..Facts::default() };
        let (mut calls, mut methods, mut applied) =
            (HashMap::new(), HashMap::new(), HashMap::new());
        for (at, (record, raft)) in self.records.iter().enumerate() {
            let Some((&raft, known)) = raft.and_then(|raft| self.groups.rafts.get_key_value(&raft))
            else {
                continue;
            };
            let (record, server) = (record.get(), known.life.server);
            match record.kind {
                Kind::Begin(Hook::Call) => {
                    let (method, json) = record.request();
                    let json = self.flat.get(&at).map_or(json, Vec::as_slice);
                    let to = known.peers.iter().position(|end| *end == record.object);
                    let Some((to, request)) = to.zip(Fields::parse(json)) else { continue };
                    calls.insert(record.number, facts.calls.len());
                    facts.calls.push(Call {
                        raft,
                        group: known.group,
                        from: server,
                        to,
                        method: bare(method),
                        request,
                        reply: None,
                        sent_at: at,
                        returned_at: usize::MAX,
                        applied: applied.get(&raft).copied().unwrap_or(0),
                    });
                }
                Kind::End(Hook::Call) => {
                    let Some(place) = calls.remove(&record.number) else { continue };
                    let call = &mut facts.calls[place];
                    (call.reply, call.returned_at) = (record.reply().and_then(Fields::parse), at);
                }
                Kind::Begin(Hook::Method) if record.name() == "Snapshot" => {
                    facts.snapshots.extend(read::<i64>(record.field(1)).map(i128::from));
                }
                Kind::Begin(Hook::Method) => _ = methods.insert(record.number, record),
                Kind::End(Hook::Method) => {
                    let Some(begun) = methods.remove(&record.number) else { continue };
                    facts.answers.push(Answer {
                        raft,
                        server,
                        method: begun.name(),
                        command: Command::read(begun.field(1)).map(|command| command.hash),
                        numbers: record.fields().take(8).map(read).collect(),
                        leads: record.fields().any(|result| result == b"true"),
                        at,
                    });
                }
                Kind::Receive => {
                    if let Applied::Command(index, command) = Applied::read(record.field(0)) {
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
