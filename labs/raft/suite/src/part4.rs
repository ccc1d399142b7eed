//! The test suite for COMP385 Lab 3, Part 4, which covers faulty networks.

use labkit::{Suite, Test};

use crate::figure8::{FIGURE8_STEPS, Figure8};
use crate::unreliable::{CONCURRENT_AGREEMENTS_STEPS, Heal, concurrent_agreements};
use crate::{Setup, on_cluster};

/// Settings for five servers on a network that loses and delays messages.
const UNRELIABLE_SETUP: Setup = Setup::comp385(5).unreliable();

/// The COMP385 test suite for faulty networks (`part4`).
pub const SUITE: Suite = Suite {
    id: "part4",
    title: "Lab 3, Part 4: faulty networks",
    course: "COMP385",
    budget_s: 60.0,
    together: Some(crate::COMP385_RAFT),
    knobs: labrpc::Knobs::comp385(),
    tests: &[
        Test {
            id: "unreliable",
            course_name: "TestUnreliablePart4",
            description: "The servers keep committing commands while the network drops and delays \
                          messages",
            steps: CONCURRENT_AGREEMENTS_STEPS,
            run: |ctx| {
                on_cluster(ctx, UNRELIABLE_SETUP, |cluster| {
                    concurrent_agreements(cluster, Heal::AfterJoin)
                })
            },
            ..Test::DEFAULT
        },
        Test {
            id: "unreliable-figure8",
            course_name: "TestUnreliableFigure8Part4",
            description: "Leaders crash as in Figure 8 of the Raft paper. The last commit must \
                          succeed although messages are lost, delayed and reordered",
            steps: FIGURE8_STEPS,
            run: |ctx| {
                on_cluster(ctx, UNRELIABLE_SETUP, |cluster| {
                    Figure8::COMP385_UNRELIABLE.run(cluster)
                })
            },
            ..Test::DEFAULT
        },
    ],
    ..crate::DEFAULT
};
