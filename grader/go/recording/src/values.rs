//! Parses and formats the values in records, which `grader/go/runtime/values.go` writes as JSON.

use std::fmt;

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

pub(crate) fn parse_json<T: DeserializeOwned>(json: &[u8]) -> Option<T> {
    serde_json::from_slice(json).ok()
}

/// A pointer to an object that a constructor receives or returns.
#[derive(Clone, Copy, Debug, Deserialize)]
pub(crate) struct Pointer {
    pub(crate) at: u64,
    /// The number of bytes that the object contains. This is used to detect whether a storage
    /// object is empty.
    pub(crate) bytes: u64,
}

/// Removes the service name from an RPC method name, so `Raft.RequestVote` becomes `RequestVote`.
pub(crate) fn strip_service(method: &str) -> &str {
    method.rsplit('.').next().unwrap_or(method)
}

/// Converts a name to lowercase and removes its underscores.
pub(crate) fn normalize_name(name: &str) -> String {
    name.to_ascii_lowercase().replace('_', "")
}

/// Hashes an RPC request. The hash is the same for a call and for the handler that receives the
/// request.
pub(crate) fn request_hash(method: &str, arguments: &[u8]) -> u64 {
    xxh3_64_with_seed(arguments, xxh3_64(strip_service(method).as_bytes()))
}

/// Formats a JSON value as Go prints it with field names, for example `{Key:"a" Version:2}`. Long
/// values are truncated.
pub(crate) fn format_value(json: &[u8]) -> String {
    const MAX_INPUT_BYTES: usize = 400;
    let json = String::from_utf8_lossy(&json[..json.len().min(MAX_INPUT_BYTES)]);
    // Recorded strings never contain a quotation mark, so after splitting at quotation marks, every
    // second piece is a string or a field name.
    let pieces: Vec<&str> = json.split('"').collect();
    let mut formatted = String::new();
    for (index, piece) in pieces.iter().enumerate() {
        let is_name = pieces.get(index + 1).is_some_and(|next| next.starts_with(':'));
        match index % 2 {
            0 => formatted += &piece.replace(',', " ").replace("null", "nil"),
            _ if is_name || piece.starts_with('{') => formatted += piece,
            _ => formatted.extend(["\"", piece, "\""]),
        }
    }
    if json.len() >= MAX_INPUT_BYTES { formatted + "…" } else { formatted }
}

/// A command that a client has submitted to Raft.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Command {
    pub(crate) hash: u64,
    display_text: Box<str>,
}

impl Command {
    fn from_value(value: &Value) -> Self {
        let formatted = match value {
            Value::String(text) if text.starts_with('{') => text.clone(),
            other => other.to_string(),
        };
        let hash = raft_checkers::Value::deserialize(value).ok().and_then(|value| value.hash());
        Self { hash: hash.unwrap_or(0), display_text: formatted.into() }
    }

    pub(crate) fn parse(json: &[u8]) -> Option<Self> {
        parse_json(json).as_ref().map(Self::from_value)
    }

    pub(crate) fn text(&self) -> &str {
        &self.display_text
    }
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.display_text)
    }
}

/// A message that a Raft sends to its state machine on the apply channel.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum ApplyMessage {
    Command(u64, Command),
    /// A snapshot, with its last log index if the message contains that index.
    Snapshot(Option<u64>),
    /// A message that is marked as having no valid command, or that applies the sentinel entry at
    /// index 0.
    Other,
    /// A message that lacks the fields for a command and its index.
    Unreadable,
}

impl ApplyMessage {
    pub(crate) fn parse(json: &[u8]) -> Self {
        let Some(Value::Object(outer)) = parse_json(json) else { return Self::Unreadable };
        let inner = outer.values().filter_map(Value::as_object).flatten();
        let fields: Vec<_> =
            outer.iter().chain(inner).map(|(name, value)| (normalize_name(name), value)).collect();
        let field = |names: &[&str]| {
            fields.iter().find(|(name, _)| names.contains(&&**name)).map(|(_, value)| *value)
        };
        if field(&["snapshotvalid", "usesnapshot"]) == Some(&Value::Bool(true)) {
            return Self::Snapshot(field(&["snapshotindex"]).and_then(Value::as_u64));
        }
        let is_valid = field(&["commandvalid"]) != Some(&Value::Bool(false));
        let index = field(&["commandindex", "index"]).and_then(Value::as_u64);
        match index.zip(field(&["command"])) {
            // Ignore index 0, because older course test suites allow a Raft to apply the dummy
            // entry at that index.
            Some((index @ 1.., command)) if is_valid => {
                Self::Command(index, Command::from_value(command))
            }
            None if is_valid => Self::Unreadable,
            _ => Self::Other,
        }
    }
}

/// Returns whether calling a method with this name stops the server.
pub(crate) fn is_stop_method(method: &str) -> bool {
    matches!(method, "Kill" | "kill" | "Stop" | "Shutdown")
}
