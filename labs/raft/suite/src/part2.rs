//! The test suite for COMP385 Lab 3, Part 2, which covers log replication.

use labkit::{Suite, Test};

use crate::concurrent::{CONCURRENT_STARTS_STEPS, Prelude, concurrent_starts};
use crate::efficiency::{RPC_EFFICIENCY_STEPS, rpc_efficiency};
use crate::replication::{self, Recheck};
use crate::{Setup, on_cluster};

/// The log replication test suite of COMP385 (`part2`).
pub const SUITE: Suite = Suite {
    id: "part2",
    title: "Lab 3, Part 2: log replication",
    course: "COMP385",
    budget_s: 60.0,
    together: Some(crate::COMP385_RAFT),
    knobs: labrpc::Knobs::comp385(),
    tests: &[
        Test {
            id: "consensus-no-failure",
            course_name: "TestConsensusNoFailurePart2",
            description: "Five servers commit three commands at the expected log indices",
            steps: replication::WITHOUT_FAILURE_STEPS,
            run: |ctx| {
                on_cluster(ctx, Setup::comp385(5), |cluster| {
                    replication::without_failure(cluster, Recheck::Yes)
                })
            },
            ..Test::DEFAULT
        },
        Test {
            id: "consensus-with-quorum",
            course_name: "TestConsensusWithQuorumPart2",
            description: "Two of three servers keep committing commands while a follower is \
                          disconnected. The follower catches up later",
            steps: replication::WITH_QUORUM_STEPS,
            run: |ctx| on_cluster(ctx, Setup::comp385(3), replication::with_quorum),
            ..Test::DEFAULT
        },
        Test {
            id: "consensus-without-quorum",
            course_name: "TestConsensusWithoutQuorumPart2",
            description: "Nothing is committed while three of five servers are disconnected. \
                          Commits resume after they reconnect",
            steps: replication::WITHOUT_QUORUM_STEPS,
            run: |ctx| {
                on_cluster(ctx, Setup::comp385(5), |cluster| {
                    replication::without_quorum(cluster, 2..=3)
                })
            },
            ..Test::DEFAULT
        },
        Test {
            id: "concurrent-consensus",
            course_name: "TestConcurrentConsensusPart2",
            description: "The leader commits five concurrently submitted commands, all in the same \
                          term",
            steps: CONCURRENT_STARTS_STEPS,
            run: |ctx| {
                on_cluster(ctx, Setup::comp385(3), |cluster| {
                    concurrent_starts(cluster, Prelude::Nothing)
                })
            },
            ..Test::DEFAULT
        },
        Test {
            id: "partition-reconnect",
            course_name: "TestPartitionReconnectPart2",
            description: "When a disconnected leader reconnects, it discards the entries that it \
                          could not commit",
            steps: replication::PARTITION_RECONNECT_STEPS,
            run: |ctx| {
                on_cluster(ctx, Setup::comp385(3), |cluster| {
                    replication::partition_reconnect(cluster)?;
                    replication::four_commits(cluster)
                })
            },
            ..Test::DEFAULT
        },
        Test {
            id: "reconcile-long-logs",
            course_name: "TestReconcileLongLogsPart2",
            description: "Servers with many conflicting, uncommitted log entries catch up with the \
                          leader's log",
            steps: replication::RECONCILE_LONG_LOGS_STEPS,
            run: |ctx| on_cluster(ctx, Setup::comp385(5), replication::reconcile_long_logs),
            ..Test::DEFAULT
        },
        Test {
            id: "rpc-efficiency",
            course_name: "TestRpcEfficiencyPart2",
            description: "The servers send few RPCs when they elect a leader, when they commit \
                          commands, and while they are idle",
            steps: RPC_EFFICIENCY_STEPS,
            run: |ctx| on_cluster(ctx, Setup::comp385(3), rpc_efficiency),
            ..Test::DEFAULT
        },
    ],
    ..crate::DEFAULT
};
