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

/// A request leaves; it may reach nobody.
pub(super) fn sent(from: ServerId, to: ServerId, call: u32, request: &Request<'_>) {
    if is_full() {
        let request = raft_trace::Request { to, message: request.into() };
        remark(TraceEvent::Request, from as u32, call.into(), format_args!("{request}"));
    }
}

/// A handler has ended; its answer may reach nobody.
pub(super) fn answered(at: ServerId, call: u32, reply: &Reply) {
    if is_full() {
        let reply = raft_trace::Reply::from(reply);
        remark(TraceEvent::Answer, at as u32, call.into(), format_args!("{reply}"));
    }
}
