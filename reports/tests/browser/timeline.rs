//! Tests the controls of a timeline.

use std::fs;

use browser::tools::BrowserTools;
use browser::{Appearance, Page, keys};
use reports::Timeline;
use reports::html::timelines::Timelines;
use reports::html::{self, Run};
use reports::model::{ComparedRun, Seed};
use serde_json::Value;

use crate::fixtures::flaky_report;
use crate::open_page::{FAILED_RUN, OpenPage, open_html};
use crate::traces;

pub(crate) const TESTS: &[browser::trial::Test] = &[
    (
        "timeline::a_timeline_is_zoomed_panned_and_filtered",
        a_timeline_is_zoomed_panned_and_filtered,
    ),
    ("timeline::an_arrow_is_labelled_with_its_message", an_arrow_is_labelled_with_its_message),
    ("timeline::a_timeline_is_used_with_keys_alone", a_timeline_is_used_with_keys_alone),
    ("timeline::logs_are_those_at_the_cursor", logs_are_those_at_the_cursor),
    ("timeline::a_failure_is_compared_with_other_runs", a_failure_is_compared_with_other_runs),
    ("timeline::a_huge_run_stays_usable", a_huge_run_stays_usable),
    (
        "timeline::view_and_logs_stay_when_the_mouse_crosses_the_timeline",
        view_and_logs_stay_when_the_mouse_crosses_the_timeline,
    ),
    (
        "timeline::previous_event_after_go_to_failure_is_the_failing_event",
        previous_event_after_go_to_failure_is_the_failing_event,
    ),
    (
        "timeline::row_of_the_event_list_keeps_the_focus_after_enter",
        row_of_the_event_list_keeps_the_focus_after_enter,
    ),
    (
        "timeline::event_search_finds_a_server_and_a_time_in_the_whole_run",
        event_search_finds_a_server_and_a_time_in_the_whole_run,
    ),
];

fn a_timeline_is_zoomed_panned_and_filtered(tools: &BrowserTools) {
    let page = open_html(
        tools,
        &html::run(&FAILED_RUN, &Timeline::from_trace(&traces::sample_trace(5))),
        Appearance::LAPTOP,
    );
    page.wait_for_timeline(".timeline");
    page.click("[data-do='whole']");
    let all = page.call_timeline("visible()");
    let whole_us = page.window_us();
    page.click("[data-do='in']");
    assert!(page.window_us() < whole_us);
    let before = page.call_timeline("window().from_us").as_f64();
    page.drag(".tl-picture canvas", (-200, 0));
    assert!(
        page.call_timeline("window().from_us").as_f64() > before,
        "dragging to the left shows what comes later"
    );
    page.click("[data-do='whole']");
    page.click(".tl-filter > summary");
    page.click("[data-log-topic='1']");
    assert_eq!(
        page.call_timeline("visible()").as_u64(),
        all.as_u64().map(|all| all - 1),
        "raft::election"
    );
    page.click("[data-log-topic='1']");
    page.click("[data-topic='0']");
    let fewer = page.call_timeline("visible()");
    assert!(fewer.as_u64() < all.as_u64(), "{fewer} of {all}");
    page.click("[data-topic='2']");
    assert!(page.call_timeline("visible()").as_u64() > fewer.as_u64(), "idle heartbeats");
    page.type_into("[data-find]", "unreachable");
    assert_eq!(page.call_timeline("visible()"), 1);
    page.click(".tl-list button");
    page.wait_for_timeline(".timeline");
    assert!(page.text(".tl-detail").contains("unreachable: 2"), "{}", page.text(".tl-detail"));
    page.assert_no_problems("timeline-filtered");
}

/// Checks that an arrow's label contains only the message. The trace has an undelivered request,
/// whose description has an extra prefix and a colon before the message.
fn an_arrow_is_labelled_with_its_message(tools: &BrowserTools) {
    let mut timeline = Timeline::from_trace(&traces::sample_trace(3));
    timeline.is_sequence = true;
    let page = open_html(tools, &html::run(&FAILED_RUN, &timeline), Appearance::LAPTOP);
    page.wait_for_timeline(".timeline");
    page.eval(
        "window.labels = [];
         CanvasRenderingContext2D.prototype.strokeText = (text) => labels.push(text);",
    );
    page.click("[data-do='whole']");
    let end = page.call_timeline("window().to_us").as_f64().expect("a number") as u64;
    for from in (0..end).step_by(4000) {
        page.call_timeline(&format!("show({from}, {from} + 8000)"));
        page.wait_for_timeline(".timeline");
    }
    let labels = page.eval("return labels");
    let labels: Vec<_> =
        labels.as_array().expect("a list").iter().filter_map(Value::as_str).collect();
    assert!(labels.iter().any(|label| label.starts_with("entry 2 ")), "{labels:#?}");
    assert!(!labels.iter().any(|label| label.contains("): entry")), "{labels:#?}");
}

fn a_timeline_is_used_with_keys_alone(tools: &BrowserTools) {
    let page = open_html(
        tools,
        &html::run(&FAILED_RUN, &Timeline::from_trace(&traces::sample_trace(3))),
        Appearance::LAPTOP,
    );
    page.wait_for_timeline(".timeline");
    page.eval("document.querySelector('.tl-picture').focus()");
    let press = |key: &str| {
        page.press(key);
        page.wait_for_timeline(".timeline");
    };
    press("0");
    let whole_us = page.window_us();
    press("+");
    assert!(page.window_us() < whole_us);
    press("p");
    let last = page.call_timeline("selected()").as_u64().expect("an event");
    press("p");
    assert!(page.call_timeline("selected()").as_u64() < Some(last));
    press("n");
    assert_eq!(page.call_timeline("selected()").as_u64(), Some(last));
    assert!(page.text(".tl-detail").contains(" s "), "{}", page.text(".tl-detail"));
}

fn logs_are_those_at_the_cursor(tools: &BrowserTools) {
    let page = open_html(
        tools,
        &html::run(&FAILED_RUN, &Timeline::from_trace(&traces::sample_trace(3))),
        Appearance::PHONE,
    );
    let logs_contain = |page: &Page, expected: &str| {
        let logs = page.eval("return document.querySelector('.timeline').timeline.logs()");
        logs.as_str().is_some_and(|logs| logs.contains(expected))
    };
    page.wait_for_timeline(".timeline");
    assert!(logs_contain(
        &page,
        "server 1: leader in term 1, entries 1–2 of term 1, commit 1, applied 1"
    ));
    page.click("[data-do='whole']");
    // Simulate a touch at the start of the timeline, when the logs were still empty.
    page.eval(
        "const canvas = document.querySelector('.tl-picture canvas'); \
         const { left, top } = canvas.getBoundingClientRect(); \
         canvas.setPointerCapture = () => {}; \
         for (const type of ['pointerdown', 'pointerup']) canvas.dispatchEvent(new \
         PointerEvent(type, { pointerType: 'touch', clientX: left + 36, clientY: top + 5 }))",
    );
    page.until("the logs are empty", |page| {
        logs_contain(page, "server 1: follower, empty log, commit 0, applied 0")
    });
    page.assert_no_problems("timeline-logs");
}

fn a_failure_is_compared_with_other_runs(tools: &BrowserTools) {
    let folder = tempfile::tempdir().expect("a folder");
    let save_timeline = |name: &str, timeline: &Timeline| {
        let file = folder.path().join(name);
        fs::write(&file, timeline.to_bytes()).expect("a timeline");
        Some(file.to_string_lossy().into_owned())
    };
    let story = Timeline::from_trace(&traces::sample_trace(3));
    let longer = Timeline { end_us: story.end_us * 2, failure: None, ..story.clone() };
    let mut report = flaky_report();
    let test = &mut report.suites[0].tests[2];
    test.failures.swap(0, 1);
    test.failures[0].timeline = save_timeline("one", &story);
    test.failures[1].timeline = save_timeline("other", &story);
    let again = ComparedRun { seed: Seed(5), timeline: save_timeline("again", &story) };
    test.failures[0].other_run = Some(again);
    test.passed_run =
        Some(ComparedRun { seed: Seed(7), timeline: save_timeline("passed", &longer) });
    let html = html::render(&report, &Timelines::read(&report));
    for (appearance, name) in
        [(Appearance::LAPTOP, "compared"), (Appearance::PHONE.dark(), "compared-phone")]
    {
        let page = open_html(tools, &html, appearance);
        let choose = |option: u32, pictures: usize, title: &str| {
            page.click(&format!(".timeline [data-compare] option[value='{option}']"));
            // Check the title first. Until it appears, the page may remove a picture while the
            // pictures are being counted.
            page.until("the pictures are there", |page| {
                page.text(".timeline").contains(title) && page.count(".tl-picture") == pictures
            });
            page.wait_for_timeline(".timeline");
        };
        page.eval("document.querySelector('.timeline').scrollIntoView()");
        page.wait_for_timeline(".timeline");
        page.click("[data-do='whole']");
        let alone_us = page.window_us();
        choose(1, 2, "nother run with failure 1, seed 5: 3 servers, ");
        choose(2, 2, "ailure 2, seed ");
        choose(3, 2, " run that passed, seed 7: 3 servers, ");
        page.click("[data-do='whole']");
        assert!(page.window_us() > 1.9 * alone_us, "the axis is as long as the longer run");
        // Pointing at one of the two timelines must move the cursor in both.
        let before = page.call_timeline("cursor()");
        page.drag(".timeline > div > div + div > .tl-picture > canvas", (0, 0));
        assert_ne!(page.call_timeline("cursor()"), before);
        let cursors = "return [...document.querySelectorAll('.timeline .tl-cursor')].map(cursor \
                       => cursor.style.left)";
        let cursors = page.eval(cursors);
        assert_eq!(cursors[0], cursors[1], "{cursors}");
        page.assert_no_problems(name);
        choose(0, 1, "");
        page.click("[data-do='whole']");
        assert!((page.window_us() - alone_us).abs() < 1.0);
    }
}

fn a_huge_run_stays_usable(tools: &BrowserTools) {
    let run = Run {
        title: "4b/x, seed 7",
        outcome: "failed",
        passed: false,
        replay: "grader replay",
        story: &[],
    };
    let timeline = Timeline::from_trace(&traces::long_trace(100_000));
    let html = html::run(&run, &timeline);
    assert!(timeline.events.len() >= 100_000);
    assert!(html.len() < 5 << 20, "{} bytes", html.len());
    let page = open_html(tools, &html, Appearance::LAPTOP);
    page.wait_for_timeline(".timeline");
    page.click("[data-do='whole']");
    assert!(page.call_timeline("visible()").as_u64() > Some(50_000));
    page.assert_no_problems("huge-run");
    // Dragging must redraw the timeline immediately, not after a delay.
    let before = page.call_timeline("draws()").as_u64();
    page.click("[data-do='in']");
    page.drag(".tl-picture canvas", (-200, 0));
    assert!(page.call_timeline("draws()").as_u64() > before);
    page.click("[data-do='failure']");
    page.assert_no_problems("huge-run-failure");
}

/// Opens the page of a run of three servers, which fails at the time of its last event, a crash.
fn open_run_that_fails_at_a_crash(tools: &BrowserTools) -> OpenPage {
    let mut trace = traces::sample_trace(3);
    trace.end.as_mut().expect("an end").at_ns = trace.events.last().expect("an event").at_ns;
    let html = html::run(&FAILED_RUN, &Timeline::from_trace(&trace));
    open_html(tools, &html, Appearance::LAPTOP)
}

fn view_and_logs_stay_when_the_mouse_crosses_the_timeline(tools: &BrowserTools) {
    let page = open_run_that_fails_at_a_crash(tools);
    let state = || ["window()", "cursor()", "logs()"].map(|call| page.call_timeline(call));
    for button in ["right", "failure"] {
        page.call_timeline("show(150000, 150100)");
        page.call_timeline("select(10)");
        (0..5).for_each(|_| page.click(&format!("[data-do='{button}']")));
        let before = state();
        page.hover(".tl-picture canvas");
        assert_ne!(state(), before, "the cursor follows the mouse");
        page.hover(".tl-logs");
        assert_eq!(state(), before, "{button}");
    }
}

fn previous_event_after_go_to_failure_is_the_failing_event(tools: &BrowserTools) {
    let page = open_run_that_fails_at_a_crash(tools);
    for _ in 0..2 {
        page.click("[data-do='failure']");
        page.click("[data-do='previous']");
        page.wait_for_timeline(".timeline");
        assert!(
            page.text(".tl-detail").ends_with("server 0: crashes"),
            "{}",
            page.text(".tl-detail")
        );
    }
}

fn row_of_the_event_list_keeps_the_focus_after_enter(tools: &BrowserTools) {
    let page = open_run_that_fails_at_a_crash(tools);
    page.click(".tl-list > summary");
    page.until("the list is filled", |page| page.count(".tl-list button") > 1);
    page.press(&[keys::TAB, keys::TAB, keys::ENTER].concat());
    let selected = page.call_timeline("selected()");
    assert!(selected.is_u64(), "{selected}");
    assert_eq!(page.eval("return Number(document.activeElement.dataset.event)"), selected);
}

fn event_search_finds_a_server_and_a_time_in_the_whole_run(tools: &BrowserTools) {
    let search = |query: &str| {
        let page = open_run_that_fails_at_a_crash(tools);
        page.call_timeline("show(0, 100)");
        page.type_into("[data-find]", query);
        page.wait_for_timeline(".timeline");
        page.text(".tl-list ol")
    };
    let rows = search("server 1");
    assert!(rows.lines().all(|row| row.contains(" s server 1: ")), "{rows}");
    assert!(rows.contains("LEADER in term 1") && rows.contains("server 1: starts"), "{rows}");
    let rows = search("1.100 s");
    assert!(
        rows.lines().all(|row| row.starts_with("1.100")) && rows.contains("applies 1"),
        "{rows}"
    );
    assert_eq!(search("server 2 0.1503 votes").lines().count(), 1);
}
