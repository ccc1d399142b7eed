//! The test suite for CS350 Homework 4, Part A, which covers leader election.

use labkit::{Suite, Test};

use crate::elections::{self, LeaderStability};
use crate::{Setup, on_cluster};

/// The leader election test suite of CS350 (`4a`).
pub const SUITE: Suite = Suite {
    id: "4a",
    title: "Homework 4, Part A: leader election",
    course: "CS350",
    budget_s: 60.0,
    together: Some(crate::CS350_RAFT),
    knobs: labrpc::Knobs::cs350(),
    tests: &[
        Test {
            id: "initial-election",
            course_name: "TestInitialElection4A",
            description: "Three servers elect a leader. The test warns if the term changes \
                          although nothing fails",
            steps: &[
                "1. Start three servers",
                "2. Wait for a leader",
                "3. Check that all servers are in the same term",
                "4. Wait 2 s (by default), and warn if the term has changed",
                "5. Check that there is still a leader",
            ],
            run: |ctx| {
                on_cluster(ctx, Setup::cs350(3), |cluster| {
                    elections::without_failure(cluster, LeaderStability::Any)
                })
            },
            ..Test::DEFAULT
        },
        Test {
            id: "re-election",
            course_name: "TestReElection4A",
            description: "A majority of the servers replaces a disconnected leader, but a minority \
                          cannot elect a leader",
            steps: &[
                "1. Wait for a leader",
                "2. Disconnect the leader",
                "3. Wait for a new leader",
                "4. Reconnect the old leader",
                "5. Check that there is a leader (any server may be the leader)",
                "6. Disconnect the current leader and one follower",
                "7. Check that the only connected server does not become the leader",
                "8. Reconnect the disconnected follower",
                "9. Wait for a leader",
                "10. Reconnect the leader that was disconnected in step 6",
                "11. Check that there is a leader (any server may be the leader)",
            ],
            run: |ctx| {
                on_cluster(ctx, Setup::cs350(3), |cluster| {
                    elections::with_failure(cluster, LeaderStability::Any)
                })
            },
            ..Test::DEFAULT
        },
        Test {
            id: "many-elections",
            course_name: "TestManyElections4A",
            description: "A cluster of seven servers still has a leader when up to three random \
                          servers are disconnected",
            steps: elections::MANY_STEPS,
            run: |ctx| on_cluster(ctx, Setup::cs350(7), elections::many),
            ..Test::DEFAULT
        },
    ],
    ..crate::DEFAULT
};
