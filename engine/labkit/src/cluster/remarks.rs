//! Writes the messages of objects into the trace, and shows them to observers.

use std::sync::Arc;

use labrpc::tap::{HandleTap, SendTap};
use labrpc::{Answer, RpcError, describe};
use labrt::trace;
use protocol::trace::{Request, Text, TraceEvent};

use super::{Incarnation, Sent, ServerId};
use crate::bookkeeping::Lock;

pub(super) struct Recording {
    pub(super) first_client: ServerId,
    pub(super) requests: Vec<Sent>,
}

/// Writes RPCs in the form that the log and the timeline know from another lab, as
/// `raft_suite::FORMATTER` does for Raft. To reword a lab's own RPCs, override
/// [`Contract::describe`](labapi::Contract::describe) instead.
///
/// ```
/// # use labkit::{cluster::*, doctest::*};
/// # run(|ctx| {
/// let knows_none = MessageFormatter { request: |_, _| None, reply: |_, _, _| None };
/// let objects = Objects::<Store>::new(|_| (), |_, _| Ok(())).with_formatter(knows_none);
/// Cluster::new(ctx, 3, || objects)?;
/// # Ok(()) });
/// ```
#[derive(Clone, Copy, Debug)]
pub struct MessageFormatter {
    /// Returns the text for a method and its encoded request; `None` for an unknown RPC.
    pub request: fn(&str, &[u8]) -> Option<String>,
    /// Returns the text for a method, its encoded request and its reply; `None` for an unknown RPC.
    pub reply: fn(&str, &[u8], &[u8]) -> Option<String>,
}

/// Writes messages into the full trace, in their lab's words. Remarks change no hash.
pub(super) struct Remarks<T> {
    pub(super) from: Incarnation,
    pub(super) to: ServerId,
    pub(super) describe: fn(&str, &str) -> String,
    pub(super) formatter: MessageFormatter,
    pub(super) recorded: Arc<Lock<Option<Recording>>>,
    /// The observers' taps. They may end the run, so the remark is written first.
    pub(super) next: Vec<T>,
}

impl<T> Remarks<T> {
    fn described(&self, method: &str, message: &[u8]) -> String {
        let json = describe::split(message).1.unwrap_or_default();
        let text = (self.describe)(method, &String::from_utf8_lossy(json));
        Text(&format!("{} {text}", method.rsplit('.').next().unwrap_or(method))).to_string()
    }
}

impl SendTap for Remarks<Arc<dyn SendTap>> {
    fn sent(&self, call: u32, method: &str, request: &[u8]) {
        let Self { from, to, .. } = *self;
        if let Some(it) = self.recorded.lock().as_mut().filter(|it| from.server >= it.first_client)
        {
            it.requests.push(Sent { from, to, method: method.into(), request: request.into() });
        }
        if trace::is_full() {
            let message = (self.formatter.request)(method, request);
            let message = message.unwrap_or_else(|| self.described(method, request));
            let (from, request) = (from.server as u32, Request { to, message });
            trace::remark(TraceEvent::Request, from, call.into(), format_args!("{request}"));
        }
        self.next.iter().for_each(|next| next.sent(call, method, request));
    }

    fn returned(&self, call: u32, answer: Result<&[u8], &RpcError>) {
        self.next.iter().for_each(|next| next.returned(call, answer));
    }

    fn copied(&self, call: u32, method: &str, request: &[u8]) {
        self.next.iter().for_each(|next| next.copied(call, method, request));
    }
}

impl HandleTap for Remarks<Arc<dyn HandleTap>> {
    fn around(
        &self,
        call: u32,
        method: &str,
        request: &[u8],
        handle: &dyn Fn() -> Answer,
    ) -> Answer {
        let handle = || self.answered(call, method, request, handle());
        nested(&self.next, call, method, request, &handle)
    }
}

/// Runs `handle` inside each of `taps`.
fn nested(
    taps: &[Arc<dyn HandleTap>],
    call: u32,
    method: &str,
    request: &[u8],
    handle: &dyn Fn() -> Answer,
) -> Answer {
    let Some((first, rest)) = taps.split_first() else { return handle() };
    first.around(call, method, request, &|| nested(rest, call, method, request, handle))
}

impl<T> Remarks<T> {
    /// Writes `answer` down, and returns it.
    fn answered(&self, call: u32, method: &str, request: &[u8], answer: Answer) -> Answer {
        if trace::is_full() && !answer.as_ref().is_err_and(RpcError::is_mistake) {
            let reply = match &answer {
                Ok(reply) => (self.formatter.reply)(method, request, reply)
                    .unwrap_or_else(|| self.described(method, reply)),
                Err(error) => Text(&error.to_string()).to_string(),
            };
            trace::remark(TraceEvent::Answer, self.to as u32, call.into(), format_args!("{reply}"));
        }
        answer
    }
}
