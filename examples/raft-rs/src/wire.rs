//! Converts between the messages of raft-rs and the RPCs in Figures 2 and 13 of the Raft paper.
//!
//! The messages could be sent as opaque bytes, but then the checkers would see only the applied
//! entries. Instead, each request becomes an RPC with the paper's fields, and the library's
//! response becomes the RPC's reply. Any other data of the library is sent in extra fields, and
//! reaches the receiver unchanged.

use anyhow::{Result, bail};
use protobuf::Message as _;
use raft::prelude::{ConfState, Message, MessageType};
use raft::{RaftLog, eraftpb};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::storage::Disk;

/// Converts the grader's server number to a raft-rs node ID. The grader counts servers from 0, but
/// raft-rs uses the ID 0 for "no node".
pub fn library_id(server: u64) -> u64 {
    server + 1
}

/// Converts a raft-rs node ID to the grader's server number.
pub fn server_number(id: u64) -> u64 {
    id - 1
}

/// A log entry. The empty entry that a new leader appends has the command `""`.
#[derive(Serialize, Deserialize)]
pub struct Entry {
    term: u64,
    pub command: Value,
}

impl Entry {
    pub fn from_library(entry: &eraftpb::Entry) -> Result<Self> {
        let data = entry.get_data();
        let command = if data.is_empty() { "".into() } else { serde_json::from_slice(data)? };
        Ok(Self { term: entry.term, command })
    }

    /// Converts this entry to a raft-rs entry with the given `index`.
    pub fn to_library(&self, index: u64) -> eraftpb::Entry {
        let data = if self.command == "" { String::new() } else { self.command.to_string() };
        eraftpb::Entry { term: self.term, index, data: data.into(), ..Default::default() }
    }
}

/// A snapshot of the state machine after it has applied the log entry at `index`.
#[derive(Default, Serialize, Deserialize)]
pub struct Snapshot {
    #[serde(rename = "last_included_index")]
    pub index: u64,
    #[serde(rename = "last_included_term")]
    pub term: u64,
    pub data: String,
}

impl Snapshot {
    pub fn from_library(snapshot: &eraftpb::Snapshot) -> Result<Self> {
        let (last, data) = (snapshot.get_metadata(), str::from_utf8(&snapshot.data)?);
        Ok(Self { index: last.index, term: last.term, data: data.to_owned() })
    }

    /// Converts this snapshot to a raft-rs snapshot, which also lists the cluster's `members`.
    pub fn to_library(&self, members: &ConfState) -> eraftpb::Snapshot {
        let mut snapshot =
            eraftpb::Snapshot { data: self.data.clone().into(), ..Default::default() };
        let last = snapshot.mut_metadata();
        (last.index, last.term) = (self.index, self.term);
        last.set_conf_state(members.clone());
        snapshot
    }
}

/// The arguments of a `RequestVote` or `PreVote` RPC.
#[derive(Serialize, Deserialize)]
pub struct VoteArgs {
    term: u64,
    candidate_id: u64,
    last_log_index: u64,
    last_log_term: u64,
    /// Index of the candidate's last committed entry. This field is not in the paper, but raft-rs
    /// sends it.
    commit: u64,
    commit_term: u64,
}

impl VoteArgs {
    fn from_message(message: &Message) -> Self {
        Self {
            term: message.term,
            candidate_id: server_number(message.from),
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

/// Returns a raft-rs message from the server `sender` in which only the type, the term and the
/// sender are set.
fn header(msg_type: MessageType, term: u64, sender: u64) -> Message {
    Message { msg_type, term, from: library_id(sender), ..Default::default() }
}

/// An RPC request between two Raft servers.
#[derive(Serialize, Deserialize)]
#[serde(tag = "method", content = "args")]
pub enum Request {
    #[serde(rename = "Raft.RequestVote")]
    Vote(VoteArgs),
    #[serde(rename = "Raft.PreVote")]
    PreVote(VoteArgs),
    #[serde(rename = "Raft.AppendEntries")]
    Append {
        term: u64,
        leader_id: u64,
        prev_log_index: u64,
        prev_log_term: u64,
        entries: Vec<Entry>,
        leader_commit: u64,
        /// The raft-rs message type as a number: either `MsgAppend` or `MsgHeartbeat`.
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
    /// Converts a raft-rs `message` to an RPC request. `log` is the log of the sending server.
    pub fn from_message(message: &Message, log: &RaftLog<Disk>) -> Result<Self> {
        let (term, sender) = (message.term, server_number(message.from));
        let append = |prev_log_index, prev_log_term| {
            Ok(Self::Append {
                term,
                leader_id: sender,
                prev_log_index,
                prev_log_term,
                entries: message.entries.iter().map(Entry::from_library).collect::<Result<_>>()?,
                leader_commit: message.commit,
                kind: message.msg_type as i32,
            })
        };
        match message.msg_type {
            MessageType::MsgRequestVote => Ok(Self::Vote(VoteArgs::from_message(message))),
            MessageType::MsgRequestPreVote => Ok(Self::PreVote(VoteArgs::from_message(message))),
            MessageType::MsgAppend => append(message.index, message.log_term),
            // A raft-rs heartbeat specifies no previous entry, but implies that the follower has
            // the entry at `commit`. Use that entry as the previous entry.
            MessageType::MsgHeartbeat => match log.term(message.commit) {
                Ok(0) | Err(_) => append(0, 0), // `commit` is 0, or that entry was discarded.
                Ok(term) => append(message.commit, term),
            },
            MessageType::MsgSnapshot => {
                let snapshot = Snapshot::from_library(message.get_snapshot())?;
                Ok(Self::Install { term, leader_id: sender, snapshot })
            }
            other => {
                bail!("the raft-rs message type `{other:?}` has no matching RPC in the Raft paper")
            }
        }
    }

    /// Converts this RPC request to a raft-rs message, for a cluster with the given `members`.
    pub fn message(&self, members: &ConfState) -> Message {
        match *self {
            Self::Vote(ref args) => args.message(MessageType::MsgRequestVote),
            Self::PreVote(ref args) => args.message(MessageType::MsgRequestPreVote),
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
                let entries =
                    entries.iter().zip(index + 1..).map(|(entry, i)| entry.to_library(i)).collect();
                let message = header(MessageType::MsgAppend, term, leader_id);
                Message { index, log_term, entries, commit, ..message }
            }
            Self::Install { term, leader_id, ref snapshot } => {
                let mut message = header(MessageType::MsgSnapshot, term, leader_id);
                message.set_snapshot(snapshot.to_library(members));
                message
            }
        }
    }
}

/// The reply to an RPC between two Raft servers.
#[derive(Serialize, Deserialize)]
pub struct Reply {
    term: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    vote_granted: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    success: Option<bool>,
    /// The response of raft-rs, as hex-encoded protobuf. It is `None` if the library sent no
    /// response, which happens for some requests from old terms.
    #[serde(skip_serializing_if = "Option::is_none")]
    response: Option<String>,
}

impl Reply {
    /// Builds the reply to `request`. `term` is the replying server's current term, and `response`
    /// is the message with which raft-rs responded, if any.
    pub fn for_request(request: &Request, term: u64, response: Option<&Message>) -> Result<Self> {
        let accepted = response.filter(|message| !message.reject);
        let (vote_granted, success) = match request {
            Request::Vote(_) | Request::PreVote(_) => (Some(accepted.is_some()), None),
            Request::Append { term: request_term, prev_log_index, entries, .. } => {
                // If a request starts below the commit index, raft-rs does not store its entries,
                // and responds with the commit index. In the paper, `success` means that the
                // follower has all the entries, so check the index in the response.
                let last_index = prev_log_index + entries.len() as u64;
                let has_entries = |message: &Message| {
                    message.msg_type == MessageType::MsgHeartbeatResponse
                        || message.index >= last_index
                };
                (None, Some(term == *request_term && accepted.is_some_and(has_entries)))
            }
            Request::Install { .. } => (None, None),
        };
        let response =
            response.map(|message| message.write_to_bytes().map(hex::encode)).transpose()?;
        Ok(Self { term, vote_granted, success, response })
    }

    /// Decodes the raft-rs response in this reply. Returns `None` if the reply contains no
    /// response.
    pub fn message(&self) -> Result<Option<Message>> {
        let Some(response) = &self.response else { return Ok(None) };
        Ok(Some(Message::parse_from_bytes(&hex::decode(response)?)?))
    }
}
