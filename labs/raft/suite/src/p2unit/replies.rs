//! Tests how a leader handles the replies to its AppendEntries requests (Figure 2, "Rules for
//! Servers: Leaders").

use labkit::Test;
use raft_api::{RaftInternals, Role, State};

use super::expect;
use super::fixtures::{
    TERM, append_reply, build_server, follower, followers, leader, log, sent_append_args,
};
use super::test;

pub(super) const NO_OP: Test = test(
    "send-append-entries-no-op",
    "TestSendAppendEntriesNoOpP2Unit",
    "When a follower accepts a heartbeat, the leader does not change the follower's next index or \
     match index",
    &[
        "Create a leader with next index 1 and match index 0 for both followers",
        "Deliver a reply in which server 0 accepts a heartbeat",
        "Check that the next index and match index for server 0 are unchanged",
    ],
    |ctx| {
        let server = build_server(ctx, leader())?;
        let args = sent_append_args(TERM, (0, 0), &[]);
        server.handle_append_reply(0, args, append_reply(TERM, true, 1));
        expect::role(&server, Role::Leader, TERM)?;
        expect::indices(&server, 0, 1, 0)
    },
);

pub(super) const STOPS_LEADING: Test = test(
    "send-append-entries-stops-leading",
    "TestSendAppendEntriesStopsLeadingP2Unit",
    "A leader that receives a reply from a later term becomes a follower in that term (§5.1)",
    &[
        "Create a leader in term 22",
        "Deliver a reply with term 25 from server 0",
        "Check that the leader has become a follower in term 25",
    ],
    |ctx| {
        let server = build_server(ctx, leader())?;
        let args = sent_append_args(TERM, (0, 0), &[]);
        server.handle_append_reply(0, args, append_reply(25, false, 0));
        expect::role(&server, Role::Follower, 25)?;
        expect::vote(&server, None)
    },
);

pub(super) const SUCCESS_UPDATE_INDICES: Test = test(
    "send-append-entries-success-update-indices",
    "TestSendAppendEntriesSuccessUpdateIndicesP2Unit",
    "After a successful reply, a leader computes the next index and match index from its request, \
     not from the reply's `next_index`. The course's published test uses an empty log, which may \
     break a correct server. In this test, the log contains the sent entries",
    &[
        "Create a leader with four entries. For server 0, the next index is 2 and the match index \
         is 1",
        "Deliver a reply in which server 0 accepts three entries after index 1",
        "Check that the match index for server 0 is 4 and the next index is 5",
    ],
    |ctx| {
        let initial =
            State { log: log(&[22; 4]), followers: followers(1, &[2, 5], &[1, 0]), ..leader() };
        let server = build_server(ctx, initial)?;
        let args = sent_append_args(TERM, (1, 22), &[22; 3]);
        server.handle_append_reply(0, args, append_reply(TERM, true, 0));
        expect::role(&server, Role::Leader, TERM)?;
        expect::indices(&server, 0, 5, 4)
    },
);

pub(super) const FAILURE_UPDATE_INDICES: Test = test(
    "send-append-entries-failure-update-indices",
    "TestSendAppendEntriesFailureUpdateIndicesP2Unit",
    "When a follower refuses entries, the leader sets the next index to the reply's `next_index`, \
     and keeps the match index (§5.3)",
    &[
        "Create a leader with eight entries. For server 0, the next index is 6 and the match index \
         is 1",
        "Deliver a reply with `next_index` 3, in which server 0 refuses the entries after index 5",
        "Check that the match index for server 0 is 1 and the next index is 3",
    ],
    |ctx| {
        let initial =
            State { log: log(&[22; 8]), followers: followers(1, &[6, 6], &[1, 0]), ..leader() };
        let server = build_server(ctx, initial)?;
        let args = sent_append_args(TERM, (5, 22), &[22; 3]);
        server.handle_append_reply(0, args, append_reply(TERM, false, 3));
        expect::role(&server, Role::Leader, TERM)?;
        expect::indices(&server, 0, 3, 1)
    },
);

/// Returns the state of a leader with eight entries. Server 0 has the first four of these entries.
fn half_replicated_leader() -> State {
    State { log: log(&[22; 8]), followers: followers(1, &[5, 9], &[4, 0]), ..leader() }
}

pub(super) const OLDER_REQUEST: Test = test(
    "send-append-entries-older-request",
    "TestSendAppendEntriesOlderRequestP2Unit",
    "A leader uses the reply to an older request of its current term, and computes the indices \
     from that request. If the network reorders messages, this reply may be the only reply that \
     arrives",
    &[
        "Create a leader with eight entries. For server 0, the next index is 5 and the match index \
         is 4",
        "Deliver a reply to an older request, in which server 0 accepts the entries up to index 6",
        "Check that the match index for server 0 is 6 and the next index is 7",
    ],
    |ctx| {
        let server = build_server(ctx, half_replicated_leader())?;
        let args = sent_append_args(TERM, (2, 22), &[22; 4]);
        server.handle_append_reply(0, args, append_reply(TERM, true, 7));
        expect::indices(&server, 0, 7, 6)
    },
);

pub(super) const LATE_SUCCESS: Test = test(
    "send-append-entries-late-success",
    "TestSendAppendEntriesLateSuccessP2Unit",
    "A leader never decreases a match index when a successful reply arrives late",
    &[
        "Create a leader with eight entries. For server 0, the next index is 5 and the match index \
         is 4",
        "Deliver a late reply in which server 0 accepts only the entry at index 1",
        "Check that the match index for server 0 is still 4, and that the next index is greater \
         than 4",
    ],
    |ctx| {
        let server = build_server(ctx, half_replicated_leader())?;
        let args = sent_append_args(TERM, (0, 0), &[22]);
        server.handle_append_reply(0, args, append_reply(TERM, true, 2));
        expect::next_index_above_match(&server, 0, 4)
    },
);

pub(super) const LATE_FAILURE: Test = test(
    "send-append-entries-late-failure",
    "TestSendAppendEntriesLateFailureP2Unit",
    "When a refusal arrives late, the leader keeps the follower's match index, and keeps the next \
     index above the match index",
    &[
        "Create a leader with eight entries. For server 0, the next index is 5 and the match index \
         is 4",
        "Deliver a late reply with `next_index` 1, in which server 0 refuses an old request with \
         `prev_log_index` 3",
        "Check that the match index for server 0 is still 4, and that the next index is greater \
         than 4",
    ],
    |ctx| {
        let server = build_server(ctx, half_replicated_leader())?;
        let args = sent_append_args(TERM, (3, 22), &[22]);
        server.handle_append_reply(0, args, append_reply(TERM, false, 1));
        expect::next_index_above_match(&server, 0, 4)
    },
);

pub(super) const STALE_TERM: Test = test(
    "send-append-entries-stale-term",
    "TestSendAppendEntriesStaleTermP2Unit",
    "A leader ignores replies to its requests from an earlier term, because the follower may have \
     lost those entries since then",
    &[
        "Create a leader in term 22 with eight entries. For server 0, the next index is 5 and the \
         match index is 4",
        "Deliver two replies to a request from term 20: one success and one refusal",
        "Check that the next index and match index for server 0 are unchanged",
    ],
    |ctx| {
        let server = build_server(ctx, half_replicated_leader())?;
        let args = sent_append_args(20, (5, 22), &[22; 2]);
        server.handle_append_reply(0, args.clone(), append_reply(20, true, 8));
        expect::indices(&server, 0, 5, 4)?;
        server.handle_append_reply(0, args, append_reply(20, false, 2));
        expect::indices(&server, 0, 5, 4)?;
        expect::role(&server, Role::Leader, TERM)
    },
);

pub(super) const NOT_LEADING: Test = test(
    "send-append-entries-not-leading",
    "TestSendAppendEntriesNotLeadingP2Unit",
    "A server that is no longer the leader ignores replies to its old AppendEntries requests",
    &[
        "Create a follower in term 22 that was the leader in term 20",
        "Deliver a successful reply to an AppendEntries from term 20",
        "Check that the server is still a follower and has committed no entry",
    ],
    |ctx| {
        let initial = State { log: log(&[20; 3]), ..follower() };
        let server = build_server(ctx, initial)?;
        let args = sent_append_args(20, (0, 0), &[20; 3]);
        server.handle_append_reply(0, args, append_reply(20, true, 4));
        expect::role(&server, Role::Follower, TERM)?;
        expect::log(&server, &log(&[20; 3]))?;
        expect::commit_index(&server, 0)
    },
);
