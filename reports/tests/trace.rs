//! Tests parsing a trace and rendering it as text, with one column for each server.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::io::{BufReader, Read};
use std::rc::Rc;

use insta::assert_snapshot;
use proptest::prelude::*;
use protocol::trace::{Kind, TraceEvent};
use reports::terminal::Options;
use reports::trace::model::{Arrival, EventKind, Fate, Level, Role};
use reports::trace::select::Topic;
use reports::trace::{Selection, Trace, columns};
use unicode_width::UnicodeWidthStr;

use crate::traces::{TraceWriter, sample_trace};

fn render_columns(trace: &Trace, selection: &Selection, width: usize) -> String {
    let mut text = Vec::new();
    columns::write(trace, selection, Options { width, color: false }, &mut text).unwrap();
    String::from_utf8(text).unwrap()
}

fn render_unfiltered(trace: &Trace, width: usize) -> String {
    render_columns(trace, &Selection::default(), width)
}

#[test]
fn trace_of_three_servers_in_100_columns_matches_the_snapshot() {
    assert_snapshot!(render_unfiltered(&sample_trace(3), 100));
}

#[test]
fn trace_of_seven_servers_in_80_columns_matches_the_snapshot() {
    assert_snapshot!(render_unfiltered(&sample_trace(7), 80));
}

#[test]
fn coloured_trace_matches_the_snapshot() {
    let mut text = Vec::new();
    columns::write(
        &sample_trace(3),
        &Selection::default(),
        Options { width: 80, color: true },
        &mut text,
    )
    .unwrap();
    let text = String::from_utf8(text).unwrap();
    assert_snapshot!(text.replace('\u{1b}', "␛"));
    let plain = anstream::adapter::strip_str(&text).to_string();
    assert_eq!(plain, render_unfiltered(&sample_trace(3), 80));
}

#[test]
fn trace_shows_every_event_with_the_all_option() {
    assert_snapshot!(render_columns(
        &sample_trace(3),
        &Selection { all: true, ..Selection::default() },
        100
    ));
}

#[test]
fn trace_shows_the_acknowledgement_before_the_entry_is_applied() {
    let mut trace = TraceWriter::default();
    trace.start_servers(3);
    trace.wait(1).request(0, 1, "to=1 rpc=append term=1 prev=1@1 entries=1 last=2@1 commit=1");
    trace.wait(1).line("x", TraceEvent::Apply, 0, 7, "index=1 command=101");
    trace.wait(1).answer(1, 1, "rpc=append term=1 success=true next=3");
    trace.wait(1).network(TraceEvent::Receive, 1);
    trace.wait(1).line("x", TraceEvent::Apply, 0, 8, "index=2 command=102");
    let log = render_unfiltered(&trace.to_trace(), 120);
    let positions = ["applies 1: 101", "log to 2", "applies 2: 102"].map(|text| log.find(text));
    assert!(positions[0].is_some() && positions.is_sorted(), "{log}");
}

#[test]
fn trace_without_servers_has_no_server_columns() {
    let mut trace = TraceWriter::default();
    trace.step("1. Call");
    trace.wait(5).line("main", TraceEvent::Send, 0, 9, "end to Echo.Say, 4 bytes");
    trace.wait(1).line("server 3/x", Kind { code: 1000, name: "mine" }, 0, 9, "something");
    assert_snapshot!(render_unfiltered(&trace.to_trace(), 80), @r"
    0.000000 ── 1. Call
    0.000005 ── send: end to Echo.Say, 4 bytes
    0.000006 ── server 3: mine: something
    ");
}

#[test]
fn trace_keeps_the_order_of_requests_and_a_disconnect() {
    let mut trace = TraceWriter::default();
    trace.start_servers(3);
    trace.wait(50_000).request(0, 1, "to=1 rpc=vote term=1 last=0@0");
    trace.wait(1).server_event(TraceEvent::Disconnect, 0);
    trace.wait(1).request(0, 2, "to=2 rpc=vote term=1 last=0@0");
    let log = render_unfiltered(&trace.to_trace(), 200);
    let (before, after) = log.split_once("disconnect 0").expect(&log);
    assert!(before.contains("→ 1: vote") && after.contains("(unreachable: 2): vote"), "{log}");
}

#[test]
fn trace_shows_the_final_shutdown_of_all_servers_in_one_line() {
    let mut trace = TraceWriter::default();
    trace.start_servers(2);
    trace.wait(100_000);
    for server in 0..2 {
        trace.server_event(TraceEvent::Disconnect, server);
        trace.server_event(TraceEvent::Stop, server);
    }
    let text = render_unfiltered(&trace.to_trace(), 80);
    assert!(text.ends_with("── stop 0 1\n"), "{text}");
}

#[test]
fn trace_filters_select_by_server_level_module_time_and_topic() {
    let trace = sample_trace(3);
    let with = |selection: Selection| render_columns(&trace, &selection, 120);

    let one_server = with(Selection { servers: Some(BTreeSet::from([2])), ..Selection::default() });
    assert!(one_server.contains("server 2") && !one_server.contains("server 1"), "{one_server}");
    assert!(one_server.contains("no word") && !one_server.contains("LEADER"), "{one_server}");

    let severe = with(Selection { level: Level::Warn, ..Selection::default() });
    assert!(severe.contains("[W] no word") && !severe.contains("[I] candidate"), "{severe}");

    let targets =
        |target: &str| Selection { targets: vec![target.to_owned()], ..Selection::default() };
    let election = with(targets("raft::election"));
    assert!(election.contains("no word") && !election.contains("[I] candidate"), "{election}");
    assert!(election.contains("LEADER"), "what is no log stays: {election}");
    assert_eq!(with(targets("raft")), with(Selection::default()), "both are below it");
    assert!(!with(targets("raft::elect")).contains("no word"), "it is no name of a module");

    let early = with(Selection { to_ns: Some(200_000_000), ..Selection::default() });
    assert!(early.contains("LEADER") && !early.contains("applies"), "{early}");
    assert!(early.contains("FAILED"), "the end is always shown: {early}");
    let late = with(Selection { from_ns: 200_000_000, ..Selection::default() });
    assert!(!late.contains("LEADER") && late.contains("applies"), "{late}");
    let mut row = late.lines().filter(|line| line.contains("accepts 1"));
    assert!(row.any(|line| line.contains('┃')), "who led before leads still: {late}");

    let only =
        |topic| with(Selection { topics: Some(BTreeSet::from([topic])), ..Selection::default() });
    for (topic, some, none) in [
        (Topic::Elections, "CANDIDATE", "entry 1"),
        (Topic::Rpcs, "entry 1", "CANDIDATE"),
        (Topic::Applies, "applies 1: 103", "entry 1"),
        (Topic::Faults, "(answer lost)", "CANDIDATE"),
        (Topic::Log, "[I] candidate", "applies"),
    ] {
        let text = only(topic);
        assert!(text.contains(some) && !text.contains(none), "{topic:?}: {text}");
        assert!(text.contains("2. Part them"), "steps are always shown: {text}");
    }
}

#[test]
fn trace_matches_replies_to_requests_by_call_id() {
    let trace = sample_trace(3);
    let fate = |call| {
        let events = trace.events.iter();
        let mut found = events.filter_map(|event| match &event.what {
            EventKind::Request(request) if request.call == call => {
                Some((request.fate, request.is_idle))
            }
            _ => None,
        });
        found.next().expect("a request")
    };
    assert_eq!(fate(100), (Fate::Answered, false), "the first heartbeat of a leader");
    assert_eq!(fate(111), (Fate::Answered, true));
    assert_eq!(fate(300), (Fate::Unreachable, false), "the run ended before its caller knew");
    let arrivals: Vec<Arrival> = trace
        .events
        .iter()
        .filter_map(|event| match &event.what {
            EventKind::Answer(answer) if [200, 201].contains(&answer.call) => Some(answer.arrival),
            _ => None,
        })
        .collect();
    assert_eq!(arrivals, [Arrival::Lost, Arrival::After(2000)]);
}

#[test]
fn trace_collapses_repeated_unanswered_requests() {
    let mut trace = TraceWriter::default();
    trace.start_servers(2);
    trace.server_event(TraceEvent::Disconnect, 1);
    for call in 0..7 {
        let to = if call < 6 { 6 } else { 7 };
        let append = format!("to=1 rpc=append term=4 prev=5@3 entries=1 last={to}@4 commit=5");
        trace.wait(100_000).request(0, call, &append);
    }
    let text = render_unfiltered(&trace.to_trace(), 80);
    assert_eq!(text.matches("entry 6").count(), 2, "the first, and the one that says more: {text}");
    assert!(text.contains("5 repeated requests from 0, none answered"), "{text}");
}

#[test]
fn trace_infers_the_follower_term_if_a_success_reply_omits_the_term() {
    let mut trace = TraceWriter::default();
    trace.start_servers(2);
    trace.request(0, 1, "to=1 rpc=append term=4 prev=0@0 entries=0 last=0@0 commit=0");
    trace.answer(1, 1, "rpc=append term=0 success=true next=0");
    let follows = EventKind::Role(Role::Follower { term: 4, leader: Some(0) });
    assert!(trace.to_trace().events.iter().any(|event| event.what == follows));
}

#[test]
fn truncated_trace_is_shown_up_to_the_last_complete_line() {
    let mut writer = TraceWriter::default();
    writer.start_servers(2);
    writer.step("1. Go");
    let cut = &writer.text[..writer.text.len() - 9];
    let trace = Trace::from_lines(cut.as_bytes(), "trace").unwrap();
    assert!(trace.is_cut);
    let text = render_unfiltered(&trace, 80);
    assert!(text.contains("the trace ends here") && !text.contains("1. Go"), "{text}");
    assert!(!Trace::from_lines(writer.text.as_bytes(), "trace").unwrap().is_cut);
}

/// A reader that repeats one line forever, and counts how often the line was read.
struct EndlessReader {
    line: Vec<u8>,
    offset: usize,
    line_count: Rc<Cell<usize>>,
}

impl Read for EndlessReader {
    fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
        let rest = &self.line[self.offset..];
        let bytes = rest.len().min(buffer.len());
        buffer[..bytes].copy_from_slice(&rest[..bytes]);
        self.offset = (self.offset + bytes) % self.line.len();
        self.line_count.set(self.line_count.get() + usize::from(self.offset == 0));
        Ok(bytes)
    }
}

#[test]
fn trace_reader_stops_reading_an_endless_input() {
    let mut trace = TraceWriter::default();
    trace.start_servers(2);
    trace.text.clear();
    trace.log(1, 2, &"x".repeat(4000));
    let lines = Rc::new(Cell::new(0));
    let endless =
        EndlessReader { line: trace.text.into_bytes(), offset: 0, line_count: lines.clone() };
    let trace = Trace::from_lines(BufReader::new(endless), "trace").unwrap();
    assert!(trace.is_cut);
    assert!((10_000..30_000).contains(&trace.events.len()), "{}", trace.events.len());
    assert!(lines.get() < 30_000, "{} lines were read", lines.get());

    let endless = EndlessReader { line: b"x".to_vec(), offset: 0, line_count: lines.clone() };
    lines.set(0);
    assert!(Trace::from_lines(BufReader::new(endless), "trace").unwrap().is_cut);
    assert!(lines.get() < 2 << 20, "{} bytes were read", lines.get());
}

#[test]
fn error_for_an_invalid_trace_includes_the_file_and_line_number() {
    let mut trace = TraceWriter::default();
    trace.start_servers(2);
    let text = format!("{}what\n", trace.text);
    let error = Trace::from_lines(text.as_bytes(), "my.jsonl").unwrap_err();
    assert_eq!(
        error.to_string(),
        "`my.jsonl` is not a valid trace file: line 5 cannot be parsed as an event (expected value \
         at line 1 column 1)"
    );
    let first = trace.text.lines().next().unwrap();
    for line in ["", r#"{"ns":1}"#, &first.replace("0000000000000000", "no number")] {
        let error = Trace::from_lines(format!("{line}\n").as_bytes(), "my.jsonl").unwrap_err();
        assert!(
            error.to_string().starts_with("`my.jsonl` is not a valid trace file: line 1 "),
            "{error}"
        );
    }
    let error = Trace::read("/no/such/file".as_ref()).unwrap_err();
    assert!(
        error.to_string().starts_with("cannot read the trace file `/no/such/file`: "),
        "{error}"
    );
}

#[test]
fn trace_rendering_handles_u64_max_without_overflow() {
    let most = u64::MAX;
    let mut trace = TraceWriter::default();
    trace.start_servers(2);
    let places = format!("prev={most}@{most} entries={most} last={most}@{most} commit={most}");
    trace.request(0, 1, &format!("to=1 rpc=append term={most} {places}"));
    trace.answer(1, 1, &format!("rpc=append term={most} success=false next={most}"));
    for _ in 0..3 {
        let apply = format!("index={most} command=x");
        trace.line("x", TraceEvent::Apply, 1, 1, &apply);
    }
    trace.now_ns = most;
    trace.step("The end of time");
    assert!(render_unfiltered(&trace.to_trace(), 80).contains("The end of time"));
}

#[test]
fn trace_creates_no_column_for_a_huge_server_id() {
    let mut trace = TraceWriter::default();
    trace.server_event(TraceEvent::Start, u64::from(u32::MAX));
    trace.request(7, 1, "to=99999999999 rpc=vote term=1 last=0@0");
    assert_eq!(trace.to_trace().servers, 0);
}

proptest! {
    #[test]
    fn trace_lines_fit_the_width_with_any_log_text(
        text in "\\PC*|.*",
        servers in 1_u64..8,
        width in 80_usize..160,
    ) {
        let mut trace = TraceWriter::default();
        trace.start_servers(servers);
        trace.step(&text);
        for server in 0..servers {
            trace.wait(7).log(server, 1, &format!("x: {text}"));
            let apply = format!("index=1 command={text}");
            trace.line("x", TraceEvent::Apply, server, 1, &apply);
        }
        for line in render_unfiltered(&trace.to_trace(), width).lines() {
            prop_assert!(line.width() <= width, "{} columns: {line:?}", line.width());
            prop_assert!(!line.chars().any(char::is_control), "{line:?}");
        }
    }

    #[test]
    fn trace_parser_never_panics_on_arbitrary_input(line in ".*", fields in "[a-z0-9=@ \
                                                          ]{0,40}", code in 100_u16..320) {
        let _ = Trace::from_lines(line.as_bytes(), "trace");
        let mut trace = TraceWriter::default();
        trace.start_servers(3);
        trace.line("server 1", Kind { code, name: "kind" }, 1, 1, &fields);
        render_unfiltered(&trace.to_trace(), 80);
    }
}

#[test]
fn trace_shows_custom_roles_and_collapses_repeated_pings() {
    let mut trace = TraceWriter::default();
    trace.line("main", TraceEvent::Start, 0, 0, "group=0 name=views");
    trace.start_servers(2);
    for call in 0..9 {
        let view = if call < 8 { 1 } else { 2 };
        trace.wait(100_000).request(1, call, "to=0 rpc=other text=Ping 1");
        trace.answer(0, call, &format!("rpc=other text=Ping {{view:{view}}}"));
        trace.network(TraceEvent::Receive, call);
    }
    trace.line("main", TraceEvent::Roles, 1, 0, "primary");
    trace.wait(100).request(1, 9, "to=0 rpc=other text=Ack 2");
    trace.network(TraceEvent::OneWay, 9);
    trace.answer(0, 9, "rpc=other text=Ack ()");
    let trace = trace.to_trace();
    assert_snapshot!(render_unfiltered(&trace, 80));
    let roles = reports::timeline::Timeline::from_trace(&trace).roles;
    let named: Vec<_> = roles.iter().map(|span| (span.server, span.from_us, &*span.name)).collect();
    assert_eq!(named, [(0, 0, ""), (1, 0, ""), (1, 900_000, "primary")]);
}

#[test]
fn server_that_forwards_an_append_entries_request_is_not_shown_as_leader() {
    let mut trace = TraceWriter::default();
    trace.start_servers(3);
    for from in [0, 1] {
        let text =
            format!("to={} rpc=append term=1 prev=0@0 entries=0 last=0@0 commit=0", from + 1);
        trace.wait(5).request(from, from, &text);
    }
    let events = trace.to_trace().events.into_iter();
    let leaders = events.filter(|event| matches!(event.what, EventKind::Role(Role::Leader { .. })));
    assert_eq!(leaders.map(|event| event.server).collect::<Vec<_>>(), [Some(0)]);
}
