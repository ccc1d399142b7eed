//! The test suite for COMP385 Lab 3, Part 1, which covers leader election.

use labkit::{Suite, Test};

use crate::elections::{self, LeaderStability};
use crate::{Setup, on_cluster};

/// The leader election test suite of COMP385 (`part1`).
pub const SUITE: Suite = Suite {
    id: "part1",
    title: "Lab 3, Part 1: leader election",
    course: "COMP385",
    budget_s: 10.0,
    together: Some(crate::COMP385_RAFT),
    knobs: labrpc::Knobs::comp385(),
    tests: &[
        Test {
            id: "election-no-failure",
            course_name: "TestElectionNoFailurePart1",
            description: "Three servers elect a leader. The leader and the term stay the same \
                          while nothing fails",
            steps: &[
                "1. Start three servers",
                "2. Wait for a leader",
                "3. Check that all servers are in the same term",
                "4. Wait 2 s (by default), and check that the term has not changed",
                "5. Check that the leader has not changed",
            ],
            run: |ctx| {
                on_cluster(ctx, Setup::comp385(3), |cluster| {
                    elections::without_failure(cluster, LeaderStability::Lasting)
                })
            },
            ..Test::DEFAULT
        },
        Test {
            id: "election-with-failure",
            course_name: "TestElectionWithFailurePart1",
            description: "Only a majority can replace a disconnected leader. If the old leader \
                          reconnects without having stepped down, the new leader stays",
            steps: &[
                "1. Wait for a leader",
                "2. Disconnect the leader",
                "3. Wait for a new leader",
                "4. Reconnect the old leader",
                "5. Check that the new leader is still the leader",
                "6. Disconnect the current leader and one follower",
                "7. Check that the only connected server does not become the leader",
                "8. Reconnect the disconnected follower",
                "9. Wait for a leader",
                "10. Reconnect the leader that was disconnected in step 6",
                "11. Check that the leader elected in step 9 is still the leader",
            ],
            run: |ctx| {
                on_cluster(ctx, Setup::comp385(3), |cluster| {
                    elections::with_failure(cluster, LeaderStability::Lasting)
                })
            },
            ..Test::DEFAULT
        },
    ],
    ..crate::DEFAULT
};
