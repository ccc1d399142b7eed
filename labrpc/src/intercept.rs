//! Faults that a test driver aims at chosen messages: it holds, loses or duplicates them.
//!
//! An [`Interceptor`] sits at one client end. It sees each request and reply of that end that the
//! network has not lost, at the moment when the message would arrive.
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

/// Decides about the messages of one client end. It runs on the thread of the call.
pub trait Interceptor: Send + Sync {
    /// Decides about a request whose handler is about to run.
    fn request(&self, request: &Request<'_>) -> Decision;

    /// Decides about the encoded `reply` to `request`. To hold the reply, it waits.
    fn reply(&self, request: &Request<'_>, reply: &[u8]) -> Decision;
}

/// An interceptor's decision about a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Decision {
    /// The message arrives.
    Deliver,
    /// The message does not arrive now. Its call fails after
    /// [`Knobs::unreachable`](crate::Knobs::unreachable), as after a time-out.
    Withhold,
}

/// A request on its way.
pub struct Request<'a> {
    pub(crate) end: &'a NetworkEnd,
    pub(crate) call: u32,
    pub(crate) method: &'a str,
    pub(crate) message: &'a Arc<Vec<u8>>,
    pub(crate) kind: Kind,
}

/// The part that a request plays.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// Its sender waits for the reply.
    Call,
    /// A one-way message that answers no other.
    Question,
    /// A one-way message in the place of a reply.
    Answer,
}

impl Request<'_> {
    /// The full name of its method.
    pub fn method(&self) -> &str {
        self.method
    }

    /// Its encoded arguments, as a [tap](crate::tap) sees them.
    pub fn message(&self) -> &[u8] {
        self.message
    }

    /// Whether it is a [one-way message](crate::ClientEnd::send) that answers another. If it is
    /// delivered, the other's interceptor then decides about it as a [reply](Interceptor::reply).
    pub fn is_answer(&self) -> bool {
        self.kind == Kind::Answer
    }

    /// Keeps a request that is [withheld](Decision::Withhold), to deliver it later.
    pub fn hold(&self) -> Packet {
        self.packet(TraceEvent::Released)
    }

    /// Copies a request that arrives, to deliver it once more.
    pub fn duplicate(&self) -> Packet {
        self.packet(TraceEvent::Duplicate)
    }

    fn packet(&self, arrival: TraceEvent) -> Packet {
        let (end, message) = (self.end.clone(), Arc::clone(self.message));
        Packet {
            end,
            call: self.call,
            method: self.method.into(),
            message,
            kind: self.kind,
            arrival,
        }
    }
}

/// A request that has outlived its call.
pub struct Packet {
    end: NetworkEnd,
    call: u32,
    method: Box<str>,
    message: Arc<Vec<u8>>,
    kind: Kind,
    /// The event that records its arrival.
    arrival: TraceEvent,
}

impl Packet {
    /// Starts its handler on the server that runs now under the receiver's name, even if the end is
    /// disabled. Without such a server it is lost. Nobody gets the reply.
    pub fn deliver(self) {
        let Some(route) = self.end.network.board().destination(self.end.id) else { return };
        self.request().note_question(&route);
        let Self { end, call: first, method, message, arrival, .. } = self;
        let call = end.network.counters.copied();
        record(arrival, call, first.into(), format_args!("{} to {method}", end.name));
        if let Some(tap) = &end.tap {
            tap.copied(call, &method, &message);
        }
        end.start_handler(call, &route, &method, message, Recipient::Gone);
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
