//! Lists the hints for a wrong answer of a key/value store.

use protocol::hint::Part;

/// The part of the solution that probably has the bug, and the sentence that names the part.
pub(super) type Suspect = (Part, &'static str);

pub(super) const DUPLICATE_TABLE: Suspect = (
    Part::DetectingDuplicates,
    "how a server detects a repeated request, which it must not apply again",
);
pub(super) const CHANGED_REQUEST: Suspect =
    (Part::Retrying, "how a client identifies a request, which must not change in a retry");
pub(super) const DUPLICATE_WAKE_UP: Suspect = (
    Part::DetectingDuplicates,
    "how a server skips a repeated write, which must still wake its handler",
);
pub(super) const WAKE_UP: Suspect =
    (Part::AnsweringWrites, "how the result of an applied command reaches the waiting handler");
pub(super) const SHARD_NEVER_READY: Suspect =
    (Part::MovingShards, "how a shard moves, and how the clerk learns of a new configuration");
pub(super) const TABLE_IN_SNAPSHOT: Suspect =
    (Part::ServiceSnapshots, "the service's snapshot, which must contain the duplicate table");
pub(super) const TABLE_IN_SHARD: Suspect =
    (Part::MovingShards, "how a shard moves, which must include the duplicate table");
pub(super) const ENTRIES_AFTER_SNAPSHOT: Suspect =
    (Part::ApplyingWrites, "how a server applies entries, which must skip those in its snapshot");
pub(super) const REPLY_MATCHING: Suspect =
    (Part::AnsweringWrites, "how a handler checks that the command at its index is its own");
pub(super) const EARLY_REPLY: Suspect =
    (Part::AnsweringWrites, "how a handler waits until its own command has been applied");
pub(super) const DATA_IN_SHARD: Suspect = (
    Part::MovingShards,
    "how a shard moves: the old group must stop writing first, and the new group must install the \
     data exactly once",
);
pub(super) const DATA_IN_SNAPSHOT: Suspect = (
    Part::ServiceSnapshots,
    "how the service saves and installs a snapshot, which must contain every write up to its index",
);
pub(super) const SHARED_IDENTITY: Suspect =
    (Part::Retrying, "how a client identifies itself, which needs a unique ID for each clerk");
pub(super) const REUSED_NUMBER: Suspect =
    (Part::Retrying, "how a client identifies a new request, which needs a new number");
pub(super) const IGNORED_ERROR: Suspect =
    (Part::Retrying, "how a client handles an error, after which it must repeat the request");
pub(super) const SKIPPED_WRITE: Suspect =
    (Part::ApplyingWrites, "how a server applies a write, which it may skip only as a duplicate");
pub(super) const READ_WITHOUT_LOG: Suspect =
    (Part::AnsweringReads, "how a server answers a read, which must go through the log");
pub(super) const SAVED_REPLY: Suspect = (
    Part::DetectingDuplicates,
    "the saved replies, which may answer only a repeat of the same request",
);
pub(super) const REPEATED_REPLY: Suspect = (
    Part::DetectingDuplicates,
    "how a server answers a repeated request, which needs the first reply",
);
pub(super) const VALUE_SOURCE: Suspect =
    (Part::ApplyingWrites, "how a server applies a write, and passes the result to the handler");
pub(super) const ERR_MAYBE: Suspect =
    (Part::Retrying, "how a client handles `ErrVersion`, which is `ErrMaybe` after a resend");
pub(super) const VERSION_CHECK: Suspect =
    (Part::ApplyingWrites, "how a server compares and increases the version of a key");
pub(super) const ORDER_OF_CALLS: Suspect =
    (Part::AnsweringWrites, "how a handler waits until its call has taken effect exactly once");
pub(super) const GIVING_UP: Suspect =
    (Part::Retrying, "how a client resends a `Put`, which it must do until a server replies");
pub(super) const ONE_SERVER: Suspect =
    (Part::Retrying, "how a client retries, which must include the other servers");
pub(super) const STOPPED_GROUP: Suspect = (
    Part::Retrying,
    "how a client retries, which must fetch the latest configuration if no server of a group \
     replies",
);
