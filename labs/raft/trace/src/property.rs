//! What must hold at every moment of every run of a Raft.

use std::fmt;

/// A property that must hold at every moment of every run.
///
/// The first five are Figure 3 of the paper. The others are what these rest on; breaking one of
/// them is a mistake that a history can be found for, and they show long before a state machine
/// goes wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Property {
    /// At most one leader can be elected in a given term, and by a majority (§5.2).
    ElectionSafety,
    /// A leader never overwrites or deletes entries in its log; it only appends (§5.3).
    LeaderAppendOnly,
    /// If two logs contain an entry with the same index and term, they are identical up to it. A
    /// server accepts entries only after one that it holds (§5.3).
    LogMatching,
    /// An entry that was committed in a term is in the logs of the leaders of all later terms
    /// (§5.4).
    LeaderCompleteness,
    /// No two servers ever apply different commands at one index (§5.4.3).
    StateMachineSafety,
    /// A server votes for at most one candidate in a term, also over a restart (§5.2, Figure 2).
    OneVoteATerm,
    /// A server's term never goes back, also over a restart (§5.1, Figure 2).
    TermsNeverGoBack,
    /// A request of an older term is refused (§5.1).
    StaleTermsAreRefused,
    /// A voter refuses a candidate whose log is less up to date than its own (§5.4.1).
    ElectionRestriction,
    /// Entries that a server has acknowledged stay in its log, also over a restart, until a
    /// leader's entries conflict with them (§5.3, Figure 2).
    AcknowledgedEntriesStay,
    /// An entry is committed, and hence applied, only when a majority holds the log through it up
    /// to an entry of the leader's own term (§5.3, §5.4.2).
    CommitRule,
    /// A server applies every index once and in order (§5.3).
    NoGaps,
    /// Entries that a server applies or passes on came to it in messages or from its own clients:
    /// servers share nothing else (§5).
    NothingButMessages,
    /// A leader takes for replicated what a follower has acknowledged to it, no more, and for the
    /// rest of its term (Figure 2, matchIndex). Seen where an open server happens to be looked into
    /// while it leads; so it is told when it is violated, and never as holding.
    MatchIndex,
    /// A server follows the leader of its own term, whomever it has voted for (§5.2). It is told
    /// when it is violated, and never as holding.
    LeadersAreFollowed,
}

impl Property {
    /// All of them.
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

    /// The property's usual name.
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

    /// The property of this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|property| property.name() == name)
    }

    /// The parts of a Raft that keep this property, as a place to start looking for the mistake.
    pub const fn kept_by(self) -> &'static str {
        match self {
            Self::ElectionSafety => {
                "how votes are granted and counted, and when a leader reads its term"
            }
            Self::OneVoteATerm => "where the vote is granted (RequestVote), cleared and saved",
            Self::ElectionRestriction | Self::LeaderCompleteness => {
                "how the RequestVote handler compares logs; where a log is cut or saved"
            }
            Self::LeaderAppendOnly => "where a leader adds a command to its log",
            Self::LogMatching => "how the AppendEntries handler checks and stores entries",
            Self::AcknowledgedEntriesStay => {
                "when AppendEntries removes entries; how the log is saved and restored"
            }
            Self::StateMachineSafety => {
                "how entries are stored, cut and committed, and read for applying"
            }
            Self::CommitRule => {
                "where that server raises its commit index, and a leader its match indices"
            }
            Self::MatchIndex => "how a leader handles the reply to an AppendEntries",
            Self::NoGaps => "the code that applies committed entries",
            Self::TermsNeverGoBack => "where the term is set, saved and restored",
            Self::StaleTermsAreRefused | Self::LeadersAreFollowed => {
                "how the handler of that request compares terms"
            }
            Self::NothingButMessages => "global variables and files that servers share",
        }
    }

    /// Where the Raft paper has it: a section of the extended version, or a figure.
    const fn source(self) -> &'static str {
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

    /// `message` with the place in the paper to read again, unless it names one.
    pub fn with_source(self, message: &str) -> String {
        if message.contains('§') {
            message.to_owned()
        } else {
            format!("{message} ({})", self.source())
        }
    }

    /// Whether it can only be judged when all votes travel in RequestVote.
    pub const fn needs_votes(self) -> bool {
        matches!(
            self,
            Self::OneVoteATerm
                | Self::StaleTermsAreRefused
                | Self::ElectionRestriction
                | Self::NothingButMessages
        )
    }

    /// Whether it can only be judged when all entries travel in AppendEntries.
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
