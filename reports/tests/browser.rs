//! Tests the appearance and the controls of the HTML reports in a real browser.

#![allow(clippy::disallowed_methods, reason = "tests live outside every world")]

mod audits;
mod classes;
mod fixtures;
mod traces;

use std::env;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

use browser::tools::BrowserTools;
use browser::{Appearance, Page};
use protocol::Failure;
use protocol::trace::TraceEvent;
use reports::html::timelines::Timelines;
use reports::html::{self, Run};
use reports::model::{ComparedRun, Seed};
use reports::trace::model::End;
use reports::{Report, Timeline, Trace};
use serde_json::Value;
use tempfile::TempDir;

use fixtures::{
    flaky_report, part2_suite, passed_run, passing_report, style_report, unsafe_and_slow_report,
};

fn main() -> ExitCode {
    browser::run(&[
        ("a_passing_report", a_passing_report),
        ("a_flaky_report", a_flaky_report),
        ("a_failing_report_opens_on_its_failures", a_failing_report_opens_on_its_failures),
        ("what_sources_were_read_for", what_sources_were_read_for),
        ("on_a_phone_and_in_the_dark", on_a_phone_and_in_the_dark),
        ("tests_are_filtered_and_linked", tests_are_filtered_and_linked),
        ("a_timeline_is_zoomed_panned_and_filtered", a_timeline_is_zoomed_panned_and_filtered),
        ("a_timeline_is_used_with_keys_alone", a_timeline_is_used_with_keys_alone),
        ("an_arrow_is_labelled_with_its_message", an_arrow_is_labelled_with_its_message),
        ("timeline_opens_at_the_cited_time", timeline_opens_at_the_cited_time),
        ("timeline_starts_with_the_cited_calls", timeline_starts_with_the_cited_calls),
        ("logs_are_those_at_the_cursor", logs_are_those_at_the_cursor),
        ("a_failure_is_compared_with_other_runs", a_failure_is_compared_with_other_runs),
        ("a_huge_run_stays_usable", a_huge_run_stays_usable),
        ("a_huge_report_stays_usable", a_huge_report_stays_usable),
        ("nothing_hostile_runs", nothing_hostile_runs),
        ("one_run", one_run),
        ("an_audit_on_a_laptop_on_a_phone_and_in_the_dark", an_audit_in_every_look),
        ("an_audit_is_filtered_and_linked", an_audit_is_filtered_and_linked),
        ("nothing_hostile_runs_in_an_audit", nothing_hostile_runs_in_an_audit),
        ("a_class_in_every_look", a_class_in_every_look),
        ("questions_in_every_look", questions_in_every_look),
        ("questions_are_answered_with_keys_alone", questions_are_answered_with_keys_alone),
        ("questions_lead_to_their_files_and_back", questions_lead_to_their_files_and_back),
    ])
}

/// A page that is open in the browser, together with the temporary folder that contains its file.
struct OpenPage {
    page: Page,
    _folder: TempDir,
}

impl std::ops::Deref for OpenPage {
    type Target = Page;

    fn deref(&self) -> &Page {
        &self.page
    }
}

fn open_html(tools: &BrowserTools, html: &str, appearance: Appearance) -> OpenPage {
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("report.html");
    fs::write(&file, html).expect("a page");
    OpenPage { page: Page::open(tools, &file, appearance), _folder: folder }
}

impl OpenPage {
    /// Asserts that the page made no network requests, logged no console warnings or errors, has no
    /// serious accessibility problems, and needs no horizontal scrolling.
    ///
    /// Also saves a screenshot if the environment variable `LAB_BROWSER_PICTURES` specifies a
    /// folder.
    fn assert_no_problems(&self, name: &str) {
        if let Some(folder) = env::var_os("LAB_BROWSER_PICTURES") {
            self.picture(&Path::new(&folder).join(format!("{name}.png")));
        }
        assert_eq!(self.complaints(), [""; 0], "{name}");
        assert_eq!(self.requests(), [""; 0], "{name}");
        assert_eq!(self.barriers(), [""; 0], "{name}");
        assert!(!self.is_too_wide(), "{name} has to be scrolled sideways");
    }

    /// Waits until the timeline in the element that matches `selector` has been drawn.
    fn wait_for_timeline(&self, selector: &str) {
        let script = format!(
            "const line = document.querySelector('{selector}').timeline; return !!line && \
             line.settled()"
        );
        self.until("the timeline is drawn", |page| page.eval(&script) == Value::Bool(true));
    }

    /// Calls a method of the page's JavaScript timeline object, such as `visible()`, and returns
    /// the result.
    fn call_timeline(&self, call: &str) -> Value {
        self.wait_for_timeline(".timeline");
        self.eval(&format!("return document.querySelector('.timeline').timeline.{call}"))
    }

    /// Returns the length of the time range that the timeline shows, in microseconds.
    fn window_us(&self) -> f64 {
        let window = self.call_timeline("window()");
        window["to_us"].as_f64().expect("a time") - window["from_us"].as_f64().expect("a time")
    }
}

/// Renders `report` as an HTML page without timelines.
fn render_report(report: &Report) -> String {
    html::render(report, &Timelines::default())
}

/// Writes a timeline of `trace` into `folder`, and attaches it to the first failure in `report`.
fn with_timeline(mut report: Report, trace: &Trace, folder: &Path) -> Report {
    let file: PathBuf = folder.join("run.timeline");
    fs::write(&file, Timeline::from_trace(trace).to_bytes()).expect("a timeline");
    let tests = report.suites.iter_mut().flat_map(|suite| &mut suite.tests);
    let failure = tests.flat_map(|test| &mut test.failures).next().expect("a failure");
    failure.timeline = Some(file.to_string_lossy().into_owned());
    report
}

fn a_passing_report(tools: &BrowserTools) {
    let page = open_html(tools, &render_report(&passing_report()), Appearance::LAPTOP);
    assert_eq!(page.text(".headline"), "✓ all 3 tests passed");
    assert_eq!(page.text(".counts"), "✓ 3 pass");
    assert_eq!(page.count("details.test"), 3);
    assert_eq!(page.count("details.failure"), 0);
    page.assert_no_problems("passing");
    page.click("[data-test='part2/consensus-no-failure'] > summary");
    page.until("charts are drawn", |page| page.count(".chart canvas") >= 2);
    assert!(
        page.text("[data-test='part2/consensus-no-failure'] .pick output")
            .starts_with("run 1 · passed")
    );
    page.assert_no_problems("passing-open");
}

fn a_flaky_report(tools: &BrowserTools) {
    let page = open_html(tools, &render_report(&flaky_report()), Appearance::LAPTOP);
    assert_eq!(page.text(".headline"), "✗ 1 of 3 tests passed, 1 flaky, 1 fail");
    let test = "[data-test='part2/reconcile-long-logs']";
    assert!(page.text(&format!("{test} > summary")).contains("47 of 50 runs passed"));
    assert!(page.text(&format!("{test} .rate")).contains("6 % (1.3–17 %)"));
    // A test that did not pass is expanded from the start, and so is its most frequent failure.
    let failure = format!("{test} [data-failure='1']");
    assert!(page.text(&failure).contains("check failed in 2 of 50 runs"));
    assert!(page.text(&failure).contains("Details of the failure"));
    // The controls for single runs appear only after the page has decompressed its data.
    page.until("a run can be selected", |page| page.count(&format!("{test} .next-failed")) == 1);
    page.allow_clipboard();
    // The button shows its new label for only three seconds, so a script records the label when it
    // changes.
    page.eval(&format!(
        "const button = document.querySelector(\"{failure} .replay + .copy\"); \
         const record = () => {{ window.firstNewLabel ??= button.textContent; }}; \
         new MutationObserver(record).observe(button, {{childList: true}})"
    ));
    page.click(&format!("{failure} .replay + .copy"));
    page.until("it says so", |page| page.eval("return window.firstNewLabel") == "Copied");
    assert!(
        page.clipboard()
            .starts_with("grader replay -S ../my-raft --test part2/reconcile-long-logs --seed ")
    );
    // Selecting a failed run expands the failure that occurred in that run.
    assert_eq!(page.count(&format!("{test} [data-failure='2'] .replay")), 0);
    page.click(&format!("{test} .next-failed"));
    page.click(&format!("{test} .next-failed"));
    assert!(
        page.text(&format!("{test} .pick output"))
            .starts_with("run 18 · failed (see failure 2 above)")
    );
    assert_eq!(page.count(&format!("{test} [data-failure='2'] .replay")), 1);
    page.assert_no_problems("flaky");
}

fn a_failing_report_opens_on_its_failures(tools: &BrowserTools) {
    let folder = tempfile::tempdir().expect("a folder");
    let report = with_timeline(unsafe_and_slow_report(), &traces::sample_trace(5), folder.path());
    let page =
        open_html(tools, &html::render(&report, &Timelines::read(&report)), Appearance::LAPTOP);
    assert!(page.text(".remarks").contains("took longer than the limit of"));
    page.eval("document.querySelector('.timeline').scrollIntoView()");
    page.wait_for_timeline(".timeline");
    assert!(page.text(".tl-story").contains("; the run fails at 2."), "{}", page.text(".tl-story"));
    page.assert_no_problems("failing");
    page.eval("document.querySelector('.tl-picture').scrollIntoView()");
    page.assert_no_problems("failing-timeline");
}

fn what_sources_were_read_for(tools: &BrowserTools) {
    let page = open_html(tools, &render_report(&style_report()), Appearance::LAPTOP);
    assert_eq!(page.count("[data-suite='style'] svg.runs"), 0, "nothing was run");
    assert!(page.text("[data-test='style/todo-comments'] > summary").contains("failed"));
    page.assert_no_problems("read");
}

fn on_a_phone_and_in_the_dark(tools: &BrowserTools) {
    let folder = tempfile::tempdir().expect("a folder");
    let report = with_timeline(flaky_report(), &traces::sample_trace(5), folder.path());
    let html = html::render(&report, &Timelines::read(&report));
    for (appearance, name) in [
        (Appearance::PHONE, "phone"),
        (Appearance::LAPTOP.dark(), "dark"),
        (Appearance::PHONE.dark(), "phone-dark"),
    ] {
        let page = open_html(tools, &html, appearance);
        page.assert_no_problems(name);
        page.eval("document.querySelector('.timeline').scrollIntoView()");
        page.wait_for_timeline(".timeline");
        page.assert_no_problems(&format!("{name}-timeline"));
    }
    let page = open_html(tools, &html, Appearance::LAPTOP);
    let background =
        |page: &Page| page.eval("return getComputedStyle(document.body).backgroundColor");
    let light = background(&page);
    page.click("#theme");
    assert_eq!(page.text("#theme"), "Theme: dark");
    assert_ne!(background(&page), light);
}

fn tests_are_filtered_and_linked(tools: &BrowserTools) {
    let page = open_html(tools, &render_report(&flaky_report()), Appearance::LAPTOP);
    page.type_into("#filter", "Quorum");
    assert_eq!(page.count("details.test"), 1);
    assert_eq!(page.text("#shown"), "1 of 3 shown");
    page.eval(
        "document.getElementById('filter').value = ''; \
               document.getElementById('filter').dispatchEvent(new Event('input'))",
    );
    page.click("#show option[value='bad']");
    assert_eq!(page.count("details.test"), 2);
    page.click("#show option[value='all']");
    page.click("#collapse");
    assert_eq!(page.count(".description"), 0);
    page.eval("location.hash = '#part2%2Fconsensus-no-failure'");
    page.until("the test is open", |page| page.count(".description") == 1);
}

/// A failed run with placeholder details, for tests that check only the timeline.
const FAILED_RUN: Run<'static> = Run {
    title: "part2/x, seed 7",
    outcome: "failed",
    passed: false,
    replay: "grader replay",
    story: &[],
};

fn a_timeline_is_zoomed_panned_and_filtered(tools: &BrowserTools) {
    let page = open_html(
        tools,
        &html::run(&FAILED_RUN, &Timeline::from_trace(&traces::sample_trace(5))),
        Appearance::LAPTOP,
    );
    page.wait_for_timeline(".timeline");
    page.click("[data-do='whole']");
    let (all, whole_us) = (page.call_timeline("visible()"), page.window_us());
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
    page.click(".tl-list > summary");
    // The list is filled some time after it opens, and each redraw replaces its buttons. Therefore
    // find and click the button in one script.
    let click = "const button = document.querySelector('.tl-list button');
                 button?.click();
                 return button !== null";
    page.until("the list has a button", |page| page.eval(click) == Value::Bool(true));
    page.wait_for_timeline(".timeline");
    assert!(page.text(".tl-detail").contains("unreachable: 2"), "{}", page.text(".tl-detail"));
    page.assert_no_problems("timeline-filtered");
}

fn timeline_opens_at_the_cited_time(tools: &BrowserTools) {
    let mut timeline = Timeline::from_trace(&traces::sample_trace(3));
    (timeline.end_us, timeline.stalled_us) = (101_000_000, Some(500_000));
    for (failure, cursor_us) in [("no leader", 500_000), ("a vote was lost at 1.25 s", 1_250_000)] {
        timeline.failure = Some(vec![failure.to_owned()]);
        let page = open_html(tools, &html::run(&FAILED_RUN, &timeline), Appearance::LAPTOP);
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

fn a_huge_report_stays_usable(tools: &BrowserTools) {
    let runs = (0..3).flat_map(|test| (0..1000).map(move |iteration| passed_run(test, iteration)));
    let report = fixtures::build_report(vec![part2_suite(3)], 1000, runs, false);
    let page = open_html(tools, &render_report(&report), Appearance::PHONE);
    page.click("#expand");
    page.until("charts are drawn", |page| page.count(".chart canvas") >= 6);
    page.assert_no_problems("huge-report");
}

/// A string with script injections, markup and control characters. None of it may take effect in an
/// instructor's browser.
const HOSTILE_TEXT: &str = "</script><script>document.title='owned'</script><img src=x \
                       onerror=\"document.title='owned'\"><a href=javascript:alert(1)>x</a> {{ 7 * \
                       7 }} <!-- ]]> \u{1b}[31mred\u{7} \u{202e}backwards `*_[x](javascript:1)";

fn nothing_hostile_runs(tools: &BrowserTools) {
    let mut report = flaky_report();
    HOSTILE_TEXT.clone_into(&mut report.submission.name);
    report.notes.push(crate::fixtures::raw_note(HOSTILE_TEXT));
    for test in report.suites.iter_mut().flat_map(|suite| &mut suite.tests) {
        test.id = format!("{}{HOSTILE_TEXT}", test.id);
        HOSTILE_TEXT.clone_into(&mut test.description);
        for failure in &mut test.failures {
            failure.message = HOSTILE_TEXT.repeat(20_000);
            failure.details = vec![HOSTILE_TEXT.to_owned(); 3];
            failure.log = Some(HOSTILE_TEXT.to_owned());
            HOSTILE_TEXT.clone_into(&mut failure.replay);
        }
    }
    let mut trace = traces::sample_trace(3);
    trace.end.as_mut().expect("an end").failure = Some(vec![HOSTILE_TEXT.to_owned()]);
    let folder = tempfile::tempdir().expect("a folder");
    let report = with_timeline(report, &trace, folder.path());
    let page =
        open_html(tools, &html::render(&report, &Timelines::read(&report)), Appearance::PHONE);
    page.click("#expand");
    page.eval("document.querySelectorAll('details').forEach(details => { details.open = true })");
    page.eval("document.querySelector('.timeline').scrollIntoView()");
    page.wait_for_timeline(".timeline");
    assert!(page.title().starts_with("</script>"), "{}", page.title());
    assert_eq!(page.count("img"), 0);
    assert_eq!(page.count("a[href^='javascript']"), 0);
    assert!(page.text(".headline").contains("1 of 3 tests passed"));
    page.assert_no_problems("hostile");
}

fn one_run(tools: &BrowserTools) {
    let outcome =
        Failure::new(protocol::FailureKind::Check, "servers 0 and 2 disagree").to_string();
    let run = Run {
        title: "part2/x, seed 7",
        outcome: &outcome,
        passed: false,
        replay: "grader replay --seed 7",
        story: &["step: 2. Agree".to_owned()],
    };
    let page = open_html(
        tools,
        &html::run(&run, &Timeline::from_trace(&traces::sample_trace(3))),
        Appearance::LAPTOP,
    );
    assert_eq!(page.text("h1"), "part2/x, seed 7");
    assert_eq!(page.text(".headline"), "✗ check failed: servers 0 and 2 disagree");
    assert_eq!(page.text(".where dd"), "2. Agree");
    page.wait_for_timeline(".timeline");
    page.assert_no_problems("one-run");
}

fn an_audit_in_every_look(tools: &BrowserTools) {
    let html = html::audit::render(&audits::large_audit());
    for (appearance, name) in [
        (Appearance::LAPTOP, "audit"),
        (Appearance::LAPTOP.dark(), "audit-dark"),
        (Appearance::PHONE, "audit-phone"),
        (Appearance::PHONE.dark(), "audit-phone-dark"),
    ] {
        let page = open_html(tools, &html, appearance);
        let headline = "✗ 2 of 7 bugs caught, 1 of 3 correct variants passed";
        assert_eq!(page.text(".headline"), headline);
        page.assert_no_problems(name);
        page.click("#expand");
        page.eval(
            "document.getElementById('bug-raft/elsewhere').scrollIntoView({behavior: 'instant'})",
        );
        page.assert_no_problems(&format!("{name}-open"));
    }
}

fn a_class_in_every_look(tools: &BrowserTools) {
    let mut class = classes::sample_class();
    class.submissions[2].name = Some(HOSTILE_TEXT.to_owned());
    let html = html::class::render(&class, &classes::sample_survey(&class));
    for (appearance, name) in [
        (Appearance::LAPTOP, "class"),
        (Appearance::LAPTOP.dark(), "class-dark"),
        (Appearance::PHONE, "class-phone"),
        (Appearance::PHONE.dark(), "class-phone-dark"),
    ] {
        let page = open_html(tools, &html, appearance);
        assert_eq!(page.count("#tests a"), 0, "closed");
        page.click("#tests summary");
        assert!(page.text("#tests .common[open] a").starts_with("=cmd()"));
        page.eval("document.querySelectorAll('details').forEach(of => { of.open = true })");
        assert_eq!(page.count("img"), 0);
        page.assert_no_problems(name);
    }
}

/// Opens the page of a class that has `count` questions for the instructor. The files that the
/// questions refer to are created next to the page.
fn open_questions(tools: &BrowserTools, count: usize) -> OpenPage {
    let folder = tempfile::tempdir().expect("a folder");
    let (class, grades) =
        (classes::class_with_questions(folder.path(), count), folder.path().join("grades"));
    let file = grades.join("index.html");
    let html = html::class::render_in(&grades, &class, &classes::sample_survey(&class));
    fs::write(&file, html).expect("a page");
    OpenPage { page: Page::open(tools, &file, Appearance::LAPTOP), _folder: folder }
}

/// Runs `command`, which comes from [`classes::question`], in a shell. Returns the values of its
/// `--answer` arguments as the shell parsed them.
fn parse_answers(command: &str) -> Vec<String> {
    let printed = Command::new("sh").args(["-c", command]).output().expect("a shell").stdout;
    let printed = String::from_utf8(printed).expect("a text");
    printed.split_terminator("--answer\n").skip(1).map(|word| word.trim_end().to_owned()).collect()
}

fn questions_in_every_look(tools: &BrowserTools) {
    let page = open_questions(tools, 1);
    assert!(page.text("#open").starts_with("1 of 1 question not answered"));
    assert_eq!((page.count(":checked"), page.count(".replay")), (0, 0));
    page.assert_no_problems("question");
    page.reload_without_scripts();
    assert_eq!((page.count("#review .replay"), page.count("#review :is(input, button)")), (2, 0));
    assert_eq!(
        parse_answers(&page.text("#review .replay")),
        [format!("q0={}", classes::SPECIAL_NAME)]
    );
    drop(page);

    let page = open_questions(tools, 20);
    page.click("[data-id=q0] label");
    page.click("[data-id=q3] label");
    assert_eq!(page.text("#open"), "18 of 20 questions not answered");
    page.dress(Appearance::LAPTOP.dark());
    page.assert_no_problems("questions-dark");
    page.dress(Appearance::PHONE);
    page.assert_no_problems("questions-phone");
}

fn questions_are_answered_with_keys_alone(tools: &BrowserTools) {
    let (tab, down, enter) = ("\u{e004}", "\u{e015}", "\u{e007}");
    let page = open_questions(tools, 3);
    let tab_to = |selector: &str| {
        let tab_reaches_target = |_: &usize| {
            page.press(tab);
            page.eval(&format!("return document.activeElement.matches('{selector}')")) == true
        };
        assert!((0..20).find(tab_reaches_target).is_some(), "Tab does not lead to {selector}");
    };
    page.allow_clipboard();
    tab_to("[data-id=q0] input");
    page.press(" ");
    tab_to("[data-id=q1] input");
    page.press(down);
    assert_eq!(parse_answers(&page.text("#command code"))[1], "q1=accept");
    tab_to(".students");
    page.press("o'neil $HOME, s2,");
    assert_eq!(page.count("[data-id=q1] :checked"), 0, "the ids replace the choice");
    tab_to("[data-id=q2] input");
    page.press(" ");
    assert_eq!(page.text("#open"), "0 of 3 questions not answered");
    tab_to("[data-id=q2] .clear");
    page.press(enter);
    assert_eq!(page.text("#open"), "1 of 3 questions not answered");
    tab_to("#command .copy");
    page.press(enter);
    page.until("the command is copied", |page| !page.clipboard().is_empty());
    let odd = format!("q0={}", classes::SPECIAL_NAME);
    assert_eq!(parse_answers(&page.clipboard()), [&odd, "q1=o'neil $HOME,s2"]);
    page.click("[data-id=q1] label");
    assert_eq!(parse_answers(&page.text("#command code")), [&odd, "q1=s0"]);
}

fn questions_lead_to_their_files_and_back(tools: &BrowserTools) {
    let page = open_questions(tools, 2);
    page.click("[data-id=q0] label");
    page.type_into(".students", "s0,s1");
    let command = page.text("#command code");
    for (link, found) in [
        (".links a", "the report on s0"),
        (".links a:last-child", "plot.svg"),
        (".files a", "the student's notes"),
        (".files a:nth-of-type(2)", "plot.svg"),
        (".choice a", "the other report"),
        (".choice a:last-child", "other.py"),
    ] {
        let text = page.visit(&format!("[data-id=q0] {link}"));
        assert!(text.contains(found), "{link}: {text}");
    }
    page.until("the choices are back", |page| page.text("#command code") == command);
}

fn an_audit_is_filtered_and_linked(tools: &BrowserTools) {
    let page = open_html(tools, &html::audit::render(&audits::large_audit()), Appearance::LAPTOP);
    let (rows, entries) = (".matrix tbody tr", "details.entry");
    assert_eq!((page.count(rows), page.count(entries)), (7, 10));
    // Clicking the link in a row of the matrix expands the entry of that bug.
    assert_eq!(page.count(".bug .description"), 0, "too much is not as it should be");
    page.click(".matrix a[href$='seldom']");
    page.until("the bug is open", |page| page.count(".bug .description") == 1);
    assert!(page.text("details.bug[open]").contains("caught too seldom"));
    page.allow_clipboard();
    page.click("details.bug[open] .copy");
    page.until("the command is copied", |page| {
        page.clipboard().starts_with("grader audit --only '^raft/seldom$' --count 50 ")
    });
    // Each cell of the matrix has a text for screen readers.
    let spoken_text =
        page.eval("return document.querySelector('.matrix .cell .sr-only').textContent");
    assert_eq!(
        spoken_text,
        "part2 detected the bug in 50 of 50 iterations, 100 % (this suite should detect the \
         bug)"
    );
    // The filter applies to both the rows of the matrix and the detailed entries.
    page.click("#show option[value='bad']");
    assert_eq!((page.count(rows), page.count(entries)), (4, 6));
    page.type_into("#filter", "ELSEWHERE");
    assert_eq!((page.count(rows), page.count(entries)), (1, 1));
    assert_eq!(page.text("#shown"), "1 of 10 shown");
    assert_eq!(page.count("[data-lab]"), 1, "labs without entries are hidden");
    page.assert_no_problems("audit-filtered");
}

fn nothing_hostile_runs_in_an_audit(tools: &BrowserTools) {
    let mut audit = audits::large_audit();
    for bug in &mut audit.bugs {
        bug.about.name.push_str(HOSTILE_TEXT);
        let about = &mut bug.about;
        for field in [&mut about.title, &mut about.breaks, &mut about.origin] {
            HOSTILE_TEXT.clone_into(field);
        }
        bug.reason = Some(HOSTILE_TEXT.to_owned());
        for test in &mut bug.by_test {
            test.message = Some(HOSTILE_TEXT.repeat(20_000));
        }
    }
    for alarm in audit.variants.iter_mut().flat_map(|variant| &mut variant.alarms) {
        HOSTILE_TEXT.clone_into(&mut alarm.message);
    }
    let page = open_html(tools, &html::audit::render(&audit), Appearance::PHONE);
    page.click("#expand");
    assert!(page.title().starts_with("raft, bank, weather: "), "{}", page.title());
    assert_eq!(page.count("img"), 0);
    assert_eq!(page.count("a[href^='javascript']"), 0);
    page.assert_no_problems("audit-hostile");
}
