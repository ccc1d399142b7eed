//! The faults that last until they are healed, and what they do to the messages of each link.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use labrpc::intercept::{Decision, Interceptor, Request};
use labrt::group::Group;
use labrt::thread::{self, Builder};
use labrt::time::Duration;
use labrt::trace;
use protocol::trace::TraceEvent;
use rand::RngExt;

use super::holds::Message;
use super::{Cluster, Hold, ServerId, Servers};
use crate::bookkeeping::Lock;

/// The longest time by which a duplicate is late. Each halving of it, down to about 0.1 ms, is
/// equally likely.
const LATEST_DUPLICATE: Duration = Duration::from_secs(2);
const HALVINGS: u32 = 14;

/// The faults that are in force, apart from the links that the network has disabled.
#[derive(Debug, Default)]
pub(super) struct Faults {
    pub(super) holds: Vec<Hold>,
    pub(super) holds_begun: usize,
    /// Percent of the requests between servers that arrive twice.
    duplicates: u32,
    /// Links on which replies are lost: from, to.
    cut_replies: BTreeSet<(ServerId, ServerId)>,
    /// The servers that are paused, each with the holds that stand for that on the real clock.
    pub(super) paused: BTreeMap<ServerId, Vec<Hold>>,
    pub(super) drifting: BTreeSet<ServerId>,
}

/// A fault in the trace.
#[derive(Clone, Copy, Debug)]
pub(super) enum Fault {
    /// The hold of this number.
    Hold(usize),
    Duplicates,
    CutReplies(ServerId, ServerId),
    Pause(ServerId),
    Drift(ServerId),
}

impl Fault {
    pub(super) fn begins(self, text: fmt::Arguments<'_>) {
        trace::emit(TraceEvent::Fault, self.number(), 1, text);
    }

    pub(super) fn ends(self, text: fmt::Arguments<'_>) {
        trace::emit(TraceEvent::Fault, self.number(), 0, text);
    }

    /// The number by which a reader finds its end.
    fn number(self) -> u32 {
        let (kind, which) = match self {
            Self::Hold(number) => (0, number),
            Self::Duplicates => (1, 0),
            Self::CutReplies(from, to) => (2, from << 12 | to),
            Self::Pause(server) => (3, server),
            Self::Drift(server) => (4, server),
        };
        kind << 24 | which as u32
    }
}

impl<S: Servers> Cluster<S> {
    /// Lets `percent` of the requests between servers arrive a second time, up to 2 s later. Nobody
    /// gets the second reply. 0 ends it.
    pub fn duplicate(&self, percent: u32) {
        let before = std::mem::replace(&mut self.0.faults.lock().duplicates, percent);
        match (before, percent) {
            (0, 0) => {}
            (_, 0) => Fault::Duplicates.ends(format_args!("stop duplicating requests")),
            _ => Fault::Duplicates.begins(format_args!("duplicate {percent} % of the requests")),
        }
    }

    /// Loses the replies of `from` to `to`, now and after restarts; the handlers still run.
    /// Together with [`cut`](Self::cut), nothing travels in that direction.
    pub fn cut_replies(&self, from: ServerId, to: ServerId) {
        Fault::CutReplies(from, to).begins(format_args!("cut replies {from}→{to}"));
        self.0.faults.lock().cut_replies.insert((from, to));
    }

    pub(super) fn heal_replies(&self) {
        for (from, to) in std::mem::take(&mut self.0.faults.lock().cut_replies) {
            Fault::CutReplies(from, to).ends(format_args!("mend replies {from}→{to}"));
        }
    }

    /// Ends all cuts, partitions, pauses, drifts and duplicates, and releases all holds. It starts
    /// and connects nobody.
    pub fn heal(&self) {
        self.heal_links();
        self.duplicate(0);
        for server in self.servers().chain(self.clients()) {
            self.drift(server, 0);
            self.resume(server);
        }
        let holds = std::mem::take(&mut self.0.faults.lock().holds);
        holds.iter().for_each(Hold::release);
    }
}

/// Applies the faults to the calls of `caller` to `server`.
pub(super) struct Link {
    pub(super) faults: Arc<Lock<Faults>>,
    pub(super) caller: ServerId,
    pub(super) server: ServerId,
    pub(super) is_between_servers: bool,
}

impl Link {
    /// The verdict of the first hold that takes `message`.
    fn held(&self, message: &Message<'_>) -> Option<Decision> {
        let holds = self.faults.lock().holds.clone();
        holds.iter().find_map(|hold| hold.take(message))
    }

    fn maybe_duplicate(&self, request: &Request<'_>) {
        let percent = self.faults.lock().duplicates;
        let mut rng = labrt::rand::rng();
        if percent == 0 || !self.is_between_servers || rng.random_range(0..100) >= percent {
            return;
        }
        let longest = LATEST_DUPLICATE / (1 << rng.random_range(0..HALVINGS));
        let (delay, packet) = (rng.random_range(longest / 2..=longest), request.duplicate());
        // The thread must not count as one of the sender's.
        Builder::new().server("network").name("duplicate").group(&Group::new()).spawn(move || {
            thread::sleep(delay);
            packet.deliver();
        });
    }
}

impl Interceptor for Link {
    fn request(&self, request: &Request<'_>) -> Decision {
        let message = Message { from: self.caller, to: self.server, request, reply: None };
        self.held(&message).unwrap_or_else(|| {
            if !request.is_answer() {
                self.maybe_duplicate(request);
            }
            Decision::Deliver
        })
    }

    fn reply(&self, request: &Request<'_>, reply: &[u8]) -> Decision {
        let (from, to) = (self.server, self.caller);
        if self.faults.lock().cut_replies.contains(&(from, to)) {
            return Decision::Withhold;
        }
        self.held(&Message { from, to, request, reply: Some(reply) }).unwrap_or(Decision::Deliver)
    }
}
