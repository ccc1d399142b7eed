//! Defines the safety properties that must hold at every moment of every Raft run.

use std::fmt;

use protocol::hint::Part;

/// A safety property that must hold at every moment of every run.
///
/// The first five properties are from Figure 3 of the Raft paper. The other properties are the
/// rules that make those five hold. Breaking such a rule is a real mistake, because some sequence
/// of events can turn it into a failure. A broken rule is visible long before a state machine goes
/// wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Property {
    /// At most one leader can be elected in a given term, and that leader needs the votes of a
    /// majority (§5.2).
    ElectionSafety,
    /// A leader only appends to its log, and never overwrites or deletes entries (§5.3).
    LeaderAppendOnly,
    /// If two logs contain an entry with the same index and term, the logs are identical up to that
    /// entry. A server accepts new entries only if it has the preceding entry (§5.3).
    LogMatching,
    /// An entry that was committed in a term is in the log of every leader of a later term (§5.4).
    LeaderCompleteness,
    /// No two servers ever apply different commands at the same index (§5.4.3).
    StateMachineSafety,
    /// A server votes for at most one candidate per term, even if the server restarts (§5.2, Figure
    /// 2).
    OneVoteATerm,
    /// A server's term never decreases, even if the server restarts (§5.1, Figure 2).
    TermsNeverGoBack,
    /// A server refuses requests from an older term (§5.1).
    StaleTermsAreRefused,
    /// A voter refuses a candidate whose log is less up to date than the voter's log (§5.4.1).
    ElectionRestriction,
    /// A server keeps the entries that it has acknowledged, even across a restart, until a leader
    /// sends conflicting entries (§5.3, Figure 2).
    AcknowledgedEntriesStay,
    /// An entry is committed and applied only after a majority has stored it. That majority must
    /// also have stored an entry of the leader's current term, at the same index or a later index
    /// (§5.3, §5.4.2).
    CommitRule,
    /// A server applies every index exactly once and in order (§5.3).
    NoGaps,
    /// Servers share data only through messages. Every entry that a server applies or forwards came
    /// from a message or from the server's own clients (§5).
    NothingButMessages,
    /// A leader's `matchIndex` for a follower is never higher than the index that the follower has
    /// acknowledged. It does not decrease during the leader's term (Figure 2).
    ///
    /// This property is checked only when a server that exposes its state is inspected while it is
    /// leader. Reports therefore list violations of it, but never claim that it holds.
    MatchIndex,
    /// A server follows the leader of its current term, even if it voted for another candidate
    /// (§5.2). Reports list violations of this property, but never claim that it holds.
    LeadersAreFollowed,
}

impl Property {
    /// All properties, in order of declaration.
    pub const ALL: [Self; 15] = [
        Self::ElectionSafety,
        Self::LeaderAppendOnly,
        Self::LogMatching,
        Self::LeaderCompleteness,
        Self::StateMachineSafety,
        Self::OneVoteATerm,
        Self::TermsNeverGoBack,
        Self::StaleTermsAreRefused,
        Self::ElectionRestriction,
        Self::AcknowledgedEntriesStay,
        Self::CommitRule,
        Self::NoGaps,
        Self::NothingButMessages,
        Self::MatchIndex,
        Self::LeadersAreFollowed,
    ];

    /// Returns the conventional name of the property, such as "election safety".
    pub const fn name(self) -> &'static str {
        match self {
            Self::ElectionSafety => "election safety",
            Self::LeaderAppendOnly => "leader append-only",
            Self::LogMatching => "log matching",
            Self::LeaderCompleteness => "leader completeness",
            Self::StateMachineSafety => "state-machine safety",
            Self::OneVoteATerm => "one vote a term",
            Self::TermsNeverGoBack => "terms never go back",
            Self::StaleTermsAreRefused => "stale terms are refused",
            Self::ElectionRestriction => "election restriction",
            Self::AcknowledgedEntriesStay => "acknowledged entries stay",
            Self::CommitRule => "commit rule",
            Self::MatchIndex => "match index",
            Self::LeadersAreFollowed => "leaders are followed",
            Self::NoGaps => "no gaps",
            Self::NothingButMessages => "nothing but messages",
        }
    }

    /// Returns the property called `name`, or `None` if there is no such property.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|property| property.name() == name)
    }

    /// Returns the parts of a Raft implementation that usually violate this property, with the most
    /// likely part first.
    #[doc(hidden)]
    pub const fn parts(self) -> &'static [Part] {
        use Part::{
            AcceptingCommands, Applying, ChangingTerms, Committing, CountingVotes, Saving,
            StoringEntries, TrackingFollowers, Voting,
        };
        match self {
            Self::ElectionSafety => &[CountingVotes, ChangingTerms, Part::RequestingVotes],
            Self::OneVoteATerm => &[Voting, ChangingTerms, Saving],
            Self::ElectionRestriction | Self::LeaderCompleteness => &[Voting, StoringEntries],
            Self::LeaderAppendOnly | Self::NothingButMessages => {
                &[AcceptingCommands, StoringEntries]
            }
            Self::LogMatching => &[StoringEntries],
            Self::AcknowledgedEntriesStay => &[StoringEntries, Saving],
            Self::StateMachineSafety => &[StoringEntries, Committing, Applying],
            Self::CommitRule => &[Committing, TrackingFollowers],
            Self::MatchIndex => &[TrackingFollowers],
            Self::NoGaps => &[Applying],
            Self::TermsNeverGoBack => &[ChangingTerms, Saving],
            Self::StaleTermsAreRefused | Self::LeadersAreFollowed => &[StoringEntries, Voting],
        }
    }

    /// Returns the section or figure of the extended Raft paper that states this property.
    const fn paper_reference(self) -> &'static str {
        match self {
            Self::StateMachineSafety => "Figure 3",
            Self::NothingButMessages => "§5",
            Self::TermsNeverGoBack | Self::StaleTermsAreRefused => "§5.1",
            Self::ElectionSafety | Self::OneVoteATerm | Self::LeadersAreFollowed => "§5.2",
            Self::LeaderAppendOnly
            | Self::LogMatching
            | Self::AcknowledgedEntriesStay
            | Self::NoGaps => "§5.3",
            Self::LeaderCompleteness => "§5.4",
            Self::ElectionRestriction => "§5.4.1",
            Self::CommitRule => "§5.4.2",
            Self::MatchIndex => "Figure 2",
        }
    }

    /// Returns `message` followed by this property's section or figure in the Raft paper. Adds
    /// nothing if `message` already cites a section.
    pub fn with_source(self, message: &str) -> String {
        if message.contains('§') {
            message.to_owned()
        } else {
            format!("{message} ({})", self.paper_reference())
        }
    }

    /// Returns whether this property can be checked only if all votes are requested with the
    /// RequestVote RPC.
    pub const fn needs_votes(self) -> bool {
        matches!(
            self,
            Self::OneVoteATerm
                | Self::StaleTermsAreRefused
                | Self::ElectionRestriction
                | Self::NothingButMessages
        )
    }

    /// Returns whether this property can be checked only if all entries are sent with the
    /// AppendEntries RPC.
    pub const fn needs_entries(self) -> bool {
        !matches!(
            self,
            Self::ElectionSafety
                | Self::StateMachineSafety
                | Self::OneVoteATerm
                | Self::TermsNeverGoBack
                | Self::NoGaps
        )
    }
}

impl fmt::Display for Property {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
