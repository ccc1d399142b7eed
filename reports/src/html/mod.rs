//! The report as a page: one file that needs nothing else, from any disk.
//!
//! ```text
//! report ─► view      what is said, in words, test by test
//!        ─► template  templates/*.html, which escape whatever they are given
//!        ─► bundle    styles and scripts inside the page, and a policy that lets nothing else run
//! ```
//!
//! | module | what |
//! | --- | --- |
//! | `view` | the report in words |
//! | [`audit`] | an audit of the suites, as a page of its own |
//! | [`class`] | a class, as a page for its instructors |
//! | [`student`] | one submission of a class, with its student and its points |
//! | `head` | the head of a page, and its foot |
//! | `rate` | a rate and its interval, as a bar |
//! | `strip` | the runs of a test as marks in a row |
//! | `runs` | the figures of single runs, for charts and for whoever points at a mark |
//! | [`timelines`] | the pictures of failing runs, as far as there is room |
//! | `bundle` | styles, scripts, and the policy |
//!
//! Two lines guard against what a submission says: templates escape it, and no script runs whose
//! hash the page does not name in its first lines.

pub mod audit;
mod bundle;
pub mod class;
mod head;
mod rate;
mod runs;
mod strip;
pub mod student;
pub mod timelines;
mod view;

use minijinja::value::Serde;
use minijinja::{AutoEscape, Environment, Value};
use serde::Serialize;

use crate::account::words;
use crate::format::Format;
use crate::model::Report;
use crate::timeline::Timeline;
use crate::timeline::file::Payload;
use bundle::Bundle;
use timelines::Timelines;
use view::Page;

/// The format `--html`.
pub const FORMAT: Format = Format {
    name: "html",
    help: "Write a self-contained web page, with timelines of failed runs",
    render: |report, _| render(report, &Timelines::read(report)),
    render_ungraded: None,
};

const TEMPLATES: [(&str, &str); 12] = [
    ("audit.html", include_str!("../../templates/audit.html")),
    ("audit-bug.html", include_str!("../../templates/audit-bug.html")),
    ("audit-variant.html", include_str!("../../templates/audit-variant.html")),
    ("base.html", include_str!("../../templates/base.html")),
    ("class.html", include_str!("../../templates/class.html")),
    ("class-questions.html", include_str!("../../templates/class-questions.html")),
    ("failure.html", include_str!("../../templates/failure.html")),
    ("macros.html", include_str!("../../templates/macros.html")),
    ("report.html", include_str!("../../templates/report.html")),
    ("run.html", include_str!("../../templates/run.html")),
    ("test.html", include_str!("../../templates/test.html")),
    ("ungraded.html", include_str!("../../templates/ungraded.html")),
];

/// A page of one run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Run<'a> {
    /// Test and seed of the run: `part2/re-election, seed 7`.
    pub title: &'a str,
    /// Outcome of the run: `passed`, or why not.
    pub outcome: &'a str,
    /// Whether it passed.
    pub passed: bool,
    /// The command that repeats it.
    pub replay: &'a str,
    /// Where it failed, and what led there, line by line.
    pub story: &'a [String],
}

/// Data for the template of [`run`].
#[derive(Serialize)]
struct RunPage<'a> {
    title: String,
    outcome: String,
    passed: bool,
    replay: String,
    story: String,
    payload: &'a str,
    bundle: Bundle,
}

/// Data for the template of [`render`].
#[derive(Serialize)]
struct ReportPage<'a> {
    title: String,
    page: Page<'a>,
    /// The figures of single runs.
    runs: String,
    bundle: Bundle,
}

/// The report as a page, with these timelines.
pub fn render(report: &Report, timelines: &Timelines) -> String {
    report_page(Page::of(report, timelines), report)
}

fn report_page(page: Page<'_>, report: &Report) -> String {
    let title = page.head.title();
    let runs = runs::payload(report);
    fill("report.html", ReportPage { title, page, runs, bundle: Bundle::of(&bundle::RUNS) })
}

/// One run as a page: its timeline and what came of it.
pub fn run(run: &Run<'_>, timeline: &Timeline) -> String {
    let payload = Payload::of(timeline);
    let page = RunPage {
        title: words(run.title),
        outcome: words(run.outcome),
        passed: run.passed,
        replay: crate::terminal::text::plain(run.replay),
        story: view::all_words(run.story, view::MOST_DETAILS).join("\n"),
        payload: payload.as_str(),
        bundle: Bundle::of(&bundle::RUNS),
    };
    fill("run.html", page)
}

fn fill(template: &str, with: impl Serialize) -> String {
    let mut environment = Environment::new();
    environment.set_auto_escape_callback(|_| AutoEscape::Html);
    for (name, text) in TEMPLATES {
        environment.add_template(name, text).expect("templates are valid");
    }
    let template = environment.get_template(template).expect("there is such a template");
    template.render(Value::from(Serde(with))).expect("a template is filled with what it asks for")
}
