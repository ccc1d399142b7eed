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
            "Three servers commit three commands at the expected log indices",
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
            "The leader sends each large command to each follower only once",
            RPC_BYTES_STEPS,
            |ctx| on_cluster(ctx, Setup::cs350(3), rpc_bytes),
        ),
        test(
            "fail-agree",
            "TestFailAgree4B",
            "Two of three servers keep committing commands while a follower is disconnected. The \
             follower catches up later",
            replication::WITH_QUORUM_STEPS,
            |ctx| on_cluster(ctx, Setup::cs350(3), replication::with_quorum),
        ),
        test(
            "fail-no-agree",
            "TestFailNoAgree4B",
            "Nothing is committed while three of five servers are disconnected. Commits resume \
             after they reconnect",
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
            "The leader accepts one command and then five concurrent commands, and commits all of \
             them in the same term",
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
            "When a disconnected leader reconnects, it discards the entries that it could not \
             commit",
            replication::PARTITION_RECONNECT_STEPS.split_at(8).0,
            |ctx| on_cluster(ctx, Setup::cs350(3), replication::partition_reconnect),
        ),
        test(
            "backup",
            "TestBackup4B",
            "Servers with many conflicting, uncommitted log entries catch up with the leader's log",
            replication::RECONCILE_LONG_LOGS_STEPS,
            |ctx| on_cluster(ctx, Setup::cs350(5), replication::reconcile_long_logs),
        ),
        test(
            "count",
            "TestCount4B",
            "Servers send few RPCs in elections, for commits and while idle. Each command is \
             applied at the index that `start` returned",
            RPC_EFFICIENCY_STEPS,
            |ctx| on_cluster(ctx, Setup::cs350(3), rpc_efficiency),
        ),
        test(
            "persist1",
            "TestPersist14B",
            "Leaders and followers recover their persisted state after a crash, and keep \
             committing commands",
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
            "Restarted followers with outdated logs catch up with a server that has all committed \
             entries",
            persistence::LAGGING_FOLLOWERS_STEPS,
            |ctx| on_cluster(ctx, Setup::cs350(5), persistence::recovery_with_lagging_followers),
        ),
        test(
            "persist3",
            "TestPersist34B",
            "After a restart, the leader replicates a committed entry to a follower that was \
             disconnected",
            persistence::PARTITIONED_LEADER_STEPS,
            |ctx| on_cluster(ctx, Setup::cs350(3), persistence::partitioned_leader_restarts),
        ),
        test(
            "figure8",
            "TestFigure84B",
            "A leader never commits an entry from an earlier term by counting its replicas (Figure \
             8 of the Raft paper)",
            FIGURE8_STEPS,
            |ctx| on_cluster(ctx, Setup::cs350(5), |cluster| Figure8::CS350.run(cluster)),
        ),
        test(
            "unreliable-agree",
            "TestUnreliableAgree4B",
            "The servers keep committing commands while the network drops and delays messages",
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
            "Leaders disconnect as in Figure 8 of the Raft paper. Commits must succeed although \
             messages are lost, delayed and reordered",
            FIGURE8_STEPS,
            |ctx| {
                on_cluster(ctx, UNRELIABLE_SETUP, |cluster| Figure8::CS350_UNRELIABLE.run(cluster))
            },
        ),
        test(
            "reliable-churn",
            "TestReliableChurn4B",
            "Committed commands stay in the log while servers crash, restart and disconnect at \
             random",
            CHURN_STEPS,
            |ctx| on_cluster(ctx, Setup::cs350(5), churn),
        ),
        test(
            "unreliable-churn",
            "TestUnreliableChurn4B",
            "Committed commands stay in the log while servers crash, restart and disconnect, and \
             messages are lost and delayed",
            CHURN_STEPS,
            |ctx| on_cluster(ctx, UNRELIABLE_SETUP, churn),
        ),
    ],
    ..crate::DEFAULT
};

/// Settings for five servers on a network that loses and delays messages.
const UNRELIABLE_SETUP: Setup = Setup::cs350(5).unreliable();
