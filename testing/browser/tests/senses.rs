//! Tests that `Page` detects console errors, network requests and accessibility violations, and
//! reports none for a correct page. Also tests reading a page and simulating user input.

#![allow(clippy::disallowed_methods, reason = "it lives outside every world")]

use std::fs;
use std::process::ExitCode;

use browser::tools::BrowserTools;
use browser::{Appearance, Page};
use tempfile::TempDir;

fn main() -> ExitCode {
    browser::run(&[
        (
            "browser_reports_no_problems_for_a_correct_page",
            browser_reports_no_problems_for_a_correct_page,
        ),
        (
            "browser_detects_script_errors_requests_and_low_contrast",
            browser_detects_script_errors_requests_and_low_contrast,
        ),
        ("page_queries_ignore_hidden_elements", page_queries_ignore_hidden_elements),
        ("browser_simulates_clicks_and_typing", browser_simulates_clicks_and_typing),
    ])
}

fn open_page(tools: &BrowserTools, body: &str, appearance: Appearance) -> (Page, TempDir) {
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("page.html");
    let html = format!(
        "<!doctype html><html lang=en><meta charset=utf-8><meta name=viewport \
         content='width=device-width'><title>A page</title><link rel=icon \
         href='data:,'><main><h1>A page</h1>{body}</main>"
    );
    fs::write(&file, html).expect("a page");
    (Page::open(tools, &file, appearance), folder)
}

fn browser_reports_no_problems_for_a_correct_page(tools: &BrowserTools) {
    let (page, _folder) =
        open_page(tools, "<p>Words.</p><script>console.info('fine')</script>", Appearance::LAPTOP);
    assert_eq!(page.title(), "A page");
    assert_eq!(page.complaints(), [""; 0]);
    assert_eq!(page.requests(), [""; 0]);
    assert_eq!(page.barriers(), [""; 0]);
    assert!(!page.is_too_wide());
}

fn browser_detects_script_errors_requests_and_low_contrast(tools: &BrowserTools) {
    let body = "<p style='color:#eee;background:#fff;width:3000px'>Hard to read.</p><script \
                src='http://127.0.0.1:9/x.js'></script><script>throw new Error('broken')</script>";
    let (page, _folder) = open_page(tools, body, Appearance::PHONE);
    let complaints = page.complaints();
    assert!(complaints.iter().any(|line| line.contains("broken")), "{complaints:?}");
    assert_eq!(page.requests(), ["http://127.0.0.1:9/x.js"]);
    let barriers = page.barriers();
    assert!(barriers.iter().any(|line| line.contains("color-contrast")), "{barriers:?}");
    assert!(page.is_too_wide());
}

fn page_queries_ignore_hidden_elements(tools: &BrowserTools) {
    let body = "<style>@media (prefers-color-scheme: dark) { .light { display: none } }</style>\
                <p id=one>Seen<span hidden> or not</span></p><p class=light>Light.</p>";
    let (page, _folder) = open_page(tools, body, Appearance::LAPTOP);
    assert_eq!(page.text("#one"), "Seen");
    assert_eq!(page.count("p"), 2);
    page.dress(Appearance::LAPTOP.dark());
    assert_eq!(page.count("p"), 1);
}

fn browser_simulates_clicks_and_typing(tools: &BrowserTools) {
    let body = "<button onclick='navigator.clipboard.writeText(\"copied\")'>Copy</button>\
                <input aria-label=Name oninput='document.title = this.value'>";
    let (page, _folder) = open_page(tools, body, Appearance::LAPTOP);
    page.allow_clipboard();
    page.click("button");
    page.until("the clipboard is full", |page| page.clipboard() == "copied");
    page.type_into("input", "typed");
    assert_eq!(page.eval("return document.title"), "typed");
}
