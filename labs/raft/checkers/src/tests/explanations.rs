//! Tests the explanations that the checkers add to a failure. These describe the events that led to
//! a violation, or the reason why a cluster makes no progress.

use super::*;
use crate::refusals::WARNING_REFUSALS;
use crate::terms::Terms;
use protocol::hint::Explanation;

#[test]
fn violation_lists_the_acknowledgements_that_formed_the_majority() {
    let mut cluster = replicated_cluster();
    let violation = cluster.0.check_apply(1, 2, text_command(&"x")).expect_err("it is wrong");
    let events = cluster.0.events_leading_to(&violation);
    for words in [
        "server 0 is the leader of term 1 and stores index 2 of term 1, so it counts towards the \
         majority",
        "server 1 acknowledges the entries up to index 2 of term 1 to server 0, the leader of term \
         1",
        "server 1 applies index 2",
    ] {
        assert_eq!(events.iter().filter(|line| line.ends_with(words)).count(), 1, "{events:#?}");
    }
}

#[test]
fn checker_reports_a_leader_that_ignores_a_reply_with_a_higher_term() {
    let mut cluster = replicated_cluster();
    let heard = |millis| Some((3, 1, Duration::from_millis(millis)));
    for follower in &mut cluster.0.leaders.get_mut(&1).unwrap().sent_to {
        follower.sent_at = Duration::from_millis(50);
    }
    cluster.0.servers[0].later_term_reply = heard(40);
    assert_eq!(cluster.0.ignores_a_later_term(), None, "it may not have noticed yet");
    cluster.0.servers[0].later_term_reply = heard(10);
    let expected = "server 0 still acts as the leader of term 1, although it received a reply with \
                    the higher term 3 from server 1 (§5.1). Look at how a server changes its \
                    term and role";
    assert_eq!(cluster.0.ignores_a_later_term().unwrap().to_string(), expected);
}

const ALL_SERVERS: [ServerId; 3] = [0, 1, 2];

#[track_caller]
fn assert_explains(explanation: Option<Explanation>, expected: &str) {
    let actual = explanation.unwrap_or_default().to_string();
    assert!(actual.contains(expected), "{expected:?} is not in {actual:?}");
}

impl Cluster {
    fn wait(&mut self, ms: u64) {
        self.0.set_time(self.0.history.now + Duration::from_millis(ms));
    }

    /// Reports that `voter` refuses to vote for `candidate`, whose log is empty. The reply has the
    /// term `reply_term`.
    fn refuse_vote(&mut self, voter: ServerId, candidate: ServerId, term: Term, reply_term: Term) {
        let reply = RequestVoteReply { term: reply_term, vote_granted: false };
        let args = vote_request(candidate, term, EMPTY_LOG);
        self.0.check_vote_reply(self.incarnation(voter), Terms::default(), &args, &reply).unwrap();
    }
}

#[test]
fn checker_explains_why_no_candidate_won_an_election() {
    let mut cluster = Cluster::new();
    let explain = |cluster: &Cluster, term| cluster.0.elections_after(term);
    assert_explains(explain(&cluster, 0), "servers 0, 1 and 2 sent no RequestVote");
    cluster.request_votes(0, 1, EMPTY_LOG).unwrap();
    assert_explains(explain(&cluster, 0), "one election was held, but no candidate won");
    cluster.request_votes(1, 1, EMPTY_LOG).unwrap();
    for term in [2, 3] {
        (0..3).for_each(|candidate| cluster.request_votes(candidate, term, EMPTY_LOG).unwrap());
    }
    assert_explains(
        explain(&cluster, 0),
        "in 3 of 3 elections, several servers were candidates in the same term and split the votes",
    );
    cluster.wait(3000);
    assert_explains(explain(&cluster, 0), "no server has started a new election for 3.0 s");
    assert_eq!(cluster.0.latest_election(), 3);
    assert_eq!(cluster.0.latest_winner(), None);
    cluster.elect(0, 1, 4, EMPTY_LOG).unwrap();
    assert_eq!((explain(&cluster, 0), cluster.0.latest_winner()), (None, Some((0, 4))));
    cluster.restart(0);
    assert_eq!(cluster.0.latest_winner(), None);
}

#[test]
fn election_explanation_ignores_the_high_term_of_a_disconnected_server() {
    let mut cluster = Cluster::new();
    cluster.request_votes(2, 50, EMPTY_LOG).unwrap();
    cluster.wait(10);
    cluster.request_votes(0, 1, EMPTY_LOG).unwrap();
    cluster.refuse_vote(1, 0, 1, 1);
    let explanation = cluster.0.why_nobody_leads(&[0, 1], Duration::from_millis(5));
    assert_explains(
        explanation,
        "in the only election, a server that had not voted refused an up-to-date candidate",
    );
}

#[test]
fn checker_explains_elections_lost_to_refused_or_unsent_vote_requests() {
    let mut cluster = Cluster::new();
    cluster.request_votes(0, 1, EMPTY_LOG).unwrap();
    cluster.refuse_vote(1, 0, 1, 0);
    assert_explains(cluster.0.elections_after(0), "(server 1 refused server 0 in term 1");
    // Server 1 is also a candidate in term 1, so it refused because it had voted for itself.
    cluster.request_votes(1, 1, EMPTY_LOG).unwrap();
    assert_explains(cluster.0.elections_after(0), "one election was held, but no candidate won");

    let mut cluster = Cluster::new();
    cluster.0.check_vote_request(cluster.incarnation(0), &vote_request(0, 1, EMPTY_LOG)).unwrap();
    cluster.0.record_asked_voter(0, 1, 1);
    assert_explains(
        cluster.0.elections_after(0),
        "Most recently, server 0 sent no request to server 2",
    );
    cluster.request_votes(0, 2, EMPTY_LOG).unwrap();
    for term in [3, 4, 5] {
        cluster.request_votes(0, term, EMPTY_LOG).unwrap();
        cluster.refuse_vote(1, 0, term, 1);
    }
    assert_explains(
        cluster.0.elections_after(0),
        "in 3 of 5 elections, a server refused its vote and replied with a term lower than",
    );
    let alone = Checkers::new(1, true, false).elections_after(0);
    assert_explains(alone, "only one server, so that server's own vote is already a majority");
}

#[test]
fn explanation_does_not_blame_the_term_of_a_voter_if_the_candidate_skipped_terms() {
    let mut cluster = Cluster::new();
    cluster.request_votes(0, 6, EMPTY_LOG).unwrap();
    cluster.refuse_vote(1, 0, 6, 1);
    assert_explains(cluster.0.elections_after(0), "a new term, which must clear votedFor");
}

#[test]
fn checker_explains_elections_lost_to_bad_election_timers() {
    let (mut late, mut hasty) = (Cluster::new(), Cluster::new());
    for term in 1..=4 {
        late.request_votes(0, term, EMPTY_LOG).unwrap();
        late.0.record_vote_received(0, 1, term - 1);
        let [candidate, voter] = [term as usize % 2, (term as usize + 1) % 2];
        hasty.request_votes(candidate, term, EMPTY_LOG).unwrap();
        hasty.grant_vote(voter, candidate, term, EMPTY_LOG).unwrap();
        hasty.wait(15);
    }
    assert_explains(
        late.0.elections_after(0),
        "arrived only after the candidate had moved to a later term",
    );
    assert_explains(
        hasty.0.elections_after(0),
        "server 0 started an election only 15 ms after it voted",
    );

    let mut cluster = replicated_cluster();
    cluster.0.servers[2].possible_entries = crate::server::PossibleEntries::default();
    cluster.0.servers[2].held_log = HeldLog::default();
    for term in [2, 3] {
        cluster.request_votes(2, term, EMPTY_LOG).unwrap();
        cluster.refuse_vote(1, 2, term, term);
    }
    assert_explains(
        cluster.0.elections_after(1),
        "server 1 refused a candidate whose log may be out of date",
    );
}

#[test]
fn checker_reports_a_leader_that_keeps_starting_new_elections() {
    let mut cluster = Cluster::new();
    for term in [1, 2, 5, 8] {
        cluster.elect(0, 1, term, EMPTY_LOG).unwrap();
        cluster.wait(400);
    }
    let stall = cluster.0.stall(&ALL_SERVERS, Duration::ZERO).expect("a stall");
    assert_eq!(stall.since, Duration::from_millis(400));
    assert_explains(
        Some(stall.cause),
        "3 leaders were deposed by new elections. In 3 cases, the leader itself started the next \
         election",
    );
    assert_eq!(cluster.0.stall(&[0], Duration::ZERO), None, "one server is no majority");
    cluster.wait(2000);
    assert_eq!(cluster.0.stall(&ALL_SERVERS, Duration::ZERO), None, "the last one has stayed");
}

#[test]
fn checker_explains_why_a_command_was_not_applied() {
    let explain = |cluster: &Cluster, index, applied: &[ServerId]| {
        cluster.0.why_unapplied(index, &ALL_SERVERS, applied, Duration::ZERO)
    };
    let mut cluster = Cluster::new();
    assert_explains(explain(&cluster, 1, &[]), "sent no RequestVote");
    cluster.elect(0, 1, 1, EMPTY_LOG).unwrap();
    cluster.0.check_accepted_command(0, position(1, 1), int_hash(1)).unwrap();
    assert_eq!(explain(&cluster, 1, &[]), None, "it has only just been elected");
    cluster.wait(100);
    cluster.deliver(1, &append_request(1, 0, EMPTY_LOG, &[], 0), true).unwrap();
    assert_explains(explain(&cluster, 1, &[]), "does not send the entry at index 1 to server 1");

    let mut cluster = replicated_cluster();
    assert_explains(
        explain(&cluster, 2, &[]),
        "a majority stores the entry at index 2: servers 1 and 2 acknowledged it",
    );
    cluster.deliver(1, &append_request(1, 0, position(2, 1), &[], 2), true).unwrap();
    assert_explains(explain(&cluster, 2, &[0]), "server 1 stored that entry and did not apply it");
    assert_eq!(explain(&cluster, 2, &[0, 1]), None, "server 2 has not heard of it yet");

    let counts_replicas = {
        let mut cluster = replicated_cluster();
        cluster.deliver(2, &append_request(1, 0, position(2, 1), &[], 2), true).unwrap();
        cluster.elect(1, 0, 2, position(2, 1)).unwrap();
        for to in [0, 2] {
            cluster.deliver(to, &append_request(2, 1, position(2, 1), &[], 0), true).unwrap();
        }
        explain(&cluster, 2, &[0, 2])
    };
    assert_eq!(counts_replicas, None, "server 1 waits for a command of its own term");

    let of_earlier_term = {
        let mut cluster = replicated_cluster();
        cluster.elect(1, 0, 2, position(2, 1)).unwrap();
        (0..3).filter(|to| *to != 1).for_each(|to| {
            cluster.deliver(to, &append_request(2, 1, position(2, 1), &[], 0), true).unwrap();
        });
        explain(&cluster, 3, &[])
    };
    assert_eq!(of_earlier_term, None, "the latest leader need not have it");

    let refused = append_request(1, 0, position(3, 1), &[1], 2);
    (0..5).for_each(|_| cluster.deliver(2, &refused, false).unwrap());
    assert_explains(
        explain(&cluster, 4, &[0, 1]),
        "server 2 rejected 5 AppendEntries requests in a row from server 0, the leader of term 1. \
         The leader keeps resending the entries after",
    );
    assert_eq!(cluster.0.stuck_after_snapshot(&[2]), None);

    cluster.0.leaders.get_mut(&1).unwrap().sent_to[2].last_snapshot =
        Some((position(3, 1), Duration::ZERO));
    let rejections =
        "server 2 rejected 5 AppendEntries requests in a row from server 0, the leader of term 1";
    assert!(explain(&cluster, 4, &[0, 1]).is_some_and(|reason| reason.facts.ends_with(rejections)));
    cluster.0.set_time(Duration::from_mins(1));
    let reason = cluster.0.stuck_after_snapshot(&[2]);
    assert_explains(
        reason,
        "but received no reply. The leader has not resent the snapshot for 60.0 s",
    );
}

#[test]
fn checker_warns_once_about_a_request_that_is_refused_thousands_of_times() {
    let mut cluster = replicated_cluster();
    let request = Request::Append(append_request(1, 0, position(9, 1), &[], 0));
    let reply = crate::Reply::Append(AppendEntriesReply { term: 1, success: false, next_index: 0 });
    let refuse = |cluster: &mut Cluster, times| {
        let follower = cluster.incarnation(2);
        (0..times).for_each(|_| cluster.0.handled(follower, 0, &request, &reply).unwrap());
    };
    refuse(&mut cluster, WARNING_REFUSALS - 1);
    assert_eq!(cluster.0.take_warnings(), []);
    refuse(&mut cluster, 2 * WARNING_REFUSALS);
    cluster.assert_warning(
        "server 2 refused the same AppendEntries request from server 0 (term 1, prevLogIndex 9) \
         at least 2000 times",
    );
}
