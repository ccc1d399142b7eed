//! Tests how a timeline shows the events that a failure cites.

use browser::Appearance;
use browser::tools::BrowserTools;
use protocol::trace::TraceEvent;
use reports::html::timelines::Timelines;
use reports::html::{self, Run};
use reports::timeline::OperationSpan;
use reports::trace::model::End;
use reports::{Timeline, Trace};

use crate::fixtures::flaky_report;
use crate::open_page::{FAILED_RUN, OpenPage, open_html, with_timeline};
use crate::traces;

pub(crate) const TESTS: &[browser::trial::Test] = &[
    ("citations::timeline_opens_at_the_cited_time", timeline_opens_at_the_cited_time),
    ("citations::timeline_starts_with_the_cited_calls", timeline_starts_with_the_cited_calls),
    (
        "citations::cited_crash_is_selected_by_its_link_and_is_visible_at_every_zoom",
        cited_crash_is_selected_by_its_link_and_is_visible_at_every_zoom,
    ),
    (
        "citations::link_in_a_message_scrolls_smoothly_to_the_cited_event",
        link_in_a_message_scrolls_smoothly_to_the_cited_event,
    ),
    (
        "citations::link_to_the_time_of_a_call_selects_the_call",
        link_to_the_time_of_a_call_selects_the_call,
    ),
];

fn timeline_opens_at_the_cited_time(tools: &BrowserTools) {
    let mut timeline = Timeline::from_trace(&traces::sample_trace(3));
    (timeline.end_us, timeline.stalled_us) = (101_000_000, Some(500_000));
    for (failure, cursor_us) in [("no leader", 500_000), ("a vote was lost at 1.25 s", 1_250_000)] {
        timeline.failure = Some(vec![failure.to_owned()]);
        let run = Run { outcome: failure, ..FAILED_RUN };
        let page = open_html(tools, &html::run(&run, &timeline), Appearance::LAPTOP);
        assert_eq!(page.call_timeline("cursor()"), cursor_us);
        assert!(page.text(".tl-story").contains("progress stops at 0.500 s"));
        page.click("[data-do='end']");
        assert_eq!(page.call_timeline("cursor()"), timeline.end_us);
    }
}

fn timeline_starts_with_the_cited_calls(tools: &BrowserTools) {
    let mut writer = traces::TraceWriter::default();
    for call in 0..60_u64 {
        let text = format!("deposit(account {})", call % 20);
        writer.wait(1).line(&format!("thread {call}"), TraceEvent::Call, 0, call, &text);
    }
    let mut trace = writer.to_trace();
    let failure = Some(vec!["account 1 has a balance of 5".to_owned()]);
    trace.end = Some(End { at_ns: 0, failure });
    let page = open_html(
        tools,
        &html::run(&FAILED_RUN, &Timeline::from_trace(&trace)),
        Appearance::LAPTOP,
    );
    assert_eq!(page.call_timeline("visible()"), 3);
    assert!(page.text(".tl-story").ends_with("only the calls that contain “account 1”."));
    page.assert_no_problems("cited-calls");
    page.click(".tl-calls");
    page.until("all calls are shown", |page| {
        page.eval("return document.querySelector('.tl-calls')?.textContent") == "Show fewer calls"
    });
    page.click("[data-do='whole']");
    assert_eq!(page.call_timeline("visible()"), 60);

    // A call that the text cites by its time is drawn too, although it is about another account.
    let run = Run { outcome: "a deposit started at 0.000030 s", ..FAILED_RUN };
    let html = html::run(&run, &Timeline::from_trace(&trace));
    let page = open_html(tools, &html, Appearance::LAPTOP);
    page.click(".cite");
    page.wait_for_timeline(".timeline");
    assert!(page.text(".tl-detail").contains("deposit(account 9)"), "{}", page.text(".tl-detail"));
}

/// Returns a trace in which server 1 crashes at 1 s, and restarts 7 µs later. The run fails at 9 s.
fn trace_with_a_short_crash() -> Trace {
    let mut writer = traces::TraceWriter::default();
    writer.start_servers(3);
    writer.wait(1_000_000).server_event(TraceEvent::Crash, 1);
    writer.wait(7).server_event(TraceEvent::Start, 1);
    writer.wait(8_000_000).log(0, 3, "raft: the last event");
    let mut trace = writer.to_trace();
    trace.end = Some(End { at_ns: writer.now_ns, failure: Some(vec!["failed".to_owned()]) });
    trace
}

/// Returns how many pixels of the timeline's rows have the colour of a cited event.
fn count_marked_pixels(page: &OpenPage) -> u64 {
    page.wait_for_timeline(".timeline");
    let script = "const canvas = document.querySelector('.tl-picture canvas'); \
        const { data } = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height); \
        const colour = getComputedStyle(document.querySelector('.cite')).textDecorationColor; \
        const isMarked = (_, i) => i % 4 === 0 && data[i + 3] === 255 \
            && `rgb(${data[i]}, ${data[i + 1]}, ${data[i + 2]})` === colour; \
        return data.filter(isMarked).length";
    page.eval(script).as_u64().expect("a number")
}

fn cited_crash_is_selected_by_its_link_and_is_visible_at_every_zoom(tools: &BrowserTools) {
    let story = ["  1.000000 s  server 1 crashes".to_owned()];
    let run = Run { story: &story, ..FAILED_RUN };
    let html = html::run(&run, &Timeline::from_trace(&trace_with_a_short_crash()));
    let page = open_html(tools, &html, Appearance::LAPTOP);
    page.call_timeline("show(5e6, 6e6)");
    assert_eq!(count_marked_pixels(&page), 0);
    page.click("[data-do='whole']");
    assert!(count_marked_pixels(&page) > 20, "the crash is marked before it is selected");
    page.call_timeline("show(5e6, 6e6)");
    page.click(".cite");
    page.wait_for_timeline(".timeline");
    assert_eq!(page.text(".tl-detail"), "1.000000 s server 1: crashes");
    page.press("0");
    while page.window_us() > 20.0 {
        assert!(count_marked_pixels(&page) > 20, "{} µs", page.window_us());
        page.press("+++");
    }
}

fn link_in_a_message_scrolls_smoothly_to_the_cited_event(tools: &BrowserTools) {
    let mut report = flaky_report();
    let check = &mut report.suites[0].tests[2].failures[1];
    "server 1 lost its log when server 1 restarted".clone_into(&mut check.message);
    let folder = tempfile::tempdir().expect("a folder");
    let report = with_timeline(report, &trace_with_a_short_crash(), folder.path());
    let html = html::render(&report, &Timelines::read(&report));
    let page = open_html(tools, &html, Appearance::PHONE.with_motion());
    assert_eq!(page.text(".preview"), "server 1 lost its log when server 1 restarted");
    page.click("[data-failure='2'] > summary");
    page.assert_no_problems("citation");
    page.click("[data-failure='2'] .cite");
    let is_in_view = "const detail = document.querySelector('[data-failure=\"2\"] .tl-detail'); \
        const { top, bottom } = detail.getBoundingClientRect(); \
        return top > 0 && bottom <= innerHeight && detail.textContent";
    page.until("the event is in view", |page| {
        page.eval(is_in_view) == "1.000007 s server 1: starts"
    });
}

fn link_to_the_time_of_a_call_selects_the_call(tools: &BrowserTools) {
    let operation = |client, from_us| OperationSpan {
        client,
        from_us,
        to_us: Some(from_us + 1),
        text: format!("read {client}"),
        is_blamed: true,
    };
    let timeline = Timeline::from_history(vec![operation(0, 1), operation(1, 3)], Some("failed"));
    let run = Run { outcome: "client 0 returned in line 2", ..FAILED_RUN };
    let page = open_html(tools, &html::run(&run, &timeline), Appearance::LAPTOP);
    page.click(".cite");
    page.wait_for_timeline(".timeline");
    assert_eq!(page.text(".tl-detail"), "line 1 – line 2 client 0: read 0");
}
