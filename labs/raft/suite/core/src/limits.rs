//! Defines the timeouts and other limits that the tests use. Most defaults are the values that the
//! courses have published.

use labkit::Limit;

/// Defines one `Limit` constant for each `CONSTANT = name, default, description;` line, and the
/// list `ALL` of these limits.
macro_rules! limits {
    ($($constant:ident = $name:literal, $default:literal, $about:literal;)*) => {
        $(pub const $constant: Limit = Limit::new($name, $default, $about);)*
        pub const ALL: &[Limit] = &[$($constant),*];
    };
}

limits! {
    ELECTION_TIME = "election-s", 1.0, "seconds that an election may take (many waits in the tests \
        are multiples of this time)";
    AGREE_TIMEOUT = "agreement-s", 10.0, "seconds that the servers may take to commit and apply a \
        command, including retries";
    APPLY_TIMEOUT = "apply-s", 2.0, "seconds that a test waits for an accepted command to be \
        applied, before the test retries or fails";
    MAX_COMMIT_POLLS = "commit-looks", 30.0, "maximum number of times that a test checks whether a \
        command is applied (the later checks are about 1 s apart)";
    MAX_LEADER_POLLS = "leader-looks", 10.0, "maximum number of times that a test checks for a \
        leader (the checks are about 0.5 s apart)";
    TRIES = "tries", 5.0, "maximum number of attempts in a test that starts over when the term \
                           changes";
    MAX_CALL_TIME = "call-s", 1.0, "seconds that a call to `make`, `start` or `kill` may take";
    FIRST_LEADER_RPCS = "election-rpcs", 30.0, "maximum number of RPCs to elect the first leader, \
        in tests that count RPCs";
    AGREEMENT_RPCS = "agreement-rpcs", 42.0, "maximum number of RPCs to commit twelve commands, in \
        tests that count RPCs";
    IDLE_RPCS = "idle-rpcs", 60.0, "maximum number of RPCs in one idle second, in tests that count \
        RPCs";
    OTHER_BYTES = "other-bytes", 50_000.0, "maximum number of RPC bytes in addition to the \
        commands themselves, in tests that count bytes";
    HEARTBEATS = "heartbeats-per-s", 10.0, "maximum number of requests per second to an idle peer, \
        in the CS350 suites";
    NEW_LEADER = "new-leader-s", 5.0, "seconds that the servers may take to elect a new leader, in \
        the CS350 suites";
    STORED_BYTES = "stored-bytes", 30_000.0, "maximum size in bytes of the persisted state of a \
        server that takes snapshots";
}
