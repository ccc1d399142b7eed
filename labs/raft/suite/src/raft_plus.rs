//! A suite of extra tests for behaviour that the published course suites do not cover.
//!
//! The tests check that servers share information only through messages, and that they vote once
//! per term even across restarts. They also check that idle threads sleep, and that the threads of
//! killed servers exit. Wasted resources cause warnings.

use labkit::{Suite, Test};
use labrpc::Knobs;
use labrpc::knobs::Chance;

use crate::{
    Demands, Setup, ballots, between_saves, elections, idle, isolation, kept_votes, killed,
    lost_leaders, on_cluster, persistence, remembered, slow, small, stale_state, steered, waste,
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
    title: "Extra Raft tests: partitions, restarts during elections, thread usage and efficiency",
    course: "the toolkit",
    budget_s: 1300.0,
    deducts_for_violations: true,
    knobs: REPLY_LOSS_NETWORK,
    tests: &[
        Test {
            id: "missed-entries",
            course_name: "TestMissedEntriesPlus",
            description: "Disconnected servers apply no new commands, and receive the missed \
                          commands after they reconnect",
            steps: isolation::MISSED_ENTRIES_STEPS,
            run: |ctx| on_cluster(ctx, setup(5), isolation::missed_entries),
            ..Test::DEFAULT
        },
        Test {
            id: "untold-commits",
            course_name: "TestUntoldCommitsPlus",
            description: "A server does not apply the entries in its log until it learns that they \
                          are committed",
            steps: isolation::UNTOLD_COMMITS_STEPS,
            run: |ctx| on_cluster(ctx, setup(5), isolation::untold_commits),
            ..Test::DEFAULT
        },
        Test {
            id: "lonely-terms",
            course_name: "TestLonelyTermsPlus",
            description: "A server that receives no messages increases its term only when it \
                          starts an election",
            steps: isolation::LONELY_TERMS_STEPS,
            run: |ctx| on_cluster(ctx, setup(7), isolation::lonely_terms),
            ..Test::DEFAULT
        },
        Test {
            id: "minority",
            course_name: "TestMinorityPlus",
            description: "A leader in a minority partition commits nothing, and does not apply the \
                          commands that the majority commits",
            steps: isolation::MINORITY_STEPS,
            run: |ctx| on_cluster(ctx, setup(5), isolation::minority),
            ..Test::DEFAULT
        },
        Test {
            id: "no-majority",
            course_name: "TestNoMajorityPlus",
            description: "When the cluster is split into three partitions without a majority, no \
                          leader is elected and nothing is committed",
            steps: isolation::NO_MAJORITY_STEPS,
            run: |ctx| on_cluster(ctx, setup(5), isolation::no_majority),
            ..Test::DEFAULT
        },
        Test {
            id: "halves",
            course_name: "TestHalvesPlus",
            description: "Two of four servers are not a majority, so they cannot elect a leader or \
                          commit a command",
            steps: isolation::NO_MAJORITY_STEPS,
            run: |ctx| on_cluster(ctx, setup(4), isolation::no_majority),
            ..Test::DEFAULT
        },
        Test {
            id: "one-server",
            course_name: "TestOneServerPlus",
            description: "A cluster with only one server elects that server, commits commands, and \
                          keeps its log after a restart",
            steps: small::ONE_SERVER_STEPS,
            run: |ctx| on_cluster(ctx, setup(1), small::one_server),
            ..Test::DEFAULT
        },
        Test {
            id: "two-servers",
            course_name: "TestTwoServersPlus",
            description: "In a cluster of two servers, one server alone cannot win an election or \
                          commit a command",
            steps: small::TWO_SERVERS_STEPS,
            run: |ctx| on_cluster(ctx, setup(2), small::two_servers),
            ..Test::DEFAULT
        },
        Test {
            id: "lost-answers",
            course_name: "TestLostAnswersPlus",
            description: "While the network delivers all requests but drops all replies, no leader \
                          is elected and nothing is committed",
            steps: isolation::LOST_ANSWERS_STEPS,
            run: |ctx| on_cluster(ctx, setup(5), isolation::lost_answers),
            ..Test::DEFAULT
        },
        Test {
            id: "two-clusters",
            course_name: "TestTwoClustersPlus",
            description: "Two clusters in the same process do not share any state",
            steps: isolation::TWO_CLUSTERS_STEPS,
            run: |ctx| isolation::two_clusters(ctx, setup(3)),
            ..Test::DEFAULT
        },
        Test {
            id: "leaders-in-turn",
            course_name: "TestLeadersInTurnPlus",
            description: "A former leader can become the leader again. The test disconnects each \
                          new leader, eight times in a row",
            steps: elections::IN_TURN_STEPS,
            run: |ctx| on_cluster(ctx, setup(3), elections::in_turn),
            ..Test::DEFAULT
        },
        Test {
            id: "lost-leaders",
            course_name: "TestLostLeadersPlus",
            description: "Three servers quickly replace a crashed leader, even though network \
                          latency causes split votes",
            steps: lost_leaders::LOST_LEADERS_STEPS,
            knobs: Some(WIDE_AREA_NETWORK),
            run: |ctx| on_cluster(ctx, setup(3), lost_leaders::lost_leaders),
            ..Test::DEFAULT
        },
        Test {
            id: "lost-leaders-of-seven",
            course_name: "TestLostLeadersOfSevenPlus",
            description: "Seven servers quickly replace a crashed leader, even though network \
                          latency causes split votes",
            steps: lost_leaders::LOST_LEADERS_STEPS,
            knobs: Some(WIDE_AREA_NETWORK),
            run: |ctx| on_cluster(ctx, setup(7), lost_leaders::lost_leaders),
            ..Test::DEFAULT
        },
        Test {
            id: "restarts-in-elections",
            course_name: "TestRestartsInElectionsPlus",
            description: "A server that votes and then restarts does not vote for a second \
                          candidate in the same term",
            steps: persistence::ELECTIONS_STEPS,
            time_limit_s: 300.0,
            run: |ctx| on_cluster(ctx, setup(3), persistence::restarts_in_elections),
            ..Test::DEFAULT
        },
        Test {
            id: "restarts-in-new-terms",
            course_name: "TestRestartsInNewTermsPlus",
            description: "A server that restarts right after it learns of a later term is still in \
                          that term after the restart",
            steps: remembered::NEW_TERMS_STEPS,
            run: |ctx| on_cluster(ctx, setup(3), remembered::new_terms),
            ..Test::DEFAULT
        },
        Test {
            id: "restarts-among-candidates",
            course_name: "TestRestartsAmongCandidatesPlus",
            description: "A server keeps its term and its vote when it restarts between the vote \
                          requests of four candidates",
            steps: remembered::MANY_CANDIDATES_STEPS,
            time_limit_s: 300.0,
            run: |ctx| on_cluster(ctx, setup(5), remembered::many_candidates),
            ..Test::DEFAULT
        },
        Test {
            id: "restarts-right-after",
            course_name: "TestRestartsRightAfterPlus",
            description: "A server keeps its persistent state when it restarts right after an \
                          action, such as voting or accepting entries",
            steps: remembered::RIGHT_AFTER_STEPS,
            run: |ctx| {
                on_cluster(ctx, Setup { situations: true, ..setup(5) }, remembered::right_after)
            },
            ..Test::DEFAULT
        },
        Test {
            id: "dropped-entries",
            course_name: "TestDroppedEntriesPlus",
            description: "A former leader permanently discards its conflicting log entries, and \
                          keeps all its other entries",
            steps: persistence::DROPPED_STEPS,
            time_limit_s: 300.0,
            run: |ctx| on_cluster(ctx, setup(3), persistence::dropped_entries),
            ..Test::DEFAULT
        },
        Test {
            id: "votes-between-saves",
            course_name: "TestVotesBetweenSavesPlus",
            description: "A server that crashes between two saves of its state restarts either \
                          with its vote or in a later term",
            steps: between_saves::VOTES_STEPS,
            time_limit_s: 300.0,
            run: |ctx| on_cluster(ctx, setup(5), between_saves::votes),
            ..Test::DEFAULT
        },
        Test {
            id: "entries-between-saves",
            course_name: "TestEntriesBetweenSavesPlus",
            description: "A server that crashes between two saves of its state still has all its \
                          committed entries after the restart",
            steps: between_saves::ENTRIES_STEPS,
            time_limit_s: 300.0,
            run: |ctx| on_cluster(ctx, setup(3), between_saves::entries),
            ..Test::DEFAULT
        },
        Test {
            id: "figure8-steered",
            course_name: "TestFigure8SteeredPlus",
            description: "An entry from an earlier term is not applied just because a majority \
                          stores it. The next leader may replace that entry",
            steps: steered::FIGURE8_STEPS,
            time_limit_s: 300.0,
            run: |ctx| on_cluster(ctx, setup(3), steered::figure8),
            ..Test::DEFAULT
        },
        Test {
            id: "deposed-leader",
            course_name: "TestDeposedLeaderPlus",
            description: "An old leader cannot commit entries by replicating them to a follower of \
                          the new leader",
            steps: steered::DEPOSED_LEADER_STEPS,
            time_limit_s: 300.0,
            run: |ctx| on_cluster(ctx, setup(3), steered::deposed_leader),
            ..Test::DEFAULT
        },
        Test {
            id: "second-candidate",
            course_name: "TestSecondCandidatePlus",
            description: "A candidate whose vote requests arrive late does not become a second \
                          leader in the same term",
            steps: steered::SECOND_CANDIDATE_STEPS,
            time_limit_s: 300.0,
            run: |ctx| on_cluster(ctx, setup(3), steered::second_candidate),
            ..Test::DEFAULT
        },
        Test {
            id: "late-entries",
            course_name: "TestLateEntriesPlus",
            description: "A delayed AppendEntries request does not remove newer entries from the \
                          follower's log",
            steps: stale_state::LATE_ENTRIES_STEPS,
            run: |ctx| on_cluster(ctx, setup(3), stale_state::late_entries),
            ..Test::DEFAULT
        },
        Test {
            id: "returning-leader",
            course_name: "TestReturningLeaderPlus",
            description: "A leader that is elected a second time resets the `matchIndex` of each \
                          follower",
            steps: stale_state::RETURNING_LEADER_STEPS,
            time_limit_s: 300.0,
            run: |ctx| on_cluster(ctx, setup(5), stale_state::returning_leader),
            ..Test::DEFAULT
        },
        Test {
            id: "slow-state-machine",
            course_name: "TestSlowStateMachinePlus",
            description: "A state machine that applies commands slowly does not block the rest of \
                          Raft, so the leader stays the same",
            steps: slow::SLOW_STEPS,
            run: |ctx| on_cluster(ctx, setup(3), slow::slow_state_machine),
            ..Test::DEFAULT
        },
        Test {
            id: "killed-servers-end",
            course_name: "TestKilledServersEndPlus",
            description: "All threads of a server exit after the server is killed",
            steps: killed::KILLED_STEPS,
            run: |ctx| on_cluster(ctx, setup(3), killed::killed_servers_end),
            ..Test::DEFAULT
        },
        Test {
            id: "idle-servers-wait",
            course_name: "TestIdleServersWaitPlus",
            description: "The threads of idle servers sleep or block instead of busy-waiting",
            steps: idle::IDLE_STEPS,
            run: |ctx| on_cluster(ctx, setup(3), idle::idle_servers_wait),
            ..Test::DEFAULT
        },
        Test {
            id: "lost-ballots",
            course_name: "TestLostBallotsPlus",
            description: "Warns if candidates do not resend unanswered vote requests, or resend \
                          them without a pause",
            steps: ballots::LOST_BALLOTS_STEPS,
            run: |ctx| on_cluster(ctx, setup(3), ballots::lost_ballots),
            ..Test::DEFAULT
        },
        Test {
            id: "prompt-entries",
            course_name: "TestPromptEntriesPlus",
            description: "Warns if the leader waits for the next heartbeat before it sends new \
                          entries",
            steps: waste::PROMPT_STEPS,
            knobs: Some(LOW_LATENCY_NETWORK),
            run: |ctx| on_cluster(ctx, setup(3), waste::prompt_entries),
            ..Test::DEFAULT
        },
        Test {
            id: "entries-travel-once",
            course_name: "TestEntriesTravelOncePlus",
            description: "Warns if the leader resends entries while an earlier request with those \
                          entries is still in flight",
            steps: waste::ONCE_STEPS,
            knobs: Some(LOW_LATENCY_NETWORK),
            run: |ctx| on_cluster(ctx, setup(3), waste::entries_travel_once),
            ..Test::DEFAULT
        },
        Test {
            id: "absent-follower",
            course_name: "TestAbsentFollowerPlus",
            description: "Warns if the leader resends all missing entries to a disconnected \
                          follower too often",
            steps: waste::ABSENT_STEPS,
            run: |ctx| on_cluster(ctx, Setup::comp385(3), waste::absent_follower),
            ..Test::DEFAULT
        },
        Test {
            id: "waiting-calls",
            course_name: "TestWaitingCallsPlus",
            description: "Warns if a server keeps spawning threads for RPCs to a peer that does \
                          not reply",
            steps: waste::WAITING_STEPS,
            knobs: Some(HANGING_NETWORK),
            run: |ctx| on_cluster(ctx, Setup::comp385(3), waste::waiting_calls),
            ..Test::DEFAULT
        },
        Test {
            course_name: "TestKeptVotesPlus",
            description: "A server keeps its vote for the whole term, so it refuses a rival \
                          candidate whose request arrives long after the election",
            // The course's rules assume that a connected server gets its messages.
            run: |ctx| {
                on_cluster(
                    ctx,
                    Setup { demands: Demands::NONE, ..setup(3) },
                    kept_votes::kept_votes,
                )
            },
            ..kept_votes::TEST
        },
        crate::explore::RANDOM_SCENARIOS,
    ],
    ..crate::DEFAULT
};
