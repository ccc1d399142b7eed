//! Tests the appearance and the controls of the HTML reports in a real browser.

#![allow(clippy::disallowed_methods, reason = "tests live outside every world")]

mod audit;
#[path = "../audits/mod.rs"]
mod audits;
mod citations;
mod class;
#[path = "../classes/mod.rs"]
mod classes;
#[path = "../fixtures/mod.rs"]
mod fixtures;
mod navigation;
mod open_page;
mod report;
mod timeline;
#[path = "../traces/mod.rs"]
mod traces;

use std::process::ExitCode;

fn main() -> ExitCode {
    let tests = [
        report::TESTS,
        navigation::TESTS,
        timeline::TESTS,
        citations::TESTS,
        audit::TESTS,
        class::TESTS,
    ];
    browser::run(&tests.concat())
}
