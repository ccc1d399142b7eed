//! Measures the frame rate of the HTML timeline in a real browser, while a timeline of 100 000
//! events is panned. It measures a view of almost the whole run, which shows only the amount of
//! activity, and zoomed views that show each message.
//!
//! Run it with `cargo bench -p reports --bench timeline`.

#![allow(clippy::disallowed_methods, reason = "benches live outside every world")]

#[path = "../tests/traces/mod.rs"]
mod traces;

use browser::tools::BrowserTools;
use browser::{Appearance, Page};
use reports::Timeline;
use reports::html::{self, Run};

/// A script that pans the timeline for two seconds and returns the frames drawn per second.
const PAN_SCRIPT: &str = "
    const done = arguments[arguments.length - 1];
    const line = document.querySelector('.timeline').timeline;
    const whole = 24.9e6, width = whole * FRACTION;
    const start = performance.now(), before = line.draws();
    const step = (now) => {
        const at = (now - start) / 2000;
        if (at >= 1) { done((line.draws() - before) / ((now - start) / 1000)); return; }
        line.show(at * (whole - width), at * (whole - width) + width);
        requestAnimationFrame(step);
    };
    requestAnimationFrame(step);";

fn main() {
    let tools = match BrowserTools::find() {
        Ok(tools) => tools,
        Err(missing) => return eprintln!("skipped: {missing}"),
    };
    let timeline = Timeline::from_trace(&traces::long_trace(100_000));
    let run = Run {
        title: "bench",
        outcome: "failed",
        passed: false,
        replay: "grader replay",
        story: &[],
    };
    let html = html::run(&run, &timeline);
    println!("{} events, page of {} bytes", timeline.events.len(), html.len());
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("run.html");
    std::fs::write(&file, html).expect("a page");
    let page = Page::open(&tools, &file, Appearance::LAPTOP);
    page.until("the timeline is drawn", |page| {
        page.eval("return !!document.querySelector('.timeline').timeline?.settled()") == true
    });
    for (fraction, label) in
        [(0.9, "nearly all of it"), (0.05, "a twentieth"), (0.01, "a hundredth")]
    {
        let pan = PAN_SCRIPT.replace("FRACTION", &fraction.to_string());
        let mut rates: Vec<f64> = (0..5).filter_map(|_| page.eval_async(&pan).as_f64()).collect();
        rates.sort_by(f64::total_cmp);
        println!(
            "{label:18} {:5.1} frames a second (median of {})",
            rates[rates.len() / 2],
            rates.len()
        );
    }
}
