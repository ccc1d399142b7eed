//! The test suite for COMP385 Lab 3, Part 3, which covers persistence.

use labkit::{Suite, Test};

use crate::figure8::{FIGURE8_STEPS, Figure8};
use crate::persistence::{
    BASIC_PERSISTENCE_STEPS, LAGGING_FOLLOWERS_STEPS, RestartAll, basic_persistence,
    recovery_with_lagging_followers,
};
use crate::{Setup, on_cluster};

/// The persistence test suite of COMP385 (`part3`).
pub const SUITE: Suite = Suite {
    id: "part3",
    title: "Lab 3, Part 3: persistence",
    course: "COMP385",
    budget_s: 60.0,
    together: Some(crate::COMP385_RAFT),
    knobs: labrpc::Knobs::comp385(),
    tests: &[
        Test {
            id: "basic-persistence",
            course_name: "TestBasicPersistencePart3",
            description: "Leaders and followers recover their persisted state after a crash, and \
                          keep committing commands",
            steps: BASIC_PERSISTENCE_STEPS,
            run: |ctx| {
                on_cluster(ctx, Setup::comp385(3), |cluster| {
                    basic_persistence(cluster, RestartAll::InTurn)
                })
            },
            ..Test::DEFAULT
        },
        Test {
            id: "recovery-with-lagging-followers",
            course_name: "TestRecoveryWithLaggingFollowersPart3",
            description: "Restarted followers with outdated logs catch up with a server that has \
                          all committed entries",
            steps: LAGGING_FOLLOWERS_STEPS,
            run: |ctx| on_cluster(ctx, Setup::comp385(5), recovery_with_lagging_followers),
            ..Test::DEFAULT
        },
        Test {
            id: "figure8",
            course_name: "TestFigure8Part3",
            description: "A leader never commits an entry from an earlier term by counting its \
                          replicas (Figure 8 of the Raft paper)",
            steps: FIGURE8_STEPS,
            run: |ctx| on_cluster(ctx, Setup::comp385(5), |cluster| Figure8::COMP385.run(cluster)),
            ..Test::DEFAULT
        },
    ],
    ..crate::DEFAULT
};
