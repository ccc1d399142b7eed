//! The `p2unit` suite of COMP385, which contains white-box tests of a single Raft server.
//!
//! Each test builds a server in a given state, without peers or threads. The test then calls the
//! server's functions directly, and checks the replies and the new state.
//!
//! If a published test of the course is stricter or more lenient than the Raft paper, this suite
//! follows the paper, and the test's description mentions the difference. The course states that it
//! has no tests of RequestVote or of the election timer. This suite adds such tests in the same
//! style.
//!
//! | module | contents |
//! | --- | --- |
//! | `fixtures` | short constructors for servers, logs and messages |
//! | `recorded` | a server wrapper that records the initial state and all calls |
//! | `describe` | descriptions of states, requests and replies for failure messages |
//! | `expect` | checks that report the expected and the actual value |
//! | `rules` | the Raft rule that is shown for each failed check |
//! | `append` | tests of how a follower handles AppendEntries |
//! | `replies` | tests of how a leader handles the replies to AppendEntries |
//! | `commit` | tests of how a leader advances its commit index |
//! | `vote` | tests of how a server handles RequestVote |
//! | `election` | tests of how a candidate requests and counts votes |
//! | `timer` | tests of which calls restart the election timer |
//! | `random_cases` | randomly generated cases, which are compared with Figure 2 |
//! | `figure2` | a model implementation of Figure 2 of the paper |

mod append;
mod commit;
mod describe;
mod election;
mod expect;
mod figure2;
mod fixtures;
mod random_cases;
mod recorded;
mod replies;
mod rules;
mod timer;
mod vote;

use labapi::Contract;
use labkit::Suite;
use labkit::suite::test;
use raft_api::object::Internals;

/// The `p2unit` suite. The course's tests come first, in their original order, followed by the
/// toolkit's additional tests.
pub const SUITE: Suite = Suite {
    id: "p2unit",
    title: "Raft Part 2: unit tests",
    course: "COMP385",
    budget_s: 60.0,
    together: Some(crate::COMP385_RAFT),
    needs: Some(Internals::KIND),
    knobs: labrpc::Knobs::comp385(),
    tests: &[
        append::OLD_TERM,
        append::NEW_TERM,
        append::EMPTY_LOG,
        append::BASIC,
        append::LONG_PREV_INDEX,
        append::LONGER_LOG,
        append::CONFLICT_ONE,
        append::CONFLICT_TWO,
        append::CONFLICT_THREE,
        replies::NO_OP,
        replies::STOPS_LEADING,
        replies::SUCCESS_UPDATE_INDICES,
        replies::FAILURE_UPDATE_INDICES,
        commit::UPDATE_COMMIT_INDEX,
        append::REPEATED_REQUEST,
        append::OVERTAKEN_REQUEST,
        append::HEARTBEAT_KEEPS_LOG,
        append::HEARTBEAT_CONFLICT,
        append::HEARTBEAT_LONG_PREV_INDEX,
        append::COMMIT_LAST_NEW,
        append::COMMIT_NEVER_BACK,
        append::CANDIDATE_STEPS_DOWN,
        replies::OLDER_REQUEST,
        replies::LATE_SUCCESS,
        replies::LATE_FAILURE,
        replies::STALE_TERM,
        replies::NOT_LEADING,
        vote::GRANTED,
        vote::OLD_TERM,
        vote::NEW_TERM,
        vote::ALREADY_VOTED,
        vote::SAME_CANDIDATE,
        vote::OLDER_LAST_TERM,
        vote::NEWER_LAST_TERM,
        vote::SHORTER_LOG,
        vote::SAME_LOG,
        vote::LEADER_STEPS_DOWN,
        election::START_ELECTION,
        election::FIRST_ELECTION,
        election::MAJORITY,
        election::SAME_VOTER,
        election::VOTES_REFUSED,
        election::HIGHER_TERM,
        election::STALE_TERM,
        election::NO_LONGER_CANDIDATE,
        timer::APPEND_ENTRIES,
        timer::APPEND_ENTRIES_REFUSED,
        timer::APPEND_ENTRIES_OLD_TERM,
        timer::VOTE_GRANTED,
        timer::VOTE_REFUSED,
        timer::VOTE_REFUSED_NEW_TERM,
        timer::VOTE_OLD_TERM,
        timer::ELECTION,
        timer::BALLOT_REPLY,
        timer::RANDOM_TIMEOUTS,
        random_cases::APPEND_ENTRIES,
        random_cases::REQUEST_VOTE,
        random_cases::APPEND_REPLY,
    ],
    ..Suite::DEFAULT
};

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn suite_starts_with_the_fourteen_original_course_tests() {
        let names: Vec<_> = SUITE.tests.iter().map(|test| test.course_name).collect();
        assert_eq!(names[0], "TestAppendEntriesOldTermP2Unit");
        assert_eq!(names[13], "TestUpdateCommitIndexP2Unit");
        assert!(names.iter().all(|name| name.starts_with("Test") && name.ends_with("P2Unit")));
    }

    #[test]
    fn test_names_and_ids_are_unique() {
        let ids: BTreeSet<_> = SUITE.tests.iter().map(|test| test.id).collect();
        let names: BTreeSet<_> = SUITE.tests.iter().map(|test| test.course_name).collect();
        assert_eq!((ids.len(), names.len()), (SUITE.tests.len(), SUITE.tests.len()));
    }
}
