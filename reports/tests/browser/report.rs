//! Tests the content and the layout of the page of a report, and of the page of one run.

use browser::tools::BrowserTools;
use browser::{Appearance, Page, keys};
use protocol::Failure;
use reports::Timeline;
use reports::html::timelines::Timelines;
use reports::html::{self, Run};
use reports::model::TestReport;
use serde_json::json;

use crate::fixtures::{
    flaky_report, near_limit_report, part2_suite, passed_run, passing_report, style_report,
    unsafe_and_slow_report,
};
use crate::open_page::{HOSTILE_TEXT, open_html, render_report, with_timeline};
use crate::{fixtures, traces};

pub(crate) const TESTS: &[browser::trial::Test] = &[
    ("report::a_passing_report", a_passing_report),
    ("report::a_flaky_report", a_flaky_report),
    ("report::a_failing_report_opens_on_its_failures", a_failing_report_opens_on_its_failures),
    ("report::what_sources_were_read_for", what_sources_were_read_for),
    ("report::on_a_phone_and_in_the_dark", on_a_phone_and_in_the_dark),
    ("report::a_huge_report_stays_usable", a_huge_report_stays_usable),
    ("report::nothing_hostile_runs", nothing_hostile_runs),
    ("report::one_run", one_run),
    (
        "report::run_near_a_limit_is_marked_in_the_row_the_bars_and_the_table",
        run_near_a_limit_is_marked_in_the_row_the_bars_and_the_table,
    ),
    (
        "report::first_failure_message_is_on_the_first_screen_of_a_phone",
        first_failure_message_is_on_the_first_screen_of_a_phone,
    ),
];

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
    // A test that did not pass is expanded from the start, and so is its first failure.
    let failure = format!("{test} [data-failure='1']");
    assert!(page.text(&failure).contains("in 1 of 50 runs\nindex out of bounds"));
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
    page.click(&format!("{test} .figures > summary"));
    page.click(&format!("{test} .next-failed"));
    assert!(page.text(&format!("{test} .pick output")).starts_with("run 13 · failed (failure 2)"));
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
    page.reload();
    assert_eq!(page.text("#theme"), "Theme: dark");
    assert_ne!(background(&page), light);
}

fn a_huge_report_stays_usable(tools: &BrowserTools) {
    let runs = (0..3).flat_map(|test| (0..1000).map(move |iteration| passed_run(test, iteration)));
    let report = fixtures::build_report(vec![part2_suite(3)], 1000, runs, false);
    let page = open_html(tools, &render_report(&report), Appearance::PHONE);
    page.click("#expand");
    page.until("charts are drawn", |page| page.count(".chart canvas") >= 6);
    page.assert_no_problems("huge-report");
}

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

fn run_near_a_limit_is_marked_in_the_row_the_bars_and_the_table(tools: &BrowserTools) {
    for appearance in [Appearance::LAPTOP, Appearance::PHONE] {
        let page = open_html(tools, &render_report(&near_limit_report()), appearance);
        assert_eq!(page.text("summary .costs"), "2.48 s, 204 RPCs");
        assert_eq!(page.text("summary .alert"), "RPCs while idle: 58, near the limit of 60");
        let bars = "return document.querySelector('.runs .slow').getAttribute('d').split('z')";
        assert_eq!(page.eval(bars), json!(["M36 6h3v14h-3", ""]), "only the tenth bar");
        page.click("details.test > summary .name");
        assert_eq!(page.text(".figures tbody tr"), "RPCs for the first election 4 4 4 30");
        assert_eq!(page.text("tr.alert"), "RPCs while idle 20 24 58 60");
        page.type_into(".pick input", keys::END);
        assert!(page.text(".pick output").starts_with("run 10 · passed near a limit"));
        page.assert_no_problems(&format!("near-limit-{}", appearance.width));
    }
}

fn first_failure_message_is_on_the_first_screen_of_a_phone(tools: &BrowserTools) {
    let mut report = flaky_report();
    let flaky = report.suites[0].tests[2].clone();
    let copies = (0..8).map(|i| TestReport { id: format!("{}-{i}", flaky.id), ..flaky.clone() });
    report.suites[0].tests.extend(copies);
    let phone = Appearance { width: 390, height: 720, ..Appearance::PHONE };
    let page = open_html(tools, &render_report(&report), phone);
    assert!(page.text(".message").starts_with("index out of bounds"));
    let bottom =
        page.eval("return document.querySelector('.message').getBoundingClientRect().bottom");
    assert!(bottom.as_f64().expect("a number") <= 720.0, "{bottom}");
}
