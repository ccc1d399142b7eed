//! Detects which one-way messages are answers to other one-way messages.
//!
//! An answer cannot be recognized by its bytes or by its sending thread, because a library may wrap
//! all messages in one type and send them from one loop. This module uses timing instead. If server
//! B sends a message to server A shortly after a one-way message from A has arrived, then B's
//! message is the *answer* and A's message is the *question*. A question has at most one answer,
//! and an answer never counts as a question.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Weak};

use labrt::time::Duration;
use labrt::world;

use crate::end::NetworkEnd;
use crate::intercept::{Packet, Request, RequestKind};
use crate::routing::{EndId, Route};
use crate::server::ServerInstance;

/// Maximum time between the arrival of a one-way message and the sending of its answer. This is
/// longer than the scheduler's delay of a thread, and shorter than the heartbeat interval.
const ANSWER_WINDOW: Duration = Duration::from_millis(25);

/// The unanswered one-way messages, oldest first. The key is the client end that would send the
/// answer.
pub(crate) type Questions = BTreeMap<EndId, VecDeque<Question>>;

/// A one-way message that has been delivered and may still get an answer.
pub(crate) struct Question {
    packet: Packet,
    receiver: Weak<ServerInstance>,
    /// Latest time at which an answer may be sent, as a value of `world::elapsed`.
    deadline: Duration,
}

impl Request<'_> {
    /// Records that this message was delivered over `route` and may get an answer. Does nothing for
    /// calls, or for one-way messages that are answers themselves.
    pub(crate) fn record_question(&self, route: &Route) {
        if self.kind != RequestKind::Question {
            return;
        }
        let Some(reverse_end) = self.end.network.routing_table().reverse_end(self.end.id) else {
            return;
        };
        let (now, receiver) = (world::elapsed(), Arc::downgrade(&route.instance));
        let question = Question { packet: self.hold(), receiver, deadline: now + ANSWER_WINDOW };
        let mut questions = self.end.network.questions();
        unexpired_questions(&mut questions, reverse_end, now).push_back(question);
    }
}

impl NetworkEnd {
    /// Removes and returns the oldest unanswered one-way message that a new message to `method`
    /// would answer. Returns `None` if the new message is not an answer.
    pub(crate) fn take_question(&self, method: &str) -> Option<Packet> {
        if self.request_methods.contains(&method) {
            return None;
        }
        let now = world::elapsed();
        let question =
            unexpired_questions(&mut self.network.questions(), self.id, now).pop_front()?;
        // The threads of a crashed server may keep running, but their messages must not count as
        // answers.
        let Question { packet, receiver, .. } = question;
        packet.request().end.is_connected_to(&receiver).then_some(packet)
    }

    /// Returns `true` if `instance` is still the running server that this end is connected to.
    pub(crate) fn is_connected_to(&self, instance: &Weak<ServerInstance>) -> bool {
        let route = self.network.routing_table().destination(self.id);
        route.is_some_and(|route| Arc::as_ptr(&route.instance) == instance.as_ptr())
    }
}

/// Removes expired messages from the queue of `end`. Returns the queue, which then contains the
/// one-way messages that `end` can still answer.
fn unexpired_questions(
    questions: &mut Questions,
    end: EndId,
    now: Duration,
) -> &mut VecDeque<Question> {
    let queue = questions.entry(end).or_default();
    queue.drain(..queue.partition_point(|question| question.deadline < now));
    queue
}
