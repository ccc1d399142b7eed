//! Lets a test hold, drop or duplicate chosen messages.
//!
//! An [`Interceptor`] is attached to one client end. It sees each request and reply of that end at
//! the moment when the message would arrive. It does not see messages that the network has already
//! lost.
//!
//! ```
//! use std::sync::Arc;
//!
//! use labrpc::intercept::{Interceptor, Request, Decision};
//! use labrpc::{Network, Server, Service};
//!
//! /// Delivers every request twice.
//! struct Twice;
//!
//! impl Interceptor for Twice {
//!     fn request(&self, request: &Request<'_>) -> Decision {
//!         request.duplicate().deliver();
//!         Decision::Deliver
//!     }
//!
//!     fn reply(&self, _: &Request<'_>, _: &[u8]) -> Decision {
//!         Decision::Deliver
//!     }
//! }
//!
//! let network = Network::new();
//! let end = network.make_end("0 to 1").intercepted(Arc::new(Twice));
//! let (handled, seen) = labrt::channel::unbounded();
//! let raft = Service::new("Raft").method("Vote", move |term: u64| handled.send(term).is_ok());
//! network.add_server("1", Server::new().service(raft));
//! network.connect("0 to 1", "1");
//! network.enable("0 to 1", true);
//! assert_eq!(end.call("Raft.Vote", &7_u64), Ok(true));
//! assert_eq!([seen.recv(), seen.recv()], [Ok(7), Ok(7)]);
//! ```

use std::fmt;
use std::sync::Arc;

use protocol::trace::TraceEvent;

use crate::end::NetworkEnd;
use crate::event::record;
use crate::exchange::Recipient;

/// A hook that decides whether the messages of one client end are delivered. For a call, its
/// methods run on the caller's thread. For a one-way message, they may run on a thread of the
/// network.
pub trait Interceptor: Send + Sync {
    /// Decides whether to deliver `request`. Called just before the request's handler would run.
    fn request(&self, request: &Request<'_>) -> Decision;

    /// Decides whether to deliver the encoded `reply` to `request`. An implementation can delay the
    /// reply by blocking.
    fn reply(&self, request: &Request<'_>, reply: &[u8]) -> Decision;
}

/// An interceptor's decision to deliver or withhold a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Decision {
    /// The message is delivered.
    Deliver,
    /// The message is not delivered now. The call fails after the delay
    /// [`Knobs::unreachable`](crate::Knobs::unreachable), as if it had timed out.
    Withhold,
}

/// A request that has been sent, as an `Interceptor` sees it.
pub struct Request<'a> {
    pub(crate) end: &'a NetworkEnd,
    pub(crate) call: u32,
    pub(crate) method: &'a str,
    pub(crate) message: &'a Arc<Vec<u8>>,
    pub(crate) kind: RequestKind,
}

/// Distinguishes the request of a call from the two kinds of one-way message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RequestKind {
    /// The request of a call, whose sender waits for the reply.
    Call,
    /// A one-way message that is not an answer to another message.
    Question,
    /// A one-way message that answers another message, and is treated like a reply.
    Answer,
}

impl Request<'_> {
    /// Returns the full name of the request's method, in the form `Service.Method`.
    pub fn method(&self) -> &str {
        self.method
    }

    /// Returns the request's encoded arguments, in the form that a [tap](crate::tap) sees.
    pub fn message(&self) -> &[u8] {
        self.message
    }

    /// Returns `true` if this request is a [one-way message](crate::ClientEnd::send) that answers
    /// an earlier message.
    ///
    /// Two interceptors can withhold an answer. The answer first passes the interceptor of its own
    /// client end. It is then passed to [`reply`](Interceptor::reply) on the interceptor of the
    /// earlier message.
    pub fn is_answer(&self) -> bool {
        self.kind == RequestKind::Answer
    }

    /// Saves a [withheld](Decision::Withhold) request as a packet that can be delivered later.
    pub fn hold(&self) -> Packet {
        self.to_packet(TraceEvent::Released)
    }

    /// Copies a delivered request into a packet that can be delivered a second time.
    pub fn duplicate(&self) -> Packet {
        self.to_packet(TraceEvent::Duplicate)
    }

    fn to_packet(&self, arrival_event: TraceEvent) -> Packet {
        let (end, message) = (self.end.clone(), Arc::clone(self.message));
        Packet {
            end,
            call: self.call,
            method: self.method.into(),
            message,
            kind: self.kind,
            arrival_event,
        }
    }
}

/// A saved copy of a request, which can be delivered even after its call has finished.
pub struct Packet {
    end: NetworkEnd,
    call: u32,
    method: Box<str>,
    message: Arc<Vec<u8>>,
    kind: RequestKind,
    /// The trace event to record when this packet is delivered.
    arrival_event: TraceEvent,
}

impl Packet {
    /// Delivers the saved request to the server that currently runs under the receiver's name, even
    /// if the client end is disabled. The request is lost if there is no such server. The handler's
    /// reply is discarded.
    pub fn deliver(self) {
        let Some(route) = self.end.network.routing_table().destination(self.end.id) else { return };
        self.request().record_question(&route);
        let Self { end, call: original_call, method, message, arrival_event, .. } = self;
        let call = end.network.counters.next_copy_id();
        record(arrival_event, call, original_call.into(), format_args!("{} to {method}", end.name));
        if let Some(tap) = &end.tap {
            tap.copied(call, &method, &message);
        }
        end.start_handler(call, &route, &method, message, Recipient::CallFinished);
    }

    pub(crate) fn request(&self) -> Request<'_> {
        let Self { end, call, method, message, kind, .. } = self;
        Request { end, call: *call, method, message, kind: *kind }
    }
}

impl fmt::Debug for Request<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Request").field(&self.method).finish()
    }
}

impl fmt::Debug for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Packet").field(&self.method).finish()
    }
}
