//! The safety rules that this Raft can break on demand.
//!
//! No bug changes how pre-votes are granted or counted. So a pre-vote hides the bugs of elections
//! as well as it can.

use strum::{EnumString, VariantArray};

use crate::liberty::Liberty::{self, RepeatsRequests, SplitsRequests, UsesPreVotes};

/// A broken safety rule.
#[derive(Clone, Copy, Debug, PartialEq, Eq, EnumString, VariantArray)]
#[non_exhaustive]
pub enum Bug {
    // Storage.
    /// Restarts in the term of its last entry.
    ForgetsItsTerm,
    /// Restarts without its vote.
    ForgetsItsVote,
    /// Restarts without its vote if that was for itself.
    ForgetsItsOwnVote,
    /// Restarts without its entries.
    ForgetsItsLog,
    /// Saves a vote only if the same request brings a new term.
    SavesVotesOnlyWithTerms,
    /// Saves that it has not voted, and only then its new term.
    SavesTermAndVoteApart,
    /// Acknowledges entries without saving them.
    AcknowledgesUnsavedEntries,
    /// Saves a leader's entries only if they make its log longer.
    SavesOnlyLongerLogs,
    /// Counts its own copy of a command without saving it.
    StartsUnsavedEntries,
    /// Takes its whole log for committed after a restart.
    CommitsItsLogAtARestart,

    // Voters.
    /// Ignores whom it has voted for.
    VotesTwice,
    /// Clears its vote when it hears the leader of its term.
    ClearsItsVoteForALeader,
    /// Grants a request of an earlier term.
    VotesInOldTerms,
    /// Does not compare logs.
    VotesWhateverTheLog,
    /// Accepts any log that is as long as its own.
    ComparesLengthsOnly,
    /// Accepts any log that ends in the same term as its own.
    ComparesLastTermsOnly,

    // Candidates.
    /// Counts the votes of an earlier election.
    CountsStaleVotes,
    /// Counts replies instead of voters.
    CountsAVoterTwice,
    /// Counts a late pre-vote as a vote.
    CountsPreVotes,
    /// Wins with half of the votes.
    WinsWithHalf,

    // Followers.
    /// Accepts entries from the leader of an earlier term.
    AcceptsOldLeaders,
    /// Does not compare the term of the previous entry.
    IgnoresThePreviousTerm,
    /// Keeps an entry that conflicts with the leader's.
    KeepsConflictingEntries,
    /// Cuts its log after the entries of every request that has some.
    TruncatesWhatMatches,
    /// Commits entries beyond the end of a request.
    CommitsBeyondTheRequest,
    /// Acknowledges entries beyond the end of a request.
    AcknowledgesItsWholeLog,

    // Leaders.
    /// Commits an entry of an earlier term by counting its replicas.
    CommitsOlderTerms,
    /// Commits an entry that half of the servers hold.
    CommitsWithHalf,
    /// Keeps the match indices of the last term that it led.
    KeepsMatchIndices,
    /// Counts acknowledgements of an earlier term.
    CountsStaleAcknowledgements,
    /// Takes a success for its whole log, which may have grown since the request.
    MatchesItsWholeLog,
    /// Enters a later term without stepping down.
    LeadsOnInLaterTerms,
    /// Drops the entries after its commit index when it is deposed.
    DropsItsTailWhenDeposed,
}

impl Bug {
    /// The liberty without which the bug's code never runs or never matters.
    pub(crate) fn needs(self) -> Option<Liberty> {
        match self {
            Self::CountsAVoterTwice => Some(RepeatsRequests),
            Self::CountsPreVotes => Some(UsesPreVotes),
            Self::CommitsBeyondTheRequest => Some(SplitsRequests),
            _ => None,
        }
    }
}
