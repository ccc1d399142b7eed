//! Tells which one-way messages are answers.
//!
//! Neither its bytes nor the thread that sends it say so: a library wraps all its messages alike,
//! and sends them from one loop. So a message is taken for an answer if it goes back to a server
//! whose own one-way message, the *question*, has just arrived. A question has one answer at most,
//! and an answer is no question.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Weak};

use labrt::time::Duration;
use labrt::world;

use crate::end::NetworkEnd;
use crate::intercept::{Kind, Packet, Request};
use crate::routing::{EndId, Route};
use crate::server::Instance;

/// An answer leaves within this time. It is longer than the scheduler delays a thread, and shorter
/// than the pause between heartbeats.
const PROMPT: Duration = Duration::from_millis(25);

/// Questions without an answer, the oldest first, by the end that would send it.
pub(crate) type Questions = BTreeMap<EndId, VecDeque<Question>>;

/// A one-way message that has arrived.
pub(crate) struct Question {
    packet: Packet,
    receiver: Weak<Instance>,
    /// On the world's clock.
    until: Duration,
}

impl Request<'_> {
    /// Notes that it has come to the end of `route`, if it is a question.
    pub(crate) fn note_question(&self, route: &Route) {
        if self.kind != Kind::Question {
            return;
        }
        let Some(back) = self.end.network.board().way_back(self.end.id) else { return };
        let (now, receiver) = (world::elapsed(), Arc::downgrade(&route.instance));
        let question = Question { packet: self.hold(), receiver, until: now + PROMPT };
        let mut questions = self.end.network.questions();
        open(&mut questions, back, now).push_back(question);
    }
}

impl NetworkEnd {
    /// Takes the question that a message of `method` answers if it is sent now.
    pub(crate) fn take_question(&self, method: &str) -> Option<Packet> {
        if self.requests.contains(&method) {
            return None;
        }
        let now = world::elapsed();
        let question = open(&mut self.network.questions(), self.id, now).pop_front()?;
        // The threads of a crashed server may run on, but they answer nothing.
        let Question { packet, receiver, .. } = question;
        packet.request().end.leads_to(&receiver).then_some(packet)
    }

    /// Whether `instance` still runs where this end leads.
    pub(crate) fn leads_to(&self, instance: &Weak<Instance>) -> bool {
        let route = self.network.board().destination(self.id);
        route.is_some_and(|it| Arc::as_ptr(&it.instance) == instance.as_ptr())
    }
}

/// The questions that `end` can still answer.
fn open(questions: &mut Questions, end: EndId, now: Duration) -> &mut VecDeque<Question> {
    let open = questions.entry(end).or_default();
    open.drain(..open.partition_point(|it| it.until < now));
    open
}
