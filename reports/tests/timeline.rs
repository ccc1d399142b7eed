//! Tests `Timeline`, the model from which the HTML report draws the events of a run.

use std::fs;

use proptest::prelude::*;
use protocol::trace::TraceEvent;
use reports::Timeline;
use reports::timeline::file::Payload;
use reports::timeline::{AbsenceCause, EVENT_CAP, Fate, Kind, RoleName};

use crate::traces::{TraceWriter, long_trace, sample_trace};

/// Returns the timeline's events of the given `kind`. Each tuple has the time, server, peer,
/// duration, delivery status and text of an event.
fn events_of_kind(timeline: &Timeline, kind: Kind) -> Vec<(u64, i32, i32, u64, Fate, &str)> {
    let events = &timeline.events;
    let mut at_us = timeline.start_us;
    let mut matches = Vec::new();
    for i in 0..events.len() {
        at_us += events.after_us[i];
        if events.kind[i] == kind {
            let text = events.texts[events.text[i] as usize].as_str();
            let (server, peer) = (events.server[i], events.peer[i]);
            matches.push((at_us, server, peer, events.takes_us[i], events.fate[i], text));
        }
    }
    matches
}

#[test]
fn timeline_records_whether_each_message_was_delivered() {
    let timeline = Timeline::from_trace(&sample_trace(3));
    let votes = events_of_kind(&timeline, Kind::AskVote);
    let way = |(_, from, to, takes_us, fate, _): &(u64, i32, i32, u64, Fate, &str)| {
        (*from, *to, *takes_us, *fate)
    };
    let ways: Vec<_> = votes.iter().map(way).collect();
    assert_eq!(ways[..2], [(1, 0, 5, Fate::Arrives), (1, 2, 5, Fate::Arrives)]);
    let lost =
        events_of_kind(&timeline, Kind::Accept).into_iter().find(|event| event.4 == Fate::Lost);
    assert_eq!(lost.map(|event| (event.1, event.2)), Some((0, 1)), "the answer of call 200");
    let appends = events_of_kind(&timeline, Kind::Append);
    let last = appends.last().expect("an append");
    assert_eq!((last.2, last.4), (2, Fate::Unreachable));
    assert!(last.5.contains("unreachable: 2"), "{last:?}");
    assert_eq!(events_of_kind(&timeline, Kind::Idle).len(), 9, "heartbeats without news");
    assert_eq!(events_of_kind(&timeline, Kind::Apply).len(), 1);
    assert_eq!(events_of_kind(&timeline, Kind::LogWarn).len(), 1);
}

#[test]
fn timeline_shows_roles_crashes_and_partitions_as_time_spans() {
    let timeline = Timeline::from_trace(&sample_trace(3));
    let of_1: Vec<_> = timeline.roles.iter().filter(|span| span.server == 1).collect();
    let roles: Vec<_> = of_1.iter().map(|span| (span.role, span.term)).collect();
    assert_eq!(roles, [(RoleName::Follower, 0), (RoleName::Candidate, 1), (RoleName::Leader, 1)]);
    assert_eq!(of_1[2].to_us, timeline.end_us, "it leads to the end");
    let [absence] = &timeline.absences[..] else { panic!("{:?}", timeline.absences) };
    assert_eq!((absence.server, absence.why), (0, AbsenceCause::Crashed));
    let parted = timeline.network.last().expect("a partition");
    assert_eq!(parted.text, "partitioned: 0 2 | 1");
    assert_eq!(parted.groups, Some(vec![vec![0, 2], vec![1]]));
    let failure = timeline.failure.expect("it failed");
    assert_eq!(failure[0], "check failed: servers 0 and 2 disagree");
}

#[test]
fn timeline_distinguishes_stopped_servers_from_crashed_servers() {
    let mut trace = TraceWriter::default();
    trace.start_servers(2);
    trace.wait(5).server_event(TraceEvent::Crash, 0);
    trace.wait(5).server_event(TraceEvent::Disconnect, 1);
    trace.server_event(TraceEvent::Stop, 1);
    trace.wait(5).step("After the end");
    let timeline = Timeline::from_trace(&trace.to_trace());
    let away: Vec<_> = timeline
        .absences
        .iter()
        .map(|absence| (absence.server, absence.from_us, absence.why))
        .collect();
    assert_eq!(away, [(0, 5, AbsenceCause::Crashed), (1, 10, AbsenceCause::Stopped)]);
    assert!(timeline.roles.iter().all(|span| span.to_us <= 10), "{:?}", timeline.roles);
}

/// The known state of a server's Raft log. The fields are the terms of the entries, the last index
/// observed since the server's latest start, the commit index, and the last applied index.
type LogState = (Vec<u64>, u64, u64, u64);

/// Replays all log changes in `timeline`, and returns the final log of each server.
fn logs_at_end(timeline: &Timeline, servers: usize) -> Vec<LogState> {
    let logs = timeline.logs.as_ref().expect("logs");
    let mut states = vec![LogState::default(); servers];
    let mut terms = logs.terms.iter().copied();
    for change in 0..logs.server.len() {
        let log = &mut states[logs.server[change]];
        assert!(logs.keeps[change] <= log.0.len(), "change {change} keeps what is not there");
        log.0.truncate(logs.keeps[change]);
        log.0.extend(terms.by_ref().take(logs.adds[change]));
        (log.1, log.2) = (logs.shown[change], logs.commit[change]);
        log.3 = logs.applied[change];
    }
    states
}

/// Returns the final logs of a run with three servers. The callback `write_events` writes the trace
/// of the run.
fn logs_after(write_events: impl FnOnce(&mut TraceWriter)) -> Vec<LogState> {
    let mut trace = TraceWriter::default();
    trace.start_servers(3);
    write_events(&mut trace);
    logs_at_end(&Timeline::from_trace(&trace.to_trace()), 3)
}

/// Writes an AppendEntries call from server 0 to server 1, and a successful reply, into `trace`.
fn write_append(trace: &mut TraceWriter, call: u64, fields: &str) {
    trace.request(0, call, &format!("to=1 rpc=append {fields}"));
    trace.answer(1, call, "rpc=append term=0 success=true next=1");
}

#[test]
fn timeline_reconstructs_raft_logs_from_messages() {
    let timeline = Timeline::from_trace(&sample_trace(3));
    let [of_0, of_1, of_2] = &logs_at_end(&timeline, 3)[..] else { panic!("three logs") };
    assert_eq!(*of_0, (vec![1], 1, 0, 0), "it has heard of no commit");
    assert_eq!(*of_1, (vec![1, 1], 2, 1, 1), "the second entry has reached nobody");
    assert_eq!(*of_2, (vec![1], 1, 0, 0));
}

#[test]
fn reconstructed_follower_log_drops_conflicting_entries() {
    let logs = logs_after(|trace| {
        for index in 1..=3 {
            let text = format!("index={index} term=1 command=x");
            trace.line("x", TraceEvent::Accept, 1, 0, &text);
        }
        trace.line("x", TraceEvent::Accept, 0, 0, "index=1 term=1 command=x");
        trace.line("x", TraceEvent::Accept, 0, 0, "index=2 term=2 command=b");
        write_append(trace, 2, "term=2 prev=0@0 entries=2 last=2@2 commit=9");
    });
    assert_eq!(logs[1], (vec![1, 2], 2, 2, 0), "no more is committed than it has");
}

#[test]
fn reconstructed_log_survives_a_restart_unless_messages_show_data_loss() {
    let before = |trace: &mut TraceWriter| {
        write_append(trace, 1, "term=1 prev=0@0 entries=1 last=1@1 commit=0");
        write_append(trace, 2, "term=1 prev=1@1 entries=1 last=2@1 commit=1");
        trace.line("x", TraceEvent::Apply, 1, 0, "index=1 command=a");
        trace.server_event(TraceEvent::Crash, 1);
        trace.server_event(TraceEvent::Start, 1);
    };
    assert_eq!(logs_after(before)[1], (vec![1, 1], 0, 0, 0));
    let refuses = logs_after(|trace| {
        before(trace);
        trace.request(0, 3, "to=1 rpc=append term=1 prev=2@1 entries=0 last=2@1 commit=1");
        trace.answer(1, 3, "rpc=append term=1 success=false next=1");
    });
    assert_eq!(refuses[1].0, [1], "it has no entry 2");
    let runs = logs_after(|trace| {
        before(trace);
        trace.request(1, 3, "to=0 rpc=vote term=2 last=0@0");
    });
    assert_eq!(runs[1].0, [0; 0], "it has forgotten its log");
}

#[test]
fn reconstructed_log_uses_zero_for_unknown_terms() {
    let logs = logs_after(|trace| trace.request(2, 1, "to=0 rpc=vote term=4 last=3@2"));
    assert_eq!(logs[2], (vec![0, 0, 2], 3, 0, 0));
}

#[test]
fn reconstructed_logs_with_the_same_last_entry_share_earlier_entries() {
    let logs = logs_after(|trace| {
        write_append(trace, 1, "term=1 prev=0@0 entries=1 last=1@1 commit=0");
        write_append(trace, 2, "term=2 prev=1@1 entries=1 last=2@2 commit=0");
        write_append(trace, 3, "term=2 prev=2@2 entries=1 last=3@2 commit=0");
        // The trace has no reply in which server 2 accepted these entries, as if that reply was
        // lost in a crash.
        trace.request(2, 4, "to=0 rpc=vote term=3 last=3@2");
    });
    assert_eq!(logs[2], (vec![1, 2, 2], 3, 0, 0));
}

#[test]
fn timeline_omits_raft_logs_if_the_messages_cannot_be_decoded() {
    let mut trace = TraceWriter::default();
    trace.start_servers(3);
    trace.request(0, 1, &format!("to=1 {}", protocol::trace::Text("Push {Packed:[9 bytes]}")));
    assert!(Timeline::from_trace(&trace.to_trace()).logs.is_some());
    trace.line("x", TraceEvent::Apply, 1, 0, "index=1 command=a");
    assert_eq!(Timeline::from_trace(&trace.to_trace()).logs, None);
}

#[test]
fn timeline_omits_raft_logs_with_huge_indexes() {
    for fields in [
        "vote term=4 last=18446744073709551615@2",
        "append term=1 prev=0@0 entries=18446744073709551615 last=1@1 commit=0",
        "append term=1 prev=18446744073709551615@1 entries=1 last=1@1 commit=0",
    ] {
        let mut trace = TraceWriter::default();
        trace.start_servers(3);
        trace.request(0, 1, &format!("to=1 rpc={fields}"));
        trace.answer(1, 1, "rpc=append term=1 success=true next=1");
        assert_eq!(Timeline::from_trace(&trace.to_trace()).logs, None, "{fields}");
    }
}

#[test]
fn timeline_records_the_topic_of_each_log_message() {
    let events = Timeline::from_trace(&sample_trace(3)).events;
    assert_eq!(events.topics, ["raft::role", "raft::election"]);
    let of_kind = |kind| {
        let place =
            events.kind.iter().position(|candidate| *candidate == kind).expect("one of the kind");
        events.topic[place]
    };
    assert_eq!([Kind::LogInfo, Kind::LogWarn, Kind::Apply].map(of_kind), [0, 1, -1]);
}

#[test]
fn timeline_round_trips_through_a_file() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("run.timeline");
    let timeline = Timeline::from_trace(&sample_trace(5));
    fs::write(&file, timeline.to_bytes()).unwrap();
    assert_eq!(Timeline::read(&file).unwrap(), timeline);
}

#[test]
fn timeline_reader_explains_why_a_file_is_invalid() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("run.timeline");
    let timeline = Timeline::from_trace(&sample_trace(3));
    let error = |bytes: &[u8]| {
        fs::write(&file, bytes).unwrap();
        Timeline::read(&file).unwrap_err().to_string()
    };
    let name = file.display();
    let damaged = &timeline.to_bytes()[..100];
    assert!(error(damaged).starts_with(&format!("`{name}` is not a valid timeline: ")));
    assert!(error(b"what").starts_with(&format!("`{name}` is not a valid timeline: ")));
    let newer = Timeline { schema: "lab-timeline/2".to_owned(), ..timeline.clone() };
    assert_eq!(
        error(&newer.to_bytes()),
        format!(
            "the timeline `{name}` has the schema `lab-timeline/2`, but this grader can only read \
             schemas up to `lab-timeline/1`. Use a newer version of the grader"
        )
    );
    let mut uneven = timeline.clone();
    uneven.events.peer.pop();
    assert_eq!(
        error(&uneven.to_bytes()),
        format!(
            "`{name}` is not a valid timeline: the arrays that store the events have different \
             lengths"
        )
    );
    let mut torn = timeline.clone();
    torn.logs.as_mut().expect("logs").terms.pop();
    assert_eq!(
        error(&torn.to_bytes()),
        format!(
            "`{name}` is not a valid timeline: the arrays that store the Raft logs have \
             inconsistent lengths"
        )
    );
    let mut beyond = timeline;
    beyond.events.text[0] = u32::MAX;
    assert_eq!(
        error(&beyond.to_bytes()),
        format!(
            "`{name}` is not a valid timeline: an event refers to the text at index 4294967295, \
             which does not exist"
        )
    );
}

#[test]
#[ignore = "slow"]
fn timeline_of_100_000_events_is_smaller_than_4_mib() {
    let timeline = Timeline::from_trace(&long_trace(100_000));
    assert!(timeline.events.len() >= 100_000, "{}", timeline.events.len());
    assert_eq!(timeline.left_out, 0);
    let bytes = Payload::from_timeline(&timeline).as_str().len();
    assert!(bytes < 4 << 20, "{bytes} bytes");
}

#[test]
#[ignore = "slow"]
fn timeline_over_the_event_limit_keeps_the_latest_events() {
    let timeline = Timeline::from_trace(&long_trace(EVENT_CAP + 4_000));
    assert_eq!(timeline.events.len(), EVENT_CAP);
    assert!(timeline.left_out >= 4_000 && timeline.start_us > 0);
    let leads = timeline.roles.iter().find(|span| span.role == RoleName::Leader);
    assert_eq!(leads.map(|span| span.from_us), Some(timeline.start_us), "it led before, too");
    assert_eq!(timeline.end_us, timeline.start_us + timeline.events.after_us.iter().sum::<u64>());
    let entries = logs_at_end(&timeline, 5)[0].0.len();
    assert_eq!(entries, (EVENT_CAP + 4_000) / 4, "logs hold what came before, too");
}

/// Writes one event into `trace`. `kind` selects the type of the event, and the other values supply
/// its servers and numbers.
fn write_event(trace: &mut TraceWriter, (kind, server, other, number): (u8, u64, u64, u64)) {
    trace.wait(number % 9);
    let append =
        format!("to={other} rpc=append term={number} prev=0@0 entries=1 last=1@1 commit=0");
    match kind {
        0 => trace.server_event(TraceEvent::Start, server),
        1 => trace.server_event(TraceEvent::Crash, server),
        2 => trace.server_event(TraceEvent::Connect, server),
        3 => trace.server_event(TraceEvent::Disconnect, server),
        4 => trace.line("main", TraceEvent::Cut, server, other, ""),
        5 => trace.line("main", TraceEvent::Mend, 0, 0, ""),
        6 => trace.line("main", TraceEvent::Reliable, 0, number % 2, ""),
        7 => trace.request(server, number, &append),
        8 => trace.answer(server, number, "rpc=append term=3 success=true next=1"),
        9 => trace.network(TraceEvent::ALL[(number % 9) as usize], number),
        10 => trace.request(server, number, &format!("to={other} rpc=vote term={number} last=0@0")),
        11 => trace.answer(server, number, "rpc=vote term=3 granted=true"),
        _ => trace.log(server, 1 + number % 5, "\u{1b}[31m<script>\u{202e}"),
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(testkit::campaign::sample_or_full(64, 256)))]

    #[test]
    fn timeline_spans_are_ordered_for_any_event_sequence(
        lines in prop::collection::vec((0_u8..13, 0_u64..4, 0_u64..4, 0_u64..12), 0..200),
    ) {
        let mut trace = TraceWriter::default();
        trace.start_servers(4);
        for event in lines {
            write_event(&mut trace, event);
        }
        let timeline = Timeline::from_trace(&trace.to_trace());
        let end = timeline.end_us;
        // A span may have zero length only if it starts at the very end of the run.
        let lasts = |from: u64, to: u64| to <= end && (from < to || from == end);
        for pair in timeline.roles.windows(2).filter(|pair| pair[0].server == pair[1].server) {
            prop_assert!(pair[0].to_us <= pair[1].from_us, "{pair:?}");
        }
        for pair in timeline.absences.windows(2).filter(|pair| pair[0].server == pair[1].server) {
            prop_assert!(pair[0].to_us <= pair[1].from_us, "{pair:?}");
        }
        prop_assert!(timeline.roles.iter().all(|span| lasts(span.from_us, span.to_us)));
        prop_assert!(timeline.absences.iter().all(|span| lasts(span.from_us, span.to_us)));
        prop_assert!(timeline.network.iter().all(|span| lasts(span.from_us, span.to_us)));
        logs_at_end(&timeline, 4);
        let texts = &timeline.events.texts;
        prop_assert!(
            !texts.iter().flat_map(|text| text.chars()).any(char::is_control),
            "{texts:?}"
        );
    }
}
