//! Writes the requests and replies of a cluster to the full trace, in a text format that tools can
//! parse.
//!
//! The trace already contains a hash of the bytes of each message. The texts are therefore written
//! as remarks, which do not change the trace hash. A run without a full trace does not format them.

use labkit::cluster::MessageFormatter;
use labrt::trace::{is_full, remark};
use protocol::trace::TraceEvent;
use raft_api::ServerId;

use super::traffic::{Reply, Request, as_encoded};

/// Maximum number of bytes of a message's fields that the trace shows. Without this limit, a batch
/// of entries would fill the screen.
const MAX_FIELD_BYTES: usize = 200;

/// Formats Raft messages for the trace of a lab that builds on Raft.
pub const FORMATTER: MessageFormatter = MessageFormatter {
    request: |method, request| match raft_trace::Message::from(
        &Request::read(method, as_encoded(request)).0,
    ) {
        raft_trace::Message::Other { .. } => None,
        message => Some(message.to_string()),
    },
    reply: |method, request, reply| {
        let (request, _) = Request::read(method, as_encoded(request));
        let (reply, _) = Reply::read(&(&request).into(), Some(as_encoded(reply)));
        let reply = raft_trace::Reply::from(&reply);
        (reply != raft_trace::Reply::Other).then(|| reply.to_string())
    },
};

/// Writes an outgoing request to the full trace, if that trace is enabled. `message` contains the
/// encoded request.
pub(super) fn trace_request(
    from: ServerId,
    to: ServerId,
    call: u32,
    request: &Request<'_>,
    message: &[u8],
) {
    if is_full() {
        std::hint::cold_path();
        let message = match (request.into(), format_fields(message)) {
            (raft_trace::Message::Other { method }, Some(fields)) => {
                raft_trace::Message::Other { method: format!("{method} {fields}") }
            }
            (decoded, _) => decoded,
        };
        let request = raft_trace::Request { to, message };
        remark(TraceEvent::Request, from as u32, call.into(), format_args!("{request}"));
    }
}

/// Writes the reply of a request handler to the full trace, if that trace is enabled. `message`
/// contains the encoded reply.
pub(super) fn trace_reply(server: ServerId, call: u32, reply: &Reply, message: &[u8]) {
    if is_full() {
        std::hint::cold_path();
        let reply = match (reply.into(), format_fields(message)) {
            (raft_trace::Reply::Other, Some(fields)) => raft_trace::Reply::Text(fields),
            (decoded, _) => decoded,
        };
        remark(TraceEvent::Answer, server as u32, call.into(), format_args!("{reply}"));
    }
}

/// Formats the variant and the fields of a message type that the submission defines, such as
/// `{Vote:{term:3, from:1}}`. Returns `None` if the message has no fields to show.
fn format_fields(message: &[u8]) -> Option<String> {
    let json = as_encoded(message).json.filter(|json| !matches!(*json, b"" | b"null" | b"{}"))?;
    let mut text = String::from_utf8_lossy(json).replace(",\"", ", ").replace('"', "");
    if text.len() > MAX_FIELD_BYTES {
        text.replace_range(text.floor_char_boundary(MAX_FIELD_BYTES).., "…");
    }
    Some(text)
}
