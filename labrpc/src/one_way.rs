//! The way of a message that has no reply. Its sender never waits.

use std::sync::Arc;

use labrt::group::Group;
use labrt::thread::{self, Builder};
use protocol::trace::TraceEvent;

use crate::end::NetworkEnd;
use crate::error::RpcError;
use crate::event::record;
use crate::exchange::Recipient;
use crate::fault::{Fate, ReplyFate};
use crate::intercept::{Decision, Request};

impl NetworkEnd {
    /// Sends an encoded message, and returns at once.
    pub(crate) fn post(&self, method: &str, message: Vec<u8>) {
        let (call, message) = (self.announce(method, &message), Arc::new(message));
        record(TraceEvent::OneWay, call, 0, format_args!("{}", self.name));
        if let Some(tap) = &self.tap {
            tap.returned(call, Err(&RpcError::Failed));
        }
        let is_reachable = self.network.board().route(self.id).is_some();
        let delay = match self.network.decide(is_reachable) {
            Fate::Unreachable { .. } => return lose(call, TraceEvent::Unreachable),
            Fate::RequestLost { .. } => return lose(call, TraceEvent::RequestLost),
            // It may well be the answer to another, so it is reordered as replies are.
            Fate::Delivered { after, reply: ReplyFate::Delivered { after: late } }
                if self.network.reorders() && !self.requests.contains(&method) =>
            {
                after + late
            }
            Fate::Delivered { after, .. } => after,
        };
        if delay.is_zero() {
            return self.arrive(call, method, message);
        }
        let (end, method) = (self.clone(), method.to_owned());
        // The delay must follow neither the sender's clock nor its pauses.
        Builder::new().server("network").name("message").group(&Group::new()).spawn(move || {
            thread::sleep(delay);
            end.arrive(call, &method, message);
        });
    }

    fn arrive(&self, call: u32, method: &str, message: Arc<Vec<u8>>) {
        let request = Request { end: self, call, method, message: &message };
        if self.interceptor.as_ref().is_some_and(|it| it.request(&request) == Decision::Withhold) {
            return lose(call, TraceEvent::RequestHeld);
        }
        let route = self.network.board().arrive_one_way(self.id);
        let Some(route) = route else { return lose(call, TraceEvent::CutOff) };
        self.network.counters.arrived_one_way();
        self.start_handler(call, &route, method, message, Recipient::OneWay);
    }
}

fn lose(call: u32, event: TraceEvent) {
    record(event, call, 0, format_args!("the message does not arrive"));
}
