//! Lists the parts of a solution that a hint can name.

use serde::{Deserialize, Serialize};

use super::Hint;

macro_rules! parts {
    ($($name:ident = $description:literal,)*) => {
        /// A part of a student's solution. Reports and `bug.toml` files store the name of a part in
        /// kebab case, so the names must not change.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[derive(Serialize, Deserialize)]
        #[serde(rename_all = "kebab-case")]
        #[non_exhaustive]
        pub enum Part {
            $(#[doc = $description] $name,)*
        }

        impl Part {
            /// Returns the words that name this part after "Look at".
            pub const fn description(self) -> &'static str {
                match self {
                    $(Self::$name => $description,)*
                }
            }
        }
    };
}

parts! {
    // Any lab.
    Locking = "the use of locks",
    RpcCalls = "the RPC call and the code that registers its handler",
    Stopping = "how the threads and processes stop",
    HandlingErrors = "the code that detects and reports errors",

    // Raft.
    ElectionTimer = "the election timer",
    RequestingVotes = "how a candidate sends RequestVote",
    CountingVotes = "how a candidate counts the replies to RequestVote",
    Voting = "the RequestVote handler",
    ChangingTerms = "how a server changes its term and role",
    ReportingState = "the function that returns the server's term and role",
    AcceptingCommands = "the function that starts agreement on a command",
    SendingEntries = "the loop that sends heartbeats and entries",
    StoringEntries = "the AppendEntries handler",
    TrackingFollowers = "how the leader updates nextIndex and matchIndex",
    Committing = "how the leader advances its commit index",
    Applying = "the code that applies entries",
    Saving = "how the state is persisted and restored",
    TakingSnapshots = "how a server takes a snapshot",
    SendingSnapshots = "how the leader sends a snapshot and handles the reply",
    InstallingSnapshots = "the InstallSnapshot handler",

    // Key/value services.
    DetectingDuplicates = "how a server detects a repeated request",
    Retrying = "how a client identifies and repeats a request",
    AnsweringWrites = "how a handler waits for its command",
    AnsweringReads = "how a server answers a read",
    ApplyingWrites = "how a server applies a write",
    UsingResults = "what the client does after its write",
    RequestingSnapshots = "when the service takes a snapshot",
    ServiceSnapshots = "how the service saves and restores its snapshots",
    MovingShards = "how a shard moves to another group",

    // The bank.
    ChangingBalances = "how that call checks and changes the balances",

    // The weather aggregator.
    QueryingStations = "how the aggregator queries the stations",
    EndingBatches = "what ends a batch",
    StartingBatches = "the start of a batch",
    ReceivingAnswers = "the code that receives an answer",
    Averaging = "how the average is computed",

    // MapReduce.
    AssigningTasks = "how the coordinator assigns tasks",
    FinishingTasks = "how the coordinator decides that a task or the job is finished",
    TaskFiles = "how a worker writes and reads its files",
    GroupingPairs = "how a worker partitions and groups the pairs",
    Application = "the map and reduce functions of the application",
}

impl Part {
    /// Returns a hint that names this part with `sentence`, instead of its general description. See
    /// [`Hint::advise`].
    pub fn advise(self, sentence: impl Into<String>) -> Hint {
        Hint::from(self).advise(self, sentence)
    }
}
