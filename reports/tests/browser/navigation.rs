//! Tests the filters and the links of a report.

use browser::tools::BrowserTools;
use browser::{Appearance, Page};
use reports::html;
use reports::html::timelines::Timelines;
use reports::model::TestReport;
use serde_json::{Value, json};

use crate::fixtures::{flaky_report, passing_report};
use crate::open_page::{OpenPage, open_html, render_report, with_timeline};
use crate::traces;

pub(crate) const TESTS: &[browser::trial::Test] = &[
    ("navigation::tests_are_filtered_and_linked", tests_are_filtered_and_linked),
    (
        "navigation::header_link_scrolls_smoothly_to_its_test",
        header_link_scrolls_smoothly_to_its_test,
    ),
    ("navigation::url_of_a_test_opens_at_that_test", url_of_a_test_opens_at_that_test),
    (
        "navigation::header_link_opens_a_test_that_is_filtered_out_or_folded",
        header_link_opens_a_test_that_is_filtered_out_or_folded,
    ),
    (
        "navigation::click_on_a_count_shows_only_the_counted_tests",
        click_on_a_count_shows_only_the_counted_tests,
    ),
    ("navigation::filter_applies_again_after_back", filter_applies_again_after_back),
    (
        "navigation::search_finds_course_names_and_failure_kinds",
        search_finds_course_names_and_failure_kinds,
    ),
    (
        "navigation::malformed_fragment_leaves_the_page_working",
        malformed_fragment_leaves_the_page_working,
    ),
];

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

const FLAKY_TEST: &str = "part2/reconcile-long-logs";

/// Opens a report in which four tests fail in different ways, each with a timeline. Smooth
/// scrolling is on.
fn open_four_failures(tools: &BrowserTools) -> OpenPage {
    let mut report = flaky_report();
    let failed = report.suites[0].tests[1].clone();
    report.suites[0].tests = (0..4)
        .map(|i| {
            let mut test = TestReport { id: format!("part2/test-{i}"), ..failed.clone() };
            test.failures[0].location = Some(format!("src/lib.rs:{i}:1"));
            test
        })
        .collect();
    let folder = tempfile::tempdir().expect("a folder");
    let report = with_timeline(report, &traces::sample_trace(5), folder.path());
    let html = html::render(&report, &Timelines::read(&report));
    open_html(tools, &html, Appearance::LAPTOP.with_motion())
}

/// Waits until the test `id` is open, and is right below the controls at the top of the window.
fn wait_for_arrival(page: &Page, id: &str) {
    let script = format!(
        "const test = document.getElementById('{id}'); \
         const padding = parseFloat(getComputedStyle(document.documentElement).scrollPaddingTop); \
         return test.open && Math.abs(test.getBoundingClientRect().top - padding) < 2"
    );
    page.until(&format!("the page shows {id}"), |page| page.eval(&script) == true);
}

fn shown_tests(page: &Page) -> Value {
    page.eval("return [...document.querySelectorAll('.test:not([hidden])')].map((test) => test.id)")
}

fn header_link_scrolls_smoothly_to_its_test(tools: &BrowserTools) {
    let page = open_four_failures(tools);
    let height = || page.eval("return document.documentElement.scrollHeight");
    let first_height = height();
    assert_eq!(page.eval("return linkScrolling()"), "smooth");
    page.click("nav a[href$='test-3']");
    wait_for_arrival(&page, "part2/test-3");
    page.wait_for_timeline("[id$=\"test-3\"] .timeline");
    assert_eq!(height(), first_height);
}

fn url_of_a_test_opens_at_that_test(tools: &BrowserTools) {
    let page = open_four_failures(tools);
    page.load_with_fragment("part2/test-2");
    page.wait_for_layout();
    wait_for_arrival(&page, "part2/test-2");
}

fn header_link_opens_a_test_that_is_filtered_out_or_folded(tools: &BrowserTools) {
    let page = open_four_failures(tools);
    page.dress(Appearance::LAPTOP);
    page.type_into("#filter", "test-0");
    page.click("nav a[href$='test-1']");
    wait_for_arrival(&page, "part2/test-1");
    // The second click does not change the URL.
    page.click("[id$='test-1'] > summary .name");
    page.click("nav a[href$='test-1']");
    wait_for_arrival(&page, "part2/test-1");
}

fn click_on_a_count_shows_only_the_counted_tests(tools: &BrowserTools) {
    let page = open_html(tools, &render_report(&flaky_report()), Appearance::LAPTOP);
    page.click(".counts [value='flaky']");
    assert_eq!(shown_tests(&page), json!([FLAKY_TEST]));
    assert_eq!(page.text(".counts [aria-pressed='true']"), "≈ 1 flaky");
    page.assert_no_problems("only-flaky");
    page.click(".counts [value='flaky']");
    assert_eq!(page.count("details.test"), 3);
}

fn filter_applies_again_after_back(tools: &BrowserTools) {
    let page = open_html(tools, &render_report(&flaky_report()), Appearance::LAPTOP);
    page.click("nav a[href$='quorum']");
    page.click("#show option[value='flaky']");
    page.leave_and_go_back();
    assert_eq!(shown_tests(&page), json!([FLAKY_TEST]));
    page.reload();
    assert_eq!(shown_tests(&page), json!([FLAKY_TEST]));
}

fn search_finds_course_names_and_failure_kinds(tools: &BrowserTools) {
    for query in ["TestReconcileLongLogsPart2", "panic", "replication.rs bounds"] {
        let page = open_html(tools, &render_report(&flaky_report()), Appearance::LAPTOP);
        page.type_into("#filter", query);
        assert_eq!(shown_tests(&page), json!([FLAKY_TEST]), "{query}");
    }
}

fn malformed_fragment_leaves_the_page_working(tools: &BrowserTools) {
    let page = open_html(tools, &render_report(&passing_report()), Appearance::LAPTOP);
    page.load_with_fragment("100%");
    page.click("#expand");
    page.until("charts are drawn", |page| page.count(".chart canvas") >= 6);
    assert_eq!(page.complaints(), [""; 0]);
}
