//! Searches a trace for requests, replies and other events.

use reports::Trace;
use reports::trace::model::{
    Answer, Event, EventKind, Message, Position, Reply, Request, TestAction,
};

/// The events of a trace up to a certain time.
#[derive(Clone, Copy)]
pub(crate) struct Evidence<'a>(&'a [Event]);

/// The content of an AppendEntries or InstallSnapshot request.
pub(crate) struct Replication {
    pub(crate) term: u64,
    /// The entry before the request's entries, or `None` for a snapshot.
    pub(crate) prev: Option<Position>,
    pub(crate) last: Position,
    pub(crate) commit: u64,
}

impl Replication {
    fn from_message(message: &Message) -> Option<Self> {
        match *message {
            Message::Append { term, prev, last, commit, .. } => {
                Some(Self { term, prev: Some(prev), last, commit })
            }
            Message::Snapshot { term, last, .. } => {
                Some(Self { term, prev: None, last, commit: last.index })
            }
            _ => None,
        }
    }
}

/// A follower's reply to an AppendEntries or InstallSnapshot request.
pub(crate) struct FollowerReply {
    pub(crate) leader: u64,
    pub(crate) request: Replication,
    pub(crate) is_accepted: bool,
    /// The next index that the reply asks for, or 0 if the reply has none.
    next_index: u64,
}

impl FollowerReply {
    /// Returns whether the reply acknowledges the entry at `index`.
    pub(crate) fn acknowledges(&self, index: u64) -> bool {
        self.is_accepted && (self.request.last.index >= index || self.next_index > index)
    }
}

impl<'a> Evidence<'a> {
    pub(crate) fn until(trace: &'a Trace, time_ns: u64) -> Self {
        Self(&trace.events[..trace.events.partition_point(|event| event.at_ns <= time_ns)])
    }

    /// Returns the events that happened on `server`.
    pub(crate) fn at(self, server: u64) -> impl Iterator<Item = &'a EventKind> {
        let events = self.0.iter().filter(move |event| event.server == Some(server as usize));
        events.map(|event| &event.what)
    }

    /// Returns whether the test has performed `action`.
    pub(crate) fn has_action(self, action: TestAction) -> bool {
        let wanted = EventKind::Action(action);
        self.0.iter().any(|event| event.what == wanted)
    }

    /// Returns the term and the last log entry of each vote request from `candidate`.
    pub(crate) fn vote_requests(self, candidate: u64) -> impl Iterator<Item = (u64, Position)> {
        self.at(candidate).filter_map(|event| match event {
            EventKind::Request(Request { message: Message::Vote { term, last }, .. }) => {
                Some((*term, *last))
            }
            _ => None,
        })
    }

    /// Returns whether `voter` has granted its vote in `term` to `candidate`. A vote request counts
    /// as the candidate's vote for itself.
    pub(crate) fn has_vote(self, voter: u64, candidate: u64, term: u64) -> bool {
        if voter == candidate {
            return self.vote_requests(voter).any(|(requested, _)| requested == term);
        }
        self.at(voter).any(|event| {
            matches!(event, EventKind::Answer(Answer {
                from: Some(from),
                message: Some(Message::Vote { term: requested, .. }),
                reply: Reply::Vote { granted: true, .. },
                ..
            }) if *from as u64 == candidate && *requested == term)
        })
    }

    /// Returns the receiver and the content of each AppendEntries and InstallSnapshot request that
    /// `leader` has sent.
    pub(crate) fn sent_by(self, leader: u64) -> impl Iterator<Item = (u64, Replication)> {
        self.at(leader).filter_map(|event| match event {
            EventKind::Request(request) => {
                Some((request.to as u64, Replication::from_message(&request.message)?))
            }
            _ => None,
        })
    }

    /// Returns the replies of `follower` to AppendEntries and InstallSnapshot requests.
    pub(crate) fn replies_of(self, follower: u64) -> impl Iterator<Item = FollowerReply> {
        self.at(follower).filter_map(|event| {
            let EventKind::Answer(answer) = event else { return None };
            let Reply::Append { success, next, .. } = answer.reply else { return None };
            Some(FollowerReply {
                leader: answer.from? as u64,
                request: Replication::from_message(answer.message.as_ref()?)?,
                is_accepted: success,
                next_index: next,
            })
        })
    }

    /// Returns the index and the term of each command that `server` has accepted from a client.
    pub(crate) fn accepted_by(self, server: u64) -> impl Iterator<Item = Position> {
        self.at(server).filter_map(|event| match *event {
            EventKind::Accepted { index, term, .. } => Some(Position { index, term }),
            _ => None,
        })
    }

    /// Returns whether `server` has applied the entry at `index`.
    pub(crate) fn has_applied(self, server: u64, index: u64) -> bool {
        self.at(server).any(
            |event| matches!(event, EventKind::Applied { index: applied, .. } if *applied == index),
        )
    }
}
