//! What servers hold, and how it gets there.

use super::*;

#[test]
fn what_was_acknowledged_stays() {
    let mut cluster = replicated();
    cluster.restart(2);
    violates(cluster.asks(2, 2, NOTHING), AcknowledgedEntriesStay, "its log is empty");

    let mut cluster = replicated();
    cluster.elect(2, 1, 2, at(2, 1)).unwrap();
    let started = Position { index: 2, term: 2 };
    let verdict = cluster.0.check_accepted_command(2, started, int_hash(9));
    violates(verdict, LeaderAppendOnly, "although its log ended with index 2 of term 1");
}

#[test]
fn a_refusal_is_fine_when_something_conflicting_came_meanwhile() {
    let mut cluster = replicated();
    // Server 1 has more than a majority holds, and leads on without it.
    cluster.answer(2, &append(1, 0, at(2, 1), &[1], 0), true).unwrap();
    cluster.elect(1, 0, 2, at(2, 1)).unwrap();
    let other = append(2, 1, at(2, 1), &[2], 0);
    cluster.0.check_sent_append(1, &other).unwrap();
    let ticket = cluster.0.begin_append(2, &other);
    // The entry of term 1 may be gone by now.
    cluster.answer(2, &append(2, 1, at(3, 2), &[2], 0), false).unwrap();
    cluster.end(2, ticket, &other, true).unwrap();
    cluster.answer(2, &append(2, 1, at(3, 2), &[2], 0), true).unwrap();
}

#[test]
fn what_conflicts_with_a_heartbeat_may_go() {
    let mut cluster = replicated();
    // Server 2 has an entry that no majority holds, and server 1 leads on with another one there.
    cluster.answer(2, &append(1, 0, at(2, 1), &[1], 0), true).unwrap();
    cluster.elect(1, 0, 2, at(2, 1)).unwrap();
    cluster.answer(0, &append(2, 1, at(2, 1), &[2], 0), true).unwrap();
    cluster.answer(2, &append(2, 1, at(2, 1), &[], 0), true).unwrap();
    cluster.answer(2, &append(2, 1, at(3, 2), &[], 0), false).unwrap();
    cluster.asks(2, 3, at(2, 1)).unwrap();
}

#[test]
fn entries_may_overtake_those_before_them() {
    let mut cluster = replicated();
    // Server 1 leads on without the second entry of server 2, and its second message comes first.
    cluster.answer(2, &append(1, 0, at(2, 1), &[1], 0), true).unwrap();
    cluster.elect(1, 0, 2, at(2, 1)).unwrap();
    let (first, second) = (append(2, 1, at(2, 1), &[2], 0), append(2, 1, at(3, 2), &[2], 0));
    for append in [&first, &second] {
        cluster.0.check_sent_append(1, append).unwrap();
    }
    let overtakes = cluster.0.begin_append(2, &second);
    let ticket = cluster.0.begin_append(2, &first);
    cluster.end(2, ticket, &first, true).unwrap();
    cluster.end(2, overtakes, &second, true).unwrap();
}

#[test]
fn a_leader_never_overwrites() {
    let mut cluster = replicated();
    violates(
        cluster.answer(1, &append(1, 0, NOTHING, &[1], 0), true).and_then(|()| {
            let started = Position { index: 2, term: 1 };
            cluster.0.check_accepted_command(0, started, int_hash(9))
        }),
        LeaderAppendOnly,
        "gives index 2 to two commands",
    );

    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, NOTHING).unwrap();
    cluster.0.check_accepted_command(0, Position { index: 1, term: 1 }, int_hash(9)).unwrap();
    violates(
        cluster.answer(1, &append(1, 0, NOTHING, &[1], 0), true),
        LeaderAppendOnly,
        "told a client that its command is at index 1, but has another one there",
    );
}

#[test]
fn a_follower_accepts_only_after_what_it_holds() {
    let mut cluster = replicated();
    cluster.0.check_sent_append(0, &append(1, 0, at(2, 1), &[1, 1], 0)).unwrap();
    violates(
        cluster.answer(2, &append(1, 0, at(4, 1), &[1], 0), true),
        LogMatching,
        "follows index 4 of term 1 from server 0, leader of term 1, although it was never sent",
    );
}

#[test]
fn what_comes_while_a_server_crashes_may_be_in_its_storage() {
    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, NOTHING).unwrap();
    let late = append(1, 0, NOTHING, &[1], 0);
    cluster.0.check_sent_append(0, &late).unwrap();
    let life = cluster.life(2);
    cluster.0.crashes(life);
    cluster.0.begins(life, &Request::Append(late));
    cluster.0.starts(Incarnation { number: 2, ..life });
    cluster.answer(2, &append(1, 0, at(1, 1), &[], 0), true).unwrap();

    let later = append(1, 0, at(1, 1), &[1], 0);
    cluster.0.check_sent_append(0, &later).unwrap();
    cluster.restart(2);
    cluster.0.begins(Incarnation { number: 2, ..life }, &Request::Append(later));
    let verdict = cluster.answer(2, &append(1, 0, at(2, 1), &[1], 0), true);
    violates(verdict, LogMatching, "although it was never sent that entry");
}

#[test]
fn a_server_holds_what_it_sent_as_leader() {
    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, NOTHING).unwrap();
    // Its client never learnt of this entry: the leader crashed first.
    cluster.answer(1, &append(1, 0, NOTHING, &[1], 0), true).unwrap();
    cluster.restart(0);
    cluster.elect(1, 2, 2, at(1, 1)).unwrap();
    cluster.answer(0, &append(2, 1, at(1, 1), &[], 0), true).unwrap();
}

#[test]
fn two_logs_that_differ_below_an_entry_they_share() {
    let mut cluster = replicated();
    cluster.elect(1, 2, 2, at(2, 1)).unwrap();
    violates(
        cluster.answer(2, &append(2, 1, at(1, 1), &[2, 1], 0), true),
        LeaderAppendOnly,
        "conflicts",
    );
    let mut cluster = replicated();
    let other = [EntrySeen { term: 1, command: text_hash("other") }];
    let append = Append { entries: other.to_vec(), ..append(1, 0, NOTHING, &[], 0) };
    violates(cluster.answer(2, &append, true), LogMatching, "different commands at index 1");
}

#[test]
fn an_entry_that_no_message_brought() {
    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, NOTHING).unwrap();
    cluster.answer(1, &append(1, 0, NOTHING, &[1], 0), true).unwrap();
    cluster.0.check_sent_append(0, &append(1, 0, at(1, 1), &[], 1)).unwrap();
    cluster.applies(0, 1).unwrap();
    violates(cluster.applies(2, 1), NothingButMessages, "applies 1 at index 1, but no message has");

    // Nor does it have it as a candidate, or as a leader that passes it on.
    violates(
        cluster.asks(2, 2, at(1, 1)),
        NothingButMessages,
        "up to index 1 of term 1, which it was",
    );
    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, NOTHING).unwrap();
    cluster.answer(1, &append(1, 0, NOTHING, &[1], 0), true).unwrap();
    cluster.elect(2, 0, 2, NOTHING).unwrap();
    let passed_on = append(2, 2, NOTHING, &[1, 2], 0);
    violates(
        cluster.0.check_sent_append(2, &passed_on),
        NothingButMessages,
        "sends index 1 of term 1",
    );
}

#[test]
fn an_entry_may_be_ones_own_before_that_is_seen() {
    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, NOTHING).unwrap();
    // It put a command into its log, crashed before it sent it, and comes back.
    cluster.restart(0);
    cluster.elect(0, 1, 2, at(1, 1)).unwrap();
    cluster.answer(1, &append(2, 0, NOTHING, &[1, 2], 0), true).unwrap();
}

#[test]
fn a_leader_knows_what_its_followers_acknowledged() {
    let mut cluster = replicated();
    let inner = |matched: [LogIndex; 2]| Inner {
        leads: true,
        current_term: 1,
        voted_for: Some(0),
        log: (1..=2).map(|i| EntrySeen { term: 1, command: int_hash(i) }).collect(),
        followers: (1..=2).zip(matched).collect(),
        ..Inner::default()
    };
    let look = |cluster: &mut Cluster, matched| {
        let before = cluster.0.known_state(0);
        cluster.0.inspected(cluster.life(0), before, Position::default(), &inner(matched))
    };
    look(&mut cluster, [0, 2]).unwrap();
    look(&mut cluster, [1, 2]).unwrap();
    look(&mut cluster, [0, 2]).unwrap();
    cluster.warns("for server 1 is 0, but it was 1 before");
    let too_much = "for server 2 is 3, but server 2 has acknowledged no more than index 2";
    violates(look(&mut cluster, [1, 3]), MatchIndex, too_much);
    // Two looks at a time may be told in the other order.
    let before = cluster.0.known_state(0);
    look(&mut cluster, [2, 2]).unwrap();
    cluster.0.inspected(cluster.life(0), before, Position::default(), &inner([1, 2])).unwrap();
}
