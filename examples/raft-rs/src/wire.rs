//! The library's messages as the RPCs of Figures 2 and 13.
//!
//! They could travel as opaque bytes, but then the checkers would see only what is applied. So each
//! request becomes a call with the paper's fields, and its response the reply. Whatever else the
//! library says travels in extra fields, and reaches the other side unchanged.

use anyhow::{Result, bail};
use protobuf::Message as _;
use raft::prelude::{ConfState, Message, MessageType};
use raft::{RaftLog, eraftpb};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::storage::Disk;

/// The library's id of a server. The grader counts from 0, which to the library means nobody.
pub fn id_of(server: u64) -> u64 {
    server + 1
}

/// The grader's number of a server.
pub fn server_of(id: u64) -> u64 {
    id - 1
}

/// A log entry. The blank one that a new leader adds has the command `""`.
#[derive(Serialize, Deserialize)]
pub struct Entry {
    term: u64,
    pub command: Value,
}

impl Entry {
    pub fn of(entry: &eraftpb::Entry) -> Result<Self> {
        let data = entry.get_data();
        let command = if data.is_empty() { "".into() } else { serde_json::from_slice(data)? };
        Ok(Self { term: entry.term, command })
    }

    /// The library's entry at `index`.
    pub fn at(&self, index: u64) -> eraftpb::Entry {
        let data = if self.command == "" { String::new() } else { self.command.to_string() };
        eraftpb::Entry { term: self.term, index, data: data.into(), ..Default::default() }
    }
}

/// The state machine's state after the entry at an index.
#[derive(Default, Serialize, Deserialize)]
pub struct Snapshot {
    #[serde(rename = "last_included_index")]
    pub index: u64,
    #[serde(rename = "last_included_term")]
    pub term: u64,
    pub data: String,
}

impl Snapshot {
    pub fn of(snapshot: &eraftpb::Snapshot) -> Result<Self> {
        let (last, data) = (snapshot.get_metadata(), str::from_utf8(&snapshot.data)?);
        Ok(Self { index: last.index, term: last.term, data: data.to_owned() })
    }

    /// The library's snapshot, which also names the `members` of the cluster.
    pub fn with(&self, members: &ConfState) -> eraftpb::Snapshot {
        let mut snapshot =
            eraftpb::Snapshot { data: self.data.clone().into(), ..Default::default() };
        let last = snapshot.mut_metadata();
        (last.index, last.term) = (self.index, self.term);
        last.set_conf_state(members.clone());
        snapshot
    }
}

/// The arguments of a call for a vote.
#[derive(Serialize, Deserialize)]
pub struct Ballot {
    term: u64,
    candidate_id: u64,
    last_log_index: u64,
    last_log_term: u64,
    /// The library's candidates also tell of their last committed entry.
    commit: u64,
    commit_term: u64,
}

impl Ballot {
    fn of(message: &Message) -> Self {
        Self {
            term: message.term,
            candidate_id: server_of(message.from),
            last_log_index: message.index,
            last_log_term: message.log_term,
            commit: message.commit,
            commit_term: message.commit_term,
        }
    }

    fn message(&self, msg_type: MessageType) -> Message {
        Message {
            index: self.last_log_index,
            log_term: self.last_log_term,
            commit: self.commit,
            commit_term: self.commit_term,
            ..header(msg_type, self.term, self.candidate_id)
        }
    }
}

/// A message of `sender` that has no content yet.
fn header(msg_type: MessageType, term: u64, sender: u64) -> Message {
    Message { msg_type, term, from: id_of(sender), ..Default::default() }
}

/// A call.
#[derive(Serialize, Deserialize)]
#[serde(tag = "method", content = "args")]
pub enum Request {
    #[serde(rename = "Raft.RequestVote")]
    Vote(Ballot),
    #[serde(rename = "Raft.PreVote")]
    PreVote(Ballot),
    #[serde(rename = "Raft.AppendEntries")]
    Append {
        term: u64,
        leader_id: u64,
        prev_log_index: u64,
        prev_log_term: u64,
        entries: Vec<Entry>,
        leader_commit: u64,
        /// The library's number for `MsgAppend` or `MsgHeartbeat`.
        kind: i32,
    },
    #[serde(rename = "Raft.InstallSnapshot")]
    Install {
        term: u64,
        leader_id: u64,
        #[serde(flatten)]
        snapshot: Snapshot,
    },
}

impl Request {
    /// The call for a `message` of the server that has `log`.
    pub fn of(message: &Message, log: &RaftLog<Disk>) -> Result<Self> {
        let (term, sender) = (message.term, server_of(message.from));
        let append = |prev_log_index, prev_log_term| {
            Ok(Self::Append {
                term,
                leader_id: sender,
                prev_log_index,
                prev_log_term,
                entries: message.entries.iter().map(Entry::of).collect::<Result<_>>()?,
                leader_commit: message.commit,
                kind: message.msg_type as i32,
            })
        };
        match message.msg_type {
            MessageType::MsgRequestVote => Ok(Self::Vote(Ballot::of(message))),
            MessageType::MsgRequestPreVote => Ok(Self::PreVote(Ballot::of(message))),
            MessageType::MsgAppend => append(message.index, message.log_term),
            // It names no previous entry, but claims that the follower holds the one at `commit`.
            MessageType::MsgHeartbeat => match log.term(message.commit) {
                Ok(0) | Err(_) => append(0, 0), // The leader has discarded it.
                Ok(term) => append(message.commit, term),
            },
            MessageType::MsgSnapshot => {
                let snapshot = Snapshot::of(message.get_snapshot())?;
                Ok(Self::Install { term, leader_id: sender, snapshot })
            }
            other => bail!("the paper has no call for {other:?}"),
        }
    }

    /// The message that this call stands for, in a cluster of these `members`.
    pub fn message(&self, members: &ConfState) -> Message {
        match *self {
            Self::Vote(ref ballot) => ballot.message(MessageType::MsgRequestVote),
            Self::PreVote(ref ballot) => ballot.message(MessageType::MsgRequestPreVote),
            Self::Append { term, leader_id, leader_commit: commit, kind, .. }
                if kind == MessageType::MsgHeartbeat as i32 =>
            {
                Message { commit, ..header(MessageType::MsgHeartbeat, term, leader_id) }
            }
            Self::Append {
                term,
                leader_id,
                prev_log_index: index,
                prev_log_term: log_term,
                ref entries,
                leader_commit: commit,
                ..
            } => {
                let entries = entries.iter().zip(index + 1..).map(|(it, at)| it.at(at)).collect();
                let message = header(MessageType::MsgAppend, term, leader_id);
                Message { index, log_term, entries, commit, ..message }
            }
            Self::Install { term, leader_id, ref snapshot } => {
                let mut message = header(MessageType::MsgSnapshot, term, leader_id);
                message.set_snapshot(snapshot.with(members));
                message
            }
        }
    }
}

/// The reply to a call.
#[derive(Serialize, Deserialize)]
pub struct Reply {
    term: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    vote_granted: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    success: Option<bool>,
    /// The library's response in its own encoding. It ignores some requests of old terms.
    #[serde(skip_serializing_if = "Option::is_none")]
    response: Option<String>,
}

impl Reply {
    /// The reply to `request` of a server in `term`, whose library has made this `response`.
    pub fn to(request: &Request, term: u64, response: Option<&Message>) -> Result<Self> {
        let accepted = response.filter(|it| !it.reject);
        let (vote_granted, success) = match request {
            Request::Vote(_) | Request::PreVote(_) => (Some(accepted.is_some()), None),
            Request::Append { term: asked, prev_log_index, entries, .. } => {
                // A request from below the commit index is not stored, but answered with that
                // index. The paper's success means that the follower holds all the entries.
                let last = prev_log_index + entries.len() as u64;
                let holds = |it: &Message| {
                    it.msg_type == MessageType::MsgHeartbeatResponse || it.index >= last
                };
                (None, Some(term == *asked && accepted.is_some_and(holds)))
            }
            Request::Install { .. } => (None, None),
        };
        let response = response.map(|it| it.write_to_bytes().map(hex::encode)).transpose()?;
        Ok(Self { term, vote_granted, success, response })
    }

    /// The library's response, if it has made one.
    pub fn message(&self) -> Result<Option<Message>> {
        let Some(response) = &self.response else { return Ok(None) };
        Ok(Some(Message::parse_from_bytes(&hex::decode(response)?)?))
    }
}
