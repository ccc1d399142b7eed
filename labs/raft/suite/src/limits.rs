//! Defines the timeouts and other limits that the tests use. Most defaults are the values that the
//! courses have published.

use labkit::Limit;

/// Defines one `Limit` constant for each `CONSTANT = name, default, description;` line, and the
/// list `ALL` of these limits.
macro_rules! limits {
    ($($constant:ident = $name:literal, $default:literal, $about:literal;)*) => {
        $(pub(crate) const $constant: Limit = Limit::new($name, $default, $about);)*
        pub(crate) const ALL: &[Limit] = &[$($constant),*];
    };
}

limits! {
    ELECTION_TIME = "election-s", 1.0, "seconds in which an election is over; many waits are \
                                        multiples";
    AGREE_TIMEOUT = "agreement-s", 10.0, "seconds for an agreement";
    APPLY_TIMEOUT = "apply-s", 2.0, "seconds until an accepted command is applied, or started anew";
    MAX_COMMIT_POLLS = "commit-looks", 30.0, "looks at a started command, the later ones a second \
                                              apart";
    MAX_LEADER_POLLS = "leader-looks", 10.0, "looks for a leader, half a second apart";
    TRIES = "tries", 5.0, "tries of a test that an election spoils";
    MAX_CALL_TIME = "call-s", 1.0, "seconds in which `make`, `start` and `kill` return";
    FIRST_LEADER_RPCS = "election-rpcs", 30.0, "RPCs until the first leader, where RPCs count";
    AGREEMENT_RPCS = "agreement-rpcs", 42.0, "RPCs for twelve commands there";
    IDLE_RPCS = "idle-rpcs", 60.0, "RPCs in an idle second there";
    OTHER_BYTES = "other-bytes", 50_000.0, "bytes besides the commands, where bytes are counted";
    HEARTBEATS = "heartbeats-per-s", 10.0, "requests a second to an idle peer, in CS350's suites";
    NEW_LEADER = "new-leader-s", 5.0, "seconds until there is a new leader, in CS350's suites";
    STORED_BYTES = "stored-bytes", 30_000.0, "bytes that a server with snapshots may have saved";
}
