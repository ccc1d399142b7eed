//! The liberties, and why each is safe. They are safe together, too, and the servers of a cluster
//! need not take the same ones.

use rand::RngExt;
use strum::{EnumString, VariantArray};

/// Something that Figure 2 does not do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, EnumString, VariantArray)]
#[non_exhaustive]
pub enum Liberty {
    // Any server.
    /// Answers with zeros and does nothing, as if the request were lost.
    IgnoresRequests,
    /// Waits before it handles a request, and before it answers.
    AnswersLate,
    /// Sends a request twice.
    RepeatsRequests,
    /// Saves a new term only with a vote for another, a win, or an uncommitted acknowledgement.
    /// Nobody counts on it before.
    SavesTermsLate,
    /// Saves its commit index, and applies after a restart without being told, as etcd's does.
    SavesItsCommitIndex,
    /// Moves its commit index at a later occasion.
    CommitsLate,
    /// Waits before it applies.
    AppliesLate,
    /// Answers `state` with what it answered last.
    TellsAnOldState,
    /// Lets the checkers look inside.
    IsOpen,

    // Candidates and voters.
    /// Asks whether it would win before it stands.
    UsesPreVotes,
    /// Stands in a later term than the next.
    SkipsTerms,
    /// Refuses a candidate for no reason.
    WithholdsVotes,
    /// Neither votes nor enters a term while it hears a leader, as `hashicorp/raft` does.
    StaysWithItsLeader,
    /// Gives up its own candidacy and votes for a rival. It has not counted its own vote.
    Withdraws,
    /// Notes the leader as its vote. That term has its winner already.
    NotesTheLeaderAsItsVote,
    /// Grants the very request that it has granted before, even in a later term.
    RepeatsItsVote,

    // Followers.
    /// Refuses entries that fit.
    RefusesEntries,
    /// Refuses a request that begins below its commit index, as many students' Rafts do.
    RefusesBelowItsCommit,
    /// Answers such a request with a success up to its commit index, as etcd's does.
    SucceedsBelowItsCommit,
    /// Stores some of the entries, and says so in `next_index`.
    StoresSomeEntries,
    /// Accepts a heartbeat without a look at its log. It commits nothing, and claims no index.
    AcceptsHeartbeatsUnread,
    /// Drops entries of older terms beyond the end of the leader's log. They are not committed.
    DropsADeadTail,
    /// Drops a conflicting entry as soon as it refuses, and not when the right one comes.
    DropsConflictsEarly,
    /// Commits an entry of its leader's term at once where two servers are a majority.
    CountsItself,
    /// Answers a snapshot and does not install it.
    IgnoresSnapshots,

    // Leaders.
    /// Steps down for no reason.
    StepsDown,
    /// Steps down when it hears no majority.
    StepsDownAlone,
    /// Refuses a command.
    RefusesCommands,
    /// Sends few entries in a request.
    SplitsRequests,
    /// Sends entries again that were acknowledged, and forgets that they were.
    ForgetsItsFollowers,
    /// Sends heartbeats after index 0 and without its commit index, as `hashicorp/raft` does.
    SendsBareHeartbeats,
    /// Adds blank entries, which are applied like any other.
    AddsBlanks,
    /// Adds blank entries that clients neither get nor count.
    AddsHiddenBlanks,
    /// Commits an entry of an earlier term that every server holds (§5.4.2).
    CommitsWhatAllHold,
}

/// A number from 0 to `most`.
pub(crate) fn up_to(most: u64) -> u64 {
    labrt::rand::rng().random_range(0..=most)
}
