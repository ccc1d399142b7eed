//! The values in records, which `backends/go/runtime/values.go` writes as JSON.

use std::fmt;

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

pub(crate) fn read<T: DeserializeOwned>(json: &[u8]) -> Option<T> {
    serde_json::from_slice(json).ok()
}

/// An object that a constructor takes or returns.
#[derive(Clone, Copy, Debug, Deserialize)]
pub(crate) struct Pointer {
    pub(crate) at: u64,
    /// How many bytes it holds, as a storage does.
    pub(crate) bytes: u64,
}

/// A method without the name of its service: `RequestVote`.
pub(crate) fn bare(method: &str) -> &str {
    method.rsplit('.').next().unwrap_or(method)
}

/// A name without case and underscores.
pub(crate) fn normal(name: &str) -> String {
    name.to_ascii_lowercase().replace('_', "")
}

/// A number that is the same for a call and for the handler that gets it.
pub(crate) fn request_hash(method: &str, arguments: &[u8]) -> u64 {
    xxh3_64_with_seed(arguments, xxh3_64(bare(method).as_bytes()))
}

/// A value as Go prints it with the names of its fields: `{Key:"a" Version:2}`.
pub(crate) fn shown(json: &[u8]) -> String {
    const LONGEST: usize = 400;
    let json = String::from_utf8_lossy(&json[..json.len().min(LONGEST)]);
    // No text has a quotation mark in it, so every second piece is one.
    let pieces: Vec<&str> = json.split('"').collect();
    let mut shown = String::new();
    for (place, piece) in pieces.iter().enumerate() {
        let is_name = pieces.get(place + 1).is_some_and(|next| next.starts_with(':'));
        match place % 2 {
            0 => shown += &piece.replace(',', " ").replace("null", "nil"),
            _ if is_name || piece.starts_with('{') => shown += piece,
            _ => shown.extend(["\"", piece, "\""]),
        }
    }
    if json.len() >= LONGEST { shown + "…" } else { shown }
}

/// A client's command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Command {
    pub(crate) hash: u64,
    shown: Box<str>,
}

impl Command {
    fn of(value: &Value) -> Self {
        let shown = match value {
            Value::String(text) if text.starts_with('{') => text.clone(),
            other => other.to_string(),
        };
        let hash = raft_checkers::Value::deserialize(value).ok().and_then(|value| value.hash());
        Self { hash: hash.unwrap_or(0), shown: shown.into() }
    }

    pub(crate) fn read(json: &[u8]) -> Option<Self> {
        read(json).as_ref().map(Self::of)
    }
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.shown)
    }
}

/// What a Raft sends to its state machine.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Applied {
    Command(u64, Command),
    /// A snapshot, with its index where it names one.
    Snapshot(Option<u64>),
    /// A message that says that it has no command.
    Other,
    /// One without the fields of a command.
    Unreadable,
}

impl Applied {
    pub(crate) fn read(json: &[u8]) -> Self {
        let Some(Value::Object(outer)) = read(json) else { return Self::Unreadable };
        let inner = outer.values().filter_map(Value::as_object).flatten();
        let fields: Vec<_> =
            outer.iter().chain(inner).map(|(name, it)| (normal(name), it)).collect();
        let field = |names: &[&str]| {
            fields.iter().find(|(name, _)| names.contains(&&**name)).map(|(_, value)| *value)
        };
        if field(&["snapshotvalid", "usesnapshot"]) == Some(&Value::Bool(true)) {
            return Self::Snapshot(field(&["snapshotindex"]).and_then(Value::as_u64));
        }
        let is_valid = field(&["commandvalid"]) != Some(&Value::Bool(false));
        let index = field(&["commandindex", "index"]).and_then(Value::as_u64);
        match index.zip(field(&["command"])) {
            // Older testers let a Raft apply its sentinel.
            Some((index @ 1.., command)) if is_valid => Self::Command(index, Command::of(command)),
            None if is_valid => Self::Unreadable,
            _ => Self::Other,
        }
    }
}

/// Whether a method of this name ends the life of its server.
pub(crate) fn stops(method: &str) -> bool {
    matches!(method, "Kill" | "kill" | "Stop" | "Shutdown")
}
