//! A suite of extra tests for behaviour that the published course suites do not cover.
//!
//! The tests check that servers share information only through messages, and that they vote once
//! per term even across restarts. They also check that idle threads sleep, and that the threads of
//! killed servers exit. Wasted resources cause warnings.

use labkit::{Suite, Test};
use labrpc::Knobs;
use labrpc::knobs::Chance;

use crate::{
    Setup, ballots, between_saves, elections, idle, isolation, killed, lost_leaders, on_cluster,
    persistence, remembered, slow, small, stale_state, steered, waste,
};

/// The default network settings of this suite. While the network is unreliable, it drops every
/// reply and no request.
const REPLY_LOSS_NETWORK: Knobs = Knobs {
    request_loss: Chance { num: 0, den: 1 },
    reply_loss: Chance { num: 1, den: 1 },
    ..Knobs::comp385()
};

/// Settings for a network with a small latency in each direction.
const LOW_LATENCY_NETWORK: Knobs = Knobs { latency: waste::LATENCY, ..Knobs::comp385() };

/// Settings for a network with the latency of a wide-area network.
const WIDE_AREA_NETWORK: Knobs = Knobs {
    latency: lost_leaders::LATENCY,
    latency_least: lost_leaders::LATENCY_LEAST,
    ..Knobs::comp385()
};

/// Settings for a network on which calls to unreachable servers hang for minutes.
const HANGING_NETWORK: Knobs = Knobs { unreachable_long: waste::HANGS, ..Knobs::comp385() };

/// Returns the settings for a cluster in which a call to an unreachable server fails within 0.1 s.
/// All tests of this suite use this short delay, except `absent-follower`, `waiting-calls` and
/// `drawn-scenarios`.
const fn setup(servers: usize) -> Setup {
    Setup { long_delays: false, ..Setup::comp385(servers) }
}

/// The `raft-plus` test suite, which covers behaviour that the course suites do not test.
pub const SUITE: Suite = Suite {
    id: "raft-plus",
    title: "Beyond the published suites: isolation, restarts during elections, threads that wait \
            and end, waste",
    course: "the toolkit",
    budget_s: 1000.0,
    knobs: REPLY_LOSS_NETWORK,
    tests: &[
        Test {
            id: "missed-entries",
            course_name: "TestMissedEntriesPlus",
            description: "Servers that are cut off apply nothing, and get what they missed later",
            steps: isolation::MISSED_ENTRIES_STEPS,
            run: |ctx| on_cluster(ctx, setup(5), isolation::missed_entries),
            ..Test::DEFAULT
        },
        Test {
            id: "untold-commits",
            course_name: "TestUntoldCommitsPlus",
            description: "A server that holds entries does not apply them before it is told that \
                          they are committed",
            steps: isolation::UNTOLD_COMMITS_STEPS,
            run: |ctx| on_cluster(ctx, setup(5), isolation::untold_commits),
            ..Test::DEFAULT
        },
        Test {
            id: "lonely-terms",
            course_name: "TestLonelyTermsPlus",
            description: "Servers that no message reaches enter new terms only to stand for \
                          election, one at a time",
            steps: isolation::LONELY_TERMS_STEPS,
            run: |ctx| on_cluster(ctx, setup(7), isolation::lonely_terms),
            ..Test::DEFAULT
        },
        Test {
            id: "minority",
            course_name: "TestMinorityPlus",
            description: "A leader without a majority commits nothing, and learns nothing of what \
                          the majority does",
            steps: isolation::MINORITY_STEPS,
            run: |ctx| on_cluster(ctx, setup(5), isolation::minority),
            ..Test::DEFAULT
        },
        Test {
            id: "no-majority",
            course_name: "TestNoMajorityPlus",
            description: "Three parts of a cluster, none of them a majority, elect nobody and \
                          commit nothing",
            steps: isolation::NO_MAJORITY_STEPS,
            run: |ctx| on_cluster(ctx, setup(5), isolation::no_majority),
            ..Test::DEFAULT
        },
        Test {
            id: "halves",
            course_name: "TestHalvesPlus",
            description: "Half of an even number of servers is no majority",
            steps: isolation::NO_MAJORITY_STEPS,
            run: |ctx| on_cluster(ctx, setup(4), isolation::no_majority),
            ..Test::DEFAULT
        },
        Test {
            id: "one-server",
            course_name: "TestOneServerPlus",
            description: "A single server leads, commits, and keeps its log when it restarts",
            steps: small::ONE_SERVER_STEPS,
            run: |ctx| on_cluster(ctx, setup(1), small::one_server),
            ..Test::DEFAULT
        },
        Test {
            id: "two-servers",
            course_name: "TestTwoServersPlus",
            description: "Neither of two servers leads or commits without the other",
            steps: small::TWO_SERVERS_STEPS,
            run: |ctx| on_cluster(ctx, setup(2), small::two_servers),
            ..Test::DEFAULT
        },
        Test {
            id: "lost-answers",
            course_name: "TestLostAnswersPlus",
            description: "While every reply is lost, nothing is committed and nobody is elected, \
                          although all requests arrive",
            steps: isolation::LOST_ANSWERS_STEPS,
            run: |ctx| on_cluster(ctx, setup(5), isolation::lost_answers),
            ..Test::DEFAULT
        },
        Test {
            id: "two-clusters",
            course_name: "TestTwoClustersPlus",
            description: "A second cluster in the same process knows nothing of the first",
            steps: isolation::TWO_CLUSTERS_STEPS,
            run: |ctx| isolation::two_clusters(ctx, setup(3)),
            ..Test::DEFAULT
        },
        Test {
            id: "leaders-in-turn",
            course_name: "TestLeadersInTurnPlus",
            description: "Leaders are cut off again and again, so that former leaders must lead \
                          again",
            steps: elections::IN_TURN_STEPS,
            run: |ctx| on_cluster(ctx, setup(3), elections::in_turn),
            ..Test::DEFAULT
        },
        Test {
            id: "lost-leaders",
            course_name: "TestLostLeadersPlus",
            description: "Three servers soon elect a new leader, although slow messages make votes \
                          split",
            steps: lost_leaders::LOST_LEADERS_STEPS,
            knobs: Some(WIDE_AREA_NETWORK),
            run: |ctx| on_cluster(ctx, setup(3), lost_leaders::lost_leaders),
            ..Test::DEFAULT
        },
        Test {
            id: "lost-leaders-of-seven",
            course_name: "TestLostLeadersOfSevenPlus",
            description: "Seven servers soon elect a new leader, although slow messages make votes \
                          split",
            steps: lost_leaders::LOST_LEADERS_STEPS,
            knobs: Some(WIDE_AREA_NETWORK),
            run: |ctx| on_cluster(ctx, setup(7), lost_leaders::lost_leaders),
            ..Test::DEFAULT
        },
        Test {
            id: "restarts-in-elections",
            course_name: "TestRestartsInElectionsPlus",
            description: "A server that has voted restarts, and meets a candidate of the same term",
            steps: persistence::ELECTIONS_STEPS,
            time_limit_s: 300.0,
            run: |ctx| on_cluster(ctx, setup(3), persistence::restarts_in_elections),
            ..Test::DEFAULT
        },
        Test {
            id: "restarts-in-new-terms",
            course_name: "TestRestartsInNewTermsPlus",
            description: "A server that has just heard of a later term restarts, and is still in \
                          that term",
            steps: remembered::NEW_TERMS_STEPS,
            run: |ctx| on_cluster(ctx, setup(3), remembered::new_terms),
            ..Test::DEFAULT
        },
        Test {
            id: "restarts-among-candidates",
            course_name: "TestRestartsAmongCandidatesPlus",
            description: "A voter restarts between the ballots of four candidates, and keeps its \
                          term and its vote",
            steps: remembered::MANY_CANDIDATES_STEPS,
            time_limit_s: 300.0,
            run: |ctx| on_cluster(ctx, setup(5), remembered::many_candidates),
            ..Test::DEFAULT
        },
        Test {
            id: "restarts-right-after",
            course_name: "TestRestartsRightAfterPlus",
            description: "A server restarts right after it did something, and knows what it had to \
                          save before",
            steps: remembered::RIGHT_AFTER_STEPS,
            run: |ctx| {
                on_cluster(ctx, Setup { situations: true, ..setup(5) }, remembered::right_after)
            },
            ..Test::DEFAULT
        },
        Test {
            id: "dropped-entries",
            course_name: "TestDroppedEntriesPlus",
            description: "A former leader drops conflicting entries for good, and keeps the others",
            steps: persistence::DROPPED_STEPS,
            time_limit_s: 300.0,
            run: |ctx| on_cluster(ctx, setup(3), persistence::dropped_entries),
            ..Test::DEFAULT
        },
        Test {
            id: "votes-between-saves",
            course_name: "TestVotesBetweenSavesPlus",
            description: "A server that crashes between two saves has its vote, or a later term",
            steps: between_saves::VOTES_STEPS,
            time_limit_s: 300.0,
            run: |ctx| on_cluster(ctx, setup(5), between_saves::votes),
            ..Test::DEFAULT
        },
        Test {
            id: "entries-between-saves",
            course_name: "TestEntriesBetweenSavesPlus",
            description: "A server that crashes between two saves has every committed entry",
            steps: between_saves::ENTRIES_STEPS,
            time_limit_s: 300.0,
            run: |ctx| on_cluster(ctx, setup(3), between_saves::entries),
            ..Test::DEFAULT
        },
        Test {
            id: "figure8-steered",
            course_name: "TestFigure8SteeredPlus",
            description: "An entry of an earlier term that a majority holds is not applied, since \
                          the next leader may replace it",
            steps: steered::FIGURE8_STEPS,
            time_limit_s: 300.0,
            run: |ctx| on_cluster(ctx, setup(3), steered::figure8),
            ..Test::DEFAULT
        },
        Test {
            id: "deposed-leader",
            course_name: "TestDeposedLeaderPlus",
            description: "A deposed leader commits nothing with a follower of its successor",
            steps: steered::DEPOSED_LEADER_STEPS,
            time_limit_s: 300.0,
            run: |ctx| on_cluster(ctx, setup(3), steered::deposed_leader),
            ..Test::DEFAULT
        },
        Test {
            id: "second-candidate",
            course_name: "TestSecondCandidatePlus",
            description: "A candidate that comes late to an election does not win it a second time",
            steps: steered::SECOND_CANDIDATE_STEPS,
            time_limit_s: 300.0,
            run: |ctx| on_cluster(ctx, setup(3), steered::second_candidate),
            ..Test::DEFAULT
        },
        Test {
            id: "late-entries",
            course_name: "TestLateEntriesPlus",
            description: "An AppendEntries that arrives after later ones cuts nothing from the log",
            steps: stale_state::LATE_ENTRIES_STEPS,
            run: |ctx| on_cluster(ctx, setup(3), stale_state::late_entries),
            ..Test::DEFAULT
        },
        Test {
            id: "returning-leader",
            course_name: "TestReturningLeaderPlus",
            description: "A leader that is elected again forgets what its followers held before",
            steps: stale_state::RETURNING_LEADER_STEPS,
            time_limit_s: 300.0,
            run: |ctx| on_cluster(ctx, setup(5), stale_state::returning_leader),
            ..Test::DEFAULT
        },
        Test {
            id: "slow-state-machine",
            course_name: "TestSlowStateMachinePlus",
            description: "Slow state machines hold up nothing else",
            steps: slow::SLOW_STEPS,
            run: |ctx| on_cluster(ctx, setup(3), slow::slow_state_machine),
            ..Test::DEFAULT
        },
        Test {
            id: "killed-servers-end",
            course_name: "TestKilledServersEndPlus",
            description: "All threads of a killed server end",
            steps: killed::KILLED_STEPS,
            run: |ctx| on_cluster(ctx, setup(3), killed::killed_servers_end),
            ..Test::DEFAULT
        },
        Test {
            id: "idle-servers-wait",
            course_name: "TestIdleServersWaitPlus",
            description: "Threads that have nothing to do sleep",
            steps: idle::IDLE_STEPS,
            run: |ctx| on_cluster(ctx, setup(3), idle::idle_servers_wait),
            ..Test::DEFAULT
        },
        Test {
            id: "lost-ballots",
            course_name: "TestLostBallotsPlus",
            description: "Warns if candidates do not repeat unanswered vote requests, or repeat \
                          them without a pause",
            steps: ballots::LOST_BALLOTS_STEPS,
            run: |ctx| on_cluster(ctx, setup(3), ballots::lost_ballots),
            ..Test::DEFAULT
        },
        Test {
            id: "prompt-entries",
            course_name: "TestPromptEntriesPlus",
            description: "Warns if entries wait for the next heartbeat",
            steps: waste::PROMPT_STEPS,
            knobs: Some(LOW_LATENCY_NETWORK),
            run: |ctx| on_cluster(ctx, setup(3), waste::prompt_entries),
            ..Test::DEFAULT
        },
        Test {
            id: "entries-travel-once",
            course_name: "TestEntriesTravelOncePlus",
            description: "Warns if entries that are still on their way are sent again",
            steps: waste::ONCE_STEPS,
            knobs: Some(LOW_LATENCY_NETWORK),
            run: |ctx| on_cluster(ctx, setup(3), waste::entries_travel_once),
            ..Test::DEFAULT
        },
        Test {
            id: "absent-follower",
            course_name: "TestAbsentFollowerPlus",
            description: "Warns if a server that does not answer is sent all that it misses again \
                          and again",
            steps: waste::ABSENT_STEPS,
            run: |ctx| on_cluster(ctx, Setup::comp385(3), waste::absent_follower),
            ..Test::DEFAULT
        },
        Test {
            id: "waiting-calls",
            course_name: "TestWaitingCallsPlus",
            description: "Warns if calls to a server that does not answer pile up without limit",
            steps: waste::WAITING_STEPS,
            knobs: Some(HANGING_NETWORK),
            run: |ctx| on_cluster(ctx, Setup::comp385(3), waste::waiting_calls),
            ..Test::DEFAULT
        },
        crate::explore::RANDOM_SCENARIOS,
    ],
    ..crate::DEFAULT
};
