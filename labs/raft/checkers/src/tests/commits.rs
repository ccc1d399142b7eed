//! What is committed, and who may apply it.

use super::*;

#[test]
fn a_majority_of_an_entry_of_the_leaders_own_term_commits() {
    let mut cluster = replicated();
    cluster.applies(0, 1).unwrap();
    cluster.answer(1, &append(1, 0, at(2, 1), &[], 2), true).unwrap();
    cluster.applies(1, 1).unwrap();
    let wanting = "no other server has acknowledged it to server 0, leader of term 1";
    violates(cluster.applies(1, 3), CommitRule, wanting);

    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, NOTHING).unwrap();
    cluster.0.check_sent_append(0, &append(1, 0, NOTHING, &[1], 0)).unwrap();
    violates(cluster.applies(0, 1), CommitRule, "server 0 applies index 1");
    violates(
        cluster.answer(1, &append(1, 0, NOTHING, &[1], 1), true),
        CommitRule,
        "says that index 1 is committed",
    );
}

#[test]
fn an_entry_commits_although_the_leaders_later_ones_were_sent_first() {
    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, NOTHING).unwrap();
    cluster.0.check_sent_append(0, &append(1, 0, at(2, 1), &[1], 0)).unwrap();
    cluster.answer(1, &append(1, 0, NOTHING, &[1], 0), true).unwrap();
    cluster.applies(0, 1).unwrap();
}

/// Figure 8 of the paper, (c): the entry of term 2 is on a majority, and the leader of term 4 must
/// not count that.
#[test]
fn replicas_of_an_older_terms_entry_do_not_commit() {
    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 2, NOTHING).unwrap();
    cluster.0.check_sent_append(0, &append(2, 0, NOTHING, &[2], 0)).unwrap();
    cluster.elect(0, 2, 4, at(1, 2)).unwrap();
    cluster.answer(2, &append(4, 0, NOTHING, &[2], 0), true).unwrap();
    let committed = append(4, 0, at(1, 2), &[4], 1);
    violates(
        cluster.0.check_sent_append(0, &committed),
        CommitRule,
        "only together with an entry of term 4",
    );

    let honest = append(4, 0, at(1, 2), &[4], 0);
    cluster.answer(2, &honest, true).unwrap();
    cluster.answer(2, &append(4, 0, at(2, 4), &[], 2), true).unwrap();
}

#[test]
fn a_leader_without_what_was_committed_before() {
    let mut cluster = replicated();
    cluster.answer(1, &append(1, 0, at(2, 1), &[], 2), true).unwrap();
    // Nobody looks into the logs of those who vote, for what they hold is not known.
    for server in 0..3 {
        cluster.0.servers[server].held_log = HeldLog::default();
    }
    violates(cluster.elect(1, 2, 2, at(1, 1)), LeaderCompleteness, "without index 2 of term 1");
}

#[test]
fn another_command_than_the_one_committed() {
    let mut cluster = replicated();
    let verdict = cluster.0.check_apply(1, 2, text(&"x"));
    violates(verdict, StateMachineSafety, "a majority holds another command");
}

/// `servers 3; until 0.826s; 0.823 submit; 0.825 crash leader`, and what comes after it.
#[test]
fn an_entry_that_its_leader_lost_gives_way_to_one_of_a_later_term() {
    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, NOTHING).unwrap();
    cluster.0.check_accepted_command(0, Position { index: 1, term: 1 }, int_hash(1)).unwrap();
    // It sends the entry before it has stored it, and crashes: two of three seem to hold it.
    cluster.answer_is_lost(1, &append(1, 0, NOTHING, &[1], 0), true).unwrap();
    cluster.restart(0);
    cluster.elect(2, 0, 2, NOTHING).unwrap();
    cluster.answer(0, &other(), true).unwrap();
    cluster.0.check_apply(2, 1, text(&"other")).unwrap();
    cluster.answer(1, &Append { commit: 1, ..other() }, true).unwrap();
    cluster.0.check_apply(1, 1, text(&"other")).unwrap();
}

/// The entry of term 2 that the leader of that term, server 2, sends as the first.
fn other() -> Append {
    let command = text_hash("other");
    Append { entries: vec![EntrySeen { term: 2, command }], ..append(2, 2, NOTHING, &[], 0) }
}

#[test]
fn an_older_leaders_entry_does_not_come_back() {
    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, NOTHING).unwrap();
    cluster.0.check_sent_append(0, &append(1, 0, NOTHING, &[1, 1], 0)).unwrap();
    let late = append(1, 0, NOTHING, &[1, 1], 0);
    let ticket = cluster.0.begin_append(1, &late);
    cluster.restart(0);
    cluster.elect(2, 0, 2, NOTHING).unwrap();
    cluster.answer(0, &other(), true).unwrap();
    // Server 1 has not heard of term 2 yet.
    cluster.end(1, ticket, &late, true).unwrap();
    cluster.0.check_apply(2, 1, text(&"other")).unwrap();
}

#[test]
fn a_commit_that_nobody_told() {
    let mut cluster = replicated_among(5);
    cluster.0.check_sent_append(0, &append(1, 0, at(2, 1), &[], 2)).unwrap();
    cluster.applies(0, 2).unwrap();
    violates(
        cluster.applies(1, 1),
        NothingButMessages,
        "it can only know that nothing is committed yet",
    );
    cluster.answer(1, &append(1, 0, at(2, 1), &[], 1), true).unwrap();
    cluster.applies(1, 1).unwrap();
    violates(cluster.applies(1, 2), NothingButMessages, "entries up to index 1 are committed");
}

#[test]
fn what_followers_say_counts_when_the_leader_hears_it() {
    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, NOTHING).unwrap();
    cluster.answer_is_lost(1, &append(1, 0, NOTHING, &[1], 0), true).unwrap();
    violates(cluster.applies(0, 1), CommitRule, "it can only know that nothing is committed yet");
    let claim = append(1, 0, at(1, 1), &[], 1);
    violates(
        cluster.0.check_sent_append(0, &claim),
        CommitRule,
        "it can only know that nothing is committed yet",
    );
    let life = cluster.life(0);
    cluster.0.record_ack_received(life, 1, 1, 1);
    cluster.0.check_sent_append(0, &claim).unwrap();
    cluster.applies(0, 1).unwrap();
}

/// The logs of the leaders of the terms from 1 on, as terms of their entries: each leader keeps a
/// part of the log of the one before, and adds entries of its own.
fn logs() -> impl Strategy<Value = Vec<Vec<Term>>> {
    prop::collection::vec((0..6usize, 1..4usize), 1..6).prop_map(|leaders| {
        let mut log: Vec<Term> = Vec::new();
        let grow = |(term, (kept, added)): (Term, (usize, usize))| {
            log.truncate(kept);
            log.extend(std::iter::repeat_n(term, added));
            log.clone()
        };
        (1..).zip(leaders).map(grow).collect()
    })
}

proptest! {
    /// Each leader seems to have a majority, with its own copy. What can be committed is in the log
    /// of the latest, in whatever order that is seen.
    #[test]
    fn the_latest_leader_with_a_majority_decides(
        (logs, order) in logs().prop_flat_map(|logs| {
            let order: Vec<usize> = (0..logs.len()).collect();
            (Just(logs), Just(order).prop_shuffle())
        })
    ) {
        let mut state = Checkers::new(3, true, false);
        for (term, log) in (1..).zip(&logs) {
            let append = append(term, 0, NOTHING, log, 0);
            state.entry_tree.record_entries(0, NOTHING, &append.entries, |_, _| ()).unwrap();
            let leader = Leader::new(0, 3, None, Duration::ZERO);
            let leader = Leader { log: ObservedLog { end: append.last(), ..leader.log }, ..leader };
            state.leaders.insert(term, leader);
        }
        let mut latest = 0;
        for leader in order {
            let term = leader as Term + 1;
            state.record_ack(1, term, append(term, 0, NOTHING, &logs[leader], 0).last());
            latest = latest.max(leader);
            prop_assert_eq!(state.commits.terms(), logs[latest].clone());
            for index in 1..=state.commits.last_committable() {
                prop_assert_eq!(state.commits.majority_of(index).len(), 2);
            }
        }
    }
}
