//! Renders a report as a single, self-contained HTML file.
//!
//! ```text
//! report ─► view      converts each test's results to display text
//!        ─► template  templates/*.html, which escape their input
//!        ─► bundle    inline styles and scripts, and the Content Security Policy
//! ```
//!
//! | module | contents |
//! | --- | --- |
//! | `view` | converts a report to the text that the templates display |
//! | `failure` | converts one failure to the text that the templates display |
//! | `citations` | links the events that a failure cites to its timeline |
//! | `costs` | the measurements of a test, each beside its limit |
//! | [`audit`] | the page for an audit of the test suites |
//! | [`class`] | the instructors' overview page for a class |
//! | [`student`] | the page for one submission of a class, with its student and its points |
//! | `head` | the header and footer of a page |
//! | `session` | the facts and remarks about a whole session |
//! | `rate` | draws a rate and its confidence interval as a bar |
//! | `strip` | draws the runs of a test as a row of bars |
//! | `runs` | the measurements of individual runs, for charts and for hovering over a bar |
//! | [`timelines`] | loads the timelines of failed runs, up to a size limit |
//! | `bundle` | styles, scripts, and the Content Security Policy |
//!
//! Two defences protect the reader from text that a submission produced. The templates escape the
//! text, and the Content Security Policy blocks every script whose hash it does not list.

pub mod audit;
mod bundle;
mod citations;
pub mod class;
mod costs;
mod failure;
mod head;
mod rate;
mod runs;
mod session;
mod strip;
pub mod student;
pub mod timelines;
mod view;

use minijinja::value::Serde;
use minijinja::{AutoEscape, Environment, Value};
use serde::Serialize;

use crate::format::Format;
use crate::model::Report;
use crate::plain_text::sanitize_line;
use crate::timeline::Timeline;
use crate::timeline::file::Payload;
use bundle::Bundle;
use citations::{LinkedLine, Linker};
use timelines::Timelines;
use view::ReportView;

/// The report format that the `--html` flag selects.
pub(crate) const FORMAT: Format = Format {
    name: "html",
    help: "Write a self-contained web page with timelines of failed runs",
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

/// The labels of the lines of a [`Run::story`] that say where the run failed.
const CONTEXT_LABELS: [&str; 3] = ["look at", "step", "at"];

/// The information about a single run that is shown on the run's HTML page.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Run<'a> {
    /// Test and seed of the run: `part2/re-election, seed 7`.
    pub title: &'a str,
    /// Outcome of the run: `passed`, or the reason why the run did not pass.
    pub outcome: &'a str,
    /// Whether the run passed.
    pub passed: bool,
    /// The command that replays the run.
    pub replay: &'a str,
    /// Lines of text that describe where the run failed and which events led to the failure.
    pub story: &'a [String],
}

/// Template data for the page that [`run`] renders.
#[derive(Serialize)]
struct RunPage<'a> {
    title: String,
    passed: bool,
    replay: String,
    /// The labelled lines at the start of the story, such as the step, as `(label, text)`.
    context: Vec<(&'a str, LinkedLine)>,
    outcome: LinkedLine,
    details: Vec<LinkedLine>,
    payload: &'a str,
    bundle: Bundle,
}

/// Template data for the page that [`render`] renders.
#[derive(Serialize)]
struct ReportPage<'a> {
    title: String,
    page: ReportView<'a>,
    /// The measurements of individual runs, as gzipped JSON in Base64.
    runs: String,
    bundle: Bundle,
}

/// Renders `report` as an HTML page that embeds the given timelines.
pub fn render(report: &Report, timelines: &Timelines) -> String {
    render_report_page(ReportView::from_report(report, timelines), report)
}

fn render_report_page(page: ReportView<'_>, report: &Report) -> String {
    let title = page.head.title();
    let runs = runs::encode_runs(report);
    render_template(
        "report.html",
        ReportPage { title, page, runs, bundle: Bundle::from_assets(&bundle::RUN_ASSETS) },
    )
}

/// Renders an HTML page with the timeline and the outcome of a single run.
pub fn run(run: &Run<'_>, timeline: &Timeline) -> String {
    let payload = Payload::from_timeline(timeline);
    let story = failure::sanitize_lines(run.story, failure::MAX_DETAIL_LINES);
    let labelled_lines = story.iter().map_while(|line| line.split_once(": "));
    let context: Vec<_> =
        labelled_lines.take_while(|(label, _)| CONTEXT_LABELS.contains(label)).collect();
    let mut linker = Linker::new(Some(timeline));
    let page = RunPage {
        title: sanitize_line(run.title),
        passed: run.passed,
        replay: crate::terminal::text::plain(run.replay),
        details: story[context.len()..].iter().map(|line| linker.link(line)).collect(),
        outcome: linker.link(&sanitize_line(run.outcome)),
        context: context.iter().map(|(label, text)| (*label, linker.link(text))).collect(),
        payload: payload.as_str(),
        bundle: Bundle::from_assets(&bundle::RUN_ASSETS),
    };
    render_template("run.html", page)
}

fn render_template(template: &str, data: impl Serialize) -> String {
    let mut environment = Environment::new();
    environment.set_auto_escape_callback(|_| AutoEscape::Html);
    for (name, text) in TEMPLATES {
        environment.add_template(name, text).expect("templates are valid");
    }
    let template = environment.get_template(template).expect("there is such a template");
    template.render(Value::from(Serde(data))).expect("a template is filled with what it asks for")
}
