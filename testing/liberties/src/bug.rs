//! Defines the safety bugs that tests can enable in this Raft.
//!
//! No bug changes how pre-votes are granted or counted. Pre-votes therefore hide the election bugs
//! as much as possible.

use strum::{EnumString, VariantArray};

use crate::liberty::Liberty::{self, RepeatsRequests, SplitsRequests, UsesPreVotes};

/// A bug that breaks one of Raft's safety rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq, EnumString, VariantArray)]
#[non_exhaustive]
pub enum Bug {
    // Bugs in persistence.
    /// After a restart, the server resets its term to the term of its last log entry.
    ForgetsItsTerm,
    /// The server loses its vote when it restarts.
    ForgetsItsVote,
    /// The server loses its vote when it restarts, if it had voted for itself.
    ForgetsItsOwnVote,
    /// The server loses its log entries when it restarts.
    ForgetsItsLog,
    /// The server persists a vote only if the same request also increases its term.
    SavesVotesOnlyWithTerms,
    /// The server persists a new term in two writes. The first write clears the vote, and the
    /// second stores the term.
    SavesTermAndVoteApart,
    /// A follower acknowledges entries without persisting them.
    AcknowledgesUnsavedEntries,
    /// A follower persists the leader's entries only if they make its log longer.
    SavesOnlyLongerLogs,
    /// The leader counts its own copy of a new entry as a replica without persisting it.
    StartsUnsavedEntries,
    /// After a restart, the server treats its whole log as committed.
    CommitsItsLogAtARestart,

    // Bugs in granting votes.
    /// The server grants a vote even if it has already voted in the same term.
    VotesTwice,
    /// The server clears its vote when it receives a request from the current leader.
    ClearsItsVoteForALeader,
    /// A server that asks for pre-votes clears its vote if the current leader's request starts
    /// beyond the end of its log.
    ClearsItsVoteAsAPreCandidate,
    /// The server grants a vote to a request from an earlier term.
    VotesInOldTerms,
    /// The server grants a vote without checking that the candidate's log is up to date.
    VotesWhateverTheLog,
    /// A voter accepts any candidate whose log is at least as long as the voter's log.
    ComparesLengthsOnly,
    /// A voter accepts any candidate whose last log term equals the voter's last log term, even if
    /// the candidate's log is shorter.
    ComparesLastTermsOnly,

    // Bugs in counting votes.
    /// A candidate counts votes from an earlier election.
    CountsStaleVotes,
    /// A candidate counts duplicate replies from the same voter as separate votes.
    CountsAVoterTwice,
    /// A candidate counts a late pre-vote as a real vote.
    CountsPreVotes,
    /// A candidate becomes leader with only half of the votes.
    WinsWithHalf,

    // Bugs in followers.
    /// A follower accepts entries from the leader of an earlier term.
    AcceptsOldLeaders,
    /// A follower does not check `prev_log_term` in AppendEntries.
    IgnoresThePreviousTerm,
    /// A follower keeps an entry that conflicts with the leader's entry at the same index.
    KeepsConflictingEntries,
    /// A follower truncates its log after the last entry of every non-empty request, even without a
    /// conflict.
    TruncatesWhatMatches,
    /// A follower commits entries beyond the last entry of the request.
    CommitsBeyondTheRequest,
    /// A follower acknowledges its whole log, including entries beyond the last entry of the
    /// request.
    AcknowledgesItsWholeLog,

    // Bugs in leaders.
    /// The leader commits an entry of an earlier term by counting its replicas.
    CommitsOlderTerms,
    /// The leader commits an entry that only half of the servers store.
    CommitsWithHalf,
    /// A re-elected leader keeps the match indices from the last term in which it was leader.
    KeepsMatchIndices,
    /// The leader counts acknowledgements from an earlier term.
    CountsStaleAcknowledgements,
    /// The leader treats a successful reply as an acknowledgement of its whole log, which may have
    /// grown since the request.
    MatchesItsWholeLog,
    /// The leader adopts a later term without stepping down.
    LeadsOnInLaterTerms,
    /// A leader that steps down deletes the entries after its commit index.
    DropsItsTailWhenDeposed,
}

impl Bug {
    /// Returns the `Liberty` that must be enabled for this bug to have an effect, if there is one.
    pub(crate) fn required_liberty(self) -> Option<Liberty> {
        match self {
            Self::CountsAVoterTwice => Some(RepeatsRequests),
            Self::CountsPreVotes | Self::ClearsItsVoteAsAPreCandidate => Some(UsesPreVotes),
            Self::CommitsBeyondTheRequest => Some(SplitsRequests),
            _ => None,
        }
    }
}
