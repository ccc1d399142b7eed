//! Tests the checkers with extreme terms, indices and server IDs, such as `u64::MAX`.

use super::*;
use crate::{AppliedLog, Install, Reply, Unread, Violation};

fn extreme_number() -> impl Strategy<Value = u64> {
    let near = |end: u64| end - 2..=end;
    prop_oneof![8 => 0..4_u64, 2 => near(u64::MAX), 1 => near(1 << 63), 1 => near(1 << 32)]
}

fn build_request(
    kind: u8,
    from: ServerId,
    [term, index, prev_term, other]: [u64; 4],
) -> Request<'static> {
    let (last, leader) = (position(index, prev_term), other as usize);
    let entries = vec![EntrySeen { term, command: 1 }, EntrySeen { term: other, command: 2 }];
    match kind {
        0 => Request::Vote(vote_request(from, term, last)),
        1 => Request::Vote(vote_request(leader, term, last)),
        2 => Request::Append(Append {
            term,
            leader,
            prev: last,
            entries,
            commit: 0,
            placement: Placement::Defined,
        }),
        3 => Request::Append(Append {
            term,
            leader,
            prev: last,
            entries: vec![],
            commit: other,
            placement: Placement::Defined,
        }),
        _ => Request::Install(Install { term, leader, last, chunk: None, is_whole: true }),
    }
}

/// Reports one event to the checkers, even if they have already found a violation. `kind` selects
/// the type of the event, and `numbers` supplies its terms and indices.
fn report_event(
    cluster: &mut Cluster,
    kind: u8,
    from: ServerId,
    numbers: [u64; 6],
) -> SafetyResult {
    let [term, index, prev_term, other, reply_term, next_index] = numbers;
    let (sender, receiver) = (cluster.incarnation(from), cluster.incarnation((from + 1) % 3));
    let checkers = &mut cluster.0;
    match kind {
        0..5 => {
            let request = build_request(kind, from, [term, index, prev_term, other]);
            let success = next_index != 0;
            let reply = match request {
                Request::Vote(_) => {
                    Reply::Vote(RequestVoteReply { term: reply_term, vote_granted: success })
                }
                _ => Reply::Append(AppendEntriesReply { term: reply_term, success, next_index }),
            };
            let send_result = checkers.sent(sender, receiver.server, &request);
            let ticket = checkers.begins(receiver, &request);
            let handle_result = checkers.handled(receiver, ticket, &request, &reply);
            checkers.returned(sender, receiver.server, &(&request).into(), &reply);
            send_result.and(handle_result)
        }
        5 => checkers.state(sender, 0, term, other != 0),
        6 => checkers.accepted(sender, 0, position(index, term), other),
        7 => checkers.applied(sender, index, Command { hash: other, shown: &other }),
        8 => checkers.restored(sender, index),
        _ => {
            checkers.unread_comes(from, receiver.server, "Raft.Own", &Unread::Opaque(other));
            Ok(())
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 3000,
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    #[ignore = "slow"]
    fn checkers_do_not_overflow_on_extreme_terms_or_indices(
        is_tapped: bool,
        events in prop::collection::vec(
            (0..10_u8, 0..3_usize, [(); 6].map(|()| extreme_number())),
            1..20,
        ),
    ) {
        let mut cluster = replicated_cluster();
        (cluster.0.sees_traffic, cluster.0.takes_snapshots) = (is_tapped, true);
        for (kind, from, numbers) in events {
            let verdict = report_event(&mut cluster, kind, from, numbers);
            if kind < 7 && numbers[0] >= 1 << 63 {
                let violation = verdict.as_ref().expect_err("no run reaches that term");
                prop_assert_eq!(&violation.servers, &[from]);
            }
            if let Err(violation) = verdict {
                prop_assert!(!cluster.0.failure(&violation).message.is_empty());
            }
            prop_assert!(cluster.0.count_candidacies(from, 0..=Term::MAX) <= Some(20));
        }
    }

    #[test]
    fn applied_log_can_skip_to_an_extreme_index_without_a_panic(
        skipped in extreme_number(),
        index in extreme_number(),
    ) {
        let mut log = AppliedLog::new(1);
        log.skip_to(0, skipped);
        let is_taken = log.record(0, index, &7).is_ok();
        prop_assert_eq!(log.at(index).is_some(), is_taken);
    }
}

#[test]
fn checker_blames_the_sender_for_a_log_index_that_underflowed() {
    let mut cluster = replicated_cluster();
    let request = build_request(2, 0, [1, u64::MAX, 1, 1]);
    let sent = cluster.0.sent(cluster.incarnation(0), 1, &request);
    let failure = cluster.0.failure(&sent.expect_err("it is wrong"));
    assert_eq!(failure.title(), "check failed (course rule: numbering)");
    assert!(
        failure
            .message
            .starts_with("server 0 used log index 18446744073709551615, which is impossibly large")
    );
}

#[test]
fn violation_with_an_unknown_server_id_is_reported_without_a_panic() {
    let violation = Violation::new(Property::LogMatching, "the logs differ".to_owned());
    let failure = replicated_cluster().0.failure(&violation.servers([1, 3]).terms([1]));
    assert!(failure.message.starts_with("the logs differ"), "{}", failure.message);
}
