//! What is said besides the violation: what led to it, and what keeps a cluster from going on.

use super::*;
use crate::terms::Terms;

#[test]
fn a_violation_names_the_acknowledgements_of_its_majority() {
    let mut cluster = replicated();
    let violation = cluster.0.check_apply(1, 2, text(&"x")).expect_err("it is wrong");
    let told = cluster.0.events_leading_to(&violation);
    for words in [
        "server 0 leads term 1 with index 2 of term 1 in its own log, and counts itself",
        "server 1 acknowledges index 2 of term 1 to server 0, leader of term 1",
        "server 1 applies index 2",
    ] {
        assert_eq!(told.iter().filter(|line| line.ends_with(words)).count(), 1, "{told:#?}");
    }
}

#[test]
fn a_leader_that_leads_on_after_it_heard_of_a_later_term_is_named() {
    let mut cluster = replicated();
    let heard = |at| Some((3, 1, Duration::from_millis(at)));
    for told in &mut cluster.0.leaders.get_mut(&1).unwrap().sent_to {
        told.sent_at = Duration::from_millis(50);
    }
    cluster.0.servers[0].later_term_reply = heard(40);
    assert_eq!(cluster.0.ignores_a_later_term(), None, "it may not have noticed yet");
    cluster.0.servers[0].later_term_reply = heard(10);
    let told = "server 0 still leads term 1, although server 1 has answered it with term 3 (§5.1)";
    assert_eq!(cluster.0.ignores_a_later_term().as_deref(), Some(told));
}

const ALL: [ServerId; 3] = [0, 1, 2];

#[track_caller]
fn says(told: Option<String>, words: &str) {
    let told = told.unwrap_or_default();
    assert!(told.contains(words), "{words:?} is not in {told:?}");
}

impl Cluster {
    fn wait(&mut self, ms: u64) {
        self.0.set_time(self.0.history.now + Duration::from_millis(ms));
    }

    /// `voter` refuses `candidate`, whose log is empty, with a reply of the term `answered`.
    fn refuses(&mut self, voter: ServerId, candidate: ServerId, term: Term, answered: Term) {
        let reply = RequestVoteReply { term: answered, vote_granted: false };
        let args = ballot(candidate, term, NOTHING);
        self.0.check_vote_reply(self.life(voter), Terms::default(), &args, &reply).unwrap();
    }
}

#[test]
fn elections_that_nobody_wins_are_told() {
    let mut cluster = Cluster::new();
    let told = |cluster: &Cluster, term| cluster.0.elections_after(term);
    says(told(&cluster, 0), "none of servers 0, 1 and 2 has asked for votes");
    cluster.asks(0, 1, NOTHING).unwrap();
    says(told(&cluster, 0), "an election had no winner");
    cluster.asks(1, 1, NOTHING).unwrap();
    for term in [2, 3] {
        (0..3).for_each(|candidate| cluster.asks(candidate, term, NOTHING).unwrap());
    }
    says(told(&cluster, 0), "in 3 of 3 elections several servers stood, and split the votes");
    cluster.wait(3000);
    says(told(&cluster, 0), "nobody has stood for 3.0 s");
    assert_eq!(cluster.0.latest_election(), 3);
    assert_eq!(cluster.0.latest_winner(), None);
    cluster.elect(0, 1, 4, NOTHING).unwrap();
    assert_eq!((told(&cluster, 0), cluster.0.latest_winner()), (None, Some((0, 4))));
    cluster.restart(0);
    assert_eq!(cluster.0.latest_winner(), None);
}

#[test]
fn the_terms_of_a_server_that_is_cut_off_hide_no_election() {
    let mut cluster = Cluster::new();
    cluster.asks(2, 50, NOTHING).unwrap();
    cluster.wait(10);
    cluster.asks(0, 1, NOTHING).unwrap();
    cluster.refuses(1, 0, 1, 1);
    let told = cluster.0.why_nobody_leads(&[0, 1], Duration::from_millis(5));
    says(told, "in the only election a server that had not voted in that term refused");
}

#[test]
fn what_keeps_a_candidate_from_winning_is_told() {
    let mut cluster = Cluster::new();
    cluster.asks(0, 1, NOTHING).unwrap();
    cluster.refuses(1, 0, 1, 0);
    says(cluster.0.elections_after(0), "(last: 1 refused 0 in term 1)");
    // It had voted for itself.
    cluster.asks(1, 1, NOTHING).unwrap();
    says(cluster.0.elections_after(0), "an election had no winner");

    let mut cluster = Cluster::new();
    cluster.0.check_vote_request(cluster.life(0), &ballot(0, 1, NOTHING)).unwrap();
    cluster.0.record_asked_voter(0, 1, 1);
    says(cluster.0.elections_after(0), "(last: 0 did not ask 2)");
    for term in [3, 4] {
        cluster.asks(0, term, NOTHING).unwrap();
        cluster.refuses(1, 0, term, 1);
    }
    says(cluster.0.elections_after(0), "in 2 of 3 elections a server refused its vote with an ear");
    let alone = Checkers::new(1, true, false).elections_after(0);
    says(alone, "one server is a majority by itself");
}

#[test]
fn a_timer_that_keeps_candidates_from_winning_is_told() {
    let (mut late, mut hasty) = (Cluster::new(), Cluster::new());
    for term in 1..=4 {
        late.asks(0, term, NOTHING).unwrap();
        late.0.record_vote_received(late.life(0), 1, term - 1);
        let [candidate, voter] = [term as usize % 2, (term as usize + 1) % 2];
        hasty.asks(candidate, term, NOTHING).unwrap();
        hasty.votes(voter, candidate, term, NOTHING).unwrap();
        hasty.wait(15);
    }
    says(late.0.elections_after(0), "came back when the candidate was in a later term");
    says(hasty.0.elections_after(0), "server 0 stood for election 15 ms after it had voted");

    let mut cluster = replicated();
    cluster.0.servers[2].possible_entries = crate::server::PossibleEntries::default();
    cluster.0.servers[2].held_log = HeldLog::default();
    for term in [2, 3] {
        cluster.asks(2, term, NOTHING).unwrap();
        cluster.refuses(1, 2, term, term);
    }
    says(cluster.0.elections_after(1), "server 1 refused a candidate whose log may be older");
}

#[test]
fn a_leader_whose_timer_fires_is_told() {
    let mut cluster = Cluster::new();
    for term in 1..=4 {
        cluster.elect(0, 1, term, NOTHING).unwrap();
        cluster.wait(400);
    }
    let stall = cluster.0.stall(&ALL, Duration::ZERO).expect("a stall");
    assert_eq!(stall.since, Duration::from_millis(400));
    says(Some(stall.cause), "3 leaders were deposed, and 3 began the next election themselves");
    assert_eq!(cluster.0.stall(&[0], Duration::ZERO), None, "one server is no majority");
    cluster.wait(2000);
    assert_eq!(cluster.0.stall(&ALL, Duration::ZERO), None, "the last one has stayed");
}

#[test]
fn what_keeps_a_command_from_being_applied_is_told() {
    let told = |cluster: &Cluster, index, applied: &[ServerId]| {
        cluster.0.what_keeps(index, &ALL, applied, 0)
    };
    let mut cluster = Cluster::new();
    says(told(&cluster, 1, &[]), "has asked for votes");
    cluster.elect(0, 1, 1, NOTHING).unwrap();
    cluster.0.check_accepted_command(0, at(1, 1), int_hash(1)).unwrap();
    assert_eq!(told(&cluster, 1, &[]), None, "it has only just been elected");
    cluster.wait(100);
    cluster.answer(1, &append(1, 0, NOTHING, &[], 0), true).unwrap();
    says(told(&cluster, 1, &[]), "does not send index 1 to server 1");

    let mut cluster = replicated();
    says(told(&cluster, 2, &[]), "index 2 is on a majority: servers 1 and 2 acknowledged it");
    cluster.answer(1, &append(1, 0, at(2, 1), &[], 2), true).unwrap();
    says(told(&cluster, 2, &[0]), "server 1 has the entry and has not applied it");
    assert_eq!(told(&cluster, 2, &[0, 1]), None, "server 2 has not heard of it yet");

    let counts_replicas = {
        let mut cluster = replicated();
        cluster.answer(2, &append(1, 0, at(2, 1), &[], 2), true).unwrap();
        cluster.elect(1, 0, 2, at(2, 1)).unwrap();
        for to in [0, 2] {
            cluster.answer(to, &append(2, 1, at(2, 1), &[], 0), true).unwrap();
        }
        told(&cluster, 2, &[0, 2])
    };
    assert_eq!(counts_replicas, None, "server 1 waits for a command of its own term");

    let of_earlier_term = {
        let mut cluster = replicated();
        cluster.elect(1, 0, 2, at(2, 1)).unwrap();
        (0..3).filter(|to| *to != 1).for_each(|to| {
            cluster.answer(to, &append(2, 1, at(2, 1), &[], 0), true).unwrap();
        });
        told(&cluster, 3, &[])
    };
    assert_eq!(of_earlier_term, None, "the latest leader need not have it");

    let refused = append(1, 0, at(3, 1), &[1], 2);
    (0..5).for_each(|_| cluster.answer(2, &refused, false).unwrap());
    says(told(&cluster, 4, &[0, 1]), "5 times in a row by server 2, and still sends what follows");
    assert_eq!(cluster.0.stuck_after_snapshot(&[2]), None);

    cluster.0.leaders.get_mut(&1).unwrap().sent_to[2].last_snapshot =
        Some((at(3, 1), Duration::ZERO));
    assert!(told(&cluster, 4, &[0, 1]).is_some_and(|why| why.ends_with("in a row by server 2")));
    cluster.0.set_time(Duration::from_mins(1));
    let why = cluster.0.stuck_after_snapshot(&[2]);
    says(why, "got no answer, and has not been sent again for 60.0 s");
}
