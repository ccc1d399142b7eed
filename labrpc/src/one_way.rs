//! Delivers one-way messages, which have no reply. The sender never waits.
//!
//! A protocol may also send its responses as one-way messages. Such a protocol should see the same
//! faults as a protocol that uses calls. The network therefore treats a message that
//! [answers](crate::questions) another message like a reply, and every other message like a
//! request.
//!
//! | fault | effect on an answer | effect on any other one-way message |
//! | --- | --- | --- |
//! | the network is unreliable | may be lost | may be lost or delayed |
//! | long reordering is on | may arrive seconds late | none |
//! | the link to the receiver is cut | arrives, unless the cut includes replies | is lost |
//! | the network duplicates requests | arrives once | may arrive twice |
//! | the network holds messages | is held if replies are held | is held if requests are held |
//! | the receiver restarts before the message arrives | is lost | arrives |

use std::sync::Arc;

use labrt::group::Group;
use labrt::thread::{self, Builder};
use labrt::time::Duration;
use protocol::trace::TraceEvent;

use crate::end::NetworkEnd;
use crate::error::RpcError;
use crate::event::record;
use crate::exchange::Recipient;
use crate::fault::{Fate, ReplyFate};
use crate::intercept::{Decision, Packet, Request, RequestKind};

impl NetworkEnd {
    /// Sends an encoded one-way message, and returns without waiting.
    pub(crate) fn post(&self, method: &str, message: Vec<u8>) {
        let (call, message) = (self.record_send(method, &message), &Arc::new(message));
        record(TraceEvent::OneWay, call, 0, format_args!("{}", self.name));
        if let Some(tap) = &self.tap {
            tap.returned(call, Err(&RpcError::Failed));
        }
        let request = Request { end: self, call, method, message, kind: RequestKind::Question };
        match self.take_question(method) {
            Some(question) => {
                Request { kind: RequestKind::Answer, ..request }.send_as_reply(question);
            }
            None => request.send_as_request(),
        }
    }
}

impl Request<'_> {
    /// Sends this one-way message with the delays and losses that apply to a request.
    fn send_as_request(&self) {
        let network = &self.end.network;
        let is_reachable = network.routing_table().route(self.end.id).is_some();
        match network.decide_call(is_reachable) {
            Fate::Unreachable { .. } => self.record_loss(TraceEvent::Unreachable),
            Fate::RequestLost { .. } => self.record_loss(TraceEvent::RequestLost),
            Fate::Delivered { after: Duration::ZERO, .. } => self.try_deliver(|| true),
            Fate::Delivered { after, .. } => {
                self.run_after_delay(after, |request| request.try_deliver(|| true));
            }
        }
    }

    /// Sends this one-way message as the answer to the earlier message `question`. The network
    /// applies the same delays and losses as for a reply.
    fn send_as_reply(&self, question: Packet) {
        let (network, end) = (&self.end.network, self.end.id);
        // The reply to a call travels back through the client end that sent the request. Treat an
        // answer in the same way. If the end that sent the original message is enabled, deliver the
        // answer even if the answering end is disabled.
        let route = {
            let table = network.routing_table();
            table
                .route(end)
                .or_else(|| table.route(question.request().end.id).and(table.destination(end)))
        };
        let Some(receiver) = route.map(|route| Arc::downgrade(&route.instance)) else {
            return self.record_loss(TraceEvent::Unreachable);
        };
        let ReplyFate::Delivered { after } = network.decide_reply() else {
            return self.record_loss(TraceEvent::RequestLost);
        };
        self.run_after_delay(after, move |answer| {
            answer.try_deliver(|| {
                let original = question.request();
                let interceptor = original.end.interceptor.as_ref();
                let decision =
                    interceptor.map(|interceptor| interceptor.reply(&original, answer.message));
                // Like a reply, an answer must not reach a server that has restarted in the
                // meantime.
                decision != Some(Decision::Withhold) && answer.end.is_connected_to(&receiver)
            });
        });
    }

    /// Calls `callback` with this message on a new thread, after `delay`. The sender's pauses and
    /// clock drift do not affect the delay.
    fn run_after_delay(
        &self,
        delay: Duration,
        callback: impl FnOnce(&Request<'_>) + Send + 'static,
    ) {
        let packet = self.hold();
        Builder::new().server("network").name("message").group(&Group::new()).spawn(move || {
            thread::sleep(delay);
            callback(&packet.request());
        });
    }

    /// Starts the handler for this one-way message, unless the interceptor withholds the message or
    /// `may_deliver` returns `false`.
    fn try_deliver(&self, may_deliver: impl FnOnce() -> bool) {
        let end = self.end;
        if end
            .interceptor
            .as_ref()
            .is_some_and(|interceptor| interceptor.request(self) == Decision::Withhold)
        {
            return self.record_loss(TraceEvent::RequestHeld);
        }
        let route = may_deliver()
            .then(|| end.network.routing_table().record_one_way_arrival(end.id))
            .flatten();
        let Some(route) = route else { return self.record_loss(TraceEvent::CutOff) };
        end.network.counters.record_one_way();
        self.record_question(&route);
        let message = Arc::clone(self.message);
        end.start_handler(self.call, &route, self.method, message, Recipient::OneWay);
    }

    fn record_loss(&self, event: TraceEvent) {
        record(event, self.call, 0, format_args!("the message was not delivered"));
    }
}
