use super::*;
use crate::timeline::{Events, Kind, OperationSpan};

/// The time in microseconds, the server, the kind and the text of each event of the sample run.
const EVENTS: &[(u64, i32, Kind, &str)] = &[
    (10, -1, Kind::Driven, "start 1"),
    (300_000, 1, Kind::Role, "CANDIDATE in term 1"),
    (300_010, 0, Kind::Vote, "votes for 1 in t1"),
    (300_010, 2, Kind::Vote, "votes for 1 in t1"),
    (300_040, 1, Kind::Role, "LEADER in term 1"),
    (500_000, 1, Kind::Command, "accepts 1 (t1): 7"),
    (500_010, 2, Kind::Accept, "has 1's log to 1"),
    (500_020, 1, Kind::Apply, "applies 1: 7"),
    (700_000, -1, Kind::Driven, "crash 1"),
    (700_007, -1, Kind::Driven, "start 1"),
    (800_000, -1, Kind::Driven, "crash 12"),
    (900_000, 1, Kind::Apply, "applies 1: 8"),
    (950_000, 1, Kind::Apply, "applies 10: 9"),
];

fn sample_timeline() -> Timeline {
    let mut events = Events::default();
    let mut now_us = 0;
    for (index, &(at_us, server, kind, text)) in (0..).zip(EVENTS) {
        events.after_us.push(at_us - std::mem::replace(&mut now_us, at_us));
        events.server.push(server);
        events.kind.push(kind);
        events.text.push(index);
        events.texts.push(text.to_owned());
    }
    Timeline { end_us: 1_000_000, events, ..Timeline::default() }
}

/// Returns the text and the target of each link in `message`.
fn links(message: &str, details: &[String], timeline: &Timeline) -> Vec<(String, Target)> {
    let mut linker = Linker::new(Some(timeline));
    for line in details {
        linker.link(line);
    }
    let segments = linker.link(message);
    assert_eq!(segments.iter().map(|segment| &*segment.text).collect::<String>(), message);
    segments.into_iter().filter_map(|segment| Some((segment.text, segment.target?))).collect()
}

fn cited_events(message: &str) -> Vec<Option<usize>> {
    links(message, &[], &sample_timeline()).iter().map(|(_, target)| target.event).collect()
}

#[test]
fn line_of_an_event_history_links_to_the_event_that_it_describes() {
    for (line, event) in [
        ("  0.000010 s  server 1 starts", 0),
        ("  0.300000 s  server 1 requests votes in term 1, with a log that is empty", 1),
        ("  0.300000 s  server 1 votes for itself in term 1", 1),
        ("  0.300010 s  server 2 votes for server 1 in term 1", 3),
        ("  0.300038 s  server 1 becomes the leader of term 1", 4),
        ("  0.500000 s  server 1 accepts a command at index 1 as the leader of term 1", 5),
        ("  0.500010 s  server 2 acknowledges the entries up to index 1 of term 1 to server 1", 6),
        ("  0.500020 s  server 1 applies index 1", 7),
        ("  0.700006 s  server 1 crashes", 8),
        ("  0.700007 s  server 1 restarts (start number 2)", 9),
        ("   0.800 s  an action of a scenario", 10),
    ] {
        assert_eq!(cited_events(line), [Some(event)], "{line}");
    }
}

#[test]
fn phrase_without_a_time_links_to_the_latest_event_that_fits() {
    let message = "server 1 applied index 1 after server 1 crashed. Server 0 voted for server 1";
    assert_eq!(cited_events(message), [Some(11), Some(8), Some(2)]);
}

#[test]
fn phrase_in_the_message_prefers_the_event_that_the_details_cite() {
    let details = ["0.500020 s  server 1 applies index 1".to_owned()];
    let found = links("server 1 applied the entry at index 1", &details, &sample_timeline());
    assert_eq!(found[0].1.event, Some(7));
}

#[test]
fn phrase_and_its_time_form_one_link() {
    let found = links("server 1 won the election for term 1 at 0.300 s.", &[], &sample_timeline());
    let [(text, target)] = &found[..] else { panic!("{found:?}") };
    assert_eq!(
        (&**text, target.event),
        ("server 1 won the election for term 1 at 0.300 s", Some(4))
    );
}

#[test]
fn time_without_an_event_links_to_the_moment() {
    let found = links("no progress from 0.1 s to 0.62 s", &[], &sample_timeline());
    let targets: Vec<_> = found.iter().map(|(_, target)| (target.at_us, target.event)).collect();
    assert_eq!(targets, [(100_000, None), (620_000, None)]);
}

#[test]
fn durations_code_and_events_outside_the_timeline_are_not_linked() {
    for text in [
        "no leader within 0.5 s, or after 0.7 s. It may take up to 0.3 s, or at most 1 s",
        "`server 1 crashed` is printed by the solution",
        "server 2 crashed at 7.5 s",
        "see the code in line 57",
        "server 99999999999999999999 crashed at 99999999999999999999.5 s, é",
    ] {
        assert_eq!(cited_events(text), [], "{text}");
    }
}

#[test]
fn time_of_a_call_links_to_the_operation_of_the_named_client() {
    let operation = |client, from_us, to_us| OperationSpan {
        client,
        from_us,
        to_us: Some(to_us),
        text: String::new(),
        is_blamed: true,
    };
    let cited_operations = |text, timeline: &Timeline| {
        links(text, &[], timeline).iter().map(|(_, target)| target.operation).collect::<Vec<_>>()
    };
    let operations = vec![operation(5, 94_200, 97_310), operation(4, 97_320, 121_300)];
    let run = Timeline { operations, ..sample_timeline() };
    let line = "client 4 read x: called at 0.0973 s, returned at 0.1213 s";
    assert_eq!(cited_operations(line, &run), [Some(1), Some(1)]);

    let file = Timeline::from_history(vec![operation(0, 1, 2), operation(1, 3, 4)], Some("bad"));
    assert_eq!(cited_operations("called in line 2, returned in line 4", &file), [Some(0), Some(1)]);
}
