//! Lists the hints for a wrong answer of a key/value store.

use protocol::hint::Part;

/// The part of the solution that probably has the bug, and advice on what to check there.
pub(super) type Suspect = (Part, &'static str);

pub(super) const DUPLICATE_TABLE: Suspect = (
    Part::DetectingDuplicates,
    "The server must find the request in its duplicate table, and must not apply it again",
);
pub(super) const CHANGED_REQUEST: Suspect = (
    Part::Retrying,
    "Every attempt must carry the same client ID and sequence number, or the server cannot \
     recognize the repetition",
);
pub(super) const DUPLICATE_WAKE_UP: Suspect = (
    Part::DetectingDuplicates,
    "The server must skip the write, but still wake the waiting handler, so that the handler \
     replies with success",
);
pub(super) const WAKE_UP: Suspect = (
    Part::AnsweringWrites,
    "The code that applies the command must pass the result to the waiting handler",
);
pub(super) const SHARD_NEVER_READY: Suspect = (
    Part::MovingShards,
    "Check when a group starts to serve a shard, and how the clerk learns of a new configuration",
);
pub(super) const TABLE_IN_SNAPSHOT: Suspect =
    (Part::ServiceSnapshots, "A snapshot must contain the duplicate table as well as the values");
pub(super) const TABLE_IN_SHARD: Suspect = (
    Part::MovingShards,
    "The duplicate table must move with the shard, so that the new group recognizes a repeated \
     request",
);
pub(super) const ENTRIES_AFTER_SNAPSHOT: Suspect = (
    Part::ApplyingWrites,
    "The server must apply each log entry once, and skip the entries that a snapshot already \
     contains",
);
pub(super) const REPLY_MATCHING: Suspect = (
    Part::AnsweringWrites,
    "After a change of leader, another command can appear at the same index, so the index alone \
     is not enough",
);
pub(super) const EARLY_REPLY: Suspect = (
    Part::AnsweringWrites,
    "The handler may report success only after its own command has been committed and applied",
);
pub(super) const DATA_IN_SHARD: Suspect = (
    Part::MovingShards,
    "The old group must stop writing before it sends the data. The new group must install that \
     data exactly once, before it serves the shard",
);
pub(super) const DATA_IN_SNAPSHOT: Suspect = (
    Part::ServiceSnapshots,
    "A snapshot must contain every write up to its index. The service must install a snapshot \
     that Raft delivers, unless its own state is newer",
);
pub(super) const SHARED_IDENTITY: Suspect = (
    Part::Retrying,
    "Each clerk needs a unique ID, or the server takes a new request for a repetition and skips \
     it",
);
pub(super) const REUSED_NUMBER: Suspect = (
    Part::Retrying,
    "Each new request needs a new sequence number, or the server takes it for a repetition",
);
pub(super) const IGNORED_ERROR: Suspect =
    (Part::Retrying, "If a reply reports an error, the clerk must repeat the request");
pub(super) const SKIPPED_WRITE: Suspect = (
    Part::ApplyingWrites,
    "The server may skip a write only if the same request was applied before. A write that is \
     skipped for another reason must not be answered with success",
);
pub(super) const READ_WITHOUT_LOG: Suspect = (
    Part::AnsweringReads,
    "The server may be behind or may have lost its leadership, so a `Get` must go through the log",
);
pub(super) const SAVED_REPLY: Suspect = (
    Part::DetectingDuplicates,
    "A saved reply may be used only for a repetition of the same request",
);
pub(super) const REPEATED_REPLY: Suspect = (
    Part::DetectingDuplicates,
    "The server must not apply the request again, and must send the same reply as the first time",
);
pub(super) const VALUE_SOURCE: Suspect =
    (Part::ApplyingWrites, "Also check how the result is passed to the waiting handler");
pub(super) const ERR_MAYBE: Suspect = (
    Part::Retrying,
    "After the clerk has resent a `Put`, the first request may have been applied, so `ErrVersion` \
     must become `ErrMaybe`",
);
pub(super) const VERSION_CHECK: Suspect =
    (Part::ApplyingWrites, "Check how the server compares and increases the version of a key");
pub(super) const ORDER_OF_CALLS: Suspect =
    (Part::AnsweringWrites, "Each call must take effect once, before its answer");
pub(super) const GIVING_UP: Suspect = (
    Part::Retrying,
    "The clerk must resend a `Put` until a server replies with its result. Only then may the clerk \
     return `ErrMaybe`",
);
pub(super) const ONE_SERVER: Suspect = (
    Part::Retrying,
    "If a server does not reply or is not the leader, the clerk must try the other servers",
);
pub(super) const STOPPED_GROUP: Suspect = (
    Part::Retrying,
    "If no server of a group replies, the group may have left, so the clerk must ask for the \
     latest configuration",
);
