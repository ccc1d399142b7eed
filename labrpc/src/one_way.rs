//! The way of a message that has no reply. Its sender never waits.
//!
//! A design may send its answers one way, too. So that it meets the same network as a design with
//! calls, a message that [answers](crate::questions) another has the fate of a reply, and any other
//! that of a request.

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
use crate::intercept::{Decision, Kind, Packet, Request};

impl NetworkEnd {
    /// Sends an encoded message, and returns at once.
    pub(crate) fn post(&self, method: &str, message: Vec<u8>) {
        let (call, message) = (self.announce(method, &message), &Arc::new(message));
        record(TraceEvent::OneWay, call, 0, format_args!("{}", self.name));
        if let Some(tap) = &self.tap {
            tap.returned(call, Err(&RpcError::Failed));
        }
        let request = Request { end: self, call, method, message, kind: Kind::Question };
        match self.take_question(method) {
            Some(question) => Request { kind: Kind::Answer, ..request }.travel_back(question),
            None => request.travel(),
        }
    }
}

impl Request<'_> {
    /// Carries it as the request of a call.
    fn travel(&self) {
        let network = &self.end.network;
        let is_reachable = network.board().route(self.end.id).is_some();
        match network.decide(is_reachable) {
            Fate::Unreachable { .. } => self.lose(TraceEvent::Unreachable),
            Fate::RequestLost { .. } => self.lose(TraceEvent::RequestLost),
            Fate::Delivered { after: Duration::ZERO, .. } => self.arrive(|| true),
            Fate::Delivered { after, .. } => self.later(after, |it| it.arrive(|| true)),
        }
    }

    /// Carries it as the reply to `question`.
    fn travel_back(&self, question: Packet) {
        let (network, end) = (&self.end.network, self.end.id);
        // A reply needs only the link that its request came on.
        let route = {
            let board = network.board();
            board
                .route(end)
                .or_else(|| board.route(question.request().end.id).and(board.destination(end)))
        };
        let Some(asker) = route.map(|it| Arc::downgrade(&it.instance)) else {
            return self.lose(TraceEvent::Unreachable);
        };
        let ReplyFate::Delivered { after } = network.decide_reply() else {
            return self.lose(TraceEvent::RequestLost);
        };
        self.later(after, move |answer| {
            answer.arrive(|| {
                let asked = question.request();
                let interceptor = asked.end.interceptor.as_ref();
                let decision = interceptor.map(|it| it.reply(&asked, answer.message));
                // A reply never reaches a later life of the caller.
                decision != Some(Decision::Withhold) && answer.end.leads_to(&asker)
            });
        });
    }

    /// Goes on after `delay`, which follows neither the sender's clock nor its pauses.
    fn later(&self, delay: Duration, go_on: impl FnOnce(&Request<'_>) + Send + 'static) {
        let packet = self.hold();
        Builder::new().server("network").name("message").group(&Group::new()).spawn(move || {
            thread::sleep(delay);
            go_on(&packet.request());
        });
    }

    /// Starts its handler, if the interceptor lets it through and it then `passes`.
    fn arrive(&self, passes: impl FnOnce() -> bool) {
        let end = self.end;
        if end.interceptor.as_ref().is_some_and(|it| it.request(self) == Decision::Withhold) {
            return self.lose(TraceEvent::RequestHeld);
        }
        let route = passes().then(|| end.network.board().arrive_one_way(end.id)).flatten();
        let Some(route) = route else { return self.lose(TraceEvent::CutOff) };
        end.network.counters.arrived_one_way();
        self.note_question(&route);
        let message = Arc::clone(self.message);
        end.start_handler(self.call, &route, self.method, message, Recipient::OneWay);
    }

    fn lose(&self, event: TraceEvent) {
        record(event, self.call, 0, format_args!("the message does not arrive"));
    }
}
