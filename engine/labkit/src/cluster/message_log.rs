//! Writes the RPCs of a cluster to the trace, and forwards them to observers.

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

/// Formats the RPCs of another lab, such as the Raft RPCs inside a key-value service, so that the
/// log and the timeline recognize them. For example, `raft_suite::FORMATTER` formats Raft's RPCs.
/// To change the text of a lab's own RPCs, override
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
    /// Formats a request, given the method name and the encoded request. Returns `None` for an
    /// unknown RPC.
    pub request: fn(&str, &[u8]) -> Option<String>,
    /// Formats a reply, given the method name, the encoded request and the encoded reply. Returns
    /// `None` for an unknown RPC.
    pub reply: fn(&str, &[u8], &[u8]) -> Option<String>,
}

/// A tap (a callback that observes RPCs) that writes each RPC to the full trace, using the lab's
/// own descriptions. These entries do not affect the trace hash.
pub(super) struct MessageLogger<T> {
    pub(super) from: Incarnation,
    pub(super) to: ServerId,
    pub(super) describe: fn(&str, &str) -> String,
    pub(super) formatter: MessageFormatter,
    pub(super) recording: Arc<Lock<Option<Recording>>>,
    /// The taps of the observers. Each message is logged before these taps see it, because a tap
    /// may end the run.
    pub(super) observer_taps: Vec<T>,
}

impl<T> MessageLogger<T> {
    fn describe_message(&self, method: &str, message: &[u8]) -> String {
        let json = describe::split(message).1.unwrap_or_default();
        let text = (self.describe)(method, &String::from_utf8_lossy(json));
        Text(&format!("{} {text}", method.rsplit('.').next().unwrap_or(method))).to_string()
    }
}

impl SendTap for MessageLogger<Arc<dyn SendTap>> {
    fn sent(&self, call: u32, method: &str, request: &[u8]) {
        let Self { from, to, .. } = *self;
        if let Some(recording) =
            self.recording.lock().as_mut().filter(|recording| from.server >= recording.first_client)
        {
            recording.requests.push(Sent {
                from,
                to,
                method: method.into(),
                request: request.into(),
            });
        }
        if trace::is_full() {
            let message = (self.formatter.request)(method, request);
            let message = message.unwrap_or_else(|| self.describe_message(method, request));
            let (from, request) = (from.server as u32, Request { to, message });
            trace::remark(TraceEvent::Request, from, call.into(), format_args!("{request}"));
        }
        self.observer_taps.iter().for_each(|tap| tap.sent(call, method, request));
    }

    fn returned(&self, call: u32, answer: Result<&[u8], &RpcError>) {
        self.observer_taps.iter().for_each(|tap| tap.returned(call, answer));
    }

    fn copied(&self, call: u32, method: &str, request: &[u8]) {
        self.observer_taps.iter().for_each(|tap| tap.copied(call, method, request));
    }
}

impl HandleTap for MessageLogger<Arc<dyn HandleTap>> {
    fn around(
        &self,
        call: u32,
        method: &str,
        request: &[u8],
        handle: &dyn Fn() -> Answer,
    ) -> Answer {
        let handle = || self.log_answer(call, method, request, handle());
        run_inside_taps(&self.observer_taps, call, method, request, &handle)
    }
}

/// Runs `handle` wrapped in all `taps`. The first tap is the outermost.
fn run_inside_taps(
    taps: &[Arc<dyn HandleTap>],
    call: u32,
    method: &str,
    request: &[u8],
    handle: &dyn Fn() -> Answer,
) -> Answer {
    let Some((first, rest)) = taps.split_first() else { return handle() };
    first.around(call, method, request, &|| run_inside_taps(rest, call, method, request, handle))
}

impl<T> MessageLogger<T> {
    /// Writes `answer` to the full trace, and returns it unchanged.
    fn log_answer(&self, call: u32, method: &str, request: &[u8], answer: Answer) -> Answer {
        if trace::is_full() && !answer.as_ref().is_err_and(RpcError::is_mistake) {
            let reply = match &answer {
                Ok(reply) => (self.formatter.reply)(method, request, reply)
                    .unwrap_or_else(|| self.describe_message(method, reply)),
                Err(error) => Text(&error.to_string()).to_string(),
            };
            trace::remark(TraceEvent::Answer, self.to as u32, call.into(), format_args!("{reply}"));
        }
        answer
    }
}
