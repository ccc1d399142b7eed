//! The cluster's messages, written into the full trace in words that a tool reads back: who asks
//! whom for what, and what is answered.
//!
//! The trace knows of each message already, as a hash of its bytes, so these are remarks: they
//! change no hash, and a run without a full trace does not pay for their texts.

use labkit::cluster::MessageFormatter;
use labrt::trace::{is_full, remark};
use protocol::trace::TraceEvent;
use raft_api::ServerId;

use super::traffic::{Reply, Request, encoded};

/// Bytes that are shown of a message's fields. A batch of entries would fill the screen.
const MOST_FIELDS: usize = 200;

/// Raft's messages in the trace of a lab that builds on it.
pub const FORMATTER: MessageFormatter = MessageFormatter {
    request: |method, request| match raft_trace::Message::from(
        &Request::read(method, encoded(request)).0,
    ) {
        raft_trace::Message::Other { .. } => None,
        message => Some(message.to_string()),
    },
    reply: |method, request, reply| {
        let (request, _) = Request::read(method, encoded(request));
        let (reply, _) = Reply::read(&(&request).into(), Some(encoded(reply)));
        let reply = raft_trace::Reply::from(&reply);
        (reply != raft_trace::Reply::Other).then(|| reply.to_string())
    },
};

/// A request leaves as `message`; it may reach nobody.
pub(super) fn sent(from: ServerId, to: ServerId, call: u32, request: &Request<'_>, message: &[u8]) {
    if is_full() {
        let message = match (request.into(), fields(message)) {
            (raft_trace::Message::Other { method }, Some(fields)) => {
                raft_trace::Message::Other { method: format!("{method} {fields}") }
            }
            (known, _) => known,
        };
        let request = raft_trace::Request { to, message };
        remark(TraceEvent::Request, from as u32, call.into(), format_args!("{request}"));
    }
}

/// A handler has ended with `message`, which may reach nobody.
pub(super) fn answered(at: ServerId, call: u32, reply: &Reply, message: &[u8]) {
    if is_full() {
        let reply = match (reply.into(), fields(message)) {
            (raft_trace::Reply::Other, Some(fields)) => raft_trace::Reply::Text(fields),
            (known, _) => known,
        };
        remark(TraceEvent::Answer, at as u32, call.into(), format_args!("{reply}"));
    }
}

/// The variant and the fields of a submission's own message: `{Vote:{term:3, from:1}}`.
fn fields(message: &[u8]) -> Option<String> {
    let json = encoded(message).json.filter(|json| !matches!(*json, b"" | b"null" | b"{}"))?;
    let mut text = String::from_utf8_lossy(json).replace(",\"", ", ").replace('"', "");
    if text.len() > MOST_FIELDS {
        text.replace_range(text.floor_char_boundary(MOST_FIELDS).., "…");
    }
    Some(text)
}
