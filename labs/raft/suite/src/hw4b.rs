//! The test suite for CS350 Homework 4, Part B, which covers log replication and persistence.

use labkit::Suite;
use labkit::suite::test;

use crate::churn::{CHURN_STEPS, churn};
use crate::concurrent::{CONCURRENT_STARTS_STEPS, Prelude, concurrent_starts};
use crate::efficiency::{RPC_BYTES_STEPS, RPC_EFFICIENCY_STEPS, rpc_bytes, rpc_efficiency};
use crate::figure8::{FIGURE8_STEPS, Figure8};
use crate::persistence::{self, RestartAll};
use crate::replication::{self, Recheck};
use crate::unreliable::{CONCURRENT_AGREEMENTS_STEPS, Heal, concurrent_agreements};
use crate::{Setup, on_cluster};

/// The log replication and persistence test suite of CS350 (`4b`).
pub const SUITE: Suite = Suite {
    id: "4b",
    title: "Homework 4, Part B: log replication and persistence",
    course: "CS350",
    budget_s: 540.0,
    together: Some(crate::CS350_RAFT),
    knobs: labrpc::Knobs::cs350(),
    tests: &[
        test(
            "basic-agree",
            "TestBasicAgree4B",
            "Three servers agree on three commands at the expected indices",
            replication::WITHOUT_FAILURE_STEPS.split_at(2).0,
            |ctx| {
                on_cluster(ctx, Setup::cs350(3), |cluster| {
                    replication::without_failure(cluster, Recheck::No)
                })
            },
        ),
        test(
            "rpc-bytes",
            "TestRPCBytes4B",
            "Large commands travel to each server once",
            RPC_BYTES_STEPS,
            |ctx| on_cluster(ctx, Setup::cs350(3), rpc_bytes),
        ),
        test(
            "fail-agree",
            "TestFailAgree4B",
            "Two of three servers go on agreeing, and the third catches up",
            replication::WITH_QUORUM_STEPS,
            |ctx| on_cluster(ctx, Setup::cs350(3), replication::with_quorum),
        ),
        test(
            "fail-no-agree",
            "TestFailNoAgree4B",
            "Two of five servers commit nothing; with the others back, agreement goes on",
            replication::WITHOUT_QUORUM_STEPS,
            |ctx| {
                on_cluster(ctx, Setup::cs350(5), |cluster| {
                    replication::without_quorum(cluster, 2..=4)
                })
            },
        ),
        test(
            "concurrent-starts",
            "TestConcurrentStarts4B",
            "A leader that has just accepted a command commits those that are started right after \
             it, all in one term",
            CONCURRENT_STARTS_STEPS,
            |ctx| {
                on_cluster(ctx, Setup::cs350(3), |cluster| {
                    concurrent_starts(cluster, Prelude::OneCommand)
                })
            },
        ),
        test(
            "rejoin",
            "TestRejoin4B",
            "A leader that was cut off gives up the entries that it could not commit",
            replication::PARTITION_RECONNECT_STEPS.split_at(8).0,
            |ctx| on_cluster(ctx, Setup::cs350(3), replication::partition_reconnect),
        ),
        test(
            "backup",
            "TestBackup4B",
            "Servers with long tails of entries that were never committed catch up",
            replication::RECONCILE_LONG_LOGS_STEPS,
            |ctx| on_cluster(ctx, Setup::cs350(5), replication::reconcile_long_logs),
        ),
        test(
            "count",
            "TestCount4B",
            "Elections, agreements and idleness need few RPCs, and each command is applied at the \
             index that the leader gave it",
            RPC_EFFICIENCY_STEPS,
            |ctx| on_cluster(ctx, Setup::cs350(3), rpc_efficiency),
        ),
        test(
            "persist1",
            "TestPersist14B",
            "Crashed servers come back with what they had persisted, whichever servers crash",
            persistence::BASIC_PERSISTENCE_STEPS,
            |ctx| {
                on_cluster(ctx, Setup::cs350(3), |cluster| {
                    persistence::basic_persistence(cluster, RestartAll::Together)
                })
            },
        ),
        test(
            "persist2",
            "TestPersist24B",
            "Restarted followers that lag catch up with the one that is ahead",
            persistence::LAGGING_FOLLOWERS_STEPS,
            |ctx| on_cluster(ctx, Setup::cs350(5), persistence::recovery_with_lagging_followers),
        ),
        test(
            "persist3",
            "TestPersist34B",
            "A restarted leader brings a committed entry to the server that was cut off",
            persistence::PARTITIONED_LEADER_STEPS,
            |ctx| on_cluster(ctx, Setup::cs350(3), persistence::partitioned_leader_restarts),
        ),
        test(
            "figure8",
            "TestFigure84B",
            "A leader commits no entry of an earlier term by counting its replicas (Figure 8 of \
             the paper)",
            FIGURE8_STEPS,
            |ctx| on_cluster(ctx, Setup::cs350(5), |cluster| Figure8::CS350.run(cluster)),
        ),
        test(
            "unreliable-agree",
            "TestUnreliableAgree4B",
            "Consensus proceeds while messages are lost and delayed",
            CONCURRENT_AGREEMENTS_STEPS,
            |ctx| {
                on_cluster(ctx, UNRELIABLE_SETUP, |cluster| {
                    concurrent_agreements(cluster, Heal::BeforeJoin)
                })
            },
        ),
        test(
            "figure8-unreliable",
            "TestFigure8Unreliable4B",
            "Figure 8 of the paper while leaders are cut off and messages are lost, delayed and \
             reordered. The last agreement must succeed on that network, too",
            FIGURE8_STEPS,
            |ctx| {
                on_cluster(ctx, UNRELIABLE_SETUP, |cluster| Figure8::CS350_UNRELIABLE.run(cluster))
            },
        ),
        test(
            "reliable-churn",
            "TestReliableChurn4B",
            "What clients saw committed stays in the log while servers come and go",
            CHURN_STEPS,
            |ctx| on_cluster(ctx, Setup::cs350(5), churn),
        ),
        test(
            "unreliable-churn",
            "TestUnreliableChurn4B",
            "What clients saw committed stays in the log while servers come and go and messages \
             are lost and delayed",
            CHURN_STEPS,
            |ctx| on_cluster(ctx, UNRELIABLE_SETUP, churn),
        ),
    ],
    ..crate::DEFAULT
};

/// Settings for five servers on a network that loses and delays messages.
const UNRELIABLE_SETUP: Setup = Setup::cs350(5).unreliable();
