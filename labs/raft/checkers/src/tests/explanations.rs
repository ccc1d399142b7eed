//! What is said besides the violation: what led to it, and what keeps a cluster from going on.

use super::*;
use crate::terms::Terms;

#[test]
fn a_violation_names_the_acknowledgements_of_its_majority() {
    let mut cluster = replicated();
    let violation = cluster.0.applies(1, 2, text(&"x")).expect_err("it is wrong");
    let told = cluster.0.leading_to(&violation);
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
    for told in &mut cluster.0.leaders.get_mut(&1).unwrap().told {
        told.at = Duration::from_millis(50);
    }
    cluster.0.servers[0].later_term = heard(40);
    assert_eq!(cluster.0.ignores_a_later_term(), None, "it may not have noticed yet");
    cluster.0.servers[0].later_term = heard(10);
    let told = "server 0 still leads term 1, although server 1 has answered it with term 3 (§5.1)";
    assert_eq!(cluster.0.ignores_a_later_term().as_deref(), Some(told));
}

#[test]
fn elections_that_nobody_wins_are_told() {
    let mut cluster = Cluster::new();
    let told = |cluster: &Cluster, term| cluster.0.elections_after(term);
    assert_eq!(told(&cluster, 0).as_deref(), Some("nobody has stood for election"));
    cluster.asks(0, 1, NOTHING).unwrap();
    assert_eq!(told(&cluster, 0).as_deref(), Some("an election had no winner"));
    cluster.asks(1, 1, NOTHING).unwrap();
    for term in [2, 3] {
        (0..3).for_each(|candidate| cluster.asks(candidate, term, NOTHING).unwrap());
    }
    let split = "in 3 of 3 elections several servers stood, and split the votes";
    assert_eq!(told(&cluster, 0).as_deref(), Some(split));
    assert_eq!(cluster.0.latest_election(), 3);
    assert_eq!(cluster.0.latest_winner(), None);
    cluster.elect(0, 1, 4, NOTHING).unwrap();
    assert_eq!((told(&cluster, 0), cluster.0.latest_winner()), (None, Some((0, 4))));
    assert_eq!(told(&cluster, 4).as_deref(), Some("nobody has stood for election"));
    cluster.restart(0);
    assert_eq!(cluster.0.latest_winner(), None);
}

#[test]
fn what_keeps_a_candidate_from_winning_is_told() {
    let mut cluster = Cluster::new();
    cluster.asks(0, 1, NOTHING).unwrap();
    cluster.0.refuses_vote(1, 1, 0, NOTHING);
    let refused = "in the only election a server that had not voted refused a candidate whose log \
                   was as up to date as its own";
    assert_eq!(cluster.0.elections_after(0).as_deref(), Some(refused));
    // It had voted for itself.
    cluster.asks(1, 1, NOTHING).unwrap();
    let told = cluster.0.elections_after(0);
    assert_eq!(told.as_deref(), Some("an election had no winner"));

    let mut cluster = Cluster::new();
    cluster.0.asks_for_votes(cluster.life(0), &ballot(0, 1, NOTHING)).unwrap();
    cluster.0.asks(0, 1, 1);
    let unasked = "in the only election not every server was asked for its vote";
    assert_eq!(cluster.0.elections_after(0).as_deref(), Some(unasked));

    let reply = RequestVoteReply { term: 1, vote_granted: false };
    cluster.asks(0, 2, NOTHING).unwrap();
    cluster.asks(0, 3, NOTHING).unwrap();
    for term in [2, 3] {
        cluster
            .0
            .ballot(cluster.life(1), Terms::default(), &ballot(0, term, NOTHING), &reply)
            .unwrap();
    }
    let left_alone = "in 2 of 3 elections a server that was asked for its vote did not enter the \
                      candidate's term (§5.1)";
    assert_eq!(cluster.0.elections_after(0).as_deref(), Some(left_alone));
    let alone = Checkers::new(1, true, false).elections_after(0);
    assert_eq!(alone.as_deref(), Some("one server is a majority by itself"));
}

#[test]
fn what_keeps_a_command_from_being_applied_is_told() {
    const ALL: [ServerId; 3] = [0, 1, 2];
    let told = |cluster: &Cluster, index, applied: &[ServerId]| {
        cluster.0.what_keeps(index, &ALL, applied, 0).unwrap_or_default()
    };
    let mut cluster = Cluster::new();
    assert_eq!(told(&cluster, 1, &[]), "nobody has stood for election");
    cluster.elect(0, 1, 1, NOTHING).unwrap();
    let started = Position { index: 1, term: 1 };
    cluster.0.leader_accepts(0, started, int_hash(1)).unwrap();
    assert_eq!(told(&cluster, 1, &[]), "", "it has only just been elected");
    cluster.answer(1, &append(1, 0, NOTHING, &[], 0), true).unwrap();
    let unsent = "server 0, which leads term 1, has not sent it to server 1: its messages go up to \
                  index 0";
    assert_eq!(told(&cluster, 1, &[]), unsent);

    let mut cluster = replicated();
    let uncommitted = "a majority has acknowledged it to server 0, which leads term 1 and does not \
                       commit it";
    assert_eq!(told(&cluster, 2, &[]), uncommitted);
    cluster.answer(1, &append(1, 0, at(2, 1), &[], 2), true).unwrap();
    let idle = "server 1 holds it, knows that it is committed, and does not apply it";
    assert_eq!(told(&cluster, 2, &[0]), idle);
    assert_eq!(told(&cluster, 2, &[0, 1]), "", "server 2 has not heard of it yet");

    let counts_replicas = {
        let mut cluster = replicated();
        cluster.answer(2, &append(1, 0, at(2, 1), &[], 2), true).unwrap();
        cluster.elect(1, 0, 2, at(2, 1)).unwrap();
        for to in [0, 2] {
            cluster.answer(to, &append(2, 1, at(2, 1), &[], 0), true).unwrap();
        }
        told(&cluster, 2, &[0, 2])
    };
    assert_eq!(counts_replicas, "", "server 1 waits for a command of its own term");

    let of_earlier_term = {
        let mut cluster = replicated();
        cluster.elect(1, 0, 2, at(2, 1)).unwrap();
        (0..3).filter(|to| *to != 1).for_each(|to| {
            cluster.answer(to, &append(2, 1, at(2, 1), &[], 0), true).unwrap();
        });
        told(&cluster, 3, &[])
    };
    assert_eq!(of_earlier_term, "", "the latest leader need not have it");

    let refused = append(1, 0, at(3, 1), &[1], 2);
    (0..5).for_each(|_| cluster.answer(2, &refused, false).unwrap());
    assert!(told(&cluster, 4, &[0, 1]).contains("server 2, which has refused its last 5 messages"));
    assert!(told(&cluster, 4, &[0, 1]).ends_with("where their logs diverge"));
    assert_eq!(cluster.0.stuck_after_snapshot(&[2]), None);

    cluster.0.leaders.get_mut(&1).unwrap().told[2].snapshot = Some((at(3, 1), Duration::ZERO));
    assert!(told(&cluster, 4, &[0, 1]).ends_with("its last 5 messages"));
    cluster.0.set_time(Duration::from_mins(1));
    let why = cluster.0.stuck_after_snapshot(&[2]).unwrap();
    assert!(why.contains("got no answer, and has not been sent again for 60.0 s"), "{why}");
}
