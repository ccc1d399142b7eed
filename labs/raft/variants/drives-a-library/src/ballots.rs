//! Tracks unanswered vote requests, so that they can be resent.

use raft::StateRole;
use raft::eraftpb::{Message, MessageType};

use crate::timing::VOTE_RESEND_TICKS;

/// The vote requests of a candidate that have not been answered yet.
///
/// The `raft` library sends each vote request once, and leaves retries (§5.1 of the paper) to the
/// transport. On a slow network, two out of three replies may arrive after the next election has
/// begun. Without retries, electing a leader then takes a long time. A voter gives the same reply
/// to a repeated request.
#[derive(Debug, Default)]
pub(crate) struct PendingVoteRequests {
    unanswered: Vec<Message>,
    /// Number of ticks since the vote requests were last sent.
    ticks_since_send: usize,
}

impl PendingVoteRequests {
    /// Records the vote requests among the `outgoing` messages. They replace the requests of the
    /// previous election.
    pub(crate) fn record_sent(&mut self, outgoing: &[Message]) {
        let requests: Vec<Message> =
            outgoing.iter().filter(|message| is_vote_request(message)).cloned().collect();
        if !requests.is_empty() {
            *self = Self { unanswered: requests, ticks_since_send: 0 };
        }
    }

    /// Removes the vote request that `reply` answers.
    pub(crate) fn record_reply(&mut self, reply: &Message) {
        self.unanswered.retain(|request| request.to != reply.from || request.term != reply.term);
    }

    /// Advances the resend timer by one tick, and returns the vote requests to resend. Discards all
    /// requests if `role` is neither candidate nor pre-candidate.
    pub(crate) fn tick(&mut self, role: StateRole) -> &[Message] {
        if !matches!(role, StateRole::PreCandidate | StateRole::Candidate) {
            self.unanswered.clear();
        }
        self.ticks_since_send = (self.ticks_since_send + 1) % VOTE_RESEND_TICKS;
        if self.ticks_since_send == 0 { &self.unanswered } else { &[] }
    }
}

fn is_vote_request(message: &Message) -> bool {
    matches!(message.get_msg_type(), MessageType::MsgRequestVote | MessageType::MsgRequestPreVote)
}
