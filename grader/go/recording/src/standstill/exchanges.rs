//! Lists the calls that the clients of a run have completed, with their results.

use std::borrow::Cow;
use std::fmt;

use protocol::trace::ServerName;

use crate::event_log::{ClientCall, EventKind, EventLog, RpcCall};
use crate::groups::Groups;
use crate::lanes::Lanes;
use crate::participants::NodeId;
use crate::values::{format_value, strip_service};

/// The server or client that has made a call, with its number in the trace.
#[derive(Clone, Copy)]
pub(super) enum Caller {
    Server(usize),
    Client(usize),
}

impl fmt::Display for Caller {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Server(lane) => ServerName(lane).fmt(formatter),
            Self::Client(lane) => write!(formatter, "client {lane}"),
        }
    }
}

#[derive(PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum ExchangedCall<'a> {
    /// A call of a client's method, as the trace shows it.
    Operation(&'a str),
    /// An RPC with its JSON `arguments`. `receiver` is the trace lane of the server, if known.
    Rpc { receiver: Option<usize>, method: &'a str, arguments: &'a [u8] },
}

/// A call that has returned a result.
pub(super) struct Exchange<'a> {
    pub(super) node: NodeId,
    pub(super) caller: Caller,
    pub(super) call: ExchangedCall<'a>,
    /// The arguments of an operation that are strings, such as a key and a value.
    pub(super) texts: &'a [String],
    /// The formatted results of an operation, or the JSON reply to an RPC.
    pub(super) result: &'a [u8],
    pub(super) start_event: usize,
    pub(super) end_event: usize,
}

impl Exchange<'_> {
    /// Returns the trace lane of the server that has answered an RPC.
    pub(super) fn receiver(&self) -> Option<usize> {
        match self.call {
            ExchangedCall::Rpc { receiver, .. } => receiver,
            ExchangedCall::Operation(_) => None,
        }
    }

    pub(super) fn result_text(&self) -> Cow<'_, str> {
        match self.call {
            ExchangedCall::Operation(_) => String::from_utf8_lossy(self.result),
            ExchangedCall::Rpc { .. } => format_value(self.result).into(),
        }
    }

    /// Returns whether the only result is the error code `code`.
    pub(super) fn has_code(&self, code: &str) -> bool {
        self.result_text().trim_matches('"') == code
    }

    pub(super) fn call_and_result(&self) -> String {
        let call = match self.call {
            ExchangedCall::Operation(text) => text.to_owned(),
            ExchangedCall::Rpc { method, arguments, .. } => {
                format!("{} {}", strip_service(method), format_value(arguments))
            }
        };
        if self.result.is_empty() { call } else { format!("{call} = {}", self.result_text()) }
    }

    /// Returns a phrase like `client 5 at 1.500 s: Get("k") = "v"`.
    pub(super) fn describe(&self, event_log: &EventLog) -> String {
        format!("{} at {}: {}", self.caller, event_log.time(self.end_event), self.call_and_result())
    }
}

/// Returns the completed calls in the order in which they returned.
///
/// In a key/value lab, these are the clients' operations, because the RPCs of equal operations can
/// have different IDs. In other labs, they are the RPCs. A lab that has only a Raft has no clients.
pub(super) fn collect<'a>(
    event_log: &'a EventLog,
    groups: &Groups,
    lanes: &Lanes,
    receivers: &[Option<usize>],
) -> Vec<Exchange<'a>> {
    let events = &event_log.events;
    let exchange = |(start_event, end_event): (usize, usize), call, texts, result| {
        let node = events[start_event].node?;
        let lane = lanes.node_lane(Some(node))?;
        let caller =
            if lane < lanes.server_count { Caller::Server(lane) } else { Caller::Client(lane) };
        Some(Exchange { node, caller, call, texts, result, start_event, end_event })
    };
    let from_operation = |call: &'a ClientCall| {
        let (start, end) = (call.start_event, call.end_event?);
        let (EventKind::ClientCall(text), EventKind::ClientReturn(_, results)) =
            (&events[start].kind, &events[end].kind)
        else {
            return None;
        };
        exchange((start, end), ExchangedCall::Operation(text), &*call.texts, results.as_bytes())
    };
    let from_rpc = |start: usize| {
        let EventKind::RpcSent(call) = events[start].kind else { return None };
        let receiver = receivers[call];
        let call @ RpcCall { method, arguments, returned, .. } = &event_log.calls[call];
        exchange(
            (start, returned.as_ref()?.0),
            ExchangedCall::Rpc { receiver, method, arguments },
            &[],
            call.reply()?,
        )
    };
    let mut exchanges: Vec<_> = if event_log.client_calls.iter().any(|call| call.method == "Get") {
        event_log.client_calls.iter().filter_map(from_operation).collect()
    } else if groups.clusters.is_empty() {
        (0..events.len()).filter_map(from_rpc).collect()
    } else {
        Vec::new()
    };
    exchanges.sort_by_key(|exchange| exchange.end_event);
    exchanges
}
